"""What must hold in lecture 21. Strict serializability is linearizability of the whole store."""

from __future__ import annotations

import re

from emulators.api.lectures import Event, Property, about, frozen, textbook
from lectures.lecture21_shards.store import INITIAL_VALUES, KEYS, format_values

State = tuple[str, ...]


class WholeStore(textbook.SequentialSpecification):
    """The store as a single object, whose state has the value of each key."""

    initial = tuple(INITIAL_VALUES.values())

    def apply(self, state: State, name: str, argument: None) -> tuple[State, str]:
        """Return the next state and the result. Clients pass a whole operation as its `name`."""
        # This does not use `Operation`, which a program can alter.
        verb, *keys = re.findall(r"\w+", name)
        digits = keys.pop() if verb == "append" else ""
        sources = reversed(keys) if verb == "swap" else keys
        values = dict(zip(KEYS, state, strict=True))
        new_values = {key: values[old] + digits for key, old in zip(keys, sources, strict=True)}
        return tuple((values | new_values).values()), format_values(new_values)


class StrictlySerializable(textbook.Linearizable):
    """Each operation takes effect once, on all its keys at one moment between call and result."""

    name = "serializable"
    sentence = "Each operation takes effect once, at one moment between its request and its result."

    def __init__(self) -> None:
        super().__init__(WholeStore)


class SameResult(Property):
    """All results for a client's latest append or swap are the same (rule 2)."""

    # Had either result arrived, one of them would not be serializable. Checking this as well lets
    # a report show both executions, and not only the second.
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.numbers: dict[int, int] = {}  # of each client's latest operation
        self.readers: set[int] = set()  # the clients whose latest operation is a get
        self.first_values: dict[int, object] = {}
        self._first_sends: dict[int, Event] = {}  # only for the report, so a search may skip them

    def on_invoke(self, event: Event) -> None:
        """Move on to a client's next operation."""
        client = event.device
        self.numbers[client] = self.numbers.get(client, 0) + 1
        self.first_values.pop(client, None)
        self._first_sends.pop(client, None)
        self.readers.discard(client)
        name, _, _ = event.subject
        if name.startswith("get("):
            self.readers.add(client)

    def on_send(self, event: Event) -> None:
        """Compare a result with the first one for the same operation."""
        message = event.envelope
        client = message.destination
        if not message.is_a("Result") or client not in self.numbers or client in self.readers:
            return
        if message.field("number") != self.numbers[client]:
            return
        values = frozen(message.field("values"))
        if client not in self.first_values:
            self.first_values[client] = values
            self._first_sends[client] = event
        elif values != self.first_values[client]:
            reason = f"device {client} is sent two different results for one request"
            first_send = self._first_sends[client]
            self.violated(reason, first_send, event, about=about.message(event, "values"))
