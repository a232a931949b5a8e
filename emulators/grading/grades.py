"""Students of a class, and the grade of each: what a download tells, and what goes back."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from enum import Enum

from emulators.grading.outcome import Outcome


class System(Enum):
    """Where the submissions of a class come from."""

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
    """Somebody who has handed in, or a group whose members the download does not name.

    `submission` is unique in a class, and fit for the name of a file. All else is as the download
    has it, and empty where it does not tell. `number` is Moodle's participant or group number, the
    user id of Canvas, Brightspace and ILIAS, or Gradescope's student id. `late` is ``yes``, ``no``
    or ``perhaps``.
    """

    submission: str
    system: System = System.FOLDERS
    name: str = ""
    number: str = ""
    login: str = ""
    email: str = ""
    group: str = ""
    attempt: str = ""
    late: str = ""
    time: str = ""


class Status(Enum):
    """What became of a submission. The last two have no points, not even 0."""

    GRADED = "graded"
    NO_PROGRAM = "no program"
    NEEDS_A_LOOK = "needs a look"
    NOT_GRADED = "not graded"

    def __str__(self) -> str:
        return self.value


class Concern(Enum):
    """A reason to check a grade. The value is its heading in an overview."""

    ZERO = "No points"
    DOES_NOT_LOAD = "The file does not load"
    UNGRADED_CLASSES = "Classes that were not graded"


@dataclass(frozen=True)
class Grade:
    """One row of a gradebook.

    `points` and `bonus` are what the cases gave, and `most` is the maximum without bonus. `total`
    is what counts: their sum, or what a person made of it, as `decision` says with the reason. It
    is None where there is no grade. `deducted` is what that person took off.
    `note` is for the instructor, `comment` for the student. `concerns` has the reason for each
    `Concern` that applies.
    """

    student: Student
    status: Status
    most: float
    points: float | None = None
    bonus: float | None = None
    total: float | None = None
    note: str = ""
    comment: str = ""
    decision: str = ""
    deducted: float = 0
    counts: Mapping[Outcome, int] = field(default_factory=dict)
    by_case: Mapping[str, float] = field(default_factory=dict)
    concerns: Mapping[Concern, str] = field(default_factory=dict)
