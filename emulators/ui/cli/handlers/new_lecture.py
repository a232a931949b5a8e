"""`new --lecture`: writes a small working lecture, as a starting point for an instructor."""

from __future__ import annotations

import argparse
import os
from pathlib import Path
from string import Template
from typing import NamedTuple

from emulators.execution.course.catalog import BUILTIN_COURSE, Course, current_course
from emulators.execution.course.ignored_files import GITIGNORE, GITIGNORE_FILE
from emulators.execution.course.update.transaction import apply_file_changes
from emulators.support.base.input_limits import MAX_LECTURE_NUMBER, MAX_TITLE_LENGTH, check_limit
from emulators.support.base.source_locations import display_path
from emulators.support.base.usage_error import UsageError, warn
from emulators.support.bootstrap.course_folders import COURSE_SETTINGS_FILE, declarations_in
from emulators.support.bootstrap.file_locations import (
    COURSE_VARIABLE,
    PROVIDED_COURSE_DIR,
    command,
    framework_path,
)
from emulators.ui.cli.options.parsed_options import print_unless_quiet

EXAMPLE_FOLDER = Path(framework_path("emulators/execution/course/example"))
"""The templates for the new lecture's files. They include its solution, so handouts omit them."""
_CONFTEST = "conftest.py"
_SHARED_FILES = (_CONFTEST, GITIGNORE_FILE)
"""All lectures share these files, so they may already exist."""


class _LectureFile(NamedTuple):
    """A file of the new lecture, with a few words on its purpose for the instructor."""

    purpose: str
    text: str


def write_lecture(options: argparse.Namespace, title: str) -> int:
    """Create the lecture with the number in ``--lecture``, and return the exit status.

    No existing file is changed.
    """
    number = options.lecture
    folder = _choose_course_folder()
    _check_arguments(number, title)
    title = title.strip()
    files = _render_files(number, title)

    conflicts = [
        name for name in files if name not in _SHARED_FILES and os.path.lexists(folder / name)
    ]
    for declared_number, declaration in declarations_in(str(folder)):
        if declared_number == number:
            conflicts.append(os.path.relpath(declaration, folder))
    if conflicts:
        raise UsageError(f"new: {folder / conflicts[0]} already exists; choose another number")

    new_files = {name: file for name, file in files.items() if not os.path.lexists(folder / name)}
    # Look this up before writing: in a checkout, the new lecture becomes a built-in one.
    replaced_lecture = BUILTIN_COURSE.get(number)
    apply_file_changes(folder, {name: file.text.encode() for name, file in new_files.items()})

    print_unless_quiet(options, f"Lecture {number}, {title}, is in {folder}:")
    width = max(map(len, new_files))
    for name, file in new_files.items():
        print_unless_quiet(options, f"  {name:<{width}}  {file.purpose}")
    if replaced_lecture is not None:
        print_unless_quiet(options, f"It replaces {replaced_lecture}, {replaced_lecture.title}.")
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


def _choose_course_folder() -> Path:
    """Return the folder that gets the new lecture.

    That is the current course if the user has named it or is in one of its subfolders. Otherwise
    it is the working directory, which becomes a new course.
    """
    course_folder = Path(current_course().folder)
    working_directory = Path.cwd()
    subfolders = [course_folder / name for name in ("docs", "exercises", "lectures", "tests")]
    is_in_subfolder = any(working_directory.is_relative_to(folder) for folder in subfolders)
    if is_in_subfolder or COURSE_VARIABLE in os.environ:
        return course_folder
    return working_directory


def _check_arguments(number: int, title: str) -> None:
    if not title.strip() or not title.isprintable():
        example = command("new", "--lecture", number, "The largest number")
        raise UsageError(f"new: a lecture needs a one-line title, as in: {example}")
    check_limit(len(title), MAX_TITLE_LENGTH, "characters in a title")
    if number > MAX_LECTURE_NUMBER:
        raise UsageError(f"new: the largest lecture number is {MAX_LECTURE_NUMBER:,}")
    if not EXAMPLE_FOLDER.is_dir():
        raise UsageError("new --lecture is for instructors: this is a copy for students")


def _render_files(number: int, title: str) -> dict[str, _LectureFile]:
    """Return the files of a new lecture, by their paths within the course."""
    docstring_title = title.replace("\\", "\\\\").replace('"""', r"\"\"\"")
    student_exercise = _render_template(
        "exercise.py",
        number,
        title=docstring_title,
        purpose="Write `Largest.run` (tasks 1 and 2). Search for TODO.",
        options=" --type async",
        imports=", todo",
        run=_render_template("run_of_template.py", number),
    )
    solution = _render_template(
        "exercise.py",
        number,
        title=docstring_title,
        purpose="This is the reference solution, which students do not get.",
        options=" --exercises tests/solutions",
        imports="",
        run=_render_template("run_of_solution.py", number),
    )
    text = _render_template("text.md", number, title=title)
    declaration = _render_template("declaration.py", number)
    suite = _render_template("suite.py", number)
    conftest = _render_template("conftest.py", number)
    return {
        f"exercises/exercise{number}.py": _LectureFile(
            "the template that students complete", student_exercise
        ),
        f"docs/lectures/{number:02}.md": _LectureFile("the text", text),
        f"lectures/lecture{number}.py": _LectureFile("what it promises", declaration),
        f"tests/solutions/exercise{number}.py": _LectureFile("the solution", solution),
        f"tests/lectures/test_lecture{number}.py": _LectureFile("the suite", suite),
        f"tests/mutants/lecture{number}/ignores_result.toml": _LectureFile(
            "a mistake that the first case must catch",
            _render_template("ignores_result.toml", number),
        ),
        f"tests/mutants/lecture{number}/extra_message.toml": _LectureFile(
            "a mistake that the second case must catch",
            _render_template("extra_message.toml", number),
        ),
        _CONFTEST: _LectureFile("lets pytest grade", conftest),
        GITIGNORE_FILE: _LectureFile("keeps grades and keys out of Git", GITIGNORE),
    }


def _render_template(name: str, number: int, **values: str) -> str:
    template = Template((EXAMPLE_FOLDER / f"{name}.in").read_text("utf-8"))
    return template.substitute(number=number, page=f"{number:02}", **values)
