"""What no variant of Paxos may do, as properties for a program that has broken a rule of the text.

The rules are one way to keep these invariants. Another is to skip phase 1 under the smallest
number, below which nothing can have been accepted.
"""

from __future__ import annotations

from typing import Any

from emulators.api.lectures import Event, Property, about, frozen
from lectures.lecture06_consensus.paxos_rules import AcceptorRules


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
        self._requests: dict[tuple[Any, Any], Event] = {}  # by number and value
        self._promised: dict[int, Any] = {}  # the largest number of each acceptor
        self._accepted: set[tuple[int, Any]] = set()  # acceptors and numbers

    def on_send(self, event: Event) -> None:
        """Note a promise or an acceptance, and compare a new proposal with all earlier ones."""
        message = event.envelope
        if not message.is_a("PromiseMessage", "AcceptMessage", "RequestAcceptMessage"):
            return
        number = message.required("uid")
        # This includes a proposer, which may get the promise of its own acceptor without a message.
        self._promised[event.device] = max(number, self._promised.get(event.device, number))
        if message.is_a("AcceptMessage"):
            self._accepted.add((event.device, number))
        elif message.is_a("RequestAcceptMessage"):
            self._note_request(event, frozen(number), frozen(message.required("value")))

    def _note_request(self, event: Event, number: Any, value: Any) -> None:
        if (number, value) in self._requests:
            return
        for (other_number, other_value), request in self._requests.items():
            smaller = min(number, other_number)
            if other_value != value and (number == other_number or self._can_be_chosen(smaller)):
                self.violated(
                    f"device {event.device} proposes {value} under number {number} and device "
                    f"{request.device} has proposed {other_value} under number {other_number}, "
                    f"although a majority has accepted or may still accept number {smaller}",
                    request,
                    event,
                    about=about.message(event, "value"),
                )
        self._requests[number, value] = event

    def _can_be_chosen(self, number: Any) -> bool:
        willing = [
            acceptor
            for acceptor in range(self.number_of_devices)
            if (acceptor, number) in self._accepted
            or self._promised.get(acceptor, number) <= number
        ]
        return 2 * len(willing) > self.number_of_devices


class KeptPromises(AcceptorRules):
    """The rules of an acceptor, except that it may promise a small number, which binds nobody."""

    name = "kept_promises"
    events_only = True

    def _judge_number(self, event: Event, deed: str, rule: str) -> None:
        largest = self._largest.get(event.device)
        is_small = largest and event.envelope.required("uid") < largest.envelope.required("uid")
        if not (is_small and event.envelope.is_a("PromiseMessage")):
            super()._judge_number(event, deed, rule)
