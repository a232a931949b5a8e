"""The base class of the properties that check the outcome of a snapshot.

It follows the transfers, the tokens and the cuts of a run. A node's cut is the `cut` event at which
it records its balance. What the node has recorded is read from its reply to the observer.

Two transfers may have the same amount, so a transfer is identified by its *position*: the number of
transfers that were sent on its channel before it.
"""

from __future__ import annotations

from collections.abc import Iterator
from numbers import Number
from typing import Any, NamedTuple

from emulators.api.lectures import Event, about
from lectures.lecture13_bank.bank_property import (
    BankProperty,
    Channel,
    RecordKey,
    classify_message,
    get_command_arguments,
    get_snapshot_number,
)

_REPLIES_WITH_RECORD = ("Collect", "Record")
"""A node sends its record in reply to "Collect", and unasked as "Record" in a live run."""


class NodeCut(NamedTuple):
    """How many transfers a node had exchanged with each other node when it recorded its balance."""

    sent_counts: dict[int, int]
    received_counts: dict[int, int]


class ChannelTraffic(NamedTuple):
    """The transfers of a channel that its source sent, and its destination received, before a cut.

    The transfers that were sent have the positions below `sent_count`.
    """

    sent_count: int
    received_positions: tuple[int, ...]


class ReportedRecord(NamedTuple):
    """A node's record for one snapshot, as the node has sent it to the observer."""

    snapshot: int
    exists: bool
    balance: Any
    channels: dict[int, list[Any]]
    """The recorded amounts, by the source of their channel."""
    open_sources: list[int]
    """The sources of the channels that are still being recorded."""

    def iterate_amounts(self) -> Iterator[tuple[Any, tuple[Any, ...]]]:
        """Yield `(value, path)` for the balance and for each amount in transit.

        The path is the sequence of attributes and keys that leads to the value in the node's
        record.
        """
        yield self.balance, ("balance",)
        for source, amounts in self.channels.items():
            for amount in amounts:
                yield amount, ("channels", source)


class SnapshotProperty(BankProperty):
    """Base class that follows all transfers and cuts, and lets a subclass check them."""

    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.opening_balances: dict[int, int] = {}  # by node
        self.sent_amounts: dict[Channel, tuple[int, ...]] = {}  # indexed by position
        self.positions_in_transit: dict[int, int] = {}  # by the serial number of the message
        self.received_positions: dict[Channel, tuple[int, ...]] = {}  # in the order of arrival
        self.cuts: dict[RecordKey, NodeCut] = {}
        self.participants: dict[int, dict[int, int]] = {}
        """For each snapshot, the nodes that existed when it began, with their opening balances."""
        self._transfer_sends: dict[Channel, tuple[Event, ...]] = {}  # indexed by position
        self._first_token_sends: dict[tuple[int, Channel], Event] = {}  # by snapshot and channel

    # -- for subclasses to override

    def check_cut(self, event: Event, snapshot: int, node: int) -> None:
        """Check a node that has just recorded its balance. Subclasses may override this."""

    def check_record(self, event: Event, snapshot: int, node: int, values: ReportedRecord) -> None:
        """Check the `values` in a node's complete record. Subclasses may override this."""

    def not_judged(self) -> str:
        """Return why the run had nothing to check, or an empty string if it was checked."""
        return "" if self.cuts else "no node has recorded its state"

    # -- events

    def on_cut(self, event: Event) -> None:
        """Note and check the cut of a node, unless it has joined after the snapshot began."""
        node = event.device
        snapshot = event.subject
        if snapshot not in self.participants:
            self.participants[snapshot] = dict(self.opening_balances)
        has_joined_later = node in self.opening_balances and node not in self.participants[snapshot]
        if not has_joined_later:
            self.cuts[snapshot, node] = self._count_transfers(node)
            self.check_cut(event, snapshot, node)

    def _count_transfers(self, node: int) -> NodeCut:
        """Return how many transfers a node has sent and received so far on each of its channels."""
        sent_counts = {
            destination: len(amounts)
            for (source, destination), amounts in self.sent_amounts.items()
            if source == node
        }
        received_counts = {
            source: len(positions)
            for (source, destination), positions in self.received_positions.items()
            if destination == node
        }
        return NodeCut(sent_counts, received_counts)

    def on_send(self, event: Event) -> None:
        """Note a transfer, a token or a new node, or check a complete record."""
        role = classify_message(event.envelope.cls)
        if role == "Transfer":
            self._note_transfer(event)
        elif role == "token":
            self._note_token(event)
        elif arguments := get_command_arguments(event, "Create"):
            node = event.envelope.destination
            number, balance, *_ = arguments
            self.node_numbers[node] = number
            self.opening_balances[node] = balance
        else:
            record = self.read_record(event)
            if record is not None and record.exists and not record.open_sources:
                self.check_record(event, record.snapshot, event.envelope.sender, record)

    def _note_transfer(self, event: Event) -> None:
        """Give the transfer that is being sent the next position in its channel."""
        envelope = event.envelope
        channel = (envelope.sender, envelope.destination)
        earlier_amounts = self.sent_amounts.get(channel, ())
        earlier_sends = self._transfer_sends.get(channel, ())
        self.positions_in_transit[envelope.serial] = len(earlier_amounts)
        self.sent_amounts[channel] = (*earlier_amounts, envelope.required("amount"))
        self._transfer_sends[channel] = (*earlier_sends, event)

    def _note_token(self, event: Event) -> None:
        """Store the send of a token, if it is the first of its snapshot on its channel."""
        snapshot = get_snapshot_number(event)
        if snapshot is not None:
            channel = (event.envelope.sender, event.envelope.destination)
            self._first_token_sends.setdefault((snapshot, channel), event)

    def on_duplicate(self, event: Event) -> None:
        """Give the duplicate of a transfer the same position in its channel as the original.

        The transfer then counts as received when the first of the two copies arrives.
        """
        duplicate = event.envelope
        position = self.positions_in_transit.get(duplicate.original)
        if position is not None:
            self.positions_in_transit[duplicate.serial] = position

    def on_receive(self, event: Event) -> None:
        """Note that a transfer has arrived, unless a copy of it has arrived before."""
        position = self.positions_in_transit.pop(event.envelope.serial, None)
        if position is None:  # The message is not a transfer.
            return
        channel = (event.envelope.sender, event.device)
        earlier_positions = self.received_positions.get(channel, ())
        if position not in earlier_positions:
            self.received_positions[channel] = (*earlier_positions, position)

    # -- records

    def read_record(self, event: Event) -> ReportedRecord | None:
        """Return the record that a node sends in an event, or None for any other message."""
        envelope = event.envelope
        if classify_message(envelope.cls) != "Reply" or envelope.sender not in self.node_numbers:
            return None
        if envelope.fields.get("name") not in _REPLIES_WITH_RECORD:
            return None
        snapshot, exists, balance, channel_rows, open_sources = envelope.fields["values"]
        channels = {source: amounts for source, *amounts in channel_rows}
        return ReportedRecord(snapshot, exists, balance, channels, open_sources)

    def require_numbers(
        self, event: Event, snapshot: int, node: int, values: ReportedRecord
    ) -> bool:
        """Return whether the balance and all amounts in a node's record, `values`, are numbers.

        If one is not, it is reported as a violation.
        """
        for value, path in values.iterate_amounts():
            if not isinstance(value, Number):
                type_name = type(value).__name__
                self.violated(
                    f"snapshot {snapshot}: {self.format_node(node)} has recorded a value of type "
                    f"{type_name}, which is not an amount",
                    event,
                    hint="a record holds numbers: the balance, and the amount of each transfer",
                    about=about.value(node, "records", snapshot, *path),
                )
                return False
        return True

    # -- the transfers that cross a cut

    def get_traffic_before_cut(self, snapshot: int, channel: Channel) -> ChannelTraffic:
        """Return what was sent and received on a channel before its two nodes recorded."""
        source, destination = channel
        sent_count = self.cuts[snapshot, source].sent_counts.get(destination, 0)
        received_count = self.cuts[snapshot, destination].received_counts.get(source, 0)
        received_positions = self.received_positions.get(channel, ())
        return ChannelTraffic(sent_count, received_positions[:received_count])

    def list_in_transit(self, snapshot: int, channel: Channel) -> list[int]:
        """Return the positions of the transfers sent before a cut, but not received before it."""
        sent_count, received_positions = self.get_traffic_before_cut(snapshot, channel)
        return [position for position in range(sent_count) if position not in received_positions]

    def list_early_arrivals(self, snapshot: int, channel: Channel) -> list[int]:
        """Return the positions of the transfers received before a cut, but sent after it."""
        sent_count, received_positions = self.get_traffic_before_cut(snapshot, channel)
        return [position for position in received_positions if position >= sent_count]

    # -- the subjects that a report traces back to the program

    def locate_token(self, snapshot: int, channel: Channel) -> about.Subject:
        """Return what a report should point to for a snapshot's token on a channel.

        If the token was sent, the question is how its receiver has handled it. Otherwise, the
        question is why the channel's source has not sent it.
        """
        token_send = self._first_token_sends.get((snapshot, channel))
        if token_send is not None:
            return about.ignored(token_send)
        source, _ = channel
        return about.missing(source, "SnapshotToken")

    def locate_wrong_channel_state(
        self, snapshot: int, channel: Channel, recorded_amounts: list[int]
    ) -> list[about.Subject]:
        """Return the subjects that explain why the amounts recorded for a channel are wrong.

        A missing amount is blamed on its transfer. An extra amount is blamed on the token, which
        should have closed the channel. The list is empty if the amounts are right.
        """
        source, node = channel
        channel_state = about.value(node, "records", snapshot, "channels", source)
        # Cross off each amount that was in transit. Whatever remains was recorded by mistake.
        surplus = list(recorded_amounts)
        for position in self.list_in_transit(snapshot, channel):
            amount = self.sent_amounts[channel][position]
            if amount not in surplus:
                return [about.ignored(self._transfer_sends[channel][position]), channel_state]
            surplus.remove(amount)
        if surplus:
            return [channel_state, self.locate_token(snapshot, channel)]
        return []
