"""Decides whether an exception is the fault of the framework or of the program that it runs.

The traceback decides. The program is at fault if its own code raises, if it breaks a rule, or if it
passes an unusable argument. Any other exception inside the engine is a bug in the framework.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable
from math import inf
from traceback import walk_tb
from types import CodeType, FrameType
from typing import Any

from emulators.support.base.errors import (
    Failure,
    StudentError,
    UsageError,
    describe,
    location_of_error,
)
from emulators.support.base.module_roles import ModuleRole, file_has_role
from emulators.support.base.source_locations import (
    SourceLocation,
    display_path,
    is_engine_file,
    is_framework_file,
    is_library_file,
)

FRAMEWORK_BUG = "a bug in the framework, not in your program"
REPORT_BUG_HINT = "please report it, with the command that you ran"
OLD_RELEASE_BUG_HINT = (
    "make a new run: the release that made this recording was at fault, not your program"
)
"""The hint of an exception that a replay raises only because the recording contains it."""

_callers_of_programs: set[CodeType] = set()
"""The code objects of the functions that are decorated with `calls_program`."""


class FrameworkFault(Exception):
    """Raised when a result is unusable because the framework or an observer failed in a run."""

    def __init__(self, failure: Failure) -> None:
        message = failure.problem
        if failure.place is not None:
            message += f", at {failure.place}"
        super().__init__(message)
        self.failure = failure

    @property
    def is_in_observer(self) -> bool:
        """Whether the fault is in an observer from outside the framework."""
        return self.failure.error is not None  # Only `observer_failure` sets it.


def calls_program[Function: Callable[..., Any]](function: Function) -> Function:
    """Mark a function that only calls a program's code, so the program is blamed for its errors."""
    _callers_of_programs.add(function.__code__)
    return function


def is_caller_of_program(code: CodeType) -> bool:
    """Return whether the code belongs to a function that is marked with `calls_program`."""
    return code in _callers_of_programs


def is_framework_fault(error: BaseException) -> bool:
    """Return whether an exception in the task of a device is a bug in the framework."""
    if _is_never_framework_fault(error):
        return False
    frames = _engine_frames_after_program(error)
    if not frames:  # the program has raised it, or a library that the program called
        return False
    raising_frame = frames[-1]
    if is_caller_of_program(raising_frame.f_code):
        return False  # the call of the program's function has failed
    if file_has_role(raising_frame.f_code.co_filename, ModuleRole.VALIDATES_PROGRAM):
        return False
    is_argument_to_blame = _looks_like_argument_error(error) and _may_have_bad_argument(frames)
    return not is_argument_to_blame


def observer_failure(
    method: Callable[..., Any], error: Exception, when: str = ""
) -> Failure | None:
    """Return the report of an exception that a method of an observer has raised.

    Return None if a device has caused the exception. `when` is the time of the run, in words.
    """
    observer_class = type(getattr(method, "__self__", method))
    if _is_never_framework_fault(error):
        return None
    if observer_class.__module__.startswith("emulators."):
        return framework_failure(error, when)
    problem = f"a bug in the observer {observer_class.__name__}, not in a device: {describe(error)}"
    return Failure(
        device=None,
        when=when,
        problem=problem,
        place=location_of_error(error),
        ours=True,  # the program is not at fault
        error=error,
    )


def framework_failure(error: BaseException, when: str = "") -> Failure:
    """Return the report of a bug in the framework, pointing to the framework's innermost line.

    `when` is the time of the run, in words.
    """
    if isinstance(error, FrameworkFault):
        return error.failure
    location = None
    for frame, line_number in walk_tb(error.__traceback__):
        code = frame.f_code
        if is_framework_file(code.co_filename):
            location = SourceLocation(display_path(code.co_filename), line_number, code.co_name)
    problem = f"{FRAMEWORK_BUG}: {describe(error)}"
    return Failure(
        device=None,
        when=when,
        problem=problem,
        place=location,
        hint=REPORT_BUG_HINT,
        ours=True,  # the program is not at fault
    )


def invariant_failure(invariant: str, when: str) -> Failure:
    """Return the report of an invariant of the engine that does not hold."""
    problem = f'{FRAMEWORK_BUG}: the invariant "{invariant}" is broken'
    return Failure(device=None, when=when, problem=problem, hint=REPORT_BUG_HINT, ours=True)


def raise_if_framework_fault(failures: Iterable[Failure]) -> None:
    """Raise `FrameworkFault` if the framework or an observer has failed in a run."""
    for failure in failures:
        if failure.ours:  # as opposed to a failure of the program
            raise FrameworkFault(failure)


def _is_never_framework_fault(error: BaseException) -> bool:
    """Return whether an exception of this kind cannot be a framework bug, wherever it is raised."""
    if not isinstance(error, Exception):  # such as KeyboardInterrupt
        return True
    # A program that exhausts the stack or the memory can make any function fail.
    if isinstance(error, (StudentError, UsageError, RecursionError, MemoryError)):
        return True
    # A replay raises an exception with this hint only because an old recording contains it.
    return getattr(error, "hint", "") == OLD_RELEASE_BUG_HINT


def _engine_frames_after_program(error: BaseException) -> list[FrameType]:
    """Return the engine's frames between the program's last line and the point of the exception.

    Library frames are skipped. Code of a lecture, and code without a file, count as the program's.
    """
    frames: list[FrameType] = []
    for frame, _ in walk_tb(error.__traceback__):
        file = frame.f_code.co_filename
        if is_engine_file(file) and not file_has_role(file, ModuleRole.ACTS_AS_PROGRAM):
            frames.append(frame)
            continue
        has_no_file = file.startswith("<")  # as in "<string>"
        is_library_frame = is_library_file(file) and not is_framework_file(file)
        if has_no_file or not is_library_frame:
            frames.clear()  # a frame of the program: only what comes after it matters
    return frames


def _looks_like_argument_error(error: BaseException) -> bool:
    """Return whether the exception is of a type that an unusable argument typically causes."""
    if isinstance(error, AttributeError):
        # An attribute that one of the framework's own objects lacks is no fault of an argument.
        is_framework_object = type(error.obj).__module__.startswith("emulators.")
        return not is_framework_object
    return isinstance(error, (TypeError, ValueError, OverflowError))


def _is_finite_number(value: object) -> bool:
    """Return whether a value is an integer, or a float other than infinity and NaN."""
    return isinstance(value, (int, float)) and abs(value) < inf


_ARGUMENT_CHECKS: dict[str, Callable[[Any], bool]] = {
    "sources": lambda value: isinstance(value, Collection) and not isinstance(value, str),
    "timeout": lambda value: value is None or _is_finite_number(value),
    "delay": _is_finite_number,
    "name": lambda value: isinstance(value, str),
}
"""For each parameter of a medium's methods, a test for a valid argument.

To keep the calls fast, these tests run only after something has gone wrong.
"""


def _may_have_bad_argument(frames: list[FrameType]) -> bool:
    """Return whether the program may have passed an unusable argument to these engine frames.

    A device enters the engine through methods such as those of its medium. The arguments of these
    calls are looked up by name in their frames, and tested for validity.
    """
    entry_frames = [
        frame
        for frame in frames
        if file_has_role(frame.f_code.co_filename, ModuleRole.TAKES_DEVICE_CALLS)
    ]
    if not entry_frames:
        return True  # it called something whose arguments we cannot check
    for frame in entry_frames:
        for name, is_valid in _ARGUMENT_CHECKS.items():
            if name in frame.f_locals and not is_valid(frame.f_locals[name]):
                return True
    return False
