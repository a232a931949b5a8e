"""Writes a handout into a folder, which may hold an earlier one.

The folder's manifest has a hash of each file that we wrote. So we can update and remove our own
files, keep everybody else's, and refuse to overwrite a file that somebody has edited.

The manifest is written last. Until then, a journal lists the new files, so that they are known as
ours even if the process is killed.
"""

from __future__ import annotations

import glob
import os
import re
from collections.abc import Collection, Iterable, Mapping
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from emulators.execution.course.catalog import current_course
from emulators.execution.course.manifest import (
    MANIFEST_NAME,
    ProvidedFile,
    build_handout_manifest,
    content_digest,
    decode_manifest,
)
from emulators.execution.course.update.transaction import apply_file_changes
from emulators.support.base import input_limits
from emulators.support.base.clutter import is_clutter
from emulators.support.base.usage_error import UsageError
from emulators.support.bootstrap.course_folders import COURSE_SETTINGS_FILE
from emulators.support.bootstrap.file_locations import PACKAGE_DIR
from emulators.teaching.handout.file_selection import list_main_files
from emulators.teaching.handout.front_pages import is_for_a_grader

_JOURNAL_NAME = ".given.journal"
"""Has a line with the hash and the path of each file that an unfinished update may have written."""
_MAX_LISTED_CONFLICTS = 3
_NOT_A_PLAIN_FILE = ""
"""Takes the place of the hash of a folder or a link. It matches no file."""


class HandoutChanges(NamedTuple):
    """What an update of a handout does, as relative paths with forward slashes."""

    files_to_write: list[str]
    files_to_remove: list[str]
    edited_files: list[str]
    """The files that somebody has edited there. They need no update, and stay as they are."""


# -- what a folder holds


def read_handout_lectures(folder: Path) -> list[int]:
    """Return the lectures of the handout in a folder. There are none unless it was finished."""
    settings = _read_as_handed_out(folder, COURSE_SETTINGS_FILE) or b""
    # Every release has written this line in the same way. `plan_changes` refuses to overwrite
    # settings that are somebody else's.
    match = re.search(rb"(?m)^lectures = \[(\d+(?:, \d+)*)\]", settings)
    return [int(number) for number in match[1].split(b",")] if match else []


def check_audience(folder: Path, with_hidden: bool) -> None:
    """Raise `UsageError` if a copy for students would become one for a grader, or vice versa."""
    readme = _read_as_handed_out(folder, "README.md")
    if readme is None or is_for_a_grader(readme) == with_hidden:
        return
    if with_hidden:
        raise UsageError(
            f"{folder} is a copy for students; write the hidden cases to a different folder"
        )
    raise UsageError(
        f"{folder} is a grader's copy; add --with-hidden-cases, or name a new folder for students"
    )


def _read_as_handed_out(folder: Path, name: str) -> bytes | None:
    """Return the text that we wrote into a file, even if it has been edited or deleted since."""
    entry = _read_manifest(folder).get(name)
    if entry is not None and entry.text is not None:
        return entry.text
    file = folder / name
    return file.read_bytes() if file.is_file() else None


def _read_manifest(folder: Path) -> Mapping[str, ProvidedFile]:
    path = folder / MANIFEST_NAME
    if not path.is_file():
        return {}
    content = input_limits.read_bytes(path, "record", input_limits.MAX_HANDOUT_BYTES)
    manifest = decode_manifest(content, path, "restore it, or name a new folder")
    if not manifest.handed_out:
        raise UsageError(f"{folder} is a working folder, not a handout; name a new folder")
    return manifest.files


def _read_manifest_digests(folder: Path) -> dict[str, str]:
    return {name: file.digest for name, file in _read_manifest(folder).items()}


def _read_journal(folder: Path) -> set[tuple[str, str]]:
    """Return the hash and the path of each file that an unfinished update may have written."""
    with suppress(FileNotFoundError):
        text = (folder / _JOURNAL_NAME).read_text("utf-8", "surrogateescape")
        return set(re.findall(r"(?m)^(\w+) (.+)$", text))
    return set()


# -- planning, which changes nothing


def plan_changes(folder: Path, files: Mapping[str, bytes]) -> HandoutChanges:
    """Return the changes that turn a folder into a handout with these files.

    Raises `UsageError` if anybody's work would be lost, or if students would get code or a
    lecture that is not among the files. Raises `OSError`.
    """
    old_digests = _read_manifest_digests(folder)
    for digest_in_journal, name in _read_journal(folder):
        if _hash_existing_file(folder, name) == digest_in_journal:
            old_digests[name] = digest_in_journal
    new_digests = _compute_digests(files)
    if not old_digests:
        _check_no_foreign_files(folder, files)
    _check_no_other_lectures(folder, old_digests.keys() | new_digests.keys())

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

    # An edit is lost if the new handout changes or removes that file.
    conflicts = [name for name in edited_files if old_digests.get(name) != new_digests.get(name)]
    if conflicts:
        listing = ", ".join(conflicts[:_MAX_LISTED_CONFLICTS])
        if len(conflicts) > _MAX_LISTED_CONFLICTS:
            listing += f" and {len(conflicts) - _MAX_LISTED_CONFLICTS} more"
        raise UsageError(
            f"nothing was written, because work in {folder} would be lost: "
            f"{listing}. Move it away, or name a new folder"
        )
    for name in edited_files:
        if name.endswith(".py"):  # It may be a solved template, or a suite with its hidden cases.
            raise UsageError(
                f"nothing was written, because students would get the edits in {folder / name}. "
                "Move it away; to change what they get, edit the file in your course"
            )
    return HandoutChanges(
        files_to_write=[name for name in outdated_files if name in files],
        files_to_remove=[name for name in outdated_files if name not in files],
        edited_files=edited_files,
    )


def check_location(folder: Path) -> None:
    """Raise `UsageError` if a path cannot be the folder of a handout."""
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


def _check_no_other_lectures(folder: Path, known_names: Collection[str]) -> None:
    """Raise `UsageError` if a folder has a lecture's file that an update would leave untouched."""
    for lecture in current_course().valid_lectures():
        for name in list_main_files(current_course(), lecture.number):
            if name not in known_names and (folder / name).exists():
                raise UsageError(
                    f"nothing was written, because students would get {folder / name}, which is "
                    f"no part of this handout. Remove the files of {lecture}, or name a new folder"
                )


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
    """Apply the changes from `plan_changes` as one transaction, and update the manifest.

    Raises `UsageError` and `OSError`.
    """
    digests = _compute_digests(files)
    # If only the case of a name has changed, removing the old file may remove the new one.
    removed_names = {name.casefold() for name in changes.files_to_remove}
    renamed_files = [name for name in files if name.casefold() in removed_names]
    files_to_write = changes.files_to_write + renamed_files

    journal = _read_journal(folder) | {(digests[name], name) for name in files_to_write}
    transaction: dict[str, bytes | None] = {}
    if journal or changes.files_to_remove or _read_manifest_digests(folder) != digests:
        lines = [f"{digest} {name}\n" for digest, name in sorted(journal)]
        transaction[_JOURNAL_NAME] = "".join(lines).encode(errors="surrogateescape")
        for name in changes.files_to_remove + files_to_write:
            transaction |= dict.fromkeys(_list_bytecode(folder, name))
        transaction |= dict.fromkeys(changes.files_to_remove)
        transaction |= {name: files[name] for name in files_to_write}
        transaction[MANIFEST_NAME] = build_handout_manifest(files)
    apply_file_changes(folder, transaction)
    (folder / _JOURNAL_NAME).unlink(missing_ok=True)


def _list_bytecode(folder: Path, name: str) -> list[str]:
    """Return the paths of a Python file's cached bytecode, which would reveal its earlier code."""
    file = folder / name
    cache = file.parent / "__pycache__"
    if file.suffix != ".py" or cache.is_symlink():
        return []
    bytecode_files = cache.glob(f"{glob.escape(file.stem)}.*.pyc")
    return [path.relative_to(folder).as_posix() for path in bytecode_files]
