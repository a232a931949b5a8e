"""Copies the folder of a program that changes it, so that each case finds it as it was.

Copying a large folder takes longer than most cases do. So a copy that has been used is set aside,
and the next one takes from it each file that has not changed since, in the copy or the original.
"""

from __future__ import annotations

import os
import shutil
import stat
import time
from collections import deque
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path

from emulators.execution.course.templates.unedited import folder_for_copies
from emulators.support.bootstrap.file_locations import SCRIPT_BY_TEMP_FILE

_MAX_COPIED_PATHS = 2_000
_MAX_COPIED_BYTES = 50_000_000
_TIMESTAMP_SECONDS = 3
"""A file that is younger could be edited again without getting another modification time."""

_Stamp = tuple[int, ...]
_original_stamps: dict[_Stamp, _Stamp] = {}
"""The stamp of each file that was copied, by the stamp of its copy."""


def copy_program(folder: Path, copy: Path) -> None:
    """Copy the folder of a program, so that reports still name the original files."""
    spare = _locate_spare_copy()
    originals = _select_paths(str(folder), skipped_folder=str(folder_for_copies()))
    unchanged_names: set[str] = set()
    with suppress(OSError):  # There may be none, and then everything is copied.
        remaining_names = _remove_changes(str(spare), "", originals)
        spare.rename(copy)
        unchanged_names = remaining_names

    for name, status in originals.items():
        source = str(folder / name)
        target = str(copy / name)
        SCRIPT_BY_TEMP_FILE[target] = SCRIPT_BY_TEMP_FILE.get(source, source)
        if name in unchanged_names:
            continue
        with suppress(OSError):  # The program could not read it either.
            if stat.S_ISDIR(status.st_mode):
                os.mkdir(target)
                continue
            shutil.copyfile(source, target)
            if status.st_mtime < time.time() - _TIMESTAMP_SECONDS:
                # With this earlier time, any write to the copy changes its stamp.
                os.utime(target, ns=(status.st_atime_ns, status.st_mtime_ns))
                _original_stamps[_make_stamp(os.stat(target))] = _make_stamp(status)


def prevent_reuse(path: str | bytes) -> None:
    """Leave a file that a program is about to change out of the next copy.

    Its stamp may not show the change in time: an open file can be flushed during a later case.
    """
    with suppress(OSError):
        _original_stamps.pop(_make_stamp(os.stat(path)), None)


def set_copy_aside(copy: Path) -> None:
    """Keep a copy that is no longer needed for the next one, unless another is kept already."""
    with suppress(OSError):
        copy.rename(_locate_spare_copy())


def _locate_spare_copy() -> Path:
    # Forked workers share the folder, and must not clean up each other's copies.
    return folder_for_copies() / f"spare-copy-{os.getpid()}"


def _select_paths(folder: str, skipped_folder: str) -> dict[str, os.stat_result]:
    """Return the status of each file and folder to copy, by its path within `folder`.

    The folder may be somebody's whole home. So the copy is limited, and what is nearest to the
    program goes first.
    """
    selection = {}
    pending = deque([""])
    remaining_bytes = _MAX_COPIED_BYTES
    for _ in range(_MAX_COPIED_PATHS):
        if not pending:
            break
        name = pending.popleft()
        path = os.path.join(folder, name)
        with suppress(OSError):
            status = os.stat(path)
            if stat.S_ISDIR(status.st_mode) and path != skipped_folder:
                selection[name] = status
                children = [child for child in os.listdir(path) if not child.startswith(".")]
                children.sort(key=lambda child: not child.endswith(".py"))
                pending.extend(os.path.join(name, child) for child in children)
            elif stat.S_ISREG(status.st_mode) and status.st_size <= remaining_bytes:
                selection[name] = status
                remaining_bytes -= status.st_size
    return selection


def _remove_changes(copy: str, name: str, originals: Mapping[str, os.stat_result]) -> set[str]:
    """Remove what differs from the `originals` at and below a name. Return the names that stay."""
    path = os.path.join(copy, name) if name else copy  # A final slash would follow a link.
    status = os.lstat(path)
    original = originals.get(name)
    if not stat.S_ISDIR(status.st_mode) or os.path.isjunction(path):
        if original and _original_stamps.get(_make_stamp(status)) == _make_stamp(original):
            return {name}
        os.remove(path)
        return set()
    if original is None or not stat.S_ISDIR(original.st_mode):
        shutil.rmtree(path)
        return set()

    os.chmod(path, stat.S_IRWXU)  # The program may have protected it.
    remaining_names = {name}
    for child in os.listdir(path):
        remaining_names |= _remove_changes(copy, os.path.join(name, child), originals)
    return remaining_names


def _make_stamp(status: os.stat_result) -> _Stamp:
    """Return what identifies a file in its current state."""
    identity = (status.st_dev, status.st_ino, status.st_mode)
    return (*identity, status.st_size, status.st_mtime_ns, status.st_ctime_ns)
