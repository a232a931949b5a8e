"""Bookmarks of a walk: what the window asks of them, and what its snapshots say of them."""

from __future__ import annotations

from dataclasses import replace

from emulators.export.saved_run import bookmarks_to_captions
from emulators.runs.stepping.bookmarks import Bookmark
from emulators.visualization.landmarks import Landmark, add_action_landmarks, find_landmarks
from emulators.visualization.sentences import collect_device_names
from emulators.window.model.run_controller import Walk
from emulators.window.model.snapshot import BookmarksView, Snapshot


class Bookmarking:
    """Requests about bookmarks, in the thread of the run."""

    def __init__(self, walk: Walk) -> None:
        self._walk = walk
        self._answered: Bookmark | None = None
        self._seen: set[Bookmark] = set()
        self._landmarks: dict[object, tuple[int, tuple[Landmark, ...]]] = {}

    def keep_bookmark(self, bookmark: Bookmark, text: str, answer: str) -> None:
        """Add a bookmark, or change its caption."""
        self._walk.edits.put_bookmark(bookmark.with_caption(text, answer))

    def remove_bookmark(self, bookmark: Bookmark) -> None:
        """Remove a bookmark."""
        self._walk.edits.remove_bookmark(bookmark)

    def go_to_bookmark(self, bookmark: Bookmark) -> None:
        """Move to a bookmark of any branch."""
        walk = self._walk
        if bookmark.is_on(walk.stepper.branch):
            walk.go_to(bookmark.step)
        else:
            walk.move_to(walk.stepper.branch_of(bookmark), bookmark.step)

    def turn(self, forwards: bool) -> None:
        """Go to the next or the last bookmark or answer; before the first, to the beginning.

        It stays at the last bookmark. Beyond that, the run goes on step by step.
        """
        walk, stepper = self._walk, self._walk.stepper
        now, bookmarks = stepper.position, stepper.bookmarks.on_branch(stepper.branch)
        here = stepper.bookmarks.at(stepper.branch, now)
        walk.pause()
        if here is not None and here.answer and (self._answered != here) == forwards:
            self._answered = here if forwards else None
        elif not forwards:
            self._answered = next((mark for mark in bookmarks[::-1] if mark.step < now), None)
            walk.go_to(0 if self._answered is None else self._answered.step)
        elif later := [mark.step for mark in bookmarks if mark.step > now]:
            walk.go_to(later[0])
        elif here is not None:
            walk.report("noted", "This is the last bookmark; press Space to continue")
        else:
            walk.step()

    def completed(self, snapshot: Snapshot) -> Snapshot:
        """Return a snapshot with the captions and landmarks of its branch."""
        stepper = self._walk.stepper
        bookmarks, own = stepper.bookmarks, stepper.bookmarks.on_branch(stepper.branch)
        here = bookmarks.at(stepper.branch, snapshot.position)
        others = tuple(bookmark for bookmark in bookmarks if bookmark not in own)
        if left := len(self._seen.intersection(others)):
            stay = "1 bookmark stays" if left == 1 else f"{left} bookmarks stay"
            self._walk.report(
                "noted", f"{stay} on the branch that you left: see Go > All bookmarks"
            )
        self._seen = set(own)
        if self._answered != here:
            self._answered = None
        place = Bookmark.at(stepper.branch, snapshot.position)
        return replace(
            snapshot,
            caption=None if here is None else bookmarks_to_captions([here])[0],
            is_answered=here is not None and bool(here.answer) and self._answered == here,
            captions=bookmarks_to_captions(own),
            landmarks=self._landmarks_of(snapshot),
            bookmarks=BookmarksView(here or place, tuple(own), others, bookmarks.are_saved),
        )

    def _landmarks_of(self, snapshot: Snapshot) -> tuple[Landmark, ...]:
        """Return the landmarks of the present branch, as far as anybody has looked at it."""
        stepper, rows = self._walk.stepper, self._walk.maker.lookahead.rows
        way = (stepper.branch, *stepper.branch.actions)
        count, known = self._landmarks.get(way, (0, ()))
        if len(rows) > count:
            known += tuple(find_landmarks(rows[count:], collect_device_names(snapshot.devices)))
            self._landmarks[way] = len(rows), known
        return add_action_landmarks(known, stepper.branch.actions, rows)
