"""Situations that the stories of a case are about, and whether a run has reached them."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import count, cycle, islice

from emulators.runs.config import RunConfig

MORE_RUNS = 4
"""Further runs of a story that are tried for a situation which has not come about."""
_OTHER_SEEDS = 1_000


class Situations:
    """The situations that some runs have tried to reach."""

    def __init__(self) -> None:
        self._reached: dict[str, bool] = {}

    def add(self, reached: Mapping[str, bool]) -> None:
        """Note what became of the situations of one run."""
        for situation, is_reached in reached.items():
            self._reached[situation] = is_reached or self._reached.get(situation, False)

    @property
    def missed(self) -> list[str]:
        """Those that no run has reached."""
        return [situation for situation, is_reached in self._reached.items() if not is_reached]

    def further_runs(self, configs: Sequence[RunConfig]) -> Iterator[RunConfig]:
        """Return runs like these with other seeds, as long as a situation is missed."""
        for config, number in zip(islice(cycle(configs), MORE_RUNS), count(1), strict=False):
            if self.missed:
                yield replace(config, seed=(config.seed or 0) + number * _OTHER_SEEDS)
