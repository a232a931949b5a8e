"""Flags of the commands that make runs: the declared options of a run, and those of its output."""

from __future__ import annotations

import argparse
from collections.abc import Collection
from typing import TYPE_CHECKING, Any

from emulators.base.usage_error import UsageError
from emulators.bootstrap import file_locations
from emulators.bootstrap.version import __version__
from emulators.cli.options.parser import CommandParser, add_json_option, warn_of_ignored
from emulators.commands.request import ProgramRequest, Request
from emulators.commands.run_request import MACHINES_GROUP, OUTPUT_GROUP, RunRequest
from emulators.options import values
from emulators.options.declaration import options_of
from emulators.options.run_options import PROGRAM_GROUP, ConfigOptions, RunOptions

if TYPE_CHECKING:
    from emulators.cli.options.parser import Options

RUN_STATUSES = (
    "0 the run finished or was stopped by a limit; 1 a device failed, the devices deadlocked, a "
    "property named by --check was violated or could not be decided, or a replay diverged from "
    "its recording or reproduced a failure"
)
SINGLE_RUN_OPTIONS = ("replay", "gui", "live", "remote", "check_determinism", "pace", "list")
"""Options that a command with many runs refuses …"""
IGNORED_IN_MANY_RUNS = ("log", "show_all", "hosts", "index")
"""… and those that it ignores."""
_ABBREVIATED = (
    "lecture algorithm type devices seed check set exercises script list version help quiet "
    "show-all pace gui no-gui record replay html log json check-determinism remote network "
    "topology latency loss duplicate crash cut fifo max-rounds max-time max-messages hosts index"
)
"""The flags of the first release: a beginning that has meant one of them goes on to mean it."""


def build_parser() -> CommandParser:
    """Return the parser for the command-line options of a run."""
    made = CommandParser(
        "run",
        "Runs an algorithm in a simulated network or in real processes, and checks the properties "
        "that it promises.",
        RUN_STATUSES,
    )
    add_run_options(made)
    return made


def add_run_options(
    parser: CommandParser, title: str = "", hidden: Collection[str] = (), **helps: str
) -> Options:
    """Add all options of a run to the parser of a command, a student's options first.

    The help leaves out the `hidden` ones, and has `helps` for some. Returns a group with the
    `title` for the command's own options, which take the place of any with the same name.
    """
    parser.conflict_handler = "resolve"
    program, own = parser.group(PROGRAM_GROUP), parser.group(title)
    output, network = parser.group(OUTPUT_GROUP), parser.group("network and limits")
    parser.group(MACHINES_GROUP)
    _add_output(output)
    declared = options_of(RunRequest).values()
    parser.declare(
        sorted(declared, key=lambda known: known.name in options_of(ConfigOptions)), network
    )
    lectures = (
        "list the lectures and their algorithms; with --lecture, list only that lecture; with "
        "--algorithm as well, show the properties that the algorithm promises"
    )
    program.add_argument("--list", action="store_true", help=lectures)
    version = f"{file_locations.PROGRAM_NAME} {__version__}"
    program.add_argument("--version", action="version", version=version, help="show the version")
    parser.add_help_option(program)
    parser.abbreviated = {f"--{name}" for name in _ABBREVIATED.split()}
    for action in parser._actions:
        if action.help is not argparse.SUPPRESS:
            is_hidden = action.dest in hidden
            action.help = argparse.SUPPRESS if is_hidden else helps.get(action.dest, action.help)
    return own


def add_request_options(
    parser: CommandParser,
    kind: type[Request],
    title: str,
    hidden: Collection[str] = (),
    **helps: str,
) -> None:
    """Add the options of a run and those of a `kind` of request, which get a group of their own."""
    of_run, declared = options_of(RunOptions), options_of(kind)
    refused = [name for name, known in of_run.items() if kind.command in known.not_for]
    helps = {**(kind.helps if issubclass(kind, ProgramRequest) else {}), **helps}
    hidden = (*hidden, *refused, *(name for name, text in helps.items() if not text))
    own = add_run_options(parser, title, hidden, **helps)
    inherited = options_of(RunRequest)
    new = [known for name, known in declared.items() if name not in inherited]
    changed = [known for name, known in declared.items() if known != inherited.get(name, known)]
    parser.declare(
        [*new, *(known for known in changed if known.help != inherited[known.name].help)], own
    )
    defaults = (known for known in changed if known.default != inherited[known.name].default)
    parser.set_defaults(**{known.name: known.default for known in defaults})


def check_single_run_options(
    options: argparse.Namespace, what: str, refused: Collection[str], ignored: Collection[str]
) -> None:
    """Raise `UsageError` for an option that `what` refuses, and warn of those that it ignores."""
    for name in refused:
        if name in options.typed and getattr(options, name):
            raise UsageError(f"{options.typed[name]} is for a single run, not for {what}")
    warn_of_ignored(options, [*refused, *ignored], f"in {what}")


def _add_output(group: Options) -> None:
    add: Any = group.add_argument
    add(
        "--quiet",
        action="store_true",
        help=(
            "print only the results, the statistics and the verdict, without messages or log lines"
        ),
    )
    add(
        "--show-all",
        action="store_true",
        help=(
            "print every line, and every property with what it examined; by default, repeated "
            "lines are collapsed, and only the start and end of a long run are shown"
        ),
    )
    add(
        "--pace",
        type=values.seconds,
        metavar="SECONDS",
        help="pause for SECONDS at every message, so that you can follow the run",
    )
    add(
        "--gui",
        action=argparse.BooleanOptionalAction,
        help=(
            "step through the run in a window (--gui), or stay in the terminal (--no-gui); by "
            "default, only `--type stepping` opens a window, and only if there is a display"
        ),
    )
    add(
        "--live",
        action="store_true",
        help="step through a live run, which has no automatic clients and waits for your requests",
    )
    add(
        "--remote",
        action="store_true",
        help="while stepping, also accept key presses from a presenter remote (clicker)",
    )
    add(
        "--html",
        type=values.output_path,
        metavar="FILE",
        help="write the run as an HTML replay that plays in any browser",
    )
    add_json_option(group, "the result")
    add(
        "--check-determinism",
        action="store_true",
        help="run twice with the same seed and compare every event",
    )
