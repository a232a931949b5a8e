"""Key moments of lecture 13: what the nodes record for a snapshot, and what that adds up to."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from emulators.api.lectures import Event, KeyMoments, Turn, peek
from lectures.lecture13_bank.nodes import Node, Observer, Record

Moments = Iterator[tuple[Event, str]]


class _Recorded(NamedTuple):
    """A copy of a node's record for one snapshot."""

    balance: int
    in_transit: dict[int, int]
    """The sum of the recorded amounts, by the sender of the channel."""
    is_complete: bool


def _copy_record(record: object) -> _Recorded | None:
    """Return a copy of a record, or None if a program keeps something else in it."""
    if not isinstance(record, Record) or not isinstance(record.balance, int):
        return None
    try:
        in_transit = {sender: sum(amounts) for sender, amounts in record.channels.items()}
    except (AttributeError, TypeError):
        return None
    return _Recorded(record.balance, in_transit, is_complete=not record.open)


class SnapshotMoments(KeyMoments):
    """Follows each snapshot from its first record to its total."""

    def __init__(self) -> None:
        self._deposits: dict[int, int] = {}  # the first balance of each node
        self._working_nodes: set[int] = set()
        self._participants: dict[int, dict[int, int]] = {}  # the deposits, by snapshot
        self._records: dict[int, dict[int, _Recorded]] = {}  # by snapshot and node
        self._totals: dict[int, str] = {}  # the sentences that wait for the observer

    def describe(self, turn: Turn) -> Moments:
        """Yield the key moments of a node, or the total that the observer has added up."""
        if isinstance(turn.device, Node):
            yield from self._describe_opening(turn)
            for snapshot, record in (peek.attribute(turn.device, "records", dict) or {}).items():
                yield from self._describe_record(turn, snapshot, record)
        elif isinstance(turn.device, Observer):
            for snapshot in sorted(self._totals.keys() & turn.device.totals.keys()):
                yield turn.last, self._totals.pop(snapshot)

    def _describe_opening(self, turn: Turn) -> Moments:
        for command in turn.received("Command"):
            name = command.envelope.field("name")
            if name == "Create":
                _number, balance, *_ = command.envelope.field("arguments")
                self._deposits[turn.actor] = balance
            elif name == "Go" and turn.actor not in self._working_nodes:
                self._working_nodes.add(turn.actor)
                if self._working_nodes == self._deposits.keys():
                    money = sum(self._deposits.values())
                    yield command, f"the bank is open, with a total of {money} in its nodes"

    def _describe_record(self, turn: Turn, snapshot: int, record: object) -> Moments:
        """Describe what has changed in a node's record since its previous turn."""
        before = self._records.get(snapshot, {}).get(turn.actor)
        if before is not None and before.is_complete:
            return
        after = _copy_record(record)
        if after is None:
            return
        self._records.setdefault(snapshot, {})[turn.actor] = after
        self._participants.setdefault(snapshot, dict(self._deposits))
        if before is None:
            yield from _describe_cut(turn, snapshot, after)
        else:
            yield from _describe_caught_money(turn, before, after)
        if after.is_complete and (total := self._total(snapshot)):
            if peek.attribute(turn.device, "is_by_hand"):  # the observer is about to add it up
                self._totals[snapshot] = total
            else:
                yield turn.last, total

    def _total(self, snapshot: int) -> str:
        """Return the sentence for the sum of a snapshot, or nothing while it is incomplete."""
        records = self._records[snapshot]
        deposits = self._participants[snapshot]
        if records.keys() != deposits.keys():
            return ""
        if not all(record.is_complete for record in records.values()):
            return ""
        in_nodes = sum(record.balance for record in records.values())
        in_transit = sum(sum(record.in_transit.values()) for record in records.values())
        total = in_nodes + in_transit
        money = sum(deposits.values())
        verdict = "all the money" if total == money else f"not {money}"
        equation = f"{in_nodes} in nodes + {in_transit} in transit = {total}"
        return f"snapshot {snapshot}: {equation}, {verdict}"


def _describe_cut(turn: Turn, snapshot: int, record: _Recorded) -> Moments:
    markers = turn.received("SnapshotToken")
    has_marker = any(marker.envelope.field("snapshot") == snapshot for marker in markers)
    cause = "receives its first marker" if has_marker else f"starts snapshot {snapshot}"
    for cut in turn.of_kind("cut"):
        if cut.subject == snapshot:
            yield cut, f"device {turn.actor} {cause} and records its balance, {record.balance}"


def _describe_caught_money(turn: Turn, before: _Recorded, after: _Recorded) -> Moments:
    for transfer in turn.received("Transfer"):
        sender = transfer.envelope.sender
        amount = transfer.envelope.field("amount")
        caught = after.in_transit.get(sender, 0) - before.in_transit.get(sender, 0)
        if isinstance(amount, int) and 0 < amount <= caught:
            records = f"device {turn.actor} records {amount} as in transit"
            yield transfer, f"{records}: it came before device {sender}'s marker"
