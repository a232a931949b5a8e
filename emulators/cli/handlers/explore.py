"""Command `explore` in a terminal."""

from __future__ import annotations

import argparse
import sys

from emulators.cli.handlers.listing import print_if_asked
from emulators.cli.options.parser import CommandParser, build_request
from emulators.cli.options.run_options import (
    IGNORED_IN_MANY_RUNS,
    SINGLE_RUN_OPTIONS,
    add_request_options,
    check_single_run_options,
)
from emulators.cli.terminal.presenter import TerminalListener, conclude, temporary_recording
from emulators.commands.explore import ExploreResult, explore
from emulators.commands.explore_request import ExploreRequest

_REFUSED = tuple(name for name in SINGLE_RUN_OPTIONS if name != "replay")
_IGNORED = tuple(name for name in IGNORED_IN_MANY_RUNS if name != "show_all")


def build_parser() -> CommandParser:
    """Return the parser for the command-line options of `explore`."""
    made = CommandParser(
        "explore",
        "Searches all schedules of an algorithm (every order in which its messages can arrive) "
        "for a counterexample: a run that fails, deadlocks or violates a property.",
        "0 no violation was found; 1 a counterexample was found; 3 the search was inconclusive "
        "(cannot tell)",
    )
    add_request_options(
        made,
        ExploreRequest,
        "the search",
        (*_REFUSED, *_IGNORED),
        quiet="print only the verdict, without explaining the counterexample",
        show_all="also print every event of a counterexample, or else every property",
        html="write the counterexample as an HTML replay",
    )
    return made


def show(options: argparse.Namespace) -> ExploreResult | int:
    """Search for a violation, and print the answer."""
    if not options.list and print_if_asked(options):
        return 0
    request = build_request(options, ExploreRequest)
    check_single_run_options(options, request.what, _REFUSED, _IGNORED)
    with temporary_recording(options) as scratch:
        result = explore(request, TerminalListener(options, scratch))
        answer, example = result.answer, result.counterexample
        if answer.interrupted and not (answer.moves or answer.walks or options.json):
            raise KeyboardInterrupt
        for line in (
            () if options.json else result.format_lines(not options.quiet, options.show_all)
        ):
            print(line)
        if example is not None and example.save_error:
            print(f"Not saved: {example.save_error}", file=sys.stderr)
        conclude(result, options, has_page=scratch is not None)
    return result
