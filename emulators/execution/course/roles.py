"""Finds roles: the device classes that are part of an algorithm, and cannot run on their own."""

from __future__ import annotations

import ast
from collections.abc import Iterable, Mapping, Sequence
from functools import lru_cache
from typing import TYPE_CHECKING, TypeGuard

from emulators.engine.inspection.device_classes import find_algorithms, find_bases
from emulators.engine.inspection.source import cached_syntax_tree, read_source
from emulators.execution.course.declaration import Lecture
from emulators.support.base.file_cache import cached_while_files_unchanged
from emulators.support.base.usage_error import UsageError
from emulators.System import System

if TYPE_CHECKING:
    from pathlib import Path
    from types import ModuleType


class MissingVictims(UsageError):
    """Raised if no device has one of the classes that are to crash, lie or be cut off."""


def roles_in(lecture: Lecture, path: Path | str) -> dict[str, str]:
    """Map each role in an exercise file to the algorithm that it belongs to.

    A role is declared by the lecture, or listed by a `System` in the file. A subclass of a role is
    a role too. Raises SyntaxError and OSError.
    """
    roles = {
        role: name for name, algorithm in lecture.algorithms.items() for role in algorithm.roles
    }
    for system, table in role_tables(path).items():
        if isinstance(table, ast.Dict):
            for key in table.keys:
                if isinstance(key, ast.Name):
                    roles.setdefault(key.id, system)
    if not roles:
        return roles
    for name, bases in find_bases(path).items():
        for base in bases:
            if base in roles:
                roles.setdefault(name, roles[base])
    return roles


def algorithms_and_parts(lecture: Lecture, path: Path | str) -> tuple[list[str], list[str]]:
    """Return the device classes of a file that can be run, and those that are only roles or bases.

    Raises SyntaxError and OSError.
    """
    parts = list(roles_in(lecture, path))
    parts += [name for name, algorithm in lecture.algorithms.items() if algorithm.only_extended]
    algorithms = [name for name in find_algorithms(path) if name not in parts]
    return algorithms, parts


def default_algorithm(lecture: Lecture, algorithms: Sequence[str]) -> str:
    """Return which of a file's `algorithms` runs by default, or "" if the list is empty.

    An algorithm that needs a certain number of devices is preferred. Otherwise the default is the
    first one that does not fail on purpose, so that the first run of a template succeeds.
    """
    for name in lecture.fixed_size_algorithms:
        if name in algorithms:
            return name
    flawed_names = {name for name, declared in lecture.algorithms.items() if declared.is_flawed}
    candidates = [name for name in algorithms if name not in flawed_names] or algorithms
    return candidates[0] if candidates else ""


@cached_while_files_unchanged
def role_tables(path: Path | str) -> Mapping[str, ast.expr]:
    """Return the expression that each class assigns to `roles`. Raises SyntaxError and OSError."""
    source = read_source(path)
    if b"roles" not in source:  # There is no need to parse the file.
        return {}
    return _parse_role_tables(source)


@lru_cache(maxsize=16)
def _parse_role_tables(source: bytes) -> Mapping[str, ast.expr]:
    """Find ``roles = ...``, with or without a type hint, in each top-level subclass."""
    tables: dict[str, ast.expr] = {}
    for definition in cached_syntax_tree(source).body:
        if not isinstance(definition, ast.ClassDef) or not definition.bases:
            continue
        tables.pop(definition.name, None)  # This definition replaces any earlier one.
        for statement in definition.body:
            match statement:
                case ast.Assign(targets=[ast.Name("roles")], value=table):
                    tables[definition.name] = table
                case ast.AnnAssign(target=ast.Name("roles"), value=ast.expr() as table):
                    tables[definition.name] = table
    return tables


def reevaluate_roles(modules: Iterable[ModuleType]) -> None:
    """Recompute the `roles` of each `System` in the modules, after their constants have changed.

    A table such as ``roles = {Server: SERVERS}`` was evaluated when its class was defined, so it
    still has the old values. Its expression is taken from the source and evaluated again.
    """
    for module in modules:
        for name, value in vars(module).items():
            if not is_system(value):
                continue
            is_imported = value.__module__ != module.__name__
            if is_imported or not module.__file__:
                continue
            table = role_tables(module.__file__).get(name)
            if table is not None:
                code = compile(ast.Expression(table), module.__file__, "eval")
                class_namespace = dict(vars(value))
                value.roles = eval(code, vars(module), class_namespace)


def is_system(kind: object) -> TypeGuard[type[System]]:
    """Return whether a value is a subclass of `System`."""
    return isinstance(kind, type) and issubclass(kind, System)


def devices_with_roles(kind: object, devices: int, names: Iterable[str]) -> list[int]:
    """Return the indices of the devices whose class, or one of its bases, has one of the `names`.

    `kind` is the algorithm's class, and `devices` is the number of devices. Raises `MissingVictims`
    if there are names but no device matches.
    """
    # A `System` chooses a class for each device. Otherwise all devices have the algorithm's class.
    classes: Sequence[object] = kind.classes(devices) if is_system(kind) else [kind] * devices
    wanted = set(names)
    indices = []
    for index, device_class in enumerate(classes):
        if any(base.__name__ in wanted for base in getattr(device_class, "__mro__", ())):
            indices.append(index)
    if wanted and not indices:
        raise MissingVictims(
            f"the victims must be {', '.join(sorted(wanted))}, but there is no such device"
        )
    return indices
