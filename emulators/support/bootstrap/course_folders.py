"""Finds the course that this process works with.

That is the folder named by ``--course``, or else the course in which the process was started. A
course's own files take precedence, and the files provided with the framework fill the gaps.
"""

from __future__ import annotations

import os

from emulators.support.bootstrap.file_locations import (
    COURSE_VARIABLE,
    IS_INSTALLED,
    PROJECT_DIR,
    PROVIDED_COURSE_DIR,
)

COURSE_SETTINGS_FILE = "course.toml"
LECTURES_FOLDER = "lectures"
SUITES_FOLDER = os.path.join("tests", "lectures")


def list_folder(folder: str) -> list[str]:
    """Return the sorted names in a folder, or an empty list if it cannot be read."""
    try:
        return sorted(os.listdir(folder))
    except OSError:
        return []


def template_lecture_number(name: str) -> int | None:
    """Return N for a file called ``exerciseN.py``, or None for any other name."""
    digits = name.removeprefix("exercise").removesuffix(".py")
    if not digits.isdecimal():
        return None
    number = int(digits)
    # Rebuilding the name rejects a missing prefix or suffix, and leading zeros.
    return number if name == f"exercise{number}.py" else None


def declaration_lecture_number(name: str) -> int | None:
    """Return N for a name like ``lectureN.py`` or ``lectureN_topic``, or None for any other."""
    stem = name.removesuffix(".py")
    if not stem.startswith("lecture") or not stem.isidentifier():
        return None
    digits, _, _ = stem.removeprefix("lecture").partition("_")
    return int(digits) if digits.isdecimal() else None


def declarations_in(folder: str) -> list[tuple[int, str]]:
    """Return the lectures that the course in `folder` declares, as (number, path of the file).

    A lecture is declared by a module or a package in the subfolder `lectures`.
    """
    lectures_folder = os.path.join(folder, LECTURES_FOLDER)
    declarations = []
    for name in list_folder(lectures_folder):
        number = declaration_lecture_number(name)
        file = os.path.join(lectures_folder, name)
        if not name.endswith(".py"):
            file = os.path.join(file, "__init__.py")
        if number is not None and os.path.isfile(file):
            declarations.append((number, file))
    return declarations


def defines_lectures(folder: str) -> bool:
    """Return whether a folder is a course of its own, not just a student's copy of the exercises.

    A folder is a course if it has a settings file, a lecture declaration, a test suite, or an
    exercise that the provided course lacks.
    """
    if os.path.isfile(os.path.join(folder, COURSE_SETTINGS_FILE)) or declarations_in(folder):
        return True
    suites = list_folder(os.path.join(folder, SUITES_FOLDER))
    if any(name.startswith("test_lecture") for name in suites):
        return True
    exercises = set(list_folder(os.path.join(folder, "exercises")))
    provided = set(list_folder(os.path.join(PROVIDED_COURSE_DIR, "exercises")))
    return any(template_lecture_number(name) is not None for name in exercises - provided)


def _find_default_course() -> str:
    """Return the current folder if it is a course, or else the project folder.

    For an installed framework, a project folder that has `exercises` takes precedence.
    """
    if IS_INSTALLED and os.path.isdir(os.path.join(PROJECT_DIR, "exercises")):
        return PROJECT_DIR
    try:
        folder = os.getcwd()
    except OSError:  # the current folder was removed
        return PROJECT_DIR
    # A checkout of the framework has its own commands, so it is not a course for this one.
    is_checkout = os.path.isdir(os.path.join(folder, "emulators"))
    if not is_checkout and defines_lectures(folder):
        return folder
    return PROJECT_DIR


_DEFAULT_COURSE = _find_default_course()
_chosen_course = ""
_course_roots: tuple[str, ...] = ()
_declaration_folders: tuple[str, ...] = ()


def choose_course(folder: str) -> str:
    """Select the course in `folder`, for this process and for the processes that it starts.

    An empty string selects the default course. Return the previous choice, so that the caller can
    restore it.
    """
    global _chosen_course, _course_roots, _declaration_folders
    previous_choice = _chosen_course
    if folder:
        _chosen_course = os.path.abspath(folder)
        os.environ[COURSE_VARIABLE] = _chosen_course
    else:
        _chosen_course = ""
        os.environ.pop(COURSE_VARIABLE, None)

    # Course files are searched in the course's own folder first, and then in the provided course.
    course = _chosen_course or _DEFAULT_COURSE
    if os.path.realpath(course) == os.path.realpath(PROVIDED_COURSE_DIR):
        _course_roots = (PROVIDED_COURSE_DIR,)
    else:
        _course_roots = (course, PROVIDED_COURSE_DIR)
    _declaration_folders = tuple(
        os.path.join(root, LECTURES_FOLDER) + os.sep for root in _course_roots
    )
    return previous_choice


def course_roots() -> tuple[str, ...]:
    """Return the folders to search for course files: the course's own, then the provided one."""
    return _course_roots


def declaration_folders() -> tuple[str, ...]:
    """Return the `lectures` folder of each course root, with a trailing path separator."""
    return _declaration_folders


choose_course(os.environ.get(COURSE_VARIABLE, ""))
