"""Captures what a run prints, step by step, for the window's output panel.

All threads share ``sys.stdout``. Only the text that the run's thread writes is captured, and that
of other threads is passed on to the original stream.
"""

from __future__ import annotations

import contextlib
import io
import sys
from collections import deque
from collections.abc import Iterable, Iterator
from threading import get_ident
from types import FrameType
from typing import Any, NamedTuple, TextIO

from emulators.EmulatorStub import active_emulator
from emulators.engine.simulation.stepping_emulator import SteppingEmulator
from emulators.views.explanation.tracing.printed_lines import is_printed_by_program

_MAX_CHARACTERS = 2_000_000
"""If a run prints more than this, its oldest output is dropped."""


class _Chunk(NamedTuple):
    """A piece of output, with the number of steps that the run had taken when it was printed."""

    steps: int
    text: str


class CapturedOutput:
    """The text that a run has printed. It is stored by step, so that going back can remove it."""

    def __init__(self) -> None:
        self.default_steps = 0
        """The step at which text is filed if it is printed while no emulator is running."""
        self._chunks: deque[_Chunk] = deque()
        self._character_count = 0
        self._cached_text: str | None = ""
        self._streams: list[_CapturingStream] = []

    @property
    def text(self) -> str:
        """All the output as one string."""
        if self._cached_text is None:
            self._cached_text = "".join(chunk.text for chunk in self._chunks)
        return self._cached_text

    def write(self, text: str) -> None:
        """Append text that is printed at the current step."""
        if not text:
            return
        emulator = active_emulator()
        steps = emulator.steps if isinstance(emulator, SteppingEmulator) else self.default_steps
        self._chunks.append(_Chunk(steps, text))
        self._cached_text = None
        self._character_count += len(text)
        while self._character_count > _MAX_CHARACTERS:
            oldest_chunk = self._chunks.popleft()
            self._character_count -= len(oldest_chunk.text)

    def truncate(self, steps: int) -> None:
        """Remove the text that was printed once the run had taken this many steps.

        What was printed before the first step always stays.
        """
        first_removed_step = max(steps, 1)
        while self._chunks and self._chunks[-1].steps >= first_removed_step:
            newest_chunk = self._chunks.pop()
            self._character_count -= len(newest_chunk.text)
            self._cached_text = None

    def clear(self) -> None:
        """Remove all the text."""
        self._chunks = deque()
        self._character_count = 0
        self._cached_text = ""

    def on_output(self, text: str, writer: FrameType) -> None:
        """Store text that a stepped program has printed while other code captures its output.

        This is an `OutputListener`. `writer` is the frame that printed the text.
        """
        if isinstance(active_emulator(), SteppingEmulator) and is_printed_by_program(writer):
            self.write(text)

    def extend(self, other: CapturedOutput) -> None:
        """Append all the text of another output, with its steps."""
        self._chunks += other._chunks
        self._character_count += other._character_count
        self._cached_text = None

    @contextlib.contextmanager
    def capture(self) -> Iterator[None]:
        """Context manager: capture the calling thread's output, and make standard input empty."""
        original_stdin = sys.stdin
        stdout = self._wrap_stream(sys.stdout)
        stderr = self._wrap_stream(sys.stderr)
        sys.stdin = io.StringIO()
        sys.stdout = stdout
        sys.stderr = stderr
        try:
            yield
        finally:
            sys.stdin = original_stdin
            # If another thread has replaced a stream in the meantime, its replacement stays.
            if sys.stdout is stdout:
                sys.stdout = stdout.original
            if sys.stderr is stderr:
                sys.stderr = stderr.original

    def _wrap_stream(self, stream: TextIO) -> _CapturingStream:
        """Return a wrapper that captures what the calling thread writes to `stream`.

        Wrappers are stored and reused. Another thread may still be printing to a wrapper when the
        capture ends, and Python's own `print` does not keep the wrapper alive.
        """
        for wrapper in self._streams:
            if wrapper.original is stream and wrapper.is_capturing_this_thread():
                return wrapper
        new_wrapper = _CapturingStream(stream, self)
        self._streams.append(new_wrapper)
        return new_wrapper


class _CapturingStream:
    """A text stream that captures the thread that has created it, and passes on all others."""

    def __init__(self, original: TextIO, output: CapturedOutput) -> None:
        self.original = original
        self._output = output
        self._thread_id = get_ident()

    def is_capturing_this_thread(self) -> bool:
        """Return whether the calling thread is the one whose text is captured."""
        return get_ident() == self._thread_id

    def write(self, text: str) -> int:
        """Capture the text, or pass it on if another thread writes it."""
        if not self.is_capturing_this_thread():
            return self.original.write(text)
        self._output.write(text)
        return len(text)

    def writelines(self, lines: Iterable[str]) -> None:
        """Write several texts."""
        self.write("".join(lines))

    def close(self) -> None:
        """Do nothing, so that a program cannot close the original stream."""

    def isatty(self) -> bool:
        """Return False to the captured thread, so that it prints no color codes."""
        if self.is_capturing_this_thread():
            return False
        return self.original.isatty()

    def flush(self) -> None:
        """Flush the original stream for another thread, if that stream is still open."""
        if not self.is_capturing_this_thread() and not self.original.closed:
            self.original.flush()

    def __getattr__(self, name: str) -> Any:
        return getattr(self.original, name)
