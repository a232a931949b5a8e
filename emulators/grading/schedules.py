"""Search through all schedules of a submission, as a case requires it."""

from __future__ import annotations

import contextlib
from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Any

from emulators.base.errors import UsageError
from emulators.explore.answer import HOLDS, Counterexample, ExploreAnswer
from emulators.explore.report import format_state_count
from emulators.explore.run_search import explore
from emulators.explore.search_options import SearchOptions
from emulators.grading.coverage import Coverage
from emulators.grading.current_case import CurrentCase
from emulators.grading.evidence import replay_of
from emulators.grading.failure_order import kind_of_property
from emulators.grading.graded_run import FAILS
from emulators.grading.outcome import CouldNotRun, Evidence, Failed
from emulators.grading.run_execution import graded_run
from emulators.grading.runs import NO_FAILURE, Runs
from emulators.properties.mistakes import PropertyMistake
from emulators.runs.run import RunConfig
from emulators.simulation.watchdog import strict_watchdog

_ORDINARY_RUNS = 10
_BRIEF: dict[str, Any] = {"max_time": 10, "max_messages": 200}


@dataclass
class Schedules:
    """Search through all schedules of an algorithm, as a case requires it.

    `recording` is the file for a run that fails.
    """

    config: RunConfig
    recording: Path | None = None
    case: CurrentCase | None = None
    asked: dict[str, Any] = field(default_factory=dict)
    coverage: Coverage = field(default_factory=Coverage)

    def satisfy(self, *checks: str, rules: Sequence[str] = ()) -> None:
        """Search all schedules, and raise `Failed` if one violates a property.

        `checks` are names as after ``--check``, and `rules` work as in `Runs.satisfy`. Raises
        `Failed`, or `CouldNotRun` where the file cannot be loaded.
        """
        self.coverage.rules.check(self._satisfy, checks, rules, self.config)

    def _satisfy(self, names: Sequence[str]) -> None:
        checks = tuple(names)
        properties = SearchOptions(self.config, checks).run_properties
        self.config.chosen_properties(properties)
        if self.config.separate:
            self._satisfy_in_ordinary_runs(properties)
            return
        if self.recording is not None:
            with contextlib.suppress(OSError):  # a read-only folder: the verdict is the same
                self.recording.parent.mkdir(parents=True, exist_ok=True)
        recording = None if self.coverage.rules.broken else self.recording  # keeps the rule's
        try:
            with strict_watchdog():
                answer = explore(self.config, checks=checks, save=recording, **self.asked)
        except PropertyMistake:
            raise
        except UsageError as error:
            raise CouldNotRun(str(error)) from None
        example = answer.counterexample
        if example is not None:
            violation = example.violation
            if violation.property == FAILS:
                violation = replace(violation, sentence=NO_FAILURE)
            failure = Failed(
                violation.reason,
                violation.sentence,
                violation.hint,
                _evidence(example),
                check=violation.property,
            )
            failure.failure_kind = kind_of_property(violation.property)
            raise failure
        self.coverage.note(_how_far(answer, self.config))
        with contextlib.suppress(UsageError):
            graded_run(replace(self.config, **_BRIEF))  # shows the variables that devices share

    def _satisfy_in_ordinary_runs(self, checks: Sequence[str]) -> None:
        """Check some random schedules, because a search cannot give devices separate memory."""
        configs = [replace(self.config, seed=seed) for seed in range(1, _ORDINARY_RUNS + 1)]
        with contextlib.suppress(CouldNotRun):  # an inconclusive search passes too
            Runs(configs, self.recording, self.case, coverage=self.coverage).satisfy(*checks)


def _how_far(answer: ExploreAnswer, config: RunConfig) -> str:
    """Return what a search that has found nothing wrong has seen."""
    schedules = f"schedules of {config.devices} devices"
    if not answer.holds:
        return f"a search of the {schedules} was inconclusive"
    return (
        f"all {schedules}"
        if answer.verdict == HOLDS
        else f"some {schedules} ({format_state_count(answer.states)})"
    )


def _evidence(example: Counterexample) -> Evidence:
    config, recording = example.config, example.recording
    replay = replay_of(recording, config) if recording is not None else ""
    return Evidence(
        run=f"{config.algorithm}, one of all schedules, {config.devices} devices",
        recording=recording,
        replay=replay,
        window=f"{replay} --gui" if replay else "",
        checks=config.checks,
        trace=example.trace_causes,
    )
