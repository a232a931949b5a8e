"""Checks each hop of a request against the routing rules 1 and 3 of lecture 11."""

from __future__ import annotations

from typing import Any

from emulators.api.lectures import Event, about, attribute, frozen, words
from lectures.lecture11_chord.base_property import FINGER_RULE, OWNERSHIP_RULE, ChordProperty
from lectures.lecture11_chord.blame import blame_ownership_test
from lectures.lecture11_chord.ring import CLIENT, DEFAULT_BITS, NEWCOMER, Node, find_owner

_NEXT_HOP_RULE = f"{FINGER_RULE}, or else to the successor"


class RoutingRule(ChordProperty):
    """Property that the owner keeps a request, and any other node takes its best finger.

    A node that knows of a closer node, such as the owner, may send the request there. Only the
    initial ring is checked: checking stops as soon as a node starts to join, a node crashes, or a
    finger changes.
    """

    name = "routing_rule"
    sentence = "A request goes to the farthest finger before its guid, and never past its owner."
    events_only = True
    watches = ("routing_data",)

    def __init__(self, bits: int = DEFAULT_BITS, client: int = CLIENT) -> None:
        super().__init__(bits, client)
        self.initial_tables: dict[int, Any] = {}
        """By device: a frozen pair of its chord id and its fingers at the start."""
        self.is_checking = True
        self._hop_count = 0
        self._chord_ids: dict[int, int] = {}
        """The id of each node in the initial ring. It is filled in at the first request."""

    def on_change(self, event: Event) -> None:
        """Store a device's id and fingers at the start, and stop checking if they change."""
        routing_data = attribute(self.device[event.device], "routing_data")
        table = frozen([attribute(routing_data, name) for name in ("chord_id", "finger_table")])
        initial_table = self.initial_tables.setdefault(event.device, table)
        if table != initial_table:
            self.is_checking = False

    def on_crash(self, event: Event) -> None:
        """Stop checking if a node of the initial ring crashes."""
        if event.device > NEWCOMER:
            self.is_checking = False

    def on_send(self, event: Event) -> None:
        """Check a request that one node passes to another, or stop checking when a JOIN starts."""
        message = event.envelope
        if message.is_a("StartJoinMessage"):
            self.is_checking = False
        if not self.is_checking or not message.is_a("PutMessage", "GetReqMessage"):
            return
        guid = message.required("guid")
        if not self._chord_ids:
            self._chord_ids = self._collect_chord_ids()
        if isinstance(guid, int) and self._are_distinct_nodes(event.device, message.destination):
            self._hop_count += 1
            self._check_hop(event, guid)

    def _collect_chord_ids(self) -> dict[int, int]:
        """Return the chord id of each node in the initial ring, by device index.

        If any node's routing data has an unusual form, the result is empty, and no hop is checked.
        """
        chord_ids = {}
        for device, (chord_id, fingers) in self.initial_tables.items():
            if device in (CLIENT, NEWCOMER):
                continue
            has_all_fingers = isinstance(fingers, tuple) and len(fingers) == self._bits
            has_unusual_fingers = fingers is not None and not has_all_fingers
            if not isinstance(chord_id, int) or has_unusual_fingers:
                return {}
            chord_ids[device] = chord_id
        return chord_ids

    def _are_distinct_nodes(self, sender: int, destination: object) -> bool:
        """Return whether a message goes from one node of the initial ring to another."""
        if not isinstance(destination, int) or destination == sender:
            return False
        return sender in self._chord_ids and destination in self._chord_ids

    def _check_hop(self, send: Event, guid: int) -> None:
        """Report a hop that leaves the owner, goes past it, or falls short of the best finger."""
        nodes = {device: Node(device, chord_id) for device, chord_id in self._chord_ids.items()}
        ring = list(nodes.values())
        sender = nodes[send.device]
        receiver = nodes[send.envelope.destination]
        owner = find_owner(ring, guid, self._bits)
        best_finger = self._find_best_finger(sender, guid, ring)
        hop_length = self._measure_arc(sender, receiver.chord_id)

        hop = f"{sender.describe()} sends the request for {guid} to {receiver.describe()}"
        destination = about.message(send, "destination")
        if sender == owner:
            reason = f"{hop}, although device {sender.device} is the owner"
            subjects = [blame_ownership_test(sender.device, send), about.message(send)]
            self.violated(reason, send, hint=OWNERSHIP_RULE, about=subjects)
        elif hop_length > self._measure_arc(sender, owner.chord_id):
            reason = f"{hop}, which is past its owner, {owner.describe()}"
            self.violated(reason, send, hint=_NEXT_HOP_RULE, about=destination)
        elif hop_length < self._measure_arc(sender, best_finger.chord_id):
            reason = f"{hop}; its finger to {best_finger.describe()} is nearer to {guid}"
            self.violated(reason, send, hint=_NEXT_HOP_RULE, about=destination)

    def _find_best_finger(self, node: Node, guid: int, ring: list[Node]) -> Node:
        """Return a node's farthest finger strictly before a guid, or else the node itself."""
        _, fingers = self.initial_tables[node.device]
        if fingers is None:  # The table has another name, but the initial ring determines it.
            starts = [node.chord_id + 2**bit for bit in range(self._bits)]
            fingers = [find_owner(ring, start, self._bits) for start in starts]
        distance_to_guid = self._measure_arc(node, guid)
        candidates = [
            other
            for other in ring
            if other in fingers and self._measure_arc(node, other.chord_id) < distance_to_guid
        ]
        return max(
            candidates, key=lambda finger: self._measure_arc(node, finger.chord_id), default=node
        )

    def _measure_arc(self, start: Node, address: int) -> int:
        """Return how far an address lies ahead of a node, going up around the circle."""
        return int((address - start.chord_id) % 2**self._bits)

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "14 hops"."""
        return words.plural(self._hop_count, "hop")

    def not_judged(self) -> str:
        """Return why no hop was checked, or an empty string."""
        return "" if self._hop_count else "no request was passed on in the given ring"
