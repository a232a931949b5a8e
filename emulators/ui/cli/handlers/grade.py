"""The `grade` command in a terminal: grades one submission, a class, or a suite's mutants."""

from __future__ import annotations

import argparse
import contextlib
import sys
from collections import deque
from collections.abc import Sequence
from dataclasses import replace

from emulators.commands.grade import (
    GradeListener,
    GradeResult,
    NotGraded,
    grade,
    use_trusted_course,
)
from emulators.commands.grade_request import (
    CLASS_GROUP,
    LIMITS_GROUP,
    SOLUTION_GROUP,
    UPLOAD_GROUP,
    ClassRequest,
    GradeRequest,
)
from emulators.commands.result import CommandResult
from emulators.engine.options.declaration import Option, options_of
from emulators.engine.options.single_value import StoreOnce
from emulators.engine.options.values import output_path
from emulators.execution.course.catalog import current_course
from emulators.execution.course.earlier_templates import CURRENT_TEMPLATE, ORIGINAL
from emulators.support.base.files import names_open_stream
from emulators.support.base.output_checks import check_output_file
from emulators.support.base.usage_error import UsageError
from emulators.teaching.grading.cases.case import Case
from emulators.teaching.grading.grader import Grader
from emulators.teaching.grading.reports import terminal_layout, text_report
from emulators.teaching.grading.reports.course_platforms import PLATFORM_FORMATS, REPORT_FORMATS
from emulators.teaching.grading.verdicts.verdict import Verdict
from emulators.ui.cli.command_table import EXIT_INTERRUPTED
from emulators.ui.cli.options.flags import add_json_option, add_quiet_option
from emulators.ui.cli.options.parsed_options import (
    build_request,
    get_typed_flag,
    warn_of_ignored,
    warn_of_unused,
)
from emulators.ui.cli.options.parser import CommandParser
from emulators.ui.cli.terminal.closed_pipe import outlive_reader
from emulators.ui.cli.terminal.presenter import TerminalListener

_HELP_BY_REPORT_FORMAT = {
    "junit": "write the results as JUnit XML, for a build server",
    "gradescope": "write the results as the results.json that Gradescope expects",
    "classroom": "write the results for the autograding reporter of GitHub Actions",
    "classroom50": "write the results as the result.json of a Classroom 50 autograder",
    "html": "write an HTML report that can replay each failing run",
}
_SUFFIX_BY_REPORT_FORMAT = {
    "junit": ".xml",
    "html": ".html",
    **dict.fromkeys(PLATFORM_FORMATS, ".json"),
}


def build_parser() -> CommandParser:
    """Return the parser for the command-line options of `grade`."""
    parser = CommandParser(
        "grade",
        "Runs the test suite of a lecture on your exercise files and awards points. With "
        "--submissions, it grades a whole class.",
        "0 every required case passed, or every bonus case if only those are graded (for a class: "
        "every submission has a grade, even 0); "
        "1 such a case failed, was not tested or is not implemented yet (for a class: a "
        "submission has no grade or is missing from the sheet, or --feedback lacks a report)",
    )
    parser.main_flags = (
        "--lecture --algorithm --exercises --file --locate --show-all --html --submissions --fill "
        "--feedback"
    )
    parser.allow_abbrev = False  # otherwise --seed would be taken for --seeds
    parser.register("action", None, StoreOnce)  # for every option that names no other action
    # The help shows the groups in the order in which they are created.
    solution_group = parser.ensure_group(SOLUTION_GROUP)
    reports_group = parser.ensure_group("reports")
    for title in (CLASS_GROUP, UPLOAD_GROUP, LIMITS_GROUP):
        parser.ensure_group(title)

    parser.add_declared_options(_list_declared_options(), default_group=solution_group)
    add_quiet_option(
        solution_group, "print only the failures and the points, without a line for each case"
    )
    solution_group.add_argument(
        "--show-all",
        action="store_true",
        help="list all cases, and report every failure in full; each case says what it checked",
    )
    parser.add_help_option(solution_group)

    add_json_option(reports_group, "the results")
    for report_format, help_text in _HELP_BY_REPORT_FORMAT.items():
        reports_group.add_argument(
            f"--{report_format}", type=output_path, metavar="FILE", help=help_text
        )

    author_group = parser.ensure_group("for authors of test suites")
    author_group.add_argument(
        "--mutants",
        action="store_true",
        help=(
            "grade the lecture's mutants (deliberately wrong solutions), and show which cases "
            "catch each one; exit with 1 if one survives, or if the solution does not pass a "
            "case that is meant to catch one"
        ),
    )
    author_group.add_argument(
        "--mutant-seeds",
        action="store_true",
        help="for each mutant, find a seed that catches it and store it in the mutant's file",
    )
    return parser


def _list_declared_options() -> list[Option]:
    option_by_name = options_of(GradeRequest) | options_of(ClassRequest)
    leading_options = [option_by_name.pop(name) for name in ("lecture", "algorithm", "exercises")]
    return [*leading_options, *option_by_name.values()]


def execute(options: argparse.Namespace) -> CommandResult | int:
    """Grade a submission, a class or the mutants. Print the results, and write the reports."""
    outlive_reader()  # a closed pipe must not keep the reports from being written
    submission_request = build_request(options, GradeRequest)
    class_request = build_request(options, ClassRequest)
    if options.mutants or options.mutant_seeds:
        return _grade_mutants(options, submission_request)
    if class_request.submissions is None:
        _refuse_class_options(options, class_request)
        return _grade_submission(options, submission_request)
    _refuse_submission_options(options)
    return _grade_class(options, class_request)


def _refuse_class_options(options: argparse.Namespace, class_request: ClassRequest) -> None:
    for name in class_request.given_options():
        if name not in options_of(GradeRequest):
            raise UsageError(
                f"{options.typed[name]} is for grading a class: --submissions DIR is missing"
            )


def _refuse_submission_options(options: argparse.Namespace) -> None:
    """Refuse the options that only apply to a single submission, or warn if they are harmless."""
    if options.locate:
        raise UsageError(
            "--locate is for your own program: it runs outside the sandbox that --submissions uses"
        )
    for name in ("algorithm", "full", "require_all", *REPORT_FORMATS, "json_file"):
        if name in options.typed or (name == "json" and options.json):
            raise UsageError(
                f"{get_typed_flag(options, name)} is for a single submission; for a class, use "
                "--gradebook and --results"
            )
    warn_of_ignored(options, ("exercises", "record", "show_all"), "with --submissions")


def _grade_mutants(options: argparse.Namespace, request: GradeRequest) -> int:
    from emulators.ui.cli.handlers.grade_mutants import print_mutant_table, write_seeds

    if options.mutants:
        warn_of_unused(options, {"lecture", "mutants", "seeds"}, "for mutants")
        return print_mutant_table(request.lecture, request.seeds)
    warn_of_unused(options, {"lecture", "mutant_seeds"}, "for mutants")
    return write_seeds(request.lecture)


def _grade_class(options: argparse.Namespace, request: ClassRequest) -> CommandResult | int:
    """Grade all submissions of a class. After Ctrl-C, print how to resume, and return 130."""
    from emulators.commands.grade_class import Interrupted, grade_class

    try:
        return grade_class(request, TerminalListener(options))
    except Interrupted as resume_hint:
        print(f"Interrupted; {resume_hint}", file=sys.stderr)
        return EXIT_INTERRUPTED


def _grade_submission(options: argparse.Namespace, request: GradeRequest) -> GradeResult:
    """Grade one submission, print its results, and write the reports that `options` asks for."""
    for report_format, suffix in _SUFFIX_BY_REPORT_FORMAT.items():
        if file := getattr(options, report_format):
            check_output_file(file, suffix)
            if report_format in PLATFORM_FORMATS and file.is_file() and not names_open_stream(file):
                # If grading fails, the platform must not find a file that the student has supplied.
                with contextlib.suppress(OSError):
                    file.unlink()

    # A report for a course platform counts as a grade, so the program has to run in isolation.
    is_for_platform = any(getattr(options, name) for name in PLATFORM_FORMATS)
    request = replace(request, isolated=is_for_platform, pages=options.html is not None)
    printer = _GradePrinter(options)
    text_stream = sys.stderr if options.json else sys.stdout  # keep stdout free for the JSON
    with use_trusted_course(request) as request:
        with contextlib.redirect_stdout(text_stream):
            try:
                result = grade(request, printer)
            except NotGraded as error:  # a report would be mistaken for a real grade
                sys.exit(f"{error}; no file was written: run the command again")
            except KeyboardInterrupt:
                printer.on_abort()
                raise
            printer.print_summary(result)
        _write_reports(result, options)
    return result


def _write_reports(result: GradeResult, options: argparse.Namespace) -> None:
    if options.json:
        format_json = REPORT_FORMATS["json"]
        print(format_json(result.grading_report).rstrip())
    for report_format in REPORT_FORMATS:
        option_name = "json_file" if report_format == "json" else report_format
        if file := getattr(options, option_name):
            result.save(file, report_format)


class _GradePrinter(TerminalListener, GradeListener):
    """Prints the failures, or else a line for each test case, and then the points.

    With ``--show-all`` or ``--json``, all cases are listed as they are graded.
    """

    def __init__(self, options: argparse.Namespace) -> None:
        super().__init__(options)
        self._grader: Grader | None = None
        self._unprinted_names: deque[str] = deque()
        self._held_back_verdicts: deque[Verdict] = deque()

    def announce(self, line: str) -> None:
        if not self.options.quiet:
            print(line, flush=True)

    def on_begin(self, grader: Grader, cases: Sequence[Case]) -> None:
        """Remember the order of the cases, and print how the student's file is interpreted."""
        self._grader = grader
        self._unprinted_names = deque(case.name for case in cases)
        self._print_template(grader.template)
        if note := grader.submission.stand_in_note:
            print(note, flush=True)

    def on_verdict(self, verdict: Verdict) -> None:
        """Print the line for a case that has just been graded.

        Cases may finish in any order. If the output is not a terminal, each line waits for those of
        the earlier cases, so that they appear in the order of the suite.
        """
        if self._grader is None or sys.stdout.isatty():
            self._print_or_hold_back(verdict)
            return
        known_verdicts = self._grader.known_verdicts
        while self._unprinted_names and self._unprinted_names[0] in known_verdicts:
            name = self._unprinted_names.popleft()
            self._print_or_hold_back(known_verdicts[name])

    def on_abort(self) -> None:
        """Print the verdicts that were held back, because no summary is going to follow."""
        while self._held_back_verdicts:
            verdict = self._held_back_verdicts.popleft()
            self.announce(text_report.format_case_line(verdict, sys.stdout))

    def print_summary(self, result: GradeResult) -> None:
        """Print the result's note, and then the failures and the points unless JSON is wanted."""
        if result.note:
            print(f"\n{result.note}", flush=True)
        if self.options.json:
            return
        report = result.grading_report
        if not self.options.show_all:
            for line in terminal_layout.format_case_list(report, sys.stdout):
                self.announce(line)
        lines = terminal_layout.format_failures_and_total(report, sys.stdout, self.options.show_all)
        print(*lines, sep="\n")

    def _print_template(self, template: str) -> None:
        """Print which version of the exercise template the student's file is graded against.

        Nothing is printed if `template` is empty. Without ``--show-all``, the line is only printed
        for the original course's template.
        """
        is_original = template == ORIGINAL
        if not template or not (is_original or self.options.show_all):
            return
        line = text_report.describe_template(template)
        if declared := current_course().declared_template:
            line += f' (course.toml has template = "{declared}")'
        elif not self.options.template:  # it was detected rather than chosen, so it may be wrong
            alternative = CURRENT_TEMPLATE if is_original else ORIGINAL
            line += f" (if not: --template {alternative})"
        print(line, flush=True)

    def _print_or_hold_back(self, verdict: Verdict) -> None:
        if self.options.show_all or self.options.json:
            self.announce(text_report.format_case_line(verdict, sys.stdout, self.options.show_all))
        else:
            self._held_back_verdicts.append(verdict)
