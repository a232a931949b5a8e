"""Commands of the stepping terminal that set, list and remove bookmarks."""

from __future__ import annotations

from emulators.base.usage_error import UsageError
from emulators.cli.stepping.step_navigation import Walk
from emulators.runs.stepping.bookmarks import Bookmark
from emulators.runs.stepping.stepper import Stepper


def _bookmark(walk: Walk, text: str) -> None:
    branch = walk.stepper.branch
    position = walk.stepper.position
    old = walk.stepper.bookmarks.at(branch, position) or Bookmark.at(branch, position)
    _put(walk, old.with_caption(text or old.text, old.answer))


def _answer(walk: Walk, text: str) -> None:
    old = _present(walk.stepper)
    _put(walk, old.with_caption(old.text, text))


def _put(walk: Walk, bookmark: Bookmark) -> None:
    walk.edits.put_bookmark(bookmark)
    print(_line(bookmark))


def _unbookmark(walk: Walk, text: str) -> None:
    walk.edits.remove_bookmark(_present(walk.stepper))
    print(f"Removed the bookmark at step {walk.stepper.position}")


def _list(walk: Walk, text: str) -> None:
    print_all(walk.stepper)


def _present(stepper: Stepper) -> Bookmark:
    bookmark = stepper.bookmarks.at(stepper.branch, stepper.position)
    if bookmark is None:
        raise UsageError(f"step {stepper.position} has no bookmark; bookmark TEXT sets one")
    return bookmark


def print_all(stepper: Stepper) -> None:
    """Print the bookmarks of all branches."""
    for bookmark in stepper.bookmarks:
        print(_line(bookmark, "" if bookmark.is_on(stepper.branch) else " of another branch"))
    if not stepper.bookmarks:
        print("There are no bookmarks; bookmark TEXT sets one")


def _line(bookmark: Bookmark, where: str = "") -> str:
    answer = bookmark.answer and f" (answer: {bookmark.answer})"
    return f"Bookmark at step {bookmark.step}{where}: {bookmark.text}{answer}".removesuffix(": ")


COMMANDS = (
    (
        "bookmark",
        "[TEXT]",
        "bookmark this step, with TEXT as its caption",
        _bookmark,
        "bookmark Who wins?",
    ),
    (
        "answer",
        "[TEXT]",
        "turn this step's caption into a question, with TEXT as its answer",
        _answer,
        "answer Nobody",
    ),
    ("unbookmark", "", "remove the bookmark from this step", _unbookmark, ""),
    ("bookmarks", "", "list the bookmarks", _list, ""),
)
"""Each command's word, argument, help text, function and example."""
