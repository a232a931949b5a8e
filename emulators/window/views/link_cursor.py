"""Lets the keyboard reach the links of a text: Up and Down select one, Shift+Return follows it.

Qt would use Tab and Return for that, but those are published keys of the window.
"""

from __future__ import annotations

from typing import NamedTuple

from PyQt6.QtCore import QEvent, QObject, QPoint, Qt, QUrl
from PyQt6.QtGui import QKeyEvent, QTextCursor
from PyQt6.QtWidgets import QTextBrowser

_DIRECTIONS = {Qt.Key.Key_Down.value: 1, Qt.Key.Key_Up.value: -1}
_RETURN_KEYS = (Qt.Key.Key_Return, Qt.Key.Key_Enter)


class _Link(NamedTuple):
    """The `target` of a link, and the positions at which its text begins and ends."""

    target: str
    start: int
    end: int


class LinkCursor(QObject):
    """Selects the links of a view with the arrow keys. Beyond the last one, the keys scroll."""

    def __init__(self, view: QTextBrowser) -> None:
        super().__init__(view)
        self._view = view
        self._selected: _Link | None = None
        view.installEventFilter(self)

    def restore(self) -> None:
        """Select the nearest link with the same target again, after the text has been replaced."""
        old = self._selected
        self._selected = None
        if old is None:
            return
        same = [link for link in self._links() if link.target == old.target]
        if same:
            self._select(min(same, key=lambda link: abs(link.start - old.start)))

    def eventFilter(self, watched: QObject | None, event: QEvent | None) -> bool:  # noqa: N802
        """Handle the keys, and drop the selection when the view loses the keyboard."""
        if event is not None and event.type() == QEvent.Type.FocusOut:
            self._deselect()
        if not isinstance(event, QKeyEvent) or event.type() != QEvent.Type.KeyPress:
            return False
        if event.key() in _RETURN_KEYS and self._selected is not None:
            self._view.anchorClicked.emit(QUrl(self._selected.target))
            return True
        is_shifted = bool(event.modifiers() & Qt.KeyboardModifier.ShiftModifier)
        if event.key() in _DIRECTIONS and not is_shifted:
            return self._move(_DIRECTIONS[event.key()])
        return False

    def _move(self, direction: int) -> bool:
        """Select the next or the previous link, and return whether there is one."""
        links = self._links()
        if self._selected is None:  # begin with the first link that is in view
            top = self._view.cursorForPosition(QPoint(0, 0)).position()
            candidates = [link for link in links if link.end > top]
        elif direction > 0:
            candidates = [link for link in links if link.start > self._selected.start]
        else:
            candidates = [link for link in reversed(links) if link.start < self._selected.start]
        if candidates:
            self._select(candidates[0])
        return bool(candidates)

    def _select(self, link: _Link) -> None:
        self._selected = link
        cursor = self._view.textCursor()
        cursor.setPosition(link.end)
        cursor.setPosition(link.start, QTextCursor.MoveMode.KeepAnchor)
        self._view.setTextCursor(cursor)

    def _deselect(self) -> None:
        if self._selected is not None:
            self._selected = None
            cursor = self._view.textCursor()
            cursor.clearSelection()
            self._view.setTextCursor(cursor)

    def _links(self) -> list[_Link]:
        """Return all links. Neighbors in a paragraph count as one if they have the same target."""
        document = self._view.document()
        assert document is not None
        links: list[_Link] = []
        block = document.begin()
        while block.isValid():
            offset = block.position()
            for piece in block.textFormats():
                target = piece.format.anchorHref()
                start = offset + piece.start
                if not target:
                    continue
                if links and links[-1].target == target and links[-1].start >= offset:
                    start = links.pop().start
                links.append(_Link(target, start, offset + piece.start + piece.length))
            block = block.next()
        return links
