"""The options of `grade`: for one submission, and for a whole class."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from emulators.base.input_limits import LONGEST_TIME
from emulators.base.usage_error import UsageError
from emulators.commands.request import Request
from emulators.commands.run_request import RECORD
from emulators.course.catalog import current_course, default_exercises
from emulators.course.declaration import NO_LECTURE
from emulators.course.earlier_templates import ORIGINAL, TEMPLATES
from emulators.course.template_choice import has_original
from emulators.grading.batch.sandbox import Limits
from emulators.grading.suites import known_suites
from emulators.options import values
from emulators.options.declaration import PathOption, option
from emulators.simulation.memory import install_psutil

OWN, CLASS, BACK = "your own solution", "a whole class", "back to the course system"
LIMITS = "limits of each submission, in a class or for a platform"


def _limit(text: object) -> int:
    """Return a limit; no system takes one beyond a billion."""
    return min(values.positive_number(text), LONGEST_TIME)


@dataclass(frozen=True, kw_only=True, init=False, repr=False, eq=False)
class _GradingOptions(Request):
    command = "grade"

    lecture: int = option(NO_LECTURE, "number of the lecture", values.whole_number, "N", group=OWN)
    template: str = option(
        "",
        "the template that the files rest on: this course's, or the original course's "
        "(default: decided for each file)",
        values.one_of(*TEMPLATES),
        "|".join(TEMPLATES),
        group=OWN,
    )
    seeds: int | None = option(None, "runs of each test", values.number_of_seeds, "N", group=OWN)
    jobs: int | None = option(
        None,
        "cases at a time; in a class, submissions (default, and at most: one for each core)",
        values.positive_number,
        "N",
        group=OWN,
    )
    budget: int = option(
        Limits.wall,
        f"real time (default: {Limits.wall})",
        _limit,
        "SECONDS",
        flags="--budget --time",
        group=LIMITS,
    )
    cpu: int = option(
        Limits.cpu, f"processor time (default: {Limits.cpu})", _limit, "SECONDS", group=LIMITS
    )
    memory: int = option(
        Limits.memory, f"memory (default: {Limits.memory})", _limit, "MB", group=LIMITS
    )

    def __post_init__(self) -> None:
        super().__post_init__()
        if self.lecture == NO_LECTURE:
            raise UsageError(f"--lecture is missing; there are suites for {known_suites()}")

    @property
    def limits(self) -> Limits:
        """The limits of a submission in isolation."""
        return Limits(self.cpu, self.budget, self.memory)

    def check(self) -> None:
        """Raise `UsageError` for what the lecture lacks; warn of options without an effect."""
        if self.template == ORIGINAL and not has_original(self.lecture):
            current_course().lecture(self.lecture)
            raise UsageError(f"--template original: lecture {self.lecture} has only one template")
        install_psutil()


@dataclass(frozen=True, kw_only=True, repr=False, eq=False)
class GradeRequest(_GradingOptions):
    """A request to grade one submission."""

    algorithm: Sequence[str] = option(
        (),
        "judge this one only (repeat it for several); a class of another name takes the "
        "place of the published one, as in Published=Mine",
        metavar="NAME",
        group=OWN,
    )
    exercises: PathOption = option(
        None, "folder of the exercise files", values.path, "DIR", group=OWN
    )
    file: PathOption = option(
        None, "one file in place of that of a lecture", values.python_file, "FILE", group=OWN
    )
    full: bool = option(
        False, "test given classes in full, also where they are unchanged", group=OWN
    )
    require_all: bool = option(
        False, "fail for what is not yet implemented, unless it is a bonus", group=OWN
    )
    record: PathOption = option(
        None,
        "folder for the recordings of failed runs (default: grading)",
        values.output_path,
        "DIR",
        flags=RECORD,
        group=OWN,
    )
    isolated: bool = option(False, "in a sandbox, as for a class", flags="")
    pages: bool = option(False, "keep what a page needs to play each failed run", flags="")

    @property
    def program(self) -> Path:
        """The file or the folder that is graded."""
        return self.file or self.exercises or default_exercises()

    def check(self) -> None:
        """Raise `UsageError` for what the lecture lacks; warn of options without an effect."""
        super().check()
        if self.isolated:
            self.warn_of(["record"], "for a platform, which gets no recordings")
            self.warn_of(["jobs"], "for a platform, where a submission has one process")
        else:
            where = "here: it is for --submissions, --gradescope and --classroom"
            self.warn_of(("cpu", "budget", "memory"), where)


@dataclass(frozen=True, kw_only=True, repr=False, eq=False)
class ClassRequest(_GradingOptions):
    """A request to grade the submissions of a class."""

    submissions: PathOption = option(
        None,
        "the download of a course system, or a folder with a folder or zip each",
        values.path,
        "DIR|ZIP",
        group=CLASS,
    )
    gradebook: PathOption = option(
        None, ".csv or .xlsx (default: grades.csv)", values.path, "FILE", group=CLASS
    )
    results: PathOption = option(None, "what is kept of each", values.path, "DIR", group=CLASS)
    decisions: PathOption = option(
        None,
        "weights, and what you decided for single students (default: grades.toml)",
        values.path,
        "FILE",
        group=CLASS,
    )
    again: Sequence[str] = option(
        (), "grade this student again, although nothing has changed", metavar="NAME", group=CLASS
    )
    cluster: str | None = option(None, "spread over a Dask cluster", metavar="ADDRESS", group=CLASS)
    fill: PathOption = option(
        None,
        "the sheet of Moodle, Canvas, Blackboard or Brightspace",
        values.path,
        "FILE",
        group=BACK,
    )
    to: PathOption = option(None, "its filled copy, to upload", values.path, "FILE", group=BACK)
    grade_column: str = option(
        "", "its column for the grade, if that is not found", metavar="HEADER", group=BACK
    )
    comment_column: str = option(
        "", "its column for the comment, if that is not found", metavar="HEADER", group=BACK
    )
    scale: bool = option(False, "convert the points to its maximum", group=BACK)
    feedback: PathOption = option(
        None,
        "the students' pages as an archive for Moodle or ILIAS",
        values.path,
        "ZIP",
        group=BACK,
    )

    def __post_init__(self) -> None:
        super().__post_init__()
        given = self.given()
        for name in () if self.fill else ("to", "grade_column", "comment_column", "scale"):
            if name in given:
                raise UsageError(
                    f"--{name.replace('_', '-')} is for a sheet: --fill FILE is missing"
                )

    @property
    def download(self) -> Path:
        """The file or the folder with the submissions. Raises `UsageError` if none is given."""
        if self.submissions is None:
            raise UsageError("--submissions DIR is missing")
        return self.submissions

    def check(self) -> None:
        """Raise `UsageError` for what the lecture lacks; warn of options without an effect."""
        super().check()
        self.warn_of(["jobs"] if self.cluster else [], "on a cluster")
