"""Properties of lecture 11, Chord: keys at their owners, a correct ring, and few hops.

Stoica, Morris, Karger, Kaashoek and Balakrishnan, SIGCOMM 2001. Looked at are the published
attributes ``routing_data`` and ``saved_data``, and the messages for PUT and GET. The circle has
2**`bits` addresses.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from emulators.check.describe_violations import listed
from emulators.check.property import Property, attribute, field, is_a
from emulators.trace.events import RawEvent

if TYPE_CHECKING:
    from emulators.simulation.simulation import Simulation

Node = tuple[int, int]
"""A member of the ring: index of the device and chord id."""


def ring_of(run: Simulation) -> list[Node]:
    """Return the nodes of the ring in the order of their ids."""
    known = (attribute(device, "routing_data") for device in run.devices)
    nodes = [(data.index, data.chord_id) for data in known if data is not None]
    return sorted(nodes, key=lambda node: node[1])


def owner(ring: list[Node], address: int, bits: int) -> Node:
    """Return the node that owns an address: the first one at or after it on the ring."""
    return min(ring, key=lambda node: (node[1] - address) % 2**bits)


def saved(device: Any) -> list[tuple[Any, Any]]:
    """Return the data that a device stores, as pairs (guid, data).

    A node that leaves ``saved_data`` empty may have texts by their guids in a dictionary.
    """
    found = _pairs(attribute(device, "saved_data"))
    if found or attribute(device, "routing_data") is None:
        return found
    own = (_pairs(one) for one in vars(device).values() if isinstance(one, dict))
    return next((one for one in own if {(type(a), type(b)) for a, b in one} == {(int, str)}), [])


def _pairs(found: Any) -> list[tuple[Any, Any]]:
    if isinstance(found, dict):
        found = list(found.items())
    return [_pair(one) for one in found] if isinstance(found, (list, tuple, set)) else []


def _pair(one: Any) -> tuple[Any, Any]:
    if isinstance(one, (tuple, list)) and len(one) == 2:
        guid, data = one[::-1] if [*map(type, one)] == [str, int] else one
        return int(guid) if str(guid).isdecimal() else guid, data
    return attribute(one, "guid"), attribute(one, "data")


Ended = dict[int, list[Any]]
"""The guids of the PUTs that have ended at each device."""


def note_put(ended: Ended, device: int, guid: Any, *, sent: bool) -> None:
    """Note at which device a PUT request has arrived."""
    here = ended.setdefault(device, [])
    if not sent:
        here.append(guid)
    elif guid in here:
        here.remove(guid)


def saved_guids(device: Any, ended: Ended) -> list[Any]:
    """Return the guids of the data that a device stores.

    Where it stores data without them, another list or dictionary may have the same data with its
    guids; else it is that of the PUTs that have ended here.
    """
    guids = [guid for guid, _ in saved(device)]
    if any(guid is not None for guid in guids):
        return guids
    texts = sorted(map(repr, attribute(device, "saved_data") or ()))
    for pairs in map(_pairs, vars(device).values()):
        if pairs and sorted(repr(data) for _, data in pairs) == texts:
            return [guid for guid, _ in pairs]
    return ended.get(device._id, [])[: len(guids)]


class Chord(Property):
    """Base class for properties of Chord: notes the size of the ring, and all requests."""

    def __init__(self, bits: int = 6, client: int = 0) -> None:
        super().__init__()
        self._bits = bits
        self._client = client


class KeysAtOwners(Chord):
    """Property that every key is stored at its owner, and nowhere else.

    It may be there as often as the client has stored it.
    """

    name = "keys_at_owners"
    sentence = "All data is stored at the owner of its address."
    vacuous = ("put", "the client has stored nothing")

    def __init__(self, bits: int = 6, client: int = 0) -> None:
        super().__init__(bits, client)
        self.put: dict[int, int] = {}
        self.on_links: dict[int, int] = {}
        self.ended: Ended = {}
        self._events: dict[int, RawEvent] = {}
        self._late: list[int] = []
        self._ways: dict[int, tuple[int, ...]] = {}

    def not_judged(self) -> str:
        """Return which data has not arrived anywhere yet."""
        late = f"the data for {listed(self._late)} is still on its way" if self._late else ""
        return super().not_judged() or late

    def on_send(self, event: RawEvent) -> None:
        """Note a key that is stored."""
        if is_a(event[3], "PutMessage"):
            guid = field(event[3], "guid")
            self.put[guid] = self.put.get(guid, 0) + (event[2] == self._client)
            self.on_links[guid] = self.on_links.get(guid, 0) + 1
            note_put(self.ended, event[2], guid, sent=True)
            self._events[guid] = event

    def on_receive(self, event: RawEvent) -> None:
        """Note that a PUT request has arrived at the next node."""
        if is_a(event[3], "PutMessage"):
            guid = field(event[3], "guid")
            self.on_links[guid] = self.on_links.get(guid, 0) - 1
            note_put(self.ended, event[2], guid, sent=False)
            self._ways[guid] = (*self._ways.get(guid, ())[-50:], event[2])
            self._events[guid] = event

    def on_undeliverable(self, event: RawEvent) -> None:
        """Note that a PUT request has left for a node that does not exist."""
        if is_a(event[3], "PutMessage"):
            note_put(self.ended, event[2], field(event[3], "guid"), sent=True)

    def end(self, run: Simulation) -> None:
        """Report a key that is missing at its owner, or stored elsewhere."""
        ring = ring_of(run)
        if not ring:
            return
        found: dict[int, list[int]] = {}
        for device in run.devices:
            for guid in saved_guids(device, self.ended):
                found.setdefault(guid, []).append(device._id)
        for guid in sorted(self.put.keys() - {None}):
            right = owner(ring, guid, self._bits)
            places = found.get(guid, [])
            if places and {*places} == {right[0]} and len(places) <= max(1, self.put[guid]):
                continue
            if not places and self.on_links[guid] > 0:
                self._late.append(guid)
                continue
            self.violated(
                f"the data for {guid} {self._where(guid, places)}; "
                f"its owner is device {right[0]} with id {right[1]}",
                self._events[guid],
                hint="a node owns what follows the id of its prev, up to and including its own id"
                if places or (self._circles(guid) and right[0] in self._ways[guid])
                else f"what did device {self._events[guid][2]} do with it?",
            )
        self._count_copies(run)

    def _count_copies(self, run: Simulation) -> None:
        """Report a node that keeps data without its keys, and also what it has passed on."""
        if sum(len(saved(device)) for device in run.devices) <= sum(self.put.values()):
            return
        for device in run.devices:
            ended = len(self.ended.get(device._id, ()))
            if len(saved(device)) > ended:
                self.violated(
                    f"device {device._id} has saved {len(saved(device))} pieces of data, "
                    f"and {ended} PUTs have ended there",
                    hint="who passes a PUT on does not keep its data",
                )

    def _circles(self, guid: int) -> bool:
        """Return whether a PUT has come back to a node again and again."""
        way = self._ways.get(guid, ())
        return bool(way) and way.count(way[-1]) > 2 * max(1, self.put[guid])

    def _where(self, guid: int, places: list[int]) -> str:
        if not places and self._circles(guid):
            return "is not saved by any node and goes in a circle"
        if not places:
            return f"is not saved by any node and ends at device {self._events[guid][2]}"
        if len(set(places)) > 1:
            return f"is at devices {sorted(set(places))}"
        return f"is at device {places[0]}" + (f", {len(places)} times" if len(places) > 1 else "")


class RightRing(Chord):
    """Property that each node knows its predecessor, and the right node for each finger."""

    name = "right_ring"
    sentence = "In the end every prev and every finger is right."

    def end(self, run: Simulation) -> None:
        """Compare the routing data of each node with the ring."""
        ring = ring_of(run)
        for device in run.devices:
            data = attribute(device, "routing_data")
            if data is not None:
                self._judge(ring, data)

    def _judge(self, ring: list[Node], data: Any) -> None:
        here = ring.index((data.index, data.chord_id))
        if data.prev[1] != ring[here - 1][1]:  # its index begins at 0 in the first original files
            self.violated(
                f"device {data.index} with id {data.chord_id} has id {data.prev[1]} as its prev; "
                f"right is {ring[here - 1][1]}",
                hint="who tells a node that another one has come before it?",
            )
        for number, finger in enumerate(data.finger_table):
            start = (data.chord_id + 2**number) % 2**self._bits
            right = owner(ring, start, self._bits)
            if tuple(finger) != right:
                self.violated(
                    f"finger {number} of device {data.index} with id {data.chord_id} points to "
                    f"id {finger[1]}; the owner of {start} is id {right[1]}",
                    hint="which nodes need a better finger when a node joins?",
                )


class FewHops(Chord):
    """Property that a request takes at most as many hops as there are fingers (Chord, section 4.3).

    Counted are the hops between nodes, along the way of each request from the client on.
    """

    name = "few_hops"
    sentence = "A request takes at most logarithmically many hops."
    vacuous = ("hops", "no request was received")

    def __init__(self, bits: int = 6, client: int = 0) -> None:
        super().__init__(bits, client)
        self.hops: dict[tuple[int, Request], int] = {}
        self._ways: dict[tuple[int, Request], tuple[RawEvent, ...]] = {}
        self._flying: dict[int, tuple[RawEvent, ...]] = {}
        self._originals: dict[int, int] = {}

    def on_send(self, event: RawEvent) -> None:
        """Add a hop to the path of a request; report a path that is too long."""
        request = _request(event)
        here = (event[2], request)
        if request is None or event[3][3] == self._client:
            return
        if event[2] != self._client and here not in self._ways:
            return
        way = (event,) if event[2] == self._client else (*self._ways[event[2], request], event)
        self._flying[event[3][1]] = way
        if len(way) - 1 > self._bits:
            self._report(request, event[3][3], way)

    def _report(self, request: Request, after: int, way: tuple[RawEvent, ...]) -> None:
        """Report a way that is too long, or a circle; `after` is the next node on it."""
        circle = [after]
        for event in reversed(way):
            circle.insert(0, event[2])
            if event[2] == after:
                shown = " - ".join(map(str, circle))
                self.violated(
                    f"the request for {request[1]} goes in a circle: {shown}",
                    *way[1 - len(circle) :],
                    hint="which of them goes past the guid? After the largest address comes 0",
                )
                return
        self.violated(
            f"the request for {request[1]} takes hop number {len(way) - 1}; "
            f"{self._bits} are enough for 2**{self._bits} addresses",
            *way,
            hint="take the farthest finger that is not past the guid, not always the successor",
        )

    def on_duplicate(self, event: RawEvent) -> None:
        """Note a duplicate: it has come by the path of its message."""
        copy = event[3]
        self._originals[copy[1]] = getattr(copy, "original", copy[1])

    def on_receive(self, event: RawEvent) -> None:
        """Store the path by which a request has arrived."""
        request = _request(event)
        number = event[3][1]
        way = self._flying.get(self._originals.get(number, number))
        if request is not None and way is not None:
            self._ways[event[2], request] = way
            self.hops[event[2], request] = len(way)


Request = tuple[str, Any]
"""What a request is for: the class of its messages and the guid."""


def _request(event: RawEvent) -> Request | None:
    """Return an identifier of the request that a message belongs to, or None."""
    kind = next((one for one in ("PutMessage", "GetReqMessage") if is_a(event[3], one)), "")
    guid = field(event[3], "guid") if kind else None
    return None if guid is None else (kind, guid)


class DataFound(Chord):
    """Property that a client gets the data that it has stored."""

    name = "data_found"
    sentence = "What the client asks for, it gets in the end."
    vacuous = ("_events", "the client has asked for nothing")

    def __init__(self, bits: int = 6, client: int = 0) -> None:
        super().__init__(bits, client)
        self.stored: dict[int, Any] = {}
        self.waiting: set[int] = set()
        self._events: dict[int, RawEvent] = {}

    def on_send(self, event: RawEvent) -> None:
        """Note what a client stores and requests."""
        if event[2] != self._client:
            return
        if is_a(event[3], "PutMessage"):
            self.stored[field(event[3], "guid")] = field(event[3], "data")
        elif is_a(event[3], "GetReqMessage"):
            self.waiting.add(field(event[3], "guid"))
            self._events[field(event[3], "guid")] = event

    def on_receive(self, event: RawEvent) -> None:
        """Note a correct response."""
        if event[2] == self._client and is_a(event[3], "GetRspMessage"):
            guid = field(event[3], "guid")
            if field(event[3], "data") == self.stored.get(guid):
                self.waiting.discard(guid)

    def end(self, run: Simulation) -> None:
        """Report requests without a correct response."""
        for guid in sorted((self.waiting & self.stored.keys()) - {None}):
            self.violated(
                f"the client asked for {guid} and did not get {self.stored[guid]!r}",
                self._events[guid],
                hint=f"follow the request for {guid}: where does it end?",
            )
