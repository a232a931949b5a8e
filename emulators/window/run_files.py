"""Files of a window: saving, opening and exporting its run, and asking before anything is lost."""

from __future__ import annotations

import os
import re
import threading
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from pathlib import Path

from PyQt6.QtCore import QBuffer, QObject, QPoint, QRect, QSize, Qt, QTimer
from PyQt6.QtGui import QImage, QPainter
from PyQt6.QtSvg import QSvgGenerator
from PyQt6.QtWidgets import QApplication, QFileDialog, QMessageBox, QWidget

from emulators.base.files import write_atomically
from emulators.base.usage_error import UsageError
from emulators.export.formats import FORMATS, SLIDE_FORMATS
from emulators.visualization.story import Story
from emulators.window.model.session import Session
from emulators.window.slides import install_for_animations, write_slides
from emulators.window.views.caption import CaptionEditor
from emulators.window.widgets.basic import signal
from emulators.window.widgets.font_coverage import font_warning, text_painted_by

_EXPORTS = {
    ".pdf": "Slides of the bookmarks (*.pdf)",
    ".gif": "Animation of the bookmarks (*.gif)",
    ".html": "HTML replay of the run (*.html)",
    ".png": "Both diagrams as they are now (*.png *.svg)",
    ".csv": "Events for other programs (*.csv *.mmd *.log)",
}


class RunFiles(QObject):
    """Saves, opens and exports the run of a window. `diagrams` are those of a picture.

    `name` is that of the run's file, if it has one; `renamed` tells when it changes.
    """

    renamed = signal()
    _prepared = signal(object)

    def __init__(
        self,
        session: Session,
        window: QWidget,
        editor: CaptionEditor,
        diagrams: tuple[QWidget, QWidget],
    ) -> None:
        super().__init__(window)
        self._session, self._window, self._editor = session, window, editor
        self._diagrams = diagrams
        self._path = Path(session.path or "run.jsonl")
        self._opening = session.path
        self.name = ""
        self._after_saving: Callable[[], object] | None = None
        self._is_closing = False
        self._prepared.connect(lambda go_on: go_on(), Qt.ConnectionType.QueuedConnection)
        session.saved.connect(self._on_saved)
        session.failed.connect(self._on_failed)
        session.opened.connect(self._on_opened)
        session.slides_wanted.connect(lambda wanted: self._write_slides(*wanted))

    # -- saving and opening

    def ask_save(self, then: Callable[[], object] | None = None) -> None:
        """Ask for a file name, and save the run there; `then` is called if that succeeds."""

        def save(path: str) -> None:
            self._after_saving = then
            self._session.request("save", path)

        self._editor.finish()
        ask_for(self._window, "Save the run", "Runs (*.jsonl)", save, str(self._path))

    def _on_saved(self, path: str) -> None:
        then, self._after_saving = self._after_saving, None
        self._use(Path(path))
        if then is not None:
            QTimer.singleShot(0, then)

    def _on_failed(self, problem: str) -> None:
        self._after_saving = None

    def _on_opened(self, config: object) -> None:
        if self._opening is not None:
            self._use(Path(self._opening))

    def _use(self, path: Path) -> None:
        self._path, self.name = path, path.name
        self.renamed.emit()

    def ask_open(self) -> None:
        """Ask for a file name, and open the recorded run."""
        ask_for(self._window, "Open a run", "Runs (*.jsonl);;All files (*)", self.open)

    def open(self, path: str) -> None:
        """Open a recorded run in place of this one; ask first if anything would be lost."""
        snapshot, self._opening = self._session.snapshot, Path(path)
        go_on = partial(self._session.request, "open", path)
        self._editor.finish()
        count = sum(not branch.is_undone for branch in snapshot.branches) if snapshot else 0
        if self._editor.has_unsaved_changes:
            self._ask_about_bookmarks("open another run", go_on)
        elif count > 1:
            loss = f"History has {count} branches. Only the current one will be saved."
            self._ask_to_save("Save this run before you open another?", loss, go_on)
        else:
            go_on()

    def ask_program(self, recording: str) -> None:
        """Ask for the exercise file with which a run was recorded, and open the run with it."""
        title = f"Choose the program for {os.path.basename(recording)}"
        use = partial(self._session.request, "open", recording)
        ask_for(self._window, title, "Programs (*.py)", use)

    def may_close(self) -> bool:
        """Return whether the window may close now; else ask what becomes of the bookmarks."""
        self._editor.finish()
        if self._is_closing or not self._editor.has_unsaved_changes:
            return True
        if not any(box.isVisible() for box in self._window.findChildren(QMessageBox)):
            self._ask_about_bookmarks("close the window", self._close)
        return False

    def _close(self) -> None:
        self._is_closing = True
        self._window.close()

    def _ask_about_bookmarks(self, doing: str, go_on: Callable[[], object]) -> None:
        question = f"Save the run with its bookmarks before you {doing}?"
        self._ask_to_save(question, "Captions that you have not saved will be lost.", go_on)

    def _ask_to_save(self, question: str, loss: str, go_on: Callable[[], object]) -> None:
        buttons, box = QMessageBox.StandardButton, QMessageBox(self._window)
        box.setAttribute(Qt.WidgetAttribute.WA_DeleteOnClose)
        box.setText(question)
        box.setInformativeText(loss)
        box.setStandardButtons(buttons.Save | buttons.Discard | buttons.Cancel)
        box.setDefaultButton(buttons.Save)

        def follow(choice: int) -> None:
            if choice == buttons.Save.value:
                self.ask_save(go_on)
            elif choice == buttons.Discard.value:
                go_on()

        box.finished.connect(follow)
        box.open()

    # -- exporting

    def ask_export(self) -> None:
        """Ask for a file, and export the run; by default as slides if it has bookmarks."""
        self._editor.finish()
        snapshot = self._session.snapshot
        ending = ".pdf" if snapshot is not None and snapshot.captions else ".html"
        kinds = ";;".join(dict.fromkeys([_EXPORTS[ending], *_EXPORTS.values()]))
        ask_for(
            self._window, "Export the run", kinds, self.export, str(self._path.with_suffix(ending))
        )

    def export(self, path: str) -> None:
        """Write the run as slides, in a format of `page`, or as a picture of its diagrams."""
        if os.path.splitext(path)[1].lower() in {*FORMATS, *SLIDE_FORMATS} - {".svg"}:
            self._session.request("export", path)
        elif problem := _write_picture(*self._diagrams, path):
            self._session.failed.emit(problem)
        elif warning := self._font_warning(Path(path)):
            self._session.noted.emit(f"Saved, but {warning}")
        else:
            self._session.noted.emit(f"Saved as {path}")

    def _font_warning(self, picture: Path) -> str:
        if picture.suffix.lower() == ".svg":  # it keeps text as text, for the viewer's fonts
            return ""
        return font_warning(picture.name, "".join(map(text_painted_by, self._diagrams)))

    def _write_slides(self, story: Story, path: Path) -> None:
        paint = partial(self._paint_slides, story, path)
        if path.suffix.lower() != ".gif":
            self._prepared.emit(paint)
            return
        self._session.noted.emit(f"Preparing {path.name}; the first time, this installs Pillow …")
        threading.Thread(target=self._install, args=[paint], name="install", daemon=True).start()

    def _install(self, paint: Callable[[], object]) -> None:
        """Install what an animation needs, outside the window's thread; that goes on then."""
        try:
            install_for_animations()
        except UsageError as error:
            paint = partial(self._session.failed.emit, str(error))
        with suppress(RuntimeError):  # the window is gone already
            self._prepared.emit(paint)

    def _paint_slides(self, story: Story, path: Path) -> None:
        """Write slides, which only the window's thread can paint; it shows that it is busy."""
        session = self._session
        session.noted.emit(f"Writing {path.name} …")
        QApplication.setOverrideCursor(Qt.CursorShape.WaitCursor)
        self._window.repaint()
        try:
            remark = write_slides(story, path, session.theme.name)
        except UsageError as error:
            session.failed.emit(str(error))
        else:
            session.noted.emit(f"Saved, but {remark}" if remark else f"Saved as {path}")
        finally:
            QApplication.restoreOverrideCursor()


_SHARPNESS = 2


def _write_picture(network: QWidget, spacetime: QWidget, path: str) -> str:
    """Save a picture of both diagrams to a file; return an error, or an empty text."""
    ending = os.path.splitext(path)[1].lower()
    if ending not in (".png", ".svg"):
        return (
            f"{path} does not end in .png, {', '.join([*FORMATS, *SLIDE_FORMATS])}; try: run.html"
        )
    if not os.path.isdir(os.path.dirname(os.path.abspath(path))):
        return f"{path}: there is no such folder"
    size = QSize(network.width() + spacetime.width(), max(network.height(), spacetime.height()))
    image = QImage(size * _SHARPNESS, QImage.Format.Format_RGB32)
    image.setDevicePixelRatio(_SHARPNESS)
    generator = QSvgGenerator()
    generator.setSize(size)
    generator.setResolution(network.logicalDpiX())
    generator.setViewBox(QRect(QPoint(), size))
    generator.setTitle("Network and space-time diagram")
    content = QBuffer()
    generator.setOutputDevice(content)
    painter = QPainter()
    if not painter.begin(generator if ending == ".svg" else image):
        return f"{path} cannot be written"
    painter.fillRect(QRect(QPoint(), size), network.palette().base())
    spacetime.render(painter, QPoint(network.width(), 0))
    network.render(painter, QPoint())  # over the arrows that come from the left: SVG cuts off none
    painter.end()
    if ending == ".png":
        image.save(content, "PNG")
    try:
        write_atomically(Path(path), content.data().data())
    except OSError as error:
        return f"{path} cannot be written: {error.strerror}"
    return ""


def ask_for(
    parent: QWidget, title: str, kinds: str, use: Callable[[str], object], proposal: str = ""
) -> QFileDialog:
    """Show a dialog to choose a file, and call `use` with its path."""
    dialog = QFileDialog(parent, title, "", kinds)
    if proposal:
        dialog.setAcceptMode(QFileDialog.AcceptMode.AcceptSave)
        dialog.setDefaultSuffix(proposal.rpartition(".")[2])
        dialog.filterSelected.connect(partial(_follow_kind, dialog))
        dialog.selectFile(proposal)
    else:
        dialog.setFileMode(QFileDialog.FileMode.ExistingFile)
    dialog.fileSelected.connect(use)
    dialog.finished.connect(dialog.deleteLater)
    dialog.open()
    return dialog


def _follow_kind(dialog: QFileDialog, kind: str) -> None:
    """Give the name in a dialog the ending of the kind of file that is chosen."""
    endings, chosen = re.findall(r"\*(\.\w+)", kind), dialog.selectedFiles()
    if endings and chosen and Path(chosen[0]).suffix not in endings:
        dialog.setDefaultSuffix(endings[0])
        dialog.selectFile(Path(chosen[0]).stem + endings[0])
