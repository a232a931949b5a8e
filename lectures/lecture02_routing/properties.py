"""Properties of routing: shortest routes, delivery, no loops, and messages to neighbors only."""

from __future__ import annotations

import re
from collections import Counter, deque
from collections.abc import Callable, Collection, Hashable, Mapping, Sequence
from typing import TYPE_CHECKING, Any

from emulators.check.property import Property, attribute, field, frozen, is_a, table
from emulators.trace.events import RawEnvelope, RawEvent

if TYPE_CHECKING:
    from emulators.simulation.simulation import Simulation


Network = Mapping[int, Collection[int]]
Key = Callable[[RawEnvelope], Hashable]
"""What identifies a message on all its hops."""


def network_of(run: Simulation) -> dict[int, list[int]]:
    """Return the neighbors of each device, from its attribute `neighbors` or the network."""
    found = {device._id: attribute(device, "neighbors") for device in run.devices}
    return {
        index: list(run.neighbors(index) if known is None else known)
        for index, known in found.items()
    }


def ring_of(run: Simulation) -> dict[int, set[int]]:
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

    The two may have names, or the other order: the rows for the neighbors show that.
    """
    reverse = all(
        table(device, "routing_table").get(to) in ((1, to), [1, to])
        for device in devices
        for to in network[device._id]
    )
    return lambda rows: {to: _as_pair(row, reverse) for to, row in rows.items()}


def _as_pair(row: Any, reverse: bool) -> Any:
    """Return a row as (next hop, distance), or as it is where it has no such parts."""
    if isinstance(row, (list, tuple)):
        return row[::-1] if reverse else row
    named = row if isinstance(row, dict) else getattr(row, "__dict__", {})
    far = [name for name in named if re.search("(?i)dist|cost|metric|hops|count", str(name))]
    hop = [name for name in named if re.search("(?i)next|hop$|via|link", str(name))]
    return (named[hop[0]], named[far[0]]) if hop and far else row


_INFINITY = 16
"""The distance that means "not to be reached" (RFC 1058, section 3.2)."""


class ShortestRoutes(Property):
    """Property that all routing tables contain shortest routes (RFC 1058, 3.3; [CDK] 3.3.5).

    `network` returns the neighbors of each device, by default the published ones.
    """

    name = "shortest_routes"
    sentence = "Every routing table leads to every device the shortest way."

    def __init__(self, network: Callable[[Simulation], Network] = network_of) -> None:
        super().__init__()
        self._network = network
        self._told: dict[tuple[int, int], Any] = {}

    def hears(self, kind: str) -> bool:
        """Return whether events of a kind can matter: the messages are for the hint only."""
        return False

    def on_send(self, event: RawEvent) -> None:
        """Note which routing table a device has sent to a neighbor at last."""
        if is_a(event[3], "RipMessage"):
            self._told[event[2], event[3][3]] = field(event[3], "table")

    def end(self, run: Simulation) -> None:
        """Compare each routing table with the result of a breadth-first search."""
        network = self._network(run)
        read = table_reader(run.devices, network)
        tables = {one._id: read(table(one, "routing_table")) for one in run.devices}
        self._told = {
            link: read(rows) for link, rows in self._told.items() if isinstance(rows, dict)
        }
        for start, rows in tables.items():
            reached = distances(network, start)
            for to, far in reached.items():
                wrong = "" if to == start else _flaw(network, start, to, far, rows.get(to))
                if wrong:
                    self.violated(wrong, hint=self._hint(network[start], tables, start, to, far))
            for to, row in rows.items():
                if to not in reached and not self._is_infinite(row):
                    self.violated(
                        f"device {start} has a route to device {to}, {row!r}, "
                        f"and no way leads there",
                        hint="a route that is lost has to go, or to get a distance that means "
                        "infinity",
                    )

    def _is_infinite(self, row: Any) -> bool:
        """Return whether a row of a routing table says that there is no route."""
        distance = _distance(row)
        longest = min(self.number_of_devices, _INFINITY)
        return distance is None or (isinstance(distance, (int, float)) and distance >= longest)

    def _hint(
        self, hops: Collection[int], tables: dict[int, Any], start: int, to: int, far: int
    ) -> str:
        """Return which neighbor knows the way, and whether it has told; else an empty text."""
        for hop in hops:
            told = self._told.get((hop, start)) or {}
            if hop == to or _distance(told.get(to)) == far - 1:
                return _BETTER
            if _distance(tables.get(hop, {}).get(to)) == far - 1:
                changed = "the way is in its table, which has changed since it was sent"
                return f"look at device {hop}: {changed if self._told else 'does it tell the way?'}"
        return ""


_BETTER = "an offer is better when its distance and one link more are less than the row has"


def _distance(row: Any) -> Any:
    """Return the distance in a row of a routing table."""
    return row[1] if isinstance(row, (list, tuple)) and len(row) == 2 else row


def _flaw(network: Network, start: int, to: int, far: int, row: Any) -> str:
    """Return in words what is wrong with a row of a routing table, or an empty text."""
    if row is None:
        return f"device {start} has no row for device {to}, which is {far} links away"
    try:
        hop, found = row
    except (TypeError, ValueError):
        return (
            f"the row of device {start} for device {to} is {row!r}, not a next hop and a distance"
        )
    if found != far:
        return f"device {start} has device {to} at distance {found}; it is {far}"
    by = f"device {start} sends to device {to} by way of device {hop}, which is"
    if hop not in network[start]:
        return f"{by} no neighbor"
    return "" if distances(network, hop).get(to) == far - 1 else f"{by} on no shortest way"


def routed(envelope: RawEnvelope) -> Hashable:
    """Return an identifier for a message that is routed over several hops, or None."""
    if is_a(envelope, "RoutableMessage"):
        return tuple(
            frozen(field(envelope, name)) for name in ("first_node", "last_node", "content")
        )
    if is_a(envelope, "DataMessage"):
        return tuple(frozen(field(envelope, name)) for name in ("last", "data"))
    return None


def last_of(envelope: RawEnvelope) -> Any:
    """Return the final destination of a message that is routed over several hops."""
    return field(envelope, "last_node" if is_a(envelope, "RoutableMessage") else "last")


class Delivery(Property):
    """Property that every message which is routed over several hops reaches its destination.

    A message that is still on a link when the run is over may arrive yet. Each device that sends
    a message without having received an equal one is owed an arrival, however often it repeats it.
    """

    name = "delivery"
    sentence = "What is sent over many hops arrives at its last device."
    vacuous = ("on_links", "nothing was sent over many hops")

    def __init__(self, key: Key = routed, last: Callable[[RawEnvelope], Any] = last_of) -> None:
        super().__init__()
        self._key = key
        self._last = last
        self.on_links: dict[Hashable, int] = {}
        self.missing: Counter[Hashable] = Counter()
        self.had: set[tuple[Hashable, int]] = set()
        self._stuck: dict[Hashable, list[RawEvent]] = {}

    def on_send(self, event: RawEvent) -> None:
        """Note that a message is sent over a link."""
        key = self._count(event, 1)
        if key is None:
            return
        self.missing[key] += (key, event[2]) not in self.had
        self.had.add((key, event[2]))
        stuck = self._stuck.setdefault(key, [event])
        for at, one in enumerate(stuck):
            if (one[0], one[2]) == ("receive", event[2]):
                del stuck[at]
                break

    def on_duplicate(self, event: RawEvent) -> None:
        """Note a duplicate on a link."""
        self._count(event, 1)

    def on_receive(self, event: RawEvent) -> None:
        """Note that a message has arrived at the end of a link."""
        key = self._count(event, -1)
        if key is None:
            return
        self.had.add((key, event[2]))
        if event[2] == self._last(event[3]):
            self.missing[key] = max(0, self.missing[key] - 1)
        else:
            self._stuck.setdefault(key, []).append(event)

    def on_lose(self, event: RawEvent) -> None:
        """Note that a message was lost on a link."""
        key = self._count(event, -1)
        if key is not None:
            envelope = event[3]
            self._stuck.setdefault(key, []).append(("send", envelope[7], envelope[2], envelope))

    def _count(self, event: RawEvent, change: int) -> Hashable:
        """Change the number of copies of a message on the links; return its key, or None."""
        key = self._key(event[3])
        if key is not None:
            self.on_links[key] = self.on_links.get(key, 0) + change
        return key

    def end(self, run: Simulation) -> None:
        """Report messages that did not reach their destination."""
        for key, count in self.missing.items():
            if count > max(0, self.on_links[key]):
                last = self._stuck[key][-1]
                self.violated(
                    f"a message for device {self._last(last[3])} came as far as device {last[2]}",
                    last,
                    hint=f"what did device {last[2]} do with it?",
                )


class NoLoops(Property):
    """Property that no message is routed in a loop.

    Routes may change while a message is on its way: it can then come back to a device and is in no
    loop. So it goes around when it takes one link a third time. Equal messages count together:
    what a device sends over a link more often than it has received it, is one more of them.

    `paths` returns for a device its next hop for each end, by default the published
    ``forward_path``; where there is no such table, the messages alone are judged.
    """

    name = "no_loops"
    sentence = "No route leads in a circle."
    safety = True

    def __init__(
        self,
        key: Key = routed,
        paths: Callable[[Any], Mapping[int, int]] = lambda device: table(device, "forward_path"),
    ) -> None:
        super().__init__()
        self._key = key
        self._paths = paths
        self.passed: dict[tuple[Hashable, int, Any], int] = {}
        self.received: Counter[tuple[Hashable, int]] = Counter()
        self.started: Counter[tuple[Hashable, int, Any]] = Counter()
        self.equal: Counter[Hashable] = Counter()
        self._events: dict[tuple[Hashable, int, Any], RawEvent] = {}

    def on_receive(self, event: RawEvent) -> None:
        """Count a message that a device may hand on."""
        key = self._key(event[3])
        if key is not None:
            self.received[key, event[2]] += 1

    def on_duplicate(self, event: RawEvent) -> None:
        """Count a duplicate as one more message."""
        key = self._key(event[3])
        if key is not None:
            self.equal[key] += 1

    def on_send(self, event: RawEvent) -> None:
        """Report a message that is sent over the same link again."""
        key = self._key(event[3])
        if key is None:
            return
        passed = (key, event[2], event[3][3])
        self.passed[passed] = self.passed.get(passed, 0) + 1
        if self.passed[passed] > self.received[key, event[2]] + self.started[passed]:
            self.started[passed] += 1
            self.equal[key] += 1
        if self.passed[passed] > 2 * self.equal[key]:
            self.violated(
                f"device {event[2]} sends the same message to device {event[3][3]} a third time "
                f"{self.when(event)}",
                self._events[passed],
                event,
                hint="who is the next hop of whom? Replace a route only by a newer or shorter one",
            )
        self._events.setdefault(passed, event)

    def end(self, run: Simulation) -> None:
        """Follow the next hops in all routing tables, and report a loop."""
        paths = {device._id: self._paths(device) for device in run.devices}
        for start, known in paths.items():
            for last in known:
                self._follow(paths, start, last)

    def _follow(self, paths: Mapping[int, Mapping[int, int]], start: int, last: int) -> None:
        way = [start]
        while way[-1] != last and last in paths.get(way[-1], {}):
            hop = paths[way[-1]][last]
            if hop in way:
                circle = " - ".join(map(str, [*way[way.index(hop) :], hop]))
                self.violated(
                    f"the next hops towards device {last} lead in a circle: {circle}",
                    hint="replace a route only by a newer one, or a shorter one of the same age",
                )
                return
            way.append(hop)


class NeighborsOnly(Property):
    """Property that devices send to their neighbors only.

    `network` returns the neighbors of each device, by default the published ones. One that has none
    in the end was disconnected; nobody knows who they were. A QuitMessage may go to everybody: who
    ends a run stands outside the network.
    """

    name = "neighbors_only"
    sentence = "Every device sends to its neighbors only."
    vacuous = ("used", "nothing was sent")

    def __init__(self, network: Callable[[Simulation], Network] = network_of) -> None:
        super().__init__()
        self._network = network
        self.used: set[tuple[int, int]] = set()
        self._events: dict[tuple[int, int], RawEvent] = {}

    def on_send(self, event: RawEvent) -> None:
        """Note which link a message uses."""
        link = (event[2], event[3][3])
        if link not in self.used and not is_a(event[3], "QuitMessage"):
            self.used.add(link)
            self._events[link] = event

    on_undeliverable = on_send

    def end(self, run: Simulation) -> None:
        """Report messages between devices that are no neighbors."""
        network = self._network(run)
        alone = {device for device, neighbors in network.items() if not neighbors}
        for (sender, to), event in self._events.items():
            is_link = to in network.get(sender, ()) or sender in network.get(to, ())
            if to != sender and not is_link and not alone & {sender, to}:
                self.violated(
                    f"device {sender} sends to device {to}, which is not its neighbor",
                    event,
                    hint=f"the neighbors of device {sender} are {sorted(network.get(sender, ()))}",
                )
