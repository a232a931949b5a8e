"""Last words about student code that cannot be interrupted: the watchdog ends the process."""

from __future__ import annotations

import contextlib
import sys
from collections.abc import Callable, Iterator
from typing import TYPE_CHECKING, Protocol

from emulators.base.errors import SourceLocation
from emulators.simulation import watchdog

if TYPE_CHECKING:
    from emulators.runs.run import Result
    from emulators.simulation.simulation import Simulation

ENDLESS = "let the loop end, and do not catch every exception in it"


class Made(Protocol):
    """Interface of a run that may have to be ended: an ordinary or a stepped one."""

    @property
    def emulator(self) -> Simulation:
        """The emulator of the run."""

    def result(self, interrupted: bool = False, departure: str = "") -> Result:
        """Return the result of the run so far."""


def does_not_end(place: SourceLocation) -> str:
    """Return in words that the code at a place cannot be interrupted."""
    return f"the code at {place} does not end and cannot be interrupted"


def say(place: SourceLocation) -> None:
    """Print that a constructor or `print_result` does not end, and in which line."""
    print(
        f"The run cannot go on: {does_not_end(place)}\n      {place.source}\n  try: {ENDLESS}",
        file=sys.stderr,
    )


@contextlib.contextmanager
def last_words(say: Callable[[SourceLocation], object]) -> Iterator[None]:
    """Context manager: call `say` if the watchdog cannot interrupt student code."""
    before, watchdog.on_unresponsive = watchdog.on_unresponsive, say
    try:
        yield
    finally:
        watchdog.on_unresponsive = before
