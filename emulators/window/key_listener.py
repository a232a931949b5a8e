"""A child process that listens for the keys of a presenter remote, whichever window has the focus.

It is separate from the window because on macOS, `pynput` is reported to crash a process that runs
Qt. The first report to the parent is None if the keys can be read, and otherwise the reason why
not. Each later report is `STEP`, `BACK` or `SPACE`, or the reason why no more keys will come. Other
keys are ignored, and no key is stored.
"""

from __future__ import annotations

import sys
import threading
from collections.abc import Callable
from typing import Any

from emulators.bootstrap.virtualenv import format_pip_command
from emulators.processes import child_process
from emulators.workers.process import write_pickled

STEP = "step"
BACK = "back"
SPACE = "space"
_REPORTS_BY_KEY = {"page_down": STEP, "right": STEP, "space": SPACE, "page_up": BACK, "left": BACK}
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


def listen(report: Callable[[str | None], object]) -> None:
    """Start a thread that passes the keys of a remote to `report`.

    Before any key, `report` is called with None for success, or with what went wrong. It is also
    called with the reason if the thread ends, which may be at any time.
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
                report(reason)

        listener = Listener(on_press=on_press)
        listener.daemon = True
        listener.start()
        listener.wait()  # forever if the thread fails early, but then its report gets us killed
    except ModuleNotFoundError as error:
        report(f"it needs the package {error.name}: {format_pip_command('pynput')}")
    except Exception as error:  # each platform's backend raises its own exceptions
        report(_describe_error(error))
    else:
        if has_ended.wait(_STARTUP_SECONDS):
            return
        has_permission = getattr(listener, "IS_TRUSTED", True)  # only macOS has this attribute
        report(None if has_permission else _MACOS_PERMISSION_HINT)
        has_reported_status = True


def _describe_error(error: Exception) -> str:
    description = " ".join(str(error).split()) or type(error).__name__
    return description[:_MAX_ERROR_LENGTH]
