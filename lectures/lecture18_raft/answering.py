"""Base class of the properties that compare an answer with the requests that it may be for.

A server may receive several messages before it handles them, and may send its answers later still,
or only one for all. So an answer is wrong only if it fits none of the open requests.
"""

from __future__ import annotations

from typing import Any, NamedTuple

from emulators.api.lectures import Event
from lectures.lecture18_raft.following import ServerProperty
from lectures.lecture18_raft.logs import ServerState, as_entries
from lectures.lecture18_raft.messages import (
    AppendEntries,
    AppendReply,
    InstallSnapshot,
    RequestVote,
    Vote,
)
from lectures.lecture18_raft.tasks import ELECTION, task_of_request


class Received(NamedTuple):
    """A message, with the state in which its `server` was when it received it."""

    server: ServerState
    event: Event
    message: Any

    @property
    def is_stale(self) -> bool:
        """Whether the server was in a later term already."""
        return bool(self.message.term < self.server.term)

    @property
    def task(self) -> int:
        """The first task in which a server gets such a message. A stale one is just refused."""
        return ELECTION if self.is_stale else task_of_request(self.server, self.message)


def end_of(request: AppendEntries | InstallSnapshot) -> tuple[int, int]:
    """Return index and term of the entry up to which the logs agree after a leader's request."""
    if isinstance(request, InstallSnapshot):
        return request.last_index, request.last_term
    if not request.entries:
        return request.prev_log_index, request.prev_log_term
    entries = as_entries(request.entries)
    return request.prev_log_index + len(entries), entries[-1].term


def may_be_elected(request: RequestVote, voter: ServerState) -> bool:
    """Return whether the log of a candidate is at least as up to date as that of a voter."""
    return (request.last_log_term, request.last_log_index) >= voter.end


class AnswerProperty(ServerProperty):
    """A property that knows the open requests of each server."""

    def __init__(self) -> None:
        super().__init__()
        self.requests: dict[tuple[int, int, bool], list[Received]] = {}
        """By server, sender, and whether they ask for votes: those since it last owed none."""
        self.owed: dict[tuple[int, int, bool], int] = {}

    def on_crash(self, event: Event) -> None:
        """Forget what a server was asked."""
        super().on_crash(event)
        for key in [key for key in self.requests if key[0] == event.device]:
            del self.requests[key], self.owed[key]

    def note_request(self, server: ServerState, event: Event, got: Any) -> None:
        """Note a `RequestVote`, an `AppendEntries` or an `InstallSnapshot`."""
        key = server.device, event.envelope.sender, isinstance(got, RequestVote)
        if self.owed.get(key, 0) > 0:
            self.requests[key].append(Received(server, event, got))
            self.owed[key] += 1
        else:
            self.requests[key], self.owed[key] = [Received(server, event, got)], 1

    def note_answer(self, event: Event, sent: Vote | AppendReply) -> list[Received]:
        """Note an answer; return the requests that it may be for, the latest one last."""
        key = event.device, event.envelope.destination, isinstance(sent, Vote)
        if key not in self.requests:
            return []
        self.owed[key] -= 1
        return self.requests[key]
