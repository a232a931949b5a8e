"""The key moments of lecture 16: a voter asks for its vote back, moves it, and a device enters."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from emulators.api.lectures import Event, KeyMoments, Turn, peek, words
from lectures.lecture16_coteries.protocol import StampedRequest


class VoteMoments(KeyMoments):
    """Follows the one vote of each device. A turn's `before` and `after` say who has that vote."""

    def read(self, device: Any) -> StampedRequest | None:
        """Return the request that has a device's vote, or None if the vote is free."""
        return _parse_request(peek.attribute(device, "candidate"))

    def describe(self, turn: Turn) -> Iterator[tuple[Event, str, str]]:
        """Yield the key events in one turn of a device, each with its caption."""
        yield from _describe_inquiry(turn)
        yield from _describe_kept_vote(turn)
        yield from _describe_moved_vote(turn)
        yield from self._describe_entry(turn)

    def _describe_entry(self, turn: Turn) -> Iterator[tuple[Event, str, str]]:
        """Yield a caption if a device enters the critical section with its quorum's votes."""
        for entry in turn.of_kind("enter"):
            quorum = peek.attribute(turn.device, "coterie", list)
            if quorum and all(self._has_voted_for_actor(turn, voter) for voter in quorum):
                voters = words.devices(quorum)
                yield entry, f"device {turn.actor} enters: it has the votes of {voters}", "entry"

    def _has_voted_for_actor(self, turn: Turn, voter: object) -> bool:
        """Return whether `voter` is the index of a device that has voted for the turn's device."""
        if not isinstance(voter, int) or voter not in range(len(turn.devices)):
            return False
        candidate = self.read(turn.devices[voter])
        return candidate is not None and candidate.device == turn.actor


def _parse_request(value: object) -> StampedRequest | None:
    """Return a program's (timestamp, index) pair as a request, or None for any other value."""
    match value:
        case (int() as timestamp, int() as index):
            return StampedRequest(timestamp, index)
    return None


def _find_oldest_request(device: object) -> StampedRequest | None:
    """Return the oldest request in the queue of a device, or None if there is none."""
    queue = peek.attribute(device, "queue", list) or ()
    requests = [_parse_request(item) for item in queue]
    return min((request for request in requests if request is not None), default=None)


def _describe_inquiry(turn: Turn) -> Iterator[tuple[Event, str, str]]:
    """Yield a caption if a voter asks for its vote back, because an older request has arrived."""
    candidate = turn.after  # the request that has this device's vote
    inquiries = turn.sent("Inquire")
    # Without a Request in the same turn, the Inquire is only a copy from a reliable channel.
    if candidate is None or not inquiries or not turn.received("Request"):
        return
    inquiry = inquiries[-1]
    rival = _find_oldest_request(turn.device)
    # Requests are ordered by age, so the smaller request is the older.
    if rival is None or rival >= candidate or inquiry.envelope.destination != candidate.device:
        return
    action = f"device {turn.actor} asks device {candidate.device} for its vote back"
    yield inquiry, f"{action}: {_describe_advantage(rival, candidate)}", "inquiry"


def _describe_advantage(rival: StampedRequest, candidate: StampedRequest) -> str:
    advantage = "is older" if rival.timestamp < candidate.timestamp else "wins the tie"
    return f"device {rival.device}'s request {advantage}"


def _describe_kept_vote(turn: Turn) -> Iterator[tuple[Event, str, str]]:
    """Yield a caption if a voter of `Maekawa`, which never inquires, queues an older request."""
    candidate = turn.after
    rival = _find_oldest_request(turn.device)
    if not peek.is_a(turn.device, "Maekawa") or turn.sent("Inquire"):
        return
    if candidate is None or rival is None or rival >= candidate:
        return
    for request in turn.received("Request"):
        if request.envelope.sender == rival.device:
            action = f"device {turn.actor} does not ask for its vote back"
            advantage = _describe_advantage(rival, candidate)
            yield request, f"{action}, although {advantage}", "kept vote"


def _describe_moved_vote(turn: Turn) -> Iterator[tuple[Event, str, str]]:
    """Yield a caption if a voter gets its vote back, and gives it to an older request."""
    loser = turn.before  # the request that had the vote before this turn
    winner = turn.after  # the request that has the vote now
    # Requests are ordered by age, so the smaller request is the older.
    if loser is None or winner is None or winner >= loser:
        return
    relinquishes = [
        event for event in turn.received("Relinquish") if event.envelope.sender == loser.device
    ]
    if not relinquishes:
        return
    votes = [event for event in turn.sent("Yes") if event.envelope.destination == winner.device]
    event = votes[-1] if votes else relinquishes[-1]  # A device votes for itself without a message.

    action = (
        f"device {turn.actor} moves its vote from device {loser.device} to device {winner.device}"
    )
    if winner.timestamp < loser.timestamp:
        yield event, f"{action}: time {winner.timestamp} beats {loser.timestamp}", "moved vote"
    else:
        yield event, f"{action}: the lower index wins a tie", "moved vote"
