"""Folder of a student: what is in it now, and what it was given."""

from __future__ import annotations

import os
from collections.abc import Container
from itertools import count
from pathlib import Path

from emulators.base.input_limits import MAX_HANDOUT_BYTES, read_bytes
from emulators.bootstrap.course_folders import LECTURES_FOLDER
from emulators.bootstrap.file_locations import PROVIDED_COURSE_DIR
from emulators.course.manifest import (
    MANIFEST_NAME,
    Manifest,
    ProvidedFile,
    content_digest,
    decode_manifest,
    encode_manifest,
)

_RELEASES = f"{LECTURES_FOLDER}/released"
"""Records of the releases that left none in a student's folder, in the order of their names."""


class StudentFolder:
    """A folder that a student works in. Its files are named by paths with slashes."""

    def __init__(self, path: Path) -> None:
        self.path = path

    @property
    def has_framework(self) -> bool:
        """Whether it runs with its own copy of the framework, and not with an installed one."""
        return os.path.isfile(self.path / "emulators" / "__init__.py")

    def exists(self, name: str) -> bool:
        """Return whether a name is taken, by whatever."""
        return os.path.lexists(self.path / name)

    def is_link(self, name: str) -> bool:
        """Return whether a name stands for a file in another place."""
        return os.path.islink(self.path / name)

    def content(self, name: str) -> bytes | None:
        """Return the content of a file; None if it is missing, no ordinary file or unreadable."""
        file = self.path / name
        try:
            is_readable = file.is_file() and file.stat().st_size <= MAX_HANDOUT_BYTES
            return file.read_bytes() if is_readable else None
        except OSError:
            return None

    def digest(self, name: str) -> str | None:
        """Return the hash of a file, or None where it has no `content`."""
        content = self.content(name)
        return None if content is None else content_digest(content)

    def find_free_name(self, name: str, content: bytes) -> str:
        """Return a name, with a number if need be, that is free or has this content already."""
        names = (f"{name}{number if number > 1 else ''}" for number in count(1))
        return next(
            name
            for name in names
            if not self.exists(name) or (self.content(name) == content and not self.is_link(name))
        )

    def read_manifest(self, offered: Manifest) -> Manifest:
        """Return what the folder was given. Raises `UsageError` if its record is damaged.

        Without a record, its untouched files tell which release it is from, if any. Those that are
        as they are `offered` now speak against a release that had them otherwise.
        """
        if self.exists(MANIFEST_NAME):
            return _record(self.path / MANIFEST_NAME)
        return Manifest(self._recognised([*_releases().values()], offered), version="0")

    def _recognised(self, releases: list[Manifest], offered: Manifest) -> dict[str, ProvidedFile]:
        """Return the files of the folder as they were given by one of the releases, oldest first.

        In doubt the base of a changed file is the older one: that may cost a conflict, whereas a
        base that is too new would take a missing correction for the student's work.
        """
        origins = [*releases, offered]
        names = {name for origin in origins for name in origin.files if self.exists(name)}
        digests = {name: self.digest(name) for name in names}
        untouched = [
            {name: file for name, file in origin.files.items() if digests.get(name) == file.digest}
            for origin in origins
        ]
        newest = {name: at for at, files in enumerate(untouched) for name in files}
        if not newest:
            return {}
        evidence = untouched[min(newest.values())].keys()
        origin = next(at for at, files in enumerate(untouched) if files.keys() >= evidence)
        release = releases[origin].files if origin < len(releases) else {}
        bases = {name: file for name, file in release.items() if name in names}
        return bases | {name: untouched[at][name] for name, at in newest.items()}


def release_manifests(handed_out: Container[str]) -> dict[str, bytes]:
    """Return the files with which a handout recognises a folder of a release, by their paths.

    They have the earlier texts of the files that are `handed_out`, and of no others.
    """
    records = {}
    for path, release in _releases().items():
        files = {
            name: file if name in handed_out else ProvidedFile(file.digest)
            for name, file in release.files.items()
        }
        records[path] = encode_manifest(release._replace(files=files))
    return records


def _releases() -> dict[str, Manifest]:
    files = sorted(Path(PROVIDED_COURSE_DIR, _RELEASES).glob("*.json"))
    return {f"{_RELEASES}/{file.name}": _record(file) for file in files}


def _record(file: Path) -> Manifest:
    remedy = "restore it; if you delete it instead, newer files are saved next to yours"
    content = (
        read_bytes(file, "record of given files", MAX_HANDOUT_BYTES) if file.is_file() else b""
    )
    return decode_manifest(content, file, remedy)
