"""The paths that a user gives, which must keep their meaning when a program calls `os.chdir`.

A relative path is made absolute as soon as it is read. Messages still show it as it was typed.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from emulators.support.bootstrap.file_locations import (
    USERS_FOLDERS,
    strip_users_folder,
    users_folder,
)


class _AnchoredPath(Path):
    """An absolute path that the user gave as a relative one, or a path derived from it."""

    def __format__(self, specification: str) -> str:
        return format(strip_users_folder(str(self)), specification)


def anchor_path(path: str | os.PathLike[str]) -> Path:
    """Return a path as an absolute one. A relative path starts in the user's folder.

    An f-string shows the result as it was given, so use that for messages and reports. Use `str`
    for a name that is to be opened.
    """
    if not isinstance(path, Path):
        path = Path(path)
    return path if path.is_absolute() else _AnchoredPath(users_folder(), path)


def format_portably(path: Path) -> str:
    """Return a path as messages show it, but with forward slashes on every system."""
    return f"{path}".replace(os.sep, "/")


@contextmanager
def keeping_users_folder() -> Iterator[None]:
    """Take the working folder for the user's during the block, and return to it afterward."""
    try:
        folder = os.getcwd()
    except OSError:  # it was removed
        folder = os.curdir
    USERS_FOLDERS.append(folder)
    try:
        yield
    finally:
        USERS_FOLDERS.pop()
        with suppress(OSError):  # the program may have removed it
            if not os.path.samefile(os.curdir, folder):
                os.chdir(folder)
