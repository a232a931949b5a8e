"""The options of `grade`: for one submission, and for a whole class."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from emulators.commands.request import Request
from emulators.commands.run_request import RECORD_FLAGS
from emulators.engine.options import values
from emulators.engine.options.declaration import PathOption, option
from emulators.engine.simulation.memory import install_psutil
from emulators.execution.course.catalog import current_course, default_exercises_folder
from emulators.execution.course.declaration import NO_LECTURE
from emulators.execution.course.earlier_templates import ORIGINAL, TEMPLATE_KINDS
from emulators.execution.course.templates.detection import has_original_template
from emulators.support.base.input_limits import MAX_DURATION
from emulators.support.base.usage_error import UsageError
from emulators.support.bootstrap.dependencies import require_python
from emulators.support.bootstrap.required_packages import SetupError
from emulators.teaching.classroom.batch import sandbox
from emulators.teaching.classroom.batch.sandbox import ProcessLimits
from emulators.teaching.grading.cases.suite_files import describe_known_suites

# The titles of the sections of the help text.
SOLUTION_GROUP = "grading one solution"
CLASS_GROUP = "grading a whole class"
UPLOAD_GROUP = "uploading grades to a learning management system"
LIMITS_GROUP = "limits for each submission, when grading a class or using an autograder"


def _parse_limit(text: object) -> int:
    """Parse a resource limit, and cap it at a value that every operating system accepts."""
    return min(values.positive_number(text), MAX_DURATION)


def require_grading_python() -> None:
    """Continue the command with a Python that can grade a class, or raise `UsageError`."""
    try:
        require_python(sandbox.MIN_PYTHON_VERSION, "grading a class or in an autograder")
    except SetupError as error:
        raise UsageError(str(error)) from None


@dataclass(frozen=True, kw_only=True, init=False, repr=False, eq=False)
class _GradingRequest(Request):
    """The options that apply both to one submission and to a whole class."""

    command = "grade"

    lecture: int = option(
        NO_LECTURE, "the lecture number (required)", values.whole_number, "N", group=SOLUTION_GROUP
    )
    template: str = option(
        "",
        "the template that the files are based on: this course's or the original course's "
        "(default: the key template in course.toml; without it, a class or an autograder gives a "
        "file of the original course no grade)",
        values.one_of(*TEMPLATE_KINDS),
        "|".join(TEMPLATE_KINDS),
        group=SOLUTION_GROUP,
    )
    seeds: int | None = option(
        None,
        "the number of seeds for each series of runs in a test case; more seeds find rarer bugs",
        values.number_of_seeds,
        "N",
        group=SOLUTION_GROUP,
    )
    jobs: int | None = option(
        None,
        "how many cases to run in parallel (or how many submissions, when grading a whole class); "
        "with 1, cases run in the command's own process (default and maximum: one per core)",
        values.positive_number,
        "N",
        group=SOLUTION_GROUP,
    )
    budget: int = option(
        ProcessLimits.wall,
        f"the wall-clock time limit (default: {ProcessLimits.wall})",
        _parse_limit,
        "SECONDS",
        flags="--budget --time",
        group=LIMITS_GROUP,
    )
    cpu: int = option(
        ProcessLimits.cpu,
        f"the CPU time limit (default: {ProcessLimits.cpu})",
        _parse_limit,
        "SECONDS",
        group=LIMITS_GROUP,
    )
    memory: int = option(
        ProcessLimits.memory,
        f"the memory limit (default: {ProcessLimits.memory})",
        _parse_limit,
        "MB",
        group=LIMITS_GROUP,
    )

    def __post_init__(self) -> None:
        super().__post_init__()
        if self.lecture == NO_LECTURE:
            raise UsageError(
                f"--lecture is missing; there are suites for {describe_known_suites()}"
            )

    @property
    def limits(self) -> ProcessLimits:
        """The resource limits for a submission that is graded in a sandbox."""
        return ProcessLimits(cpu=self.cpu, wall=self.budget, memory=self.memory)

    def check(self) -> None:
        """Raise `UsageError` if the lecture lacks the chosen template, and install psutil."""
        if self.template == ORIGINAL and not has_original_template(self.lecture):
            current_course().lecture(self.lecture)  # an unknown lecture gets its own error
            raise UsageError(f"--template original: lecture {self.lecture} has only one template")
        install_psutil()


@dataclass(frozen=True, kw_only=True, repr=False, eq=False)
class GradeRequest(_GradingRequest):
    """A request to grade one submission."""

    algorithm: Sequence[str] = option(
        (),
        "grade only this algorithm; may be repeated. If your class is named differently from the "
        "template's, write TemplateName=YourName",
        metavar="NAME",
        group=SOLUTION_GROUP,
    )
    exercises: PathOption = option(
        None,
        "the folder that contains the exercise files",
        values.path,
        "DIR",
        group=SOLUTION_GROUP,
    )
    file: PathOption = option(
        None,
        "grade this file instead of the lecture's exercise file",
        values.python_file,
        "FILE",
        group=SOLUTION_GROUP,
    )
    full: bool = option(
        False, "test the provided classes in full, even if they are unchanged", group=SOLUTION_GROUP
    )
    require_all: bool = option(
        True,
        "whether a required task that is not implemented yet is a failure (by default, it is)",
        flags="--no-require-all",
        group=SOLUTION_GROUP,
    )
    locate: bool = option(
        False,
        "if a case fails, look for the line to change; this tries small changes to your lines for "
        "up to 50 seconds, and names a line whose change makes the cases and further runs pass",
        group=SOLUTION_GROUP,
    )
    record: PathOption = option(
        None,
        "the folder for recordings of failing runs (default: grading)",
        values.output_path,
        "DIR",
        flags=RECORD_FLAGS,
        group=SOLUTION_GROUP,
    )
    isolated: bool = option(False, "grade in a sandbox, as for a class", flags="")
    pages: bool = option(
        False, "keep the data that an HTML report needs to replay each failing run", flags=""
    )

    @property
    def program(self) -> Path:
        """The file or the folder that is graded."""
        return self.file or self.exercises or default_exercises_folder()

    def check(self) -> None:
        """Raise `UsageError` for options that cannot be used, and warn of those without effect."""
        super().check()
        if self.file and self.exercises:
            raise UsageError("--file cannot be combined with --exercises")
        if self.locate and not current_course().allows_locate:
            raise UsageError("--locate is turned off in this course")
        if self.locate and self.isolated:
            raise UsageError("--locate cannot be used for a platform, which grades in a sandbox")
        if self.isolated:
            self.warn_of(["record"], "for a platform, which gets no recordings")
            self.warn_of(["jobs"], "for a platform, where a submission has one process")
        else:
            where = "here: it is for --submissions, --gradescope and --classroom"
            self.warn_of(("cpu", "budget", "memory"), where)


@dataclass(frozen=True, kw_only=True, repr=False, eq=False)
class ClassRequest(_GradingRequest):
    """A request to grade the submissions of a class."""

    submissions: PathOption = option(
        None,
        "grade a class: the download from a learning management system, or a folder with one "
        "folder or zip file per student",
        values.path,
        "DIR|ZIP",
        group=CLASS_GROUP,
    )
    gradebook: PathOption = option(
        None,
        "the gradebook to write: .csv, .tsv or .xlsx; the other output files are named after it "
        "(default: grades.csv, or grades-lectureN.csv if that file exists or grades.csv has "
        "another lecture's grades)",
        values.path,
        "FILE",
        group=CLASS_GROUP,
    )
    results: PathOption = option(
        None,
        "the folder for each student's report, results and recordings (default: the gradebook's "
        "name with .results)",
        values.path,
        "DIR",
        group=CLASS_GROUP,
    )
    decisions: PathOption = option(
        None,
        "a TOML file with the weights of the test cases and your decisions about individual "
        "students (default: the gradebook's name with .toml)",
        values.path,
        "FILE",
        group=CLASS_GROUP,
    )
    again: Sequence[str] = option(
        (), "regrade this student even if nothing has changed", metavar="NAME", group=CLASS_GROUP
    )
    cluster: str | None = option(
        None, "grade on the workers of this Dask scheduler", metavar="ADDRESS", group=CLASS_GROUP
    )
    fill: PathOption = option(
        None,
        "for a class: fill in this grade sheet from Moodle, Canvas, Blackboard or Brightspace",
        values.path,
        "FILE",
        group=UPLOAD_GROUP,
    )
    to: PathOption = option(
        None,
        "where to write the filled-in sheet, ready to upload",
        values.path,
        "FILE",
        group=UPLOAD_GROUP,
    )
    grade_column: str = option(
        "",
        "the sheet's grade column, if it is not detected automatically",
        metavar="HEADER",
        group=UPLOAD_GROUP,
    )
    comment_column: str = option(
        "",
        "the sheet's comment column, if it is not detected automatically",
        metavar="HEADER",
        group=UPLOAD_GROUP,
    )
    scale: bool = option(False, "convert the points to the sheet's maximum", group=UPLOAD_GROUP)
    no_scale: bool = option(
        False, "write the points as they are, whatever the sheet's maximum", group=UPLOAD_GROUP
    )
    feedback: PathOption = option(
        None,
        "for a class: pack the reports for Moodle, Canvas or ILIAS",
        values.path,
        "ZIP",
        group=UPLOAD_GROUP,
    )

    def __post_init__(self) -> None:
        super().__post_init__()
        if self.scale and self.no_scale:
            raise UsageError("--scale cannot be combined with --no-scale")
        if self.fill:
            return
        given_options = self.given_options()
        for name in ("to", "grade_column", "comment_column", "scale", "no_scale"):
            if name in given_options:
                raise UsageError(
                    f"--{name.replace('_', '-')} is for a grade sheet: --fill FILE is missing"
                )

    @property
    def download(self) -> Path:
        """The file or the folder with the submissions. Raises `UsageError` if none is given."""
        if self.submissions is None:
            raise UsageError("--submissions DIR is missing")
        return self.submissions

    def check(self) -> None:
        """Raise `UsageError` for options that cannot be used, and warn of those without effect."""
        require_grading_python()
        super().check()
        if self.cluster:
            self.warn_of(["jobs"], "on a cluster")
