"""The roles that the framework's modules declare, for decisions that depend on whose code runs.

Blame, the limits on time and the searches look at call stacks and at objects, and must know what
the framework is doing there. A module or a package says so itself, so that it can be moved:

    __roles__ = ("runs_devices", "holds_run")

A module without this line has the roles of the nearest package that has one. A module with it has
only the roles that it lists. They are strings, so that a declaration needs no import: `monitor` and
`bootstrap` may not import this package. Outside the framework, the line means nothing.
"""

from __future__ import annotations

import os
import sys
from enum import StrEnum, auto
from functools import lru_cache

from emulators.support.bootstrap.file_locations import BUNDLED_COURSE_DIR, PACKAGE_DIR

_CACHE_SIZE = 4096


class ModuleRole(StrEnum):
    """What a module does. `__roles__` has these names in lower case."""

    # -- who is to blame for an exception

    ACTS_AS_PROGRAM = auto()
    """It runs as a part of a device, like a student's code, and is blamed like that code."""
    VALIDATES_PROGRAM = auto()
    """It deliberately raises Python's own exceptions when a program does something wrong."""
    TAKES_DEVICE_CALLS = auto()
    """A device calls it, with arguments that are checked there or that `blame` can check."""
    TAKES_SUITE_CALLS = auto()
    """Suites call it directly, so a wrong call can raise anything in it."""
    CHECKS_PROPERTIES = auto()
    """It is called in the middle of a program's `send`, but its exceptions are a check's."""

    # -- whose time it uses

    CALLS_SUITE = auto()
    """It calls properties or stories. Its time is the suite's."""
    RUNS_PROGRAM = auto()
    """A test case calls it in order to run the program. Its time is not the suite's."""
    WAITS_FOR_USER = auto()
    """It waits for keyboard input, a debugger or an import, which does not make a device stuck."""

    # -- what belongs to a device

    RUNS_DEVICES = auto()
    """It calls the code of devices. Further out on a call stack, no frame is the device's."""
    SUSPENDS_DEVICES = auto()
    """It starts and suspends a device. To a search, its frames are no part of the state."""
    HOLDS_RUN = auto()
    """Its objects could affect the run, so a copy of a device must not contain them."""


def file_has_role(file: str, role: ModuleRole) -> bool:
    """Return whether the code in a file has a role. `file` is the `co_filename` of that code.

    A frame is known by its file, since a program can give its globals any name and content.
    """
    return role in _find_declaration(_owners_of_file(file))


def module_has_role(module_name: str, role: ModuleRole) -> bool:
    """Return whether a module has a role. `module_name` is the `__module__` of a class in it."""
    return role in _find_declaration(_owners_of_module(module_name))


def _find_declaration(owners: tuple[str, ...]) -> tuple[str, ...]:
    # This is not cached: a module that is still being imported has not declared its roles yet.
    for name in owners:
        module = sys.modules.get(name)
        if module is not None and "__roles__" in module.__dict__:
            roles: tuple[str, ...] = module.__roles__
            return roles
    return ()


@lru_cache(maxsize=_CACHE_SIZE)
def _owners_of_file(file: str) -> tuple[str, ...]:
    path = os.path.normpath(file)
    if not path.startswith(PACKAGE_DIR + os.sep) or path.startswith(BUNDLED_COURSE_DIR + os.sep):
        return ()
    relative_path, _ = os.path.splitext(path.removeprefix(PACKAGE_DIR))
    module_name = "emulators" + relative_path.replace(os.sep, ".")
    return _owners_of_module(module_name.removesuffix(".__init__"))


@lru_cache(maxsize=_CACHE_SIZE)
def _owners_of_module(module_name: str) -> tuple[str, ...]:
    """Return the names of a module of the framework and of its packages, the nearest first."""
    owners = []
    while module_name.startswith("emulators."):
        owners.append(module_name)
        module_name, _, _ = module_name.rpartition(".")
    return tuple(owners)
