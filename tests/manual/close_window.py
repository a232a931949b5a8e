"""Runs a script that opens a window, and closes that window once it has been shown."""

import os
import runpy
import sys
from importlib import import_module

from PyQt6.QtCore import QTimer
from PyQt6.QtWidgets import QApplication

run_events = QApplication.exec
shown = []


def close_when_loaded():
    windows = [widget for widget in QApplication.topLevelWidgets() if widget.isVisible()]
    if any(hasattr(window, "session") and not window.session.snapshot for window in windows):
        QTimer.singleShot(20, close_when_loaded)
    else:
        shown.extend(windows)
        QApplication.closeAllWindows()


def run_briefly(*_):
    QTimer.singleShot(0, close_when_loaded)
    return run_events()


QApplication.exec = run_briefly
del sys.argv[0]
sys.path[0] = os.path.dirname(os.path.abspath(sys.argv[0]))
# The offscreen platform will do as a display.
import_module("emulators.ui.cli.terminal.display_check").find_display_problem = lambda: ""
try:
    runpy.run_path(sys.argv[0], run_name="__main__")
finally:
    assert shown, "no window was opened"
