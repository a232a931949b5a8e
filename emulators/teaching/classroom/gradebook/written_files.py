"""Keeps a copy of any file that grading a class would overwrite, unless the grader wrote it.

To recognize its own files, the grader lists their hashes in the folder of results. It also lists
hashes of their names, to tell a file that a person has edited from one that was never the grader's.
"""

from __future__ import annotations

import contextlib
import hashlib
import os
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import NamedTuple

from emulators.support.base.clutter import find_paths
from emulators.support.base.file_copies import keep_copy

SUPERSEDED = "from the previous grading"
"""Why a file is kept although nobody has edited it."""
_HASH_LENGTH = 16


class FileCopy(NamedTuple):
    """The copy that was kept of a replaced file."""

    path: Path
    reason: str
    """Why it was kept, as a phrase that follows the name of the file."""


class WrittenFiles:
    """Tracks the files that grading a class writes. All writing must happen within `replacing`.

    `results` is the folder of results, and `page` is the path of the instructor's page.
    """

    def __init__(self, results: Path, page: Path) -> None:
        self.copies: dict[Path, FileCopy] = {}
        """The copies that have been kept so far, by the path of the replaced file."""
        self._results = results
        self._page = page
        self._hash_list = results / ".written"
        self._known_hashes = _read_hash_list(self._hash_list)
        self._needs_migration = not self._hash_list.exists()

    def is_unedited(self, file: Path) -> bool:
        """Return whether a file is as the grader wrote it, the last time or earlier."""
        return all(digest in self._known_hashes for digest in _hash_files([file]).values())

    @contextlib.contextmanager
    def replacing(self, *paths: Path, always_copy: bool = False) -> Iterator[None]:
        """Guard a block of code that writes or removes the given files or folders.

        If the block changes a file that somebody else has written or edited, a copy of the old
        content is kept. With `always_copy`, that holds for the grader's own files too. Raises
        `UsageError` if a copy cannot be made.
        """
        if self._needs_migration:
            self._adopt_legacy_files()
            self._needs_migration = False
        old_hashes = _hash_files(paths)
        copies = {
            file: keep_copy(file)
            for file, digest in old_hashes.items()
            if always_copy or digest not in self._known_hashes
        }
        try:
            yield
        finally:
            self._record_changes(old_hashes, _hash_files(paths), copies)

    def _record_changes(
        self, old_hashes: dict[Path, str], new_hashes: dict[Path, str], copies: dict[Path, Path]
    ) -> None:
        """Keep the copies of files whose hash has changed, and delete the other copies."""
        for file, copy in copies.items():
            if new_hashes.get(file) == old_hashes[file]:
                copy.unlink(missing_ok=True)
            elif old_hashes[file] in self._known_hashes:
                self.copies[file] = FileCopy(copy, SUPERSEDED)
            elif _hash_file_name(file) in self._known_hashes:
                self.copies[file] = FileCopy(copy, "was edited")
            else:
                self.copies[file] = FileCopy(copy, "already existed")

        # A later run has to recognize what was written as the grader's own.
        copy_paths = set(copies.values())
        written_hashes = set()
        for file, digest in new_hashes.items():
            if digest != old_hashes.get(file) and file not in copy_paths:
                written_hashes.add(digest)
                written_hashes.add(_hash_file_name(file))
        self._remember(written_hashes)

    def _adopt_legacy_files(self) -> None:
        """Remember the files that an earlier release has written, unless they changed since."""
        # Those releases listed only gradebooks, and wrote this list after all other files.
        legacy_list = self._results / ".gradebooks"
        if not legacy_list.is_file():
            return
        last_grading_time = legacy_list.stat().st_mtime
        hashes = _read_hash_list(legacy_list)
        for file, digest in _hash_files([self._results, self._page]).items():
            if file.stat().st_mtime <= last_grading_time:
                hashes.add(digest)
        self._remember(hashes)

    def _remember(self, hashes: set[str]) -> None:
        new_hashes = hashes - self._known_hashes
        if not new_hashes:
            return
        self._known_hashes |= new_hashes
        with contextlib.suppress(OSError):  # at worst, a later run keeps a needless copy
            self._results.mkdir(parents=True, exist_ok=True)
            with self._hash_list.open("a", encoding="ascii") as file:
                file.writelines(f"{digest}\n" for digest in sorted(new_hashes))


def _read_hash_list(path: Path) -> set[str]:
    try:
        return set(path.read_text(encoding="ascii", errors="replace").split())
    except OSError:
        return set()


def _hash_files(paths: Iterable[Path]) -> dict[Path, str]:
    """Return the hash of each of the given files, and of each file in the given folders.

    Empty files are left out. A file that cannot be read has an empty string as its hash.
    """
    hashes = {}
    for path in paths:
        files = find_paths(path, "**/*") if os.path.isdir(path) else [path]
        for file in files:
            if os.path.isfile(file) and os.path.getsize(file) > 0:
                try:
                    hashes[file] = _hash_bytes(file.read_bytes())
                except OSError:
                    hashes[file] = ""
    return hashes


def _hash_file_name(file: Path) -> str:
    return f"name:{_hash_bytes(os.fsencode(file.name))}"


def _hash_bytes(content: bytes) -> str:
    return hashlib.sha256(content).hexdigest()[:_HASH_LENGTH]
