"""The names that a release defines, with their parameters, read from its source."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator
from pathlib import Path

_SHOWN = ("README.md", "docs/**/*", "exercises/*", "lectures/**/*", "tests/lectures/*", "*.py")
_NAME = re.compile(r"(\w+)(?: as \w+)?")
_IMPORT = re.compile(r"from (emulators[\w.]*) import (\([^)]*\)|[\w, ]+)")


def names_of(release: Path) -> dict[str, dict[str, str]]:
    """Return the public names of each module. That of a function or method has its parameters."""
    files = [
        *(release / "emulators").rglob("*.py"),
        *(release / "lectures").rglob("*.py"),
    ]
    return {
        _module(file.relative_to(release)): dict(_defined(ast.parse(file.read_bytes()).body))
        for file in sorted(files)
    }


def shown_by(release: Path) -> list[tuple[str, str]]:
    """Return what the manual, lectures, suites and exercises of a release import, by module."""
    files = (file for pattern in _SHOWN for file in release.glob(pattern))
    texts = (file.read_text("utf-8") for file in files if file.suffix in (".md", ".py"))
    imports = (found for text in texts for found in _IMPORT.findall(text))
    return sorted({(home, name) for home, names in imports for name in _NAME.findall(names)})


def _module(file: Path) -> str:
    return ".".join(file.with_suffix("").parts).removesuffix(".__init__")


def _defined(body: list[ast.stmt], owner: str = "") -> Iterator[tuple[str, str]]:
    for node in body:
        if isinstance(node, ast.FunctionDef) and (node.name[0] != "_" or node.name == "__init__"):
            is_property = any("property" in ast.unparse(mark) for mark in node.decorator_list)
            is_setter = any(".setter" in ast.unparse(mark) for mark in node.decorator_list)
            yield owner + node.name, "" if is_property or is_setter else _parameters(node)
        elif isinstance(node, ast.ClassDef) and node.name[0] != "_":
            yield owner + node.name, ""
            yield from _defined(node.body, f"{owner}{node.name}.")
        elif isinstance(node, (ast.Assign, ast.AnnAssign)) and not owner and node.value:
            targets = node.targets if isinstance(node, ast.Assign) else [node.target]
            names = (name for target in targets for name in ast.walk(target))
            yield from (
                (name.id, "") for name in names if isinstance(name, ast.Name) and name.id[0] != "_"
            )


def _parameters(function: ast.FunctionDef) -> str:
    """Return the parameters without their types, and with ``...`` for each default."""
    arguments = function.args
    for argument in ast.walk(arguments):
        if isinstance(argument, ast.arg):
            argument.annotation = None
    arguments.defaults = [ast.Constant(...) for _ in arguments.defaults]
    arguments.kw_defaults = [default and ast.Constant(...) for default in arguments.kw_defaults]
    return f"({ast.unparse(arguments)})"
