"""Converts messages to bytes and back, without a schema and without pickle.

A message is the name of its class and its fields, in MessagePack; what that does not know (tuples,
sets, enums, objects of the exercise's classes) is an extension. Bytes can only become objects of
classes that the exercise files or their lecture define: nothing is imported, no constructor or hook
is called.
"""

from __future__ import annotations

import sys
from collections import Counter, OrderedDict, defaultdict, deque
from collections.abc import Callable, Iterable
from enum import Enum, Flag
from types import FunctionType, ModuleType
from typing import Any, NoReturn

import msgspec
from msgspec.msgpack import Ext

from emulators.base.errors import StudentError
from emulators.Device import Device
from emulators.events.copies import all_immutable
from emulators.inspection.attributes import IMMUTABLE_TYPES, attributes_of, set_attributes, slots_of
from emulators.inspection.legacy_syntax import BUILTIN_BY_LEGACY_TYPE
from emulators.MessageStub import MessageStub

_TUPLE, _SET, _FROZENSET, _BIG, _TEXT, _COMPLEX, _BYTES, _ENUM, _RECORD, _OBJECT, _DICT = range(
    1, 12
)
_COLLECTION = 12
_COLLECTIONS: dict[str, type] = {
    kind.__name__: kind for kind in (Counter, OrderedDict, defaultdict, deque)
}
_DEFAULTS: dict[str, type] = {
    kind.__name__: kind for kind in (int, float, str, bool, bytes, list, tuple, set, dict)
}
"""What a defaultdict may make where nothing is: never anything else, because that would be code."""
_GROUPS: dict[type, int] = {tuple: _TUPLE, set: _SET, frozenset: _FROZENSET}
_MOST_DEPTH = 100
_new: Callable[[type], Any] = object.__new__


class NotSerializable(Exception):
    """Raised for a value that cannot be converted to bytes; the text says what it is."""


class MalformedMessage(Exception):
    """Raised for received bytes that are no message of this exercise; the text says why."""


class ClassRegistry:
    """Table of the classes of an exercise, by the names that messages use for them.

    `modules` returns the exercise's modules; it is asked again when a class is not known yet,
    because a file may import another one while it runs.
    """

    def __init__(self, modules: Callable[[], Iterable[ModuleType]]) -> None:
        self._modules = modules
        self._names: dict[type, str] = {MessageStub: "MessageStub"}
        self._classes: dict[str, type] = {"MessageStub": MessageStub}

    def name_of(self, cls: type) -> str:
        """Return the name of a class in messages; raises `NotSerializable` if it has none."""
        name = self._names.get(cls)
        if name is None:
            self._look()
            name = self._names.get(cls)
        if name is None:
            raise NotSerializable(
                f"a {cls.__qualname__}, which is not a class of the exercise file"
            )
        return name

    def class_named(self, name: str) -> type:
        """Return the class with a name from a message; raises `MalformedMessage` for an unknown name."""
        cls = self._classes.get(name)
        if cls is None:
            self._look()
            cls = self._classes.get(name)
        if cls is None:
            raise MalformedMessage(f"no class {name[:80]!r} in the exercise file")
        return cls

    def _look(self) -> None:
        own = [*self._modules()]
        for module in (*own, *_given_modules(own)):
            self._add(vars(module).values(), module.__name__)

    def _add(self, values: Iterable[Any], module: str) -> None:
        for cls in list(values):
            if isinstance(cls, type) and cls not in self._names and _belongs(cls, module):
                short = cls.__qualname__
                name = f"{module}.{short}" if short in self._classes else short
                self._names[cls], self._classes[name] = name, cls
                self._add(vars(cls).values(), module)


def _given_modules(own: list[ModuleType]) -> list[ModuleType]:
    """Return the modules of lectures from which some modules have imported, directly or not."""
    found = [*own]
    for module in found:  # the list grows meanwhile
        for value in [*vars(module).values()]:
            if isinstance(value, (type, FunctionType)):
                value = sys.modules.get(value.__module__)  # noqa: PLW2901
            is_given = isinstance(value, ModuleType) and value.__name__.startswith("lectures.")
            if is_given and value not in found:
                found.append(value)
    return found[len(own) :]


def _belongs(cls: type, module: str) -> bool:
    """Return whether messages may contain objects of a class: one of the exercise, no device."""
    given = cls.__module__.startswith(("emulators.", "lectures.")) and issubclass(cls, MessageStub)
    return (cls.__module__ == module or given) and not issubclass(cls, Device)


class Codec:
    """Converts the messages of one exercise to bytes and back."""

    def __init__(self, classes: ClassRegistry) -> None:
        self._classes = classes
        self._encode = msgspec.msgpack.Encoder().encode
        decode = msgspec.msgpack.Decoder
        self._decode: Callable[[Any], Any] = decode(ext_hook=self._extended).decode
        message = decode(tuple[str, dict[str, Any]], ext_hook=self._extended)
        self._decode_message = message.decode

    # -- to bytes

    def encode(self, cls: type, fields: dict[str, Any]) -> bytes:
        """Convert a message, its class and its fields, to bytes.

        Raises `StudentError` naming the field that cannot travel.
        """
        try:
            name = self._classes.name_of(cls)
        except NotSerializable as unfit:
            raise StudentError(
                f"the message cannot be sent to another process: it is {unfit}",
                "define message classes at the top level of the exercise file",
            ) from None
        if all_immutable(map(type, fields.values())):
            try:
                return self._encode((name, fields))
            except (OverflowError, UnicodeEncodeError):
                pass  # a number or text that MessagePack does not know
        return self._encode((name, {key: self._field(key, item) for key, item in fields.items()}))

    def encode_value(self, value: Any) -> bytes:
        """Convert any value to bytes; raises `NotSerializable` where that is impossible."""
        return self._encode(self._packed(value, 0))

    def _field(self, name: str, value: Any) -> Any:
        try:
            return self._packed(value, 0)
        except NotSerializable as unfit:
            raise StudentError(
                f"the message cannot be sent to another process: its field {name!r} holds {unfit}",
                "send only data: numbers, strings, bytes, lists, tuples, sets, dictionaries, "
                "enums, objects of plain classes of the exercise file",
            ) from None

    def _packed(self, value: Any, depth: int) -> Any:
        """Convert a value to types that MessagePack can write."""
        kind = type(value)
        if kind in IMMUTABLE_TYPES:
            return self._plain(value)
        if depth > _MOST_DEPTH:
            raise NotSerializable(f"a {kind.__name__} that contains itself or is nested too deeply")
        depth += 1
        if kind in BUILTIN_BY_LEGACY_TYPE:
            return self._packed(BUILTIN_BY_LEGACY_TYPE[kind](value), depth)
        if kind is list:
            return [self._packed(item, depth) for item in value]
        if kind is dict:
            return self._dict(value, depth)
        if kind in _GROUPS:
            return self._ext(_GROUPS[kind], [self._packed(item, depth) for item in value])
        return self._of_class(value, kind, depth)

    def _dict(self, value: dict[Any, Any], depth: int) -> Any:
        pairs = [(self._packed(k, depth), self._packed(v, depth)) for k, v in value.items()]
        plain = all_immutable(type(key) for key, _ in pairs)
        return dict(pairs) if plain else self._ext(_DICT, pairs)

    def _plain(self, value: Any) -> Any:
        if type(value) is int and not -(1 << 63) <= value < 1 << 64:
            return Ext(_BIG, value.to_bytes(value.bit_length() // 8 + 1, "big", signed=True))
        if type(value) is str:
            try:
                value.encode()
            except UnicodeEncodeError:
                return Ext(_TEXT, value.encode("utf-8", "surrogatepass"))
        return value

    def _of_class(self, value: Any, kind: type, depth: int) -> Ext:
        if kind is complex:
            return self._ext(_COMPLEX, [value.real, value.imag])
        if kind is bytearray:
            return Ext(_BYTES, bytes(value))
        if kind in _COLLECTIONS.values():
            return self._collection(value, kind, depth)
        name = self._classes.name_of(kind)
        if isinstance(value, Enum):
            is_member = value.name in type(value).__members__
            return self._ext(_ENUM, [name, value.name if is_member else value.value])
        if not isinstance(value, tuple) and not _is_plain(kind):
            raise NotSerializable(f"a {kind.__name__}, which is more than a plain object")
        fields = {key: self._packed(item, depth) for key, item in attributes_of(value).items()}
        if isinstance(value, tuple):
            items = [self._packed(item, depth) for item in tuple.__iter__(value)]
            return self._ext(_RECORD, [name, items, fields] if fields else [name, items])
        return self._ext(_OBJECT, [name, fields])

    def _collection(self, value: Any, kind: type, depth: int) -> Ext:
        """Convert a collection, such as a deque, to its class name, its options and its items."""
        more: Any = getattr(value, "maxlen", None)
        factory = getattr(value, "default_factory", None)
        if factory is not None:
            more = str(getattr(factory, "__name__", ""))
            if _DEFAULTS.get(more) is not factory:
                raise NotSerializable(
                    "a defaultdict whose default is not a type such as int or list"
                )
        parts = value.items() if isinstance(value, dict) else value
        items = [self._packed(part, depth) for part in parts]
        return self._ext(_COLLECTION, [kind.__name__, more, items])

    def _ext(self, code: int, value: Any) -> Ext:
        return Ext(code, self._encode(value))

    # -- and back

    def decode(self, data: bytes | memoryview) -> tuple[type[MessageStub], dict[str, Any]]:
        """Convert bytes to the class and the fields of a message; raises `MalformedMessage`."""
        try:
            name, fields = self._decode_message(data)
            cls = self._classes.class_named(name)
            if not issubclass(cls, MessageStub):
                _refuse(f"{name[:80]!r} is not a message")
            for field in fields:
                if field[:2] == "__":
                    _check_name(field)
        except MalformedMessage:
            raise
        except (
            ValueError,
            TypeError,
            AttributeError,
            RecursionError,
            msgspec.MsgspecError,
        ) as error:
            raise MalformedMessage(f"not a message: {error}") from None
        return cls, fields

    def decode_value(self, data: bytes) -> Any:
        """Convert the bytes from `encode_value` back to a value."""
        return self._decode(data)

    def _extended(self, code: int, data: memoryview) -> Any:
        read = _READERS.get(code)
        if read is None:
            _refuse(f"an extension {code}")
        return read(self, data)

    def _list(self, data: memoryview) -> list[Any]:
        value = self._decode(data)
        return value if type(value) is list else _refuse("a list is missing")

    def _enum(self, data: memoryview) -> Any:
        name, member = self._list(data)
        cls = self._classes.class_named(name)
        if issubclass(cls, Flag) and type(member) is int:
            return cls(member)  # several flags together
        if not issubclass(cls, Enum) or member not in cls.__members__:
            _refuse(f"no {name}.{member}")
        return cls.__members__[member]

    def _record(self, data: memoryview) -> Any:
        name, items, *fields = self._list(data)
        cls = self._classes.class_named(name)
        if not issubclass(cls, tuple) or len(items) != len(getattr(cls, "_fields", items)):
            _refuse(f"{name} is a different tuple")
        return _with_attributes(tuple.__new__(cls, items), fields[0] if fields else {})

    def _collected(self, data: memoryview) -> Any:
        name, more, items = self._list(data)
        kind = _COLLECTIONS.get(name)
        if kind is deque:
            return deque(items, more)
        if kind is defaultdict:
            if more not in (None, *_DEFAULTS):
                _refuse("no such default")
            return defaultdict(_DEFAULTS.get(more), items)
        if kind is None:
            _refuse("no such collection")
        return kind(dict(items))

    def _object(self, data: memoryview) -> Any:
        name, fields = self._list(data)
        cls = self._classes.class_named(name)
        if not _is_plain(cls):
            _refuse(f"{name} is not a plain class")
        return _with_attributes(_new(cls), fields)


_READERS: dict[int, Callable[[Codec, memoryview], Any]] = {
    _TUPLE: lambda codec, data: tuple(codec._list(data)),
    _SET: lambda codec, data: set(codec._list(data)),
    _FROZENSET: lambda codec, data: frozenset(codec._list(data)),
    _BIG: lambda codec, data: int.from_bytes(data, "big", signed=True),
    _TEXT: lambda codec, data: bytes(data).decode("utf-8", "surrogatepass"),
    _COMPLEX: lambda codec, data: complex(*codec._list(data)),
    _BYTES: lambda codec, data: bytearray(data),
    _DICT: lambda codec, data: dict(codec._list(data)),
    _COLLECTION: Codec._collected,
    _ENUM: Codec._enum,
    _RECORD: Codec._record,
    _OBJECT: Codec._object,
}


def _refuse(text: str) -> NoReturn:
    raise MalformedMessage(text)


def _check_name(field: Any) -> None:
    if type(field) is not str or (field.startswith("__") and field.endswith("__")):
        _refuse("a field name is invalid")


def _is_plain(cls: type) -> bool:
    """Return whether objects of a class have no state except their attributes."""
    try:
        return not issubclass(cls, Enum) and _new(cls) is not None
    except TypeError:  # its objects are built in C, as those of list or Exception
        return False


def _with_attributes(value: Any, fields: Any) -> Any:
    """Return a new object with its attributes; raises `MalformedMessage` for those it cannot have."""
    if type(fields) is not dict:
        _refuse("the fields are missing")
    kind: Any = type(value)
    for name in fields.keys() - slots_of(kind).keys():  # pydantic's have special names
        _check_name(name)
        if not kind.__dictoffset__:
            _refuse(f"a {kind.__name__} has no {name!r:.80}")
    set_attributes(value, fields)
    return value
