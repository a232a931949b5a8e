"""Calls between a device and its application, such as ``deliver``, as events for properties."""

from __future__ import annotations

import functools
from collections.abc import Iterable
from types import CodeType, FunctionType, ModuleType
from typing import TYPE_CHECKING, Any
from weakref import WeakSet

from emulators.Device import Device
from emulators.EmulatorStub import active_emulator

if TYPE_CHECKING:
    from emulators.properties.property import Property

_DEVICE_METHODS = frozenset({"send"})
"""Methods that a device offers to its application; all others belong to the application."""
_WRAPPERS: WeakSet[object] = WeakSet()
"""The methods that report their calls."""


def report_method_calls(modules: Iterable[ModuleType], properties: Iterable[Property]) -> None:
    """Wrap the methods named in `Property.calls` so that each call is reported as an event.

    These are the calls between a device and its application, in freshly loaded exercise modules.
    """
    judges = list(properties)
    wanted = sorted({name for judge in judges for name in judge.calls})
    found: set[str] = set()
    running: set[tuple[str, int, int]] = set()
    for module in modules:
        named = [value for value in vars(module).values() if isinstance(value, type)]
        # with their bases: a class may have taken the name of the one that it extends
        for cls in dict.fromkeys(base for kind in named for base in kind.__mro__):
            for name in wanted if cls.__module__ == module.__name__ else ():
                if name in vars(cls) and _is_between_device_and_application(cls, name):
                    setattr(cls, name, _reporting(name, vars(cls)[name], running))
                    found.add(name)
    for judge in judges:
        if absent := tuple(name for name in judge.calls if name not in found):
            judge.absent_calls = absent


def _is_between_device_and_application(cls: type, name: str) -> bool:
    """Return whether methods of a class are called between a device and its application.

    A class with `send` that itself calls the method is a layer below the application, and none.
    """
    if name in _DEVICE_METHODS:
        return issubclass(cls, Device)
    if issubclass(cls, Device):
        return False
    methods = (member for base in cls.__mro__ for member in vars(base).values())
    codes = [method.__code__ for method in methods if isinstance(method, FunctionType)]
    for code in codes:
        codes += [inner for inner in code.co_consts if isinstance(inner, CodeType)]
    is_layer = any(hasattr(cls, method) for method in _DEVICE_METHODS)
    return not (is_layer and any(name in code.co_names for code in codes))


def _reporting(name: str, member: Any, running: set[tuple[str, int, int]]) -> Any:
    """Return a wrapper for a method or attribute that reports each call or read access.

    `running` has the calls that are being made: a method that calls the same one of its base class
    is one call.
    """
    if isinstance(member, property) and member.fget is not None:
        read = member.fget

        def getter(self: Any) -> Any:
            value = read(self)
            emulator = active_emulator()
            if emulator is not None:
                emulator.report_call(name, value)
            return value

        return property(getter, member.fset, member.fdel, member.__doc__)
    if not callable(member):
        return member

    @functools.wraps(member)
    def method(self: Any, *arguments: Any, **named: Any) -> Any:
        emulator = active_emulator()
        if emulator is None or (isinstance(self, Device) and not _is_outermost(self)):
            return member(self, *arguments, **named)
        if name in _DEVICE_METHODS and _is_overridden(method, self, name):
            return member(self, *arguments, **named)
        call = (name, id(self), id(emulator.scheduler and emulator.scheduler.current))
        if call in running:
            return member(self, *arguments, **named)
        running.add(call)
        try:
            if arguments or named:
                emulator.report_call(name, (arguments or [*named.values()])[0])
                return member(self, *arguments, **named)
            emulator.report_call(name, result := member(self))
            return result
        finally:
            running.discard(call)

    _WRAPPERS.add(method)
    return method


def _is_overridden(method: object, device: Device, name: str) -> bool:
    """Return whether the application's calls reach another reporting method before this one.

    Then only the device itself calls this one, for example to pass on a batch by `super().send`.
    """
    offered = getattr(type(device), name, None)
    return offered is not method and offered in _WRAPPERS


def _is_outermost(device: Device) -> bool:
    """Return whether an object is a device of the run, not a layer inside one."""
    return device._medium._emulator.device_at(device._id) is device
