"""The reference page of commands and options, generated from their parsers."""

from __future__ import annotations

import argparse
import contextlib
import re
from functools import partial
from unittest import mock

from docs.tools.markdown import format_prose, format_table, format_usage, join_blocks
from emulators.teaching.grading.pytest_hooks.options import OPTIONS
from emulators.ui.cli.command_table import collect_commands
from emulators.ui.cli.main import main
from emulators.ui.cli.options.parser import CommandParser

_INTRODUCTION = """\
Type `python3 exercise_runner.py COMMAND`, or `exercise-runner COMMAND` if you installed the
package. `--help` shows examples and the main options of a command, and `--help-all` shows all its
options and exit statuses. If the course is not in the current folder, add `--course DIR`.
`python3 exercise_runner_overlay.py` opens the start window."""
_COMMON_LINES = re.compile(r"^(usage:|  --course|  -h,) .*\n", re.MULTILINE)
"""The lines that are much the same in every short help text."""


def render_page(*, full: bool = False) -> str:
    """Return the page as Markdown. With `full`, it has every option, as `--help-all` does."""
    commands = collect_commands()
    overview_rows = [
        (f"[`{name}`](#{name})", format_prose(command.purpose))
        for name, command in commands.items()
    ]
    overview = format_table(("Command", "Purpose"), overview_rows)
    blocks = ["# Commands and options", _INTRODUCTION, overview]
    for name in commands:
        blocks += [f"## {name}", _render_help(capture_parser(name), full)]
    blocks += ["## pytest", "`pytest --help` lists the options for grading."]
    if full:
        blocks.append(_render_pytest_options())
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


def _render_help(parser: CommandParser, full: bool) -> str:
    """Return a command's help as a block, without the examples, which depend on the computer."""
    parser.formatter_class = partial(argparse.HelpFormatter, width=80)  # in any terminal
    help_text = parser.format_full_help() if full else parser.format_help()
    _examples, _, text = help_text.strip().partition("\n\n")
    if not full:
        text, _, _statuses_or_hint = text.rpartition("\n\n")
        text = _COMMON_LINES.sub("", text + "\n")
    return f"```none\n{text.strip()}\n```"


def _render_pytest_options() -> str:
    rows = []
    for flag, settings in OPTIONS.items():
        usage = format_usage(flag, settings.get("metavar", ""))
        rows.append((usage, format_prose(settings["help"])))
    return format_table(("Option", "Meaning"), rows)
