"""Command `stress` in a terminal."""

from __future__ import annotations

import argparse
import sys

from emulators.cli.handlers.listing import print_if_asked
from emulators.cli.options.parser import CommandParser, build_request
from emulators.cli.options.run_options import (
    SINGLE_RUN_OPTIONS,
    add_request_options,
    check_single_run_options,
)
from emulators.cli.terminal.presenter import TerminalListener, conclude, temporary_recording
from emulators.commands.stress import StressResult, stress
from emulators.commands.stress_request import StressRequest, check_writable

_REFUSED = tuple(name for name in SINGLE_RUN_OPTIONS if name != "replay")
_IGNORED = ("log", "hosts", "index")


def build_parser() -> CommandParser:
    """Return the parser for the command-line options of `stress`."""
    made = CommandParser(
        "stress",
        "Injects faults into many runs to find a run that fails or violates a property, and then "
        "shrinks that run to a small counterexample.",
        "0 no counterexample was found; 1 a counterexample was found; 3 the search was "
        "inconclusive (cannot tell)",
    )
    add_request_options(
        made,
        StressRequest,
        "the adversary",
        (*_REFUSED, *_IGNORED),
        quiet="print only the verdict, without explaining the counterexample",
        show_all="print every step of a counterexample",
        html="write the counterexample as an HTML replay",
    )
    return made


def show(options: argparse.Namespace) -> StressResult | int:
    """Search for a failing run or shrink one, and print the answer."""
    if not options.list and print_if_asked(options):
        return 0
    check_single_run_options(options, "stress", _REFUSED, _IGNORED)
    request = build_request(options, StressRequest)
    for path in filter(None, (options.html, options.json_file)):
        check_writable(path)
    with temporary_recording(options) as scratch:
        result = stress(request, TerminalListener(options, scratch))
        for line in () if options.json else result.format_lines(options.quiet, options.show_all):
            print(line, flush=True)
        if result.save_error:
            print(f"Not saved: {result.save_error}", file=sys.stderr)
        if result.is_interrupted:
            print("Interrupted: this is the answer so far", file=sys.stderr)
        conclude(result, options, has_page=scratch is not None)
    return result
