"""Imports a course's code as the packages `lectures` and `tests.lectures`, wherever it is stored.

Importing this module installs two import hooks: one finds the packages in the course's folders,
and one has the `assert` statements of their modules rewritten. A process may switch courses or see
a file edited, so this module also unloads the modules that are out of date.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Iterator, Sequence
from contextlib import suppress
from importlib import import_module
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from types import CodeType, ModuleType

from emulators.support.base.replaced_files import find_replacement
from emulators.support.bootstrap.course_folders import LECTURES_FOLDER, SUITES_FOLDER, course_roots

_SUITES_PACKAGE = "tests.lectures"
_FOLDER_BY_PACKAGE = {"lectures": LECTURES_FOLDER, _SUITES_PACKAGE: SUITES_FOLDER}
_SUITE_PREFIX = "test_lecture"

_helper_versions: list[tuple[str, int, int]] = []
"""The path, modification time and size of each module that the last suite could import."""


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


class CourseCodeFinder:
    """An import hook that gives the modules in the two packages a `CourseCodeLoader`."""

    def find_spec(
        self, name: str, path: Sequence[str] | None = None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        """Return the import spec for such a module, or None for any other."""
        if not name.startswith(("lectures.", f"{_SUITES_PACKAGE}.")):
            return None
        spec = PathFinder.find_spec(name, path) or LectureFinder().find_spec(name)
        if spec is not None and isinstance(spec.loader, SourceFileLoader):
            spec.loader = CourseCodeLoader(name, spec.loader.path)
        return spec


class CourseCodeLoader(SourceFileLoader):
    """Loads a module of a declaration or a suite, with its `assert` statements rewritten."""

    def get_code(self, fullname: str) -> CodeType | None:
        """Compile the file, unless it has nothing to rewrite and Python's bytecode will do."""
        replacement = find_replacement(self.path)
        source = self.get_data(replacement or self.path)
        if b"assert" not in source.lower():
            # Reports quote the docstrings, which ``-OO`` would remove.
            if replacement or sys.flags.optimize:
                return compile(source, self.path, "exec", dont_inherit=True, optimize=0)
            return super().get_code(fullname)
        from emulators.execution.properties.assert_rewriting import compile_with_assertions

        return compile_with_assertions(source, self.path)


sys.meta_path.insert(sys.meta_path.index(PathFinder), CourseCodeFinder())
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

    loader = CourseCodeLoader(name, file)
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


def prepare_suite_imports(suite: str) -> None:
    """Make `tests.lectures` provide the current helper modules of the suite in the file `suite`.

    Python alone would search `sys.path`, where the provided helpers hide a course's edited copies
    of them. It would also keep a helper that was loaded for another course, or before an edit.
    """
    global _helper_versions
    folders = [os.path.join(root, SUITES_FOLDER) for root in course_roots()]
    suite_folder = os.path.dirname(os.path.abspath(suite))
    if os.path.realpath(suite_folder) not in map(os.path.realpath, folders):
        folders.insert(0, suite_folder)

    try:
        package = import_module(_SUITES_PACKAGE)
    except ImportError:  # `tests` is an unrelated module, which the helpers can do without.
        package = sys.modules.setdefault(_SUITES_PACKAGE, ModuleType(_SUITES_PACKAGE))
    package.__path__ = folders

    versions = [version for folder in folders for version in _iter_helper_versions(folder)]
    if versions != _helper_versions:
        _helper_versions = versions
        _forget_helpers(package)


def _iter_helper_versions(folder: str) -> Iterator[tuple[str, int, int]]:
    """Yield the path, modification time and size of each module below a folder of suites."""
    for parent, _, names in os.walk(folder):
        for name in names:
            if name.endswith(".py") and not name.startswith(_SUITE_PREFIX):
                path = os.path.join(parent, name)
                with suppress(OSError):  # An editor may leave a dangling link as a lock.
                    status = os.stat(path)
                    yield path, status.st_mtime_ns, status.st_size


def _forget_helpers(package: ModuleType) -> None:
    """Unload all modules of the package `tests.lectures`, except for the suites themselves."""
    for module_name in list(sys.modules):
        parent, _, name = module_name.rpartition(".")
        if parent == _SUITES_PACKAGE and not name.startswith(_SUITE_PREFIX):
            _forget_package(module_name)
    # `from tests.lectures import name` looks at the attributes of the package first.
    for name, value in list(vars(package).items()):
        if isinstance(value, ModuleType) and not name.startswith(_SUITE_PREFIX):
            delattr(package, name)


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
    prefix = f"{package}."
    for name in list(sys.modules):
        if name == package or name.startswith(prefix):
            del sys.modules[name]
