"""The manifest of the files that a student was given, which is the base for merging an update.

It is a JSON file in the student's folder, with one line per provided file. Line endings and byte
order marks are ignored, because editors and git change them.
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
from typing import NamedTuple

from emulators.support.base.input_limits import MAX_MERGE_BYTES, MAX_PROVIDED_FILES, check_limit
from emulators.support.base.usage_error import UsageError
from emulators.support.bootstrap.version import __version__

MANIFEST_NAME = ".given.json"
MANIFEST_FORMAT = 1
LECTURE_CODE = re.compile(r"lectures/.*\.(py|toml)")
"""The files of the lectures whose originals grading needs, if a student has edited them."""
_NOT_EDITED_BY_STUDENTS = re.compile(
    r"(emulators|lectures|tests|docs(?!/lectures/))/.*|.*\.(svg|html)"
)
_FORBIDDEN_NAME = re.compile(
    r"[. ]*|\.git[. ]*|.*[\\:\x00-\x1f\ud800-\udfff].*", re.IGNORECASE | re.DOTALL
)
"""A path component that could lead out of a folder, or into its git history, on some system."""


class ProvidedFile(NamedTuple):
    """The manifest's entry for one file. The field names are JSON keys."""

    digest: str
    """The `content_digest` of the file as it was provided."""
    packed: str = ""
    """Its text, compressed and in Base64, if it is a file that students are likely to edit."""
    beside: str = ""
    """The path where this version was saved next to the student's, if it could not be merged."""

    @property
    def text(self) -> bytes | None:
        """The text of the file, or None if it was not stored or is damaged."""
        try:
            compressed = base64.b64decode(self.packed)
            text = zlib.decompressobj().decompress(compressed, MAX_MERGE_BYTES)
        except ValueError, zlib.error:
            return None
        return text if content_digest(text) == self.digest else None


class Manifest(NamedTuple):
    """The files that a student was given, and where they came from."""

    files: Mapping[str, ProvidedFile]
    """The entries by relative path, with forward slashes."""
    version: str = __version__
    """The version of the framework."""
    handed_out: str = ""
    """When the handout was written, in UTC. It is empty for the files of an installed package."""

    def is_older_than(self, other: Manifest) -> bool:
        """Return whether these files come from an earlier handout or an earlier framework."""
        if self.handed_out and self.handed_out < other.handed_out:
            return True
        return _parse_version(self.version) < _parse_version(other.version)

    def __str__(self) -> str:
        version = f"version {self.version}"
        return f"the handout of {self.handed_out} UTC ({version})" if self.handed_out else version


def _parse_version(version: str) -> list[int]:
    """Return the numbers in a version string, so that 1.10 sorts after 1.9."""
    return [int(digits) for digits in re.findall(r"\d{1,9}", version)]


# -- the entry for a file


def is_text(content: bytes) -> bool:
    """Return whether a file's content is text, judging by the absence of null bytes."""
    return b"\0" not in content


def normalize_text(content: bytes) -> bytes:
    """Remove a byte order mark and convert line endings to LF. Binary content is unchanged."""
    if not is_text(content):
        return content
    return content.removeprefix(codecs.BOM_UTF8).replace(b"\r\n", b"\n")


def content_digest(content: bytes) -> str:
    """Return a hash of a file's content that ignores line endings and a byte order mark."""
    return hashlib.sha256(normalize_text(content)).hexdigest()[:20]


def make_manifest_entry(name: str, content: bytes) -> ProvidedFile:
    """Return the entry for a file. It includes the text only if a merge or grading needs it."""
    digest = content_digest(content)
    is_mergeable = is_text(content) and len(content) <= MAX_MERGE_BYTES
    is_needed = LECTURE_CODE.fullmatch(name) or not _NOT_EDITED_BY_STUDENTS.fullmatch(name)
    if not is_mergeable or not is_needed:
        return ProvidedFile(digest)
    compressed = zlib.compress(normalize_text(content), level=9)
    return ProvidedFile(digest, packed=base64.b64encode(compressed).decode())


# -- writing and reading


def build_handout_manifest(files: Mapping[str, bytes]) -> bytes:
    """Return the content of a new handout's manifest, given the content of each file by path."""
    entries = {
        name: make_manifest_entry(name, content)
        for name, content in files.items()
        if name != MANIFEST_NAME
    }
    now = time.strftime("%Y-%m-%d %H:%M:%S", time.gmtime())
    return encode_manifest(Manifest(entries, handed_out=now))


def encode_manifest(given: Manifest) -> bytes:
    """Serialize the manifest `given` as JSON, with one line per file and without empty fields."""
    lines = []
    for name, entry in sorted(given.files.items()):
        fields = {field: value for field, value in entry._asdict().items() if value}
        lines.append(f"{json.dumps(name)}: {json.dumps(fields)}")
    header = {"format": MANIFEST_FORMAT, "version": given.version, "handed_out": given.handed_out}
    # `json.dumps` cannot break lines at only one level, so the object is closed by hand.
    unclosed_header = json.dumps(header).removesuffix("}")
    text = unclosed_header + ', "files": {\n' + ",\n".join(lines) + "\n}}\n"
    return text.encode()


def decode_manifest(content: bytes, file: object, remedy: str) -> Manifest:
    """Parse and validate a manifest, which may come from an untrusted handout.

    Raises `UsageError` with a message that names the `file` and, if it is damaged, the `remedy`.
    """
    try:
        data = json.loads(content)
        if data["format"] > MANIFEST_FORMAT:
            raise UsageError(
                f"{file} was written by a newer version of Exercise Runner: upgrade this one, or "
                "use the exercise_runner.py of the newest handout"
            )
        files = {name: _decode_entry(name, fields) for name, fields in data["files"].items()}
        version = _require_printable(data["version"])
        handed_out = _require_printable(data["handed_out"])
        if handed_out and not re.fullmatch(r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\d", handed_out):
            raise ValueError(handed_out)
    except ValueError, LookupError, TypeError, AttributeError, RecursionError:
        raise UsageError(f"{file} is damaged: {remedy}") from None
    check_limit(len(files), MAX_PROVIDED_FILES, f"files in {file}")
    for name in files:
        is_unsafe = any(_FORBIDDEN_NAME.fullmatch(component) for component in name.split("/"))
        if is_unsafe or name == MANIFEST_NAME:
            raise UsageError(f"{file} names {name!r}, which is not a course file: {remedy}")
    return Manifest(files, version, handed_out)


def _decode_entry(name: str, fields: Mapping[str, object]) -> ProvidedFile:
    """Build the entry for the file `name`. Raises `TypeError` or `ValueError` if it is invalid."""
    values = [_require_printable(fields.get(field, "")) for field in ProvidedFile._fields]
    entry = ProvidedFile(*values)
    # An update may overwrite or delete the file at `beside`, so it must not be an arbitrary path.
    if entry.beside and not re.fullmatch(rf"{re.escape(name)}\.new\d*", entry.beside):
        raise ValueError(entry.beside)
    return entry


def _require_printable(value: object) -> str:
    if not isinstance(value, str) or not value.isprintable():
        raise TypeError(value)
    return value
