"""Command `sweep` in a terminal."""

from __future__ import annotations

import argparse
import sys
from dataclasses import replace
from functools import partial

from emulators.cli.handlers.listing import print_if_asked
from emulators.cli.options.parser import CommandParser, build_request, write_json
from emulators.cli.options.run_options import (
    IGNORED_IN_MANY_RUNS,
    SINGLE_RUN_OPTIONS,
    add_request_options,
    check_single_run_options,
)
from emulators.cli.terminal.closed_pipe import outlive_reader
from emulators.cli.terminal.presenter import TerminalListener
from emulators.commands.sweep import (
    NothingMeasured,
    SweepResult,
    describe_interruption,
    sweep,
    write_files,
)
from emulators.commands.sweep_request import SweepRequest, list_variable_options, parse_choices
from emulators.options.declaration import Option

_REFUSED, _IGNORED = (*SINGLE_RUN_OPTIONS, "record"), (*IGNORED_IN_MANY_RUNS, "html")
_LISTS = (
    "Run options accept lists (`--algorithm A,B`) and inclusive ranges: `--devices 3:30`, "
    "`--devices 5:50:5` (in steps of 5), `--devices 4:64:x2` (doubling) or `--loss 0:0.5:0.1`. "
    "Every combination is run."
)


def build_parser() -> CommandParser:
    """Return the parser for the command-line options of `sweep`."""
    about = (
        "Measures many runs and reports a table of means, their growth rates and, with --plot, a "
        f"figure. {_LISTS}"
    )
    made = CommandParser("sweep", about, "0 success; 1 a run failed or violated a property")
    add_request_options(
        made,
        SweepRequest,
        "the experiment",
        (*_REFUSED, *_IGNORED),
        type="the network model: sync (default) or async",
        settings=(
            "the values to try for a constant in the exercise file, as in P=0.2,0.5 or K=1:8; may "
            "be repeated"
        ),
        load=(
            "demand for the critical section: high (nearly all devices want to enter) or low (one "
            "at a time); the default is low if messages_per_entry is measured, and high otherwise"
        ),
        quiet="print only the table, without the heading or the growth rates",
    )
    for known in list_variable_options().values():
        _take_several(made, known)
    settings = made._option_string_actions["--set"]
    settings.type, settings.metavar = str, "NAME=VALUE,…"
    return made


def _take_several(made: CommandParser, known: Option) -> None:
    """Let an option of a run take a list. Its value is then the option with that text."""
    if known.is_switch:
        about = f"{known.help}; `--fifo no,yes` compares runs with and without FIFO channels"
        made.group("the experiment").add_argument(
            known.flag, dest=known.name, nargs="?", const="yes", metavar="yes", help=about
        )
    action = made._option_string_actions[known.flag]
    action.type, action.metavar = partial(_checked, known), f"{action.metavar},…"


def _checked(known: Option, text: str) -> tuple[Option, str]:
    parse_choices(known, text)
    return known, text


def build_sweep_request(options: argparse.Namespace) -> SweepRequest:
    """Return the request of some options; they keep the first value of each, for the lists."""
    vary = {}
    for name in list_variable_options():
        given = getattr(options, name, None) or []
        for number, (known, text) in enumerate(given if isinstance(given, list) else [given], 1):
            vary[known.name + f" {number}" * (number > 1)] = text
            setattr(options, name, parse_choices(known, text)[0].option_value)
    has_laws = not options.quiet or options.plot or options.json or options.json_file
    own = argparse.Namespace(**{**vars(options), "json": options.json_file})
    request = build_request(own, SweepRequest)
    return replace(request, vary=vary, settings=options.settings, fit=bool(has_laws))


def show(options: argparse.Namespace) -> SweepResult | int:
    """Measure, print the table and the laws, and write the files."""
    request = build_sweep_request(options)
    if not options.list and print_if_asked(options):
        return 0
    check_single_run_options(options, "a sweep", _REFUSED, _IGNORED)
    if request.plot:
        outlive_reader()
    try:
        result = sweep(request, TerminalListener(options))
    except NothingMeasured as interrupted:
        print(interrupted, file=sys.stderr)
        return 130
    if not options.json:
        print(result.text(is_short=options.quiet), flush=True)
    for line in result.warnings:
        print(line, file=sys.stderr)
    if options.json:
        write_json(options, result.as_dict())
    write_files(request, result)
    if not result.results.is_complete:
        print(describe_interruption(result.results), file=sys.stderr)
    return result
