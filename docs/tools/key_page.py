"""The reference page of keys and stepping commands, generated from the tables that define them."""

from __future__ import annotations

import re

from docs.tools.markdown import format_prose, format_table, format_usage, join_blocks
from emulators.execution.runs.stepping.command_syntax import COMMAND_SYNTAX
from emulators.ui.cli.stepping.step_commands import KEY_HELP
from emulators.ui.window.action_table import ACTIONS
from emulators.ui.window.start.key_table import START_KEYS

_WHERE_THE_REST_IS = """\
Press `?` in the window to read what each action does. In the terminal, `:help` says more about the
commands."""
_START_KEY_NOTES = """\
Enter also runs your program, and Tab reaches every button. Alt with the first letter of a run
option goes to its field. Except on a Mac, Alt with the underlined letter of a button presses it."""
_WINDOW_KEY_NOTES = """\
The arrow keys select a device, a message or an event, and Shift+Return opens the selected row of a
list. In a diagram, press `+` or `-` to zoom. Ctrl+Up and Ctrl+Down, or Home and End, go to either
end of the space-time diagram or of a list. Escape cancels or closes whatever is in progress.

These keys do the same wherever the focus is, except in text fields and forms. So on a button
that has the focus, Shift+Return presses it, and the arrow keys move on. Shift+Tab moves the focus
backward."""
_COMMAND_INTRODUCTION = """\
In the terminal, press `:` first; Tab completes a command. In the window, press Ctrl+T to type
a command. D, E, A and B are indices of devices, and N is the number of a message or a step, as in
`crash 2`. [How stepping works](stepping.md) explains delivery rules, questions and conditions."""
_CLAUSE_END = re.compile(r"; |\. (?=[A-Z])")
_FREE_FORM_ARGUMENT = re.compile(r"CONDITION|RULE|VALUE|GROUPS|CHECK|FILE")


def render_page(*, full: bool = False) -> str:
    """Return the page as Markdown. With `full`, it has all that the window and terminal say."""
    blocks = [
        "# Keys and stepping commands",
        "" if full else _WHERE_THE_REST_IS,
        "## Window keys",
        _render_window_keys(full=full),
        _WINDOW_KEY_NOTES,
        "## Start window keys",
        _render_start_keys(),
        _START_KEY_NOTES,
        "## Terminal keys",
        _render_terminal_keys(),
        "## Stepping commands",
        _COMMAND_INTRODUCTION,
        _render_stepping_commands(full=full),
    ]
    return join_blocks(blocks)


def _render_window_keys(*, full: bool) -> str:
    rows = [
        (_format_keys(action.keys), format_prose(action.text), format_prose(action.tip))
        for action in ACTIONS
    ]
    if full:
        return format_table(("Key", "Action", "Effect"), rows)
    return format_table(("Key", "Action"), [(keys, action) for keys, action, _ in rows])


def _render_start_keys() -> str:
    rows = [(_format_keys(entry.keys), entry.effect) for entry in START_KEYS.values()]
    return format_table(("Key", "Effect"), rows)


def _format_keys(keys: tuple[str, ...]) -> str:
    return " or ".join(f"`{key}`" for key in keys)


def _render_terminal_keys() -> str:
    rows = [(f"`{key}`", format_prose(effect)) for key, effect in KEY_HELP]
    return format_table(("Key", "Effect"), rows)


def _render_stepping_commands(*, full: bool) -> str:
    rows = []
    for command in COMMAND_SYNTAX.values():
        usage = format_usage(command.keyword, command.usage)
        effect = format_prose(command.description)
        if not full:
            effect = _CLAUSE_END.split(effect)[0]
        # An example helps only where the usage leaves open how an argument is written.
        if _FREE_FORM_ARGUMENT.search(command.usage) and command.example not in effect:
            effect += f". Example: `{command.example}`"
        rows.append((usage, effect))
    return format_table(("Command", "Effect"), rows)
