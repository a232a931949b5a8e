"""What a traced program prints, as lines that know which statement has printed them."""

from __future__ import annotations

import re
from collections import deque
from collections.abc import Iterator
from dataclasses import dataclass
from types import FrameType

from emulators.base.phrases import remove_addresses, replace_unprintable
from emulators.base.source_locations import is_framework_file, is_library_file
from emulators.events.scalar_text import cut_text
from emulators.explanation.tracing.executions import Cause, Execution

MAX_PRINTED_WIDTH = 160
MAX_RAW_LENGTH = 1_000
"""Characters that are kept of a line. Colors and addresses make it longer than it is shown."""
_MAX_LINES_PER_WRITE = 50
_MAX_LINES = 50_000
"""Beyond this many lines, the earliest ones are dropped."""
_COLOR_CODE = re.compile(r"\x1b\[[0-9;]*m")


@dataclass(slots=True)
class PrintedLine:
    """A line of output that `execution` has begun, while its device was handling the `cause`."""

    cause: Cause
    execution: Execution
    raw_text: str = ""

    @property
    def text(self) -> str:
        """The line as a report shows it."""
        return format_printed(self.raw_text)


class PrintedLines:
    """The lines that a program has printed, in order of time. Iterating skips the blank ones."""

    def __init__(self) -> None:
        self._lines: deque[PrintedLine] = deque(maxlen=_MAX_LINES)
        self._unfinished: PrintedLine | None = None

    def __iter__(self) -> Iterator[PrintedLine]:
        return (line for line in self._lines if line.text)

    def under(self, *causes: Cause) -> list[PrintedLine]:
        """Return the lines that were printed for any of some causes, apart from blank ones."""
        return [line for line in self._lines if line.cause in causes and line.text]

    def add(self, text: str, execution: Execution) -> None:
        """Add what a statement writes to a stream. One call of `print` writes several pieces."""
        *finished, rest = text.split("\n")
        for piece in finished[:_MAX_LINES_PER_WRITE]:
            self._extend_line(piece, execution)
            self._unfinished = None
        if rest:
            self._extend_line(rest, execution)

    def clear(self) -> None:
        """Drop all lines."""
        self._lines.clear()
        self._unfinished = None

    def _extend_line(self, piece: str, execution: Execution) -> None:
        line = self._unfinished
        if line is None or line.cause is not execution.cause:
            line = self._unfinished = PrintedLine(execution.cause, execution)
            self._lines.append(line)
        line.raw_text += piece[: MAX_RAW_LENGTH - len(line.raw_text)]


def format_printed(line: str) -> str:
    """Return a printed line as it is safe to show: short, without colors or control characters."""
    text = _COLOR_CODE.sub("", line[:MAX_RAW_LENGTH])
    text = remove_addresses(text).expandtabs(4).rstrip()
    return cut_text(replace_unprintable(text), MAX_PRINTED_WIDTH)


def is_printed_by_program(frame: FrameType | None) -> bool:
    """Return whether a frame that writes to a stream is the program's, or works for it.

    A library such as `logging` writes for whoever has called it.
    """
    while frame is not None and is_library_file(frame.f_code.co_filename):
        frame = frame.f_back
    return frame is not None and not is_framework_file(frame.f_code.co_filename)
