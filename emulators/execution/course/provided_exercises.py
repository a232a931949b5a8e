"""Finds the Python files in a course's folder `exercises` that students are given.

An instructor may keep anything else there, such as a solution or a backup.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from contextlib import suppress
from pathlib import Path

from emulators.engine.inspection.imported_files import transitive_imports_of
from emulators.execution.course.catalog import Course
from emulators.support.base.usage_error import UsageError
from emulators.support.bootstrap.course_folders import (
    LECTURES_FOLDER,
    SUITES_FOLDER,
    template_lecture_number,
)


def list_provided_exercises(course: Course) -> list[Path]:
    """Return the templates of a course, and the modules beside them that its code imports."""
    declared_names = {f"{lecture.file}.py" for lecture in course.valid_lectures()}
    templates = [
        path
        for path in course.exercise_files()
        if path.name in declared_names or template_lecture_number(path.name) is not None
    ]
    files = [*templates, *(Path(root, "exercises", "__init__.py") for root in course.roots)]
    for template in templates:
        files += list_imported_exercises(course, f"exercises/{template.name}", template)
    for lecture in course.valid_lectures():
        for name, file in course.data_files(lecture.number).items():
            if name.endswith(".py"):
                files += list_imported_exercises(course, name, file)
    for root in course.roots:
        for file in _find_importers(Path(root), (LECTURES_FOLDER, SUITES_FOLDER)):
            files += list_imported_exercises(course, file.relative_to(root).as_posix(), file)
    return list(dict.fromkeys(files))


def list_imported_exercises(course: Course, name: str, file: Path) -> list[Path]:
    """Return the files in `exercises` that a file imports. `name` is its path within the course."""
    try:
        modules = list(transitive_imports_of(name, file, [Path(root) for root in course.roots]))
    except OSError, UsageError:  # A file that does not load imports nothing.
        return []
    return [module.file for module in modules if module.name.startswith("exercises/")]


def _find_importers(root: Path, folders: Iterable[str]) -> Iterator[Path]:
    """Yield the modules that may import from `exercises`. Parsing them all would take seconds."""
    for folder in folders:
        for file in (root / folder).rglob("*.py"):
            with suppress(OSError):
                source = file.read_bytes()
                if b"from exercises" in source or b"import exercises" in source:
                    yield file
