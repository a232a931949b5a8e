"""The final message about student code that cannot be interrupted, before the process ends."""

from __future__ import annotations

import contextlib
import io
import sys
from collections.abc import Callable, Iterator
from threading import get_ident
from typing import TYPE_CHECKING, ClassVar, Protocol, TextIO

from emulators.base.errors import Failure, Unresponsive
from emulators.base.source_locations import SourceLocation
from emulators.simulation import watchdog

if TYPE_CHECKING:
    from emulators.runs.run import Result
    from emulators.simulation.simulation import Simulation

ENDLESS_LOOP_HINT = "make sure that the loop ends, and do not catch every exception inside it"


class ActiveRun(Protocol):
    """Interface of a run that may have to be ended: an ordinary or a stepped one."""

    @property
    def emulator(self) -> Simulation:
        """The emulator of the run."""

    def result(self, interrupted: bool = False, departure: str = "") -> Result:
        """Return the result of the run so far."""


def describe_stuck_code(place: SourceLocation) -> str:
    """Return in words that the code at a place cannot be interrupted."""
    return f"the code at {place} does not end and cannot be interrupted"


def print_stuck_code(place: SourceLocation) -> None:
    """Print that the code at a place does not end, with its line and a hint."""
    print(
        f"The run cannot continue: {describe_stuck_code(place)}\n      {place.source}\n  try: {ENDLESS_LOOP_HINT}",
        file=sys.stderr,
    )


@contextlib.contextmanager
def on_stuck_code(say: Callable[[SourceLocation], object]) -> Iterator[None]:
    """Context manager: call `say` if the watchdog cannot interrupt student code.

    `say` prints to the streams that were in use when the block began, not into a later capture.
    """
    streams = sys.stdout, sys.stderr

    def speak(place: SourceLocation) -> None:
        sys.stdout, sys.stderr = map(SingleThreadOutput, streams)
        say(place)

    before, watchdog.on_unresponsive = watchdog.on_unresponsive, speak
    try:
        yield
    finally:
        watchdog.on_unresponsive = before


class SingleThreadOutput(io.TextIOBase):
    """Output stream that accepts text of one thread and discards that of all others.

    It is kept until the process ends. The stuck code may be in the middle of a `print` when the
    stream is replaced, and `print` does not keep it alive: to free it would crash Python.
    """

    _kept: ClassVar[list[SingleThreadOutput]] = []

    def __init__(self, stream: TextIO) -> None:
        self._stream = stream
        self._thread = get_ident()
        self._kept.append(self)

    def write(self, text: str) -> int:
        """Write the text if this is the right thread."""
        return self._stream.write(text) if get_ident() == self._thread else len(text)

    def isatty(self) -> bool:
        """Return whether the stream is a terminal."""
        return self._stream.isatty()

    def flush(self) -> None:
        """Flush the stream."""
        self._stream.flush()


@contextlib.contextmanager
def redirect_output(stream: TextIO) -> Iterator[None]:
    """Context manager: redirect standard output. What stuck code prints is still discarded."""
    is_stuck = isinstance(sys.stdout, SingleThreadOutput)
    with contextlib.redirect_stdout(SingleThreadOutput(stream) if is_stuck else stream):
        yield
    stream.flush()


def _hopeless(made: ActiveRun, place: SourceLocation) -> Failure:
    task = made.emulator.scheduler.current
    return Failure(
        device=getattr(getattr(task, "owner", None), "index", None),
        when=made.emulator.describe_time(),
        problem=f"{Unresponsive()}, and it cannot be interrupted",
        place=place,
        hint=ENDLESS_LOOP_HINT,
    )


def finish_if_stuck(
    made: ActiveRun, finish: Callable[[Result], object]
) -> contextlib.AbstractContextManager[None]:
    """Context manager: if student code cannot be interrupted, `finish` with the result so far.

    The watchdog calls that from its own thread, and then ends the process.
    """

    def speak(place: SourceLocation) -> None:
        made.emulator.diagnostics.report(_hopeless(made, place))
        finish(made.result())

    return on_stuck_code(speak)
