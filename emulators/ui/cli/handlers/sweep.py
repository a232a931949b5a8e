"""The `sweep` command in a terminal: measures many runs and prints a table.

Unlike other commands, it accepts a list or a range for most options of a run.
"""

from __future__ import annotations

import argparse
import sys
from dataclasses import replace
from functools import partial
from typing import NamedTuple

from emulators.commands.sweep import (
    NothingMeasured,
    SweepResult,
    describe_interruption,
    sweep,
    write_files,
)
from emulators.commands.sweep_request import SweepRequest, list_variable_options, parse_choices
from emulators.engine.options.declaration import Option
from emulators.engine.options.single_value import StoreOnce
from emulators.ui.cli.command_table import EXIT_INTERRUPTED
from emulators.ui.cli.handlers.listing import print_choices_if_asked
from emulators.ui.cli.options.parsed_options import build_request, refuse_options
from emulators.ui.cli.options.parser import CommandParser
from emulators.ui.cli.options.run_options import (
    SINGLE_RUN_OPTIONS,
    add_request_options,
)
from emulators.ui.cli.terminal.closed_pipe import outlive_reader
from emulators.ui.cli.terminal.presenter import TerminalListener, write_json

_REFUSED_OPTIONS = (*SINGLE_RUN_OPTIONS, "record", "html", "show_all")
_GROUP_TITLE = "the experiment"


def build_parser() -> CommandParser:
    """Return the parser for the command-line options of `sweep`."""
    parser = CommandParser(
        "sweep",
        "Measures many runs and reports a table of means, their growth rates and, with --plot, a "
        "figure. Run options accept lists (`--algorithm A,B`) and inclusive ranges: `--devices "
        "3:30`, `--devices 5:50:5` (5, 10, 15, …), `--devices 4:64:x2` (doubling) or `--loss "
        "0:0.5:0.1`. Every combination is run.",
        "0 success; 1 a run failed or violated a property",
    )
    parser.main_flags = "--lecture --algorithm --file --devices --seeds --measures --plot --csv"
    parser.register("action", None, StoreOnce)  # a second list must not replace the first
    add_request_options(
        parser,
        SweepRequest,
        title=_GROUP_TITLE,
        hidden=_REFUSED_OPTIONS,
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
    for option in list_variable_options().values():
        _accept_value_list(parser, option)
    # The request parses the lists in --set itself.
    set_action = parser.actions_by_flag["--set"]
    set_action.type = str
    set_action.metavar = "NAME=VALUE,…"
    return parser


def execute(options: argparse.Namespace) -> SweepResult | int:
    """Run the sweep, print its table and growth rates, and write the requested files.

    The result is just an exit status if only a list was asked for, or if nothing was measured.
    """
    request = build_sweep_request(options)
    if print_choices_if_asked(options):
        return 0
    refuse_options(options, _REFUSED_OPTIONS, "is for a single run, not for a sweep")
    if request.plot:
        outlive_reader()  # a closed pipe must not keep the figure from being written
    try:
        result = sweep(request, TerminalListener(options))
    except NothingMeasured as interruption:
        print(interruption, file=sys.stderr)
        return EXIT_INTERRUPTED
    if not options.json:
        print(result.text(is_short=options.quiet), flush=True)
    for warning in result.warnings:
        print(warning, file=sys.stderr)
    if options.json:
        write_json(options, result.as_dict())
    write_files(request, result)
    if not result.results.is_complete:
        print(describe_interruption(result.results), file=sys.stderr)
    return result


# -- lists of values


class _ValueList(NamedTuple):
    """One occurrence of a run option in a sweep, with the list or range as it was typed."""

    option: Option
    text: str

    def __str__(self) -> str:
        return self.text


def _accept_value_list(parser: CommandParser, option: Option) -> None:
    """Change a run option in a parser so that it takes a list, and is parsed to a `_ValueList`."""
    if option.is_switch:
        # A switch takes no value at all, so it is replaced with an option whose value is optional.
        parser.ensure_group(_GROUP_TITLE).add_argument(
            option.flag,
            dest=option.name,
            nargs="?",
            const="yes",
            metavar="yes",
            help=f"{option.help}; `{option.flag} no,yes` compares runs with and without it",
        )
    action = parser.actions_by_flag[option.flag]
    action.type = partial(_parse_value_list, option)
    action.metavar = f"{action.metavar},…"


def _parse_value_list(option: Option, text: str) -> _ValueList:
    parse_choices(option, text)  # validated here, so that argparse names the flag in any error
    return _ValueList(option, text)


def build_sweep_request(options: argparse.Namespace) -> SweepRequest:
    """Create the request for a sweep. In `options`, each list is replaced with its first value."""
    # The lists as they were typed, as in {"devices": "3,6"}. If an option was repeated, its further
    # occurrences get keys such as "crash 2".
    varied_values = {}
    for name in list_variable_options():
        parsed_value = getattr(options, name, None)
        if not parsed_value:
            continue
        occurrences = parsed_value if isinstance(parsed_value, list) else [parsed_value]
        for number, (option, text) in enumerate(occurrences, start=1):
            key = option.name if number == 1 else f"{option.name} {number}"
            varied_values[key] = text
            first_choice = parse_choices(option, text)[0]
            setattr(options, name, first_choice.option_value)

    # In a sweep's request, `json` is the file to write, whereas in `options` it is a switch.
    request_options = argparse.Namespace(**vars(options))
    request_options.json = options.json_file
    request = build_request(request_options, SweepRequest)
    needs_growth_rates = not options.quiet or options.plot or options.json or options.json_file
    return replace(
        request, vary=varied_values, settings=options.settings, fit=bool(needs_growth_rates)
    )
