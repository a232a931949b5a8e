"""Describes messages in words, for reports and for the labels of diagrams."""

from __future__ import annotations

import re

from emulators.base.errors import safe_str
from emulators.events.envelopes import (
    RawEnvelope,
    as_envelope,
    open_envelope,
)

_MAX_LABEL_LENGTH = 300
_MESSAGE_WITH_ROUTE = re.compile(
    r"^(?P<type>[^:]*?)\W*\b\d+\s*(?:->|→|to)\s*\d+\b[\s:,;]*(?P<content>.*)$", re.DOTALL
)
"""The usual text of a message, such as ``Vote 1 -> 2: 5``."""
_SINGLE_FIELD = re.compile(r"^\w+=([^\s,]*)$")
"""Content that consists of one named field, such as ``value=5``."""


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
