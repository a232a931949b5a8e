"""Carries out a typed line in the window: an action, or any other command of the terminal."""

from __future__ import annotations

import os
from collections.abc import Callable
from typing import NamedTuple

from emulators.base.input_limits import check_digits
from emulators.base.usage_error import UsageError, closest_match
from emulators.runs.stepping.action_syntax import ACTION_SYNTAX
from emulators.runs.stepping.bookmarks import Bookmark
from emulators.visualization.description import NOBODY
from emulators.window.model.session import NONE, Session
from emulators.window.model.snapshot import Snapshot


class _Command(NamedTuple):
    """A function of the text after a command's word. An `example` shows that it takes such text."""

    do: Callable[[str], object]
    example: str = ""
    needs_argument: bool = False


class TypedCommands:
    """The commands of the stepping terminal, for the run of a window.

    Those that only show something emit the session's `view_wanted` with their word.
    """

    def __init__(self, session: Session) -> None:
        self._session = session
        self._commands = {
            "step": _Command(lambda text: session.step()),
            "back": _Command(lambda text: session.back()),
            "goto": _Command(self._go_to, "goto 12", needs_argument=True),
            "until": _Command(self._until, "until round 5", needs_argument=True),
            "next": _Command(lambda text: session.request("change", True)),
            "together": _Command(self._switch_broadcasts),
            "only": _Command(self._only, "only 2"),
            "exit": _Command(lambda text: session.request("finish")),
            "quit": _Command(lambda text: session.view_wanted.emit("quit")),
            "queue": _Command(self._queue, "queue 2"),
            "pick": _Command(self._pick, "pick 5"),
            "undo": _Command(lambda text: session.undo()),
            "redo": _Command(lambda text: session.redo()),
            "menu": _Command(lambda text: self._show_device("menu", text), "menu 2"),
            "state": _Command(lambda text: self._show_device("state", text), "state 2"),
            "why": _Command(session.ask, "why 1 routing_table[5]"),
            "explore": _Command(session.explore, "explore can_finish"),
            "code": _Command(lambda text: session.show_code(not session.shows_code)),
            "bookmark": _Command(self._bookmark, "bookmark Who wins?"),
            "answer": _Command(self._answer, "answer Nobody"),
            "unbookmark": _Command(self._unbookmark),
            "bookmarks": _Command(self._list_bookmarks),
            "save": _Command(self._save, "save run.jsonl", needs_argument=True),
            "help": _Command(lambda text: session.view_wanted.emit("help")),
        }

    @property
    def words(self) -> list[str]:
        """The first words of all lines that are understood."""
        return list(dict.fromkeys([*self._commands, *ACTION_SYNTAX]))

    def do(self, line: str) -> None:
        """Carry out a line. The session's signal `failed` says why if that is not possible."""
        try:
            self._do(line)
        except UsageError as error:
            self._session.failed.emit(str(error))

    def _do(self, line: str) -> None:
        word, _, text = line.strip().partition(" ")
        word, text = word.lower() or "step", text.strip()
        if word not in self.words:
            match = closest_match(word, self.words)
            advice = f"did you mean {match}?" if match else "type help for a list"
            raise UsageError(f"there is no command {word!r}; {advice}")
        command = self._commands.get(word)
        if command is None:
            self._session.request("act_as_typed", line)
            return
        if text and not command.example:
            raise UsageError(f"{word} takes no argument: {text!r}")
        if not text and command.needs_argument:
            raise UsageError(f"{word} needs an argument, as in: {command.example}")
        try:
            command.do(text)
        except ValueError:
            raise UsageError(f"{word} takes a number, as in: {command.example}") from None

    @property
    def _snapshot(self) -> Snapshot:
        if self._session.snapshot is None:
            raise UsageError("the run is not loaded yet")
        return self._session.snapshot

    # -- moving

    def _go_to(self, text: str) -> None:
        self._session.request("go_to", _parse_number(text))

    def _until(self, text: str) -> None:
        self._session.request("run_until", text)

    def _switch_broadcasts(self, text: str) -> None:
        self._session.join_broadcasts(not self._session.step_filter.broadcasts)

    def _only(self, text: str) -> None:
        words = [word for word in text.split() if word != "device"]
        devices = [self._parse_device(word) for word in words if word.isdecimal()]
        classes = [word for word in words if not word.isdecimal()]
        if len(devices) > 1 or len(classes) > 1:
            raise UsageError("only takes a device, a message class, or both, as in: only 2 Vote")
        device = devices[0] if devices else NOBODY
        stops = self._session.step_filter._replace(device=device, type="".join(classes))
        self._session.request("check_filter", stops)

    # -- devices and messages

    def _parse_device(self, text: str) -> int:
        index = _parse_number(text)
        count = len(self._snapshot.devices)
        if index >= count:
            raise UsageError(f"there is no device {index}; the devices are 0 to {count - 1}")
        return index

    def _show_device(self, view: str, text: str) -> None:
        """Select the device that a text names, by default the acting one, and ask for a view."""
        if text:
            self._session.select_device(self._parse_device(text))
        elif self._session.selected_device == NONE:
            self._session.select_device(max(self._snapshot.step.actor, 0))
        self._session.view_wanted.emit(view)

    def _queue(self, text: str) -> None:
        serials = self._serials_to(self._parse_device(text)) if text else []
        self._session.view_wanted.emit("queue")
        if serials:
            self._session.select_message(serials[0])

    def _serials_to(self, device: int) -> list[int]:
        waiting = self._snapshot.waiting
        return [message.serial for message in waiting if message.destination == device]

    def _pick(self, text: str) -> None:
        words = text.split()
        if len(words) == 2:
            serials = self._serials_to(self._parse_device(words[0]))
            position = _parse_number(words[1])
            if position >= len(serials):
                raise UsageError(f"there is no message {position} to device {words[0]}")
            serial = serials[position]
        elif words:
            serial = _parse_number(text)
        elif self._snapshot.waiting:
            serial = self._snapshot.waiting[0].serial
        else:
            raise UsageError("no message is in transit")
        self._session.request("act_as_typed", f"pick {serial}")

    # -- bookmarks and files

    def _bookmark_here(self, must_exist: bool) -> Bookmark:
        bookmarks = self._snapshot.bookmarks
        if bookmarks is None:
            raise UsageError("a recording cannot be changed")
        if must_exist and bookmarks.here not in bookmarks.own:
            raise UsageError(f"step {bookmarks.here.step} has no bookmark; bookmark TEXT sets one")
        return bookmarks.here

    def _bookmark(self, text: str) -> None:
        old = self._bookmark_here(must_exist=False)
        self._session.request("keep_bookmark", old, text or old.text, old.answer)

    def _answer(self, text: str) -> None:
        old = self._bookmark_here(must_exist=True)
        self._session.request("keep_bookmark", old, old.text, text)

    def _unbookmark(self, text: str) -> None:
        self._session.request("remove_bookmark", self._bookmark_here(must_exist=True))

    def _list_bookmarks(self, text: str) -> None:
        # Only their steps, because a later caption may give away the answer to a question.
        steps = [caption.step for caption in self._snapshot.captions]
        if steps:
            self._session.noted.emit(f"Steps with a bookmark: {', '.join(map(str, steps))}")
        else:
            self._session.noted.emit("There are no bookmarks; bookmark TEXT sets one")

    def _save(self, text: str) -> None:
        self._session.request("save", os.path.expanduser(text))


def _parse_number(text: str) -> int:
    """Parse a text that consists only of digits. Raises `ValueError` for any other."""
    check_digits(text, "the command")
    if not text.isdecimal():
        raise ValueError(text)
    return int(text)
