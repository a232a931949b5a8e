"""Says how close a program is to passing: in which runs it fails, and in which it passes.

Every statement rests on runs that have happened. A case stops at the smallest size that fails, so
`FurtherRuns` tries a few more, within a budget that is the same on every machine.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from typing import NamedTuple

from emulators.base.errors import Unresponsive
from emulators.base.phrases import listed
from emulators.grading.execution.graded_run import GradedRun
from emulators.runs.config import RunConfig
from emulators.runs.validation import validate_options
from emulators.scenarios.corners import describe_mix

_BUDGET = 4_000
"""The work of all further runs of a case, counted in messages."""
_RUNS_PER_SIZE = 3
_LARGEST_ADDED_SIZE = 8
_MAX_FAILING_SIZES = 3
"""If this many further sizes fail and none passes, the size is not the reason."""


class TriedRun(NamedTuple):
    """The circumstances of a run, and whether it has failed.

    `has_scenario` is true if the case has chosen the network, or has set an adversary on the run.
    """

    devices: int
    type: str
    mix: tuple[str, ...]
    has_scenario: bool
    has_failed: bool

    @classmethod
    def of(cls, run: GradedRun, has_scenario: bool) -> TriedRun:
        """Describe a finished run."""
        config = run.config
        return cls(config.devices, config.type, config.mix, has_scenario, bool(run.violations))


class FurtherRuns:
    """Tries variants of the run that has `failed`. `attempt` does a run with the same checks."""

    def __init__(self, failed: GradedRun, attempt: Callable[[RunConfig], GradedRun]) -> None:
        self._failed = failed
        self._attempt = attempt
        is_affordable = not failed.hangs and failed.work <= _BUDGET // 2
        self._budget = _BUDGET if is_affordable else 0

    def without_scenario(self, config: RunConfig) -> list[TriedRun]:
        """Try a few seeds of a run that has no scenario, up to the first that fails."""
        return self._try_in_turn(_with_seeds(config), has_scenario=False)

    def with_other_sizes(
        self, untried: Sequence[RunConfig], has_scenario: bool, resizable: RunConfig | None
    ) -> list[TriedRun]:
        """Try some of the case's `untried` runs of each size, the smallest first.

        The sizes that the case leaves out are tried too, if there is a `resizable` run.
        """
        by_size: dict[int, list[RunConfig]] = {}
        for config in untried:
            by_size.setdefault(config.devices, []).append(config)
        if resizable is not None:
            for size in range(resizable.devices + 1, _LARGEST_ADDED_SIZE + 1):
                by_size.setdefault(size, _with_seeds(replace(resizable, devices=size)))

        tried: list[TriedRun] = []
        for size in sorted(by_size):
            tried += self._try_in_turn(by_size[size][:_RUNS_PER_SIZE], has_scenario)
            failing, passing = _split_sizes(tried)
            if len(failing) >= _MAX_FAILING_SIZES and not passing:
                break
        return tried

    def _try_in_turn(self, configs: Iterable[RunConfig], has_scenario: bool) -> list[TriedRun]:
        """Do runs up to the first that fails. Return none of them if one is inconclusive."""
        tried = []
        for config in configs:
            run = self._try(config)
            if run is None:
                return []
            tried.append(TriedRun.of(run, has_scenario))
            if run.violations:
                break
        return tried

    def _try(self, config: RunConfig) -> GradedRun | None:
        """Do a run if the budget allows it. Return None unless it clearly passes or fails."""
        if self._budget <= 0:
            return None
        limit = min(self._budget, config.limits.messages or self._budget)
        try:
            validate_options(config)
            run = self._attempt(replace(config, max_messages=limit))
        except Exception:  # the checks are written for the runs of their case
            return None
        except Unresponsive:  # a run that only the report asks for must not change the verdict
            self._budget = 0
            return None
        self._budget -= run.work
        if run.hangs or run.stopped_by == "messages":
            self._budget = 0
            return None
        if run.violations:
            return run
        has_checked_as_much = run.unjudged.keys() <= self._failed.unjudged.keys()
        return run if has_checked_as_much and run.statistics.sent else None


def _with_seeds(config: RunConfig) -> list[RunConfig]:
    return [replace(config, seed=seed) for seed in range(1, _RUNS_PER_SIZE + 1)]


def setup_of(config: RunConfig) -> tuple[object, ...]:
    """Return the circumstances of a run that a statement on closeness cannot name.

    Runs are compared only if these are equal. Otherwise, a failure that is due to the latency would
    be put down to the number of devices, say.
    """
    return config.algorithm, config.settings, config.latency, config.fifo, config.load


def fails_reliably(tried: Sequence[TriedRun]) -> bool:
    """Return whether all runs like the failing ones fail. Only then do a few passes say much."""
    failing = {(run.devices, run.type, run.has_scenario) for run in tried if run.has_failed}
    return all(
        run.has_failed for run in tried if (run.devices, run.type, run.has_scenario) in failing
    )


def fails_only_with_scenario(tried: Sequence[TriedRun]) -> bool:
    """Return whether there are runs without the scenario of the case, and all of them pass."""
    usual = [run for run in tried if not run.has_scenario]
    return bool(usual) and not any(run.has_failed for run in usual)


def describe_closeness(tried: Sequence[TriedRun]) -> str:
    """Return a phrase such as ``fails with 2 and 3 devices, passes with 4 to 8``."""
    fails: list[str] = []
    passes: list[str] = []
    relevant = list(tried)
    for condition in _conditions(relevant):
        narrowed = [run for run in relevant if condition.holds(run)]
        if _explains(narrowed, relevant, condition.is_drawn):
            fails.append(condition.text)
            passes.append(condition.opposite)
            relevant = narrowed

    failing_sizes, passing_sizes = _split_sizes(relevant)
    if passing_sizes or not fails:
        fails.insert(0, f"with {_format_sizes(failing_sizes)} devices")
    if passing_sizes:
        passes.insert(0, f"with {_format_sizes(passing_sizes)}")

    comparable = [run for run in relevant if run.devices in failing_sizes]
    failures = sum(run.has_failed for run in comparable)
    if failures < len(comparable):
        fails.insert(0, f"in {failures} of {len(comparable)} runs")
    elif not passes:
        fails.insert(0, "in every run" if failures > 1 else "in the first run")
    text = f"fails {' '.join(fails)}"
    return f"{text}, passes {' and '.join(passes)}" if passes else text


class _Condition(NamedTuple):
    """A circumstance on which a failure may depend. It `is_drawn` if it differs with the seed."""

    holds: Callable[[TriedRun], bool]
    text: str
    opposite: str
    is_drawn: bool = False


def _conditions(tried: Sequence[TriedRun]) -> list[_Condition]:
    """Return the circumstances of the first failing run."""
    first = next(run for run in tried if run.has_failed)
    other_type = "async" if first.type == "sync" else "sync"
    return [
        _Condition(lambda run: run.has_scenario, "on this case's network", "on the usual one"),
        _Condition(lambda run: run.type == first.type, f"in {first.type}", f"in {other_type}"),
        *map(_corner_condition, first.mix),
    ]


def _corner_condition(name: str) -> _Condition:
    return _Condition(lambda run: name in run.mix, describe_mix([name]), "otherwise", is_drawn=True)


def _explains(narrowed: Sequence[TriedRun], tried: Sequence[TriedRun], is_drawn: bool) -> bool:
    """Return whether the `narrowed` runs have all failures, and others of the same sizes pass."""
    failures = sum(run.has_failed for run in tried)
    if sum(run.has_failed for run in narrowed) < failures:
        return False
    sizes, _ = _split_sizes(tried)
    inside = sum(run.devices in sizes for run in narrowed)
    if inside == sum(run.devices in sizes for run in tried):
        return False
    # A single failure has some corner cases by chance.
    return not is_drawn or failures == inside > 1


def _split_sizes(tried: Sequence[TriedRun]) -> tuple[set[int], set[int]]:
    """Return the numbers of devices with which some run fails, and those with which none does."""
    failing = {run.devices for run in tried if run.has_failed}
    return failing, {run.devices for run in tried} - failing


def _format_sizes(sizes: Iterable[int]) -> str:
    """Return a phrase such as ``2 and 3`` or ``4 to 8 and 11``."""
    stretches: list[list[int]] = []
    for size in sorted(sizes):
        if stretches and stretches[-1][-1] == size - 1:
            stretches[-1].append(size)
        else:
            stretches.append([size])
    parts: list[object] = []
    for stretch in stretches:
        if len(stretch) > 2:
            parts.append(f"{stretch[0]} to {stretch[-1]}")
        else:
            parts.extend(stretch)
    return listed(parts)
