"""The program in a notebook: its device classes and what they need, without the trials."""

from __future__ import annotations

import ast
import json
import re
from collections.abc import Iterator

from emulators.grading.batch.submitted_files import Unreadable
from emulators.grading.downloads.programs import Template
from emulators.grading.downloads.sources import parsed

_MAGIC = re.compile(
    r"^([ \t]*)(?:\w+ *= *(?=[%!]))?(?:%[a-z]\w*(?=\s|$)|!(?!=)|pip install ).*", re.MULTILINE
)
_WRITES = re.compile(r"\s*%%(?:write)?file +(?:-a +)?(?:\S*/)?(\w[\w-]*\.py) *\n")
_OF_PYTHON = ("%%time", "%%capture")
"""Magic commands whose cell is Python all the same."""


def programs_of(content: bytes, template: Template) -> tuple[bytes, dict[str, bytes]]:
    """Return the program of a notebook, and the files that its cells write. Raises `Unreadable`.

    What only tries the classes out is left out: it would run whenever the file is loaded.
    """
    try:
        code = [cell for cell in json.loads(content)["cells"] if cell["cell_type"] == "code"]
        cells = ["".join(cell["source"]).replace("\r\n", "\n") for cell in code]
    except (ValueError, LookupError, TypeError, RecursionError):
        raise Unreadable("is a damaged notebook") from None
    writing = filter(None, map(_WRITES.match, cells))
    files = {found[1]: found.string[found.end() :].encode(errors="replace") for found in writing}
    return _program([*map(_python_of, cells)], template).encode(errors="replace"), files


def _python_of(cell: str) -> str:
    """Return a cell without magic commands; an empty text for one in another language."""
    if cell.lstrip().startswith("%%"):
        first, _, cell = cell.lstrip().partition("\n")
        if not first.startswith(_OF_PYTHON):
            return ""
    return cell if parsed(cell) else _MAGIC.sub(r"\1pass", cell)


def _program(cells: list[str], template: Template) -> str:
    """Join cells. One with a syntax error counts only if no other has its device classes."""
    devices = template.devices_in("\n".join(filter(parsed, cells)))
    kept = (cell for cell in cells if parsed(cell) or template.devices_in(cell) - devices)
    source = "\n\n".join(kept) + "\n"
    tree, lines = parsed(source), source.split("\n")
    if tree is None:
        return source
    needed = _needed(tree.body, {*devices, *template.names})
    parts = {(_start(part), part.end_lineno): None for part in needed}
    return "\n\n".join("\n".join(lines[start:end]) for start, end in parts) + "\n"


def _start(statement: ast.stmt) -> int:
    decorators: list[ast.expr] = getattr(statement, "decorator_list", [])
    return (decorators[0] if decorators else statement).lineno - 1


def _needed(statements: list[ast.stmt], names: set[str]) -> list[ast.stmt]:
    """Return the statements that set or change some names, or a name which those read."""
    sets = {statement: set(_names_set(statement)) for statement in statements}
    wanted = {"*", "annotations", *names}
    kept: set[ast.stmt] = set()
    while new := {statement for statement in statements if sets[statement] & wanted} - kept:
        kept |= new
        wanted.update(name for statement in new for name in _names_read(statement))
    first = [part for part in statements if getattr(part, "module", "") == "__future__"]
    return [*first, *(statement for statement in statements if statement in kept)]


def _names_set(node: ast.AST) -> Iterator[str]:
    match node:
        case ast.ClassDef(name=name) | ast.FunctionDef(name=name) | ast.Name(name, ast.Store()):
            yield name
        case ast.alias(name, own):
            yield (own or name).partition(".")[0]
        case (
            ast.Attribute(ast.Name(name), ctx=ast.Store())
            | ast.Subscript(ast.Name(name), ctx=ast.Store())
            | ast.Expr(ast.Call(ast.Attribute(ast.Name(name), "append" | "update" | "add")))
        ):
            yield name
        case _:
            yield from (name for part in ast.iter_child_nodes(node) for name in _names_set(part))


def _names_read(node: ast.AST) -> set[str]:
    """Return the names that a statement reads, except for the variables of its functions."""
    names = {name for part in ast.iter_child_nodes(node) for name in _names_read(part)}
    if isinstance(node, ast.FunctionDef):
        parts = [*ast.walk(node)]
        own = {part.arg for part in parts if isinstance(part, ast.arg)}
        stored = (part for part in parts if isinstance(getattr(part, "ctx", None), ast.Store))
        own |= {part.id for part in stored if isinstance(part, ast.Name)}
        shared = {name for part in parts if isinstance(part, ast.Global) for name in part.names}
        return names - (own - shared)
    return {node.id} if isinstance(node, ast.Name) else names
