"""Import of a course's code: the packages `lectures` and `tests.lectures`, wherever it lies."""

from __future__ import annotations

import os
import sys
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from types import ModuleType

from emulators.bootstrap.course_folders import LECTURES_FOLDER, SUITES_FOLDER, course_roots

_FOLDERS = {"lectures": LECTURES_FOLDER, "tests.lectures": SUITES_FOLDER}


class LectureFinder:
    """Import hook that finds these packages and the modules in them, if Python does not."""

    def find_spec(
        self, name: str, path: object = None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        """Return an import spec for one of the packages, or for a module right inside it."""
        package = name.rpartition(".")[0]
        if name in _FOLDERS or (name == "tests" and len(course_roots()) > 1):
            return ModuleSpec(name, None, is_package=True)
        if package in _FOLDERS:
            folders = [os.path.join(home, _FOLDERS[package]) for home in course_roots()]
            return PathFinder.find_spec(name, folders)
        return None


sys.meta_path.append(LectureFinder())


def declaration_module_name(file: str) -> str:
    """Return the name under which the file of a declaration is imported."""
    path = file.removesuffix(f"{os.sep}__init__.py").removesuffix(".py")
    return f"{LECTURES_FOLDER}.{os.path.basename(path)}"


def import_declaration(file: str) -> ModuleType:
    """Return the module in the file of a declaration. Raises what the file raises."""
    name = declaration_module_name(file)
    known = sys.modules.get(name)
    if known is not None and os.path.realpath(known.__file__ or "") == os.path.realpath(file):
        return known
    _forget(name)  # that of another course
    loader = SourceFileLoader(name, file)
    module = ModuleType(name)
    module.__file__, module.__loader__ = file, loader
    module.__spec__ = spec = ModuleSpec(name, loader, origin=file)
    if loader.is_package(name):
        module.__path__ = spec.submodule_search_locations = [os.path.dirname(file)]
    module.__package__ = spec.parent
    sys.modules[name] = module
    try:
        loader.exec_module(module)
    except BaseException:
        _forget(name)
        raise
    return module


def forget_modules_in(course: str) -> None:
    """Let the next import of a course's code read the files again."""
    inside = tuple(os.path.join(course, folder, "") for folder in _FOLDERS.values())
    for name, module in list(sys.modules.items()):
        file = getattr(module, "__file__", None) if name.rpartition(".")[0] in _FOLDERS else None
        if file and file.startswith(inside):
            _forget(name)


def _forget(package: str) -> None:
    for name in [name for name in sys.modules if f"{name}.".startswith(f"{package}.")]:
        del sys.modules[name]
