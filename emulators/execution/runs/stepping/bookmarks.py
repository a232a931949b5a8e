"""Bookmarks: steps of a run that the user has marked, each with a caption.

A bookmark is identified by what leads to it: the seed, the actions before its step, and that step.
All branches that pass through the step therefore share it, and no fork or undo removes it.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Protocol

from emulators.engine.scenarios.actions import Action
from emulators.support.base.input_limits import MAX_CAPTION_LENGTH, check_limit
from emulators.support.base.phrases import replace_unprintable
from emulators.support.base.usage_error import UsageError


class BranchLike(Protocol):
    """Anything that determines a run by a seed and actions, such as a branch or a recording."""

    @property
    def seed(self) -> int:
        """The random seed."""

    @property
    def actions(self) -> Sequence[Action]:
        """The actions of the user."""


@dataclass(frozen=True)
class Bookmark:
    """A marked step, with the seed and the earlier actions that lead to it.

    `text` is its caption, which may be empty. With an `answer`, the caption is a question.
    """

    step: int
    seed: int
    actions: tuple[Action, ...]
    text: str = ""
    answer: str = ""

    @classmethod
    def at(cls, branch: BranchLike, step: int) -> Bookmark:
        """Create a bookmark without a caption at a step of a branch."""
        earlier_actions = tuple(action for action in branch.actions if action.step < step)
        return cls(step, branch.seed, earlier_actions)

    @property
    def without_caption(self) -> Bookmark:
        """A copy without the caption, which is equal for all bookmarks at the same location."""
        return replace(self, text="", answer="")

    def is_on(self, branch: BranchLike) -> bool:
        """Return whether a branch passes through the bookmark."""
        return self.without_caption == Bookmark.at(branch, self.step)

    def with_caption(self, text: str, answer: str = "") -> Bookmark:
        """Return a copy with another caption. Raises `UsageError` if the caption is too long."""
        check_limit(max(len(text), len(answer)), MAX_CAPTION_LENGTH, "characters in a caption")
        return replace(self, text=normalize_caption(text), answer=normalize_caption(answer))


class Bookmarks:
    """The bookmarks of all branches of a run, in the order of their steps."""

    def __init__(self, saved: Iterable[Bookmark] = ()) -> None:
        self._by_location = {bookmark.without_caption: bookmark for bookmark in saved}
        self.saved = frozenset(self._by_location.values())
        """The bookmarks as they were last read from a file or written to one."""

    def __iter__(self) -> Iterator[Bookmark]:
        return iter(sorted(self._by_location.values(), key=lambda bookmark: bookmark.step))

    def __len__(self) -> int:
        return len(self._by_location)

    def on_branch(self, branch: BranchLike) -> list[Bookmark]:
        """Return the bookmarks of a branch."""
        return [bookmark for bookmark in self if bookmark.is_on(branch)]

    def at(self, branch: BranchLike, step: int) -> Bookmark | None:
        """Return the bookmark at a step of a branch, or None."""
        return self._by_location.get(Bookmark.at(branch, step))

    def put(self, bookmark: Bookmark) -> None:
        """Add a bookmark, replacing any that is already at its step."""
        self._by_location[bookmark.without_caption] = bookmark

    def remove(self, bookmark: Bookmark) -> None:
        """Remove the bookmark of a step, if it has one."""
        self._by_location.pop(bookmark.without_caption, None)

    @property
    def are_saved(self) -> bool:
        """Whether every bookmark has been saved to a file with its current caption."""
        return self.saved.issuperset(self._by_location.values())

    def mark_saved(self) -> None:
        """Take note that all bookmarks were written to a file."""
        self.saved = frozenset(self._by_location.values())


@dataclass(frozen=True, slots=True)
class BookmarksView:
    """The bookmarks of a run relative to its current step, with helpers for the typed commands.

    It is an immutable copy, so that the window can use it outside the thread of the run.
    """

    current: Bookmark
    """The bookmark of the current step, or a new one without a caption if the step has none."""
    on_branch: tuple[Bookmark, ...]
    on_other_branches: tuple[Bookmark, ...]
    are_saved: bool

    @classmethod
    def from_step(cls, bookmarks: Bookmarks, branch: BranchLike, step: int) -> BookmarksView:
        """Return the bookmarks as they appear to a user who is at `step` of `branch`."""
        current = bookmarks.at(branch, step) or Bookmark.at(branch, step)
        on_branch = tuple(bookmarks.on_branch(branch))
        on_other_branches = tuple(bookmark for bookmark in bookmarks if bookmark not in on_branch)
        return cls(current, on_branch, on_other_branches, bookmarks.are_saved)

    @property
    def is_step_bookmarked(self) -> bool:
        """Whether `current` is an existing bookmark."""
        return self.current in self.on_branch

    def require_bookmark(self) -> Bookmark:
        """Return the bookmark of the step. Raises `UsageError` if it has none."""
        if not self.is_step_bookmarked:
            raise UsageError(f"step {self.current.step} has no bookmark; bookmark TEXT sets one")
        return self.current

    def make_captioned_bookmark(self, text: str) -> Bookmark:
        """Return the current step's bookmark with a new caption, for ``bookmark TEXT``.

        If `text` is empty, the old caption is kept.
        """
        return self.current.with_caption(text or self.current.text, self.current.answer)

    def make_answered_bookmark(self, answer: str) -> Bookmark:
        """Return the current step's bookmark with a new answer, for ``answer TEXT``.

        Raises `UsageError` if the step has no bookmark.
        """
        bookmark = self.require_bookmark()
        return bookmark.with_caption(bookmark.text, answer)


def normalize_caption(text: str) -> str:
    """Return a caption on one line, with its unprintable characters replaced."""
    return replace_unprintable(" ".join(text.split()))
