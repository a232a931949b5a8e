"""Properties of the bonus: a cart that clients get and put, on home nodes and stand-ins."""

from __future__ import annotations

from collections import defaultdict
from typing import TYPE_CHECKING

from emulators.check.property import Property
from emulators.kernel.time_units import seconds
from emulators.trace.events import RawEvent
from lectures.lecture20_eventual_consistency.given import HOME, STAND_INS, Elements, R, W
from lectures.lecture20_eventual_consistency.properties import Eventual, Observed

if TYPE_CHECKING:
    from emulators.simulation.simulation import Simulation

ANSWER_WITHIN = 3
"""Seconds without a fault in which a client that reaches a quorum has to answer."""
_NODES = HOME + STAND_INS
_QUORUMS = {"get": R, "put": W}


class Puts(Observed):
    """Base class of properties that know which values each put replaces."""

    def __init__(self) -> None:
        super().__init__()
        self.replaced: dict[str, frozenset[str]] = {}
        self.context: dict[int, frozenset[str]] = defaultdict(frozenset)
        self.done: list[str] = []
        self._puts: dict[str, RawEvent] = {}

    def on_invoke(self, event: RawEvent) -> None:
        """Note what a put replaces."""
        super().on_invoke(event)
        if event[3].name == "put":
            value = event[3].argument
            self.replaced[value], self._puts[value] = self.context[event[2]], event
            self.context[event[2]] |= {value}

    def on_respond(self, event: RawEvent) -> None:
        """Note what a client has read, and which puts are done."""
        super().on_respond(event)
        call = self._calls[event[2]][3]
        if call.name == "put":
            self.done.append(call.argument)
        elif call.name == "get":
            for value in self.written(event[3]):
                self.context[event[2]] |= {value, *self.replaced[value]}

    def written(self, result: object) -> list[str]:
        """Return the values in a result that some put has written."""
        return [value for value in self.replaced if isinstance(result, list) and value in result]

    def successors(self, value: str, among: list[str]) -> list[str]:
        """Return those of some values that replace a value."""
        return [later for later in among if value in self.replaced[later]]

    def looked_at(self) -> str:
        """Return how many puts there were."""
        return f"{len(self.replaced)} puts"


class OnlySiblings(Puts):
    """Property that a get returns written values, of which none replaces another."""

    name = "right_values"
    sentence = "A get returns values that were put, and none that another of them replaces."
    vacuous = ("replaced", "there was no put")

    def on_respond(self, event: RawEvent) -> None:
        """Judge the result of a get."""
        super().on_respond(event)
        if self._calls[event[2]][3].name != "get":
            return
        values, returns = self.written(event[3]), f"device {event[2]} gets {event[3]}"
        if not isinstance(event[3], list) or len(values) < len(event[3]):
            hint = "get returns a set of the values alone, without their vectors"
            self.violated(f"{returns}, which is no set of values that were put", event, hint=hint)
        for value in values:
            for later in self.successors(value, values):
                self.violated(
                    f"{returns}, although {later} replaces {value}",
                    *(self._puts[value], self._puts[later], event),
                    hint="does the vector of a put include all that its client has read and "
                    "written? Are the answers of different nodes compared with each other?",
                    notes=["is replaced", f"knows {value}"],
                )


class FreshReads(Puts):
    """Property of runs without faults: the quorums of a get and of a put overlap."""

    name = "fresh_reads"
    sentence = "Without faults, a get returns every finished put, or one that replaces it."
    vacuous = ("done", "no put was answered")

    def __init__(self) -> None:
        super().__init__()
        self.due: dict[int, list[str]] = {}

    def on_invoke(self, event: RawEvent) -> None:
        """Note which puts are finished."""
        super().on_invoke(event)
        self.due[event[2]] = [*self.done] if event[3].name == "get" else []

    def on_respond(self, event: RawEvent) -> None:
        """Judge the result of a get."""
        super().on_respond(event)
        values = self.written(event[3])
        for value in self.due[event[2]]:
            if value not in values and not self.successors(value, values):
                self.violated(
                    f"device {event[2]} gets {event[3]} after the put of {value}",
                    *(self._puts[value], event),
                    hint="are the home nodes asked first, and do all their answers count? "
                    "Is a version kept that is concurrent with another?",
                    notes=["is finished", f"lacks {value}"],
                )


class SiblingsAtHome(Puts, Eventual):
    """Property that the home nodes end with exactly the values that no put replaces."""

    name = "no_update_lost"
    sentence = "In the end each home node holds exactly the values that no put has replaced."

    def judge_the_end(self) -> None:
        """Report a value that is missing, or is one too many."""
        for node in self.living(HOME):
            held = self.shown.get(node, Elements())
            holds = f"in the end device {node} holds {held}"
            if not isinstance(held, list) or len(self.written(held)) < len(held):
                self.violated(f"{holds}, which is no set of values that were put")
                return
            for value in self.done:
                if value not in held and not self.successors(value, [*self.replaced]):
                    self.violated(
                        f"{holds}, and lacks {value}",
                        self._puts[value],
                        hint="is a concurrent version kept? Does a stand-in forget only what is "
                        "confirmed? How does a home node learn what it has missed?",
                        notes=["nothing replaces it"],
                    )
                for later in self.successors(value, self.done) if value in held else ():
                    self.violated(
                        f"{holds}, although {later} replaces {value}",
                        *(self._puts[value], self._puts[later]),
                        hint="does the vector of a put include all that its client has read and "
                        "written? Does every version reach every home node?",
                        notes=["is replaced", f"knows {value}"],
                    )


class HandedOff(Eventual):
    """Property that the stand-ins end with nothing."""

    name = "handed_off"
    sentence = "In the end the stand-ins hold nothing."

    def judge_the_end(self) -> None:
        """Report a stand-in that still holds something."""
        for node in self.living(STAND_INS) if not self.down.intersection(HOME) else ():
            if self.shown.get(node):
                self.violated(
                    f"in the end device {node}, a stand-in, holds {self.shown[node]}",
                    self._calls[node],
                    hint="does it offer its versions again and again, and forget them when they "
                    "are confirmed?",
                )

    def looked_at(self) -> str:
        """Return how many stand-ins were used."""
        return f"{len(self.shown.keys() & {*STAND_INS})} have held something"


class Quorums(Property):
    """Property that enough nodes have heard of an operation, and the client of that."""

    name = "quorums"
    sentence = f"A get waits for {R} nodes, and a put for {W}."
    raw_events = True
    vacuous = ("_answers", "no operation was answered")

    def __init__(self) -> None:
        super().__init__()
        # For each device and message: the pairs of an operation and a node that has heard of it.
        self.known: dict[int, frozenset[tuple[int, int]]] = defaultdict(frozenset)
        self.carried: dict[int, frozenset[tuple[int, int]]] = {}
        self.open: dict[int, int] = {}
        self._calls: list[RawEvent] = []
        self._answers = 0

    def on_invoke(self, event: RawEvent) -> None:
        """Note an operation of a client."""
        if event[3].name in _QUORUMS:
            self.open[event[2]] = len(self._calls)
            self.known[event[2]] |= {(len(self._calls), event[2])}
            self._calls.append(event)

    def on_send(self, event: RawEvent) -> None:
        """Note what a message can tell."""
        self.carried[event[3][1]] = self.known[event[2]]

    def on_duplicate(self, event: RawEvent) -> None:
        """Note that a copy tells the same."""
        self.carried[event[3][1]] = self.carried[event[3].original]

    def on_receive(self, event: RawEvent) -> None:
        """Note of which open operations a device can have heard."""
        pairs = self.known[event[2]] | self.carried[event[3][1]]
        current = {pair for pair in pairs if pair[0] in self.open.values()}
        self.known[event[2]] = frozenset(current | {(call, event[2]) for call, _ in current})

    def on_respond(self, event: RawEvent) -> None:
        """Count the nodes behind an answer."""
        if (number := self.open.pop(event[2], None)) is None:
            return
        self._answers += 1
        call = self._calls[number]
        nodes = [node for node in _NODES if (number, node) in self.known[event[2]]]
        if len(nodes) < _QUORUMS[call[3].name]:
            heard = f"only from device {nodes[0]}" if nodes else "from no node"
            self.violated(
                f"device {event[2]} ends “{call[3]}”, and has heard {heard}",
                *(call, event),
                hint="does an answer count twice, or one to an earlier operation?",
            )

    def looked_at(self) -> str:
        """Return how many operations were answered."""
        return f"{self._answers} operations"


class SloppilyAvailable(Observed):
    """Property that any nodes will do for a quorum."""

    name = "available"
    sentence = f"A client that reaches any {W} nodes answers within {ANSWER_WITHIN} seconds."
    needs_clock = True
    vacuous = ("_waiting", "there was no operation")

    def __init__(self) -> None:
        super().__init__()
        self._waiting: dict[int, RawEvent | None] = {}

    def on_invoke(self, event: RawEvent) -> None:
        """Note an operation of a client."""
        if event[3].name in _QUORUMS:
            self._waiting[event[2]] = event

    def on_respond(self, event: RawEvent) -> None:
        """Note an answer."""
        if event[2] in self._waiting:
            self._judge(event[1])
            self._waiting[event[2]] = None

    def on_heal(self, event: RawEvent) -> None:
        """Judge who has waited for the end of a partition."""
        self._judge(event[1])
        super().on_heal(event)

    def end(self, run: Simulation) -> None:
        """Judge the operations without an answer."""
        if self.is_calm(run, ANSWER_WITHIN):
            self._judge(run.scheduler.now)

    def _judge(self, now: int) -> None:
        for client in self.living(self._waiting):
            call = self._waiting[client]
            nodes = [node for node in _NODES if self.reaches(client, node)]
            if call is None or len(nodes) < _QUORUMS[call[3].name]:
                continue
            if seconds(now - max(call[1], self._disturbed)) > ANSWER_WITHIN:
                self.violated(
                    f"device {client} reaches {len(nodes)} nodes, and does not finish “{call[3]}”",
                    call,
                    hint="does it ask again, and does it ask the stand-ins?",
                    notes=["waits"],
                )

    def looked_at(self) -> str:
        """Return how many clients there were."""
        return f"{len(self._waiting)} clients"
