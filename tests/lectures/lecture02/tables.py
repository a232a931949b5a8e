"""Reads the routing tables of a run, and records how they change.

A *reader* is a function that converts the rows of a table to (next hop, distance) pairs, whatever
form the student has given them.
"""

from emulators.api.lectures import Property, table
from lectures.lecture02_routing.tables import INFINITY, is_pair, make_table_reader
from tests.lectures.lecture02.rings import build_line, build_ring_of_size


def make_ring_reader(run):
    """Return a function that converts the tables of a run to (next hop, distance) pairs."""
    return make_table_reader(run.devices, build_ring_of_size(run.config.devices))


def make_line_reader(run):
    """Return a function that converts the tables of a run to (next hop, distance) pairs.

    Unlike `make_ring_reader`, it does not rely on the link from the last device to device 0, which
    may have failed.
    """
    return make_table_reader(run.devices, build_line(range(run.config.devices)))


def select_finite_routes(rows, size):
    """Return the (next hop, distance) pairs of a table that are real routes among `size` devices.

    This leaves out a device's row for itself, and distances that mean "unknown" or "unreachable".
    """
    routes = {}
    for destination, row in rows.items():
        if is_pair(row):
            next_hop, distance = row
            if isinstance(distance, (int, float)) and 0 < distance < min(size, INFINITY):
                routes[destination] = (next_hop, distance)
    return routes


def make_table_recorder(history):
    """Return a property that fills the list `history` with the tables of the current run.

    Each entry is a send event and the sender's own table, which may differ from the one it sends.
    """

    class OwnTables(Property):
        """Every device has a routing table."""

        name = "own_tables"

        def begin(self, number_of_devices):
            super().begin(number_of_devices)
            history.clear()

        def on_send(self, event):
            history.append((event, table(self.device[event.device], "routing_table")))

    return OwnTables


def list_route_losses(run, history, device):
    """Return the sends of a device at which it lacks a route that it had at its previous send.

    `history` has been filled by `make_table_recorder`.
    """
    read_table = make_line_reader(run)
    losses = []
    previous_routes = {}
    for event, rows in history:
        if event.device == device:
            routes = select_finite_routes(read_table(rows), run.config.devices)
            if previous_routes.keys() - routes.keys():
                losses.append(event)
            previous_routes = routes
    return losses
