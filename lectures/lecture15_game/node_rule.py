"""The base class of the rules of lecture 15. It knows the nodes, and what clients have written."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from emulators.api.lectures import Event, Property, PropertyFactory, words

GATEWAY = 0
_DEFAULT_CLIENTS = 3


class NodeRule(Property):
    """Base class of the properties that check what nodes do.

    The gateway is the first device. It is followed by a number of `clients`, and then by the nodes.
    Students invent the messages between nodes, so the register's value is recognized in a message
    only by being one of the `written_values`.
    """

    def __init__(self, clients: int) -> None:
        super().__init__()
        self.first_node = GATEWAY + clients + 1
        self.written_values: set[int] = set()

    @classmethod
    def build_factory(cls) -> PropertyFactory:
        """Return a factory that creates this property for the number of clients in a run."""

        def create(constants: Mapping[str, Any]) -> NodeRule:
            return cls(constants.get("NUMBER_OF_CLIENTS", _DEFAULT_CLIENTS))

        return PropertyFactory(cls, create)

    @property
    def nodes(self) -> range:
        """The indices of the nodes."""
        return range(self.first_node, self.number_of_devices)

    def on_invoke(self, event: Event) -> None:
        """Note the value that a client starts to write. A read has no argument."""
        value = event.subject.argument
        if type(value) is int:
            self.written_values.add(value)


def format_nodes(nodes: Sequence[int]) -> str:
    """Return a phrase such as "node 4" or "nodes 4 and 5"."""
    noun = "nodes" if len(nodes) > 1 else "node"
    return f"{noun} {words.listed(nodes)}"
