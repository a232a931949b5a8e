"""Opens files in the editor that the user has chosen, or else in the system's default editor."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

from PyQt6.QtCore import QObject, QTimer

from emulators.ui.window.widgets.qt_helpers import signal
from emulators.ui.window.widgets.user_settings import open_settings

_SETTINGS_KEY = "editor"
_POLL_INTERVAL_MS = 100


def set_preferred_editor(program: str) -> None:
    """Use a program as the editor from now on. An empty string selects the system's editor."""
    open_settings().setValue(_SETTINGS_KEY, program)


class EditorLauncher(QObject):
    """Starts editors, which keep running when the window closes."""

    failed = signal(object)
    """Emitted with the path of a file if its editor could not start, or exited with an error."""

    def __init__(self, parent: QObject | None = None) -> None:
        super().__init__(parent)
        self._files_by_process: dict[subprocess.Popen[bytes], Path] = {}
        self._poll_timer = QTimer(self)
        self._poll_timer.timeout.connect(self._poll_processes)

    def open(self, file: Path) -> None:
        """Open a file for editing.

        On Windows and macOS, this asks explicitly for an editor. The default action for a Python
        file could be to run it.
        """
        preferred_editor = str(open_settings().value(_SETTINGS_KEY, ""))
        if not preferred_editor and _open_with_windows_editor(file):
            return
        process = _start_detached(*_build_editor_command(preferred_editor), str(file))
        if process is None:
            self.failed.emit(file)
        else:
            self._files_by_process[process] = file
            self._poll_timer.start(_POLL_INTERVAL_MS)

    def _poll_processes(self) -> None:
        for process, file in list(self._files_by_process.items()):
            status = process.poll()
            if status is None:
                continue
            del self._files_by_process[process]
            if status > 0:  # a negative status only means that somebody has killed the editor
                self.failed.emit(file)
        if not self._files_by_process:
            self._poll_timer.stop()


def _open_with_windows_editor(file: Path) -> bool:
    if sys.platform == "win32":
        try:
            os.startfile(file, "edit")
        except OSError:
            return False
        return True
    return False


def _build_editor_command(preferred_editor: str) -> list[str]:
    """Return the command that starts an editor, without the name of the file."""
    if preferred_editor.endswith(".app"):  # a macOS application bundle
        return ["open", "-a", preferred_editor]
    if preferred_editor:
        return [preferred_editor]
    commands_by_platform = {"win32": ["notepad"], "darwin": ["open", "-t"]}
    return commands_by_platform.get(sys.platform, ["xdg-open"])


def _start_detached(*command: str) -> subprocess.Popen[bytes] | None:
    """Start a program that can outlive this process. Return None if it cannot be started."""
    try:
        return subprocess.Popen(
            command,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
            start_new_session=True,
        )
    except OSError:
        return None
