"""The user's editor, in which files are opened: the chosen one, or else that of the system."""

from __future__ import annotations

import contextlib
import os
import subprocess
import sys
from pathlib import Path

from PyQt6.QtCore import QObject, QTimer

from emulators.window.widgets.basic import signal
from emulators.window.widgets.theme import settings

_KEY = "editor"
"""In the settings: the program that the user has chosen."""
_LOOK = 100
"""Milliseconds between two looks at the programs that were started."""


def choose(program: str) -> None:
    """Use a program as the editor from now on; for an empty text, that of the system."""
    settings().setValue(_KEY, program)


class Editor(QObject):
    """Starts editors, which outlive the window. It has `failed` for a file that none has opened."""

    failed = signal(object)

    def __init__(self, parent: QObject | None = None) -> None:
        super().__init__(parent)
        self._started: dict[subprocess.Popen[bytes], Path] = {}
        self._timer = QTimer(self)
        self._timer.timeout.connect(self._look)

    def open(self, file: Path) -> None:
        """Open a file for editing. On Windows and macOS, to merely open it may run it."""
        if chosen := str(settings().value(_KEY, "")):
            words = ["open", "-a", chosen] if chosen.endswith(".app") else [chosen]
        elif sys.platform == "win32":
            with contextlib.suppress(OSError):
                os.startfile(file, "edit")
                return
            words = ["notepad"]
        else:
            words = ["open", "-t"] if sys.platform == "darwin" else ["xdg-open"]
        if (process := _start(*words, str(file))) is None:
            self.failed.emit(file)
        else:
            self._started[process] = file
            self._timer.start(_LOOK)

    def _look(self) -> None:
        for process in [process for process in self._started if process.poll() is not None]:
            file = self._started.pop(process)
            if process.returncode > 0:
                self.failed.emit(file)
        if not self._started:
            self._timer.stop()


def _start(*words: str) -> subprocess.Popen[bytes] | None:
    nothing = subprocess.DEVNULL
    try:
        return subprocess.Popen(
            words, stdin=nothing, stdout=nothing, stderr=nothing, start_new_session=True
        )
    except OSError:
        return None
