"""Stand-ins for modules of the standard library that would make a run nondeterministic.

A student's file gets them in place of `time`, `random`, `threading` and others: `loader` and
`patch_imported_files` see to that. Outside a run a stand-in does what the real module does.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import cache, partial
from importlib import import_module
from types import ModuleType
from typing import Any

from emulators.base.file_cache import cached_while_files_unchanged
from emulators.stand_ins.refusals import REFUSED_BY_MODULE, refusing_replacements
from emulators.stand_ins.threads import threading_replacements
from emulators.stand_ins.time_and_random_numbers import (
    datetime_replacements,
    random_replacements,
    secrets_replacements,
    time_replacements,
    uuid_replacements,
)

_REPLACED: dict[str, Callable[[], dict[str, Any]]] = {
    "time": time_replacements,
    "datetime": datetime_replacements,
    "random": random_replacements,
    "secrets": secrets_replacements,
    "uuid": uuid_replacements,
    "threading": threading_replacements,
}
"""By module: a function that returns the replacements for some of its names."""
UNAVAILABLE_MODULES = ("_queue",)
"""Modules in C that wait for real threads; Python has a replacement for them in its own source."""


class StandInModules:
    """Replacements for modules of the standard library in one run, each created when first
    needed.
    """

    def __init__(self) -> None:
        self._made: dict[str, ModuleType] = {}

    def __contains__(self, name: str) -> bool:
        return name in _REPLACED or name in REFUSED_BY_MODULE

    def __getitem__(self, name: str) -> ModuleType:
        if name not in self._made:
            real = import_module(name)
            own = _names_of(real)
            new = refusing_replacements(real) if name in REFUSED_BY_MODULE else _REPLACED[name]()
            self._made[name] = overlay_module(real, {**own, **new, "__virtual__": True})
        return self._made[name]


@cached_while_files_unchanged
def _names_of(module: ModuleType) -> dict[str, Any]:
    return {key: getattr(module, key) for key in list(vars(module)) if key[:2] != "__"}


def overlay_module(real: ModuleType, names: dict[str, Any]) -> ModuleType:
    """Return a module that has these names, and all others of a real one."""
    module = ModuleType(real.__name__, real.__doc__)
    vars(module).update(names, __getattr__=partial(getattr, real))
    return module


@cache
def replaced_objects() -> dict[Any, tuple[str, str]]:
    """Return the module and name of each real function or class that has a replacement."""
    found = {}
    for module, names in _REPLACED.items():
        real = import_module(module)
        for name, value in names().items():
            original = getattr(real, name, value)
            if original is not value and callable(original):
                found[original] = (module, name)
    return found
