"""Provided code for lecture 2: the two message classes and the routing table type."""

from typing import Any

from emulators.api.students import MessageStub

Table = dict[int, tuple[int, int]]
"""A routing table, which maps each destination to a (next hop, distance) pair."""


class RipMessage(MessageStub):
    """Carries the sender's routing table to a neighbor."""

    def __init__(self, sender: int, destination: int, table: Table) -> None:
        super().__init__(sender, destination)
        self.table = table

    def __str__(self) -> str:
        return f"RipMessage {self.source} -> {self.destination}: {in_words(self.table)}"


class RoutableMessage(MessageStub):
    """A message that travels from `first_node` to `last_node`, one hop at a time.

    As in any message, `source` and `destination` are the two ends of the current link.
    """

    def __init__(
        self, sender: int, destination: int, first_node: int, last_node: int, content: Any
    ) -> None:
        super().__init__(sender, destination)
        self.first_node = first_node
        self.last_node = last_node
        self.content = content

    def __str__(self) -> str:
        hop = f"RoutableMessage {self.source} -> {self.destination}"
        return f"{hop}: from {self.first_node} to {self.last_node}: {self.content}"


def in_words(table: Table) -> str:
    """Format a table on one line. `3 via 2 (4)` means that device 3 is 4 hops away via device 2."""
    return ", ".join(
        f"{destination} via {next_hop} ({distance})"
        for destination, (next_hop, distance) in sorted(table.items())
    )
