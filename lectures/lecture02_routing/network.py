"""The network of a run: which devices are linked, how far apart they are, and what is in transit.

The properties of lectures 1, 2 and 12 share these functions.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Collection, Mapping
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Envelope, Missing, index_of, required

if TYPE_CHECKING:
    from emulators.api.lectures import RunView

Network = Mapping[int, Collection[int]]
"""The neighbors of each device, by its index."""


def read_network(run: RunView) -> dict[int, list[int]]:
    """Return the neighbors of each device of a run, by its index."""
    return {index_of(device): list(_read_neighbors(run, device)) for device in run.devices}


def _read_neighbors(run: RunView, device: Any) -> Collection[int]:
    """Return a device's attribute `neighbors`, or else its neighbors in the run's topology."""
    try:
        return required(device, "neighbors") or ()
    except Missing:
        if not getattr(run, "has_topology", False):
            raise
        return run.neighbors(index_of(device))


def build_ring(run: RunView) -> dict[int, set[int]]:
    """Return the neighbors that each device of a run has on a ring in index order."""
    size = len(run.ids)
    return {index: {(index - 1) % size, (index + 1) % size} for index in run.ids}


def compute_distances(network: Network, start: int) -> dict[int, int]:
    """Return the number of hops from `start` to each device that it can reach, nearest first."""
    distances = {start: 0}
    queue = deque([start])
    while queue:
        device = queue.popleft()
        for neighbor in network.get(device, ()):
            if neighbor not in distances:
                distances[neighbor] = distances[device] + 1
                queue.append(neighbor)
    return distances


def list_pending_messages(run: RunView) -> list[Envelope]:
    """Return the messages that could still have been received, had a limit not stopped the run."""
    if not getattr(run, "stopped_by", ""):  # The final state of a search has no such attribute.
        return []
    running_devices = run.standing
    return [envelope for envelope in run.in_transit() if envelope.destination in running_devices]
