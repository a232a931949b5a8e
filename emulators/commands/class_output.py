"""Output of `grade --submissions`: gradebook, filled sheet and feedback, and the words on them."""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path

from emulators.base.phrases import listed
from emulators.commands.class_input import ClassInput
from emulators.commands.grade_request import ClassRequest
from emulators.grading.downloads.file_names import make_portable
from emulators.grading.gradebook.decisions import format_table_header
from emulators.grading.gradebook.table import write_gradebook
from emulators.grading.grades import Concern, Grade, Status, System
from emulators.grading.sheets import FilledSheet, write_feedback

_MOST_COPIES = 5


def write_output(
    options: ClassRequest,
    given: ClassInput,
    grades: Sequence[Grade],
    page_of: Callable[[str], Path],
) -> bool:
    """Write all that was asked for; return whether everybody has a grade, in the sheet too."""
    _write_gradebook(given, grades, options.lecture)
    is_whole = all(grade.total is not None for grade in grades)
    if given.sheet is not None and given.filled is not None:
        filled = given.sheet.fill(grades, options.scale)
        with given.written.replacing(given.filled):
            _write_sheet(given, filled, given.filled)
        is_whole = is_whole and filled.is_complete
    if options.feedback:
        students = (grade.student for grade in grades if grade.total is not None)
        pages = ((student, page_of(make_portable(student.submission))) for student in students)
        with given.written.replacing(options.feedback):
            given.say(
                *write_feedback(options.feedback, (pair for pair in pages if pair[1].is_file()))
            )
    if undecided := _with_status(grades, Status.NEEDS_A_LOOK):
        _propose_decision(given, undecided, options.lecture)
    if left := _with_status(grades, Status.NOT_GRADED):
        first = "fix the suite and " * any("your suite" in grade.note for grade in grades)
        print(f"Not graded, {first}run the same command again: {', '.join(left)}", file=sys.stderr)
    return is_whole


def tell_of_copies(given: ClassInput) -> None:
    """Print which files were kept under another name, since a person had written them."""
    copies, folder = given.written.copies, given.places.results
    unnamed = [file for file in copies if folder in file.parents][_MOST_COPIES:]
    for file, (copy, reason) in copies.items():
        given.say("" if file in unnamed else f"{file} {reason}: kept as {copy}")
    if unnamed:
        given.say(f"Copies were also kept of {len(unnamed)} more in {folder}")
    if copies.keys() & {given.places.gradebook, given.filled}:
        given.say(
            f"Grades entered by hand are not carried over: enter them in {given.decisions_file}"
        )


def _propose_decision(given: ClassInput, undecided: Sequence[str], lecture: int) -> None:
    """Print lines that can be pasted into the file of decisions, whatever is in it."""
    file = given.decisions_file
    new = [name for name in undecided if name not in given.decisions.students]
    given.say(
        f"For each submission that needs a look, enter a total or a file in {file} with your "
        f"reason, and run the same command again{':' if new else '.'}"
    )
    for name in new[:1]:
        given.say(
            "" if file.exists() else f"  lecture = {lecture}",
            f"  {format_table_header(name, sys.stdout.encoding or 'utf-8')}",
            '  total = 0  # or: file = "NAME"',
            '  reason = ""',
        )


def _write_gradebook(given: ClassInput, grades: Sequence[Grade], lecture: int) -> None:
    places, left_out = given.places, given.download.left_out
    gone = places.count_missing_students({grade.student.submission for grade in grades})
    with given.written.replacing(places.gradebook, always_copy=bool(gone)):
        write_gradebook(places.gradebook, grades, given.cases, lecture)
    about_copy = ""
    if gone and (kept := given.written.copies.pop(places.gradebook, None)):
        about_copy = (
            f"{places.gradebook} had {gone} who are not in this download: kept as {kept[0]}"
        )
    for grade in grades:
        if words := "; ".join(filter(None, (grade.note, grade.decision))):
            given.say(f"  {grade.student.submission}: {words}")
    given.say(
        f"Not assigned to any student: {listed(left_out)}" if left_out else "",
        about_copy,
        f"Grades: {places.gradebook}; a report for each student: {places.results}; class "
        f"overview: {places.overview}",
        *_concern_lines(grades),
        summary_of(grades, given.download.system),
    )


def _concern_lines(grades: Sequence[Grade]) -> Iterator[str]:
    """Return a line for each `Concern`, with the submissions that it applies to."""
    for concern in Concern:
        if names := [grade.student.submission for grade in grades if concern in grade.concerns]:
            yield f"{concern.value} ({len(names)}): {listed(names)}"


def _write_sheet(given: ClassInput, filled: FilledSheet, path: Path) -> None:
    if filled.changes:
        given.say(
            f"Uploading {path} will change existing entries:",
            *(f"  {line}" for line in filled.changes),
        )
    filled.write(path)
    given.say(*filled.lines, f"To upload: {path}")


def summary_of(grades: Sequence[Grade], system: System) -> str:
    """Return how many have handed in, and what became of them."""
    graded, empty, undecided, left = (_with_status(grades, status) for status in Status)
    need = "need" if undecided[1:] else "needs"
    parts = (
        f"{len(graded)} graded",
        empty and f"{len(empty)} {'have' if empty[1:] else 'has'} no program",
        undecided and f"{len(undecided)} {need} a look: {listed(undecided)}",
        left and f"{len(left)} not graded: {listed(left)}",
    )
    return f"{len(grades)} handed in ({system}). {'; '.join(part for part in parts if part)}"


def _with_status(grades: Sequence[Grade], status: Status) -> list[str]:
    return [grade.student.submission for grade in grades if grade.status is status]
