"""Describes events and messages in words."""

from __future__ import annotations

import re
from collections.abc import Collection
from typing import Any

from emulators.base.errors import safe_str
from emulators.events.envelopes import ForgedEnvelope, open_envelope
from emulators.events.model import MESSAGE_KINDS, RawEvent
from emulators.events.text_output import (
    DEVICE_EVENT_PHRASES,
    byzantine_sender_note,
    format_device_index,
    format_groups,
    format_refusal,
)

_VERBS = {
    "send": "sends",
    "receive": "receives",
    "undeliverable": "sends to nobody",
    "lose": "does not receive",
    "duplicate": "will receive twice",
    "pick": "is to receive",
    "delay": "will receive later",
    "corrupt": "will receive a changed",
    "end": "ends",
    **DEVICE_EVENT_PHRASES,
}
_OF_INVENTIONS = {"send": "makes up", "corrupt": "will receive a made-up"}
_WITH_TEXT = {
    "request": "{who} is asked to {text}",
    "idle": "{text}",
    "respond": "{who} gets the result {text}",
    "switch": "{who} switches threads: {text}",
}
_OF_GROUPS = {"partition": "a partition begins", "heal": "the partition heals"}


def describe_event(event: RawEvent, liars: Collection[int] = ()) -> str:
    """Return an event in words without its time, such as ``device 1 sends Vote 1 -> 2: 5``.

    The `liars` are marked where they act, and where their messages arrive.
    """
    kind, _, device, subject = event
    verb = _VERBS.get(kind, kind)
    who = "the run" if device is None else f"device {format_device_index(device, liars)}"
    if kind in MESSAGE_KINDS:
        verb = _OF_INVENTIONS.get(kind, verb) if isinstance(subject, ForgedEnvelope) else verb
        origin = "" if device == subject[2] else byzantine_sender_note(subject, liars)
        return f"{who} {verb} {describe_message(subject)}{origin}"
    if kind == "call":
        name, value = subject
        return f"{who} calls {name}({safe_str(repr(value))})"
    if kind == "log":
        return f"{who} logs: {safe_str(subject)}"
    if kind in _WITH_TEXT:
        return _WITH_TEXT[kind].format(who=who, text=safe_str(subject))
    if kind == "todo":
        return f"not implemented yet: {safe_str(subject[0])}"
    if kind == "cut":
        return f"{who} records its state for snapshot {subject}"
    if kind == "invoke":
        return f"{who} invokes {safe_str(subject)}"
    if kind == "refuse":
        return f"{who} {format_refusal(subject)}"
    if kind in _OF_GROUPS:
        return f"{_OF_GROUPS[kind]}: {format_groups(subject)}"
    return f"{who} {verb}"


def describe_message(envelope: Any) -> str:
    """Return a message as one line of text."""
    return safe_str(open_envelope(envelope))


_MOST_OF_LABEL = 300
_ROUTE = re.compile(
    r"^(?P<type>[^:]*?)\W*\b\d+\s*(?:->|→|to)\s*\d+\b[\s:,;]*(?P<content>.*)$", re.DOTALL
)

_ONE_FIELD = re.compile(r"^\w+=([^\s,]*)$")


def message_label(envelope: Any) -> str:
    """Return a short label for a message: its text without sender and destination."""
    text = safe_str(open_envelope(envelope))
    route = _ROUTE.match(text)
    if route is not None:
        content, name = route["content"].strip(), route["type"].strip()
        content = _ONE_FIELD.sub(r"\1", content)
        if not content:
            text = name.removesuffix("Message")
        else:
            says = name.endswith("Message") and not content.startswith("(")
            text = content if says else f"{name.removesuffix('Message')} {content}"
    text = text.strip() or envelope[4].__name__
    return text if len(text) <= _MOST_OF_LABEL else f"{text[: _MOST_OF_LABEL - 1]}…"
