"""Parses the commands that the user types in the terminal or the window, such as ``goto 12``.

`COMMAND_SYNTAX` has an entry for each command, including the actions of `action_syntax`. A user
interface has a handler for each keyword, which `dispatch_command` calls with the parsed argument.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence
from typing import NamedTuple

from emulators.execution.runs.stepping.action_syntax import ACTION_SYNTAX, parse_number
from emulators.support.base.usage_error import UsageError, closest_match

CommandHandlers = Mapping[str, Callable[..., object]]
"""The function for each keyword. It has one parameter if the command has a `usage`, else none."""


class CommandSyntax(NamedTuple):
    """How the user types one command, and what the help says about it."""

    keyword: str
    usage: str
    """The argument that follows the keyword. It is in brackets if it may be left out."""
    description: str
    example: str = ""
    parse: Callable[[str], object] = str
    """Converts the argument for the handler. Raises `ValueError` if a number is malformed."""

    @property
    def needs_argument(self) -> bool:
        """Whether the keyword alone is not a complete command."""
        return bool(self.usage) and not self.usage.startswith("[")


class QueuePosition(NamedTuple):
    """Names a message by its position among those in transit to a device, counted from 0."""

    device: int
    position: int


class MessageSelection(NamedTuple):
    """The messages that the command ``only`` asks for."""

    device: int | None
    """The device that sends or receives them, or None for any device."""
    class_name: str
    """The name of their class, or an empty string for any class."""


def _parse_optional_number(argument: str) -> int | None:
    return parse_number(argument) if argument else None


def _parse_pick(argument: str) -> QueuePosition | int | None:
    """Parse the argument of ``pick``. Raises `ValueError` if it is malformed.

    Two numbers give a `QueuePosition`, a single number is that of a message, and an empty argument
    gives None.
    """
    words = argument.split()
    if len(words) == 2:
        device, position = words
        return QueuePosition(parse_number(device), parse_number(position))
    return _parse_optional_number(argument)


def parse_message_selection(words: Sequence[str]) -> MessageSelection:
    """Parse the words after ``only``, such as ``2 Vote`` or ``device 2``. Raises `UsageError`."""
    devices = [int(word) for word in words if word.isdecimal()]
    class_names = [word for word in words if not word.isdecimal() and word != "device"]
    if len(devices) > 1 or len(class_names) > 1:
        raise UsageError("only takes a device, a message class, or both, as in: only 2 Vote")
    return MessageSelection(
        device=devices[0] if devices else None,
        class_name=class_names[0] if class_names else "",
    )


STEP_COMMAND = CommandSyntax(keyword="step", usage="", description="take one step")
"""What an empty line stands for. The help explains that separately, so it is not in the table."""

_MOVING_COMMANDS = (
    CommandSyntax(keyword="back", usage="", description="go back one step"),
    CommandSyntax(
        keyword="goto",
        usage="N",
        description="go forward or back to step N",
        example="goto 12",
        parse=parse_number,
    ),
    CommandSyntax(
        keyword="until",
        usage="CONDITION",
        description=(
            "run until a condition holds, such as `Vote to 2` (a message), `round 5`, `violated` "
            "or `device[2].leader == 2`"
        ),
        example="until round 5",
    ),
    CommandSyntax(
        keyword="next",
        usage="",
        description="run to the next step that changes a device's annotations",
    ),
    CommandSyntax(
        keyword="moment",
        usage="",
        description="run to the next key moment, or to the next change if the run has none",
    ),
    CommandSyntax(
        keyword="together",
        usage="",
        description="switch between one step per broadcast and one step per message",
    ),
    CommandSyntax(
        keyword="only",
        usage="[D] [CLASS]",
        description=(
            "stop only at messages to or from device D, at messages of type CLASS, or at messages "
            "that meet both conditions; with no arguments, clear the filter"
        ),
        example="only 2",
        parse=re.compile(r'"[^"]*"|\S+').findall,
    ),
    CommandSyntax(keyword="exit", usage="", description="stop stepping and let the run finish"),
    CommandSyntax(
        keyword="quit", usage="", description="end the run here, and show the results so far"
    ),
)
_QUEUE_COMMANDS = (
    CommandSyntax(
        keyword="queue",
        usage="[D]",
        description="list the messages in transit, or only those addressed to device D",
        example="queue 2",
        parse=_parse_optional_number,
    ),
    CommandSyntax(
        keyword="pick",
        usage="[N]",
        description=(
            "deliver message N next (default: the first in transit); `pick D 0` delivers the "
            "first message addressed to device D, and `pick D 1` delivers the second"
        ),
        example="pick 5",
        parse=_parse_pick,
    ),
)

ACTION_KEYWORDS = tuple(keyword for keyword in ACTION_SYNTAX if keyword != "pick")
"""The commands that are passed to the stepper as they are typed. ``pick`` has more forms here."""
_ACTION_COMMANDS = tuple(
    CommandSyntax(action.keyword, action.usage, action.description, action.example)
    for action in ACTION_SYNTAX.values()
    if action.keyword in ACTION_KEYWORDS
)

_UNDO_COMMANDS = (
    CommandSyntax(
        keyword="undo",
        usage="",
        description="undo the last thing that you did: an action, or a change to a bookmark",
    ),
    CommandSyntax(
        keyword="redo",
        usage="",
        description="restore what you have undone, and return to the step where you undid it",
    ),
)
_INSPECTING_COMMANDS = (
    CommandSyntax(
        keyword="menu",
        usage="[D]",
        description=(
            "list the requests that device D accepts, and the other actions available for it"
        ),
        example="menu 2",
        parse=_parse_optional_number,
    ),
    CommandSyntax(
        keyword="state",
        usage="[D]",
        description=(
            "show the current line, annotations and variables of device D (default: the device "
            "that acted last)"
        ),
        example="state 2",
        parse=_parse_optional_number,
    ),
    CommandSyntax(
        keyword="why",
        usage="[QUESTION]",
        description=(
            "go to the step that explains a value (`why 1 table[5]`), why a message was sent "
            "(`why message 7`), why a message had no effect (`why not 7`) or why a device is "
            "waiting (`why 1`). With no question, explain the current step or failure; repeat the "
            "command to trace the message that caused it"
        ),
        example="why 1 routing_table[5]",
    ),
    CommandSyntax(
        keyword="explore",
        usage="[CHECK]",
        description=(
            "try every order of messages from this step on, and go to a run that goes wrong; "
            "CHECK is a property or a condition, as for `explore --check` (default: the promised "
            "properties and those that this run checks)"
        ),
        example="explore can_finish",
    ),
    CommandSyntax(
        keyword="code",
        usage="",
        description=(
            "show or hide the program's code; that of a reference solution is hidden at first"
        ),
    ),
)
_BOOKMARK_AND_FILE_COMMANDS = (
    CommandSyntax(
        keyword="bookmark",
        usage="[TEXT]",
        description="bookmark this step, with TEXT as its caption",
        example="bookmark Who wins?",
    ),
    CommandSyntax(
        keyword="answer",
        usage="[TEXT]",
        description="turn this step's caption into a question, with TEXT as its answer",
        example="answer Nobody",
    ),
    CommandSyntax(keyword="unbookmark", usage="", description="remove the bookmark from this step"),
    CommandSyntax(keyword="bookmarks", usage="", description="list the bookmarks"),
    CommandSyntax(
        keyword="save",
        usage="FILE",
        description=(
            "save the run so far as a recording that you can open with `--replay` or `watch`"
        ),
        example="save run.jsonl",
    ),
)
_ALL_COMMANDS = (
    *_MOVING_COMMANDS,
    *_QUEUE_COMMANDS,
    *_ACTION_COMMANDS,
    *_UNDO_COMMANDS,
    *_INSPECTING_COMMANDS,
    *_BOOKMARK_AND_FILE_COMMANDS,
    CommandSyntax(keyword="help", usage="", description="list the commands"),
)
COMMAND_SYNTAX = {syntax.keyword: syntax for syntax in _ALL_COMMANDS}
"""The commands by their keywords, in the order in which the help lists them."""


def split_command(line: str) -> tuple[str, str]:
    """Return the keyword of a typed line, in lower case, and the argument that follows it."""
    keyword, _, argument = line.strip().partition(" ")
    if not keyword:
        return STEP_COMMAND.keyword, ""
    return keyword.lower(), argument.strip()


def dispatch_command(keyword: str, argument: str, handlers: CommandHandlers) -> None:
    """Parse the argument of a command, and call its handler.

    Raises `UsageError` if the command is unknown or the argument does not fit.
    """
    if keyword not in handlers:
        match = closest_match(keyword, [*handlers, *COMMAND_SYNTAX])
        advice = f"did you mean {match}?" if match else "type help for a list"
        raise UsageError(f"there is no command {keyword!r}; {advice}")

    syntax = STEP_COMMAND if keyword == STEP_COMMAND.keyword else COMMAND_SYNTAX[keyword]
    if argument and not syntax.usage:
        raise UsageError(f"{keyword} takes no argument: {argument!r}")
    if not argument and syntax.needs_argument:
        raise UsageError(f"{keyword} needs an argument, as in: {syntax.example}")

    handler = handlers[keyword]
    try:
        if syntax.usage:
            handler(syntax.parse(argument))
        else:
            handler()
    except ValueError:
        raise UsageError(f"{keyword} takes a number, as in: {syntax.example}") from None
