"""The menu that lists all bookmarks of a run."""

from __future__ import annotations

from functools import partial

from PyQt6.QtWidgets import QMenu

from emulators.execution.runs.stepping.bookmarks import Bookmark
from emulators.ui.window.model.session import Session
from emulators.ui.window.views.menu_items import add_note, escape_ampersands
from emulators.ui.window.views.open_questions import HIDDEN_TEXT, has_pending_question
from emulators.ui.window.widgets.labels import shorten_label


class BookmarkMenu(QMenu):
    """Lists the bookmarks of the current branch, and then all others. A click goes to one."""

    def __init__(self, session: Session) -> None:
        super().__init__("All bookmarks")
        self._session = session
        self.aboutToShow.connect(self.fill)
        self.fill()

    def fill(self) -> None:
        """List the current bookmarks, but hide captions that might give away an answer."""
        self.clear()
        snapshot = self._session.snapshot
        if snapshot is not None and snapshot.bookmarks is not None:
            hides_future = has_pending_question(snapshot)
            for bookmark in snapshot.bookmarks.on_branch:
                is_hidden = hides_future and bookmark.step > snapshot.position
                self._add_bookmark(bookmark, f"Step {bookmark.step}", hides_caption=is_hidden)
            if snapshot.bookmarks.on_other_branches:
                self.addSeparator()
            for bookmark in snapshot.bookmarks.on_other_branches:
                location = f"Step {bookmark.step} on another branch"
                self._add_bookmark(bookmark, location, hides_caption=hides_future)
        if self.isEmpty():
            add_note(self, "No bookmarks yet")

    def _add_bookmark(self, bookmark: Bookmark, location: str, *, hides_caption: bool) -> None:
        """Add an item that goes to a bookmark. `location` is a text such as "Step 7"."""
        caption = HIDDEN_TEXT if hides_caption else shorten_label(bookmark.text)
        text = f"{location}: {caption}" if caption else location
        go_to_bookmark = partial(self._session.request, "go_to_bookmark", bookmark)
        self.addAction(escape_ampersands(text), go_to_bookmark)
