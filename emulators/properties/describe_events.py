"""Describes events and messages in words, for reports and for the labels of diagrams."""

from __future__ import annotations

import re
from collections.abc import Collection

from emulators.base.errors import safe_str
from emulators.events.envelopes import (
    Envelope,
    ForgedEnvelope,
    RawEnvelope,
    as_envelope,
    open_envelope,
)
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
_VERBS_FOR_FORGERIES = {"send": "makes up", "corrupt": "will receive a made-up"}
_TEMPLATES = {
    "log": "{who} logs: {text}",
    "invoke": "{who} invokes {text}",
    "request": "{who} is asked to {text}",
    "idle": "{text}",
    "respond": "{who} gets the result {text}",
    "switch": "{who} switches threads: {text}",
}
"""The sentences for events whose subject is simply shown as text."""
_PARTITION_PHRASES = {"partition": "a partition begins", "heal": "the partition heals"}

_MAX_LABEL_LENGTH = 300
_MESSAGE_WITH_ROUTE = re.compile(
    r"^(?P<type>[^:]*?)\W*\b\d+\s*(?:->|→|to)\s*\d+\b[\s:,;]*(?P<content>.*)$", re.DOTALL
)
"""The usual text of a message, such as ``Vote 1 -> 2: 5``."""
_SINGLE_FIELD = re.compile(r"^\w+=([^\s,]*)$")
"""Content that consists of one named field, such as ``value=5``."""


def describe_event(event: RawEvent, liars: Collection[int] = ()) -> str:
    """Describe an event without its time, as in ``device 1 sends Vote 1 -> 2: 5``.

    `liars` are the Byzantine devices, which are marked both as actors and as senders.
    """
    kind, _, device, subject = event
    who = "the run" if device is None else f"device {format_device_index(device, liars)}"
    if kind in MESSAGE_KINDS:
        envelope = as_envelope(subject)
        note = "" if device == envelope.sender else byzantine_sender_note(subject, liars)
        return f"{who} {_message_verb(kind, envelope)} {describe_message(subject)}{note}"
    if kind in _TEMPLATES:
        return _TEMPLATES[kind].format(who=who, text=safe_str(subject))
    if kind == "call":
        name, value = subject
        return f"{who} calls {name}({safe_str(repr(value))})"
    if kind == "todo":
        text, *_ = subject
        return f"not implemented yet: {safe_str(text)}"
    if kind == "cut":
        return f"{who} records its state for snapshot {subject}"
    if kind == "refuse":
        return f"{who} {format_refusal(subject)}"
    if kind in _PARTITION_PHRASES:
        return f"{_PARTITION_PHRASES[kind]}: {format_groups(subject)}"
    return f"{who} {_VERBS.get(kind, kind)}"


def _message_verb(kind: str, envelope: Envelope) -> str:
    """Return the verb for an event of a message. A forged message has its own verbs."""
    if isinstance(envelope, ForgedEnvelope) and kind in _VERBS_FOR_FORGERIES:
        return _VERBS_FOR_FORGERIES[kind]
    return _VERBS.get(kind, kind)


def describe_message(envelope: RawEnvelope) -> str:
    """Return the message in an envelope as one line of text."""
    return safe_str(open_envelope(envelope))


def message_label(envelope: RawEnvelope) -> str:
    """Return a short label for a message: its text without the sender and the destination."""
    label = _remove_route(describe_message(envelope)).strip()
    if not label:
        label = as_envelope(envelope).cls.__name__
    if len(label) > _MAX_LABEL_LENGTH:
        return label[: _MAX_LABEL_LENGTH - 1] + "…"
    return label


def _remove_route(text: str) -> str:
    """Shorten the text of a message, so that ``Vote 1 -> 2: value=5`` becomes ``Vote 5``."""
    match = _MESSAGE_WITH_ROUTE.match(text)
    if match is None:
        return text
    type_name = match["type"].strip()
    short_name = type_name.removesuffix("Message")
    content = _SINGLE_FIELD.sub(r"\1", match["content"].strip())
    if not content:
        return short_name
    # A name such as `PingMessage` is left out, unless that would leave only a bare tuple.
    is_bare_tuple = content.startswith("(")
    if type_name.endswith("Message") and not is_bare_tuple:
        return content
    return f"{short_name} {content}"
