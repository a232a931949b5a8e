"""Captures what a program prints, with streams that can stand in for a terminal."""

from __future__ import annotations

import io
import os
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager, redirect_stderr, redirect_stdout
from functools import cache
from types import FrameType
from typing import Any, TextIO

OutputListener = Callable[[str, FrameType], None]
"""Is called with a text that is being written, and with the frame that writes it."""
_listener: OutputListener | None = None


@cache
def null_device() -> TextIO:
    """Return a stream to the null device, which stays open until the process ends."""
    descriptor = os.open(os.devnull, os.O_WRONLY)
    return open(descriptor, "w", encoding="utf-8", closefd=False)


class TextCapture(io.StringIO):
    """A `StringIO` that also has the attributes that programs expect of ``sys.stdout``."""

    encoding = "utf-8"
    errors = "backslashreplace"

    def fileno(self) -> int:
        """Return a file descriptor of the null device, for modules that need a real one."""
        return null_device().fileno()

    def reconfigure(self, **options: Any) -> None:
        """Do nothing, because the captured text is never encoded."""

    @property
    def buffer(self) -> Any:
        """A binary stream whose output is decoded and added to the captured text."""
        return _BinaryBuffer(self)


class _BinaryBuffer(io.BytesIO):
    """The ``buffer`` of a `TextCapture`: it decodes bytes and writes them to the capture."""

    def __init__(self, text: TextCapture) -> None:
        super().__init__()
        self._text = text

    def write(self, data: Any) -> int:
        self._text.write(bytes(data).decode("utf-8", "backslashreplace"))
        return len(data)


class _ListenedOutput(TextCapture):
    """A stream that passes each text on to a capture and to a listener."""

    def __init__(self, capture: TextCapture, listener: OutputListener) -> None:
        super().__init__()
        self._capture = capture
        self._listener = listener

    def write(self, text: str) -> int:
        length = self._capture.write(text)
        self._listener(text, sys._getframe(1))
        return length


@contextmanager
def listening_to_output(listener: OutputListener) -> Iterator[None]:
    """Call `listener` with all text that is written to the captures started within the block."""
    global _listener
    previous_listener, _listener = _listener, listener
    try:
        yield
    finally:
        _listener = previous_listener


@contextmanager
def capture_output(output: TextCapture | None = None) -> Iterator[TextCapture]:
    """Capture stdout and stderr within the block, and give ``input`` an empty stdin.

    Yields the stream that collects the text, which is `output` or else a new `TextCapture`.
    """
    if output is None:
        output = TextCapture()
    stream = output if _listener is None else _ListenedOutput(output, _listener)
    previous_stdin = sys.stdin
    sys.stdin = TextCapture()
    try:
        with redirect_stdout(stream), redirect_stderr(stream):
            yield output
    finally:
        sys.stdin = previous_stdin


@contextmanager
def suppress_output() -> Iterator[None]:
    """Discard all output within the block, as when repeating a run that has already printed."""
    with capture_output():
        yield
