"""The reference page of keys and stepping commands, generated from the tables that define them."""

from __future__ import annotations

from docs.tools.markdown import document, prose, table
from emulators.cli.stepping.step_commands import KEY_HELP
from emulators.runs.stepping.command_syntax import COMMAND_SYNTAX
from emulators.window.action_table import ACTIONS

_WITHIN_PANES = """\
On macOS, use Cmd instead of Ctrl. The arrow keys select a device, a message or an event, and
Shift+Return opens the selected row of a list. In a diagram, press `+` or `-` to zoom, and Home or
End to scroll. Escape cancels or closes whatever is in progress.

These keys do the same wherever the focus is, except in text fields and forms. So on a button
that has the focus, Shift+Return presses it, and the arrow keys move on. Shift+Tab moves the focus
backward."""
_TYPING = """\
In the terminal, press `:` first; Tab completes a command. In the window, press Ctrl+T to type
a command. [How stepping works](stepping.md) explains rules, questions and conditions."""


def page() -> str:
    """Return the page as Markdown."""
    in_window = (
        (" or ".join(f"`{key}`" for key in action.keys), prose(action.text), prose(action.tip))
        for action in ACTIONS
        if action.keys
    )
    in_terminal = ((f"`{key}`", prose(effect)) for key, effect in KEY_HELP)
    commands = (
        (
            f"`{command.keyword} {command.usage}`".replace(" `", "`"),
            prose(command.description),
            command.example and f"`{command.example}`",
        )
        for command in COMMAND_SYNTAX.values()
    )
    return document(
        [
            "# Keys and stepping commands",
            "## Window keys",
            table(("Key", "Action", "Effect"), in_window),
            _WITHIN_PANES,
            "## Terminal keys",
            table(("Key", "Effect"), in_terminal),
            "## Stepping commands",
            _TYPING,
            table(("Command", "Effect", "Example"), commands),
        ]
    )
