"""Rules 3 to 5 of lecture 13: which channels a record keeps open, and which amounts it holds.

`RecordRule` carries out the algorithm itself, beside the nodes. After each step of a node (see
`rules`), its subclasses compare the node's balance and records with the expected ones. Copying
all records for each token would take far longer than a large run itself, so a node is copied only
if a glance at its variables leaves a doubt.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping
from typing import Any, NamedTuple

from emulators.api.lectures import Event, about
from lectures.lecture13_bank.bank_property import (
    Channel,
    RecordKey,
    classify_message,
    format_amounts,
    get_command_arguments,
    get_snapshot_number,
)
from lectures.lecture13_bank.rules import NOT_IMPLEMENTED, MarkerRule


class RecordContents(NamedTuple):
    """A copy of what a node's `Record` holds."""

    balance: Any
    channels: dict[int, list[Any]]
    open_sources: frozenset[int]


class NodeAccounts(NamedTuple):
    """A node's current balance, and its records by snapshot."""

    balance: Any
    records: dict[int, RecordContents]


def _read_accounts(node: Any) -> NodeAccounts:
    """Return a copy of a node's balance and records. Unreadable records are left out."""
    records = {}
    for snapshot, record in node.records.items():
        try:
            channels = {source: list(amounts) for source, amounts in record.channels.items()}
            records[snapshot] = RecordContents(record.balance, channels, frozenset(record.open))
        except Exception:
            # A student's own kind of record may fail in any way when a copy of it is read. Other
            # properties check it when it is collected.
            continue
    return NodeAccounts(node.balance, records)


class RecordRule(MarkerRule):
    """Base class that works out what each record should hold, as long as the channels are FIFO."""

    def __init__(self) -> None:
        super().__init__()
        self.has_transfers = False
        self.serials_in_transit: dict[Channel, tuple[int, ...]] = {}  # oldest first
        self.expected_balances: dict[int, int] = {}  # by node
        self.participants: dict[int, set[int]] = {}  # the nodes that existed when a snapshot began
        self.balances_at_cut: dict[RecordKey, int] = {}
        self.expected_channels: dict[RecordKey, dict[int, list[int]]] = {}
        """The amounts that each record should hold, by the source of their channel."""
        self.token_senders: dict[RecordKey, set[int]] = {}  # of the tokens that have arrived
        self.nodes_to_check: set[int] = set()  # Their current step may change their accounts.
        self._awaited_sources: dict[RecordKey, set[int]] = {}  # whose tokens have yet to arrive
        self._step_starts: dict[int, Event] = {}  # the first event of each node's current step
        self._amount_receipts: dict[tuple[RecordKey, int], tuple[Event, ...]] = {}
        """The receipts of the amounts in `expected_channels`, by record and source."""

    def is_record_as_expected(self, key: RecordKey, record: Mapping[str, Any]) -> bool:
        """Return True only if `check_step` would accept a record with these variables."""
        raise NotImplementedError

    def check_step(self, step: Event, accounts: NodeAccounts) -> None:
        """Check a node's accounts after the step that began with the event `step`."""
        raise NotImplementedError

    # -- events

    def on_send(self, event: Event) -> None:
        """Note a message from one node to another. A transfer lowers the sender's balance."""
        envelope = event.envelope
        if envelope.sender not in self.node_numbers:
            return
        if envelope.destination not in self.node_numbers:
            return
        channel = (envelope.sender, envelope.destination)
        earlier_serials = self.serials_in_transit.get(channel, ())
        self.serials_in_transit[channel] = (*earlier_serials, envelope.serial)
        if classify_message(envelope.cls) == "Transfer":
            self.has_transfers = True
            self.expected_balances[envelope.sender] -= envelope.required("amount")

    def on_cut(self, event: Event) -> None:
        """Start the expected record of a node, unless it has joined after the snapshot began."""
        node = event.device
        snapshot = event.subject
        participants = self.participants.setdefault(snapshot, set(self.node_numbers))
        if node not in participants:
            return
        key = (snapshot, node)
        self.record_keys.add(key)
        self.balances_at_cut[key] = self.expected_balances[node]
        self.expected_channels[key] = {source: [] for source in self.node_numbers if source != node}
        token_senders = self.token_senders.get(key, ())
        self._awaited_sources[key] = self.expected_channels[key].keys() - token_senders
        self.nodes_to_check.add(node)
        self._step_starts.setdefault(node, event)

    def on_receive(self, event: Event) -> None:
        """Check the node's previous step, and work out what it should do with this message.

        A step is all that a node does between two messages that it receives. So this receipt ends
        one step, whose result can now be checked, and begins the next.
        """
        node = event.device
        if node in self.nodes_to_check and not self.stop_reason and not self._is_as_expected(node):
            self.check_step(self._step_starts[node], self.summary(node, _read_accounts))
        self.nodes_to_check.discard(node)
        self._step_starts[node] = event
        self._last_receipt = event

        if arguments := get_command_arguments(event, "Create"):
            number, balance, *_ = arguments
            self.node_numbers[node] = number
            self.expected_balances[node] = balance
        elif (event.envelope.sender, node) in self.serials_in_transit:
            self._remove_from_channel(event)
            self._apply_message(event)
            self.nodes_to_check.add(node)

    def on_todo(self, event: Event) -> None:
        """Stop checking, because a node has reached unfinished code."""
        self.stop_reason = NOT_IMPLEMENTED

    def _is_as_expected(self, node: int) -> bool:
        """Return whether a node keeps its accounts as the template does, with the right values."""
        variables = self.peek_variables(node)
        try:
            for snapshot, record in dict.items(variables["records"]):
                key = (snapshot, node)
                if key in self.record_keys and not self.is_record_as_expected(key, vars(record)):
                    return False
            return bool(variables["balance"] == self.expected_balances[node])
        except Exception:  # A program that keeps them in its own way may fail in any way.
            return False

    def _remove_from_channel(self, receipt: Event) -> None:
        """Remove a received message from the list of those in transit on its channel.

        The rules assume FIFO channels, so checking stops if the message was not the oldest.
        """
        channel = (receipt.envelope.sender, receipt.device)
        serials = self.serials_in_transit[channel]
        if not serials or serials[0] != receipt.envelope.serial:
            self.stop_reason = "the channels are not FIFO"
        self.serials_in_transit[channel] = serials[1:]

    def _apply_message(self, receipt: Event) -> None:
        """Update the expected state of a node that receives a message from another node."""
        envelope = receipt.envelope
        if classify_message(envelope.cls) == "Transfer":
            self._apply_transfer(receipt)
            return
        snapshot = get_snapshot_number(receipt)
        if envelope.is_a("SnapshotToken") and snapshot is not None:
            key = (snapshot, receipt.device)
            self.token_senders.setdefault(key, set()).add(envelope.sender)
            if key in self.record_keys:
                self._awaited_sources[key].discard(envelope.sender)
        else:
            self.stop_reason = "the nodes send other kinds of messages, which may act as tokens"

    def _apply_transfer(self, receipt: Event) -> None:
        """Add an amount to the expected balance, and to each record whose channel is still open."""
        node = receipt.device
        source = receipt.envelope.sender
        amount = receipt.envelope.required("amount")
        self.expected_balances[node] += amount
        for key in self.list_record_keys(node):
            if source in self._awaited_sources[key]:
                self.expected_channels[key][source].append(amount)
                earlier_receipts = self._amount_receipts.get((key, source), ())
                self._amount_receipts[key, source] = (*earlier_receipts, receipt)

    # -- for subclasses

    def list_record_keys(self, node: int) -> list[RecordKey]:
        """Return the keys of all records that a node should have by now."""
        keys = [(snapshot, node) for snapshot in self.participants]
        return [key for key in keys if key in self.record_keys]

    def select_known_records(
        self, node: int, accounts: NodeAccounts
    ) -> Iterator[tuple[RecordKey, RecordContents]]:
        """Yield the key and the contents of each record in `accounts` whose cut has been seen."""
        for snapshot, record in accounts.records.items():
            key = (snapshot, node)
            if key in self.record_keys:
                yield key, record

    def report_step(self, step: Event, reason: str, hint: str, wrong_value: about.Subject) -> None:
        """Report a node whose state is wrong after the step that began with the event `step`.

        `wrong_value` is the subject that points the report to the faulty attribute.
        """
        subjects = [wrong_value]
        if step.kind == "receive":
            subjects.append(about.ignored(step))
        self.violated(reason, step, hint=hint, about=subjects)


class ClosingRule(RecordRule):
    """Property that the tokens, and nothing else, complete the channels of a record (rule 4).

    The check stops if a message overtakes another on a channel, or if the nodes exchange messages
    other than transfers and tokens.
    """

    name = "closing_rule"
    sentence = "A channel stays open until its token arrives; the last token completes the record."

    def on_todo(self, event: Event) -> None:
        """Stop checking, unless the unfinished code handles a transfer, which is a later task."""
        receipt = self._last_receipt
        if receipt is None or classify_message(receipt.envelope.cls) != "Transfer":
            super().on_todo(event)

    def is_record_as_expected(self, key: RecordKey, record: Mapping[str, Any]) -> bool:
        """Return whether the awaited channels are open, and none after the last token."""
        open_sources = record["open"]
        if type(open_sources) not in (set, list):
            return False
        awaited_sources = self._awaited_sources[key]
        return awaited_sources.issubset(open_sources) if awaited_sources else not open_sources

    def check_step(self, step: Event, accounts: NodeAccounts) -> None:
        """Check which channels are open in each record of the node that has taken a step."""
        for key, record in self.select_known_records(step.device, accounts):
            self._check_open_channels(step, key, record)

    def _check_open_channels(self, step: Event, key: RecordKey, record: RecordContents) -> None:
        """Report a channel that is closed before its token, or still open after the last token."""
        snapshot, node = key
        awaited_sources = self._awaited_sources[key]
        # A record may close its channels late, as long as all are closed after the last token.
        if awaited_sources:
            wrong_sources = awaited_sources - record.open_sources
            problem = "has closed the channel from {}, whose token has not arrived"
            hint = "rule 4: a token completes only its own channel, and only for its own snapshot"
        else:
            wrong_sources = self.expected_channels[key].keys() & record.open_sources
            problem = "has all tokens, but still waits for the token of {}"
            hint = "rule 4: a record is complete once a token has arrived on every channel"
        if wrong_sources:
            source_name = self.format_node(min(wrong_sources))
            reason = f"snapshot {snapshot}: {self.format_node(node)} {problem.format(source_name)}"
            self.report_step(step, reason, hint, about.value(node, "records", snapshot, "open"))


class MoneyRules(RecordRule):
    """Property that balances and complete channels hold the correct amounts (rules 3 and 5).

    The state of a channel is checked only once the channel is closed. The check stops when that of
    `closing_rule` does.
    """

    name = "money_rules"
    sentence = "A record holds the balance at the cut and the money that arrives before each token."

    def is_record_as_expected(self, key: RecordKey, record: Mapping[str, Any]) -> bool:
        """Return whether the balance and all channels, even open ones, hold the right amounts."""
        expected = (self.balances_at_cut[key], self.expected_channels[key])
        return (record["balance"], record["channels"]) == expected

    def check_step(self, step: Event, accounts: NodeAccounts) -> None:
        """Check the amounts in each record, and the balance, of the node that has taken a step."""
        if not self.has_transfers:
            return
        for key, record in self.select_known_records(step.device, accounts):
            self._check_recorded_balance(step, key, record.balance)
            # A node may put off filling in a channel until it closes the channel.
            closed_sources = self.expected_channels[key].keys() - record.open_sources
            for source in sorted(closed_sources & self.token_senders.get(key, set())):
                self._check_channel(step, key, source, record.channels.get(source, []))
        self._check_balance(step, accounts.balance)

    def _check_balance(self, step: Event, balance: Any) -> None:
        """Report a node whose current balance does not follow from its transfers."""
        node = step.device
        expected_balance = self.expected_balances[node]
        # While a node is recording, it may hold back the money that arrives.
        is_recording = any(self._awaited_sources[key] for key in self.list_record_keys(node))
        if balance != expected_balance and not is_recording:
            is_transfer = classify_message(step.envelope.cls) == "Transfer"
            when = f" after receiving {step.envelope.required('amount')}" if is_transfer else ""
            self.report_step(
                step,
                f"{self.format_node(node)} has a balance of {balance}{when}, "
                f"but its transfers result in {expected_balance}",
                "rule 3: each amount is added to the balance once, whether it is recorded or not",
                about.value(node, "balance"),
            )

    def _check_recorded_balance(self, step: Event, key: RecordKey, balance: Any) -> None:
        """Report a record whose `balance` is not the one that its node had at the cut."""
        snapshot, node = key
        expected_balance = self.balances_at_cut[key]
        if balance != expected_balance:
            self.report_step(
                step,
                f"snapshot {snapshot}: the record of {self.format_node(node)} has a balance of "
                f"{balance}, but its transfers before the cut result in {expected_balance}",
                "rule 5: a record holds the balance at its cut, and that balance never changes",
                about.value(node, "records", snapshot, "balance"),
            )

    def _check_channel(self, step: Event, key: RecordKey, source: int, amounts: list[Any]) -> None:
        """Report a record whose `amounts` for the closed channel from `source` are wrong."""
        snapshot, node = key
        expected_amounts = self.expected_channels[key][source]
        if _are_same_amounts(amounts, expected_amounts):
            return
        missed_receipt = self._find_unrecorded_receipt(key, source, amounts)
        self.report_step(
            step if missed_receipt is None else missed_receipt,
            f"snapshot {snapshot}: the state of {self.format_channel((source, node))} is "
            f"{format_amounts(amounts)}, but {format_amounts(expected_amounts)} was in transit",
            "rule 3: each snapshot records what arrives on a channel after the node has "
            "recorded its balance and before the token",
            about.value(node, "records", snapshot, "channels", source),
        )

    def _find_unrecorded_receipt(
        self, key: RecordKey, source: int, recorded_amounts: list[Any]
    ) -> Event | None:
        """Return the receipt of the first amount from `source` that a record lacks, if any."""
        unmatched_amounts = list(recorded_amounts)
        for receipt in self._amount_receipts.get((key, source), ()):
            amount = receipt.envelope.required("amount")
            if amount not in unmatched_amounts:
                return receipt
            unmatched_amounts.remove(amount)
        return None

    def not_judged(self) -> str:
        """Return why the run had nothing to check, or an empty string if it was checked."""
        if reason := super().not_judged():
            return reason
        return "" if self.has_transfers else "no Transfer was sent"


def _are_same_amounts(first: list[Any], second: list[Any]) -> bool:
    """Return whether two lists hold the same amounts, in any order."""
    if first == second:
        return True
    # A student may record values that can be neither sorted nor hashed, so compare their texts.
    return Counter(map(str, first)) == Counter(map(str, second))
