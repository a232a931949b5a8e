"""Warnings about global and class variables that devices share by mistake.

All devices of a run live in one process, so they can communicate through such a variable, which
real devices cannot. The variables are copied before the run, and compared after it.
"""

from __future__ import annotations

import ast
from collections import deque
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from copy import copy
from pathlib import Path
from types import NoneType
from typing import Any

from emulators.engine.inspection.syntax_trees import parse_file
from emulators.engine.stand_ins.loader import LateImport, Loader
from emulators.support.base.errors import Failure
from emulators.support.base.source_locations import (
    SourceLocation,
    display_path,
    file_of_globals,
    is_framework_file,
)

_CONTAINER_TYPES = (list, set, dict, deque, bytearray)
_DATA_TYPES = (*_CONTAINER_TYPES, int, float, str, bytes, tuple, frozenset, NoneType)


class _Variable:
    """A variable in a `namespace`, with the value that it had before the run.

    `class_name` is the class that the variable belongs to, and is empty for a global variable.
    """

    def __init__(self, namespace: Mapping[str, Any], name: str, class_name: str, file: str) -> None:
        self.name = name
        self.class_name = class_name
        self.file = file
        self._namespace = namespace
        self.take_snapshot()

    def take_snapshot(self) -> None:
        """Make the current value the one to compare with."""
        self._initial_value = self.value
        try:
            self._initial_contents = copy(self._initial_value)
        except Exception:  # copying may run code of the student's
            self._initial_contents = self._initial_value

    @property
    def value(self) -> object:
        """The current value, or None if the variable has been deleted."""
        return self._namespace.get(self.name)

    def has_changed(self) -> bool:
        """Return whether the variable has been reassigned, or its container has been modified."""
        value = self.value
        if value is not self._initial_value:
            return True
        if not isinstance(value, _CONTAINER_TYPES):
            return False
        try:
            is_equal = bool(value == self._initial_contents)
        except Exception:  # the comparison may run an `__eq__` of the student's
            return False
        return not is_equal


class SharedVariableDetector:
    """Finds the class variables and global variables that devices change during a run.

    Create it before the run. `kind` is the class of the devices; any other factory is not watched.
    """

    def __init__(self, kind: Any) -> None:
        self._variables: list[_Variable] = []
        self._loader: Loader | None = None
        classes = _student_classes_with_run(kind)
        if not classes:
            return
        run_method = classes[0].run
        self._file = run_method.__code__.co_filename
        # Only containers matter in a class: assigning to `self.count` leaves the class untouched.
        class_namespaces = {cls.__name__: vars(cls) for cls in classes}
        for class_name, namespace in class_namespaces.items():
            self._watch(namespace, _CONTAINER_TYPES, class_name, self._file)
        self._watch(run_method.__globals__, _DATA_TYPES, "", self._file)

        self._watched_files = {self._file}
        self._loader = Loader.of(run_method.__globals__)
        if self._loader is not None:
            self._watch_other_files(self._loader)
            self._loader.observe_imports(self)

    @contextmanager
    def around_import(self, late_import: LateImport) -> Iterator[None]:
        """Watch a file that a device imports. What the import itself changes does not count."""
        unchanged = [variable for variable in self._variables if not variable.has_changed()]
        yield
        for variable in unchanged:
            variable.take_snapshot()
        assert self._loader is not None
        self._watch_other_files(self._loader)

    def _watch_other_files(self, loader: Loader) -> None:
        for module in loader.student_modules():
            file = file_of_globals(vars(module))
            if file and file not in self._watched_files:
                self._watched_files.add(file)
                self._watch(vars(module), _DATA_TYPES, "", file)

    def _watch(
        self, namespace: Mapping[str, Any], types: tuple[type, ...], class_name: str, file: str
    ) -> None:
        """Remember the variables in a namespace whose values have one of the `types`."""
        for name, value in namespace.items():
            if isinstance(value, types) and not name.startswith("__"):
                self._variables.append(_Variable(namespace, name, class_name, file))

    def warnings(self) -> Iterator[Failure]:
        """Yield a warning for each global or class variable that the devices have changed."""
        reported_containers = set()  # `from board import numbers` gives one a second name
        for variable in self._variables:
            if variable.has_changed() and id(variable.value) not in reported_containers:
                if isinstance(variable.value, _CONTAINER_TYPES):
                    reported_containers.add(id(variable.value))
                yield self._make_warning(variable)

    def _make_warning(self, variable: _Variable) -> Failure:
        """Return the warning that all devices share a variable, at the line that defines it."""
        noun = "variable" if variable.value is None else type(variable.value).__name__
        prefix = f"{variable.class_name}." if variable.class_name else ""
        if variable.file != self._file:
            path = Path(variable.file)
            module_name = path.parent.name if path.stem == "__init__" else path.stem
            prefix = f"{module_name}."
        problem = f"all devices share one {noun}: {prefix}{variable.name}"
        return Failure(
            device=None,
            when="",
            problem=problem,
            place=_locate_assignment(variable.file, variable.class_name, variable.name),
            hint=f"real devices share nothing: write self.{variable.name} = … in __init__",
            fatal=False,
            summary=f"Warning: {problem}",
        )


def _student_classes_with_run(factory: object) -> list[Any]:
    """Return the classes in the MRO of `factory` in which the student has defined `run`.

    The list is empty if `factory` is not a class.
    """
    if not isinstance(factory, type):
        return []
    classes = []
    for cls in factory.__mro__:
        code = getattr(vars(cls).get("run"), "__code__", None)
        if code is not None and not is_framework_file(code.co_filename):
            classes.append(cls)
    return classes


def _locate_assignment(file: str, class_name: str, name: str) -> SourceLocation | None:
    """Return the line that assigns a class variable, or a global one if `class_name` is empty."""
    scope: Any = parse_file(file).tree
    for statement in scope.body:
        if getattr(statement, "name", None) == class_name:
            scope = statement
            break
    for statement in scope.body:
        if _assigns_name(statement, name):
            return SourceLocation(display_path(file), statement.lineno, class_name or "the file")
    return None


def _assigns_name(statement: ast.stmt, name: str) -> bool:
    """Return whether a statement has the variable `name` as a target."""
    if isinstance(statement, (ast.Assign, ast.Delete)):
        targets = statement.targets
    elif isinstance(statement, (ast.AnnAssign, ast.AugAssign, ast.For, ast.AsyncFor)):
        targets = [statement.target]
    else:
        return False
    return any(isinstance(target, ast.Name) and target.id == name for target in targets)
