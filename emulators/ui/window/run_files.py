"""Saves, opens and exports the run of the main window, and asks before unsaved work is lost."""

from __future__ import annotations

import os
import re
import threading
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from pathlib import Path

from PyQt6.QtCore import QObject, Qt, QTimer
from PyQt6.QtWidgets import QApplication, QFileDialog, QMessageBox, QWidget

from emulators.support.base.usage_error import UsageError
from emulators.support.base.user_paths import anchor_path
from emulators.ui.window.diagram_picture import DiagramPicture
from emulators.ui.window.model.session import Session
from emulators.ui.window.slides import install_gif_support, write_slides
from emulators.ui.window.views.caption import CaptionEditor
from emulators.ui.window.widgets.qt_helpers import signal
from emulators.views.export.formats import FORMATS, SLIDE_FORMATS
from emulators.views.visualization.story import Story

_EXPORT_FILTERS = {
    ".pdf": "Slides of the bookmarks (*.pdf)",
    ".gif": "Animation of the bookmarks (*.gif)",
    ".html": "HTML replay of the run (*.html)",
    ".png": "Both diagrams as they are now (*.png *.svg)",
    ".csv": "Events for other programs (*.csv *.mmd *.log)",
}
_SESSION_EXPORT_SUFFIXES = {*FORMATS, *SLIDE_FORMATS} - {".svg"}
"""The formats that are exported from the run itself. An SVG file shows the window's diagrams."""


class RunFiles(QObject):
    """Carries out the actions of the menu "File".

    `name` is the name of the run's file, or empty if it has none yet.
    """

    name_changed = signal()
    _call_queued = signal(object)
    """Emit a function from any thread, and the window's event loop will call it."""

    def __init__(
        self, session: Session, window: QWidget, editor: CaptionEditor, picture: DiagramPicture
    ) -> None:
        super().__init__(window)
        self.name = ""
        self._session = session
        self._window = window
        self._editor = editor
        self._picture = picture
        self._path = anchor_path(session.path or "run.jsonl")
        self._path_being_opened = session.path
        self._after_saving: Callable[[], object] | None = None
        self._is_close_confirmed = False

        self._call_queued.connect(lambda function: function(), Qt.ConnectionType.QueuedConnection)
        session.saved.connect(self._on_saved)
        session.failed.connect(self._on_failed)
        session.opened.connect(self._on_opened)
        session.slides_wanted.connect(self._on_slides_wanted)

    # -- saving

    def ask_save(self, after_saving: Callable[[], object] | None = None) -> None:
        """Ask for a file name and save the run there. If that succeeds, call `after_saving`."""

        def save(path: str) -> None:
            self._after_saving = after_saving
            self._session.request("save", path)

        self._editor.finish()
        ask_for_file(self._window, "Save the run", "Runs (*.jsonl)", save, str(self._path))

    def _on_saved(self, path: str) -> None:
        after_saving = self._after_saving
        self._after_saving = None
        self._set_path(Path(path))
        if after_saving is not None:
            QTimer.singleShot(0, after_saving)

    def _on_failed(self, error: str) -> None:
        """Cancel whatever was waiting for the run to be saved."""
        self._after_saving = None

    def _set_path(self, path: Path) -> None:
        self._path = path
        self.name = path.name
        self.name_changed.emit()

    # -- opening

    def ask_open(self) -> None:
        """Ask for a recorded run, and open it."""
        ask_for_file(self._window, "Open a run", "Runs (*.jsonl);;All files (*)", self.open)

    def open(self, path: str) -> None:
        """Replace the current run with a recorded one. Ask first if anything would be lost."""
        self._path_being_opened = Path(path)
        open_run = partial(self._session.request, "open", path)
        branch_count = self._count_branches()
        self._editor.finish()
        if self._editor.has_unsaved_changes:
            self._offer_to_save_bookmarks("open another run", open_run)
        elif branch_count > 1:
            warning = f"History has {branch_count} branches. Only the current one will be saved."
            self._offer_to_save("Save this run before you open another?", warning, open_run)
        else:
            open_run()

    def _count_branches(self) -> int:
        """Return the number of branches in the run's history that have not been undone."""
        snapshot = self._session.snapshot
        if snapshot is None:
            return 0
        return sum(1 for branch in snapshot.branches if not branch.is_undone)

    def ask_program(self, recording: str) -> None:
        """Ask for the exercise file with which a run was recorded, and open the run with it."""

        def open_with(program: str) -> None:
            self._session.request("open", recording, program)

        title = f"Choose the program for {os.path.basename(recording)}"
        ask_for_file(self._window, title, "Programs (*.py)", open_with)

    def _on_opened(self, config: object) -> None:
        if self._path_being_opened is not None:
            self._set_path(Path(self._path_being_opened))

    # -- asking before work is lost

    def may_close(self) -> bool:
        """Return whether the window may close now.

        If there are unsaved bookmarks, it may not. The user is then asked about them, and the
        window is closed again once they are saved or discarded.
        """
        self._editor.finish()
        if self._is_close_confirmed or not self._editor.has_unsaved_changes:
            return True
        is_already_asking = any(box.isVisible() for box in self._window.findChildren(QMessageBox))
        if not is_already_asking:
            self._offer_to_save_bookmarks("close the window", self._close_without_asking)
        return False

    def _close_without_asking(self) -> None:
        self._is_close_confirmed = True
        self._window.close()

    def _offer_to_save_bookmarks(self, intention: str, proceed: Callable[[], object]) -> None:
        """Offer to save the bookmarks, and then call `proceed` unless the user cancels.

        `intention` says what `proceed` does, such as "close the window".
        """
        question = f"Save the run with its bookmarks before you {intention}?"
        self._offer_to_save(question, "Captions that you have not saved will be lost.", proceed)

    def _offer_to_save(self, question: str, warning: str, proceed: Callable[[], object]) -> None:
        """Ask whether to save the run, and call `proceed` afterward unless the user cancels."""
        buttons = QMessageBox.StandardButton
        box = QMessageBox(self._window)
        box.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
        box.setText(question)
        box.setInformativeText(warning)
        box.setStandardButtons(buttons.Save | buttons.Discard | buttons.Cancel)
        box.setDefaultButton(buttons.Save)

        def on_finished(choice: int) -> None:
            if choice == buttons.Save.value:
                self.ask_save(after_saving=proceed)
            elif choice == buttons.Discard.value:
                proceed()

        box.finished.connect(on_finished)
        box.open()

    # -- exporting

    def ask_export(self) -> None:
        """Ask for a file and export the run. The default is slides if the run has bookmarks."""
        self._editor.finish()
        snapshot = self._session.snapshot
        has_bookmarks = snapshot is not None and bool(snapshot.captions)
        default_suffix = ".pdf" if has_bookmarks else ".html"

        filters = dict(_EXPORT_FILTERS)
        default_filter = filters.pop(default_suffix)
        name_filters = ";;".join([default_filter, *filters.values()])
        proposal = str(self._path.with_suffix(default_suffix))
        ask_for_file(self._window, "Export the run", name_filters, self.export, proposal)

    def export(self, path: str) -> None:
        """Export the run in the format that the file's suffix stands for."""
        suffix = os.path.splitext(path)[1].lower()
        if suffix in _SESSION_EXPORT_SUFFIXES:
            self._session.request("export", path)
        else:
            self._write_and_report(path, partial(self._picture.write, path))

    def _write_and_report(self, path: str | Path, write: Callable[[], str]) -> None:
        """Call `write`, which returns a warning or "", and tell the user how it went."""
        try:
            warning = write()
        except UsageError as error:
            self._session.failed.emit(str(error))
        else:
            self._session.noted.emit(f"Saved, but {warning}" if warning else f"Saved as {path}")

    def _on_slides_wanted(self, request: tuple[Story, Path]) -> None:
        """Arrange for slides to be written. A GIF may first need a package to be installed."""
        story, path = request
        if path.suffix.lower() != ".gif":
            self._call_queued.emit(partial(self._write_slides, story, path))
            return
        self._session.noted.emit(f"Preparing {path.name}; the first time, this installs Pillow …")
        threading.Thread(
            target=self._prepare_gif, args=[story, path], name="install", daemon=True
        ).start()

    def _prepare_gif(self, story: Story, path: Path) -> None:
        """Install GIF support in a background thread, and let the window's thread continue."""
        try:
            install_gif_support()
        except UsageError as error:
            next_step = partial(self._session.failed.emit, str(error))
        else:
            next_step = partial(self._write_slides, story, path)
        with suppress(RuntimeError):  # the window has been destroyed in the meantime
            self._call_queued.emit(next_step)

    def _write_slides(self, story: Story, path: Path) -> None:
        """Write slides under a wait cursor. It blocks the window, as no other thread may paint."""
        session = self._session
        session.noted.emit(f"Writing {path.name} …")
        QApplication.setOverrideCursor(Qt.CursorShape.WaitCursor)
        self._window.repaint()
        try:
            self._write_and_report(path, partial(write_slides, story, path, session.theme.name))
        finally:
            QApplication.restoreOverrideCursor()


def ask_for_file(
    parent: QWidget, title: str, kinds: str, use: Callable[[str], object], proposal: str = ""
) -> QFileDialog:
    """Open a file dialog without blocking, and call `use` with the path that the user chooses.

    `kinds` holds Qt's name filters, such as ``Runs (*.jsonl)``. With a `proposal` for the file
    name, the dialog is for saving. Without one, it asks for an existing file.
    """
    dialog = QFileDialog(parent, title, "", kinds)
    if proposal:
        _, _, suffix = proposal.rpartition(".")
        dialog.setAcceptMode(QFileDialog.AcceptMode.AcceptSave)
        dialog.setDefaultSuffix(suffix)
        dialog.filterSelected.connect(partial(_match_suffix_to_filter, dialog))
        dialog.selectFile(proposal)
    else:
        dialog.setFileMode(QFileDialog.FileMode.ExistingFile)
    dialog.fileSelected.connect(use)
    dialog.finished.connect(dialog.deleteLater)
    dialog.open()
    return dialog


def _match_suffix_to_filter(dialog: QFileDialog, name_filter: str) -> None:
    """Change the suffix of the file name in the dialog to one that the filter accepts."""
    suffixes = re.findall(r"\*(\.\w+)", name_filter)
    selected_files = dialog.selectedFiles()
    if not suffixes or not selected_files:
        return
    path = Path(selected_files[0])
    if path.suffix not in suffixes:
        dialog.setDefaultSuffix(suffixes[0])
        dialog.selectFile(path.stem + suffixes[0])
