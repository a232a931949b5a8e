"""Applies the labels that a lecture declares for its classes in `Picture.labels`.

A label never gets the program's objects, only `View`s of them. So it runs no code of the program,
it works on a snapshot as it does on the value, and what it inserts reads as it does anywhere else.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from typing import Any

from msgspec.structs import replace

from emulators.events.outlines import Collection, Record, Word, outline

_Format = Callable[[Any], str]
"""A function that returns the text of a part."""
_MAX_ITEMS = 256
_PLACEHOLDER = re.compile(r"\{(\w+)")


def apply_label(top: Record | Collection, format_part: _Format) -> str:
    """Return the text that a value's label gives it, or an empty string if that does not fit."""
    label = top.label
    if label is None:
        return ""
    view = View(replace(top, label=None), format_part)  # so that the label can show the default
    try:
        text = _fill_template(label, view) if isinstance(label, str) else label(view)
    except Exception:  # students rename fields, and store other things in them
        return ""
    return text.strip() if isinstance(text, str) else ""


def _fill_template(template: str, fields: View) -> str:
    """Fill in a template, and append the fields that it does not name: a student has added them."""
    named = {name.lstrip("_") for name in _PLACEHOLDER.findall(template)}
    others = [f"{name}={fields[name]!r}" for name in fields if name not in named]
    return ", ".join([template.format_map(fields), *others])


def display_name(attribute: object) -> str:
    """Return the name of an attribute without the underscores and the class of a private one."""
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

    def __init__(self, top: Record | Collection, format_part: _Format) -> None:
        self.__top = top  # mangled, so that it hides no field
        self.__format_part = format_part

    def __str__(self) -> str:
        return self.__format_part(self.__top)

    __repr__ = __str__

    def __getattr__(self, name: str) -> Any:
        if isinstance(self.__top, Record):
            for attribute, value in (*self.__top.fields, *self.__top.route):
                if name in (attribute, display_name(attribute)):
                    return self.__view(value)
            if name == "class_name":
                return self.__top.name
        raise AttributeError(name)

    def __bool__(self) -> bool:
        return isinstance(self.__top, Record) or self.__top.length > 0

    def __len__(self) -> int:
        if isinstance(self.__top, Record):
            raise TypeError("an object has no length")
        return self.__top.length

    def __getitem__(self, key: Any) -> Any:
        top = self.__top
        if isinstance(top, Record):
            return self.__getattr__(key)
        if top.kind is dict:
            return dict(self.__entries())[key]
        return self.__view(self.__items()[key])

    def __iter__(self) -> Iterator[Any]:
        if isinstance(self.__top, Record):
            if not self.__top.is_whole:
                raise LookupError("not all fields are known")
            return (display_name(name) for name, _ in self.__top.fields)
        if self.__top.kind is dict:
            return (key for key, _ in self.__entries())
        return map(self.__view, self.__items())

    def __entries(self) -> list[tuple[Any, Any]]:
        return [(self.__view(key), self.__view(value)) for key, value in self.__items()]

    def __items(self) -> tuple[Any, ...]:
        top = self.__top
        if isinstance(top, Record) or len(top.items) < top.length:
            raise LookupError("not all items are known")
        return top.items

    def __view(self, value: Any) -> Any:
        top = outline(value, _MAX_ITEMS)
        if isinstance(top, (Record, Collection)):
            return View(top, self.__format_part)
        if isinstance(top, Word):
            return _Name(top.text)
        if isinstance(top, float):
            return _Float(top, self.__format_part(top))
        return top


class _Float(float):
    """A number that reads in a label as it does elsewhere, unless the label gives a format."""

    _text: str

    def __new__(cls, number: float, text: str) -> _Float:  # noqa: PYI034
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
