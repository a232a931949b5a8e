"""Undo and redo for the window and the terminal: of actions, restarts and bookmarks alike.

Moving through a run changes nothing, so it is never undone. Everything else is an edit, which
changes either the run or its bookmarks. A run is determined by its seed, its program and its
actions, so an edit only has to remember those, and undoing it replays the run.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace

from emulators.base.usage_error import UsageError
from emulators.runs.stepping.action_syntax import describe_action
from emulators.runs.stepping.bookmarks import Bookmark
from emulators.runs.stepping.refusals import NOTHING_TO_REDO, NOTHING_TO_UNDO
from emulators.runs.stepping.stepper import Checkpoint, Stepper
from emulators.scenarios.actions import LIVE_FROM_START


@dataclass(frozen=True)
class RunEdit:
    """A change to the run itself, such as a crash, a request or a restart."""

    description: str
    before: Checkpoint
    after: Checkpoint


@dataclass(frozen=True)
class BookmarkEdit:
    """A change to one bookmark, which is None before it is added and after it is removed."""

    description: str
    before: Bookmark | None
    after: Bookmark | None


Edit = RunEdit | BookmarkEdit


class UndoHistory:
    """Keeps the edits of a stepper in order, so that they can be undone and redone.

    The actions that a recording came with can be undone too, once no later edit is left.
    Undoing or redoing a `RunEdit` replays the run, which prints its output again.
    """

    def __init__(self, stepper: Stepper) -> None:
        self._stepper = stepper
        self._done: list[Edit] = []
        self._undone: list[Edit] = []

    @property
    def next_undo(self) -> Edit | None:
        """The edit that `undo` would take back."""
        return self._done[-1] if self._done else self._last_recorded_action()

    @property
    def next_redo(self) -> Edit | None:
        """The edit that `redo` would restore."""
        return self._undone[-1] if self._undone else None

    @contextmanager
    def editing_run(self, description: str = "") -> Iterator[None]:
        """Context manager: make one edit of all that the block changes in the run, if anything.

        By default, the edit is named after the last action of the run.
        """
        before = self._stepper.checkpoint()
        try:
            yield
        finally:  # the action may have been taken even if its effect was interrupted
            after = self._stepper.checkpoint()
            if not after.is_same_run(before):
                if not description:
                    description = describe_action(after.actions[-1]) if after.actions else "restart"
                self._add(RunEdit(description, before, after))

    def put_bookmark(self, bookmark: Bookmark) -> None:
        """Add a bookmark, or replace the one at its step."""
        old = self._stepper.bookmarks.at(bookmark, bookmark.step)
        if old != bookmark:
            what = "bookmark" if old is None else "caption"
            self._replace_bookmark(old, bookmark)
            self._add(BookmarkEdit(f"{what} at step {bookmark.step}", old, bookmark))

    def remove_bookmark(self, bookmark: Bookmark) -> None:
        """Remove the bookmark of a step, if it has one."""
        old = self._stepper.bookmarks.at(bookmark, bookmark.step)
        if old is not None:
            self._replace_bookmark(old, None)
            self._add(BookmarkEdit(f"removal of the bookmark at step {old.step}", old, None))

    def undo(self) -> Edit:
        """Take back the last edit, and return it. Raises `UsageError` if there is none.

        After an edit of the run, the stepper stands where the user stood when making it.
        """
        edit = self.next_undo
        if edit is None:
            raise UsageError(NOTHING_TO_UNDO)
        if isinstance(edit, BookmarkEdit):
            self._replace_bookmark(edit.after, edit.before)
        else:
            here = self._stepper.checkpoint()
            if here.is_same_run(edit.after):  # otherwise the user has gone to another branch
                edit = replace(edit, after=here)
            self._stepper.return_to(edit.before)
        if self._done:
            self._done.pop()
        self._undone.append(edit)
        return edit

    def redo(self) -> Edit:
        """Restore the last edit that was undone, and return it. Raises `UsageError` without one.

        After an edit of the run, the stepper stands where the user stood when undoing it.
        """
        edit = self.next_redo
        if edit is None:
            raise UsageError(NOTHING_TO_REDO)
        if isinstance(edit, BookmarkEdit):
            self._replace_bookmark(edit.before, edit.after)
        else:
            self._stepper.return_to(edit.after)
        self._done.append(self._undone.pop())
        return edit

    def _add(self, edit: Edit) -> None:
        self._done.append(edit)
        self._undone.clear()

    def _replace_bookmark(self, old: Bookmark | None, new: Bookmark | None) -> None:
        if old is not None:
            self._stepper.bookmarks.remove(old)
        if new is not None:
            self._stepper.bookmarks.put(new)

    def _last_recorded_action(self) -> RunEdit | None:
        """Return the last action up to this step as an edit, for a run that was opened with it."""
        here = self._stepper.checkpoint()
        actions = tuple(action for action in here.actions if action.step <= here.position)
        if not actions or actions[-1] == LIVE_FROM_START:  # `--live` is an option, not an edit
            return None
        if actions[-1].ends_story:  # Nobody has done that at its step.
            return None
        before = Checkpoint(here.branch, actions[:-1], actions[-1].step)
        return RunEdit(describe_action(actions[-1]), before, here)
