"""Guards calls of student code, so that they leave the run alone and none hangs twice."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from functools import lru_cache
from types import FrameType
from typing import TypeVar

from emulators.base.errors import Unresponsive
from emulators.base.source_locations import is_program_file
from emulators.kernel.scheduler import Scheduler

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


def stack(frame: FrameType | None) -> Iterator[FrameType]:
    """Return a frame and those that have called it."""
    while frame is not None:
        yield frame
        frame = frame.f_back


def call_of(function: Callable[..., object], frames: Iterable[FrameType]) -> FrameType | None:
    """Return the frame in which a function runs, if it is among some."""
    code = function.__code__
    for frame in frames:
        if frame.f_code is code:
            return frame
    return None


is_of_program = lru_cache(maxsize=1024)(is_program_file)
"""The same with a cache, because tracing asks at each call."""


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
