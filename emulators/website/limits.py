"""Limits of Python in a browser: what it lacks is rejected with a message, or emulated."""

from __future__ import annotations

import _thread
import os
import random
import socket
import subprocess
import sys
from collections.abc import Callable, Sized
from typing import NoReturn

from emulators.base.errors import StudentError
from emulators.base.source_locations import location_of_frame

_LACKING = (
    (
        "the browser has no real sockets",
        "send messages with self.medium.send",
        [(socket.socket, "__init__"), (socket, "getaddrinfo")],
    ),
    (
        "the browser cannot start processes",
        "do the work in the device itself, or in a threading.Thread",
        [(subprocess.Popen, "__init__"), (os, "fork"), (os, "system")],
    ),
    (
        "the browser has no real threads",
        "use threading.Thread, which is simulated in a run",
        [(_thread, "start_new_thread")],
    ),
)
"""The problem, what to try, and the functions that are refused."""
_DEEPEST = 50_000
"""The highest limit of recursion: to report an error from below a million calls takes a minute."""


def adapt_library() -> None:
    """Change the standard library of this Python permanently."""
    for problem, hint, functions in _LACKING:
        for owner, name in functions:
            setattr(owner, name, _refusal(problem, hint))
    vars(random)["len"] = _length  # so that it draws from range(2**32) as it does elsewhere
    set_limit = sys.setrecursionlimit
    vars(sys)["setrecursionlimit"] = lambda limit: set_limit(min(limit, _DEEPEST))


class Breakpoints:
    """Hook for `breakpoint`, which lets the program go on; its `remark` says so."""

    def __init__(self) -> None:
        self.remark = ""

    def __call__(self, *arguments: object, **options: object) -> None:
        """Remember the first place at which a program has asked for a debugger."""
        if not self.remark and (place := location_of_frame(sys._getframe())):
            self.remark = (
                f"the browser has no debugger, so the breakpoint in line {place.line} does "
                "nothing: use print(), or step through the picture"
            )


def _refusal(problem: str, hint: str) -> Callable[..., NoReturn]:
    def refuse(*arguments: object, **options: object) -> NoReturn:
        raise StudentError(problem, hint)

    return refuse


def _length(values: Sized) -> int:
    """Return the length of a sequence, also of a range for which 32 bits are too few."""
    if isinstance(values, range):
        return max(0, -((values.start - values.stop) // values.step))
    return len(values)
