"""The properties of messages that are forwarded over several links: they arrive, and do not loop.

They understand both the `RoutableMessage` of this lecture and the `DataMessage` of lecture 12.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Hashable, Mapping
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import (
    Envelope,
    Event,
    Property,
    about,
    frozen,
    index_of,
    required,
    table,
    words,
)

if TYPE_CHECKING:
    from emulators.api.lectures import RunView

KeyFunction = Callable[[Envelope], Hashable]
"""Returns a key that is equal on all hops of a routed message, and None for other messages."""

_Hop = tuple[Hashable, int, Any]
"""The key of a message, and the sender and the receiver on one link of its route."""


def identify_routed_message(envelope: Envelope) -> Hashable:
    """Return a key that is equal on all hops of a routed message, or None for another message."""
    if envelope.is_a("RoutableMessage"):
        field_names = ["first_node", "last_node", "content"]
    elif envelope.is_a("DataMessage"):
        field_names = ["last", "data"]
    else:
        return None
    return frozen(tuple(envelope.required(name) for name in field_names))


def get_final_destination(envelope: Envelope) -> Any:
    """Return the device at the end of the route of a `RoutableMessage` or a `DataMessage`."""
    field_name = "last_node" if envelope.is_a("RoutableMessage") else "last"
    return envelope.required(field_name)


class Delivery(Property):
    """Property that every message which is routed over several hops reaches its destination.

    A message that is still in transit when the run ends is not counted as missing. If a device
    sends a message that it did not receive from another device, only one copy has to arrive, no
    matter how often the device resends it.
    """

    name = "delivery"
    sentence = "Every routed message arrives at its final destination."
    events_only = True

    def __init__(
        self,
        key: KeyFunction = identify_routed_message,
        last: Callable[[Envelope], Any] = get_final_destination,
    ) -> None:
        """`key` identifies a routed message, and `last` returns its final destination."""
        super().__init__()
        self._identify = key
        self._get_destination = last
        self.copies_in_transit: dict[Hashable, int] = {}
        self.undelivered: Counter[Hashable] = Counter()
        # A key and a device, for each device that has sent or received a message with that key.
        self.holders: set[tuple[Hashable, int]] = set()
        # For each key, the events after which a message may have got no further. These are its
        # first send, the sends that were lost, and the receipts that no send has followed.
        self._dead_ends: dict[Hashable, list[Event]] = {}
        self._message_count = 0

    def on_send(self, event: Event) -> None:
        """Count a routed message that starts its route, or that a device forwards.

        This also updates the message's dead ends, which are the events at which it may have got
        stuck. If the message never arrives, the report shows the last dead end.
        """
        key = self._identify(event.envelope)
        if key is None:
            return
        self._count_copies(event, key, 1)
        # A device that has never had this message is its origin, so one more delivery is due.
        if (key, event.device) not in self.holders:
            self.holders.add((key, event.device))
            self.undelivered[key] += 1
            self._message_count += 1
        dead_ends = self._dead_ends.setdefault(key, [event])
        # The device passes the message on, so its receipt of the message is no dead end after all.
        for position, dead_end in enumerate(dead_ends):
            if dead_end.kind == "receive" and dead_end.device == event.device:
                del dead_ends[position]
                break

    def on_duplicate(self, event: Event) -> None:
        """Count the additional copy that the network has made of a routed message."""
        key = self._identify(event.envelope)
        if key is not None:
            self._count_copies(event, key, 1)

    def on_receive(self, event: Event) -> None:
        """Count a routed message as delivered if it has reached its final destination.

        At any other device, the receipt is a dead end until that device forwards the message.
        """
        key = self._identify(event.envelope)
        if key is None:
            return
        self._count_copies(event, key, -1)
        self.holders.add((key, event.device))
        if event.device == self._get_destination(event.envelope):
            self.undelivered[key] = max(0, self.undelivered[key] - 1)
        else:
            self._dead_ends.setdefault(key, []).append(event)

    def on_lose(self, event: Event) -> None:
        """Remember that a lost message has got no further than its sender.

        The send counts as a dead end, which the report may show if the message never arrives.
        """
        envelope = event.envelope
        key = self._identify(envelope)
        if key is None:
            return
        self._count_copies(event, key, -1)
        send_event = Event("send", envelope.sent, envelope.sender, envelope)
        self._dead_ends.setdefault(key, []).append(send_event)

    def _count_copies(self, event: Event, key: Hashable, change: int) -> None:
        """Add `change` to the number of copies in transit of the message with this `key`.

        `event` is the cause of the change. It is unused here, but subclasses record it.
        """
        self.copies_in_transit[key] = self.copies_in_transit.get(key, 0) + change

    def end(self, run: RunView) -> None:
        """Report a message that has neither reached its destination nor is still in transit."""
        for key, count in self.undelivered.items():
            if count > max(0, self.copies_in_transit[key]):
                self._report_dead_end(self._dead_ends[key][-1])

    def _report_dead_end(self, event: Event) -> None:
        """Report a message that never arrives. `event` is its last send or receipt."""
        subject = about.ignored(event) if event.kind == "receive" else about.message(event)
        self.violated(
            f"a message for device {self._get_destination(event.envelope)} never arrives: "
            f"it came as far as device {event.device}",
            event,
            about=subject,
        )

    def not_judged(self) -> str:
        """Return why there was no delivery to check, or an empty string if there was one."""
        if not self.copies_in_transit:
            return "no message was routed"
        if self.undelivered.total() == self._message_count:
            return "all are still in transit"
        return ""

    def looked_at(self) -> str:
        """Summarize how many messages have arrived, and how many are still in transit."""
        pending_count = self.undelivered.total()
        summary = f"{self._message_count - pending_count} of {self._message_count} arrived"
        if pending_count > 0:
            summary += f", {pending_count} in transit"
        return summary


def read_forward_path(device: Any) -> Mapping[int, Any]:
    """Return the next hop of an AODV device for each destination."""
    return table(device, "forward_path")


def read_next_hops(device: Any) -> Mapping[int, Any]:
    """Return the next hop of a RIP device for each destination.

    In the template, each row of the table begins with the next hop, which is a neighbor. If a row
    begins with anything else, the program has a format of its own, and the result is empty.
    """
    rows = table(device, "routing_table")
    neighbors = required(device, "neighbors") or ()
    next_hops = {}
    for destination, row in rows.items():
        if destination == index_of(device) or not isinstance(row, (list, tuple)) or not row:
            continue
        next_hop = row[0]
        if next_hop not in neighbors:
            return {}
        next_hops[destination] = next_hop
    return next_hops


class NoLoops(Property):
    """Property that no message is routed in a loop.

    Routes may change while a message is in transit, so a message can return to a device without
    being in a loop. It counts as looping only when it takes the same link a third time. At the end
    of the run, the next hops in the routing tables must not form a cycle either.
    """

    name = "no_loops"
    sentence = "No route contains a loop."
    safety = True
    events_only = True

    def __init__(
        self,
        key: KeyFunction = identify_routed_message,
        paths: Callable[[Any], Mapping[int, Any]] = read_forward_path,
    ) -> None:
        """Create the property from two functions that read the program's messages and tables.

        `key` identifies a routed message. `paths` returns a device's next hop for each destination.
        A next hop that is not an integer is not followed.
        """
        super().__init__()
        self._identify = key
        self._read_next_hops = paths
        # Equal messages have the same key, so they can only be counted together. If a device sends
        # a message over a link more often than it has received it, it has started another one.
        self.sends_by_hop: dict[_Hop, int] = {}
        self.receipts_by_device: Counter[tuple[Hashable, int]] = Counter()
        self.starts_by_hop: Counter[_Hop] = Counter()
        self.messages_by_key: Counter[Hashable] = Counter()
        self._first_sends: dict[_Hop, Event] = {}
        self._route_count = 0

    def on_receive(self, event: Event) -> None:
        """Count a routed message that its receiver may forward."""
        key = self._identify(event.envelope)
        if key is not None:
            self.receipts_by_device[key, event.device] += 1

    def on_duplicate(self, event: Event) -> None:
        """Count a duplicate of a routed message as one more message."""
        key = self._identify(event.envelope)
        if key is not None:
            self.messages_by_key[key] += 1

    def on_send(self, event: Event) -> None:
        """Report a routed message that is sent over the same link a third time."""
        key = self._identify(event.envelope)
        if key is None:
            return
        sender = event.device
        receiver = event.envelope.destination
        hop = (key, sender, receiver)
        send_count = self.sends_by_hop.get(hop, 0) + 1
        self.sends_by_hop[hop] = send_count
        # Equal messages cannot be told apart. A send that no receipt accounts for starts another
        # message with this key, and each such message may use the link twice.
        if send_count > self.receipts_by_device[key, sender] + self.starts_by_hop[hop]:
            self.starts_by_hop[hop] += 1
            self.messages_by_key[key] += 1
        if send_count > 2 * self.messages_by_key[key]:
            self.violated(
                f"device {sender} sends the same message to device {receiver} a third time",
                self._first_sends[hop],
                event,
                notes=["first time", "third time"],
                about=[*_locate_aodv_routes(event.envelope), about.message(event, "destination")],
            )
        self._first_sends.setdefault(hop, event)

    def end(self, run: RunView) -> None:
        """Follow the next hops in all routing tables, and report a loop."""
        next_hops = {index_of(device): self._read_valid_hops(device) for device in run.devices}
        self._route_count = sum(len(hops) for hops in next_hops.values())
        for start, hops in next_hops.items():
            for destination in list(hops):  # Following a route removes its entries.
                if self.violation is None:
                    self._follow_route(next_hops, start, destination)

    def not_judged(self) -> str:
        """Return why there was no route to check, or an empty string if there was one."""
        if self._route_count or self.sends_by_hop:
            return ""
        return "there are no routes, and no message was routed"

    def looked_at(self) -> str:
        """Summarize how many routes, and how many hops of messages, were followed."""
        routes = words.plural(self._route_count, "route")
        hops = words.plural(sum(self.sends_by_hop.values()), "hop")
        return f"{routes}, {hops}"

    def _read_valid_hops(self, device: Any) -> dict[int, int]:
        """Return a device's next hop for each destination, without those that are not integers."""
        next_hops = self._read_next_hops(device)
        return {destination: hop for destination, hop in next_hops.items() if isinstance(hop, int)}

    def _follow_route(
        self, next_hops: dict[int, dict[int, int]], start: int, destination: int
    ) -> None:
        """Follow the next hops from `start` toward `destination`, and report a loop on the way.

        `next_hops` maps each device to its next hop for each destination. If there is no loop, the
        entries on this route are deleted from `next_hops`, so that later calls skip them.
        """
        path = []
        device = start
        while device != destination and destination in next_hops.get(device, {}):
            path.append(device)
            device = next_hops[device][destination]
            if device in path:
                loop = path[path.index(device) :]
                self._report_loop([*loop, device], destination)
                return
        for device in path:
            del next_hops[device][destination]

    def _report_loop(self, loop: list[int], destination: int) -> None:
        """Report a loop. `loop` lists its devices, and repeats the first device at the end."""
        members = loop[:-1]
        circle = " - ".join(str(device) for device in loop)
        attribute = "routing_table" if self._read_next_hops is read_next_hops else "forward_path"
        self.violated(
            f"the next hops of {words.devices(members)} toward device {destination} "
            f"lead in a circle: {circle}",
            about=[about.value(device, attribute, destination) for device in members],
        )


def _locate_aodv_routes(envelope: Envelope) -> list[about.Subject]:
    """Return the routing entries that a report about a looping `DataMessage` should point at.

    These are the entries for the message's final destination at its sender and at its receiver. For
    any other kind of message, the list is empty.
    """
    if not envelope.is_a("DataMessage"):
        return []
    destination = envelope.field("last")
    if not isinstance(destination, int):
        return []
    ends = (envelope.sender, envelope.destination)
    return [about.value(end, "forward_path", destination) for end in ends if isinstance(end, int)]
