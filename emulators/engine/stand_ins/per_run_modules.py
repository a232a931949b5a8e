"""Lets a module of a lecture be executed afresh for each run, as part of the student's program.

A module asks for this with ``__per_run__ = True``. It then behaves as if its code stood in the
exercise file: ``--set`` reaches its constants, its class variables start anew in every run, and
its device classes can be run by name. Reports and the window treat it like the unchanged code of a
template. In return, each run has classes of its own, so properties and suites must recognize them
by name, and not with `isinstance`.

By convention, a class with a name like `BaseClient` is only there to be extended, so it is not
listed as an algorithm (see `inspection.device_classes`).
"""

from __future__ import annotations

import sys
from collections.abc import Callable, Sequence
from types import ModuleType

from emulators.engine.stand_ins import overlay_module
from emulators.engine.stand_ins.provided_programs import install_stand_ins
from emulators.support.base.source_locations import is_per_run_file


def lecture_module_for_run(
    name: str, imported_names: Sequence[str], load_afresh: Callable[[ModuleType], ModuleType]
) -> ModuleType:
    """Return the module that a program gets when it imports from a lecture.

    Python must have carried out the import already. `name` is the module in the import statement,
    and `imported_names` are the names after ``from name import``.

    A module with ``__per_run__`` is replaced by the current run's copy, which `load_afresh`
    returns. Any other module is shared between runs, and gets the stand-ins.
    """

    def for_run(shared: ModuleType) -> ModuleType:
        if is_per_run_file(vars(shared).get("__file__") or ""):
            return load_afresh(shared)
        install_stand_ins(shared)
        return shared

    module = for_run(sys.modules[name])
    for child in imported_names:  # `from package import module`
        submodule = sys.modules.get(f"{name}.{child}")
        # A package may have given the name of a submodule to something else.
        if submodule is not None and isinstance(getattr(module, child, None), ModuleType):
            module = _with_submodule(module, child, for_run(submodule))
    if imported_names:
        return module

    while "." in name:  # `import a.b.c` binds `a`, through which the program reaches `c`
        name, _, child = name.rpartition(".")
        module = _with_submodule(sys.modules[name], child, module)
    return module


def _with_submodule(package: ModuleType, name: str, submodule: ModuleType) -> ModuleType:
    """Return a package in which `name` is `submodule`, without changing the shared package."""
    if getattr(package, name, None) is submodule:
        return package
    return overlay_module(package, {name: submodule})
