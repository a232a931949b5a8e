"""The flags that all commands which run an algorithm share.

Most are generated from the declared options of a request. Those that only affect the output in a
terminal are defined here.
"""

from __future__ import annotations

import argparse
from collections.abc import Collection
from typing import TYPE_CHECKING

from emulators.commands.request import ProgramRequest, Request
from emulators.commands.run_request import MACHINES_GROUP, OUTPUT_GROUP, RunRequest
from emulators.engine.options import values
from emulators.engine.options.declaration import options_of
from emulators.engine.options.run_options import PROGRAM_GROUP, ConfigOptions, RunOptions
from emulators.support.bootstrap.file_locations import PROGRAM_NAME
from emulators.support.bootstrap.version import __version__
from emulators.ui.cli.options.flags import add_json_option, add_quiet_option
from emulators.ui.cli.options.parser import CommandParser

if TYPE_CHECKING:
    from emulators.ui.cli.options.flags import OptionGroup

RUN_STATUSES = (
    "0 nothing is known to be wrong, or a part is not implemented yet; 1 a property was violated, "
    "a device failed, the devices deadlocked or should have ended and did not, a property named "
    "by --check could not be decided, or a replay diverged from its recording"
)
SINGLE_RUN_OPTIONS = (
    "replay",
    "gui",
    "live",
    "remote",
    "check_determinism",
    "pace",
    "list",
    "log",
    "hosts",
    "index",
)
"""The options that a command with many runs, such as `sweep`, refuses."""


def build_parser() -> CommandParser:
    """Return the parser for the `run` command."""
    description = "Runs an algorithm, and checks the properties that it promises."
    parser = CommandParser("run", description, RUN_STATUSES)
    parser.main_flags = (
        "--lecture --algorithm --file --list --type --devices --seed --check --loss --crash "
        "--quiet --show-all --record --replay"
    )
    add_run_options(parser)
    return parser


def add_run_options(
    parser: CommandParser, title: str = "", hidden: Collection[str] = (), **help_texts: str
) -> OptionGroup:
    """Add all options of a run to a parser, and return an empty group headed `title`.

    The caller adds its own options to that group, and they replace any that have the same flag.
    `hidden` names options to leave out of the help, and `help_texts` replaces help texts by option
    name.
    """
    parser.conflict_handler = "resolve"
    # The help shows the groups in this order, starting with what a student needs most.
    program_group = parser.ensure_group(PROGRAM_GROUP)
    command_group = parser.ensure_group(title)
    output_group = parser.ensure_group(OUTPUT_GROUP)
    network_group = parser.ensure_group("network and limits")
    parser.ensure_group(MACHINES_GROUP)

    _add_output_options(output_group)
    config_names = options_of(ConfigOptions)
    options_with_config_last = sorted(
        options_of(RunRequest).values(), key=lambda option: option.name in config_names
    )
    parser.add_declared_options(options_with_config_last, default_group=network_group)
    program_group.add_argument(
        "--list",
        action="store_true",
        help=(
            "list the lectures and their algorithms; with --lecture, list only that lecture; with "
            "--algorithm as well, show the properties that the algorithm promises"
        ),
    )
    version = f"{PROGRAM_NAME} {__version__}"
    program_group.add_argument(
        "--version", action="version", version=version, help="show the version"
    )
    parser.add_help_option(program_group)

    for action in parser._actions:
        is_alias = action.help is argparse.SUPPRESS  # shares its `dest`, but must stay hidden
        if is_alias or action.dest in hidden:
            action.help = argparse.SUPPRESS
        elif action.dest in help_texts:
            action.help = help_texts[action.dest]
    return command_group


def _add_output_options(group: OptionGroup) -> None:
    """Add the options that choose how a run is displayed. They are not part of its request."""
    add_quiet_option(group, "do not print the messages and log lines")
    group.add_argument(
        "--show-all",
        action="store_true",
        help=(
            "print every line, every property and all statistics; by default, repeated lines are "
            "collapsed, and only the start and end of a long run are shown"
        ),
    )
    group.add_argument(
        "--pace",
        type=values.seconds,
        metavar="SECONDS",
        help="pause for SECONDS at every message, so that you can follow the run",
    )
    group.add_argument(
        "--gui",
        action=argparse.BooleanOptionalAction,
        help=(
            "step through the run in a window (--gui), or stay in the terminal (--no-gui); by "
            "default, only `--type stepping` opens a window, and only if there is a display"
        ),
    )
    group.add_argument(
        "--live",
        action="store_true",
        help="step through a live run, which has no automatic clients and waits for your requests",
    )
    group.add_argument(
        "--remote",
        action="store_true",
        help="while stepping, also accept key presses from a presenter remote (clicker)",
    )
    group.add_argument(
        "--html",
        type=values.output_path,
        metavar="FILE",
        help="write the run as an HTML replay that plays in any browser",
    )
    add_json_option(group, "the result")
    group.add_argument(
        "--check-determinism",
        action="store_true",
        help="run twice with the same seed and compare every event",
    )


# -- the other commands that run an algorithm


def add_request_options(
    parser: CommandParser,
    request_class: type[Request],
    title: str,
    hidden: Collection[str] = (),
    **help_texts: str,
) -> None:
    """Add the options of a run to a parser, and those of `request_class` under the heading `title`.

    `hidden` names options of a run to leave out of the help, and `help_texts` replaces their help
    texts by option name. An empty help text also hides its option.
    """
    if issubclass(request_class, ProgramRequest):
        help_texts = {**request_class.helps, **help_texts}
    hidden_names = set(hidden)
    hidden_names.update(name for name, text in help_texts.items() if not text)
    for name, option in options_of(RunOptions).items():
        if request_class.command in option.not_for:
            hidden_names.add(name)
    command_group = add_run_options(parser, title, hidden_names, **help_texts)

    # The request class may have options beyond those of a run, and may redefine those.
    run_options = options_of(RunRequest)
    new_options = []
    reworded_options = []
    changed_defaults = {}
    for name, option in options_of(request_class).items():
        run_option = run_options.get(name)
        if run_option is None:
            new_options.append(option)
            continue
        if option.help != run_option.help:
            reworded_options.append(option)
        if option.default != run_option.default:
            changed_defaults[name] = option.default
    parser.add_declared_options(new_options + reworded_options, default_group=command_group)
    parser.set_defaults(**changed_defaults)
