"""The commands of the stepping terminal that set, list and remove bookmarks."""

from __future__ import annotations

from emulators.cli.stepping.step_navigation import TerminalStepper
from emulators.runs.stepping.bookmarks import Bookmark, BookmarksView
from emulators.runs.stepping.refusals import NO_BOOKMARKS
from emulators.runs.stepping.stepper import Stepper


def set_caption(terminal: TerminalStepper, text: str) -> None:
    """Bookmark the current step with this caption, or change the caption of its bookmark."""
    bookmark = _view_bookmarks(terminal.stepper).make_captioned_bookmark(text)
    terminal.edits.put_bookmark(bookmark)
    print(_format_bookmark(bookmark))


def set_answer(terminal: TerminalStepper, answer: str) -> None:
    """Turn the caption of the current step into a question with this answer."""
    bookmark = _view_bookmarks(terminal.stepper).make_answered_bookmark(answer)
    terminal.edits.put_bookmark(bookmark)
    print(_format_bookmark(bookmark))


def remove_bookmark(terminal: TerminalStepper) -> None:
    """Remove the bookmark of the current step. Raises `UsageError` if it has none."""
    bookmark = _view_bookmarks(terminal.stepper).require_bookmark()
    terminal.edits.remove_bookmark(bookmark)
    print(f"Removed the bookmark at step {bookmark.step}")


def print_bookmarks(stepper: Stepper) -> None:
    """Print the bookmarks of all branches."""
    if not stepper.bookmarks:
        print(NO_BOOKMARKS)
    for bookmark in stepper.bookmarks:
        print(_format_bookmark(bookmark, is_on_other_branch=not bookmark.is_on(stepper.branch)))


def _view_bookmarks(stepper: Stepper) -> BookmarksView:
    return BookmarksView.from_step(stepper.bookmarks, stepper.branch, stepper.position)


def _format_bookmark(bookmark: Bookmark, is_on_other_branch: bool = False) -> str:
    """Return a line such as "Bookmark at step 5: Who wins? (answer: Nobody)"."""
    line = f"Bookmark at step {bookmark.step}"
    if is_on_other_branch:
        line += " of another branch"
    if bookmark.text or bookmark.answer:
        line += f": {bookmark.text}"
    if bookmark.answer:
        line += f" (answer: {bookmark.answer})"
    return line
