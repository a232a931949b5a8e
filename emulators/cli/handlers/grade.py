"""Command `grade` in a terminal: for one submission, for a class, or for the mutants of a suite."""

from __future__ import annotations

import argparse
import contextlib
import sys
from collections.abc import Sequence
from dataclasses import replace

from emulators.base.usage_error import UsageError
from emulators.cli.options.parser import (
    CommandParser,
    add_json_option,
    add_quiet_option,
    build_request,
    warn_of_ignored,
)
from emulators.cli.terminal.closed_pipe import outlive_reader
from emulators.cli.terminal.presenter import TerminalListener
from emulators.commands.grade import GradeListener, GradeResult, NotGraded, grade
from emulators.commands.grade_request import (
    CLASS_GROUP,
    LIMITS_GROUP,
    SOLUTION_GROUP,
    UPLOAD_GROUP,
    ClassRequest,
    GradeRequest,
)
from emulators.commands.result import CommandResult
from emulators.course.earlier_templates import CURRENT_TEMPLATE, ORIGINAL
from emulators.grading.cases.case import Case
from emulators.grading.grader import Grader
from emulators.grading.reports import terminal_layout, text_report
from emulators.grading.reports.course_platforms import PLATFORM_FORMATS, REPORT_FORMATS
from emulators.grading.verdicts.verdict import Verdict
from emulators.options.declaration import options_of
from emulators.options.values import path

_FORMS_IN_WORDS = {
    "junit": "write the results as JUnit XML, for a build server",
    "gradescope": "write the results as the results.json that Gradescope expects",
    "classroom": "write the results for a GitHub Classroom autograder",
    "classroom50": "write the results as the result.json of a Classroom 50 autograder",
    "html": "write an HTML report that can replay each failing run",
}


def build_parser() -> CommandParser:
    """Return the parser for the command-line options of `grade`."""
    made = CommandParser(
        "grade",
        "Runs the test suite of a lecture on your exercise files and awards points. With "
        "--submissions, it grades a whole class.",
        "0 no case failed (for a class: every student has a grade, even if it is 0); 1 a case "
        "failed or was not tested, or --require-all is not met (for a class: a student has no "
        "grade or is missing from the sheet)",
    )
    made.allow_abbrev = False
    own, files, *_ = map(
        made.group, (SOLUTION_GROUP, "reports", CLASS_GROUP, UPLOAD_GROUP, LIMITS_GROUP)
    )
    declared = options_of(GradeRequest) | options_of(ClassRequest)
    first = {name: declared[name] for name in ("lecture", "algorithm", "exercises")}
    made.declare((first | declared).values(), own)
    add_quiet_option(own, "print only the failures and the points, without a line for each case")
    own.add_argument(
        "--show-all",
        action="store_true",
        help="show what each passing case checked, and report every failed case in full",
    )
    made.add_help_option(own)
    add_json_option(files, "the results")
    for form, what in _FORMS_IN_WORDS.items():
        files.add_argument(f"--{form}", type=path, metavar="FILE", help=what)
    authors = made.group("for authors of test suites")
    authors.add_argument(
        "--mutants",
        action="store_true",
        help=(
            "grade the lecture's mutants (deliberately wrong solutions), and show which cases "
            "catch each one"
        ),
    )
    authors.add_argument(
        "--mutant-seeds",
        action="store_true",
        help="for each mutant, find a seed that catches it and store it in the mutant's file",
    )
    return made


def show(options: argparse.Namespace) -> CommandResult | int:
    """Grade, print the verdicts, and write the files."""
    outlive_reader()
    one, many = build_request(options, GradeRequest), build_request(options, ClassRequest)
    if options.mutants or options.mutant_seeds:
        return _with_mutants(options, one)
    _check_together(options, many)
    return _one(options, one) if many.submissions is None else _many(options, many)


def _with_mutants(options: argparse.Namespace, request: GradeRequest) -> int:
    from emulators.cli.handlers.grade_mutants import print_mutant_table, write_seeds

    used = {"lecture", "mutants", "seeds"} if options.mutants else {"lecture", "mutant_seeds"}
    warn_of_ignored(options, [name for name in options.typed if name not in used], "for mutants")
    return (
        print_mutant_table(request.lecture, request.seeds)
        if options.mutants
        else write_seeds(request.lecture)
    )


def _check_together(options: argparse.Namespace, many: ClassRequest) -> None:
    """Raise `UsageError` for an option of one submission beside those of a class."""
    if many.submissions is None:
        for name in (name for name in many.given_options() if name not in options_of(GradeRequest)):
            raise UsageError(
                f"{options.typed[name]} is for grading a class: --submissions DIR is missing"
            )
        return
    if options.locate:
        raise UsageError(
            "--locate is for your own program: it runs outside the sandbox that --submissions uses"
        )
    typed = {**options.typed, "json": "--json"}
    for name in ("algorithm", "full", "require_all", *REPORT_FORMATS, "json_file"):
        if getattr(options, name):
            raise UsageError(
                f"{typed[name]} is for a single submission; for a class, use --gradebook and "
                "--results"
            )
    warn_of_ignored(options, ("exercises", "record", "show_all"), "with --submissions")


def _many(options: argparse.Namespace, request: ClassRequest) -> CommandResult | int:
    from emulators.commands.grade_class import Interrupted, grade_class

    try:
        return grade_class(request, TerminalListener(options))
    except Interrupted as how_to_go_on:
        print(f"Interrupted; {how_to_go_on}", file=sys.stderr)
        return 130


def _one(options: argparse.Namespace, request: GradeRequest) -> GradeResult:
    is_for_platform = any(getattr(options, form) for form in PLATFORM_FORMATS)
    request = replace(request, isolated=is_for_platform, pages=options.html is not None)
    printer = _Printer(options)
    with contextlib.redirect_stdout(sys.stderr if options.json else sys.stdout):
        try:
            result = grade(request, printer)
        except NotGraded as trouble:  # a file would be taken for a grade
            sys.exit(f"{trouble}; no file was written: run the command again")
        except KeyboardInterrupt:
            printer.on_abort()
            raise
        printer.finish(result)
    if options.json:
        print(REPORT_FORMATS["json"](result.grading_report).rstrip())
    for form in REPORT_FORMATS:
        if file := getattr(options, "json_file" if form == "json" else form):
            result.save(file, form)
    return result


class _Printer(TerminalListener, GradeListener):
    """Prints a line for each case: at once to a terminal, in the order of the suite to a file.

    With ``--algorithm``, the list waits until it is known how much room the failures leave for it.
    """

    def __init__(self, options: argparse.Namespace) -> None:
        super().__init__(options)
        self._judging: Grader | None = None
        self._is_one_screen = bool(options.algorithm) and not (options.show_all or options.json)
        self._held_back: list[Verdict] = []
        self._printed_lines = 0

    def announce(self, line: str) -> None:
        """Print a line, unless ``--quiet`` is given."""
        if not self.options.quiet:
            self._write(line)

    def on_abort(self) -> None:
        """Print the verdicts that were held back."""
        while self._held_back:
            self.announce(text_report.format_case_line(self._held_back.pop(0), sys.stdout))

    def finish(self, result: GradeResult) -> None:
        """Print the failures and the points."""
        options = self.options
        if result.note:
            self._write(f"\n{result.note}")
        if options.json:
            return
        if self._is_one_screen:
            lines = terminal_layout.fit_to_screen(
                result.grading_report, sys.stdout, self._printed_lines, with_list=not options.quiet
            )
        else:
            lines = list(
                terminal_layout.format_failures_and_total(
                    result.grading_report, sys.stdout, options.show_all
                )
            )
        print(*lines, sep="\n")

    def _write(self, text: str) -> None:
        self._printed_lines += len(text.splitlines())
        print(text, flush=True)

    def on_begin(self, judging: Grader, cases: Sequence[Case]) -> None:
        """Print by which template the file is judged; with --quiet only if that is not ours."""
        self._judging, self._unprinted = judging, [case.name for case in cases]
        template = judging.template
        if template == ORIGINAL or (template and not self.options.quiet):
            other = CURRENT_TEMPLATE if template == ORIGINAL else ORIGINAL
            advice = "" if self.options.template else f" (if not: --template {other})"
            self._write(f"{text_report.describe_template(template)}{advice}")
        if remark := judging.submission.stand_in_note:
            self._write(remark)

    def on_verdict(self, verdict: Verdict) -> None:
        """Print the lines that are due."""
        if self._judging is None or sys.stdout.isatty():
            self._print(verdict)
            return
        while self._unprinted and self._unprinted[0] in self._judging.known_verdicts:
            self._print(self._judging.known_verdicts[self._unprinted.pop(0)])

    def _print(self, verdict: Verdict) -> None:
        if self._is_one_screen:
            self._held_back.append(verdict)
        else:
            self.announce(text_report.format_case_line(verdict, sys.stdout, self.options.show_all))
