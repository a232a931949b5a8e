"""The one formatter for the values and messages that a user is shown.

A text reads like Python source, as in ``Update(price=10)``, unless the lecture declares a label for
the class. It is one line, it is the same in every run, and it never exceeds the limit that the
caller passes. The program's own `__str__` and `__repr__` are never called, so that showing a value
cannot fail, hang or change the run.

A value is shown whole if it fits. Otherwise a collection shows its first few items and its length,
as in ``[0, 1, 2, 3, 4, 5, … 100 in all]``, and an object shortens its longest fields.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Sequence
from typing import Any, NamedTuple

from emulators.base.phrases import replace_unprintable
from emulators.Device import Device
from emulators.events.envelopes import CLASS, FIELDS, RawEnvelope
from emulators.events.labels import apply_label, display_name, format_float
from emulators.events.outlines import (
    Collection,
    Name,
    Record,
    Word,
    class_name,
    outline,
    outline_message,
)
from emulators.inspection.attributes import IMMUTABLE_TYPES
from emulators.Medium import Medium

DEFAULT_LENGTH = 80

_ELLIPSIS = "…"
_SEPARATOR = ", "
_BRACKETS: dict[type, tuple[str, str]] = {
    dict: ("{", "}"),
    list: ("[", "]"),
    deque: ("[", "]"),
    tuple: ("(", ")"),
    set: ("{", "}"),
    frozenset: ("{", "}"),
}

_ITEMS_OF_CUT_COLLECTION = 6
"""As many as a snapshot keeps, so that a long list reads the same under every limit."""
_MIN_SHORTENED_LENGTH = 18
"""A part that would get fewer characters than this is left out rather than shortened."""
_MIN_ITEM_LENGTH = len("0, ")
_MAX_KEY_LENGTH = 40
_MIN_WIDTH = 64
_MAX_DEPTH = 16
_MAX_DECIMAL_BITS = 2000
"""Python may refuse to convert a larger integer to text."""
_READS_PER_CHARACTER = 50


def format_value(value: Any, most: int = DEFAULT_LENGTH) -> str:
    """Return a value, or a snapshot of one, as one line of at most `most` characters."""
    try:
        if type(value) in IMMUTABLE_TYPES:
            return _format_scalar(value, most)
        return replace_unprintable(_Formatter(most).fit(value, most, ())).replace("\n", " ")
    except Exception:  # a class can still sabotage its inspection, for example by its metaclass
        return cut_text(replace_unprintable(class_name(type(value))), most)


def format_message(envelope: RawEnvelope, most: int = DEFAULT_LENGTH) -> str:
    """Return the message in an envelope as in ``Update(price=10)``, without its route.

    The result has at most `most` characters.
    """
    return format_value(outline_message(envelope[CLASS], envelope[FIELDS]), most)


def cut_text(text: str, most: int) -> str:
    """Return a text with at most `most` characters, cut after a word if there is one nearby."""
    if len(text) <= most:
        return text
    if most < 1:
        return ""
    start = text[: most - 1]
    words, space, _ = start.rpartition(" ")
    if len(words) >= most * 2 // 3:
        return words + space + _ELLIPSIS
    return start + _ELLIPSIS


def _format_scalar(value: Any, most: int) -> str:
    text = _whole_scalar(value, most)
    if text is not None:
        return text
    if isinstance(value, int) and value.bit_length() > 64:
        text = f"a number of {value.bit_length():,} bits"
        if len(text) <= most:
            return text
    if isinstance(value, (str, bytes)):
        for length in range(min(len(value), most), 0, -1):  # an escape takes several characters
            text = repr(value[:length])
            if len(text) < most:
                return text[:-1] + _ELLIPSIS + text[-1]
    return _ELLIPSIS if most > 0 else ""  # a part of a number would be another number


def _whole_scalar(value: Any, most: int) -> str | None:
    """Return the text of a scalar, or None if it has more than `most` characters."""
    if isinstance(value, (str, bytes)) and len(value) > most:
        return None
    if isinstance(value, int) and value.bit_length() > _MAX_DECIMAL_BITS:
        return None
    text = format_float(value) if isinstance(value, float) else repr(value)
    return text if len(text) <= most else None


class _Part(NamedTuple):
    """An item or a field. `prefix` is its key or its name, as in ``price=``."""

    prefix: str
    value: Any


class _Layout(NamedTuple):
    """A collection or an object, taken apart. `omission` stands for parts that are left out."""

    opening: str
    parts: Sequence[_Part]
    closing: str
    omission: str
    has_all_parts: bool

    def join(self, texts: list[str]) -> str:
        """Return the line in which the first parts have these texts."""
        if len(texts) < len(self.parts) or not self.has_all_parts:
            return self.opening + _SEPARATOR.join([*texts, self.omission]) + self.closing[-1:]
        return self.opening + _SEPARATOR.join(texts) + self.closing


_Parents = tuple[object, ...]
"""The values that contain the one being formatted, from the outermost inward."""


class _Formatter:
    """Formats one value. Its work is bounded by the length of the text, not the value's size."""

    def __init__(self, most: int) -> None:
        self._width = max(most // _MIN_ITEM_LENGTH + 1, _MIN_WIDTH)
        # Labels may format their parts more than once, which multiplies if they are nested.
        self._reads_left = _READS_PER_CHARACTER * max(most, DEFAULT_LENGTH)

    def fit(self, value: Any, most: int, parents: _Parents) -> str:
        """Return the text of a value, shortened if it has more than `most` characters."""
        text = self._whole(value, most, parents)
        if text is None:
            return self._shortened(value, most, parents)
        return text

    def _read(self, value: Any, parents: _Parents) -> Any:
        """Return the outline of a value, without parts if it is too deep or contains itself."""
        self._reads_left -= 1
        is_cyclic = any(parent is value for parent in parents)
        if not is_cyclic and len(parents) < _MAX_DEPTH and self._reads_left > 0:
            return outline(value, self._width)
        top = outline(value, 0)
        if type(top) is Record and (top.fields or top.label):  # a snapshot comes with its parts
            return Record(top.name, (), is_whole=top.is_whole and not top.fields, text=top.text)
        if type(top) is Collection:
            return Collection(top.kind, (), top.length)
        return top

    def _whole(self, value: Any, most: int, parents: _Parents) -> str | None:
        """Return the text of a value, or None if it has more than `most` characters."""
        top = value if type(value) in IMMUTABLE_TYPES else self._read(value, parents)
        if type(top) in IMMUTABLE_TYPES:
            return _whole_scalar(top, most)
        parents = (*parents, value)
        if text := self._fixed_text(top, most, parents):
            return text if len(text) <= most else None
        if type(top) is Collection and top.items and not _may_fit(top, most):
            return None

        layout = self._layout(top, parents)
        texts = []
        left = most - len(layout.opening)
        for part in layout.parts:
            part_text = self._whole_part(part, left, parents)
            if part_text is None:
                return None
            texts.append(part_text)
            left -= len(part_text) + len(_SEPARATOR)
        text = layout.join(texts)
        return text if len(text) <= most else None

    def _whole_part(self, part: _Part, most: int, parents: _Parents) -> str | None:
        if most <= len(part.prefix):
            return None
        text = self._whole(part.value, most - len(part.prefix), parents)
        return None if text is None else part.prefix + text

    def _fixed_text(self, top: Any, limit: int, parents: _Parents) -> str:
        """Return the text of an outline that is not shown part by part, or an empty string.

        Each part that a label inserts has at most `limit` characters.
        """
        if isinstance(top, Word):
            return top.text or _ELLIPSIS
        if top.label and (text := apply_label(top, lambda part: self.fit(part, limit, parents))):
            return text
        if isinstance(top, Collection):
            return "set()" if top.kind in (set, frozenset) and not top.length else ""
        if not top.text and not top.fields and top.is_whole:
            return str(top.name)
        return str(top.text)

    def _layout(self, top: Collection | Record, parents: _Parents) -> _Layout:
        if isinstance(top, Record):
            parts = [
                _Part(f"{display_name(name)}=" if name else "", value)
                for name, value in top.fields
                if not _is_participant(value)
            ]
            return _Layout(f"{top.name}(", parts, ")", _ELLIPSIS, top.is_whole)

        if top.kind is dict:
            parts = [
                _Part(f"{self.fit(key, _MAX_KEY_LENGTH, parents)}: ", value)
                for key, value in top.items
            ]
        else:
            parts = [_Part("", item) for item in top.items]
        opening, closing = _BRACKETS[top.kind]
        if top.kind is tuple and top.length == 1:
            closing = ",)"
        omission = (
            f"{_ELLIPSIS} {top.length:,} in all" if top.items or top.length > 1 else _ELLIPSIS
        )
        return _Layout(opening, parts, closing, omission, len(parts) == top.length)

    def _shortened(self, value: Any, most: int, parents: _Parents) -> str:
        """Return at most `most` characters about a value whose whole text is longer."""
        top = self._read(value, parents)
        if type(top) in IMMUTABLE_TYPES:
            return _format_scalar(top, most)
        parents = (*parents, value)
        if text := self._shortened_fixed_text(top, most, parents):
            return text

        is_collection = isinstance(top, Collection)
        if is_collection:
            top = Collection(top.kind, top.items[:_ITEMS_OF_CUT_COLLECTION], top.length)
        layout = self._layout(top, parents)
        parts = layout.parts
        whole_texts = [self._whole_part(part, most, parents) for part in parts]
        for count in range(len(parts), 0, -1):
            # Once items have to be left out, a few whole ones say more than many shortened ones.
            may_shorten = not is_collection or count in (1, top.length)
            room = most - len(layout.join([""] * count))
            texts = self._share(parts[:count], whole_texts, room, may_shorten, parents)
            if texts is not None:
                return layout.join(texts)

        bare = layout.opening + _ELLIPSIS + layout.closing[-1]
        for text in (layout.join([]), bare):
            if len(text) <= most:
                return text
        return cut_text(bare, most)

    def _shortened_fixed_text(self, top: Any, most: int, parents: _Parents) -> str:
        """Shorten the parts that a label inserts until it fits, and otherwise cut its end."""
        limit = most
        text = self._fixed_text(top, limit, parents)
        while len(text) > most and limit > _MIN_SHORTENED_LENGTH:
            limit = max(limit * 4 // 5, _MIN_SHORTENED_LENGTH)
            text = self._fixed_text(top, limit, parents) or text
        return cut_text(text, most)

    def _share(
        self,
        parts: Sequence[_Part],
        whole_texts: Sequence[str | None],
        room: int,
        may_shorten: bool,
        parents: _Parents,
    ) -> list[str] | None:
        """Return texts for parts that have `room` characters together, or None if that is too few.

        Short parts stay whole, and the long ones share what is left.
        """
        lengths = [room + 1 if text is None else len(text) for text in whole_texts[: len(parts)]]
        if room < 0 or (sum(lengths) > room and not may_shorten):
            return None
        texts = [""] * len(parts)
        shortest_first = sorted(range(len(parts)), key=lengths.__getitem__)
        for position, index in enumerate(shortest_first):
            share = room // (len(parts) - position)
            prefix, value = parts[index]
            if lengths[index] <= share:
                texts[index] = whole_texts[index] or ""
            elif share >= max(_MIN_SHORTENED_LENGTH, len(prefix) + len("[…]")):
                texts[index] = prefix + self._shortened(value, share - len(prefix), parents)
            else:
                return None
            room -= len(texts[index])
        return texts


def _may_fit(collection: Collection, most: int) -> bool:
    """Return whether all items of a collection are known, and are few enough for `most`."""
    is_complete = len(collection.items) == collection.length
    return is_complete and collection.length * _MIN_ITEM_LENGTH <= most


def _is_participant(value: Any) -> bool:
    if type(value) is Name:
        return value.is_participant
    return issubclass(type(value), (Device, Medium))
