"""The rule of task 2, as a property: two different values never have the same stamp.

The stamp of a value is all else in a message that carries it. Equal stamps alone prove nothing: the
values themselves may break the tie. So this takes two nodes that break it in different ways.
"""

from __future__ import annotations

from collections.abc import Hashable
from typing import NamedTuple

from emulators.api.lectures import Envelope, Event, about
from lectures.lecture15_game.contents import all_but, numbers_in
from lectures.lecture15_game.node_rule import NodeRule


class Stamped(NamedTuple):
    """What a message with one written value says: that, all the `rest`, and the numbers in it."""

    value: int
    rest: Hashable
    numbers: frozenset[float]


Tie = tuple[int, int, frozenset[float]]
"""Two values that came with the same stamp, and the numbers in that stamp."""


class OwnStamps(NodeRule):
    """Property that nodes do not differ on which of two values with one stamp they keep.

    The stamp of a value is everything else in the message that carries it. Equal stamps are
    reported only when two nodes keep different values because of them, so a program may use the
    values themselves to break a tie. The check sees only requests and the replies that endpoints
    return.
    """

    name = "own_stamps"
    sentence = "Two different values never have the same stamp."
    vacuous = ("confirmed", "no node has answered a message with a value and a stamp")
    events_only = True

    def __init__(self, clients: int) -> None:
        super().__init__(clients)
        self.asked: dict[tuple[int, int, int], tuple[Stamped | None, tuple[Tie, ...]]] = {}
        self.confirmed: dict[tuple[int, Hashable], set[int]] = {}
        self.ties: dict[int, tuple[Tie, ...]] = {}
        self.keepers: dict[tuple[Hashable, int, int], set[int]] = {}
        self._answers: dict[tuple[Hashable, int, int], Event] = {}
        self._origins: dict[tuple[frozenset[float], int], Event] = {}

    def on_receive(self, event: Event) -> None:
        """Note a request from a node, and the ties that its receiver has had to break by now."""
        node, message = event.device, event.envelope
        number = message.fields.get("number")
        if message.sender < self.first or type(number) is not int or message.fields.get("answers"):
            return
        request = self._stamped(message)
        if request is not None:
            self._origins.setdefault((request.numbers, request.value), event)
        self.asked.setdefault((node, message.sender, number), (request, self.ties.get(node, ())))

    def on_send(self, event: Event) -> None:
        """Note what a node confirms, and judge which value of a tie it says that it has."""
        node, message = event.device, event.envelope
        number, asker = message.fields.get("answers"), message.destination
        if type(number) is not int or not isinstance(asker, int):
            return
        request, ties = self.asked.pop((node, asker, number), (None, ()))
        answer = self._stamped(message) if ties else None
        if answer is not None and (request is None or request.value != answer.value):  # no echo
            for tie in ties:
                self._judge(event, answer, tie)
        if request is not None:
            values = self.confirmed.setdefault((node, request.rest), set())
            if request.value not in values:
                new = ((value, request.value, request.numbers) for value in sorted(values))
                self.ties[node] = (*self.ties.get(node, ()), *new)
                values.add(request.value)

    def _stamped(self, message: Envelope) -> Stamped | None:
        numbers = numbers_in(message) or set()
        values = self.written & numbers
        if len(values) != 1 or len(numbers) == 1:
            return None
        (value,) = values
        return Stamped(value, all_but(message, value), frozenset(numbers - values))

    def _judge(self, event: Event, answer: Stamped, tie: Tie) -> None:
        first, second, stamp = tie
        if answer.value not in (first, second) or not stamp <= answer.numbers:
            return
        kept, dropped = (first, second) if answer.value == first else (second, first)
        self.keepers.setdefault((answer.rest, kept, dropped), set()).add(event.device)
        self._answers.setdefault((answer.rest, kept, event.device), event)
        others = self.keepers.get((answer.rest, dropped, kept), set()) - {event.device}
        if not others:
            return
        other = self._answers[answer.rest, dropped, min(others)]
        origins = [self._origins[stamp, value] for value in (first, second)]
        self.violated(
            f"{first} and {second} have the same stamp: after both, node {other.device} "
            f"has {dropped}, and node {event.device} has {kept}",
            *origins,
            other,
            event,
            hint="rule 1 (task 2): no two writes may get the same stamp, even at the same node",
            notes=[f"gets {first}", f"gets {second}", f"has {dropped}", f"has {kept}"],
            about=[about.message(origin) for origin in reversed(origins)],
        )

    def looked_at(self) -> str:
        """Return how many stamps were compared."""
        return f"{len({stamp for _, stamp in self.confirmed}):,} stamps"
