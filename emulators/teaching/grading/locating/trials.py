"""Tests a program with an edit, as cheaply as possible: on single runs, and on whole cases.

`TrialRunner.run_case` grades a case with a submission that logs its runs. If the case fails, the
log yields the `FailingRun`, which `TrialRunner.repeat_run` can then try alone with other edits.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from enum import Enum, auto
from functools import partial
from math import inf
from typing import Any, TypeVar

from emulators.engine.stand_ins.debuggers import skipping_debuggers
from emulators.engine.stand_ins.output_capture import capture_output
from emulators.execution.isolation.local_confinement import Workspace
from emulators.execution.runs.config import RunConfig
from emulators.execution.runs.many_runs import optimized_for_many_runs
from emulators.support.base.clock import running_time
from emulators.support.base.errors import Unresponsive
from emulators.support.bootstrap.file_locations import IN_BROWSER
from emulators.teaching.grading.cases.case import Case
from emulators.teaching.grading.execution.graded_run import GradedRun, Judgement
from emulators.teaching.grading.execution.run_execution import BoundedText
from emulators.teaching.grading.given_classes import BriefTest
from emulators.teaching.grading.grader import Grader
from emulators.teaching.grading.locating.edited_program import EditableProgram, RunMeter
from emulators.teaching.grading.locating.edits import Edit
from emulators.teaching.grading.outcome import Failed, sanitize_text
from emulators.teaching.grading.series.runs import Runs
from emulators.teaching.grading.series.stress_runs import Stress
from emulators.teaching.grading.submission import Submission
from emulators.teaching.grading.verdicts.leftover_todos import skip_todos
from emulators.teaching.grading.verdicts.single_case import grade_confined_case
from emulators.teaching.grading.verdicts.verdict import Verdict

_Result = TypeVar("_Result")
_SLOWDOWN = 2 if IN_BROWSER else 1
_SHORT_RUN_SECONDS = 0.03 * _SLOWDOWN
"""CPU time that an edit first gets for a run of which we do not know how long it should take."""
_LONG_RUN_SECONDS = 1.0 * _SLOWDOWN
"""CPU time that an edit first gets for each run of a case. A correct program needs less."""
_TIME_MARGIN = 2
"""An edited program may take this many times as long as the run that has failed."""
_LINE_RECORDING_TIME_FACTOR = 4
"""A run that records its lines is slower, so it gets this many times the usual time."""
_FRESH_SEED_OFFSET = 1_000
"""How far fresh seeds lie beyond the first seed of a case, or beyond those of ``--seeds``."""
_FRESH_SEED_TIME_FACTOR = 16
"""An edit that gets as far as fresh seeds is worth the wait, so it has ample time at once."""


class SearchOver(Exception):
    """Raised when the time for the search is over, or the user has stopped it."""


@dataclass
class FailingRun:
    """A run that has failed once, and is therefore a cheap test for other edits."""

    repeat: Callable[[], GradedRun]
    time_limit: float = _SHORT_RUN_SECONDS
    """The CPU seconds that an edit first gets for this run."""
    vacuous_checks: frozenset[str] = frozenset()
    """The checks that had nothing to examine in this run."""


class RepeatResult(Enum):
    """What happens when a failing run is repeated with an edit."""

    PASSES = auto()
    FAILS = auto()
    TAKES_LONG = auto()
    RAISES = auto()
    """The run ends with an exception, which only the whole case can interpret."""
    CHECKS_LESS = auto()
    """A check has nothing to examine any more, as after an edit that sends no message."""


@dataclass
class CaseTrial:
    """The result of testing a case. The lines are recorded only if there was no edit."""

    verdict: Verdict | None
    """None if a run took too long."""
    run: FailingRun | None
    """The run that failed or took too long, if the case has such a run."""
    reached_lines: set[int]
    passing_lines: set[int] | None
    """The lines that the runs before the last one have reached, or None without such runs."""

    @property
    def has_passed(self) -> bool:
        """Whether the case has finished in time, and earned its full points."""
        return self.verdict is not None and self.verdict.has_full_points


class TrialRunner:
    """Tests edits of the program that a grader has, without affecting that grader.

    Nothing is recorded, explained or printed. Each method raises `SearchOver` once the `budget` of
    real seconds is spent, which `overtime` may extend. A `time_factor` multiplies the time that
    each run may take.
    """

    def __init__(
        self, grader: Grader, workspace: Workspace, budget: float, overtime: float
    ) -> None:
        self._meter = RunMeter(deadline=running_time() + budget)
        self._workspace = workspace
        self._overtime_seconds = overtime
        self._unchanged_classes = grader.unchanged_classes
        # With `until_failure`, no failing case asks the reference solution whether it is sound.
        verdicts = grader.known_verdicts.values()
        leftover_todos = [text for verdict in verdicts for text in verdict.leftover_todos]
        self._submission = replace(
            skip_todos(grader.submission, leftover_todos),
            folder=workspace.program,
            evidence=False,
            until_failure=True,
            out=None,
            on_run=None,
        )
        self.program = EditableProgram(self._submission.file, self._meter)

    def run_case(self, case: Case, edit: Edit | None, time_factor: float = 1) -> CaseTrial:
        """Test a case with an edit as `grade` does, but only until its first run fails."""
        return self._run_case(case, edit, time_factor)

    def run_with_fresh_seeds(self, case: Case, edit: Edit, min_stress_runs: int = 0) -> CaseTrial:
        """Like `run_case`, with other seeds than `grade` has, but always the same ones.

        Wherever the case calls `Submission.stress`, it gets at least `min_stress_runs` runs.
        """
        first = self._submission.first + (self._submission.seeds or 0) + _FRESH_SEED_OFFSET
        return self._run_case(
            case, edit, _FRESH_SEED_TIME_FACTOR, first=first, min_stress_runs=min_stress_runs
        )

    def _run_case(
        self, case: Case, edit: Edit | None, time_factor: float, **changes: Any
    ) -> CaseTrial:
        log = _RunLog(self._meter)
        submission = replace(_LoggedSubmission(**vars(self._submission), log=log), **changes)
        grade = partial(self._grade_case, case, submission)
        verdict = self._call_with_edit(grade, edit, time_factor * _LONG_RUN_SECONDS)

        # Without a verdict, it is the latest run that took too long.
        failing_run = log.latest_run if verdict is None else log.find_blamed_run(verdict)
        reached_lines = set().union(*self._meter.lines_by_run)
        passing_lines = None
        if log.run_count > 1:
            passing_lines = set().union(*self._meter.lines_by_run[:-1])
        return CaseTrial(verdict, failing_run, reached_lines, passing_lines)

    def _grade_case(self, case: Case, submission: Submission) -> Verdict:
        """Grade a case. For a provided class that is unchanged, passing a brief test is enough."""
        if case.given and case.algorithm in self._unchanged_classes:
            brief_test = BriefTest.from_submission(self._submission, self._unchanged_classes)
            verdict = grade_confined_case(case, brief_test)
            if verdict.has_full_points:
                return verdict
        return grade_confined_case(case, submission)

    def repeat_run(self, run: FailingRun, edit: Edit | None, time_factor: float) -> RepeatResult:
        """Repeat a failing run with an edit, and say how it goes now."""
        repeat = partial(_repeat_and_classify, run)
        result = self._call_with_edit(repeat, edit, time_factor * run.time_limit)
        return RepeatResult.TAKES_LONG if result is None else result

    def find_reached_lines(self, run: FailingRun) -> set[int]:
        """Return the first lines of the statements that a run of the unedited program reaches."""
        self.repeat_run(run, edit=None, time_factor=_LINE_RECORDING_TIME_FACTOR)
        return set().union(*self._meter.lines_by_run)

    @contextmanager
    def overtime(self) -> Iterator[None]:
        """Take the time for the block from the overtime, and from the budget once that is spent.

        So a likely repair is not lost at the end, and an edit that fails late costs no other edits.
        """
        start_time = running_time()
        self._meter.deadline += self._overtime_seconds
        try:
            yield
        finally:
            spent_seconds = running_time() - start_time
            self._overtime_seconds = max(0.0, self._overtime_seconds - spent_seconds)
            self._meter.deadline -= self._overtime_seconds

    def stop(self) -> None:
        """Move the deadline into the past, which aborts whatever runs next."""
        self._meter.deadline = -inf

    def _call_with_edit(
        self, function: Callable[[], _Result], edit: Edit | None, run_limit: float
    ) -> _Result | None:
        """Call a function that runs the program, with an edit applied, and return its result.

        Return None if one of its runs takes more than `run_limit` CPU seconds.
        """
        self._workspace.refresh()  # No trial may depend on the one before.
        self._meter.reset(run_limit)
        result = None
        try:
            with (
                self._workspace.confining(),
                self.program.using_edit(edit),
                capture_output(BoundedText()),
            ):
                result = function()
        except KeyboardInterrupt:
            if not self._meter.has_aborted:
                raise  # It comes from the user, not from the meter.
        if self._meter.is_past_deadline:
            raise SearchOver
        return None if self._meter.has_aborted else result


def _repeat_and_classify(run: FailingRun) -> RepeatResult:
    try:
        with optimized_for_many_runs(), skipping_debuggers():
            result = run.repeat()
    except Exception, Unresponsive:
        return RepeatResult.RAISES
    if result.violations:
        return RepeatResult.FAILS
    if not run.vacuous_checks.issuperset(result.unjudged):
        return RepeatResult.CHECKS_LESS
    return RepeatResult.PASSES


# -- learning from a case how to repeat its runs


class _RunLog:
    """Remembers how to repeat the latest run of a case, and each run that the case has blamed."""

    def __init__(self, meter: RunMeter) -> None:
        self.run_count = 0
        self.latest_run: FailingRun | None = None
        self._meter = meter
        self._latest_result: GradedRun | None = None
        self._blamed_runs: dict[str, FailingRun] = {}  # by the text of their failure

    def execute(self, run: Callable[[], GradedRun]) -> GradedRun:
        """Call a function that executes one run, and remember it as the latest run."""
        self.run_count += 1
        # This comes first, so that the run is known even if the meter aborts it.
        self.latest_run = FailingRun(run)
        self._latest_result = None

        result = run()
        self._latest_result = result
        self.latest_run.vacuous_checks = frozenset(result.unjudged)
        if not _is_runaway(result):
            self.latest_run.time_limit += _TIME_MARGIN * self._meter.run_seconds
        return result

    def record_blame(self, result: GradedRun, failure: Failed) -> None:
        """Remember that the case blames a run for a failure, provided that it is the latest run."""
        if self.latest_run is not None and result is self._latest_result:
            self._blamed_runs[sanitize_text(failure.happened)] = self.latest_run

    def find_blamed_run(self, verdict: Verdict) -> FailingRun | None:
        """Return the run whose failure a verdict reports, if there is one.

        Not every blamed run counts: a suite may blame one that it only tries out, and go on.
        """
        for failure_text, run in self._blamed_runs.items():
            if failure_text in verdict.happened:
                return run
        return None


def _is_runaway(run: GradedRun) -> bool:
    """Return whether a run has taken much longer than it would with a correct program."""
    should_have_ended = bool(run.stopped_by) and "termination" in run.config.promises
    return run.hangs or run.stopped_by == "messages" or should_have_ended


@dataclass(frozen=True)
class _LoggedSubmission(Submission):
    """A submission that enters all its runs into a `_RunLog`."""

    log: _RunLog = field(kw_only=True, compare=False)
    min_stress_runs: int = 0

    def runs(self, *arguments: Any, **options: Any) -> Runs:
        runs = super().runs(*arguments, **options)
        return _LoggedRuns(**vars(runs), log=self.log)

    def stress(self, *arguments: Any, **options: Any) -> Stress:
        stress = super().stress(*arguments, **options)
        return replace(stress, runs=max(stress.runs, self.min_stress_runs))


@dataclass
class _LoggedRuns(Runs):
    """Runs that a `_RunLog` can repeat, each with its checks and a new adversary."""

    log: _RunLog = field(kw_only=True)

    def run_without_adversary(
        self, config: RunConfig, judgements: Sequence[Judgement]
    ) -> GradedRun:
        return self.log.execute(partial(super().run_without_adversary, config, judgements))

    def run_with_adversary(self, config: RunConfig, judgements: Sequence[Judgement]) -> GradedRun:
        return self.log.execute(partial(super().run_with_adversary, config, judgements))

    def blame(self, run: GradedRun, *arguments: Any, **options: Any) -> Failed:
        # Without a violation of its own, a run is blamed for how it compares with other runs.
        fails_alone = bool(run.violations)
        failure = super().blame(run, *arguments, **options)
        if fails_alone:
            self.log.record_blame(run, failure)
        return failure
