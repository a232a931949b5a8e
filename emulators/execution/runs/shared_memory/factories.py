"""Finds the tables of roles that factories and constructors fill in while devices are built.

These do not count as shared memory, because every process could compute them for itself.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from types import FunctionType, ModuleType
from typing import Any

from emulators.Device import Device


def names_used_by_factory(kind: Any, modules: Collection[ModuleType]) -> set[str]:
    """Return the global and attribute names in the code that decides which devices to build.

    `kind` is the class or function that builds them. The search follows its calls within the
    program's modules, but does not enter the constructors of devices.
    """
    module_names = {module.__name__ for module in modules}
    names: set[str] = set()
    visited: set[FunctionType] = set()
    pending = _factory_entry_points(kind)
    while pending:
        member = pending.pop()
        function = member.__func__ if isinstance(member, (classmethod, staticmethod)) else member
        if not isinstance(function, FunctionType) or function in visited:
            continue
        visited.add(function)
        names.update(function.__code__.co_names)
        if function.__module__ in module_names:
            pending += _possible_callees(function, kind, modules)
    return names


def _factory_entry_points(factory: Any) -> list[Any]:
    """Return the members of a factory that may run first when it is asked for a device."""
    if not isinstance(factory, type):
        return [factory]
    if issubclass(factory, Device):
        return _look_up_attributes(factory, ["__new__"])
    return [member for base in factory.__mro__ for member in vars(base).values()]


def _possible_callees(
    function: FunctionType, factory: Any, modules: Collection[ModuleType]
) -> list[Any]:
    """Return the values that a function might call, other than constructors.

    Code lists the names that it uses, but not whose attributes they are. So each name is tried as a
    global, and as an attribute of the factory and of each of those globals. The program's
    `modules` that the function itself imports, and their members, count as globals too.
    """
    used_names = function.__code__.co_names
    attribute_names = [name for name in used_names if name != "__init__"]
    global_values = [function.__globals__.get(name) for name in used_names]
    for module in modules:
        if any(name.endswith(module.__name__.rpartition(".")[2]) for name in used_names):
            global_values += [module, *_look_up_attributes(module, attribute_names)]
    callees = []
    for owner in [factory, *global_values]:
        callees.append(owner)
        callees += _look_up_attributes(owner, attribute_names)
    return callees


def complete_member_list(initial: Any, copies: Mapping[int, Any]) -> None:
    """If a variable is a list or set of members, give every device the complete collection.

    A collection of members starts out empty, and each constructor adds at most its own index. Any
    other variable is left alone, because what a constructor adds may be its device's private input.

    `initial` is the value before any constructor ran. `copies` maps each device to its copy, as its
    constructor left it. Both `initial` and the copies are changed in place.
    """
    container_type = type(initial)
    if container_type not in (list, set) or len(initial) > 0:
        return
    if any(type(copy) is not container_type for copy in copies.values()):
        return
    members = sorted(index for index, copy in copies.items() if copy)
    if any(copies[index] != container_type([index]) for index in members):
        return
    for container in [initial, *copies.values()]:
        container.clear()
        if container_type is list:
            container.extend(members)
        else:
            container.update(members)


def _look_up_attributes(owner: Any, names: Collection[str]) -> list[Any]:
    """Return every value that these names have in a module, or in a class and its base classes.

    For any other object, look in its class.
    """
    scopes: tuple[Any, ...]
    if isinstance(owner, ModuleType):
        scopes = (owner,)
    elif isinstance(owner, type):
        scopes = owner.__mro__
    else:
        scopes = type(owner).__mro__
    return [vars(scope)[name] for scope in scopes for name in names if name in vars(scope)]
