"""Record of the files that a student was given: the base from which an update merges.

It is one file of JSON in the student's folder, with a line for each given file. Line ends and a
byte order mark do not count, since editors and git change them.
docs/reference/formats.md has the format.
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

from emulators.base.files import write_atomically
from emulators.base.input_limits import MAX_MERGE_BYTES, MAX_PROVIDED_FILES, check_limit
from emulators.base.usage_error import UsageError, decode_text
from emulators.bootstrap.version import __version__

MANIFEST_NAME = ".given.json"
MANIFEST_FORMAT = 1
_NOT_WORKED_IN = re.compile(r"(emulators|lectures|tests|docs(?!/lectures/))/.*|.*\.(svg|html)")
_FORBIDDEN_NAME = re.compile(
    r"[. ]*|\.git[. ]*|.*[\\:\x00-\x1f\ud800-\udfff].*", re.IGNORECASE | re.DOTALL
)
"""A part of a path that could lead out of a folder, or into its history, on some system."""


class ProvidedFile(NamedTuple):
    """What is known of a file as it was given."""

    digest: str
    packed: str = ""
    """Its compressed text, if students may work in it."""
    beside: str = ""
    """The path under which it was put beside the student's file, if it could not be merged."""

    @property
    def text(self) -> bytes | None:
        """Its text, or None if that was not kept or is damaged."""
        try:
            text = zlib.decompressobj().decompress(base64.b64decode(self.packed), MAX_MERGE_BYTES)
        except (ValueError, zlib.error):
            return None
        return text if content_digest(text) == self.digest else None


class Manifest(NamedTuple):
    """The files that were given, by their paths with slashes, and where they came from."""

    files: Mapping[str, ProvidedFile]
    version: str = __version__
    """Of the framework."""
    handed_out: str = ""
    """When the handout was written, in UTC; empty for the files of an installed package."""

    def is_older_than(self, other: Manifest) -> bool:
        """Return whether these files come from an earlier framework, or an earlier handout."""
        is_earlier = bool(self.handed_out) and self.handed_out < other.handed_out
        return is_earlier or _numbers(self.version) < _numbers(other.version)

    def __str__(self) -> str:
        version = f"version {self.version}"
        return f"the handout of {self.handed_out} UTC ({version})" if self.handed_out else version


def _numbers(version: str) -> list[int]:
    return [int(digits) for digits in re.findall(r"\d{1,9}", version)]


def is_text(content: bytes) -> bool:
    """Return whether the content of a file is made of lines."""
    return b"\0" not in content


def normalize_text(content: bytes) -> bytes:
    """Return a text without a byte order mark and with the line ends of Unix."""
    if not is_text(content):
        return content
    return content.removeprefix(codecs.BOM_UTF8).replace(b"\r\n", b"\n")


def content_digest(content: bytes) -> str:
    """Return a hash of the content of a file."""
    return hashlib.sha256(normalize_text(content)).hexdigest()[:20]


def make_manifest_entry(name: str, content: bytes) -> ProvidedFile:
    """Return what is to be remembered of a file."""
    if _NOT_WORKED_IN.fullmatch(name) or len(content) > MAX_MERGE_BYTES or not is_text(content):
        return ProvidedFile(content_digest(content))
    return ProvidedFile(
        content_digest(content),
        base64.b64encode(zlib.compress(normalize_text(content), 9)).decode(),
    )


def encode_manifest(given: Manifest) -> bytes:
    """Return the content of the record."""
    head = {"format": MANIFEST_FORMAT, "version": given.version, "handed_out": given.handed_out}
    lines = (
        f"{json.dumps(name)}: {json.dumps({k: v for k, v in file._asdict().items() if v})}"
        for name, file in sorted(given.files.items())
    )
    return (json.dumps(head)[:-1] + ', "files": {\n' + ",\n".join(lines) + "\n}}\n").encode()


def decode_manifest(content: bytes, file: object, remedy: str) -> Manifest:
    """Return what a record says. Raises `UsageError`, with the `remedy` if `file` is damaged."""
    try:
        table = json.loads(decode_text(content))
        if table["format"] > MANIFEST_FORMAT:
            raise UsageError(
                f"{file} was written by a newer version of Exercise Runner: upgrade this one, or "
                "use the exercise_runner.py of the newest handout"
            )
        files = {name: _entry(name, fields) for name, fields in table["files"].items()}
        given = Manifest(files, _printable(table["version"]), _printable(table["handed_out"]))
        if not re.fullmatch(r"(\d{4}-\d\d-\d\d \d\d:\d\d:\d\d)?", given.handed_out):
            raise ValueError(given.handed_out)
    except (ValueError, LookupError, TypeError, AttributeError, RecursionError):
        raise UsageError(f"{file} is damaged: {remedy}") from None
    check_limit(len(files), MAX_PROVIDED_FILES, f"files in {file}")
    for name in files:
        if name == MANIFEST_NAME or any(map(_FORBIDDEN_NAME.fullmatch, name.split("/"))):
            raise UsageError(f"{file} names {name!r}, which is not a course file: {remedy}")
    return given


def _entry(name: str, fields: Mapping[str, object]) -> ProvidedFile:
    file = ProvidedFile(*(_printable(fields.get(field, "")) for field in ProvidedFile._fields))
    if file.beside and not re.fullmatch(rf"{re.escape(name)}\.new\d*", file.beside):
        raise ValueError(file.beside)
    return file


def _printable(value: object) -> str:
    if not isinstance(value, str) or not value.isprintable():
        raise TypeError(value)
    return value


def write_manifest(folder: Path, files: Mapping[str, bytes]) -> None:
    """Record in a handout what is handed out, by paths with slashes. Raises `OSError`."""
    known = {
        name: make_manifest_entry(name, content)
        for name, content in files.items()
        if name != MANIFEST_NAME
    }
    now = time.strftime("%Y-%m-%d %H:%M:%S", time.gmtime())
    write_atomically(folder / MANIFEST_NAME, encode_manifest(Manifest(known, handed_out=now)))
