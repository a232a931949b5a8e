"""Guards the calls of student code that the visualization makes, so that none hangs twice.

The watchdog ends a call that does not return, but only after some time. The visualization calls
methods such as `appearance` at every step, and cannot afford to wait for it each time.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TypeVar

from emulators.support.base.errors import Unresponsive

_Result = TypeVar("_Result")


class StudentCallGuard:
    """Calls methods of student classes, but never again one that has failed to return."""

    def __init__(self) -> None:
        self._hanging_calls: set[tuple[str, str, str]] = set()

    def call(self, kind: type, what: str, call: Callable[[], _Result]) -> _Result:
        """Return the result of `call`, which runs student code.

        The class `kind` and a name `what`, such as that of the method, identify the code. Raises
        `Unresponsive` if the watchdog ends the call, or has ended an earlier call of that code.
        """
        key = (kind.__module__, kind.__qualname__, what)
        if key in self._hanging_calls:
            raise Unresponsive
        try:
            return call()
        except Unresponsive:
            self._hanging_calls.add(key)
            raise

    def reset(self) -> None:
        """Allow all calls again, because the exercise file has been reloaded."""
        self._hanging_calls.clear()
