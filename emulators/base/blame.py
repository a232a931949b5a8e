"""Blame for an exception: whether the framework is at fault, or the program that it runs.

The traceback decides. The program is at fault for what its own code raises, for a rule that it
breaks, and for an argument that cannot be used. Whatever else the engine raises is ours.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Collection, Iterable
from math import inf
from traceback import walk_tb
from types import CodeType, FrameType
from typing import Any, TypeVar

from emulators.base.errors import Failure, StudentError, UsageError, describe, location_of_error
from emulators.base.source_locations import (
    SourceLocation,
    display_path,
    is_engine_file,
    is_framework_file,
    is_library_file,
)
from emulators.bootstrap.file_locations import PACKAGE_DIR

FRAMEWORK_BUG = "a bug in the framework, not in your program"
REPORT_BUG_HINT = "please report it, with the command that you ran"
OLD_RELEASE_BUG_HINT = (
    "make a new run: the release that made this recording was at fault, not your program"
)
"""Hint of an exception that is raised only because a recording holds it."""

_PROGRAMS = ("monitor/", "scenarios/byzantine.py")
"""Parts of the framework that run as devices, as a student's code does."""
_CHECKS_ITS_CALLERS = (
    *("Device.py", "inspection/legacy_syntax.py", "Medium.py", "MessageStub.py", "operations.py"),
    *("requests.py", "todo.py", "grading/batch/access_rules.py", "bootstrap/", "stand_ins/"),
)
"""Parts that raise Python's own exceptions on purpose, when a program does something wrong."""
_ENTRANCES = ("Device.py", "Medium.py", "simulation/port.py")
"""Parts that a device calls with arguments that are checked, there or in `_FITS`."""

_Function = TypeVar("_Function", bound=Callable[..., Any])
_callers_of_programs: set[CodeType] = set()
_OF_OBSERVER = "a bug in the observer"


class FrameworkFault(Exception):
    """Raised where a result cannot be used, because the framework has failed in a run."""

    def __init__(self, failure: Failure) -> None:
        super().__init__(failure.problem + (f", at {failure.place}" if failure.place else ""))
        self.failure = failure

    @property
    def is_in_observer(self) -> bool:
        """Whether the fault is in an observer from outside the framework."""
        return self.failure.problem.startswith(_OF_OBSERVER)


def calls_program(function: _Function) -> _Function:
    """Decorator: the function only calls a program's code, so that what it raises is not ours."""
    _callers_of_programs.add(function.__code__)
    return function


def is_caller_of_program(code: CodeType) -> bool:
    """Return whether the code belongs to a function that is marked with `calls_program`."""
    return code in _callers_of_programs


def is_framework_fault(error: BaseException) -> bool:
    """Return whether an exception in the task of a device is a fault of the framework."""
    if _is_of_any_program(error):
        return False
    frames = _frames_after_program(error)
    if not frames or frames[-1].f_code in _callers_of_programs:
        return False
    if _part(frames[-1]).startswith(_CHECKS_ITS_CALLERS):
        return False
    return not (_may_be_of_argument(error) and _has_unchecked_argument(frames))


def observer_failure(
    method: Callable[..., Any], error: Exception, when: str = ""
) -> Failure | None:
    """Return the report of an exception in a method of an observer; None if a device caused it."""
    kind = type(getattr(method, "__self__", method))
    if _is_of_any_program(error):
        return None
    if kind.__module__.startswith("emulators."):
        return framework_failure(error, when)
    problem = f"{_OF_OBSERVER} {kind.__name__}, not in a device: {describe(error)}"
    return Failure(None, when, problem, location_of_error(error), ours=True, error=error)


def framework_failure(error: BaseException, when: str = "") -> Failure:
    """Return the report of an exception of the framework, with the line that has raised it."""
    if isinstance(error, FrameworkFault):
        return error.failure
    place = None
    for frame, line in walk_tb(error.__traceback__):
        code = frame.f_code
        if is_framework_file(code.co_filename):
            place = SourceLocation(display_path(code.co_filename), line, code.co_name)
    return Failure(
        None, when, f"{FRAMEWORK_BUG}: {describe(error)}", place, hint=REPORT_BUG_HINT, ours=True
    )


def raise_if_framework_fault(failures: Iterable[Failure]) -> None:
    """Raise `FrameworkFault` if the framework or an observer has failed in a run."""
    for failure in failures:
        if failure.ours:
            raise FrameworkFault(failure)


def _is_of_any_program(error: BaseException) -> bool:
    """Return whether an exception is never ours: a full stack can show in any function."""
    kinds = (StudentError, UsageError, RecursionError, MemoryError)
    is_repeated = getattr(error, "hint", "") == OLD_RELEASE_BUG_HINT
    return not isinstance(error, Exception) or isinstance(error, kinds) or is_repeated


def _part(frame: FrameType) -> str:
    """Return the path of a frame's file within the framework."""
    return os.path.relpath(frame.f_code.co_filename, PACKAGE_DIR).replace(os.sep, "/")


def _frames_after_program(error: BaseException) -> list[FrameType]:
    """Return the frames of the framework between the program's last line and an exception."""
    frames: list[FrameType] = []
    for frame, _ in walk_tb(error.__traceback__):
        file = frame.f_code.co_filename
        if is_engine_file(file) and not _part(frame).startswith(_PROGRAMS):
            frames.append(frame)
        elif is_framework_file(file) or not is_library_file(file) or file.startswith("<"):
            frames.clear()
    return frames


def _may_be_of_argument(error: BaseException) -> bool:
    if isinstance(error, AttributeError):
        return not type(error.obj).__module__.startswith("emulators.")
    return isinstance(error, (TypeError, ValueError, OverflowError))


def _is_duration(value: object) -> bool:
    return isinstance(value, (int, float)) and abs(value) < inf


_FITS: dict[str, Callable[[Any], bool]] = {
    "sources": lambda value: isinstance(value, Collection) and not isinstance(value, str),
    "timeout": lambda value: value is None or _is_duration(value),
    "delay": _is_duration,
    "name": lambda value: isinstance(value, str),
}
"""What the arguments of a medium must be. Nobody looks before it goes wrong: that costs time."""


def _has_unchecked_argument(frames: list[FrameType]) -> bool:
    """Return whether the program has passed a value that may be the cause of an exception."""
    entrances = [frame for frame in frames if _part(frame) in _ENTRANCES]
    return not entrances or any(
        name in frame.f_locals and not fits(frame.f_locals[name])
        for frame in entrances
        for name, fits in _FITS.items()
    )
