"""The properties of routing tables and links: shortest routes, and messages to neighbors only.

`forwarding` has the properties of messages that travel over several links, and `rules` checks the
single steps of a merge.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Hashable, Iterator
from functools import cache, partial
from itertools import permutations, product
from typing import TYPE_CHECKING, Any, NamedTuple

from emulators.api.lectures import (
    Envelope,
    Event,
    Property,
    about,
    frozen,
    index_of,
    seconds,
    table,
    words,
)
from lectures.lecture02_routing.network import (
    Network,
    compute_distances,
    list_pending_messages,
    read_network,
)
from lectures.lecture02_routing.tables import (
    INFINITY,
    Tables,
    get_distance,
    make_table_reader,
    read_tables,
)

if TYPE_CHECKING:
    from emulators.api.lectures import RunView

_Link = tuple[int, int]
"""A sender and a receiver."""

_NEXT_HOP_HINT = "the next hop is the neighbor that made the offer"
_LOST_ROUTE_HINT = "a lost route must be removed or given a distance that means infinity"
_SHORT_ROUTE_HINT = "a route is one link longer than the route that its next hop offers"


def read_working_links(run: RunView) -> dict[int, list[int]]:
    """Return the neighbors of each device at the end of a run in which a link may have failed.

    In task 8, the program itself breaks the link between the first and the last device. The link is
    taken to have failed unless the tables of these two devices list each other at distance 1.
    """
    network = read_network(run)
    first = run.ids[0]
    last = run.ids[-1]
    other_end = {first: last, last: first}
    read_table = make_table_reader(run.devices, network)
    link_lengths = []
    for index, rows in read_tables(run.devices).items():
        if index in other_end:
            row = read_table(rows).get(other_end[index])
            link_lengths.append(get_distance(row))

    if all(length == 1 for length in link_lengths):
        return network
    for index, neighbors in network.items():
        network[index] = [neighbor for neighbor in neighbors if neighbor != other_end.get(index)]
    return network


class _Diagnosis(NamedTuple):
    """Why a row is wrong: a hint, which may be empty, and what the report traces to the program."""

    hint: str
    subjects: list[about.Subject]


class ShortestRoutes(Property):
    """Property that all routing tables contain shortest routes (RFC 1058, 3.3; [CDK] 3.3.5).

    If a table has a row for an unreachable device, the distance must represent infinity: it must be
    either at least 16 or at least the number of devices. The table of a crashed device is exempt.
    If a limit stops the run while new tables are still in transit, `--check` does not count
    incorrect tables as a violation. No route may use a link that is still cut.
    """

    name = "shortest_routes"
    sentence = "Every routing table has a shortest route to every device."
    events_only = True

    def __init__(
        self, network: Callable[[RunView], Network] = read_network, patient: bool = False
    ) -> None:
        """Create the property. `network` returns the neighbors of each device at the end of a run.

        If `patient` is true, wrong tables are tolerated in a run that a limit has stopped while
        updates were still in transit.
        """
        super().__init__()
        self._read_network = network
        self._allows_early_stop = patient
        self._last_table_message: dict[_Link, Envelope] = {}
        self._last_received_fields: dict[_Link, Any] = {}
        self._offers: dict[_Link, Any] = {}  # The last table on each link, once the run has ended.
        self._crashed_devices: set[int] = set()
        self._partitions: list[list[list[int]]] = []
        self._route_count = 0
        self._was_stopped_early = False

    def hears(self, kind: str) -> bool:
        """Return whether a search has to pass events of this `kind` to the property.

        This is never so. The verdict depends only on the final tables, and events merely improve
        the report.
        """
        return False

    def on_send(self, event: Event) -> None:
        """Remember the latest routing table that was sent over each link."""
        if event.envelope.is_a("RipMessage"):
            self._last_table_message[event.device, event.envelope.destination] = event.envelope

    def on_receive(self, event: Event) -> None:
        """Remember the content of the latest message that has arrived over each link."""
        self._last_received_fields[event.envelope.sender, event.device] = event.envelope.fields

    def on_crash(self, event: Event) -> None:
        """Exempt the table of a crashed device."""
        self._crashed_devices.add(event.device)

    def on_restart(self, event: Event) -> None:
        """Check the table of a restarted device again."""
        self._crashed_devices.discard(event.device)

    def on_partition(self, event: Event) -> None:
        """Remember the groups between which the links are cut."""
        self._partitions.append(event.subject)

    def on_heal(self, event: Event) -> None:
        """Forget a partition that has ended."""
        self._partitions.remove(event.subject)

    def end(self, run: RunView) -> None:
        """Compare each routing table with the result of a breadth-first search."""
        raw_tables = read_tables(run.devices)
        network = self._read_network(run)
        cut_links = set(self._find_cut_links())
        network = {
            device: [neighbor for neighbor in neighbors if (device, neighbor) not in cut_links]
            for device, neighbors in network.items()
        }
        read_table = make_table_reader(run.devices, network)
        tables = {index: read_table(rows) for index, rows in raw_tables.items()}
        self._offers = {}
        for link, envelope in self._last_table_message.items():
            rows = envelope.field("table")
            if isinstance(rows, dict):
                self._offers[link] = read_table(rows)

        wrong_row = next(self._find_wrong_rows(network, tables), None)
        if wrong_row is not None and self._crashed_devices:
            # Tables need not reflect a crash, but a route through a crashed device is no better.
            network = {
                device: [other for other in neighbors if other not in self._crashed_devices]
                for device, neighbors in network.items()
            }
            self._route_count = 0
            wrong_row = next(self._find_wrong_rows(network, tables), None)
        if wrong_row is None:
            return
        if self._allows_early_stop:
            messages = list_pending_messages(run)
            self._was_stopped_early = any(self._is_update(envelope) for envelope in messages)
        if not self._was_stopped_early:
            reason, diagnosis = wrong_row
            self.violated(reason, hint=diagnosis.hint, about=diagnosis.subjects)

    def not_judged(self) -> str:
        """Return why the tables were not checked, or an empty string if they were."""
        if self._was_stopped_early:
            return "the run was stopped while new tables were in transit"
        return "" if self._route_count else "no device can reach another one"

    def looked_at(self) -> str:
        """Summarize how many routes were compared."""
        return words.plural(self._route_count, "route")

    def exempt(self) -> dict[int, str]:
        """Return the crashed devices, each with the reason why its table is not checked."""
        return dict.fromkeys(self._crashed_devices, "it has crashed")

    def _find_cut_links(self) -> Iterator[_Link]:
        for groups in self._partitions:
            for group, other_group in permutations(groups, 2):
                yield from product(group, other_group)

    def _is_update(self, envelope: Envelope) -> bool:
        """Return whether a message differs from the last one that has arrived over its link."""
        previous_fields = self._last_received_fields.get((envelope.sender, envelope.destination))
        return frozen(envelope.fields) != frozen(previous_fields)

    def _find_wrong_rows(
        self, network: Network, tables: Tables
    ) -> Iterator[tuple[str, _Diagnosis]]:
        """Yield a description and a diagnosis for each wrong or missing row in the `tables`.

        As a side effect, this adds the routes that it compares to `self._route_count`.
        """
        for device, neighbor in self._find_cut_links():
            row = tables.get(device, {}).get(neighbor)
            if device not in self._crashed_devices and get_distance(row) == 1:
                reason = f"device {device} still routes directly to device {neighbor}"
                row_subject = about.value(device, "routing_table", neighbor)
                yield reason, _Diagnosis("the link between them is cut", [row_subject])

        distances_from = cache(partial(compute_distances, network))
        for device, rows in tables.items():
            if device in self._crashed_devices:
                continue
            reachable_devices = distances_from(device)
            self._route_count += len(reachable_devices) - 1
            for destination in reachable_devices:
                if destination == device:
                    continue
                if reason := _describe_row_error(
                    distances_from, device, destination, rows.get(destination)
                ):
                    yield reason, self._diagnose(network, tables, device, destination)
            for destination, row in rows.items():
                if destination not in reachable_devices and not self._is_infinite(row):
                    reason = (
                        f"device {device} has a route to device {destination}, "
                        f"{words.format_value(row)}, but that device is unreachable"
                    )
                    yield reason, _Diagnosis(_LOST_ROUTE_HINT, [_locate_row(device, destination)])

    def _is_infinite(self, row: Any) -> bool:
        """Return whether a row of a routing table says that there is no route."""
        distance = get_distance(row)
        if distance is None:
            return True
        infinity = min(self.number_of_devices, INFINITY)
        return isinstance(distance, (int, float)) and distance >= infinity

    def _diagnose(
        self, network: Network, tables: Tables, device: int, destination: int
    ) -> _Diagnosis:
        """Return a hint and the likely cause for the wrong row of `device` for `destination`.

        The destination must be reachable. If the device has only inherited the mistake from a
        neighbor, the diagnosis follows that neighbor toward the destination.
        """
        shortest_distance = compute_distances(network, device)[destination]
        row = tables[device].get(destination)
        distance = get_distance(row)
        if isinstance(distance, (int, float)) and distance <= shortest_distance:
            return self._diagnose_next_hop(network[device], device, destination, row)

        # The route is missing or too long, so the device has not taken the best offer.
        best_offer = shortest_distance - 1
        for neighbor in network[device]:
            diagnosis = self._diagnose_offer(tables, (neighbor, device), destination, best_offer)
            if diagnosis is not None:
                return diagnosis
        # No neighbor has the right row either, so the cause lies closer to the destination.
        for neighbor in network[device]:
            is_on_the_way = compute_distances(network, neighbor).get(destination) == best_offer
            if is_on_the_way and neighbor in tables:
                cause = self._diagnose(network, tables, neighbor, destination)
                return _Diagnosis("", cause.subjects)
        return _Diagnosis("", [_locate_row(device, destination)])

    def _diagnose_offer(
        self, tables: Tables, link: _Link, destination: int, best_offer: int
    ) -> _Diagnosis | None:
        """Explain why a device lacks the shortest route that one of its neighbors has.

        Either the device has ignored the neighbor's table, or the neighbor has not sent it. `link`
        is the pair (neighbor, device), and `best_offer` is the distance to `destination` from a
        neighbor on a shortest path. Returns None if this neighbor has no route of that length.
        """
        neighbor, device = link
        wrong_row = _locate_row(device, destination)
        last_message = self._last_table_message.get(link)
        offered_row = self._offers.get(link, {}).get(destination)
        # If the neighbor has offered the route, or is the destination, the device is at fault.
        if neighbor == destination or get_distance(offered_row) == best_offer:
            if last_message is None:
                return _Diagnosis("", [wrong_row])
            return _Diagnosis("", [wrong_row, about.ignored(last_message)])

        neighbor_row = tables.get(neighbor, {}).get(destination)
        if get_distance(neighbor_row) != best_offer:
            return None
        if last_message is None:
            advice = f"device {neighbor} has the route, but has sent device {device} no RipMessage"
        else:
            advice = f"device {neighbor} has the route, but has not sent its table since it changed"
        unsent_table = about.missing(neighbor, "RipMessage")
        subjects = [unsent_table, _locate_row(neighbor, destination), wrong_row]
        return _Diagnosis(advice, subjects)

    def _diagnose_next_hop(
        self, neighbors: Collection[int], device: int, destination: int, row: Any
    ) -> _Diagnosis:
        """Explain a wrong `row` whose distance is correct or too small.

        There are three possible causes. The next hop is not one of the device's `neighbors`. Or the
        row does not match the last table from that next hop. Or that table was already wrong.
        """
        wrong_row = _locate_row(device, destination)
        if not isinstance(row, (list, tuple)):
            return _Diagnosis(_NEXT_HOP_HINT, [wrong_row])
        next_hop, distance = row
        if not isinstance(next_hop, int) or next_hop not in neighbors:
            return _Diagnosis(_NEXT_HOP_HINT, [wrong_row])
        link = (next_hop, device)
        if link not in self._offers:
            return _Diagnosis("", [wrong_row])
        if get_distance(self._offers[link].get(destination)) == distance - 1:
            # The row matches the offer, so the search for the cause starts at the next hop.
            return _Diagnosis("", [_locate_row(next_hop, destination), wrong_row])
        ignored_table = about.ignored(self._last_table_message[link])
        return _Diagnosis(_SHORT_ROUTE_HINT, [wrong_row, ignored_table])


def _locate_row(device: int, destination: Hashable) -> about.Subject:
    """Return a reference to a row of a device's routing table, for a report to point at."""
    return about.value(device, "routing_table", destination)


def _describe_row_error(
    distances_from: Callable[[int], dict[int, int]], device: int, destination: int, row: Any
) -> str:
    """Describe what is wrong with a device's row for a destination, or return an empty string.

    `distances_from` returns the true distances from a device. `row` is None if it is missing.
    """
    shortest_distance = distances_from(device)[destination]
    if row is None:
        position = "its neighbor" if shortest_distance == 1 else f"{shortest_distance} links away"
        return f"device {device} has no row for device {destination}, which is {position}"
    try:
        next_hop, distance = row
    except TypeError, ValueError:
        return (
            f"the row of device {device} for device {destination} is {words.format_value(row)}, "
            "not a next hop and a distance"
        )
    if distance != shortest_distance:
        return (
            f"device {device} has device {destination} at distance {distance}, "
            f"but the shortest is {shortest_distance}"
        )
    route = f"device {device} routes to device {destination} via device {next_hop}"
    if not isinstance(next_hop, int) or distances_from(device).get(next_hop) != 1:
        return f"{route}, which is not its neighbor"
    if distances_from(next_hop).get(destination) != shortest_distance - 1:
        return f"{route}, which is not on a shortest path"
    return ""


class AllRoutes(Property):
    """Property that a device does not stop before it has a row for every other device."""

    name = "all_routes"
    sentence = "A device keeps running until it has a route to every other device."
    vacuous = ("stopped_devices", "no device has stopped")
    clock_optional = True

    def __init__(self) -> None:
        super().__init__()
        self.stopped_devices: set[int] = set()
        self._end_events: dict[int, Event] = {}

    def on_end(self, event: Event) -> None:
        """Remember that a device has stopped, and when."""
        self.stopped_devices.add(event.device)
        self._end_events[event.device] = event

    def end(self, run: RunView) -> None:
        """Report the first device that has stopped with a row missing."""
        devices = {index_of(device): device for device in run.devices}
        for index, event in self._end_events.items():
            rows = table(devices[index], "routing_table")
            unknown_devices = set(run.ids) - set(rows) - {index}
            if unknown_devices:
                destination = min(unknown_devices)
                self.violated(
                    f"device {index} ended at {seconds(event.time):.3g} s, "
                    f"before it had a route to device {destination}",
                    event,
                    hint="`run` must continue while tables may still change",
                    about=[about.device(index), _locate_row(index, destination)],
                )


class NeighborsOnly(Property):
    """Property that devices send to their neighbors only."""

    name = "neighbors_only"
    sentence = "Every device sends only to its neighbors."
    vacuous = ("used_links", "nothing was sent to another device")
    events_only = True

    def __init__(self, network: Callable[[RunView], Network] = read_network) -> None:
        """`network` returns the neighbors of each device at the end of a run."""
        super().__init__()
        self._read_network = network
        self.used_links: set[_Link] = set()
        self._first_sends: dict[_Link, Event] = {}

    def on_send(self, event: Event) -> None:
        """Remember the first message that is sent over each link, in each direction."""
        sender = event.device
        receiver = event.envelope.destination
        link = (sender, receiver)
        if link not in self.used_links and sender != receiver:
            self.used_links.add(link)
            self._first_sends[link] = event

    on_undeliverable = on_send

    def end(self, run: RunView) -> None:
        """Report a message between two devices that are not neighbors in either direction."""
        network = self._read_network(run)
        for (sender, receiver), event in self._first_sends.items():
            neighbors = network.get(sender, ())
            if receiver not in neighbors and sender not in network.get(receiver, ()):
                self.violated(
                    f"device {sender} sends to device {receiver}, which is not its neighbor",
                    event,
                    hint=f"the neighbors of device {sender} are {sorted(neighbors)}",
                    about=about.message(event, "destination"),
                )
                return

    def looked_at(self) -> str:
        """Summarize how many links were used, in either direction."""
        undirected_links = {frozenset(link) for link in self.used_links}
        return f"{words.plural(len(undirected_links), 'link')} used"
