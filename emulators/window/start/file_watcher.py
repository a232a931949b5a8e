"""File watcher: tells when an editor may have saved a program, however it does that."""

from __future__ import annotations

from PyQt6.QtCore import QFileSystemWatcher, QObject, QTimer

from emulators.checklists.program_version import ProgramVersion
from emulators.window.widgets.basic import signal

_QUIET = 20
"""Milliseconds without a further change after which a file counts as written."""
_ABSENCE = 500
"""The same for a file that is missing or empty, as in the middle of saving."""
_LOOK = 1_000
"""Milliseconds between two looks, for drives that tell of no changes."""


class FileWatcher(QObject):
    """Emits `saved` when the files of a program differ from the version that it watches."""

    saved = signal()

    def __init__(self, parent: QObject | None = None) -> None:
        super().__init__(parent)
        self._version: ProgramVersion | None = None
        self._is_patient = True
        self._system = QFileSystemWatcher(self)
        self._quiet, self._regular = QTimer(self), QTimer(self)
        self._quiet.setSingleShot(True)
        self._quiet.timeout.connect(self._look)
        for sign in (self._system.fileChanged, self._system.directoryChanged):
            sign.connect(lambda path: self._quiet.start(_QUIET))
        self._regular.timeout.connect(self._look_unless_waiting)

    def watch(self, version: ProgramVersion | None) -> None:
        """Watch the files of a version, or none."""
        self._version, self._is_patient = version, True
        self._renew()
        if version is None:
            self._quiet.stop()
            self._regular.stop()
        else:
            self._regular.start(_LOOK)

    def _renew(self) -> None:
        """Name the files to the system again: one that was replaced is another file to it."""
        if watched := self._system.files() + self._system.directories():
            self._system.removePaths(watched)
        files = [self._version.file, *self._version.contents] if self._version else []
        paths = {str(path) for file in files for path in (file, file.parent) if path.exists()}
        if paths:
            self._system.addPaths(paths)

    def _look_unless_waiting(self) -> None:
        if not self._quiet.isActive():
            self._look()

    def _look(self) -> None:
        if (before := self._version) is None:
            return
        self._renew()
        now = ProgramVersion.of(before.file)
        is_gone = any(old and not now.contents.get(file) for file, old in before.contents.items())
        if is_gone and self._is_patient:
            self._is_patient = False
            self._quiet.start(_ABSENCE)
            return
        self._is_patient = True
        if now != before:
            self.watch(now)
            self.saved.emit()
