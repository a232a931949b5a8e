"""Undo and redo for the window and the terminal: of actions, restarts and bookmarks alike.

Moving through a run changes nothing, so it is never undone. Everything else is an edit, which
changes either the run or its bookmarks. A run is determined by its seed, its program and its
actions, so an edit only has to remember those, and undoing it replays the run.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace
from functools import cache

from emulators.engine.scenarios.actions import LIVE_FROM_START, Action
from emulators.execution.runs.stepping.action_syntax import describe_action
from emulators.execution.runs.stepping.bookmarks import Bookmark
from emulators.execution.runs.stepping.refusals import NOTHING_TO_REDO, NOTHING_TO_UNDO
from emulators.execution.runs.stepping.stepper import Checkpoint, Stepper
from emulators.support.base.usage_error import UsageError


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

    def __init__(
        self, stepper: Stepper, describe: Callable[[Action], str] = describe_action
    ) -> None:
        self._stepper = stepper
        self._describe = cache(describe)  # The window asks for `next_undo` at each step.
        self._done: list[Edit] = []
        self._undone: list[Edit] = []

    @property
    def next_undo(self) -> Edit | None:
        """The edit that `undo` would take back, or None."""
        return self._done[-1] if self._done else self._last_recorded_action()

    @property
    def next_redo(self) -> Edit | None:
        """The edit that `redo` would restore, or None."""
        return self._undone[-1] if self._undone else None

    @contextmanager
    def editing_run(self, description: str = "") -> Iterator[None]:
        """Context manager: record the block's changes to the run as a single edit.

        Nothing is recorded if the block leaves the run unchanged. Without a `description`, the edit
        is named after the last action of the run.
        """
        before = self._stepper.checkpoint()
        try:
            yield
        finally:  # the action may have been taken even if its effect was interrupted
            after = self._stepper.checkpoint()
            if not after.is_same_run(before):
                if not description:
                    description = self._describe(after.actions[-1]) if after.actions else "restart"
                self._add(RunEdit(description, before, after))

    def put_bookmark(self, bookmark: Bookmark) -> None:
        """Add a bookmark, or replace the one at its step."""
        old_bookmark = self._stepper.bookmarks.at(bookmark, bookmark.step)
        if old_bookmark != bookmark:
            subject = "bookmark" if old_bookmark is None else "caption"
            self._replace_bookmark(old_bookmark, bookmark)
            self._add(BookmarkEdit(f"{subject} at step {bookmark.step}", old_bookmark, bookmark))

    def remove_bookmark(self, bookmark: Bookmark) -> None:
        """Remove the bookmark of a step, if it has one."""
        old_bookmark = self._stepper.bookmarks.at(bookmark, bookmark.step)
        if old_bookmark is not None:
            self._replace_bookmark(old_bookmark, None)
            description = f"removal of the bookmark at step {old_bookmark.step}"
            self._add(BookmarkEdit(description, before=old_bookmark, after=None))

    def undo(self) -> Edit:
        """Take back the last edit, and return it. Raises `UsageError` if there is none.

        Undoing a change to the run moves the stepper to the step at which the user made it.
        """
        edit = self.next_undo
        if edit is None:
            raise UsageError(NOTHING_TO_UNDO)
        if isinstance(edit, BookmarkEdit):
            self._replace_bookmark(edit.after, edit.before)
        else:
            # Remember the current step, so that `redo` can return to it.
            here = self._stepper.checkpoint()
            if here.is_same_run(edit.after):  # otherwise the user has gone to another branch
                edit = replace(edit, after=here)
            self._stepper.return_to(edit.before)
        if self._done:  # otherwise the edit was an action that came with a recording
            self._done.pop()
        self._undone.append(edit)
        return edit

    def redo(self) -> Edit:
        """Restore the last edit that was undone, and return it. Raises `UsageError` without one.

        Redoing a change to the run moves the stepper to the step at which the user undid it.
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
        """Record a new edit. The edits that were undone can then no longer be redone."""
        self._done.append(edit)
        self._undone.clear()

    def _replace_bookmark(self, old: Bookmark | None, new: Bookmark | None) -> None:
        if old is not None:
            self._stepper.bookmarks.remove(old)
        if new is not None:
            self._stepper.bookmarks.put(new)

    def _last_recorded_action(self) -> RunEdit | None:
        """Return the last action up to the current step as an edit that can be undone, or None.

        This lets the user undo the actions that came with a recording, which are not in the
        history.
        """
        here = self._stepper.checkpoint()
        actions = tuple(action for action in here.actions if action.step <= here.position)
        if not actions:
            return None
        last_action = actions[-1]
        # The option `--live` and the search of a test case add actions that are not the user's.
        if last_action == LIVE_FROM_START or last_action.ends_story:
            return None
        before = Checkpoint(here.branch, actions[:-1], last_action.step)
        return RunEdit(self._describe(last_action), before, here)
