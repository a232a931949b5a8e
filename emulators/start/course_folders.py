"""Folder of the course that a process works with: the one of ``--course``, or the one it is in.

A course has its own files first, and those that come with the framework where it has none.
"""

from __future__ import annotations

import os

from emulators.start.file_locations import COURSE_VARIABLE, INSTALLED, ORIGINALS, PROJECT

SETTINGS = "course.toml"
DECLARATIONS = "lectures"
SUITES = os.path.join("tests", "lectures")


def names_in(folder: str) -> list[str]:
    """Return the names in a folder in their order; none if it cannot be read."""
    try:
        return sorted(os.listdir(folder))
    except OSError:
        return []


def number_of_template(name: str) -> int | None:
    """Return the lecture that a file such as ``exerciseN.py`` is for, or None."""
    digits = name[len("exercise") : -len(".py")]
    fits = digits.isdecimal() and name == f"exercise{int(digits)}.py"
    return int(digits) if fits else None


def number_of_declaration(name: str) -> int | None:
    """Return the lecture that ``lectureN.py`` or a folder ``lectureN_topic`` declares, or None."""
    stem = name.removesuffix(".py")
    digits = stem.removeprefix("lecture").partition("_")[0]
    fits = stem.startswith("lecture") and stem.isidentifier() and digits.isdecimal()
    return int(digits) if fits else None


def declarations_in(folder: str) -> list[tuple[int, str]]:
    """Return the declarations of a course: the number of each lecture, and its file."""
    found = []
    for name in names_in(os.path.join(folder, DECLARATIONS)):
        number = number_of_declaration(name)
        inside = () if name.endswith(".py") else ("__init__.py",)
        file = os.path.join(folder, DECLARATIONS, name, *inside)
        if number is not None and os.path.isfile(file):
            found.append((number, file))
    return found


def brings_lectures(folder: str) -> bool:
    """Return whether a folder has more of a course than a student's copies of our exercises."""
    if os.path.isfile(os.path.join(folder, SETTINGS)) or declarations_in(folder):
        return True
    if any(name.startswith("test_lecture") for name in names_in(os.path.join(folder, SUITES))):
        return True
    own, given = (set(names_in(os.path.join(home, "exercises"))) for home in (folder, ORIGINALS))
    return any(number_of_template(name) is not None for name in own - given)


def _surrounding_course() -> str:
    """Return the course that the current folder belongs to, or else the project's folder."""
    if INSTALLED and os.path.isdir(os.path.join(PROJECT, "exercises")):
        return PROJECT
    try:
        folder = os.getcwd()
    except OSError:  # it was removed
        return PROJECT
    is_checkout = os.path.isdir(os.path.join(folder, "emulators"))  # which has its own commands
    return folder if not is_checkout and brings_lectures(folder) else PROJECT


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
    is_given = os.path.realpath(own) == os.path.realpath(ORIGINALS)
    _homes = (ORIGINALS,) if is_given else (own, ORIGINALS)
    _declaration_folders = tuple(os.path.join(home, DECLARATIONS, "") for home in _homes)
    if _named:
        os.environ[COURSE_VARIABLE] = _named
    else:
        os.environ.pop(COURSE_VARIABLE, None)
    return before


def homes() -> tuple[str, ...]:
    """Return the folders with the files of the course: its own, then that of the framework."""
    return _homes


def declaration_folders() -> tuple[str, ...]:
    """Return the folders `lectures` of the course, each with a separator at its end."""
    return _declaration_folders


choose_course(os.environ.get(COURSE_VARIABLE, ""))
