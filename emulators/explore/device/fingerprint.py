"""Fingerprint of a suspended device: a value that is equal for states with the same future.

It contains the instruction at which each function stands, the local variables that it may still
read, the values on its stack, and everything that can be reached from there, with the order of
dictionaries and sets, and with objects that are shared. `NotComparable` is raised for a value that
hides its state, such as a coroutine, an open file or a function in C at work.
"""

from __future__ import annotations

import abc
import collections
import enum
import inspect
import os
import re
from array import array
from collections.abc import Callable, Iterable
from datetime import timedelta, timezone
from decimal import Decimal
from functools import lru_cache, partial
from operator import attrgetter, itemgetter, methodcaller
from random import Random
from types import (
    BuiltinMethodType,
    CodeType,
    FrameType,
    FunctionType,
    GeneratorType,
    GetSetDescriptorType,
    MethodDescriptorType,
    MethodType,
    ModuleType,
)
from typing import Any

from emulators.bootstrap.file_locations import PACKAGE_DIR
from emulators.explore.device.code_analysis import NotComparable, analysis_of
from emulators.explore.device.value_stack import EMPTY_SLOT, stack_values
from emulators.inspection.attributes import IMMUTABLE_TYPES, attributes_of, has_hidden_c_state
from emulators.kernel.scheduler import Scheduler, Task
from emulators.Medium import Medium

Fingerprint = tuple[Any, ...]
EncodeFunction = Callable[["FingerprintEncoder", Any], None]
Tokens = list[Any]

_SEARCH_AND_KERNEL = tuple(
    os.path.join(PACKAGE_DIR, folder, "") for folder in ("explore", "kernel")
)
_MOST_DEPTH = 200
_COROUTINES = inspect.CO_COROUTINE | inspect.CO_ITERABLE_COROUTINE | inspect.CO_ASYNC_GENERATOR
_SAMPLES: tuple[Any, ...] = (
    *(iter([]), iter(()), iter(range(0)), iter(range(1 << 70)), iter({}), iter(set[int]())),
    *(iter({}.values()), iter({}.items()), iter(""), iter(b""), reversed([]), reversed({})),
    *(enumerate([]), zip(), iter(collections.deque[int]())),
)
_ITERATORS = frozenset(map(type, _SAMPLES))
"""Iterators that tell their position by ``__reduce__``, and are not changed by it."""
_BASES = frozenset(
    {object, list, dict, set, tuple, int, str, float, collections.deque, collections.OrderedDict}
    | {frozenset, collections.Counter, collections.defaultdict, bytearray}
    | {type(lru_cache(int)), *Random.__bases__}
)
"""Classes in C whose objects have no hidden state."""


def fingerprint(device: object, frames: Iterable[FrameType], *more: Any) -> Fingerprint:
    """Return the fingerprint of a device: its attributes, its frames, and `more` values.

    Raises `NotComparable` for a value that hides its state.
    """
    encoder = FingerprintEncoder()
    encoder.encode(device)
    for frame in frames:
        encoder.encode_frame(frame)
    for value in more:
        encoder.encode(value)
    return tuple(encoder.tokens)


def program_frames(suspended: Iterable[FrameType], base: CodeType) -> list[FrameType]:
    """Return the stack frames of a suspended task, outermost first, without those of the framework.

    `suspended` are all of them, the innermost first.

    Raises `NotComparable` where code in C may stand between two of them.
    """
    frames: list[FrameType] = []
    above = ""
    for frame in suspended:
        code = frame.f_code
        if code is base:
            break
        if frames or not code.co_filename.startswith(_SEARCH_AND_KERNEL):
            frames.append(frame)
        above = above if frames else code.co_name
    frames.reverse()
    for one, below in zip(frames, [*frames[1:], None], strict=True):
        if one.f_code.co_flags & _COROUTINES:
            raise NotComparable(f"a coroutine, {one.f_code.co_name}")
        if below is not None and below.f_code.co_flags & inspect.CO_GENERATOR:
            _check_driver(one, below)
        else:
            name = above if below is None else below.f_code.co_name
            analysis_of(one.f_code).require_direct_call(one.f_lasti, name)
    return frames


def _check_driver(frame: FrameType, of_generator: FrameType) -> None:
    """Raise `NotComparable` unless a frame calls a generator in a loop or by ``yield from``."""
    offset, known = frame.f_lasti, analysis_of(frame.f_code)
    name = of_generator.f_code.co_name
    if not known.advances_iterator(offset):
        raise NotComparable(f"{name}, a generator that is not called by a loop")
    below = stack_values(frame, known.depth_below_call(offset))
    driven = next(value for value in reversed(below) if value is not EMPTY_SLOT)
    if getattr(driven, "gi_frame", None) is not of_generator:
        raise NotComparable(f"{name}, a generator inside {type(driven).__name__}")


class FingerprintEncoder:
    """Writes Python values as a list of tokens; two equal lists mean equal values."""

    def __init__(self) -> None:
        self.tokens: Tokens = []
        self._met: dict[int, int] = {}
        self._alive: list[Any] = []
        self._depth = 0

    def encode_frame(self, frame: FrameType) -> None:
        """Encode a suspended stack frame, whose call `program_frames` has checked."""
        self._suspended(frame, analysis_of(frame.f_code).depth_below_call(frame.f_lasti))

    def encode_generator_frame(self, frame: FrameType) -> None:
        """Encode the stack frame of a suspended generator."""
        self._suspended(frame, analysis_of(frame.f_code).depth_at_yield(frame.f_lasti))

    def _suspended(self, frame: FrameType, count: int) -> None:
        """Encode what a suspended frame may still read: local variables and stack values."""
        offset, code = frame.f_lasti, frame.f_code
        known = analysis_of(code)
        self.tokens += (id(code), known.instruction_index(offset))
        live, values = known.live_variables(offset), frame.f_locals
        for name in known.variable_names:
            if name in live and name in values:
                self.tokens.append(name)
                self.encode(values[name])
        if count:
            self.tokens.append(count)
            for value in stack_values(frame, count):
                self.encode(value)

    def encode(self, value: Any) -> None:
        """Encode any Python value."""
        kind = type(value)
        tokens = self.tokens
        if kind in IMMUTABLE_TYPES:
            tokens.append(kind)
            tokens.append(repr(value) if kind is float else value)
            return
        if kind is tuple and _is_plain_tuple(value):  # nobody can tell one from an equal one
            self.encode_items(tuple, value)
            return
        place = self._met.get(id(value))
        if place is not None:
            tokens += ("again", place)
            return
        self._met[id(value)] = len(self._met)
        write = _WRITERS.get(kind) or _writer_of(kind, value)
        self._depth += 1
        if self._depth > _MOST_DEPTH:
            raise NotComparable("something nested very deeply")
        write(self, value)
        self._depth -= 1

    def encode_items(self, kind: Any, values: Iterable[Any]) -> None:
        """Encode the items of a collection."""
        self.tokens.append(kind)
        before = len(self.tokens)
        self.tokens.append(0)
        count = 0
        for value in values:
            self.encode(value)
            count += 1
        self.tokens[before] = count

    def keep_alive(self, value: Any) -> Any:
        """Keep a temporary object alive, so that no other one gets its address."""
        self._alive.append(value)
        return value


def _is_plain_tuple(value: tuple[Any, ...]) -> bool:
    return all(
        type(item) in IMMUTABLE_TYPES or (type(item) is tuple and _is_plain_tuple(item))
        for item in value
    )


# -- how values are written


def _put_items(encoder: FingerprintEncoder, value: Any) -> None:
    encoder.encode_items(type(value), value)


def _put_pairs(encoder: FingerprintEncoder, value: Any) -> None:
    encoder.encode_items(type(value), (part for pair in list(value.items()) for part in pair))


def _put_default(encoder: FingerprintEncoder, value: Any) -> None:
    encoder.encode(value.default_factory)
    _put_pairs(encoder, value)


def _put_deque(encoder: FingerprintEncoder, value: Any) -> None:
    encoder.encode(value.maxlen)
    _put_items(encoder, value)


def _put_text(encoder: FingerprintEncoder, value: Any) -> None:
    """Encode an immutable value whose ``repr`` says all about it."""
    encoder.tokens += (type(value), repr(value))


def _put_address(encoder: FingerprintEncoder, value: Any) -> None:
    """Encode a module or built-in function by its address: it remains for the whole search."""
    encoder.tokens += ("at", id(value))


def _put_class(encoder: FingerprintEncoder, value: Any) -> None:
    """Encode a class by its memory address; a class that a function defines, by its content."""
    if not _is_local_class(value):
        encoder.tokens += ("at", id(value))
        return
    encoder.tokens += ("class", value.__qualname__)
    encoder.encode(value.__bases__)
    for name, member in vars(value).items():
        if not isinstance(member, GetSetDescriptorType):
            encoder.tokens.append(name)
            encoder.encode(member)


def _put_function(encoder: FingerprintEncoder, value: Any) -> None:
    encoder.tokens += ("function", id(value.__code__))
    encoder.encode(value.__defaults__)
    encoder.encode(encoder.keep_alive(list((value.__kwdefaults__ or {}).items())))
    cells = value.__closure__ or ()
    encoder.tokens.append(len(cells))
    for cell in cells:
        _put_cell(encoder, cell)


def _put_cell(encoder: FingerprintEncoder, cell: Any) -> None:
    place = encoder._met.get(id(cell))
    if place is not None:
        encoder.tokens += ("again", place)
        return
    encoder._met[id(cell)] = len(encoder._met)
    try:
        content = cell.cell_contents
    except ValueError:
        encoder.tokens.append("empty")
    else:
        encoder.encode(content)


def _put_method(encoder: FingerprintEncoder, value: Any) -> None:
    encoder.tokens.append("method")
    encoder.encode(value.__func__)
    encoder.encode(value.__self__)


def _put_builtin(encoder: FingerprintEncoder, value: Any) -> None:
    owner = value.__self__
    encoder.tokens += ("builtin", value.__name__)
    encoder.encode(None if isinstance(owner, ModuleType) else owner)


def _put_member(encoder: FingerprintEncoder, value: Any) -> None:
    encoder.tokens += ("member", id(type(value)), value._name_)


def _put_reduced(encoder: FingerprintEncoder, value: Any) -> None:
    """Encode an object in C by what pickle would keep of it."""
    reduced = encoder.keep_alive(value.__reduce__())
    encoder.tokens.append(type(value))
    encoder.encode(encoder.keep_alive(list(reduced[1:])))


def _put_generator(encoder: FingerprintEncoder, value: Any) -> None:
    """Encode a generator; the frame of a running one is encoded with that of its caller."""
    frame = value.gi_frame
    encoder.tokens += ("generator", id(value.gi_code), frame is None, value.gi_running)
    if frame is not None and not value.gi_running:
        encoder.encode_generator_frame(frame)


def _put_medium(encoder: FingerprintEncoder, value: Any) -> None:
    encoder.tokens += ("medium", value._id)


def _put_logger(encoder: FingerprintEncoder, value: Any) -> None:
    encoder.tokens += ("logging", value.name)


def _put_task(encoder: FingerprintEncoder, value: Any) -> None:
    encoder.tokens += ("task", value.number, value.alive)


def _put_type_only(encoder: FingerprintEncoder, value: Any) -> None:
    encoder.tokens.append(type(value))


def _put_object(encoder: FingerprintEncoder, value: Any) -> None:
    """Encode an object of a Python class: the part inherited from C, and its attributes."""
    kind: Any = type(value)
    tokens = encoder.tokens
    if _is_local_class(kind):
        encoder.encode(kind)
    else:
        tokens.append(kind)
    if (inherited := _inherited_writer(kind)) is not None:
        inherited(encoder, value)
    attributes = attributes_of(value)
    tokens.append(len(attributes))
    for name, content in attributes.items():
        tokens.append(name)
        encoder.encode(content)


@lru_cache(maxsize=256)
def _inherited_writer(kind: type) -> EncodeFunction | None:
    """Return the encoder for what a class inherits from C."""
    for base in kind.__mro__:
        if base in (int, str, float):
            return partial(_put_as, base)
        if base in _BUILT_IN:
            return _BUILT_IN[base]
    return None


def _put_as(kind: Any, encoder: FingerprintEncoder, value: Any) -> None:
    encoder.encode(
        encoder.keep_alive(kind.__getnewargs__(value))
    )  # not by a conversion, which a subclass may replace


_BUILT_IN: dict[Any, EncodeFunction] = {
    list: _put_items,
    tuple: _put_items,
    set: _put_items,
    frozenset: _put_items,
    collections.deque: _put_deque,
    dict: _put_pairs,
    collections.OrderedDict: _put_pairs,
    collections.Counter: _put_pairs,
    collections.defaultdict: _put_default,
    type({}.keys()): _put_items,
    type({}.values()): _put_items,
    type({}.items()): _put_items,
    range: lambda encoder, value: encoder.encode_items(
        range, (value.start, value.stop, value.step)
    ),
    bytearray: lambda encoder, value: encoder.encode(bytes(value)),
    Random: lambda encoder, value: encoder.tokens.append(value.getstate()),
    **dict.fromkeys((timedelta, timezone, Decimal), _put_text),
    type(...): _put_text,
    type: _put_class,
    ModuleType: _put_address,
    FunctionType: _put_function,
    MethodType: _put_method,
    MethodDescriptorType: _put_address,
    BuiltinMethodType: _put_builtin,
    GeneratorType: _put_generator,
    Task: _put_task,
    **dict.fromkeys(_ITERATORS, _put_reduced),
    **dict.fromkeys((partial, attrgetter, itemgetter, methodcaller, array), _put_reduced),
    re.Pattern: lambda encoder, value: encoder.encode((value.pattern, value.flags)),
    type(vars(abc.ABC).get("_abc_impl")): _put_type_only,
}
_WRITERS = dict(_BUILT_IN)
"""Writers for all classes that were met so far."""


def ignore_content_of(*kinds: type) -> None:
    """Register classes of the framework whose objects are encoded by their type only."""
    for kind in kinds:
        _WRITERS[kind] = _put_type_only


def _writer_of(kind: Any, value: Any) -> EncodeFunction:
    """Return the function that encodes objects of a class. Raises `NotComparable` for a class
    in C.
    """
    if issubclass(kind, type):
        found: EncodeFunction = _put_class
    elif issubclass(kind, enum.Enum):
        found = _put_member
    elif issubclass(kind, Medium):
        found = _put_medium
    elif is_logging_class(kind):
        found = _put_logger
    elif issubclass(kind, Scheduler):
        found = _put_type_only
    elif all(base in _BASES or not has_hidden_c_state(base) for base in kind.__mro__):
        found = _put_object
    else:
        raise NotComparable(f"an object of the class {kind.__name__}")
    if not _is_local_class(kind):
        _WRITERS[kind] = found
    return found


def is_logging_class(kind: type) -> bool:
    """Return whether a class is a logger, or one of Python's handlers: they only write.

    Each program has a ``logging`` of its own, so there is no class to compare with.
    """
    names = {base.__name__ for base in kind.__mro__ if base.__module__ == "logging"}
    return "Logger" in names or ("Handler" in names and kind.__module__.startswith("logging"))


def _is_local_class(kind: type) -> bool:
    """Return whether a class is defined inside a function, so that each call creates another
    one.
    """
    return "<locals>" in kind.__qualname__
