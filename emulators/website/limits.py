"""Deals with what Python lacks in a browser: it is refused with a clear message, or emulated."""

from __future__ import annotations

import _thread
import os
import random
import socket
import subprocess
import sys
from collections.abc import Callable, Sized
from typing import NamedTuple, NoReturn

from emulators.base.errors import StudentError
from emulators.base.source_locations import location_of_frame


class _MissingFeature(NamedTuple):
    """Something that a browser cannot do, with the functions that would need it."""

    problem: str
    hint: str
    functions: list[tuple[object, str]]
    """Each function is given by its module or class, and its name."""


_MISSING_FEATURES = (
    _MissingFeature(
        problem="the browser has no real sockets",
        hint="send messages with self.medium.send",
        functions=[(socket.socket, "__init__"), (socket, "getaddrinfo")],
    ),
    _MissingFeature(
        problem="the browser cannot start processes",
        hint="do the work in the device itself, or in a threading.Thread",
        functions=[(subprocess.Popen, "__init__"), (os, "fork"), (os, "system")],
    ),
    _MissingFeature(
        problem="the browser has no real threads",
        hint="use threading.Thread, which is simulated in a run",
        functions=[(_thread, "start_new_thread")],
    ),
)
_MAX_RECURSION_LIMIT = 50_000
"""Reporting an error from a depth of a million calls would take a minute."""


def adapt_library() -> None:
    """Patch the standard library of this Python for the browser. This cannot be undone."""
    for feature in _MISSING_FEATURES:
        for owner, name in feature.functions:
            setattr(owner, name, _make_refusing_function(feature))

    # The browser's Python has 32 bits. With this, it draws from range(2**32) as any other does.
    vars(random)["len"] = _compute_length

    set_recursion_limit = sys.setrecursionlimit

    def set_capped_recursion_limit(limit: int) -> None:
        set_recursion_limit(min(limit, _MAX_RECURSION_LIMIT))

    vars(sys)["setrecursionlimit"] = set_capped_recursion_limit


def _make_refusing_function(feature: _MissingFeature) -> Callable[..., NoReturn]:
    """Return a function that takes any arguments, and raises an error about a missing feature."""

    def refuse(*arguments: object, **options: object) -> NoReturn:
        raise StudentError(feature.problem, feature.hint)

    return refuse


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
