"""The rules for the votes and for the reliable channel, each checked at the step that breaks it.

Both read the messages of the template. A program that has others, or more fields in them, has a
channel of its own design. From its first such message on, only the promises of the lock apply.
"""

from __future__ import annotations

from collections import Counter
from typing import NamedTuple

from emulators.api.lectures import ROUND, Envelope, Event, Property, about, words
from lectures.lecture16_coteries.protocol import MESSAGE_KINDS

_TEMPLATE_FIELDS = frozenset({"_source", "_destination", "timestamp", "number"})
_MAX_ACK_DELAY = 20 * ROUND
"""The time for which a receiver may collect copies, to acknowledge them together."""
_MAX_UNACKNOWLEDGED_COPIES = 3
"""The number of copies that may go unacknowledged for even longer than that."""
_MAX_RESEND_LAG = 2 * ROUND
"""The time after its acknowledgment in which a copy may still leave, from the sender's queue."""


class _TemplateRules(Property):
    """The base class of rules that apply as long as all messages are those of the template."""

    events_only = True
    is_numbered = True
    """Whether every message is expected to have the field `number`, or else none is."""

    def __init__(self) -> None:
        super().__init__()
        self.follows_template = True
        self._kinds_by_class: dict[type, str] = {}
        self._checked_count = 0

    def _classify_message(self, event: Event) -> str:
        """Return the kind of an event's message, such as "Yes", or "" if it is not to be checked.

        A message from a device to itself is skipped. A message whose class or fields are not in the
        template shows that the student has designed another protocol. It sets `follows_template` to
        false, so that no later message is checked either.
        """
        envelope = event.envelope
        if not self.follows_template or envelope.sender == envelope.destination:
            return ""
        if envelope.cls not in self._kinds_by_class:
            self._kinds_by_class[envelope.cls] = _find_kind(envelope)
        kind = self._kinds_by_class[envelope.cls]
        has_number = type(envelope.fields.get("number")) is int
        has_expected_numbering = has_number == self.is_numbered
        if kind and has_expected_numbering and _TEMPLATE_FIELDS.issuperset(envelope.fields):
            return kind
        self.follows_template = False
        return ""

    def not_judged(self) -> str:
        """Return why the run had nothing to check, or an empty string if it was checked."""
        if not self.follows_template:
            return "the program uses its own messages, fields or numbering"
        if self._checked_count == 0:
            return "no message was answered"
        return ""

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "40 messages"."""
        return words.plural(self._checked_count, "message")


def _find_kind(envelope: Envelope) -> str:
    """Return the name of the provided class that a message belongs to, or an empty string."""
    for kind in MESSAGE_KINDS:
        if envelope.is_a(kind):
            return kind
    return ""


# -- the votes


class VoteRules(_TemplateRules):
    """Property that each message of the algorithm counts once, as its receiver's answers show.

    The check stops at the first message whose class or fields are not in the template.
    """

    name = "vote_rules"
    sentence = "A voter has one vote, and each request, vote and inquiry counts once."
    is_numbered = False
    hint = ""

    def __init__(self) -> None:
        super().__init__()
        # What a device has received from another, and has not answered or used yet, by the pair.
        self.open_requests: Counter[tuple[int, int]] = Counter()
        self.open_inquiries: Counter[tuple[int, int]] = Counter()
        self.unused_votes: Counter[tuple[int, int]] = Counter()
        self.lent_votes: Counter[int] = Counter()  # by voter: 1 while another device has its vote
        self.event_keys: set[tuple[object, ...]] = set()  # to recognize a second copy
        self._last_duplicates: dict[int, Event] = {}  # by device: its last receipt of such a copy
        self._last_votes: dict[int, Event] = {}  # by voter

    def _classify_first_copy(self, event: Event) -> str:
        """Return the kind of a message if this event is its first sending or its first receipt.

        The result is an empty string for a further copy, an acknowledgment, or a message that is
        not checked. The receipt of a further copy is stored, because a report may show it as a
        cause.
        """
        kind = self._classify_message(event)
        if not kind or kind == "Received":
            return ""
        envelope = event.envelope
        # Copies share their channel's number, or else the serial number of the original message.
        number = envelope.fields["number"] if self.is_numbered else envelope.original
        timestamp = envelope.field("timestamp")
        key = (event.kind, envelope.sender, envelope.destination, kind, number, timestamp)
        if key not in self.event_keys:
            self.event_keys.add(key)
            return kind
        if event.kind == "receive":
            self._last_duplicates[event.device] = event
        return ""

    def on_receive(self, event: Event) -> None:
        """Count a received message, because it entitles its receiver to one action.

        A Request allows one Yes, an Inquire allows one Relinquish, and a Yes counts toward one
        entry. A Relinquish or a Release frees the receiver's vote.
        """
        kind = self._classify_first_copy(event)
        receiver = event.device
        sender = event.envelope.sender
        # A search would treat a missing counter and a counter of 0 as two different states, so
        # every message creates both counters.
        self.open_requests.setdefault((receiver, sender), 0)
        self.lent_votes.setdefault(receiver, 0)
        if kind == "Request":
            self.open_requests[receiver, sender] += 1
        elif kind == "Yes":
            self.unused_votes[receiver, sender] += 1
        elif kind == "Inquire":
            self.open_inquiries[receiver, sender] += 1
        elif kind == "Relinquish":  # The vote comes back, and the request waits for it again.
            self.lent_votes[receiver] -= 1
            self.open_requests[receiver, sender] += 1
        elif kind == "Release":
            self.lent_votes[receiver] -= 1

    def on_send(self, event: Event) -> None:
        """Check that a sent Yes answers a Request, and that a Relinquish answers an Inquire."""
        kind = self._classify_first_copy(event)
        if not kind:
            return
        self._checked_count += 1
        if kind == "Request":  # From now on, the sender needs this vote to enter.
            self.unused_votes.setdefault((event.device, event.envelope.destination), 0)
        elif kind == "Yes":
            self._check_vote(event)
        elif kind == "Relinquish":
            self._check_relinquish(event)

    def _check_vote(self, send: Event) -> None:
        """Count a Yes, and report it if the vote was not free or was not asked for."""
        voter = send.device
        candidate = send.envelope.destination
        self.open_requests[voter, candidate] -= 1
        self.lent_votes[voter] += 1
        if self.lent_votes[voter] > 1:
            previous_vote = self._last_votes[voter]
            holder = previous_vote.envelope.destination
            action = f"says Yes to device {candidate} while device {holder} has its vote"
            self._report(action, "the rule for Request: a voter has one vote", previous_vote, send)
        elif self.open_requests[voter, candidate] < 0:
            action = f"says Yes to device {candidate}, which has no open request"
            self._report(action, "the rule for Request: one Yes per request", send)
        self._last_votes[voter] = send

    def _check_relinquish(self, send: Event) -> None:
        """Count a Relinquish, and report it if no Inquire has asked for it."""
        device = send.device
        voter = send.envelope.destination
        self.open_inquiries[device, voter] -= 1
        self.unused_votes[device, voter] -= 1
        if self.open_inquiries[device, voter] < 0:
            action = f"gives device {voter} its vote back more often than it was asked to"
            self._report(action, "the rule for Inquire: one Relinquish per Inquire", send)

    def on_enter(self, event: Event) -> None:
        """Use up one vote from each voter of a device that enters, and report a missing vote."""
        if not self.follows_template:
            return
        for device, voter in self.unused_votes:
            if device == event.device:
                self.unused_votes[device, voter] -= 1
                if self.unused_votes[device, voter] < 0:
                    action = f"enters without the vote of device {voter}"
                    self._report(action, "the rule for Yes: the whole quorum must vote", event)

    def _report(self, action: str, rule: str, *events: Event) -> None:
        """Report that a device has broken a rule in the last of `events`.

        `action` is a verb phrase such as "enters without a vote", and `rule` is the text of the
        rule. The report also shows the last duplicate message that the device has received, since
        that is a likely cause.
        """
        offense = events[-1]
        evidence = list(events)
        subjects = [about.message(offense) if offense.kind == "send" else about.event(offense)]
        if duplicate := self._last_duplicates.get(offense.device):
            evidence.insert(0, duplicate)
            subjects.insert(0, about.ignored(duplicate))
        evidence.sort(key=lambda event: event.time)
        self.violated(
            f"device {offense.device} {action} ({rule})", *evidence, hint=self.hint, about=subjects
        )


class VoteRulesOnChannel(VoteRules):
    """The same where a message is sent again: its copies have one number.

    The check stops at the first message whose class or fields are not in the template.
    """

    name = VoteRules.name
    sentence = VoteRules.sentence
    is_numbered = True
    hint = "rules 1 and 4: a copy keeps its number, and a message is handled only once"


# -- the channel


class _ChannelKey(NamedTuple):
    """What all copies of a message have in common."""

    sender: int
    receiver: int
    number: int


def _identify_message(envelope: Envelope) -> _ChannelKey:
    return _ChannelKey(envelope.sender, envelope.destination, envelope.fields["number"])


def _identify_acknowledged_message(ack: Envelope) -> _ChannelKey:
    """Return the key of the message that a `Received` answers, which went the other way."""
    return _ChannelKey(ack.destination, ack.sender, ack.fields["number"])


def _is_same_message(first: Envelope, second: Envelope) -> bool:
    """Return whether two messages have the same class and the same timestamp, if any."""
    has_same_timestamp = first.fields.get("timestamp") == second.fields.get("timestamp")
    return first.cls == second.cls and has_same_timestamp


class ChannelRules(_TemplateRules):
    """Property that a number names one message, whose copies are answered, and then stop.

    You may design your own channel. The check stops at the first message whose class or fields are
    not in the template, and at a `Received` whose number does not belong to an unacknowledged
    message, because such a `Received` might mean something else, such as "everything before this
    one".
    """

    name = "channel_rules"
    sentence = "Messages have unique numbers, every copy is acknowledged, and resending then stops."
    needs_clock = True

    def __init__(self) -> None:
        super().__init__()
        self._first_sends: dict[_ChannelKey, Event] = {}
        self._receipts_since_ack: dict[_ChannelKey, list[Event]] = {}
        self._owed_acks: Counter[_ChannelKey] = Counter()  # receipts minus acknowledgments
        self._acknowledged_keys: set[_ChannelKey] = set()  # A `Received` was sent for these.
        self._first_ack_receipts: dict[_ChannelKey, Event] = {}

    def on_send(self, event: Event) -> None:
        """Record that an acknowledgment is sent, or check the number of any other message."""
        kind = self._classify_message(event)
        if kind == "Received":
            self._note_ack(_identify_acknowledged_message(event.envelope))
        elif kind:
            self._check_send(event)

    def _note_ack(self, key: _ChannelKey) -> None:
        """Record that the receiver of the message `key` has sent an acknowledgment for it.

        If no received copy was waiting for an acknowledgment, the program uses a protocol of its
        own, and checking stops.
        """
        if self._owed_acks[key] <= 0:
            self.follows_template = False
        self._owed_acks[key] -= 1
        self._receipts_since_ack.pop(key, None)
        self._acknowledged_keys.add(key)
        self._checked_count += 1

    def _check_send(self, send: Event) -> None:
        """Report a number that is used twice, or a copy that is sent after its acknowledgment."""
        key = _identify_message(send.envelope)
        first_send = self._first_sends.setdefault(key, send)
        if not _is_same_message(first_send.envelope, send.envelope):
            # Until the first acknowledgment, the program may still turn out to identify its
            # messages by more than their number. Reusing a number would then be harmless.
            if self._acknowledged_keys:
                self.violated(
                    f"device {key.sender} sends device {key.receiver} two messages with number "
                    f"{key.number} (rule 1: each message has a unique number)",
                    first_send,
                    send,
                    about=about.message(send, "number"),
                )
            return

        ack = self._first_ack_receipts.get(key)
        if ack is None or self.has_own_clocks:  # Times are comparable only on a shared clock.
            return
        if send.time - ack.time > _MAX_RESEND_LAG:
            self.violated(
                f"device {key.sender} sends number {key.number} to device {key.receiver} again, "
                "although it was acknowledged (rule 2: resend only until it is acknowledged)",
                ack,
                send,
                about=[about.ignored(ack), about.message(send)],
            )

    def on_receive(self, event: Event) -> None:
        """Record the arrival of an acknowledgment, or check the receipt of any other message."""
        kind = self._classify_message(event)
        if kind == "Received":
            key = _identify_acknowledged_message(event.envelope)
            self._first_ack_receipts.setdefault(key, event)
        elif kind:
            self._check_receipt(event)

    def _check_receipt(self, receipt: Event) -> None:
        """Report a receiver that has acknowledged a message, but ignores its further copies.

        The first acknowledgment may have been lost, so every copy needs an answer. A receiver may
        acknowledge several copies together, so only many copies over a long time are reported.
        """
        key = _identify_message(receipt.envelope)
        self._owed_acks[key] += 1
        receipts = self._receipts_since_ack.setdefault(key, [])
        receipts.append(receipt)
        if key not in self._acknowledged_keys or len(receipts) <= _MAX_UNACKNOWLEDGED_COPIES:
            return
        first_receipt = receipts[0]
        if receipt.time - first_receipt.time > _MAX_ACK_DELAY and not self.has_own_clocks:
            self.violated(
                f"device {receipt.device} does not acknowledge {len(receipts) - 1} further copies "
                f"of number {key.number} from device {key.sender} "
                "(rule 3: each copy is acknowledged)",
                first_receipt,
                receipt,
                hint="an acknowledgment can be lost too, so each copy needs its own",
                about=[about.ignored(first_receipt), about.missing(receipt.device, "Received")],
            )
