"""Bookmarks in a recording: two optional keys of its first line, which a replay ignores.

``bookmarks`` has each with its step and caption; one on another branch than the recorded one also
has its seed and actions. ``story`` is what `watch` plays without the program.
"""

from __future__ import annotations

import contextlib
from codecs import BOM_UTF8
from collections.abc import Iterable
from pathlib import Path
from typing import Annotated, Any, NamedTuple

import msgspec

from emulators.base.usage_error import UsageError
from emulators.events.header_schema import StoredAction
from emulators.events.recording_reader import Recorded, read_header_line
from emulators.runs.stepping.bookmarks import Bookmark, BranchLike
from emulators.scenarios.actions import Action

_Count = Annotated[int, msgspec.Meta(ge=0)]


class _Stored(msgspec.Struct, omit_defaults=True):
    step: _Count
    text: str = ""
    answer: str = ""
    seed: _Count | None = None
    actions: list[Any] = []


class _Keys(msgspec.Struct):
    bookmarks: list[_Stored] = []
    story: bytes = b""


class BookmarkedRecording(NamedTuple):
    """What a recording has for a presentation, with the seed and the actions of its own branch."""

    seed: int
    actions: tuple[Action, ...]
    bookmarks: tuple[Bookmark, ...] = ()
    story: bytes = b""


def add_bookmarks_to_header(
    header: bytes, way: BranchLike, bookmarks: Iterable[Bookmark], story: bytes
) -> bytes:
    """Return the first line of the recording of a branch, with bookmarks and a story added."""
    keys = _Keys([_stored(bookmark, way) for bookmark in bookmarks], story)
    return header.rstrip().removesuffix(b"}") + b"," + msgspec.json.encode(keys)[1:] + b"\n"


def _stored(bookmark: Bookmark, way: BranchLike) -> _Stored:
    stored = _Stored(bookmark.step, bookmark.text, bookmark.answer)
    if not bookmark.is_on(way):
        stored.seed, stored.actions = (
            bookmark.seed,
            [action.to_json() for action in bookmark.actions],
        )
    return stored


def read_bookmarks(path: Path) -> BookmarkedRecording:
    """Return the bookmarks and the story of a recording. Raises `UsageError`."""
    with contextlib.closing(Recorded(path)) as recorded, path.open("rb") as file:
        header, line = recorded.header, read_header_line(file).removeprefix(BOM_UTF8)
    own = BookmarkedRecording(header.seed, tuple(map(Action.parse, header.actions)))
    try:
        keys = msgspec.json.decode(line, type=_Keys)
        bookmarks = tuple(_read(stored, own) for stored in keys.bookmarks)
    except (msgspec.MsgspecError, UsageError, UnicodeDecodeError) as error:
        words = " ".join(str(error).replace("`$.", "`").split())
        raise UsageError(f"{path}, line 1 is damaged: {words[:1].lower()}{words[1:]}") from None
    if len({bookmark.without_caption for bookmark in bookmarks}) < len(bookmarks):
        raise UsageError(f"{path}, line 1: a step has two bookmarks; merge them into one")
    return own._replace(bookmarks=bookmarks, story=keys.story)


def _read(stored: _Stored, way: BookmarkedRecording) -> Bookmark:
    if stored.seed is not None:
        msgspec.convert(stored.actions, list[StoredAction])
        way = BookmarkedRecording(stored.seed, tuple(map(Action.parse, stored.actions)))
    return Bookmark.at(way, stored.step).with_caption(stored.text, stored.answer)
