"""Command `new --lecture`: writes a small lecture that works, for an instructor to change."""

from __future__ import annotations

import argparse
import os
from pathlib import Path
from string import Template

from emulators.base.files import write_atomically
from emulators.base.input_limits import MAX_LECTURE_NUMBER, MAX_TITLE_LENGTH, check_limit
from emulators.base.source_locations import display_path
from emulators.base.usage_error import UsageError, warn
from emulators.bootstrap.course_folders import COURSE_SETTINGS_FILE, declarations_in
from emulators.bootstrap.file_locations import (
    COURSE_VARIABLE,
    PACKAGE_DIR,
    PROVIDED_COURSE_DIR,
    command,
)
from emulators.cli.options.parser import print_unless_quiet
from emulators.course.catalog import BUILTIN_COURSE, Course, current_course

EXAMPLE_FOLDER = Path(PACKAGE_DIR, "course", "example")
"""The files of that lecture. They have its solution, so students get none of them."""
_SHARED = "conftest.py"


def write_lecture(options: argparse.Namespace, title: str) -> int:
    """Write the files of a new lecture; none that exists is changed. Return the exit status."""
    number, folder = options.lecture, _folder()
    _check(number, title)
    files = _files(number, title.strip())
    declared = [file for known, file in declarations_in(str(folder)) if known == number]
    taken = [name for name in files if name != _SHARED and os.path.lexists(folder / name)]
    if there := taken or [os.path.relpath(file, folder) for file in declared]:
        raise UsageError(f"new: {folder / there[0]} already exists; choose another number")
    new = {name: file for name, file in files.items() if not os.path.lexists(folder / name)}
    replaced = BUILTIN_COURSE.get(number)  # in a checkout, the new one is among them afterwards
    _write(folder, {name: text for name, (_, text) in new.items()})
    print_unless_quiet(options, f"Lecture {number}, {title.strip()}, is in {folder}:")
    print_unless_quiet(options, *(f"  {name:<36}{purpose}" for name, (purpose, _) in new.items()))
    if replaced is not None:
        print_unless_quiet(options, f"It replaces {replaced}, {replaced.title}.")
    if number not in Course(str(folder), PROVIDED_COURSE_DIR):
        warn(
            f"add {number} to the lectures in {folder / COURSE_SETTINGS_FILE}: "
            "until then it is left out"
        )
    solutions = display_path(str(folder / "tests" / "solutions"))
    print_unless_quiet(
        options,
        f"Run it:             {command('--lecture', number, '--algorithm', 'Largest')}",
        f"Grade its solution: {command('grade', '--lecture', number, '--exercises', solutions)}",
    )
    return 0


def _check(number: int, title: str) -> None:
    if not title.strip() or not title.isprintable():
        example = command("new", "--lecture", number, "The largest number")
        raise UsageError(f"new: a lecture needs a one-line title, as in: {example}")
    check_limit(len(title), MAX_TITLE_LENGTH, "characters in a title")
    if number > MAX_LECTURE_NUMBER:
        raise UsageError(f"new: the largest lecture number is {MAX_LECTURE_NUMBER:,}")
    if not EXAMPLE_FOLDER.is_dir():
        raise UsageError("new --lecture is for instructors: this is a copy for students")


def _folder() -> Path:
    """Return the folder of ``--course``, or the current one; in a part of a course, that course."""
    course, here = Path(current_course().folder), Path.cwd()
    parts = ("docs", "exercises", "lectures", "tests")
    is_inside = any(here.is_relative_to(course / part) for part in parts)
    return course if is_inside or COURSE_VARIABLE in os.environ else here


def _files(number: int, title: str) -> dict[str, tuple[str, str]]:
    """Return the files of a lecture by their paths, each with its purpose and its text."""
    common = {"number": number, "page": f"{number:02}"}

    def filled(name: str, **values: str) -> str:
        return Template((EXAMPLE_FOLDER / f"{name}.in").read_text("utf-8")).substitute(
            common, **values
        )

    def exercise(kind: str, purpose: str, options: str, imports: str = "") -> str:
        escaped = title.replace("\\", "\\\\").replace('"""', r"\"\"\"")
        run = filled(f"run_of_{kind}.py")
        return filled(
            "exercise.py", title=escaped, purpose=purpose, options=options, imports=imports, run=run
        )

    task = "Write `Largest.run` (tasks 1 and 2). Search for TODO."
    template = exercise("template", task, imports=", todo", options=" --type async")
    secret = "This is the reference solution, which students do not get."
    solution = exercise("solution", secret, options=" --exercises tests/solutions")
    return {
        f"exercises/exercise{number}.py": ("the template that students complete", template),
        f"docs/lectures/{number:02}.md": ("the text", filled("text.md", title=title)),
        f"lectures/lecture{number}.py": ("what it promises", filled("declaration.py")),
        f"tests/solutions/exercise{number}.py": ("the solution", solution),
        f"tests/lectures/test_lecture{number}.py": ("the suite", filled("suite.py")),
        _SHARED: ("lets pytest grade", filled("conftest.py")),
    }


def _write(folder: Path, files: dict[str, str]) -> None:
    """Write all files or none. Raises `UsageError`."""
    written: list[Path] = []
    try:
        for name, text in files.items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            write_atomically(folder / name, text.encode())
            written.append(folder / name)
    except OSError as error:
        for file in written:
            file.unlink()
        where = error.filename or folder
        raise UsageError(f"new: cannot write {where}: {error.strerror}") from None
