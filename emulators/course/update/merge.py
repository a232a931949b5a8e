"""A line-based three-way merge. As in diff3, changes that overlap or touch are a conflict."""

from __future__ import annotations

import codecs
import json
import sys
import warnings
from collections.abc import Iterator
from difflib import SequenceMatcher

from emulators.base.input_limits import MAX_MERGE_BYTES, MAX_MERGE_LINES
from emulators.course.manifest import is_text, normalize_text
from emulators.course.update.name_check import describe_broken_name

_MAX_LINES_COMPARED_EXACTLY = 1000
"""In a longer file, difflib does not start a match at a frequent line, which would be too slow."""


class Unmergeable(Exception):
    """Two versions of a file cannot be merged. The message tells the student why."""


def three_way_merge(name: str, base: bytes, own: bytes, new: bytes) -> bytes:
    """Apply the changes from `base` to `new` to a student's `own` file. Raises `Unmergeable`."""
    merged = b"".join(_merge_lines(_split_lines(base), _split_lines(own), _split_lines(new)))
    if not _is_well_formed(name, merged):
        raise Unmergeable("merged with yours, it would have a syntax error")
    if name.endswith(".py") and (problem := describe_broken_name(base, own, new, merged)):
        raise Unmergeable(problem)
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


def _match_lines(base: list[bytes], changed: list[bytes]) -> dict[int, int]:
    """Map the index of each line of `base` that survives in `changed` to its index there."""
    is_long = len(base) > _MAX_LINES_COMPARED_EXACTLY
    blocks = SequenceMatcher(None, base, changed, autojunk=is_long).get_matching_blocks()
    return {block.a + offset: block.b + offset for block in blocks for offset in range(block.size)}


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


def _is_well_formed(name: str, text: bytes) -> bool:
    """Return whether a Python, TOML or JSON file has valid syntax. Other files always pass."""
    if sys.version_info >= (3, 11):
        import tomllib
    else:
        import tomli as tomllib

    try:
        if name.endswith(".py"):
            with warnings.catch_warnings():
                warnings.simplefilter("ignore")
                compile(text, name, "exec", dont_inherit=True)
        elif name.endswith(".toml"):
            tomllib.loads(text.decode())
        elif name.endswith(".json"):
            json.loads(text)
    except (SyntaxError, ValueError, RecursionError, MemoryError):
        return False
    return True
