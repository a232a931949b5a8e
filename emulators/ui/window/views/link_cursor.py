"""Lets the keyboard reach the links of a text: Up and Down select one, Shift+Return follows it.

Qt would use Tab and Return for that, but those are published shortcuts of the window.
"""

from __future__ import annotations

from typing import NamedTuple

from PyQt6.QtCore import QEvent, QObject, QPoint, QUrl
from PyQt6.QtGui import QKeyEvent, QTextBlock, QTextCursor
from PyQt6.QtWidgets import QTextBrowser

from emulators.ui.window.views.input_events import VERTICAL_DIRECTIONS, is_shift_held
from emulators.ui.window.widgets.keyboard import ENTER_KEYS


class _TextLink(NamedTuple):
    """The `target` of a link, and the positions in the document at which it starts and ends."""

    target: str
    start: int
    end: int


class LinkCursor(QObject):
    """Selects the links of a view with the arrow keys. Beyond the last link, the keys scroll."""

    def __init__(self, view: QTextBrowser) -> None:
        super().__init__(view)
        self._view = view
        self._selected_link: _TextLink | None = None
        view.installEventFilter(self)

    def restore(self) -> None:
        """After the text was replaced, select the nearest link with the same target as before."""
        old_link = self._selected_link
        if old_link is None:
            return
        self._selected_link = None
        candidates = [link for link in self._find_links() if link.target == old_link.target]
        if candidates:
            nearest_link = min(candidates, key=lambda link: abs(link.start - old_link.start))
            self._select(nearest_link)

    def eventFilter(self, watched: QObject | None, event: QEvent | None) -> bool:  # noqa: N802
        """Handle the keys of the view, and drop the selection when it loses the focus."""
        if event is not None and event.type() == QEvent.Type.FocusOut:
            self._deselect()
        if not isinstance(event, QKeyEvent) or event.type() != QEvent.Type.KeyPress:
            return False
        key = event.key()
        if key in ENTER_KEYS and self._selected_link is not None:
            self._view.anchorClicked.emit(QUrl(self._selected_link.target))
            return True
        if key in VERTICAL_DIRECTIONS and not is_shift_held(event):
            return self._select_next(VERTICAL_DIRECTIONS[key])
        return False

    def _select_next(self, direction: int) -> bool:
        """Select the next link (1) or the previous one (-1), and return whether there is one.

        If no link is selected yet, select the first one in view.
        """
        links = self._find_links()
        current_link = self._selected_link
        if current_link is None:
            first_visible_position = self._view.cursorForPosition(QPoint(0, 0)).position()
            candidates = [link for link in links if link.end > first_visible_position]
        elif direction > 0:
            candidates = [link for link in links if link.start > current_link.start]
        else:
            candidates = [link for link in reversed(links) if link.start < current_link.start]
        if not candidates:
            return False
        self._select(candidates[0])
        return True

    def _select(self, link: _TextLink) -> None:
        self._selected_link = link
        # The view scrolls to the cursor, so select backward to show the start of a long link.
        cursor = self._view.textCursor()
        cursor.setPosition(link.end)
        cursor.setPosition(link.start, QTextCursor.MoveMode.KeepAnchor)
        self._view.setTextCursor(cursor)

    def _deselect(self) -> None:
        if self._selected_link is not None:
            self._selected_link = None
            cursor = self._view.textCursor()
            cursor.clearSelection()
            self._view.setTextCursor(cursor)

    def _find_links(self) -> list[_TextLink]:
        document = self._view.document()
        assert document is not None
        links = []
        block = document.begin()
        while block.isValid():
            links.extend(_find_links_in_paragraph(block))
            block = block.next()
        return links


def _find_links_in_paragraph(block: QTextBlock) -> list[_TextLink]:
    """Return the links of a paragraph. Consecutive links with the same target count as one."""
    links: list[_TextLink] = []
    for format_range in block.textFormats():
        target = format_range.format.anchorHref()
        if not target:
            continue
        start = block.position() + format_range.start
        end = start + format_range.length
        if links and links[-1].target == target:
            links[-1] = links[-1]._replace(end=end)
        else:
            links.append(_TextLink(target, start, end))
    return links
