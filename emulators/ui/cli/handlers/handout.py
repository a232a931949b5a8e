"""The `handout` command: writes the students' copy of the course into a folder."""

from __future__ import annotations

from pathlib import Path

from emulators.engine.options.values import path
from emulators.execution.course.declared_names import check_declared_names
from emulators.support.base.usage_error import UsageError, warn
from emulators.support.bootstrap.file_locations import command
from emulators.support.bootstrap.progress import Progress
from emulators.teaching.grading.cases.suite_files import warn_of_outdated_copy
from emulators.teaching.handout.folder import (
    check_audience,
    check_location,
    plan_changes,
    read_handout_lectures,
    write_handout,
)
from emulators.teaching.handout.missing_files import find_missing_files
from emulators.teaching.handout.student_files import collect_student_files
from emulators.teaching.handout.suite_checks import check_own_solutions, find_weak_cases
from emulators.teaching.handout.template_points import check_templates_are_unsolved
from emulators.ui.cli.options.chosen_lectures import (
    add_lecture_options,
    format_lectures,
    select_lectures,
)
from emulators.ui.cli.options.parsed_options import print_unless_quiet
from emulators.ui.cli.options.parser import CommandParser, build_simple_parser


def main(arguments: list[str]) -> int:
    """Write or update a handout, and report what has changed. Return the exit status."""
    options = _build_parser().read(arguments)
    folder: Path | None = options.folder
    if folder is None:
        raise UsageError(f"handout needs a folder, as in: {command('handout', '../students')}")
    try:
        check_location(folder)
        check_audience(folder, options.with_hidden_cases)
        numbers = select_lectures(options.lectures, options.withdraw, read_handout_lectures(folder))
        with Progress("Collecting the files for students"):
            files, warnings = collect_student_files(numbers, options.with_hidden_cases)
        for number in numbers:
            warn_of_outdated_copy(number)
            warnings.extend(check_declared_names(number, is_instructor=True))
        changes = plan_changes(folder, files)
        check_templates_are_unsolved(files)
        warnings.extend(find_missing_files(numbers, files))
        suites = check_own_solutions(numbers)
        write_handout(folder, files, changes)
    except OSError as error:
        raise UsageError(f"cannot write {error.filename or folder}: {error.strerror}") from None

    subject = "A grader's copy, with hidden cases," if options.with_hidden_cases else "The handout"
    file_counts = f"{len(changes.files_to_write)} of {len(files)} files written"
    if changes.files_to_remove:
        file_counts += f", {len(changes.files_to_remove)} removed"
    print_unless_quiet(
        options, f"{subject} is in {folder.resolve()}: {format_lectures(numbers)}", file_counts
    )
    for name in changes.edited_files:
        warn(f"{folder / name} was edited there and has been left as it is")
    for warning in warnings:
        warn(warning)
    # This is slow, so it comes last: Ctrl-C then leaves a complete handout.
    for warning in find_weak_cases(suites):
        warn(warning)
    return 0


def _build_parser() -> CommandParser:
    parser = build_simple_parser(
        "handout",
        "Creates the students' copy of the course: a project in which they can run and grade "
        "their work. It contains no solutions, mutants, answers or hidden cases.",
    )
    parser.add_argument(
        "folder",
        type=path,
        nargs="?",
        metavar="DIR",
        help="a new folder, or an earlier handout to update",
    )
    add_lecture_options(parser)
    parser.add_argument(
        "--with-hidden-cases",
        action="store_true",
        help=(
            "include the hidden cases; use this only for an autograder whose files students "
            "cannot read"
        ),
    )
    return parser
