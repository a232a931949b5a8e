"""Sources of the files that a student is given: the installed package, and handouts."""

from __future__ import annotations

import os
import re
import zipfile
from collections.abc import Callable, Iterator, Mapping
from pathlib import Path
from typing import NamedTuple

from emulators.base.input_limits import MAX_HANDOUT_BYTES, too_large_error
from emulators.base.usage_error import UsageError
from emulators.bootstrap.course_folders import SUITES_FOLDER, declaration_folders
from emulators.course import manual
from emulators.course.catalog import BUILTIN_COURSE
from emulators.course.manifest import (
    MANIFEST_NAME,
    Manifest,
    decode_manifest,
    make_manifest_entry,
)
from emulators.scenarios.network import scenario_files

_FOR_ALL_LECTURES = ("exercises/*", "exercise_runner*.py", "docs/lectures/README.md")
_PICTURE = re.compile(r"\]\((pictures/[\w.-]+\.svg)\)")

_Reader = Callable[[str, int], bytes | None]
"""Given a path in a handout and a number of bytes, returns at most so many; None for no file."""


class UpdateSource(NamedTuple):
    """Files for a student: the record of them, and the contents of those that are there."""

    manifest: Manifest
    contents: Mapping[str, bytes]


def read_installed_package() -> UpdateSource:
    """Return the files that a student of the installed framework works with."""
    home = Path(os.path.realpath(BUILTIN_COURSE.folder))
    contents = {name: file.read_bytes() for name, file in _package_files(home) if file.is_file()}
    contents[manual.CONTENTS_PAGE] = manual.contents_for_students(home).encode()
    files = {name: make_manifest_entry(name, content) for name, content in contents.items()}
    return UpdateSource(Manifest(files), contents)


def _package_files(home: Path) -> Iterator[tuple[str, Path]]:
    """Return each file with its path in a student's folder. Suites stay in the package."""
    yield from manual.files_for_students(home)
    files = [file for pattern in _FOR_ALL_LECTURES for file in sorted(home.glob(pattern))]
    for number in BUILTIN_COURSE:
        text = BUILTIN_COURSE.text_path(number)
        pictures = _PICTURE.findall(text.read_text("utf-8")) if text.is_file() else []
        files += [
            BUILTIN_COURSE.template_path(number),
            text,
            *(text.parent / name for name in pictures),
        ]
        files += [home / name for name in BUILTIN_COURSE.data_files(number)]
    for file in files:
        if not file.is_relative_to(home / SUITES_FOLDER):
            yield file.relative_to(home).as_posix(), file
    for file in scenario_files().values():
        if not str(file).startswith(declaration_folders()[:-1]):  # of another course
            yield f"networks/{file.name}", file


def read_handout(path: Path) -> UpdateSource:
    """Return the files of a handout, which is a folder or a zip archive. Raises `UsageError`."""
    try:
        if path.is_dir():
            return _read(path, _in_folder(path))
        if not path.is_file():
            raise UsageError(f"there is no folder or zip archive {path}")
        with zipfile.ZipFile(path) as archive:
            return _read(path, _in_archive(path, archive))
    except (UsageError, MemoryError):
        raise
    except OSError as error:
        reason = error.strerror or error
        raise UsageError(f"cannot read {error.filename or path}: {reason}") from None
    except Exception as error:  # a broken archive can raise anything
        raise UsageError(f"cannot unpack {path} ({error}): download it again") from None


def _read(path: Path, read: _Reader) -> UpdateSource:
    """Return the files that the record of a handout names; nothing else in it is looked at."""
    left = MAX_HANDOUT_BYTES

    def within_limit(name: str) -> bytes | None:
        nonlocal left
        content = read(name, left + 1)
        left -= len(content or b"")
        if left < 0:
            raise too_large_error(path, "a handout", MAX_HANDOUT_BYTES)
        return content

    record = within_limit(MANIFEST_NAME)
    if record is None:
        raise UsageError(
            f"{path} is not a handout: it lacks {MANIFEST_NAME}, which `read_handout` writes"
        )
    given = decode_manifest(record, path / MANIFEST_NAME, "download the handout again")
    if not given.handed_out:
        raise UsageError(f"{path} is not a handout: it was made by `new`")
    contents = {name: within_limit(name) for name in given.files}
    files = {name: file._replace(beside="") for name, file in given.files.items()}
    present = {name: content for name, content in contents.items() if content is not None}
    return UpdateSource(given._replace(files=files), present)


def _in_folder(folder: Path) -> _Reader:
    """Return the reader of a handout in a folder, or in the one folder that unpacking put there."""
    if (
        not (folder / MANIFEST_NAME).exists()
        and len(inner := [*folder.glob(f"*/{MANIFEST_NAME}")]) == 1
    ):
        folder = inner[0].parent

    def read(name: str, most: int) -> bytes | None:
        file = folder / name
        if not file.is_file():
            return None
        if not file.resolve().is_relative_to(folder.resolve()):
            raise UsageError(f"{file} is a link that leads out of the handout")
        with file.open("rb") as stream:
            return stream.read(min(most, file.stat().st_size))

    return read


def _in_archive(path: Path, archive: zipfile.ZipFile) -> _Reader:
    """Return the reader of a handout in an archive, at its top or in a folder."""
    members = {member.filename.replace("\\", "/"): member for member in archive.infolist()}
    tops = [
        name.removesuffix(MANIFEST_NAME) for name in members if name.split("/")[-1] == MANIFEST_NAME
    ]
    if len(tops) > 1:
        raise UsageError(f"{path} has several handouts: unpack it, and name one")
    top = "".join(tops)

    def read(name: str, most: int) -> bytes | None:
        member = members.get(top + name)
        if member is None:
            return None
        if member.file_size >= most:
            raise too_large_error(path, "a handout", MAX_HANDOUT_BYTES)
        with archive.open(member) as stream:
            return stream.read(member.file_size + 1)

    return read
