"""Caption of a step: the line below the headline, and the fields in which it is typed."""

from __future__ import annotations

from dataclasses import replace
from math import ceil

from PyQt6.QtCore import QEvent, QObject, Qt
from PyQt6.QtGui import QKeyEvent, QMouseEvent, QPainter, QPaintEvent
from PyQt6.QtWidgets import QApplication, QHBoxLayout, QLabel, QWidget

from emulators.base.input_limits import MAX_CAPTION_LENGTH
from emulators.runs.stepping.bookmarks import Bookmark
from emulators.window.model.session import Session
from emulators.window.model.snapshot import Snapshot
from emulators.window.views.headline import largest_type
from emulators.window.widgets.basic import (
    FlatButton,
    LineEdit,
    changes_room,
    describe_widget,
    signal,
)
from emulators.window.widgets.text_block import Span, TextBlock, fitted
from emulators.window.widgets.theme import LEAST_TYPE, MARGIN, Theme, color

STAR = "★"
_LARGER, _LINE, _BELOW = 1.25, 1.26, 6
_LEADING_LINES = 1.6
"""Height in a presentation, in lines: a long caption has two in somewhat smaller type."""


class CaptionStrip(QWidget):
    """Line with the caption of a step. It is as high as the longest one, so that nothing jumps.

    In a presentation and on a slide it is the largest line, and names no keys.
    """

    double_clicked = signal()

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self._session = session
        self.block = TextBlock((), self.font(), 0)
        self._measured: object = None
        self._is_covered = False
        self.setAccessibleName("Caption")
        self.hide()
        session.moved.connect(lambda snapshot: self._refresh())
        session.theme_changed.connect(lambda theme: self._refresh())

    @property
    def text(self) -> str:
        """The visible text without its star, or an empty one."""
        return "".join(span.text for span in self.block.spans).removeprefix(STAR).strip()

    def cover(self, on: bool) -> None:
        """Give the room of the line to the fields in which a caption is typed, or take it back."""
        self._is_covered = on
        self._refresh()

    def ground(self, theme: Theme) -> str:
        """Return the color behind the text."""
        return theme.window

    def spans(self, snapshot: Snapshot, theme: Theme, size: float) -> list[Span]:
        """Return a caption, a question or its answer; between captions, which key goes on."""
        caption, is_answered = snapshot.caption, snapshot.is_answered
        small, leads = max(LEAST_TYPE, 0.75 * size), self._session.is_presented
        if caption is None:
            return [Span(self._between(snapshot), small, theme.muted)] * (not leads)
        star = Span(f"{STAR} ", size, theme.inside)
        if not caption.answer:
            return [star, Span(caption.text, size, theme.text, bold=leads)]
        title = Span("Answer: " if is_answered else "Guess first: ", size, theme.inside, bold=True)
        if is_answered:
            return [star, title, Span(caption.answer, size, theme.text, bold=leads)]
        hint = f"{self._keys[0]} shows the answer".replace(" ", "\u00a0")
        question = [star, title, Span(f"{caption.text}  ", size, theme.text, bold=leads)]
        return question + [Span(hint, small, theme.muted)] * (not leads)

    @property
    def _keys(self) -> tuple[str, str, str]:
        """The keys that go on and back, and where they go."""
        if self._session.story is None:
            return "Page Down", "Page Up", "bookmark"
        return "Space", "B", "caption"

    def _between(self, snapshot: Snapshot) -> str:
        on, back, where = self._keys
        if all(caption.step < snapshot.position for caption in snapshot.captions):
            return f"{back} goes back to the last {where}"
        return f"{on} goes to the next {where}"

    def _block(self, snapshot: Snapshot) -> TextBlock:
        whole, size = self.parentWidget() or self, _LARGER * self.fontInfo().pixelSize()
        if self._session.is_presented:
            size = largest_type(whole)
        height = _LINE * size * (_LEADING_LINES if self._session.is_presented else 2)
        return fitted(
            lambda size: self.spans(snapshot, self._session.theme, size),
            *(size, self.font(), whole.width() - 2 * MARGIN, height),
        )

    def _refresh(self) -> None:
        snapshot = self._session.snapshot
        if snapshot is None or not snapshot.captions or self._is_covered:
            self.block = TextBlock((), self.font(), 0)
            self.hide()
            return
        self.block = self._block(snapshot)
        room = (
            snapshot.captions,
            (self.parentWidget() or self).width(),
            self.font(),
            self._session.is_presented,
        )
        if room != self._measured:
            self._measured = room
            blocks = (
                self._block(replace(snapshot, caption=caption, is_answered=told))
                for caption in snapshot.captions
                for told in (False, True)
            )
            self.setFixedHeight(ceil(max(block.height for block in blocks)) + _BELOW)
        self.setAccessibleDescription(self.text)
        self.show()
        self.update()

    def event(self, event: QEvent | None) -> bool:
        """Wrap the text anew for another width or type."""
        if changes_room(event):
            self._refresh()
        return super().event(event)

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint the text."""
        with QPainter(self) as painter:
            painter.fillRect(self.rect(), color(self.ground(self._session.theme)))
            self.block.paint(painter, MARGIN, 0)

    def mouseDoubleClickEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Ask for the fields in which the caption is changed."""
        self.double_clicked.emit()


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
        layout = QHBoxLayout(self)
        layout.setContentsMargins(MARGIN, 0, MARGIN, _BELOW)
        parts = (
            (QLabel(STAR), 0),
            (self.text, 5),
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
    def has_unsaved(self) -> bool:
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
            self._session.request("keep_bookmark", bookmark, self.text.text(), self.answer.text())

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
        is_key = isinstance(event, QKeyEvent) and event.type() == QEvent.Type.KeyPress
        if is_key and isinstance(event, QKeyEvent) and event.key() == Qt.Key.Key_Escape:
            self._close()
            return True
        if event is not None and event.type() == QEvent.Type.FocusOut:
            focus = QApplication.focusWidget()
            if focus is not None and not self.isAncestorOf(focus):
                self.finish()
        return False
