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

_GIVEN_RECORD = ".given.json"
_COURSE_FILES = ("exercise_runner.py", "course.toml", "tests/lectures")
"""Other projects use these names too, so they are not enough to recognize a course."""
_PROGRAMS = (
    "exercises/*.py",
    "lectures/lecture*.py",
    "lectures/lecture*/__init__.py",
    "tests/lectures/*.py",
)
_IMPORT = re.compile(r"^\s*(?:from|import) +emulators(?:\.| +import[\s(]+)(\w+)", re.MULTILINE)
_LECTURE_NUMBERS = re.compile(r"^lectures *= *\[[\d\s,]+\]", re.MULTILINE)


def pytest_load_initial_conftests(early_config: pytest.Config) -> None:
    """Turn on grading if pytest was started in a course, or in a folder from `new`."""
    start = early_config.invocation_params.dir
    with suppress(OSError):  # a folder that we may not read is none of ours
        folders = (folder for folder in (start, *start.parents) if (folder / "exercises").is_dir())
        nearest = next(folders, None)
        if nearest is not None and _is_course(nearest):
            _register(early_config)


def pytest_collectstart(collector: pytest.Collector) -> None:
    """Turn on grading if pytest collects the suite of a course that lies anywhere else."""
    path = getattr(collector, "path", None)  # another project may use pytest 6, which has none
    if path is None or not path.match("tests/lectures/test_lecture*.py"):
        return
    if _uses_framework(path.parents[2]):
        _register(collector.config)


def _register(config: pytest.Config) -> None:
    try:
        from emulators.pytest_entry import register
    except ModuleNotFoundError as error:
        if error.name != "emulators.pytest_entry":
            raise
        return  # the folder has its own `emulators`, as a copy of the original course does
    register(config.pluginmanager)


def _is_course(folder: Path) -> bool:
    if (folder / _GIVEN_RECORD).is_file():
        return True
    if not any((folder / name).exists() for name in _COURSE_FILES):
        return False
    return _uses_framework(folder) or _only_selects_lectures(folder)


def _uses_framework(folder: Path) -> bool:
    """Return whether an exercise, a declaration or a suite imports one of our modules."""
    modules = _framework_modules()
    programs = (file for pattern in _PROGRAMS for file in folder.glob(pattern))
    return any(modules.intersection(_IMPORT.findall(_read(file))) for file in programs)


def _only_selects_lectures(folder: Path) -> bool:
    """Recognize a course that has no exercises of its own, and lists some of our lectures."""
    if any(not path.name.startswith(".") for path in (folder / "exercises").iterdir()):
        return False
    return _LECTURE_NUMBERS.search(_read(folder / "course.toml")) is not None


def _framework_modules() -> set[str]:
    """Return the names at the top of our package, without importing it."""
    for entry in sys.path:
        package = Path(entry, "emulators")
        if os.path.isfile(package / "pytest_entry.py"):
            return {path.stem for path in package.iterdir()}
    return set()


def _read(file: Path) -> str:
    try:
        return file.read_text("utf-8-sig", "replace")
    except OSError:
        return ""
