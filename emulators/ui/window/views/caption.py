"""The editor in which the user types the caption of a bookmark."""

from __future__ import annotations

from PyQt6.QtCore import QEvent, QObject, Qt
from PyQt6.QtGui import QKeyEvent
from PyQt6.QtWidgets import QApplication, QHBoxLayout, QLabel, QWidget

from emulators.execution.runs.stepping.bookmarks import Bookmark
from emulators.support.base.input_limits import MAX_CAPTION_LENGTH
from emulators.ui.window.model.session import Session
from emulators.ui.window.model.snapshot import Snapshot
from emulators.ui.window.views.headline_text import STAR
from emulators.ui.window.widgets.buttons import FlatButton
from emulators.ui.window.widgets.keyboard import ENTER_KEYS, claim_keys
from emulators.ui.window.widgets.qt_helpers import describe_widget, signal
from emulators.ui.window.widgets.text_fields import LineEdit
from emulators.ui.window.widgets.theme import MARGIN

_FORM_KEYS = (Qt.Key.Key_Space, Qt.Key.Key_Tab, *ENTER_KEYS)
"""Shortcuts of the window that must not move the run while the editor has the focus."""


class CaptionEditor(QWidget):
    """Edits the caption of the current step's bookmark, and its answer if it is a question.

    Escape discards what was typed. Leaving the editor in any other way keeps it.
    """

    toggled = signal(bool)
    """Emitted when the editor opens or closes."""

    def __init__(self, session: Session) -> None:
        super().__init__()
        self._session = session
        self._bookmark: Bookmark | None = None
        """The bookmark that is being edited, or None while the editor is closed."""
        self._opens_after_pause = False
        self._is_request_pending = False

        self.caption_field = self._create_field("Caption", "Caption for this step")
        self.answer_field = self._create_field("Answer", "Answer, if it is a question")
        self.done_button = FlatButton("Done", "Save the bookmark and its caption\nReturn", self)
        self.done_button.is_primary = True
        self.done_button.clicked.connect(self.finish)
        self.done_button.installEventFilter(self)
        self.remove_button = FlatButton("Remove", "Remove the bookmark from this step", self)
        self.remove_button.clicked.connect(self.remove)
        self.remove_button.installEventFilter(self)

        layout = QHBoxLayout(self)
        layout.setContentsMargins(MARGIN, 0, MARGIN, 0)
        layout.addWidget(QLabel(STAR))
        layout.addWidget(self.caption_field, stretch=3)
        layout.addWidget(self.answer_field, stretch=2)
        layout.addWidget(self.done_button)
        layout.addWidget(self.remove_button)
        self.hide()

        session.moved.connect(self._on_moved)
        session.busy.connect(self._on_busy_changed)

    def _create_field(self, name: str, hint: str) -> LineEdit:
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
        """Whether the run has bookmarks that are not saved to a file, or is about to get one."""
        if self._is_request_pending:
            return True
        snapshot = self._session.snapshot
        if snapshot is None or snapshot.bookmarks is None:
            return False
        return not snapshot.bookmarks.are_saved

    def begin(self) -> None:
        """Open the editor for the current step's bookmark. A run that plays is paused first."""
        if self._session.is_running:
            # We do not know yet at which step the run will stop.
            self._opens_after_pause = True
            self._session.pause()
            return
        if self._bookmark is None:
            snapshot = self._session.snapshot
            if snapshot is None or snapshot.bookmarks is None:
                return
            self._bookmark = snapshot.bookmarks.current
            self.caption_field.setText(self._bookmark.text)
            self.answer_field.setText(self._bookmark.answer)
            self.toggled.emit(True)
            self.show()
        self.caption_field.setFocus()

    def finish(self) -> None:
        """If the editor is open, close it and store what was typed in the bookmark."""
        bookmark = self._bookmark
        if bookmark is None:
            return
        self._close()
        self._is_request_pending = True
        caption = self.caption_field.text()
        answer = self.answer_field.text()
        self._session.request("put_bookmark", bookmark, caption, answer)

    def remove(self) -> None:
        """Close the editor, and remove the bookmark of the current step."""
        self._close()
        snapshot = self._session.snapshot
        if snapshot is not None and snapshot.bookmarks is not None:
            self._session.request("remove_bookmark", snapshot.bookmarks.current)

    def _close(self) -> None:
        """Close the editor without storing anything."""
        if self._bookmark is None:
            return
        # This comes first, because the editor calls `finish` when it loses the focus.
        self._bookmark = None
        self.toggled.emit(False)
        self.hide()

    def _on_moved(self, snapshot: Snapshot) -> None:
        if self._bookmark is None or snapshot.bookmarks is None:
            return
        if self._bookmark.without_caption != snapshot.bookmarks.current.without_caption:
            self.finish()

    def _on_busy_changed(self, is_busy: bool) -> None:
        if is_busy:
            return
        self._is_request_pending = False
        if self._opens_after_pause:
            self._opens_after_pause = False
            self.begin()

    def eventFilter(self, watched: QObject | None, event: QEvent | None) -> bool:  # noqa: N802
        """Cancel the edit on Escape, and finish it when the focus leaves the editor."""
        if claim_keys(event, _FORM_KEYS):
            return True
        if _is_escape_press(event):
            self._close()
            return True
        if event is not None and event.type() == QEvent.Type.FocusOut:
            focus_widget = QApplication.focusWidget()
            if focus_widget is not None and not self.isAncestorOf(focus_widget):
                self.finish()
        return False


def _is_escape_press(event: QEvent | None) -> bool:
    return (
        isinstance(event, QKeyEvent)
        and event.type() == QEvent.Type.KeyPress
        and event.key() == Qt.Key.Key_Escape
    )
