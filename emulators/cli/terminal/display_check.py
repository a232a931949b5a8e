"""Finds out whether a window can be opened, and explains why if it cannot."""

from __future__ import annotations

import os
import sys
from collections.abc import Mapping
from importlib.util import find_spec

_QT_PROBE = (
    "import sys; del sys.path[0]; from PyQt6.QtWidgets import QApplication; QApplication([])"
)
"""A script that starts Qt. It first drops the current folder, whose files could shadow modules."""
_PROBE_TIMEOUT_SECONDS = 20
_MAX_PROBLEM_LENGTH = 200


def can_open_window(is_wanted: bool, doing: str) -> bool:
    """Return whether a window can be opened. If not, print why the terminal is used instead.

    `is_wanted` means that the user has asked for a window, so Qt is tried even if there seems to be
    no display. `doing` names the activity in the message, as in "stepping".
    """
    problem = "" if is_wanted else find_display_problem()
    if not problem:
        problem = find_qt_problem()
    if problem:
        print(f"No window, {doing} in the terminal: {problem}", file=sys.stderr)
    return not problem


def find_display_problem(
    platform: str = sys.platform, environment: Mapping[str, str] = os.environ
) -> str:
    """Return the reason why the environment offers no display, or "" if it seems to have one."""
    qt_platform = environment.get("QT_QPA_PLATFORM", "")
    plugin_name, _, _ = qt_platform.partition(":")
    if plugin_name in ("offscreen", "minimal"):
        return f"QT_QPA_PLATFORM is {qt_platform}"
    needs_display_server = platform.startswith(("linux", "freebsd"))
    has_display_server = environment.get("DISPLAY") or environment.get("WAYLAND_DISPLAY")
    if needs_display_server and not has_display_server:
        return "there is no display (DISPLAY and WAYLAND_DISPLAY are not set)"
    return ""


def find_qt_problem() -> str:
    """Return the reason why Qt cannot open a window, or an empty string if it can.

    Qt is tried in a subprocess, because it aborts its process if the display does not answer or a
    system library is missing.
    """
    import subprocess

    if find_spec("PyQt6") is None:
        return "PyQt6 is not installed"
    try:
        probe = subprocess.run(
            [sys.executable, "-c", _QT_PROBE],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.PIPE,
            text=True,
            errors="replace",
            timeout=_PROBE_TIMEOUT_SECONDS,
            check=False,
        )
    except (OSError, subprocess.TimeoutExpired):
        return "the display does not respond"
    if probe.returncode == 0:
        return ""
    return _summarize_qt_errors(probe.stderr)


def _summarize_qt_errors(error_output: str) -> str:
    """Pick the reason for a failed start out of what Qt has printed."""
    for line in error_output.splitlines():
        if "could not connect to display" in line:
            return "cannot connect to the display"
        if "Error" in line or "is needed" in line:
            return line.strip()[:_MAX_PROBLEM_LENGTH]
    return "PyQt6 cannot open a window"
