"""The students of a class and their grades.

`downloads` finds out who the students are, `gradebook` gives each a grade, and `reports` and
`sheets` write the grades out.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import Enum
from typing import NamedTuple

from emulators.teaching.grading.outcome import Outcome

POINT_DECIMALS = 6
"""Sums of points are rounded to this many decimals, to hide the errors of floating point."""
_CONVERTED_DECIMALS = 2
"""Points that are converted to a sheet's maximum are rounded to this many decimals."""


class System(Enum):
    """The course system from which the submissions of a class were downloaded."""

    MOODLE = "Moodle"
    CANVAS = "Canvas"
    BLACKBOARD = "Blackboard"
    BRIGHTSPACE = "Brightspace"
    ILIAS = "ILIAS"
    GRADESCOPE = "Gradescope"
    FOLDERS = "a folder or file each"

    def __str__(self) -> str:
        return self.value


@dataclass(frozen=True)
class Student:
    """A student, or a group whose members the download does not name.

    Except for `submission`, each field is copied from the download or the grade sheet, and is empty
    if these lack it.
    """

    submission: str
    """An identifier that is unique in the class, and can be used as a file name."""
    system: System = System.FOLDERS
    name: str = ""
    number: str = ""
    """Moodle's participant or group number, Gradescope's student id, or another system's user id.
    """
    login: str = ""
    email: str = ""
    group: str = ""
    attempt: str = ""
    late: str = ""
    """``yes``, ``no`` or ``perhaps``."""
    time: str = ""
    """When the work was handed in."""
    readings: tuple[tuple[str, str], ...] = ()
    """Each `name` and `number` that the names of the files allow. Only Canvas has several."""
    delay: str = ""
    """How late the work was, in the course system's words."""
    members: tuple[str, ...] = ()
    """The students of the sheet who share this submission as a group."""
    uploads: tuple[str, ...] = ()
    """Canvas's names for the uploaded files, the newest first. It takes feedback under them."""


class Status(Enum):
    """Whether a student has been graded. With the last three, there is no total, not even 0."""

    GRADED = "graded"
    NO_PROGRAM = "no program"
    NEEDS_MARKS = "needs marks"
    NEEDS_A_LOOK = "needs a look"
    NOT_GRADED = "not graded"

    def __str__(self) -> str:
        return self.value


class Concern(Enum):
    """A reason for the instructor to check a grade. The value introduces its explanation."""

    ZERO = "no case earns points"
    REVIEW = "code to read"
    CHANGED = "changed"
    GROUP = "perhaps a group"


class Mark(NamedTuple):
    """A student's points for a task that is marked by hand."""

    task: str
    """A name such as ``task 1``."""
    max_points: float
    points: float | None = None
    """None if there is no mark that can count."""
    problem: str | None = None
    """Why the marks that were entered cannot count."""


class Adjustment(NamedTuple):
    """What a decision of the instructor does to a total."""

    description: str
    total: float | None = None
    add: float = 0


class SheetScale(NamedTuple):
    """The maximum of a grade sheet, and the factor that converts a lecture's points to its own."""

    maximum: float
    factor: float = 1

    @property
    def lecture_maximum(self) -> float:
        """The sheet's maximum in the lecture's points."""
        return round(self.maximum / self.factor, POINT_DECIMALS)

    def cap(self, total: float, deducted: float) -> float:
        """Return as much of a total as counts in the sheet, still in the lecture's points."""
        # Bonus points above the maximum are cut off, and must not make up for a deduction.
        limit = max(0, self.lecture_maximum - deducted)
        return round(min(total, limit), POINT_DECIMALS)

    def convert(self, points: float) -> float:
        """Convert points of the lecture to those of the sheet."""
        return points if self.factor == 1 else round(points * self.factor, _CONVERTED_DECIMALS)


@dataclass(frozen=True)
class Grade:
    """One row of a gradebook: a student's points, and what the instructor has made of them."""

    student: Student
    status: Status
    most: float
    """The points of a full grade, without bonus points."""
    points: float | None = None
    """The regular points from the cases and from the marks."""
    bonus: float | None = None
    """The bonus points that the cases have awarded."""
    total: float | None = None
    """The points that count: the sum of both, unless there is a `decision`. None if ungraded."""
    note: str = ""
    """A text for the instructor."""
    comment: str = ""
    """A text for the student."""
    decision: str = ""
    """What the instructor has decided about this student, and why."""
    deducted: float = 0
    """The points that the instructor has taken off."""
    counts: Mapping[Outcome, int] = field(default_factory=dict)
    """The number of cases with each outcome."""
    by_case: Mapping[str, float] = field(default_factory=dict)
    """The points for each case and each marked task, by its name."""
    concerns: Mapping[Concern, str] = field(default_factory=dict)
    """Each concern that applies to this grade, with an explanation."""
    marks: tuple[Mark, ...] = ()
    """One for each task that is marked by hand."""
    marker_comment: str = ""
    """What those who have marked the tasks tell the student."""
    other_files: tuple[str, ...] = ()
    """What was handed in besides Python, for a person to read."""
    adjustments: tuple[Adjustment, ...] = ()
    """The decisions that lead to the total. That about a shared submission comes first."""
    shared_from: Student | None = None
    """Whose submission has earned the points, if it is not this student's own."""
    is_only_shared: bool = False
    """Whether the grade is exactly that of the shared submission."""
    scale: SheetScale | None = None
    """That of the sheet to fill, if it states a maximum."""

    @property
    def sheet_points(self) -> float | None:
        """The total as the grade sheet gets it: capped at its maximum, and converted."""
        if self.total is None or self.scale is None:
            return self.total
        return self.scale.convert(self.scale.cap(self.total, self.deducted))

    @property
    def sheet_maximum(self) -> float:
        """The maximum that goes with `sheet_points`."""
        return self.scale.maximum if self.scale else self.most

    @property
    def unsettled_marks(self) -> list[Mark]:
        """The marks that are needed for a total, but are missing or cannot count."""
        return [] if self.is_total_set else [mark for mark in self.marks if mark.points is None]

    @property
    def marked_points(self) -> float | None:
        """The sum of the marks that can count, or None if there are none."""
        points = [mark.points for mark in self.marks if mark.points is not None]
        return round(sum(points), POINT_DECIMALS) if points else None

    @property
    def is_total_set(self) -> bool:
        """Whether a decision replaces the points of the cases and the marks."""
        return any(adjustment.total is not None for adjustment in self.adjustments)
