"""Folder of the course that a process works with: the one of ``--course``, or the one it is in.

A course has its own files first, and those that come with the framework where it has none.
"""

from __future__ import annotations

import os

from emulators.bootstrap.file_locations import (
    COURSE_VARIABLE,
    IS_INSTALLED,
    PROJECT_DIR,
    PROVIDED_COURSE_DIR,
)

COURSE_SETTINGS_FILE = "course.toml"
LECTURES_FOLDER = "lectures"
SUITES_FOLDER = os.path.join("tests", "lectures")


def list_folder(folder: str) -> list[str]:
    """Return the names in a folder in their order; none if it cannot be read."""
    try:
        return sorted(os.listdir(folder))
    except OSError:
        return []


def template_lecture_number(name: str) -> int | None:
    """Return the lecture that a file such as ``exerciseN.py`` is for, or None."""
    digits = name[len("exercise") : -len(".py")]
    fits = digits.isdecimal() and name == f"exercise{int(digits)}.py"
    return int(digits) if fits else None


def declaration_lecture_number(name: str) -> int | None:
    """Return the lecture that ``lectureN.py`` or a folder ``lectureN_topic`` declares, or None."""
    stem = name.removesuffix(".py")
    digits = stem.removeprefix("lecture").partition("_")[0]
    fits = stem.startswith("lecture") and stem.isidentifier() and digits.isdecimal()
    return int(digits) if fits else None


def declarations_in(folder: str) -> list[tuple[int, str]]:
    """Return the declarations of a course: the number of each lecture, and its file."""
    found = []
    for name in list_folder(os.path.join(folder, LECTURES_FOLDER)):
        number = declaration_lecture_number(name)
        inside = () if name.endswith(".py") else ("__init__.py",)
        file = os.path.join(folder, LECTURES_FOLDER, name, *inside)
        if number is not None and os.path.isfile(file):
            found.append((number, file))
    return found


def defines_lectures(folder: str) -> bool:
    """Return whether a folder has more of a course than a student's copies of our exercises."""
    if os.path.isfile(os.path.join(folder, COURSE_SETTINGS_FILE)) or declarations_in(folder):
        return True
    if any(
        name.startswith("test_lecture") for name in list_folder(os.path.join(folder, SUITES_FOLDER))
    ):
        return True
    own, given = (
        set(list_folder(os.path.join(home, "exercises"))) for home in (folder, PROVIDED_COURSE_DIR)
    )
    return any(template_lecture_number(name) is not None for name in own - given)


def _surrounding_course() -> str:
    """Return the course that the current folder belongs to, or else the project's folder."""
    if IS_INSTALLED and os.path.isdir(os.path.join(PROJECT_DIR, "exercises")):
        return PROJECT_DIR
    try:
        folder = os.getcwd()
    except OSError:  # it was removed
        return PROJECT_DIR
    is_checkout = os.path.isdir(os.path.join(folder, "emulators"))  # which has its own commands
    return folder if not is_checkout and defines_lectures(folder) else PROJECT_DIR


_SURROUNDING = _surrounding_course()
_named = ""
_homes: tuple[str, ...] = ()
_declaration_folders: tuple[str, ...] = ()


def choose_course(folder: str) -> str:
    """Work with the course in a folder, also in processes that this one starts.

    An empty text means the course around the current folder. Returns what was chosen before.
    """
    global _named, _homes, _declaration_folders
    before, _named = _named, folder and os.path.abspath(folder)
    own = _named or _SURROUNDING
    is_given = os.path.realpath(own) == os.path.realpath(PROVIDED_COURSE_DIR)
    _homes = (PROVIDED_COURSE_DIR,) if is_given else (own, PROVIDED_COURSE_DIR)
    _declaration_folders = tuple(os.path.join(home, LECTURES_FOLDER, "") for home in _homes)
    if _named:
        os.environ[COURSE_VARIABLE] = _named
    else:
        os.environ.pop(COURSE_VARIABLE, None)
    return before


def course_roots() -> tuple[str, ...]:
    """Return the folders with the files of the course: its own, then that of the framework."""
    return _homes


def declaration_folders() -> tuple[str, ...]:
    """Return the folders `lectures` of the course, each with a separator at its end."""
    return _declaration_folders


choose_course(os.environ.get(COURSE_VARIABLE, ""))
