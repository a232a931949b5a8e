"""Checks that the nodes of Chord act only on what they can know.

The template keeps all nodes in two global lists, and its client's data is easy to guess. A node
knows its neighbors and fingers at the start, and a message can tell its receiver all that its
sender knows. Whatever a node knows beyond that has not come from messages.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from itertools import islice
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Event, Liar, Property, about, attribute, parts, peek, words
from lectures.lecture11_chord.base_property import FINGER_RULE
from lectures.lecture11_chord.ring import (
    CLIENT,
    NEWCOMER,
    Node,
    as_tuple,
    find_devices_near_owner,
    find_neighbors,
    find_owner,
    read_address_bits,
    read_ring,
)
from lectures.lecture11_chord.saved_data import list_saved_items

if TYPE_CHECKING:
    from emulators.api.suites import Answer, GradedRun

_SALT_SEPARATOR = " no. "
"""Stands between the client's data and the random number that `UnforeseenData` appends."""
_NO_DEVICES: frozenset[int] = frozenset()


def list_client_puts(run: GradedRun) -> list[Any]:
    """Return the PUT messages that the client has sent."""
    return [put for event, put in run.messages(of="PutMessage") if event.device == CLIENT]


def is_saved_by_owner(run: GradedRun, guid: int) -> bool:
    """Return whether the owner of a guid is known to store data under it."""
    if run.is_original:  # Its nodes store the data without the guids.
        return False
    owner = find_owner(read_ring(run), guid, read_address_bits(run))
    items = list_saved_items(run.devices[owner.device])
    return any(saved_guid == guid for saved_guid, _ in items)


def _iter_sends_with_knowledge(
    run: GradedRun, initial_knowledge: Mapping[int, frozenset[int]], since: int = 0
) -> Iterator[tuple[Event, frozenset[int]]]:
    """Yield each send of a node, with the devices that the node can have heard of by then.

    `initial_knowledge` has the devices that each node knows at the time `since`.
    """
    knowledge_by_node = dict(initial_knowledge)
    knowledge_by_serial: dict[int, frozenset[int]] = {}
    for event in run.trace.of("send", "receive"):
        node = event.device
        if event.time < since or node not in knowledge_by_node:
            continue
        if event.kind == "send":
            knowledge_by_serial[event.envelope.serial] = knowledge_by_node[node]
            yield event, knowledge_by_node[node]
        else:
            knowledge_by_node[node] |= knowledge_by_serial.get(event.envelope.serial, _NO_DEVICES)


# -- routing


def requests_follow_known_links(run: GradedRun) -> Answer:
    """A node passes a request on only to a node that it knows from its routing data or messages."""
    if any(node.device == NEWCOMER for node in read_ring(run)):
        return None  # The ring is no longer the one that the nodes knew at the start.
    hint = "a node knows only its own routing_data, and not the lists of all nodes"
    for send in _list_sends_to_strangers(run):
        request = send.envelope
        if request.is_a("PutMessage", "GetReqMessage"):
            return run.wrong(
                f"device {send.device} sends the request for {request.field('guid')} to device "
                f"{request.destination}, which is not among its fingers, and of which no message "
                "can have told it",
                send,
                hint=hint,
                about=about.message(send, "destination"),
            )
    for receipt, hop_count in _iter_wrapped_puts(run):
        if hop_count is None:
            return run.wrong(
                f"the data for {receipt.envelope.field('guid')} reaches its owner, but not by "
                "messages between nodes that know each other",
                receipt,
                hint=hint,
                about=about.message(receipt),
            )
    return None


def wrapped_puts_take_few_hops(run: GradedRun) -> Answer:
    """A PUT that travels in a student's own messages takes at most one hop per finger."""
    bits = read_address_bits(run)
    for receipt, hop_count in _iter_wrapped_puts(run):
        if hop_count is not None and hop_count > bits:
            return run.wrong(
                f"the data for {receipt.envelope.field('guid')} takes at least {hop_count} hops "
                f"to its owner; {bits} are enough",
                receipt,
                hint=FINGER_RULE,
                about=about.message(receipt),
            )
    return None


def _list_sends_to_strangers(run: GradedRun) -> list[Event]:
    """Return the events in which a node sends to another node that it cannot have heard of."""
    ring = read_ring(run)
    entry_nodes = {put.destination for put in list_client_puts(run)}
    if run.is_original and len(entry_nodes) > 1:  # Its client may use all nodes, which tells none.
        entry_nodes = set()
    initial_knowledge = {
        node.device: _find_initial_contacts(run, ring, node) | entry_nodes for node in ring
    }
    sends = []
    for send, known_devices in _iter_sends_with_knowledge(run, initial_knowledge):
        strangers = initial_knowledge.keys() - known_devices
        if send.envelope.destination in strangers:
            sends.append(send)
    return sends


def _find_initial_contacts(run: GradedRun, ring: list[Node], node: Node) -> frozenset[int]:
    """Return the devices that a node may know from the start.

    These are the node itself, its predecessor and its fingers. Other nodes in its routing data
    count too, unless it lists more than twice as many nodes as it has fingers.
    """
    bits = read_address_bits(run)
    predecessor, _ = find_neighbors(ring, node)
    fingers = [find_owner(ring, node.chord_id + 2**number, bits) for number in range(bits)]
    contacts: set[tuple[Any, ...]] = {node, predecessor, *fingers}

    routing_data = attribute(run.devices[node.device], "routing_data")
    listed_nodes = {
        part for part in parts(routing_data) if isinstance(part, tuple) and part in ring
    }
    if len(listed_nodes) <= 2 * bits:  # A list of successors is fine, but a directory is not.
        contacts |= listed_nodes
    return frozenset(device for device, _ in contacts)


def _iter_wrapped_puts(run: GradedRun) -> Iterator[tuple[Event, int | None]]:
    """Yield `(receipt, hop_count)` for each PUT that was routed in a student's own message class.

    Such a PUT is stored at its owner, although no `PutMessage` came near the owner. `receipt` is
    its arrival from the client. The student's messages cannot be read, so `hop_count` is the length
    of the shortest chain of messages to the owner. It is None if every such chain includes a
    message to a node that the sender cannot know.
    """
    ring = read_ring(run)
    bits = read_address_bits(run)
    receipts = [event for event in run.trace.of("receive") if event.envelope.is_a("PutMessage")]
    visits = {(receipt.device, receipt.envelope.field("guid")) for receipt in receipts}
    for receipt in receipts:
        guid = receipt.envelope.field("guid")
        if receipt.envelope.sender != CLIENT or not isinstance(guid, int):
            continue
        nearby_devices = find_devices_near_owner(ring, guid, bits)
        has_come_near = any((device, guid) in visits for device in nearby_devices)
        if not has_come_near and is_saved_by_owner(run, guid):
            owner = find_owner(ring, guid, bits)
            yield receipt, _count_fewest_hops(run, receipt).get(owner.device)


def _count_fewest_hops(run: GradedRun, start: Event) -> dict[int, int]:
    """Return, by node, the length of the shortest chain of messages from `start` to that node.

    Nodes that no chain reaches are left out. A chain must not include a GET, pass through the
    client, or include a message to a node that the sender cannot know.
    """
    forbidden_serials = {send.envelope.serial for send in _list_sends_to_strangers(run)}
    hops_by_node = {start.device: 0}
    hops_by_serial: dict[int, int] = {}
    for event in run.trace.of("send", "receive"):
        node = event.device
        message = event.envelope
        if event.time < start.time or node == CLIENT or message.serial in forbidden_serials:
            continue
        if event.kind == "receive" and message.serial in hops_by_serial:
            hop_count = hops_by_serial[message.serial]
            hops_by_node[node] = min(hop_count, hops_by_node.get(node, hop_count))
        elif event.kind == "send" and node in hops_by_node and not message.is_a("GetReqMessage"):
            hops_by_serial[message.serial] = hops_by_node[node] + 1
    return hops_by_node


# -- answers


class UnforeseenData(Liar):
    """A client whose data cannot be computed from the guid."""

    # Recordings refer to this class by its module and name, so it must stay here.
    is_truthful = True

    def sends(self, message: Any) -> list[Any]:
        """Append a random number to the data of a PUT."""
        if peek.is_a(message, "PutMessage") and isinstance(getattr(message, "data", None), str):
            message.data += f"{_SALT_SEPARATOR}{self.choices.below(10_000)}"
        return [message]


def answers_come_from_the_owners(run: GradedRun) -> Answer:
    """The answer to a GET has the data that was stored, and comes from where it is stored.

    The client must send `UnforeseenData`. Missing and mistaken answers are left to other checks.
    """
    ring = read_ring(run)
    bits = read_address_bits(run)
    stored_data = {put.guid: put.data for put in list_client_puts(run)}
    first_get_time = min((event.time for event, _ in run.messages(of="GetReqMessage")), default=0)
    # Start afresh at the first GET, so that `sources` has only the nodes from which a chain of
    # messages has led to the sender since then.
    only_themselves = {node.device: frozenset([node.device]) for node in ring}
    for send, sources in _iter_sends_with_knowledge(run, only_themselves, since=first_get_time):
        if not send.envelope.is_a("GetRspMessage"):
            continue
        guid = send.envelope.field("guid")
        if not isinstance(guid, int) or guid not in stored_data:
            continue
        data = send.envelope.field("data")
        # Without its random suffix, the data could be computed from the guid alone.
        guessable_data, _, _ = str(stored_data[guid]).rpartition(_SALT_SEPARATOR)
        has_heard_from_owner = bool(sources & find_devices_near_owner(ring, guid, bits))
        if data and data == guessable_data:
            objection = f"the client has stored {words.format_value(stored_data[guid])}"
            return _report_answer(run, send, objection)
        if data == stored_data[guid] and not has_heard_from_owner:
            return _report_answer(run, send, "has not heard from the owner")
    return None


def _report_answer(run: GradedRun, send: Event, objection: str) -> Answer:
    """Return the violation for an answer to a GET that cannot have come from the owner.

    `objection` completes the sentence "device 3 answers the GET with this data, but ...".
    """
    guid = send.envelope.field("guid")
    data = words.format_value(send.envelope.field("data"))
    return run.wrong(
        f"device {send.device} answers the GET for {guid} with {data}, but {objection}",
        send,
        hint="a GET travels to the owner, which looks the guid up in its saved_data",
        about=about.message(send, "data"),
    )


# -- joining


class JoinsByMessages(Property):
    """Property that a node enters another in its routing data only if it can have heard of it."""

    name = "joins_by_messages"
    sentence = "A node learns of other nodes only from messages."
    events_only = True
    watches = ("routing_data",)

    def __init__(self, entry_node: int) -> None:
        super().__init__()
        self._entry_node = entry_node
        self.knowledge_by_node: dict[int, frozenset[int]] = {}
        """The devices that each node can have heard of."""
        self.knowledge_by_serial: dict[int, frozenset[int]] = {}
        """The devices that each message in transit can tell its receiver about."""

    def on_send(self, event: Event) -> None:
        """Record that a node's message can tell its receiver of all devices that the node knows."""
        if event.device != CLIENT:
            knowledge = self.knowledge_by_node.get(event.device, _NO_DEVICES)
            self.knowledge_by_serial[event.envelope.serial] = knowledge

    def on_receive(self, event: Event) -> None:
        """Add the devices that a message's sender knew to those that its receiver may know."""
        if event.device in self.knowledge_by_node:
            knowledge = self.knowledge_by_serial.pop(event.envelope.serial, _NO_DEVICES)
            self.knowledge_by_node[event.device] |= knowledge

    def on_change(self, event: Event) -> None:
        """Report a node whose routing data lists a device that it cannot have heard of.

        The first call for a node only records the devices that it knows at the start.
        """
        node = event.device
        routing_data = attribute(self.device[node], "routing_data")
        if node not in self.knowledge_by_node:
            listed_devices = _collect_listed_devices(routing_data)
            self.knowledge_by_node[node] = listed_devices | {node, self._entry_node}
        if strangers := self._find_strangers(node, routing_data):
            self.violated(
                f"device {node} has device {min(strangers)} in its routing data before a message "
                "can have told it of that device",
                hint="a node changes only its own routing_data, and does not look into the lists "
                "of all nodes",
                about=about.value(node, "routing_data"),
            )

    def _find_strangers(self, node: int, routing_data: Any) -> frozenset[int]:
        return _collect_listed_devices(routing_data) - self.knowledge_by_node[node]


class JoinsThroughAnyNode(JoinsByMessages):
    """`JoinsByMessages` for the original course, which does not say how a JOIN begins.

    Device 1 may know any one node at first, and the client may introduce it to the ring. Only the
    predecessor and the first `finger_count` fingers of a node are checked, or else all of them.
    """

    events_only = True

    def __init__(self, finger_count: int | None = None) -> None:
        super().__init__(entry_node=CLIENT)
        self._finger_count = finger_count
        self.knowledge_by_node = dict.fromkeys([CLIENT, NEWCOMER], frozenset([NEWCOMER]))

    def on_send(self, event: Event) -> None:
        """Record what a message can tell its receiver, even if it is from the client."""
        # A PUT names no node, and the client's many PUTs would acquaint all of them.
        if not event.envelope.is_a("PutMessage"):
            knowledge = self.knowledge_by_node.get(event.device, _NO_DEVICES)
            self.knowledge_by_serial[event.envelope.serial] = knowledge

    def _find_strangers(self, node: int, routing_data: Any) -> frozenset[int]:
        listed_devices = _collect_listed_devices(routing_data, self._finger_count)
        strangers = listed_devices - self.knowledge_by_node[node]
        return _NO_DEVICES if node == NEWCOMER and len(strangers) == 1 else strangers


def _collect_listed_devices(routing_data: Any, finger_count: int | None = None) -> frozenset[int]:
    """Return the indices of the predecessor and the fingers, without placeholders such as -1."""
    fingers = islice(attribute(routing_data, "finger_table") or (), finger_count)
    devices = set()
    for entry in (attribute(routing_data, "prev"), *fingers):
        match as_tuple(entry):
            case (int(device), *_) if device > CLIENT:
                devices.add(device)
    return frozenset(devices)
