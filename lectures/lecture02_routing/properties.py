"""Properties of routing: shortest routes, delivery, no loops, and messages to neighbors only."""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Callable, Collection, Hashable, Iterator, Mapping, Sequence
from functools import cache, partial
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import (
    Envelope,
    Event,
    Missing,
    Property,
    about,
    frozen,
    index_of,
    peek,
    required,
    seconds,
    table,
    words,
)

if TYPE_CHECKING:
    from emulators.api.lectures import RunView


Network = Mapping[int, Collection[int]]
Key = Callable[[Envelope], Hashable]
"""What identifies a message on all its hops."""


def counted(number: int, thing: str) -> str:
    """Return ``1 link`` or ``2 links``."""
    return f"{number:,} {thing}{'s' * (number != 1)}"


def network_of(run: RunView) -> dict[int, list[int]]:
    """Return the neighbors of each device: its attribute `neighbors`, or those of a topology."""

    def neighbors(device: Any) -> Collection[int]:
        try:
            return required(device, "neighbors") or ()
        except Missing:
            if not getattr(run, "has_topology", False):
                raise
            return run.neighbors(index_of(device))

    return {index_of(device): list(neighbors(device)) for device in run.devices}


def links_in_use(run: RunView) -> dict[int, list[int]]:
    """Return the neighbors of each device, without the link of task 8 if an end has given it up."""
    network = network_of(run)
    ends = {run.ids[0]: run.ids[-1], run.ids[-1]: run.ids[0]}
    read = table_reader(run.devices, network)
    rows = (
        read(table(device, "routing_table")).get(ends[index_of(device)])
        for device in run.devices
        if index_of(device) in ends
    )
    if all(_distance(row) == 1 for row in rows):
        return network
    return {at: [to for to in near if to != ends.get(at)] for at, near in network.items()}


def under_way(run: RunView) -> list[Envelope]:
    """Return the messages that could still have been received, had the run not been stopped."""
    if not getattr(run, "stopped_by", ""):  # the end of a search has no limit
        return []
    standing = run.standing
    return [envelope for envelope in run.in_transit() if envelope.destination in standing]


def ring_of(run: RunView) -> dict[int, set[int]]:
    """Return the neighbors of each device on a ring in index order."""
    size = len(run.ids)
    return {index: {(index - 1) % size, (index + 1) % size} for index in run.ids}


def distances(network: Network, start: int) -> dict[int, int]:
    """Return the number of hops from a device to each device that it can reach."""
    found, waiting = {start: 0}, deque([start])
    while waiting:
        device = waiting.popleft()
        for neighbor in network.get(device, ()):
            if neighbor not in found:
                found[neighbor] = found[device] + 1
                waiting.append(neighbor)
    return found


def table_reader(
    devices: Sequence[Any], network: Network
) -> Callable[[Mapping[Any, Any]], dict[Any, Any]]:
    """Return a function that gives the rows of a routing table the form (next hop, distance).

    The two may be parts of an object, or have the other order: their values show which is which.
    """
    tables = {index_of(device): table(device, "routing_table") for device in devices}
    links = [(at, to) for at in tables for to in network[at]]
    reverse = bool(links) and all(tables[at].get(to) in ((1, to), [1, to]) for at, to in links)
    hops: Counter[Hashable] = Counter()
    ones: Counter[Hashable] = Counter()
    for at, rows in tables.items():
        for to, row in rows.items():
            for name, number in _numbers_in(row).items():
                hops[name] += number in network[at]
                ones[name] += number == 1 and to in network[at]
    hop = max(hops, key=hops.__getitem__, default=None)
    far = max((name for name in ones if name != hop), key=ones.__getitem__, default=None)

    def as_pair(row: Any) -> Any:
        if isinstance(row, (list, tuple)):
            return row[::-1] if reverse else row
        numbers = _numbers_in(row)
        return (numbers[hop], numbers[far]) if hop in numbers and far in numbers else row

    return lambda rows: {to: as_pair(row) for to, row in rows.items()}


def _numbers_in(row: Any) -> dict[Hashable, Any]:
    """Return the numbers in a row that is a dictionary or an object."""
    if isinstance(row, (list, tuple)):
        return {}
    parts = row if isinstance(row, dict) else peek.variables_of(row)
    return {
        name: part
        for name, part in parts.items()
        if isinstance(part, (int, float)) and not isinstance(part, bool)
    }


_INFINITY = 16
"""The distance that means "not to be reached" (RFC 1058, section 3.2)."""


class ShortestRoutes(Property):
    """Property that all routing tables contain shortest routes (RFC 1058, 3.3; [CDK] 3.3.5).

    If a table has a row for an unreachable device, the distance must represent infinity: it must be
    either at least 16 or at least the number of devices. The table of a crashed device is exempt.
    If a limit stops the run while new tables are still in transit, `--check` does not count
    incorrect tables as a violation.
    """

    # The argument `network` returns the neighbors of each device, by default the published ones.
    # Runs that were stopped early are exempt only if the property is `patient`.
    name = "shortest_routes"
    sentence = "Every routing table has a shortest route to every device."
    events_only = True

    def __init__(
        self, network: Callable[[RunView], Network] = network_of, patient: bool = False
    ) -> None:
        super().__init__()
        self._network, self._patient = network, patient
        self._told: dict[tuple[int, int], Envelope] = {}
        self._offers: dict[tuple[int, int], Any] = {}
        self._heard: dict[tuple[int, int], Any] = {}
        self._crashed: set[int] = set()
        self._routes, self._is_early = 0, False

    def hears(self, kind: str) -> bool:
        """Return whether events of a kind can matter to a search: only the tables do."""
        return False

    def on_send(self, event: Event) -> None:
        """Note which routing table a device has sent to a neighbor at last."""
        if event.envelope.is_a("RipMessage"):
            self._told[event.device, event.envelope.destination] = event.envelope

    def on_receive(self, event: Event) -> None:
        """Note what has come over a link at last."""
        self._heard[event.envelope.sender, event.device] = event.envelope.fields

    def on_crash(self, event: Event) -> None:
        """Leave the table of a crashed device out."""
        self._crashed.add(event.device)

    def on_restart(self, event: Event) -> None:
        """Judge the table of a restarted device again."""
        self._crashed.discard(event.device)

    def end(self, run: RunView) -> None:
        """Compare each routing table with the result of a breadth-first search."""
        tables = {index_of(device): table(device, "routing_table") for device in run.devices}
        network = self._network(run)
        read = table_reader(run.devices, network)
        tables = {index: read(rows) for index, rows in tables.items()}
        told = {link: envelope.field("table") for link, envelope in self._told.items()}
        self._offers = {link: read(rows) for link, rows in told.items() if isinstance(rows, dict)}
        for reason, hint, subjects in self._flaws(network, tables):
            self._is_early = self._patient and any(map(self._is_news, under_way(run)))
            if not self._is_early:
                self.violated(reason, hint=hint, about=subjects)
            return

    def not_judged(self) -> str:
        """Return why the tables were not judged, or an empty text."""
        if self._is_early:
            return "the run was stopped while new tables were in transit"
        return "" if self._routes else "no device can reach another one"

    def looked_at(self) -> str:
        """Return how many routes were compared."""
        return f"{self._routes:,} routes"

    def exempt(self) -> dict[int, str]:
        """Return the crashed devices."""
        return dict.fromkeys(self._crashed, "it has crashed")

    def _is_news(self, envelope: Envelope) -> bool:
        """Return whether a message differs from the last one that came over its link."""
        return frozen(envelope.fields) != frozen(
            self._heard.get((envelope.sender, envelope.destination))
        )

    def _flaws(
        self, network: Network, tables: dict[int, Any]
    ) -> Iterator[tuple[str, str, list[about.Subject]]]:
        """Return what is wrong with the tables, each with a hint and its subjects."""
        reach = cache(partial(distances, network))
        for start, rows in tables.items():
            if start in self._crashed:
                continue
            self._routes += len(reach(start)) - 1
            for to, far in reach(start).items():
                if far and (wrong := _flaw(reach, start, to, rows.get(to))):
                    yield wrong, *self._cause(network, tables, start, to)
            for to, row in rows.items():
                if to not in reach(start) and not self._is_infinite(row):
                    route = f"device {start} has a route to device {to}, {words.format_value(row)}"
                    yield f"{route}, but that device is unreachable", _LOST, [_row(start, to)]

    def _is_infinite(self, row: Any) -> bool:
        """Return whether a row of a routing table says that there is no route."""
        distance = _distance(row)
        longest = min(self.number_of_devices, _INFINITY)
        return distance is None or (isinstance(distance, (int, float)) and distance >= longest)

    def _cause(
        self, network: Network, tables: dict[int, Any], start: int, to: int
    ) -> tuple[str, list[about.Subject]]:
        """Return a hint and the subjects of a wrong row: who knows the way, and has it told?"""
        row, far = _row(start, to), distances(network, start)[to]
        found = _distance(tables[start].get(to))
        if isinstance(found, (int, float)) and found <= far:  # it has missed no offer
            return self._cause_at_next_hop(network[start], start, to, tables[start][to])
        for hop in network[start]:
            offers, told = self._offers.get((hop, start), {}), self._told.get((hop, start))
            if hop == to or _distance(offers.get(to)) == far - 1:
                return "", [row, *map(about.ignored, filter(None, [told]))]
            if _distance(tables.get(hop, {}).get(to)) == far - 1:
                changed = "its table has the route, but has changed since it was last sent"
                hint = f"look at device {hop}: {changed if told else 'does it send its table?'}"
                return hint, [about.missing(hop, "RipMessage"), _row(hop, to), row]
        for hop in network[start]:  # the row of a device on the way is wrong, too
            if hop in tables and distances(network, hop).get(to) == far - 1:
                return "", self._cause(network, tables, hop, to)[1]
        return "", [row]

    def _cause_at_next_hop(
        self, neighbors: Collection[int], start: int, to: int, row: Any
    ) -> tuple[str, list[about.Subject]]:
        """Return the same of a row that is not too long: does it rest on its next hop's offer?"""
        hop = row[0] if isinstance(row, (list, tuple)) else None
        if not isinstance(hop, int) or hop not in neighbors:
            return _NEXT_HOP, [_row(start, to)]
        if (hop, start) not in self._offers:
            return "", [_row(start, to)]
        if _distance(self._offers[hop, start].get(to)) == row[1] - 1:
            return "", [_row(hop, to), _row(start, to)]
        return _SHORT, [_row(start, to), about.ignored(self._told[hop, start])]


def _row(device: int, to: Hashable) -> about.Subject:
    return about.value(device, "routing_table", to)


_NEXT_HOP = "the next hop is the neighbor that made the offer"
_LOST = "a lost route must be removed or given a distance that means infinity"
_SHORT = "a route is one link longer than the route that its next hop offers"


def _distance(row: Any) -> Any:
    """Return the distance in a row of a routing table."""
    return row[1] if isinstance(row, (list, tuple)) and len(row) == 2 else row


def _flaw(reach: Callable[[int], dict[int, int]], start: int, to: int, row: Any) -> str:
    """Return in words what is wrong with a row of a routing table, or an empty text."""
    far = reach(start)[to]
    if row is None:
        away = "its neighbor" if far == 1 else f"{far} links away"
        return f"device {start} has no row for device {to}, which is {away}"
    try:
        hop, found = row
    except (TypeError, ValueError):
        return (
            f"the row of device {start} for device {to} is {words.format_value(row)}, "
            "not a next hop and a distance"
        )
    if found != far:
        return f"device {start} has device {to} at distance {found}, but the shortest is {far}"
    by = f"device {start} routes to device {to} via device {hop}, which is"
    if not isinstance(hop, int) or reach(start).get(hop) != 1:
        return f"{by} not its neighbor"
    return "" if reach(hop).get(to) == far - 1 else f"{by} not on a shortest path"


class AllRoutes(Property):
    """Property that a device does not stop before it has a row for every other device."""

    name = "all_routes"
    sentence = "A device keeps running until it has a route to every other device."
    vacuous = ("ended", "no device has stopped")
    clock_optional = True

    def __init__(self) -> None:
        super().__init__()
        self.ended: set[int] = set()
        self._events: dict[int, Event] = {}

    def on_end(self, event: Event) -> None:
        """Note that a device has stopped."""
        self.ended.add(event.device)
        self._events[event.device] = event

    def end(self, run: RunView) -> None:
        """Report the first device that has stopped with a row missing."""
        devices = {index_of(device): device for device in run.devices}
        for index, event in self._events.items():
            if unknown := set(run.ids) - {index, *table(devices[index], "routing_table")}:
                self.violated(
                    f"device {index} ended at {seconds(event.time):.3g} s, "
                    f"before it had a route to device {min(unknown)}",
                    event,
                    hint="`run` must continue while tables may still change",
                    about=[about.device(index), _row(index, min(unknown))],
                )


def routed(envelope: Envelope) -> Hashable:
    """Return an identifier for a message that is routed over several hops, or None."""
    if envelope.is_a("RoutableMessage"):
        names: tuple[str, ...] = ("first_node", "last_node", "content")
    elif envelope.is_a("DataMessage"):
        names = ("last", "data")
    else:
        return None
    return frozen(tuple(map(envelope.required, names)))


def last_of(envelope: Envelope) -> Any:
    """Return the final destination of a message that is routed over several hops."""
    return envelope.required("last_node" if envelope.is_a("RoutableMessage") else "last")


class Delivery(Property):
    """Property that every message which is routed over several hops reaches its destination.

    A message that is still in transit when the run ends is not counted as missing. If a device
    sends a message that it did not receive from another device, only one copy has to arrive, no
    matter how often the device resends it.
    """

    name = "delivery"
    sentence = "Every routed message arrives at its final destination."
    events_only = True

    def __init__(self, key: Key = routed, last: Callable[[Envelope], Any] = last_of) -> None:
        super().__init__()
        self._key = key
        self._last = last
        self.on_links: dict[Hashable, int] = {}
        self.missing: Counter[Hashable] = Counter()
        self.had: set[tuple[Hashable, int]] = set()
        self._stuck: dict[Hashable, list[Event]] = {}
        self._started = 0

    def on_send(self, event: Event) -> None:
        """Note that a message is sent over a link."""
        key = self._key(event.envelope)
        if key is None:
            return
        self._count(event, key, 1)
        is_new = (key, event.device) not in self.had
        self.missing[key] += is_new
        self._started += is_new
        self.had.add((key, event.device))
        stuck = self._stuck.setdefault(key, [event])
        for at, earlier in enumerate(stuck):
            if (earlier.kind, earlier.device) == ("receive", event.device):
                del stuck[at]
                break

    def on_duplicate(self, event: Event) -> None:
        """Note a duplicate on a link."""
        if (key := self._key(event.envelope)) is not None:
            self._count(event, key, 1)

    def on_receive(self, event: Event) -> None:
        """Note that a message has arrived at the end of a link."""
        key = self._key(event.envelope)
        if key is None:
            return
        self._count(event, key, -1)
        self.had.add((key, event.device))
        if event.device == self._last(event.envelope):
            self.missing[key] = max(0, self.missing[key] - 1)
        else:
            self._stuck.setdefault(key, []).append(event)

    def on_lose(self, event: Event) -> None:
        """Note that a message was lost on a link."""
        if (key := self._key(event.envelope)) is not None:
            self._count(event, key, -1)
            envelope = event.envelope
            sent = Event("send", envelope.sent, envelope.sender, envelope)
            self._stuck.setdefault(key, []).append(sent)

    def _count(self, event: Event, key: Hashable, change: int) -> None:
        """Change the number of copies of a message on the links."""
        self.on_links[key] = self.on_links.get(key, 0) + change

    def end(self, run: RunView) -> None:
        """Report messages that did not reach their destination."""
        for key, count in self.missing.items():
            if count > max(0, self.on_links[key]):
                self._report(self._stuck[key][-1])

    def _report(self, event: Event) -> None:
        """Report the last event of a message that has not arrived."""
        kind, device, envelope = event.kind, event.device, event.envelope
        self.violated(
            f"a message for device {self._last(envelope)} never arrives: "
            f"it came as far as device {device}",
            event,
            about=about.ignored(event) if kind == "receive" else about.message(event),
        )

    def not_judged(self) -> str:
        """Return why nothing could arrive, or an empty text."""
        if not self.on_links:
            return "no message was routed"
        return "all are still in transit" if self._started == self.missing.total() else ""

    def looked_at(self) -> str:
        """Return how many messages have arrived."""
        late = self.missing.total()
        return f"{self._started - late} of {self._started} arrived" + f", {late} in transit" * (
            late > 0
        )


def forward_path(device: Any) -> Mapping[int, Any]:
    """Return the next hops of a device of AODV."""
    return table(device, "forward_path")


def next_hops(device: Any) -> Mapping[int, Any]:
    """Return the next hops of a device of RIP, if its rows begin with them, as in the template."""
    rows = table(device, "routing_table")
    pairs = {to: row for to, row in rows.items() if isinstance(row, (list, tuple)) and row}
    near = required(device, "neighbors") or ()
    hops = {to: row[0] for to, row in pairs.items() if to != index_of(device)}
    return hops if all(hop in near for hop in hops.values()) else {}


class NoLoops(Property):
    """Property that no message is routed in a loop.

    Routes may change while a message is in transit, so a message can return to a device without
    being in a loop. It counts as looping only when it takes the same link a third time. At the end
    of the run, the next hops in the routing tables must not form a cycle either.
    """

    # Equal messages are counted together: if a device sends a message over a link more often than
    # it has received it, that is one more of them.
    # The argument `paths` returns a device's next hop for each destination, by default the
    # published ``forward_path``. An entry that is not a device is not followed.
    name = "no_loops"
    sentence = "No route contains a loop."
    safety = True
    events_only = True

    def __init__(
        self,
        key: Key = routed,
        paths: Callable[[Any], Mapping[int, Any]] = forward_path,
    ) -> None:
        super().__init__()
        self._key = key
        self._paths = paths
        self.passed: dict[tuple[Hashable, int, Any], int] = {}
        self.received: Counter[tuple[Hashable, int]] = Counter()
        self.started: Counter[tuple[Hashable, int, Any]] = Counter()
        self.equal: Counter[Hashable] = Counter()
        self._events: dict[tuple[Hashable, int, Any], Event] = {}
        self._routes = 0

    def on_receive(self, event: Event) -> None:
        """Count a message that a device may hand on."""
        key = self._key(event.envelope)
        if key is not None:
            self.received[key, event.device] += 1

    def on_duplicate(self, event: Event) -> None:
        """Count a duplicate as one more message."""
        key = self._key(event.envelope)
        if key is not None:
            self.equal[key] += 1

    def on_send(self, event: Event) -> None:
        """Report a message that is sent over the same link again."""
        key = self._key(event.envelope)
        if key is None:
            return
        passed = (key, event.device, event.envelope.destination)
        self.passed[passed] = self.passed.get(passed, 0) + 1
        if self.passed[passed] > self.received[key, event.device] + self.started[passed]:
            self.started[passed] += 1
            self.equal[key] += 1
        if self.passed[passed] > 2 * self.equal[key]:
            self.violated(
                f"device {event.device} sends the same message to device "
                f"{event.envelope.destination} a third time",
                self._events[passed],
                event,
                notes=["first time", "third time"],
                about=[*self._routes_of(event), about.message(event, "destination")],
            )
        self._events.setdefault(passed, event)

    def _routes_of(self, event: Event) -> list[about.Subject]:
        """Return the next hops for data of AODV at both ends of its link."""
        sent = event.envelope
        last = sent.field("last") if sent.is_a("DataMessage") else None
        ends = (sent.sender, sent.destination) if isinstance(last, int) else ()
        return [about.value(end, "forward_path", last) for end in ends if isinstance(end, int)]

    def end(self, run: RunView) -> None:
        """Follow the next hops in all routing tables, and report a loop."""
        paths = {
            index_of(device): {
                to: hop for to, hop in self._paths(device).items() if isinstance(hop, int)
            }
            for device in run.devices
        }
        self._routes = sum(map(len, paths.values()))
        for start, known in paths.items():
            for last in [*known]:
                if self.violation is None:
                    self._follow(paths, start, last)

    def not_judged(self) -> str:
        """Return that nothing could go around, or an empty text."""
        return (
            "" if self._routes or self.passed else "there are no routes, and no message was routed"
        )

    def looked_at(self) -> str:
        """Return how many routes and hops of messages were followed."""
        return f"{counted(self._routes, 'route')}, {counted(sum(self.passed.values()), 'hop')}"

    def _follow(self, paths: dict[int, dict[int, int]], start: int, last: int) -> None:
        """Report a circle on one route. The next hops of a route without one are removed."""
        way = [start]
        while way[-1] != last and last in paths.get(way[-1], {}):
            hop = paths[way[-1]][last]
            if hop in way:
                members = way[way.index(hop) :]
                circle = " - ".join(map(str, [*members, hop]))
                name = "routing_table" if self._paths is next_hops else "forward_path"
                self.violated(
                    f"the next hops of {words.devices(members)} toward device {last} "
                    f"lead in a circle: {circle}",
                    about=[about.value(device, name, last) for device in members],
                )
                return
            way.append(hop)
        for device in way[:-1]:
            del paths[device][last]


class NeighborsOnly(Property):
    """Property that devices send to their neighbors only."""

    # The argument `network` returns the neighbors of each device, by default the published ones.
    name = "neighbors_only"
    sentence = "Every device sends only to its neighbors."
    vacuous = ("used", "nothing was sent to another device")
    events_only = True

    def __init__(self, network: Callable[[RunView], Network] = network_of) -> None:
        super().__init__()
        self._network = network
        self.used: set[tuple[int, int]] = set()
        self._events: dict[tuple[int, int], Event] = {}

    def on_send(self, event: Event) -> None:
        """Note which link a message uses."""
        link = (event.device, event.envelope.destination)
        if link not in self.used and link[0] != link[1]:
            self.used.add(link)
            self._events[link] = event

    on_undeliverable = on_send

    def end(self, run: RunView) -> None:
        """Report messages between devices that are no neighbors."""
        network = self._network(run)
        for (sender, to), event in self._events.items():
            if to not in network.get(sender, ()) and sender not in network.get(to, ()):
                self.violated(
                    f"device {sender} sends to device {to}, which is not its neighbor",
                    event,
                    hint=f"the neighbors of device {sender} are {sorted(network.get(sender, ()))}",
                    about=about.message(event, "destination"),
                )
                return

    def looked_at(self) -> str:
        """Return how many links were used."""
        return f"{counted(len({frozenset(link) for link in self.used}), 'link')} used"
