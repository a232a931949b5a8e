"""Converts messages to bytes and back, without a schema and without pickle.

A message is encoded in MessagePack as the name of its class and its fields. Types that MessagePack
lacks (tuples, sets, enums, objects of the exercise's classes) are extension types. Decoding creates
objects only of classes that the exercise files or their lecture define. It imports nothing that the
program does not, and calls none of their constructors or hooks.
"""

from __future__ import annotations

import sys
from collections import Counter, OrderedDict, defaultdict, deque
from collections.abc import Callable, Iterable, Iterator, Mapping
from enum import Enum, Flag
from types import FunctionType, ModuleType
from typing import Any

import msgspec
from msgspec.msgpack import Ext

from emulators.Device import Device
from emulators.engine.events.copies import all_immutable
from emulators.engine.inspection.attributes import (
    FROZEN_DICT_TYPES,
    IMMUTABLE_TYPES,
    attributes_of,
    set_attributes,
    slots_of,
)
from emulators.engine.inspection.call_spelling import BUILTIN_BY_CALLABLE
from emulators.engine.stand_ins.loader import Loader
from emulators.MessageStub import MessageStub
from emulators.support.base.errors import StudentError
from emulators.support.base.traversal import find_reachable

# The codes of our MessagePack extension types.
_TUPLE = 1
_SET = 2
_FROZENSET = 3
_BIG_INT = 4
_SURROGATE_TEXT = 5  # a string that is not valid UTF-8
_COMPLEX = 6
_BYTEARRAY = 7
_ENUM = 8
_TUPLE_SUBCLASS = 9
_OBJECT = 10
_DICT = 11  # a dictionary with keys that MessagePack cannot represent
_COLLECTION = 12

_CONTAINER_CODES: dict[type, int] = {tuple: _TUPLE, set: _SET, frozenset: _FROZENSET}
_COLLECTION_TYPES: tuple[type, ...] = (Counter, OrderedDict, defaultdict, deque, *FROZEN_DICT_TYPES)
_COLLECTION_CLASSES = {cls.__name__: cls for cls in _COLLECTION_TYPES}
_DEFAULT_FACTORIES: dict[str, type] = {
    cls.__name__: cls for cls in (int, float, str, bool, bytes, list, tuple, set, dict)
}
"""The default factories that a defaultdict may have. To allow any other would be to send code."""

_MIN_MSGPACK_INT = -(1 << 63)
_MAX_MSGPACK_INT = (1 << 64) - 1
_MAX_DEPTH = 100
_DECODING_ERRORS = (ValueError, TypeError, AttributeError, RecursionError, msgspec.MsgspecError)

_new_object: Callable[[type], Any] = object.__new__


class NotSerializable(Exception):
    """Raised for a value that cannot be converted to bytes. The text describes the value."""


class MalformedMessage(Exception):
    """Raised for received bytes that are not a message of this exercise. The text says why."""


class ClassRegistry:
    """The classes of an exercise, by the names that messages use for them.

    `modules` returns the modules of the exercise. It is called again whenever a class is unknown,
    because a file may import another one while it runs.
    """

    def __init__(self, modules: Callable[[], Iterable[ModuleType]]) -> None:
        self._get_modules = modules
        self._names: dict[type, str] = {MessageStub: "MessageStub"}
        self._classes: dict[str, type] = {"MessageStub": MessageStub}

    def name_of(self, cls: type) -> str:
        """Return the name that messages use for a class. Raise `NotSerializable` if it has none."""
        name = self._names.get(cls)
        if name is None:
            self._scan_modules()
            name = self._names.get(cls)
        if name is None:
            raise NotSerializable(
                f"a {cls.__qualname__}, which is not a class of the exercise file"
            )
        return name

    def class_named(self, name: str) -> type:
        """Return the class that a message names. Raise `MalformedMessage` if there is none."""
        cls = self._classes.get(name)
        if cls is None:
            # The sender may have used a lazy import that this process has not needed yet.
            for module in self._get_modules():
                if loader := Loader.of(vars(module)):
                    loader.resolve_lazy_imports(name.split("."))
            self._scan_modules()
            cls = self._classes.get(name)
        if cls is None:
            raise MalformedMessage(f"no class {name[:80]!r} in the exercise file")
        return cls

    def _scan_modules(self) -> None:
        for module in find_reachable(self._get_modules(), _imported_lecture_modules):
            self._register_classes(vars(module).values(), module.__name__)

    def _register_classes(self, values: Iterable[Any], module_name: str) -> None:
        for cls in list(values):
            if not isinstance(cls, type) or cls in self._names:
                continue
            if not _is_sendable(cls, module_name):
                continue
            name = cls.__qualname__
            if name in self._classes:  # another module has a class of the same name
                name = f"{module_name}.{name}"
            self._names[cls] = name
            self._classes[name] = cls
            self._register_classes(vars(cls).values(), module_name)


def _imported_lecture_modules(module: ModuleType) -> Iterator[ModuleType]:
    for value in list(vars(module).values()):
        # An import leaves either a module in the namespace, or something that one defines.
        source = value
        if isinstance(value, (type, FunctionType)):
            source = sys.modules.get(value.__module__)
        if isinstance(source, ModuleType) and source.__name__.startswith("lectures."):
            yield source


def _is_sendable(cls: type, module_name: str) -> bool:
    """Return whether messages may contain objects of a class that was found in a module.

    The module must define the class itself, unless it is a message class that the framework or a
    lecture provides. Devices are never sent.
    """
    is_provided = cls.__module__.startswith(("emulators.", "lectures."))
    is_provided_message = is_provided and issubclass(cls, MessageStub)
    is_defined_in_module = cls.__module__ == module_name
    return (is_defined_in_module or is_provided_message) and not issubclass(cls, Device)


class Codec:
    """Converts the messages of one exercise to bytes and back.

    The `_pack` methods convert a value to types that MessagePack can write. Their `depth` is how
    deeply the value is nested. The `_read` methods decode the payload of an extension type.
    """

    def __init__(self, classes: ClassRegistry) -> None:
        self._classes = classes
        self._encode = msgspec.msgpack.Encoder().encode
        value_decoder = msgspec.msgpack.Decoder(ext_hook=self._read_extension)
        self._decode: Callable[[Any], Any] = value_decoder.decode
        message_decoder = msgspec.msgpack.Decoder(
            tuple[str, dict[str, Any]], ext_hook=self._read_extension
        )
        self._decode_message = message_decoder.decode

    # -- encoding

    def encode(self, cls: type, fields: dict[str, Any]) -> bytes:
        """Convert the class and the fields of a message to bytes.

        Raises a `StudentError` that names the class or the field that cannot be sent.
        """
        try:
            class_name = self._classes.name_of(cls)
        except NotSerializable as error:
            raise StudentError(
                f"the message cannot be sent to another process: it is {error}",
                "define message classes at the top level of the exercise file",
            ) from None
        if all_immutable(map(type, fields.values())):  # hot path: usually nothing needs packing
            try:
                return self._encode((class_name, fields))
            except OverflowError, UnicodeEncodeError:
                pass  # a huge integer or an invalid string, which needs an extension type
        packed_fields = {name: self._pack_field(name, value) for name, value in fields.items()}
        return self._encode((class_name, packed_fields))

    def encode_value(self, value: Any) -> bytes:
        """Convert any value to bytes. Raise `NotSerializable` if that is impossible."""
        return self._encode(self._pack(value, depth=0))

    def _pack_field(self, name: str, value: Any) -> Any:
        """Convert a field of a message to types that MessagePack can write.

        Raises a `StudentError` that names the field if its value cannot be sent.
        """
        try:
            return self._pack(value, depth=0)
        except NotSerializable as error:
            raise StudentError(
                f"the message cannot be sent to another process: its field {name!r} holds {error}",
                "send only data: numbers, strings, bytes, lists, tuples, sets, dictionaries, "
                "enums, objects of plain classes of the exercise file",
            ) from None

    def _pack(self, value: Any, depth: int) -> Any:
        """Convert a value, nested `depth` levels deep, to types that MessagePack can write."""
        cls = type(value)
        if cls in IMMUTABLE_TYPES:
            return self._pack_scalar(value)
        if depth > _MAX_DEPTH:
            raise NotSerializable(f"a {cls.__name__} that contains itself or is nested too deeply")
        depth += 1
        if cls in BUILTIN_BY_CALLABLE:
            builtin_type = BUILTIN_BY_CALLABLE[cls]
            return self._pack(builtin_type(value), depth)
        if cls is list:
            return [self._pack(item, depth) for item in value]
        if cls is dict:
            return self._pack_dict(value, depth)
        if cls in _CONTAINER_CODES:
            items = [self._pack(item, depth) for item in value]
            return self._make_extension(_CONTAINER_CODES[cls], items)
        return self._pack_instance(value, cls, depth)

    def _pack_dict(self, dictionary: dict[Any, Any], depth: int) -> Any:
        """Pack a dictionary as a MessagePack map if its keys are scalars, and else as pairs."""
        pairs = [
            (self._pack(key, depth), self._pack(value, depth)) for key, value in dictionary.items()
        ]
        if all_immutable(type(key) for key, _ in pairs):
            return dict(pairs)
        return self._make_extension(_DICT, pairs)

    def _pack_scalar(self, value: Any) -> Any:
        """Wrap a huge integer or a non-UTF-8 string in an extension. Return others unchanged."""
        if type(value) is int and not _MIN_MSGPACK_INT <= value <= _MAX_MSGPACK_INT:
            byte_count = value.bit_length() // 8 + 1  # with space for the sign bit
            return Ext(_BIG_INT, value.to_bytes(byte_count, "big", signed=True))
        if type(value) is str:
            try:
                value.encode()
            except UnicodeEncodeError:
                return Ext(_SURROGATE_TEXT, value.encode("utf-8", "surrogatepass"))
        return value

    def _pack_instance(self, value: Any, cls: type, depth: int) -> Ext:
        """Pack a value that is neither a scalar nor a built-in container."""
        if cls is complex:
            return self._make_extension(_COMPLEX, [value.real, value.imag])
        if cls is bytearray:
            return Ext(_BYTEARRAY, bytes(value))
        if cls in _COLLECTION_CLASSES.values():
            return self._pack_collection(value, cls, depth)
        return self._pack_exercise_object(value, cls, depth)

    def _pack_exercise_object(self, value: Any, cls: type, depth: int) -> Ext:
        """Pack an enum member, a named tuple or a plain object whose class the exercise defines."""
        class_name = self._classes.name_of(cls)
        if isinstance(value, Enum):
            if value.name in type(value).__members__:
                return self._make_extension(_ENUM, [class_name, value.name])
            return self._make_extension(_ENUM, [class_name, value.value])  # combined flags

        if not isinstance(value, tuple) and not _is_plain_class(cls):
            raise NotSerializable(f"a {cls.__name__}, which is more than a plain object")
        attributes = {name: self._pack(item, depth) for name, item in attributes_of(value).items()}
        if not isinstance(value, tuple):
            return self._make_extension(_OBJECT, [class_name, attributes])

        # Read the items with `tuple.__iter__`, because the subclass may have overridden it.
        items = [self._pack(item, depth) for item in tuple.__iter__(value)]
        if attributes:
            return self._make_extension(_TUPLE_SUBCLASS, [class_name, items, attributes])
        return self._make_extension(_TUPLE_SUBCLASS, [class_name, items])

    def _pack_collection(self, value: Any, cls: type, depth: int) -> Ext:
        """Pack a frozendict or a container from `collections`: its class name, an option and items.

        The option is the `maxlen` of a deque, or the name of the default factory of a defaultdict.
        It is None if the container has neither.
        """
        option: Any = getattr(value, "maxlen", None)
        factory = getattr(value, "default_factory", None)
        if factory is not None:
            option = str(getattr(factory, "__name__", ""))
            if _DEFAULT_FACTORIES.get(option) is not factory:
                raise NotSerializable(
                    "a defaultdict whose default is not a type such as int or list"
                )
        items = value.items() if isinstance(value, Mapping) else value
        packed_items = [self._pack(item, depth) for item in items]
        return self._make_extension(_COLLECTION, [cls.__name__, option, packed_items])

    def _make_extension(self, code: int, payload: Any) -> Ext:
        return Ext(code, self._encode(payload))

    # -- decoding

    def decode(self, data: bytes | memoryview) -> tuple[type[MessageStub], dict[str, Any]]:
        """Convert bytes to the class and the fields of a message, or raise `MalformedMessage`."""
        try:
            class_name, fields = self._decode_message(data)
            cls = self._classes.class_named(class_name)
            if not issubclass(cls, MessageStub):
                raise MalformedMessage(f"{class_name[:80]!r} is not a message")
            for name in fields:
                # Reject special names such as `__class__`. This is the hot path, so ordinary names
                # are ruled out without a call.
                if name[:2] == "__":
                    _check_attribute_name(name)
        except _DECODING_ERRORS as error:
            raise MalformedMessage(f"not a message: {error}") from None
        return cls, fields

    def decode_value(self, data: bytes) -> Any:
        """Convert the bytes from `encode_value` back to a value."""
        return self._decode(data)

    def _read_extension(self, code: int, data: memoryview) -> Any:
        """Decode a value of one of our extension types. msgspec calls this for each of them."""
        read = _EXTENSION_READERS.get(code)
        if read is None:
            raise MalformedMessage(f"an extension {code}")
        return read(self, data)

    def _read_list(self, data: memoryview) -> list[Any]:
        payload = self._decode(data)
        if type(payload) is not list:
            raise MalformedMessage("a list is missing")
        return payload

    def _read_enum(self, data: memoryview) -> Any:
        """Decode an enum member from its name, or a combination of flags from its value."""
        class_name, member = self._read_list(data)
        cls = self._classes.class_named(class_name)
        if issubclass(cls, Flag) and type(member) is int:
            return cls(member)
        if not issubclass(cls, Enum) or member not in cls.__members__:
            raise MalformedMessage(f"no {class_name}.{member}")
        return cls.__members__[member]

    def _read_tuple_subclass(self, data: memoryview) -> Any:
        """Decode an instance of a subclass of tuple, such as a named tuple."""
        # A dictionary of attributes follows the items only if the instance has any.
        class_name, items, *optional_attributes = self._read_list(data)
        cls = self._classes.class_named(class_name)
        # Only a named tuple has `_fields`. Any other subclass can have any length.
        if not issubclass(cls, tuple) or len(items) != len(getattr(cls, "_fields", items)):
            raise MalformedMessage(f"{class_name} is a different tuple")
        instance = tuple.__new__(cls, items)
        attributes = optional_attributes[0] if optional_attributes else {}
        _restore_attributes(instance, attributes)
        return instance

    def _read_collection(self, data: memoryview) -> Any:
        """Decode a container that `_pack_collection` wrote."""
        class_name, option, items = self._read_list(data)
        cls = _COLLECTION_CLASSES.get(class_name)
        if cls is None:
            raise MalformedMessage("no such collection")
        if cls is deque:
            return deque(items, maxlen=option)
        if cls is defaultdict:
            if option not in (None, *_DEFAULT_FACTORIES):
                raise MalformedMessage("no such default")
            return defaultdict(_DEFAULT_FACTORIES.get(option), items)
        return cls(dict(items))

    def _read_object(self, data: memoryview) -> Any:
        """Decode an object of a plain class of the exercise, without calling its constructor."""
        class_name, attributes = self._read_list(data)
        cls = self._classes.class_named(class_name)
        if not _is_plain_class(cls):
            raise MalformedMessage(f"{class_name} is not a plain class")
        instance = _new_object(cls)
        _restore_attributes(instance, attributes)
        return instance


_EXTENSION_READERS: dict[int, Callable[[Codec, memoryview], Any]] = {
    _TUPLE: lambda codec, data: tuple(codec._read_list(data)),
    _SET: lambda codec, data: set(codec._read_list(data)),
    _FROZENSET: lambda codec, data: frozenset(codec._read_list(data)),
    _BIG_INT: lambda codec, data: int.from_bytes(data, "big", signed=True),
    _SURROGATE_TEXT: lambda codec, data: bytes(data).decode("utf-8", "surrogatepass"),
    _COMPLEX: lambda codec, data: complex(*codec._read_list(data)),
    _BYTEARRAY: lambda codec, data: bytearray(data),
    _DICT: lambda codec, data: dict(codec._read_list(data)),
    _COLLECTION: Codec._read_collection,
    _ENUM: Codec._read_enum,
    _TUPLE_SUBCLASS: Codec._read_tuple_subclass,
    _OBJECT: Codec._read_object,
}


def _check_attribute_name(name: Any) -> None:
    if type(name) is not str or (name.startswith("__") and name.endswith("__")):
        raise MalformedMessage("a field name is invalid")


def _is_plain_class(cls: type) -> bool:
    """Return whether the objects of a class have no state except their attributes."""
    if issubclass(cls, Enum):
        return False
    try:
        _new_object(cls)
    except TypeError:  # its objects are built in C, like those of list or Exception
        return False
    return True


def _restore_attributes(instance: Any, attributes: Any) -> None:
    """Set the received attributes of a new object. Raise `MalformedMessage` for invalid ones."""
    if type(attributes) is not dict:
        raise MalformedMessage("the fields are missing")
    cls: Any = type(instance)
    has_instance_dict = cls.__dictoffset__ != 0
    # The names of slots are not checked, because those of pydantic have special names.
    names_without_slot = attributes.keys() - slots_of(cls).keys()
    for name in names_without_slot:
        _check_attribute_name(name)
        if not has_instance_dict:
            raise MalformedMessage(f"a {cls.__name__} has no {name!r:.80}")
    set_attributes(instance, attributes)
