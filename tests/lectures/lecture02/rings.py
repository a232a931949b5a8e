"""The networks of lecture 2, as neighbors by device, and a repair for a program without a ring.

A mistake in task 1 should cost only the point of task 1. The later cases therefore give such a
program the right neighbors before a run starts.
"""

from emulators.api.lectures import index_of, peek, table

NEIGHBOR_COLLECTIONS = (list, tuple, set)


def build_ring_of_size(size):
    """Return the two neighbors of each device on a ring."""
    return {index: {(index - 1) % size, (index + 1) % size} for index in range(size)}


def build_line(indices):
    """Return the neighbors of each device on a line, which is a ring without its closing link."""
    return {index: {index - 1, index + 1} & set(indices) for index in indices}


def build_broken_ring(run):
    """Return each device's neighbors once the link from the last device to device 0 has failed."""
    return build_line(run.ids)


def is_far(run, device, destination):
    """Return whether `destination` is neither `device` nor one of its neighbors on the ring."""
    neighbors = build_ring_of_size(run.config.devices)[device]
    return destination != device and destination not in neighbors


def split_ring(devices, seed):
    """Return a scenario in which two adjacent devices are cut off from the start.

    Neither of them is the first or the last device, whose link fails in task 8.
    """
    first = 1 + seed % (devices - 3)
    pair = [first, first + 1]
    other_devices = [device for device in range(devices) if device not in pair]
    return {"partition": [{"groups": [pair, other_devices]}]}


# -- the repair


def set_table(device, rows):
    """Replace the routing table of a device, whether or not its name has a leading underscore."""
    name = "_routing_table" if "_routing_table" in vars(device) else "routing_table"
    setattr(device, name, rows)


class RingNeighbors:
    """A descriptor that makes a device's attribute `neighbors` return its true ring neighbors.

    They replace whatever non-empty collection the program has assigned, even if it does so only
    later, in `run`.
    """

    def __set__(self, device, neighbors):
        """Store the program's value, from which `__get__` takes the type of collection."""
        vars(device)["neighbors"] = neighbors

    def __get__(self, device, owner):
        """Return the ring neighbors, in the type of collection that the program has assigned."""
        if device is None or "neighbors" not in vars(device):
            raise AttributeError(f"{owner.__name__!r} object has no attribute 'neighbors'")
        neighbors = vars(device)["neighbors"]
        if not neighbors or not isinstance(neighbors, NEIGHBOR_COLLECTIONS):
            return neighbors
        ring = build_ring_of_size(peek.number_of_devices(device))
        collection_type = type(neighbors)
        return collection_type(sorted(ring[index_of(device)]))


def derive_ring_class(device_class):
    """Return a subclass with the same name, whose attribute `neighbors` is always correct.

    Each device needs a subclass of its own. If the common class were changed instead, the emulator
    would report that as memory shared between devices.
    """
    members = {"neighbors": RingNeighbors(), "__module__": device_class.__module__}
    metaclass = type(device_class)
    return metaclass(device_class.__name__, (device_class,), members)


def close_the_ring(devices):
    """Replace each device's neighbors with its true neighbors on the ring.

    This is passed as the `repair` of runs, so that a mistake in task 1 does not affect later tasks.
    The neighbors' rows in the routing table are replaced too.
    """
    ring = build_ring_of_size(len(devices))
    for device in devices:
        if not hasattr(type(device), "neighbors"):
            device.__class__ = derive_ring_class(type(device))
        old_neighbors = vars(device).get("neighbors")
        ring_neighbors = ring.get(index_of(device))
        if old_neighbors and ring_neighbors and isinstance(old_neighbors, NEIGHBOR_COLLECTIONS):
            collection_type = type(old_neighbors)
            device.neighbors = collection_type(sorted(ring_neighbors))
            replace_neighbor_rows(device, old_neighbors)


def replace_neighbor_rows(device, old_neighbors):
    """Replace the table rows for a device's `old_neighbors` with rows for its current neighbors.

    The table is left alone unless each old row is (neighbor, 1), as in the template.
    """
    rows = table(device, "routing_table")
    for neighbor in old_neighbors:
        if not isinstance(neighbor, int) or rows.get(neighbor) != (neighbor, 1):
            return
    new_rows = {
        destination: row for destination, row in rows.items() if destination not in old_neighbors
    }
    for neighbor in device.neighbors:
        new_rows[neighbor] = (neighbor, 1)
    set_table(device, new_rows)
