"""The rules of the phase king algorithm as a property (Berman and Garay 1989).

Checking the rules finds mistakes much sooner than checking agreement does, because only a few
combinations of lies turn a broken rule into a disagreement.

Rounds and phases are counted from 0 here. Phase p has two rounds: all devices vote in round 2p, and
its king, device p, speaks in round 2p + 1.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Hashable
from typing import Any, NamedTuple

from emulators.api.lectures import ROUND, Event, Property, about, frozen, words

_ADDRESS_AND_VALUE_FIELDS = ("_source", "_destination", "value", "_value")

DeviceAndRound = tuple[int, int]


class Tally(NamedTuple):
    """The votes that a device has received in one phase."""

    votes: Counter[int]
    """The number of votes that the device has to count for each value."""
    uncertain_count: int
    """The number of senders that it may count for any value, or not at all."""

    def __str__(self) -> str:
        counts = [f"{count} for value {value}" for value, count in self.votes.most_common()]
        if self.uncertain_count:
            counts.append(f"{self.uncertain_count} uncertain")
        return words.listed(counts)

    def count_possible_votes(self, value: int) -> int:
        """Return the largest number of votes that the device may count for a value."""
        return self.votes[value] + self.uncertain_count


class KingRules(Property):
    """Property that each value a correct device sends or decides follows from what it received.

    If a sender has sent too many messages or too few, the receiver may count that sender as voting
    for any value, or not count it at all. If the program uses rounds or messages differently from
    the lecture, this check stops, but the other properties still apply.
    """

    name = "king_rules"
    sentence = "Each value that a correct device sends or decides follows from the rules of King."
    needs_clock = True
    events_only = True
    calls = ("consensus_reached",)

    def __init__(self, faulty: Collection[int] = (), values: int = 10) -> None:
        """Create the property. `faulty` has the Byzantine devices, which are not checked.

        `values` is the number of possible proposals, which are counted from 0.
        """
        super().__init__()
        self.faulty = set(faulty)
        self._valid_values = range(values)
        # One message that shows what a device has to say in a round.
        self._sends: dict[DeviceAndRound, Event] = {}
        # The messages that a device has received in a round, by sender.
        self._receipts: dict[DeviceAndRound, dict[int, list[Event]]] = {}
        self._checked_count = 0
        # How the program differs from the lecture, if that has stopped the check.
        self._deviation = ""

    @property
    def _max_liars(self) -> int:
        """The number of Byzantine devices, f, that King tolerates: n must exceed 4f."""
        return (self.number_of_devices - 1) // 4

    @property
    def _phase_count(self) -> int:
        """The number of phases, which is f + 1 so that at least one king is honest."""
        return self._max_liars + 1

    def on_receive(self, event: Event) -> None:
        """Store a received message by its receiver, its round and its sender."""
        envelope = event.envelope
        # A message that arrives exactly between two rounds belongs to the earlier round.
        round_number = (envelope.arrives - 1) // ROUND
        receipts_by_sender = self._receipts.setdefault((event.device, round_number), {})
        receipts_by_sender.setdefault(envelope.sender, []).append(event)

    def on_send(self, event: Event) -> None:
        """Record the first message that a device sends in a round, and check it against the rules.

        The messages of a faulty device are not checked. If a message shows that the program uses
        its rounds differently from the lecture, all checking stops.
        """
        device = event.device
        round_number = event.time // ROUND
        if device in self.faulty:
            # A Byzantine device's message to itself is unaltered, so it shows the true format.
            if event.envelope.destination == device:
                self._sends[device, round_number] = event
            return
        is_past_last_phase = round_number >= _to_voting_round(self._phase_count)
        if self._deviation or is_past_last_phase or (device, round_number) in self._sends:
            return
        self._sends[device, round_number] = event
        self._deviation = self._describe_deviation(event, round_number)
        if self._deviation:
            return

        phase = _to_phase(round_number)
        if _is_king_round(round_number):
            self._check_king_message(event, phase)
        elif phase > 0:  # A vote shows which value the device has taken from the previous phase.
            self._check_value_after_phase(event, _get_value(event), phase - 1)

    def on_call(self, event: Event) -> None:
        """Check a decision that a correct device makes right after a phase."""
        method, value = event.subject
        device = event.device
        round_number = event.time // ROUND
        if method not in self.calls or type(value) is not int:
            return
        if self._deviation or device in self.faulty or _is_king_round(round_number):
            return
        last_phase = _to_phase(round_number) - 1
        if self._has_voted(device, last_phase):
            self._check_value_after_phase(event, value, last_phase)
            self._check_early_decision(event, value, last_phase)

    def on_crash(self, event: Event) -> None:
        """Treat a crashed device as faulty, because it would start over after a restart."""
        self.faulty.add(event.device)

    def _has_voted(self, device: int, phase: int) -> bool:
        return (device, _to_voting_round(phase)) in self._sends

    def _describe_deviation(self, send: Event, round_number: int) -> str:
        """Return how a sent message departs from the lecture's design, or an empty string."""
        device = send.device
        if not self.present_round:
            return "the network has no rounds"
        if type(_get_value(send)) is not int:
            return f"the value in a message from device {device} is not an integer"
        phase = _to_phase(round_number)
        if _is_king_round(round_number):
            is_in_turn = device == phase and self._has_voted(device, phase)
        else:
            is_in_turn = phase == 0 or self._has_voted(device, phase - 1)
        if not is_in_turn:
            return f"device {device} does not use the rounds as the rules describe"
        return ""

    def _check_king_message(self, send: Event, phase: int) -> None:
        """Report a king that sends another value than the one with the most votes in its phase.

        Uncertain votes count in the king's favor.
        """
        value = _get_value(send)
        tally = self._count_votes(send.device, phase)
        self._checked_count += 1
        if tally.count_possible_votes(value) < max(tally.votes.values(), default=0):
            self.violated(
                f"the king, device {send.device}, sends {value}; its votes were {tally}",
                send,
                hint="rule 2: the king sends its majority value, which by rule 1 is the value "
                "with the most votes, counting one per device",
                about=about.message(send, "value"),
            )

    def _check_value_after_phase(self, event: Event, value: int, phase: int) -> None:
        """Report a device if the rules do not allow it to hold `value` after a phase.

        `event` is where the device shows that value: its next vote, or its decision.
        """
        device = event.device
        tally = self._count_votes(device, phase)
        self._checked_count += 1
        reason = self._explain_wrong_value(device, value, phase, tally)
        if not reason:
            return

        if event.kind == "send":
            verb = "votes for"
            subject = about.message(event, "value")
        else:
            verb = "decides"
            subject = about.call(device, "consensus_reached")
        evidence = [event]
        if king_receipt := self._find_king_receipt(device, phase):
            evidence.insert(0, king_receipt)
        self.violated(
            f"device {device} {verb} {value} after phase {phase}, "
            f"in which its votes were {tally}: {reason}",
            *evidence,
            hint="rule 2: keep your majority value if it has more than n/2 + f votes, counting "
            "one per device; otherwise adopt the king's value, and nobody else's",
            about=subject,
        )

    def _explain_wrong_value(self, device: int, value: int, phase: int, tally: Tally) -> str:
        """Return why a device must not have `value` after a phase, or an empty string if it may.

        A device has to keep a value with a strong majority, and otherwise adopts that of the king.
        """
        if self._is_strong_majority(tally.count_possible_votes(value)):
            return ""
        for other_value, vote_count in tally.votes.items():
            if self._is_strong_majority(vote_count):
                return f"that is more than n/2 + f for value {other_value}"

        king = phase
        king_receipt = self._find_king_receipt(device, phase)
        if king_receipt is None or not self._is_credible(king, device, _to_king_round(phase)):
            return ""
        king_value = _get_value(king_receipt)
        if king_value != value:
            return f"none has more than n/2 + f, and the king sent {king_value}"
        return ""

    def _check_early_decision(self, call: Event, value: int, last_phase: int) -> None:
        """Report a device that decides `value` before all f + 1 phases are over.

        That is allowed only if the value may have had a strong majority in `last_phase`, the last
        phase that the device has completed.
        """
        device = call.device
        completed_phases = last_phase + 1
        if completed_phases >= self._phase_count:
            return
        tally = self._count_votes(device, last_phase)
        if not self._is_strong_majority(tally.count_possible_votes(value)):
            self.violated(
                f"device {device} decides after {completed_phases} of {self._phase_count} phases",
                call,
                hint="there must be f + 1 phases, so that at least one king is honest",
                about=about.call(device, "consensus_reached"),
            )

    def _is_strong_majority(self, vote_count: int) -> bool:
        """Return whether a number of votes exceeds n/2 + f, so that the king does not matter."""
        return vote_count > self.number_of_devices / 2 + self._max_liars

    def _list_receipts(self, receiver: int, sender: int, round_number: int) -> list[Event]:
        """Return the events in which a device has received the messages of one sender and round."""
        receipts_by_sender = self._receipts.get((receiver, round_number), {})
        return receipts_by_sender.get(sender, [])

    def _find_king_receipt(self, device: int, phase: int) -> Event | None:
        """Return a device's first receipt of the king's value in a phase, or None."""
        king = phase
        receipts = self._list_receipts(device, king, _to_king_round(phase))
        return receipts[0] if receipts else None

    def _count_votes(self, device: int, phase: int) -> Tally:
        """Return the votes that a device has received in a phase.

        The vote of a sender that is missing or not credible counts as uncertain.
        """
        round_number = _to_voting_round(phase)
        receipts_by_sender = self._receipts.get((device, round_number), {})
        votes = [
            receipts[0]
            for sender, receipts in receipts_by_sender.items()
            if self._is_credible(sender, device, round_number)
        ]
        if device not in receipts_by_sender:  # A device may count its own vote without a message.
            votes.append(self._sends[device, round_number])
        vote_counts = Counter(_get_value(vote) for vote in votes)
        return Tally(vote_counts, uncertain_count=self.number_of_devices - len(votes))

    def _is_credible(self, sender: int, receiver: int, last_round: int) -> bool:
        """Return whether `sender` has seemed honest to `receiver` in all rounds to `last_round`."""
        return all(
            self._seems_honest(sender, receiver, round_number)
            for round_number in range(last_round + 1)
        )

    def _seems_honest(self, sender: int, receiver: int, round_number: int) -> bool:
        """Return whether an honest `sender` could have sent what `receiver` got in one round.

        An honest device sends exactly one integer in a voting round. In a king's round, the king
        does so, and all other devices are silent.
        """
        receipts = self._list_receipts(receiver, sender, round_number)
        is_king_round = _is_king_round(round_number)
        king = _to_phase(round_number)
        if is_king_round and sender != king:
            return not receipts
        if len(receipts) != 1:
            return False
        [receipt] = receipts
        value = _get_value(receipt)
        if type(value) is not int:
            return False
        if sender not in self.faulty:
            return True

        # A lie is believable only in the format of a true message from the same round: the
        # receiver's own vote, or what the king has sent to itself.
        true_sender = king if is_king_round else receiver
        true_send = self._sends.get((true_sender, round_number))
        if true_send is None or _extract_format(receipt) != _extract_format(true_send):
            return False
        return value in self._valid_values

    def not_judged(self) -> str:
        """Return why no value was compared with the rules, or an empty string if one was."""
        if self._checked_count:
            return ""
        return self._deviation or "no phase was completed"

    def looked_at(self) -> str:
        """Summarize how many values were compared with the rules."""
        if self._deviation:
            return f"{words.plural(self._checked_count, 'value')}, until {self._deviation}"
        return words.plural(self._checked_count, "value")


def _to_phase(round_number: int) -> int:
    """Return the phase that a round belongs to. Each phase has two rounds."""
    return round_number // 2


def _to_voting_round(phase: int) -> int:
    """Return the first of the two rounds of a phase, in which all devices vote."""
    return 2 * phase


def _to_king_round(phase: int) -> int:
    """Return the second of the two rounds of a phase, in which only the king sends."""
    return 2 * phase + 1


def _is_king_round(round_number: int) -> bool:
    """Return whether a round is the second one of its phase, in which only the king sends."""
    return round_number % 2 == 1


def _get_value(event: Event) -> Any:
    """Return the field `value` of the message of an event, or None if there is no such field."""
    return event.envelope.field("value")


def _extract_format(event: Event) -> Hashable:
    """Return a key that is equal for two votes if they differ only in value and addresses."""
    envelope = event.envelope
    other_fields = {
        name: value
        for name, value in envelope.fields.items()
        if name not in _ADDRESS_AND_VALUE_FIELDS
    }
    return envelope.cls.__name__, frozen(other_fields)
