"""Fingerprints of suspended devices, which let the search recognize a state that it has seen.

Equal fingerprints must mean that two devices behave alike from now on, or the search would skip
schedules. The converse is only a matter of speed: if equivalent states get different fingerprints,
the search merely visits both. So when in doubt, a difference counts.

A fingerprint is not a hash but a flat tuple of tokens, so there are no collisions. It describes:

- the device, and every object that can be reached from it;
- for each suspended function, its current instruction, the local variables that it may still read
  (see `code_analysis`), and the values on its stack, such as loop iterators (see `value_stack`).

Equality in the sense of ``==`` would be too coarse, since a program can observe more than that. So
the tokens also record types, the iteration order of dictionaries and sets, and which references
lead to the same object. Addresses appear only for things that outlive the devices, such as code
and modules.

Some values hide their state, such as a coroutine, an input file or a C function that is in the
middle of a call. They raise `NotComparable`, and the caller identifies the state by its history.
"""

from __future__ import annotations

import abc
import collections
import enum
import inspect
import io
import itertools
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
    CellType,
    CodeType,
    EllipsisType,
    FrameType,
    FunctionType,
    GeneratorType,
    GetSetDescriptorType,
    MethodDescriptorType,
    MethodType,
    ModuleType,
)
from typing import Any

from emulators.engine.inspection.attributes import (
    FROZEN_DICT_TYPES,
    IMMUTABLE_TYPES,
    attributes_of,
    has_hidden_c_state,
)
from emulators.engine.inspection.code_analysis import NotComparable, analysis_of
from emulators.engine.inspection.value_stack import EMPTY_SLOT, stack_values
from emulators.engine.kernel.scheduler import Scheduler, Task
from emulators.Medium import Medium, Timer
from emulators.support.base.module_roles import ModuleRole, file_has_role

Fingerprint = tuple[Any, ...]
EncodeFunction = Callable[["FingerprintEncoder", Any], None]
"""A function that appends the tokens of a value of a particular type to an encoder."""
Tokens = list[Any]

_MAX_NESTING_DEPTH = 200
_COROUTINE_FLAGS = inspect.CO_COROUTINE | inspect.CO_ITERABLE_COROUTINE | inspect.CO_ASYNC_GENERATOR

_SAMPLE_ITERATORS: tuple[Any, ...] = (
    iter([]),
    iter(()),
    iter(range(0)),
    iter(range(1 << 70)),  # a range beyond machine integers has an iterator type of its own
    iter({}),
    iter({}.values()),
    iter({}.items()),
    iter(set[int]()),
    iter(""),
    iter(b""),
    iter(collections.deque[int]()),
    reversed([]),
    reversed({}),
    enumerate([]),
    zip(),
    map(int, ()),
    filter(None, ()),
    iter(int, 0),
)
_REDUCIBLE_ITERATORS = frozenset(map(type, _SAMPLE_ITERATORS))
"""Iterator types whose ``__reduce__`` reveals their position without changing it."""
_TRANSPARENT_C_CLASSES = frozenset(
    {
        object,
        int,
        float,
        str,
        bytearray,
        list,
        tuple,
        set,
        frozenset,
        dict,
        collections.deque,
        collections.OrderedDict,
        collections.Counter,
        collections.defaultdict,
        type(lru_cache(int)),
        *Random.__bases__,
    }
)
"""Classes written in C whose instances have no hidden state."""


def fingerprint(device: object, frames: Iterable[FrameType], *more: Any) -> Fingerprint:
    """Return a key that is equal for two devices only if they are in the same state.

    `frames` are the suspended frames of the device, and `more` are further parts of its state. To
    take the fingerprint of any other value, pass it as `device`, with no frames.

    Raises `NotComparable` if a value or frame hides its state.
    """
    encoder = FingerprintEncoder()
    encoder.encode(device)
    for frame in frames:
        encoder.encode_frame(frame)
    for value in more:
        encoder.encode(value)
    return tuple(encoder.tokens)


def program_frames(suspended: Iterable[FrameType], base: CodeType) -> list[FrameType]:
    """Return the frames of a suspended task that belong in its fingerprint, outermost first.

    `suspended` yields all frames of the task, innermost first. Two parts are left out: the
    innermost frames, in which the search suspends the task, and the outermost ones, which have
    started it. Those include everything from the frame that runs `base` outward.

    A C function has no frame, so its state would be missed. Therefore this raises `NotComparable`
    unless each frame has called the next one directly.
    """
    frames: list[FrameType] = []
    suspending_function = ""  # the function of the search that the program has called
    for frame in suspended:
        code = frame.f_code
        if code is base:
            break
        if not frames and _is_scheduling_code(code):
            suspending_function = code.co_name
        else:
            frames.append(frame)
    while frames and _is_scheduling_code(frames[-1].f_code):
        frames.pop()
    frames.reverse()

    for caller, callee in itertools.zip_longest(frames, frames[1:]):
        code = caller.f_code
        if code.co_flags & _COROUTINE_FLAGS:
            raise NotComparable(f"a coroutine, {code.co_name}")
        if callee is None:
            analysis_of(code).require_direct_call(caller.f_lasti, suspending_function)
        elif callee.f_code.co_flags & inspect.CO_GENERATOR:
            _require_direct_iteration(caller, callee)
        elif not _is_function_of_timer(caller, callee):
            analysis_of(code).require_direct_call(caller.f_lasti, callee.f_code.co_name)
    return frames


def _is_scheduling_code(code: CodeType) -> bool:
    """Return whether code belongs to the framework's part that starts and suspends devices."""
    return file_has_role(code.co_filename, ModuleRole.SUSPENDS_DEVICES)


def _is_function_of_timer(caller: FrameType, callee: FrameType) -> bool:
    """Return whether `caller` fires a timer, and has called the function of `callee` directly."""
    if caller.f_code is not Timer._ring.__code__:
        return False
    function = caller.f_locals["self"]._function
    while isinstance(function, (partial, MethodType)):  # These have no state during a call.
        function = function.func if isinstance(function, partial) else function.__func__
    return isinstance(function, FunctionType) and function.__code__ is callee.f_code


def _require_direct_iteration(caller: FrameType, generator_frame: FrameType) -> None:
    """Raise `NotComparable` unless `caller` runs the generator by ``for`` or ``yield from``.

    It must iterate over the generator itself, not over a wrapper such as `enumerate`.
    """
    analysis = analysis_of(caller.f_code)
    name = generator_frame.f_code.co_name
    if not analysis.advances_iterator(caller.f_lasti):
        raise NotComparable(f"{name}, a generator that is not called by a loop")
    stack = stack_values(caller, analysis.depth_below_call(caller.f_lasti))
    iterator = next(value for value in reversed(stack) if value is not EMPTY_SLOT)
    if getattr(iterator, "gi_frame", None) is not generator_frame:
        raise NotComparable(f"{name}, a generator inside {type(iterator).__name__}")


class FingerprintEncoder:
    """Serializes values into `tokens`, so that equal token lists mean indistinguishable values.

    Objects are numbered in the order in which they are first met. A later reference to one of them
    is encoded as that number, which captures aliasing and ends cycles.
    """

    def __init__(self) -> None:
        self.tokens: Tokens = []
        self._numbers_by_id: dict[int, int] = {}
        """Numbers the objects that were encoded so far, so that later uses can refer to them."""
        self._kept_alive: list[Any] = []
        self._depth = 0

    def encode_frame(self, frame: FrameType) -> None:
        """Encode a frame that is in the middle of a call, as returned by `program_frames`."""
        stack_depth = analysis_of(frame.f_code).depth_below_call(frame.f_lasti)
        self._encode_suspended_frame(frame, stack_depth)

    def encode_generator_frame(self, frame: FrameType) -> None:
        """Encode the frame of a generator that is suspended at a ``yield``, or has not started."""
        stack_depth = analysis_of(frame.f_code).depth_at_yield(frame.f_lasti)
        self._encode_suspended_frame(frame, stack_depth)

    def _encode_suspended_frame(self, frame: FrameType, stack_depth: int) -> None:
        """Encode a frame's position, its live variables and the lowest values on its stack."""
        code = frame.f_code
        analysis = analysis_of(code)
        self.tokens += (id(code), analysis.instruction_index(frame.f_lasti))
        live_names = analysis.live_variables(frame.f_lasti)
        variables = frame.f_locals
        for name in analysis.variable_names:
            if name in live_names and name in variables:
                self.tokens.append(name)
                self.encode(variables[name])
        if stack_depth:
            self.tokens.append(stack_depth)
            for value in stack_values(frame, stack_depth):
                self.encode(value)

    def encode(self, value: Any) -> None:
        """Append the tokens of any value. Raises `NotComparable` if it hides its state."""
        # This is the hot path of taking a fingerprint.
        cls = type(value)
        tokens = self.tokens
        if cls in IMMUTABLE_TYPES:
            # The type tells 1 from True, and `repr` tells 0.0 from -0.0 and makes NaNs equal.
            tokens.append(cls)
            tokens.append(repr(value) if cls is float else value)
            return
        if cls is tuple and _is_deeply_immutable(value):  # then aliasing makes no difference
            self.encode_items(tuple, value)
            return
        number = self._numbers_by_id.get(id(value))
        if number is not None:
            # An object that was encoded before becomes a reference, which also ends any cycle.
            tokens += ("again", number)
            return
        self._numbers_by_id[id(value)] = len(self._numbers_by_id)
        encode_value = _ENCODE_FUNCTIONS.get(cls) or _choose_encode_function(cls)
        self._depth += 1
        if self._depth > _MAX_NESTING_DEPTH:
            raise NotComparable("something nested very deeply")
        encode_value(self, value)
        self._depth -= 1

    def encode_items(self, kind: Any, values: Iterable[Any]) -> None:
        """Encode a collection as its type `kind`, the number of its items, and the items."""
        self.tokens.append(kind)
        count_index = len(self.tokens)
        self.tokens.append(0)  # filled in below, because `values` may have no length
        count = 0
        for value in values:
            self.encode(value)
            count += 1
        self.tokens[count_index] = count

    def encode_cell(self, cell: CellType) -> None:
        """Encode a variable of a closure, which several functions may share."""
        number = self._numbers_by_id.get(id(cell))
        if number is not None:
            self.tokens += ("again", number)
            return
        self._numbers_by_id[id(cell)] = len(self._numbers_by_id)
        try:
            content = cell.cell_contents
        except ValueError:  # the variable is not assigned
            self.tokens.append("empty")
        else:
            self.encode(content)

    def keep_alive(self, value: Any) -> Any:
        """Hold a reference to a temporary value, and return the value.

        The encoder recognizes objects by `id`, so no later object may reuse the address of this
        one.
        """
        self._kept_alive.append(value)
        return value


def _is_deeply_immutable(items: tuple[Any, ...]) -> bool:
    """Return whether a tuple holds only immutable scalars and other such tuples."""
    for item in items:
        if type(item) in IMMUTABLE_TYPES:
            continue
        if type(item) is not tuple or not _is_deeply_immutable(item):
            return False
    return True


# -- the encode function for each type


def _encode_collection(encoder: FingerprintEncoder, collection: Iterable[Any]) -> None:
    """Encode the items in iteration order, which a program can observe even in a set."""
    encoder.encode_items(type(collection), collection)


def _encode_dict(encoder: FingerprintEncoder, mapping: dict[Any, Any]) -> None:
    keys_and_values = itertools.chain.from_iterable(list(mapping.items()))
    encoder.encode_items(type(mapping), keys_and_values)


def _encode_defaultdict(
    encoder: FingerprintEncoder, mapping: collections.defaultdict[Any, Any]
) -> None:
    encoder.encode(mapping.default_factory)
    _encode_dict(encoder, mapping)


def _encode_deque(encoder: FingerprintEncoder, queue: collections.deque[Any]) -> None:
    encoder.encode(queue.maxlen)
    _encode_collection(encoder, queue)


def _encode_range(encoder: FingerprintEncoder, numbers: range) -> None:
    encoder.encode_items(range, (numbers.start, numbers.stop, numbers.step))


def _encode_bytearray(encoder: FingerprintEncoder, data: bytearray) -> None:
    encoder.encode(bytes(data))


def _encode_random(encoder: FingerprintEncoder, rng: Random) -> None:
    encoder.tokens.append(rng.getstate())


def _encode_pattern(encoder: FingerprintEncoder, pattern: re.Pattern[Any]) -> None:
    encoder.encode((pattern.pattern, pattern.flags))


def _encode_by_repr(encoder: FingerprintEncoder, value: object) -> None:
    """Encode an immutable value that its `repr` describes completely."""
    encoder.tokens += (type(value), repr(value))


def _encode_by_address(encoder: FingerprintEncoder, value: object) -> None:
    """Encode an object that exists once for the whole search, such as a module."""
    encoder.tokens += ("at", id(value))


def _encode_by_type(encoder: FingerprintEncoder, value: object) -> None:
    """Encode an object by its type alone, because its content is no part of a device's state."""
    encoder.tokens.append(type(value))


def _encode_by_reduce(encoder: FingerprintEncoder, value: Any) -> None:
    """Encode an object written in C by the arguments and state that pickle would store."""
    _constructor, *state = encoder.keep_alive(value.__reduce__())
    encoder.tokens.append(type(value))
    encoder.encode(encoder.keep_alive(state))


def _encode_class(encoder: FingerprintEncoder, cls: type) -> None:
    """Encode a class by its address, or by its content if each replay defines it anew."""
    if not _is_local_class(cls):
        _encode_by_address(encoder, cls)
        return
    encoder.tokens += ("class", cls.__qualname__)
    encoder.encode(cls.__bases__)
    for name, member in vars(cls).items():
        # Python itself adds these descriptors, for `__dict__` and `__weakref__`.
        if not isinstance(member, GetSetDescriptorType):
            encoder.tokens.append(name)
            encoder.encode(member)


def _encode_function(encoder: FingerprintEncoder, function: FunctionType) -> None:
    """Encode a function by its code, its default arguments and its closure."""
    encoder.tokens += ("function", id(function.__code__))
    encoder.encode(function.__defaults__)
    keyword_defaults = function.__kwdefaults__ or {}
    encoder.encode(encoder.keep_alive(list(keyword_defaults.items())))
    cells = function.__closure__ or ()
    encoder.tokens.append(len(cells))
    for cell in cells:
        encoder.encode_cell(cell)


def _encode_bound_method(encoder: FingerprintEncoder, method: MethodType) -> None:
    encoder.tokens.append("method")
    encoder.encode(method.__func__)
    encoder.encode(method.__self__)


def _encode_builtin(encoder: FingerprintEncoder, builtin: BuiltinMethodType) -> None:
    """Encode a C function by its name, and a C method also by the object that it is bound to."""
    owner = builtin.__self__
    encoder.tokens += ("builtin", builtin.__name__)
    encoder.encode(None if isinstance(owner, ModuleType) else owner)


def _encode_enum_member(encoder: FingerprintEncoder, member: enum.Enum) -> None:
    encoder.tokens += ("member", id(type(member)), member._name_)


def _encode_generator(encoder: FingerprintEncoder, generator: Any) -> None:
    """Encode a generator. If it is running, its frame is encoded with the task's other frames."""
    frame = generator.gi_frame
    is_finished = frame is None
    encoder.tokens += ("generator", id(generator.gi_code), is_finished, generator.gi_running)
    if not is_finished and not generator.gi_running:
        encoder.encode_generator_frame(frame)


def _encode_medium(encoder: FingerprintEncoder, medium: Medium) -> None:
    encoder.tokens += ("medium", medium._id)


def _encode_logger(encoder: FingerprintEncoder, logger: Any) -> None:
    """Encode a logger or handler by its name alone, since a program only writes to it."""
    encoder.tokens += ("logging", logger.name)


def _encode_file(encoder: FingerprintEncoder, file: Any) -> None:
    """Encode a file that is only written to like a logger. The disk is no part of a state."""
    is_on_disk = hasattr(file, "name")
    if not is_on_disk or (not file.closed and file.readable()):
        raise NotComparable(f"an object of the class {type(file).__name__}")
    encoder.tokens += (type(file), file.name, file.closed)


def _encode_task(encoder: FingerprintEncoder, task: Task) -> None:
    encoder.tokens += ("task", task.number, task.alive)


def _encode_instance(encoder: FingerprintEncoder, instance: object) -> None:
    """Encode an instance of a Python class: its class, its built-in part and its attributes."""
    cls: Any = type(instance)
    tokens = encoder.tokens
    if _is_local_class(cls):
        encoder.encode(cls)
    else:
        tokens.append(cls)
    encode_builtin_part = _inherited_encode_function(cls)
    if encode_builtin_part is not None:
        encode_builtin_part(encoder, instance)
    attributes = attributes_of(instance)
    tokens.append(len(attributes))
    for name, value in attributes.items():
        tokens.append(name)
        encoder.encode(value)


@lru_cache(maxsize=256)
def _inherited_encode_function(cls: type) -> EncodeFunction | None:
    """Return the encode function for the built-in type that a class extends, or None."""
    for base in cls.__mro__:
        if base in (int, str, float):
            return partial(_encode_scalar_part, base)
        if base in _BUILTIN_ENCODE_FUNCTIONS:
            return _BUILTIN_ENCODE_FUNCTIONS[base]
    return None


def _encode_scalar_part(base: Any, encoder: FingerprintEncoder, instance: object) -> None:
    """Encode the plain value of an instance of a subclass of `base`: `int`, `str` or `float`."""
    # A conversion such as `int(instance)` would not do, because the subclass may override it.
    plain_value = base.__getnewargs__(instance)
    encoder.encode(encoder.keep_alive(plain_value))


_BUILTIN_ENCODE_FUNCTIONS: dict[Any, EncodeFunction] = {
    list: _encode_collection,
    tuple: _encode_collection,
    set: _encode_collection,
    frozenset: _encode_collection,
    collections.deque: _encode_deque,
    dict: _encode_dict,
    **dict.fromkeys(FROZEN_DICT_TYPES, _encode_dict),
    collections.OrderedDict: _encode_dict,
    collections.Counter: _encode_dict,
    collections.defaultdict: _encode_defaultdict,
    type({}.keys()): _encode_collection,
    type({}.values()): _encode_collection,
    type({}.items()): _encode_collection,
    range: _encode_range,
    bytearray: _encode_bytearray,
    Random: _encode_random,
    re.Pattern: _encode_pattern,
    timedelta: _encode_by_repr,
    timezone: _encode_by_repr,
    Decimal: _encode_by_repr,
    EllipsisType: _encode_by_repr,
    itertools.count: _encode_by_repr,
    type: _encode_class,
    ModuleType: _encode_by_address,
    FunctionType: _encode_function,
    MethodType: _encode_bound_method,
    MethodDescriptorType: _encode_by_address,
    BuiltinMethodType: _encode_builtin,
    GeneratorType: _encode_generator,
    Task: _encode_task,
    io.TextIOWrapper: _encode_file,
    io.BufferedWriter: _encode_file,
    partial: _encode_by_reduce,
    attrgetter: _encode_by_reduce,
    itemgetter: _encode_by_reduce,
    methodcaller: _encode_by_reduce,
    array: _encode_by_reduce,
    **dict.fromkeys(_REDUCIBLE_ITERATORS, _encode_by_reduce),
    type(vars(abc.ABC).get("_abc_impl")): _encode_by_type,  # the caches of an abstract class
}
_ENCODE_FUNCTIONS = dict(_BUILTIN_ENCODE_FUNCTIONS)
"""The encode functions of the built-in types, and of all other classes that were met so far."""


def ignore_content_of(*kinds: type) -> None:
    """Register classes of the framework whose instances are encoded by their type alone."""
    for cls in kinds:
        _ENCODE_FUNCTIONS[cls] = _encode_by_type


def _choose_encode_function(cls: type) -> EncodeFunction:
    """Choose and cache the encode function for the instances of a class.

    Raises `NotComparable` if the class keeps state in C that cannot be read.
    """
    function: EncodeFunction
    if issubclass(cls, type):
        function = _encode_class
    elif issubclass(cls, enum.Enum):
        function = _encode_enum_member
    elif issubclass(cls, Medium):
        function = _encode_medium
    elif is_logging_class(cls):
        function = _encode_logger
    elif issubclass(cls, Scheduler):
        function = _encode_by_type
    elif all(_is_transparent(base) for base in cls.__mro__):
        function = _encode_instance
    else:
        raise NotComparable(f"an object of the class {cls.__name__}")
    if not _is_local_class(cls):  # there may be a new one of those in every replay
        _ENCODE_FUNCTIONS[cls] = function
    return function


def _is_transparent(cls: type) -> bool:
    """Return whether the encoder can read all state that this class adds to its instances."""
    return cls in _TRANSPARENT_C_CLASSES or not has_hidden_c_state(cls)


def is_logging_class(cls: type) -> bool:
    """Return whether a class is a logger, or one of the standard library's log handlers.

    Each program has its own copy of `logging`, so this compares names instead of classes.
    """
    logging_bases = {base.__name__ for base in cls.__mro__ if base.__module__ == "logging"}
    if "Logger" in logging_bases:
        return True
    return "Handler" in logging_bases and cls.__module__.startswith("logging")


def _is_local_class(cls: type) -> bool:
    """Return whether a class is defined inside a function, so that each call creates it anew."""
    return "<locals>" in cls.__qualname__
