"""Command-line options of a run, which the commands that make many runs share."""

from __future__ import annotations

import argparse
from collections.abc import Collection
from typing import TYPE_CHECKING, Any

from emulators.base.usage_error import UsageError
from emulators.cli.options.parser import Parser, add_json, add_program, add_record, warn_of_ignored
from emulators.options import values as types
from emulators.start.file_locations import PROGRAM
from emulators.start.version import __version__

if TYPE_CHECKING:
    from emulators.cli.options.parser import Options

STATUSES = "0 done; 1 a failure, a deadlock or a violated property"
OF_ONE_RUN = ("replay", "gui", "remote", "check_determinism", "pace", "list")
"""Options that a command with many runs refuses …"""
UNUSED_BY_MANY = ("log", "show_all", "hosts", "index")
"""… and those that it ignores."""


def parser() -> Parser:
    """Return the parser for the command-line options of a run."""
    made = Parser("run", "Runs an algorithm of a lecture in a simulated network.", STATUSES)
    add_options_of_run(made)
    return made


def add_options_of_run(
    parser: Parser, title: str = "", hidden: Collection[str] = (), **helps: str
) -> Options:
    """Add all options of a run to the parser of a command, a student's options first.

    The help leaves out the `hidden` ones, and has `helps` for some. Returns a group with the
    `title` for the command's own options, which take the place of any with the same name.
    """
    parser.conflict_handler = "resolve"
    _add_program(parser, parser.add_argument_group("what to run"))
    own = parser.add_argument_group(title)
    _add_output(parser.add_argument_group("output"))
    _add_network(parser.add_argument_group("network and limits"))
    _add_hosts(parser.add_argument_group("several machines, with --type zeromq"))
    parser.abbreviated = {*parser._option_string_actions} - {
        "--save",
        "--out",
        "--file",
        "--course",
        "--load",
    }
    for action in parser._actions:
        if action.help is not argparse.SUPPRESS:
            is_hidden = action.dest in hidden
            action.help = argparse.SUPPRESS if is_hidden else helps.get(action.dest, action.help)
    return own


def check_options_of_many(
    options: argparse.Namespace, what: str, refused: Collection[str], ignored: Collection[str]
) -> None:
    """Raise `UsageError` for an option that `what` refuses, and warn of those that it ignores."""
    for name in refused:
        if name in options.typed and getattr(options, name):
            raise UsageError(f"{options.typed[name]} is for one run, not for {what}")
    warn_of_ignored(options, [*refused, *ignored], f"in {what}")


def _add_program(parser: Parser, group: Options) -> None:
    add: Any = group.add_argument
    add("--lecture", type=types.whole_number, metavar="N", help="number of the lecture")
    add("--algorithm", metavar="NAME", help="class of the exercise file to run")
    add(
        "--type",
        metavar="TYPE",
        help="sync (default, unless the algorithm needs clocks), async, stepping; "
        "real processes: process, zeromq",
    )
    add("--devices", type=types.whole_number, metavar="N", help="how many (default: 3)")
    add("--seed", type=types.whole_number, metavar="S", help="repeat a run: the number it printed")
    add(
        "--check",
        dest="checks",
        action="append",
        default=[],
        metavar="NAME",
        help="fail if a property is violated, as in mutual_exclusion,fifo; all: those promised; "
        "none: no verdict; list shows them; FILE.py:NAME: one of your own",
    )
    add(
        "--set",
        dest="settings",
        type=types.setting,
        action="append",
        default=[],
        metavar="NAME=VALUE",
        help="another value for a constant of the exercise file",
    )
    add_program(group)
    add("--script", type=types.path, metavar="FILE", help="commands, for a lecture that takes some")
    add("--list", action="store_true", help="show lectures and algorithms, or what one promises")
    add("--version", action="version", version=f"{PROGRAM} {__version__}", help="show the version")
    parser.add_help_option(group)


def _add_network(group: Options) -> None:
    group.add_argument(
        "--network", metavar="FILE", help="a scenario: a TOML file, or a name of --network list"
    )
    group.add_argument(
        "--topology", metavar="SHAPE", help="complete, ring, line, star, grid, tree, random:P, FILE"
    )
    group.add_argument(
        "--latency",
        type=types.time_range,
        metavar="LOW:HIGH",
        help="in transit: virtual seconds (0:0.05), or rounds in sync (1:1)",
    )
    group.add_argument("--loss", type=types.probability, metavar="P", help="share of lost messages")
    group.add_argument(
        "--duplicate", type=types.probability, metavar="P", help="share of messages that come twice"
    )
    group.add_argument(
        "--crash",
        dest="crashes",
        action="append",
        default=[],
        metavar="DEVICE@WHEN[:RECOVERY]",
        help="stop a device, as 2@5 or 2@0.5s; back after RECOVERY",
    )
    group.add_argument(
        "--cut",
        dest="cuts",
        action="append",
        default=[],
        metavar="A-B@WHEN[:HEAL]",
        help="cut the link of two devices, as 0-9@50; mended at HEAL",
    )
    group.add_argument(
        "--fifo", action="store_true", help="messages from A to B arrive in the order sent"
    )
    group.add_argument(
        "--load",
        type=types.one_of("low", "high"),
        metavar="LOAD",
        help="who wants the critical section: high (default), nearly all; low, one at a time",
    )
    group.add_argument(
        "--max-rounds", type=types.positive_number, metavar="R", help="stop after R rounds of 0.1 s"
    )
    group.add_argument(
        "--max-time",
        type=types.seconds,
        metavar="T",
        help="stop when the clock of the run shows T seconds",
    )
    group.add_argument(
        "--max-messages", type=types.positive_number, metavar="M", help="stop at M messages"
    )


def _add_hosts(group: Options) -> None:
    group.add_argument(
        "--hosts", type=types.path, metavar="FILE", help="where the devices are, in TOML"
    )
    group.add_argument(
        "--index", type=types.whole_number, metavar="I", help="which device runs here"
    )


def _add_output(group: Options) -> None:
    add: Any = group.add_argument
    add("--quiet", action="store_true", help="no messages: results and verdict only")
    add("--show-all", action="store_true", help="every line of a long run")
    add("--pace", type=types.seconds, metavar="SECONDS", help="wait at every message")
    add(
        "--gui",
        action=argparse.BooleanOptionalAction,
        help="step in a window or the terminal (--type stepping: a window if there is a display)",
    )
    add_record(group, "write the run to a file")
    add("--replay", type=types.path, metavar="FILE", help="run a recording again")
    add("--html", type=types.output_path, metavar="FILE", help="write a page that plays the run")
    add("--log", type=types.output_path, metavar="DIR", help="write what devices log to files")
    add_json(group, "the result")
    add("--check-determinism", action="store_true", help="run twice and compare every event")
    add("--remote", action="store_true", help="step with a presenter remote, too")
