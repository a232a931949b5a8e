"""The checks of the ring (task 1), of the merge (task 2), and of a link that fails (task 8).

A check takes a finished run, and returns a violation or None. Reports show its name, and quote its
docstring as what was expected.
"""

from collections import defaultdict

from emulators.api.lectures import about, index_of, table, words
from lectures.lecture02_routing.network import compute_distances
from lectures.lecture02_routing.properties import AllRoutes
from tests.lectures.lecture02.rings import build_ring_of_size, is_far
from tests.lectures.lecture02.tables import (
    make_line_reader,
    make_table_recorder,
    select_finite_routes,
)

WRAP_AROUND_HINT = (
    "for the first and last devices, compute the neighbors modulo the number of devices"
)
LINK_FAILURE_HINT = "the devices start as a ring, and the link fails after a while"

FLOOD_BACKLOG = 20
"""A run counts as flooded if it ends with this many unread tables per device."""


# -- task 1: the ring


def tables_go_around_the_ring(run):
    """Every device sends its table to its two neighbors on the ring, and to no other device."""
    if event := next(run.trace.of("undeliverable"), None):
        return build_unknown_destination_violation(run, event)

    ring = build_ring_of_size(run.config.devices)
    addressees = {device: set() for device in ring}
    for event, message in run.messages(of="RipMessage"):
        if message.destination == event.device:
            continue
        if message.destination not in ring[event.device]:
            return build_non_neighbor_violation(run, event, message)
        addressees[event.device].add(int(message.destination))

    for device, neighbors in ring.items():
        if forgotten_neighbors := neighbors - addressees[device]:
            indices = ", ".join(str(neighbor) for neighbor in sorted(forgotten_neighbors))
            return run.wrong(
                f"device {device} never sends its table to its neighbor {indices}",
                about=[about.value(device, "neighbors"), about.missing(device, "RipMessage")],
            )
    return None


def build_unknown_destination_violation(run, event):
    """Return the violation for a message to a device that does not exist."""
    return run.wrong(
        f"device {event.device} sends to device {words.format_value(event.envelope.destination)}, "
        f"which does not exist: the devices are 0 to {run.config.devices - 1}",
        event,
        hint=WRAP_AROUND_HINT,
        about=about.message(event, "destination"),
    )


def build_non_neighbor_violation(run, event, message):
    """Return the violation for a message to a device that is not the sender's neighbor."""
    return run.wrong(
        f"device {event.device} sends to device {message.destination}, "
        "which is not its neighbor on the ring",
        event,
        hint="the neighbors are index - 1 and index + 1, modulo the number of devices",
        about=about.message(event, "destination"),
    )


# -- task 2: the merge


class NoEarlyStop(AllRoutes):
    """`AllRoutes` for routers that need not stop: a run in which none stops satisfies it.

    If such a run had nothing to check, a flood that was cut short would be done again in full.
    """

    vacuous = ("", "")


def routes_come_from_offers(run):
    """A device has a route only if messages can have told it about that route."""
    read_table = make_line_reader(run)
    senders_by_device = defaultdict(set)
    for event in run.trace.of("receive"):
        senders_by_device[event.device].add(event.envelope.sender)
    for device in run.devices:
        rows = read_table(table(device, "routing_table"))
        routes = select_finite_routes(rows, run.config.devices)
        if violation := check_routes_are_heard(run, index_of(device), routes, senders_by_device):
            return violation
    return None


def check_routes_are_heard(run, device, routes, senders_by_device):
    """Return a violation if a device has a route that it cannot have learned on a split ring.

    `routes` maps destinations to (next hop, distance) pairs. `senders_by_device` maps each device
    to the devices from which it has received a message.
    """
    ring = build_ring_of_size(run.config.devices)
    # An informant is a device from which a chain of messages leads to this device. Only the
    # informants and their neighbors can be known here.
    knowable_devices = set()
    for informant in compute_distances(senders_by_device, device):
        knowable_devices.add(informant)
        knowable_devices.update(ring[informant])
    # This is a list, because a student's next hop need not be hashable.
    silent_neighbors = list(ring[device] - senders_by_device[device])

    for destination, (next_hop, _) in routes.items():
        if destination in ring and destination not in knowable_devices:
            objection = "although no message can have told it about that device"
        elif destination not in ring[device] and next_hop in silent_neighbors:
            objection = f"via device {next_hop}, from which it has never received anything"
        else:
            continue
        return run.wrong(
            f"on a split ring, device {device} has a route to device {destination}, {objection}",
            hint="at first a table holds only the neighbors; all other rows come from offers",
            about=about.value(device, "routing_table", destination),
        )
    return None


def the_tables_come_to_rest(run):
    """Tables are sent after a change, and perhaps regularly, but not in reply to every table."""
    sends = [event for event, _ in run.messages(of="RipMessage")]
    receipts = [event for event in run.trace.of("receive") if event.envelope.is_a("RipMessage")]
    backlog = len(sends) - len(receipts)
    has_hit_message_limit = run.stopped_by == "messages" and run.ended != "failed"
    if not has_hit_message_limit and backlog < FLOOD_BACKLOG * run.config.devices:
        return None
    if not sends:
        return run.wrong(
            "the run reaches its limit of messages, although no device has sent a table",
            hint="a table travels in a RipMessage",
            about=[],
        )
    reason = "the network is flooded: more and more tables are sent"
    hint = "merge_tables must return None if no row changes, or the table is sent again (rule 2)"
    return run.wrong(reason, sends[-1], hint=hint, about=about.message(sends[-1]))


def routes_are_learned_and_come_to_rest(run):
    """The tables grow at first. Then they are sent regularly at most, not in reply to each one."""
    if violation := the_tables_come_to_rest(run):
        return violation

    # Quiet tables prove nothing unless some device has learned a route beyond its neighbors.
    for device in run.devices:
        destinations = table(device, "routing_table")
        if any(is_far(run, index_of(device), destination) for destination in destinations):
            return None
    return run.nothing_to_judge("no device learns a route")


# -- task 8: a link fails


def the_link_has_worked(run):
    """Before the link between device 0 and the last device fails, tables are sent over it."""
    ends = {0, run.config.devices - 1}
    for event, message in run.messages(of="RipMessage"):
        if {event.device, message.destination} == ends:
            return None
    return run.wrong(
        f"no table is ever sent between {words.devices(ends)}",
        hint=LINK_FAILURE_HINT,
        about=about.value(0, "neighbors"),
    )


def make_link_usage_checks():
    """Return a property that records all tables, and a check that a route in them uses the link.

    That link joins device 0 and the last device. Both results must be applied to the same run,
    because the check reads the tables that the property has recorded.
    """
    history = []

    def a_route_uses_the_link(run):
        """Before the link between device 0 and the last device fails, routes lead over it."""
        read_table = make_line_reader(run)
        last = run.config.devices - 1
        other_end = {0: last, last: 0}
        for event, rows in history:
            if event.device not in other_end:
                continue
            routes = select_finite_routes(read_table(rows), run.config.devices)
            for destination, (next_hop, _) in routes.items():
                if next_hop == other_end[event.device] and destination != next_hop:
                    return None
        return run.wrong(
            f"no route to a third device ever leads over the link between devices 0 and {last}",
            hint=LINK_FAILURE_HINT,
            about=about.value(0, "routing_table"),
        )

    return make_table_recorder(history), a_route_uses_the_link
