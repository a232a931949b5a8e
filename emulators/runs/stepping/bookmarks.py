"""Bookmarks: steps of a run that a person has marked, each with a caption.

A bookmark is known by what leads to it: the seed, the actions before its step, and that step. So
all branches that pass through the step share it, and no fork or undo removes one.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Protocol

from emulators.base.input_limits import MAX_CAPTION_LENGTH, check_limit
from emulators.base.phrases import replace_unprintable
from emulators.scenarios.actions import Action


class BranchLike(Protocol):
    """Interface of what decides a run, such as a branch."""

    @property
    def seed(self) -> int:
        """The random seed."""

    @property
    def actions(self) -> Sequence[Action]:
        """What a person does to the run."""


@dataclass(frozen=True)
class Bookmark:
    """A marked step and its caption, which may be empty. With an `answer` it is a question."""

    step: int
    seed: int
    actions: tuple[Action, ...]
    text: str = ""
    answer: str = ""

    @classmethod
    def at(cls, way: BranchLike, step: int) -> Bookmark:
        """Create a bookmark without a caption at a step of a branch."""
        return cls(step, way.seed, tuple(action for action in way.actions if action.step < step))

    @property
    def without_caption(self) -> Bookmark:
        """The bookmark without its caption."""
        return replace(self, text="", answer="")

    def is_on(self, way: BranchLike) -> bool:
        """Return whether a branch passes through the bookmark."""
        return self.without_caption == Bookmark.at(way, self.step)

    def with_caption(self, text: str, answer: str = "") -> Bookmark:
        """Return the bookmark with another caption. Raises `UsageError` for a very long one."""
        check_limit(max(len(text), len(answer)), MAX_CAPTION_LENGTH, "characters in a caption")
        return replace(self, text=normalize_caption(text), answer=normalize_caption(answer))


class Bookmarks:
    """The bookmarks of all branches of a run, in the order of their steps."""

    def __init__(self, saved: Iterable[Bookmark] = ()) -> None:
        self._by_place = {bookmark.without_caption: bookmark for bookmark in saved}
        self.mark_saved()

    def __iter__(self) -> Iterator[Bookmark]:
        return iter(sorted(self._by_place.values(), key=lambda bookmark: bookmark.step))

    def __len__(self) -> int:
        return len(self._by_place)

    def on_branch(self, way: BranchLike) -> list[Bookmark]:
        """Return the bookmarks of a branch."""
        return [bookmark for bookmark in self if bookmark.is_on(way)]

    def at(self, way: BranchLike, step: int) -> Bookmark | None:
        """Return the bookmark at a step of a branch, or None."""
        return self._by_place.get(Bookmark.at(way, step))

    def put(self, bookmark: Bookmark) -> None:
        """Add a bookmark, in place of the one that its step has."""
        self._by_place[bookmark.without_caption] = bookmark

    def remove(self, bookmark: Bookmark) -> None:
        """Remove the bookmark of a step, if it has one."""
        self._by_place.pop(bookmark.without_caption, None)

    @property
    def are_saved(self) -> bool:
        """Whether all captions are in a file as they are here."""
        return self._saved.issuperset(self._by_place.values())

    def mark_saved(self) -> None:
        """Take note that all bookmarks were written to a file."""
        self._saved = frozenset(self._by_place.values())


def normalize_caption(text: str) -> str:
    """Return a caption without line breaks and invisible characters."""
    return replace_unprintable(" ".join(text.split()))
