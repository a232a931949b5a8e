"""Handles the window's requests about bookmarks, and adds the bookmarks to its snapshots."""

from __future__ import annotations

from dataclasses import replace

from emulators.execution.runs.stepping.bookmarks import Bookmark, BookmarksView
from emulators.ui.window.model.run_controller import RunController
from emulators.ui.window.model.snapshot import Snapshot
from emulators.views.export.saved_run import bookmarks_to_captions


class BookmarkController:
    """Edits bookmarks and pages through them like slides. It works in the thread of the run.

    A bookmark with a question has two pages: first the question is shown, and then its answer.
    """

    def __init__(self, controller: RunController) -> None:
        self._controller = controller
        self._revealed_bookmark: Bookmark | None = None
        """The bookmark whose answer is revealed."""
        self._visible_bookmarks: set[Bookmark] = set()
        """The bookmarks on the branch of the previous snapshot."""

    def put_bookmark(self, bookmark: Bookmark, text: str, answer: str) -> None:
        """Add a bookmark with this caption, or change the caption of an existing one."""
        self._controller.edits.put_bookmark(bookmark.with_caption(text, answer))

    def remove_bookmark(self, bookmark: Bookmark) -> None:
        """Remove a bookmark, in a way that can be undone."""
        self._controller.edits.remove_bookmark(bookmark)

    def go_to_bookmark(self, bookmark: Bookmark) -> None:
        """Move to a bookmark, which may be on another branch."""
        stepper = self._controller.stepper
        if bookmark.is_on(stepper.branch):
            self._controller.go_to(bookmark.step)
        else:
            self._controller.move_to(stepper.branch_of(bookmark), bookmark.step)

    def turn_page(self, forwards: bool) -> None:
        """Go to the next or the previous bookmark or answer, as a presenter's clicker does."""
        self._controller.pause()
        stepper = self._controller.stepper
        view = BookmarksView.from_step(stepper.bookmarks, stepper.branch, stepper.position)
        if forwards:
            self._turn_forward(view)
        else:
            self._turn_back(view)

    def _turn_forward(self, view: BookmarksView) -> None:
        """Reveal the answer to the current bookmark's question, or else go to the next bookmark.

        At the last bookmark, the run stays where it is. Beyond the last bookmark, it takes one
        step.
        """
        current = view.current
        later_steps = [bookmark.step for bookmark in view.on_branch if bookmark.step > current.step]
        if current.answer and self._revealed_bookmark != current:
            self._revealed_bookmark = current
        elif later_steps:
            self._controller.go_to(later_steps[0])
        elif view.is_step_bookmarked:
            self._controller.show_note("This is the last bookmark; press Space to continue")
        else:
            self._controller.step()

    def _turn_back(self, view: BookmarksView) -> None:
        """Hide the answer of this step, or else go to the previous bookmark or the beginning."""
        current = view.current
        earlier_bookmarks = [
            bookmark for bookmark in view.on_branch if bookmark.step < current.step
        ]
        if current.answer and self._revealed_bookmark == current:
            self._revealed_bookmark = None
        elif earlier_bookmarks:
            previous_bookmark = earlier_bookmarks[-1]
            self._revealed_bookmark = previous_bookmark  # Going back shows the answer first.
            self._controller.go_to(previous_bookmark.step)
        else:
            self._revealed_bookmark = None
            self._controller.go_to(0)

    def add_to_snapshot(self, snapshot: Snapshot) -> Snapshot:
        """Return a copy of a snapshot with the bookmarks and captions of its branch."""
        stepper = self._controller.stepper
        view = BookmarksView.from_step(stepper.bookmarks, stepper.branch, snapshot.position)
        self._report_bookmarks_left_behind(view)

        bookmark = stepper.bookmarks.at(stepper.branch, snapshot.position)
        if self._revealed_bookmark != bookmark:
            self._revealed_bookmark = None
        caption = None
        is_answered = False
        if bookmark is not None:
            (caption,) = bookmarks_to_captions([bookmark])
            is_answered = bool(bookmark.answer) and self._revealed_bookmark == bookmark

        return replace(
            snapshot,
            caption=caption,
            is_answered=is_answered,
            captions=bookmarks_to_captions(view.on_branch),
            bookmarks=view,
        )

    def _report_bookmarks_left_behind(self, view: BookmarksView) -> None:
        count = len(self._visible_bookmarks.intersection(view.on_other_branches))
        if count > 0:
            subject = "1 bookmark stays" if count == 1 else f"{count} bookmarks stay"
            note = f"{subject} on the branch that you left: see Go > All bookmarks"
            self._controller.show_note(note)
        self._visible_bookmarks = set(view.on_branch)
