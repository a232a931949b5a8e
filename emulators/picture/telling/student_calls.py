"""Calls of student code for the picture: they leave the run alone, and none hangs twice."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from functools import lru_cache
from types import FrameType
from typing import TypeVar

from emulators.errors import Unresponsive, is_framework_file, is_library_file
from emulators.kernel.scheduler import Scheduler, active_scheduler, set_active_scheduler

_Value = TypeVar("_Value")


class StudentCalls:
    """Calls methods of student classes, but never again one that did not return."""

    def __init__(self) -> None:
        self._endless: set[tuple[str, str, str]] = set()

    def call(self, kind: type, what: str, call: Callable[[], _Value]) -> _Value:
        """Call student code and return its result.

        Raises `Unresponsive` where the watchdog had to end it, now or before.
        """
        name = (kind.__module__, kind.__qualname__, what)
        if name in self._endless:
            raise Unresponsive
        try:
            return call()
        except Unresponsive:
            self._endless.add(name)
            raise

    def reset(self) -> None:
        """Allow all calls again, because the exercise file was loaded anew."""
        self._endless.clear()


@contextmanager
def beside_run(scheduler: Scheduler) -> Iterator[None]:
    """Context manager: code inside it takes no time of a run, and none of its random numbers."""
    active, current = active_scheduler(), scheduler.current
    set_active_scheduler(None)
    scheduler.current = None
    try:
        yield
    finally:
        scheduler.current = current
        set_active_scheduler(active)


def stack(frame: FrameType | None) -> Iterator[FrameType]:
    """Return a frame and those that have called it."""
    while frame is not None:
        yield frame
        frame = frame.f_back


@lru_cache(maxsize=1024)
def is_of_program(file: str) -> bool:
    """Return whether a file belongs to a program, not to this framework or to a library."""
    is_cell = file.startswith("<ipython-input-")
    return is_cell or not (is_framework_file(file) or is_library_file(file))


def of_program(frames: Iterable[FrameType]) -> list[FrameType]:
    """Return the frames of a task that belong to its program, without those that began the run."""
    found: list[FrameType] = []
    for frame in frames:
        if frame.f_code is _BODY_OF_TASK:
            return found
        if is_of_program(frame.f_code.co_filename):
            found.append(frame)
    return []


_BODY_OF_TASK = Scheduler._body.__code__
