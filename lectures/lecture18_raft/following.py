"""Base class of the properties of lecture 18: it follows the servers, and shows their logs."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from textwrap import indent
from typing import ClassVar

from emulators.api.lectures import Envelope, Event, Property, about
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


_new, _set = object.__new__, object.__setattr__


def _read(envelope: Envelope) -> object:
    """Return the message in an envelope. It is only to be read, so a copy would be a waste."""
    message: object = _new(envelope.cls)
    _set(message, "__dict__", envelope.fields)
    return message


class _Listeners(dict[type, Callable[..., None] | None]):
    """The methods of a class of properties that begin with a verb, by the class of a message."""

    def __init__(self, judge: type, verb: str) -> None:
        for message, kind in _KINDS.items():
            self[message] = getattr(judge, f"{verb}_{kind}", None)

    def __missing__(self, message: type) -> Callable[..., None] | None:
        for base in message.__mro__:  # it is not kept: a program's classes are new in each run
            if base in self:
                return self[base]
        return None


def effects_of(*events: Event | None) -> list[about.Subject]:
    """Return what their receivers have done with some messages, as far as there are any."""
    return [about.ignored(event) for event in events if event is not None]


def _state_if_server(device: object) -> ServerState | None:
    return state_of(device) if isinstance(device, BaseServer) else None


class ServerProperty(Property):
    """A property that knows the last state of each server, also of one that has crashed.

    A subclass has `changed`, or methods like `sent_vote` and `got_append_reply`. These get the
    state of the server that sends or receives, the event, and the message. `sent_other` and
    `got_other` get the messages that a program has added, such as trial votes.
    """

    events_only = True
    clock_optional = True
    watches: tuple[str, ...] = READ
    _of_sent: ClassVar[_Listeners]
    _of_got: ClassVar[_Listeners]

    def __init_subclass__(cls) -> None:
        super().__init_subclass__()
        cls._of_sent, cls._of_got = _Listeners(cls, "sent"), _Listeners(cls, "got")

    def __init__(self) -> None:
        super().__init__()
        self.servers: dict[int, ServerState] = {}
        self.crashed: set[int] = set()
        self._received: dict[int, Event] = {}
        self._now = 0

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

    def ignores(self, kind: str) -> bool:
        """Return whether no method is there for any message that is sent."""
        if kind != "send" or type(self).on_send is not ServerProperty.on_send:
            return False
        return not any(self._of_sent.values())

    def on_change(self, event: Event) -> None:
        """Note the new state of a server."""
        if now := self.summary(event.device, _state_if_server):
            device = now.device
            before = self.servers.get(device, now)
            self.servers[device], self._now = now, event.time
            if device in self.crashed:
                self.crashed.remove(device)
                before = now
            self.changed(before, now)

    def on_crash(self, event: Event) -> None:
        """Note that a server is down."""
        if event.device in self.servers:
            self.crashed.add(event.device)

    def on_send(self, event: Event) -> None:
        """Pass a message that a server sends to the method for its kind."""
        _, _, device, envelope = event
        if (listener := self._of_sent[envelope.cls]) and (server := self.servers.get(device)):
            listener(self, server, event, _read(envelope))

    def on_receive(self, event: Event) -> None:
        """Pass a message that a server receives to the method for its kind."""
        _, _, device, envelope = event
        self._received[device] = event
        if (listener := self._of_got[envelope.cls]) and (server := self.servers.get(device)):
            listener(self, server, event, _read(envelope))

    def cause(self, server: ServerState) -> Event | None:
        """Return the message that a server has received at the moment of its change, if any."""
        event = self._received.get(server.device)
        return event if event is not None and event.time == self._now else None

    def accuse(
        self,
        reason: str,
        *evidence: Evidence,
        rule: int | None = None,
        hint: str = "",
        at: int | None = None,
        about: Iterable[about.Subject] = (),
    ) -> None:
        """Report a violation, perhaps of a `rule`, with the part of the logs around an index."""
        shown = {id(event): (event, note) for event, note in evidence if event is not None}
        events = sorted(shown.values(), key=lambda pair: pair[0].time)
        logs = side_by_side(self.servers.values(), self.crashed, at)
        self.violated(
            f"{f'rule {rule}: ' if rule else ''}{reason}\n{indent(logs, '    ')}",
            *(event for event, _ in events),
            hint=hint,
            notes=[note for _, note in events],
            about=about,
        )
