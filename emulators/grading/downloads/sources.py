"""Python source in the forms in which it is handed in: any encoding, a notebook, typed text."""

from __future__ import annotations

import ast
import codecs
import contextlib
import json
import re
import warnings
from collections.abc import Iterator
from html.parser import HTMLParser
from importlib.util import decode_source

from emulators.grading.batch.submitted_files import Unreadable

_MOST_PARSED = 500_000
"""Bytes; a syntax tree takes a hundred times as much memory."""
_MAGIC = re.compile(r"^([ \t]*)(?:\w+ *= *(?=[%!]))?(?:%[a-z]\w*(?=\s|$)|!(?!=)).*", re.MULTILINE)
_OF_PYTHON = ("%%writefile", "%%file", "%%time", "%%capture")
"""Magic commands whose cell is Python all the same."""


def in_utf8(content: bytes) -> bytes:
    """Return a text file in an encoding that Python reads. Raises `Unreadable` if it is no text."""
    with contextlib.suppress(UnicodeError):
        if encoding := _wide_encoding(content):
            return re.sub(r"\A(#.*\n)?#.*coding[:=].*", r"\1#", content.decode(encoding)).encode()
    if b"\0" in content:
        raise Unreadable("is no text")
    try:
        decode_source(content)
    except (SyntaxError, ValueError, LookupError):
        return content.decode("cp1252", "replace").encode()
    return content


def _wide_encoding(content: bytes) -> str:
    if content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        return "utf-16"
    if re.match(rb"([^\0]\0){4}", content):
        return "utf-16-le"
    return "utf-16-be" if re.match(rb"(\0[^\0]){4}", content) else ""


def parsed(source: bytes | str) -> ast.Module | None:
    """Return the syntax tree of a source; None if it has a mistake, or is huge."""
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        try:
            return ast.parse(source) if len(source) <= _MOST_PARSED else None
        except (SyntaxError, ValueError, RecursionError, MemoryError):
            return None


# -- notebooks


def of_notebook(content: bytes) -> bytes:
    """Return the classes in a notebook's cells, and what they need. Raises `Unreadable`.

    What only tries the classes out is left out: it would run whenever the file is loaded.
    """
    try:
        cells = [cell for cell in json.loads(content)["cells"] if cell["cell_type"] == "code"]
        texts = ["".join(cell["source"]).replace("\r\n", "\n") for cell in cells]
    except (ValueError, LookupError, TypeError, RecursionError):
        raise Unreadable("is a damaged notebook") from None
    source = "\n\n".join(filter(None, map(_python_of_cell, texts))) + "\n"
    tree = parsed(source)
    if tree is not None:
        lines = source.split("\n")
        parts = ("\n".join(lines[_start(part) : part.end_lineno]) for part in _needed(tree.body))
        source = "\n\n".join(dict.fromkeys(parts)) + "\n"
    return source.encode(errors="replace")


def _python_of_cell(cell: str) -> str:
    """Return a cell without magic commands; an empty text for one that is no part of a program."""
    if cell.lstrip().startswith("%%"):
        first, _, cell = cell.lstrip().partition("\n")
        if not first.startswith(_OF_PYTHON):
            return ""
    cell = cell if parsed(cell) else _MAGIC.sub(r"\1pass", cell)
    return cell if parsed(cell) or re.search(r"^class ", cell, re.MULTILINE) else ""


def _start(statement: ast.stmt) -> int:
    decorators: list[ast.expr] = getattr(statement, "decorator_list", [])
    return (decorators[0] if decorators else statement).lineno - 1


def _needed(statements: list[ast.stmt]) -> list[ast.stmt]:
    """Return the classes, and all statements that set or change a name which these read."""
    sets = {statement: set(_names_set(statement)) for statement in statements}
    kept: set[ast.stmt] = {
        statement for statement in statements if isinstance(statement, ast.ClassDef)
    }
    wanted = {"*", "annotations", *(name for statement in kept for name in sets[statement])}
    new = set(kept)
    while new:
        wanted.update(name for statement in new for name in _names_read(statement))
        new = {statement for statement in statements if sets[statement] & wanted} - kept
        kept |= new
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


# -- typed text


def of_page(content: bytes) -> bytes:
    """Return the text of a page of HTML; only what is set as code, if there is any."""
    reader = _TextOfPage()
    reader.feed(content.decode("utf-8-sig", "replace"))
    reader.close()
    text = "".join(reader.code or reader.text)
    return text.replace("\xa0", " ").replace("\u200b", "").encode()


class _TextOfPage(HTMLParser):
    """Collects the lines of a page, and apart from these the lines in ``<pre>``."""

    def __init__(self) -> None:
        super().__init__()
        self.text: list[str] = []
        self.code: list[str] = []
        self._inside: set[str] = set()

    def handle_starttag(self, tag: str, attrs: object) -> None:
        self._inside.add(tag)
        if tag == "br":
            self.handle_data("\n")

    def handle_endtag(self, tag: str) -> None:
        if tag in ("p", "div", "pre", "li", "h1", "h2", "h3"):
            self.handle_data("\n")
        self._inside.discard(tag)

    def handle_data(self, data: str) -> None:
        if self._inside.isdisjoint({"title", "script", "style", "h1"}):
            (self.code if "pre" in self._inside else self.text).append(data)
