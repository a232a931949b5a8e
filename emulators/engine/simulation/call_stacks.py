"""Reads the call stack of a thread, to find out whose code it runs and whether it is waiting."""

from __future__ import annotations

import select
import sys
import threading
from types import CodeType, FrameType

from emulators.engine.inspection.frames import walk_stack
from emulators.support.base.module_roles import ModuleRole, file_has_role
from emulators.support.base.source_locations import is_framework_file, is_library_file
from emulators.support.bootstrap.file_locations import IN_BROWSER

CallStack = tuple[tuple[CodeType, int], ...]
"""The code and the line number of each of the student's frames, the innermost first."""

_DEBUGGER_MODULES = ("pdb", "bdb", "cmd", "code", "pydevd", "_pydevd", "debugpy")
"""Prefixes of the names of the debuggers' modules, which wait for the user."""
_OUTPUT_DESCRIPTORS = (1, 2)


def frame_of_thread(thread: int) -> FrameType | None:
    """Return the frame that a thread is running, or None if the thread has ended."""
    if thread == threading.get_ident():  # in a browser, each of its stacks would count as a thread
        return sys._getframe(1)
    return sys._current_frames().get(thread)


def is_student_frame(frame: FrameType) -> bool:
    """Return whether a frame runs code that belongs to neither the framework nor a library."""
    file = frame.f_code.co_filename
    return not is_framework_file(file) and not is_library_file(file)


def student_call_stack(frame: FrameType | None) -> CallStack:
    """Return the code and the line of each call in the student's code that has led to a frame."""
    student_frames = filter(is_student_frame, walk_stack(frame))
    return tuple((caller.f_code, caller.f_lineno) for caller in student_frames)


def is_importing(frame: FrameType | None) -> bool:
    """Return whether a thread is in an import that the student's innermost call has started.

    `frame` is the innermost frame of the thread.
    """
    while frame is not None and not is_student_frame(frame):
        if frame.f_code.co_filename.startswith("<frozen importlib"):
            return True
        frame = frame.f_back
    return False


def waits_for_user(frame: FrameType | None) -> bool:
    """Return whether a thread is in a debugger, or waits for keyboard input or for an import.

    `frame` is the thread's innermost frame. Only calls made since the student's last one count.
    """
    while frame is not None and not is_student_frame(frame):
        if file_has_role(frame.f_code.co_filename, ModuleRole.WAITS_FOR_USER):
            return True
        if frame.f_globals.get("__name__", "").startswith(_DEBUGGER_MODULES):
            return True
        frame = frame.f_back
    return False


def is_output_blocked() -> bool:
    """Return whether a write would have to wait for a pager, or for a terminal after Ctrl-S."""
    if IN_BROWSER:
        return False
    try:
        _, writable, _ = select.select([], _OUTPUT_DESCRIPTORS, [], 0)
    except OSError:  # A descriptor is closed, or this is Windows, which cannot tell.
        return False
    return len(writable) < len(_OUTPUT_DESCRIPTORS)


def may_have_real_threads() -> bool:
    """Return whether the program may have another real thread, which could end a loop.

    A thread counts if it is a timer, or if it is running code of the student's.
    """
    return any(
        isinstance(thread, threading.Timer) or student_call_stack(frame_of_thread(thread.ident))
        for thread in threading.enumerate()
        if thread.ident is not None and thread is not threading.current_thread()
    )
