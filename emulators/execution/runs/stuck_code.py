"""Prints a last report when student code runs too long and cannot be interrupted.

The watchdog normally ends an endless loop with an exception. If the code catches that too, the only
way out is to end the process. Just before, the watchdog's thread calls a handler from this module.
The stuck code is still running at that point, so whatever it prints is kept out of the report.
"""

from __future__ import annotations

import contextlib
import io
import sys
from collections.abc import Callable, Iterator
from threading import get_ident
from typing import TYPE_CHECKING, ClassVar, Protocol, TextIO

from emulators.engine.simulation import watchdog
from emulators.engine.simulation.alarm import prepare_for_ctrl_z
from emulators.support.base.errors import RECORDED_STALL, Failure, Unresponsive
from emulators.support.base.source_locations import SourceLocation

if TYPE_CHECKING:
    from emulators.engine.simulation.simulation import Simulation
    from emulators.execution.runs.run import Result

ENDLESS_LOOP_HINT = "a loop must end, and must not catch every exception"


class ActiveRun(Protocol):
    """A run in progress, ordinary or stepped, that may have to be ended early."""

    @property
    def emulator(self) -> Simulation:
        """The emulator of the run."""

    def result(self, interrupted: bool = False, departure: str = "") -> Result:
        """Return the result of the run so far."""


def describe_stuck_code(place: SourceLocation) -> str:
    """Return a phrase saying that the code at this line cannot be interrupted."""
    return f"the code at {place} has run too long and cannot be interrupted"


def print_stuck_code(place: SourceLocation) -> None:
    """Print that the code at this line is stuck, with its source and a hint."""
    print(
        f"The run cannot continue: {describe_stuck_code(place)}\n"
        f"      {place.source}\n"
        f"  try: {ENDLESS_LOOP_HINT}",
        file=sys.stderr,
    )


@contextlib.contextmanager
def on_stuck_code(say: Callable[[SourceLocation], object]) -> Iterator[None]:
    """Within the block, call `say` with the line of any code that the watchdog cannot interrupt.

    `say` prints to the streams that were in use when the block began, not into a later capture.
    """
    original_stdout = sys.stdout
    original_stderr = sys.stderr

    def report(location: SourceLocation) -> None:
        sys.stdout = SingleThreadOutput(original_stdout)
        sys.stderr = SingleThreadOutput(original_stderr)
        say(location)

    prepare_for_ctrl_z()  # the run may be in another thread, which cannot do this
    previous_handler = watchdog.on_unresponsive
    watchdog.on_unresponsive = report
    try:
        yield
    finally:
        watchdog.on_unresponsive = previous_handler


class SingleThreadOutput(io.TextIOBase):
    """A stream that passes on the text of the thread that created it, and discards all other text.

    Instances are kept until the process ends. The stuck code may be in the middle of a `print` when
    its stream is replaced. `print` holds no reference to it, so freeing it would crash Python.
    """

    _keep_alive: ClassVar[list[SingleThreadOutput]] = []

    def __init__(self, stream: TextIO) -> None:
        self._stream = stream
        self._owner_thread = get_ident()
        # Python would crash if this stream were freed while the stuck code is printing to it.
        self._keep_alive.append(self)

    def write(self, text: str) -> int:
        """Write the text if it comes from the thread that owns the stream, and else drop it."""
        if get_ident() != self._owner_thread:
            return len(text)
        return self._stream.write(text)

    def isatty(self) -> bool:
        """Return whether the stream is a terminal."""
        return self._stream.isatty()

    def flush(self) -> None:
        """Flush the stream."""
        self._stream.flush()


@contextlib.contextmanager
def redirect_output(stream: TextIO) -> Iterator[None]:
    """Like `contextlib.redirect_stdout`, but keep discarding the output of any stuck code."""
    is_stuck = isinstance(sys.stdout, SingleThreadOutput)
    with contextlib.redirect_stdout(SingleThreadOutput(stream) if is_stuck else stream):
        yield
    stream.flush()


def stuck_code_failure(device: int | None, when: str, location: SourceLocation) -> Failure:
    """Return the report of a stall that cannot be interrupted."""
    return Failure(
        device=device,
        when=when,
        kind="endless_loop",
        problem=f"{Unresponsive()}, and it cannot be interrupted",
        recorded_problem=f"{RECORDED_STALL}, and it cannot be interrupted",
        place=location,
        hint=ENDLESS_LOOP_HINT,
    )


def finish_if_stuck(
    made: ActiveRun, finish: Callable[[Result], object]
) -> contextlib.AbstractContextManager[None]:
    """Return a context manager that reports the run `made` if its code cannot be interrupted.

    In that case the watchdog's thread adds a failure to the run, calls `finish` with the result so
    far, and ends the process.
    """

    def report_and_finish(location: SourceLocation) -> None:
        emulator = made.emulator
        # The running task belongs to the port of a device. There may be neither task nor device.
        port = getattr(emulator.scheduler.current, "owner", None)
        device = getattr(port, "index", None)
        emulator.diagnostics.report(stuck_code_failure(device, emulator.describe_time(), location))
        finish(made.result())

    return on_stuck_code(report_and_finish)
