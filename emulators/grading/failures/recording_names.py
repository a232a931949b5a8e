"""Names the recording of a failed case, so briefly that its replay command fits on one line."""

from __future__ import annotations

import re
import zlib

_MAX_NAME_LENGTH = 22
"""The characters for the case's name. With this many, the line with the command is 100 long."""
_CHECKSUM_DIGITS = 4


def build_recording_name(lecture: int, case_name: str) -> str:
    """Return a file name such as ``14-nobody-starves.jsonl``.

    A long name is cut after a word. It then gets a checksum, since other cases may begin alike.
    """
    words = re.findall(r"[^\W_]+", case_name)
    name = "-".join(words)
    if len(name) > _MAX_NAME_LENGTH:
        checksum = f"{zlib.crc32(case_name.encode()):08x}"[:_CHECKSUM_DIGITS]
        prefix = name[: _MAX_NAME_LENGTH - _CHECKSUM_DIGITS]
        stem, _, _ = prefix.rpartition("-")
        if not stem:  # The first word is too long, so only make room for the hyphen.
            stem = prefix[:-1]
        name = f"{stem}-{checksum}"
    return f"{lecture}-{name}.jsonl"
