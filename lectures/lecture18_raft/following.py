"""Base class of the properties of lecture 18: it follows the servers, and shows their logs."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from textwrap import indent
from typing import Any

from emulators.api.lectures import Event, SharingProperty, about
from emulators.api.students import MessageStub
from lectures.lecture18_raft.given import BaseServer
from lectures.lecture18_raft.logs import READ, ServerState, side_by_side, state_of
from lectures.lecture18_raft.messages import (
    AppendEntries,
    AppendReply,
    InstallSnapshot,
    Reply,
    Request,
    RequestVote,
    Submit,
    Vote,
)
from lectures.lecture18_raft.tasks import ELECTION, SNAPSHOTS, is_about_snapshots, task_of_rule

Evidence = tuple[Event | None, str]
"""A guilty event, if there is one, with a few words for the picture."""
_KINDS = {
    RequestVote: "request_vote",
    Vote: "vote",
    AppendEntries: "append_entries",
    AppendReply: "append_reply",
    InstallSnapshot: "install_snapshot",
    Submit: "submit",
    Request: "request",
    Reply: "reply",
    MessageStub: "other",
}
_METHODS = {
    event: {message: f"{verb}_{kind}" for message, kind in _KINDS.items()}
    for event, verb in (("send", "sent"), ("receive", "got"))
}
_BEFORE = {kind: f"before_{kind}" for kind in ("change", "send", "receive")}
_new, _set = object.__new__, object.__setattr__


def _method_for(event: Event) -> str:
    """Return the name of the method for a message, whose class may be one of the program."""
    names = _METHODS[event.kind]
    return next(names[base] for base in event.envelope.cls.__mro__ if base in names)


def effects_of(*events: Event | None) -> list[about.Subject]:
    """Return what their receivers have done with some messages, as far as there are any."""
    return [about.ignored(event) for event in events if event is not None]


def _state_if_server(device: object) -> ServerState | None:
    return state_of(device) if isinstance(device, BaseServer) else None


class ServerProperty(SharingProperty):
    """A property that knows the last state of each server, also of one that has crashed.

    A subclass has `changed`, or methods like `sent_vote` and `got_append_reply`. These get the
    state of the server that sends or receives, the event, and the message. `sent_other` and
    `got_other` get the messages that a program has added, such as trial votes. Before all
    that, `before_change`, `before_send` or `before_receive` gets the event, of whatever device.
    """

    events_only = True
    clock_optional = True
    watches: tuple[str, ...] = READ
    shared = ("servers", "crashed", "_received", "_last_change")
    task = 0
    """If it is set, only what counts in this task is reported."""
    _has_counted = False
    """Whether a rule was broken in a way that counts in an earlier task."""

    def __init__(self) -> None:
        super().__init__()
        self.servers: dict[int, ServerState] = {}
        self.crashed: set[int] = set()
        self._received: dict[int, Event] = {}
        self._last_change = [0]

    @property
    def _now(self) -> int:
        return self._last_change[0]

    @property
    def size(self) -> int:
        """The number of servers, with any that has crashed before it was seen."""
        return max(len(self.servers), 1 + next(iter(self.servers.values())).others)

    @property
    def majority(self) -> int:
        """The smallest number of servers that is more than half of all."""
        return self.size // 2 + 1

    def changed(self, before: ServerState, now: ServerState) -> None:
        """Judge a change of a server within one life. At the start of a life both are the same."""

    def follow(self, event: Event) -> Iterator[tuple[str, tuple[Any, ...]]]:
        """Note the new state of a server, or pass its message to the method for that kind."""
        kind, device = event.kind, event.device
        yield _BEFORE[kind], (event,)
        if kind == "change":
            if now := self.summary(device, _state_if_server):
                before = now if device in self.crashed else self.servers.get(device, now)
                self.servers[device], self._last_change[0] = now, event.time
                self.crashed.discard(device)
                yield "changed", (before, now)
            return
        if kind == "receive":
            self._received[device] = event
        if server := self.servers.get(device):
            envelope = event.envelope
            message = _new(envelope.cls)
            _set(message, "__dict__", envelope.fields)  # only to be read: a copy would be a waste
            yield _METHODS[kind].get(envelope.cls) or _method_for(event), (server, event, message)

    def on_crash(self, event: Event) -> None:
        """Note that a server is down."""
        if event.device in self.servers:
            self.crashed.add(event.device)

    def cause(self, server: ServerState) -> Event | None:
        """Return the message that a server has received at the moment of its change, if any."""
        event = self._received.get(server.device)
        return event if event is not None and event.time == self._now else None

    def accuse(
        self,
        reason: str,
        *evidence: Evidence,
        rule: int | None = None,
        task: int = ELECTION,
        hint: str = "",
        at: int | None = None,
        about: Iterable[about.Subject] = (),
    ) -> None:
        """Report a violation, perhaps of a `rule`, with the part of the logs around an index.

        `task` is the first in which it can count, if that comes after the task of the rule.
        """
        shown = {id(event): (event, note) for event, note in evidence if event is not None}
        events = sorted(shown.values(), key=lambda pair: pair[0].time)
        if self.task:
            if is_about_snapshots(self.servers.values(), (event for event, _ in events), at):
                task = SNAPSHOTS
            task = max(task, task_of_rule(rule))
            self._has_counted |= task < self.task
            if self._has_counted or task != self.task:
                return
        logs = side_by_side(self.servers.values(), self.crashed, at)
        self.violated(
            f"{f'rule {rule}: ' if rule else ''}{reason}\n{indent(logs, '    ')}",
            *(event for event, _ in events),
            hint=hint,
            notes=[note for _, note in events],
            about=about,
        )
