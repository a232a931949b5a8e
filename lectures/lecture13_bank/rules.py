"""Rules 1 and 2 of lecture 13: when a node records its balance, and when it sends its tokens.

A rule is checked at the *step* that breaks it. A step is all that a node does from one message that
it receives to the next. The order of the actions within a step is free, so a step is checked only
when it is over. `record_rules` checks rules 3 to 5 in the same way.
"""

from __future__ import annotations

from emulators.api.lectures import Event, about
from lectures.lecture13_bank.bank_property import (
    BankProperty,
    RecordKey,
    classify_message,
    format_count,
    get_command_arguments,
    get_snapshot_number,
)

NOT_IMPLEMENTED = "the program is not implemented yet"


class MarkerRule(BankProperty):
    """Base class of the properties that check the rules of the algorithm step by step."""

    def __init__(self) -> None:
        super().__init__()
        self.record_keys: set[RecordKey] = set()  # of all records so far
        self.stop_reason = ""
        """Why the rest of the run cannot be checked. It is empty as long as checking goes on."""
        self._last_receipt: Event | None = None  # It has begun the current step.

    def not_judged(self) -> str:
        """Return why the run could not be checked, or an empty string if it could."""
        if not self.record_keys:
            return "no node has recorded its state"
        return self.stop_reason

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "6 records"."""
        return format_count(len(self.record_keys), "record")


class TokenRules(MarkerRule):
    """Property that a node records when it has to, and sends its tokens at once (rules 1 and 2)."""

    name = "token_rules"
    sentence = "A node records when it starts a snapshot or at its first token, then sends tokens."
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.due_snapshots: dict[int, set[int]] = {}
        """For each node, the snapshots that it has to record and announce in its current step."""
        self.sent_tokens: dict[int, set[tuple[int | None, int]]] = {}
        """For each node, the snapshot and the destination of each token in its current step."""
        self._causes: dict[RecordKey, Event] = {}  # the event that has made each record due

    def on_receive(self, event: Event) -> None:
        """Check the node's previous step, and note whether it has to record in the new one."""
        self._last_receipt = event
        self._check_step(event.device, next_action=event)
        if arguments := get_command_arguments(event, "Create"):
            number, *_ = arguments
            self.node_numbers[event.device] = number
        elif arguments := get_command_arguments(event, "Begin"):
            snapshot, *_ = arguments
            self._expect_record(snapshot, cause=event)
        elif event.envelope.is_a("SnapshotToken"):
            snapshot = get_snapshot_number(event)
            if snapshot is not None:
                self._expect_record(snapshot, cause=event)

    def on_cut(self, event: Event) -> None:
        """Note that a node records its balance, which obliges it to send its tokens.

        This also applies if neither a command nor a token has made the node record.
        """
        snapshot = event.subject
        self._expect_record(snapshot, cause=event)
        self.record_keys.add((snapshot, event.device))

    def on_send(self, event: Event) -> None:
        """Note a token. Before a transfer, check that the node has sent all tokens that are due."""
        role = classify_message(event.envelope.cls)
        if role == "token":
            tokens = self.sent_tokens.setdefault(event.device, set())
            tokens.add((get_snapshot_number(event), event.envelope.destination))
        elif role == "Transfer":
            self._check_step(event.device, next_action=event)

    def on_todo(self, event: Event) -> None:
        """Stop checking if a node reaches unfinished code in a step in which it has to record."""
        if self._last_receipt is not None and self._last_receipt.device in self.due_snapshots:
            self.stop_reason = NOT_IMPLEMENTED

    def _expect_record(self, snapshot: int, cause: Event) -> None:
        """Note that a node must record its balance and send its tokens in its current step.

        `cause` is the node's event that requires this. A node records only once for each snapshot.
        """
        node = cause.device
        if node in self.node_numbers and (snapshot, node) not in self.record_keys:
            self.due_snapshots.setdefault(node, set()).add(snapshot)
            self._causes.setdefault((snapshot, node), cause)

    def _check_step(self, node: int, next_action: Event) -> None:
        """Check that a node has recorded and sent its tokens for each snapshot that was due.

        `next_action` is the receipt or the transfer with which the node moves on to other work. By
        then, each other node must have been sent a token.
        """
        tokens = self.sent_tokens.pop(node, ())
        if self.stop_reason:
            return
        for snapshot in sorted(self.due_snapshots.pop(node, ())):
            # A token that names no snapshot counts for all of them.
            receivers = {receiver for number, receiver in tokens if number in (snapshot, None)}
            omitted_nodes = self.node_numbers.keys() - receivers - {node}
            if omitted_nodes:
                omission = f"sends {self.format_node(min(omitted_nodes))} no token"
                subject = about.missing(node, "SnapshotToken")
            elif (snapshot, node) not in self.record_keys:
                omission = "does not record its balance"
                subject = about.missing(node, "record")
            else:
                continue
            self._report_omission((snapshot, node), omission, subject, next_action)

    def _report_omission(
        self, key: RecordKey, omission: str, subject: about.Subject, next_action: Event
    ) -> None:
        """Report that a node has skipped a duty for a record, and gone on to `next_action`.

        `omission` is a phrase such as "does not record its balance", and `subject` is the missing
        message or call.
        """
        snapshot, node = key
        cause = self._causes[key]
        is_receipt = cause.kind == "receive"
        if is_receipt and classify_message(cause.envelope.cls) == "token":
            trigger = "receives its first token of"
            rule = "rule 2: at its first token, a node records"
        else:
            trigger = "starts"
            rule = "rule 1: the node that starts a snapshot records"
        self.violated(
            f"{self.format_node(node)} {trigger} snapshot {snapshot} and {omission} "
            "before it does anything else",
            cause,
            next_action,
            hint=f"{rule} its balance and immediately sends a token on each outgoing channel",
            about=[about.ignored(cause), subject] if is_receipt else [subject],
        )


class BeginRule(TokenRules):
    """Property of rule 1 alone, for a program that does not handle tokens yet."""

    name = "begin_rule"
    sentence = "The node that starts a snapshot records and immediately sends all others a token."

    def _expect_record(self, snapshot: int, cause: Event) -> None:
        """Expect a record and tokens only from a node that receives the command to begin."""
        if cause.kind == "receive" and get_command_arguments(cause, "Begin"):
            super()._expect_record(snapshot, cause)
