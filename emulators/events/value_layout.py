"""Fits a collection or an object into a line, for `value_text`, which says how the text reads."""

from __future__ import annotations

from collections import deque
from collections.abc import Sequence
from typing import Any

from msgspec import Struct

from emulators.base.phrases import replace_unprintable
from emulators.Device import Device
from emulators.events.labels import apply_label, display_name
from emulators.events.outlines import (
    Collection,
    Name,
    Record,
    Word,
    class_name,
    outline,
)
from emulators.events.scalar_text import (
    DEFAULT_LENGTH,
    ELLIPSIS,
    cut_text,
    format_scalar,
    whole_scalar,
)
from emulators.inspection.attributes import IMMUTABLE_TYPES
from emulators.Medium import Medium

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
_READS_PER_CHARACTER = 50


def fit_in_line(value: Any, most: int, exact: bool) -> str:
    """Return at most `most` characters about any value. If `exact`, floats are not rounded."""
    try:
        text = _Formatter(most, exact).fit(value, most, ())
    except Exception:  # a class can still sabotage its inspection, for example by its metaclass
        text = cut_text(class_name(type(value)), most)
    return replace_unprintable(text).replace("\n", " ")


class _Part(Struct, frozen=True):
    """An item or a field. `prefix` is its key or its name, as in ``price=``."""

    prefix: str
    value: Any


class _Layout(Struct, frozen=True):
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


_Parents = tuple[int, ...]
"""The `id`s of the values that contain the one being formatted, from the outermost inward."""


class _Formatter:
    """Formats one value. Its work is bounded by the length of the text, not the value's size."""

    def __init__(self, most: int, exact: bool) -> None:
        self._exact = exact
        self._width = max(most // _MIN_ITEM_LENGTH + 1, _MIN_WIDTH)
        # Labels may format their parts more than once, which multiplies if they are nested.
        self._reads_left = _READS_PER_CHARACTER * max(most, DEFAULT_LENGTH)

    def fit(self, value: Any, most: int, parents: _Parents) -> str:
        """Return the text of a value, shortened if it has more than `most` characters."""
        if type(value) in IMMUTABLE_TYPES:
            return format_scalar(value, most, self._exact)
        text = self._whole(value, most, parents)
        if text is None:
            return self._shortened(value, most, parents)
        return text

    def _read(self, value: Any, parents: _Parents) -> Any:
        """Return the outline of a value, without parts if it is too deep or contains itself."""
        self._reads_left -= 1
        if id(value) not in parents and len(parents) < _MAX_DEPTH and self._reads_left > 0:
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
            return whole_scalar(top, most, self._exact)
        parents = (*parents, id(value))
        if text := self._fixed_text(top, most, parents):
            return text if len(text) <= most else None
        if type(top) is Collection and top.items and not _may_fit(top, most):
            return None
        if type(top) is Collection and _is_flat(top):
            text = _format_flat(top)
            return text if len(text) <= most else None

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
            return top.text or ELLIPSIS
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
                if type(value) in IMMUTABLE_TYPES or not _is_participant(value)
            ]
            return _Layout(f"{top.name}(", parts, ")", ELLIPSIS, top.is_whole)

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
        omission = f"{ELLIPSIS} {top.length:,} in all" if top.items or top.length > 1 else ELLIPSIS
        return _Layout(opening, parts, closing, omission, len(parts) == top.length)

    def _shortened(self, value: Any, most: int, parents: _Parents) -> str:
        """Return at most `most` characters about a value whose whole text is longer."""
        top = self._read(value, parents)
        if type(top) in IMMUTABLE_TYPES:
            return format_scalar(top, most, self._exact)
        parents = (*parents, id(value))
        if text := self._shortened_fixed_text(top, most, parents):
            return text

        is_collection = isinstance(top, Collection)
        if is_collection:
            top = Collection(top.kind, top.items[:_ITEMS_OF_CUT_COLLECTION], top.length)
        layout = self._layout(top, parents)
        parts = layout.parts
        whole_texts: list[str | None] = []
        length = 0
        for part in parts:
            text_of_part = self._whole_part(part, most, parents)
            whole_texts.append(text_of_part)
            length += most if text_of_part is None else len(text_of_part) + len(_SEPARATOR)
            if length > most and is_collection and not layout.has_all_parts:
                break  # no further item can be shown

        for count in range(len(whole_texts), 0, -1):
            # Once items have to be left out, a few whole ones say more than many shortened ones.
            may_shorten = not is_collection or count in (1, top.length)
            room = most - len(layout.join([""] * count))
            texts = self._share(parts[:count], whole_texts, room, may_shorten, parents)
            if texts is not None:
                return layout.join(texts)

        bare = layout.opening + ELLIPSIS + layout.closing[-1]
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
            prefix = parts[index].prefix
            if lengths[index] <= share:
                texts[index] = whole_texts[index] or ""
            elif share >= max(_MIN_SHORTENED_LENGTH, len(prefix) + len("[…]")):
                shortened = self._shortened(parts[index].value, share - len(prefix), parents)
                texts[index] = prefix + shortened
            else:
                return None
            room -= len(texts[index])
        return texts


def _may_fit(collection: Collection, most: int) -> bool:
    """Return whether all items of a collection are known, and are few enough for `most`."""
    is_complete = len(collection.items) == collection.length
    item_length = 2 * _MIN_ITEM_LENGTH if collection.kind is dict else _MIN_ITEM_LENGTH
    return is_complete and collection.length * item_length <= most


def _is_flat(collection: Collection) -> bool:
    """Return whether a collection holds nothing but small integers, as a vector clock does."""
    items = collection.items
    return len(items) > 1 and all(type(item) is int and item.bit_length() <= 64 for item in items)


def _format_flat(collection: Collection) -> str:
    """Return the text of such a collection. This is a shortcut for the state of every step."""
    opening, closing = _BRACKETS[collection.kind]
    return opening + _SEPARATOR.join(map(str, collection.items)) + closing


def _is_participant(value: Any) -> bool:
    if type(value) is Name:
        return value.is_participant
    return issubclass(type(value), (Device, Medium))
