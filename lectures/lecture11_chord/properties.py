"""The properties of Chord's final state: every key is at its owner, and the ring is correct.

See Stoica, Morris, Karger, Kaashoek and Balakrishnan, SIGCOMM 2001. The properties of single
requests are in `request_properties` and `rules`.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Event, about, index_of, words
from lectures.lecture11_chord.base_property import OWNERSHIP_RULE, ChordProperty
from lectures.lecture11_chord.blame import blame_route
from lectures.lecture11_chord.ring import (
    CLIENT,
    DEFAULT_BITS,
    NEWCOMER,
    Node,
    as_tuple,
    find_owner,
    has_chord_id,
    list_members,
    read_routing_field,
)
from lectures.lecture11_chord.saved_data import RestingPuts, list_saved_guids, track_put

if TYPE_CHECKING:
    from emulators.api.lectures import RunView

_UNFINISHED_JOIN = "the run was stopped in the middle of the JOIN"
_MAX_EARLIER_HOPS = 50
"""Only this many earlier hops of a PUT are stored, since it may go in a circle forever."""


class KeysAtOwners(ChordProperty):
    """Property that every key is stored at its owner, and nowhere else.

    Other nodes must not keep a copy. The owner may hold an item as many times as the client stored
    it.
    """

    name = "keys_at_owners"
    sentence = "All data is stored at the owner of its address."
    vacuous = ("put_counts", "the client has stored nothing")
    events_only = True

    def __init__(self, bits: int = DEFAULT_BITS, client: int = CLIENT) -> None:
        super().__init__(bits, client)
        self.put_counts: dict[Any, int] = {}
        """For each guid in any PUT: how often the client has sent it."""
        self.transit_counts: dict[int, int] = {}
        """For each guid: the number of its PUTs that are in transit."""
        self.resting_puts: RestingPuts = {}
        self._last_events: dict[int, Event] = {}
        self._receipts: dict[int, tuple[Event, ...]] = {}

    def list_guids(self, device: Any) -> list[Any]:
        """Return the guids of the data that a device stores."""
        return list_saved_guids(device, self.resting_puts)

    def on_send(self, event: Event) -> None:
        """Record that a PUT has left the client or a node."""
        if not event.envelope.is_a("PutMessage"):
            return
        guid = event.envelope.required("guid")
        self.put_counts.setdefault(guid, 0)
        if event.device == self._client:
            self.put_counts[guid] += 1
        self.transit_counts[guid] = self.transit_counts.get(guid, 0) + 1
        track_put(self.resting_puts, event.device, guid, sent=True)
        self._last_events[guid] = event

    def on_receive(self, event: Event) -> None:
        """Record that a PUT has arrived at a node."""
        super().on_receive(event)
        if not event.envelope.is_a("PutMessage"):
            return
        guid = event.envelope.required("guid")
        self.transit_counts[guid] = self.transit_counts.get(guid, 0) - 1
        track_put(self.resting_puts, event.device, guid, sent=False)
        earlier_receipts = self._receipts.get(guid, ())[-_MAX_EARLIER_HOPS:]
        self._receipts[guid] = (*earlier_receipts, event)
        self._last_events[guid] = event

    def on_undeliverable(self, event: Event) -> None:
        """Record that a PUT has left for a device that does not exist."""
        if event.envelope.is_a("PutMessage"):
            track_put(self.resting_puts, event.device, event.envelope.required("guid"), sent=True)

    def end(self, run: RunView) -> None:
        """Report a key that is missing at its owner, or is stored elsewhere."""
        ring = self.require_ring(run)
        if self.may_still_answer(run, self._join_start_time):
            self._unchecked_reason = _UNFINISHED_JOIN
            return
        holders_by_guid = self._find_holders(run)
        guids = sorted(guid for guid in self.put_counts if isinstance(guid, int))
        late_guids = []
        for guid in guids:
            owner = find_owner(ring, guid, self._bits)
            holders = holders_by_guid.get(guid, [])
            is_only_at_owner = set(holders) == {owner.device}
            if is_only_at_owner and len(holders) <= self._count_allowed_copies(guid):
                continue
            if not holders and self._is_in_transit(run, guid):
                late_guids.append(guid)
                continue
            self.violated(
                f"the data for {guid} {self._describe_location(guid, holders)}; "
                f"its owner is {owner.describe()}",
                self._last_events[guid],
                hint=self._choose_hint(guid, holders, owner.device),
                about=self._blame_misplacement(guid, holders, ring),
            )
        if late_guids:
            self._unchecked_reason = f"the data for {words.listed(late_guids)} is still in transit"
        else:
            self._unchecked_reason = ""
        self._coverage = f"{len(guids)} of {len(guids)} at their owners"

    def _find_holders(self, run: RunView) -> dict[int, list[int]]:
        """Map each stored guid to the devices that hold it, with one entry for each copy."""
        holders_by_guid: dict[int, list[int]] = {}
        for device in run.devices:
            for guid in self.list_guids(device):
                holders_by_guid.setdefault(guid, []).append(index_of(device))
        return holders_by_guid

    def _count_allowed_copies(self, guid: int) -> int:
        """Return how many copies of an item may exist: one per PUT of the client, at least one."""
        return max(1, self.put_counts[guid])

    def _is_in_transit(self, run: RunView, guid: int) -> bool:
        """Return whether a PUT is on a link, or reached a node just as the run was stopped."""
        last_event = self._last_events[guid]
        is_unhandled = last_event.device in run.standing and last_event.time == run.time
        return self.transit_counts[guid] > 0 or is_unhandled

    def _describe_location(self, guid: int, holders: list[int]) -> str:
        """Complete the sentence "the data for this guid ...", given the devices that hold it."""
        if not holders and self._is_circling(guid):
            return "is not saved by any node and goes in a circle"
        if not holders:
            return f"is not saved by any node and ends at device {self._last_events[guid].device}"
        if len(set(holders)) > 1:
            return f"is at devices {words.listed(sorted(set(holders)))}"
        if len(holders) > 1:
            return f"is at device {holders[0]}, {len(holders)} times"
        return f"is at device {holders[0]}"

    def _choose_hint(self, guid: int, holders: list[int], owner: int) -> str:
        """Return a hint about the rule that misplaced data most likely breaks, or an empty string.

        `holders` are the devices that store the data for `guid`, and `owner` is the one that
        should.
        """
        if owner in holders:
            if len(set(holders)) > 1:
                return "a node that forwards data or hands it over must not keep it"
            return ""
        if holders and owner == NEWCOMER:
            return "rule 6: the successor of a new node hands over the items that it no longer owns"
        has_passed_owner = self._is_circling(guid) and owner in self._list_receivers(guid)
        if holders or has_passed_owner:
            return OWNERSHIP_RULE
        return ""

    def _blame_misplacement(
        self, guid: int, holders: list[int], ring: list[Node]
    ) -> list[about.Subject]:
        """Return the subjects that show why the data for a guid is not stored at its owner alone.

        `holders` are the devices that store the data. If the owner has just joined, the node that
        should have handed the data over is blamed. If the owner has the data, the extra copy is
        blamed. In all other cases, the route of the PUT is blamed.
        """
        owner = find_owner(ring, guid, self._bits)
        wrong_holders = [holder for holder in holders if holder != owner.device]
        culprit = wrong_holders[0] if wrong_holders else owner.device
        storage = about.value(culprit, "saved_data")
        if wrong_holders and owner.device == NEWCOMER:
            return [*self.blame_announcement(culprit, "NotifyMessage"), storage]
        if owner.device in holders:
            return [storage]

        hops = list(self._receipts.get(guid, ()))
        last_event = self._last_events[guid]
        if last_event.kind == "send":
            hops.append(last_event)
        return blame_route(ring, owner, hops) if hops else [storage]

    def _list_receivers(self, guid: int) -> list[int]:
        """Return the devices that the PUTs for a guid have visited most recently, in order."""
        return [receipt.device for receipt in self._receipts.get(guid, ())]

    def _is_circling(self, guid: int) -> bool:
        """Return whether a PUT seems to go in a circle.

        That is assumed if the last device on its route has received it more than twice as often as
        the client has sent it.
        """
        receivers = self._list_receivers(guid)
        if not receivers:
            return False
        return receivers.count(receivers[-1]) > 2 * self._count_allowed_copies(guid)


class RightRing(ChordProperty):
    """Property that each node knows its predecessor, and the right node for each finger."""

    name = "right_ring"
    sentence = "At the end, every prev and every finger is correct."
    events_only = True

    def end(self, run: RunView) -> None:
        """Compare the routing data of each node with the true ring."""
        ring = self.require_ring(run)
        if self.may_still_answer(run, self._join_start_time):
            self._unchecked_reason = _UNFINISHED_JOIN
            return
        devices = {index_of(device): device for device in list_members(run)}
        for position, node in enumerate(ring):
            prev = read_routing_field(devices[node.device], "prev")
            fingers = read_routing_field(devices[node.device], "finger_table") or ()
            self._check_prev(node, prev, predecessor=ring[position - 1])
            self._check_fingers(node, fingers, ring)
        self._coverage = f"{words.plural(len(ring), 'node')} with {self._bits} fingers each"

    def is_prev(self, prev: Any, right: Node) -> bool:
        """Return whether a node's `prev` refers to `right`, its true predecessor."""
        return as_tuple(prev) == right

    def _check_prev(self, node: Node, prev: Any, predecessor: Node) -> None:
        """Report a node whose `prev` is not its true predecessor."""
        if self.is_prev(prev, predecessor):
            return
        subjects = [about.value(node.device, "routing_data", "prev")]
        if predecessor.device == NEWCOMER:
            subjects += self.blame_announcement(node.device, "NotifyMessage")
        self.violated(
            f"{node.describe()} has {_describe_entry(prev, unlike=predecessor)} as its prev; "
            f"it should be {_describe_entry(predecessor, unlike=prev)}",
            about=subjects,
        )

    def _check_fingers(self, node: Node, fingers: Any, ring: list[Node]) -> None:
        """Report a finger that does not point to the owner of its address, or is missing."""
        for number, finger in enumerate(fingers):
            address = (node.chord_id + 2**number) % 2**self._bits
            owner = find_owner(ring, address, self._bits)
            if as_tuple(finger) == owner:
                continue
            subjects = [about.value(node.device, "routing_data", "finger_table", number)]
            if owner.device == NEWCOMER:
                subjects += self.blame_announcement(node.device, "StabilizeMessage")
            self.violated(
                f"finger {number} of {node.describe()} points to "
                f"{_describe_entry(finger, unlike=owner)}; "
                f"the owner of {address} is {_describe_entry(owner, unlike=finger)}",
                about=subjects,
            )
        if len(fingers) < self._bits:
            self.violated(
                f"{node.describe()} has {len(fingers)} of its {self._bits} fingers",
                about=about.value(node.device, "routing_data", "finger_table"),
            )


def _describe_entry(entry: Any, unlike: Any) -> str:
    """Return how a report names `entry`, which is a `prev` or a finger.

    That is normally its id, as in "id 12". The report contrasts it with the entry `unlike`, so if
    both have the same id, the device is named instead.
    """
    fields = as_tuple(entry)
    if len(fields) != 2:
        return words.format_value(entry)
    device, chord_id = fields
    return f"device {device}" if has_chord_id(unlike, chord_id) else f"id {chord_id}"
