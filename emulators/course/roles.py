"""Roles: the classes of devices that are parts of an algorithm, and do not run by themselves."""

from __future__ import annotations

import ast
from collections.abc import Iterable, Mapping, Sequence
from functools import lru_cache
from typing import TYPE_CHECKING

from emulators.base.usage_error import UsageError
from emulators.course.declaration import Lecture
from emulators.inspection.device_classes import find_algorithms, find_bases
from emulators.inspection.source import cached_syntax_tree, read_source
from emulators.System import System

if TYPE_CHECKING:
    from pathlib import Path
    from types import ModuleType


def roles_in(lecture: Lecture, path: Path | str) -> dict[str, str]:
    """Return the roles in an exercise file, each with the first algorithm that it is a part of.

    The lecture declares them, or a `System` of the file. A class that extends a role has that role.
    Raises SyntaxError and OSError.
    """
    roles = {role: whole for whole, known in lecture.algorithms.items() for role in known.roles}
    for whole, table in role_tables(path).items():
        for key in table.keys if isinstance(table, ast.Dict) else ():
            if isinstance(key, ast.Name):
                roles.setdefault(key.id, whole)
    for name, extended in find_bases(path).items() if roles else ():
        for base in filter(roles.__contains__, extended):
            roles.setdefault(name, roles[base])
    return roles


def algorithms_and_parts(lecture: Lecture, path: Path | str) -> tuple[list[str], list[str]]:
    """Return the device classes of a file that can be run, and those that are only parts.

    Raises SyntaxError and OSError.
    """
    bases = (name for name, known in lecture.algorithms.items() if known.only_extended)
    parts = [*roles_in(lecture, path), *bases]
    return [name for name in find_algorithms(path) if name not in parts], parts


def default_algorithm(lecture: Lecture, algorithms: Sequence[str]) -> str:
    """Return with which of the algorithms of its file a lecture begins, or an empty text."""
    return next(
        (name for name in (*lecture.fixed_size_algorithms, *algorithms) if name in algorithms), ""
    )


def role_tables(path: Path | str) -> Mapping[str, ast.expr]:
    """Return what the classes of a file assign to `roles`. Raises SyntaxError and OSError."""
    source = read_source(path)
    return _role_tables(source) if b"roles" in source else {}


@lru_cache(maxsize=16)
def _role_tables(source: bytes) -> Mapping[str, ast.expr]:
    tables = {}
    for made in cached_syntax_tree(source).body:
        for line in made.body if isinstance(made, ast.ClassDef) and made.bases else ():
            match line:
                case ast.Assign([ast.Name("roles")], table) | ast.AnnAssign(
                    ast.Name("roles"), value=ast.expr() as table
                ):
                    tables[made.name] = table  # type: ignore[attr-defined]
    return tables


def reevaluate_roles(modules: Iterable[ModuleType]) -> None:
    """Evaluate the `roles` of each `System` again, because constants have been changed."""
    for module in modules:
        for name, made in vars(module).items():
            if is_system(made) and made.__module__ == module.__name__ and module.__file__:
                table = role_tables(module.__file__).get(name)
                if table is not None:
                    code = compile(ast.Expression(table), module.__file__, "eval")
                    made.roles = eval(code, vars(module), dict(vars(made)))


def is_system(kind: object) -> bool:
    """Return whether an algorithm is a `System`."""
    return isinstance(kind, type) and issubclass(kind, System)


def devices_with_roles(kind: object, devices: int, names: Iterable[str]) -> list[int]:
    """Return the devices of an algorithm whose class has one of these names, or extends one.

    Raises `UsageError` if there is none.
    """
    classes = kind.classes(devices) if is_system(kind) else [kind] * devices  # type: ignore[attr-defined]
    wanted = set(names)
    lineages = ({base.__name__ for base in getattr(role, "__mro__", ())} for role in classes)
    found = [index for index, lineage in enumerate(lineages) if lineage & wanted]
    if wanted and not found:
        raise UsageError(
            f"the victims must be {', '.join(sorted(wanted))}, but there is no such device"
        )
    return found
