"""The base class of the properties that compare a reply with the requests that it may answer.

A server may receive several requests before it handles them. It may send its replies later still,
or send only one for all of them. So a reply is wrong only if it fits none of the open requests.
"""

from __future__ import annotations

from typing import Any, NamedTuple

from emulators.api.lectures import Event
from lectures.lecture18_raft.messages import (
    AppendEntries,
    AppendReply,
    InstallSnapshot,
    Request,
    RequestVote,
    Vote,
)
from lectures.lecture18_raft.server_property import ServerProperty
from lectures.lecture18_raft.server_state import ServerState, as_entries
from lectures.lecture18_raft.tasks import ELECTION, STORE, find_task_for_request

LeaderRequest = AppendEntries | InstallSnapshot
_Channel = tuple[int, int, bool]
"""A server, the server that sends it requests, and whether these ask for votes."""


class MessageReceipt(NamedTuple):
    """A received message, with the state in which its receiver was just before handling it."""

    receiver: ServerState
    event: Event
    message: Any

    @property
    def is_stale(self) -> bool:
        """Whether the receiver was already in a later term than the message."""
        return bool(self.message.term < self.receiver.term)

    @property
    def task(self) -> int:
        """The first task in which a server can receive such a message."""
        if isinstance(self.message, Request):  # It comes from a client, and has no term.
            return STORE
        if self.is_stale:  # It has to be refused, whatever the logs contain.
            return ELECTION
        return find_task_for_request(self.receiver, self.message)


def find_request_end(request: LeaderRequest) -> tuple[int, int]:
    """Return the index and term up to which the logs match once a follower accepts a request."""
    if isinstance(request, InstallSnapshot):
        return request.last_index, request.last_term
    if not request.entries:
        return request.prev_log_index, request.prev_log_term
    entries = as_entries(request.entries)
    return request.prev_log_index + len(entries), entries[-1].term


def is_up_to_date(request: RequestVote, voter: ServerState) -> bool:
    """Return whether the log of a candidate is at least as up to date as that of a voter."""
    return (request.last_log_term, request.last_log_index) >= voter.log_end


class OpenRequestProperty(ServerProperty):
    """The base class of properties that know which requests each server may still answer."""

    def __init__(self) -> None:
        super().__init__()
        self.open_requests: dict[_Channel, list[MessageReceipt]] = {}
        """The requests that have arrived since the server last owed no reply, oldest first."""
        self.owed_replies: dict[_Channel, int] = {}

    def on_crash(self, event: Event) -> None:
        """Forget the requests that a crashed server has received."""
        super().on_crash(event)
        for channel in list(self.open_requests):
            receiver, _, _ = channel
            if receiver == event.device:
                del self.open_requests[channel]
                del self.owed_replies[channel]

    def record_request(
        self, server: ServerState, event: Event, request: RequestVote | LeaderRequest
    ) -> None:
        """Record that a server has received a request, and so owes its sender one more reply.

        Requests stay open together until all of them have been answered. The next request after
        that starts a new list.
        """
        channel = (server.device, event.envelope.sender, isinstance(request, RequestVote))
        receipt = MessageReceipt(server, event, request)
        if self.owed_replies.get(channel, 0) > 0:
            self.open_requests[channel].append(receipt)
            self.owed_replies[channel] += 1
        else:
            self.open_requests[channel] = [receipt]
            self.owed_replies[channel] = 1

    def record_reply(self, event: Event, reply: Vote | AppendReply) -> list[MessageReceipt]:
        """Record that a reply is sent, and return the requests that it may answer, oldest first."""
        channel = (event.device, event.envelope.destination, isinstance(reply, Vote))
        if channel not in self.open_requests:
            return []
        self.owed_replies[channel] -= 1
        return self.open_requests[channel]
