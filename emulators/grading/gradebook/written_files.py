"""The files that grading a class has written, so that it replaces nobody else's without a copy."""

from __future__ import annotations

import contextlib
import hashlib
import itertools
import os
import shutil
from collections.abc import Iterable, Iterator
from pathlib import Path

from emulators.base.errors import UsageError

_HASHES = ".written"
_OF_GRADEBOOKS = ".gradebooks"
"""The list of releases that noted only gradebooks. They wrote it after all results and pages."""
_COPY = "before"


class WrittenFiles:
    """The hashes of all files that were written from a folder of results, which keeps them.

    `copies` has the copy of each other file that was replaced, and the reason in words. `page` is
    that of the class.
    """

    def __init__(self, results: Path, page: Path) -> None:
        self._list = results / _HASHES
        self._known = _listed(self._list)
        self._old_list, self._page = results / _OF_GRADEBOOKS, page
        self._has_begun = self._list.exists()
        self.copies: dict[Path, tuple[Path, str]] = {}

    @contextlib.contextmanager
    def replacing(self, *paths: Path, always_copy: bool = False) -> Iterator[None]:
        """Context manager: write or remove files, or those in folders. Raises `UsageError`.

        A copy stays of each that changes, if somebody else wrote or edited it, or it `always_copy`.
        """
        self._take_over()
        before = _hashes(paths)
        foreign = (file for file in before if always_copy or before[file] not in self._known)
        copies = {file: _copied(file) for file in foreign}
        try:
            yield
        finally:
            after = _hashes(paths)
            for file, copy in copies.items():
                after.pop(copy, None)
                if after.get(file) == before[file]:
                    copy.unlink(missing_ok=True)
                else:
                    was_own = _hash_of_name(file) in self._known
                    self.copies[file] = copy, "was edited" if was_own else "already existed"
            written = [file for file in after if after[file] != before.get(file)]
            self._note([*map(after.__getitem__, written), *map(_hash_of_name, written)])

    def _take_over(self) -> None:
        """Note what an earlier release has written, unless it was changed since."""
        if not self._has_begun and self._old_list.is_file():
            time = self._old_list.stat().st_mtime
            hashes = _hashes([self._list.parent, self._page])
            own = (hashes[file] for file in hashes if file.stat().st_mtime <= time)
            self._note([*_listed(self._old_list), *own])
        self._has_begun = True

    def _note(self, hashes: Iterable[str]) -> None:
        if new := set(hashes) - self._known:
            self._known |= new
            with contextlib.suppress(OSError):  # then there will be a copy too many
                self._list.parent.mkdir(parents=True, exist_ok=True)
                with self._list.open("a", encoding="ascii") as file:
                    file.writelines(f"{digest}\n" for digest in sorted(new))


def renamed(path: Path, addition: str) -> Path:
    """Return a path with a word before its ending."""
    return path.with_name(f"{path.stem}-{addition}{path.suffix}")


def list_copies(path: Path) -> list[Path]:
    """Return the copies that were kept of a file."""
    return [*itertools.takewhile(os.path.lexists, _names_of_copies(path))] if path.name else []


def _names_of_copies(path: Path) -> Iterator[Path]:
    return (renamed(path, f"{_COPY}{number}") for number in itertools.count(1))


def _copied(file: Path) -> Path:
    copy = next(itertools.filterfalse(os.path.lexists, _names_of_copies(file)))
    try:
        shutil.copyfile(file, copy)
    except OSError as error:
        raise UsageError(f"cannot keep {file} as {copy}: {error.strerror}") from None
    return copy


def _listed(path: Path) -> set[str]:
    try:
        return set(path.read_text("ascii", "replace").split())
    except OSError:
        return set()


def _hashes(paths: Iterable[Path]) -> dict[Path, str]:
    """Return the hash of each file that is not empty; an empty text if it cannot be read."""
    hashes = {}
    for path in paths:
        for file in path.rglob("*") if os.path.isdir(path) else [path]:
            if os.path.isfile(file) and os.path.getsize(file):
                hashes[file] = ""
                with contextlib.suppress(OSError):
                    hashes[file] = _hash(file.read_bytes())
    return hashes


def _hash_of_name(file: Path) -> str:
    return f"name:{_hash(os.fsencode(file.name))}"


def _hash(content: bytes) -> str:
    return hashlib.sha256(content).hexdigest()[:16]
