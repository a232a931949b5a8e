"""A cache for the texts of messages, since most long runs repeat a few messages many times."""

from __future__ import annotations

from collections.abc import Hashable

from emulators.events.envelopes import CLASS, FIELDS, IS_PLAIN, RawEnvelope
from emulators.events.outlines import outline_message
from emulators.events.value_text import format_message

_MAX_TEXTS = 1024


class MessageTexts:
    """Formats the messages of one run as `format_message` does, in at most `most` characters."""

    def __init__(self, most: int) -> None:
        self._most = most
        self._texts: dict[Hashable, str] = {}

    def text_of(self, envelope: RawEnvelope) -> str:
        """Return the text of the message in an envelope."""
        if not envelope[IS_PLAIN]:  # its fields may not be hashable
            return format_message(envelope, self._most)
        key = _key_of(envelope)
        if key not in self._texts:
            if len(self._texts) >= _MAX_TEXTS:
                self._texts.clear()
            self._texts[key] = format_message(envelope, self._most)
        return self._texts[key]


def _key_of(envelope: RawEnvelope) -> Hashable:
    """Return all that the text of a message depends on, which is its outline."""
    cls = envelope[CLASS]
    outline = outline_message(cls, envelope[FIELDS])
    fields = tuple((name, _as_key(value)) for name, value in outline.fields)
    return cls, outline.route, fields


def _as_key(value: Hashable) -> Hashable:
    """Keep apart values that are equal but look different, such as 1 and True, or 0.0 and -0.0."""
    kind = type(value)
    return kind, repr(value) if kind in (float, complex) else value
