"""Key moments of lecture 16: a vote is asked back and moves on, and a quorum is complete."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from emulators.api.lectures import Event, KeyMoments, Turn, peek, words

_Request = tuple[int, int]
"""A timestamp and the index of the device that has asked. The smaller request goes first."""


class VoteMoments(KeyMoments):
    """Follows the one vote of each device."""

    def read(self, device: Any) -> _Request | None:
        """Return the request that has a device's vote."""
        return _as_request(peek.attribute(device, "candidate"))

    def describe(self, turn: Turn) -> Iterator[tuple[Event, str]]:
        """Report an Inquire, a vote that has come back for an older request, and an entry."""
        yield from _inquiry(turn)
        yield from _moved_vote(turn)
        for event in turn.of_kind("enter"):
            quorum = peek.attribute(turn.device, "coterie", list)
            if quorum and all(self._votes_for(turn, member) for member in quorum):
                voters = words.devices(quorum)
                yield event, f"device {turn.actor} enters: it has the votes of {voters}"

    def _votes_for(self, turn: Turn, voter: object) -> bool:
        if not isinstance(voter, int) or voter not in range(len(turn.devices)):
            return False
        request = self.read(turn.devices[voter])
        return request is not None and request[1] == turn.actor


def _as_request(value: object) -> _Request | None:
    match value:
        case (int() as timestamp, int() as index):
            return timestamp, index
    return None


def _precedence(first: _Request, second: _Request) -> str:
    """Say why one request goes before another."""
    return "is older" if first[0] < second[0] else "wins the tie"


def _inquiry(turn: Turn) -> Iterator[tuple[Event, str]]:
    # Only the Inquire that answers a Request is news. A reliable channel sends it again later.
    inquiries = turn.sent("Inquire")
    if not inquiries or not turn.received("Request") or turn.after is None:
        return
    queue = peek.attribute(turn.device, "queue", list) or ()
    oldest = min(filter(None, map(_as_request, queue)), default=None)
    candidate = turn.after[1]
    if oldest is None or oldest >= turn.after or inquiries[-1].envelope.destination != candidate:
        return
    asks = f"device {turn.actor} asks device {candidate} for its vote back"
    yield inquiries[-1], f"{asks}: device {oldest[1]}'s request {_precedence(oldest, turn.after)}"


def _moved_vote(turn: Turn) -> Iterator[tuple[Event, str]]:
    old = turn.before
    new = turn.after
    if old is None or new is None or new >= old:
        return
    returns = [event for event in turn.received("Relinquish") if event.envelope.sender == old[1]]
    if not returns:
        return
    votes = [event for event in turn.sent("Yes") if event.envelope.destination == new[1]]
    event = votes[-1] if votes else returns[-1]  # a vote for itself is no message
    moves = f"device {turn.actor} moves its vote from device {old[1]} to device {new[1]}"
    reason = f"time {new[0]} beats {old[0]}" if new[0] < old[0] else "the lower index wins a tie"
    yield event, f"{moves}: {reason}"
