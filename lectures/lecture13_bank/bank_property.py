"""What all properties of lecture 13 share: a base class, and how they tell messages apart."""

from __future__ import annotations

from collections.abc import Hashable, Sequence
from functools import lru_cache
from typing import Any

from emulators.api.lectures import Event, Property

Channel = tuple[int, int]
"""The devices at the ends of a channel: its source, and then its destination."""
RecordKey = tuple[int, int]
"""Identifies a record: the number of its snapshot, and then the device of its node."""

_KNOWN_MESSAGE_CLASSES = ("Transfer", "Command", "Reply")


@lru_cache(maxsize=32)
def classify_message(kind: type) -> str:
    """Return the role of the message class `kind`: "Transfer", "Command", "Reply" or "token".

    Students may define their own tokens, so any other class counts as a token.
    """
    for base in kind.__mro__:
        if base.__name__ in _KNOWN_MESSAGE_CLASSES:
            return base.__name__
    return "token"


def get_command_arguments(event: Event, name: str) -> list[Any] | None:
    """Return the arguments of the event's message if it is the command `name`, or else None."""
    envelope = event.envelope
    if classify_message(envelope.cls) != "Command" or envelope.fields.get("name") != name:
        return None
    arguments: list[Any] = envelope.fields["arguments"]
    return arguments


def get_snapshot_number(event: Event) -> int | None:
    """Return the number of the snapshot that the event's token names, or None if it names none."""
    number = event.envelope.fields.get("snapshot")
    return number if isinstance(number, int) else None


def format_amounts(amounts: Sequence[object]) -> str:
    """Return the amounts in a channel as text, such as "10, 20" or "nothing"."""
    if not amounts:
        return "nothing"
    return ", ".join(str(amount) for amount in amounts)


def format_count(count: int, noun: str) -> str:
    """Return a phrase such as "1 cut" or "1200 transfers", without a thousands separator."""
    return f"1 {noun}" if count == 1 else f"{count} {noun}s"


class BankProperty(Property):
    """Base class of the bank's properties.

    Their verdicts rest on plain values, and they store events only for their reports. A search that
    inspects the nodes would deep-copy those events too, unless `fork` and `state` are overridden.
    """

    clock_optional = True

    def __init__(self) -> None:
        super().__init__()
        self.node_numbers: dict[int, int] = {}
        """The number by which a script calls each node, keyed by the index of its device."""

    def fork(self) -> Property:
        """Return the default copy of this property.

        Without this override, a search would make a deep copy, including all stored events.
        """
        return super().fork()

    def state(self) -> Hashable:
        """Return the default state of this property.

        Without this override, a search would also compare the events that are stored for reports.
        """
        return super().state()

    def format_node(self, node: int) -> str:
        """Return a name such as "node 2" for the device `node`, with its number in the script."""
        return f"node {self.node_numbers.get(node, node)}"

    def format_channel(self, channel: Channel) -> str:
        """Return a name such as "channel 1 -> 2", with the numbers of the nodes in the script."""
        source, destination = channel
        return f"channel {self.node_numbers[source]} -> {self.node_numbers[destination]}"
