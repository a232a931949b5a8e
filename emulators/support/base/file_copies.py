"""Numbered copies of a file with a user's work, which are kept when the file is replaced."""

from __future__ import annotations

import itertools
import os
import shutil
from collections.abc import Iterator
from pathlib import Path

from emulators.support.base.usage_error import UsageError


def append_to_stem(path: Path, addition: str) -> Path:
    """Add a word to a file's name, so that ``grades.csv`` becomes ``grades-ADDITION.csv``."""
    return path.with_name(f"{path.stem}-{addition}{path.suffix}")


def list_copies(path: Path) -> list[Path]:
    """Return the copies that have been kept of a file, the oldest first."""
    if not path.name:
        return []
    return list(itertools.takewhile(os.path.lexists, _generate_copy_paths(path)))


def _generate_copy_paths(path: Path) -> Iterator[Path]:
    """Yield the paths for the copies of a file, such as ``grades-before1.csv``, without end."""
    for number in itertools.count(1):
        yield append_to_stem(path, f"before{number}")


def keep_copy(file: Path) -> Path:
    """Copy a file to the first path for a copy that is free, and return that path."""
    copy = next(path for path in _generate_copy_paths(file) if not os.path.lexists(path))
    try:
        shutil.copyfile(file, copy)
    except OSError as error:
        raise UsageError(f"cannot keep {file} as {copy}: {error.strerror}") from None
    return copy
