"""The last words of a run whose code cannot be interrupted.

Such a run is ended by the watchdog. It calls what `speaking` prepares from its own thread,
and ends the process.
"""

from __future__ import annotations

import io
import sys
from collections.abc import Callable
from contextlib import AbstractContextManager
from threading import get_ident
from typing import TYPE_CHECKING, TextIO

from emulators.base.errors import Failure, SourceLocation, Unresponsive
from emulators.cli.terminal.folded_output import FoldedOutput
from emulators.runs.stuck_code import ENDLESS, Made, last_words

if TYPE_CHECKING:
    from emulators.runs.run import Result


class OutputOfOneThread(io.TextIOBase):
    """Output stream that accepts text of one thread and discards that of all others."""

    def __init__(self, stream: TextIO) -> None:
        self._stream = stream
        self._thread = get_ident()

    def write(self, text: str) -> int:
        """Write the text if this is the right thread."""
        return self._stream.write(text) if get_ident() == self._thread else len(text)

    def isatty(self) -> bool:
        """Return whether the stream is a terminal."""
        return self._stream.isatty()

    def flush(self) -> None:
        """Flush the stream."""
        self._stream.flush()


def _hopeless(made: Made, place: SourceLocation) -> Failure:
    task = made.emulator.scheduler.current
    return Failure(
        device=getattr(getattr(task, "owner", None), "index", None),
        when=made.emulator.when(),
        problem=f"{Unresponsive()}, and it cannot be interrupted",
        place=place,
        hint=ENDLESS,
    )


def speaking(made: Made, finish: Callable[[Result], None]) -> AbstractContextManager[None]:
    """Context manager: if student code cannot be interrupted, print the results so far."""

    def speak(place: SourceLocation) -> None:
        if isinstance(sys.stdout, FoldedOutput):
            sys.stdout.end()
        sys.stdout = OutputOfOneThread(sys.stdout)
        made.emulator.findings.report(_hopeless(made, place))
        finish(made.result())

    return last_words(speak)
