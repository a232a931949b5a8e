"""Source of the classes in an exercise file: what each is made of, and which others it uses."""

from __future__ import annotations

import ast
from collections.abc import Iterator
from functools import lru_cache
from pathlib import Path
from typing import Any

from emulators.inspection.source import (
    cached_syntax_tree,
    decode_source_leniently,
    parse_source,
    read_source,
)

FunctionNode = ast.FunctionDef | ast.AsyncFunctionDef


def classes_in(file: Path) -> dict[str, ast.ClassDef]:
    """Return the classes of a file by their names. Raises SyntaxError and OSError."""
    body = cached_syntax_tree(read_source(file)).body
    return {node.name: node for node in body if isinstance(node, ast.ClassDef)}


def classes_without_unused_members(source: bytes, known: frozenset[str]) -> dict[str, ast.ClassDef]:
    """Return the classes of a file without the methods and attributes that nothing reads.

    The `known` names may be read from outside.
    """
    return _classes_without(source, _unread_names(source) - known)


@lru_cache(maxsize=64)
def _unread_names(source: bytes) -> frozenset[str]:
    """Return the names of the functions and attributes that a file has, and never reads."""
    defined, read = set(), set()
    for node in ast.walk(cached_syntax_tree(source)):
        match node:
            case ast.Name(id=name) | ast.Attribute(attr=name, ctx=ast.Load()):
                read.add(name)
            case ast.Attribute(attr=name):
                defined.add(name)
            case ast.FunctionDef(name=name) if not name.startswith("__"):
                defined.add(name)
    return frozenset(defined - read)


@lru_cache(maxsize=64)
def _classes_without(source: bytes, names: frozenset[str]) -> dict[str, ast.ClassDef]:
    """Return the classes of a file without some methods, and constants given to some attributes."""

    def is_left_out(statement: ast.stmt) -> bool:
        match statement:
            case ast.FunctionDef(name=name):
                return name in names and not name.startswith("__")
            case ast.Assign(targets=targets, value=ast.Constant()):
                return all(isinstance(to, ast.Attribute) and to.attr in names for to in targets)
        return False

    tree = parse_source(source) if names else cached_syntax_tree(source)
    classes = {node.name: node for node in tree.body if isinstance(node, ast.ClassDef)}
    for part in [part for made in classes.values() for part in ast.walk(made)] if names else ():
        if isinstance(part, (ast.ClassDef, ast.FunctionDef, ast.If, ast.For, ast.While)):
            part.body = [statement for statement in part.body if not is_left_out(statement)]
    return classes


def methods_by_qualified_name(classes: dict[str, ast.ClassDef]) -> dict[str, FunctionNode]:
    """Return the methods of some classes, each by ``Class.method``."""
    return {
        f"{name}.{part.name}": part for name, made in classes.items() for part in methods_of(made)
    }


def methods_of(made: ast.ClassDef) -> list[FunctionNode]:
    """Return the methods of a class."""
    return [part for part in made.body if isinstance(part, (ast.FunctionDef, ast.AsyncFunctionDef))]


def reachable_definitions(
    classes: dict[str, ast.ClassDef], algorithm: str
) -> Iterator[tuple[str, Any]]:
    """Return a class, those that it extends or names, and the functions of all of them."""
    waiting: list[tuple[str, frozenset[str]]] = [(algorithm, frozenset())]
    seen = set()
    while waiting:
        name, replaced = waiting.pop()
        if name in seen or name not in classes:
            continue
        seen.add(name)
        made = classes[name]
        yield name, made
        own = {part.name: part for part in methods_of(made) if part.name not in replaced}
        yield from ((f"{name}.{part}", function) for part, function in own.items())
        waiting += [(used, frozenset()) for part in own.values() for used in _names_in(part)]
        inherited = replaced | own.keys()  # a base class comes first, also if it is named
        waiting += [(base.id, inherited) for base in made.bases if isinstance(base, ast.Name)]


@lru_cache(maxsize=1024)  # a grader asks again and again
def _names_in(code: ast.AST) -> tuple[str, ...]:
    return tuple(node.id for node in ast.walk(code) if isinstance(node, ast.Name))


def defines_class(file: Path, name: str) -> bool:
    """Return whether a file itself defines this class, and does not import it."""
    try:
        return name in classes_in(file)
    except (OSError, SyntaxError):
        return False


def used_classes(file: Path, name: str) -> set[str]:
    """Return the classes of a file that a class extends or names, directly or not.

    It may name them in a method, or in a class attribute, as in ``node = LeaderNode``.
    """
    try:
        classes = classes_in(file)
    except (OSError, SyntaxError):
        return set()
    used: set[str] = set()
    waiting = [name]
    while waiting:
        new = {
            part for part, _ in reachable_definitions(classes, waiting.pop()) if part in classes
        } - used
        used |= new
        lines = (line for part in new for line in classes[part].body)
        values = (line.value for line in lines if isinstance(line, (ast.Assign, ast.AnnAssign)))
        waiting += [named for value in values if value for named in _names_in(value)]
    return used - {name}


def is_runnable_class(file: Path, name: str) -> bool:
    """Return whether a file defines this class, and it has a method `run` or extends one that may.

    What only collects methods for others has none.
    """
    try:
        classes = classes_in(file)
        used = dict(reachable_definitions(classes, name))
    except (OSError, SyntaxError):
        return False
    given = set(name_with_bases(file, name).split()) - {*classes, "Device", "WorkerDevice"}
    return name in classes and (bool(given) or any(part.endswith(".run") for part in used))


def source_with_dependencies(file: Path, name: str, only_bases: bool = False) -> str:
    """Return the code of a class, without comments, with all that it uses or what it extends."""
    text = decode_source_leniently(file.read_bytes())
    defined: dict[str, ast.stmt] = {}
    try:
        for statement in cached_syntax_tree(text).body:
            if isinstance(statement, (ast.ClassDef, ast.FunctionDef)):
                defined[statement.name] = statement
            elif isinstance(statement, ast.Assign):
                names = (one.id for one in statement.targets if isinstance(one, ast.Name))
                defined |= dict.fromkeys(names, statement)
    except SyntaxError:
        return text
    waiting, parts = [name], []
    while waiting:
        made = defined.pop(waiting.pop(), None)
        if made is not None:
            parts.append(ast.unparse(made))
            bases = made.bases if isinstance(made, ast.ClassDef) else []
            named = bases if only_bases else ast.walk(made)
            waiting += [node.id for node in named if isinstance(node, ast.Name)]
    return "\n".join(parts)


def name_with_bases(file: Path, name: str) -> str:
    """Return the name of a class with those that it extends, directly or not: "Mine Given"."""
    names = [name]
    try:
        classes = classes_in(file)
    except (OSError, SyntaxError):
        return name
    for one in names:
        bases = classes[one].bases if one in classes else []
        names += [of.id for of in bases if isinstance(of, ast.Name) and of.id not in names]
    return " ".join(names)
