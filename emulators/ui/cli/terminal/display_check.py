"""Finds out whether a window can be opened, and explains why if it cannot."""

from __future__ import annotations

import os
import sys
from collections.abc import Mapping
from importlib.util import find_spec

from emulators.support.base.clock import run_up_to
from emulators.support.bootstrap.required_packages import is_installed, requirement_for

_QT_PROBE = (
    "import sys; del sys.path[0]; from PyQt6.QtWidgets import QApplication; QApplication([])"
)
"""A script that starts Qt. It first drops the current folder, whose files could shadow modules."""
_PROBE_TIMEOUT_SECONDS = 20
_MAX_PROBLEM_LENGTH = 200


def can_open_window(is_wanted: bool, doing: str) -> bool:
    """Return whether a window can be opened. If not, print why the terminal is used instead.

    `is_wanted` means that the user has asked for a window. Qt is then tried even if there seems to
    be no display, but not downloaded. `doing` names the activity in the message, as in "stepping".
    """
    problem = find_display_problem()
    if not problem or (is_wanted and is_installed("PyQt6")):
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
    from emulators.support.bootstrap.qt_plugins import unhide_qt_plugins

    if find_spec("PyQt6") is None:
        return "PyQt6 is not installed"
    unhide_qt_plugins()
    # Without a terminal, Qt would write its reason to the system's log.
    environment = {**os.environ, "QT_FORCE_STDERR_LOGGING": "1"}
    try:
        probe = run_up_to(_PROBE_TIMEOUT_SECONDS, [sys.executable, "-c", _QT_PROBE], environment)
    except OSError:
        probe = None
    if probe is None:
        return "the display does not respond"
    if probe.returncode == 0:
        return ""
    reason = _summarize_qt_errors(probe.stderr)
    if "Qt requires macOS" in reason:
        from emulators.support.bootstrap.virtualenv import format_pip_command

        requirement = requirement_for("PyQt6")
        if "<" in requirement:  # we know which versions work here
            install = format_pip_command(requirement, python=sys.executable)
            return f"{reason} To get a Qt for this system, type: {install}"
    return reason or f"Qt ended with status {probe.returncode}, and gave no reason"


def _summarize_qt_errors(error_output: str) -> str:
    """Pick the reason for a failed start out of what Qt has printed, or else return all of it."""
    if "could not connect to display" in error_output:
        return "cannot connect to the display"
    # Qt names each plugin that it has tried in vain, but a line with a cause is more useful.
    for sign in ("Error", "is needed", "Qt requires", "the Qt platform plugin"):
        for line in error_output.splitlines():
            if sign in line:
                return line.strip()[:_MAX_PROBLEM_LENGTH]
    return " ".join(error_output.split())[-_MAX_PROBLEM_LENGTH:]
