"""Turns the files that people save in spreadsheets or hand in into text.

Such a file does not say which encoding it has. The package that finds out is imported only when
needed, because it is installed on first use.
"""

from __future__ import annotations

import codecs
import math
from typing import NamedTuple

_ENCODINGS = ["utf_8", "utf_16", "cp1252"]
"""The most reliable comes first, since almost any bytes are valid in the code page of Windows."""
ENCODING_NAMES = "UTF-8, UTF-16 or Windows-1252"


class DecodedFile(NamedTuple):
    """The text of a file, and the encoding that turns it into the same bytes again."""

    text: str
    """It includes the byte order mark."""
    encoding: str


def decode_file(content: bytes) -> DecodedFile | None:
    """Return the text of a file, or None if it is in none of our encodings."""
    from charset_normalizer import from_bytes

    # The package rates how much a text looks like prose, which code and lists of names do not. If
    # that rating decided, some valid files would be refused, and some in UTF-8 read as cp1252.
    matches = from_bytes(
        content, cp_isolation=_ENCODINGS, threshold=math.inf, preemptive_behaviour=False
    )
    if not matches:
        return None
    encoding = min((match.encoding for match in matches), key=_ENCODINGS.index)

    if encoding == "cp1252" and content.startswith(codecs.BOM_UTF8):
        return None  # The mark would turn into letters, in front of a header or a program.
    if encoding == "utf_16":  # This codec would write the byte order of the host.
        encoding = "utf_16_be" if content.startswith(codecs.BOM_UTF16_BE) else "utf_16_le"
    return DecodedFile(content.decode(encoding), encoding)
