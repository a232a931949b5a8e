"""Quick snapshots of devices that hold plain data only: trees of collections and simple objects.

A device is looked at before each of its events, and has seldom changed. So each attribute is kept
with shallow copies of the collections in it, and one comparison tells that all are as they were.
Any other device gets a `ValueSnapshot`, which takes many times as long.
"""

from __future__ import annotations

from collections import Counter, defaultdict, deque
from collections.abc import Iterable
from enum import Enum
from functools import lru_cache
from itertools import repeat
from operator import is_
from typing import Any

from emulators.events.copies import all_immutable, is_deeply_immutable
from emulators.events.model import is_framework_class
from emulators.inspection.attributes import IMMUTABLE_TYPES, UNKNOWN, class_attribute
from emulators.Medium import Medium, Timer
from emulators.properties.snapshots.value_snapshot import (
    ClassTranslator,
    ValueSnapshot,
    copy_medium,
    pure_python_slots,
    snapshot_of,
)

_DEEPEST = 20
_MOST_FAILURES = 12
"""Looks after which a device is not expected to be plain again, as when its outbox is empty."""
_ABSENT = repeat(UNKNOWN)
_TABLES = (defaultdict, Counter)


class _NotPlain(Exception):
    """Raised for a value that is no tree of plain data."""


# In a recipe, a list is a function and its argument, which make a part; all else is shared.


def _items(parts: Iterable[Any]) -> list[Any]:
    return [part[0](part[1]) if type(part) is list else part for part in parts]


def _table(parts: dict[Any, Any]) -> dict[Any, Any]:
    return {key: part[0](part[1]) if type(part) is list else part for key, part in parts.items()}


def _filled(parts: tuple[Any, list[Any]]) -> Any:
    made = parts[0].copy()
    (dict.update if isinstance(made, dict) else deque.extend)(made, parts[1][0](parts[1][1]))
    return made


def _tuple(parts: tuple[Any, Any]) -> Any:
    return tuple.__new__(parts[0], _items(parts[1]))


def _object(parts: tuple[Any, list[Any]]) -> Any:
    made = object.__new__(parts[0])
    made.__dict__.update(parts[1][0](parts[1][1]))
    return made


class _Attribute:
    """The value of an attribute that can change within, and the `recipe` for a copy of it."""

    __slots__ = ("copies", "originals", "recipe", "value")

    def __init__(self, value: Any, before: _Attribute | None) -> None:
        self.value = value
        self.originals: list[Any] = []
        self.copies: list[Any] = []
        is_longer = before is not None and before.is_beginning_of(value)
        self.recipe = [list.copy, self._keep(value)] if is_longer else self._part(value, set(), 0)

    def is_beginning_of(self, value: Any) -> bool:
        """Return whether it is a list of what cannot change, and a value has more of that."""
        if type(value) is not list or type(self.recipe) is not list:
            return False
        function, items = self.recipe
        is_same = function is list.copy and all(map(is_, items, value))
        return is_same and all(map(is_deeply_immutable, value[len(items) :]))

    def _keep(self, collection: Any) -> Any:
        self.originals.append(collection)
        self.copies.append(copied := collection.copy())
        return copied

    def _part(self, value: Any, seen: set[int], depth: int) -> Any:
        kind: Any = type(value)
        if kind in IMMUTABLE_TYPES or isinstance(value, Enum) or is_deeply_immutable(value):
            return value
        if id(value) in seen or depth > _DEEPEST:
            raise _NotPlain
        seen.add(id(value))
        if kind is list or kind is set or kind is deque:
            copied = self._keep(value)
            if all_immutable(map(type, value)) or all(map(is_deeply_immutable, value)):
                return [kind.copy, copied]
            if kind is set:
                raise _NotPlain
            items = [_items, [self._part(item, seen, depth + 1) for item in value]]
            return items if kind is list else [_filled, (deque(maxlen=value.maxlen), items)]
        if kind is dict:
            return self._of_table(value, seen, depth)
        if kind in _TABLES and isinstance(getattr(value, "default_factory", int), type):
            (empty := value.copy()).clear()
            return [_filled, (empty, self._of_table(value, seen, depth))]
        if isinstance(value, tuple) and not kind.__dictoffset__:
            return [_tuple, (kind, [self._part(item, seen, depth + 1) for item in value])]
        return self._of_object(value, seen, depth)

    def _of_object(self, value: Any, seen: set[int], depth: int) -> list[Any]:
        kind: Any = type(value)
        if kind is Timer:  # a copy only says whether it runs
            return [_object, (kind, [dict, {"is_running": self._keep(vars(value))["is_running"]}])]
        is_simple = pure_python_slots(kind) == () and kind.__dictoffset__ and not callable(value)
        if not is_simple or is_framework_class(kind) or kind.__module__ == "logging":
            raise _NotPlain
        return [_object, (kind, self._of_table(vars(value), seen, depth))]

    def _of_table(self, table: dict[Any, Any], seen: set[int], depth: int) -> list[Any]:
        copied = self._keep(table)
        if not all_immutable(map(type, table)) and not all(map(is_deeply_immutable, table)):
            raise _NotPlain
        if all_immutable(map(type, table.values())) or all(
            map(is_deeply_immutable, table.values())
        ):
            return [dict, copied]
        return [_table, {key: self._part(item, seen, depth + 1) for key, item in table.items()}]


class PlainSnapshot:
    """A device as it was at one moment; snapshots of equal devices have the same `key`.

    With `names` it has only these attributes.
    """

    __slots__ = (
        *("_copies", "_device", "_originals", "_values"),
        *("attributes", "key", "medium", "names", "summary"),
    )

    def __init__(
        self, device: Any, before: PlainSnapshot | None, names: tuple[str, ...] = ()
    ) -> None:
        self._device, self.names, own = device, names, vars(device)
        self.medium: Medium = before.medium if before else copy_medium(device._medium)
        self.attributes: dict[str, _Attribute] = {}
        earlier = before.attributes if before else {}
        self._values = [*map(own.get, names, _ABSENT)] if names else own.copy()
        recipes = {name: own[name] for name in names if name in own} if names else own.copy()
        originals, copies = [], []
        for name, value in recipes.items():
            if type(value) not in IMMUTABLE_TYPES:
                known = earlier.get(name)
                if not known or known.value is not value or known.originals != known.copies:
                    known = _Attribute(value, known)
                self.attributes[name] = known
                recipes[name] = known.recipe
                originals += known.originals
                copies += known.copies
        self._originals, self._copies = originals, copies
        self.summary: tuple[object, Any] | None = None
        self.key = recipes, device._finished, device._id, device._number_of_devices

    def is_up_to_date(self, device: Any) -> bool:
        """Return whether it is of a device, which is still as it was."""
        if device is not self._device or device._finished is not self.key[1]:
            return False
        own, names = device.__dict__, self.names
        try:
            values = [*map(own.get, names, _ABSENT)] if names else own
            return values == self._values and self._originals == self._copies
        except Exception:  # the `__eq__` of a student's class
            return False

    def copy(self, translate: ClassTranslator | None = None) -> Any:
        """Return a new copy of the device."""
        recipes, finished, index, number_of_devices = self.key
        made, own = object.__new__(type(self._device)), recipes.copy()
        for name in self.attributes:
            if type(recipe := own[name]) is list:
                own[name] = recipe[0](recipe[1])
        _set(made, "__dict__", own)
        _set(made, "_medium", self.medium)
        _set(made, "_finished", finished)
        _set(made, "_id", index)
        _set(made, "_number_of_devices", number_of_devices)
        return made if translate is None else ValueSnapshot(made).copy(translate)


_set = object.__setattr__
_SLOTS = ("_medium", "_finished", "_id", "_number_of_devices")


class SnapshotCache:
    """Takes the snapshots of one run, for all its properties. With `names` they need only those
    attributes, so that it does not matter how often the others change, or what they hold.
    """

    def __init__(self, names: tuple[str, ...] = ()) -> None:
        self.names = names
        self._last: dict[int, tuple[object, PlainSnapshot]] = {}
        self._failures: dict[type, int] = defaultdict(int)
        """By class: how often its devices have not been plain, since one last was."""

    def snapshot(self, index: int, device: Any) -> ValueSnapshot | PlainSnapshot:
        """Return a device as it is now. Raises `CannotTell` where that is not possible."""
        kind: Any = type(device)
        if self._failures[kind] < _MOST_FAILURES:
            known, last = self._last.get(index) or (None, None)
            if last is not None and last.is_up_to_date(device):
                return last
            try:
                if last is None or known is not device:
                    last = self._first(device)
                else:
                    last = PlainSnapshot(device, last, last.names)
                self._last[index], self._failures[kind] = (device, last), 0
                return last
            except Exception:  # it is not plain, or the `__eq__` of a student's class fails
                self._failures[kind] += 1
        return snapshot_of(device)

    def _first(self, device: Any) -> PlainSnapshot:
        kind: Any = type(device)
        if {*(pure_python_slots(kind) or ())} != {*_SLOTS}:
            raise _NotPlain
        return PlainSnapshot(device, None, self.names if _are_stored(kind, self.names) else ())


@lru_cache(maxsize=16)
def _are_stored(kind: type, names: tuple[str, ...]) -> bool:
    """Return whether no code of a class computes one of some attributes, perhaps from others."""
    if any(vars(base).keys() & {"__getattr__", "__getattribute__"} for base in kind.__mro__[:-1]):
        return False
    return not any(hasattr(type(class_attribute(kind, name)), "__get__") for name in names)
