"""A child process that listens for the keys of a presenter remote, whichever window has the focus.

It is separate from the window because on macOS, `pynput` is reported to crash a process that runs
Qt. The first report to the parent is None if the keys can be read, and otherwise the reason why
not. Each later report is `STEP`, `BACK` or `SPACE`. Other keys are ignored, and no key is stored.
"""

from __future__ import annotations

import sys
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
_MACOS_PERMISSION_HINT = (
    "allow this terminal to monitor the keyboard in System Settings, Privacy & Security, "
    "Accessibility"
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

    Before any key, `report` is called with None for success, or with what went wrong.
    """
    has_reported_status = False

    def on_press(key: Any) -> None:
        name = getattr(key, "name", "")  # the keys of letters and digits have no name
        if has_reported_status and name in _REPORTS_BY_KEY:
            report(_REPORTS_BY_KEY[name])

    try:
        from pynput import keyboard

        listener = keyboard.Listener(on_press=on_press)
        listener.daemon = True
        listener.start()
        listener.wait()
    except ModuleNotFoundError as error:
        report(f"it needs the package {error.name}: {format_pip_command('pynput')}")
    except Exception as error:  # each platform's backend raises its own exceptions
        description = " ".join(str(error).split()) or type(error).__name__
        report(description[:_MAX_ERROR_LENGTH])
    else:
        has_permission = getattr(listener, "IS_TRUSTED", True)  # only macOS has this attribute
        report(None if has_permission else _MACOS_PERMISSION_HINT)
        has_reported_status = True
