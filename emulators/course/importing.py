"""Imports a course's code as the packages `lectures` and `tests.lectures`, wherever it is stored.

Importing this module installs the import hook.
"""

from __future__ import annotations

import os
import sys
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from types import ModuleType

from emulators.bootstrap.course_folders import LECTURES_FOLDER, SUITES_FOLDER, course_roots

_FOLDER_BY_PACKAGE = {"lectures": LECTURES_FOLDER, "tests.lectures": SUITES_FOLDER}


class LectureFinder:
    """An import hook that finds those two packages and their modules if Python does not."""

    def find_spec(
        self, name: str, path: object = None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        """Return the import spec for one of the packages, or for a module directly inside it."""
        package = name.rpartition(".")[0]
        # With a separate course, `tests.lectures` also needs its parent package to be importable.
        is_needed_parent = name == "tests" and len(course_roots()) > 1
        if name in _FOLDER_BY_PACKAGE or is_needed_parent:
            return ModuleSpec(name, None, is_package=True)
        if package in _FOLDER_BY_PACKAGE:
            folders = [os.path.join(root, _FOLDER_BY_PACKAGE[package]) for root in course_roots()]
            return PathFinder.find_spec(name, folders)
        return None


sys.meta_path.append(LectureFinder())


def declaration_module_name(file: str) -> str:
    """Return the module name for a declaration's file, such as ``lectures.lecture42``."""
    path = file.removesuffix(f"{os.sep}__init__.py").removesuffix(".py")
    return f"{LECTURES_FOLDER}.{os.path.basename(path)}"


def import_declaration(file: str) -> ModuleType:
    """Import a declaration from its file, unless it is already loaded. Its exceptions propagate."""
    name = declaration_module_name(file)
    loaded = sys.modules.get(name)
    if loaded is not None and os.path.realpath(loaded.__file__ or "") == os.path.realpath(file):
        return loaded
    _forget_package(name)  # Another course may have a module of the same name.

    loader = SourceFileLoader(name, file)
    spec = ModuleSpec(name, loader, origin=file)
    module = ModuleType(name)
    module.__file__ = file
    module.__loader__ = loader
    module.__spec__ = spec
    if loader.is_package(name):
        search_locations = [os.path.dirname(file)]
        spec.submodule_search_locations = search_locations
        module.__path__ = search_locations
    module.__package__ = spec.parent
    sys.modules[name] = module
    try:
        loader.exec_module(module)
    except BaseException:
        _forget_package(name)
        raise
    return module


def forget_modules_in(course: str) -> None:
    """Unload the declarations and suites in a course's folder, so that an import rereads them."""
    prefixes = tuple(os.path.join(course, folder, "") for folder in _FOLDER_BY_PACKAGE.values())
    for name, module in list(sys.modules.items()):
        package = name.rpartition(".")[0]
        if package in _FOLDER_BY_PACKAGE:
            file = getattr(module, "__file__", None)
            if file and file.startswith(prefixes):
                _forget_package(name)


def _forget_package(package: str) -> None:
    """Remove a module and all its submodules from `sys.modules`."""
    prefix = f"{package}."
    for name in list(sys.modules):
        if name == package or name.startswith(prefix):
            del sys.modules[name]
