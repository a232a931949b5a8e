"""Says how close a program is to passing: in which runs it fails, and in which it passes.

Every statement rests on runs that have happened, each summed up as a `TriedRun`. A case stops at
the smallest size that fails, so `FurtherRuns` tries a few more, within a budget that is the same on
every machine. `describe_closeness` then compares them all, and names what the failure depends on.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from typing import NamedTuple

from emulators.engine.scenarios.corners import describe_mix
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.validation import validate_options
from emulators.support.base.errors import Unresponsive
from emulators.support.base.phrases import listed, plural
from emulators.teaching.grading.execution.graded_run import GradedRun

_WORK_BUDGET = 4_000
"""The work of all further runs of a case, counted in messages."""
_RUNS_PER_SIZE = 3
_LARGEST_ADDED_SIZE = 8
_MAX_FAILING_SIZES = 3
"""If this many further sizes fail and none passes, the size is not the reason."""
_MIN_RANGE_LENGTH = 3
"""This many consecutive sizes are written as a range, such as ``4 to 6``."""


class TriedRun(NamedTuple):
    """The circumstances of a run, and whether it has failed."""

    devices: int
    type: str
    mix: tuple[str, ...]
    has_scenario: bool
    """Whether the case has chosen the network, or has set an adversary on the run."""
    has_failed: bool
    has_flooded: bool = False

    @classmethod
    def from_run(cls, run: GradedRun, has_scenario: bool) -> TriedRun:
        """Return the summary of a run. An error counts as a failure, even if it is excused."""
        config = run.config
        has_failed = bool(run.violations or run.has_failed_device)
        return cls(
            config.devices, config.type, config.mix, has_scenario, has_failed, bool(run.flood)
        )


# -- trying further runs


class FurtherRuns:
    """Tries variants of a failed run, to find out what its failure depends on.

    `perform_run` performs a run with the same checks. These runs never change a verdict.
    """

    def __init__(
        self, failed_run: GradedRun, perform_run: Callable[[RunConfig], GradedRun]
    ) -> None:
        self._failed_run = failed_run
        self._perform_run = perform_run
        is_affordable = not failed_run.hangs and failed_run.work <= _WORK_BUDGET // 2
        self._remaining_work = _WORK_BUDGET if is_affordable else 0

    def try_variants(
        self, configs: Sequence[RunConfig], tried: Sequence[TriedRun], has_adversary: bool
    ) -> list[TriedRun]:
        """Try the failed run without its case's scenario, and with more devices. Return these runs.

        `configs` are all runs of the series, and `tried` are the runs that were performed so far. A
        scenario is a special network or an adversary, and only a network can be taken away.
        """
        failed_size = self._failed_run.config.devices
        same_type = [config for config in configs if config.type == self._failed_run.config.type]
        same_size = [config for config in same_type if config.devices == failed_size]
        if not same_size:
            return []
        model = same_size[0]
        has_scenario = has_adversary or configs[0].network is not None

        results = []
        if has_scenario and not has_adversary:
            results += self.try_without_scenario(replace(model, network=None))
        if _is_reliable_failure(tried):
            larger_runs = [config for config in same_type if config.devices > failed_size]
            # If the case uses several sizes, its checks should also work for sizes that it omits.
            has_several_sizes = len({config.devices for config in configs}) > 1
            if has_several_sizes and not has_scenario and not model.decisions:
                larger_runs += _fill_in_sizes(model, larger_runs)
            results += self._try_each_size(larger_runs, has_scenario)
        return results

    def try_without_scenario(self, config: RunConfig) -> list[TriedRun]:
        """Try a few seeds of a run that has no scenario, up to the first that fails."""
        return self._try_until_failure(_vary_seed(config), has_scenario=False)

    def _try_each_size(self, configs: Sequence[RunConfig], has_scenario: bool) -> list[TriedRun]:
        """Try the first few `configs` with each number of devices, the smallest number first."""
        results: list[TriedRun] = []
        for size in sorted({config.devices for config in configs}):
            same_size = [config for config in configs if config.devices == size]
            results += self._try_until_failure(same_size[:_RUNS_PER_SIZE], has_scenario)
            failing_sizes, passing_sizes = _split_sizes(results)
            if len(failing_sizes) >= _MAX_FAILING_SIZES and not passing_sizes:
                break
        return results

    def _try_until_failure(
        self, configs: Iterable[RunConfig], has_scenario: bool
    ) -> list[TriedRun]:
        """Perform runs until one fails, and return the summaries of all that were performed.

        If any run neither clearly passes nor clearly fails, return an empty list instead.
        """
        results = []
        for config in configs:
            run = self._try_run(config)
            if run is None:
                return []
            results.append(TriedRun.from_run(run, has_scenario))
            if results[-1].has_failed:
                break
        return results

    def _try_run(self, config: RunConfig) -> GradedRun | None:
        """Perform a run if the budget allows it. Return None unless it clearly passes or fails.

        A run without violations passes clearly only if it has sent messages, and if every check
        that had something to examine in the failed run had something to examine here too.
        """
        if self._remaining_work <= 0:
            return None
        message_limit = self._remaining_work
        if config.limits.messages:
            message_limit = min(message_limit, config.limits.messages)
        try:
            validate_options(config)
            run = self._perform_run(replace(config, max_messages=message_limit))
        except Exception:  # The checks are written only for the runs of their case.
            return None
        except Unresponsive:  # A run that only the report asks for must not change the verdict.
            self._remaining_work = 0
            return None

        self._remaining_work -= run.work
        if run.hangs or run.stopped_by == "messages":
            self._remaining_work = 0
            return None
        if run.violations:
            return run
        has_checked_as_much = set(run.unjudged).issubset(self._failed_run.unjudged)
        return run if has_checked_as_much and run.statistics.sent else None


def _fill_in_sizes(model: RunConfig, larger_runs: Sequence[RunConfig]) -> list[RunConfig]:
    """Return runs like `model` for each larger number of devices that `larger_runs` leave out."""
    covered_sizes = {config.devices for config in larger_runs}
    configs = []
    for size in range(model.devices + 1, _LARGEST_ADDED_SIZE + 1):
        if size not in covered_sizes:
            configs += _vary_seed(replace(model, devices=size))
    return configs


def _vary_seed(config: RunConfig) -> list[RunConfig]:
    return [replace(config, seed=seed) for seed in range(1, _RUNS_PER_SIZE + 1)]


def _is_reliable_failure(tried: Sequence[TriedRun]) -> bool:
    """Return whether no run passes under the circumstances of a failing one.

    Only then do a few passing runs with another number of devices mean much.
    """
    failing = {(run.devices, run.type, run.has_scenario) for run in tried if run.has_failed}
    passing = {(run.devices, run.type, run.has_scenario) for run in tried if not run.has_failed}
    return failing.isdisjoint(passing)


# -- comparing the runs that were tried


def build_comparison_key(config: RunConfig) -> tuple[object, ...]:
    """Return the circumstances of a run that `describe_closeness` has no words for.

    Runs are compared only if these are equal. Otherwise a failure that is due to the latency, say,
    would be put down to the number of devices.
    """
    return config.algorithm, config.settings, config.latency, config.fifo, config.load


def is_due_to_scenario(tried: Sequence[TriedRun]) -> bool:
    """Return whether there are runs without the scenario of the case, and all of them pass."""
    ordinary_runs = [run for run in tried if not run.has_scenario]
    return bool(ordinary_runs) and not any(run.has_failed for run in ordinary_runs)


def describe_closeness(tried: Sequence[TriedRun]) -> str:
    """Return a phrase such as ``fails with 2 devices, passes with 3 to 8 (20 runs tried)``."""
    fails_when: list[str] = []
    passes_when: list[str] = []
    # Name each circumstance that explains the failure, and narrow the runs down to those with it.
    relevant_runs = list(tried)
    for circumstance in _list_circumstances(tried):
        if _is_explained_by(circumstance, relevant_runs):
            fails_when.append(circumstance.text)
            passes_when.append(circumstance.opposite_text)
            relevant_runs = [run for run in relevant_runs if circumstance.applies_to(run)]

    # Name the numbers of devices if they make a difference, or if nothing else does.
    failing_sizes, passing_sizes = _split_sizes(relevant_runs)
    if passing_sizes or not fails_when:
        fails_when.insert(0, f"with {_format_sizes(failing_sizes)} devices")
    if passing_sizes:
        passes_when.insert(0, f"with {_format_sizes(passing_sizes)}")

    # Say how often the program fails under all these conditions.
    similar_runs = [run for run in relevant_runs if run.devices in failing_sizes]
    failure_count = count_failures(similar_runs)
    if failure_count < len(similar_runs):
        fails_when.insert(0, f"in {failure_count} of {len(similar_runs)} runs")
    elif not passes_when:
        fails_when.insert(0, "in every run tried" if failure_count > 1 else "in the first run")

    text = f"fails {' '.join(fails_when)}"
    if passes_when and not any(run.has_flooded and not run.has_failed for run in tried):
        # Other seeds may fail there too, so the phrase says what it rests on.
        passing_runs = plural(len(tried) - len(similar_runs), "run")
        text += f", passes {' and '.join(passes_when)} ({passing_runs} tried)"
    return text


def count_failures(runs: Iterable[TriedRun]) -> int:
    """Return how many of these runs have failed."""
    return sum(1 for run in runs if run.has_failed)


# -- the circumstances that may explain a failure


class _Circumstance(NamedTuple):
    """A feature of a run on which a failure may depend, with phrases for it and for its absence."""

    applies_to: Callable[[TriedRun], bool]
    text: str
    opposite_text: str
    is_random: bool = False
    """Whether each run draws it from its seed."""


def _list_circumstances(tried: Sequence[TriedRun]) -> list[_Circumstance]:
    """Return what may explain the first failure: the scenario, its type, and its edge cases."""
    first_failure = next(run for run in tried if run.has_failed)
    failing_type = first_failure.type
    other_type = "async" if failing_type == "sync" else "sync"
    circumstances = [
        _Circumstance(lambda run: run.has_scenario, "on this case's network", "on the usual one"),
        _Circumstance(
            lambda run: run.type == failing_type, f"in {failing_type}", f"in {other_type}"
        ),
    ]
    circumstances += [_build_corner_case_circumstance(name) for name in first_failure.mix]
    return circumstances


def _build_corner_case_circumstance(name: str) -> _Circumstance:
    return _Circumstance(
        applies_to=lambda run: name in run.mix,
        text=describe_mix([name]),
        opposite_text="otherwise",
        is_random=True,
    )


def _is_explained_by(circumstance: _Circumstance, runs: Sequence[TriedRun]) -> bool:
    """Return whether a circumstance explains why some of the `runs` fail.

    Only runs with a number of devices that has failed are compared. Among these, all runs without
    the circumstance must pass, and one of them must be as small as the smallest run that fails,
    which the report shows.
    """
    failing_sizes, _ = _split_sizes(runs)
    similar_runs = [run for run in runs if run.devices in failing_sizes]
    runs_with = [run for run in similar_runs if circumstance.applies_to(run)]
    runs_without = [run for run in similar_runs if not circumstance.applies_to(run)]
    has_counterpart = any(run.devices == min(failing_sizes) for run in runs_without)
    if not has_counterpart or count_failures(runs_without) > 0:
        return False
    if not circumstance.is_random:
        return True
    # Any failing run has some edge cases by chance, so these need stronger evidence.
    return len(runs_with) > 1 and all(run.has_failed for run in runs_with)


# -- numbers of devices


def _split_sizes(runs: Sequence[TriedRun]) -> tuple[set[int], set[int]]:
    """Return the numbers of devices with which some run fails, and those with which none does."""
    all_sizes = {run.devices for run in runs}
    failing_sizes = {run.devices for run in runs if run.has_failed}
    return failing_sizes, all_sizes - failing_sizes


def _format_sizes(sizes: Iterable[int]) -> str:
    """Return a phrase such as ``2 and 3`` or ``4 to 8 and 11``."""
    stretches: list[list[int]] = []  # Each has consecutive sizes.
    for size in sorted(sizes):
        if stretches and stretches[-1][-1] == size - 1:
            stretches[-1].append(size)
        else:
            stretches.append([size])

    parts: list[object] = []
    for stretch in stretches:
        if len(stretch) >= _MIN_RANGE_LENGTH:
            parts.append(f"{stretch[0]} to {stretch[-1]}")
        else:
            parts.extend(stretch)
    return listed(parts)
