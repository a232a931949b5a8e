"""The plugin that pytest loads in every project once Exercise Runner is installed.

It turns on grading in one of our courses, and does nothing anywhere else. Even importing the
framework would be an effect: that extends `sys.path`, and hides a project's own package named
`emulators`. So this file lies outside the package, and it uses only the standard library until it
has recognized a course.
"""

from __future__ import annotations

import os
import re
import sys
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    import pytest

_MANIFEST_NAME = ".given.json"
_COURSE_FILES = ("exercise_runner.py", "course.toml", "tests/lectures")
"""Other projects use these names too, so they are not enough to recognize a course."""
_PROGRAM_PATTERNS = (
    "exercises/*.py",
    "lectures/lecture*.py",
    "lectures/lecture*/__init__.py",
    "tests/lectures/*.py",
)
_FRAMEWORK_IMPORT = re.compile(
    r"^\s*(?:lazy +)?(?:from|import) +emulators(?:\.| +import[\s(]+)(\w+)", re.MULTILINE
)
_LECTURES_SETTING = re.compile(r"^lectures *= *\[[\d\s,]+\]", re.MULTILINE)


def pytest_load_initial_conftests(early_config: pytest.Config) -> None:
    """Turn on grading if pytest was started in a course, or in a student's copy of one."""
    with suppress(OSError):  # a folder that we may not read is not a course
        folder = _find_folder_with_exercises(early_config.invocation_params.dir)
        if folder is not None and _is_course(folder):
            _enable_grading(early_config)


def pytest_collectstart(collector: pytest.Collector) -> None:
    """Turn on grading if pytest was started elsewhere, but collects the suite of a course."""
    path = getattr(collector, "path", None)  # another project may use pytest 6, which has none
    if path is None or not path.match("tests/lectures/test_lecture*.py"):
        return
    course_folder = path.parents[2]  # the parent of tests/lectures
    if _uses_framework(course_folder):
        _enable_grading(collector.config)


def _enable_grading(config: pytest.Config) -> None:
    """Import the framework and register its grading plugin with pytest."""
    try:
        from emulators.pytest_entry import register
    except ModuleNotFoundError as error:
        if error.name != "emulators.pytest_entry":
            raise
        return  # the folder has its own `emulators`, as a copy of the original course does
    register(config.pluginmanager)


def _find_folder_with_exercises(start: Path) -> Path | None:
    """Return the nearest folder, from `start` upward, that has a subfolder `exercises`."""
    for folder in (start, *start.parents):
        if (folder / "exercises").is_dir():
            return folder
    return None


def _is_course(folder: Path) -> bool:
    """Return whether a folder is one of our courses, rather than a project with similar files."""
    if (folder / _MANIFEST_NAME).is_file():
        return True
    if not any((folder / name).exists() for name in _COURSE_FILES):
        return False
    return _uses_framework(folder) or _only_selects_lectures(folder)


def _uses_framework(folder: Path) -> bool:
    """Return whether an exercise, a declaration or a suite imports one of our modules."""
    framework_modules = _list_framework_modules()
    for pattern in _PROGRAM_PATTERNS:
        for file in folder.glob(pattern):
            imported_modules = _FRAMEWORK_IMPORT.findall(_read_or_empty(file))
            if framework_modules.intersection(imported_modules):
                return True
    return False


def _only_selects_lectures(folder: Path) -> bool:
    """Return whether a folder has no exercises yet, but a course.toml that lists lectures."""
    has_exercises = any(not path.name.startswith(".") for path in (folder / "exercises").iterdir())
    if has_exercises:
        return False
    settings = _read_or_empty(folder / "course.toml")
    return _LECTURES_SETTING.search(settings) is not None


def _list_framework_modules() -> set[str]:
    """Return the names of the top-level modules in `emulators`, without importing the package."""
    for entry in sys.path:
        package = Path(entry, "emulators")
        if os.path.isfile(package / "pytest_entry.py"):  # tells our package from a namesake
            return {path.stem for path in package.iterdir()}
    return set()


def _read_or_empty(file: Path) -> str:
    try:
        return file.read_text("utf-8-sig", errors="replace")
    except OSError:
        return ""
