"""Properties of consensus for files on the template of the original course.

There a King need not ask the application for its value, nor tell it the decision, and the text asks
to try a liar in the same class. So proposals and liars are taken from the messages.
"""

from __future__ import annotations

import re
import sys
from collections.abc import Collection, Hashable, Iterator
from contextlib import redirect_stdout
from dataclasses import replace
from io import StringIO
from typing import TYPE_CHECKING

from emulators.api.lectures import Event, Property, about, consensus, frozen, index_of
from lectures.lecture06_consensus import king_rules, paxos_rules, properties

if TYPE_CHECKING:
    from emulators.api.lectures import RunView
    from emulators.api.students import Device
    from emulators.api.suites import GradedRun

_OF_PAXOS = ("PrepareMessage", "PromiseMessage", "RequestAcceptMessage", "AcceptMessage")


def most_liars(number_of_devices: int) -> int:
    """Return how many liars the King algorithm survives."""
    return (number_of_devices - 1) // 4


def _vote(event: Event) -> Hashable:
    """Return the value of a message that is sent; of several, the last one."""
    value = event.envelope.field("value")
    return frozen(value[-1] if isinstance(value, (list, tuple)) and value else value)


def _is_plain(value: object) -> bool:
    return isinstance(value, (int, float, str))


class Observed(consensus.Consensus):
    """Base class of these properties. `liars` were seen to lie in another run.

    With `reads_output`, decisions that nobody tells the application are read from what is printed.
    """

    clock_optional = True
    requires_reading = False

    def __init__(
        self, faulty: Collection[int] = (), liars: Collection[int] = (), reads_output: bool = False
    ) -> None:
        super().__init__(faulty=faulty)
        self._liars, self._reads_output = set(liars), reads_output
        self._said: dict[tuple[int, int], dict[int, Hashable]] = {}
        self._votes: dict[str, Hashable] = {}
        self._senders: set[int] = set()
        self._has_told = False
        self._is_paxos = False

    def hears(self, kind: str) -> bool:
        """Return whether events of a kind matter. A search has no rounds to compare votes in."""
        return kind != "send" and super().hears(kind)

    def on_call(self, event: Event) -> None:
        """Note a proposal or a decision."""
        method, _ = event.subject
        self._has_told |= method == "consensus_reached"
        super().on_call(event)

    def on_send(self, event: Event) -> None:
        """Note what a device tells each other one in a round, and what it sends first."""
        super().on_send(event)
        time, device, envelope = event.time, event.device, event.envelope
        if envelope.is_a(*_OF_PAXOS):
            self._is_paxos = True
            return
        vote = _vote(event)
        self._votes[str(vote)] = vote
        said = tuple(filter(_is_plain, envelope.carried()))
        self._said.setdefault((device, time), {}).setdefault(envelope.destination, said)
        if vote is not None and device not in self._senders:
            self._senders.add(device)
            self._propose(device, vote, event)

    def _propose(self, device: int, vote: Hashable, event: Event) -> None:
        """Take a first vote for the proposal, unless its message has that of the application."""
        asked = self.proposals.get(device)
        if asked is None or asked not in map(frozen, event.envelope.carried()):
            self.proposals[device] = vote

    def end(self, run: RunView) -> None:
        """Leave out the liars of the file, and read the decisions that are printed."""
        self._leave_out_liars()
        if self._reads_output and not self._has_told:
            self._read_output(run)
        super().end(run)
        if self.violation and not self._has_told and not self.decisions and not run.standing:
            hint = "call self._application.consensus_reached(value), or print it in print_result"
            self.violation = replace(self.violation, hint=hint)

    def deciding(self, *deciders: int) -> list[about.Subject]:
        """Return the calls by which some devices have told their decisions, or printed them."""
        printing = [about.call(device, "print_result") for device in deciders]
        return super().deciding(*deciders) or printing

    def _leave_out_liars(self) -> None:
        said = self._said.items()
        own = self._liars | {device for (device, _), told in said if len({*told.values()}) > 1}
        most = most_liars(self.number_of_devices)
        if 0 < len(own - self.faulty) <= most:
            are_too_many = len(own | self.faulty) > most
            for device in own:
                self.leave_out(device, "it was observed lying")
            for device in self.correct if are_too_many else ():
                self.leave_out(device, "counting the file's own liar, too many devices lie")

    def _read_output(self, run: RunView) -> None:
        for device in run.devices:
            try:
                decided = list(_printed(device, self._votes))
            except Exception:
                if not run.failures:
                    raise
                continue  # it has no result to print, and the failure says why
            for value in decided[:1]:
                self.note_decision(index_of(device), value)


def _printed(device: Device, votes: dict[str, Hashable]) -> Iterator[Hashable]:
    """Return the decision that a device prints, if any: a number, or a word among the `votes`.

    It stands in `print_result`, or else in a line of the run that begins with the device's index.
    """
    from emulators.api.suites import result_in

    decides = (
        rf"(?im)^[^\d\n]*{index_of(device)}\b.*(?:deci[ds]|agree|consensus|final|result|chose).*"
    )
    during = re.findall(decides, getattr(sys.stdout, "getvalue", str)())
    result = StringIO()
    with redirect_stdout(result):
        device.print_result()
    for text in (result.getvalue(), *during[-1:]):
        rest = re.sub(rf"\b{index_of(device)}\b", "", text, count=1)
        if re.search(r"\d", rest) and (number := result_in(text, index_of(device))) is not None:
            yield number
        yield from [votes[word] for word in re.findall("[A-Za-z]+", rest) if word in votes][-1:]


class Agreement(Observed, consensus.Agreement):
    """Agreement among the devices that are not seen to lie."""


class ByzantineIntegrity(Observed, consensus.ByzantineIntegrity):
    """Integrity, where a device proposes what it sends first."""


class Validity(Observed, consensus.Validity):
    """Validity of Paxos. The other algorithms decide a default value where votes are split."""

    def __init__(self) -> None:
        super().__init__()
        self._or_default = True

    def hears(self, kind: str) -> bool:
        """Return whether events of a kind matter: the messages say which algorithm it is."""
        return kind == "send" or super().hears(kind)

    def on_send(self, event: Event) -> None:
        """Note whether the run is one of Paxos."""
        super().on_send(event)
        self._or_default = not self._is_paxos


class Decision(Observed, consensus.Decision):
    """Termination, as far as the decisions can be known."""

    _is_unknown = False

    def end(self, run: RunView) -> None:
        """Report the devices that have not decided. A commander only gives the order."""
        spoke = [time for device, time in self._said if device == 0]
        later = all(time > spoke[0] for device, time in self._said if device) if spoke else False
        if len(spoke) == 1 and later and self.decisions and 0 not in self.decisions:
            self.leave_out(0, "it only gives the order")
        self._is_unknown = not (self._has_told or self._reads_output or run.standing)
        if not self._is_unknown:
            super().end(run)

    def not_judged(self) -> str:
        """Return that the decisions are not known, where that is so."""
        return "nobody calls consensus_reached" if self._is_unknown else super().not_judged()


class OwnVote(Property):
    """Stands for a property that is not asked: these devices may choose what they vote for."""

    name, sentence = properties.OwnVote.name, properties.OwnVote.sentence

    def not_judged(self) -> str:
        """Return that this is not asked."""
        return "the original course lets a device choose its value"


class KingRules(Property):
    """Stands for a property that is not asked: any of these devices may be a liar of the file."""

    name, sentence = king_rules.KingRules.name, king_rules.KingRules.sentence

    def not_judged(self) -> str:
        """Return that this is not asked."""
        return "the original course lets a device lie"


class ProposerRules(paxos_rules.ProposerRules):
    """The rules of a proposer whose numbers need not grow: the original course does not ask it."""

    events_only, is_strict = True, False


class AcceptorRules(paxos_rules.AcceptorRules):
    """The rules of an acceptor that may promise any number: the student has not written it."""

    events_only, is_strict = True, False


OF_ALL = (
    *(Agreement, ByzantineIntegrity, Validity, Decision),
    *(OwnVote, KingRules, ProposerRules, AcceptorRules),
)


def seen_to_lie(run: GradedRun) -> set[int]:
    """Return the few devices that say nothing, or later something else, where the rest are agreed.

    After a first round in which all the others have sent one value, no honest King sends another.
    """
    sends = [event for event in run.trace.of("send") if _vote(event) is not None]
    size = run.config.devices
    first = {event.device: _vote(event) for event in sends if event.time == sends[0].time}
    for value in set(first.values()):
        if [*first.values()].count(value) >= size - most_liars(size):
            later = (event for event in sends if event.time > sends[0].time)
            strays = {event.device for event in later if _vote(event) != value}
            liars = {device for device in range(size) if device in strays or device not in first}
            return liars if len(liars) <= most_liars(size) else set()
    return set()
