"""Refuses a call in a suite whose result is dropped, if the call does nothing without it."""

from __future__ import annotations

import sys

from emulators.inspection.check_code import find_dropping_frame
from emulators.properties.mistakes import mistake_in_frame

UNUSED_RUNS = "these runs are described, but never made: add .satisfy(…)"
UNUSED_COPY = "this returns a changed copy, which is not used: assign it, or go on with a dot"
UNUSED_ANSWER = "the answer of passes is not used: to fail the case, call satisfy(…) instead"


def require_use(problem: str) -> None:
    """Raise `PropertyMistake` if the suite will drop the result of the function that calls this."""
    frame = find_dropping_frame(sys._getframe(2))
    if frame is not None:
        raise mistake_in_frame(problem, frame)
