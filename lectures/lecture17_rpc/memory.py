"""Properties of what a server remembers, in whichever attributes: little, and not for ever."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterator, Mapping
from types import ModuleType
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Event, Property, about, peek, words
from emulators.api.students import Device, Medium
from lectures.lecture17_rpc.given import KEYS, SERVER, StoreServer

if TYPE_CHECKING:
    from emulators.api.lectures import RunView

SLACK = 25
"""Values for each client by which the memory of a server may differ between two moments."""
CHARACTERS = 20
"""So many characters of a text count as one more value."""
_NO_VISIBLE_STATE = "no attribute of the server changes; keep its state in attributes"


def remembered(server: StoreServer) -> dict[str, list[Any]]:
    """Return the values in each attribute of a server and its classes, but for the stored texts."""
    classes = [kind for kind in reversed(type(server).__mro__) if kind not in StoreServer.__mro__]
    attributes = {name: held for kind in classes for name, held in vars(kind).items()}
    attributes |= peek.variables_of(server)
    attributes["store"] = {key: held for key, held in server.store.items() if key not in KEYS}
    return {name: [*_values(held)] for name, held in attributes.items() if name[:2] != "__"}


def _values(root: object) -> Iterator[Any]:
    """Return the numbers and texts in an object, at any depth, and the class of all else in it."""
    todo, seen = [root], set()
    while todo:
        value = todo.pop()
        if value is None or isinstance(value, (str, bytes, bytearray, int, float)):
            yield value
        elif id(value) not in seen:
            seen.add(id(value))
            yield type(value)
            todo += _parts(value)


def _parts(value: Any) -> list[Any]:
    if isinstance(value, Mapping):
        return [*value.keys(), *value.values()]
    if isinstance(value, (list, tuple, set, frozenset, deque)):
        return [*value]
    if callable(value) or isinstance(value, (Device, Medium, ModuleType)):
        return []
    return [*peek.attributes_of(value).values()]


def _size(values: list[Any]) -> int:
    texts = (value for value in values if isinstance(value, (str, bytes, bytearray)))
    return len(values) + sum(len(text) // CHARACTERS for text in texts)


class BoundedMemory(Property):
    """Property that the server keeps hardly more after 2n answers than after n, a power of two."""

    name = "bounded_memory"
    sentence = "Apart from its store, the server's state does not grow with the number of requests."

    def __init__(self) -> None:
        super().__init__()
        self._clients: set[int] = set()
        self._answered = 0
        self._looks: list[tuple[int, Event, dict[str, list[Any]]]] = []

    def on_invoke(self, event: Event) -> None:
        """Note a client."""
        self._clients.add(event.device)

    def on_respond(self, event: Event) -> None:
        """Look at the server whenever the number of answers has doubled."""
        answered = self._answered = self._answered + 1
        if answered > self._slack and answered.bit_count() == 1 and SERVER in self.device:
            self._looks.append((answered, event, remembered(self.device[SERVER])))

    @property
    def _slack(self) -> int:
        return SLACK * max(1, len(self._clients))

    def end(self, run: RunView) -> None:
        """Report the attribute that has grown most between the last two looks."""
        if len(self._looks) < 2:
            return
        (few, first, before), (many, last, after) = self._looks[-2:]
        sizes = {name: (_size(before.get(name, [])), _size(after[name])) for name in after}
        if sum(new - old for old, new in sizes.values()) > self._slack:
            name = max(sizes, key=lambda name: sizes[name][1] - sizes[name][0])
            old, new = sizes[name]
            self.violated(
                f"self.{name} of device {SERVER} grows with the number of requests\n"
                f"  it has {old:,} values after {few} answers, and {new:,} after {many}",
                first,
                last,
                hint="a client makes one call at a time; what does its latest number imply about "
                "earlier ones?",
                notes=[f"{old:,} values", f"{new:,} values"],
                about=about.value(SERVER, name),
            )

    def not_judged(self) -> str:
        """Return that the run is too short, or that the memory of the server cannot be seen."""
        if len(self._looks) < 2:
            return f"this check needs {2 << self._slack.bit_length()} answers; see --set OPERATIONS"
        if self._looks[-2][2] == self._looks[-1][2]:
            return _NO_VISIBLE_STATE
        return ""

    def looked_at(self) -> str:
        """Return the two sizes."""
        return ", ".join(
            f"{sum(map(_size, kept.values()))} values after {answered} answers"
            for answered, _, kept in self._looks[-2:]
        )


class AnswersForgotten(Property):
    """Property that the server ends up holding no answer that it could know has arrived.

    A reply is known to have arrived once the server receives a later request from the same client.
    A client must acknowledge its last reply before it terminates. Replies that consist of a single
    word are ignored, because the word may also be part of a request.
    """

    name = "answers_forgotten"
    sentence = "The server keeps no answer that is known to have arrived."
    vacuous = ("_answers", "no answer had more than one word")
    clock_optional = True

    def __init__(self) -> None:
        super().__init__()
        self._words: set[str | None] = {None, ""}
        self._answers: dict[str, Event] = {}
        self._last: dict[int, Event] = {}
        self._unheard: dict[int, Event] = {}  # what was sent and has not arrived, by serial
        self._said: dict[int, Event] = {}  # what a client has sent since its last answer
        self._results: dict[int, list[Any]] = {}  # what each client was sent in its last call
        self._working: set[int] = set()
        self._is_over = False
        self._initial_state: dict[str, list[Any]] | None = None
        self._has_changed = False

    def on_invoke(self, event: Event) -> None:
        """Note a client and its word, and what the server holds before the first call."""
        if not self._results and SERVER in self.device:
            self._initial_state = remembered(self.device[SERVER])
        self._working.add(event.device)
        self._words.add(event.subject.argument)
        self._results[event.device] = []

    def on_respond(self, event: Event) -> None:
        """Note an answer that has arrived, and whether the server's state shows in attributes."""
        if not self._has_changed and SERVER in self.device:
            self._has_changed = remembered(self.device[SERVER]) != self._initial_state
        self._last[event.device] = event
        self._said.pop(event.device, None)
        if isinstance(event.subject, str) and event.subject not in self._words:
            self._answers[event.subject] = event

    def on_send(self, event: Event) -> None:
        """Note a message on its way."""
        self._unheard[event.envelope.serial] = self._said[event.device] = event
        if event.envelope.is_a("Reply") and event.envelope.destination in self._results:
            self._results[event.envelope.destination].append(event.envelope.field("result"))

    def on_receive(self, event: Event) -> None:
        """Note that a message has arrived."""
        self._unheard.pop(event.envelope.serial, None)

    def on_end(self, event: Event) -> None:
        """Note that a client has ended."""
        self._working.discard(event.device)

    def end(self, run: RunView) -> None:
        """Report an attribute that has such an answer."""
        self._is_over = not self._working and SERVER in self.device
        if not self._is_over:
            return
        server = self.device[SERVER]
        needed = [*server.store.values(), *self._untold()]
        for name, values in remembered(server).items():
            for text in values:
                if isinstance(text, str) and text in self._answers and text not in needed:
                    self._report(name, self._answers[text])

    def _untold(self) -> Iterator[Any]:
        """Return the last answers after which a message of their client has not arrived.

        A get that was executed again has several.
        """
        for client, last in self._last.items():
            if any(
                sent.device == client and sent.time >= last.time for sent in self._unheard.values()
            ):
                yield from (last.subject, *self._results[client])

    def _report(self, name: str, answer: Event) -> None:
        client, kept = answer.device, about.value(SERVER, name)
        is_last, said = answer is self._last[client], self._said.get(client)
        farewell = about.ignored(said) if said else about.call(client, "close")
        result = words.format_value(answer.subject, 30)
        self.violated(
            f"self.{name} of device {SERVER} still holds the answer {result}\n"
            f"  device {client} has received it and has terminated\n"
            "  rule 7: the server forgets the answers that have arrived",
            answer,
            hint=("" if said else "the client sent nothing after its last answer")
            if is_last
            else "a client's next request implies that the previous answer has arrived",
            notes=["has arrived"],
            about=[farewell, kept] if is_last else kept,
        )

    def not_judged(self) -> str:
        """Return why the end of this run shows nothing."""
        if not self._is_over:
            return "a client has not terminated, or the server has crashed"
        if not self._has_changed:
            return _NO_VISIBLE_STATE
        return super().not_judged()

    def looked_at(self) -> str:
        """Return how many answers were looked for."""
        return f"{len(self._answers):,} with more than one word"
