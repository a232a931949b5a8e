"""Tests a program with an edit, as cheaply as possible: on single runs, and on whole cases."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field, fields, replace
from enum import Enum, auto
from functools import partial
from typing import Any, TypeVar

from emulators.base.errors import Unresponsive
from emulators.bootstrap.file_locations import IN_BROWSER
from emulators.grading.cases.case import Case
from emulators.grading.classes.given_classes import BriefTest
from emulators.grading.execution.graded_run import GradedRun, Judgement
from emulators.grading.execution.run_execution import BoundedText
from emulators.grading.grader import Grader
from emulators.grading.locating.edited_program import EditableProgram, Meter
from emulators.grading.locating.edits import Edit
from emulators.grading.outcome import Failed, sanitize_text
from emulators.grading.series.runs import Runs
from emulators.grading.submission import Submission
from emulators.grading.verdicts.single_case import grade_case
from emulators.grading.verdicts.verdict import Verdict
from emulators.runs.config import RunConfig
from emulators.runs.many_runs import optimized_for_many_runs
from emulators.stand_ins.debuggers import skipping_debuggers
from emulators.stand_ins.output_capture import capture_output

_Result = TypeVar("_Result")
_SLOWDOWN = 2 if IN_BROWSER else 1
_SHORT_RUN = 0.03 * _SLOWDOWN
"""CPU seconds that an edit first gets for a run of which we do not know how long it should take."""
_LONG_RUN = 1.0 * _SLOWDOWN
"""CPU seconds that it first gets for each run of a case. A correct program needs less."""


class SearchOver(Exception):
    """Raised when the time for the search is over, or the user has stopped it."""


class RunResult(Enum):
    """What the repetition of a failing run says about an edit."""

    PASSES = auto()
    FAILS = auto()
    TAKES_LONG = auto()
    CHECKS_LESS = auto()
    """A check has nothing to examine any more, as after an edit that sends no message."""


@dataclass
class FailingRun:
    """A run that has failed once, and is therefore a cheap test for other edits.

    `seconds` is the CPU time that an edit first gets for it. `unjudged` are the checks that had
    nothing to examine in it.
    """

    repeat: Callable[[], GradedRun]
    seconds: float = _SHORT_RUN
    unjudged: frozenset[str] = frozenset()


@dataclass
class CaseTrial:
    """The result of a case. `verdict` is None if a run took too long.

    `run` repeats the run that failed or took too long, if the case has such a run. The lines are
    known only without an edit: those of that run, and those of all earlier ones.
    """

    verdict: Verdict | None
    run: FailingRun | None
    last_lines: set[int]
    earlier_lines: set[int]
    has_passing_runs: bool


class _RunLog:
    """Remembers how to repeat the latest run of a case, and each run that the case has blamed."""

    def __init__(self, meter: Meter) -> None:
        self._meter = meter
        self._latest_result: GradedRun | None = None
        self.count = 0
        self.latest: FailingRun | None = None
        self.blamed: dict[str, FailingRun] = {}
        """By what has happened in them."""

    def perform(self, repeat: Callable[[], GradedRun]) -> GradedRun:
        self.count += 1
        self.latest = FailingRun(repeat)
        self._latest_result = None
        run = repeat()
        self._latest_result = run
        self.latest.unjudged = frozenset(run.unjudged)
        if not _is_runaway(run):
            self.latest.seconds += 2 * self._meter.run_seconds
        return run

    def note_blame(self, run: GradedRun, failure: Failed) -> None:
        if self.latest is not None and run is self._latest_result:
            self.blamed[sanitize_text(failure.happened)] = self.latest


def _is_runaway(run: GradedRun) -> bool:
    """Return whether a run has taken much longer than it would with a correct program."""
    should_have_ended = bool(run.stopped_by) and "termination" in run.config.promises
    return run.hangs or run.stopped_by == "messages" or should_have_ended


@dataclass
class _LoggedRuns(Runs):
    """Runs that a `_RunLog` can repeat, each with its checks and a new adversary."""

    log: _RunLog = field(kw_only=True)

    def run_without_adversary(
        self, config: RunConfig, judgements: Sequence[Judgement]
    ) -> GradedRun:
        return self.log.perform(partial(super().run_without_adversary, config, judgements))

    def run_with_adversary(self, config: RunConfig, judgements: Sequence[Judgement]) -> GradedRun:
        return self.log.perform(partial(super().run_with_adversary, config, judgements))

    def blame(self, run: GradedRun, *arguments: Any, **options: Any) -> Failed:
        # Without a violation of its own, a run is blamed for how it compares with other runs.
        fails_alone = bool(run.violations)
        failure = super().blame(run, *arguments, **options)
        if fails_alone:
            self.log.note_blame(run, failure)
        return failure


@dataclass(frozen=True)
class _LoggedSubmission(Submission):
    log: _RunLog = field(kw_only=True, compare=False)

    def runs(self, *arguments: Any, **options: Any) -> Runs:
        return _LoggedRuns(**_fields_of(super().runs(*arguments, **options)), log=self.log)


def _fields_of(instance: Runs | Submission) -> dict[str, Any]:
    return {declared.name: getattr(instance, declared.name) for declared in fields(instance)}


class Trials:
    """Tests edits of the program of a `Grader`, which stays as it is. Raises `SearchOver`.

    Nothing is recorded, explained or printed. `patience` is a factor for the time of each run.
    """

    def __init__(self, judging: Grader, program: EditableProgram, meter: Meter) -> None:
        self._program = program
        self._meter = meter
        self._unchanged = judging.unchanged_classes
        # With `until_failure`, no case asks the reference solution whether it is sound.
        self._submission = replace(
            judging.submission, evidence=False, until_failure=True, out=None, on_run=None
        )

    def test_case(self, case: Case, edit: Edit | None, patience: float = 1) -> CaseTrial:
        """Test a case as `grade` does, but only until its first run fails."""
        log = _RunLog(self._meter)
        submission: Submission = _LoggedSubmission(**_fields_of(self._submission), log=log)
        verdict = self._attempt(
            partial(self._verdict, case, submission), edit, patience * _LONG_RUN
        )
        *earlier_runs, last_lines = self._meter.lines_by_run
        earlier_lines: set[int] = set().union(*earlier_runs)
        if verdict is None:
            return CaseTrial(None, log.latest, last_lines, earlier_lines, log.count > 1)
        # A suite may also blame a run that it only tries out, and that need not pass.
        runs = (run for happened, run in log.blamed.items() if happened in verdict.happened)
        return CaseTrial(verdict, next(runs, None), last_lines, earlier_lines, log.count > 1)

    def lines_of(self, failing: FailingRun) -> set[int]:
        """Return the first lines of the statements that a run of the unedited program reaches."""
        self.repeat(failing, None, patience=4)
        return set().union(*self._meter.lines_by_run)

    def repeat(self, failing: FailingRun, edit: Edit | None, patience: float = 1) -> RunResult:
        """Repeat a failing run with an edit."""
        run = self._attempt(partial(_repeated, failing), edit, patience * failing.seconds)
        if self._meter.has_aborted:
            return RunResult.TAKES_LONG
        if run is not None and run.violations:
            return RunResult.FAILS
        if run is None or not failing.unjudged.issuperset(run.unjudged):
            return RunResult.CHECKS_LESS
        return RunResult.PASSES

    def _verdict(self, case: Case, submission: Submission) -> Verdict:
        if case.given and case.algorithm in self._unchanged:
            brief = grade_case(case, BriefTest.from_submission(self._submission, self._unchanged))
            if brief.has_full_points:
                return brief
        return grade_case(case, submission)

    def _attempt(
        self, work: Callable[[], _Result], edit: Edit | None, run_limit: float
    ) -> _Result | None:
        """Call a function whose runs have an edit. Return None if one of them takes too long."""
        self._meter.reset(run_limit)
        result = None
        try:
            with self._program.running(edit), capture_output(BoundedText()):
                result = work()
        except KeyboardInterrupt:
            if not self._meter.has_aborted:
                raise
        if self._meter.is_past_deadline:
            raise SearchOver
        return None if self._meter.has_aborted else result


def _repeated(failing: FailingRun) -> GradedRun | None:
    """Repeat a run. Return None after an exception, which only the whole case can interpret."""
    try:
        with optimized_for_many_runs(), skipping_debuggers():
            return failing.repeat()
    except (Exception, Unresponsive):
        return None
