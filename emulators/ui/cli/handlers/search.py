"""The two commands that search for a counterexample, `explore` and `stress`, in a terminal.

Each has a function that builds its parser, and one that executes it. These import their own search,
so that neither command waits for the other's to load.
"""

from __future__ import annotations

import argparse
import sys
from collections.abc import Callable
from typing import NamedTuple

from emulators.commands.request import Request
from emulators.commands.result import CommandResult
from emulators.ui.cli.handlers.listing import print_choices_if_asked
from emulators.ui.cli.options.parsed_options import build_request, refuse_options
from emulators.ui.cli.options.parser import CommandParser
from emulators.ui.cli.options.run_options import (
    SINGLE_RUN_OPTIONS,
    add_request_options,
)
from emulators.ui.cli.terminal.presenter import TerminalListener, conclude, temporary_recording

# Unlike a sweep, a search can start from a recording, and has a run to show in full.
_REFUSED_OPTIONS = tuple(name for name in SINGLE_RUN_OPTIONS if name != "replay")


# -- explore


def _build_explore_parser() -> CommandParser:
    from emulators.commands.explore_request import ExploreRequest

    parser = CommandParser(
        "explore",
        "Searches all schedules of an algorithm (every order in which its messages can arrive) "
        "for a counterexample: a run that fails, deadlocks or violates a property.",
        "0 no violation was found; 1 a counterexample was found; 3 the search was inconclusive "
        "(cannot tell)",
    )
    parser.main_flags = (
        "--lecture --algorithm --file --devices --check --losses --crashes --fifo --budget --record"
    )
    _add_search_options(
        parser,
        ExploreRequest,
        title="the search",
        show_all_help="also print every event of a counterexample, or else every property",
    )
    return parser


def _execute_explore(options: argparse.Namespace) -> CommandResult | int:
    """Search, and print the answer. Return 0 if only a list was asked for."""
    from emulators.commands.explore import explore
    from emulators.commands.explore_request import ExploreRequest

    if print_choices_if_asked(options):
        return 0
    request = build_request(options, ExploreRequest)
    refuse_options(options, _REFUSED_OPTIONS, f"is for a single run, not for {request.what}")
    with temporary_recording(options) as recording:
        result = explore(request, TerminalListener(options, recording))
        if not options.json:
            has_searched = result.answer.moves or result.answer.walks
            if result.answer.interrupted and not has_searched:
                raise KeyboardInterrupt  # There is no answer to print yet.
            lines = result.format_lines(with_run=not options.quiet, in_full=options.show_all)
            for line in lines:
                print(line)
        counterexample = result.counterexample
        if counterexample is not None and counterexample.save_error:
            print(f"Not saved: {counterexample.save_error}", file=sys.stderr)
        conclude(result, options, writes_html=recording is not None)
    return result


# -- stress


def _build_stress_parser() -> CommandParser:
    from emulators.commands.stress_request import StressRequest

    parser = CommandParser(
        "stress",
        "Injects faults into many runs to find a run that fails or violates a property, and "
        "then shrinks that run to a small counterexample.",
        "0 no counterexample was found; 1 a counterexample was found; 3 the search was "
        "inconclusive (cannot tell)",
    )
    parser.main_flags = (
        "--lecture --algorithm --file --devices --check --faults --runs --budget --record"
    )
    _add_search_options(
        parser,
        StressRequest,
        title="the adversary",
        show_all_help="print every event of a counterexample",
    )
    return parser


def _execute_stress(options: argparse.Namespace) -> CommandResult | int:
    """Search, and print the answer. Return 0 if only a list was asked for."""
    from emulators.commands.stress import stress
    from emulators.commands.stress_request import StressRequest

    if print_choices_if_asked(options):
        return 0
    refuse_options(options, _REFUSED_OPTIONS, "is for a single run, not for stress")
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


# -- what both share


def _add_search_options(
    parser: CommandParser, request_class: type[Request], *, title: str, show_all_help: str
) -> None:
    add_request_options(
        parser,
        request_class,
        title,
        hidden=_REFUSED_OPTIONS,
        quiet="print only the verdict, without explaining the counterexample",
        show_all=show_all_help,
        html="write the counterexample as an HTML replay",
    )


class _Handler(NamedTuple):
    """What `main` needs of a command. `cli.command_table` names the two below."""

    build_parser: Callable[[], CommandParser]
    execute: Callable[[argparse.Namespace], CommandResult | int]
    command_module: str
    """The search, which `main` imports in advance, while the garbage collector is off."""


EXPLORE = _Handler(_build_explore_parser, _execute_explore, "emulators.commands.explore")
STRESS = _Handler(_build_stress_parser, _execute_stress, "emulators.commands.stress")
