"""Finds the version of a definition from which a function or a class was made.

A notebook's cells can hold several versions of a class, and a file can change after its import.
The bytecode of a class cannot be compared with that of its copy: it depends on the statements
around it, and on the checks that the loader inserts. So we compile each text as Python has compiled
the original, see which definitions give the very same code, and compare their syntax trees.
"""

from __future__ import annotations
import __future__

import ast
import copy
from collections.abc import Iterable, Iterator
from functools import lru_cache
from types import CodeType, FunctionType

from emulators.engine.inspection.comparison import strip_location
from emulators.engine.inspection.frames import walk_code
from emulators.engine.inspection.source import compile_quietly, syntax_tree_or_empty
from emulators.engine.inspection.syntax_trees import find_nodes, first_line, is_docstring

_DEFINITION_NODES = (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)

Version = tuple[str, ...]
"""The syntax trees of the definitions that begin in one line. Only lambdas can share a line."""


def find_function_versions(code: CodeType, texts: Iterable[str]) -> set[Version]:
    """Return the definitions in some texts that compile to this code."""
    return {get_version_at(text, line) for text in texts for line in _find_lines(code, text)}


def find_class_versions(cls: type, texts: Iterable[str]) -> set[Version]:
    """Return the definitions in some texts that have the name and the methods of a class."""
    methods = [
        member.__code__
        for member in vars(cls).values()
        if isinstance(member, FunctionType)
        and member.__code__.co_qualname.startswith(f"{cls.__qualname__}.")
    ]
    versions = set()
    for text in texts:
        for node in find_nodes(ast.ClassDef, syntax_tree_or_empty(text)):
            if node.name != cls.__name__:
                continue
            lines = set(range(first_line(node), (node.end_lineno or node.lineno) + 1))
            if all(lines.intersection(_find_lines(method, text)) for method in methods):
                versions.add(get_version_at(text, first_line(node)))
    return versions


def get_version_at(text: str, line: int) -> Version:
    """Return the definitions that begin in a line of a text."""
    definitions: list[ast.AST] = []
    for node in find_nodes(ast.AST, syntax_tree_or_empty(text)):
        is_definition = isinstance(node, _DEFINITION_NODES) and first_line(node) == line
        is_lambda = isinstance(node, ast.Lambda) and node.lineno == line
        if is_definition or is_lambda:
            definitions.append(node)
    return tuple(map(_dump_definition, definitions))


def _dump_definition(definition: ast.AST) -> str:
    """Return a syntax tree as text, without what may differ in a faithful copy.

    A copy may indent its docstrings differently. It gets the current values of a class's constants.
    """
    definition = copy.deepcopy(definition)
    for node in ast.walk(definition):
        if isinstance(node, ast.Expr) and is_docstring(node):
            node.value = ast.Constant(None)
    if isinstance(definition, ast.ClassDef):
        for member in definition.body:
            if isinstance(member, ast.Assign) and isinstance(member.value, ast.Constant):
                member.value = ast.Constant(None)
    return ast.dump(definition)


def _find_lines(code: CodeType, text: str) -> Iterator[int]:
    """Yield the lines of a text at which a definition begins that compiles to this code."""
    inherited_flags = code.co_flags & __future__.annotations.compiler_flag  # from an earlier cell
    for candidate in _compile_all(text, inherited_flags):
        if candidate.co_name == code.co_name and strip_location(candidate) == strip_location(code):
            yield candidate.co_firstlineno


@lru_cache(maxsize=1024)
def _compile_all(text: str, flags: int) -> list[CodeType]:
    """Return all code in a text: compiled as a whole, and statement by statement, as by IPython."""
    tree = syntax_tree_or_empty(text)
    codes: list[CodeType] = []
    for part in [tree, *(ast.Module([statement], []) for statement in tree.body)]:
        try:
            codes += walk_code(compile_quietly(part, flags | ast.PyCF_ALLOW_TOP_LEVEL_AWAIT))
        except SyntaxError:  # Parsing does not find them all.
            continue
    return codes
