"""Notices when the student saves a program.

Editors save in different ways: they overwrite the file, empty it first, or replace it with a new
one. So a notification from the operating system only prompts us to compare the contents.
"""

from __future__ import annotations

from PyQt6.QtCore import QFileSystemWatcher, QObject, QTimer

from emulators.ui.checklists.program_version import ProgramVersion
from emulators.ui.window.widgets.qt_helpers import create_delayed_call, signal

_SETTLE_MS = 20
"""A file counts as completely written once it has not changed for this long."""
_MISSING_FILE_GRACE_MS = 500
"""How long to wait for a file that has vanished or become empty, as it may while being saved."""
_POLL_INTERVAL_MS = 1_000
"""Some drives send no notifications, so the files are also compared regularly."""


class FileWatcher(QObject):
    """Emits `saved` when the files of a program differ from the version that it watches."""

    saved = signal()

    def __init__(self, parent: QObject | None = None) -> None:
        super().__init__(parent)
        self._version: ProgramVersion | None = None
        self._has_waited_for_missing_file = False
        self._system_watcher = QFileSystemWatcher(self)
        self._system_watcher.fileChanged.connect(self._on_path_changed)
        self._system_watcher.directoryChanged.connect(self._on_path_changed)
        self._settle_timer = create_delayed_call(self, self._compare_files)
        self._poll_timer = QTimer(self)
        self._poll_timer.timeout.connect(self._poll)

    def watch(self, version: ProgramVersion | None) -> None:
        """Watch for changes from this version of a program, or stop watching if it is None."""
        self._version = version
        self._has_waited_for_missing_file = False
        self._register_paths()
        if version is None:
            self._settle_timer.stop()
            self._poll_timer.stop()
        else:
            self._poll_timer.start(_POLL_INTERVAL_MS)

    def _register_paths(self) -> None:
        """Register the files and their folders anew. Qt loses track of a file that is replaced."""
        old_paths = self._system_watcher.files() + self._system_watcher.directories()
        if old_paths:
            self._system_watcher.removePaths(old_paths)
        if self._version is None:
            return
        files = {self._version.file, *self._version.contents}
        folders = {file.parent for file in files}
        existing_paths = [str(path) for path in files | folders if path.exists()]
        if existing_paths:
            self._system_watcher.addPaths(existing_paths)

    def _on_path_changed(self, path: str) -> None:
        self._settle_timer.start(_SETTLE_MS)

    def _poll(self) -> None:
        """Compare the files, unless a comparison is scheduled already."""
        if not self._settle_timer.isActive():
            self._compare_files()

    def _compare_files(self) -> None:
        """Emit `saved` if the program has changed. If a file is missing, wait for it once."""
        old_version = self._version
        if old_version is None:
            return
        self._register_paths()
        new_version = ProgramVersion.read(old_version.file)
        has_lost_file = any(
            old_content and not new_version.contents.get(file)
            for file, old_content in old_version.contents.items()
        )
        if has_lost_file and not self._has_waited_for_missing_file:
            self._has_waited_for_missing_file = True
            self._settle_timer.start(_MISSING_FILE_GRACE_MS)
            return
        self._has_waited_for_missing_file = False
        if new_version != old_version:
            self.watch(new_version)
            self.saved.emit()
