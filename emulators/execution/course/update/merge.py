"""A line-based three-way merge. As in diff3, changes that overlap or touch are a conflict.

A merge that is clean line by line can still break the student's work. So it is also refused if the
result has a syntax error, or has lost a name that it needs.
"""

from __future__ import annotations

import ast
import codecs
import json
import symtable
import tomllib
import warnings
from collections.abc import Iterator
from difflib import SequenceMatcher

from emulators.engine.inspection.file_parts import FileParts
from emulators.engine.inspection.source import parse_source, symbol_table_of
from emulators.execution.course.manifest import is_text, normalize_text
from emulators.support.base.input_limits import MAX_MERGE_BYTES, MAX_MERGE_LINES
from emulators.support.base.traversal import find_reachable

_MAX_LINES_COMPARED_EXACTLY = 1000
"""In a longer file, difflib does not start a match at a frequent line, which would be too slow."""


class Unmergeable(Exception):
    """Two versions of a file cannot be merged. The message tells the student why."""


def three_way_merge(name: str, base: bytes, own: bytes, new: bytes) -> bytes:
    """Apply the changes from `base` to `new` to a student's `own` file. Raises `Unmergeable`."""
    merged = b"".join(_merge_lines(_split_lines(base), _split_lines(own), _split_lines(new)))
    if not _is_well_formed(name, merged):
        raise Unmergeable("merged with yours, it would have a syntax error")
    if name.endswith(".py"):
        _check_names(base, own, new, merged)
    return match_line_endings(own, merged)


def match_line_endings(own: bytes, content: bytes) -> bytes:
    """Give `content` the prevailing line endings and byte order mark of a student's `own` file."""
    if not (is_text(own) and _is_utf8_text(content)):
        return content
    byte_order_mark = codecs.BOM_UTF8 if own.startswith(codecs.BOM_UTF8) else b""
    is_mostly_crlf = own.count(b"\r\n") > own.count(b"\n") / 2
    line_ending = b"\r\n" if is_mostly_crlf else b"\n"
    return byte_order_mark + normalize_text(content).replace(b"\n", line_ending)


def _is_utf8_text(content: bytes) -> bool:
    try:
        content.decode()
    except UnicodeDecodeError:
        return False
    return is_text(content)


def _split_lines(content: bytes) -> list[bytes]:
    """Split a file into lines that all end with LF. Raises `Unmergeable` if it is unsuitable."""
    if not _is_utf8_text(content):
        raise Unmergeable("only UTF-8 text can be merged")
    text = normalize_text(content)
    if len(text) > MAX_MERGE_BYTES or text.count(b"\n") > MAX_MERGE_LINES:
        raise Unmergeable("it is too long to be merged")
    if not text:
        return []
    return [line + b"\n" for line in text.removesuffix(b"\n").split(b"\n")]


def _merge_lines(base: list[bytes], student: list[bytes], new: list[bytes]) -> Iterator[bytes]:
    """Yield the merged lines. Raises `Unmergeable` if both sides changed a chunk differently.

    The lines that all three versions share are anchors. Each chunk between two anchors is taken
    from the side that changed it.
    """
    in_student = _match_lines(base, student)
    in_new = _match_lines(base, new)
    anchors = [(index, in_student[index], in_new[index]) for index in in_student if index in in_new]
    anchors.append((len(base), len(student), len(new)))  # The end of the file ends the last chunk.

    base_start = student_start = new_start = 0
    for base_end, student_end, new_end in anchors:
        base_chunk = base[base_start:base_end]
        student_chunk = student[student_start:student_end]
        new_chunk = new[new_start:new_end]
        if student_chunk == base_chunk:
            yield from new_chunk
        elif new_chunk in (base_chunk, student_chunk):
            yield from student_chunk
        else:
            # Lines count from 1, and the chunk may begin after the student's last line.
            line = max(1, min(student_start + 1, len(student)))
            raise Unmergeable(f"it conflicts with your change at line {line}")
        if base_end < len(base):
            yield base[base_end]  # the anchor itself
        base_start = base_end + 1
        student_start = student_end + 1
        new_start = new_end + 1


def _match_lines(base: list[bytes], changed: list[bytes]) -> dict[int, int]:
    """Map the index of each line of `base` that survives in `changed` to its index there."""
    is_long = len(base) > _MAX_LINES_COMPARED_EXACTLY
    blocks = SequenceMatcher(None, base, changed, autojunk=is_long).get_matching_blocks()
    return {block.a + offset: block.b + offset for block in blocks for offset in range(block.size)}


# -- checking the result


def _is_well_formed(name: str, text: bytes) -> bool:
    """Return whether a Python, TOML or JSON file has valid syntax. Other files always pass."""
    try:
        if name.endswith(".py"):
            with warnings.catch_warnings():
                warnings.simplefilter("ignore")
                compile(text, name, "exec", dont_inherit=True)
        elif name.endswith(".toml"):
            tomllib.loads(text.decode())
        elif name.endswith(".json"):
            json.loads(text)
    except SyntaxError, ValueError, RecursionError, MemoryError:
        return False
    return True


def _check_names(base: bytes, own: bytes, new: bytes, merged: bytes) -> None:
    """Raise `Unmergeable` if the `merged` file would not work as the student's `own` does."""
    try:
        # Names that one side defines, and that the merged file uses without defining them.
        lost_names = _undefined_names(merged) & (_global_names(own) | _global_names(new))
        # Names that the student has changed, and that the new version no longer defines.
        moved_names = _changed_names(base, own) & (_defined_names(base) - _defined_names(new))
    except SyntaxError, ValueError:
        return  # Only the merged file is valid Python, so there is nothing to compare it with.
    if lost_names:
        raise Unmergeable(f"merged with yours, it would use {min(lost_names)} without defining it")
    if moved_names:
        raise Unmergeable(
            f"it no longer defines {min(moved_names)}, so your change to that would be ignored"
        )


def _global_names(source: bytes) -> set[str]:
    symbols = symbol_table_of(source).get_symbols()
    return {symbol.get_name() for symbol in symbols if symbol.is_assigned() or symbol.is_imported()}


def _undefined_names(source: bytes) -> set[str]:
    """Return the global names that a file uses but does not bind, including the built-ins."""
    used: set[str] = set()
    for scope in find_reachable([symbol_table_of(source)], symtable.SymbolTable.get_children):
        for symbol in scope.get_symbols():
            if symbol.is_global() and symbol.is_referenced():
                used.add(symbol.get_name())
    return used - _global_names(source)


def _defined_names(source: bytes) -> set[str]:
    """Return the top-level names that a file defines or assigns, as opposed to importing them."""
    symbols = symbol_table_of(source).get_symbols()
    return {symbol.get_name() for symbol in symbols if symbol.is_assigned()}


def _changed_names(base: bytes, student_source: bytes) -> set[str]:
    """Return the top-level names that the student has edited, defined again or patched."""
    provided = _statements_by_part(base)
    return {
        part.partition(".")[0]
        for part, statements in _statements_by_part(student_source).items()
        if statements != provided.get(part)
    }


def _statements_by_part(source: bytes) -> dict[str, list[str]]:
    """Return the statements that bind each part of a file, in a form that can be compared."""
    parts = FileParts(parse_source(source), template_name="")
    return {
        part: [ast.dump(binding.statement) for binding in bindings]
        for part, bindings in parts.bindings.items()
    }
