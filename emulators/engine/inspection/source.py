"""Reads, decodes and parses the source of a program.

Whatever keeps a source from being parsed is raised as a `SyntaxError`. Python's warnings about a
source are suppressed here and left to the compiler, so that a student sees them only once.
"""

from __future__ import annotations

import ast
import linecache
import os
import re
import symtable
import threading
import warnings
from collections.abc import Callable
from functools import lru_cache
from importlib.util import decode_source
from types import CodeType

from emulators.support.base.input_limits import MAX_TEXT_BYTES, MB, read_at_most
from emulators.support.base.replaced_files import find_replacement

_UNNAMED = "<unknown>"
_CONFLICT_MARKER = re.compile(r"(<{7}|>{7})(\s|$)")
_UTF8_BOM = b"\xef\xbb\xbf"
"""The byte order mark with which some editors on Windows begin a file."""


# -- files


def read_source(path: os.PathLike[str] | str) -> bytes:
    """Return the content of a program's file. Raises SyntaxError for a huge one, and OSError."""
    with open(find_replacement(path) or path, "rb") as file:
        source = read_at_most(file, MAX_TEXT_BYTES)
    if source is None:
        raise SyntaxError(
            f"the file has more than {MAX_TEXT_BYTES // MB} MB", (str(path), 1, 0, None)
        )
    return source.removeprefix(_UTF8_BOM)


def decode_source_leniently(source: bytes) -> str:
    """Decode a source as Python does, and convert its line endings to line feeds.

    If Python could not decode it, it is read as UTF-8 with replacement characters.
    """
    if first_undecodable_line(source):
        text = source.decode("utf-8-sig", "replace")
        return text.replace("\r\n", "\n").replace("\r", "\n")
    if source.endswith(b"\r"):  # `decode_source` would drop a final carriage return
        source += b"\n"
    return decode_source(source)


def first_undecodable_line(source: bytes) -> int:
    """Return the number of the first line that cannot be decoded, or 0 if all of them can."""
    # A null byte is a sign of UTF-16, so it counts even if it can be decoded.
    offset = source.find(b"\0")
    try:
        decode_source(source)
    except UnicodeDecodeError as error:
        offset = error.start
    except SyntaxError, ValueError, LookupError:  # in the lines that may declare an encoding
        offset = 0
    if offset < 0:  # neither a null byte nor an error
        return 0
    return source.count(b"\n", 0, offset) + 1


def cached_source_lines(file: str) -> list[str]:
    """Return the lines of a file or a notebook's cell, as of the last `refresh_line_cache`.

    The list is empty if there is no such file.
    """
    return linecache.getlines(file)


def refresh_line_cache(file: str | None = None) -> None:
    """Make `cached_source_lines` reread a file, or every file, if it has been edited."""
    linecache.checkcache(file)


def clear_line_cache() -> None:
    """Make `cached_source_lines` reread every file, even if its size and time are unchanged."""
    linecache.clearcache()


def replace_source_lines(file: str, replacement: str) -> None:
    """Make `cached_source_lines` return the lines of another file, until `forget_source_lines`."""
    # Without a time of modification, the cache never reads the file again.
    linecache.cache[file] = (0, None, linecache.getlines(replacement), file)


def forget_source_lines(file: str) -> None:
    """Make `cached_source_lines` reread one file."""
    linecache.cache.pop(file, None)


def current_source_text(file: str) -> str:
    """Return the current text of a file or a notebook's cell, or "" if there is none."""
    refresh_line_cache(file)
    return "".join(cached_source_lines(file))


# -- parsing

_parser_lock = threading.RLock()
"""Lets one thread parse at a time: class grading has several, which share the warning filters."""


def _replace_parser_lock() -> None:
    """Give a forked process its own lock, since the thread that held the old one is gone."""
    global _parser_lock
    _parser_lock = threading.RLock()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_replace_parser_lock)


def parse_source(source: bytes | str, name: str = _UNNAMED) -> ast.Module:
    """Return a new syntax tree of a source, which may be changed. Raises SyntaxError."""
    tree: ast.Module = _run_parser(ast.parse, source, name)
    return tree


@lru_cache(maxsize=64)  # a grader asks again and again
def cached_syntax_tree(source: bytes | str) -> ast.Module:
    """Return the shared syntax tree of a source. Do not change it. Raises SyntaxError."""
    return parse_source(source)


def syntax_tree_or_empty(source: bytes | str) -> ast.Module:
    """Return the `cached_syntax_tree` of a source; an empty one if it does not parse."""
    try:
        return cached_syntax_tree(source)
    except SyntaxError:
        return cached_syntax_tree("")


def parse_expression(text: str) -> ast.expr:
    """Return the syntax tree of an expression. Raises SyntaxError."""
    tree: ast.Expression = _run_parser(ast.parse, text, _UNNAMED, "eval")
    return tree.body


def compile_quietly(tree: ast.Module, flags: int) -> CodeType:
    """Compile a syntax tree, without showing Python's warnings again. Raises SyntaxError."""
    with _parser_lock, warnings.catch_warnings(action="ignore"):
        code: CodeType = compile(tree, _UNNAMED, "exec", flags, dont_inherit=True)
    return code


def symbol_table_of(source: bytes | str, name: str = _UNNAMED) -> symtable.SymbolTable:
    """Return the symbol table of a source. Raises SyntaxError.

    This takes half as long as building a syntax tree. `name` is the file name for errors.
    """
    return _run_parser(symtable.symtable, source, name)


def raise_if_merge_conflict(source: bytes | str, name: str, error: SyntaxError) -> None:
    """Raise a clearer SyntaxError if a source with this `error` has the markers of a conflict."""
    text = source if isinstance(source, str) else decode_source_leniently(source)
    for number, line in enumerate(text.split("\n"), start=1):
        # The middle marker may also underline a heading in a docstring.
        is_offending_divider = number == error.lineno and line.rstrip() == "======="
        if is_offending_divider or _CONFLICT_MARKER.match(line):
            problem = "unresolved merge conflict; keep one version, and delete the marker lines"
            raise SyntaxError(problem, (name, number, None, line)) from None


def _run_parser[Result](
    parser: Callable[..., Result], source: bytes | str, name: str, mode: str = "exec"
) -> Result:
    """Call `ast.parse` or `symtable.symtable` silently, and turn each failure into SyntaxError."""
    try:
        with _parser_lock, warnings.catch_warnings():
            warnings.simplefilter("ignore")
            return parser(source, name, mode)
    except RecursionError, MemoryError:
        raise SyntaxError("the code is nested too deeply", (name, None, None, None)) from None
    except (SyntaxError, ValueError) as error:  # ValueError: a lone surrogate in a string
        bad_line = first_undecodable_line(source) if isinstance(source, bytes) else 0
        if bad_line:
            raise SyntaxError("save the file as UTF-8", (name, bad_line, None, None)) from None
        if isinstance(error, SyntaxError):
            raise_if_merge_conflict(source, name, error)
            raise
        raise SyntaxError(str(error), (name, None, None, None)) from None
