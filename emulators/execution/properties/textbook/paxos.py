"""Properties of Paxos that are checked on its messages, not on the decisions of the devices."""

from __future__ import annotations

from collections.abc import Collection, Hashable

from emulators.engine.events.envelopes import CLASS, as_envelope
from emulators.engine.events.model import AnyEvent, RawEvent
from emulators.engine.inspection.tolerant_readers import class_names
from emulators.execution.properties import subjects as about
from emulators.execution.properties.property import Property, frozen
from emulators.execution.properties.textbook.consensus import format_decision, format_decisions
from emulators.support.base.phrases import devices


class OneChosen(Property):
    """Checks the safety of Paxos: no two values are chosen (Lamport, "Paxos Made Simple", section
    2.2).

    A value is chosen once more than half of the acceptors have sent an `AcceptMessage` for it with
    the same proposal number, whether or not any device knows that. All devices are acceptors,
    unless you list specific ones in `acceptors`.
    """

    name = "one_value_chosen"
    sentence = "Only one value is ever accepted by a majority."
    vacuous = ("chosen", "no value was chosen")

    def __init__(self, acceptors: Collection[int] | None = None) -> None:
        super().__init__()
        self._acceptors = frozenset(acceptors or ())
        self.accepted: dict[tuple[Hashable, Hashable], set[int]] = {}
        """The devices that have accepted each proposal, which is a pair of number and value."""
        self.chosen: list[tuple[Hashable, Hashable]] = []
        """The proposals that a majority has accepted, in the order in which that happened."""
        self._accept_events: dict[tuple[Hashable, Hashable], list[RawEvent]] = {}

    def on_send(self, event: AnyEvent) -> None:
        """Record that an acceptor accepts a proposal, and check it once it has a majority."""
        _, _, acceptor, envelope = event
        if self._acceptors and acceptor not in self._acceptors:
            return
        if "AcceptMessage" not in class_names(envelope[CLASS]):
            return
        accept = as_envelope(envelope)
        number = frozen(accept.required("uid"))
        value = frozen(accept.required("value"))
        accepted_by = self.accepted.setdefault((number, value), set())
        if acceptor in accepted_by:
            return
        accepted_by.add(acceptor)
        self._accept_events.setdefault((number, value), []).append(event)
        if len(accepted_by) == self._majority():
            self._choose(number, value)

    def _majority(self) -> int:
        """Return the smallest number of acceptors that is more than half of them."""
        acceptor_count = len(self._acceptors) or self.number_of_devices
        return acceptor_count // 2 + 1

    def looked_at(self) -> str:
        """Return a phrase such as "1 of 3 accepted proposals had a majority"."""
        return f"{len(self.chosen)} of {len(self.accepted)} accepted proposals had a majority"

    def _choose(self, number: Hashable, value: Hashable) -> None:
        """Record that a proposal is chosen, and report it if another value was chosen before."""
        for old_number, old_value in self.chosen:
            if old_value != value:
                accept_events = self._accept_events[number, value]
                new_text, old_text = format_decisions(value, old_value)
                self.violated(
                    f"{new_text} is chosen under number {number} by "
                    f"{devices(self.accepted[number, value])}, "
                    f"after {old_text} was chosen under number {old_number} by "
                    f"{devices(self.accepted[old_number, old_value])}",
                    *self._accept_events[old_number, old_value],
                    *accept_events,
                    about=about.message(accept_events[-1], "value"),
                    notes=[
                        *self._acceptance_notes(old_number, old_value),
                        *self._acceptance_notes(number, value),
                    ],
                )
        self.chosen.append((number, value))

    def _acceptance_notes(self, number: Hashable, value: Hashable) -> list[str]:
        """Return one note for each acceptance of a chosen proposal.

        All are empty, except for the acceptance that completed the majority.
        """
        notes = [""] * len(self._accept_events[number, value])
        notes[self._majority() - 1] = f"{format_decision(value)} is chosen"
        return notes


class OwnNumbers(Property):
    """Checks that no two Paxos proposers use the same number (Lamport, "Paxos Made Simple", section
    2.4).

    The check compares the `uid` of every `PrepareMessage`. A device may reuse its own number.
    """

    name = "own_numbers"
    sentence = "No two devices propose under the same number."
    vacuous = ("owners", "no device has proposed")

    def __init__(self) -> None:
        super().__init__()
        self.owners: dict[Hashable, int] = {}
        """The device that first used each proposal number."""
        self._first_uses: dict[Hashable, RawEvent] = {}

    def on_send(self, event: AnyEvent) -> None:
        """Report a violation if two devices use the same proposal number."""
        _, _, device, envelope = event
        if "PrepareMessage" not in class_names(envelope[CLASS]):
            return
        number = frozen(as_envelope(envelope).required("uid"))
        owner = self.owners.setdefault(number, device)
        first_use = self._first_uses.setdefault(number, event)
        if owner != device:
            self.violated(
                f"device {device} proposes under number {number}, which device {owner} already "
                "used",
                first_use,
                event,
                notes=[f"uses {number}", f"uses {number}, too"],
                hint=(
                    "make the number unique to its proposer, as in round * number_of_devices + "
                    "index"
                ),
                about=[about.message(event, "uid"), about.message(first_use, "uid")],
            )

    def not_judged(self) -> str:
        """Return why there are no two proposers to compare, or an empty string if there are."""
        proposers = set(self.owners.values())
        if len(proposers) == 1:
            return "only one device has proposed"
        return super().not_judged()

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "4 numbers of 2 proposers"."""
        proposers = set(self.owners.values())
        return f"{len(self.owners)} numbers of {len(proposers)} proposers"
