"""Errors in student code, and their reports: what happened, in which line, and what to try.

The framework raises a `StudentError` when a program breaks one of its rules. Whatever goes wrong in
a run ends up as a `Failure`, which formats the report that the student reads.
"""

from __future__ import annotations

import re
import sys
from collections.abc import Iterable
from dataclasses import dataclass, field
from pathlib import Path
from traceback import walk_tb
from typing import Literal

from emulators.support.base.phrases import devices
from emulators.support.base.source_locations import (
    ProvidedCodeTest,
    SourceLocation,
    display_path,
    first_student_location,
    is_framework_file,
    is_library_file,
    never_provided,
)
from emulators.support.base.usage_error import UsageError as UsageError  # noqa: PLC0414
from emulators.support.bootstrap.file_locations import IN_BROWSER
from emulators.support.bootstrap.required_packages import (
    ALL_PACKAGES,
    AUTO_INSTALLED_PACKAGES,
    requirement_for,
)

_PORT_METHOD_PREFIX = re.compile(r"\b\w*Port\.(?=(send|receive|wait_for_next_round)\()")
"""During a run, these methods of a medium are really those of a port, and Python's error messages
say so. Students know only `Medium`."""

FailureKind = Literal["deadlock", "endless_loop", "other"]

DEADLOCK_PROBLEM = "all devices wait forever (deadlock)"
"""The `problem` of a deadlocked run, for people to read."""
RECORDED_DEADLOCK = "all devices wait forever (deadlock)"
"""What stands for a deadlock in a recording, which has no field for the kind. It never changes."""
RECORDED_STALL = "endless loop: it never sends, receives or waits"
"""The same for any `Unresponsive`. Whether a loop is proven may differ from a run to its replay."""
UNSEEDED_INPUTS = (
    "something that the seed does not control, such as os.urandom, id(), the order of a set of "
    "objects, a real clock or file, or a library's own random generator, like numpy.random.PCG64()"
)
"""What can make two runs of one program with one seed differ. No report knows which it was."""


class StudentError(RuntimeError):
    """The exception that provided code raises when a student's program breaks a rule.

    The device fails with `text` as the problem and `hint` as what to try. If the exception is
    raised some time after the mistake, `place` is the line that caused it.
    """

    def __init__(self, text: str, hint: str = "", place: SourceLocation | None = None) -> None:
        super().__init__(text)
        self.hint = hint
        self.place = place


class UnexpectedValue(StudentError):
    """A `StudentError` about a value of the program, for which `template` has a pair of braces.

    A report formats the value as it does any other, while a recording stores its `str`.
    """

    def __init__(self, template: str, value: object, hint: str) -> None:
        super().__init__(template.format(value), hint)
        self.template = template
        self.value = value


class Refusal(StudentError):
    """Raised by a Python function that is not allowed in a run. It counts even if it is caught."""


class NotInitialised(StudentError):
    """Raised if the class of a device or message does not call ``super().__init__``."""


class MutualExclusionViolated(StudentError):
    """Raised if two devices are in the critical section at the same time."""


class PollingError(StudentError):
    """Raised if a device keeps calling `receive` in one round instead of waiting for the next."""


class Unresponsive(BaseException):
    """Raised by the watchdog in student code that runs for too long without using its medium.

    It extends BaseException, so that no ``except Exception`` in that code catches it.
    """

    hint = "a device may compute for only a few seconds before it uses its medium again"

    def __str__(self) -> str:
        return "it ran too long without sending, receiving or waiting"


class EndlessLoop(Unresponsive):
    """Raised in a loop that is proven never to end. Any other stall may be a long computation."""

    hint = (
        "end the loop, or wait inside it: self.medium.wait_for_message() receives a message, and "
        "self.medium.wait_for_next_round() lets time pass"
    )

    def __str__(self) -> str:
        return "endless loop: it never sends, receives or waits"


def kind_of_error(error: BaseException) -> FailureKind:
    """Return the kind of the failure that an exception in a device causes."""
    return "endless_loop" if isinstance(error, Unresponsive) else "other"


def location_of_error(
    error: BaseException, is_given: ProvidedCodeTest = never_provided
) -> SourceLocation | None:
    """Return the line of the student's code that has caused an exception.

    `is_given` recognizes provided code, which is reported only if the student's is not involved.
    """
    if isinstance(error, StudentError) and error.place is not None:
        return error.place
    if isinstance(error, SyntaxError) and error.filename and not is_library_file(error.filename):
        return SourceLocation(display_path(error.filename), error.lineno or 0, "the file")
    outermost_first = [(frame.f_code, line) for frame, line in walk_tb(error.__traceback__)]
    return first_student_location(reversed(outermost_first), is_given)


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
    """The last message that the device received, as `str` returns it."""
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
    """The function that raised the exception. `place` may be the student's call of it."""
    tolerated: bool = True
    """Whether grading ignores the failure if it is not `fatal`, such as a message to no device."""
    error: Exception | None = field(default=None, compare=False, repr=False)
    """The exception, if it was raised by an observer from outside the framework."""
    recorded_problem: str = field(default="", repr=False)
    """What a recording stores in place of `problem`, unless it is empty."""
    last_received: str = field(default="", repr=False)
    """How the report shows `last_message`: by its fields or its label, and with its sender."""
    kind: FailureKind = "other"
    """`"deadlock"`, `"endless_loop"` for a device that was stopped because it did not use its
    medium, even if it might have done so later, or `"other"` for anything else.
    """
    is_in_print_result: bool = False
    """Whether it happened after the run, while a device printed its result."""
    error_name: str | None = None
    """The name of the class of the exception that a device has raised, such as "KeyError"."""
    gist: str | None = None
    """The `problem` without the details that differ between runs, if it has any and is not an
    exception."""

    @property
    def headline(self) -> str:
        """The first line of the report: which device failed, when and why."""
        if self.summary:
            return self.summary
        subject = "The run" if self.device is None else f"Device {self.device}"
        opening = f"{subject} failed {self.when}".rstrip()  # `when` may be empty
        return f"{opening}: {self.problem}"

    @property
    def location_lines(self) -> list[str]:
        """The indented lines of the report that say where it happened, followed by the details."""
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
            lines.append(f"  last message received: {self.last_received or self.last_message}")
        if self.hint:
            lines.append(f"  try: {self.hint}")
        return "\n".join(lines)

    def __str__(self) -> str:
        return self.text


def make_warning(problem: str, place: SourceLocation | None, hint: str = "") -> Failure:
    """Return a report of something that looks like a mistake, but does not make the run fail."""
    return Failure(
        device=None,
        when="",
        problem=problem,
        place=place,
        hint=hint,
        fatal=False,
        summary=f"Warning: {problem}",
    )


def format_grouped_failures(failures: Iterable[Failure]) -> list[str]:
    """Return one report for each distinct mistake among the failures.

    If several devices failed in the same way, the first device's report lists the others.
    """
    reports = []
    for first, *others in group_failures(failures):
        # A device that goes on after a failure may repeat it.
        indices = dict.fromkeys(other.device for other in others if other.device != first.device)
        other_devices = [index for index in indices if index is not None]
        if other_devices:
            reports.append(f"{first.text}\n  the same in {devices(other_devices)}")
        else:
            reports.append(first.text)
    return reports


def group_failures(failures: Iterable[Failure]) -> list[list[Failure]]:
    """Return a list of the failures for each distinct mistake, in the order of their first ones."""
    groups: dict[tuple[str, SourceLocation | None], list[Failure]] = {}
    for failure in failures:
        groups.setdefault(_grouping_key(failure), []).append(failure)
    return list(groups.values())


def _grouping_key(failure: Failure) -> tuple[str, SourceLocation | None]:
    """Return a key that is equal for failures that stem from the same mistake."""
    if failure.place is None:
        return failure.problem, None
    # In the same line, "KeyError: 1" and "KeyError: 2" are one mistake, so the details after the
    # colon and all numbers are ignored.
    category, _, _ = failure.problem.partition(":")
    return re.sub(r"\d+", "", category), failure.place


def describe(error: BaseException) -> str:
    """Return an exception as one line of text.

    The name of its class is left out for a `StudentError`, and for a stall.
    """
    if isinstance(error, (StudentError, Unresponsive)):
        return str(error)
    name = type(error).__name__
    try:
        one_line = " ".join(str(error).split())
    except Exception as str_error:
        return f"{name}: (and its __str__ raises {type(str_error).__name__})"
    # Python's message may name an internal `Port` class, but students know only `Medium`.
    text = _PORT_METHOD_PREFIX.sub("Medium.", one_line)
    return f"{name}: {text}" if text else name


@dataclass(frozen=True)
class MissingPackage:
    """Says which package is missing, and what to try. `str` joins the two."""

    problem: str
    advice: str

    def __str__(self) -> str:
        return f"{self.problem}. try: {self.advice}"


def explain_missing_package(error: BaseException) -> MissingPackage | None:
    """Explain which package an exception says is missing, and what to try.

    Return None if the exception is about something else, such as a part of a package.
    """
    if not isinstance(error, ModuleNotFoundError) or not error.name or "." in error.name:
        return None
    name = error.name
    if IN_BROWSER and name in AUTO_INSTALLED_PACKAGES:
        return MissingPackage(
            f"the browser does not have the package {name!r}",
            "do without it here, or work on a computer where the course is installed",
        )
    if IN_BROWSER:
        return MissingPackage(
            f"there is no module {name!r} in the browser",
            "check its spelling, or do without it: the browser has only the framework and most of "
            "Python's standard library",
        )
    from emulators.support.bootstrap.virtualenv import format_pip_command, relative_to_cwd

    if name in ALL_PACKAGES:
        advice = format_pip_command(requirement_for(name))
    else:
        # Anybody can publish a package under a name such as `utils`, so we give no command.
        advice = (
            "check its spelling; if it is a file of yours, put it next to this one; about "
            "other people's packages, see docs/how-to/install.md"
        )
    environment = relative_to_cwd(Path(sys.prefix))
    return MissingPackage(f"there is no package {name!r} in {environment}, where this runs", advice)


def find_file_shadowing_stdlib(error: BaseException) -> str:
    """Return the student's file that has caused an exception by shadowing a standard module.

    For example, with a file ``random.py`` in the folder, ``import random`` gets that file. Return
    an empty string if the exception has another cause.
    """
    if not isinstance(error, (AttributeError, ImportError)):
        return ""
    # An ImportError has the module's `path`, and an AttributeError has the module itself as `obj`.
    module = getattr(error, "obj", None)
    file = getattr(error, "path", None) or getattr(module, "__file__", None)
    if not isinstance(file, str) or Path(file).stem not in sys.stdlib_module_names:
        return ""
    if is_library_file(file) or is_framework_file(file):
        return ""
    return display_path(file)


def safe_str(value: object) -> str:
    """Return ``str(value)`` on one line, or a description of the exception that it raises."""
    try:
        return str(value).replace("\n", " ")
    except Exception as error:
        return f"<{type(value).__name__}: its __str__ raises {describe(error)}>"
