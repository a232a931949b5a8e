"""A cache for the texts of messages, since most long runs repeat a few messages many times."""

from __future__ import annotations

from collections.abc import Hashable

from emulators.engine.events.copies import all_immutable
from emulators.engine.events.envelopes import CLASS, FIELDS, IS_PLAIN, RawEnvelope
from emulators.engine.events.outlines import outline_message
from emulators.engine.events.value_text import format_message

_MAX_TEXTS = 1024


class MessageTexts:
    """Formats the messages of one run as `format_message` does, in `max_length` characters."""

    def __init__(self, max_length: int) -> None:
        self._max_length = max_length
        self._texts: dict[tuple[object, ...], str] = {}

    def text_of(self, envelope: RawEnvelope) -> str:
        """Return the text of the message in an envelope."""
        # Only messages with scalar fields are cached. Other values may be unhashable, or be equal
        # but look different, as (1,) and (True,) do. The types are checked as well as `IS_PLAIN`,
        # because an attack or the user may have replaced a field after the message was sent.
        if not envelope[IS_PLAIN] or not all_immutable(map(type, envelope[FIELDS].values())):
            return format_message(envelope, self._max_length)

        # The text depends on the class, the route and the fields in the message's outline.
        cls = envelope[CLASS]
        outline = outline_message(cls, envelope[FIELDS])
        fields = tuple((name, _as_key(value)) for name, value in outline.fields)
        key = (cls, outline.route, fields)
        if key not in self._texts:
            if len(self._texts) >= _MAX_TEXTS:
                self._texts.clear()
            self._texts[key] = format_message(envelope, self._max_length)
        return self._texts[key]


def _as_key(value: Hashable) -> Hashable:
    """Return a cache key for the value of a field.

    The key tells apart values that are equal but look different, such as 1 and True, or 0.0 and
    -0.0.
    """
    if type(value) is float:
        return float, repr(value)
    return type(value), value
