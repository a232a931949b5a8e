"""What must hold in lecture 21. Strict serializability is linearizability of the whole store."""

from __future__ import annotations

from emulators.api.lectures import Event, Property, about, textbook
from lectures.lecture21_shards.store import INITIAL_VALUES, KEYS, Operation, format_values

State = tuple[str, ...]


class WholeStore(textbook.SequentialSpecification):
    """The store as a single object, whose state has the value of each key."""

    initial = tuple(INITIAL_VALUES.values())

    def apply(self, state: State, name: str, argument: None) -> tuple[State, str]:
        """Return the next state and the result. Clients pass a whole operation as its `name`."""
        values = dict(zip(KEYS, state, strict=True))
        new_values = Operation.parse(name).apply(values)
        return tuple((values | new_values).values()), format_values(new_values)


class StrictlySerializable(textbook.Linearizable):
    """Each operation takes effect once, on all its keys at one moment between call and result."""

    name = "serializable"
    sentence = "Each operation takes effect once, at one moment between its request and its result."

    def __init__(self) -> None:
        super().__init__(WholeStore)


class SameResult(Property):
    """All results for a client's latest append or swap are the same (rule 2)."""

    # This follows from serializability. It is here for its report, which shows both executions.
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self._writes: dict[int, int] = {}  # the number of each client's open append or swap
        self._first_results: dict[int, Event] = {}  # by client

    def on_send(self, event: Event) -> None:
        """Note a request that writes, or compare a result with the first one for its request."""
        message = event.envelope
        client = message.destination
        if message.is_a("Request") and isinstance(message.field("operation"), Operation):
            if message.field("operation").name != "get":
                self._writes[message.sender] = message.field("number")
        elif message.is_a("Result") and self._writes.get(client, -1) == message.field("number"):
            first = self._first_results.setdefault(client, event)
            if first.envelope.field("values") != message.field("values"):
                reason = f"device {client} is sent two different results for one request"
                self.violated(reason, first, event, about=about.message(event, "values"))

    def on_invoke(self, event: Event) -> None:
        """Forget the previous operation of a client."""
        self._writes.pop(event.device, None)
        self._first_results.pop(event.device, None)
