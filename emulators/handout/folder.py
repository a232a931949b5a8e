"""Writes a handout into a folder, which may hold an earlier one.

The folder's manifest has a hash of each file that we wrote. So we can update and remove our own
files, keep everybody else's, and refuse to overwrite a file that somebody has edited.
"""

from __future__ import annotations

import contextlib
import glob
import os
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import NamedTuple

from emulators.base import input_limits
from emulators.base.clutter import is_clutter
from emulators.base.files import write_atomically
from emulators.base.usage_error import UsageError
from emulators.bootstrap.file_locations import PACKAGE_DIR
from emulators.course.catalog import current_course
from emulators.course.manifest import (
    MANIFEST_NAME,
    content_digest,
    decode_manifest,
    write_manifest,
)

_MAX_LISTED_CONFLICTS = 3
_NOT_A_PLAIN_FILE = ""
"""Takes the place of the hash of a folder or a link. It matches no file."""


class HandoutChanges(NamedTuple):
    """What an update of a handout does, as relative paths with forward slashes."""

    files_to_write: list[str]
    files_to_remove: list[str]
    edited_files: list[str]
    """The files that somebody has edited there. They need no update, and stay as they are."""


# -- planning, which changes nothing


def plan_changes(folder: Path, files: Mapping[str, bytes]) -> HandoutChanges:
    """Return the changes that turn a folder into a handout with these files.

    Raises `UsageError` if anybody's work would be lost, and `OSError`.
    """
    _check_location(folder)
    old_digests = _read_manifest_digests(folder)
    new_digests = _compute_digests(files)
    if not old_digests:
        _check_no_foreign_files(folder, files)

    # A file that differs from the new handout is outdated if it is missing or is still as we wrote
    # it. Otherwise somebody has edited it.
    outdated_files = []
    edited_files = []
    for name in sorted(old_digests.keys() | new_digests.keys()):
        digest = _hash_existing_file(folder, name)
        if digest == new_digests.get(name):
            continue
        is_as_handed_out = digest != _NOT_A_PLAIN_FILE and digest == old_digests.get(name)
        if digest is None or is_as_handed_out:
            outdated_files.append(name)
        else:
            edited_files.append(name)

    # An edited file is a problem only if the new handout changes or removes that file.
    conflicts = [name for name in edited_files if old_digests.get(name) != new_digests.get(name)]
    if conflicts:
        listing = ", ".join(conflicts[:_MAX_LISTED_CONFLICTS])
        if len(conflicts) > _MAX_LISTED_CONFLICTS:
            listing += f" and {len(conflicts) - _MAX_LISTED_CONFLICTS} more"
        raise UsageError(
            f"nothing was written, because work in {folder} would be lost: "
            f"{listing}. Move it away, or name a new folder"
        )
    return HandoutChanges(
        files_to_write=[name for name in outdated_files if name in files],
        files_to_remove=[name for name in outdated_files if name not in files],
        edited_files=edited_files,
    )


def _check_location(folder: Path) -> None:
    if os.path.lexists(folder) and not folder.is_dir():
        raise UsageError(f"{folder} is a file; a handout needs a folder")
    real_folder = folder.resolve()
    course_roots = [Path(root).resolve() for root in current_course().roots]
    contains_course = any(root.is_relative_to(real_folder) for root in course_roots)
    if contains_course or real_folder.is_relative_to(Path(PACKAGE_DIR).resolve()):
        raise UsageError(f"{folder} contains the course or the framework itself; name a new folder")


def _check_no_foreign_files(folder: Path, names: Iterable[str]) -> None:
    """Raise `UsageError` if a folder has a visible entry that none of the paths `names` needs."""
    if not folder.is_dir():
        return
    top_level_names = {name.partition("/")[0] for name in names}
    for entry in os.listdir(folder):
        if not entry.startswith(".") and not is_clutter(entry) and entry not in top_level_names:
            raise UsageError(
                f"{folder} contains other files and is not a handout; name a new folder"
            )


def _read_manifest_digests(folder: Path) -> dict[str, str]:
    path = folder / MANIFEST_NAME
    if not path.is_file():
        return {}
    content = input_limits.read_bytes(path, "record", input_limits.MAX_HANDOUT_BYTES)
    manifest = decode_manifest(content, path, "restore it, or name a new folder")
    if not manifest.handed_out:
        raise UsageError(f"{folder} is a working folder, not a handout; name a new folder")
    return {name: file.digest for name, file in manifest.files.items()}


def _compute_digests(files: Mapping[str, bytes]) -> dict[str, str]:
    return {name: content_digest(content) for name, content in files.items()}


def _hash_existing_file(folder: Path, name: str) -> str | None:
    """Return the hash of a file in a folder, None if it is missing, or `_NOT_A_PLAIN_FILE`."""
    file = folder / name
    expected_parts = (*folder.resolve().parts, *name.split("/"))
    if file.resolve().parts != expected_parts:  # A link leads elsewhere.
        return _NOT_A_PLAIN_FILE
    if file.is_file():
        return content_digest(file.read_bytes())
    return _NOT_A_PLAIN_FILE if file.exists() else None


# -- writing


def write_handout(folder: Path, files: Mapping[str, bytes], changes: HandoutChanges) -> None:
    """Apply the changes from `plan_changes`, and update the manifest. Raises `OSError`."""
    for name in changes.files_to_remove:
        file = folder / name
        file.unlink()
        _remove_bytecode(file)
        # This stops at the first folder that is not empty. The handout's own has the manifest.
        with contextlib.suppress(OSError):
            os.removedirs(file.parent)

    # If only the case of a name has changed, removing the old file may have removed the new one.
    missing_files = [name for name in files if not os.path.lexists(folder / name)]
    for name in dict.fromkeys(changes.files_to_write + missing_files):
        file = folder / name
        file.parent.mkdir(parents=True, exist_ok=True)
        write_atomically(file, files[name])
        _remove_bytecode(file)
    has_changes = changes.files_to_write or changes.files_to_remove
    if has_changes or _read_manifest_digests(folder) != _compute_digests(files):
        write_manifest(folder, files)


def _remove_bytecode(file: Path) -> None:
    """Remove the cached bytecode of a Python file, which would reveal its earlier code."""
    cache = file.parent / "__pycache__"
    if file.suffix == ".py" and not cache.is_symlink():
        for bytecode_file in cache.glob(f"{glob.escape(file.stem)}.*.pyc"):
            bytecode_file.unlink()
        with contextlib.suppress(OSError):  # It is not empty, or does not exist.
            cache.rmdir()
