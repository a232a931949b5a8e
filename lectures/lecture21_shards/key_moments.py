"""The key moments of lecture 21: shards leave and arrive, and locks make others wait."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from emulators.api.lectures import Event, KeyMoments, Turn, peek, words
from lectures.lecture21_shards.picture import read_locks, read_shards
from lectures.lecture21_shards.store import format_values, shard_of

_Moments = Iterator[tuple[Event, str, str]]


class _GroupState(NamedTuple):
    shards: dict[int, dict[str, str]]
    locks: list[str]

    def values_of(self, keys: list[str]) -> dict[str, str]:
        return {key: shard[key] for key in keys for shard in self.shards.values() if key in shard}


def _list_shards(shards: set[int]) -> str:
    return f"{'shard' if len(shards) == 1 else 'shards'} {words.listed(sorted(shards))}"


class ShardMoments(KeyMoments):
    """Compares a group before and after each turn, since its messages may be the student's own."""

    def __init__(self) -> None:
        self._seen_requests: set[tuple[int, object]] = set()  # pairs of a client and a number
        self._answered_requests: set[tuple[int, object]] = set()
        self._delayed_moves: set[tuple[int, int]] = set()

    def read(self, device: object) -> _GroupState:
        """Return the shards and locks of a device. Only a group has any."""
        return _GroupState(read_shards(device), read_locks(device))

    def describe(self, turn: Turn) -> _Moments:
        """Yield the key moments of a turn, each with its sentence and its topic."""
        if not turn.of_kind("crash") and not turn.of_kind("restart"):
            yield from self._describe_moves(turn)
            yield from self._describe_locks(turn)
            yield from self._describe_requests(turn)

    def _describe_moves(self, turn: Turn) -> _Moments:
        group = f"device {turn.actor}"
        served = {shard for device in turn.devices for shard in read_shards(device)}
        if gone := turn.before.shards.keys() - served:
            sentence = f"{group} gives up {_list_shards(gone)}, which nobody serves now"
            yield turn.last, sentence, "leaving"
        if arrived := turn.after.shards.keys() - turn.before.shards.keys():
            yield turn.last, f"{group} begins to serve {_list_shards(arrived)}", "arrival"

        next_number = (peek.attribute(turn.device, "number", int) or 0) + 1
        configurations = peek.attribute(turn.device, "configurations", (tuple, list)) or ()
        for key in turn.after.locks if next_number < len(configurations) else ():
            move = (next_number, shard_of(key))
            is_due = configurations[next_number][shard_of(key)] != turn.actor
            if is_due and move not in self._delayed_moves:
                self._delayed_moves.add(move)
                sentence = f"shard {shard_of(key)} cannot leave {group} yet: key {key} is locked"
                yield turn.last, sentence, "delayed move"

    def _describe_locks(self, turn: Turn) -> _Moments:
        group = f"device {turn.actor}"
        if locked := [key for key in turn.after.locks if key not in turn.before.locks]:
            yield turn.last, f"{group} locks {words.listed(locked)}", "locking"
        if unlocked := [key for key in turn.before.locks if key not in turn.after.locks]:
            values = turn.after.values_of(unlocked)
            if values and values != turn.before.values_of(unlocked):
                yield turn.last, f"{group} writes and unlocks {format_values(values)}", "writing"
            else:
                yield turn.last, f"{group} unlocks {words.listed(unlocked)}", "unlocking"

    def _describe_requests(self, turn: Turn) -> _Moments:
        results = {
            (send.envelope.destination, send.envelope.field("number")): send
            for send in turn.sent("Result")
        }
        for receipt in turn.received("Request"):
            operation = receipt.envelope.field("operation")
            request = (receipt.envelope.sender, receipt.envelope.field("number"))
            locked = [key for key in operation.keys if key in turn.before.locks]
            # A repeated request may find the locks of its own attempt.
            if locked and not turn.sent() and request not in self._seen_requests:
                sentence = f"key {locked[0]} is locked, so {operation} has to wait"
                yield receipt, sentence, "waiting"
            is_repeated = request in results and request in self._answered_requests
            if is_repeated and turn.before == turn.after:
                sentence = f"device {turn.actor} answers {operation} again, and writes nothing"
                yield results[request], sentence, "repetition"
            self._seen_requests.add(request)
        self._answered_requests.update(results)
