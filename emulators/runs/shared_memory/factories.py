"""Tables of roles, which factories and constructors fill in while the devices are built.

They are no shared memory, because every process could compute them for itself.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping
from types import FunctionType, ModuleType
from typing import Any

from emulators.Device import Device


def names_used_by_factory(kind: Any, module_names: Collection[str]) -> set[str]:
    """Return the global and attribute names in the code that decides which devices to build.

    That is `kind` with the functions that it calls in the program's modules, except constructors
    of devices.
    """
    if not isinstance(kind, type):
        pending = [kind]
    elif issubclass(kind, Device):
        pending = _attributes(kind, ["__new__"])
    else:
        pending = [member for base in kind.__mro__ for member in vars(base).values()]
    names: set[str] = set()
    visited: set[FunctionType] = set()
    while pending:
        member = pending.pop()
        function = member.__func__ if isinstance(member, (classmethod, staticmethod)) else member
        if not isinstance(function, FunctionType) or function in visited:
            continue
        visited.add(function)
        used = function.__code__.co_names
        names.update(used)
        if function.__module__ in module_names:
            callable_names = [name for name in used if name != "__init__"]
            for value in [kind, *map(function.__globals__.get, used)]:
                pending += [value, *_attributes(value, callable_names)]
    return names


def complete_member_list(initial: Any, copies: Mapping[int, Any]) -> None:
    """Enter all members in each copy of a list or set, if devices have added only their own index.

    `copies` has each device's copy as its constructor left it. Anything else that a constructor
    adds may be the device's input, and stays with it.
    """
    kind = type(initial)
    if kind not in (list, set) or initial:
        return
    if any(type(own) is not kind for own in copies.values()):
        return
    members = [index for index, own in sorted(copies.items()) if own]
    if any(copies[index] != kind([index]) for index in members):
        return
    for own in [initial, *copies.values()]:
        own.clear()
        if kind is list:
            own.extend(members)
        else:
            own.update(members)


def _attributes(owner: Any, names: Collection[str]) -> list[Any]:
    """Return what some names may mean as attributes of a module, a class or an object."""
    if isinstance(owner, ModuleType):
        scopes: tuple[Any, ...] = (owner,)
    else:
        scopes = owner.__mro__ if isinstance(owner, type) else type(owner).__mro__
    return [vars(scope)[name] for scope in scopes for name in names if name in vars(scope)]
