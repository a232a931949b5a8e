"""Carries out the stepping commands that the user types in the window.

`emulators.execution.runs.stepping.command_syntax` parses them, as it does for the terminal. The
handlers here work in the window's thread, so they read the latest snapshot and send requests to the
run.
"""

from __future__ import annotations

import os
from functools import partial

from emulators.execution.runs.stepping.bookmarks import Bookmark, BookmarksView
from emulators.execution.runs.stepping.command_syntax import (
    ACTION_KEYWORDS,
    CommandHandlers,
    dispatch_command,
    split_command,
)
from emulators.execution.runs.stepping.refusals import NO_BOOKMARKS, check_device_index
from emulators.support.base.input_limits import check_digits
from emulators.support.base.usage_error import UsageError
from emulators.ui.window.model.refusals import NOT_LOADED, STORY_IS_READ_ONLY
from emulators.ui.window.model.session import NO_SELECTION, Session
from emulators.ui.window.model.snapshot import Snapshot
from emulators.views.visualization.description import NOBODY

_COMMANDS_OF_RUN = (*ACTION_KEYWORDS, "pick", "only")
"""The commands that may name messages, which only the thread of the run knows."""
_COMMANDS_WITH_NUMBERS = ("goto", "only", "queue", "pick", "menu", "state")


class TypedCommands:
    """Carries out typed commands for the run of a session.

    A command that only shows something emits the session's signal `view_wanted` with its keyword.
    """

    def __init__(self, session: Session) -> None:
        self._session = session
        self._handlers: CommandHandlers = {
            "step": session.step,
            "back": session.back,
            "goto": partial(session.request, "go_to"),
            "until": partial(session.request, "run_until"),
            "next": partial(session.go_to_change, forwards=True),
            "moment": partial(session.request, "go_to_key_moment"),
            "together": self._toggle_broadcasts,
            "exit": partial(session.request, "finish"),
            "quit": partial(session.view_wanted.emit, "quit"),
            "queue": self._show_queue,
            "undo": session.undo,
            "redo": session.redo,
            "menu": partial(self._show_device, "menu"),
            "state": partial(self._show_device, "state"),
            "why": session.ask,
            "explore": session.explore,
            "code": self._toggle_code,
            "bookmark": self._set_caption,
            "answer": self._set_answer,
            "unbookmark": self._remove_bookmark,
            "bookmarks": self._list_bookmarks,
            "save": self._save,
            "help": partial(session.view_wanted.emit, "help"),
        }

    @property
    def keywords(self) -> list[str]:
        """The first words of all commands and actions."""
        return [*self._handlers, *_COMMANDS_OF_RUN]

    def execute(self, line: str) -> None:
        """Carry out a typed line. If that is not possible, the session's `failed` says why."""
        keyword, argument = split_command(line)
        try:
            if keyword in _COMMANDS_WITH_NUMBERS:
                check_digits(argument, where="the command")  # A huge number is slow to parse.
            if keyword in _COMMANDS_OF_RUN:
                self._session.request("execute_typed", line)
                return
            if keyword in ("queue", "menu", "state"):
                argument = self._session.shown_devices.translate(argument)
            dispatch_command(keyword, argument, self._handlers)
        except UsageError as error:
            self._session.failed.emit(str(error))

    def _require_snapshot(self) -> Snapshot:
        if self._session.snapshot is None:
            raise UsageError(NOT_LOADED)
        return self._session.snapshot

    def _check_device(self, index: int) -> None:
        """Raise `UsageError` unless the run has a device with this index."""
        check_device_index(index, len(self._require_snapshot().devices))

    # -- what is shown

    def _toggle_broadcasts(self) -> None:
        self._session.join_broadcasts(not self._session.step_filter.broadcasts)

    def _toggle_code(self) -> None:
        self._session.show_code(not self._session.shows_code)

    def _show_device(self, view: str, index: int | None) -> None:
        """Select a device, and ask the window for a view of it.

        Without an index, the selection stays. If there is none, the acting device is selected.
        """
        if index is not None:
            self._check_device(index)
            self._session.select_device(index)
        elif self._session.selected_device == NO_SELECTION:
            actor = self._require_snapshot().step.actor
            self._session.select_device(0 if actor == NOBODY else actor)
        self._session.view_wanted.emit(view)

    def _show_queue(self, device: int | None) -> None:
        """Show the list of messages in transit. With a device, select the first message to it."""
        if device is not None:
            self._check_device(device)
        waiting = self._session.waiting
        serials = [message.serial for message in waiting if message.destination == device]
        self._session.view_wanted.emit("queue")
        if serials:
            self._session.select_message(serials[0])

    # -- bookmarks and files

    def _require_bookmarks(self) -> BookmarksView:
        """Return the bookmarks of the run. Raises `UsageError` if they cannot be edited."""
        bookmarks = self._require_snapshot().bookmarks
        if bookmarks is None:
            raise UsageError(STORY_IS_READ_ONLY)
        return bookmarks

    def _set_caption(self, text: str) -> None:
        self._put_bookmark(self._require_bookmarks().make_captioned_bookmark(text))

    def _set_answer(self, answer: str) -> None:
        self._put_bookmark(self._require_bookmarks().make_answered_bookmark(answer))

    def _put_bookmark(self, bookmark: Bookmark) -> None:
        self._session.request("put_bookmark", bookmark, bookmark.text, bookmark.answer)

    def _remove_bookmark(self) -> None:
        self._session.request("remove_bookmark", self._require_bookmarks().require_bookmark())

    def _list_bookmarks(self) -> None:
        """Name the bookmarked steps, but not their captions, which may give away an answer."""
        steps = [str(caption.step) for caption in self._require_snapshot().captions]
        if steps:
            self._session.noted.emit(f"Steps with a bookmark: {', '.join(steps)}")
        else:
            self._session.noted.emit(NO_BOOKMARKS)

    def _save(self, path: str) -> None:
        self._session.request("save", os.path.expanduser(path))
