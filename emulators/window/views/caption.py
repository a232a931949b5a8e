"""The fields in which the caption of a step is typed."""

from __future__ import annotations

from PyQt6.QtCore import QEvent, QObject, Qt
from PyQt6.QtGui import QKeyEvent
from PyQt6.QtWidgets import QApplication, QHBoxLayout, QLabel, QWidget

from emulators.base.input_limits import MAX_CAPTION_LENGTH
from emulators.runs.stepping.bookmarks import Bookmark
from emulators.window.model.session import Session
from emulators.window.model.snapshot import Snapshot
from emulators.window.views.headline_text import STAR
from emulators.window.widgets.basic import FlatButton, LineEdit, claim_keys, describe_widget, signal
from emulators.window.widgets.theme import MARGIN

_KEYS_OF_A_FORM = (Qt.Key.Key_Space, Qt.Key.Key_Tab, Qt.Key.Key_Return, Qt.Key.Key_Enter)


class CaptionEditor(QWidget):
    """Fields for the caption of a bookmark and its answer.

    What is typed is kept however they are left, but for Escape.
    """

    toggled = signal(bool)

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self._session = session
        self._edited: Bookmark | None = None
        self._is_asked = self._is_sent = False
        self.text = self._field("Caption", "Caption for this step")
        self.answer = self._field("Answer", "Answer, if it is a question")
        self.done = FlatButton("Done", "Save the bookmark and its caption\nReturn", self)
        self.done.is_strong = True
        self.done.clicked.connect(self.finish)
        self.removal = FlatButton("Remove", "Remove the bookmark from this step", self)
        self.removal.clicked.connect(self.remove)
        for button in (self.done, self.removal):
            button.installEventFilter(self)
        layout = QHBoxLayout(self)
        layout.setContentsMargins(MARGIN, 0, MARGIN, 0)
        parts = (
            (QLabel(STAR), 0),
            (self.text, 3),
            (self.answer, 2),
            (self.done, 0),
            (self.removal, 0),
        )
        for part, share in parts:
            layout.addWidget(part, share)
        self.hide()
        session.moved.connect(self._on_moved)
        session.busy.connect(self._on_busy)

    def _field(self, name: str, hint: str) -> LineEdit:
        field = LineEdit(self)
        describe_widget(field, name, hint)
        field.setToolTip(f"{hint}. Return saves it; Escape cancels")
        field.setPlaceholderText(hint)
        field.setMaxLength(MAX_CAPTION_LENGTH)
        field.returnPressed.connect(self.finish)
        field.installEventFilter(self)
        return field

    @property
    def has_unsaved_changes(self) -> bool:
        """Whether the run has a caption that is in no file, or one is on its way to it."""
        snapshot = self._session.snapshot
        bookmarks = None if snapshot is None else snapshot.bookmarks
        return self._is_sent or (bookmarks is not None and not bookmarks.are_saved)

    def begin(self) -> None:
        """Stop the run, and open the fields for the bookmark of its step."""
        session = self._session
        if session.is_running:  # at which step it stops is not known yet
            self._is_asked = True
            session.pause()
            return
        if self._edited is None:
            if session.snapshot is None or session.snapshot.bookmarks is None:
                return
            self._edited = session.snapshot.bookmarks.here
            self.text.setText(self._edited.text)
            self.answer.setText(self._edited.answer)
            self.toggled.emit(True)
            self.show()
        self.text.setFocus()

    def finish(self) -> None:
        """Keep what is typed, and close the fields."""
        if (bookmark := self._close()) is not None:
            self._is_sent = True
            self._session.request("put_bookmark", bookmark, self.text.text(), self.answer.text())

    def remove(self) -> None:
        """Remove the bookmark of the present step."""
        self._close()
        snapshot = self._session.snapshot
        if snapshot is not None and snapshot.bookmarks is not None:
            self._session.request("remove_bookmark", snapshot.bookmarks.here)

    def _close(self) -> Bookmark | None:
        edited, self._edited = self._edited, None
        if edited is not None:
            self.toggled.emit(False)
            self.hide()
        return edited

    def _on_moved(self, snapshot: Snapshot) -> None:
        edited, bookmarks = self._edited, snapshot.bookmarks
        if (
            edited is not None
            and bookmarks is not None
            and edited.without_caption != bookmarks.here.without_caption
        ):
            self.finish()

    def _on_busy(self, on: bool) -> None:
        self._is_sent = self._is_sent and on
        if self._is_asked and not on:
            self._is_asked = False
            self.begin()

    def eventFilter(self, field: QObject | None, event: QEvent | None) -> bool:  # noqa: N802
        """Close the fields with Escape, and keep their text when the keyboard goes elsewhere."""
        if claim_keys(event, _KEYS_OF_A_FORM):  # even on a button, they must not move the run
            return True
        is_key = isinstance(event, QKeyEvent) and event.type() == QEvent.Type.KeyPress
        if is_key and isinstance(event, QKeyEvent) and event.key() == Qt.Key.Key_Escape:
            self._close()
            return True
        if event is not None and event.type() == QEvent.Type.FocusOut:
            focus = QApplication.focusWidget()
            if focus is not None and not self.isAncestorOf(focus):
                self.finish()
        return False
