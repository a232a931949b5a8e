"""Commands and keys of the stepping terminal: their words, their help, and what each calls."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from itertools import takewhile
from textwrap import wrap

from emulators.base.errors import UsageError
from emulators.base.usage_error import closest_match
from emulators.cli.stepping import step_bookmarks
from emulators.cli.stepping.step_navigation import Walk
from emulators.runs.stepping.action_syntax import ACTION_SYNTAX, ActionSyntax
from emulators.visualization.why_questions.question_parser import (
    list_askable_names,
    parse_device_index,
)


@dataclass(frozen=True)
class Command:
    """A command of the stepping terminal: its function, argument and help text. `takes` names
    its argument, in brackets where it may be left out.
    """

    word: str
    takes: str
    does: str
    do: Callable[[Walk, str], object]
    as_in: str = ""


def _number(text: str) -> int:
    if not text.isdecimal():
        raise ValueError(text)
    return int(text)


def _pick(walk: Walk, text: str) -> None:
    numbers = [_number(word) for word in text.split()]
    if len(numbers) == 2:
        walk.pick_for(*numbers)
    else:
        walk.pick(_number(text) if text else None)


def _action(syntax: ActionSyntax) -> Command:
    def act(walk: Walk, text: str) -> None:
        walk.act_as_typed(f"{syntax.keyword} {text}")

    return Command(syntax.keyword, syntax.usage, syntax.description, act, syntax.example)


def _help(walk: Walk, text: str) -> None:
    print("An empty line takes one step. Commands:")
    for command in COMMANDS.values():
        does = ("\n" + " " * 25).join(wrap(command.does, 75, break_on_hyphens=False))
        print(f"  {f'{command.word} {command.takes} ':23}{does}")


COMMANDS = {
    command.word: command
    for command in (
        Command("back", "", "go back one step", lambda walk, text: walk.back()),
        Command(
            "goto",
            "N",
            "go forward or back to step N",
            lambda walk, text: walk.go_to(_number(text)),
            "goto 12",
        ),
        Command(
            "until",
            "CONDITION",
            "run until a condition holds, such as `Vote` (a message type), `round 5`, `violated` "
            "or `device[2].leader == 2`",
            lambda walk, text: walk.until(text),
            "until round 5",
        ),
        Command(
            "next",
            "",
            "run to the next step that changes a device's annotations",
            lambda walk, text: walk.step(to_change=True),
        ),
        Command(
            "together",
            "",
            "switch between one step per broadcast and one step per message",
            lambda walk, text: walk.switch_broadcasts(),
        ),
        Command(
            "only",
            "[D] [CLASS]",
            "stop only at messages to or from device D, at messages of type CLASS, or at messages "
            "that meet both conditions; with no arguments, clear the filter",
            lambda walk, text: walk.only(text.split()),
            "only 2",
        ),
        Command(
            "exit", "", "stop stepping and let the run finish", lambda walk, text: walk.leave()
        ),
        Command(
            "quit",
            "",
            "end the run here, and show the results so far",
            lambda walk, text: walk.quit(),
        ),
        Command(
            "queue",
            "[D]",
            "list the messages in transit, or only those addressed to device D",
            lambda walk, text: walk.queue(_number(text) if text else None),
            "queue 2",
        ),
        Command(
            "pick",
            "[N]",
            "deliver message N next (default: the first in transit); `pick D 0` delivers the "
            "first message addressed to device D, and `pick D 1` delivers the second",
            _pick,
            "pick 5",
        ),
        *(_action(syntax) for syntax in ACTION_SYNTAX.values() if syntax.keyword != "pick"),
        Command(
            "undo",
            "",
            "undo the last thing that you did: an action, or a change to a bookmark",
            lambda walk, text: walk.undo(),
        ),
        Command(
            "redo",
            "",
            "restore what you have undone, and return to the step where you undid it",
            lambda walk, text: walk.redo(),
        ),
        Command(
            "menu",
            "[D]",
            "list the requests that device D accepts, and the other actions available for it",
            lambda walk, text: walk.menu(_number(text) if text else walk.acting_device()),
            "menu 2",
        ),
        Command(
            "state",
            "[D]",
            "show the current line, annotations and variables of device D (default: the device "
            "that acted last)",
            lambda walk, text: walk.state(_number(text) if text else walk.acting_device()),
            "state 2",
        ),
        Command(
            "why",
            "[QUESTION]",
            "go to the step that explains a value (`why 1 table[5]`), why a message was sent "
            "(`why message 7`), why a message had no effect (`why not 7`) or why a device is "
            "waiting (`why 1`). With no question, explain the current step or failure; repeat the "
            "command to trace the message that caused it",
            lambda walk, text: walk.why(text),
            "why 1 routing_table[5]",
        ),
        Command(
            "explore",
            "[CHECK]",
            "try every order of messages from this step on, and go to a run that goes wrong; "
            "CHECK is a property or a condition, as for `explore --check` (default: the promised "
            "properties and those that this run checks)",
            lambda walk, text: walk.explore(text),
            "explore can_finish",
        ),
        Command(
            "code",
            "",
            "show or hide the program's code; that of a reference solution is hidden at first",
            lambda walk, text: walk.switch_code(),
        ),
        *(Command(*fields) for fields in step_bookmarks.COMMANDS),
        Command(
            "save",
            "FILE",
            "save the run so far as a recording that you can open with `--replay` or `watch`",
            lambda walk, text: walk.save(text),
            "save run.jsonl",
        ),
        Command("help", "", "show this list", _help),
    )
}
_ALSO = {
    "?": "help",
    "why?": "why",
    "q": "quit",
    "b": "back",
    "n": "next",
    "c": "exit",
    "step": "",
    "state": "state",
}


def do(walk: Walk, line: str) -> None:
    """Carry out the command in a typed line. Raises `UsageError` for an unknown one."""
    word, _, text = line.strip().partition(" ")
    text = text.strip()
    word = _ALSO.get(word.lower(), word.lower())
    if not word:
        walk.step()
        return
    command = COMMANDS.get(word)
    if command is None:
        hint = closest_match(word, COMMANDS)
        meant = f"did you mean {hint}?" if hint else "type help for a list"
        raise UsageError(f"there is no command {word!r}; {meant}")
    if text and not command.takes:
        raise UsageError(f"{word} takes no argument: {text!r}")
    if not text and command.takes and not command.takes.startswith("["):
        raise UsageError(f"{word} needs an argument, as in: {command.as_in}")
    try:
        command.do(walk, text)
    except ValueError:
        raise UsageError(f"{word} takes a number, as in: {command.as_in}") from None


def completed(walk: Walk, line: str) -> str:
    """Return what certainly follows a typed line: the rest of a command, or of a name after why."""
    *words, start = line.split(" ")
    known: list[str] = [] if words else [f"{word} " for word in COMMANDS]
    if words == ["why"]:
        known = ["message ", "not "]
    elif words[:1] == ["why"] and (device := parse_device_index(" ".join(words[1:]))) is not None:
        views = walk.teller.step().devices[device : device + 1]
        known, start = (
            [name for view in views for name in list_askable_names(view)],
            start.removeprefix("self."),
        )
    letters = zip(*(name[len(start) :] for name in known if name.startswith(start)), strict=False)
    return "".join(same[0] for same in takewhile(lambda same: len({*same}) == 1, letters))


KEYS = (
    ("space", "take one step (also: right, page down)"),
    ("n", "run to the next step that changes a device's annotations"),
    ("t", "switch between one step per broadcast and one step per message"),
    ("o", "stop only at messages to or from one device, or of one message class"),
    ("f", "hold to fast-forward, or tap to fast-forward until you press another key"),
    ("enter", "stop stepping, let the run finish and show its results (also: c)"),
    ("q", "end the run here, and show the results so far (also: Ctrl-C)"),
    ("tab", "list the messages in transit"),
    ("s", "pick the message to deliver next"),
    ("e", "switch between sync and async"),
    ("b", "go back one step (also: left, page up)"),
    ("p", "show a device's state and its current line of code"),
    ("w", "ask why: show the step and the code behind a value, a message or a failure"),
    (":", "type a command; tab completes a word, and `:help` lists the commands"),
    ("?", "show this list"),
)


def say(problem: object) -> None:
    """Print an error in one line."""
    print(f"{problem}", flush=True)


def print_keys() -> None:
    """Print what each key does."""
    for key, does in KEYS:
        print(f"  {key:8}{does}")
