"""The students of a class and their grades.

`downloads` finds out who the students are, `gradebook` gives each a grade, and `reports` and
`sheets` write the grades out.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import Enum

from emulators.grading.outcome import Outcome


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
    """A student who has handed in, or a group whose members the download does not name.

    Except for `submission`, each field is copied from the download, and is empty if that lacks it.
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


class Status(Enum):
    """Whether a submission has been graded. With the last two, it has no points, not even 0."""

    GRADED = "graded"
    NO_PROGRAM = "no program"
    NEEDS_A_LOOK = "needs a look"
    NOT_GRADED = "not graded"

    def __str__(self) -> str:
        return self.value


class Concern(Enum):
    """A reason for the instructor to check a grade. The value is its heading in an overview."""

    ZERO = "No points"
    DOES_NOT_LOAD = "The file does not load"
    REVIEW = "Code to read"
    CHANGED = "Changed since the last grading"


@dataclass(frozen=True)
class Grade:
    """One row of a gradebook: a student's points, and what the instructor has made of them."""

    student: Student
    status: Status
    most: float
    """The points of a full grade, without bonus points."""
    points: float | None = None
    """The regular points that the cases have awarded."""
    bonus: float | None = None
    """The bonus points that the cases have awarded."""
    total: float | None = None
    """The points that count: the sum of both, unless there is a `decision`. None if ungraded."""
    note: str = ""
    """A text for the instructor."""
    comment: str = ""
    """A text for the student."""
    decision: str = ""
    """How the instructor has changed the total, and why."""
    deducted: float = 0
    """The points that the instructor has taken off."""
    counts: Mapping[Outcome, int] = field(default_factory=dict)
    """The number of cases with each outcome."""
    by_case: Mapping[str, float] = field(default_factory=dict)
    """The points for each case, by its name."""
    concerns: Mapping[Concern, str] = field(default_factory=dict)
    """Each concern that applies to this grade, with an explanation."""
