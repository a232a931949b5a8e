"""Tracks whether the stories of a case test what they mean to: their situations and faults."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence, Sized
from dataclasses import replace
from typing import NamedTuple

from emulators.execution.runs.config import RunConfig

_MAX_EXTRA_RUNS = 4
"""How many further runs are tried for a situation that has not come about."""
_SEED_STRIDE = 1_000
"""The seeds of those runs are this far apart, so that they differ from all regular ones."""


class StoryStep(NamedTuple):
    """Something that a story has told."""

    seconds: float
    """The time of the run, to a hundredth of a second."""
    text: str
    is_failure: bool
    """Whether the step says how the story has failed."""


class ExplainedStep(NamedTuple):
    """A step whose effect a story has described."""

    text: str
    effect: str
    time: int
    """The tick at which the step was over."""


class StoryFault(NamedTuple):
    """A fault that a story has ordered, with the devices or messages that it has hit so far."""

    description: str
    hits: Sized
    rule: object = None


class Situations:
    """The situations that some runs have tried to reach, and whether any run has succeeded."""

    def __init__(self) -> None:
        self._is_reached: dict[str, bool] = {}

    def add(self, reached: Mapping[str, bool]) -> None:
        """Record for each situation of one run whether it came about."""
        for situation, is_reached in reached.items():
            self._is_reached[situation] = is_reached or self._is_reached.get(situation, False)

    @property
    def missed(self) -> list[str]:
        """The situations that no run has reached."""
        return [situation for situation, is_reached in self._is_reached.items() if not is_reached]

    def iter_extra_runs(self, configs: Sequence[RunConfig]) -> Iterator[RunConfig]:
        """Yield a few of these runs again with new seeds, for as long as a situation is missed.

        The caller has to `add` each run before it asks for the next.
        """
        for index in range(_MAX_EXTRA_RUNS):
            if not self.missed:
                return
            config = configs[index % len(configs)]
            seed = (config.seed or 0) + (index + 1) * _SEED_STRIDE
            yield replace(config, seed=seed)
