"""The version of a lecture: a hash of everything besides the program that decides its verdicts.

The start window stays open while an instructor edits a lecture, or while a student updates the
course. It compares this hash to notice that its results and its prepared process are out of date.
"""

from __future__ import annotations

import hashlib
import os
from collections.abc import Iterator
from functools import lru_cache
from pathlib import Path

from emulators.engine.inspection.imported_files import imports_of
from emulators.execution.course.catalog import Course, current_course
from emulators.execution.course.declaration import Lecture
from emulators.support.base.clutter import find_paths, is_clutter
from emulators.support.base.traversal import find_reachable
from emulators.support.base.usage_error import UsageError
from emulators.support.bootstrap.course_folders import (
    COURSE_SETTINGS_FILE,
    LECTURES_FOLDER,
    declaration_lecture_number,
    list_folder,
)
from emulators.support.bootstrap.version import __version__
from emulators.teaching.grading.cases.suite_files import list_helper_files


def compute_lecture_digest(lecture: Lecture, program: Path) -> str:
    """Return a hash of a lecture's files as they are on the disk now, without running their code.

    The student's file `program` is not included, but the lecture modules that it imports are.
    """
    course = Course(*current_course().roots)  # a fresh instance also finds newly added files
    declaration_files, shared_files = _list_lecture_files(lecture, course)
    entry_files = [
        course.suite_path(lecture.number),
        *declaration_files,
        *_list_imported_lecture_files(program, course),
    ]
    files = set(find_reachable(entry_files, lambda file: _find_imports(file, course.roots)))
    files.update(shared_files, _list_supporting_files(lecture, course))
    files.discard(program)
    file_digests = [(str(file), _hash_file(file)) for file in sorted(files)]
    description = ascii([__version__, file_digests])
    return hashlib.sha256(description.encode()).hexdigest()[:16]


# -- the files that count


def _list_lecture_files(lecture: Lecture, course: Course) -> tuple[list[Path], list[Path]]:
    """Return the files that declare a lecture, and those that all lectures share."""
    declaration_files = []
    shared_files = []
    for root in course.roots_of(lecture.number):
        for name in list_folder(os.path.join(root, LECTURES_FOLDER)):
            number = declaration_lecture_number(name)
            if number == lecture.number:
                declaration_files += _list_files(Path(root, LECTURES_FOLDER, name))
            elif number is None:
                shared_files += _list_files(Path(root, LECTURES_FOLDER, name))
    return declaration_files, shared_files


def _list_imported_lecture_files(program: Path, course: Course) -> list[Path]:
    """Return the files in the course's lecture folders that a program imports directly."""
    # Joining with an empty string ends each prefix with a separator.
    prefixes = tuple(os.path.join(root, LECTURES_FOLDER, "") for root in course.roots)
    imported_files = _find_imports(program, course.roots)
    return [file for file in imported_files if str(file).startswith(prefixes)]


def _list_supporting_files(lecture: Lecture, course: Course) -> Iterator[Path]:
    """Yield the settings, template, helpers, networks and data that a lecture's checks may read."""
    yield Path(course.folder, COURSE_SETTINGS_FILE)
    yield Path(course.locate(lecture.number, "exercises", f"{lecture.file}.py"))
    yield from list_helper_files()
    yield from _list_files(Path(course.folder, "networks"))
    for root in course.roots_of(lecture.number):
        for pattern in lecture.data:
            yield from filter(_is_content_file, find_paths(Path(root), pattern))


def _list_files(path: Path) -> list[Path]:
    """Return all content files below a folder. If `path` is a file, return just that."""
    candidates = [path, *find_paths(path, "**/*")]
    return [candidate for candidate in candidates if _is_content_file(candidate)]


def _is_content_file(path: Path) -> bool:
    """Return whether a path is a file, and not one that a program has left behind."""
    is_temporary = path.name.startswith(".") or path.name.endswith("~") or is_clutter(path.name)
    return not is_temporary and "__pycache__" not in path.parts and os.path.isfile(path)


# -- imports and hashes, which are cached until a file changes


def _find_imports(file: Path, course_roots: tuple[str, ...]) -> tuple[Path, ...]:
    if file.suffix != ".py":
        return ()
    return _parse_imports(file, _hash_file(file), course_roots)


@lru_cache(maxsize=1024)
def _parse_imports(file: Path, digest: str, course_roots: tuple[str, ...]) -> tuple[Path, ...]:
    """Return the files that a Python file imports, except for those of the framework.

    `digest` is a parameter only so that the file's content is part of the cache key.
    """
    root_folders = [Path(root) for root in course_roots]
    relative_name = _get_relative_name(file, root_folders)
    try:
        imports = imports_of(relative_name, file.read_bytes(), file, root_folders)
        files = {entry.file for entry in imports if not entry.name.startswith("emulators/")}
    except UsageError, OSError, ValueError:  # the check will report what is wrong with the file
        return ()
    return tuple(files)


def _get_relative_name(file: Path, folders: list[Path]) -> str:
    """Return a file's path within the first folder that contains it, or else its bare name."""
    for folder in folders:
        if file.is_relative_to(folder):
            return file.relative_to(folder).as_posix()
    return file.name


def _hash_file(file: Path) -> str:
    """Return the hash of a file's content, or an empty string if it cannot be read."""
    try:
        status = file.stat()
        change_stamp = (status.st_mtime_ns, status.st_ctime_ns, status.st_size)
        return _hash_content(file, change_stamp)
    except OSError:
        return ""


@lru_cache(maxsize=4096)
def _hash_content(file: Path, change_stamp: tuple[int, ...]) -> str:
    """Read and hash a file. `change_stamp` is a parameter only so that it is in the cache key."""
    with file.open("rb") as stream:
        return hashlib.file_digest(stream, "sha256").hexdigest()
