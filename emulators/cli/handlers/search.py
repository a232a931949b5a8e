"""The two commands that search for a counterexample, `explore` and `stress`, in a terminal.

Both refuse the options of a single run, search, print what they have found, and conclude. Each
imports its search only when it is used, so that it does not load that of the other.
"""

from __future__ import annotations

import argparse
import sys
from collections.abc import Callable
from typing import NamedTuple

from emulators.cli.handlers.listing import print_choices_if_asked
from emulators.cli.options.parsed_options import build_request
from emulators.cli.options.parser import CommandParser
from emulators.cli.options.run_options import (
    IGNORED_IN_MANY_RUNS,
    SINGLE_RUN_OPTIONS,
    add_request_options,
    check_single_run_options,
)
from emulators.cli.terminal.presenter import TerminalListener, conclude, temporary_recording
from emulators.commands.request import Request
from emulators.commands.result import CommandResult

# Unlike a sweep, a search can start from a recording, and has a run to show in full.
_REFUSED_OPTIONS = tuple(name for name in SINGLE_RUN_OPTIONS if name != "replay")
_IGNORED_OPTIONS = tuple(name for name in IGNORED_IN_MANY_RUNS if name != "show_all")


class SearchHandler(NamedTuple):
    """The handler for one search, with the same interface as the modules beside this one."""

    command_module: str
    """The module that does the work. `main` imports it in advance, without garbage collection."""
    build_parser: Callable[[], CommandParser]
    search: Callable[[argparse.Namespace], CommandResult]

    def execute(self, options: argparse.Namespace) -> CommandResult | int:
        """Search, and print the answer. Return 0 if only a list was asked for."""
        if print_choices_if_asked(options):
            return 0
        return self.search(options)


def _add_search_options(
    parser: CommandParser, request_class: type[Request], title: str, show_all_help: str
) -> None:
    add_request_options(
        parser,
        request_class,
        title,
        hidden=(*_REFUSED_OPTIONS, *_IGNORED_OPTIONS),
        quiet="print only the verdict, without explaining the counterexample",
        show_all=show_all_help,
        html="write the counterexample as an HTML replay",
    )


# -- explore


def build_explore_parser() -> CommandParser:
    """Return the parser for the command-line options of `explore`."""
    from emulators.commands.explore_request import ExploreRequest

    parser = CommandParser(
        "explore",
        "Searches all schedules of an algorithm (every order in which its messages can arrive) "
        "for a counterexample: a run that fails, deadlocks or violates a property.",
        "0 no violation was found; 1 a counterexample was found; 3 the search was inconclusive "
        "(cannot tell)",
    )
    show_all_help = "also print every event of a counterexample, or else every property"
    _add_search_options(parser, ExploreRequest, "the search", show_all_help)
    return parser


def _explore(options: argparse.Namespace) -> CommandResult:
    from emulators.commands.explore import explore
    from emulators.commands.explore_request import ExploreRequest

    request = build_request(options, ExploreRequest)
    check_single_run_options(options, request.what, _REFUSED_OPTIONS, _IGNORED_OPTIONS)
    with temporary_recording(options) as recording:
        result = explore(request, TerminalListener(options, recording))
        if not options.json:
            has_searched = result.answer.moves or result.answer.walks
            if result.answer.interrupted and not has_searched:
                raise KeyboardInterrupt
            for line in result.format_lines(with_run=not options.quiet, in_full=options.show_all):
                print(line)
        counterexample = result.counterexample
        if counterexample is not None and counterexample.save_error:
            print(f"Not saved: {counterexample.save_error}", file=sys.stderr)
        conclude(result, options, writes_html=recording is not None)
    return result


# -- stress


def build_stress_parser() -> CommandParser:
    """Return the parser for the command-line options of `stress`."""
    from emulators.commands.stress_request import StressRequest

    parser = CommandParser(
        "stress",
        "Injects faults into many runs to find a run that fails or violates a property, and then "
        "shrinks that run to a small counterexample.",
        "0 no counterexample was found; 1 a counterexample was found; 3 the search was "
        "inconclusive (cannot tell)",
    )
    show_all_help = "print every step of a counterexample"
    _add_search_options(parser, StressRequest, "the adversary", show_all_help)
    return parser


def _stress(options: argparse.Namespace) -> CommandResult:
    from emulators.commands.stress import stress
    from emulators.commands.stress_request import StressRequest

    check_single_run_options(options, "stress", _REFUSED_OPTIONS, _IGNORED_OPTIONS)
    request = build_request(options, StressRequest)
    with temporary_recording(options) as recording:
        result = stress(request, TerminalListener(options, recording))
        if not options.json:
            for line in result.format_lines(is_brief=options.quiet, in_full=options.show_all):
                print(line, flush=True)
        if result.save_error:
            print(f"Not saved: {result.save_error}", file=sys.stderr)
        if result.is_interrupted:
            print("Interrupted: this is the answer so far", file=sys.stderr)
        conclude(result, options, writes_html=recording is not None)
    return result


EXPLORE = SearchHandler("emulators.commands.explore", build_explore_parser, _explore)
STRESS = SearchHandler("emulators.commands.stress", build_stress_parser, _stress)
