"""Errors in student code, described for students: what happened, in which line, and what to try."""

from __future__ import annotations

import linecache
import os
import re
import sys
from collections.abc import Callable, Collection, Iterable, Iterator
from dataclasses import dataclass, field
from itertools import islice
from pathlib import Path
from types import CodeType, FrameType, TracebackType
from typing import Any

from emulators.base.file_cache import cached_while_files_unchanged
from emulators.base.usage_error import UsageError as UsageError  # noqa: PLC0414  (a published name)
from emulators.bootstrap.course_folders import declaration_folders
from emulators.bootstrap.file_locations import (
    BUNDLED_COURSE_DIR,
    IN_BROWSER,
    PACKAGE_DIR,
    SCRIPT_BY_TEMP_FILE,
)
from emulators.bootstrap.required_packages import AUTO_INSTALLED_PACKAGES

_OWN = PACKAGE_DIR + os.sep
_LIBRARY = os.path.dirname(os.path.abspath(linecache.__file__)) + os.sep
"""The folder of the standard library; in a browser it is an archive."""
_SITE = ("site-packages", "dist-packages")
_PORT = re.compile(r"\b\w*Port\.(?=(send|receive|wait_for_next_round)\()")
"""How Python names the methods of a medium during a run."""


DEADLOCK_PROBLEM = "all devices wait forever (deadlock)"
"""The problem of a run in which nothing can happen any more, as recordings have it."""


_MOST_NAMED = 10


def devices(indices: Iterable[int]) -> str:
    """Return a phrase such as `device 3` or `devices 0, 1 and 4`."""
    numbers = sorted(set(indices))
    return f"device {numbers[0]}" if len(numbers) == 1 else f"devices {listed(numbers)}"


def listed(things: Iterable[Any]) -> str:
    """Join items with commas and a final "and". A long list is cut short with "and 5 more"."""
    shown = [str(thing) for thing in things]
    if len(shown) > _MOST_NAMED:
        return f"{', '.join(shown[:_MOST_NAMED])} and {len(shown) - _MOST_NAMED} more"
    return " and ".join([", ".join(shown[:-1]), shown[-1]] if len(shown) > 1 else shown)


def wait_or_waits(indices: Collection[int]) -> str:
    """Return the verb that goes with so many devices."""
    return "waits" if len(indices) == 1 else "wait"


def describe_type(value: object) -> str:
    """Return ``a set``, ``an int`` or ``None``."""
    name = type(value).__name__
    return "None" if value is None else f"{'an' if name[0].lower() in 'aeiou' else 'a'} {name}"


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


@dataclass(frozen=True)
class SourceLocation:
    """Line of source code; the path is relative if the file is below the working directory."""

    file: str
    line: int
    function: str

    @property
    def source(self) -> str:
        """Text of the line; empty if the file cannot be read."""
        return linecache.getline(os.path.abspath(self.file), self.line).strip()

    def __str__(self) -> str:
        return f"{self.file}, line {self.line}, in {self.function}"


def display_path(file: str) -> str:
    """Return a path for messages, relative if it is below the working directory."""
    path = os.path.abspath(SCRIPT_BY_TEMP_FILE.get(file, file))
    try:
        relative = os.path.relpath(path)
    except ValueError:  # another drive on Windows
        relative = path
    shown = path if relative.startswith(os.pardir) else relative
    return shown.replace(os.sep, "/")


@cached_while_files_unchanged
def is_framework_file(file: str) -> bool:
    """Return whether a source file belongs to this framework, or to a lecture's declaration."""
    return os.path.abspath(file).startswith((_OWN, *declaration_folders()))


def is_engine_file(file: str) -> bool:
    """Return whether a source file belongs to this framework, and to no course."""
    return is_framework_file(file) and not os.path.abspath(file).startswith(
        (BUNDLED_COURSE_DIR + os.sep, *declaration_folders())
    )


def is_library_file(file: str) -> bool:
    """Return whether a source file belongs to Python or an installed package."""
    return file.startswith(("<", _LIBRARY)) or any(part in file for part in _SITE)


def is_program_file(file: str) -> bool:
    """Return whether a source file belongs to a program, not to this framework or to a library."""
    is_cell = file.startswith("<ipython-input-")
    return is_cell or not (is_framework_file(file) or is_library_file(file))


ProvidedCodeTest = Callable[[CodeType], bool]
"""Tells whether code is given: as the template of the exercise has it."""
CodeLine = tuple[CodeType, int]


def never_provided(code: CodeType) -> bool:
    """Return False: without a template all code is the student's own."""
    return False


def first_student_location(
    lines: Iterable[CodeLine], is_given: ProvidedCodeTest = never_provided
) -> SourceLocation | None:
    """Return the first of some lines that the student has written.

    Without one it is the first in given code, else the first outside the framework.
    """
    given = library = None
    for code, number in lines:
        file = code.co_filename
        if is_framework_file(file):
            if given is not None and is_device_runner_file(file):
                break
            continue
        place = SourceLocation(display_path(file), number, code.co_name)
        if is_library_file(file):
            library = library or place
        elif is_given(code):
            given = given or place
        else:
            return place
    return given or library


def is_device_runner_file(file: str) -> bool:
    """Return whether a file is one from which devices are run: their call stacks end there."""
    return os.path.abspath(file).startswith((f"{_OWN}simulation{os.sep}", f"{_OWN}kernel{os.sep}"))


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


def location_of_function(function: object) -> SourceLocation | None:
    """Return the first line of a function, or of its code, in the student's files."""
    code = getattr(function, "__code__", function)
    return (
        first_student_location([(code, code.co_firstlineno)])
        if isinstance(code, CodeType)
        else None
    )


def location_of_frame(
    frame: FrameType | None, is_given: ProvidedCodeTest = never_provided
) -> SourceLocation | None:
    """Return the line of the student's code that a running function has reached."""
    return first_student_location(_lines_of_frame(frame), is_given)


def location_of_frames(
    frames: Iterable[FrameType], is_given: ProvidedCodeTest = never_provided
) -> SourceLocation | None:
    """Return the line of the student's code at which a function with these frames is suspended."""
    return first_student_location(((frame.f_code, frame.f_lineno) for frame in frames), is_given)


def location_of_method(
    frame: FrameType | None, is_given: ProvidedCodeTest = never_provided
) -> SourceLocation | None:
    """Return the current line of the innermost method of student code on the call stack.

    A method is any function whose first parameter is `self`. Without one, any function counts.
    """
    lines = [line for line in _lines_of_frame(frame) if not is_library_file(line[0].co_filename)]
    methods = (line for line in lines if line[0].co_varnames[:1] == ("self",))
    return first_student_location(methods, is_given) or first_student_location(lines, is_given)


def caller_locations(frame: FrameType | None, most: int = 3) -> list[SourceLocation]:
    """Return from which lines of the student's code the line was reached that a frame is in."""
    lines = (first_student_location([line]) for line in _lines_of_frame(frame))
    return list(islice((line for line in lines if line is not None), 1, most + 1))


def _lines_of_frame(frame: FrameType | None) -> Iterator[CodeLine]:
    while frame is not None:  # one by one: there may be millions
        yield frame.f_code, frame.f_lineno
        frame = frame.f_back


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


_UNSEEN = "[\x00-\x08\x0b-\x1f\x7f-\x9f\u2028-\u202e\u2066-\u2069\ud800-\udfff\ufffe\uffff]"
"""What terminals obey, XML cannot write, UTF-8 has not, or what turns the direction of reading."""


def replace_unprintable(text: str) -> str:
    """Replace invisible characters in a text by visible signs."""
    return text if text.isprintable() else re.sub(_UNSEEN, "\N{REPLACEMENT CHARACTER}", text)


def safe_str(value: object) -> str:
    """Return ``str(value)`` on one line, or a description of the exception that it raises."""
    try:
        return " ".join(str(value).split("\n"))
    except Exception as error:
        return f"<{type(value).__name__}: its __str__ raises {describe(error)}>"
