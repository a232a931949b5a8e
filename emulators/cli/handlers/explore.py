"""The `explore` command in a terminal: searches all schedules and prints the answer."""

from __future__ import annotations

import argparse
import sys

from emulators.cli.handlers.listing import print_list_if_asked
from emulators.cli.options.parsed_options import build_request
from emulators.cli.options.parser import CommandParser
from emulators.cli.options.run_options import (
    IGNORED_IN_MANY_RUNS,
    SINGLE_RUN_OPTIONS,
    add_request_options,
    check_single_run_options,
)
from emulators.cli.terminal.presenter import TerminalListener, conclude, temporary_recording
from emulators.commands.explore import ExploreResult, explore
from emulators.commands.explore_request import ExploreRequest

_REFUSED_OPTIONS = tuple(name for name in SINGLE_RUN_OPTIONS if name != "replay")
_IGNORED_OPTIONS = tuple(name for name in IGNORED_IN_MANY_RUNS if name != "show_all")


def build_parser() -> CommandParser:
    """Return the parser for the command-line options of `explore`."""
    parser = CommandParser(
        "explore",
        "Searches all schedules of an algorithm (every order in which its messages can arrive) "
        "for a counterexample: a run that fails, deadlocks or violates a property.",
        "0 no violation was found; 1 a counterexample was found; 3 the search was inconclusive "
        "(cannot tell)",
    )
    add_request_options(
        parser,
        ExploreRequest,
        title="the search",
        hidden=(*_REFUSED_OPTIONS, *_IGNORED_OPTIONS),
        quiet="print only the verdict, without explaining the counterexample",
        show_all="also print every event of a counterexample, or else every property",
        html="write the counterexample as an HTML replay",
    )
    return parser


def execute(options: argparse.Namespace) -> ExploreResult | int:
    """Search for a counterexample, and print the answer. Return 0 if only a list was asked for."""
    # `--check list` and `--network list` work here, but `--list` is refused below.
    if not options.list and print_list_if_asked(options):
        return 0
    request = build_request(options, ExploreRequest)
    check_single_run_options(options, request.what, _REFUSED_OPTIONS, _IGNORED_OPTIONS)
    with temporary_recording(options) as recording:
        result = explore(request, TerminalListener(options, recording))
        if not options.json:
            _print_answer(result, options)
        counterexample = result.counterexample
        if counterexample is not None and counterexample.save_error:
            print(f"Not saved: {counterexample.save_error}", file=sys.stderr)
        conclude(result, options, writes_html=recording is not None)
    return result


def _print_answer(result: ExploreResult, options: argparse.Namespace) -> None:
    """Print what the search has found.

    Raises `KeyboardInterrupt` if the user interrupted the search before it had tried anything.
    """
    answer = result.answer
    has_searched = answer.moves or answer.walks
    if answer.interrupted and not has_searched:
        raise KeyboardInterrupt
    for line in result.format_lines(with_run=not options.quiet, in_full=options.show_all):
        print(line)
