"""Import hook that keeps the module paths and names of earlier releases working.

It follows the tables in `emulators.base.former_names`. A module that no longer exists stands for
its successors. Every other module of the framework or of a lecture gets a `__getattr__`, which
looks up a missing name in the tables. It gets it only after it has run, so a circular import of a
former name does not work.

A course may have its own copy of a lecture from an earlier release. The rows for `lectures`
therefore never hide a module or a member that exists.
"""

import sys
from importlib import import_module
from importlib.machinery import ModuleSpec, PathFinder

from emulators.base.former_names import (
    HAS_LEFTOVERS,
    is_gone,
    read_renamed_members,
    read_renamed_names,
    read_successors,
)

TYPE_CHECKING = False  # `typing` takes a while to import
if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence
    from importlib.abc import Loader
    from types import ModuleType
    from typing import Any
else:
    ModuleType = type(sys)  # a student's file types.py may still hide Python's own module

_PREFIX = "emulators."
_LECTURES_PREFIX = "lectures."


class FormerNames:
    """Finds former modules, and adds former names to the modules of today.

    It runs before Python's own finders, so a file that an earlier release has left in `emulators`
    is ignored.
    """

    def find_spec(
        self, name: str, path: "Sequence[str] | None" = None, target: object = None
    ) -> "ModuleSpec | None":
        """Return the import spec of a module of the framework or of a lecture, or else None."""
        short_name = name.removeprefix(_PREFIX)
        if name.startswith(_LECTURES_PREFIX):
            from emulators.course.importing import CourseCodeFinder

            spec = CourseCodeFinder().find_spec(name, path)
        elif name.startswith(_PREFIX):
            is_leftover = HAS_LEFTOVERS and is_gone(short_name)
            spec = None if is_leftover else PathFinder.find_spec(name, path)
        else:
            return None

        # A folder without `__init__.py` has no loader. Git leaves one behind for its `__pycache__`.
        if spec is not None and spec.loader is not None:
            _extend_loader(spec.loader)
            return spec
        is_package = _had_submodules(short_name)
        if is_gone(short_name):
            return ModuleSpec(name, self, is_package=is_package)  # type: ignore[arg-type]
        if is_package and name.startswith(_PREFIX):
            # The package is gone, but Python imports it on the way to one of its former modules.
            return ModuleSpec(name, None, is_package=True)
        return None

    def create_module(self, spec: ModuleSpec) -> None:
        """Let Python create an ordinary empty module."""

    def exec_module(self, module: ModuleType) -> None:
        """Make a former module stand for its successors."""
        short_name = module.__name__.removeprefix(_PREFIX)
        successors = read_successors()[short_name]
        # A package keeps its name, under which Python looks for its former modules.
        if len(successors) == 1 and not _had_submodules(short_name):
            # The successor itself takes its place, so that assignments reach it too.
            sys.modules[module.__name__] = _import(successors[0])
        else:
            _add_former_names(module)


def _had_submodules(package: str) -> bool:
    return any(name.rpartition(".")[0] == package and is_gone(name) for name in read_successors())


def _extend_loader(loader: "Loader") -> None:
    """Make the loader of an existing module add the former names once it has run the module."""
    execute = loader.exec_module

    def execute_and_add_names(module: ModuleType) -> None:
        execute(module)
        _add_former_names(module)

    loader.exec_module = execute_and_add_names  # type: ignore[method-assign]


def _add_former_names(module: ModuleType) -> None:
    """Let a module look up the names that it lacks, and give its classes their former members."""
    namespace = vars(module)
    short_name = module.__name__.removeprefix(_PREFIX)
    # Not earlier: Python asks a new module for attributes that it does not have yet, and each such
    # question would search the tables.
    namespace.setdefault("__getattr__", _NameLookup(short_name, namespace).find)
    for former_name, current_name in read_renamed_members().get(short_name, {}).items():
        class_name, member = former_name.split(".")
        if short_name.startswith(_LECTURES_PREFIX):
            is_earlier_copy = class_name not in namespace or member in vars(namespace[class_name])
            if is_earlier_copy:
                continue
        setattr(namespace[class_name], member, _FormerMember(current_name))


class _NameLookup:
    """Provides the `__getattr__` of one module, which searches the module and its successors."""

    def __init__(self, short_name: str, namespace: "dict[str, Any]") -> None:
        self._short_name = short_name
        self._namespace = namespace

    def find(self, name: str) -> object:
        """Return the object that has this name today, or that used to have it.

        The name may have changed again in each module that it moved to. It may also have become a
        member of a class, which the table writes as ``Class.member``.
        """
        if name == "__path__":  # every `from … import` asks for it, so answer at once
            raise AttributeError(name)
        if name == "__all__":  # for `import *`
            return self._list_public_names()
        if not self._is_found_by_python(name):
            current_name = name
            for module, namespace in self._iter_namespaces():
                if current_name not in namespace:
                    renamed = read_renamed_names().get(module, {})
                    current_name = renamed.get(current_name, current_name)
                owner, _, member = current_name.partition(".")
                if owner in namespace:
                    return getattr(namespace[owner], member) if member else namespace[owner]
        raise AttributeError(f"module {self._namespace['__name__']!r} has no attribute {name!r}")

    def _is_found_by_python(self, name: str) -> bool:
        """Return whether the name is a special one, or a submodule that is yet to be imported.

        Such a name is left to Python, even if a successor of the module has the same name.
        """
        folders = self._namespace.get("__path__", [])
        return name.startswith("__") or PathFinder.find_spec(name, folders) is not None

    def _list_public_names(self) -> list[str]:
        """Return the current and former public names of the module and its successors."""
        names: list[str] = []
        for module, namespace in self._iter_namespaces():
            names.extend(namespace.keys())
            names.extend(read_renamed_names().get(module, {}).keys())
        return [name for name in names if not name.startswith("_")]

    def _iter_namespaces(self) -> "Iterator[tuple[str, dict[str, object]]]":
        """Yield the name and contents of this module, then of each that has taken over from it."""
        modules = [self._short_name]
        for module in modules:  # the list grows during the loop
            if module == self._short_name:
                yield module, self._namespace
            elif not is_gone(module):  # a former module has only successors, and no contents
                try:
                    successor = _import(module)
                except ModuleNotFoundError as error:
                    if error.name != module:
                        raise
                    continue  # an earlier copy of a lecture, which has not been split
                yield module, vars(successor)
            modules += [name for name in read_successors().get(module, []) if name not in modules]


class _FormerMember:
    """A descriptor that makes a method or attribute readable under its former name.

    It respects overrides of the current name. It works in one direction only: overriding or
    assigning to the former name does not change the current one.
    """

    def __init__(self, current_name: str) -> None:
        self._current_name = current_name

    def __get__(self, instance: object, owner: type) -> object:
        return getattr(owner if instance is None else instance, self._current_name)


def _import(name: str) -> ModuleType:
    """Import a module by its name in the tables, which leave out the prefix ``emulators.``."""
    return import_module(name if name.startswith(_LECTURES_PREFIX) else _PREFIX + name)


sys.meta_path.insert(0, FormerNames())
