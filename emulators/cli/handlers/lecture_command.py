"""The command of a lecture in a terminal: its flags and its output follow from its request."""

from __future__ import annotations

import argparse
import inspect

from emulators.base.usage_error import UsageError
from emulators.cli.handlers import run
from emulators.cli.handlers.listing import print_if_asked
from emulators.cli.options.parser import CommandParser, build_request
from emulators.cli.options.run_options import (
    IGNORED_IN_MANY_RUNS,
    RUN_STATUSES,
    SINGLE_RUN_OPTIONS,
    add_request_options,
    check_single_run_options,
)
from emulators.cli.terminal.presenter import TerminalListener, conclude
from emulators.commands.lecture_command import LectureCommand
from emulators.commands.result import CommandResult, Table
from emulators.commands.run_request import RunRequest
from emulators.commands.script_arguments import with_default_algorithm
from emulators.course.catalog import current_course
from emulators.experiments.report import align_columns
from emulators.options.declaration import options_of

_REFUSED, _IGNORED = (*SINGLE_RUN_OPTIONS, "record"), (*IGNORED_IN_MANY_RUNS, "html")


class OfLecture:
    """A command that is a `LectureCommand`, or a `RunRequest` with other defaults."""

    def __init__(self, kind: type[LectureCommand | RunRequest], name: str) -> None:
        self._kind = kind
        self._lecture = next(
            own.number for own in current_course().valid_lectures() if name in own.commands
        )

    def build_parser(self) -> CommandParser:
        """Return the parser for its command-line options."""
        kind, about = self._kind, inspect.cleandoc(self._kind.__doc__ or "")
        if issubclass(kind, RunRequest):
            made = CommandParser(kind.command, about, RUN_STATUSES)
            add_request_options(made, kind, f"options for {kind.command}")
            made.set_defaults(quiet=kind.is_quiet)
        else:
            made = CommandParser(kind.command, about, kind.statuses)
            quiet = "do not print the heading above the report"
            add_request_options(
                made, kind, f"options for {kind.command}", (*_REFUSED, *_IGNORED), quiet=quiet
            )
        return made

    def show(self, options: argparse.Namespace) -> CommandResult | int:
        """Do the command, and print its result."""
        self._spare_arguments(options)
        if options.lecture is None and not options.replay:
            options.lecture = self._lecture
        if not (options.algorithm or options.replay or options.list):
            program = {"lecture": options.lecture, "exercises": options.exercises}
            options.algorithm = with_default_algorithm(program)["algorithm"]
        request = build_request(options, self._kind)
        if isinstance(request, RunRequest):
            return 0 if print_if_asked(options) else run.present(request, options)
        if not options.list and print_if_asked(options):
            return 0
        check_single_run_options(options, request.what or request.command, _REFUSED, _IGNORED)
        result = request.do(TerminalListener(options))
        for line in () if options.json else result.report or _lines_of(result.table):
            print(line)
        conclude(result, options)
        return result

    def _spare_arguments(self, options: argparse.Namespace) -> None:
        """Raise `UsageError` if ``--json`` has taken the file that was meant as an argument."""
        if options.json_file is None or options.json_file.suffix == ".json":
            return
        for name, known in options_of(self._kind).items():
            if known.metavar and not known.flags and getattr(options, name) is None:
                what = known.metavar.lower()
                raise UsageError(
                    f"--json would overwrite {options.json_file}; a {what} comes before it"
                )


def _lines_of(table: Table | None) -> list[str]:
    """Return a table as text, for a command that has no report of its own."""
    return (
        []
        if table is None
        else [*align_columns([[*table.columns], *([*row.cells] for row in table.rows)])]
    )
