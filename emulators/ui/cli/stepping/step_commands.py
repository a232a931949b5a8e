"""Maps the typed commands to what the stepping terminal does for them, and prints their help.

`emulators.execution.runs.stepping.command_syntax` defines and parses the commands, as it does for
the window.
"""

from __future__ import annotations

import textwrap
from collections.abc import Callable
from functools import partial
from itertools import takewhile

from emulators.execution.runs.stepping.command_syntax import (
    ACTION_KEYWORDS,
    COMMAND_SYNTAX,
    STEP_COMMAND,
    CommandHandlers,
    dispatch_command,
    split_command,
)
from emulators.execution.runs.stepping.shown_names import ShownNames
from emulators.support.base.usage_error import UsageError
from emulators.ui.cli.stepping.step_navigation import TerminalStepper
from emulators.views.visualization.why_questions.question_parser import (
    list_askable_names,
    parse_device_index,
)

KEY_HELP = (
    ("space", "take one step (also: right, page down)"),
    ("f", "hold to fast-forward, or tap to fast-forward until you press another key"),
    ("enter", "stop stepping, let the run finish and show its results (also: c)"),
    ("tab", "list the messages in transit"),
    ("s", "pick the message to deliver next"),
    ("e", "switch between sync and async"),
    ("z", "run to the next key moment, or to the next change if the run has no key moments"),
    ("n", "run to the next step that changes a device's annotations"),
    ("t", "switch between one step per broadcast and one step per message"),
    ("o", "stop only at messages to or from one device, or of one message class"),
    ("q", "end the run here, and show the results so far (also: Ctrl-C)"),
    ("b", "go back one step (also: left, page up)"),
    ("p", "show a device's state and its current line of code"),
    ("w", "ask why: show the step and the code behind a value, a message or a failure"),
    (":", "type a command; tab completes a word, and `:help` lists the commands"),
    ("?", "show this list"),
)
"""Each key of the terminal, with what it does."""

_KEYWORD_BY_ALIAS = {
    "?": "help",
    "why?": "why",
    "q": "quit",
    "b": "back",
    "n": "next",
    "z": "moment",
    "c": "exit",
}
_HELP_INDENT = 25
"""The column at which the help starts the description of each command."""
_HELP_WIDTH = 75
"""The width of those descriptions."""


def execute_line(walk: TerminalStepper, line: str) -> None:
    """Carry out a typed line on the terminal's stepper, `walk`. Raises `UsageError` if it fails."""
    keyword, argument = split_command(line)
    if keyword == STEP_COMMAND.keyword:
        walk.step()
        return
    keyword = _KEYWORD_BY_ALIAS.get(keyword, keyword)
    names = ShownNames(walk.config, walk.stepper)
    _, argument = split_command(names.translate_command(f"{keyword} {argument}"))
    dispatch_command(keyword, argument, _bind_handlers(walk))
    if names.warning is not None:
        print(names.warning)


def _bind_handlers(terminal: TerminalStepper) -> CommandHandlers:
    handlers: dict[str, Callable[..., object]] = {
        "back": terminal.back,
        "goto": terminal.go_to,
        "until": terminal.run_until,
        "next": partial(terminal.step, to_change=True),
        "moment": terminal.go_to_key_moment,
        "together": terminal.toggle_broadcasts,
        "only": terminal.filter_messages,
        "exit": terminal.leave,
        "quit": terminal.quit,
        "queue": terminal.print_queue,
        "pick": terminal.pick,
        "undo": terminal.undo,
        "redo": terminal.redo,
        "menu": terminal.print_menu,
        "state": terminal.print_state,
        "why": terminal.ask_why,
        "explore": terminal.explore,
        "code": terminal.toggle_code,
        "bookmark": terminal.set_caption,
        "answer": terminal.set_answer,
        "unbookmark": terminal.remove_bookmark,
        "bookmarks": terminal.print_bookmarks,
        "save": terminal.save,
        "help": _print_commands,
    }
    for keyword in ACTION_KEYWORDS:
        handlers[keyword] = partial(_act, terminal, keyword)
    return handlers


def _act(terminal: TerminalStepper, keyword: str, argument: str = "") -> None:
    terminal.act_as_typed(f"{keyword} {argument}")


# -- completion


def complete_command(terminal: TerminalStepper, line: str) -> str:
    """Return the text that Tab adds to a line: as much as all its possible completions share."""
    *words, prefix = line.split(" ")
    if not words:
        candidates = [f"{keyword} " for keyword in COMMAND_SYNTAX]
    elif words == ["why"]:
        candidates = ["message ", "not "]
    elif words[0] == "why":
        candidates = _list_names_of_device(terminal, " ".join(words[1:]))
        prefix = prefix.removeprefix("self.")
    else:
        candidates = []
    matches = [candidate for candidate in candidates if candidate.startswith(prefix)]
    columns = takewhile(lambda letters: len(set(letters)) == 1, zip(*matches, strict=False))
    return "".join(letters[0] for letters in columns).removeprefix(prefix)


def _list_names_of_device(terminal: TerminalStepper, question: str) -> list[str]:
    """Return the names that can be asked about in the device with which a question begins."""
    try:
        index = parse_device_index(terminal.shown_devices.translate(question, after="^"))
    except UsageError:
        return []
    if index is None:
        return []
    devices = terminal.printer.describe_step().devices
    return list(list_askable_names(devices[index])) if index < len(devices) else []


# -- help


def _print_commands() -> None:
    print("An empty line takes one step. Commands:")
    for syntax in COMMAND_SYNTAX.values():
        synopsis = f"  {syntax.keyword} {syntax.usage} "
        first_line, *other_lines = textwrap.wrap(
            syntax.description, _HELP_WIDTH, break_on_hyphens=False
        )
        print(synopsis.ljust(_HELP_INDENT) + first_line)
        for line in other_lines:
            print(" " * _HELP_INDENT + line)


def print_keys() -> None:
    """Print what each key does."""
    for key, description in KEY_HELP:
        print(f"  {key:8}{description}")


def print_notice(problem: object) -> None:
    """Print an error or a hint, and flush it so that it appears before the next key is read."""
    print(problem, flush=True)
