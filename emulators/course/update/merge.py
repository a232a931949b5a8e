"""Three-way merge of texts by lines, with the rule of diff3: changes that touch are a conflict."""

from __future__ import annotations

import codecs
import json
import sys
import warnings
from collections.abc import Iterator
from difflib import SequenceMatcher

from emulators.base.input_limits import MAX_MERGE_BYTES, MAX_MERGE_LINES
from emulators.course.manifest import is_text, normalize_text

_LINES_COMPARED_EXACTLY = 1000
"""In a longer text no match begins with a frequent line; that would take long."""


class Unmergeable(Exception):
    """Raised where two versions of a file cannot be made one; the text tells the student why."""


def three_way_merge(name: str, base: bytes, own: bytes, new: bytes) -> bytes:
    """Return a student's `own` file with the changes from `base` to `new`. Raises `Unmergeable`."""
    merged = b"".join(_merged(_lines(base), _lines(own), _lines(new)))
    if not _is_well_formed(name, merged):
        raise Unmergeable("merged with yours, it would have a syntax error")
    return match_line_endings(own, merged)


def match_line_endings(own: bytes, content: bytes) -> bytes:
    """Return a text with the line ends and the byte order mark of the student's `own` file."""
    if not (is_text(own) and is_text(content) and _is_utf8(content)):
        return content
    mark = codecs.BOM_UTF8 if own.startswith(codecs.BOM_UTF8) else b""
    line_end = b"\r\n" if 2 * own.count(b"\r\n") > own.count(b"\n") else b"\n"
    return mark + normalize_text(content).replace(b"\n", line_end)


def _is_utf8(content: bytes) -> bool:
    try:
        content.decode()
    except UnicodeDecodeError:
        return False
    return True


def _lines(content: bytes) -> list[bytes]:
    if not (is_text(content) and _is_utf8(content)):
        raise Unmergeable("only UTF-8 text can be merged")
    text = normalize_text(content)
    if len(text) > MAX_MERGE_BYTES or text.count(b"\n") > MAX_MERGE_LINES:
        raise Unmergeable("it is too long to be merged")
    return [line + b"\n" for line in text.removesuffix(b"\n").split(b"\n")] if text else []


def _places(base: list[bytes], changed: list[bytes]) -> dict[int, int]:
    """Return where the lines of the base that have stayed are in a changed text."""
    is_long = len(base) > _LINES_COMPARED_EXACTLY
    blocks = SequenceMatcher(None, base, changed, autojunk=is_long).get_matching_blocks()
    return {block.a + step: block.b + step for block in blocks for step in range(block.size)}


def _merged(base: list[bytes], own: list[bytes], new: list[bytes]) -> Iterator[bytes]:
    """Return the lines that all three texts have, and between them those of whoever changed any."""
    in_own, in_new = _places(base, own), _places(base, new)
    stable = [(at, in_own[at], in_new[at]) for at in in_own if at in in_new]
    base_start = own_start = new_start = 0
    for base_end, own_end, new_end in [*stable, (len(base), len(own), len(new))]:
        given, mine = base[base_start:base_end], own[own_start:own_end]
        newer = new[new_start:new_end]
        if given != mine != newer != given:
            line = max(1, min(own_start + 1, len(own)))
            raise Unmergeable(f"it conflicts with your change at line {line}")
        yield from newer if mine == given else mine
        yield from base[base_end : base_end + 1]
        base_start, own_start, new_start = base_end + 1, own_end + 1, new_end + 1


def _is_well_formed(name: str, text: bytes) -> bool:
    """Return whether a text has the syntax that the ending of its name calls for."""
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
