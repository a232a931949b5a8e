"""The keyboard of a terminal, whose keys act at once."""

from __future__ import annotations

import contextlib
import sys
from collections.abc import Iterator
from typing import TextIO

from emulators.base.errors import UsageError
from emulators.bootstrap.status_line import hide_status_line
from emulators.stand_ins import debuggers

_NAMES = {
    "KEY_ENTER": "enter",
    "KEY_TAB": "tab",
    "KEY_ESCAPE": "escape",
    "KEY_BACKSPACE": "backspace",
    "KEY_DELETE": "backspace",
    "KEY_LEFT": "left",
    "KEY_RIGHT": "right",
    "KEY_PGUP": "page up",
    "KEY_PGDOWN": "page down",
}
_CHARACTERS = {
    " ": "space",
    "\n": "enter",
    "\r": "enter",
    "\t": "tab",
    "\x1b": "escape",
    "\x7f": "backspace",
    "\b": "backspace",
    "\x04": "end",
}


def terminal_stream() -> TextIO | None:
    """Return the stream to write to if keys can be read from a terminal, else None."""
    if sys.stdin is None or not sys.stdin.isatty() or sys.stdin is not sys.__stdin__:
        return None
    for stream in (sys.__stdout__, sys.__stderr__):
        if stream is not None and stream.isatty():
            return stream
    return None


class Keys:
    """Context manager: a terminal that returns keys at once, and does not show them."""

    def __init__(self, stream: TextIO) -> None:
        try:
            from blessed import Terminal
        except ImportError:
            raise UsageError(
                "single keys need the package blessed, which is not installed: type commands "
                "instead"
            ) from None
        # None: else it asks the terminal for its abilities, and swallows what is typed meanwhile.
        self._terminal = Terminal(stream=stream, force_styling=None)
        self._stack = contextlib.ExitStack()

    def __enter__(self) -> Keys:  # noqa: PYI034  (Self is younger than Python 3.10)
        self._take_terminal()
        return self

    def __exit__(self, *problem: object) -> None:
        self.release()

    def _take_terminal(self) -> None:
        self._stack.enter_context(self._terminal.cbreak())
        debuggers.around_prompt.append(self._released)
        self._stack.callback(debuggers.around_prompt.remove, self._released)

    @contextlib.contextmanager
    def _released(self) -> Iterator[None]:
        """Context manager: the terminal shows and edits whole lines, as a debugger needs it."""
        self.release()
        try:
            yield
        finally:
            self._take_terminal()

    def release(self) -> None:
        """Restore the usual mode of the terminal."""
        self._stack.close()

    def read(self, timeout: float | None = None) -> str:
        """Wait for a key and return its name, or an empty text after `timeout` seconds.

        Keys without a name are called by their character; raises EOFError when there is no more.
        """
        with hide_status_line():
            stroke = self._terminal.inkey(timeout=timeout)
        text = str(stroke)
        if stroke.is_sequence:
            return _NAMES.get(stroke.name or "", _CHARACTERS.get(text, "other"))
        return _CHARACTERS.get(text, text)
