"""Runs a command that a lecture declares. Its flags and output follow from its request class."""

from __future__ import annotations

import argparse
import inspect

from emulators.commands.lecture_command import LectureCommand
from emulators.commands.result import CommandResult
from emulators.commands.run_request import RunRequest
from emulators.commands.script_arguments import with_default_algorithm
from emulators.engine.options.declaration import options_of
from emulators.execution.course.catalog import current_course
from emulators.search.experiments.report import align_columns
from emulators.ui.cli.handlers import run
from emulators.ui.cli.handlers.listing import print_choices_if_asked, print_list_if_asked
from emulators.ui.cli.options.parsed_options import build_request, refuse_options
from emulators.ui.cli.options.parser import CommandParser
from emulators.ui.cli.options.run_options import (
    RUN_STATUSES,
    SINGLE_RUN_OPTIONS,
    add_request_options,
)
from emulators.ui.cli.terminal.presenter import TerminalListener, conclude

_REFUSED_OPTIONS = (*SINGLE_RUN_OPTIONS, "record", "html", "show_all")


class LectureCommandHandler:
    """The handler for a lecture's command, with the same interface as the modules beside this one.

    The command is either a `LectureCommand`, which does its own work, or a `RunRequest`, which is
    an ordinary run with other defaults.
    """

    def __init__(self, request_class: type[LectureCommand | RunRequest], name: str) -> None:
        """Handle the command `name`, which a lecture of the current course must declare."""
        self._request_class = request_class
        lectures = current_course().valid_lectures()
        declaring_lecture = next(lecture for lecture in lectures if name in lecture.commands)
        self._default_lecture = declaring_lecture.number

    def build_parser(self) -> CommandParser:
        """Return the parser for the command. Its description is the request class's docstring."""
        request_class = self._request_class
        name = request_class.command
        description = inspect.cleandoc(request_class.__doc__ or "")
        title = f"options for {name}"
        if issubclass(request_class, RunRequest):
            parser = CommandParser(name, description, RUN_STATUSES)
            add_request_options(parser, request_class, title)
            parser.set_defaults(quiet=request_class.is_quiet)
        else:
            parser = CommandParser(name, description, request_class.statuses)
            add_request_options(
                parser,
                request_class,
                title,
                hidden=_REFUSED_OPTIONS,
                quiet="do not print the heading above the report",
            )
        own_flags = [
            option.flag
            for option in options_of(request_class).values()
            if option.flags and option.name not in options_of(RunRequest)
        ]
        parser.main_flags = " ".join([*own_flags, "--type --devices --set --file"])
        return parser

    def execute(self, options: argparse.Namespace) -> CommandResult | int:
        """Run the command and print its result. Return 0 if only a list was asked for."""
        self._fill_in_defaults(options)
        request = build_request(options, self._request_class)
        if isinstance(request, RunRequest):
            if print_list_if_asked(options):
                return 0
            return run.execute_request(request, options)

        if print_choices_if_asked(options):
            return 0
        name_in_messages = request.what or request.command
        refuse_options(
            options, _REFUSED_OPTIONS, f"is for a single run, not for {name_in_messages}"
        )
        result = request.do(TerminalListener(options))
        if not options.json:
            _print_report(result)
        conclude(result, options)
        return result

    def _fill_in_defaults(self, options: argparse.Namespace) -> None:
        """Default to the command's lecture and its usual algorithm, unless a run is replayed."""
        if options.replay:
            return
        if options.lecture is None:
            options.lecture = self._default_lecture
        if not options.algorithm and not options.list:
            program_options = {"lecture": options.lecture, "exercises": options.exercises}
            options.algorithm = with_default_algorithm(program_options)["algorithm"]


def _print_report(result: CommandResult) -> None:
    if result.report:
        print(*result.report, sep="\n")
    elif result.table is not None:
        rows = [list(row.cells) for row in result.table.rows]
        print(*align_columns([list(result.table.columns), *rows]), sep="\n")
