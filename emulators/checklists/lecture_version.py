"""The version of a lecture: a hash of everything besides the program that decides its verdicts.

The start window stays open while an instructor edits a lecture, or while a student updates the
course. It compares this hash to notice that its results and its prepared process are out of date.
"""

from __future__ import annotations

import hashlib
import os
from collections.abc import Iterable, Iterator
from contextlib import suppress
from functools import lru_cache
from pathlib import Path

from emulators.base.usage_error import UsageError
from emulators.bootstrap.course_folders import (
    COURSE_SETTINGS_FILE,
    LECTURES_FOLDER,
    declaration_lecture_number,
    list_folder,
)
from emulators.bootstrap.version import __version__
from emulators.course.catalog import Course, current_course
from emulators.course.declaration import Lecture
from emulators.grading.cases.suite_files import list_helper_files
from emulators.inspection.imported_files import imports_of

_CHUNK_SIZE = 1 << 20


def compute_lecture_digest(lecture: Lecture, program: Path) -> str:
    """Return the hash of a lecture's files as they are on the disk now. None of their code runs.

    The file of the `program` does not count, but the modules of lectures that it imports do.
    """
    course = Course(*current_course().roots)  # a new one also finds files that have been added
    files = set(_files_of(lecture, course))
    roots = [course.suite_path(lecture.number), *_declaration_files(lecture, course)]
    lectures = tuple(os.path.join(home, LECTURES_FOLDER, "") for home in course.roots)
    roots += [file for file in _imports(program, course.roots) if str(file).startswith(lectures)]
    files.update(_with_imports(roots, course.roots))
    files.discard(program)
    digests = [(str(file), _file_digest(file)) for file in sorted(files)]
    return hashlib.sha256(ascii([__version__, digests]).encode()).hexdigest()[:16]


def _files_of(lecture: Lecture, course: Course) -> Iterator[Path]:
    """Yield the files that a check may read without importing them."""
    yield Path(course.folder, COURSE_SETTINGS_FILE)
    yield Path(course.locate(lecture.number, "exercises", f"{lecture.file}.py"))
    yield from list_helper_files()
    yield from _files_in(Path(course.folder, "networks"))
    for home in course.roots_of(lecture.number):
        for name in list_folder(os.path.join(home, LECTURES_FOLDER)):
            if declaration_lecture_number(name) is None:  # any lecture may use it
                yield from _files_in(Path(home, LECTURES_FOLDER, name))
        for pattern in lecture.data:
            yield from filter(_is_content, Path(home).glob(pattern))


def _declaration_files(lecture: Lecture, course: Course) -> Iterator[Path]:
    for home in course.roots_of(lecture.number):
        for name in list_folder(os.path.join(home, LECTURES_FOLDER)):
            if declaration_lecture_number(name) == lecture.number:
                yield from _files_in(Path(home, LECTURES_FOLDER, name))


def _files_in(path: Path) -> Iterator[Path]:
    """Return the files below a folder, or the file itself."""
    return filter(_is_content, [path, *path.rglob("*")])


def _is_content(path: Path) -> bool:
    """Return whether a path is a file, and not one that Python or an editor leaves behind."""
    is_temporary = path.name.startswith(".") or path.name.endswith("~")
    return not is_temporary and "__pycache__" not in path.parts and os.path.isfile(path)


def _with_imports(roots: Iterable[Path], homes: tuple[str, ...]) -> set[Path]:
    """Return some files, and all files of the course that they import, directly or not."""
    files: set[Path] = set()
    pending = list(roots)
    while pending:
        file = pending.pop()
        if file not in files:
            files.add(file)
            pending += _imports(file, homes)
    return files


def _imports(file: Path, homes: tuple[str, ...]) -> tuple[Path, ...]:
    if file.suffix != ".py":
        return ()
    return _read_imports(file, _file_digest(file), homes)


@lru_cache(maxsize=1024)
def _read_imports(file: Path, digest: str, homes: tuple[str, ...]) -> tuple[Path, ...]:
    """Return the files of the course that a file imports. `digest` is only a key of the cache."""
    folders = [Path(home) for home in homes]
    names = (file.relative_to(home).as_posix() for home in folders if file.is_relative_to(home))
    with suppress(UsageError, OSError, ValueError):  # the check says what is wrong with the file
        imports = imports_of(next(names, file.name), file.read_bytes(), file, folders)
        return tuple({each.file for each in imports if not each.name.startswith("emulators/")})
    return ()


def _file_digest(file: Path) -> str:
    """Return the hash of a file, or an empty string if it cannot be read."""
    try:
        status = file.stat()
        return _read_digest(file, (status.st_mtime_ns, status.st_ctime_ns, status.st_size))
    except OSError:
        return ""


@lru_cache(maxsize=4096)
def _read_digest(file: Path, stamp: tuple[int, ...]) -> str:
    """Return the hash of a file. `stamp` is only a key of the cache."""
    digest = hashlib.sha256()
    with file.open("rb") as stream:
        while chunk := stream.read(_CHUNK_SIZE):
            digest.update(chunk)
    return digest.hexdigest()
