"""Keeps an output from replacing an input, or a file of another kind."""

from __future__ import annotations

import os
import re
from pathlib import Path

from emulators.support.base.files import names_open_stream
from emulators.support.base.usage_error import UsageError, reporting_write_errors

_START_BY_SUFFIX = {
    ".json": rb'\{(\}|\r?\n  ")',  # A recording is not indented, and a notebook by one space.
    ".xml": rb"<\?xml .*\s*<testsuite",
    ".html": rb"<!DOCTYPE html>",
    ".csv": rb".*\bruns,failed\b",
}
"""How our reports begin. These formats can be written under a name with any suffix."""
_MAX_START_BYTES = 4096


def check_output_file(path: Path, suffix: str) -> None:
    """Raise `UsageError` unless `path` can take an output whose usual suffix is `suffix`.

    An existing file must have that suffix, be empty, or begin like such an output. Missing folders
    are accepted if they can be created. Call this before the work, so that none is wasted.
    """
    if os.path.isdir(path):
        raise UsageError(f"cannot write {path}: it is a folder")
    existing_ancestors = filter(os.path.exists, path.absolute().parents)
    nearest_ancestor = next(existing_ancestors, path)  # On Windows, even the drive may be missing.
    write_target = path if os.path.exists(path) else nearest_ancestor
    if not nearest_ancestor.is_dir() or not os.access(write_target, os.W_OK):
        raise UsageError(f"cannot write {path}: choose a file and folder that you can write to")

    if path.suffix.lower() == suffix.lower() or not os.path.isfile(path):
        return
    if names_open_stream(path):
        return
    with reporting_write_errors(path), path.open("rb") as file:
        start = file.read(_MAX_START_BYTES)
    if start and not re.match(_START_BY_SUFFIX[suffix], start):
        raise UsageError(f"{path} exists and is not a {suffix} file: choose another name")


def is_same_file(path: Path, other: Path) -> bool:
    """Return whether two paths lead to one ordinary file, or will once it has been written."""
    if os.path.exists(path) and os.path.exists(other):
        return path.is_file() and path.samefile(other) and not names_open_stream(path)
    return Path(os.path.realpath(path)) == Path(os.path.realpath(other))
