"""Inspects a student's folder: what it contains now, and what it was originally given."""

from __future__ import annotations

import os
from pathlib import Path

from emulators.execution.course.editor_settings import RUFF_FILE
from emulators.execution.course.manifest import (
    MANIFEST_NAME,
    Manifest,
    content_digest,
    decode_manifest,
)
from emulators.support.base.input_limits import MAX_HANDOUT_BYTES, read_bytes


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

        If the folder has no manifest, one is inferred from the files that are as `offered` now.
        """
        if self.exists(MANIFEST_NAME):
            return _read_manifest_file(self.path / MANIFEST_NAME)
        files = offered.files.items()
        untouched = {name: entry for name, entry in files if self.digest(name) == entry.digest}
        # Version 0 makes the folder count as older than any update.
        return Manifest(untouched, version="0")


def _read_manifest_file(file: Path) -> Manifest:
    """Read a manifest. Raises `UsageError` if it is damaged, or is not a regular file."""
    remedy = "restore it; if you delete it instead, newer files are saved next to yours"
    content = b""  # Anything but a regular file stays empty, and so is reported as damaged.
    if file.is_file():
        content = read_bytes(file, "record of given files", MAX_HANDOUT_BYTES)
    return decode_manifest(content, file, remedy)
