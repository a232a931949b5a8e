"""Reports calls between a device and its application, such as ``deliver``, as `call` events.

A property lists the methods in `Property.calls`. They are wrapped in the classes of the exercise
modules, which each run loads anew.
"""

from __future__ import annotations

import functools
from collections.abc import Callable, Iterable
from types import FunctionType, ModuleType
from typing import TYPE_CHECKING, Any
from weakref import WeakSet

from emulators.Device import Device
from emulators.EmulatorStub import active_emulator
from emulators.engine.inspection.frames import walk_code

if TYPE_CHECKING:
    from emulators.execution.properties.property import Property

_DEVICE_METHODS = frozenset({"send"})
"""The methods that a device offers to its application. All others belong to the application."""
_WRAPPERS: WeakSet[object] = WeakSet()
"""The wrappers that `_wrap_method` has created."""
_ActiveCalls = set[tuple[str, int, int]]
"""The reported calls that have not returned yet: method name, id of the object, id of the task."""


def report_method_calls(modules: Iterable[ModuleType], properties: Iterable[Property]) -> None:
    """Wrap the methods named in `Property.calls`, so that each call is reported as an event.

    `modules` must be freshly loaded exercise modules. A name that none of their classes has ends up
    in the property's `absent_calls`.
    """
    checkers = list(properties)
    names = sorted({name for checker in checkers for name in checker.calls})
    wrapped_names: set[str] = set()
    active_calls: _ActiveCalls = set()
    for module in modules:
        for cls in _classes_defined_in(module):
            for name in names:
                if name in vars(cls) and _is_application_interface(cls, name):
                    setattr(cls, name, _wrap_member(name, vars(cls)[name], active_calls))
                    wrapped_names.add(name)
    for checker in checkers:
        if absent := tuple(name for name in checker.calls if name not in wrapped_names):
            checker.absent_calls = absent


def _classes_defined_in(module: ModuleType) -> list[type]:
    """Return the classes that a module defines, without duplicates.

    Base classes are included, because a class may have taken over the name of its base.
    """
    named_classes = [value for value in vars(module).values() if isinstance(value, type)]
    with_bases = dict.fromkeys(base for cls in named_classes for base in cls.__mro__)
    return [cls for cls in with_bases if cls.__module__ == module.__name__]


def _is_application_interface(cls: type, name: str) -> bool:
    """Return whether the method `name` of a class is called between a device and its application.

    A class that has `send` and itself calls the method is not the application, but a protocol layer
    below it.
    """
    if name in _DEVICE_METHODS:
        return issubclass(cls, Device)
    if issubclass(cls, Device):
        return False
    can_send = any(hasattr(cls, method) for method in _DEVICE_METHODS)
    if not can_send:
        return True
    members = [member for base in cls.__mro__ for member in vars(base).values()]
    methods = [member.__code__ for member in members if isinstance(member, FunctionType)]
    return not any(name in code.co_names for method in methods for code in walk_code(method))


def _wrap_member(name: str, member: Any, active_calls: _ActiveCalls) -> Any:
    """Return a reporting version of a method or a `property`. Other members are left alone."""
    if isinstance(member, property) and member.fget is not None:
        return property(_wrap_getter(name, member.fget), member.fset, member.fdel, member.__doc__)
    if callable(member):
        return _wrap_method(name, member, active_calls)
    return member


def _wrap_getter(name: str, read: Callable[[Any], Any]) -> Callable[[Any], Any]:
    """Wrap the getter of a `property`, so that each read is reported with its value."""

    def getter(self: Any) -> Any:
        value = read(self)
        emulator = active_emulator()
        if emulator is not None:
            emulator.report_call(name, value)
        return value

    return getter


def _wrap_method(name: str, member: Any, active_calls: _ActiveCalls) -> Any:
    """Wrap a method, so that each call is reported with its first argument, or else its result.

    Calls outside a run are not reported. Nor are the calls that a device makes to its own inner
    layers or base classes, because they do not pass between the device and its application.
    """

    @functools.wraps(member)
    def method(self: Any, *arguments: Any, **keywords: Any) -> Any:
        emulator = active_emulator()
        if emulator is None or (isinstance(self, Device) and not _is_outermost(self)):
            return member(self, *arguments, **keywords)
        if name in _DEVICE_METHODS and _is_overridden(method, self, name):
            return member(self, *arguments, **keywords)
        task = None if emulator.scheduler is None else emulator.scheduler.current
        call = (name, id(self), id(task))
        if call in active_calls:  # A call through `super()` is part of the call that is under way.
            return member(self, *arguments, **keywords)
        active_calls.add(call)
        try:
            if arguments or keywords:
                first_argument = arguments[0] if arguments else next(iter(keywords.values()))
                emulator.report_call(name, first_argument)
                return member(self, *arguments, **keywords)
            result = member(self)
            emulator.report_call(name, result)
            return result
        finally:
            active_calls.discard(call)

    _WRAPPERS.add(method)
    return method


def _is_overridden(wrapper: object, device: Device, name: str) -> bool:
    """Return whether the device's class overrides a wrapped method with another wrapped method.

    The application then calls the override. Only the device itself calls `wrapper`, for example to
    pass on a batch with `super().send`.
    """
    outermost = getattr(type(device), name, None)
    return outermost is not wrapper and outermost in _WRAPPERS


def _is_outermost(device: Device) -> bool:
    """Return whether an object is a device of the run, rather than a layer inside a device."""
    return device._medium._emulator.device_at(device._id) is device
