"""Fits a collection or an object into a line, for `value_text`, which says how the text reads."""

from __future__ import annotations

from collections import deque
from collections.abc import Sequence
from typing import Any

from msgspec import Struct

from emulators.Device import Device
from emulators.engine.events.copies import all_immutable
from emulators.engine.events.labels import apply_label, display_name
from emulators.engine.events.outlines import (
    Collection,
    Name,
    Record,
    Word,
    class_name,
    outline,
)
from emulators.engine.events.scalar_text import (
    DEFAULT_LENGTH,
    ELLIPSIS,
    cut_text,
    format_scalar,
    format_scalar_if_fits,
)
from emulators.engine.inspection.attributes import IMMUTABLE_TYPES
from emulators.Medium import Medium
from emulators.support.base.phrases import replace_unprintable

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


def fit_in_line(value: Any, max_length: int, exact: bool) -> str:
    """Return the text of any value as one line of at most `max_length` characters.

    Floats are rounded unless `exact` is true.
    """
    try:
        text = _Formatter(max_length, exact).fit(value, max_length, ())
    except Exception:  # a class can still sabotage its inspection, for example by its metaclass
        text = cut_text(class_name(type(value)), max_length)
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
        """Join the `texts` of the first parts within the brackets, and mark any omitted parts."""
        if len(texts) < len(self.parts) or not self.has_all_parts:
            bracket = self.closing[-1]  # without the comma that closes a tuple of one item
            return self.opening + _SEPARATOR.join([*texts, self.omission]) + bracket
        return self.opening + _SEPARATOR.join(texts) + self.closing

    def format_without_parts(self, max_length: int) -> str:
        """Return ``[… 100 in all]`` or just ``[…]``, cut further if even that is too long."""
        text = self.join([])
        if len(text) <= max_length:
            return text
        return cut_text(self.opening + ELLIPSIS + self.closing[-1], max_length)


_Parents = tuple[int, ...]
"""The `id`s of the values that contain the one being formatted, from the outermost inward."""


class _Formatter:
    """Formats one value. Its work is bounded by the length of the text, not the value's size."""

    def __init__(self, max_length: int, exact: bool) -> None:
        self._exact = exact
        self._width = max(max_length // _MIN_ITEM_LENGTH + 1, _MIN_WIDTH)
        # Labels may format their parts more than once, which multiplies if they are nested.
        self._reads_left = _READS_PER_CHARACTER * max(max_length, DEFAULT_LENGTH)

    def fit(self, value: Any, max_length: int, parents: _Parents) -> str:
        """Return the text of a value, shortened if it has more than `max_length` characters.

        `parents` has the ids of the values that contain this value, to detect cycles.
        """
        if type(value) in IMMUTABLE_TYPES:
            return format_scalar(value, max_length, self._exact)
        text = self._format_if_fits(value, max_length, parents)
        if text is None:
            return self._format_shortened(value, max_length, parents)
        return text

    def _read_outline(self, value: Any, parents: _Parents) -> Any:
        """Return the outline of a value: its outermost level, with the parts still unformatted.

        The outline has no parts if the value contains itself or is nested too deeply, or if this
        formatter has used up its reads. That ends the recursion.
        """
        self._reads_left -= 1
        if id(value) not in parents and len(parents) < _MAX_DEPTH and self._reads_left > 0:
            return outline(value, self._width)
        node = outline(value, 0)
        # A snapshot is its own outline and keeps its parts even at width 0, so remove them here.
        if type(node) is Record and (node.fields or node.label):
            return Record(node.name, (), is_whole=node.is_whole and not node.fields, text=node.text)
        if type(node) is Collection:
            return Collection(node.kind, (), node.length)
        return node

    def _format_if_fits(self, value: Any, max_length: int, parents: _Parents) -> str | None:
        """Return the complete text of a value, or None if that is longer than `max_length`.

        Formatting stops at the first part that does not fit, so a huge value costs little.
        """
        node = value if type(value) in IMMUTABLE_TYPES else self._read_outline(value, parents)
        if type(node) in IMMUTABLE_TYPES:
            return format_scalar_if_fits(node, max_length, self._exact)
        if type(node) is Collection and _is_flat(node):
            return self._format_flat_if_fits(node, max_length)
        parents = (*parents, id(value))
        if text := self._fixed_text(node, max_length, parents):
            return text if len(text) <= max_length else None
        if type(node) is Collection and node.items and not _may_fit(node, max_length):
            return None

        layout = self._make_layout(node, parents)
        texts = []
        remaining = max_length - len(layout.opening)
        for part in layout.parts:
            part_text = self._format_part_if_fits(part, remaining, parents)
            if part_text is None:
                return None
            texts.append(part_text)
            remaining -= len(part_text) + len(_SEPARATOR)
        text = layout.join(texts)
        return text if len(text) <= max_length else None

    def _format_flat_if_fits(self, collection: Collection, max_length: int) -> str | None:
        """A fast path, because values such as vector clocks are formatted at every step."""
        if not _may_fit(collection, max_length):
            return None
        texts = []
        for item in collection.items:
            text = format_scalar_if_fits(item, max_length, self._exact)
            if text is None:
                return None
            texts.append(text)
        opening, closing = _BRACKETS[collection.kind]
        text = opening + _SEPARATOR.join(texts) + closing
        return text if len(text) <= max_length else None

    def _format_part_if_fits(self, part: _Part, max_length: int, parents: _Parents) -> str | None:
        if max_length <= len(part.prefix):
            return None
        text = self._format_if_fits(part.value, max_length - len(part.prefix), parents)
        return None if text is None else part.prefix + text

    def _fixed_text(self, node: Any, limit: int, parents: _Parents) -> str:
        """Return the text of an outline that is shown as a unit, rather than part by part.

        Examples are a word, a value with a label, an empty set, and an object without fields. Each
        part that a label inserts has at most `limit` characters. The result is an empty string if
        the outline has to be shown part by part.
        """
        if isinstance(node, Word):
            return node.text or ELLIPSIS
        if node.label and (text := apply_label(node, lambda part: self.fit(part, limit, parents))):
            return text
        if isinstance(node, Collection):
            return "set()" if node.kind in (set, frozenset) and not node.length else ""
        if not node.text and not node.fields and node.is_whole:
            return str(node.name)
        return str(node.text)

    def _make_layout(self, node: Collection | Record, parents: _Parents) -> _Layout:
        """Split the outline of a collection or an object into its brackets and its parts.

        An object's references to devices and media are left out.
        """
        if isinstance(node, Record):
            parts = [
                _Part(f"{display_name(name)}=" if name else "", value)
                for name, value in node.fields
                if type(value) in IMMUTABLE_TYPES or not _is_participant(value)
            ]
            return _Layout(f"{node.name}(", parts, ")", ELLIPSIS, node.is_whole)

        if node.kind is dict:
            parts = [
                _Part(f"{self.fit(key, _MAX_KEY_LENGTH, parents)}: ", value)
                for key, value in node.items
            ]
        else:
            parts = [_Part("", item) for item in node.items]
        opening, closing = _BRACKETS[node.kind]
        if node.kind is tuple and node.length == 1:
            closing = ",)"
        omission = ELLIPSIS
        if node.items or node.length > 1:
            omission = f"{ELLIPSIS} {node.length:,} in all"
        return _Layout(opening, parts, closing, omission, len(parts) == node.length)

    def _format_shortened(self, value: Any, max_length: int, parents: _Parents) -> str:
        """Return a shortened text for a value whose complete text is longer than `max_length`.

        The text shows as many of the first parts as possible, and shortens the long ones.
        """
        node = self._read_outline(value, parents)
        if type(node) in IMMUTABLE_TYPES:
            return format_scalar(node, max_length, self._exact)
        parents = (*parents, id(value))
        if text := self._shorten_fixed_text(node, max_length, parents):
            return text

        is_collection = isinstance(node, Collection)
        if is_collection:
            node = Collection(node.kind, node.items[:_ITEMS_OF_CUT_COLLECTION], node.length)
        layout = self._make_layout(node, parents)
        parts = layout.parts

        # Format each part completely. None marks a part that is too long even on its own.
        whole_texts: list[str | None] = []
        length = 0
        for part in parts:
            part_text = self._format_part_if_fits(part, max_length, parents)
            whole_texts.append(part_text)
            length += max_length if part_text is None else len(part_text) + len(_SEPARATOR)
            if length > max_length and is_collection and not layout.has_all_parts:
                break  # no further item can be shown

        # Drop parts from the end until the others fit.
        for count in range(len(whole_texts), 0, -1):
            # Once items have to be left out, a few whole ones say more than many shortened ones.
            may_shorten = not is_collection or count in (1, node.length)
            punctuation = layout.join([""] * count)
            available = max_length - len(punctuation)
            texts = self._distribute_width(
                parts[:count], whole_texts, available, may_shorten, parents
            )
            if texts is not None:
                return layout.join(texts)
        return layout.format_without_parts(max_length)

    def _shorten_fixed_text(self, node: Any, max_length: int, parents: _Parents) -> str:
        """Fit the `_fixed_text` of an outline into `max_length`. It is empty if there is none.

        The parts that a label inserts get a fifth less space at a time, until the text fits. If
        that is not enough, the end of the text is cut off.
        """
        limit = max_length
        text = self._fixed_text(node, limit, parents)
        while len(text) > max_length and limit > _MIN_SHORTENED_LENGTH:
            limit = max(limit * 4 // 5, _MIN_SHORTENED_LENGTH)
            text = self._fixed_text(node, limit, parents) or text
        return cut_text(text, max_length)

    def _distribute_width(
        self,
        parts: Sequence[_Part],
        whole_texts: Sequence[str | None],
        available: int,
        may_shorten: bool,
        parents: _Parents,
    ) -> list[str] | None:
        """Return a text for each part, such that together they fit into `available` characters.

        `whole_texts` has the complete text of each part, or None if that is too long. Short parts
        stay complete. If `may_shorten` is true, the long parts share the remaining characters
        equally. Return None if the parts cannot be made to fit.
        """
        too_long = available + 1
        lengths = [too_long if text is None else len(text) for text in whole_texts[: len(parts)]]
        if available < 0 or (sum(lengths) > available and not may_shorten):
            return None
        texts = [""] * len(parts)
        shortest_first = sorted(range(len(parts)), key=lengths.__getitem__)
        for position, index in enumerate(shortest_first):
            share = available // (len(parts) - position)
            prefix = parts[index].prefix
            if lengths[index] <= share:
                texts[index] = whole_texts[index] or ""
            elif share >= max(_MIN_SHORTENED_LENGTH, len(prefix) + len("[…]")):
                shortened = self._format_shortened(parts[index].value, share - len(prefix), parents)
                texts[index] = prefix + shortened
            else:
                return None
            available -= len(texts[index])
        return texts


def _may_fit(collection: Collection, max_length: int) -> bool:
    """Return whether a collection could be shown completely in `max_length` characters.

    This is a quick test, which assumes that every item is as short as possible.
    """
    is_complete = len(collection.items) == collection.length
    item_length = 2 * _MIN_ITEM_LENGTH if collection.kind is dict else _MIN_ITEM_LENGTH
    return is_complete and collection.length * item_length <= max_length


def _is_flat(collection: Collection) -> bool:
    """Return whether a collection has no label, and holds several scalars and nothing else."""
    items = collection.items
    return len(items) > 1 and not collection.label and all_immutable(map(type, items))


def _is_participant(value: Any) -> bool:
    if type(value) is Name:
        return value.is_participant
    return issubclass(type(value), (Device, Medium))
