"""Actions as a person types them, in the terminal, the window and the site: ``cut 0 1 | 2``."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import Any, NamedTuple

from emulators.base.input_limits import check_digits, parse_literal
from emulators.base.usage_error import UsageError, closest_match
from emulators.events.text_output import format_groups
from emulators.scenarios.actions import LINK_BASE, Action

_Parts = dict[str, Any]
"""The subject and the details of an action."""
_WORD = re.compile(r"""'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"|'[^']*'|"[^"]*"|\([^()]*\)|\||[^\s|]+""")
_ENDS = {"from": "sender", "to": "destination"}
_PHRASES = {
    "timeout": "time out device {}",
    "move": "move device {} to the side of device {}",
    "live": "automatic clients off",
    "end": "end the live run",
}


class ActionSyntax(NamedTuple):
    """How an action is typed: its `word`, and what it `usage`, in brackets what may be left out.

    `read` gets the further words, and raises `ValueError` if they do not fit.
    """

    keyword: str
    usage: str
    description: str
    example: str
    parse: Callable[[list[str]], _Parts]


def _number(word: str) -> int:
    if not word.isdecimal():
        raise ValueError(word)
    return int(word)


def _subject(words: list[str]) -> _Parts:
    (word,) = words
    return {"subject": _number(word)}


def _message(words: list[str]) -> _Parts:
    """Read the number of a message, for an action that would take 0 for all messages."""
    parts = _subject(words)
    if not parts["subject"]:
        raise UsageError("message 0 is not in transit")
    return parts


def _nothing(words: list[str]) -> _Parts:
    if words:
        raise ValueError(words)
    return {}


def _messages(words: list[str]) -> _Parts:
    """Read the number of a message, or a rule: ``all``, or as ``Vote from 0 to 1``."""
    if not words or words[0].isdecimal():
        return _message(words)
    parts: _Parts = {}
    if words[0].isidentifier() and words[0] not in _ENDS:
        name, *words = words
        parts["message"] = "" if name == "all" else name
    for end, device in zip(words[::2], words[1::2], strict=True):
        if end not in _ENDS or _ENDS[end] in parts:
            raise ValueError(end)
        parts[_ENDS[end]] = _number(device)
    return parts


def _groups(words: list[str]) -> _Parts:
    groups = " ".join(words).split("|")
    return {"groups": [[*map(_number, group.split())] for group in groups]}


def _group(words: list[str]) -> _Parts:
    return {"groups": [[*map(_number, words)]]}


def _lasting(read: Callable[[list[str]], _Parts]) -> Callable[[list[str]], _Parts]:
    """Return a reader that also takes ``for SECONDS`` at the end."""

    def with_duration(words: list[str]) -> _Parts:
        if words[-2:-1] != ["for"]:
            return read(words)
        return read(words[:-2]) | {"seconds": float(words[-1].removesuffix("s"))}

    return with_duration


def _cut(words: list[str]) -> _Parts:
    """Read a link, which the same words mend again, or else groups."""
    parts = _lasting(_groups)(words)
    group, *others = parts["groups"]
    if others or len(group) == 1:
        return parts
    if len(group) != 2:
        raise UsageError("cut takes the two ends of a link, or groups, as in: cut 0 1 | 2")
    one, other = group
    if "seconds" in parts or other >= LINK_BASE:
        return parts | {"groups": [[one], [other]]}
    return {"subject": one * LINK_BASE + other}


def _value(word: str) -> Any:
    """Read a value of Python; any other word is a text."""
    return parse_literal(word, word, "the action")


def _change(words: list[str]) -> _Parts:
    number, field, value = words
    return {"subject": _number(number), "field": field, "value": _value(value)}


def _cue(words: list[str]) -> _Parts:
    device, method, *arguments = words
    return {"subject": _number(device), "method": method, "arguments": [*map(_value, arguments)]}


def _request(words: list[str]) -> _Parts:
    """Read a request. Only quotes are resolved: the lecture says of which type a value is."""
    device, name, *values = words
    texts = [str(_value(word)) if word[0] in "'\"" else word for word in values]
    return {"subject": _number(device), "method": name, "arguments": texts}


def _move(words: list[str]) -> _Parts:
    device, other = (word for word in words if word != "to")
    return {"subject": _number(device), "destination": _number(other)}


# fmt: off
ACTION_SYNTAX = {syntax.keyword: syntax for syntax in (
    ActionSyntax("pick", "N", "deliver message N next", "pick 5", _subject),
    ActionSyntax("lose", "N or RULE", (
        "drop message N, or all future messages that match a rule such as `all`, `Vote to 2` or "
        "`from 0 to 1`"
    ),
           "lose from 0 to 1", _lasting(_messages)),
    ActionSyntax("drop", "N", "the same as `lose N`", "drop 5", _subject),
    ActionSyntax("hold", "N or RULE", (
        "hold back message N, or all future messages that match a rule; add `for 0.5` to end the "
        "hold after 0.5 virtual seconds"
    ),
           "hold all for 0.5", _lasting(_messages)),
    ActionSyntax("release", "[N]", (
        "release held message N; without N, release all held messages and cancel all `hold` rules"
    ), "release 5",
           lambda words: _message(words) if words else {}),
    ActionSyntax("delay", "N", (
        "deliver message N in the next round (sync), or after all other messages in transit "
        "(async)"
    ), "delay 5", _subject),
    ActionSyntax("duplicate", "N", (
        "deliver message N twice; it must still be in transit"
    ), "duplicate 5", _subject),
    ActionSyntax("repeat", "N", (
        "send a copy of message N, no matter how long ago it was sent"
    ), "repeat 5", _subject),
    ActionSyntax("change", "N FIELD VALUE", (
        "set a field of message N; for a nested value, use a dotted path such as `entries.0.term`"
    ), "change 5 term 3", _change),
    ActionSyntax("crash", "D", (
        "crash device D; messages sent to it are lost. Add `for 0.5` to restart the device after "
        "0.5 virtual seconds"
    ),
           "crash 2", _lasting(_subject)),
    ActionSyntax("restart", "D", (
        "restart device D; if it is running, it crashes first, but no messages are lost"
    ), "restart 2", _subject),
    ActionSyntax("pause", "D", (
        "pause device D; messages sent to it are not lost"
    ), "pause 2", _lasting(_subject)),
    ActionSyntax("resume", "D", "resume device D after a pause", "resume 2", _subject),
    ActionSyntax("cut", "A B", (
        "cut the link between devices A and B, or restore it if it is already cut; like "
        "`partition`, it also accepts groups"
    ), "cut 0 2", _cut),
    ActionSyntax("partition", "GROUPS", (
        "drop all messages between groups of devices, such as `0 1 | 2 3 4`; an unlisted device "
        "can still reach all the others"
    ), "partition 0 1 | 2", _lasting(_groups)),
    ActionSyntax("isolate", "DEVICES", (
        "cut these devices off from all the others"
    ), "isolate 2", _lasting(_group)),
    ActionSyntax("move", "D to E", (
        "move device D to the same side of the partition as device E"
    ), "move 3 to 1", _move),
    ActionSyntax("heal", "", (
        "heal all partitions, cancel all rules, and release all held messages"
    ), "heal", _nothing),
    ActionSyntax("timeout", "D", (
        "make device D time out: only its clock advances, until the device acts"
    ), "timeout 2",
           _subject),
    ActionSyntax("request", "D NAME [VALUES]", (
        "send device D one of the requests that its lecture defines"
    ),
           "request 1 submit X", _request),
    ActionSyntax("live", "", (
        "turn off the automatic clients, so that the run waits for your requests and does not end"
    ), "live",
           _nothing),
    ActionSyntax("end", "", "let a live run finish", "end", _nothing),
    ActionSyntax("cue", "D METHOD [VALUES]", (
        "make device D call one of its public methods, as a separate task"
    ), "cue 0 submit 'A'",
           _cue),
    ActionSyntax("swap", "", "switch from sync to async, or back", "swap", _nothing),
)}
# fmt: on


def parse_action(line: str, step: int = 0) -> Action:
    """Return the action that a typed line asks for after some steps. Raises `UsageError`."""
    check_digits(line, "the action")
    word, *words = _WORD.findall(line) or [""]
    syntax = ACTION_SYNTAX.get(word.lower())
    if syntax is None:
        hint = closest_match(word, ACTION_SYNTAX)
        meant = f"did you mean {hint}?" if hint else f"choose from {', '.join(ACTION_SYNTAX)}"
        raise UsageError(f"there is no action {word!r}; {meant}")
    try:
        parts = syntax.parse(words)
    except ValueError:
        is_number = syntax.usage in ("N", "[N]", "D", "A B")
        takes = "a number" if is_number else syntax.usage or "no argument"
        raise UsageError(f"{syntax.keyword} takes {takes}, as in: {syntax.example}") from None
    return Action.create(step, syntax.keyword, **parts)


def describe_action(action: Action) -> str:
    """Return an action in a few words, such as ``crash device 2``."""
    kind, subject = action.kind, action.subject
    if kind == "cut":
        return "link {} – {}".format(*divmod(subject, LINK_BASE))
    if kind == "request":
        return " ".join([f"ask device {subject}:", action.method, *map(str, action.arguments)])
    if kind in _PHRASES:
        return _PHRASES[kind].format(subject, action.destination)
    if kind == "partition":
        groups = format_groups([[*group] for group in action.groups])
        words = f"{'partition' if action.groups[1:] else 'isolate'} {groups}"
    elif kind in ("crash", "restart", "pause", "resume", "cue"):
        words = f"{kind} device {subject}"
    elif subject:
        words = f"{kind} message {subject}"
    elif kind in ("lose", "hold"):
        ends = ((word, getattr(action, name)) for word, name in _ENDS.items())
        where = "".join(f" {word} device {device}" for word, device in ends if device is not None)
        words = f"{kind} every {action.message or 'message'}{where}"
    else:
        words = kind
    if kind == "cue":
        words += f": {action.method}({', '.join(map(repr, action.arguments))})"
    elif kind == "change":
        words += f": {action.field} = {action.value!r}"
    return words if action.seconds is None else f"{words} for {action.seconds:g} s"
