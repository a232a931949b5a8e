"""A child process that listens for the keys of a presenter remote, whichever window has the focus.

It is separate from the window because on macOS, `pynput` is reported to crash a process that runs
Qt. The first report to the parent is `Listening` or `CannotListen`. Each later one is a
`RemoteKey`, or `CannotListen` if no more keys will come. Other keys are ignored, and no key is
stored.
"""

from __future__ import annotations

import sys
import threading
from collections.abc import Callable
from enum import StrEnum, auto
from typing import Any, NamedTuple

from emulators.execution.processes import child_process
from emulators.execution.workers.process import write_pickled
from emulators.support.bootstrap.virtualenv import format_pip_command


class RemoteKey(StrEnum):
    """The report of a key press."""

    STEP = auto()
    BACK = auto()
    SPACE = auto()


class Listening:
    """The report that the keys can be read."""


class CannotListen(NamedTuple):
    """The report that the keys cannot be read, or no longer."""

    reason: str


_REPORTS_BY_KEY = {
    "page_down": RemoteKey.STEP,
    "right": RemoteKey.STEP,
    "space": RemoteKey.SPACE,
    "page_up": RemoteKey.BACK,
    "left": RemoteKey.BACK,
}
_MAX_ERROR_LENGTH = 200
_STARTUP_SECONDS = 0.1
"""pynput says that it is ready even if the system refuses it the keys, and then ends at once."""
_MACOS_PERMISSION_HINT = (
    "in System Settings, Privacy & Security, allow your terminal (or the editor that started this "
    "program) under both Input Monitoring and Accessibility, and then restart it; also turn off "
    "its Secure Keyboard Entry"
)


def main() -> int:
    """Report key presses to the parent process until it closes our standard input."""
    child_process.ignore_interrupts()
    pipe_to_parent = child_process.take_standard_output()
    listen(lambda report: write_pickled(pipe_to_parent, report))
    sys.stdin.read()
    return 0


def listen(report: Callable[[RemoteKey | Listening | CannotListen], object]) -> None:
    """Start a thread that passes the keys of a remote to `report`.

    Before any key, `report` is called with `Listening` or `CannotListen`. It is also called with
    the latter if the thread ends, which may be at any time.
    """
    has_reported_status = False
    has_ended = threading.Event()

    def on_press(key: Any) -> None:
        name = getattr(key, "name", "")  # the keys of letters and digits have no name
        if has_reported_status and name in _REPORTS_BY_KEY:
            report(_REPORTS_BY_KEY[name])

    try:
        from pynput import keyboard

        class Listener(keyboard.Listener):  # type: ignore[misc]
            def run(self) -> None:
                is_macos = hasattr(self, "IS_TRUSTED")
                reason = _MACOS_PERMISSION_HINT if is_macos else "the system passes on no keys"
                try:
                    super().run()
                except Exception as error:
                    reason = f"pynput cannot read the keys ({_describe_error(error)})"
                has_ended.set()
                report(CannotListen(reason))

        listener = Listener(on_press=on_press)
        listener.daemon = True
        listener.start()
        listener.wait()  # forever if the thread fails early, but then its report gets us killed
    except ModuleNotFoundError as error:
        report(CannotListen(f"it needs the package {error.name}: {format_pip_command('pynput')}"))
    except Exception as error:  # each platform's backend raises its own exceptions
        report(CannotListen(_describe_error(error)))
    else:
        if has_ended.wait(_STARTUP_SECONDS):
            return
        has_permission = getattr(listener, "IS_TRUSTED", True)  # only macOS has this attribute
        report(Listening() if has_permission else CannotListen(_MACOS_PERMISSION_HINT))
        has_reported_status = True


def _describe_error(error: Exception) -> str:
    description = " ".join(str(error).split()) or type(error).__name__
    return description[:_MAX_ERROR_LENGTH]
