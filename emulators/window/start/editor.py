"""Opens a file in the user's editor: the one that was chosen, or else that of the system."""

from __future__ import annotations

import os
import sys
from pathlib import Path

from PyQt6.QtCore import QProcess, QUrl
from PyQt6.QtGui import QDesktopServices

from emulators.window.widgets.theme import settings

_KEY = "editor"
"""In the settings: the program that the user has chosen."""


def choose(program: str) -> None:
    """Use a program as the editor from now on; for an empty text, that of the system."""
    settings().setValue(_KEY, program)


def open_in_editor(file: Path) -> bool:
    """Open a file for editing; return False if no editor could be started.

    On Windows and macOS, to merely open a Python file may run it.
    """
    if chosen := str(settings().value(_KEY, "")):
        words = ["open", "-a", chosen] if chosen.endswith(".app") else [chosen]
        return _start(*words, str(file))
    if sys.platform == "darwin":
        return _start("open", "-t", str(file))
    if sys.platform == "win32":
        try:
            os.startfile(file, "edit")
        except OSError:
            return _start("notepad", str(file))
        return True
    return QDesktopServices.openUrl(QUrl.fromLocalFile(str(file)))


def _start(program: str, *arguments: str) -> bool:
    return QProcess.startDetached(program, arguments)[0]
