"""Refuses a call in a suite whose result is dropped, if the call does nothing without it."""

from __future__ import annotations

import sys

from emulators.engine.inspection.check_code import find_dropping_frame
from emulators.execution.properties.mistakes import mistake_in_frame

UNUSED_RUNS = "these runs are described, but never made: add .satisfy(…)"
UNUSED_COPY = "this returns a changed copy, which is not used: assign it, or go on with a dot"
UNUSED_ANSWER = "the answer of passes is not used: to fail the case, call satisfy(…) instead"


def require_use(problem: str) -> None:
    """Raise `PropertyMistake` if the suite will drop the result of the function that calls this."""
    caller = sys._getframe(2)
    frame = find_dropping_frame(caller)
    # A helper that checks something itself may return a result that not every case needs.
    is_optional = frame is not caller and "satisfy" in caller.f_code.co_names
    if frame is not None and not is_optional:
        raise mistake_in_frame(problem, frame)
