"""Reads the submissions of a class from folders, zip archives or single files.

They are read as they arrive: an archive in an archive, ``exerciseN (1).py``. What cannot be decided
(two versions in the same place) is said and not guessed.
"""

from __future__ import annotations

import errno
import hashlib
import io
import os
import re
import zipfile
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path, PurePosixPath
from typing import IO

from emulators.errors import UsageError
from emulators.files import write_whole

MOST_BYTES = 50_000_000
MOST_FILES = 2_000
_NOT_THEIRS = frozenset({"__pycache__", "__MACOSX", ".git", ".venv", "venv", "node_modules"})
_OF_NAMES = frozenset(
    {
        *(errno.ENAMETOOLONG, errno.EINVAL, errno.EILSEQ, errno.ENOENT),
        *(errno.EEXIST, errno.ENOTDIR, errno.EISDIR),
    }
)
"""Errors of a file whose name this system does not have, or has already."""
_UNKNOWN = (".7z", ".rar", ".tar", ".gz", ".tgz", ".bz2", ".xz")
"""Archives that are somebody's submission, and not read."""


class Unreadable(Exception):
    """Raised for a submission that cannot be read; the text says why."""


@dataclass(frozen=True)
class Entry:
    """One submission: its name, and the paths and contents of its files.

    `problem` says why there are none, `remark` what was taken for the exercise file.
    """

    name: str
    files: tuple[tuple[str, bytes], ...] = ()
    problem: str = ""
    remark: str = ""

    @property
    def digest(self) -> str:
        """Hash of all files, equal for equal files."""
        digest = hashlib.sha256(self.problem.encode())
        for path, data in self.files:
            digest.update(f"{path}\0{len(data)}\0".encode())
            digest.update(data)
        return digest.hexdigest()[:16]

    def write(self, folder: Path) -> None:
        """Write the files of the submission into a folder.

        Raises `OSError` where the system cannot write: the disk is full.
        """
        for path, data in self.files:
            target = folder / path
            try:
                target.parent.mkdir(parents=True, exist_ok=True)
                write_whole(target, data)
            except OSError as error:
                if error.errno not in _OF_NAMES:
                    raise


def entries(folder: Path) -> Iterator[Path]:
    """Return the folders, archives and exercise files of a class, sorted by name.

    Raises `UsageError` where there is none.
    """
    if not folder.is_dir():
        raise UsageError(f"there is no folder {folder}")
    found = [
        path
        for path in sorted(folder.iterdir(), key=lambda path: (path.stem, path.name))
        if not path.name.startswith((".", "__")) and (path.is_dir() or _is_handed_in(path))
    ]
    if not found:
        raise UsageError(f"{folder} has no submissions: a folder or a zip archive for each student")
    _check_names(found)
    return iter(found)


def _is_handed_in(path: Path) -> bool:
    return path.suffix.lower() in (".zip", ".py", *_UNKNOWN)


def _check_names(found: Iterable[Path]) -> None:
    seen: dict[str, Path] = {}
    for path in found:
        name = name_of(path)
        if name in seen:
            raise UsageError(f"{seen[name].name} and {path.name} are of the same student: keep one")
        seen[name] = path


def name_of(path: Path) -> str:
    """Return the name of a submission, from the name of its folder or file."""
    return _readable(path.name if path.is_dir() else path.stem)


def _readable(name: str) -> str:
    """Return a file name in which invalid characters are replaced."""
    return os.fsencode(name).decode("utf-8", "replace")


def read(path: Path, file: str) -> Entry:
    """Read a submission: its exercise file, and all files beside it."""
    name = name_of(path)
    try:
        files = _files(path, file)
        chosen = _chosen(files, file)
    except Unreadable as error:
        return Entry(name, problem=f"{_readable(path.name)} {error}")
    except Exception as error:  # a broken archive can raise anything
        return Entry(name, problem=f"{_readable(path.name)} cannot be read: {error}")
    home = chosen.parent
    inside = {
        PurePosixPath(one).relative_to(home).as_posix(): data
        for one, data in files.items()
        if home in PurePosixPath(one).parents
    }
    inside[file] = files[str(chosen)]
    remark = "" if chosen.name == file else f"{chosen.name} was taken for {file}"
    return Entry(name, tuple(sorted(inside.items())), remark=remark)


# -- which one is the exercise file


def _chosen(files: dict[str, bytes], file: str) -> PurePosixPath:
    """Return the path of the exercise file in a submission, even if its name differs slightly.

    Raises `Unreadable` where there is none, or several that differ.
    """
    paths = [PurePosixPath(path) for path in sorted(files)]
    found = [path for path in paths if path.name == file]
    found = found or [path for path in paths if _is_nearly(path.name, file)]
    if not found:
        there = ", ".join(list(files)[:5]) + (", …" if len(files) > 5 else "")
        raise Unreadable(f"has no file {file}: it has {there or 'no files'}")
    least = min(map(_rank, found))
    highest = [path for path in found if _rank(path) == least]
    if len({files[str(path)] for path in highest}) > 1:
        raise Unreadable(f"has several files {file}: keep one of {', '.join(map(str, highest))}")
    return highest[0]


def _rank(path: PurePosixPath) -> tuple[int, bool]:
    return len(path.parts), path.parent.name != "exercises"


def _is_nearly(name: str, file: str) -> bool:
    """Return whether a file name is a variant of another, such as ``exerciseN (1).py``."""
    stem = re.escape(file.removesuffix(".py"))
    return re.match(rf"(?!\._).*{stem}(?!\d).*\.py(\.txt)?$", name, re.IGNORECASE) is not None


# -- unpacking


def _files(path: Path, file: str) -> dict[str, bytes]:
    """Return all files of a submission; if it contains only an archive, the files in that."""
    if path.is_dir():
        files = dict(_in_folder(path))
    elif path.suffix.lower() == ".py":
        return {file: path.read_bytes()}
    elif path.suffix.lower() == ".zip":
        files = dict(_in_archive(path))
    else:
        raise Unreadable("is no zip archive: unpack it into a folder")
    archives = [name for name in files if name.lower().endswith(".zip")]
    if len(archives) == 1 and not any(name.endswith(".py") for name in files):
        return dict(_in_archive(io.BytesIO(files[archives[0]])))
    return files


def _in_folder(folder: Path) -> Iterator[tuple[str, bytes]]:
    size = number = 0
    for path in sorted(folder.rglob("*")):
        relative = path.relative_to(folder)
        if path.is_symlink() or not path.is_file() or not _NOT_THEIRS.isdisjoint(relative.parts):
            continue
        size, number = size + path.stat().st_size, number + 1
        _check_size(size, number)
        yield _readable(relative.as_posix()), path.read_bytes()


def _in_archive(file: Path | IO[bytes]) -> Iterator[tuple[str, bytes]]:
    with zipfile.ZipFile(file) as archive:
        members = {
            PurePosixPath(member.filename.replace("\\", "/")): member
            for member in archive.infolist()
            if not member.is_dir()
        }
        theirs = {path: one for path, one in members.items() if _NOT_THEIRS.isdisjoint(path.parts)}
        _check_size(sum(member.file_size for member in theirs.values()), len(theirs))
        for path, member in theirs.items():
            if path.is_absolute() or ".." in path.parts or ":" in path.parts[0]:
                raise Unreadable(f"has a file {member.filename} outside of itself")
            yield path.as_posix(), _content(archive, member)


def _content(archive: zipfile.ZipFile, member: zipfile.ZipInfo) -> bytes:
    """Return the bytes of a file in an archive, up to the size that the archive declares."""
    with archive.open(member) as file:
        return file.read(member.file_size)


def _check_size(size: int, number: int) -> None:
    if size > MOST_BYTES or number > MOST_FILES:
        raise Unreadable(f"has more than {MOST_FILES} files or {MOST_BYTES // 1_000_000} MB")
