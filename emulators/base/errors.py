"""Errors in student code, described for students: what happened, in which line, and what to try."""

from __future__ import annotations

import re
import sys
from collections.abc import Iterable
from dataclasses import dataclass, field
from pathlib import Path
from types import TracebackType

from emulators.base.phrases import devices
from emulators.base.source_locations import (
    CodeLine,
    ProvidedCodeTest,
    SourceLocation,
    display_path,
    first_student_location,
    is_framework_file,
    is_library_file,
    never_provided,
)
from emulators.base.usage_error import UsageError as UsageError  # noqa: PLC0414  (a published name)
from emulators.bootstrap.file_locations import (
    IN_BROWSER,
)
from emulators.bootstrap.required_packages import AUTO_INSTALLED_PACKAGES

_PORT = re.compile(r"\b\w*Port\.(?=(send|receive|wait_for_next_round)\()")
"""How Python names the methods of a medium during a run."""


DEADLOCK_PROBLEM = "all devices wait forever (deadlock)"
"""The problem of a run in which nothing can happen any more, as recordings have it."""


class StudentError(RuntimeError):
    """The exception that provided code raises when a student's program breaks a rule.

    The device fails with `text` as the problem and `hint` as what to try. If the exception is
    raised some time after the mistake, `place` is the line that caused it.
    """

    def __init__(self, text: str, hint: str = "", place: SourceLocation | None = None) -> None:
        super().__init__(text)
        self.hint = hint
        self.place = place


class Refusal(StudentError):
    """Raised by a function of Python that a run cannot have; it counts even if it is caught."""


class NotInitialised(StudentError):
    """Raised if the class of a device or message does not call ``super().__init__``."""


class MutualExclusionViolated(StudentError):
    """Raised if two devices are in the critical section at the same time."""


class PollingError(StudentError):
    """Raised if a device calls `receive` again and again in one round, without waiting for the
    next.
    """


class Unresponsive(BaseException):
    """Raised by the watchdog in student code that runs for too long without using its medium.

    It extends BaseException, so that no ``except Exception`` in that code catches it.
    """

    hint = (
        "end the loop, or wait inside it: self.medium.wait_for_message() receives a message, and "
        "self.medium.wait_for_next_round() lets time pass"
    )

    def __str__(self) -> str:
        return "endless loop: it never sends, receives or waits"


def location_of_error(
    error: BaseException, is_given: ProvidedCodeTest = never_provided
) -> SourceLocation | None:
    """Return the line of the student's code in which an exception was raised."""
    if isinstance(error, StudentError) and error.place is not None:
        return error.place
    if isinstance(error, SyntaxError) and error.filename and not is_library_file(error.filename):
        return SourceLocation(display_path(error.filename), error.lineno or 0, "the file")
    return first_student_location(
        reversed(list(_lines_of_traceback(error.__traceback__))), is_given
    )


def _lines_of_traceback(traceback: TracebackType | None) -> Iterable[CodeLine]:
    while traceback is not None:
        yield traceback.tb_frame.f_code, traceback.tb_lineno
        traceback = traceback.tb_next


@dataclass
class Failure:
    """A report of something that went wrong in a device, or in the run as a whole.

    `str(failure)` is the whole report, as a run prints it.
    """

    device: int | None
    """The index of the device, or None for the whole run."""
    when: str
    """The round or the virtual time, in words."""
    problem: str
    """What went wrong."""
    place: SourceLocation | None = None
    """The line of the program, or None. It has `file`, `line`, `function`, and the code as
    `source`.
    """
    last_message: str = ""
    """The last message that the device received, as text."""
    hint: str = ""
    """What to try."""
    details: list[str] = field(default_factory=list)
    """Additional lines for the report."""
    fatal: bool = True
    """Whether the failure stopped the device."""
    summary: str = ""
    """Replaces the usual first line of the report, unless it is empty."""
    ours: bool = False
    """Whether the framework or an observer is at fault, rather than a device."""
    raised_in: str = ""
    """The function that has raised an exception; `place` may be the student's call of it."""
    tolerated: bool = True
    """Whether grading overlooks it if it is not `fatal`, as it does a message to no device."""
    error: Exception | None = field(default=None, compare=False, repr=False)
    """The exception of an observer from outside the framework."""

    @property
    def headline(self) -> str:
        """First line of the report: which device failed, when and why."""
        if self.summary:
            return self.summary
        who = "The run" if self.device is None else f"Device {self.device}"
        return f"{who} failed {self.when}".rstrip() + f": {self.problem}"

    @property
    def location_lines(self) -> list[str]:
        """The indented lines of the report that say where it happened."""
        lines = []
        if self.place is not None:
            lines.append(f"  at {self.place}")
            if self.place.source:
                lines.append(f"      {self.place.source}")
        return lines + [f"  {line}".rstrip() for line in self.details]

    @property
    def text(self) -> str:
        """The whole report, in several lines."""
        lines = [self.headline, *self.location_lines]
        if self.last_message:
            lines.append(f"  last message received: {self.last_message}")
        if self.hint:
            lines.append(f"  try: {self.hint}")
        return "\n".join(lines)

    def __str__(self) -> str:
        return self.text


def make_warning(problem: str, place: SourceLocation | None, hint: str = "") -> Failure:
    """Return the report of something that looks like a mistake, and makes no run fail."""
    return Failure(None, "", problem, place, hint=hint, fatal=False, summary=f"Warning: {problem}")


def format_grouped_failures(failures: Iterable[Failure]) -> list[str]:
    """Return the reports of failures; devices that failed in the same line share one.

    It is the same mistake with another key or number.
    """
    groups: dict[tuple[str, SourceLocation | None], list[Failure]] = {}
    for failure in failures:
        kind = re.sub(r"\d+", "", failure.problem.partition(":")[0])
        what = kind if failure.place is not None else failure.problem
        groups.setdefault((what, failure.place), []).append(failure)
    reports = []
    for first, *others in groups.values():
        indices = [other.device for other in others if other.device is not None]
        same = devices(indices) if indices else ""
        reports.append(f"{first}\n  the same in {same}" if same else first.text)
    return reports


def describe(error: BaseException) -> str:
    """Return an exception as one line of text. The name of its class is left out for a
    `StudentError`.
    """
    if isinstance(error, (StudentError, Unresponsive)):
        return str(error)
    name = type(error).__name__
    try:
        text = _PORT.sub("Medium.", " ".join(str(error).split()))
    except Exception as other:
        text = f"(and its __str__ raises {type(other).__name__})"
    return f"{name}: {text}" if text else name


def explain_missing_package(error: BaseException) -> str:
    """Return in words which package cannot be imported, and how to install it, or an empty text."""
    name = (getattr(error, "name", "") or "").partition(".")[0]
    if not isinstance(error, ModuleNotFoundError) or name in ("", "emulators"):
        return ""
    if IN_BROWSER and name in AUTO_INSTALLED_PACKAGES:
        return (
            f"the browser does not have the package {name!r}. try: do without it here, or work on "
            "a computer where the course is installed"
        )
    if IN_BROWSER:
        return (
            f"there is no module {name!r} in the browser. try: check its spelling, or do without "
            "it: the browser has only the framework and most of Python's standard library"
        )
    from emulators.bootstrap.virtualenv import format_pip_command, relative_to_cwd

    return (
        f"there is no package {name!r} in {relative_to_cwd(Path(sys.prefix))}, where this runs. try: "
        f"{format_pip_command(name)} (or, if it is a file of yours, put it next to this one)"
    )


def find_file_shadowing_stdlib(error: BaseException) -> str:
    """Return the student's file that hides a module of Python, if that has caused an exception.

    With a file ``random.py`` in the folder, ``import random`` gets that file.
    """
    module = getattr(error, "obj", None)
    file = getattr(error, "path", None) or getattr(module, "__file__", None)
    if not isinstance(error, (AttributeError, ImportError)) or not isinstance(file, str):
        return ""
    hides = Path(file).stem in sys.stdlib_module_names
    is_student_file = not is_library_file(file) and not is_framework_file(file)
    return display_path(file) if hides and is_student_file else ""


def safe_str(value: object) -> str:
    """Return ``str(value)`` on one line, or a description of the exception that it raises."""
    try:
        return " ".join(str(value).split("\n"))
    except Exception as error:
        return f"<{type(value).__name__}: its __str__ raises {describe(error)}>"
