"""The guarantees of lecture 13: consistent snapshots of a bank (Chandy and Lamport, 1985).

These properties check only the outcome of a snapshot, however the nodes have arrived at it. `rules`
and `record_rules` check the steps of the algorithm.

Each class sets `events_only` itself, because that is not inherited from another file.
"""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING, NamedTuple

from emulators.api.lectures import Event, Missing, about
from lectures.lecture13_bank.bank_property import (
    Channel,
    RecordKey,
    classify_message,
    format_amounts,
    format_count,
)
from lectures.lecture13_bank.snapshot_property import ReportedRecord, SnapshotProperty

if TYPE_CHECKING:
    from emulators.api.lectures import RunView


class ConsistentCut(SnapshotProperty):
    """Property that a snapshot contains the send of each message that it received ([CDK] 14.5)."""

    name = "consistent_cut"
    sentence = "Money that is received before the cut of a snapshot was also sent before it."
    events_only = True

    def check_cut(self, event: Event, snapshot: int, node: int) -> None:
        """Report a transfer that a node has received before its cut, but that was sent after it."""
        for source in sorted(self.cuts[snapshot, node].received_counts):
            if source == node or (snapshot, source) not in self.cuts:
                continue
            channel = (source, node)
            if positions := self.list_early_arrivals(snapshot, channel):
                self._report_early_arrival(event, snapshot, channel, positions[0])

    def _report_early_arrival(
        self, cut: Event, snapshot: int, channel: Channel, position: int
    ) -> None:
        """Report a transfer sent after its sender's cut, but received before its receiver's cut.

        `position` is the number of earlier transfers on the channel.
        """
        source, node = channel
        amount = self.sent_amounts[channel][position]
        transfer = self._transfer_sends[channel][position]
        token = self._first_token_sends.get((snapshot, channel))
        # Serial numbers follow the order of sending. Was the token missing or late?
        if token is None or token.envelope.serial > transfer.envelope.serial:
            hint = "rules 1 and 2: a node sends its tokens as soon as it has recorded its balance"
        else:
            hint = (
                "the token was sent first: a node records at the first token, and channels are FIFO"
            )
        self.violated(
            f"snapshot {snapshot}: {self.format_node(source)} sent {amount} after "
            f"its record, and {self.format_node(node)} received it before its own",
            transfer,
            cut,
            hint=hint,
            about=[self.locate_token(snapshot, channel), about.value(node, "records", snapshot)],
        )

    def _count_shared_snapshots(self) -> int:
        """Return the number of snapshots for which at least two nodes have recorded."""
        node_counts = Counter(snapshot for snapshot, _node in self.cuts)
        return sum(1 for count in node_counts.values() if count > 1)

    def not_judged(self) -> str:
        """Return why the run had nothing to check, or an empty string if it was checked."""
        if reason := super().not_judged():
            return reason
        if not self._count_shared_snapshots():
            return "no two nodes have recorded for the same snapshot"
        return "" if self.sent_amounts else "no Transfer was sent"

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "40 transfers, 3 cuts"."""
        transfer_count = sum(len(amounts) for amounts in self.sent_amounts.values())
        cut_count = self._count_shared_snapshots()
        return f"{format_count(transfer_count, 'transfer')}, {format_count(cut_count, 'cut')}"


class _RecordSize(NamedTuple):
    channel_count: int
    amount_count: int


class ChannelStates(SnapshotProperty):
    """Property that a snapshot records the messages in transit at its cut.

    Only complete records are checked, and the verdict says how many there were. The order of the
    amounts within a channel does not matter.
    """

    name = "channel_states"
    sentence = "The state of a channel is exactly the money that was in transit."
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self._checked_records: dict[RecordKey, _RecordSize] = {}

    def check_record(self, event: Event, snapshot: int, node: int, values: ReportedRecord) -> None:
        """Compare each channel in a node's record, `values`, with the money that was in transit."""
        if not self.require_numbers(event, snapshot, node, values):
            return
        amount_count = sum(len(amounts) for amounts in values.channels.values())
        if amount_count > 0 and not self.sent_amounts:
            raise Missing("the program", "Transfer", "message of the class Transfer")

        # A channel that the record leaves out is checked too, as an empty one.
        candidates = set(values.channels).union(self.participants.get(snapshot, ()))
        other_nodes = self.node_numbers.keys() - {node}
        sources = sorted(candidates & other_nodes)
        for source in sources:
            recorded_amounts = list(values.channels.get(source, []))
            self._check_channel(event, snapshot, (source, node), recorded_amounts)
        self._checked_records[snapshot, node] = _RecordSize(len(sources), amount_count)

    def _check_channel(
        self, event: Event, snapshot: int, channel: Channel, recorded_amounts: list[int]
    ) -> None:
        """Check that the amounts recorded for a channel are those that were in transit at the cut.

        Their order does not matter. They come from a complete record, so both ends of the
        channel must have recorded their balances by now.
        """
        source, node = channel
        channel_name = self.format_channel(channel)
        if (snapshot, source) not in self.cuts or (snapshot, node) not in self.cuts:
            self.violated(
                f"snapshot {snapshot}: {channel_name} is complete before both ends have recorded",
                event,
                hint="rule 4: a channel is complete when the token has arrived on it",
                about=about.value(node, "records", snapshot, "open"),
            )
            return

        positions = self.list_in_transit(snapshot, channel)
        expected_amounts = [self.sent_amounts[channel][position] for position in positions]
        if sorted(recorded_amounts) == sorted(expected_amounts):
            return
        # The report also shows the transfers that seem to have been recorded by mistake.
        for position, amount in enumerate(self.sent_amounts.get(channel, ())):
            if amount in recorded_amounts and amount not in expected_amounts:
                positions.append(position)
        transfers = [self._transfer_sends[channel][position] for position in sorted(positions)]
        self.violated(
            f"snapshot {snapshot}: the state of {channel_name} is "
            f"{format_amounts(recorded_amounts)}, "
            f"but {format_amounts(expected_amounts)} was in transit",
            *transfers,
            event,
            hint="rule 3: record what arrives between recording the balance and the token",
            about=self.locate_wrong_channel_state(snapshot, channel, recorded_amounts),
        )

    def not_judged(self) -> str:
        """Return why the run had nothing to check, or an empty string if it was checked."""
        if reason := super().not_judged():
            return reason
        if not any(size.channel_count for size in self._checked_records.values()):
            return "no complete record of a channel was collected"
        return "" if self.sent_amounts else "no Transfer was sent"

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "6 of 6 records, 2 amounts in transit"."""
        amount_count = sum(size.amount_count for size in self._checked_records.values())
        expected_count = sum(len(nodes) for nodes in self.participants.values())
        record_count = max(expected_count, len(self.cuts))
        return (
            f"{len(self._checked_records)} of {record_count} records, "
            f"{format_count(amount_count, 'amount')} in transit"
        )


class Conservation(SnapshotProperty):
    """Property that a snapshot contains all the money in the bank, in nodes and in channels.

    Only complete snapshots are added up, and the verdict says how many there were.
    """

    name = "conservation"
    sentence = "The balances and channels of a snapshot add up to the money in the bank."
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.record_totals: dict[int, dict[int, int]] = {}  # by snapshot, and then by node
        self._records: dict[RecordKey, ReportedRecord] = {}

    def check_record(self, event: Event, snapshot: int, node: int, values: ReportedRecord) -> None:
        """Add up a node's record, `values`. If it completes its snapshot, check the total."""
        if not self.require_numbers(event, snapshot, node, values):
            return
        in_transit = sum(sum(amounts) for amounts in values.channels.values())
        self.record_totals.setdefault(snapshot, {})[node] = values.balance + in_transit
        self._records[snapshot, node] = values
        if not self._is_complete(snapshot):
            return

        snapshot_total = sum(self.record_totals[snapshot].values())
        bank_total = sum(self.participants[snapshot].values())
        if snapshot_total != bank_total:
            verb = "created" if snapshot_total > bank_total else "lost"
            self.violated(
                f"snapshot {snapshot} has {snapshot_total}, the bank has {bank_total}: "
                f"{abs(snapshot_total - bank_total)} was {verb}",
                event,
                about=self._locate_wrong_total(snapshot),
            )

    def _is_complete(self, snapshot: int) -> bool:
        """Return whether exactly the nodes that take part in a snapshot have sent their records."""
        if snapshot not in self.participants:
            return False
        return self.record_totals.get(snapshot, {}).keys() == self.participants[snapshot].keys()

    def _locate_wrong_total(self, snapshot: int) -> list[about.Subject]:
        """Return what a report should point to when a snapshot does not add up.

        The first choice is a wrongly recorded channel, and the second a wrongly recorded balance.
        If neither is found, the report points to the whole record of the last node.
        """
        reporting_nodes = sorted(self.record_totals[snapshot])
        nodes = [node for node in reporting_nodes if (snapshot, node) in self.cuts]
        if not nodes:
            return []
        for node in nodes:
            if subjects := self._locate_wrong_channel(snapshot, node, sources=nodes):
                return subjects
        for node in nodes:
            if subjects := self._locate_wrong_balance(snapshot, node):
                return subjects
        return [about.value(nodes[-1], "records", snapshot)]

    def _locate_wrong_channel(
        self, snapshot: int, node: int, sources: list[int]
    ) -> list[about.Subject]:
        """Return what a report should point to if a node has recorded an incoming channel wrongly.

        Only the channels from `sources` are inspected. The result is empty if all of them are
        right.
        """
        for source, amounts in self._records[snapshot, node].channels.items():
            if source not in sources:
                continue
            channel = (source, node)
            # Money that was sent after the cut has arrived before it, so the token is to blame.
            if self.list_early_arrivals(snapshot, channel):
                record = about.value(node, "records", snapshot)
                return [self.locate_token(snapshot, channel), record]
            if subjects := self.locate_wrong_channel_state(snapshot, channel, amounts):
                return subjects
        return []

    def _locate_wrong_balance(self, snapshot: int, node: int) -> list[about.Subject]:
        """Return the subjects that explain a node's wrongly recorded balance.

        The list is empty if the recorded balance is right.
        """
        recorded_balance = self._records[snapshot, node].balance
        shortfall = self._compute_balance_at_cut(snapshot, node) - recorded_balance
        if shortfall == 0:
            return []
        balance = about.value(node, "records", snapshot, "balance")
        transfers = self._list_incoming_transfers(snapshot, node)
        if not transfers:
            return [balance]
        # A transfer of exactly the missing amount is the most likely one to have been overlooked.
        suspects = [send for send in transfers if send.envelope.field("amount") == shortfall]
        suspect = suspects[-1] if suspects else transfers[-1]
        return [about.ignored(suspect), balance]

    def _compute_balance_at_cut(self, snapshot: int, node: int) -> int:
        """Return a node's true balance at its cut, from its opening balance and its transfers."""
        balance = self.opening_balances[node]
        for transfer in self._list_incoming_transfers(snapshot, node):
            balance += transfer.envelope.required("amount")
        for destination, count in self.cuts[snapshot, node].sent_counts.items():
            balance -= sum(self.sent_amounts[node, destination][:count])
        return balance

    def _list_incoming_transfers(self, snapshot: int, node: int) -> list[Event]:
        """Return the send events of the transfers that a node has received before its cut."""
        transfers = []
        for source, count in self.cuts[snapshot, node].received_counts.items():
            sends = self._transfer_sends[source, node]
            positions = self.received_positions[source, node][:count]
            transfers += [sends[position] for position in positions]
        return transfers

    def _count_complete_snapshots(self) -> int:
        return sum(1 for snapshot in self.participants if self._is_complete(snapshot))

    def not_judged(self) -> str:
        """Return why the run had nothing to check, or an empty string if it was checked."""
        if reason := super().not_judged():
            return reason
        return "" if self._count_complete_snapshots() else "no snapshot is complete"

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "2 of 3 snapshots complete"."""
        snapshots = format_count(len(self.participants), "snapshot")
        return f"{self._count_complete_snapshots()} of {snapshots} complete"


class CompleteRecords(SnapshotProperty):
    """Property that each record is complete when all tokens have arrived."""

    name = "complete_records"
    sentence = "When all tokens have arrived, every node has recorded and closed all channels."
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.tokens_in_transit: set[int] = set()  # their serial numbers
        self.defects: dict[RecordKey, str] = {}
        """What each record lacked when it was last sent, or an empty string if it was complete."""
        self._record_sends: dict[RecordKey, Event] = {}
        self._is_live = False
        self._first_live_cuts: dict[int, Event] = {}  # by snapshot, for those begun in a live run

    def on_live(self, event: Event) -> None:
        """Note that the run is live, which means that the user starts the snapshots.

        The observer then no longer asks for records. Each node sends its record once it is
        complete.
        """
        self._is_live = True

    def check_cut(self, event: Event, snapshot: int, node: int) -> None:
        """Note the first cut of a snapshot that begins in a live run, to check it at the end."""
        if not self._is_live:
            return
        cut_count = sum(1 for number, _node in self.cuts if number == snapshot)
        if cut_count == 1:
            self._first_live_cuts[snapshot] = event

    def on_send(self, event: Event) -> None:
        """Note a token, or whether the record that a node sends is complete."""
        super().on_send(event)
        if classify_message(event.envelope.cls) == "token":
            self.tokens_in_transit.add(event.envelope.serial)
            return
        node = event.envelope.sender
        record = self.read_record(event)
        if record is None or node not in self.participants.get(record.snapshot, ()):
            return
        defect = self._describe_defect(record)
        if defect and self.tokens_in_transit:  # A token may still complete the record.
            return
        self.defects[record.snapshot, node] = defect
        self._record_sends[record.snapshot, node] = event

    def _describe_defect(self, record: ReportedRecord) -> str:
        """Return why a record is incomplete, or an empty string if it is complete.

        The text is the rest of a sentence that starts with the node, such as "node 2".
        """
        if record.open_sources:
            return (
                f"still waits for the token of {self.format_node(record.open_sources[0])}: "
                f"its record of snapshot {record.snapshot} is never complete"
            )
        if not record.exists:
            return f"never records for snapshot {record.snapshot}"
        return ""

    def on_receive(self, event: Event) -> None:
        """Note that a token has arrived. The arrival of money does not matter to this property."""
        self.tokens_in_transit.discard(event.envelope.serial)

    def end(self, run: RunView) -> None:
        """Report a record that was incomplete when it was last collected, or was never sent."""
        for (snapshot, node), defect in sorted(self.defects.items()):
            if defect:
                self.violated(
                    f"{self.format_node(node)} {defect}",
                    self._record_sends[snapshot, node],
                    about=self._locate_defect(snapshot, node),
                )
        if not self.tokens_in_transit:
            for snapshot, first_cut in self._first_live_cuts.items():
                self._require_all_records(snapshot, first_cut)

    def _require_all_records(self, snapshot: int, first_cut: Event) -> None:
        """Report a node that has not sent its record for a snapshot of a live run."""
        for node in self.participants[snapshot]:
            if (snapshot, node) in self._record_sends:
                continue
            has_recorded = (snapshot, node) in self.cuts
            missing_step = "completes its record of" if has_recorded else "records for"
            self.violated(
                f"{self.format_node(node)} never {missing_step} snapshot {snapshot}",
                first_cut,
                about=about.value(node, "records", snapshot),
            )

    def _locate_defect(self, snapshot: int, node: int) -> list[about.Subject]:
        """Return what a report should point to when a node's record is missing or incomplete.

        If the record waits for a token that was never sent, the node at the other end of that
        channel is to blame. If the token was sent, this node has failed to close the channel.
        """
        record = self.read_record(self._record_sends[snapshot, node])
        if record is None or not record.open_sources:
            return self._locate_missing_tokens(snapshot, node)
        source = record.open_sources[0]
        channel = (source, node)
        if (snapshot, channel) not in self._first_token_sends:
            return self._locate_missing_tokens(snapshot, source)
        open_channels = about.value(node, "records", snapshot, "open")
        return [self.locate_token(snapshot, channel), open_channels]

    def _locate_missing_tokens(self, snapshot: int, node: int) -> list[about.Subject]:
        """Return what a report should point to when a node has sent no tokens for a snapshot.

        If another node has sent this node a token, that token comes first in the result, because it
        should have made the node record and send its own tokens.
        """
        subjects = [about.missing(node, "SnapshotToken"), about.value(node, "records", snapshot)]
        for (number, channel), token_send in self._first_token_sends.items():
            _, destination = channel
            if number == snapshot and destination == node:
                return [about.ignored(token_send), *subjects]
        return subjects

    def not_judged(self) -> str:
        """Return why the run had nothing to check, or an empty string if it was checked."""
        if reason := super().not_judged():
            return reason
        return "" if self.defects else "no record was collected in time"
