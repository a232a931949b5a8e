"""The `stress` command in a terminal: injects faults into many runs and prints the answer."""

from __future__ import annotations

import argparse
import sys

from emulators.cli.handlers.listing import print_list_if_asked
from emulators.cli.options.parsed_options import build_request
from emulators.cli.options.parser import CommandParser
from emulators.cli.options.run_options import (
    SINGLE_RUN_OPTIONS,
    add_request_options,
    check_single_run_options,
)
from emulators.cli.terminal.presenter import TerminalListener, conclude, temporary_recording
from emulators.commands.stress import StressResult, stress
from emulators.commands.stress_request import StressRequest

_REFUSED_OPTIONS = tuple(name for name in SINGLE_RUN_OPTIONS if name != "replay")
_IGNORED_OPTIONS = ("log", "hosts", "index")


def build_parser() -> CommandParser:
    """Return the parser for the command-line options of `stress`."""
    parser = CommandParser(
        "stress",
        "Injects faults into many runs to find a run that fails or violates a property, and then "
        "shrinks that run to a small counterexample.",
        "0 no counterexample was found; 1 a counterexample was found; 3 the search was "
        "inconclusive (cannot tell)",
    )
    add_request_options(
        parser,
        StressRequest,
        title="the adversary",
        hidden=(*_REFUSED_OPTIONS, *_IGNORED_OPTIONS),
        quiet="print only the verdict, without explaining the counterexample",
        show_all="print every step of a counterexample",
        html="write the counterexample as an HTML replay",
    )
    return parser


def execute(options: argparse.Namespace) -> StressResult | int:
    """Find or shrink a failing run, and print the answer. Return 0 if only a list was asked for."""
    # `--check list` and `--network list` work here, but `--list` is refused below.
    if not options.list and print_list_if_asked(options):
        return 0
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
