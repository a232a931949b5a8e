"""State of a device as a tree: its attributes, and the local variables of its running functions.

A part that is as it was at the look before is the same `Node` again, so little is written anew.
"""

from __future__ import annotations

import contextlib
import queue
import re
from collections import deque
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from enum import Enum
from functools import partial
from itertools import chain, islice
from operator import is_, itemgetter
from types import (
    BuiltinFunctionType,
    FrameType,
    FunctionType,
    MethodType,
    ModuleType,
    SimpleNamespace,
)
from typing import Any

from msgspec import Struct

from emulators.base.device_names import Names, with_names
from emulators.base.phrases import replace_unprintable
from emulators.Device import Device
from emulators.events.labels import display_name
from emulators.events.outlines import order_key
from emulators.events.snapshots import snapshot
from emulators.events.value_text import format_value
from emulators.inspection.attributes import ENGINE_AUTHOR, LABEL_BY_CLASS, LIBRARY_AUTHOR, author_of
from emulators.inspection.frames import local_variables
from emulators.inspection.own_attributes import OwnAttributes
from emulators.MessageStub import MessageStub
from emulators.visualization.description import StateLine

VALUE, LIST, TUPLE, SET, DICT = "value", "list", "tuple", "set", "dict"
OBJECT, RECORD, MESSAGE, FUNCTION, HIDDEN = "object", "record", "message", "function", "hidden"
"""Forms of nodes. A record is a named tuple."""
Stacks = Mapping[int, Sequence[FrameType]]
"""By the number of each task of a device: the frames of its program, the innermost first."""

_ONE_LINE = 32
"""Letters up to which a value with parts stands in one line; twice as many for a message."""
SUMMARY_LENGTH = 48
"""The limit for the text of a value with parts. Its lines show the rest."""
_LONGEST = 300
_MOST_SHOWN = 30
_MOST_LINES = 100
"""Lines of the entries of one collection."""
_MOST_READ = 256
_MOST_NESTED = 64
"""Entries of a collection that are read if they have parts themselves."""
_ROOM = 2048
"""Values that are read below an attribute or a variable; its parts share them."""
_DEEPEST = 6
_MOST_FRAMES = _MOST_THREADS = 8
_PLAIN = frozenset({int, float, str, bytes, bool, type(None)})
_COLLECTIONS = frozenset({LIST, TUPLE, SET, DICT})
_TOOLS = (Device, type, ModuleType, FunctionType, MethodType, BuiltinFunctionType, partial)
_NOTHING: Any = object()
_ROUTE = re.compile(r", from device \d+ to device \d+$")


class Node(Struct, eq=False):
    """A value in a state, with its `text` in one line and its `parts` by their names.

    `lines` are its own, and those of the parts that are `shown`. `size` counts all its entries, of
    which only the last ones may be parts. A `constant` is the value itself, if that cannot change;
    `sources` are the names and values of the parts, if none of these can.
    """

    form: str
    text: str
    lines: tuple[StateLine, ...]
    parts: Mapping[Any, Node] = {}
    shown: Sequence[Any] = ()
    kind: type | None = None
    size: int = 0
    room: int = 0
    constant: Any = _NOTHING
    sources: tuple[Any, ...] | None = None


UNSEEN = Node(VALUE, "", ())
_LEFT_OUT = Node(HIDDEN, "", ())


def unreadable(reason: str) -> Node:
    """Return what stands for a state that cannot be read."""
    return Node(
        VALUE, "", (StateLine(0, "state", replace_unprintable(f"cannot be shown: {reason}")),)
    )


def with_locals_of(state: Node, earlier: Node) -> Node:
    """Return a state with the local variables that the device had a moment before."""
    if state is earlier or VALUE in (state.form, earlier.form):
        return state
    parts = {key: part for key, part in state.parts.items() if part.form != FUNCTION}
    parts |= {key: part for key, part in earlier.parts.items() if part.form == FUNCTION}
    return Node(OBJECT, "", _lines(parts.values()), parts, [*parts])


class States:
    """Reads the states of the devices of a run, without the attributes that are `left_out`."""

    def __init__(self) -> None:
        self.hidden_attributes: Collection[str] = ()
        self._forms: dict[type, str] = {}
        self._attributes: dict[type, OwnAttributes] = {}
        self._last: dict[int, Node] = {}
        self._above: list[int] = []
        self._named: dict[int, str] = {}

    def of(self, device: object, stacks: Stacks) -> Node:
        """Return the state of a device."""
        old, attributes = self._last.get(id(device), UNSEEN), self._own(device)
        if self.hidden_attributes:
            attributes = {
                name: attributes[name] for name in attributes if name not in self.hidden_attributes
            }
        self._above = []
        self._named = {id(value): name for name, value in reversed(attributes.items())}
        parts = self._parts(attributes, attributes.values(), 0, _ROOM, old)
        for task, frames in islice(filter(itemgetter(1), stacks.items()), _MOST_THREADS):
            for number, function, variables in _calls(frames):
                key = task, number, function
                parts[key] = self._function(function, variables, old.parts.get(key, UNSEEN))
        if not _are_same(parts, old.parts) or old is UNSEEN:
            old = self._last[id(device)] = Node(OBJECT, "", _lines(parts.values()), parts, [*parts])
        return old

    def _function(self, function: str, variables: dict[str, Any], old: Node) -> Node:
        """Return a running function; without its ``self``, if that is shown as an attribute."""
        if id(variables.get("self")) in self._named:
            variables.pop("self", None)
        parts = self._parts(variables, variables.values(), 1, _ROOM, old)
        if _are_same(parts, old.parts):
            return old
        lines = _lines(parts.values())
        head = (StateLine(0, f"{function}()", "", True),) if lines else ()
        return Node(FUNCTION, "", head + lines, parts, [*parts])

    def _parts(
        self, names: Iterable[str], values: Iterable[Any], depth: int, room: int, old: Node
    ) -> dict[Any, Node]:
        """Return the nodes of some values by their names; `old` had the former ones as parts."""
        known, node = old.parts.get, self._node
        return {
            name: part
            if (part := known(name, UNSEEN)).constant is value and part.room in (0, room)
            else node(name, value, depth, room, part)
            for name, value in zip(names, values, strict=True)
        }

    def _node(self, name: Any, value: Any, depth: int, room: int, old: Node = UNSEEN) -> Node:
        """Return the node of a value; the `old` one of its place if nothing is different.

        What is an attribute of the device is shown there. Elsewhere it is only named, or left out
        if it has the same name.
        """
        kind = type(value)
        if kind in _PLAIN:
            return _leaf(name, format_value(value, _LONGEST), depth, value)
        form = self._form(kind)
        if form == HIDDEN:
            return _LEFT_OUT
        if form == VALUE:
            constant = value if issubclass(kind, Enum) else _NOTHING
            return _leaf(name, format_value(value, _LONGEST), depth, constant)
        if depth and form in (LIST, SET, DICT, OBJECT) and id(value) in self._named:
            attribute = _label(self._named[id(value)])
            if attribute == _label(name):  # such as the network that each role of a device keeps
                return _LEFT_OUT
            text = f"the same as {attribute}"
            return old if old.text == text else _leaf(name, text, depth)
        if not room or depth >= _DEEPEST or id(value) in self._above:
            return _leaf(name, format_value(snapshot(value, depth=0), SUMMARY_LENGTH), depth)
        old = old if old.kind is kind and old.room == room else UNSEEN
        return self._with_parts(name, value, depth, room, old)

    def _with_parts(self, name: Any, value: Any, depth: int, room: int, old: Node) -> Node:
        kind = type(value)
        form = self._forms[kind]
        size, keys, values = self._entries(form, value, min(room, _MOST_READ))
        sources = (*values,) if form in (LIST, TUPLE) else (*keys, *values)
        known = old.sources
        if known is not None and size == old.size and all(map(is_, known, sources)):
            return old
        nested = len(values) - sum(map(_PLAIN.__contains__, map(type, values)))
        if nested > _MOST_NESTED and form in _COLLECTIONS:
            keys, values, nested = keys[-_MOST_NESTED:], values[-_MOST_NESTED:], _MOST_NESTED
        self._above.append(id(value))
        share = room >> max(nested - 1, 0).bit_length()
        if form == SET:
            members = [self._node("", entry, depth + 1, share) for entry in _in_order(values)]
            parts = dict(zip(_distinct([member.text for member in members]), members, strict=True))
        else:
            parts = self._parts(self._names(form, keys), values, depth + 1, share, old)
        self._above.pop()
        if old is not UNSEEN and size == old.size and _are_same(parts, old.parts):
            return old
        text = format_value(value, 2 * _ONE_LINE if form == MESSAGE else SUMMARY_LENGTH)
        node = Node(form, text, (), parts, (), kind, size, room)
        _unfold(node, name, depth)
        if all(part.constant is not _NOTHING for part in parts.values()):
            node.sources = sources
            node.constant = value if isinstance(value, (tuple, frozenset)) else _NOTHING
        return node

    def _entries(self, form: str, value: Any, most: int) -> tuple[int, Sequence[Any], list[Any]]:
        """Return how many parts a value has, and the keys and values of those that are read."""
        if form == RECORD:
            return len(value), value._fields, [*value]
        if form not in _COLLECTIONS:
            own = self._own(value)
            if form == MESSAGE:
                route = {"source": "_source", "destination": "_destination"}
                own = {name: vars(value).get(field) for name, field in route.items()} | own
            return len(own), [*islice(own, _MOST_READ)], [*islice(own.values(), _MOST_READ)]
        if form == LIST and not isinstance(value, (list, deque)):
            value = value.queue
        size = len(value)
        if form == SET:  # of a larger one, no choice would be the same in every run
            return size, (), [*value] if size <= most else []
        last: Callable[[Any], list[Any]] = list
        if size > most:
            last = lambda entries: [*islice(reversed(entries), most)][::-1]  # noqa: E731
        if form == DICT:
            return size, last(value.keys()), last(value.values())
        return size, range(max(0, size - most), size), last(value)

    def _names(self, form: str, keys: Sequence[Any]) -> Iterable[str]:
        """Return what the parts of a value are called. An entry has its key in brackets."""
        if form not in _COLLECTIONS:
            return keys
        if isinstance(keys, range):
            return map("[{}]".format, keys)
        return _distinct([f"[{format_value(key, _LONGEST)}]" for key in keys])

    def _own(self, holder: object) -> dict[str, Any]:
        kind = type(holder)
        if kind not in self._attributes:
            self._attributes[kind] = OwnAttributes(kind)
        return self._attributes[kind].of(holder)

    def _form(self, kind: type) -> str:
        if kind not in self._forms:
            self._forms[kind] = _form_of(kind)
        return self._forms[kind]


def _form_of(kind: type) -> str:
    """Return how the values of a class are shown. Locks, threads and the like are not."""
    if issubclass(kind, (Enum, BaseException, int, float, str, bytes)):
        return VALUE
    if issubclass(kind, tuple):
        return RECORD if hasattr(kind, "_fields") else TUPLE
    forms = {LIST: (list, deque), SET: (set, frozenset), DICT: dict, MESSAGE: MessageStub}
    for form, kinds in (*forms.items(), (HIDDEN, _TOOLS)):
        if issubclass(kind, kinds):  # type: ignore[arg-type]
            return form
    if any((base.__module__, base.__name__) == _QUEUE for base in kind.__mro__):
        return LIST
    author = author_of(kind)
    if author not in (ENGINE_AUTHOR, LIBRARY_AUTHOR) or kind is SimpleNamespace:
        return OBJECT
    is_mute = author == ENGINE_AUTHOR and all(
        "__repr__" not in vars(base) or author_of(base) == ENGINE_AUTHOR
        for base in kind.__mro__[:-1]
    )
    return HIDDEN if is_mute or kind.__module__ in ("threading", "_thread") else VALUE


_QUEUE = queue.Queue.__module__, queue.Queue.__name__
"""A program has a copy of this class, which waits in virtual time."""


def _calls(frames: Sequence[FrameType]) -> list[tuple[int, str, dict[str, Any]]]:
    """Return the outermost function and the innermost ones, each with its depth and variables.

    Those of a comprehension belong to its function.
    """
    calls: list[tuple[int, str, dict[str, Any]]] = []
    for frame in reversed(frames):
        name, variables = frame.f_code.co_name, local_variables(frame)
        if variables.pop(".0", None) is not None and calls and name.startswith("<"):
            calls[-1][2].update(variables)
        else:
            calls.append((len(calls), name, variables))
    del calls[1 : 1 - _MOST_FRAMES]
    return calls


def _are_same(parts: Mapping[Any, Node], old: Mapping[Any, Node]) -> bool:
    return len(parts) == len(old) and all(map(is_, parts.values(), old.values()))


def _lines(parts: Iterable[Node]) -> tuple[StateLine, ...]:
    return tuple(chain.from_iterable([part.lines for part in parts]))


# -- texts


def _label(name: Any) -> str:
    """Return a name as it is shown: without the underscores and the class of a private one."""
    return replace_unprintable(display_name(name))


def _leaf(name: Any, text: str, depth: int, constant: Any = _NOTHING) -> Node:
    return Node(VALUE, text, (StateLine(depth, _label(name), text),), constant=constant)


def _distinct(names: list[str]) -> list[str]:
    """Return names of which those that occur again are numbered."""
    if len(set(names)) == len(names):
        return names
    counts: dict[str, int] = {}
    for place, name in enumerate(names):
        count = counts[name] = counts.get(name, 0) + 1
        names[place] = name if count == 1 else f"{name} ({count})"
    return names


def _in_order(members: list[Any]) -> list[Any]:
    """Return the members of a set in an order that is the same in every run."""
    if _PLAIN.issuperset(map(type, members)):
        with contextlib.suppress(TypeError):
            return sorted(members)
    return sorted(members, key=order_key)


def _header(node: Node) -> str:
    """Return what stands above the parts of a value."""
    if node.form in _COLLECTIONS:
        return f"{node.size:,} {'entry' if node.size == 1 else 'entries'}"
    if node.kind is not None and node.kind in LABEL_BY_CLASS:
        return node.text
    return getattr(node.kind, "__name__", "")


def _fits_one_line(node: Node) -> bool:
    """Return whether the text of a value is short, and says as much as its parts would."""
    if "…" in node.text or node.size > len(node.parts):
        return False
    if node.form == MESSAGE:
        return True
    has_messages = any(part.form == MESSAGE for part in node.parts.values())
    return len(node.text) <= _ONE_LINE and not has_messages  # their texts have no route


def _route(node: Node) -> str:
    """Return what follows a message that stands in one line: its sender and its destination."""
    if node.form != MESSAGE:
        return ""
    source = node.parts["source"].text
    destination = node.parts["destination"].text
    return f", from device {source} to device {destination}"


def name_devices_in_route(text: str, names: Names) -> str:
    """Return the text of a line in which the ends of a message have the names of their devices."""
    if not names:
        return text
    return _ROUTE.sub(lambda route: with_names(route[0], names), text)


def _unfold(node: Node, name: Any, depth: int) -> None:
    """Give a value with parts its lines. An object with a name of its own always shows them."""
    label, parts = _label(name), node.parts
    is_named = node.form == OBJECT and label[:1] not in ("[", "")
    shown = [key for key, part in parts.items() if part.lines]
    if not shown or (not is_named and _fits_one_line(node)):
        node.lines = (StateLine(depth, label, node.text + _route(node)),)
        return
    header = _header(node)
    if node.form in _COLLECTIONS:
        del shown[:-_MOST_SHOWN]
        count = sum(len(parts[key].lines) for key in shown)
        while count > _MOST_LINES and shown[1:]:
            count -= len(parts[shown.pop(0)].lines)
        if len(shown) < node.size:
            header += f", the last {len(shown)}:"
    node.shown = shown
    node.lines = (StateLine(depth, label, header), *_lines(parts[key] for key in shown))
