"""Fast snapshots of devices that hold only plain data: trees of collections and simple objects.

A device is inspected before each of its events, and has seldom changed. So a snapshot keeps every
collection in the device together with a shallow copy of it, and a single comparison of the two
lists shows that nothing has changed. Any other device gets a `ValueSnapshot`, which is many times
slower. This whole module is a hot path.

A snapshot stores each value as a *recipe*, from which it builds new copies. A recipe is either

- a list ``[function, argument]``, and ``function(argument)`` builds the copy, or
- an immutable value, which all copies share. Such a value is never a list.

Equal values have equal recipes, so the recipes also serve to compare snapshots.
"""

from __future__ import annotations

from collections import Counter, defaultdict, deque
from collections.abc import Iterable
from enum import Enum
from functools import lru_cache
from itertools import repeat
from operator import is_
from typing import Any

from emulators.engine.events.copies import all_immutable, is_deeply_immutable
from emulators.engine.events.model import is_framework_class
from emulators.engine.inspection.attributes import IMMUTABLE_TYPES, UNKNOWN, class_attribute
from emulators.execution.properties.snapshots.value_snapshot import (
    ClassTranslator,
    ValueSnapshot,
    copy_medium,
    pure_python_slots,
    snapshot_of,
)
from emulators.Medium import Medium, Timer

_MAX_DEPTH = 20
_MAX_FAILURES = 12
"""After this many failures in a row, a class is no longer tried. A device may become plain again
before that, for example when its outbox is empty."""
_MISSING = repeat(UNKNOWN)
"""An endless supply of defaults for `dict.get`, which stand for missing attributes."""
_DEVICE_SLOTS = frozenset({"_medium", "_finished", "_id", "_number_of_devices"})
_set_attribute = object.__setattr__  # It bypasses a `__setattr__` in the student's class.


_BuildRecipe = list[Any]
"""The recipe for a mutable value: ``[build, argument]``, where ``build(argument)`` returns a copy.

It is a list rather than a tuple or an object, because no immutable value is a list. The fast test
``type(recipe) is list`` therefore tells the two kinds of recipes apart.
"""


class _NotPlain(Exception):
    """Raised for a value that is not a tree of plain data."""


def _build_list(recipes: Iterable[Any]) -> list[Any]:
    """Build a list from the recipes of its items.

    A recipe is either an immutable value, which is used as it is, or a list ``[build, argument]``,
    where ``build(argument)`` returns a new copy of a mutable value.
    """
    items = list(recipes)
    for index, recipe in enumerate(items):
        if type(recipe) is list:
            build, argument = recipe
            items[index] = build(argument)
    return items


def _build_dict(recipes: dict[Any, Any]) -> dict[Any, Any]:
    """Build a dictionary from its keys and the recipes of its values.

    A recipe is either an immutable value, which is used as it is, or a list ``[build, argument]``,
    where ``build(argument)`` returns a new copy of a mutable value.
    """
    dictionary = recipes.copy()
    for key, recipe in recipes.items():
        if type(recipe) is list:
            build, argument = recipe
            dictionary[key] = build(argument)
    return dictionary


def _build_from_template(parts: tuple[Any, _BuildRecipe]) -> Any:
    """Build a deque or a subclass of `dict` from an empty one and the recipe of its contents."""
    template, (build_contents, argument) = parts
    collection = template.copy()
    if isinstance(collection, dict):
        dict.update(collection, build_contents(argument))  # `Counter.update` would add them up.
    else:
        collection.extend(build_contents(argument))
    return collection


def _build_tuple(parts: tuple[Any, Any]) -> Any:
    """Build a tuple or a named tuple from its class and the recipes of its items."""
    cls, recipes = parts
    return tuple.__new__(cls, _build_list(recipes))


def _build_object(parts: tuple[Any, _BuildRecipe]) -> Any:
    """Build an object from its class and the recipe of its `__dict__`, without calling its code."""
    cls, (build_attributes, argument) = parts
    instance = object.__new__(cls)
    instance.__dict__.update(build_attributes(argument))
    return instance


class _AttributeSnapshot:
    """The snapshot of one attribute that may be mutable. Raises `_NotPlain` if it is not plain.

    - `value` is the attribute's live value.
    - `recipe` builds copies of the value as it was.
    - `originals` are the live collections within the value, and `copies` are their shallow copies.
      The value is unchanged as long as the two lists are equal.

    `previous` is the earlier snapshot of the same attribute, if there is one.
    """

    __slots__ = ("copies", "originals", "recipe", "value")

    def __init__(self, value: Any, previous: _AttributeSnapshot | None) -> None:
        self.value = value
        self.originals: list[Any] = []
        self.copies: list[Any] = []
        self.recipe: Any
        if previous is not None and previous.is_extended_by(value):
            # All items are immutable, so a copy is built by calling `list.copy` on them.
            self.recipe = [list.copy, self._track(value)]
        else:
            self.recipe = self._make_recipe(value, seen=set(), depth=0)

    def is_extended_by(self, value: Any) -> bool:
        """Return whether `value` differs from the list in this snapshot at most at its end.

        Items may have been appended or removed there, but all items must be immutable. This
        shortcut keeps a growing log from being examined in depth again after each entry.
        """
        if type(value) is not list or type(self.recipe) is not list:
            return False
        # The recipe for a list of immutable items is `[list.copy, items]`.
        function, old_items = self.recipe
        if function is not list.copy:
            return False
        has_same_start = all(map(is_, old_items, value, strict=False))
        if not has_same_start:
            return False
        return all(map(is_deeply_immutable, value[len(old_items) :]))

    def _track(self, collection: Any) -> Any:
        """Watch a live collection for changes, and return the shallow copy to compare it with."""
        copied = collection.copy()
        self.originals.append(collection)
        self.copies.append(copied)
        return copied

    def _make_recipe(self, value: Any, seen: set[int], depth: int) -> Any:
        """Return the recipe for a value, and track the collections in it. Raises `_NotPlain`.

        A recipe is the value itself if that is immutable, and otherwise a list
        ``[function, argument]``, where ``function(argument)`` builds a copy.

        `seen` has the ids of the mutable objects so far. One that occurs twice is not plain,
        because its copies would no longer be the same object.
        """
        cls: Any = type(value)
        if cls in IMMUTABLE_TYPES or isinstance(value, Enum) or is_deeply_immutable(value):
            return value
        if id(value) in seen or depth > _MAX_DEPTH:
            raise _NotPlain
        seen.add(id(value))
        if cls is list or cls is set or cls is deque:
            copied = self._track(value)
            has_scalar_items = all_immutable(map(type, value))  # the fast test, usually enough
            if has_scalar_items or all(map(is_deeply_immutable, value)):
                return [cls.copy, copied]
            if cls is set:
                raise _NotPlain
            recipe = [_build_list, [self._make_recipe(item, seen, depth + 1) for item in value]]
            if cls is list:
                return recipe
            return [_build_from_template, (deque(maxlen=value.maxlen), recipe)]
        if cls is dict:
            return self._make_dict_recipe(value, seen, depth)
        # Copies share the default factory, so it must be a class: a closure could reach the device.
        if cls is Counter or (cls is defaultdict and isinstance(value.default_factory, type)):
            template = value.copy()
            template.clear()
            return [_build_from_template, (template, self._make_dict_recipe(value, seen, depth))]
        if isinstance(value, tuple) and not cls.__dictoffset__:  # a tuple without a `__dict__`
            recipes = [self._make_recipe(item, seen, depth + 1) for item in value]
            return [_build_tuple, (cls, recipes)]
        return self._make_object_recipe(value, seen, depth)

    def _make_object_recipe(self, value: Any, seen: set[int], depth: int) -> _BuildRecipe:
        """Return the recipe for an object that has all its state in `__dict__`.

        The recipe is a list ``[build, argument]``, where ``build(argument)`` returns a copy of the
        object. Raises `_NotPlain` for any other object.
        """
        cls: Any = type(value)
        if cls is Timer:  # A copy of a timer only says whether it is running.
            attributes = self._track(vars(value))
            attributes_recipe = [dict, {"is_running": attributes["is_running"]}]
            return [_build_object, (cls, attributes_recipe)]
        has_only_dict = pure_python_slots(cls) == () and cls.__dictoffset__ != 0
        if not has_only_dict or callable(value):
            raise _NotPlain
        # These need the special treatment that only a `ValueSnapshot` gives them.
        if is_framework_class(cls) or cls.__module__ == "logging":
            raise _NotPlain
        return [_build_object, (cls, self._make_dict_recipe(vars(value), seen, depth))]

    def _make_dict_recipe(self, table: dict[Any, Any], seen: set[int], depth: int) -> _BuildRecipe:
        """Return the recipe for a dictionary, and track the dictionary for changes.

        The recipe is a list ``[build, argument]``, where ``build(argument)`` returns a copy of the
        dictionary. Copies share the keys, so this raises `_NotPlain` if a key is mutable.
        """
        shallow_copy = self._track(table)
        # Hot path: keys and values are usually scalars, which their types show. Only otherwise is
        # the slower `is_deeply_immutable` needed, which also accepts tuples.
        has_scalar_keys = all_immutable(map(type, table))
        if not has_scalar_keys and not all(map(is_deeply_immutable, table)):
            raise _NotPlain
        values = table.values()
        has_scalar_values = all_immutable(map(type, values))
        if has_scalar_values or all(map(is_deeply_immutable, values)):
            return [dict, shallow_copy]  # `dict(shallow_copy)` is a complete copy.
        recipes = {key: self._make_recipe(item, seen, depth + 1) for key, item in table.items()}
        return [_build_dict, recipes]


class PlainSnapshot:
    """A device as it was at one time. Snapshots of equal devices have equal `key` attributes.

    `before` is the previous snapshot of the same device, whose unchanged parts are reused. If
    `names` is not empty, the snapshot has only those attributes. Raises `_NotPlain`.
    """

    __slots__ = (
        "_copies",
        "_finished",
        "_originals",
        "_values",
        "attributes",
        "device",
        "key",
        "medium",
        "names",
        "summary",
    )

    def __init__(
        self, device: Any, before: PlainSnapshot | None, names: tuple[str, ...] = ()
    ) -> None:
        self.device = device
        self.names = names
        variables = vars(device)
        self.medium: Medium = before.medium if before else copy_medium(device._medium)
        self.summary: tuple[object, Any] | None = None
        """The last function and result of `DeviceCopies.summary`."""
        self._finished = device._finished
        self._values: list[Any] | dict[str, Any]
        if names:  # Only these attributes matter. Without names, all of them do.
            self._values = list(map(variables.get, names, _MISSING, strict=False))
            recipes = {name: variables[name] for name in names if name in variables}
        else:
            self._values = variables.copy()
            recipes = variables.copy()

        # An immutable value is its own recipe. Every other value is replaced with its recipe.
        self.attributes: dict[str, _AttributeSnapshot] = {}
        previous_attributes = before.attributes if before else {}
        # All live collections in the device, and their shallow copies, for `is_up_to_date`.
        originals = []
        copies = []
        for name, value in recipes.items():
            if type(value) not in IMMUTABLE_TYPES:
                attribute = previous_attributes.get(name)
                # Reuse it only if this is the same object, and no collection in it has changed.
                if (
                    attribute is None
                    or attribute.value is not value
                    or attribute.originals != attribute.copies
                ):
                    attribute = _AttributeSnapshot(value, attribute)
                self.attributes[name] = attribute
                recipes[name] = attribute.recipe
                originals += attribute.originals
                copies += attribute.copies
        self._originals = originals
        self._copies = copies
        self.key = (recipes, device._finished, device._id, device._number_of_devices)

    def is_up_to_date(self, device: Any) -> bool:
        """Return whether this is a snapshot of `device`, and the device has not changed since."""
        if device is not self.device or device._finished is not self._finished:
            return False
        variables = device.__dict__
        names = self.names
        try:
            values = list(map(variables.get, names, _MISSING, strict=False)) if names else variables
            # The second test finds changes within collections, by comparing them with copies.
            return values == self._values and self._originals == self._copies
        except Exception:  # The `__eq__` of a student's class may raise anything.
            return False

    def copy(self, translate: ClassTranslator | None = None) -> Any:
        """Return a new copy of the device as it was. `translate` replaces the classes in it."""
        recipes, finished, index, number_of_devices = self.key
        variables = recipes.copy()
        for name in self.attributes:
            recipe = variables[name]
            if type(recipe) is list:  # Any other recipe is an immutable value, and stays.
                build, argument = recipe
                variables[name] = build(argument)
        device = object.__new__(type(self.device))
        _set_attribute(device, "__dict__", variables)
        _set_attribute(device, "_medium", self.medium)
        _set_attribute(device, "_finished", finished)
        _set_attribute(device, "_id", index)
        _set_attribute(device, "_number_of_devices", number_of_devices)
        if translate is None:
            return device
        return ValueSnapshot(device).copy(translate)


class SnapshotCache:
    """Takes the device snapshots of one run for all its properties, and reuses unchanged ones.

    If `names` is not empty, the properties need only those attributes. It then does not matter how
    often the other attributes change, or what they hold.
    """

    def __init__(self, names: tuple[str, ...] = ()) -> None:
        self.names = names
        """The attributes that the properties need, or an empty tuple for all of them."""
        self._latest: dict[int, PlainSnapshot] = {}
        self._failures: dict[type, int] = defaultdict(int)
        """For each class, how many attempts in a row have found a device that was not plain."""

    def snapshot(self, index: int, device: Any) -> ValueSnapshot | PlainSnapshot:
        """Return a current snapshot of the device with this index.

        That is a fast `PlainSnapshot` if the device holds only plain data, and otherwise a
        `ValueSnapshot`. After too many failures in a row, a class gets only the latter. Raises
        `CannotTell` if the device cannot be copied at all.
        """
        cls = type(device)
        if self._failures[cls] < _MAX_FAILURES:
            latest = self._latest.get(index)
            if latest is not None and latest.is_up_to_date(device):
                return latest
            try:
                if latest is None or latest.device is not device:  # A restart makes a new device.
                    latest = self._take_first_snapshot(device)
                else:
                    latest = PlainSnapshot(device, latest, latest.names)
            except Exception:  # It is not plain, or the `__eq__` of a student's class has failed.
                self._failures[cls] += 1
            else:
                self._latest[index] = latest
                self._failures[cls] = 0
                return latest
        return snapshot_of(device)

    def _take_first_snapshot(self, device: Any) -> PlainSnapshot:
        """Check that a device's class allows a plain snapshot, and take one. Raises `_NotPlain`."""
        cls: Any = type(device)
        slots = pure_python_slots(cls)
        if slots is None or set(slots) != _DEVICE_SLOTS:  # A copy would lack the additional state.
            raise _NotPlain
        # Without names, the snapshot has all attributes.
        names = self.names if _are_stored_attributes(cls, self.names) else ()
        return PlainSnapshot(device, before=None, names=names)


@lru_cache(maxsize=16)
def _are_stored_attributes(cls: type, names: tuple[str, ...]) -> bool:
    """Return whether a class simply stores these attributes, rather than computing any of them.

    A computed attribute may depend on any other, so a snapshot could then leave none out.
    """
    for base in cls.__mro__[:-1]:  # all but `object`
        if "__getattr__" in vars(base) or "__getattribute__" in vars(base):
            return False
    # A class attribute with `__get__` is a descriptor, such as a `property` or a method.
    return not any(hasattr(type(class_attribute(cls, name)), "__get__") for name in names)
