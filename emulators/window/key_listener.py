"""The process that hears the keys of a presenter remote, wherever the focus is.

It is not that of the window: on macOS, `pynput` is reported to crash a process in which Qt runs.
Its first report is why it cannot listen, or None; the others are `STEP`, `BACK` or `SPACE`. What it
hears is kept nowhere, and other keys are not reported.
"""

from __future__ import annotations

import sys
from collections.abc import Callable
from typing import Any

from emulators.bootstrap.virtualenv import format_pip_command
from emulators.processes import child_process
from emulators.workers.process import write_pickled

STEP, BACK, SPACE = "step", "back", "space"
_MEANINGS = {"page_down": STEP, "right": STEP, "space": SPACE, "page_up": BACK, "left": BACK}


def main() -> int:
    """Report the keys until standard input is closed."""
    child_process.ignore_interrupts()
    reports = child_process.take_standard_output()
    listen(lambda report: write_pickled(reports, report))
    sys.stdin.read()
    return 0


def listen(report: Callable[[str | None], object]) -> None:
    """Start to hear the keys in a thread, and report whether that works."""
    is_reported = False

    def pressed(key: Any) -> None:
        if is_reported and (meaning := _MEANINGS.get(getattr(key, "name", ""))):
            report(meaning)

    try:
        from pynput import keyboard

        listener = keyboard.Listener(on_press=pressed)
        listener.daemon = True
        listener.start()
        listener.wait()
    except ModuleNotFoundError as error:
        report(f"it needs the package {error.name}: {format_pip_command('pynput')}")
    except Exception as error:  # of whatever system lies below
        report((" ".join(str(error).split()) or type(error).__name__)[:200])
    else:
        report(None if getattr(listener, "IS_TRUSTED", True) else _NOT_TRUSTED)
        is_reported = True


_NOT_TRUSTED = (
    "allow this terminal to monitor the keyboard in System Settings, Privacy & Security, "
    "Accessibility"
)
