"""Status line: the last line of a terminal, which says what a silent command is doing.

A thread draws it when nothing has been printed for a second, and whatever is printed removes it
first. It only reads what the command does, so it changes no run. Only the standard library is used
here, as it also shows that packages are being installed.
"""

from __future__ import annotations

import builtins
import contextlib
import os
import stat
import sys
import threading
import time
from collections.abc import Callable, Iterator
from typing import Any, TextIO

SILENCE_SECONDS = 1.0
"""Seconds without output after which the line appears."""
_LOOK = 0.2
"""Seconds between two drawings."""
_ERASE = "\r\x1b[K"


class _Line:
    """Context manager: the status line of a terminal, which shows the last of its `texts`."""

    def __init__(self, terminal: TextIO) -> None:
        self.texts: list[Callable[[], str]] = []
        self.is_free = True
        """Whether the cursor is in a line without other text."""
        self._terminal = terminal
        self._drawn = ""
        self._last_output = time.monotonic()
        self._lock = threading.RLock()
        self._over = threading.Event()
        self._undo = contextlib.ExitStack()

    def __enter__(self) -> _Line:  # noqa: PYI034  (Self is younger than Python 3.10)
        self.watch(sys.__stdout__)
        self.watch(self._terminal)
        self._undo.callback(setattr, builtins, "input", builtins.input)
        builtins.input = hide_status_line()(
            builtins.input
        )  # it writes its prompt past `sys.stdout`
        thread = threading.Thread(target=self._keep_drawn, name="status line", daemon=True)
        thread.start()
        self._undo.callback(thread.join)
        return self

    def __exit__(self, *problem: object) -> None:
        self._over.set()
        self.make_room()
        self._undo.close()

    def watch(self, stream: Any) -> None:
        """Make room for what a stream prints, unless that goes into a file.

        The stream stays the same object, so it does not matter who has kept it.
        """
        if stream is None or stream.closed:
            return
        is_terminal, write, flush = stream.isatty(), stream.write, stream.flush

        def write_instead(text: str) -> Any:
            with self._lock:
                self.make_room()
                count = write(text)
                if text and is_terminal:
                    self.is_free = text[-1] == "\n"
                return count

        def flush_instead() -> None:
            with self._lock:
                self.make_room()
                flush()

        if is_terminal:
            self._replace(stream, "write", write_instead)
        elif stat.S_ISFIFO(os.fstat(stream.fileno()).st_mode):  # its reader may print it here
            self._replace(stream, "write", write_instead)
            self._replace(stream, "flush", flush_instead)

    def _replace(self, stream: Any, name: str, method: Callable[..., Any]) -> None:
        setattr(stream, name, method)
        self._undo.callback(vars(stream).pop, name, None)

    def make_room(self) -> None:
        """Remove the line, until there has been silence again."""
        with self._lock:
            self._last_output = time.monotonic()
            self._draw("")

    def _keep_drawn(self) -> None:
        while not self._over.wait(_LOOK):
            with self._lock, contextlib.suppress(OSError, ValueError):  # the terminal is gone
                is_silent = time.monotonic() - self._last_output >= SILENCE_SECONDS
                if is_silent and self.is_free and self._is_in_foreground():
                    width = os.get_terminal_size(self._terminal.fileno()).columns or 80
                    self._draw(_fitted("".join(text() for text in self.texts[-1:]), width))

    def _is_in_foreground(self) -> bool:
        """Return whether the terminal is this command's, and not at the prompt of its shell."""
        if sys.platform != "win32":
            with contextlib.suppress(OSError):  # no shell controls this terminal
                return os.tcgetpgrp(self._terminal.fileno()) == os.getpgrp()
        return True

    def _draw(self, text: str) -> None:
        if text != self._drawn:
            self._drawn = text
            with contextlib.suppress(OSError, ValueError):
                if self._is_in_foreground():
                    os.write(self._terminal.fileno(), f"{_ERASE}{text}".encode("ascii", "replace"))


def _fitted(text: str, width: int) -> str:
    """Return a text that leaves room for ``^C``, and keeps the clock in parentheses at its end."""
    room = max(0, width - 3)
    if len(text) > room and " (" in text:
        clock = text[text.rindex(" (") :]
        text = f"{text[: max(0, room - len(clock) - 3)]}...{clock}"
    return text[:room]


_line: _Line | None = None


def _has_terminal() -> bool:
    """Return whether errors go to a terminal that can erase a line, and a thread can draw one."""
    stream = sys.__stderr__
    is_able = sys.platform != "emscripten" and os.environ.get("TERM") != "dumb"
    return is_able and stream is not None and stream is sys.stderr and stream.isatty()


@contextlib.contextmanager
def show_status_line(text: Callable[[], str]) -> Iterator[None]:
    """Context manager: let the line show what `text` returns, which another thread calls."""
    global _line
    if _line is not None:
        texts = _line.texts
        depth = len(texts)
        texts.append(text)
        try:
            yield
        finally:
            del texts[depth:]
    elif _has_terminal():
        try:
            with _Line(sys.stderr) as _line, show_status_line(text):
                yield
        finally:
            _line = None
    else:
        yield


@contextlib.contextmanager
def hide_status_line() -> Iterator[None]:
    """Context manager: show no line, because it is the command that waits for a person."""
    if (line := _line) is None:
        yield
        return
    with show_status_line(str):
        line.make_room()
        try:
            yield
        finally:
            line.make_room()
            line.is_free = True  # the answer has ended the line of the prompt


def watch_stream(stream: TextIO) -> None:
    """Let the line make room for a stream that takes the place of standard output."""
    if _line is not None:
        _line.watch(stream)
