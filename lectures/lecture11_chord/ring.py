"""Works out the true ring of a run from its nodes' chord ids, and who owns an address on it.

The circle has `2**bits` addresses. A function that needs an attribute which the student's program
lacks raises `Missing`.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, NamedTuple

from emulators.api.lectures import Missing, attribute, index_of, required

if TYPE_CHECKING:
    from emulators.api.lectures import RunView
    from emulators.api.suites import GradedRun

CLIENT = 0
NEWCOMER = 1
"""The device that joins the ring. All later devices form the initial ring."""
DEFAULT_BITS = 6
"""The template's `address_size`."""


class Node(NamedTuple):
    """A member of the ring. It equals the pair that the template uses for `prev` and fingers."""

    device: int
    chord_id: int

    def describe(self) -> str:
        """Return the node as reports name it. A report may replace "device 3" by "node 12"."""
        return f"device {self.device} (id {self.chord_id}, index {self.device})"


def read_address_bits(run: GradedRun) -> int:
    """Return the number of bits in an address, which is also the number of fingers per node."""
    return int(getattr(run.module, "address_size", DEFAULT_BITS))


def list_members(run: RunView | GradedRun) -> list[Any]:
    """Return the devices that have routing data. Raises `Missing` if there are none."""
    members = [device for device in run.devices if attribute(device, "routing_data") is not None]
    if not members:
        class_name = type(run.devices[-1]).__name__ if run.devices else "a node"
        raise Missing(class_name, "routing_data")
    return members


def read_routing_field(device: Any, name: str) -> Any:
    """Return an attribute of a device's routing data. Raises `Missing` if there is none."""
    return required(attribute(device, "routing_data"), name)


def read_ring(run: RunView | GradedRun) -> list[Node]:
    """Return the nodes that have a chord id, sorted by that id."""
    nodes = []
    for device in list_members(run):
        chord_id = read_routing_field(device, "chord_id")
        if isinstance(chord_id, int):
            nodes.append(Node(index_of(device), chord_id))
    return sorted(nodes, key=lambda node: node.chord_id)


def find_owner(ring: list[Node], address: int, bits: int) -> Node:
    """Return the first node at or after an address, on a circle with `2**bits` addresses."""
    size = 2**bits

    def measure_distance(node: Node) -> int:
        _, chord_id = node  # A suite may pass plain pairs.
        return int((chord_id - address) % size)

    return min(ring, key=measure_distance)


def find_neighbors(ring: list[Node], node: Node) -> tuple[Node, Node]:
    """Return the predecessor and the successor of a node."""
    position = ring.index(node)
    return ring[position - 1], ring[(position + 1) % len(ring)]


def find_devices_near_owner(ring: list[Node], guid: int, bits: int) -> set[int]:
    """Return the indices of a guid's owner and of its two neighbors."""
    owner = find_owner(ring, guid, bits)
    predecessor, successor = find_neighbors(ring, owner)
    return {predecessor.device, owner.device, successor.device}


def as_tuple(entry: Any) -> tuple[Any, ...]:
    """Return a student's `prev` or finger as a tuple, which is empty unless it is a sequence."""
    return tuple(entry) if isinstance(entry, (list, tuple)) else ()


def has_chord_id(entry: Any, chord_id: object) -> bool:
    """Return whether a student's `prev` or finger is a pair with this id, whatever its index."""
    match as_tuple(entry):
        case (_, entry_id):
            return bool(entry_id == chord_id)
        case _:
            return False
