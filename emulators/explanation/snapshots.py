"""Snapshots of values, and their text. No code of the program runs for either."""

from __future__ import annotations

from collections import OrderedDict, deque
from collections.abc import Callable, Hashable, Iterable, Iterator, Sequence
from enum import Enum
from functools import lru_cache, partial
from itertools import islice
from types import FunctionType, MethodType, ModuleType
from typing import Any, cast

import msgspec

from emulators.Device import Device
from emulators.events.copies import all_immutable
from emulators.inspection.attributes import (
    IMMUTABLE_TYPES,
    is_written_in_python,
    mangle_private_name,
    variables_of,
)
from emulators.Medium import Medium, Timer

CONTAINERS = (dict, list, set, deque)
"""The built-in types whose values can change."""
_COLLECTIONS = (*CONTAINERS, tuple, frozenset)
_OPAQUE = (Device, Medium, type, FunctionType, MethodType, ModuleType)
_ADDRESSES = ("_source", "_destination")
_BRACKETS: dict[type, str] = {
    dict: "{}",
    list: "[]",
    deque: "[]",
    tuple: "()",
    set: "{}",
    frozenset: "{}",
}
_LONGEST = 48


class Word(msgspec.Struct, frozen=True):
    """Snapshot of a value that is shown by a name: a member of an enumeration, or a class."""

    text: str


class Collection(msgspec.Struct, frozen=True):
    """Snapshot of a collection: its first `items`, in a dictionary as pairs, and its `length`."""

    kind: type
    items: tuple[Any, ...]
    length: int


class Record(msgspec.Struct, frozen=True):
    """Snapshot of an object: the name of its class, and its attributes as pairs."""

    name: str
    fields: tuple[tuple[str, Any], ...]
    is_whole: bool = True


ABSENT, OPAQUE, RUNNING = Word("not there"), Word("…"), Word("running")


def snapshot(value: Any, width: int = 6, depth: int = 2) -> Any:
    """Return a value as it is now, `depth` levels deep and with `width` parts on each."""
    kind: Any = type(value)
    return value if kind in IMMUTABLE_TYPES else _taker_of(kind)(value, width, depth)


@lru_cache(maxsize=256)
def _taker_of(kind: Any) -> Callable[[Any, int, int], Any]:
    """Return the function that takes the snapshots of a class, with a width and a depth."""
    if issubclass(kind, (Word, Enum, Timer, *_OPAQUE)):
        return _word
    if issubclass(kind, (int, float, str)):
        return _plain
    if issubclass(kind, tuple) and type(names := getattr(kind, "_fields", None)) is tuple:
        return lambda value, *size: _record(
            kind, zip(names, tuple.__iter__(value), strict=False), *size
        )
    if issubclass(kind, _COLLECTIONS):
        return partial(_collection, next(base for base in _COLLECTIONS if issubclass(kind, base)))
    if base := next((base for base in kind.__mro__ if _is_plain_value(base)), None):
        return lambda value, *size: Word(base.__str__(value))
    if not is_written_in_python(kind):  # it may have state that no attribute shows
        return lambda value, *size: Record(kind.__name__, (), is_whole=False)
    return lambda value, *size: _record(kind, variables_of(value).items(), *size)


def _is_plain_value(kind: type) -> bool:
    """Return whether a class of the standard library has no parts, and a text that says all."""
    is_built_in = kind in (complex, range, bytearray)
    return is_built_in or kind.__module__ in ("datetime", "decimal", "fractions", "uuid")


def _word(value: Any, width: int, depth: int) -> Word:
    kind = type(value)
    if issubclass(kind, Timer):
        return RUNNING if value.is_running else Word("stopped")
    if issubclass(kind, Enum):
        return Word(str(vars(value).get("_name_")))
    return cast(Word, value) if kind is Word else OPAQUE


def of_message(kind: type, fields: dict[str, Any]) -> Record:
    """Return the snapshot of a message, without its sender and destination."""
    return _record(kind, fields.items(), 8, 3)


def _plain(value: Any, width: int, depth: int) -> Any:
    if issubclass(type(value), int):
        return int.__add__(value, 0)
    return float.__add__(value, 0) if issubclass(type(value), float) else str.__str__(value)


def _collection(base: Any, value: Any, width: int, depth: int) -> Collection:
    length = base.__len__(value)
    if type(value) is tuple and length <= width and all_immutable(map(type, value)):
        return Collection(tuple, value, length)
    if depth <= 0 or not length:
        return Collection(base, (), length)
    depth -= 1
    if base is dict:
        pairs = islice(
            (OrderedDict if issubclass(type(value), OrderedDict) else dict).items(value), width
        )
        items = [(snapshot(key), snapshot(item, width, depth)) for key, item in pairs]
    else:
        items = [
            item if type(item) in IMMUTABLE_TYPES else snapshot(item, width, depth)
            for item in islice(base.__iter__(value), width)
        ]
    return Collection(base, tuple(items), length)


def _record(kind: type, fields: Iterable[tuple[str, Any]], width: int, depth: int) -> Record:
    own = [pair for pair in fields if pair[0] not in _ADDRESSES]
    taken = [
        (name, item if type(item) in IMMUTABLE_TYPES else snapshot(item, width, depth - 1))
        for name, item in own[: width if depth else 0]
    ]
    return Record(kind.__name__, tuple(taken), len(taken) == len(own))


# -- parts of values


def part_of(value: Any, key: Hashable) -> Any:
    """Return an item or an attribute of a value, or `ABSENT`. A name may have an underscore."""
    kind = type(value)
    if issubclass(kind, dict):
        if isinstance(key, str) and not dict.__contains__(value, key):
            members = (known for known in dict.keys(value) if issubclass(type(known), Enum))
            key = next((member for member in members if member._name_ == key), key)
        return dict.get(value, key, ABSENT)
    if issubclass(kind, (set, frozenset)):
        base: Any = set if issubclass(kind, set) else frozenset
        return base.__contains__(value, key)
    if isinstance(key, int) and issubclass(kind, (list, tuple, deque)):
        base = next(base for base in (list, tuple, deque) if issubclass(kind, base))
        length = base.__len__(value)
        return base.__getitem__(value, key) if -length <= key < length else ABSENT
    if issubclass(kind, tuple) and key in (names := getattr(kind, "_fields", ())):
        return tuple.__getitem__(value, names.index(key))
    variables = variables_of(value)
    if not isinstance(key, str):
        return ABSENT
    private = (mangle_private_name(f"__{key.lstrip('_')}", base.__name__) for base in kind.__mro__)
    return next(
        (variables[name] for name in (key, f"_{key}", *private) if name in variables), ABSENT
    )


def scalars_in(taken: Any) -> Iterator[Any]:
    """Return the numbers and texts in a snapshot."""
    if isinstance(taken, (Collection, Record, tuple)):
        for part in _parts(taken):
            yield from scalars_in(part)
    elif type(taken) in (int, str):
        yield taken


def is_whole(taken: Any) -> bool:
    """Return whether a snapshot has all of its value, so that equal ones are of equal values."""
    if isinstance(taken, Collection):
        return len(taken.items) == taken.length and all(map(is_whole, taken.items))
    if isinstance(taken, Record):
        return taken.is_whole and all(is_whole(item) for _, item in taken.fields)
    return (
        all(map(is_whole, taken))
        if isinstance(taken, tuple)
        else taken is not OPAQUE and taken is not RUNNING
    )


def attribute_names_in(taken: Any) -> Iterator[str]:
    """Return the names of the attributes of all objects in a snapshot."""
    if isinstance(taken, Record):
        yield from (name for name, _ in taken.fields)
    for part in _parts(taken) if isinstance(taken, (Collection, Record, tuple)) else ():
        yield from attribute_names_in(part)


def _parts(taken: Collection | Record | tuple[Any, ...]) -> Sequence[Any]:
    if isinstance(taken, Record):
        return [item for _, item in taken.fields]
    return taken.items if isinstance(taken, Collection) else taken


# -- text


def text_of(taken: Any, most: int = _LONGEST) -> str:
    """Return a snapshot as one line of about `most` characters."""
    if isinstance(taken, Word):
        return taken.text
    if isinstance(taken, Record):
        fields = [f"{name.lstrip('_')}={text_of(item, most // 2)}" for name, item in taken.fields]
        return f"{taken.name}({_joined(fields, most)})" if fields else taken.name
    if isinstance(taken, Collection):
        return _collection_text(taken, most)
    if isinstance(taken, int) and taken.bit_length() > 128:
        return f"a number of {taken.bit_length()} bits"
    text = _rounded(taken) if isinstance(taken, float) else repr(taken)
    return text if len(text) <= max(most, 16) else f"{text[: max(most, 16) - 1]}…"


def _rounded(number: float) -> str:
    return repr(round(number, 6)).removesuffix(".0") if abs(number) >= 1 else f"{number:.6g}"


def _collection_text(taken: Collection, most: int) -> str:
    kind = taken.kind
    first, last = _BRACKETS[kind][0], _BRACKETS[kind][1]
    if kind is dict:
        items = [
            f"{text_of(key, most // 2)}: {text_of(item, most // 2)}" for key, item in taken.items
        ]
    else:
        items = [text_of(item, most * 2 // 3) for item in taken.items]
    if kind in (set, frozenset):
        if not taken.length:
            return "set()"
        items.sort(key=lambda text: (len(text), text))
    comma = "," * (kind is tuple and taken.length == 1)
    return f"{first}{_joined(items, most, taken.length)}{comma}{last}"


def _joined(items: list[str], most: int, length: int = 0) -> str:
    """Return the first items that fit, and for a collection of some `length` how many it has."""
    shown: list[str] = []
    used = 0
    for item in items:
        used += len(item) + 2
        if used > most and shown:
            break
        shown.append(item)
    if len(shown) < max(len(items), length):
        shown.append(f"… {length} in all" if length and shown else "…")
    return ", ".join(shown)
