"""Writes the output of `grade --submissions`, and tells the instructor about it.

The output is the gradebook, and optionally the filled grade sheet and an archive of feedback. The
students' pages are already written by then; see `grade_class`.
"""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path

from emulators.commands.class_input import ClassInput
from emulators.commands.grade_request import ClassRequest
from emulators.support.base.phrases import listed
from emulators.teaching.classroom.downloads.download import Download
from emulators.teaching.classroom.downloads.file_names import make_portable
from emulators.teaching.classroom.gradebook.decisions import format_table_header
from emulators.teaching.classroom.gradebook.history import GradeHistory
from emulators.teaching.classroom.gradebook.table import match_rows, read_gradebook, write_gradebook
from emulators.teaching.classroom.gradebook.written_files import SUPERSEDED
from emulators.teaching.classroom.sheets import FilledSheet, StudentPage, write_feedback
from emulators.teaching.classroom.sheets.filling import compose_comment
from emulators.teaching.grading.grades import Grade, Status
from emulators.teaching.grading.reports import reasons

_MAX_LISTED_BACKUPS = 5
"""How many backups in the results folder are reported by name."""


def write_output(
    request: ClassRequest,
    class_input: ClassInput,
    grades: Sequence[Grade],
    get_page_path: Callable[[str], Path],
    history: GradeHistory,
) -> bool:
    """Write the gradebook and the other requested files, and say what is left to do.

    `get_page_path` returns the path of a submission's HTML report.
    The result is whether every student has a grade, and has it in each of these files.
    """
    backup_note = _write_gradebook(class_input, grades, request.lecture)
    _report_grades(class_input, grades, backup_note)
    history.commit()
    is_complete = all(grade.total is not None for grade in grades)
    if class_input.sheet is not None and class_input.filled_sheet_path is not None:
        filled_sheet = class_input.sheet.fill(
            grades, class_input.roster.assign_rows([grade.student.submission for grade in grades])
        )
        _write_sheet(class_input, filled_sheet, class_input.filled_sheet_path)
        if not filled_sheet.is_complete:
            is_complete = False
    if request.feedback:
        with class_input.written_files.replacing(request.feedback):
            pages = list(_iter_student_pages(class_input, grades, get_page_path))
            feedback = write_feedback(request.feedback, class_input.download.system, pages)
            class_input.show(*feedback.lines)
        if not feedback.is_complete:
            is_complete = False

    # Those who share a submission without a grade get theirs as soon as that has one.
    open_names = {grade.student.submission for grade in grades if grade.total is None}
    own_grades = [
        grade
        for grade in grades
        if grade.shared_from is None or grade.shared_from.submission not in open_names
    ]
    if any(grade.unsettled_marks for grade in grades):
        class_input.show(
            f"Enter the marks in the sheets in {class_input.paths.marks}, or in copies that you "
            "put there, and run the same command again."
        )
    if undecided_names := _list_submissions(own_grades, Status.NEEDS_A_LOOK):
        _ask_for_decisions(class_input, undecided_names, request.lecture)
    if ungraded_names := _list_submissions(own_grades, Status.NOT_GRADED):
        remedy = "run the same command again"
        if any("your suite" in grade.note for grade in grades):
            remedy = f"fix the suite and {remedy}"
        print(f"Not graded, {remedy}: {', '.join(ungraded_names)}", file=sys.stderr)
    return is_complete


def _write_gradebook(class_input: ClassInput, grades: Sequence[Grade], lecture: int) -> str | None:
    """Write the gradebook, and keep the old one if any cell differs.

    If the old one has students who are not in this download, return a note that says so.
    """
    gradebook = class_input.paths.gradebook
    written_files = class_input.written_files
    old_rows = read_gradebook(gradebook)
    dropped_count = match_rows(old_rows, class_input.roster.students).missing_count
    with written_files.replacing(gradebook, always_copy=True):
        write_gradebook(gradebook, grades, class_input.cases, lecture)
    copy = written_files.copies.get(gradebook)
    if copy and copy.reason == SUPERSEDED and read_gradebook(gradebook) == old_rows:
        written_files.copies.pop(gradebook).path.unlink()  # A workbook also holds its date.

    if not dropped_count or gradebook not in written_files.copies:
        return None
    backup, reason = written_files.copies[gradebook]
    if reason == SUPERSEDED:  # `report_backups` would add nothing, whereas it warns of lost edits.
        del written_files.copies[gradebook]
    return f"{gradebook} had {dropped_count} who are not in this download: kept as {backup}"


def _report_grades(
    class_input: ClassInput, grades: Sequence[Grade], backup_note: str | None
) -> None:
    """Show the reasons to look at grades, the locations of the output, and a summary."""
    if entries := reasons.list_reasons(grades):
        class_input.show(f"{reasons.HEADING} ({len(entries)}):")
        class_input.show(*(f"  {grade.student.submission}: {text}" for grade, text in entries))
    if unassigned_files := class_input.download.left_out:
        class_input.show(f"Not assigned to any student: {listed(unassigned_files)}")
    if backup_note:
        class_input.show(backup_note)
    paths = class_input.paths
    class_input.show(
        f"Grades: {paths.gradebook}; a report for each student: {paths.results}; class "
        f"overview: {paths.overview}"
    )
    class_input.show(summarize_grades(grades, class_input.download))


def summarize_grades(grades: Sequence[Grade], download: Download) -> str:
    """Return one line with the number of submissions, and of the grades with each status."""
    graded_names = _list_submissions(grades, Status.GRADED)
    parts = [f"{len(graded_names)} graded"]
    if empty_names := _list_submissions(grades, Status.NO_PROGRAM):
        verb = "has" if len(empty_names) == 1 else "have"
        parts.append(f"{len(empty_names)} {verb} no program")
    if unmarked_names := _list_submissions(grades, Status.NEEDS_MARKS):
        verb = "needs" if len(unmarked_names) == 1 else "need"
        parts.append(f"{len(unmarked_names)} {verb} marks")
    if undecided_names := _list_submissions(grades, Status.NEEDS_A_LOOK):
        verb = "needs" if len(undecided_names) == 1 else "need"
        parts.append(f"{len(undecided_names)} {verb} a look: {listed(undecided_names)}")
    if ungraded_names := _list_submissions(grades, Status.NOT_GRADED):
        parts.append(f"{len(ungraded_names)} not graded: {listed(ungraded_names)}")
    counts = f"{len(download.hand_ins)} handed in ({download.system})"
    if other_count := len(grades) - len(download.hand_ins):
        counts += f", and {other_count} more by your decisions"
    return f"{counts}. {'; '.join(parts)}"


def _list_submissions(grades: Sequence[Grade], status: Status) -> list[str]:
    return [grade.student.submission for grade in grades if grade.status is status]


def _write_sheet(class_input: ClassInput, sheet: FilledSheet, path: Path) -> None:
    """Write the filled grade sheet, and warn of the entries that uploading it would overwrite."""
    with class_input.written_files.replacing(path):
        if sheet.changes:
            class_input.show(f"Uploading {path} will change existing entries:")
            for change in sheet.changes:
                class_input.show(f"  {change}")
        sheet.write(path)
        class_input.show(*sheet.lines, f"To upload: {path}")


def _iter_student_pages(
    class_input: ClassInput, grades: Sequence[Grade], get_page_path: Callable[[str], Path]
) -> Iterator[StudentPage]:
    """Yield the report of each student who has a grade, unless their group's reaches them."""
    roster = class_input.roster
    personal_names = {grade.student.submission for grade in grades if not grade.is_only_shared}
    for grade in grades:
        name = grade.student.submission
        # An author with a decision of their own gets that report, in place of the submission's.
        if grade.total is None or roster.get_author(name) in personal_names:
            continue
        source = grade.shared_from
        if source and grade.is_only_shared and roster.receives_feedback_on(name, source.submission):
            continue
        recipient = roster.address_feedback(grade.student, class_input.download.system)
        yield StudentPage(recipient, get_page_path(make_portable(name)), compose_comment(grade))


def _ask_for_decisions(class_input: ClassInput, names: Sequence[str], lecture: int) -> None:
    """Ask the instructor to decide on these submissions, with an example entry to paste."""
    file = class_input.decisions_file
    instruction = (
        f"For each submission that needs a look, enter a total or a file in {file} with your "
        "reason, and run the same command again"
    )
    # TOML forbids a second table for the same student, so the example has to be about a new one.
    new_names = [name for name in names if name not in class_input.decisions.students]
    if not new_names:
        class_input.show(f"{instruction}.")
        return
    class_input.show(f"{instruction}:")
    if not file.exists():
        class_input.show(f"  lecture = {lecture}")
    header = format_table_header(new_names[0], sys.stdout.encoding or "utf-8")
    class_input.show(f"  {header}", '  total = 0  # or: file = "NAME"', '  reason = ""')


def report_backups(class_input: ClassInput) -> None:
    """Say which files were backed up before being replaced, and why."""
    backups = class_input.written_files.copies
    results_folder = class_input.paths.results
    result_files = [file for file in backups if results_folder in file.parents]
    unlisted_files = result_files[_MAX_LISTED_BACKUPS:]
    for file, (backup, reason) in backups.items():
        if file not in unlisted_files:
            class_input.show(f"{file} {reason}: kept as {backup}")
    if unlisted_files:
        class_input.show(f"Copies were also kept of {len(unlisted_files)} more in {results_folder}")
    edited_files = {file for file, backup in backups.items() if backup.reason != SUPERSEDED}
    if edited_files & {class_input.paths.gradebook, class_input.filled_sheet_path}:
        class_input.show(
            "Grades entered by hand are not carried over: enter them in "
            f"{class_input.decisions_file}"
        )
