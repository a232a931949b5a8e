"""The reference page of commands and options, generated from their parsers."""

from __future__ import annotations

import argparse
import contextlib
import re
from collections.abc import Iterator
from typing import NamedTuple
from unittest import mock

from docs.tools.markdown import format_prose, format_table, format_usage, join_blocks
from emulators.cli.command_table import collect_commands
from emulators.cli.main import main
from emulators.cli.options.parser import CommandParser
from emulators.grading.pytest_hooks.options import OPTIONS

_INTRODUCTION = """\
Type `python3 exercise_runner.py COMMAND`, or `exercise-runner COMMAND` if you installed the
package. Every command accepts `--help`. If the course is not in the current folder, add
`--course DIR`. `python3 exercise_runner_overlay.py` opens the start window.

Every command also accepts `--quiet`. Unless its section says otherwise, the command then prints
only errors and warnings. The exit status is 0 for success, 2 for invalid input, and 130 after an
interruption. The sections add the other statuses."""
_COMMON_FLAGS = {"-h", "--course"}
"""The flags that every command has. The introduction describes them."""
_USUAL_QUIET_HELP = "print only errors and warnings"
_USUAL_STATUSES = {"0 success", "2 invalid input", "130 interrupted"}
_MAX_UNGROUPED_ROWS = 10


class _OptionRow(NamedTuple):
    usage: str
    meaning: str


class _OptionGroup(NamedTuple):
    title: str
    rows: list[_OptionRow]


def render_page(*, full: bool = False) -> str:
    """Return the page as Markdown. With `full`, it has every option, as `--help-all` does."""
    commands = collect_commands()
    overview_rows = [
        (f"[`{name}`](#{name})", format_prose(command.purpose))
        for name, command in commands.items()
    ]
    overview = format_table(("Command", "Purpose"), overview_rows)
    blocks = ["# Commands and options", _INTRODUCTION, overview]

    command_by_row: dict[_OptionRow, str] = {}
    for name in commands:
        blocks.extend(_render_command(name, command_by_row))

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


def _render_command(command: str, command_by_row: dict[_OptionRow, str]) -> Iterator[str]:
    """Yield the blocks about a command.

    `command_by_row` has the first command with each row. This command's new rows are added to it.
    """
    parser = capture_parser(command)
    yield f"## {command}"
    yield format_prose(parser.description or "")

    groups = []
    shared_flags: dict[str, list[str]] = {}
    for group in _list_option_groups(parser):
        new_rows = []
        for row in group.rows:
            if row.meaning == _USUAL_QUIET_HELP:
                continue
            # `sweep` takes a list of values where `run` takes one, as its description says.
            single_valued = row._replace(usage=row.usage.replace(",…`", "`"))
            first_command = command_by_row.setdefault(single_valued, command)
            if first_command == command:
                new_rows.append(row)
            else:
                flags = re.findall(r"--[\w-]+", row.usage)
                shared_flags.setdefault(first_command, []).extend(flags)
        if new_rows:
            groups.append(group._replace(rows=new_rows))

    rows = [row for group in groups for row in group.rows]
    if len(rows) > _MAX_UNGROUPED_ROWS:
        for group in groups:
            yield format_table((group.title.capitalize(), "Meaning"), group.rows)
    elif rows:
        yield format_table(("Option", "Meaning"), rows)
    for other, flags in shared_flags.items():
        yield format_prose(f"These work as for [`{other}`](#{other}): {', '.join(flags)}.")

    remarks, _, statuses = (parser.epilog or "").partition("Exit status: ")
    yield format_prose(remarks)
    own_statuses = [
        text for text in statuses.rstrip(".").split("; ") if text not in _USUAL_STATUSES
    ]
    if own_statuses:
        yield format_prose(f"Exit status: {'; '.join(own_statuses)}.")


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
