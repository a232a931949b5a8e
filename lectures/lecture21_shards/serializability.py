"""The guarantee of lecture 21. Strict serializability is linearizability of the whole store."""

from __future__ import annotations

from emulators.api.lectures import textbook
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
