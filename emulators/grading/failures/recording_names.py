"""Names the recording of a failed case, so briefly that its replay command fits on one line."""

from __future__ import annotations

import re
import zlib

_MAX_LENGTH = 22
"""Characters for the case. With this many, the report's line with the command has 100."""
_CHECKSUM_DIGITS = 4


def build_recording_name(lecture: int, case_name: str) -> str:
    """Return a file name such as ``14-nobody-starves.jsonl``.

    A long name is cut after a word. It then gets a checksum, since other cases may begin alike.
    """
    name = "-".join(re.findall(r"[^\W_]+", case_name))
    if len(name) > _MAX_LENGTH:
        checksum = f"{zlib.crc32(case_name.encode()):08x}"[:_CHECKSUM_DIGITS]
        beginning = name[: _MAX_LENGTH - _CHECKSUM_DIGITS]
        whole_words, _, _ = beginning.rpartition("-")
        name = f"{whole_words or beginning[:-1]}-{checksum}"
    return f"{lecture}-{name}.jsonl"
