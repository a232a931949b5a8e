"""Analyzes the source of an exercise file's classes: their methods, and the classes they use."""

from __future__ import annotations

import ast
from collections.abc import Iterator, Mapping
from functools import lru_cache
from pathlib import Path
from typing import Any

from emulators.engine.inspection.slicing import Slice
from emulators.engine.inspection.source import (
    cached_syntax_tree,
    parse_source,
    read_source,
)
from emulators.support.base.traversal import find_reachable

FunctionNode = ast.FunctionDef | ast.AsyncFunctionDef


def classes_in(file: Path) -> dict[str, ast.ClassDef]:
    """Return the top-level classes of a file by name. Raises SyntaxError and OSError."""
    return _top_level_classes(cached_syntax_tree(read_source(file)))


def _classes_or_empty(file: Path) -> dict[str, ast.ClassDef]:
    try:
        return classes_in(file)
    except OSError, SyntaxError:
        return {}


def _top_level_classes(tree: ast.Module) -> dict[str, ast.ClassDef]:
    return {node.name: node for node in tree.body if isinstance(node, ast.ClassDef)}


def classes_without_unused_members(source: bytes, known: frozenset[str]) -> dict[str, ast.ClassDef]:
    """Return the classes of a source, without the methods and attributes that nothing reads.

    The `known` names are kept, because code outside the file may read them.
    """
    return _classes_without(source, _unread_names(source) - known)


@lru_cache(maxsize=64)
def _unread_names(source: bytes) -> frozenset[str]:
    """Return the names of the functions and attributes that a source defines but never reads."""
    defined = set()
    read = set()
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
    """Return the classes of a source, without the statements that only define one of `names`."""
    if not names:
        return _top_level_classes(cached_syntax_tree(source))
    # The cached tree is shared, so removing statements needs a fresh one.
    classes = _top_level_classes(parse_source(source))
    for definition in classes.values():
        for node in list(ast.walk(definition)):
            if isinstance(node, (ast.ClassDef, ast.FunctionDef, ast.If, ast.For, ast.While)):
                node.body = [child for child in node.body if not _only_defines(child, names)]
    return classes


def _only_defines(statement: ast.stmt, names: frozenset[str]) -> bool:
    """Return whether a statement is a method in `names`, or sets such attributes to a constant."""
    match statement:
        case ast.FunctionDef(name=name):
            return name in names and not name.startswith("__")
        case ast.Assign(targets=targets, value=ast.Constant()):
            return all(
                isinstance(target, ast.Attribute) and target.attr in names for target in targets
            )
    return False


def methods_of(made: ast.ClassDef) -> list[FunctionNode]:
    """Return the methods in the body of the class definition `made`."""
    return [node for node in made.body if isinstance(node, FunctionNode)]


def reachable_definitions(
    classes: dict[str, ast.ClassDef], algorithm: str
) -> Iterator[tuple[str, Any]]:
    """Yield the name and syntax tree of each class and method that the class `algorithm` can reach.

    A class reaches its bases and the classes that its methods name. Methods have names such as
    ``Class.method``. A method of a base is left out if the subclass overrides it.
    """
    # Each entry is the name of a class, and the methods that its subclasses override.
    stack: list[tuple[str, frozenset[str]]] = [(algorithm, frozenset())]
    seen = set()
    while stack:
        class_name, overridden = stack.pop()
        if class_name in seen or class_name not in classes:
            continue
        seen.add(class_name)
        definition = classes[class_name]
        yield class_name, definition

        methods = {
            method.name: method
            for method in methods_of(definition)
            if method.name not in overridden
        }
        for method_name, method in methods.items():
            yield f"{class_name}.{method_name}", method
            stack.extend((name, frozenset()) for name in _names_in(method))
        # Bases are pushed last, so that a base that a method also names is visited as a base.
        overridden_in_bases = overridden.union(methods)
        stack.extend((base, overridden_in_bases) for base in _base_names(definition))


def _base_names(definition: ast.ClassDef) -> list[str]:
    return [base.id for base in definition.bases if isinstance(base, ast.Name)]


@lru_cache(maxsize=1024)  # a grader asks again and again
def _names_in(code: ast.AST) -> tuple[str, ...]:
    return tuple(node.id for node in ast.walk(code) if isinstance(node, ast.Name))


def defines_class(file: Path, name: str) -> bool:
    """Return whether a file defines this class itself, rather than importing it."""
    return name in _classes_or_empty(file)


def used_classes(file: Path, name: str) -> set[str]:
    """Return the classes of a file that a class extends or names, directly or not.

    It may name them in a method, or in a class attribute, as in ``node = LeaderNode``.
    """
    classes = _classes_or_empty(file)
    used: set[str] = set()
    pending = [name]
    while pending:
        for reached, _ in reachable_definitions(classes, pending.pop()):
            if reached in classes and reached not in used:
                used.add(reached)
                pending.extend(_names_in_class_attributes(classes[reached]))
    return used - {name}


def _names_in_class_attributes(definition: ast.ClassDef) -> Iterator[str]:
    for statement in definition.body:
        if isinstance(statement, (ast.Assign, ast.AnnAssign)) and statement.value is not None:
            yield from _names_in(statement.value)


def is_runnable_class(file: Path, name: str) -> bool:
    """Return whether a file defines this class, and the class may have a method `run`.

    It may if `run` is defined in the class, or in a class of the file that it extends or uses. It
    also may if it extends an imported class other than the framework's bare devices. A mixin that
    only collects methods for other classes is not runnable.
    """
    classes = _classes_or_empty(file)
    reachable = dict(reachable_definitions(classes, name))
    bare_devices = {"Device", "WorkerDevice"}
    lineage = set(name_with_bases(file, name).split())
    imported_bases = lineage - set(classes) - bare_devices
    reaches_run = any(qualified_name.endswith(".run") for qualified_name in reachable)
    return name in classes and (bool(imported_bases) or reaches_run)


def slice_definitions(definitions: Mapping[str, ast.stmt], name: str) -> list[ast.stmt]:
    """Return the definition of a name, and all other `definitions` that it names, directly or not.

    Any mention counts, even as a local variable.
    """

    def find_definition(used_name: str) -> list[ast.stmt]:
        return [definitions[used_name]] if used_name in definitions else []

    dependencies = Slice(find_definition, _names_in)
    dependencies.add_names([name])
    return dependencies.statements


def name_with_bases(file: Path, name: str) -> str:
    """Return the name of a class and those of its direct and indirect bases, joined by spaces."""
    classes = _classes_or_empty(file)
    names = find_reachable([name], lambda cls: _base_names(classes[cls]) if cls in classes else ())
    return " ".join(names)
