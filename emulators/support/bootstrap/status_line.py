"""The status line: the last line of a terminal, which says what a silent command is doing.

A background thread draws the line when nothing has been printed for a second. The output streams
are patched to erase it before they print anything. The thread only reads the state of the command,
so it cannot change a run. This module uses only the standard library, because it also shows that
packages are being installed.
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
from typing import Any, Self, TextIO

SILENCE_SECONDS = 1.0
"""Seconds without output after which the line appears."""
_REDRAW_SECONDS = 0.2
_ERASE_LINE = "\r\x1b[K"
_DEFAULT_TERMINAL_WIDTH = 80
_RIGHT_MARGIN = 3
"""The columns that stay empty, so that the ``^C`` of an interrupt fits into the line."""


class _StatusLine:
    """A context manager that keeps a status line on a terminal."""

    def __init__(self, terminal: TextIO) -> None:
        self.text_sources: list[Callable[[], str]] = []
        """A stack of functions that return a status text. Only the last function is used."""
        self.is_at_line_start = True
        """Whether the cursor is in a line without other text, where the status may be drawn."""
        self._terminal = terminal
        self._drawn_text = ""
        self._last_output_time = time.monotonic()
        self._lock = threading.RLock()
        self._closed = threading.Event()
        self._cleanup = contextlib.ExitStack()

    def __enter__(self) -> Self:
        """Patch the output streams and `input`, and start the thread that draws the line."""
        self.watch(sys.__stdout__)
        self.watch(self._terminal)

        # `input` writes its prompt without going through `sys.stdout`.
        original_input = builtins.input
        self._cleanup.callback(setattr, builtins, "input", original_input)
        with_hidden_status_line = hide_status_line()  # a context manager is also a decorator
        builtins.input = with_hidden_status_line(original_input)

        thread = threading.Thread(target=self._redraw_loop, name="status line", daemon=True)
        thread.start()
        self._cleanup.callback(thread.join)
        return self

    def __exit__(self, *exc_info: object) -> None:
        self._closed.set()
        self.erase()
        self._cleanup.close()

    def watch(self, stream: Any) -> None:
        """Patch a terminal or pipe so that the status line is erased before it prints anything.

        The stream is patched in place, so this also covers references that others have kept.
        """
        if stream is None or stream.closed:
            return
        is_terminal = stream.isatty()
        original_write = stream.write
        original_flush = stream.flush

        def erase_and_write(text: str) -> Any:
            with self._lock:
                self.erase()
                count = original_write(text)
                if text and is_terminal:
                    self.is_at_line_start = text[-1] == "\n"
                return count

        def erase_and_flush() -> None:
            with self._lock:
                self.erase()
                original_flush()

        if is_terminal:
            self._patch_method(stream, "write", erase_and_write)
        elif stat.S_ISFIFO(os.fstat(stream.fileno()).st_mode):
            # The program at the other end of the pipe may print to the same terminal.
            self._patch_method(stream, "write", erase_and_write)
            self._patch_method(stream, "flush", erase_and_flush)

    def _patch_method(self, stream: Any, name: str, replacement: Callable[..., Any]) -> None:
        """Shadow a method of a stream with an instance attribute, until this context ends."""
        setattr(stream, name, replacement)
        self._cleanup.callback(vars(stream).pop, name, None)

    def erase(self) -> None:
        """Erase the line. It comes back after the next period of silence."""
        with self._lock:
            self._last_output_time = time.monotonic()
            self._draw("")

    def _redraw_loop(self) -> None:
        """Keep the line up to date while the command prints nothing, until the context ends."""
        while not self._closed.wait(_REDRAW_SECONDS):
            with self._lock, contextlib.suppress(OSError, ValueError):  # the terminal may be gone
                is_silent = time.monotonic() - self._last_output_time >= SILENCE_SECONDS
                if is_silent and self.is_at_line_start and self._is_in_foreground():
                    self._draw_current_status()

    def _draw_current_status(self) -> None:
        """Draw the status of the innermost context, or an empty line if no context is left."""
        width = os.get_terminal_size(self._terminal.fileno()).columns or _DEFAULT_TERMINAL_WIDTH
        try:
            get_text = self.text_sources[-1]
        except IndexError:  # testing first would race with the thread that pops the stack
            self._draw("")
        else:
            self._draw(_shorten_to_fit(get_text(), width))

    def _is_in_foreground(self) -> bool:
        """Return whether this command has the terminal, rather than being a background job."""
        if sys.platform != "win32":
            with contextlib.suppress(OSError):  # no shell controls this terminal
                return os.tcgetpgrp(self._terminal.fileno()) == os.getpgrp()
        return True

    def _draw(self, text: str) -> None:
        """Replace the content of the status line with `text`.

        This writes to the file descriptor, because the stream's patched `write` erases the line.
        """
        if text == self._drawn_text:
            return
        self._drawn_text = text
        with contextlib.suppress(OSError, ValueError):  # the terminal may be gone
            if self._is_in_foreground():
                output = f"{_ERASE_LINE}{text}".encode("ascii", "replace")
                os.write(self._terminal.fileno(), output)


def _shorten_to_fit(text: str, terminal_width: int) -> str:
    """Shorten a status to fit the terminal, keeping the time in parentheses at its end."""
    max_length = max(0, terminal_width - _RIGHT_MARGIN)
    if len(text) > max_length and " (" in text:
        ending = "..." + text[text.rindex(" (") :]
        beginning = text[: max(0, max_length - len(ending))]
        text = beginning + ending
    return text[:max_length]


_line: _StatusLine | None = None
"""The status line of this process, while there is one."""


def _can_show_status_line() -> bool:
    """Return whether standard error is a terminal that can erase a line, and threads exist."""
    if sys.platform == "emscripten" or os.environ.get("TERM") == "dumb":
        return False
    stream = sys.__stderr__
    return stream is not None and stream is sys.stderr and stream.isatty()


@contextlib.contextmanager
def show_status_line(text: Callable[[], str]) -> Iterator[None]:
    """Within this context, show the result of `text()` in the status line, if there is a terminal.

    `text` is called from another thread. If contexts are nested, the innermost one is shown.
    """
    global _line
    if _line is not None:  # an outer context has already created the line
        sources = _line.text_sources
        depth = len(sources)
        sources.append(text)
        try:
            yield
        finally:
            del sources[depth:]
    elif _can_show_status_line():
        try:
            # Once the line exists, the recursive call takes the first branch.
            with _StatusLine(sys.stderr) as new_line:
                _line = new_line
                with show_status_line(text):
                    yield
        finally:
            _line = None
    else:
        yield


@contextlib.contextmanager
def hide_status_line() -> Iterator[None]:
    """Within this context, show no status line, such as while the command waits for the user."""
    line = _line
    if line is None:
        yield
        return
    with show_status_line(lambda: ""):  # an empty status covers that of the outer context
        line.erase()
        try:
            yield
        finally:
            line.erase()
            line.is_at_line_start = True  # the user's answer has ended the line of the prompt


def watch_stream(stream: TextIO) -> None:
    """Have the status line erased before any output to a stream that replaces standard output."""
    if _line is not None:
        _line.watch(stream)
