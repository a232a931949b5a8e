"""Stores bookmarks in a recording, under two optional keys of its header that a replay ignores.

- ``bookmarks`` lists the step and the caption of each bookmark. A bookmark that is not on the
  recorded branch also has its own seed and actions.
- ``story`` is what the command `watch` plays without the program.
"""

from __future__ import annotations

import contextlib
import filecmp
import sys
from codecs import BOM_UTF8
from collections.abc import Iterable
from pathlib import Path
from typing import Annotated, Any, NamedTuple

import msgspec

from emulators.engine.events.header_schema import StoredAction
from emulators.engine.events.recording_reader import Recorded, read_header_line
from emulators.engine.scenarios.actions import Action
from emulators.execution.runs.stepping.bookmarks import Bookmark, BranchLike
from emulators.support.base.file_copies import keep_copy, list_copies
from emulators.support.base.old_rules import NO_OLD_RULES, UNTIL_1_3, OldRules
from emulators.support.base.usage_error import UsageError

_NonNegativeInt = Annotated[int, msgspec.Meta(ge=0)]


class _StoredBookmark(msgspec.Struct, omit_defaults=True):
    """A bookmark as JSON. It has a seed and actions only if it is not on the recorded branch."""

    step: _NonNegativeInt
    text: str = ""
    answer: str = ""
    seed: _NonNegativeInt | None = None
    actions: list[Any] = []
    fifth_release: bool = True
    """Whether its own branch follows the rules of `UNTIL_1_3`. No recorded event could tell."""


class _BookmarkKeys(msgspec.Struct):
    """The keys that this module adds to the header."""

    bookmarks: list[_StoredBookmark] = []
    story: bytes = b""


class BookmarkedRecording(NamedTuple):
    """The bookmarks and the story of a recording, with the seed and actions of its own branch."""

    seed: int
    actions: tuple[Action, ...]
    bookmarks: tuple[Bookmark, ...] = ()
    story: bytes = b""
    old_rule_keys: tuple[str, ...] = ()
    """The keys of the old rules that the other branches need."""


def add_bookmarks_to_header(
    header: bytes,
    branch: BranchLike,
    bookmarks: Iterable[Bookmark],
    story: bytes,
    old_rules: OldRules = NO_OLD_RULES,
) -> bytes:
    """Return the header line of a recording of `branch`, with bookmarks and a story added."""
    stored = [_encode_bookmark(bookmark, branch, old_rules) for bookmark in bookmarks]
    added_keys = msgspec.json.encode(_BookmarkKeys(stored, story))
    # Splice the two JSON objects, which leaves the existing keys exactly as they were written.
    return header.rstrip().removesuffix(b"}") + b"," + added_keys.removeprefix(b"{") + b"\n"


def _encode_bookmark(
    bookmark: Bookmark, recorded_branch: BranchLike, old_rules: OldRules
) -> _StoredBookmark:
    """Convert a bookmark for storage, with its seed and actions if it is on another branch."""
    stored = _StoredBookmark(bookmark.step, bookmark.text, bookmark.answer)
    if not bookmark.is_on(recorded_branch):
        stored.seed = bookmark.seed
        stored.actions = [action.to_json() for action in bookmark.actions]
        stored.fifth_release = old_rules.includes(UNTIL_1_3)
    return stored


def has_bookmarks(path: Path) -> bool:
    """Return whether a path leads to a recording into which somebody has saved bookmarks."""
    try:
        with path.open("rb") as file:
            header_line = read_header_line(file).removeprefix(BOM_UTF8)
        return bool(msgspec.json.decode(header_line).get("bookmarks"))
    except OSError, msgspec.MsgspecError, UnicodeDecodeError:
        return False


def back_up_bookmarks(path: Path, known_bookmarks: Iterable[Bookmark]) -> None:
    """Keep a copy of a recording that is about to be replaced, if it has an unknown bookmark."""
    if not path.is_file() or not has_bookmarks(path):
        return
    with contextlib.suppress(UsageError):  # Damaged captions are worth a copy too.
        if set(read_bookmarks(path).bookmarks).issubset(known_bookmarks):
            return
    with contextlib.suppress(OSError):
        if any(filecmp.cmp(path, copy, shallow=False) for copy in list_copies(path)):
            return  # as after a failed attempt to replace it
    copy = keep_copy(path)
    # Most runs are recorded while `sys.stderr` is captured, to silence the program.
    if sys.__stderr__ is not None:
        print(f"{path} has bookmarks, so a copy is kept as {copy}", file=sys.__stderr__)


def read_bookmarks(path: Path) -> BookmarkedRecording:
    """Read the bookmarks and the story of a recording. Raises `UsageError` if they are damaged."""
    with contextlib.closing(Recorded(path)) as recorded, path.open("rb") as file:
        header = recorded.header
        header_line = read_header_line(file).removeprefix(BOM_UTF8)
    recording = BookmarkedRecording(header.seed, tuple(map(Action.parse, header.actions)))
    try:
        keys = msgspec.json.decode(header_line, type=_BookmarkKeys)
        bookmarks = tuple(_decode_bookmark(stored, recording) for stored in keys.bookmarks)
    except (msgspec.MsgspecError, UsageError, UnicodeDecodeError) as error:
        message = str(error).replace("`$.", "`")  # msgspec starts the path of a key with "$.".
        message = " ".join(message.split())
        clause = message[:1].lower() + message[1:]
        raise UsageError(f"{path}, line 1 is damaged: {clause}") from None
    distinct_locations = {bookmark.without_caption for bookmark in bookmarks}
    if len(distinct_locations) < len(bookmarks):
        raise UsageError(f"{path}, line 1: a step has two bookmarks; merge them into one")
    if any(stored.seed is not None and stored.fifth_release for stored in keys.bookmarks):
        recording = recording._replace(old_rule_keys=(UNTIL_1_3,))
    return recording._replace(bookmarks=bookmarks, story=keys.story)


def _decode_bookmark(stored: _StoredBookmark, recorded_branch: BranchLike) -> Bookmark:
    """Restore a bookmark. It is on the recorded branch unless it has a seed of its own."""
    branch = recorded_branch
    if stored.seed is not None:
        msgspec.convert(stored.actions, list[StoredAction])  # Raises if an action is malformed.
        actions = tuple(Action.parse(action) for action in stored.actions)
        branch = BookmarkedRecording(stored.seed, actions)
    return Bookmark.at(branch, stored.step).with_caption(stored.text, stored.answer)
