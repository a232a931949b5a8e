"""Deterministic stand-ins for the parts of the standard library that a program may use.

A run must be repeatable, yet students write ordinary Python with ``time.sleep``, ``random`` and
``threading``. A stand-in is a module with the same names and signatures as the real one, in which
the nondeterministic functions are routed through the scheduler: sleeping advances a virtual clock,
a random number is a recorded decision, and a thread is one more task. Outside a run, the stand-ins
fall back on the real clock, real random numbers and real threads.

The real modules are never replaced for the whole process, because pytest, the window and every
library need them. Only the program's files see the stand-ins, in one of three ways:

- `loader` executes an exercise file afresh for each run and answers its imports, the lazy ones
  with `lazy_imports`. Start here.
- `patch_imported_files` swaps the globals of a script or test file for the duration of a run.
- `provided_programs` permanently swaps the globals of the programs that a lecture provides.

The stand-ins themselves are in `clocks`, `randomness`, `threads`, `synchronization`, `built_ins`,
`debuggers` and `console_commands`. `from_source` runs modules such as ``queue`` on top of them, and
`refusals` rejects what cannot be made deterministic. `recursion` caps the recursion limit.
"""

from __future__ import annotations

import sys
from collections.abc import Callable
from functools import cache, partial
from importlib import import_module
from types import ModuleType
from typing import Any

from emulators.engine.stand_ins import console_commands
from emulators.engine.stand_ins.clocks import datetime_replacements, time_replacements
from emulators.engine.stand_ins.randomness import (
    numpy_random_replacements,
    random_replacements,
    secrets_replacements,
    uuid_replacements,
)
from emulators.engine.stand_ins.refusals import REFUSED_BY_MODULE, refusing_replacements
from emulators.engine.stand_ins.threads import threading_replacements
from emulators.support.base.file_cache import cached_while_files_unchanged

__roles__ = ("validates_program", "holds_run")

_REPLACEMENT_FACTORIES: dict[str, Callable[[], dict[str, Any]]] = {
    "time": time_replacements,
    "datetime": datetime_replacements,
    "random": random_replacements,
    "numpy.random": numpy_random_replacements,
    "secrets": secrets_replacements,
    "uuid": uuid_replacements,
    "threading": threading_replacements,
}
"""For each module, a function that returns the replacements for some of its names."""
_MODULE_NAMES = {*_REPLACEMENT_FACTORIES, *REFUSED_BY_MODULE, *console_commands.MODULES, "numpy"}
UNAVAILABLE_MODULES = ("_queue",)
"""C modules that block real threads. Without them, Python falls back on pure Python code."""


class StandInModules:
    """The stand-in modules of one run, by name. Each is created when it is first needed."""

    def __init__(self) -> None:
        self._modules: dict[str, ModuleType] = {}

    def __contains__(self, name: str) -> bool:
        return name in _MODULE_NAMES

    def __getitem__(self, name: str) -> ModuleType:
        """Return the stand-in for the module `name`, and create it on first use."""
        if name not in self._modules:
            real_module = import_module(name)
            # `__virtual__` marks the module as a stand-in.
            namespace = {**_globals_without_dunders(real_module), "__virtual__": True}
            if name in _REPLACEMENT_FACTORIES:
                namespace |= _REPLACEMENT_FACTORIES[name]()
            if name == "numpy":
                namespace["random"] = self["numpy.random"]
            if name in REFUSED_BY_MODULE:
                namespace |= refusing_replacements(real_module)
            if name in console_commands.MODULES:
                namespace |= console_commands.console_replacements(real_module)
            self._modules[name] = overlay_module(real_module, namespace)
        return self._modules[name]


@cached_while_files_unchanged
def _globals_without_dunders(module: ModuleType) -> dict[str, Any]:
    names = list(vars(module))
    return {name: getattr(module, name) for name in names if not name.startswith("__")}


def overlay_module(real: ModuleType, names: dict[str, Any]) -> ModuleType:
    """Return a new module that contains `names` and looks up all other names in `real`."""
    module = ModuleType(real.__name__, real.__doc__)
    vars(module).update(names, __getattr__=partial(getattr, real))
    return module


def replaced_objects() -> dict[Any, tuple[str, str]]:
    """Return the real functions and classes that have stand-ins, and where to find them.

    The result maps each real object to (module name, attribute name). For example, the real
    ``time.sleep`` maps to ``("time", "sleep")``.
    """
    return _find_replaced_objects(has_numpy="numpy.random" in sys.modules)


@cache
def _find_replaced_objects(has_numpy: bool) -> dict[Any, tuple[str, str]]:
    origins = {}
    for module_name, make_replacements in _REPLACEMENT_FACTORIES.items():
        if module_name == "numpy.random" and not has_numpy:
            continue  # It is slow to import, and may not be installed.
        real_module = import_module(module_name)
        for name, replacement in make_replacements().items():
            original = getattr(real_module, name, replacement)
            if original is not replacement and callable(original):
                origins[original] = (module_name, name)
    return origins
