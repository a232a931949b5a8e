"""The files that a worker sees under bubblewrap: Python, the framework and the course's lectures.

No course folder or Python prefix is shown as a whole. It may also hold the solutions, a git
history, grades and other submissions, or even be the home folder.
"""

from __future__ import annotations

import site
import sys
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from emulators.engine.inspection.imported_files import transitive_imports_of
from emulators.execution.course.catalog import Course
from emulators.execution.course.course_errors import SOLUTION_FOLDERS
from emulators.execution.course.manifest import MANIFEST_NAME
from emulators.execution.course.provided_exercises import list_provided_exercises
from emulators.execution.isolation.access_rules import find_package_folders, list_data_paths
from emulators.support.base.clutter import find_paths
from emulators.support.base.usage_error import UsageError
from emulators.support.bootstrap.course_folders import (
    COURSE_SETTINGS_FILE,
    LECTURES_FOLDER,
    SUITES_FOLDER,
)
from emulators.support.bootstrap.file_locations import PACKAGE_DIR

_SYSTEM_PATHS = (
    "/etc/alternatives",
    "/etc/ld.so.cache",
    "/etc/localtime",
    "/etc/os-release",
    "/usr/share",
    # Package managers that keep each library in a folder of its own
    "/gnu/store",
    "/home/linuxbrew/.linuxbrew",
    "/nix/store",
)
_SYSTEM_PREFIXES = ("/", "/usr", "/usr/local")
_PREFIX_PARTS = ("bin", "lib", "lib64", "pyvenv.cfg", "share/zoneinfo")
_COURSE_PARTS = (
    LECTURES_FOLDER,
    SUITES_FOLDER,
    "tests/__init__.py",
    COURSE_SETTINGS_FILE,
    MANIFEST_NAME,
)


def list_python_paths() -> list[Path]:
    """Return the paths that this Python and its installed packages may need. Some do not exist."""
    prefixes = {*_SYSTEM_PREFIXES, sys.prefix, sys.base_prefix, sys.base_exec_prefix}
    paths = [Path(prefix, part) for prefix in prefixes for part in _PREFIX_PARTS]
    package_folders = [*site.getsitepackages(), *find_package_folders()]
    return paths + [Path(path) for path in (sys.executable, *package_folders, *_SYSTEM_PATHS)]


def list_course_paths(course: Course) -> list[Path]:
    """Return the paths that grading may need of the framework and a course. Some do not exist."""
    paths = [Path(PACKAGE_DIR), *list_provided_exercises(course)]
    paths += [Path(root, part) for root in course.roots for part in _COURSE_PARTS]
    for path in list_data_paths(course, course.valid_lectures()):
        paths.append(path)
        if not path.exists():  # Its name may be a pattern.
            paths += path.parent.glob(path.name)
    # The last root is the framework's course, which imports nothing else.
    for root in course.roots[:-1]:
        paths += _find_imported_files(Path(root))
    return paths


def _find_imported_files(root: Path) -> Iterator[Path]:
    """Yield the modules of a course that its lectures and suites import."""
    for folder in (LECTURES_FOLDER, SUITES_FOLDER):
        for file in find_paths(root / folder, "**/*.py"):
            name = file.relative_to(root).as_posix()
            with suppress(OSError, UsageError):  # A file that does not load imports nothing.
                for module in transitive_imports_of(name, file, [root]):
                    if not module.name.startswith(SOLUTION_FOLDERS):
                        yield module.file
