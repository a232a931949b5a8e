"""Parses and describes the actions that the user types, such as ``cut 0 1 | 2``.

The terminal, the window and the website share this syntax. `ACTION_SYNTAX` has an entry for each
action, with a function that parses the words after its keyword.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import Any, NamedTuple

from emulators.engine.events.message_selectors import MessageRule
from emulators.engine.events.wording import ACTION_WORDINGS
from emulators.engine.scenarios.actions import LINK_BASE, Action
from emulators.engine.scenarios.message_parts import SCALAR_TYPES
from emulators.support.base.device_names import NO_NAMES, list_devices
from emulators.support.base.input_limits import check_digits, parse_literal
from emulators.support.base.usage_error import UsageError, closest_match

_ActionFields = dict[str, Any]
"""The subject and the details of an action, as keyword arguments for `Action.create`."""
_Parser = Callable[[list[str]], _ActionFields]
_WORD = re.compile(r"""'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"|'[^']*'|"[^"]*"|\([^()]*\)|\||[^\s|]+""")
"""One word: a quoted string, text in parentheses, a bar, or anything up to a space or a bar."""
_NUMERIC_USAGES = ("N", "[N]", "D", "A B")
"""The values of `ActionSyntax.usage` that stand for nothing but numbers of messages or devices."""
_RULE = re.compile(
    r"""(?P<selector>(?!(?:from|to)\b)[^\W\d]\w*|"(?:[^"\\]|\\.)+")?"""
    r"(?P<route>(?:(?:^| )(?:from|to) \d{1,9})*)"
)


class ActionSyntax(NamedTuple):
    """How the user types one action, and what the help says about it."""

    keyword: str
    """The first word, such as "crash"."""
    usage: str
    """The arguments that follow the keyword. Optional ones are in brackets."""
    description: str
    example: str
    parse: _Parser
    """Parses the words after the keyword, and raises `ValueError` if they do not fit."""


def parse_number(word: str) -> int:
    """Parse a word that consists only of digits, with no sign. Raises `ValueError` otherwise."""
    if not word.isdecimal():
        raise ValueError(word)
    return int(word)


def _parse_numbers(words: list[str]) -> list[int]:
    return [parse_number(word) for word in words]


def _parse_subject(words: list[str]) -> _ActionFields:
    """Parse the number of one device or message. Raises `ValueError` for anything else."""
    (word,) = words
    return {"subject": parse_number(word)}


def _parse_serial(words: list[str]) -> _ActionFields:
    """Parse the number of a message. Reject 0, which the action would take to mean all messages."""
    fields = _parse_subject(words)
    if fields["subject"] == 0:
        raise UsageError("message 0 is not in transit")
    return fields


def _parse_optional_serial(words: list[str]) -> _ActionFields:
    return _parse_serial(words) if words else {}


def _parse_no_arguments(words: list[str]) -> _ActionFields:
    if words:
        raise ValueError(words)
    return {}


def _parse_serial_or_rule(words: list[str]) -> _ActionFields:
    """Parse the number of a message, or a rule such as ``all`` or ``Vote from 0 to 1``."""
    if not words or words[0].isdecimal():
        return _parse_serial(words)
    rule = parse_rule(" ".join(words))
    return {"message": rule.selector, "sender": rule.sender, "destination": rule.destination}


def parse_rule(text: str) -> MessageRule:
    """Parse a text such as ``all`` or ``"Vote yes" from 0 to 1``. Raises `UsageError`."""
    match = _RULE.fullmatch(text)
    route = re.findall(r"(from|to) (\d+)", match["route"]) if match else []
    devices = {preposition: int(device) for preposition, device in route}
    if match is None or len(devices) < len(route):
        raise UsageError(
            f"{text} describes no messages; name a kind, a sender or a destination, as in: "
            "Vote from 0 to 1"
        )
    selector = "" if match["selector"] in (None, "all") else match["selector"]
    return MessageRule(selector, devices.get("from"), devices.get("to"))


def is_rule(text: str) -> bool:
    """Return whether a text has the form that `parse_rule` reads."""
    return _RULE.fullmatch(text) is not None


def _parse_groups(words: list[str]) -> _ActionFields:
    """Parse groups of devices that are separated by bars, such as ``0 1 | 2``."""
    group_texts = " ".join(words).split("|")
    return {"groups": [_parse_numbers(text.split()) for text in group_texts]}


def _parse_single_group(words: list[str]) -> _ActionFields:
    """Parse one group of devices, such as ``0 1``."""
    return {"groups": [_parse_numbers(words)]}


def _with_duration(parse: _Parser) -> _Parser:
    """Extend a parser so that it also accepts ``for SECONDS`` at the end."""

    def parse_with_duration(words: list[str]) -> _ActionFields:
        has_duration = len(words) >= 2 and words[-2] == "for"
        if not has_duration:
            return parse(words)
        *arguments, _, duration = words
        return parse(arguments) | {"seconds": float(duration.removesuffix("s"))}

    return parse_with_duration


def _parse_cut(words: list[str]) -> _ActionFields:
    """Parse the arguments of `cut`: the two ends of a link, or groups as for `partition`.

    A link becomes the subject of the action, and typing the same words again restores it.
    """
    parse_groups_and_duration = _with_duration(_parse_groups)
    fields = parse_groups_and_duration(words)
    group, *other_groups = fields["groups"]
    is_partition = bool(other_groups) or len(group) == 1
    if is_partition:
        return fields
    if len(group) != 2:
        raise UsageError("cut takes the two ends of a link, or groups, as in: cut 0 1 | 2")
    one_end, other_end = group
    # A link is packed into one number. If it has a duration or does not fit, use two groups.
    if "seconds" in fields or other_end >= LINK_BASE:
        return fields | {"groups": [[one_end], [other_end]]}
    return {"subject": one_end * LINK_BASE + other_end}


def _parse_value(word: str) -> Any:
    """Parse a Python literal. Any other word stands for itself, as a string."""
    return parse_literal(word, otherwise=word, where="the action")


def _parse_change(words: list[str]) -> _ActionFields:
    """Parse ``N FIELD VALUE``: a message, one of its fields, and the new value."""
    serial, field, value = words
    new_value = _parse_value(value)
    if type(new_value) not in SCALAR_TYPES:
        raise UsageError(
            "change sets a number, a text, True, False or None; "
            f"for an item of a list, type change {serial} {field}.0 VALUE"
        )
    return {"subject": parse_number(serial), "field": field, "value": new_value}


def _parse_cue(words: list[str]) -> _ActionFields:
    """Parse ``D METHOD [VALUES]``: a device, the method to call, and its arguments."""
    device, method, *arguments = words
    return {
        "subject": parse_number(device),
        "method": method,
        "arguments": [_parse_value(word) for word in arguments],
    }


def _parse_request(words: list[str]) -> _ActionFields:
    """Parse ``D NAME [VALUES]``: a device, the name of a request, and its arguments.

    The arguments only lose their quotes and stay strings, because the lecture defines their types.
    """
    device, name, *values = words
    arguments = [
        str(_parse_value(word)) if word.startswith(("'", '"')) else word for word in values
    ]
    return {"subject": parse_number(device), "method": name, "arguments": arguments}


def _parse_move(words: list[str]) -> _ActionFields:
    """Parse ``D to E``, where the word "to" may be left out."""
    device, other = [word for word in words if word != "to"]
    return {"subject": parse_number(device), "destination": parse_number(other)}


_ALL_SYNTAXES = (
    ActionSyntax(
        keyword="pick",
        usage="N",
        description="deliver message N next",
        example="pick 5",
        parse=_parse_subject,
    ),
    ActionSyntax(
        keyword="lose",
        usage="N or RULE",
        description=(
            "lose message N, or all future messages that match a delivery rule such as `all`, "
            "`Vote to 2` or `from 0 to 1`"
        ),
        example="lose from 0 to 1",
        parse=_with_duration(_parse_serial_or_rule),
    ),
    ActionSyntax(
        keyword="drop",
        usage="N",
        description="the same as `lose N`",
        example="drop 5",
        parse=_parse_subject,
    ),
    ActionSyntax(
        keyword="hold",
        usage="N or RULE",
        description=(
            "hold back message N, or all future messages that match a delivery rule; add `for 0.5` "
            "to end the hold after 0.5 virtual seconds"
        ),
        example="hold all for 0.5",
        parse=_with_duration(_parse_serial_or_rule),
    ),
    ActionSyntax(
        keyword="release",
        usage="[N]",
        description=(
            "release held message N; without N, release all held messages and cancel all `hold` "
            "rules"
        ),
        example="release 5",
        parse=_parse_optional_serial,
    ),
    ActionSyntax(
        keyword="delay",
        usage="N",
        description=(
            "deliver message N one round later (sync), or after all other messages in transit "
            "(async)"
        ),
        example="delay 5",
        parse=_parse_subject,
    ),
    ActionSyntax(
        keyword="duplicate",
        usage="N",
        description="deliver message N twice; it must still be in transit",
        example="duplicate 5",
        parse=_parse_subject,
    ),
    ActionSyntax(
        keyword="repeat",
        usage="N",
        description="send a copy of message N, no matter how long ago it was sent",
        example="repeat 5",
        parse=_parse_subject,
    ),
    ActionSyntax(
        keyword="change",
        usage="N FIELD VALUE",
        description=(
            "set a field of message N; for a nested value, use a dotted path such as "
            "`entries.0.term`"
        ),
        example="change 5 term 3",
        parse=_parse_change,
    ),
    ActionSyntax(
        keyword="crash",
        usage="D",
        description=(
            "crash device D; messages sent to it are lost. Add `for 0.5` to restart the device "
            "after 0.5 virtual seconds"
        ),
        example="crash 2",
        parse=_with_duration(_parse_subject),
    ),
    ActionSyntax(
        keyword="restart",
        usage="D",
        description=(
            "restart device D; if it is running, it crashes first, but no messages are lost"
        ),
        example="restart 2",
        parse=_parse_subject,
    ),
    ActionSyntax(
        keyword="pause",
        usage="D",
        description="pause device D; messages sent to it are not lost",
        example="pause 2",
        parse=_with_duration(_parse_subject),
    ),
    ActionSyntax(
        keyword="resume",
        usage="D",
        description="resume device D after a pause",
        example="resume 2",
        parse=_parse_subject,
    ),
    ActionSyntax(
        keyword="cut",
        usage="A B",
        description=(
            "cut the link between devices A and B, or restore it if it is already cut; like "
            "`partition`, it also accepts groups"
        ),
        example="cut 0 2",
        parse=_parse_cut,
    ),
    ActionSyntax(
        keyword="partition",
        usage="GROUPS",
        description=(
            "lose all messages between groups of devices, such as `0 1 | 2 3 4`; an unlisted "
            "device can still reach all the others"
        ),
        example="partition 0 1 | 2",
        parse=_with_duration(_parse_groups),
    ),
    ActionSyntax(
        keyword="isolate",
        usage="DEVICES",
        description="cut these devices off from all the others",
        example="isolate 2",
        parse=_with_duration(_parse_single_group),
    ),
    ActionSyntax(
        keyword="move",
        usage="D to E",
        description="move device D to the same side of the partition as device E",
        example="move 3 to 1",
        parse=_parse_move,
    ),
    ActionSyntax(
        keyword="heal",
        usage="",
        description="heal all partitions, cancel all delivery rules, and release all held messages",
        example="heal",
        parse=_parse_no_arguments,
    ),
    ActionSyntax(
        keyword="timeout",
        usage="D",
        description="make device D time out: only its clock advances, until the device acts",
        example="timeout 2",
        parse=_parse_subject,
    ),
    ActionSyntax(
        keyword="request",
        usage="D NAME [VALUES]",
        description="send device D one of the requests that its lecture defines",
        example="request 1 submit X",
        parse=_parse_request,
    ),
    ActionSyntax(
        keyword="live",
        usage="",
        description=(
            "make the run live: it has no automatic clients, and waits for you instead of ending"
        ),
        example="live",
        parse=_parse_no_arguments,
    ),
    ActionSyntax(
        keyword="end",
        usage="",
        description="let a live run finish",
        example="end",
        parse=_parse_no_arguments,
    ),
    ActionSyntax(
        keyword="cue",
        usage="D METHOD [VALUES]",
        description="make device D call one of its public methods, as a separate task",
        example="cue 0 submit 'A'",
        parse=_parse_cue,
    ),
    ActionSyntax(
        keyword="swap",
        usage="",
        description="switch from sync to async, or back",
        example="swap",
        parse=_parse_no_arguments,
    ),
)
ACTION_SYNTAX = {syntax.keyword: syntax for syntax in _ALL_SYNTAXES}


def parse_action(line: str, step: int = 0) -> Action:
    """Parse a typed line into an action that takes place after `step` steps.

    Raises `UsageError` if the action is unknown or its arguments do not fit.
    """
    check_digits(line, "the action")
    words = _WORD.findall(line)
    keyword = words[0] if words else ""
    syntax = ACTION_SYNTAX.get(keyword.lower())
    if syntax is None:
        match = closest_match(keyword, ACTION_SYNTAX)
        advice = f"did you mean {match}?" if match else f"choose from {', '.join(ACTION_SYNTAX)}"
        raise UsageError(f"there is no action {keyword!r}; {advice}")
    try:
        fields = syntax.parse(words[1:])
    except ValueError:
        expected = _describe_arguments(syntax)
        raise UsageError(f"{syntax.keyword} takes {expected}, as in: {syntax.example}") from None
    return Action.create(step, syntax.keyword, **fields)


def _describe_arguments(syntax: ActionSyntax) -> str:
    if syntax.usage in _NUMERIC_USAGES:
        return "a number"
    return syntax.usage or "no argument"


def describe_action(action: Action) -> str:
    """Describe an action with the word of its menu, such as ``crash device 2``."""
    kind = action.kind
    if kind == "cut":
        # Both ends of the link are packed into the subject.
        first, second = divmod(action.subject, LINK_BASE)
        return f"cut or restore the link between devices {first} and {second}"
    if kind == "request":
        request = " ".join([action.method, *map(str, action.arguments)])
        return f"ask device {action.subject}: {request}"
    if kind == "move":
        return f"move device {action.subject} to the side of device {action.destination}"
    if kind == "partition" and len(action.groups) == 1:
        kind = "isolate"

    text = ACTION_WORDINGS[kind].command.format(_describe_target(action))
    if kind == "cue":
        arguments = ", ".join(map(repr, action.arguments))
        text += f": {action.method}({arguments})"
    elif kind == "change":
        text += f": {action.field} = {action.value!r}"
    if action.seconds is not None:
        text += f" for {action.seconds:g} s"
    return text


def _describe_target(action: Action) -> str:
    """Say which devices or messages an action applies to, such as ``message 5``."""
    if action.kind == "partition":
        return " | ".join(list_devices(group, NO_NAMES) for group in action.groups)
    if action.kind in ("crash", "restart", "pause", "resume", "timeout", "cue"):
        return f"device {action.subject}"
    if action.subject:  # Messages are numbered from 1, so 0 means that there is no subject.
        return f"message {action.subject}"
    if action.kind == "release":
        return "the held messages"
    # What remains is a rule for future messages, or an action that has no object.
    text = f"every {action.message or 'message'}"
    if action.sender is not None:
        text += f" from device {action.sender}"
    if action.destination is not None:
        text += f" to device {action.destination}"
    return text
