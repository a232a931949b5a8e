"""Deals with what Python lacks in a browser: it is refused with a clear message, or emulated."""

from __future__ import annotations

import _thread
import os
import random
import socket
import subprocess
import sys
from collections.abc import Sized
from typing import NoReturn

from emulators.support.base.errors import StudentError
from emulators.support.base.source_locations import location_of_frame


def adapt_library() -> None:
    """Patch the standard library of this Python for the browser. This cannot be undone."""
    _refuse_calls(
        [(socket.socket, "__init__"), (socket, "getaddrinfo")],
        problem="the browser has no real sockets",
        hint="send messages with self.medium.send",
    )
    _refuse_calls(
        [(subprocess.Popen, "__init__"), (os, "fork"), (os, "system")],
        problem="the browser cannot start processes",
        hint="do the work in the device itself, or in a threading.Thread",
    )
    _refuse_calls(
        [(_thread, "start_new_thread")],
        problem="the browser has no real threads",
        hint="use threading.Thread, which is simulated in a run",
    )

    # The browser's Python has 32 bits. With this, it draws from range(2**32) as any other does.
    vars(random)["len"] = _compute_length


def _refuse_calls(functions: list[tuple[object, str]], problem: str, hint: str) -> None:
    """Make some functions raise an error. Each is given by its module or class, and its name."""

    def refuse(*arguments: object, **options: object) -> NoReturn:
        raise StudentError(problem, hint)

    for owner, name in functions:
        setattr(owner, name, refuse)


def _compute_length(values: Sized) -> int:
    """Return `len(values)`, even for a range whose length does not fit into 32 bits."""
    if not isinstance(values, range):
        return len(values)
    whole_steps, remainder = divmod(values.stop - values.start, values.step)
    length = whole_steps + 1 if remainder else whole_steps
    return max(0, length)


class BreakpointHook:
    """Stands in for the debugger when a program calls `breakpoint`, and lets the program go on."""

    def __init__(self) -> None:
        self.note = ""
        """Tells the student that their breakpoint does nothing, once one has been reached."""

    def __call__(self, *arguments: object, **options: object) -> None:
        """Write the note, for the first line at which the program asks for a debugger."""
        if self.note:
            return
        location = location_of_frame(sys._getframe())
        if location is not None:
            self.note = (
                f"the browser has no debugger, so the breakpoint in line {location.line} does "
                "nothing: use print(), or step through the picture"
            )
