"""Reads single keys from the terminal, without waiting for the user to press Enter."""

from __future__ import annotations

import contextlib
import sys
from collections.abc import Iterator
from typing import Self, TextIO

from emulators.engine.stand_ins import debuggers
from emulators.execution.runs.signal_handlers import handle_signals
from emulators.support.base.errors import UsageError
from emulators.support.bootstrap.status_line import hide_status_line

_KEY_BY_BLESSED_NAME = {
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
_KEY_BY_CHARACTER = {
    " ": "space",
    "\n": "enter",
    "\r": "enter",
    "\t": "tab",
    "\x1b": "escape",
    "\x7f": "backspace",
    "\b": "backspace",
    "\x04": "end",  # Ctrl-D, the end of the input
}


def find_terminal_stream() -> TextIO | None:
    """Return an output stream of the terminal, or None if keys cannot be read from a terminal."""
    if sys.stdin is None or not sys.stdin.isatty() or sys.stdin is not sys.__stdin__:
        return None
    for stream in (sys.__stdout__, sys.__stderr__):
        if stream is not None and stream.isatty():
            return stream
    return None


def _restore_single_keys(number: int, frame: object) -> None:
    """Handle the signal of `fg`, because the shell leaves the terminal in line mode."""
    if sys.platform != "win32":
        import termios
        import tty

        # In the background, this stops the process again, and fails when it continues.
        with contextlib.suppress(termios.error):
            tty.setcbreak(sys.stdin, termios.TCSANOW)


class TerminalKeyboard:
    """A context manager in which the terminal passes on each key at once, and does not echo it."""

    def __init__(self, stream: TextIO) -> None:
        """Raises `UsageError` if the package that reads keys is not installed."""
        try:
            from blessed import Terminal
        except ImportError:
            raise UsageError(
                "single keys need the package blessed, which is not installed: type commands "
                "instead"
            ) from None
        # With styling, blessed would query the terminal, and swallow what is typed meanwhile.
        self._terminal = Terminal(stream=stream, force_styling=None)
        self._exit_stack = contextlib.ExitStack()

    def __enter__(self) -> Self:
        self._acquire()
        return self

    def __exit__(self, *exception_info: object) -> None:
        self.release()

    def _acquire(self) -> None:
        """Switch the terminal to single keys, except while a debugger shows its prompt."""
        self._exit_stack.enter_context(self._terminal.cbreak())
        self._exit_stack.enter_context(handle_signals({"SIGCONT": _restore_single_keys}))
        debuggers.around_prompt.append(self._in_line_mode)
        self._exit_stack.callback(debuggers.around_prompt.remove, self._in_line_mode)

    @contextlib.contextmanager
    def _in_line_mode(self) -> Iterator[None]:
        """Context manager: let the terminal echo and edit whole lines, as a debugger needs it."""
        self.release()
        try:
            yield
        finally:
            self._acquire()

    def release(self) -> None:
        """Restore the usual mode of the terminal."""
        self._exit_stack.close()

    def read(self, timeout: float | None = None) -> str:
        """Wait for a key and return its name, or an empty string after `timeout` seconds.

        An ordinary key is named by its character, and an unknown special key is called "other".
        Raises `EOFError` at the end of the input.
        """
        with hide_status_line():
            keystroke = self._terminal.inkey(timeout=timeout)
        characters = str(keystroke)
        if not keystroke.is_sequence:
            return _KEY_BY_CHARACTER.get(characters, characters)
        if keystroke.name in _KEY_BY_BLESSED_NAME:
            return _KEY_BY_BLESSED_NAME[keystroke.name]
        return _KEY_BY_CHARACTER.get(characters, "other")
