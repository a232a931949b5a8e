"""Command `grade`: tests one submission by the cases of its lecture, and gives points."""

from __future__ import annotations

import contextlib
import io
import os
from collections.abc import Iterable, Sequence
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

from emulators.base.outcomes import BAD, GOOD, OPEN
from emulators.base.source_locations import SourceLocation
from emulators.base.usage_error import UsageError, missing_folder_error, warn
from emulators.bootstrap.course_folders import defines_lectures
from emulators.bootstrap.file_locations import COURSE_VARIABLE, PROVIDED_COURSE_DIR
from emulators.bootstrap.progress import Progress
from emulators.commands.grade_request import GradeRequest
from emulators.commands.listener import Listener
from emulators.commands.result import CommandResult, RecordedRun, Row, Table
from emulators.commands.run_request import RunRequest
from emulators.course.catalog import BUILTIN_COURSE, current_course, using_course
from emulators.grading.cases.algorithm_option import parse_algorithm_option
from emulators.grading.cases.case import Case
from emulators.grading.cases.suite_files import check_suite_imports
from emulators.grading.cases.suites import load_cases
from emulators.grading.grader import Grader, prepare_data
from emulators.grading.outcome import CouldNotRun, Outcome
from emulators.grading.parallel.parallel_grader import ParallelGrader
from emulators.grading.reports import json_report, terminal_layout, text_report
from emulators.grading.reports.causes import group_by_cause
from emulators.grading.reports.course_platforms import REPORT_FORMATS, write_report
from emulators.grading.submission import Submission
from emulators.grading.verdicts.report import Report
from emulators.grading.verdicts.verdict import Verdict
from emulators.runs.signal_handlers import handle_signals, suspend_process
from emulators.runs.stuck_code import on_stuck_code, print_stuck_code

_FAULTS_OF_SUBMISSION = (Outcome.FAILED, Outcome.COULD_NOT_RUN)


class GradeResult(CommandResult):
    """The grade of one submission.

    `passed` is true only if the submission has earned some points and has not missed any, apart
    from bonus points.
    """

    def __init__(self, graded: Report, program: Path, note: str = "") -> None:
        self.grading_report, self.note = graded, note
        self.points: float = graded.points
        """The points that the submission has earned."""
        self.most: float = graded.max_points
        """The maximum number of points, without the bonus."""
        self.cases: dict[str, Verdict] = {verdict.case.name: verdict for verdict in graded.verdicts}
        """The verdict of each test case, keyed by the name of the case. A verdict has an `outcome`
        and `points`, and says what was `expected` and what `happened`. The verdict of a failed case
        also has a `hint`, and its own explanation in `why`.
        """
        located = graded.findings.located if graded.findings else ()
        self.located: list[tuple[str, int]] = [(found.file, found.line) for found in located]
        """The file and the number of each line that `locate=True` has found."""
        rows = [_row(verdict, program) for verdict in graded.verdicts]
        table = Table(("Case", "Result", "Points", "What happened"), rows)
        super().__init__(
            text_report.format_summary(graded),
            _tone(graded),
            status=graded.exit_status,
            table=table,
        )
        self._lines = [
            text_report.format_case_line(verdict, io.StringIO()) for verdict in graded.verdicts
        ]
        if note:
            self._lines.append(note)
        self._lines += terminal_layout.format_failures_and_total(graded, io.StringIO())
        leading = [cause.verdict for cause in group_by_cause(graded.verdicts)]
        failed = (verdict for verdict in leading if verdict.outcome in _FAULTS_OF_SUBMISSION)
        if first := next(failed, None):
            self.hint, self.place = first.hint, first.place
            self.recorded = _recorded(first, program)
        self.why = next(filter(None, (verdict.why for verdict in leading)), None)

    @property
    def report(self) -> Sequence[str]:
        """A line for each case, and what went wrong."""
        return [line for line in self._lines if line != self.summary]

    def as_dict(self) -> dict[str, Any]:
        """Return what the command writes with ``--json``."""
        return json_report.serialize_report(self.grading_report)

    def save(self, file: Path | str, form: str) -> None:
        """Write the result to a file. `form` is `"json"`, `"junit"`, `"gradescope"`, `"classroom"`,
        `"classroom50"` or `"html"`.
        """
        if form not in REPORT_FORMATS:
            raise UsageError(f"there is no form {form!r}; choose from {', '.join(REPORT_FORMATS)}")
        write_report(self.grading_report, form, Path(file))


class GradeListener(Listener):
    """Hears of the grading of one submission."""

    def on_begin(self, judging: Grader, cases: Sequence[Case]) -> None:
        """Hear which cases are going to be tested in this process."""

    def on_verdict(self, verdict: Verdict) -> None:
        """Hear of a verdict, as soon as it is known."""

    def on_abort(self) -> None:
        """Hear that grading ends before it has all verdicts."""


class NotGraded(RuntimeError):
    """Raised if an isolated submission has no grade, for a reason that is not its own."""


def grade(request: GradeRequest, listener: GradeListener | None = None) -> GradeResult:
    """Grade one submission with the suite of its lecture, and return a `GradeResult`."""
    listener = listener or GradeListener()
    with request.in_course():
        request.check()
        program = request.program
        if not program.exists():
            raise missing_folder_error(program)
        if request.isolated:
            with _trusted_course(request.lecture, program):
                return _isolated(request, program, listener)
        report_stuck_code = partial(_report_stuck_code, listener)
        with on_stuck_code(report_stuck_code), handle_signals({"SIGTSTP": suspend_process}):
            return GradeResult(_tested(request, program, listener), program)


def _report_stuck_code(listener: GradeListener, place: SourceLocation) -> None:
    listener.on_abort()
    print_stuck_code(place)


def _tested(request: GradeRequest, program: Path, listener: GradeListener) -> Report:
    number = request.lecture
    cases, lecture = load_cases(number, warns=True), current_course()[number]
    submission = Submission(
        number,
        program,
        seeds=request.seeds,
        out=request.record or Path("grading"),
        rests_on=request.template,
        pages=request.pages,
    )
    try:
        file = submission.file
        if request.algorithm:
            submission = submission.with_class_names(
                _names(request, cases, submission.list_classes())
            )
    except CouldNotRun as error:
        raise UsageError(str(error)) from None
    listener.announce(f"Grading lecture {number}, {lecture.title}: {file}")
    prepare_data(number)
    judging = Grader(cases, submission, full=request.full or submission.is_user_defined_solution())
    chosen = [case for case in cases if judging.is_asked_for(case)]
    listener.on_begin(judging, chosen)
    tests = ParallelGrader(judging, chosen, request.jobs)
    progress = Progress(
        "Grading", len(chosen), "cases", details=lambda: _in_words(tests.running_cases)
    )
    with progress, contextlib.closing(tests.grade_all()) as verdicts:
        for verdict in verdicts:
            progress.update()
            listener.on_verdict(verdict)
    final = tuple(map(judging.grade, chosen))
    report = Report(submission, final, judging.template, request.require_all, judging.note)
    if request.locate:
        from emulators.grading.locating.located_report import add_located_lines

        return add_located_lines(report, judging)
    return report


def _isolated(request: GradeRequest, program: Path, listener: GradeListener) -> GradeResult:
    from emulators.commands.grade_class import prepare
    from emulators.grading.batch.isolated_process import GradingJob, grade_in_isolation
    from emulators.grading.downloads.paths import read_submission
    from emulators.grading.gradebook.rows import compose_note

    cases = load_cases(request.lecture, warns=True)
    check_suite_imports(request.lecture)
    entry = read_submission(program, current_course().template_path(request.lecture).name)
    names = _names(request, cases, [])
    job = GradingJob(
        request.lecture,
        entry,
        request.seeds,
        request.limits,
        names=tuple(names.items()),
        rests_on=request.template,
        full=request.full,
    )
    prepare([entry], listener.tell)
    chosen = [case for case in cases if not names or case.algorithm in names]
    with Progress("Grading", len(chosen), "cases") as progress:

        def watch(done: int, at_work: str) -> None:
            progress.n, progress.details = done, lambda: _in_words([at_work])

        record = grade_in_isolation(replace(job, watch=watch))
    if record.trouble:
        raise NotGraded(compose_note(record))
    report = replace(record.to_report(chosen), require_all=request.require_all)
    for verdict in report.verdicts:
        listener.on_verdict(verdict)
    return GradeResult(
        report, program, compose_note(replace(record, note=""))
    )  # the report has that part


def _trusted_course(lecture: int, program: Path) -> contextlib.AbstractContextManager[object]:
    """Return a context manager for the course by which to grade for a platform.

    Files that were handed in with the work never replace a lecture of ours.
    """
    course, submitted = current_course(), program.resolve()
    is_handed_in = Path(course.folder).resolve() in (submitted, submitted.parent)
    is_named = COURSE_VARIABLE in os.environ or len(course.roots) == 1
    if is_named or not (is_handed_in and lecture in BUILTIN_COURSE):
        return contextlib.nullcontext()
    if defines_lectures(course.folder):
        warn("graded by the framework's own suite; to use the suite in this folder, add --course .")
    return using_course(PROVIDED_COURSE_DIR)


def _names(request: GradeRequest, cases: list[Case], file_has: list[str]) -> dict[str, str]:
    """Return which class stands for each algorithm that a request names."""
    names: dict[str, str] = {}
    for algorithm in request.algorithm:
        names |= parse_algorithm_option(algorithm, cases, file_has)
    return names


def _in_words(names: Iterable[str]) -> str:
    return ", ".join(names).replace("_", " ")


def _tone(report: Report) -> str:
    if report.exit_status:
        return BAD
    is_full = all(verdict.has_full_points or verdict.case.bonus for verdict in report.verdicts)
    return GOOD if is_full and any(verdict.points for verdict in report.verdicts) else OPEN


def _recorded(verdict: Verdict, program: Path) -> RecordedRun | None:
    evidence = verdict.evidence
    if evidence is None or evidence.recording is None:
        return None
    return RecordedRun(evidence.recording, program, evidence.checks)


def _row(verdict: Verdict, program: Path) -> Row:
    """Return the row of a case, with the request that replays its failed run."""
    case, request = verdict.case, None
    if run := _recorded(verdict, program):
        named = None if program == current_course().exercises_folder else program
        request = RunRequest(replay=run.recording, exercises=named, checks=run.checks)
    points = f"{verdict.points:g} of {case.points:g}"
    cells = (
        case.name,
        verdict.outcome.label,
        points,
        verdict.name_devices_in(verdict.gist or verdict.happened),
    )
    return Row(cells, verdict.outcome.tone, request)
