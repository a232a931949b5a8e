"""Runs windows without a screen, for the benchmarks that time them.

`jump` runs this module in an earlier release too, so it may use only names that exist there.
"""

from __future__ import annotations

import contextlib
import os
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

from PyQt6.QtCore import QEventLoop, QMessageLogContext, QtMsgType, qInstallMessageHandler
from PyQt6.QtWidgets import QApplication

from emulators.execution.runs.run import RunConfig
from emulators.ui.window.app import destroy_windows
from emulators.ui.window.main_window import MainWindow
from emulators.ui.window.model.session import Session


@contextlib.contextmanager
def offscreen_application() -> Iterator[None]:
    """Let the block create invisible windows with default settings, and destroy them afterward."""
    os.environ["QT_QPA_PLATFORM"] = "offscreen"
    qInstallMessageHandler(_print_qt_message)
    # Without a reference, the application would be destroyed at once.
    _application = QApplication.instance() or QApplication([])
    with tempfile.TemporaryDirectory() as folder:
        os.environ["EMULATORS_SETTINGS"] = str(Path(folder, "settings.ini"))
        try:
            yield
        finally:
            destroy_windows()


def _print_qt_message(kind: QtMsgType, context: QMessageLogContext, message: str | None) -> None:
    """Print a message from Qt, unless it is only about a feature that needs a screen."""
    if message and not message.startswith("This plugin does not support"):
        print(message, file=sys.stderr)


@contextlib.contextmanager
def open_main_window(config: RunConfig) -> Iterator[MainWindow]:
    """Open a window that steps through a run, and yield it once it shows the start of the run."""
    session = Session(config)
    window = MainWindow(session)
    window.show()
    session.start()
    try:
        wait_until_painted(session)
        yield window
    finally:
        window.hide()
        session.close()


def perform_request(session: Session, name: str, *arguments: object) -> None:
    """Send a request such as ``"step"`` to a session, and wait until its result is painted."""
    session.request(name, *arguments)
    wait_until_painted(session)


def wait_until_painted(session: Session) -> None:
    """Wait until a session has handled all requests, and its window shows the result."""
    loop = QEventLoop()
    session.busy.connect(loop.quit)
    while session.is_busy:
        loop.exec()
    session.busy.disconnect(loop.quit)
    QApplication.processEvents()
