"""Folder of a handout: takes new files in place of the earlier ones, and keeps all others."""

from __future__ import annotations

import contextlib
import glob
import os
from collections.abc import Mapping
from pathlib import Path, PurePosixPath
from typing import NamedTuple

from emulators.base import input_limits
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


class Changes(NamedTuple):
    """The paths of the files that are written, removed, and left as somebody has changed them."""

    written: list[str]
    withdrawn: list[str]
    kept: list[str]


def changes_in(folder: Path, files: Mapping[str, bytes]) -> Changes:
    """Return what it takes to make a folder the handout with these files.

    Raises `UsageError` if anybody's work would be lost, and `OSError`.
    """
    _check_place(folder)
    earlier = _earlier(folder)
    new = {name: content_digest(content) for name, content in files.items()}
    now = {name: _digest_of(folder, name) for name in sorted({*earlier, *new})}
    if not earlier and folder.is_dir():
        ours = {name.partition("/")[0] for name in files}
        if any(name[0] != "." and name not in ours for name in os.listdir(folder)):
            raise UsageError(
                f"{folder} contains other files and is not a handout; name a new folder"
            )
    differing = [name for name in now if now[name] != new.get(name)]
    changed = {name for name in differing if now[name] not in (None, earlier.get(name) or None)}
    if in_the_way := sorted(name for name in changed if earlier.get(name) != new.get(name)):
        more = f" and {len(in_the_way) - 3} more" if len(in_the_way) > 3 else ""
        raise UsageError(
            f"nothing was written, because work in {folder} would be lost: "
            f"{', '.join(in_the_way[:3])}{more}. Move it away, or name a new folder"
        )
    return Changes(
        [name for name in differing if name in new and name not in changed],
        [name for name in differing if name not in new],
        sorted(changed),
    )


def write_handout(folder: Path, files: Mapping[str, bytes], changes: Changes) -> None:
    """Make the changes in a folder, and record what is handed out. Raises `OSError`."""
    for name in changes.withdrawn:
        (folder / name).unlink()
        _remove_compiled(folder / name)
        for above in PurePosixPath(name).parents[:-1]:
            with contextlib.suppress(OSError):  # it has other files
                (folder / above).rmdir()
    missing = [name for name in files if not os.path.lexists(folder / name)]
    for name in dict.fromkeys([*changes.written, *missing]):  # also one whose name changed in case
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        write_atomically(folder / name, files[name])
        _remove_compiled(folder / name)
    if changes.written or changes.withdrawn or not _is_recorded(folder, files):
        write_manifest(folder, files)


def _check_place(folder: Path) -> None:
    if os.path.lexists(folder) and not folder.is_dir():
        raise UsageError(f"{folder} is a file; a handout needs a folder")
    real = folder.resolve()
    is_home = any(Path(home).resolve().is_relative_to(real) for home in current_course().roots)
    if is_home or real.is_relative_to(Path(PACKAGE_DIR).resolve()):
        raise UsageError(f"{folder} contains the course or the framework itself; name a new folder")


def _earlier(folder: Path) -> dict[str, str]:
    """Return the hashes of the files of the earlier handout in a folder, by their paths."""
    if not (folder / MANIFEST_NAME).is_file():
        return {}
    content = input_limits.read_bytes(
        folder / MANIFEST_NAME, "record", input_limits.MAX_HANDOUT_BYTES
    )
    given = decode_manifest(content, folder / MANIFEST_NAME, "restore it, or name a new folder")
    if not given.handed_out:
        raise UsageError(f"{folder} is a working folder, not a handout; name a new folder")
    return {name: file.digest for name, file in given.files.items()}


def _is_recorded(folder: Path, files: Mapping[str, bytes]) -> bool:
    return _earlier(folder) == {name: content_digest(content) for name, content in files.items()}


def _digest_of(folder: Path, name: str) -> str | None:
    """Return the hash of a file; None if it is missing, and no hash for what is no plain file."""
    file = folder / name
    is_inside = file.resolve().parts == (*folder.resolve().parts, *name.split("/"))
    if is_inside and file.is_file():
        return content_digest(file.read_bytes())
    return None if is_inside and not file.exists() else ""


def _remove_compiled(file: Path) -> None:
    """Remove what Python has compiled of a file: it would give the earlier code away."""
    cache = file.parent / "__pycache__"
    if file.suffix == ".py" and not cache.is_symlink():
        for compiled in cache.glob(f"{glob.escape(file.stem)}.*.pyc"):
            compiled.unlink()
        with contextlib.suppress(OSError):
            cache.rmdir()
