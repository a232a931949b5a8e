"""Checks that the nodes of Chord act only on what they can know.

The template keeps all nodes in two global lists, and its client's data is easy to guess. A node
knows its neighbors and fingers at the start, and a message can tell its receiver all that its
sender knows. Whatever a node knows beyond that has not come from messages.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Event, Liar, Property, about, attribute, parts, words
from lectures.lecture11_chord.properties import Node, owner, ring_of, saved

if TYPE_CHECKING:
    from emulators.api.suites import Answer, GradedRun

_CLIENT, _NEWCOMER = 0, 1
_SALT = " no. "
_NOBODY: frozenset[int] = frozenset()


def _sends_with_knowledge(
    run: GradedRun, at_first: Mapping[int, frozenset[int]], since: int = 0
) -> Iterator[tuple[Event, frozenset[int]]]:
    """Yield each send event with the nodes that its sender can have heard of by then."""
    known = dict(at_first)
    in_transit: dict[int, frozenset[int]] = {}
    for event in run.trace.of("send", "receive"):
        if event.time < since or event.device not in known:
            continue
        if event.kind == "send":
            in_transit[event.envelope.serial] = known[event.device]
            yield event, known[event.device]
        else:
            known[event.device] |= in_transit.get(event.envelope.serial, _NOBODY)


def _bits(run: GradedRun) -> int:
    return int(getattr(run.module, "address_size", 6))


def _puts_of_client(run: GradedRun) -> list[Any]:
    return [put for event, put in run.messages(of="PutMessage") if event.device == _CLIENT]


def _known_at_first(run: GradedRun, ring: list[Node], place: int) -> frozenset[int]:
    """Return a node, its predecessor and its fingers, and a few more that its routing data has."""
    index, chord_id = ring[place]
    bits = _bits(run)
    fingers = [owner(ring, chord_id + 2**finger, bits) for finger in range(bits)]
    nodes = {ring[place], ring[place - 1], *fingers}
    routing_data = attribute(run.devices[index], "routing_data")
    listed = {part for part in parts(routing_data) if isinstance(part, tuple) and part in ring}
    if len(listed) <= 2 * bits:  # a list of successors is fine, but a directory is not
        nodes |= listed
    return frozenset(node[0] for node in nodes)


def _sends_to_strangers(run: GradedRun) -> list[Event]:
    """Return the events in which a node sends to another node that it cannot have heard of."""
    ring = ring_of(run)
    entries = {put.destination for put in _puts_of_client(run)}
    known = {
        index: _known_at_first(run, ring, place) | entries for place, (index, _) in enumerate(ring)
    }
    return [
        event
        for event, nodes in _sends_with_knowledge(run, known)
        if event.envelope.destination in known.keys() - nodes
    ]


def is_saved_by_owner(run: GradedRun, guid: int) -> bool:
    """Return whether the owner has saved a guid. The original course saves data without guids."""
    index, _ = owner(ring_of(run), guid, _bits(run))
    return not run.is_original and any(guid == key for key, _ in saved(run.devices[index]))


def _wrapped_puts(run: GradedRun) -> Iterator[tuple[Event, int | None]]:
    """Yield each PUT that has reached its owner in a student's own messages, with its hops.

    Such messages are not read, so the hops are those of the shortest chain of messages that can
    have carried the PUT. They are None if every chain has a message to an unknown node.
    """
    ring = ring_of(run)
    bits = _bits(run)
    arrivals = [event for event in run.trace.of("receive") if event.envelope.is_a("PutMessage")]
    reached = {(event.device, event.envelope.field("guid")) for event in arrivals}
    for event in arrivals:
        guid = event.envelope.field("guid")
        if event.envelope.sender != _CLIENT or not isinstance(guid, int):
            continue
        is_near = any((node, guid) in reached for node in near_owner(ring, guid, bits))
        if not is_near and is_saved_by_owner(run, guid):
            index, _ = owner(ring, guid, bits)
            yield event, _fewest_hops(run, event).get(index)


def _fewest_hops(run: GradedRun, start: Event) -> dict[int, int]:
    """Return the hops to each node since an event, without GETs and messages to unknown nodes."""
    to_strangers = {event.envelope.serial for event in _sends_to_strangers(run)}
    hops = {start.device: 0}
    in_transit: dict[int, int] = {}
    for event in run.trace.of("send", "receive"):
        message = event.envelope
        if event.time < start.time or event.device == _CLIENT or message.serial in to_strangers:
            continue
        if event.kind == "receive" and message.serial in in_transit:
            count = in_transit[message.serial]
            hops[event.device] = min(count, hops.get(event.device, count))
        elif event.kind == "send" and event.device in hops and not message.is_a("GetReqMessage"):
            in_transit[message.serial] = hops[event.device] + 1
    return hops


def wrapped_puts_take_few_hops(run: GradedRun) -> Answer:
    """A PUT that travels in a student's own messages takes at most one hop per finger."""
    for event, hops in _wrapped_puts(run):
        if hops is not None and hops > _bits(run):
            return run.wrong(
                f"the data for {event.envelope.field('guid')} takes at least {hops} hops to its "
                f"owner; {_bits(run)} are enough",
                event,
                hint="rule 3: a request goes to the farthest finger that is not past the guid",
                about=about.message(event),
            )
    return None


def requests_follow_known_links(run: GradedRun) -> Answer:
    """A node passes a request on only to a node that it knows from its routing data or messages."""
    if any(index == _NEWCOMER for index, _ in ring_of(run)):
        return None  # the ring is no longer the one that the nodes knew at first
    hint = "a node knows only its own routing_data, and not the lists of all nodes"
    for event in _sends_to_strangers(run):
        request = event.envelope
        if request.is_a("PutMessage", "GetReqMessage"):
            return run.wrong(
                f"device {event.device} sends the request for {request.field('guid')} to device "
                f"{request.destination}, which is not among its fingers, and of which no message "
                "can have told it",
                event,
                hint=hint,
                about=about.message(event, "destination"),
            )
    for event, hops in _wrapped_puts(run):
        if hops is None:
            return run.wrong(
                f"the data for {event.envelope.field('guid')} reaches its owner, but not by "
                "messages between nodes that know each other",
                event,
                hint=hint,
                about=about.message(event),
            )
    return None


class UnforeseenData(Liar):
    """A client whose data cannot be computed from the guid."""

    is_truthful = True

    def sends(self, message: Any) -> list[Any]:
        """Return the message; the data of a PUT gets a random number."""
        is_put = any(base.__name__ == "PutMessage" for base in type(message).__mro__)
        if is_put and isinstance(getattr(message, "data", None), str):
            message.data += f"{_SALT}{self.choices.below(10_000)}"
        return [message]


def near_owner(ring: list[Node], guid: int, bits: int) -> set[int]:
    """Return the owner of a guid and the two nodes beside it."""
    place = ring.index(owner(ring, guid, bits))
    return {ring[(place + step) % len(ring)][0] for step in (-1, 0, 1)}


def answers_come_from_the_owners(run: GradedRun) -> Answer:
    """The answer to a GET has the data that was stored, and comes from where it is stored.

    The client must send `UnforeseenData`. Missing and mistaken answers are left to other checks.
    """
    ring = ring_of(run)
    stored = {put.guid: put.data for put in _puts_of_client(run)}
    first_get = min((event.time for event, _ in run.messages(of="GetReqMessage")), default=0)
    themselves = {index: frozenset([index]) for index, _ in ring}
    for event, sources in _sends_with_knowledge(run, themselves, since=first_get):
        guid = event.envelope.field("guid") if event.envelope.is_a("GetRspMessage") else None
        if not isinstance(guid, int) or guid not in stored:
            continue
        data = event.envelope.field("data")
        answers = (
            f"device {event.device} answers the GET for {guid} with {words.format_value(data)}"
        )
        if data and data == str(stored[guid]).rpartition(_SALT)[0]:
            reason = f"{answers}, but the client has stored {words.format_value(stored[guid])}"
        elif data == stored[guid] and sources.isdisjoint(near_owner(ring, guid, _bits(run))):
            reason = f"{answers}, but has not heard from the owner"
        else:
            continue
        hint = "a GET travels to the owner, which looks the guid up in its saved_data"
        return run.wrong(reason, event, hint=hint, about=about.message(event, "data"))
    return None


class JoinsByMessages(Property):
    """Property that a node enters another in its routing data only if it can have heard of it."""

    name = "joins_by_messages"
    sentence = "A node learns of other nodes only from messages."
    events_only = True
    watches = ("routing_data",)

    def __init__(self, entry_node: int) -> None:
        super().__init__()
        self._entry_node = entry_node
        self.known: dict[int, frozenset[int]] = {}
        self.in_transit: dict[int, frozenset[int]] = {}

    def on_send(self, event: Event) -> None:
        """Let a message carry all that its sender knows, unless that is the client."""
        if event.device != _CLIENT:
            self.in_transit[event.envelope.serial] = self.known.get(event.device, _NOBODY)

    def on_receive(self, event: Event) -> None:
        """Let a node learn from a message."""
        if event.device in self.known:
            self.known[event.device] |= self.in_transit.pop(event.envelope.serial, _NOBODY)

    def on_change(self, event: Event) -> None:
        """Note what a node knows at the start, or check what it has added since."""
        node = event.device
        named = _nodes_in(attribute(self.device[node], "routing_data"))
        known = self.known.setdefault(node, named | {node, self._entry_node})
        if strangers := named - known:
            self.violated(
                f"device {node} has device {min(strangers)} in its routing data before a message "
                "can have told it of that device",
                hint="a node changes only its own routing_data, and does not look into the lists "
                "of all nodes",
                about=about.value(node, "routing_data"),
            )


def _nodes_in(routing_data: Any) -> frozenset[int]:
    """Return the indices of the predecessor and the fingers, without placeholders."""
    entries = [attribute(routing_data, "prev"), *(attribute(routing_data, "finger_table") or ())]
    indices = (entry[0] for entry in entries if isinstance(entry, (tuple, list)) and entry)
    return frozenset(index for index in indices if isinstance(index, int) and index > _CLIENT)
