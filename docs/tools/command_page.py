"""The reference page of commands and options, generated from their parsers."""

from __future__ import annotations

import argparse
import contextlib
from collections.abc import Iterator
from typing import NamedTuple
from unittest import mock

from docs.tools.markdown import format_prose, format_table, format_usage, join_blocks
from emulators.cli.handlers.command_table import collect_commands
from emulators.cli.main import main
from emulators.cli.options.parser import CommandParser
from emulators.grading.pytest_hooks.options import OPTIONS

_INTRODUCTION = """\
Type `python3 exercise_runner.py COMMAND`, or `exercise-runner COMMAND` if you installed the
package. Every command accepts `--help`. If the course is not in the current folder, add
`--course DIR`. `python3 exercise_runner_overlay.py` opens the start window."""
_COMMON_FLAGS = {"-h", "--course"}
"""The flags that every command has. The introduction describes them."""


class _OptionRow(NamedTuple):
    usage: str
    meaning: str


class _OptionGroup(NamedTuple):
    title: str
    rows: list[_OptionRow]


def render_page() -> str:
    """Return the page as Markdown."""
    commands = collect_commands()
    overview_rows = [
        (f"[`{name}`](#{name})", format_prose(command.purpose))
        for name, command in commands.items()
    ]
    overview = format_table(("Command", "Purpose"), overview_rows)
    blocks = ["# Commands and options", _INTRODUCTION, overview]

    run_rows: set[_OptionRow] = set()
    for group in _list_option_groups(capture_parser("run")):
        run_rows.update(group.rows)
    for name in commands:
        rows_to_omit = set() if name == "run" else run_rows
        blocks.extend(_render_command(name, rows_to_omit))

    blocks += ["## pytest", _render_pytest_options()]
    return join_blocks(blocks)


def capture_parser(command: str) -> CommandParser:
    """Return the parser of a command, by running it with `--help` and intercepting the output."""
    with (
        mock.patch.object(CommandParser, "print_help", autospec=True) as print_help,
        contextlib.suppress(SystemExit),
    ):
        main([command, "--help"])
    parser: CommandParser = print_help.call_args.args[0]
    return parser


def _render_command(command: str, run_rows: set[_OptionRow]) -> Iterator[str]:
    """Yield the blocks about a command. For options in `run_rows`, they only refer to `run`."""
    parser = capture_parser(command)
    yield f"## {command}"
    yield format_prose(parser.description or "")

    groups = _list_option_groups(parser)
    shared_usages: list[str] = []
    for group in groups:
        shared_usages.extend(row.usage for row in group.rows if row in run_rows)
        specific_rows = [row for row in group.rows if row not in run_rows]
        if specific_rows:
            title = group.title.capitalize() if len(groups) > 1 else "Option"
            yield format_table((title, "Meaning"), specific_rows)
    if shared_usages:
        yield f"These options are the same as for [`run`](#run): {', '.join(shared_usages)}."
    yield format_prose(parser.epilog or "")


def _render_pytest_options() -> str:
    rows = []
    for flag, settings in OPTIONS.items():
        usage = format_usage(flag, settings.get("metavar", ""))
        rows.append(_OptionRow(usage, format_prose(settings["help"])))
    return format_table(("Option", "Meaning"), rows)


def _list_option_groups(parser: CommandParser) -> list[_OptionGroup]:
    """Return the parser's groups of options, leaving out those that have nothing to show."""
    groups = []
    for group in parser._action_groups:
        rows = [_describe_option(action) for action in group._group_actions if _is_listed(action)]
        if not rows:
            continue
        title = "argument" if group is parser._positionals else group.title
        groups.append(_OptionGroup(title or "", rows))
    return groups


def _is_listed(action: argparse.Action) -> bool:
    return action.help != argparse.SUPPRESS and _COMMON_FLAGS.isdisjoint(action.option_strings)


def _describe_option(action: argparse.Action) -> _OptionRow:
    help_text = action.help or ""
    meaning = format_prose(help_text.replace("%%", "%"))  # argparse needs `%` to be doubled
    return _OptionRow(f"`{_format_invocation(action)}`", meaning)


def _format_invocation(action: argparse.Action) -> str:
    """Return an option as it is typed, such as `--json [FILE]`."""
    flags = ", ".join(action.option_strings)
    if action.nargs == 0:
        return flags
    placeholder = str(action.metavar or action.dest.upper())
    if not flags:
        return placeholder
    if action.nargs == argparse.OPTIONAL:
        return f"{flags} [{placeholder}]"
    return f"{flags} {placeholder}"
