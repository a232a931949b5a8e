"""Captured output: what a run prints is kept, step by step.

Printing goes through ``sys.stdout``, which all threads share: only what the thread of the run
writes is kept, everything else goes where it always went.
"""

from __future__ import annotations

import contextlib
import io
import sys
from collections.abc import Iterable, Iterator
from threading import get_ident
from types import FrameType
from typing import Any, TextIO

from emulators.EmulatorStub import active_emulator
from emulators.explanation.tracing.printed_lines import is_printed_by_program
from emulators.simulation.stepping_emulator import SteppingEmulator

_MOST = 2_000_000
"""Characters that are kept; a run that prints more loses the oldest."""


class CapturedOutput:
    """Text that the run has printed, kept for each step so that going back removes it.

    `steps` counts for what is printed outside every emulator.
    """

    def __init__(self) -> None:
        self.steps = 0
        self._chunks: list[tuple[int, str]] = []
        self._size = 0
        self._text: str | None = ""
        self._streams: list[_Stream] = []

    @property
    def text(self) -> str:
        """The whole text."""
        if self._text is None:
            self._text = "".join(chunk for _, chunk in self._chunks)
        return self._text

    def write(self, text: str) -> None:
        """Append text that is printed at the present step."""
        if not text:
            return
        emulator = active_emulator()
        steps = emulator.steps if isinstance(emulator, SteppingEmulator) else self.steps
        self._chunks.append((steps, text))
        self._text = None
        self._size += len(text)
        while self._size > _MOST:
            self._size -= len(self._chunks.pop(0)[1])

    def truncate(self, steps: int) -> None:
        """Remove the text that was printed after a number of steps."""
        while self._chunks and self._chunks[-1][0] >= max(steps, 1):
            self._size -= len(self._chunks.pop()[1])
            self._text = None

    def clear(self) -> None:
        """Remove the whole text."""
        self._chunks, self._size, self._text = [], 0, ""

    def on_output(self, text: str, writer: FrameType) -> None:
        """Keep what a stepped program prints to another capture. This is an `OutputListener`."""
        if isinstance(active_emulator(), SteppingEmulator) and is_printed_by_program(writer):
            self.write(text)

    def extend(self, other: CapturedOutput) -> None:
        """Append all the text of another output, with its steps."""
        self._chunks += other._chunks
        self._size += other._size
        self._text = None

    @contextlib.contextmanager
    def capture(self) -> Iterator[None]:
        """Context manager: capture the calling thread's output, and make standard input empty."""
        keyboard, sys.stdin = sys.stdin, io.StringIO()
        before = sys.stdout, sys.stderr
        streams = [self._stream_before(stream) for stream in before]
        sys.stdout, sys.stderr = streams
        try:
            yield
        finally:
            sys.stdin = keyboard
            sys.stdout, sys.stderr = (
                old if now is ours else now
                for old, ours, now in zip(before, streams, (sys.stdout, sys.stderr), strict=True)
            )

    def _stream_before(self, stream: TextIO) -> _Stream:
        """Return the stream that replaces `stream` for the calling thread.

        It lives as long as this output does: another thread may be in the middle of printing to it
        when the block ends, and Python's own `print` does not keep it alive.
        """
        for known in self._streams:
            if known.passes_on_to is stream and known.thread == get_ident():
                return known
        self._streams.append(_Stream(stream, self))
        return self._streams[-1]


class _Stream:
    """Output stream that stores the text of one thread, and passes on that of all others."""

    def __init__(self, stream: TextIO, output: CapturedOutput) -> None:
        self.passes_on_to = stream
        self._output = output
        self.thread = get_ident()

    def write(self, text: str) -> int:
        """Store the text, or pass it on if another thread writes it."""
        if get_ident() != self.thread:
            return self.passes_on_to.write(text)
        self._output.write(text)
        return len(text)

    def writelines(self, lines: Iterable[str]) -> None:
        """Write several texts."""
        self.write("".join(lines))

    def close(self) -> None:
        """Leave the original stream open."""

    def isatty(self) -> bool:
        """Return False, because stored text has no colors."""
        return get_ident() != self.thread and self.passes_on_to.isatty()

    def flush(self) -> None:
        """Flush the original stream, if it is still open."""
        if get_ident() != self.thread and not self.passes_on_to.closed:
            self.passes_on_to.flush()

    def __getattr__(self, name: str) -> Any:
        return getattr(self.passes_on_to, name)
