"""Finds out whether a window can be opened, and says why not."""

from __future__ import annotations

import os
import sys
from collections.abc import Mapping
from importlib.util import find_spec

_QT_PROBE = (
    "import sys; del sys.path[0]; from PyQt6.QtWidgets import QApplication; QApplication([])"
)
_PATIENCE = 20


def can_open_window(is_wanted: bool, doing: str) -> bool:
    """Return whether a window can be opened; else say why one is `doing` it in the terminal.

    One that `is_wanted` is tried even where no display is known.
    """
    reason = ("" if is_wanted else find_display_problem()) or find_qt_problem()
    if reason:
        print(f"No window, {doing} in the terminal: {reason}", file=sys.stderr)
    return not reason


def find_display_problem(
    platform: str = sys.platform, environment: Mapping[str, str] = os.environ
) -> str:
    """Return in words why this machine has no display, or an empty text."""
    if environment.get("QT_QPA_PLATFORM", "").partition(":")[0] in ("offscreen", "minimal"):
        return f"QT_QPA_PLATFORM is {environment['QT_QPA_PLATFORM']}"
    on_x = platform.startswith(("linux", "freebsd"))
    if on_x and not environment.get("DISPLAY") and not environment.get("WAYLAND_DISPLAY"):
        return "there is no display (DISPLAY and WAYLAND_DISPLAY are not set)"
    return ""


def find_qt_problem() -> str:
    """Return in words why Qt cannot open a window, or an empty text.

    It is tried in a process of its own: where a display does not answer or a library of the system
    is missing, Qt ends the process that asked.
    """
    import subprocess

    if find_spec("PyQt6") is None:
        return "PyQt6 is not installed"
    try:
        tried = subprocess.run(
            [sys.executable, "-c", _QT_PROBE],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.PIPE,
            text=True,
            errors="replace",
            timeout=_PATIENCE,
            check=False,
        )
    except (OSError, subprocess.TimeoutExpired):
        return "the display does not respond"
    if tried.returncode == 0:
        return ""
    return _reason(tried.stderr)


def _reason(output: str) -> str:
    lines = [line.strip() for line in output.splitlines() if line.strip()]
    for line in lines:
        if "could not connect to display" in line:
            return "cannot connect to the display"
        if "Error" in line or "is needed" in line:
            return line[:200]
    return "PyQt6 cannot open a window"
