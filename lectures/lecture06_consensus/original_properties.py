"""Lenient properties of consensus, for files that are based on the original course's template.

In that course, a King need not ask the application for its proposal, nor report its decision to it.
Students were also asked to try out a Byzantine device in the same class. These properties therefore
infer proposals and liars from the messages, and can read decisions from what the devices print.
"""

from __future__ import annotations

import re
import sys
from collections import Counter
from collections.abc import Collection, Hashable, Mapping
from contextlib import redirect_stdout
from dataclasses import replace
from functools import partial
from io import StringIO
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Event, Property, about, consensus, frozen, index_of
from lectures.lecture06_consensus import king_rules, paxos_rules, properties

if TYPE_CHECKING:
    from emulators.api.lectures import RunView
    from emulators.api.students import Device
    from emulators.api.suites import GradedRun

_PAXOS_MESSAGES = ("PrepareMessage", "PromiseMessage", "RequestAcceptMessage", "AcceptMessage")
_COMMANDER = 0


def count_tolerated_liars(number_of_devices: int) -> int:
    """Return how many Byzantine devices King tolerates: the largest f with n > 4f."""
    return (number_of_devices - 1) // 4


def _read_vote(event: Event, vote_fields: Collection[str]) -> Hashable:
    """Return the vote in the message of an event, or None if it has none.

    It is in the field `value`, or else in the only one of the `vote_fields` that the message has.
    If that field is a sequence such as (phase, vote), the vote is its last item.
    """
    envelope = event.envelope
    value = envelope.field("value")
    names = [name for name in envelope.fields if f"{envelope.cls.__name__}.{name}" in vote_fields]
    if value is None and len(names) == 1:
        value = envelope.fields[names[0]]
    if isinstance(value, (list, tuple)) and value:
        return frozen(value[-1])
    return frozen(value)


def _extract_scalars(event: Event) -> tuple[int | float | str, ...]:
    """Return all numbers and strings in the message of an event, except its addresses."""
    return tuple(part for part in event.envelope.carried() if isinstance(part, (int, float, str)))


class ObservedConsensus(consensus.Consensus):
    """The base class of the lenient properties, which infer from a run what devices do not report.

    `liars` are devices that were seen to lie in another run. If `reads_output` is true and no
    device calls `consensus_reached`, the decisions are read from what the devices print.
    `vote_fields` were seen to carry votes in other runs, and are given as "Class.field".
    """

    clock_optional = True
    requires_reading = False

    def __init__(
        self,
        faulty: Collection[int] = (),
        liars: Collection[int] = (),
        reads_output: bool = False,
        vote_fields: Collection[str] = (),
    ) -> None:
        super().__init__(faulty=faulty)
        self._known_liars = set(liars)
        self._reads_output = reads_output
        self._vote_fields = vote_fields
        # For each sender and time, the content of its first message to each destination.
        self._broadcasts: dict[tuple[int, int], dict[int, Hashable]] = {}
        self._votes_by_text: dict[str, Hashable] = {}
        self._voters: set[int] = set()
        self._renamed_votes: list[tuple[Event, Hashable]] = []
        self._has_reported_decision = False
        self._is_paxos = False

    def hears(self, kind: str) -> bool:
        """Return whether a search has to pass events of this `kind` to the property.

        Sends are not needed, because a search has no rounds in which votes could be compared.
        """
        return kind != "send" and super().hears(kind)

    def on_call(self, event: Event) -> None:
        """Record a proposal or a decision, and note if the program reports decisions at all."""
        method, _ = event.subject
        if method == "consensus_reached":
            self._has_reported_decision = True
        super().on_call(event)

    def on_send(self, event: Event) -> None:
        """Record what a device sends to each destination, and infer its proposal from that."""
        super().on_send(event)
        if event.envelope.is_a(*_PAXOS_MESSAGES):
            self._is_paxos = True
            return
        vote = _read_vote(event, self._vote_fields)
        self._votes_by_text[str(vote)] = vote
        broadcast = self._broadcasts.setdefault((event.device, event.time), {})
        broadcast.setdefault(event.envelope.destination, _extract_scalars(event))
        if vote is not None and event.device not in self._voters:
            self._voters.add(event.device)
            if event.envelope.field("value") is not None:
                self._infer_proposal(event, vote)
            elif isinstance(vote, (int, float)):
                self._renamed_votes.append((event, vote))

    def _infer_proposal(self, send: Event, vote: Hashable) -> None:
        """Record a device's first `vote` as its proposal.

        If the device has asked its application for a value and the message carries that value, the
        application's value remains the proposal.
        """
        application_value = self.proposals.get(send.device)
        parts = (frozen(part) for part in send.envelope.carried())
        if application_value is None or application_value not in parts:
            self.proposals[send.device] = vote

    def note_decision(self, device: int, value: Hashable, *event: Any) -> None:
        """Record a decision.

        A renamed vote may merely encode a proposal. So it counts as one only if both the vote and
        the decision are numbers.
        """
        if isinstance(value, (int, float)):
            while self._renamed_votes:
                self._infer_proposal(*self._renamed_votes.pop())
        super().note_decision(device, value, *event)

    def end(self, run: RunView) -> None:
        """Check the finished run, after inferring what the program does not report.

        Devices that the student has programmed to lie are exempt. If no device has reported a
        decision, the decisions may be read from what the devices print.
        """
        self._exempt_liars()
        if self._reads_output and not self._has_reported_decision:
            self._read_printed_decisions(run)
        super().end(run)

        has_any_decision = self._has_reported_decision or bool(self.decisions)
        have_all_ended = not run.standing
        if self.violation and have_all_ended and not has_any_decision:
            hint = "call self._application.consensus_reached(value), or print it in print_result"
            self.violation = replace(self.violation, hint=hint)

    def deciding(self, *deciders: int) -> list[about.Subject]:
        """Return the calls that a report about the decisions of these devices should point at.

        These are their calls of `consensus_reached`, or of `print_result` if there are none.
        """
        if calls := super().deciding(*deciders):
            return calls
        return [about.call(device, "print_result") for device in deciders]

    def _find_equivocators(self) -> set[int]:
        """Return the devices that have sent different things to different devices at once."""
        return {
            sender
            for (sender, _), contents in self._broadcasts.items()
            if len(set(contents.values())) > 1
        }

    def _exempt_liars(self) -> None:
        """Exempt from the check those devices that the student has programmed to lie.

        King tolerates f liars. If the student's liars alone are more than f, the program is simply
        wrong, and no device is exempt. If they are more than f only together with the run's faulty
        devices, King promises nothing, and all devices are exempt.
        """
        liars = self._known_liars | self._find_equivocators()
        max_liars = count_tolerated_liars(self.number_of_devices)
        new_liars = liars - self.faulty
        if not new_liars or len(new_liars) > max_liars:
            return
        for device in liars:
            self.leave_out(device, "it was observed lying")
        if len(self.faulty) > max_liars:
            for device in self.correct:
                self.leave_out(device, "counting the file's own liar, too many devices lie")

    def _read_printed_decisions(self, run: RunView) -> None:
        """Record the decision of each device that prints one."""
        # Printing hides the difference between 3 and "3".
        proposals_by_text = {str(value): value for value in self.proposals.values()}
        for device in run.devices:
            try:
                candidates = _list_printed_decisions(device, self._votes_by_text)
            except Exception:
                if not run.failures:
                    raise
                continue  # It has no result to print, and the run's failure says why.
            if candidates:
                decision = proposals_by_text.get(str(candidates[0]), candidates[0])
                self.note_decision(index_of(device), decision)


def _list_printed_decisions(device: Device, votes: Mapping[str, Hashable]) -> list[Hashable]:
    """Return the values that a device may have printed as its decision, the likeliest first.

    `votes` has all values that were voted for, by their text. The output of `print_result` counts
    for more than what the device has printed during the run.
    """
    index = index_of(device)
    logged_lines = _find_logged_decisions(index)
    with redirect_stdout(StringIO()) as result:
        device.print_result()
    candidates = _parse_decisions(result.getvalue(), index, votes)
    if logged_lines:
        candidates += _parse_decisions(logged_lines[-1], index, votes)
    return candidates


def _find_logged_decisions(index: int) -> list[str]:
    """Return the lines of the run's output in which a device seems to announce its decision.

    The first number in such a line is the device's index, and a word such as "decides" follows.
    """
    if not hasattr(sys.stdout, "getvalue"):  # The output of the run is not being captured.
        return []
    pattern = rf"(?im)^[^\d\n]*{index}\b.*(?:deci[ds]|agree|consensus|final|result|chose).*"
    return re.findall(pattern, sys.stdout.getvalue())


def _parse_decisions(text: str, index: int, votes: Mapping[str, Hashable]) -> list[Hashable]:
    """Return up to two guesses at the decision in a `text` that device `index` has printed.

    The first guess is the number that the text reports as a result. The second is for votes that
    are words, such as "attack": it is the last such word in the text. `votes` maps the text of each
    vote in the run to its value.
    """
    from emulators.api.suites import result_in

    candidates: list[Hashable] = []
    text_without_index = re.sub(rf"\b{index}\b", "", text, count=1)
    if re.search(r"\d", text_without_index):
        number = result_in(text, index)
        if number is not None:
            candidates.append(number)
    vote_words = [word for word in re.findall("[A-Za-z]+", text_without_index) if word in votes]
    if vote_words:
        candidates.append(votes[vote_words[-1]])
    return candidates


class Agreement(ObservedConsensus, consensus.Agreement):
    """Agreement among the devices that are not seen to lie."""


class ByzantineIntegrity(ObservedConsensus, consensus.ByzantineIntegrity):
    """Integrity, where a device proposes what it sends first."""


class Validity(ObservedConsensus, consensus.Validity):
    """Validity of Paxos. The other algorithms decide a default value where votes are split."""

    def __init__(self) -> None:
        super().__init__()
        self._or_default = True

    def hears(self, kind: str) -> bool:
        """Return whether a search has to pass events of this `kind` to the property.

        Unlike the base class, this property needs the sends, which show whether the program is
        Paxos.
        """
        return kind == "send" or super().hears(kind)

    def on_send(self, event: Event) -> None:
        """Stop allowing a default value once a message shows that the algorithm is Paxos."""
        super().on_send(event)
        self._or_default = not self._is_paxos


class Decision(ObservedConsensus, consensus.Decision):
    """Termination, as far as the decisions can be known."""

    _are_decisions_unknown = False

    def end(self, run: RunView) -> None:
        """Report the devices that have not decided, provided that decisions can be observed.

        A commander is exempt, because it only has to give the order.
        """
        if self._has_commander() and self.decisions and _COMMANDER not in self.decisions:
            self.leave_out(_COMMANDER, "it only gives the order")
        can_see_decisions = self._has_reported_decision or self._reads_output
        have_all_ended = not run.standing
        self._are_decisions_unknown = have_all_ended and not can_see_decisions
        if not self._are_decisions_unknown:
            super().end(run)

    def _has_commander(self) -> bool:
        """Return whether device 0 acts as a commander: it sends once, before any other device."""
        order_times = [time for sender, time in self._broadcasts if sender == _COMMANDER]
        if len(order_times) != 1:
            return False
        [order_time] = order_times
        return all(time > order_time for sender, time in self._broadcasts if sender != _COMMANDER)

    def not_judged(self) -> str:
        """Return why the run had nothing to check, or an empty string if it had."""
        if self._are_decisions_unknown:
            return "nobody calls consensus_reached"
        return super().not_judged()


class OwnVote(Property):
    """Replaces `own_vote` and checks nothing, since these devices may choose their votes freely."""

    name = properties.OwnVote.name
    sentence = properties.OwnVote.sentence

    def not_judged(self) -> str:
        """Return why the property does not apply."""
        return "the original course lets a device choose its value"


class KingRules(Property):
    """Replaces `king_rules` and checks nothing, since any of these devices may lie on purpose."""

    name = king_rules.KingRules.name
    sentence = king_rules.KingRules.sentence

    def not_judged(self) -> str:
        """Return why the property does not apply."""
        return "the original course lets a device lie"


class ProposerRules(paxos_rules.ProposerRules):
    """The rules of a proposer, except that the original course does not ask for growing numbers."""

    events_only = True
    is_strict = False


class AcceptorRules(paxos_rules.AcceptorRules):
    """The rules of an acceptor, except that the original template's may promise any number."""

    events_only = True
    is_strict = False


LENIENT_PROPERTIES = (
    Agreement,
    ByzantineIntegrity,
    Validity,
    Decision,
    OwnVote,
    KingRules,
    ProposerRules,
    AcceptorRules,
)


def find_liars(run: GradedRun, vote_fields: Collection[str] = ()) -> set[int]:
    """Return the devices that the student has programmed to lie.

    `run` must be a run of King in which all devices propose the same value. If at least n - f
    devices vote for one value in the first round, honest devices never send another value. So a
    device is lying if it later sends another value, or if it skips the first round.

    The result is empty if the first round has no such majority. It is also empty if there would be
    more than f liars, because the program is then simply wrong.
    """
    read_vote = partial(_read_vote, vote_fields=vote_fields)
    sends = [event for event in run.trace.of("send") if read_vote(event) is not None]
    if not sends:
        return set()
    size = run.config.devices
    max_liars = count_tolerated_liars(size)
    start_time = sends[0].time
    first_votes = {send.device: read_vote(send) for send in sends if send.time == start_time}
    [(common_value, vote_count)] = Counter(first_votes.values()).most_common(1)
    if vote_count < size - max_liars:
        return set()

    later_sends = [send for send in sends if send.time > start_time]
    dissenters = {send.device for send in later_sends if read_vote(send) != common_value}
    silent_devices = set(range(size)) - first_votes.keys()
    liars = dissenters | silent_devices
    return liars if len(liars) <= max_liars else set()
