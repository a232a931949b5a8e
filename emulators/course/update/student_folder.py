"""Inspects a student's folder: what it contains now, and what it was originally given."""

from __future__ import annotations

import os
from collections.abc import Container
from pathlib import Path

from emulators.base.clutter import find_paths
from emulators.base.input_limits import MAX_HANDOUT_BYTES, read_bytes
from emulators.bootstrap.course_folders import LECTURES_FOLDER
from emulators.bootstrap.file_locations import PROVIDED_COURSE_DIR
from emulators.course.editor_settings import RUFF_FILE
from emulators.course.manifest import (
    MANIFEST_NAME,
    Manifest,
    ProvidedFile,
    content_digest,
    decode_manifest,
    encode_manifest,
)

_RELEASES_FOLDER = f"{LECTURES_FOLDER}/released"
"""Holds manifests for the releases that wrote none. Their file names sort from oldest to newest."""


class StudentFolder:
    """A folder that a student works in. File names are relative paths with forward slashes."""

    def __init__(self, path: Path) -> None:
        self.path = path

    @property
    def has_framework(self) -> bool:
        """Whether the folder has its own copy of the framework instead of an installed one."""
        return os.path.isfile(self.path / "emulators" / "__init__.py")

    def has_own_ruff_settings(self, given: Manifest) -> bool:
        """Return whether the student has configured ruff with a file of their own.

        `given` is the manifest of the provided files. A ruff.toml that it lists does not count.
        """
        if self.exists(RUFF_FILE) and RUFF_FILE not in given.files:
            return True
        project_settings = self.content("pyproject.toml") or b""
        return self.exists(".ruff.toml") or b"[tool.ruff" in project_settings

    def exists(self, name: str) -> bool:
        """Return whether anything has this name, even a folder or a broken link."""
        return os.path.lexists(self.path / name)

    def is_link(self, name: str) -> bool:
        """Return whether a name is a symbolic link."""
        return os.path.islink(self.path / name)

    def content(self, name: str) -> bytes | None:
        """Return a file's content, or None if it is not a readable file of acceptable size."""
        file = self.path / name
        try:
            if file.is_file() and file.stat().st_size <= MAX_HANDOUT_BYTES:
                return file.read_bytes()
        except OSError:
            pass
        return None

    def digest(self, name: str) -> str | None:
        """Return the `content_digest` of a file, or None if it cannot be read."""
        content = self.content(name)
        return None if content is None else content_digest(content)

    def find_free_name(self, name: str, content: bytes) -> str:
        """Return the first of name, name2, name3, ... that is unused or already has `content`."""
        candidate = name
        number = 1
        while self.exists(candidate):
            if self.content(candidate) == content and not self.is_link(candidate):
                break
            number += 1
            candidate = f"{name}{number}"
        return candidate

    def read_manifest(self, offered: Manifest) -> Manifest:
        """Return the manifest of what the folder was given. Raises `UsageError` if it is damaged.

        If the folder has no manifest, one is inferred from its untouched files, by comparing them
        with past releases and with the files that are `offered` now.
        """
        if self.exists(MANIFEST_NAME):
            return _read_manifest_file(self.path / MANIFEST_NAME)
        releases = list(_load_releases().values())
        # Version 0 makes the folder count as older than any update.
        return Manifest(self._infer_entries(releases, offered), version="0")

    def _infer_entries(
        self, releases: list[Manifest], offered: Manifest
    ) -> dict[str, ProvidedFile]:
        """Guess which version of each file the folder was given. `releases` are oldest first.

        An untouched file identifies its own version. A modified file is assumed to come from the
        oldest release that fits the untouched ones. Guessing too old a version can only cause a
        merge conflict. Guessing too new a version would make a correction that the file lacks look
        like the student's own change.
        """
        versions = [*releases, offered]
        present = {name for version in versions for name in version.files if self.exists(name)}
        digests = {name: self.digest(name) for name in present}
        matches_by_version = [
            {name for name, entry in version.files.items() if digests.get(name) == entry.digest}
            for version in versions
        ]
        newest_match: dict[str, int] = {}  # For each untouched file, an index into `versions`.
        for index, names in enumerate(matches_by_version):
            newest_match.update(dict.fromkeys(names, index))
        if not newest_match:
            return {}

        # The most outdated untouched file bounds the folder's version from above. An older release
        # is just as plausible if it matches all the files that this version matches.
        evidence = matches_by_version[min(newest_match.values())]
        entries = {}
        for release, matches in zip(releases, matches_by_version, strict=False):
            if matches.issuperset(evidence):
                entries = {name: entry for name, entry in release.files.items() if name in present}
                break
        for name, index in newest_match.items():
            entries[name] = versions[index].files[name]
        return entries


def release_manifests(handed_out: Container[str]) -> dict[str, bytes]:
    """Return the manifests of past releases for inclusion in a handout, by path.

    They let the handout recognize a folder from such a release. Earlier texts are included only for
    the files that are `handed_out`; all other files have just their digests.
    """
    manifests = {}
    for path, release in _load_releases().items():
        entries = {
            name: entry if name in handed_out else ProvidedFile(entry.digest)
            for name, entry in release.files.items()
        }
        manifests[path] = encode_manifest(release._replace(files=entries))
    return manifests


def _load_releases() -> dict[str, Manifest]:
    """Read the manifests of past releases, oldest first, keyed by their paths in the course."""
    files = find_paths(Path(PROVIDED_COURSE_DIR, _RELEASES_FOLDER), "*.json")
    return {f"{_RELEASES_FOLDER}/{file.name}": _read_manifest_file(file) for file in files}


def _read_manifest_file(file: Path) -> Manifest:
    """Read a manifest. Raises `UsageError` if it is damaged, or is not a regular file."""
    remedy = "restore it; if you delete it instead, newer files are saved next to yours"
    content = b""  # Anything but a regular file stays empty, and so is reported as damaged.
    if file.is_file():
        content = read_bytes(file, "record of given files", MAX_HANDOUT_BYTES)
    return decode_manifest(content, file, remedy)
