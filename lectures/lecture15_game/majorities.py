"""The rules of tasks 3 and 4, as properties: what a node must know before it answers a client.

A node knows only what has reached it through messages, directly or by way of other nodes. So these
properties follow all messages, as a vector clock does, and need not understand any of them.
"""

from __future__ import annotations

from typing import Any, NamedTuple

from emulators.api.lectures import Event, about, frozen
from lectures.lecture15_game.contents import numbers_in
from lectures.lecture15_game.node_rule import GATEWAY, NodeRule, named

News = tuple[tuple[int, int], ...]
"""What a device knows of each device: the number of the last request of the gateway that it had
heard of, and how many values it had received. Both only grow."""


class Answer(NamedTuple):
    """An answer to the request with a `number`: a read or write of a value, and what was known."""

    node: int
    number: int
    name: str
    value: Any
    news: News

    @property
    def heard(self) -> list[int]:
        """The nodes from which its node has heard since they knew of the request, and that node."""
        nodes = (node for node, (number, _) in enumerate(self.news) if number >= self.number)
        return sorted({self.node, *nodes} - {GATEWAY})


class Answers(NodeRule):
    """Base class: follows what each node knows of the others, and has each answer judged.

    A value is known to be older than another if it was `done`, that is written or read, before a
    client began to write or read the other. Any other value may be newer, so an answer that relies
    on one is judged again after each read.

    Tasks 1 and 2 have nodes that ask nobody. So reads, and writes, are judged from the first one on
    for which a node has `consulted` another.
    """

    vacuous = ("judged", "no node has consulted another and then answered")
    consulted: frozenset[str] = frozenset()
    storing = ""
    """The hint for an answer whose value a majority lacks."""

    def __init__(self, clients: int) -> None:
        super().__init__(clients)
        self.news: dict[int, News] = {}
        self.sent_with: dict[int, News] = {}
        self.received: dict[int, list[int]] = {}
        self.are_values_seen = False
        self.requests: dict[int, tuple[str, Any]] = {}
        self.begun: dict[int, tuple[Any, int]] = {}
        self.done: dict[int, int] = {}
        self.done_before: dict[int, int] = {}
        self.repeated: set[int] = set()
        self.relied_on: dict[int, list[Answer]] = {}
        self.judged = 0
        self._arrivals: dict[int, Event] = {}
        self._answers: dict[int, Event] = {}

    def begin(self, number_of_devices: int) -> None:
        """Let nobody know anything."""
        super().begin(number_of_devices)
        self.news = dict.fromkeys((GATEWAY, *self.nodes), ((0, 0),) * number_of_devices)
        self.received = {device: [] for device in self.news}

    def on_invoke(self, event: Event) -> None:
        """Note how many values are done when an operation begins."""
        value = event.subject.argument
        self.begun[event.device] = value, len(self.done)
        if type(value) is int:
            self.repeated |= self.written & {value}
            self.done_before.setdefault(value, len(self.done))
        super().on_invoke(event)

    def on_respond(self, event: Event) -> None:
        """Note a value that is done. A read may show that others are older than it."""
        written, before = self.begun.get(event.device, (None, 0))
        value = event.subject if written is None else written
        if type(value) is not int or value not in self.written:
            return
        self.done.setdefault(value, len(self.done))
        if before > self.done_before[value]:
            self.done_before[value] = before
            for answer in self.relied_on.pop(value, ()):
                self.require_stored(answer, event)

    def on_send(self, event: Event) -> None:
        """Let a message carry what its sender knows; note a request, or judge an answer."""
        device, message = event.device, event.envelope
        if device not in self.news:
            return
        if device == GATEWAY:
            self._note_request(event)
        elif message.destination == GATEWAY:
            number = message.fields.get("answers")
            if type(number) is int and number in self.requests:
                name, value = self.requests.pop(number)
                value = value if name == "write" else message.field("value")
                self._answers[number] = event
                answer = Answer(device, number, name, frozen(value), self.news[device])
                if name in self.consulted or len(answer.heard) > 1:
                    self.consulted |= {name}
                    self.judge(answer)
        elif not self.are_values_seen:
            self.are_values_seen = not self.written.isdisjoint(numbers_in(message) or ())
        self.sent_with[message.serial] = self.news[device]

    def _note_request(self, event: Event) -> None:
        message = event.envelope
        number = message.fields.get("number")
        if type(number) is int and message.is_a("ClientReadRequest", "ClientWriteRequest"):
            name = "write" if message.is_a("ClientWriteRequest") else "read"
            self.requests[number] = name, message.fields.get("value")
            self.news[GATEWAY] = ((number, 0), *self.news[GATEWAY][1:])

    def on_duplicate(self, event: Event) -> None:
        """Let a copy carry what its original does."""
        copy = event.envelope
        if copy.original in self.sent_with:
            self.sent_with[copy.serial] = self.sent_with[copy.original]

    def on_receive(self, event: Event) -> None:
        """Let a node learn what a message carries. One that cannot be read may hold any value."""
        node, message = event.device, event.envelope
        if node < self.first or message.serial not in self.sent_with:
            return
        if message.sender == GATEWAY:
            self._arrivals[message.fields.get("number", 0)] = event
        numbers, received = numbers_in(message), self.received[node]
        values = self.written if numbers is None else self.written & numbers
        received += sorted(value for value in values if value not in received)
        news = [*map(max, self.news[node], self.sent_with[message.serial])]
        news[node] = news[GATEWAY][0], len(received)
        self.news[node] = tuple(news)

    def judge(self, answer: Answer) -> None:
        """Judge an answer that is being sent. Subclasses override this."""
        raise NotImplementedError

    def require_stored(self, answer: Answer, *proof: Event) -> None:
        """Report an answer if, for all that its node knew, a majority had only older values.

        Nothing can be said until some value has been seen in a message between nodes.
        """
        value = answer.value
        if not self.are_values_seen or value not in self.written or value in self.repeated:
            return
        behind = [node for node in self.nodes if self._is_behind(node, answer)]
        if 2 * len(behind) <= len(self.nodes):
            self.relied_on.setdefault(value, []).append(answer)
            return
        deed = f"says that {value} is written"
        deed = deed if answer.name == "write" else f"answers a read with {value}"
        reason = f"{deed}, though for all it knows {named(behind)} have only older values"
        self.report(answer, reason, self.storing, *proof)

    def _is_behind(self, node: int, answer: Answer) -> bool:
        """Return whether a node was known to have only values that are older than an answer's."""
        older = self.done_before[answer.value]
        return all(
            value != answer.value
            and value not in self.repeated
            and self.done.get(value, older) < older
            for value in reversed(self.received[node][: answer.news[node][1]])
        )

    def report(self, answer: Answer, reason: str, hint: str, *proof: Event) -> None:
        """Report an answer that comes too early."""
        sent = self._answers[answer.number]
        arrival = [self._arrivals[answer.number]] if answer.number in self._arrivals else []
        self.violated(
            f"node {answer.node} {reason}",
            *arrival,
            sent,
            *proof,
            hint=hint,
            notes=[*["is asked"] * len(arrival), "answers too early", "shows that it is newer"],
            about=about.message(sent),
        )

    def looked_at(self) -> str:
        """Return how many answers were judged."""
        return f"{self.judged:,} answers"


class Majorities(Answers):
    """Property that each operation hears from a majority, and that a write reaches one.

    A node may hear from the others directly or through other nodes, and it counts itself. Checking
    of reads starts with the first read for which a node consults another node, and the same applies
    to writes.
    """

    name = "majorities"
    sentence = "A node hears from a majority before it answers, and each write reaches a majority."
    events_only = True
    storing = "rule 3 (task 3): answer a write only after a majority has confirmed it"
    asking: tuple[str, ...] = ("read", "write")
    """The operations that have to ask."""

    def judge(self, answer: Answer) -> None:
        """Report an answer without a majority."""
        self.judged += 1
        heard = answer.heard
        if answer.name in self.asking and not self.is_quorum(heard):
            self.report(
                answer,
                f"answers a {answer.name} for which it has heard from {len(heard)} of "
                f"{len(self.nodes)} nodes: {named(heard)}",
                "rule 2 (task 3): more than half of the nodes must answer, each counted once; "
                "what they said before the request arrived does not count",
            )
        if answer.name == "write":
            self.require_stored(answer)

    def is_quorum(self, heard: list[int]) -> bool:
        """Return whether it is enough to hear from these nodes."""
        return 2 * len(heard) > len(self.nodes)


class HalfOrMore(Majorities):
    """Property that each operation hears from at least half of the nodes, and a write reaches them.

    Unlike `majorities`, it accepts exactly half. That is safe if a tie-breaker keeps two opposite
    halves from both acting.
    """

    name = "half_or_more"

    def is_quorum(self, heard: list[int]) -> bool:
        """Return whether these are at least half of the nodes."""
        return 2 * len(heard) >= len(self.nodes)


class MajoritiesOfALeader(Majorities):
    """Property that each write hears from a majority and reaches one.

    Delays are bounded here, so a leader may answer a read without asking the other nodes.
    """

    sentence = "A node answers a write only when a majority has it."
    asking = ("write",)


class HalfOrMoreOfALeader(HalfOrMore, MajoritiesOfALeader):
    """Property that each write hears from at least half of the nodes, and reaches them."""


class WriteBack(Answers):
    """Property that a read returns a value only when every majority will find it.

    Checking starts with the first read for which a node consults another node.
    """

    name = "write_back"
    sentence = "A node answers a read only with a value that no later read can miss."
    vacuous = ("judged", "no node has consulted another and then answered a read")
    events_only = True
    storing = "rule 4 (task 4): a later read might ask only these nodes and return an older value"

    def judge(self, answer: Answer) -> None:
        """Report a read of a value that a majority may not have."""
        if answer.name == "read":
            self.judged += 1
            self.require_stored(answer)


class WriteBackOfALeader(WriteBack):
    """Property that a read returns a value only when every majority will find it.

    All reads are checked, including those that a leader answers by itself.
    """

    consulted = frozenset({"read"})
