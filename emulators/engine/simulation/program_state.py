"""Serializes the state of a running program, so that a run can prove that nothing changes any more.

Equal bytes must mean that the program has the same future. So they cover all that its code can
reach: the devices, the suspended functions with their loops, and the variables of the program's own
modules, classes and functions, except a device's unread counters. A value that hides its state is
never left out: it raises `UnreadableDevice`. The code of libraries and the framework's objects
count only by their identity.

The bytes are only compared, within one process, and never loaded. The deadlock detector imports
this module when it first needs it, because `pickle` would slow down every start.
"""

from __future__ import annotations

import abc
import io
import itertools
import operator
import pickle
import sys
import types
from collections.abc import Collection, Mapping
from functools import lru_cache
from types import (
    CellType,
    CodeType,
    FrameType,
    FunctionType,
    GeneratorType,
    GetSetDescriptorType,
    MappingProxyType,
    MemberDescriptorType,
    MethodType,
    ModuleType,
)
from typing import Any

from emulators.Device import Device
from emulators.EmulatorStub import EmulatorStub
from emulators.engine.inspection.attributes import (
    LECTURE_AUTHOR,
    PROGRAM,
    attributes_of,
    author_of,
    is_written_in_python,
)
from emulators.engine.inspection.code_analysis import NotComparable, analysis_of
from emulators.engine.inspection.frames import closure_cells, local_variables, position_in_code
from emulators.engine.inspection.value_stack import loop_iterators
from emulators.engine.kernel.scheduler import Scheduler, Task
from emulators.engine.simulation.port import Port
from emulators.engine.simulation.transport import Transport
from emulators.engine.simulation.unread_counters import REFLECTION
from emulators.Medium import Medium
from emulators.support.base.deadlock_rules import describe_unreadable
from emulators.support.base.source_locations import is_engine_file, is_program_file

_FRAMEWORK_TYPES = (EmulatorStub, Transport, Medium, Port, Scheduler, Task)
_STATELESS_TYPES = (
    CodeType,
    MemberDescriptorType,
    GetSetDescriptorType,
    type(vars(abc.ABC)["_abc_impl"]),  # the caches of an abstract class
    *((vars(types)["LazyImportType"],) if sys.version_info >= (3, 15) else ()),
)
_BOUND_C_METHOD_TYPES = (types.BuiltinMethodType, types.MethodWrapperType)
_UNBOUND_C_METHOD_TYPES = (types.MethodDescriptorType, types.WrapperDescriptorType)
_CACHED_FUNCTION_TYPE = type(lru_cache(int))
_VIEW_TYPES: tuple[type[Any], ...] = (type({}.keys()), type({}.values()), type({}.items()))


class UnreadableDevice(Exception):
    """Raised if a device can reach a state that Python does not show. The text says which."""


def serialize_program(
    devices: Mapping[int, object], scheduler: Scheduler, unread_counters: Collection[str]
) -> bytes:
    """Return bytes that are equal only for equal states, or raise `UnreadableDevice`.

    The `unread_counters` are left out if they are attributes of devices, or local variables.
    """
    tasks_by_device: dict[int, list[Task]] = {index: [] for index in devices}
    for task in scheduler.tasks:
        tasks_by_device[task.owner.index].append(task)

    buffer = io.BytesIO()
    pickler = _StatePickler(buffer, unread_counters)
    for index, tasks in tasks_by_device.items():
        try:
            pickler.dump((devices[index], [pickler.read_calls(task) for task in tasks]))
        except Exception as error:  # pickling calls methods of libraries, which may raise anything
            part = f"an object of the class {pickler.last_class.__name__}"
            if isinstance(error, NotComparable):
                part = str(error)
            raise UnreadableDevice(describe_unreadable(index, part)) from None
    if "numpy.random" in sys.modules:  # Once a program has seeded it, a draw is no input.
        pickler.dump(sys.modules["numpy.random"].get_state())
    return buffer.getvalue()


class _StatePickler(pickle.Pickler):
    """A pickler that also writes what `pickle` would refuse, or would write only by its name."""

    def __init__(self, buffer: io.BytesIO, unread_counters: Collection[str]) -> None:
        super().__init__(buffer, pickle.HIGHEST_PROTOCOL)
        self._unread_counters = unread_counters
        self.last_class: type = object
        """The class of the value that was written last, which is to blame for an error."""
        self._module_variables: dict[int, list[object]] = {}

    def read_calls(self, task: Task) -> list[object]:
        """Return the state of each function in which a task is suspended, except the engine's."""
        calls = []
        frames = [] if task.coroutine is None else task.coroutine.frames()
        for callee, frame in itertools.pairwise(frames):
            if not is_engine_file(frame.f_code.co_filename):
                analysis = analysis_of(frame.f_code)
                analysis.reject_call_through_c(frame, callee.f_code.co_name)
                calls.append(self._read_frame(frame, analysis.depth_below_call(frame.f_lasti)))
        return calls

    def _read_frame(self, frame: FrameType, stack_depth: int) -> object:
        code = frame.f_code
        loops = loop_iterators(frame, stack_depth)
        module = self._read_module(frame.f_globals, code.co_filename)
        variables = self._without_counters(local_variables(frame))
        return code, position_in_code(frame), variables, loops, module

    def _without_counters(self, variables: dict[str, Any]) -> dict[str, Any]:
        counters = {
            name: ... for name in self._unread_counters if type(variables.get(name)) in (int, float)
        }
        return variables | counters if counters else variables

    def _read_module(self, namespace: Mapping[str, Any], file: str) -> list[object] | None:
        """Return the variables of a module of the program, in a list that is written only once."""
        if not is_program_file(file):
            return None
        if id(namespace) not in self._module_variables:
            self._module_variables[id(namespace)] = _defined_values(namespace)
        return self._module_variables[id(namespace)]

    def reducer_override(self, value: Any) -> Any:
        """Return what to write for a value other than a number, a string or a plain collection."""
        if value is object:
            return NotImplemented
        self.last_class = type(value)
        state = self._read_state(value)
        if state is NotImplemented:
            return NotImplemented
        # Any constructor will do. Unlike its arguments, the state may refer back to the value.
        return object, (), state

    def _read_state(self, value: Any) -> object:
        """Return the state of a value, or `NotImplemented` if `pickle` would write all of it."""
        cls = type(value)
        if issubclass(cls, _FRAMEWORK_TYPES + _STATELESS_TYPES) or _is_output_file(value):
            return id(value)
        if issubclass(cls, type):
            if author_of(value) != PROGRAM:
                return id(value)
            return id(value), value.__bases__, _defined_values(vars(value))
        if issubclass(cls, ModuleType):
            variables = vars(value)
            if variables.get("__name__") == "random":  # Once it is seeded, a draw is no input.
                return id(value), value.getstate()
            return id(value), self._read_module(variables, variables.get("__file__") or "<none>")
        if cls is FunctionType:
            return self._read_function(value)
        if cls is GeneratorType:
            # A running generator has no state but that of its frame, which is on a task's stack.
            frame = value.gi_frame
            if frame is None or value.gi_running:
                return value.gi_code, value.gi_running
            return self._read_frame(frame, analysis_of(frame.f_code).depth_at_yield(frame.f_lasti))
        if is_written_in_python(cls) and author_of(cls) in (PROGRAM, LECTURE_AUTHOR):
            attributes = attributes_of(value)  # Its `__getstate__` might leave some of them out.
            # The engine may read the counters of other objects unnoticed, as `str(message)` does.
            if issubclass(cls, Device):
                attributes = self._without_counters(attributes)
            return cls, attributes
        if self._unread_counters and _is_reflection(value):
            name = getattr(value, "__name__", cls.__name__)
            raise NotComparable(f"a stored {name}, which may read a counter")
        return _read_built_in(value)

    def _read_function(self, function: FunctionType) -> object:
        code = function.__code__
        module = self._read_module(function.__globals__, code.co_filename)
        if module is None:  # It may be the wrapper with which a library has decorated a function.
            return code, vars(function).get("__wrapped__")
        defaults = function.__defaults__, function.__kwdefaults__
        return code, closure_cells(function), defaults, _defined_values(vars(function)), module


def _read_built_in(value: Any) -> object:
    """Return the state of a built-in value that `pickle` does not write, or `NotImplemented`."""
    cls = type(value)
    if cls is CellType:
        try:
            return [value.cell_contents]
        except ValueError:  # The variable has no value yet.
            return []
    # For a method, `pickle` would write a call of `getattr`, which looks like reflection.
    if cls is MethodType:
        return value.__self__, value.__func__
    if issubclass(cls, _BOUND_C_METHOD_TYPES) and not isinstance(value.__self__, ModuleType):
        return value.__self__, value.__qualname__
    if cls in _UNBOUND_C_METHOD_TYPES:
        return value.__objclass__, value.__name__
    if cls is property:
        return value.fget, value.fset, value.fdel
    if cls in (staticmethod, classmethod, _CACHED_FUNCTION_TYPE):
        return value.__wrapped__
    if cls in (itertools.count, itertools.repeat):
        return repr(value)
    if cls is MappingProxyType:
        return dict(value)
    if issubclass(cls, _VIEW_TYPES):
        return dict(value.mapping)
    return NotImplemented


def _is_reflection(value: Any) -> bool:
    """Return whether calling a value may read an attribute that no instruction names."""
    if issubclass(type(value), _BOUND_C_METHOD_TYPES + _UNBOUND_C_METHOD_TYPES):
        return value.__name__ in REFLECTION
    return type(value) in (operator.attrgetter, operator.methodcaller)


def _is_output_file(value: Any) -> bool:
    """Return whether a value is a file that the program cannot read, such as a log."""
    is_file = issubclass(type(value), io.IOBase) and hasattr(value, "name")
    return is_file and (value.closed or not value.readable())


def _defined_values(namespace: Mapping[str, Any]) -> list[object]:
    """Return the values in a module, class or function, without those that Python puts there."""
    return [
        value
        for name, value in namespace.items()
        if not (name.startswith("__") and name.endswith("__")) or type(value) is FunctionType
    ]
