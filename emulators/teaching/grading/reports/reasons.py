"""The reasons to look at the grades of a class: one line for each student who has any.

The terminal and the overview both show this list.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from emulators.teaching.grading.grades import Concern, Grade, Status
from emulators.teaching.grading.reports.text_report import format_quantity

HEADING = "To look at"


def list_reasons(grades: Sequence[Grade]) -> list[tuple[Grade, str]]:
    """Return the grades to look at with their reasons. Those without a total come first."""
    marks = [mark for grade in grades for mark in grade.marks]
    has_marking_begun = any(mark.points is not None or mark.problem for mark in marks)
    entries = []
    for grade in grades:
        reasons = list(_find_reasons(grade))
        if has_marking_begun and not grade.shared_from:  # Until then, it would list everybody.
            reasons[:0] = describe_unsettled_marks(grade)
        if reasons:
            entries.append((grade, " ".join("; ".join(reasons).split())))

    def rank(entry: tuple[Grade, str]) -> tuple[bool, bool]:
        grade, _ = entry
        return grade.total is not None, grade.status is Status.NEEDS_MARKS

    return sorted(entries, key=rank)


def describe_unsettled_marks(grade: Grade) -> list[str]:
    """Return a remark on each mark that keeps a student from having a total."""
    return [mark.problem or f"no mark for {mark.task}" for mark in grade.unsettled_marks]


def _find_reasons(grade: Grade) -> Iterator[str]:
    note = grade.note
    if grade.status in (Status.NEEDS_A_LOOK, Status.NOT_GRADED) and note:
        yield note
        note = ""
    if change := grade.concerns.get(Concern.CHANGED):
        yield f"{Concern.CHANGED.value} {change}"
    if zero_reason := grade.concerns.get(Concern.ZERO):
        yield f"{Concern.ZERO.value}: {zero_reason}"
        note = note.removeprefix(zero_reason).removeprefix("; ")
    if note:
        yield f"{grade.status}: {note}" if grade.status is Status.NO_PROGRAM else note

    if grade.marked_points is not None and not grade.shared_from:
        marks = format_quantity(grade.marked_points, "point")
        if grade.is_total_set:
            yield f"your total replaces its marks of {marks}"
        elif grade.status is Status.NEEDS_A_LOOK:
            yield f"a total has to include its marks of {marks}"

    student = grade.student
    if student.late in ("yes", "perhaps") and not grade.shared_from:
        lateness = student.delay or "late"
        yield lateness if student.late == "yes" else f"perhaps {lateness}"
    if grade.decision and not grade.is_only_shared:
        yield grade.decision
    for concern in (Concern.GROUP, Concern.REVIEW):
        if concern in grade.concerns:
            yield f"{concern.value}: {grade.concerns[concern]}"
