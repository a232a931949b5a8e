"""Capture of what a program prints, in place of a terminal."""

from __future__ import annotations

import io
import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager, redirect_stderr, redirect_stdout
from functools import cache
from typing import Any, TextIO


@cache
def _nowhere() -> TextIO:
    return open(os.open(os.devnull, os.O_WRONLY), "w", encoding="utf-8", closefd=False)


class TextCapture(io.StringIO):
    """Keeps what is printed as text, and takes the calls that a terminal's stream takes."""

    encoding = "utf-8"
    errors = "backslashreplace"

    def fileno(self) -> int:
        """Return the number of a file that keeps nothing, for modules that need one."""
        return _nowhere().fileno()

    def reconfigure(self, **options: Any) -> None:
        """Do nothing: text has no encoding."""

    @property
    def buffer(self) -> Any:
        """Return a stream for bytes, whose text is kept."""
        return _Bytes(self)


class _Bytes(io.BytesIO):
    def __init__(self, text: TextCapture) -> None:
        super().__init__()
        self._text = text

    def write(self, data: Any) -> int:
        self._text.write(bytes(data).decode("utf-8", "backslashreplace"))
        return len(data)


@contextmanager
def capture_output(output: TextCapture | None = None) -> Iterator[TextCapture]:
    """Keep all that is printed until the block ends, and let nobody answer ``input``."""
    output = output or TextCapture()
    before, sys.stdin = sys.stdin, TextCapture()
    try:
        with redirect_stdout(output), redirect_stderr(output):
            yield output
    finally:
        sys.stdin = before


@contextmanager
def suppress_output() -> Iterator[None]:
    """Context manager: print nothing, because a repeated part of a run was printed before."""
    with capture_output():
        yield
