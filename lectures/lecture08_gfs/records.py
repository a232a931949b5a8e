"""Reads records, chunks and answers in the forms that students use, for properties and checks."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Any

from emulators.api.lectures import about, parts

ChunkContent = Sequence[Any]
"""What a copy of a chunk holds: one string, as in the template, or a list of records."""


def parse_content(found: Any) -> ChunkContent:
    """Return the content of a chunk, given `found`, the value that a server has stored for it.

    Text and bytes become one string. Any other value becomes the list of the strings inside it. A
    dictionary with integer keys is read in the order of its keys.
    """
    if isinstance(found, str):
        return found
    if isinstance(found, (bytes, bytearray)):
        return found.decode(errors="replace")
    records = found
    if isinstance(found, dict) and all(isinstance(key, int) for key in found):
        records = [found[sequence_number] for sequence_number in sorted(found)]
    return [part for part in parts(records) if isinstance(part, str)]


def format_content(copy: ChunkContent) -> str:
    """Return the content of a copy as one string."""
    return copy if isinstance(copy, str) else "\n".join(copy)


def format_record(record: Any) -> str:
    """Return a record on a single line, so that a sentence can quote it."""
    return " ".join(str(record).split())


def format_record_count(count: int) -> str:
    """Return "1 record" or "1200 records". Unlike `words.plural`, this writes no comma."""
    return "1 record" if count == 1 else f"{count} records"


def strip_numbers(result: Any) -> str:
    """Return a string without its digits, so that the results "ok 1" and "ok 2" are equal.

    For any other value, return its `repr`.
    """
    return re.sub(r"\d+", "", result) if isinstance(result, str) else repr(result)


def locate_copy(server: int, handle: Any) -> about.Subject:
    """Return a server's copy of a chunk as the subject of a violation, for a report to explain."""
    return about.value(server, "localchunks", handle)
