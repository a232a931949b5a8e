"""The key moments of lecture 13: what the nodes record for a snapshot, and what that adds up to."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any, NamedTuple

from emulators.api.lectures import Event, KeyMoments, Turn, peek
from lectures.lecture13_bank.nodes import Node, Observer, Record

Captions = Iterator[tuple[Event, str, str]]
"""Key moments, each as an event, its caption and its topic."""


class _RecordSummary(NamedTuple):
    """What a node's record for one snapshot held at the end of a turn."""

    balance: int
    in_transit: dict[int, int]
    """The sum of the recorded amounts, by the source of their channel."""
    is_complete: bool


def _summarize_record(record: object) -> _RecordSummary | None:
    """Return the summary of a record, or None if the program keeps something else in it."""
    if not isinstance(record, Record) or not isinstance(record.balance, int):
        return None
    try:
        in_transit = {source: sum(amounts) for source, amounts in record.channels.items()}
    except AttributeError, TypeError:
        return None
    return _RecordSummary(record.balance, in_transit, is_complete=not record.open)


class SnapshotMoments(KeyMoments):
    """Follows each snapshot from its first record to its total."""

    def __init__(self) -> None:
        self._opening_balances: dict[int, int] = {}  # by node
        self._started_nodes: set[int] = set()
        self._participants: dict[int, dict[int, int]] = {}
        """For each snapshot, the nodes that existed when it began, with their opening balances."""
        self._records: dict[int, dict[int, _RecordSummary]] = {}  # by snapshot, and then by node
        self._pending_captions: dict[int, str] = {}
        """By snapshot, the captions that wait until the observer has added the records up."""
        self._asked_nodes: set[int] = set()
        self._requested_transfers: set[int] = set()  # their serial numbers

    def read(self, device: Any) -> int | None:
        """Return how many random transfers a node has yet to make."""
        count: int | None = peek.attribute(device, "transfers_left", int)
        return count

    def describe(self, turn: Turn) -> Captions:
        """Yield the key moments of a node, or the totals that the observer has added up."""
        if isinstance(turn.device, Node):
            yield from self._describe_opening(turn)
            yield from self._describe_requested_transfers(turn)
            records = peek.attribute(turn.device, "records", dict) or {}
            for snapshot, record in records.items():
                yield from self._describe_record(turn, snapshot, record)
        elif isinstance(turn.device, Observer):
            for snapshot in sorted(self._pending_captions.keys() & turn.device.totals.keys()):
                yield turn.last, self._pending_captions.pop(snapshot), f"total {snapshot}"

    def _describe_opening(self, turn: Turn) -> Captions:
        """Note each node's opening balance, and yield a caption when the last node starts."""
        for receipt in turn.received("Command"):
            command = receipt.envelope.field("name")
            if command == "Create":
                _number, balance, *_ = receipt.envelope.field("arguments")
                self._opening_balances[turn.actor] = balance
            elif command == "Go" and turn.actor not in self._started_nodes:
                self._started_nodes.add(turn.actor)
                if self._started_nodes == self._opening_balances.keys():
                    money = sum(self._opening_balances.values())
                    caption = f"the bank is open: its nodes began with {money} in all"
                    yield receipt, caption, "opening"

    def _describe_requested_transfers(self, turn: Turn) -> Captions:
        """Yield captions for the user's transfers, which would get lost among the random ones."""
        if turn.of_kind("request"):
            self._asked_nodes.add(turn.actor)
        is_live = peek.attribute(turn.device, "is_by_hand")
        has_made_random_transfer = turn.before != turn.after
        if turn.actor in self._asked_nodes and not is_live and not has_made_random_transfer:
            for send in turn.sent("Transfer"):
                self._requested_transfers.add(send.envelope.serial)
                amount = send.envelope.field("amount")
                transfer = f"your transfer of {amount} to device {send.envelope.destination}"
                yield send, f"device {turn.actor} sends {transfer}", "requested transfer"
        for receipt in turn.received("Transfer"):
            if receipt.envelope.serial in self._requested_transfers:
                amount = receipt.envelope.field("amount")
                transfer = f"your transfer of {amount} from device {receipt.envelope.sender}"
                yield receipt, f"device {turn.actor} receives {transfer}", "received transfer"

    def _describe_record(self, turn: Turn, snapshot: int, record: object) -> Captions:
        """Yield captions for what has changed in a node's record since its previous turn.

        A new record means that the node has just recorded its balance. An existing record may have
        gained money in transit. Once the records of all nodes are complete, their total gets a
        caption too.
        """
        old_record = self._records.get(snapshot, {}).get(turn.actor)
        if old_record is not None and old_record.is_complete:
            return
        new_record = _summarize_record(record)
        if new_record is None:
            return
        self._records.setdefault(snapshot, {})[turn.actor] = new_record
        self._participants.setdefault(snapshot, dict(self._opening_balances))

        if old_record is None:
            yield from _describe_cut(turn, snapshot, new_record.balance)
        else:
            yield from _describe_money_in_transit(turn, old_record, new_record)
        if self._is_complete(snapshot):
            caption = self._describe_total(snapshot)
            is_live = peek.attribute(turn.device, "is_by_hand")
            if is_live:  # The observer is about to add the records up, so show the total then.
                self._pending_captions[snapshot] = caption
            else:
                yield turn.last, caption, f"total {snapshot}"

    def _is_complete(self, snapshot: int) -> bool:
        """Return whether every node that takes part in a snapshot has a complete record."""
        records = self._records[snapshot]
        if records.keys() != self._participants[snapshot].keys():
            return False
        return all(record.is_complete for record in records.values())

    def _describe_total(self, snapshot: int) -> str:
        """Return the caption that adds up a complete snapshot, and says whether that is right."""
        records = self._records[snapshot].values()
        in_nodes = sum(record.balance for record in records)
        in_transit = sum(sum(record.in_transit.values()) for record in records)
        snapshot_total = in_nodes + in_transit
        bank_total = sum(self._participants[snapshot].values())
        verdict = "all the money" if snapshot_total == bank_total else f"not {bank_total}"
        equation = f"{in_nodes} in nodes + {in_transit} in transit = {snapshot_total}"
        return f"snapshot {snapshot}: {equation}, {verdict}"


def _describe_cut(turn: Turn, snapshot: int, balance: int) -> Captions:
    """Yield the caption for the event in which a node records its `balance` for a snapshot."""
    markers = turn.received("SnapshotToken")
    has_marker = any(marker.envelope.field("snapshot") == snapshot for marker in markers)
    cause = "receives its first marker" if has_marker else f"starts snapshot {snapshot}"
    for cut in turn.of_kind("cut"):
        if cut.subject == snapshot:
            yield cut, f"device {turn.actor} {cause} and records its balance, {balance}", cause


def _describe_money_in_transit(
    turn: Turn, old_record: _RecordSummary, new_record: _RecordSummary
) -> Captions:
    """Yield a caption for each transfer of a turn that the node has added to its record."""
    for transfer in turn.received("Transfer"):
        sender = transfer.envelope.sender
        amount = transfer.envelope.field("amount")
        # The transfer was recorded if the sum for its channel has grown by at least its amount.
        increase = new_record.in_transit.get(sender, 0) - old_record.in_transit.get(sender, 0)
        if isinstance(amount, int) and 0 < amount <= increase:
            action = f"device {turn.actor} records {amount} as in transit"
            yield transfer, f"{action}: it came before device {sender}'s marker", "in transit"
