"""Collects what a traced program prints, and remembers which statement printed each line."""

from __future__ import annotations

import re
from collections import deque
from collections.abc import Collection, Iterator
from dataclasses import dataclass
from types import FrameType

from emulators.engine.events.scalar_text import cut_text
from emulators.support.base.phrases import remove_addresses, replace_unprintable
from emulators.support.base.source_locations import is_framework_file, is_library_file
from emulators.views.explanation.tracing.executions import Cause, Execution

MAX_PRINTED_WIDTH = 160
MAX_RAW_LENGTH = 1_000
"""How many characters of a line are stored. Color codes and addresses are removed only later."""
_MAX_LINES_PER_WRITE = 50
_MAX_LINES = 50_000
"""Beyond this many lines, the earliest ones are dropped."""
_COLOR_CODE = re.compile(r"\x1b\[[0-9;]*m")


@dataclass(slots=True)
class PrintedLine:
    """A line of the program's output."""

    cause: Cause
    """What the device was handling when it printed the line."""
    execution: Execution
    """The execution that printed the start of the line."""
    raw_text: str = ""

    @property
    def text(self) -> str:
        """The line as a report shows it."""
        return format_printed(self.raw_text)


class PrintedLines:
    """The lines that a program has printed, in order. Iterating over it skips blank lines."""

    def __init__(self) -> None:
        self._lines: deque[PrintedLine] = deque(maxlen=_MAX_LINES)
        self._open_line: PrintedLine | None = None  # the last line, until it gets its newline

    def __iter__(self) -> Iterator[PrintedLine]:
        return (line for line in self._lines if line.text)

    def find_lines(self, causes: Collection[Cause]) -> list[PrintedLine]:
        """Return the non-blank lines that were printed while any of these causes was handled."""
        return [line for line in self._lines if line.cause in causes and line.text]

    def add(self, text: str, execution: Execution) -> None:
        """Add text that an execution writes to a stream. It need not consist of whole lines."""
        *line_endings, remainder = text.split("\n")
        for line_ending in line_endings[:_MAX_LINES_PER_WRITE]:
            self._extend_line(line_ending, execution)
            self._open_line = None
        if remainder:
            self._extend_line(remainder, execution)

    def clear(self) -> None:
        """Drop all lines."""
        self._lines.clear()
        self._open_line = None

    def _extend_line(self, text: str, execution: Execution) -> None:
        """Append text to the open line. Output for another cause always starts a new line."""
        line = self._open_line
        if line is None or line.cause is not execution.cause:
            line = PrintedLine(execution.cause, execution)
            self._lines.append(line)
            self._open_line = line
        remaining_length = MAX_RAW_LENGTH - len(line.raw_text)
        line.raw_text += text[:remaining_length]


def format_printed(line: str) -> str:
    """Make a printed line safe to show: short, without colors, addresses or control characters."""
    text = _COLOR_CODE.sub("", line[:MAX_RAW_LENGTH])
    text = remove_addresses(text).expandtabs(4).rstrip()
    return cut_text(replace_unprintable(text), MAX_PRINTED_WIDTH)


def is_printed_by_program(frame: FrameType | None) -> bool:
    """Return whether the output that a frame writes comes from the program, not the framework.

    A library such as `logging` writes on behalf of its caller.
    """
    while frame is not None and is_library_file(frame.f_code.co_filename):
        frame = frame.f_back
    return frame is not None and not is_framework_file(frame.f_code.co_filename)
