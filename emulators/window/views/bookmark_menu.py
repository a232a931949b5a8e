"""Menu with all bookmarks of a run."""

from __future__ import annotations

from functools import partial

from PyQt6.QtWidgets import QMenu

from emulators.runs.stepping.bookmarks import Bookmark
from emulators.window.model.session import Session
from emulators.window.views.open_questions import HIDDEN, has_pending_question
from emulators.window.widgets.theme import short


class BookmarkMenu(QMenu):
    """Lists the bookmarks of this branch, and then those of the others. A click goes there."""

    def __init__(self, session: Session) -> None:
        super().__init__("All bookmarks")
        self._session = session
        self.aboutToShow.connect(self.fill)
        self.fill()

    def fill(self) -> None:
        """List the bookmarks that the run has now."""
        self.clear()
        snapshot = self._session.snapshot
        if snapshot is not None and snapshot.bookmarks is not None:
            keeps_secrets = has_pending_question(snapshot)
            for bookmark in snapshot.bookmarks.on_branch:
                self._add(bookmark, "", keeps_secrets and bookmark.step > snapshot.position)
            if snapshot.bookmarks.on_other_branches:
                self.addSeparator()
            for bookmark in snapshot.bookmarks.on_other_branches:
                self._add(bookmark, " on another branch", keeps_secrets)
        if self.isEmpty() and (placeholder := self.addAction("No bookmarks yet")):
            placeholder.setEnabled(False)

    def _add(self, bookmark: Bookmark, branch: str, is_hidden: bool) -> None:
        caption = HIDDEN if is_hidden else short(bookmark.text)
        text = f"Step {bookmark.step}{branch}"
        if caption:
            text += f": {caption}"
        go_there = partial(self._session.request, "go_to_bookmark", bookmark)
        self.addAction(text.replace("&", "&&"), go_there)
