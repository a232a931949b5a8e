"""Record of the files that a student was given: the base from which an update merges.

It is one file of JSON in the student's folder, with a line for each given file. Line ends and a
byte order mark do not count, since editors and git change them. docs/updating.md has the format.
"""

from __future__ import annotations

import base64
import codecs
import hashlib
import json
import re
import time
import zlib
from collections.abc import Mapping
from pathlib import Path
from typing import NamedTuple

from emulators import __version__
from emulators.files import write_whole

RECORD = ".given.json"
FORMAT = 1
_MERGED_BYTES = 200_000
"""Of a larger file, only the hash is kept."""
_NOT_WORKED_IN = re.compile(r"(emulators|lectures|tests)/.*|.*\.(svg|html)")


class GivenFile(NamedTuple):
    """What is known of a file as it was given."""

    digest: str
    packed: str = ""
    """Its compressed text, if students may work in it."""
    beside: str = ""
    """The name under which it was put beside the student's file, if it could not be merged."""


class Given(NamedTuple):
    """The files that were given, by their paths with slashes, and where they came from."""

    files: Mapping[str, GivenFile]
    version: str = __version__
    """Of the framework."""
    handed_out: str = ""
    """When the handout was written, in UTC; empty for the files of an installed package."""


def is_text(content: bytes) -> bool:
    """Return whether the content of a file is made of lines."""
    return b"\0" not in content


def plain(content: bytes) -> bytes:
    """Return a text without a byte order mark and with the line ends of Unix."""
    if not is_text(content):
        return content
    return content.removeprefix(codecs.BOM_UTF8).replace(b"\r\n", b"\n")


def digest(content: bytes) -> str:
    """Return a hash of the content of a file."""
    return hashlib.sha256(plain(content)).hexdigest()[:20]


def given_file(name: str, content: bytes) -> GivenFile:
    """Return what is to be remembered of a file."""
    if _NOT_WORKED_IN.fullmatch(name) or len(content) > _MERGED_BYTES or not is_text(content):
        return GivenFile(digest(content))
    return GivenFile(digest(content), base64.b64encode(zlib.compress(plain(content), 9)).decode())


def encode(given: Given) -> bytes:
    """Return the content of the record."""
    head = {"format": FORMAT, "version": given.version, "handed_out": given.handed_out}
    lines = (
        f"{json.dumps(name)}: {json.dumps({k: v for k, v in file._asdict().items() if v})}"
        for name, file in sorted(given.files.items())
    )
    return (json.dumps(head)[:-1] + ', "files": {\n' + ",\n".join(lines) + "\n}}\n").encode()


def remember_given(folder: Path, files: Mapping[str, bytes]) -> None:
    """Record in a handout what is handed out, by paths with slashes. Raises `OSError`."""
    known = {name: given_file(name, content) for name, content in files.items() if name != RECORD}
    now = time.strftime("%Y-%m-%d %H:%M:%S", time.gmtime())
    write_whole(folder / RECORD, encode(Given(known, handed_out=now)))
