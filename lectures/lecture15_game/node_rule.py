"""Base class of the rules for nodes: who is a node, and which values clients have written."""

from __future__ import annotations

from collections.abc import Iterable

from emulators.api.lectures import Event, Property, PropertyFactory, words

GATEWAY = 0


class NodeRule(Property):
    """Property of the nodes, which follow the gateway and so many `clients` among the devices.

    A student invents the messages between nodes, so a value is known in them only by being one that
    a client has `written`.
    """

    def __init__(self, clients: int) -> None:
        super().__init__()
        self.first = GATEWAY + clients + 1
        self.written: set[int] = set()

    @classmethod
    def factory(cls) -> PropertyFactory:
        """Return what makes this property for the number of clients that a run has."""
        return PropertyFactory(cls, lambda constants: cls(constants.get("NUMBER_OF_CLIENTS", 3)))

    @property
    def nodes(self) -> range:
        """The indices of the nodes."""
        return range(self.first, self.number_of_devices)

    def on_invoke(self, event: Event) -> None:
        """Note the value of a write."""
        if type(event.subject.argument) is int:
            self.written.add(event.subject.argument)


def named(nodes: Iterable[int]) -> str:
    """Return ``node 4`` or ``nodes 4 and 5``."""
    names = [*map(str, nodes)]
    return f"node{'s' * (len(names) > 1)} {words.listed(names)}"
