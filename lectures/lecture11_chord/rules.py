"""The routing rules of Chord, judged at each hop of a request."""

from __future__ import annotations

from typing import Any

from emulators.api.lectures import Event, about, attribute, frozen
from lectures.lecture11_chord.properties import OWNERSHIP_RULE, Chord, Node, owner

_FIRST_NODE = 2
_FARTHEST = (
    "rule 3: a request goes to the farthest finger that is not past the guid, "
    "or else to the successor"
)


class RoutingRule(Chord):
    """Property that the owner keeps a request, and any other node takes its best finger.

    A node that knows of a closer node, such as the owner, may send the request there. Only the
    initial ring is checked: checking stops as soon as a node starts to join, a node crashes, or a
    finger changes.
    """

    name = "routing_rule"
    sentence = "A request goes to the farthest finger before its guid, and never past its owner."
    events_only = True
    watches = ("routing_data",)

    def __init__(self, bits: int = 6, client: int = 0) -> None:
        super().__init__(bits, client)
        self.known: dict[int, Any] = {}  # node -> its chord id and its fingers
        self.is_given = True
        self._hops = 0
        self._nodes: dict[int, int] = {}

    def on_change(self, event: Event) -> None:
        """Note the place and the fingers of a node, or that the ring changes."""
        data = attribute(self.device[event.device], "routing_data")
        known = frozen([attribute(data, name) for name in ("chord_id", "finger_table")])
        self.is_given &= self.known.setdefault(event.device, known) == known

    def on_crash(self, event: Event) -> None:
        """Note that the ring has lost a node."""
        self.is_given &= event.device < _FIRST_NODE

    def on_send(self, event: Event) -> None:
        """Judge a hop from one node to another."""
        sent = event.envelope
        if sent.is_a("StartJoinMessage"):
            self.is_given = False
        elif self.is_given and sent.is_a("PutMessage", "GetReqMessage"):
            guid = sent.required("guid")
            ids = self._nodes = self._nodes or self._ids()
            ends = {event.device, sent.destination} if isinstance(sent.destination, int) else set()
            if isinstance(guid, int) and len(ends & ids.keys()) == 2:
                self._hops += 1
                self._judge_hop(event, guid, ids)

    def _ids(self) -> dict[int, int]:
        """Return the chord id of each node, or nothing if the ring is not as in the template."""
        nodes = {index: known for index, known in self.known.items() if index >= _FIRST_NODE}
        is_plain = all(
            isinstance(chord_id, int) and isinstance(fingers, tuple) and len(fingers) == self._bits
            for chord_id, fingers in nodes.values()
        )
        return {index: known[0] for index, known in nodes.items()} if is_plain else {}

    def _judge_hop(self, event: Event, guid: int, ids: dict[int, int]) -> None:
        here, to = event.device, event.envelope.destination

        def distance(address: int) -> int:
            return int((address - ids[here]) % 2**self._bits)

        def named(node: Node) -> str:
            return f"device {node[0]} with id {node[1]}"

        right = owner([*ids.items()], guid, self._bits)
        fingers = [node for node in ids.items() if node in self.known[here][1]]
        before = [node for node in fingers if distance(node[1]) < distance(guid)]
        best = max(before, key=lambda node: distance(node[1]), default=(here, ids[here]))
        hop = f"{named((here, ids[here]))} sends the request for {guid} to {named((to, ids[to]))}"
        subjects = [about.message(event, "destination")]
        if here == right[0]:
            subjects = [about.call(here, "is_request_for_me", guid), about.message(event)]
            reason = f"{hop}, although device {here} is the owner"
            self.violated(reason, event, hint=OWNERSHIP_RULE, about=subjects)
        elif distance(ids[to]) > distance(right[1]):
            reason = f"{hop}, which is past its owner, {named(right)}"
            self.violated(reason, event, hint=_FARTHEST, about=subjects)
        elif distance(ids[to]) < distance(best[1]):
            reason = f"{hop}; its finger to {named(best)} is nearer to {guid}"
            self.violated(reason, event, hint=_FARTHEST, about=subjects)

    def looked_at(self) -> str:
        """Return how many hops were judged."""
        return f"{self._hops:,} hop{'s' * (self._hops != 1)}"

    def not_judged(self) -> str:
        """Return why no hop was judged."""
        return "" if self._hops else "no request was passed on in the given ring"
