"""Properties of Paxos that are checked on its messages, not on the decisions of the devices."""

from __future__ import annotations

from collections.abc import Collection, Hashable
from typing import TYPE_CHECKING

from emulators.events.envelopes import as_envelope
from emulators.events.model import AnyEvent, RawEvent
from emulators.inspection.tolerant_readers import class_names
from emulators.properties import subjects as about
from emulators.properties.describe_violations import devices
from emulators.properties.property import Property, frozen

if TYPE_CHECKING:
    pass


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
        self._acceptors = acceptors
        self.accepted: dict[tuple[Hashable, Hashable], set[int]] = {}
        self.chosen: list[tuple[Hashable, Hashable]] = []
        self._events: dict[tuple[Hashable, Hashable], list[RawEvent]] = {}

    def on_send(self, event: AnyEvent) -> None:
        """Note which acceptor accepts which proposal; a majority chooses the value."""
        if "AcceptMessage" not in class_names(event[3][4]):
            return
        accept = as_envelope(event[3])
        number, value = frozen(accept.required("uid")), frozen(accept.required("value"))
        said = self.accepted.setdefault((number, value), set())
        if event[2] in said:
            return
        said.add(event[2])
        self._events.setdefault((number, value), []).append(event)
        acceptors = self._acceptors or range(self.number_of_devices)
        if len(said) == len(acceptors) // 2 + 1:
            self._choose(number, value)

    def looked_at(self) -> str:
        """Return under how many numbers a value was chosen."""
        return f"{len(self.chosen)} of {len(self.accepted)} accepted proposals had a majority"

    def _choose(self, number: Hashable, value: Hashable) -> None:
        for before, other in self.chosen:
            if other != value:
                self.violated(
                    f"{value!r} is chosen under number {number} by "
                    f"{devices(self.accepted[number, value])}, after {other!r} was chosen under "
                    f"number {before} by {devices(self.accepted[before, other])}",
                    *self._events[before, other],
                    *self._events[number, value],
                    about=about.message(self._events[number, value][-1], "value"),
                    notes=[*self._notes(before, other), *self._notes(number, value)],
                )
        self.chosen.append((number, value))

    def _notes(self, number: Hashable, value: Hashable) -> list[str]:
        """Return a note for each acceptance of a proposal; only that of a majority has a text."""
        majority = len(self._acceptors or range(self.number_of_devices)) // 2
        places = range(len(self._events[number, value]))
        return [f"{value!r} is chosen" * (place == majority) for place in places]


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
        self._events: dict[Hashable, RawEvent] = {}

    def on_send(self, event: AnyEvent) -> None:
        """Report a violation if two devices use the same proposal number."""
        if "PrepareMessage" not in class_names(event[3][4]):
            return
        number, device = frozen(as_envelope(event[3]).required("uid")), event[2]
        owner = self.owners.setdefault(number, device)
        self._events.setdefault(number, event)
        if owner != device:
            self.violated(
                f"device {device} proposes under number {number}, which device {owner} already "
                "used",
                self._events[number],
                event,
                notes=[f"uses {number}", f"uses {number}, too"],
                hint=(
                    "make the number unique to its proposer, as in round * number_of_devices + "
                    "index"
                ),
                about=[about.message(one, "uid") for one in (event, self._events[number])],
            )

    def not_judged(self) -> str:
        """Return that there are no two proposers to compare, where that is so."""
        is_alone = len({*self.owners.values()}) == 1
        return "only one device has proposed" if is_alone else super().not_judged()

    def looked_at(self) -> str:
        """Return how many numbers were used."""
        return f"{len(self.owners)} numbers of {len({*self.owners.values()})} proposers"
