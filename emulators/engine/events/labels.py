"""Applies the labels that a lecture declares for its classes in `Picture.labels`.

A label never gets the program's objects, only `View`s of them. So it runs no code of the program,
it works on a snapshot as it does on the value, and what it inserts reads as it does anywhere else.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from typing import Any, Self

from msgspec.structs import replace

from emulators.engine.events.outlines import Collection, Record, Word, outline

_Format = Callable[[Any], str]
"""A function that returns the text of a part."""
_MAX_ITEMS = 256
_PLACEHOLDER = re.compile(r"\{(\w+)")


def apply_label(node: Record | Collection, format_part: _Format) -> str:
    """Return the text that the lecture's label produces for the outline `node`.

    A label is a template or a function. `format_part` formats the values that it inserts. The
    result is an empty string if there is no label, or if the label fails on this value.
    """
    label = node.label
    if label is None:
        return ""
    # The view has no label, so that a label can insert the default text without recursing.
    view = View(replace(node, label=None), format_part)
    try:
        text = _fill_template(label, view) if isinstance(label, str) else label(view)
    except Exception:  # students rename fields, and store other things in them
        return ""
    return text.strip() if isinstance(text, str) else ""


def _fill_template(template: str, fields: View) -> str:
    """Fill in a label's template with the fields of an object.

    Fields that the template does not mention were added by a student, and are appended as
    ``name=value``.
    """
    placeholders = {name.lstrip("_") for name in _PLACEHOLDER.findall(template)}
    extra_fields = [f"{name}={fields[name]!r}" for name in fields if name not in placeholders]
    return ", ".join([template.format_map(fields), *extra_fields])


def display_name(attribute: object) -> str:
    """Return an attribute's name for display: ``_term`` and ``_Node__term`` become ``term``.

    A key of a `__dict__` that is not a string is shown as "?".
    """
    if type(attribute) is not str:
        return "?"
    if not attribute.startswith("_"):
        return attribute
    _class, _, private_name = attribute.strip("_").partition("__")
    return private_name or attribute.lstrip("_") or attribute


class View:
    """An object or a collection as a label sees it, with attributes, items, a length and a text.

    Numbers and strings in it are plain, and a member of an enumeration is its name. Iterating
    over an object yields the names of its fields.
    """

    def __init__(self, node: Record | Collection, format_part: _Format) -> None:
        self.__node = node  # mangled, so that it hides no field
        self.__format_part = format_part

    def __str__(self) -> str:
        return self.__format_part(self.__node)

    __repr__ = __str__

    def __getattr__(self, name: str) -> Any:
        """Return a field of the object, by its real name or by its `display_name`.

        A label can also ask for `class_name`, and for a message's `source` and `destination`.
        """
        if isinstance(self.__node, Record):
            for attribute, value in (*self.__node.fields, *self.__node.route):
                if name in (attribute, display_name(attribute)):
                    return self.__view(value)
            if name == "class_name":
                return self.__node.name
        raise AttributeError(name)

    def __bool__(self) -> bool:
        return isinstance(self.__node, Record) or self.__node.length > 0

    def __len__(self) -> int:
        if isinstance(self.__node, Record):
            raise TypeError("an object has no length")
        return self.__node.length

    def __getitem__(self, key: Any) -> Any:
        """Return an item of a collection, or a field of an object by name, as a template needs."""
        node = self.__node
        if isinstance(node, Record):
            return self.__getattr__(key)
        if node.kind is dict:
            return dict(self.__entries())[key]
        return self.__view(self.__items()[key])

    def __iter__(self) -> Iterator[Any]:
        """Iterate over an object's field names, a dictionary's keys, or a collection's items.

        Raises `LookupError` if the outline is incomplete, so that a label never shows a part of a
        value as if it were the whole.
        """
        if isinstance(self.__node, Record):
            if not self.__node.is_whole:
                raise LookupError("not all fields are known")
            return (display_name(name) for name, _ in self.__node.fields)
        if self.__node.kind is dict:
            return (key for key, _ in self.__entries())
        return map(self.__view, self.__items())

    def __entries(self) -> list[tuple[Any, Any]]:
        """Return the (key, value) pairs of a dictionary, in the form in which a label sees them."""
        return [(self.__view(key), self.__view(value)) for key, value in self.__items()]

    def __items(self) -> tuple[Any, ...]:
        """Return all items of the collection. Raises `LookupError` if the outline lacks some."""
        node = self.__node
        if isinstance(node, Record) or len(node.items) < node.length:
            raise LookupError("not all items are known")
        return node.items

    def __view(self, value: Any) -> Any:
        """Wrap a part of the value for a label, so that the label gets no object of the program."""
        node = outline(value, _MAX_ITEMS)
        if isinstance(node, (Record, Collection)):
            return View(node, self.__format_part)
        if isinstance(node, Word):
            return _Name(node.text)
        if isinstance(node, float):
            return _Float(node, self.__format_part(node))
        return node


class _Float(float):
    """A number that reads in a label as it does elsewhere, unless the label gives a format."""

    _text: str

    def __new__(cls, number: float, text: str) -> Self:
        instance = super().__new__(cls, number)
        instance._text = text
        return instance

    def __repr__(self) -> str:
        return self._text


class _Name(str):
    """A name, such as that of a member of an enumeration, which is never put in quotes."""

    __slots__ = ()

    def __repr__(self) -> str:
        return str(self)
