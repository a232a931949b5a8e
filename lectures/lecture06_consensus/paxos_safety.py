"""The invariants that every variant of Paxos must keep, for a program that has broken a rule.

The lecture's rules are only one way to keep these invariants. A correct variant may, for example,
skip phase 1 under the smallest number, below which nothing can have been accepted.
"""

from __future__ import annotations

from typing import Any

from emulators.api.lectures import Event, Property, about, frozen
from lectures.lecture06_consensus.paxos_rules import AcceptorRules, Proposal, get_number


class SafeProposals(Property):
    """Property that a value is proposed only if no other can be chosen under the same number or a
    smaller one (Lamport, "Paxos made simple", condition P2c).
    """

    name = "safe_proposals"
    sentence = "A value is proposed only if no other value can be chosen under a smaller number."
    vacuous = ("_requests", "no value was proposed to the acceptors")
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self._requests: dict[Proposal, Event] = {}  # the first request for each proposal
        self._largest_numbers: dict[int, Any] = {}  # that each acceptor has promised
        self._acceptances: set[tuple[int, Any]] = set()  # pairs of an acceptor and a number

    def on_send(self, event: Event) -> None:
        """Record a promise or an acceptance, or check a new proposal."""
        envelope = event.envelope
        if not envelope.is_a("PromiseMessage", "AcceptMessage", "RequestAcceptMessage"):
            return
        device = event.device
        number = get_number(event)
        # An accept request counts as a promise too, because a proposer may have obtained the
        # promise of its own acceptor without a message.
        self._largest_numbers[device] = max(number, self._largest_numbers.get(device, number))
        if envelope.is_a("AcceptMessage"):
            self._acceptances.add((device, number))
        elif envelope.is_a("RequestAcceptMessage"):
            proposal = Proposal(frozen(number), frozen(envelope.required("value")))
            if proposal not in self._requests:
                self._check_proposal(event, proposal)
                self._requests[proposal] = event

    def _check_proposal(self, request: Event, proposal: Proposal) -> None:
        """Report a new proposal that conflicts with an earlier proposal for another value.

        They conflict if they have the same number, or if the smaller number can still be chosen.
        """
        for rival, rival_request in self._requests.items():
            if rival.value == proposal.value:
                continue
            smaller_number = min(proposal.number, rival.number)
            if proposal.number == rival.number or self._can_be_chosen(smaller_number):
                self.violated(
                    f"device {request.device} proposes {proposal.value} "
                    f"under number {proposal.number} and device {rival_request.device} "
                    f"has proposed {rival.value} under number {rival.number}, "
                    f"although a majority has accepted or may still accept number {smaller_number}",
                    rival_request,
                    request,
                    about=about.message(request, "value"),
                )

    def _can_be_chosen(self, number: Any) -> bool:
        """Return whether a majority has accepted a proposal number, or may still accept it."""
        supporter_count = 0
        for acceptor in range(self.number_of_devices):
            has_accepted = (acceptor, number) in self._acceptances
            # An acceptor may still accept the number unless it has promised a larger one.
            if has_accepted or self._largest_numbers.get(acceptor, number) <= number:
                supporter_count += 1
        return 2 * supporter_count > self.number_of_devices


class KeptPromises(AcceptorRules):
    """The rules of an acceptor, except that it may promise a small number, which binds nobody."""

    name = "kept_promises"
    events_only = True

    def _check_number(self, answer: Event, verb: str, rule: int) -> None:
        """Check the number of an answer, unless it is a promise for an outdated number."""
        largest_answer = self._largest_answers.get(answer.device)
        is_outdated = largest_answer is not None and get_number(answer) < get_number(largest_answer)
        if is_outdated and answer.envelope.is_a("PromiseMessage"):
            return
        super()._check_number(answer, verb, rule)
