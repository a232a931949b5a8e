"""The reference page of commands and options, generated from their parsers."""

from __future__ import annotations

import argparse
import contextlib
from collections.abc import Iterator
from unittest import mock

from docs.tools.markdown import document, prose, table
from emulators.cli.handlers.command_table import collect_commands
from emulators.cli.main import main
from emulators.cli.options.parser import CommandParser
from emulators.grading.pytest_hooks.options import OPTIONS

_INTRODUCTION = """\
Type `python3 exercise_runner.py COMMAND`, or `exercise-runner COMMAND` if you installed the
package. Every command accepts `--help`. If the course is not in the current folder, add
`--course DIR`. `python3 exercise_runner_overlay.py` opens the start window."""
_EVERYWHERE = ("-h", "--course")
_HEADER = ("Option", "Meaning")


def page() -> str:
    """Return the page as Markdown."""
    commands = collect_commands()
    overview = ((f"[`{name}`](#{name})", prose(commands[name].purpose)) for name in commands)
    blocks = ["# Commands and options", _INTRODUCTION, table(("Command", "Purpose"), overview)]
    of_run = {row for _, rows in _groups(parser_of("run")) for row in rows}
    for name in commands:
        blocks += _section(name, set() if name == "run" else of_run)
    of_pytest = (
        (f"`{flag} {how.get('metavar', '')}`".replace(" `", "`"), prose(how["help"]))
        for flag, how in OPTIONS.items()
    )
    return document([*blocks, "## pytest", table(_HEADER, of_pytest)])


def parser_of(command: str) -> CommandParser:
    """Return the parser that prints the help of a command."""
    with (
        mock.patch.object(CommandParser, "print_help", autospec=True) as print_help,
        contextlib.suppress(SystemExit),
    ):
        main([command, "--help"])
    parser: CommandParser = print_help.call_args.args[0]
    return parser


def _section(command: str, described: set[tuple[str, str]]) -> Iterator[str]:
    """Return the blocks about a command. Options that are `described` already are only named."""
    parser = parser_of(command)
    yield f"## {command}"
    yield prose(parser.description or "")
    groups = list(_groups(parser))
    for title, rows in groups:
        if own := [row for row in rows if row not in described]:
            yield table((title.capitalize() if len(groups) > 1 else _HEADER[0], _HEADER[1]), own)
    if shared := [row[0] for _, rows in groups for row in rows if row in described]:
        yield f"These options are the same as for [`run`](#run): {', '.join(shared)}."
    yield prose(parser.epilog or "")


def _groups(parser: CommandParser) -> Iterator[tuple[str, list[tuple[str, str]]]]:
    """Return the title of each group of options, with a row for each option."""
    for group in parser._action_groups:
        rows = [
            (f"`{_usage(action)}`", prose((action.help or "").replace("%%", "%")))
            for action in group._group_actions
            if action.help != argparse.SUPPRESS and not {*action.option_strings} & {*_EVERYWHERE}
        ]
        if rows:
            yield "argument" if group is parser._positionals else group.title or "", rows


def _usage(action: argparse.Action) -> str:
    """Return an option as it is typed, such as `--json [FILE]`."""
    value = "" if action.nargs == 0 else str(action.metavar or action.dest.upper())
    if action.option_strings and action.nargs == "?":
        value = f"[{value}]"
    return " ".join([", ".join(action.option_strings), value]).strip()
