"""Finds the frames of the student's program on the call stack of a task."""

from __future__ import annotations

import sys
from collections.abc import Iterable
from functools import lru_cache
from types import FrameType

from emulators.engine.inspection.frames import walk_stack
from emulators.engine.kernel.scheduler import Scheduler
from emulators.support.base.source_locations import is_program_file

_TASK_ENTRY_CODE = Scheduler._body.__code__
"""The code of the outermost frame of every task."""

is_program_file_cached = lru_cache(maxsize=1024)(is_program_file)
"""`is_program_file` with a cache, because it is asked about every frame at every step."""


def select_program_frames(frames: Iterable[FrameType]) -> list[FrameType]:
    """Return those frames of a task that belong to the program, the innermost first.

    The script that has started the run does not count, so outside of a task the result is empty.
    """
    program_frames: list[FrameType] = []
    for frame in frames:
        if frame.f_code is _TASK_ENTRY_CODE:
            return program_frames
        if is_program_file_cached(frame.f_code.co_filename):
            program_frames.append(frame)
    return []


def get_program_frames() -> list[FrameType]:
    """Return the program's frames in the task that is running now, the innermost first."""
    return select_program_frames(walk_stack(sys._getframe()))
