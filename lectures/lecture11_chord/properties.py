"""Properties of lecture 11, Chord: keys at their owners, a correct ring, and few hops.

Stoica, Morris, Karger, Kaashoek and Balakrishnan, SIGCOMM 2001. The circle has 2**`bits`
addresses.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import suppress
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import (
    ROUND,
    Event,
    Missing,
    Property,
    PropertyFactory,
    about,
    attribute,
    index_of,
    required,
    words,
)

if TYPE_CHECKING:
    from emulators.api.lectures import RunView
    from emulators.api.suites import GradedRun

Node = tuple[int, int]
"""A member of the ring: index of the device and chord id."""
OWNERSHIP_RULE = (
    "rule 1: a node owns every guid after the id of its prev, up to and including its own id"
)
_NEWCOMER = 1
_NOTIFY, _STABILIZE = "NotifyMessage", "StabilizeMessage"
_PATIENCE = 10 * ROUND
"""So long the client waits for an answer, for each device of the network."""


def members(run: RunView | GradedRun) -> list[Any]:
    """Return the devices that have a place in the ring. Raises `Missing` if there is none."""
    found = [device for device in run.devices if attribute(device, "routing_data") is not None]
    if not found:
        raise Missing(type(run.devices[-1]).__name__ if run.devices else "a node", "routing_data")
    return found


def _known(device: Any, name: str) -> Any:
    return required(attribute(device, "routing_data"), name)


def ring_of(run: RunView | GradedRun) -> list[Node]:
    """Return the nodes of the ring in the order of their ids."""
    nodes = [(index_of(device), _known(device, "chord_id")) for device in members(run)]
    return sorted((node for node in nodes if isinstance(node[1], int)), key=lambda node: node[1])


def owner(ring: list[Node], address: int, bits: int) -> Node:
    """Return the node that owns an address: the first one at or after it on the ring."""
    size = 2**bits
    return min(ring, key=lambda node: (node[1] - address) % size)


def saved(device: Any) -> list[tuple[Any, Any]]:
    """Return the data that a device stores, as pairs (guid, data); None for a missing guid."""
    if attribute(device, "routing_data") is None:
        return pairs_in(attribute(device, "saved_data"))
    return pairs_in(required(device, "saved_data"))


def pairs_in(stored: Any) -> list[tuple[Any, Any]]:
    """Return what a list or a dictionary holds, as pairs (guid, data)."""
    if isinstance(stored, dict):
        stored = list(stored.items())
    return [_pair(item) for item in stored] if isinstance(stored, (list, tuple, set)) else []


def _pair(item: Any) -> tuple[Any, Any]:
    if isinstance(item, (tuple, list)) and len(item) == 2:
        guid, data = item[::-1] if [*map(type, item)] == [str, int] else item
        return int(guid) if str(guid).isdecimal() else guid, data
    return attribute(item, "guid"), attribute(item, "data")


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
    """Return the guids of the data that a device stores. Raises `Missing` if it keeps none.

    `ended` serves the original course, whose nodes store data without them.
    """
    guids = [guid for guid, _ in saved(device)]
    if None in guids:
        raise Missing(type(device).__name__, "saved_data", "pairs (guid, data) in saved_data")
    return guids


def about_way(ring: list[Node], right: Node, hops: Sequence[Event]) -> list[about.Subject]:
    """Return the first hop of a request that brings it no nearer to its owner, or else its end."""
    end = ring.index(right)
    steps_left = {node[0]: (end - place) % len(ring) for place, node in enumerate(ring)}
    for hop in hops:
        sender, guid = hop.envelope.sender, hop.envelope.field("guid")
        left = steps_left.get(hop.device, len(ring)) if hop.kind == "receive" else len(ring)
        if sender == right[0]:
            return [about.call(sender, "is_request_for_me", guid), about.message(hop)]
        if left >= steps_left.get(sender, len(ring) + 1):
            return [about.message(hop, "destination")]
    if not hops:
        return []
    last, guid = hops[-1], hops[-1].envelope.field("guid")
    if last.device == right[0]:
        return [about.ignored(last), about.value(right[0], "saved_data")]
    return [about.ignored(last), about.call(last.device, "is_request_for_me", guid)]


def about_neighbors(run: RunView | GradedRun) -> list[about.Subject]:
    """Return the first id, prev or successor that is wrong; that of the new node comes first."""
    ring, devices = ring_of(run), {index_of(device): device for device in members(run)}
    for place, (index, chord_id) in sorted(enumerate(ring), key=lambda pair: pair[1]):
        before, after = ring[place - 1], ring[(place + 1) % len(ring)]
        fingers = _known(devices[index], "finger_table") or [None]
        if chord_id in (before[1], after[1]):
            return [about.value(index, "routing_data", "chord_id")]
        if _as_node(_known(devices[index], "prev"))[1:] != before[1:]:
            return [about.value(index, "routing_data", "prev")]
        if _as_node(next(iter(fingers))) != after:
            finger = about.value(index, "routing_data", "finger_table", 0)
            return [finger, about.missing(None, _STABILIZE)]
    return []


def about_join(run: GradedRun) -> list[about.Subject]:
    """Return the last message of a JOIN that does not go on, and what is wrong in the ring."""
    others = "PutMessage", "GetReqMessage", "GetRspMessage", "QuitMessage"
    events = run.trace.of("receive", "undeliverable")
    of_join = [event for event in events if not event.envelope.is_a(*others)]
    subjects = [
        about.ignored(event) if event.kind == "receive" else about.message(event, "destination")
        for event in of_join[-1:]
    ]
    with suppress(Missing, TypeError):  # the verdict does not rest on the state of the nodes
        for wrong in about_neighbors(run)[:1]:
            news = (event for event in of_join if event.envelope.is_a(_NOTIFY))
            subjects += [*(about.ignored(one) for one in news if one.device == wrong.device), wrong]
    return subjects


class Chord(Property):
    """Base class for properties of Chord: knows the size of the circle, and whether a node joins.

    In a run that a limit has stopped, what the client still waits for may yet come.
    """

    events_only = True
    clock_optional = True

    def __init__(self, bits: int = 6, client: int = 0) -> None:
        super().__init__()
        self._bits = bits
        self._is_sized = True
        self._client = client
        self._join_began: int | None = None
        self._of_join: dict[tuple[int | None, str], Event] = {}
        self._looked_at = ""
        self._idle = ""

    @classmethod
    def sized(cls) -> PropertyFactory:
        """Return what makes the property for the `address_size` of a program."""

        def make(constants: Mapping[str, Any]) -> Chord:
            made = cls(int(constants.get("address_size", 6)))
            made._is_sized = "address_size" in constants
            return made

        return PropertyFactory(cls, make)

    def on_receive(self, event: Event) -> None:
        """Note when a JOIN begins, who hears of it, and that it is over."""
        if event.envelope.is_a("StartJoinMessage") and event.device != self._client:
            self._join_began = event.time
        elif event.envelope.is_a("JoinDoneMessage"):
            self._join_began = None
        elif (name := event.envelope.cls.__name__) in (_NOTIFY, _STABILIZE):
            self._of_join[event.device, name] = self._of_join[None, name] = event

    def news(self, device: int, name: str) -> list[about.Subject]:
        """Return the last such message of a JOIN that a device has got, or else any device."""
        event = self._of_join.get((device, name)) or self._of_join.get((None, name))
        return [about.ignored(event)] if event else []

    def may_come(self, run: RunView, since: int | None) -> bool:
        """Return whether the run was stopped while the client could still hope for an answer."""
        if since is None or self._client not in run.standing or run.deadlocked:
            return False
        return bool(run.time - since <= _PATIENCE * self.number_of_devices)

    def ring(self, run: RunView) -> list[Node]:
        """Return the ring. Raises `Missing` if the size of its circle is not known."""
        ring = ring_of(run)
        if not self._is_sized and len(_known(members(run)[-1], "finger_table")) != self._bits:
            raise Missing("the program", "address_size")
        return ring

    def looked_at(self) -> str:
        """Return how much was judged."""
        return self._looked_at

    def not_judged(self) -> str:
        """Return why there was nothing to judge."""
        return super().not_judged() or self._idle


_JOINING = "the run was stopped in the middle of the JOIN"


class KeysAtOwners(Chord):
    """Property that every key is stored at its owner, and nowhere else.

    Other nodes must not keep a copy. The owner may hold an item as many times as the client stored
    it.
    """

    name = "keys_at_owners"
    sentence = "All data is stored at the owner of its address."
    vacuous = ("put", "the client has stored nothing")

    def __init__(self, bits: int = 6, client: int = 0) -> None:
        super().__init__(bits, client)
        self.put: dict[Any, int] = {}
        self.on_links: dict[int, int] = {}
        self.ended: Ended = {}
        self._events: dict[int, Event] = {}
        self._ways: dict[int, tuple[Event, ...]] = {}

    def guids_at(self, device: Any) -> list[Any]:
        """Return the guids of the data that a device stores."""
        return saved_guids(device, self.ended)

    def on_send(self, event: Event) -> None:
        """Note a key that is stored."""
        if event.envelope.is_a("PutMessage"):
            guid = event.envelope.required("guid")
            self.put[guid] = self.put.get(guid, 0) + (event.device == self._client)
            self.on_links[guid] = self.on_links.get(guid, 0) + 1
            note_put(self.ended, event.device, guid, sent=True)
            self._events[guid] = event

    def on_receive(self, event: Event) -> None:
        """Note that a PUT request has arrived at the next node."""
        super().on_receive(event)
        if event.envelope.is_a("PutMessage"):
            guid = event.envelope.required("guid")
            self.on_links[guid] = self.on_links.get(guid, 0) - 1
            note_put(self.ended, event.device, guid, sent=False)
            self._ways[guid] = (*self._ways.get(guid, ())[-50:], event)
            self._events[guid] = event

    def on_undeliverable(self, event: Event) -> None:
        """Note that a PUT request has left for a node that does not exist."""
        if event.envelope.is_a("PutMessage"):
            note_put(self.ended, event.device, event.envelope.required("guid"), sent=True)

    def end(self, run: RunView) -> None:
        """Report a key that is missing at its owner, or stored elsewhere."""
        ring, late = self.ring(run), []
        if self.may_come(run, self._join_began):
            self._idle = _JOINING
            return
        found: dict[int, list[int]] = {}
        for device in run.devices:
            for guid in self.guids_at(device):
                found.setdefault(guid, []).append(index_of(device))
        guids = sorted(guid for guid in self.put if isinstance(guid, int))
        for guid in guids:
            right, last = owner(ring, guid, self._bits), self._events[guid]
            places = found.get(guid, [])
            if places and {*places} == {right[0]} and len(places) <= max(1, self.put[guid]):
                continue
            is_unheeded = last.device in run.standing and last.time == run.time
            if not places and (self.on_links[guid] > 0 or is_unheeded):
                late.append(guid)
                continue
            self.violated(
                f"the data for {guid} {self._where(guid, places)}; "
                f"its owner is device {right[0]} with id {right[1]}",
                last,
                hint=self._hint(guid, places, right[0]),
                about=self._subjects(guid, places, ring),
            )
        self._idle = f"the data for {words.listed(late)} is still in transit" if late else ""
        self._looked_at = f"{len(guids)} of {len(guids)} at their owners"

    def _hint(self, guid: int, places: list[int], right: int) -> str:
        """Return the rule that is broken, if data is not at its owner alone."""
        if right in places:
            has_copy = len(set(places)) > 1
            return "a node that forwards data or hands it over must not keep it" if has_copy else ""
        if places and right == _NEWCOMER:
            return f"rule 6: device {right} has owned this item since it joined; who hands it over?"
        if places or (self._circles(guid) and right in self._visited(guid)):
            return OWNERSHIP_RULE
        return ""

    def _subjects(self, guid: int, places: list[int], ring: list[Node]) -> list[about.Subject]:
        """Return where a PUT has left its way, or who should have handed its data over."""
        right, last = owner(ring, guid, self._bits), self._events[guid]
        strangers = [place for place in places if place != right[0]][:1]
        kept = [about.value(place, "saved_data") for place in strangers or [right[0]]]
        if strangers and right[0] == _NEWCOMER:
            return [*self.news(strangers[0], _NOTIFY), *kept]
        if right[0] in places:
            return kept
        hops = [*self._ways.get(guid, ()), *[last] * (last.kind == "send")]
        return about_way(ring, right, hops) or kept

    def _visited(self, guid: int) -> list[int]:
        return [event.device for event in self._ways.get(guid, ())]

    def _circles(self, guid: int) -> bool:
        """Return whether a PUT has come back to a node again and again."""
        way = self._visited(guid)
        return bool(way) and way.count(way[-1]) > 2 * max(1, self.put[guid])

    def _where(self, guid: int, places: list[int]) -> str:
        if not places and self._circles(guid):
            return "is not saved by any node and goes in a circle"
        if not places:
            return f"is not saved by any node and ends at device {self._events[guid].device}"
        if len(set(places)) > 1:
            return f"is at devices {words.listed(sorted(set(places)))}"
        return f"is at device {places[0]}" + (f", {len(places)} times" if len(places) > 1 else "")


class RightRing(Chord):
    """Property that each node knows its predecessor, and the right node for each finger."""

    name = "right_ring"
    sentence = "At the end, every prev and every finger is correct."

    def end(self, run: RunView) -> None:
        """Compare the routing data of each node with the ring."""
        ring = self.ring(run)
        if self.may_come(run, self._join_began):
            self._idle = _JOINING
            return
        devices = {index_of(device): device for device in members(run)}
        for place, node in enumerate(ring):
            self._judge(ring, node, ring[place - 1], devices[node[0]])
        self._looked_at = f"{len(ring)} nodes with {self._bits} fingers each"

    def is_prev(self, prev: Any, right: Node) -> bool:
        """Return whether a node has the right predecessor."""
        return _as_node(prev) == right

    def _judge(self, ring: list[Node], node: Node, before: Node, device: Any) -> None:
        who = f"device {node[0]} with id {node[1]}"
        prev, fingers = _known(device, "prev"), _known(device, "finger_table") or ()
        if not self.is_prev(prev, before):
            self.violated(
                f"{who} has {_in_words(prev, before)} as its prev; it should be "
                f"{_in_words(before, prev)}",
                about=[
                    about.value(node[0], "routing_data", "prev"),
                    *(self.news(node[0], _NOTIFY) if before[0] == _NEWCOMER else ()),
                ],
            )
        for number, finger in enumerate(fingers):
            start = (node[1] + 2**number) % 2**self._bits
            right = owner(ring, start, self._bits)
            if _as_node(finger) != right:
                self.violated(
                    f"finger {number} of {who} points to {_in_words(finger, right)}; "
                    f"the owner of {start} is {_in_words(right, finger)}",
                    about=[
                        about.value(node[0], "routing_data", "finger_table", number),
                        *(self.news(node[0], _STABILIZE) if right[0] == _NEWCOMER else ()),
                    ],
                )
        if len(fingers) < self._bits:
            self.violated(
                f"{who} has {len(fingers)} of its {self._bits} fingers",
                about=about.value(node[0], "routing_data", "finger_table"),
            )


def _as_node(entry: Any) -> tuple[Any, ...]:
    return tuple(entry) if isinstance(entry, (list, tuple)) else ()


def _in_words(entry: Any, other: Any) -> str:
    """Return an entry of the routing data in words that tell it from another one."""
    node = _as_node(entry)
    if len(node) != 2:
        return words.format_value(entry)
    return f"device {node[0]}" if node[1:] == _as_node(other)[1:] else f"id {node[1]}"


class FewHops(Chord):
    """Property that a request takes at most as many hops as there are fingers.

    Only hops between nodes count. This is the worst-case bound, which holds for any choice of ids.
    The O(log n) bound of the Chord paper holds only with high probability, and is not checked.
    """

    name = "few_hops"
    sentence = "A request takes at most one hop for each bit of an address."

    def __init__(self, bits: int = 6, client: int = 0) -> None:
        super().__init__(bits, client)
        self.hops: dict[tuple[int, Request], int] = {}
        self._ways: dict[tuple[int, Request], tuple[Event, ...]] = {}
        self._flying: dict[int, tuple[Event, ...]] = {}
        self._originals: dict[int, int] = {}
        self._requests = 0
        self._most = 0
        self._hops_of_gets: dict[int, int] = {}  # by the number of the client's message

    def hops_of_a_get(self) -> float | None:
        """Return the mean hops of the GETs. A PUT may go on later, when a node hands data over."""
        hops = self._hops_of_gets.values()
        return sum(hops) / len(hops) if hops else None

    def looked_at(self) -> str:
        """Return how many requests there were, and how long the longest way was."""
        return f"{self._requests} requests, at most {self._most} of {self._bits} hops"

    def not_judged(self) -> str:
        """Return a reason if no request has made a hop."""
        return "" if self._most else "no request was passed on"

    def on_send(self, event: Event) -> None:
        """Add a hop to the path of a request; report a path that is too long."""
        request = _request(event)
        here = (event.device, request)
        if request is None or event.envelope.destination == self._client:
            return
        if event.device != self._client and here not in self._ways:
            return
        way = (
            (event,)
            if event.device == self._client
            else (*self._ways[event.device, request], event)
        )
        self._flying[event.envelope.serial] = way
        self._requests += len(way) == 1
        self._most = max(self._most, len(way) - 1)
        if request[0] == "GetReqMessage":
            self._hops_of_gets[way[0].envelope.serial] = len(way) - 1
        if len(way) - 1 > self._bits:
            self._report(request, event.envelope.destination, way)

    def _report(self, request: Request, after: int, way: tuple[Event, ...]) -> None:
        """Report a way that is too long, or a circle; `after` is the next node on it."""
        circle = [after]
        for event in reversed(way):
            circle.insert(0, event.device)
            if event.device == after:
                shown = " - ".join(map(str, circle))
                self.violated(
                    f"the request for {request[1]} goes in a circle: devices {shown}",
                    *way[1 - len(circle) :],
                    about=[about.message(hop, "destination") for hop in way[1 - len(circle) :]],
                )
                return
        self.violated(
            f"the request for {request[1]} takes hop number {len(way) - 1}; "
            f"{self._bits} are enough for 2**{self._bits} addresses",
            *way,
            hint="rule 3: a request goes to the farthest finger that is not past the guid",
            about=about.message(way[1], "destination"),
        )

    def on_duplicate(self, event: Event) -> None:
        """Note a duplicate: it has come by the path of its message."""
        copy = event.envelope
        self._originals[copy.serial] = copy.original

    def on_receive(self, event: Event) -> None:
        """Store the path by which a request has arrived."""
        request = _request(event)
        number = event.envelope.serial
        way = self._flying.get(self._originals.get(number, number))
        if request is not None and way is not None:
            self._ways[event.device, request] = way
            self.hops[event.device, request] = len(way)


Request = tuple[str, Any]
"""What a request is for: the class of its messages and the guid."""


def _request(event: Event) -> Request | None:
    """Return an identifier of the request that a message belongs to, or None."""
    kind = next((one for one in ("PutMessage", "GetReqMessage") if event.envelope.is_a(one)), "")
    guid = event.envelope.required("guid") if kind else None
    return None if guid is None else (kind, guid)


class DataFound(Chord):
    """Property that a client gets the data that it has stored."""

    name = "data_found"
    sentence = "The client eventually receives the data that it asks for."

    def __init__(self, bits: int = 6, client: int = 0) -> None:
        super().__init__(bits, client)
        self.stored: dict[int, Any] = {}
        self.waiting: set[Any] = set()
        self._events: dict[int, Event] = {}
        self._answers: dict[int, Event] = {}
        self._ways: dict[int, tuple[Event, ...]] = {}
        self._is_live = False

    def on_live(self, event: Event) -> None:
        """Note that a person may look a key up before it has data."""
        self._is_live = True

    def on_send(self, event: Event) -> None:
        """Note what a client stores and requests, and what the nodes answer."""
        if event.device != self._client:
            if (guid := _guid_in(event, "GetRspMessage")) is not None:
                self._answers[guid] = event
        elif event.envelope.is_a("PutMessage"):
            guid = event.envelope.required("guid")
            self.stored[guid] = event.envelope.required("data")
            if self._is_live:
                self.waiting.discard(guid)
                self._events.pop(guid, None)
        elif event.envelope.is_a("GetReqMessage"):
            self.waiting.add(event.envelope.required("guid"))
            self._events[event.envelope.required("guid")] = event

    def on_receive(self, event: Event) -> None:
        """Note a correct response, and the first hops of the latest request."""
        if (asked := _guid_in(event, "GetReqMessage")) is not None:
            way = () if event.envelope.sender == self._client else self._ways.get(asked, ())
            self._ways[asked] = (*way, event)[:50]
        elif event.device == self._client and event.envelope.is_a("GetRspMessage"):
            guid = event.envelope.required("guid")
            if event.envelope.required("data") == self.stored.get(guid):
                self.waiting.discard(guid)

    def end(self, run: RunView) -> None:
        """Report requests without a correct response."""
        asked = self._events.keys() & self.stored.keys()
        missing = sorted(guid for guid in self.waiting & asked if isinstance(guid, int))
        for guid in missing:
            if not self.may_come(run, self._events[guid].time):
                self.violated(
                    f"the client asked for {guid} "
                    f"and did not get {words.format_value(self.stored[guid])}",
                    self._events[guid],
                    about=self._subjects(run, guid),
                )
        self._looked_at = f"{len(asked)} of {len(self.stored)} asked for and found"
        if missing:
            self._idle = f"the client is still waiting for {words.listed(missing)}"
        elif not asked:
            self._idle = "the client has not asked for anything that it stored"

    def _subjects(self, run: RunView, guid: int) -> list[about.Subject]:
        answer = self._answers.get(guid)
        return about_get(run, guid, self._ways.get(guid, ()), answer, self._bits, self._client)


def _guid_in(event: Event, kind: str) -> int | None:
    guid = event.envelope.field("guid") if event.envelope.is_a(kind) else None
    return guid if isinstance(guid, int) else None


def about_get(
    run: RunView | GradedRun,
    guid: int,
    hops: Sequence[Event],
    answer: Event | None,
    bits: int,
    client: int = 0,
) -> list[about.Subject]:
    """Return why a GET has not brought its data: its way, its answer, or where the data is."""
    try:
        ring = ring_of(run)
        holders = [index_of(node) for node in run.devices if guid in [g for g, _ in saved(node)]]
        right, faults = owner(ring, guid, bits), about_neighbors(run)
    except (Missing, TypeError, ValueError):  # the verdict does not rest on the state of the nodes
        return [about.ignored(hop) for hop in hops[-1:]]
    if faults:
        return [*faults, *about_way(ring, right, hops)[:1]]
    if answer is None:
        return about_way(ring, right, hops)
    if answer.envelope.destination != client:
        return [about.message(answer, "destination")]
    if answer.device != right[0]:
        return [about.message(answer), *about_way(ring, right, hops)]
    if right[0] in holders:
        return [about.message(answer, "data")]
    successor = ring[(ring.index(right) + 1) % len(ring)][0]
    stores = holders[:1] or [successor if right[0] == _NEWCOMER else right[0]]
    return [about.value(stores[0], "saved_data"), about.message(answer, "data")]
