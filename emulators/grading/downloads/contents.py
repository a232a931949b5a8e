"""The contents of one submission: all files that are the student's own, archives included."""

from __future__ import annotations

import contextlib
from collections import deque
from collections.abc import Sequence
from dataclasses import replace
from pathlib import PurePosixPath

from emulators.bootstrap.file_locations import RUNNER_SCRIPT
from emulators.grading.batch.submitted_files import Unreadable
from emulators.grading.downloads.archives import File, Folder, Item, is_archive, unpacked
from emulators.grading.downloads.programs import NUMBERED

MOST_LISTED = 20_000
MOST_ARCHIVES = 20
_NOT_THEIRS = frozenset({"__pycache__", "venv", "node_modules", "site-packages"})
_OF_ENVIRONMENTS = frozenset({"pyvenv.cfg", "conda-meta"})
_IN_ENVIRONMENTS = frozenset(
    {
        "bin",
        "scripts",
        "lib",
        "lib64",
        "libs",
        "library",
        "dlls",
        "include",
        "share",
        "etc",
        "tools",
    }
)
_OF_PROJECT = frozenset({"tests", "lectures", "docs", "benchmarks", "site", "player", "grading"})
"""Folders that came with the project, or that its commands write: they may have solutions."""


class Contents:
    """The files of a submission by their paths, the uppermost first; an archive is a folder.

    `obstacles` are sentences about what could not be read. `is_plain`: nothing was unpacked or
    skipped. The files can be read until `opened` is closed.
    """

    def __init__(self, items: Sequence[Item], opened: contextlib.ExitStack) -> None:
        self.files: dict[PurePosixPath, File] = {}
        self.obstacles: list[str] = []
        self.is_plain = True
        self._notebooks: dict[PurePosixPath, PurePosixPath] = {}
        self._opened = opened
        self._archives = 0
        self._read: dict[PurePosixPath, bytes] = {}
        only_archive = items[0] if len(items) == 1 and _is_packed(items[0]) else None
        waiting = deque((PurePosixPath(), item) for item in items)
        while waiting and len(self.files) < MOST_LISTED:
            folder, item = waiting.popleft()
            is_whole = item is only_archive  # its name would only make all paths longer
            path = folder if is_whole else self._free(folder / item.name)
            try:
                inside = self._inside(path, item)
                own = _own(inside)
                self.is_plain &= len(own) == len(inside) and not self._archives
                waiting.extend((path, inner) for inner in own)
            except Unreadable as error:
                self.obstacles.append(f"{path if path.name else item.name} {error}")
        if waiting:
            self.obstacles.append(f"only {MOST_LISTED:,} of its files were looked at")

    def _free(self, path: PurePosixPath) -> PurePosixPath:
        """Return a path, or a numbered one if it is taken: members of a team may use one name."""
        free, number = path, 1
        while free in self.files:
            number += 1
            free = path.with_name(f"{path.stem} ({number}){path.suffix}")
        return free

    def _inside(self, path: PurePosixPath, item: Item) -> list[Item]:
        """Return what a folder or archive has; take any other file."""
        if isinstance(item, Folder):
            is_framework = item.name == "emulators"
            return [part for part in item.items() if not is_framework or NUMBERED.match(part.name)]
        if _is_nameless_zip(item):
            item = replace(item, name=f"{item.name}.zip")
        if not _is_packed(item):
            self.files[path] = item
            return []
        self._archives += 1
        if self._archives > MOST_ARCHIVES:
            raise Unreadable(f"was not opened: there are more than {MOST_ARCHIVES} archives")
        return unpacked(item, self._opened)

    def add_written(self, notebook: PurePosixPath, name: PurePosixPath, content: bytes) -> None:
        """Add a file that a cell writes. Its path is below that of the notebook."""
        is_old = self.files[notebook].is_old
        self.files[notebook / name] = replace(File.of(name.name, content), is_old=is_old)
        self._notebooks[notebook / name] = notebook

    def origin(self, path: PurePosixPath) -> PurePosixPath:
        """Return the file that was handed in: the notebook that writes a file, or else itself."""
        return self._notebooks.get(path, path)

    def place(self, path: PurePosixPath) -> PurePosixPath:
        """Return where a file is, once all notebooks have written theirs."""
        origin = self.origin(path)
        return path if origin == path else origin.parent / path.relative_to(origin)

    def read(self, path: PurePosixPath) -> bytes:
        """Return the content of a file. Raises `Unreadable`."""
        if path not in self._read:
            self._read[path] = self.files[path].read()
        return self._read[path]


def _is_packed(item: Item) -> bool:
    return isinstance(item, File) and is_archive(item.name) and item.size > 0


def _is_nameless_zip(file: File) -> bool:
    return "." not in file.name and replace(file, size=4).read() == b"PK\3\4"


def _own(items: list[Item]) -> list[Item]:
    """Return what a folder has, without hidden files, environments and the project's own."""
    names = {item.name for item in items}
    if names & _OF_ENVIRONMENTS:  # somebody may have made one in the folder of the work
        added = _OF_ENVIRONMENTS | _IN_ENVIRONMENTS
        items = [item for item in items if item.name.lower() not in added]
    is_project = RUNNER_SCRIPT in names or {"emulators", "exercises"} <= names
    others = _NOT_THEIRS | _OF_PROJECT if is_project else _NOT_THEIRS
    items = [item for item in items if not item.name.startswith(".")]
    return [item for item in items if isinstance(item, File) or item.name not in others]
