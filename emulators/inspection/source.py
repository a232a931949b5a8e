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

from emulators.base.input_limits import MAX_TEXT_BYTES, MB, read_at_most

_Result = TypeVar("_Result")
_UNNAMED = "<unknown>"


# -- files


def read_source(path: os.PathLike[str] | str) -> bytes:
    """Return the content of a program's file. Raises SyntaxError for a huge one, and OSError."""
    with open(path, "rb") as file:
        source = read_at_most(file, MAX_TEXT_BYTES)
    if source is None:
        raise SyntaxError(
            f"the file has more than {MAX_TEXT_BYTES // MB} MB", (str(path), 1, 0, None)
        )
    return source.removeprefix(b"\xef\xbb\xbf")  # of an editor on Windows


def decode_source_leniently(source: bytes) -> str:
    """Return a source as Python reads it, with line feeds; as UTF-8 where Python cannot."""
    if first_undecodable_line(source):
        return source.decode("utf-8-sig", "replace").replace("\r\n", "\n").replace("\r", "\n")
    return decode_source(source + b"\n" if source.endswith(b"\r") else source)  # or it is lost


def first_undecodable_line(source: bytes) -> int:
    """Return the number of the first line that is not in the encoding of a source, or 0."""
    at = source.find(b"\0")  # of UTF-16
    try:
        decode_source(source)
    except UnicodeDecodeError as error:
        at = error.start
    except (SyntaxError, ValueError, LookupError):  # in the lines where an encoding is declared
        at = 0
    return source.count(b"\n", 0, at) + 1 if at >= 0 else 0


def cached_source_lines(file: str) -> list[str]:
    """Return the lines of a file or a notebook's cell, as of the last `refresh_line_cache`; or none."""
    return linecache.getlines(file)


def refresh_line_cache(file: str | None = None) -> None:
    """Let `cached_source_lines` read a file, or every file, anew if it has been edited."""
    linecache.checkcache(file)


def clear_line_cache() -> None:
    """Let `cached_source_lines` read every file anew, even if its size and time are the same."""
    linecache.clearcache()


def current_source_text(file: str) -> str:
    """Return the text that a file or a notebook's cell has now; an empty one if there is none."""
    refresh_line_cache(file)
    return "".join(cached_source_lines(file))


# -- parsing


def parse_source(source: bytes | str, name: str = _UNNAMED) -> ast.Module:
    """Return a new syntax tree of a source, which may be changed. Raises SyntaxError."""
    tree: ast.Module = _parsed_by(ast.parse, source, name)
    return tree


@lru_cache(maxsize=64)  # a grader asks again and again
def cached_syntax_tree(source: bytes | str) -> ast.Module:
    """Return the syntax tree of a source, which nobody may change. Raises SyntaxError."""
    return parse_source(source)


def syntax_tree_or_empty(source: bytes | str) -> ast.Module:
    """Return the `cached_syntax_tree` of a source; an empty one if it does not parse."""
    try:
        return cached_syntax_tree(source)
    except SyntaxError:
        return cached_syntax_tree("")


def parse_expression(text: str) -> ast.expr:
    """Return the syntax tree of an expression. Raises SyntaxError."""
    tree: ast.Expression = _parsed_by(ast.parse, text, _UNNAMED, "eval")
    return tree.body


def symbol_table_of(source: bytes | str, name: str = _UNNAMED) -> symtable.SymbolTable:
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
        if isinstance(source, bytes) and (line := first_undecodable_line(source)):
            raise SyntaxError("save the file as UTF-8", (name, line, None, None)) from None
        if isinstance(error, SyntaxError):
            raise
        raise SyntaxError(str(error), (name, None, None, None)) from None
