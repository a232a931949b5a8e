"""Source of a program: reads, decodes and parses it.

Whatever keeps a source from being parsed is raised as a `SyntaxError`. Python's warnings about a
source are left to the compiler, so that a student sees them once.
"""

from __future__ import annotations

import ast
import linecache
import os
import symtable
import warnings
from collections.abc import Callable
from functools import lru_cache
from importlib.util import decode_source
from typing import TypeVar

from emulators.base.input_limits import MB, TEXT_BYTES, read_at_most

_Result = TypeVar("_Result")
_UNNAMED = "<unknown>"


# -- files


def source_of_file(path: os.PathLike[str] | str) -> bytes:
    """Return the content of a program's file. Raises SyntaxError for a huge one, and OSError."""
    with open(path, "rb") as file:
        source = read_at_most(file, TEXT_BYTES)
    if source is None:
        raise SyntaxError(f"the file has more than {TEXT_BYTES // MB} MB", (str(path), 1, 0, None))
    return source.removeprefix(b"\xef\xbb\xbf")  # of an editor on Windows


def decoded(source: bytes) -> str:
    """Return a source as Python reads it, with line feeds; as UTF-8 where Python cannot."""
    if undecodable_line(source):
        return source.decode("utf-8-sig", "replace").replace("\r\n", "\n").replace("\r", "\n")
    return decode_source(source + b"\n" if source.endswith(b"\r") else source)  # or it is lost


def undecodable_line(source: bytes) -> int:
    """Return the number of the first line that is not in the encoding of a source, or 0."""
    at = source.find(b"\0")  # of UTF-16
    try:
        decode_source(source)
    except UnicodeDecodeError as error:
        at = error.start
    except (SyntaxError, ValueError, LookupError):  # in the lines where an encoding is declared
        at = 0
    return source.count(b"\n", 0, at) + 1 if at >= 0 else 0


def lines_of(file: str) -> list[str]:
    """Return the lines of a file or a notebook's cell, as of the last `refresh`; or none."""
    return linecache.getlines(file)


def refresh(file: str | None = None) -> None:
    """Let `lines_of` read a file, or every file, anew if it has been edited."""
    linecache.checkcache(file)


def forget_lines() -> None:
    """Let `lines_of` read every file anew, even if its size and time are the same."""
    linecache.clearcache()


def text_of(file: str) -> str:
    """Return the text that a file or a notebook's cell has now; an empty one if there is none."""
    refresh(file)
    return "".join(lines_of(file))


# -- parsing


def parse(source: bytes | str, name: str = _UNNAMED) -> ast.Module:
    """Return a new syntax tree of a source, which may be changed. Raises SyntaxError."""
    tree: ast.Module = _parsed_by(ast.parse, source, name)
    return tree


@lru_cache(maxsize=64)  # a grader asks again and again
def syntax_tree(source: bytes | str) -> ast.Module:
    """Return the syntax tree of a source, which nobody may change. Raises SyntaxError."""
    return parse(source)


def tree_or_empty(source: bytes | str) -> ast.Module:
    """Return the `syntax_tree` of a source; an empty one if it does not parse."""
    try:
        return syntax_tree(source)
    except SyntaxError:
        return syntax_tree("")


def parse_expression(text: str) -> ast.expr:
    """Return the syntax tree of an expression. Raises SyntaxError."""
    tree: ast.Expression = _parsed_by(ast.parse, text, _UNNAMED, "eval")
    return tree.body


def symbols_of(source: bytes | str, name: str = _UNNAMED) -> symtable.SymbolTable:
    """Return the symbol table of a source, in half the time of a tree. Raises SyntaxError."""
    return _parsed_by(symtable.symtable, source, name)


def _parsed_by(
    parser: Callable[..., _Result], source: bytes | str, name: str, mode: str = "exec"
) -> _Result:
    try:
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            return parser(source, name, mode)
    except (RecursionError, MemoryError):
        raise SyntaxError("the code is nested too deeply", (name, None, None, None)) from None
    except (SyntaxError, ValueError) as error:  # ValueError: a null byte, before Python 3.12
        if isinstance(source, bytes) and (line := undecodable_line(source)):
            raise SyntaxError("save the file as UTF-8", (name, line, None, None)) from None
        if isinstance(error, SyntaxError):
            raise
        raise SyntaxError(str(error), (name, None, None, None)) from None
