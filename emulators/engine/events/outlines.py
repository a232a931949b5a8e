"""Reads the outermost level of any value, without running code of the program.

The *outline* of a value is a scalar, a `Word`, a `Collection` or a `Record`. The parts of the last
two are still the program's own objects, so a reader descends only as far as it needs to: a snapshot
to a fixed depth, and the formatter until its line is full.

Values are tested with `issubclass(type(value), ...)` and read with the methods of built-in types,
because `isinstance`, `len` and `for` would call whatever the program has overridden.
"""

from __future__ import annotations

from collections import OrderedDict, deque
from collections.abc import Callable, Iterable, Mapping
from enum import Enum
from functools import lru_cache, partial
from itertools import chain, islice
from types import BuiltinFunctionType, FunctionType, MethodType, ModuleType, SimpleNamespace
from typing import Any

import msgspec

from emulators.Device import Device
from emulators.engine.events.copies import all_immutable
from emulators.engine.events.library_text import library_repr
from emulators.engine.inspection.attributes import (
    ENGINE_AUTHOR,
    IMMUTABLE_TYPES,
    LABEL_BY_CLASS,
    LIBRARY_AUTHOR,
    Label,
    ValueWrapper,
    author_of,
    class_attribute,
    is_written_in_python,
    variables_of,
)
from emulators.engine.inspection.call_spelling import CallableFlag
from emulators.engine.inspection.own_attributes import OwnAttributes
from emulators.Medium import Medium, Timer
from emulators.MessageStub import MessageStub

_Reader = Callable[[Any, int], Any]
"""A function of a value and a width, which returns an outline with at most that many parts."""

_COLLECTIONS = (dict, list, set, deque, tuple, frozenset)
_DICT_VIEWS: tuple[type, ...] = (type({}.keys()), type({}.values()), type({}.items()))
_NOT_DATA = (
    *(Device, Medium, type, ModuleType),
    *(FunctionType, BuiltinFunctionType, MethodType, partial),
)
# By name, because a program has its own copy of `Queue`, which waits in virtual time.
_CONTENT_ATTRIBUTES = {
    ("queue", "Queue"): "queue",
    ("collections", "UserList"): "data",
    ("collections", "UserDict"): "data",
    ("collections", "UserString"): "data",
}
"""The classes of the standard library that only wrap a value, and where they store it."""
_get_class_name = vars(type)["__name__"].__get__
_ROUTE_FIELDS = frozenset({"_source", "_destination", "source", "destination"})

# To find the first members of a set, all of them have to be sorted. These say how many times larger
# than the width a set may be for that.
_MAX_EXCESS_OF_SCALARS = 16
_MAX_EXCESS_OF_OBJECTS = 4

_SORT_KEY_WIDTH = 8
"""How many parts on each level of a value its sort key covers."""


class Word(msgspec.Struct, frozen=True):
    """A value without parts that is shown as `text`, such as a member of an enumeration."""

    text: str
    is_whole: bool = True
    """Whether equal words stand for equal values."""


class Name(Word, frozen=True):
    """Something that is not data, such as a function or a device, and is shown by its name."""

    is_whole: bool = False
    is_participant: bool = False
    """Whether it is a device or a medium. The text of an object omits such attributes."""


class Collection(msgspec.Struct, frozen=True):
    """The first `items` of a collection, in a dictionary as pairs, and how many it has in all."""

    kind: type
    items: tuple[Any, ...]
    length: int
    label: Label | None = None


class Record(msgspec.Struct, frozen=True):
    """An object: the name of its class, and its first attributes as pairs of name and value."""

    name: str
    fields: tuple[tuple[str, Any], ...]
    is_whole: bool = True
    """Whether the object has no state besides `fields`."""
    label: Label | None = None
    text: str = ""
    """What to show instead of the fields, for an object of a library or of the framework."""
    route: tuple[tuple[str, int], ...] = ()
    """The source and the destination of a message, if it has a label that may ask for them."""


RUNNING = Word("running", is_whole=False)  # a timer may have been restarted
_STOPPED = Word("stopped")


def outline(value: Any, width: int) -> Any:
    """Return the outermost level of a value, with at most `width` parts.

    The result is a scalar, a `Word`, a `Collection` or a `Record`. A value that is already an
    outline or a snapshot is returned unchanged. An object with a label keeps all its fields,
    unless `width` is 0.
    """
    kind: Any = type(value)
    return value if kind in IMMUTABLE_TYPES else reader_of(kind)(value, width)


def outline_message(cls: type, fields: Mapping[str, Any]) -> Record:
    """Return the outline of a message, given its class and its fields.

    The source and the destination are not among the outline's fields. They are stored in its
    `route`, and only if the class has a label, which may ask for them.
    """
    label = LABEL_BY_CLASS.get(cls)
    route = _read_route(fields) if label else ()
    return Record(class_name(cls), tuple(_without_route(fields)), label=label, route=route)


def class_name(cls: type) -> str:
    """Return the name of a class, even if its metaclass computes `__name__`."""
    return str.__str__(_get_class_name(cls))


@lru_cache(maxsize=256)
def reader_of(kind: Any) -> _Reader:
    """Return the function that reads the outline of any instance of the class `kind`.

    That function takes the instance and `width`, the maximum number of parts to read.
    """
    if issubclass(kind, (Word, Collection, Record)):
        return lambda value, width: value
    if issubclass(kind, ValueWrapper):
        return lambda wrapper, width: outline(wrapper._value, width)
    if issubclass(kind, _NOT_DATA):
        return _read_name
    reader = (
        _find_scalar_reader(kind) or _find_collection_reader(kind) or _choose_object_reader(kind)
    )
    is_subclass_of_collection = issubclass(kind, _COLLECTIONS) and kind not in _COLLECTIONS
    # A lecture may have declared a label for its own subclass of a collection.
    return partial(_read_with_label, reader) if is_subclass_of_collection else reader


# -- values without parts


def _find_scalar_reader(kind: Any) -> _Reader | None:
    """Return the reader for a class whose instances have no parts, or None for any other class.

    These are enumerations, timers, subclasses of the built-in scalars, and standard classes such as
    `Decimal`. Every reader takes a `width`, but these readers have no parts to limit.
    """
    if issubclass(kind, Enum):
        return _read_enum_member
    if issubclass(kind, Timer):
        return lambda timer, width: RUNNING if variables_of(timer).get("is_running") else _STOPPED
    if issubclass(kind, (int, float, str, bytes)):
        return _read_scalar_subclass
    for base in kind.__mro__:
        if _has_complete_text(base):
            to_text = base.__repr__ if base.__str__ is object.__str__ else base.__str__
            return lambda value, width: Word(to_text(value))
    return None


def _has_complete_text(kind: Any) -> bool:
    """Return whether `kind` is a standard class, like `date`, whose text is its whole value."""
    if kind in (complex, range, bytearray):
        return True
    is_standard = kind.__module__ in ("datetime", "decimal", "fractions", "uuid")
    return is_standard and kind.__repr__ is not object.__repr__ and not issubclass(kind, tuple)


def _read_enum_member(member: Any, width: int) -> Any:
    """Return the name of an enumeration's member as a `Word`, or else the outline of its value."""
    variables = object.__getattribute__(member, "__dict__")
    name = variables.get("_name_")
    if type(name) is str:
        return Word(name)
    return outline(variables.get("_value_"), width)  # a combination of flags may have no name


def _read_scalar_subclass(value: Any, width: int) -> Any:
    """Convert an instance of a subclass of `int`, `float`, `bytes` or `str` to the built-in type.

    The methods of the built-in type are called directly, because `int(value)` and the like would
    run the subclass's overrides. `width` is unused, but every reader takes it.
    """
    kind = type(value)
    if kind is CallableFlag:  # It stands for a Boolean, but `bool` cannot be subclassed.
        return bool(value)
    if issubclass(kind, int):
        return int.__add__(value, 0)
    if issubclass(kind, float):
        return float.__add__(value, 0)
    if issubclass(kind, bytes):
        return bytes.__getitem__(value, slice(None))
    return str.__str__(value)


def _read_name(value: Any, width: int) -> Name:
    """Return the `Name` under which a device, medium, class, function or module is shown.

    `width` has no effect, but every reader takes it.
    """
    kind = type(value)
    if issubclass(kind, (Device, Medium)):
        return _participant_name(kind)  # type: ignore[arg-type]  # every class is hashable
    if issubclass(kind, type):
        return Name(class_name(value))
    if kind is MethodType:
        return _read_name(value.__func__, width)
    if kind is partial:
        return _read_name(value.func, width)
    if kind in (FunctionType, BuiltinFunctionType, ModuleType):
        return Name(value.__name__.strip("<>"))  # as in "<lambda>"
    return Name(class_name(kind))


@lru_cache(maxsize=64)
def _participant_name(kind: Any) -> Name:
    return Name(class_name(kind), is_participant=True)


# -- collections


def _find_collection_reader(kind: type) -> _Reader | None:
    """Return the reader for a class of collections, or None if `kind` is not a collection.

    Named tuples, dictionary views, and wrappers such as `UserList` count as collections too.
    """
    if issubclass(kind, tuple):
        field_names = class_attribute(kind, "_fields")
        if type(field_names) is tuple:
            return partial(_read_named_tuple, field_names)
    if issubclass(kind, dict):
        return partial(_read_dict, OrderedDict if issubclass(kind, OrderedDict) else dict)
    if issubclass(kind, _DICT_VIEWS):
        return lambda view, width: Collection(list, tuple(islice(view, width)), len(view))
    for base in kind.__mro__:
        if base in (set, frozenset):
            return partial(_read_set, base)
        if base in _COLLECTIONS:
            return partial(_read_sequence, base)
        if attribute := _CONTENT_ATTRIBUTES.get((base.__module__, class_name(base))):
            return lambda wrapper, width: outline(variables_of(wrapper).get(attribute), width)
    return None


def _read_with_label(reader: _Reader, value: Any, width: int) -> Any:
    """Read a collection with `reader`, and attach the label of its class if there is one."""
    node = reader(value, width)
    if type(node) is Collection and (label := LABEL_BY_CLASS.get(type(value))):
        return Collection(node.kind, node.items, node.length, label)
    return node


def _read_sequence(base: Any, value: Any, width: int) -> Collection:
    """Read the first `width` items of a sequence, with the methods of its built-in `base`."""
    return Collection(base, tuple(islice(base.__iter__(value), width)), base.__len__(value))


def _read_dict(base: Any, value: Any, width: int) -> Collection:
    """Read the first `width` entries of a dictionary. `base` is `dict` or `OrderedDict`."""
    return Collection(dict, tuple(islice(base.items(value), width)), dict.__len__(value))


def _read_set(base: Any, value: Any, width: int) -> Collection:
    """Read the `width` smallest members of a set, which are the same in every run.

    `base` is `set` or `frozenset`. If the set is too large to sort, the outline has its length but
    no members. That limit is lower if the members need the slow `order_key`.
    """
    length = base.__len__(value)
    if length > width * _MAX_EXCESS_OF_SCALARS:
        return Collection(base, (), length)
    members = list(base.__iter__(value))
    if length > 1 and not _try_sort_scalars(members):
        if length > width * _MAX_EXCESS_OF_OBJECTS:
            return Collection(base, (), length)
        members.sort(key=order_key)
    return Collection(base, tuple(members[:width]), length)


def _try_sort_scalars(members: list[Any]) -> bool:
    """Sort a list of scalars, or of tuples of scalars, in place, and return whether that worked.

    It does not work if the members have other types, or cannot be compared with each other.
    """
    kinds = set(map(type, members))
    if kinds == {tuple}:
        kinds = set(map(type, chain.from_iterable(members)))
    if not all_immutable(kinds):
        return False
    try:
        members.sort()
    except TypeError:
        return False
    return True


def order_key(value: Any, depth: int = 4) -> tuple[Any, ...]:
    """Return a sort key that puts values of any types into the same order in every run.

    The key starts with a category, so that only values of the same category are compared further.
    It covers the first few parts of the value, down to `depth` levels.
    """
    width = _SORT_KEY_WIDTH if depth else 0
    node = outline(value, width)
    if type(node) is Collection:
        return "collection", [order_key(item, depth - 1) for item in node.items], node.length
    if type(node) is Record:
        fields = [order_key(item, depth - 1) for _, item in node.fields]
        return "object", node.name, node.text, fields
    if isinstance(node, Word):
        return "word", node.text
    if isinstance(node, (int, float)):
        return "Number", node  # the capital letter puts numbers before all else but None
    return type(node).__name__, node


# -- objects


def _choose_object_reader(kind: type) -> _Reader:
    """Return the reader for a class that is neither a scalar nor a collection.

    The reader returns a `Record` of the attributes. Those that belong to a library or to the
    framework are internals, and are not shown.
    """
    name = class_name(kind)
    if issubclass(kind, MessageStub):
        return _read_message
    if issubclass(kind, BaseException):
        return _read_exception
    is_dataclass = "__dataclass_fields__" in vars(kind)
    if _is_foreign(kind) and not is_dataclass and kind is not SimpleNamespace:
        return partial(_read_foreign_object, name, is_written_in_python(kind), author_of(kind))
    if not is_written_in_python(kind) and not issubclass(kind, SimpleNamespace):
        return lambda value, width: Record(name, (), is_whole=False)  # it has hidden state
    bases = kind.__mro__[1:-1]  # without the class itself and `object`
    if any(map(_is_foreign, bases)) and not is_dataclass:
        # Leave out the attributes that the foreign base classes have set.
        own_attributes = OwnAttributes(kind)
        return lambda value, width: _make_record(value, own_attributes.of(value).items(), width)
    return lambda value, width: _make_record(value, variables_of(value).items(), width)


def _is_foreign(kind: type) -> bool:
    """Return whether a class belongs to a library or the framework, whose fields are internals."""
    return author_of(kind) in (LIBRARY_AUTHOR, ENGINE_AUTHOR)


def _make_record(value: Any, fields: Iterable[tuple[str, Any]], width: int) -> Record:
    """Return the outline of an object, with the first `width` of its (name, value) `fields`.

    An object with a label keeps all its fields, unless `width` is 0.
    """
    kind = type(value)
    label = LABEL_BY_CLASS.get(kind)
    pairs = tuple(fields)
    if len(pairs) <= width or (label and width):  # a label may need any field
        return Record(class_name(kind), pairs, label=label)
    return Record(class_name(kind), pairs[:width], is_whole=False)


def _read_message(message: Any, width: int) -> Record:
    """Return the outline of a message with its first `width` fields.

    A message with a label keeps all its fields, unless `width` is 0, as the label may need any.
    """
    record = outline_message(type(message), variables_of(message))
    if len(record.fields) <= width or (record.label and width):
        return record
    return Record(record.name, record.fields[:width], is_whole=False)


def _read_route(fields: Mapping[str, Any]) -> tuple[tuple[str, int], ...]:
    """Return a message's source and destination as (name, index) pairs, if they are integers."""
    route = []
    for name in ("source", "destination"):
        index: Any = fields.get(f"_{name}")
        if issubclass(type(index), int):
            # Unlike `int(index)`, this gives a plain `int` without running a subclass's code.
            route.append((name, int.__add__(index, 0)))
    return tuple(route)


def _without_route(fields: Mapping[str, Any]) -> list[tuple[str, Any]]:
    """Return the fields of a message, except those that repeat its sender and its destination."""
    pairs = [(name, value) for name, value in fields.items() if name not in _ROUTE_FIELDS]
    for sender_field in ("sender", "_sender"):
        # In a forwarded message, the sender may differ from the source, and is then kept.
        if sender_field in fields and _is_same_index(fields[sender_field], fields.get("_source")):
            pairs = [(name, value) for name, value in pairs if name != sender_field]
    return pairs


def _is_same_index(first: Any, second: Any) -> bool:
    """Return whether two values are equal integers, without calling an overridden `__eq__`."""
    are_integers = issubclass(type(first), int) and issubclass(type(second), int)
    return are_integers and int.__eq__(first, second)


def _read_named_tuple(names: tuple[str, ...], value: Any, width: int) -> Record:
    return _make_record(value, zip(names, tuple.__iter__(value), strict=False), width)


def _read_exception(error: BaseException, width: int) -> Record:
    """Return the outline of an exception, with its arguments as fields that have no names."""
    # This reads `error.args`, but bypasses any override in the program's class.
    arguments = vars(BaseException)["args"].__get__(error)
    return _make_record(error, [("", argument) for argument in arguments], width)


def _read_foreign_object(name: str, is_python: bool, author: str, value: Any, width: int) -> Record:
    """Return the outline of an object whose class belongs to a library or to the framework.

    The object is shown by its `repr` or by its class's `name`. Its fields are read only to detect
    changes. `is_python` says whether the class is written in Python, and `author` who owns it.
    """
    text = library_repr(value) if author == LIBRARY_AUTHOR else ""
    fields = tuple(variables_of(value).items()) if is_python else ()
    is_whole = is_python and len(fields) <= width
    return Record(name, fields[:width], is_whole, text=text or name)
