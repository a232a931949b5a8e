"""The bar that offers to run the program again once the user has saved a change to it."""

from __future__ import annotations

from PyQt6.QtCore import QMargins
from PyQt6.QtWidgets import QHBoxLayout

from emulators.ui.checklists.program_version import ProgramVersion
from emulators.ui.window.actions import Actions
from emulators.ui.window.file_watcher import FileWatcher
from emulators.ui.window.model.session import Session
from emulators.ui.window.model.snapshot import Snapshot
from emulators.ui.window.widgets.banner import Banner
from emulators.ui.window.widgets.buttons import FlatButton
from emulators.ui.window.widgets.qt_helpers import describe_widget, signal


class ChangedFileBar(Banner):
    """Appears whenever the files on disk come to differ from those of the current branch."""

    appeared = signal(str)
    text_margins = QMargins(14, 0, 4, 0)

    def __init__(self, session: Session, actions: Actions) -> None:
        super().__init__()
        describe_widget(self, "Changed file", "This run uses an earlier version of the program")
        self._session = session
        self._program: ProgramVersion | None = None
        self._watcher = FileWatcher(self)

        keys = actions.describe_keys("restart")
        self.button = FlatButton(f"Run again ({keys})", "Restart the run with the saved program")
        self.button.is_primary = True
        layout = self.layout()
        assert isinstance(layout, QHBoxLayout)
        layout.insertWidget(1, self.button)

        self.button.clicked.connect(actions["restart"].trigger)
        self._watcher.saved.connect(self._compare_with_disk)
        session.moved.connect(self._on_moved)
        session.theme_changed.connect(self.set_theme)

    def _on_moved(self, snapshot: Snapshot) -> None:
        if snapshot.program is not self._program:
            self._program = snapshot.program
            self._compare_with_disk()

    def _compare_with_disk(self) -> None:
        saved_program = None if self._program is None else ProgramVersion.read(self._program.file)
        self._watcher.watch(saved_program)
        if saved_program == self._program:
            self.hide()
        else:
            self.show_message("File changed: run again", self._session.theme, bad=False)
            self._hide_timer.stop()  # The user may stay in the editor for a long time.
            self.appeared.emit(self.text)
