"""Reference solution for lecture 12: route requests and route replies in AODV.

The rule numbers refer to docs/lectures/12.md.

A device forwards each request at most once, and its reverse path points to the neighbor that
delivered the first copy. The reverse paths for a request therefore form a tree rooted at `first`.

The *cost* of a route is the pair (-sequence number, hops), so a newer route is cheaper, and among
equally new routes a shorter one is cheaper. A device switches only to a cheaper route.

This prevents loops. A device that learns a route from a neighbor has a higher cost than that
neighbor because its route is one hop longer, and the neighbor's cost never increases. The cost
therefore falls with every hop, so the next hops cannot form a loop. If a newer reply changes the
route while data is in transit, the data may visit a device twice. The cost is lower on the second
visit, so the data still arrives.
"""

from dataclasses import dataclass

import exercises.exercise12 as template
from emulators.api.students import Medium, MessageStub


class AodvNode(template.AodvNode):
    """A device that finds routes."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.broadcast_id = 0  # the id of this device's latest request
        self.sequence_number = 0  # the sequence number of this device's latest reply
        self.bcast_ids: list[tuple[int, int]] = []  # (first, broadcast id)
        self.reverse_path: dict[tuple[int, int], int] = {}  # (first, broadcast id) -> neighbor
        self.cost: dict[int, tuple[int, int]] = {}  # last -> cost of the forward path

    def next_hop(self, last: int) -> int | None:
        return self.forward_path.get(last)

    def appearance(self):
        """Show the length of the most recently added route."""
        values = {}
        if self.cost:
            last = list(self.cost)[-1]
            _, hops = self.cost[last]
            values[f"route to {last}:"] = f"{hops} hops" if hops > 1 else f"{hops} hop"
        return {"values": values}

    # Task 2: the request

    def send_route_request(self, last: int) -> None:
        """Send a request with a new broadcast id to all neighbors (rule 1)."""
        self.broadcast_id += 1
        self.bcast_ids.append((self.index, self.broadcast_id))
        for neighbor in self.neighbors:
            request = AodvRreqMessage(self.index, neighbor, self.index, last, self.broadcast_id)
            self.medium.send(request)

    def handle_route_request(self, ingoing: "AodvRreqMessage") -> None:
        """Drop duplicates (rule 2). Answer or forward new requests (rule 3)."""
        request_id = (ingoing.first, ingoing.broadcast_id)
        if request_id in self.bcast_ids:
            return
        self.bcast_ids.append(request_id)
        self.reverse_path[request_id] = ingoing.source
        if not self.reply(ingoing):
            self.send_on(ingoing)

    def reply(self, request: "AodvRreqMessage") -> bool:
        """Answer a request if this device is `last`. Return True if a reply was sent."""
        if request.last != self.index:
            return False
        self.sequence_number += 1
        self.send_reply(request, self.sequence_number, 0)
        return True

    def send_reply(self, request: "AodvRreqMessage", sequence_number: int, hops: int) -> None:
        self.medium.send(
            AodvRrepMessage(
                self.index,
                request.source,
                request.first,
                request.last,
                request.broadcast_id,
                sequence_number,
                hops,
            )
        )

    def send_on(self, request: "AodvRreqMessage") -> None:
        """Forward a request to all neighbors except the one that sent it."""
        came_from = request.source
        request.source = self.index
        for neighbor in self.neighbors:
            if neighbor != came_from:
                request.destination = neighbor
                self.medium.send(request)

    # Tasks 3 and 4: the reply and the data

    def handle_route_reply(self, ingoing: "AodvRrepMessage") -> None:
        """Record the route, then forward the reply (rule 4) or send the cached data (rule 5)."""
        ingoing.hops += 1
        self.learn_route(ingoing)
        if ingoing.first == self.index:
            self.send_waiting_data(ingoing.last)
        else:
            ingoing.destination = self.reverse_path[(ingoing.first, ingoing.broadcast_id)]
            ingoing.source = self.index
            self.medium.send(ingoing)

    def learn_route(self, reply: "AodvRrepMessage") -> None:
        """Adopt the route offered by a reply if it is better than the current one (rule 6)."""
        cost = (-reply.sequence_number, reply.hops)  # newer first, then shorter
        if reply.last not in self.cost or cost < self.cost[reply.last]:
            self.cost[reply.last] = cost
            self.forward_path[reply.last] = reply.source

    def send_waiting_data(self, last: int) -> None:
        ready = [message for message in self.outgoing_message_cache if message.last == last]
        self.outgoing_message_cache = [
            message for message in self.outgoing_message_cache if message.last != last
        ]
        for message in ready:
            self.send_data(message)


class HeadStartAodvNode(AodvNode):
    """Gives device 0 a head start so that its route discovery is easy to watch."""

    HEAD_START = 12  # in virtual seconds (async) or rounds (sync)

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.is_early = index > 0

    def send_data(self, message: template.DataMessage) -> None:
        if self.is_early:  # this device's own data, from `run`
            self.is_early = False
            self.medium.set_timer(self.HEAD_START, lambda: self.send_data(message))
        else:
            super().send_data(message)

    def appearance(self):
        role = None
        if self.broadcast_id and not self.outgoing_message_cache:
            role = "source"
        elif self.sequence_number:
            role = "target"
        return {"role": role, "bold": True, **super().appearance()}


class ImprovedAodvNode(AodvNode):
    """Task 5: a device that knows a route to `last` replies on its behalf and stops the flood.

    The reply carries the cost of that device's route, so the cost still falls with every hop.
    """

    def reply(self, request: "AodvRreqMessage") -> bool:
        if request.last in self.cost:
            age, hops = self.cost[request.last]
            self.send_reply(request, -age, hops)
            return True
        return super().reply(request)


class RepairingAodvNode(AodvNode):
    """Task 6: reroutes data when a device on its route goes offline.

    The destination acknowledges all data. A sender that gets no acknowledgment in time discards its
    route, requests a new one, and sends the data again. The new request cannot pass through the
    offline device, and its reply has the highest sequence number, so it replaces the old routes.
    """

    PATIENCE = 3.0  # the acknowledgment timeout, in virtual seconds

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.confirmed: set[int] = set()  # the devices that have acknowledged this device's data

    def send_data(self, message: template.DataMessage) -> None:
        if not isinstance(message, TracedDataMessage):  # this device's own data, from `run`
            message = TracedDataMessage(self.index, message.last, message.data)
            self.medium.set_timer(self.PATIENCE, lambda: self.send_again(message))
        super().send_data(message)

    def send_again(self, message: "TracedDataMessage") -> None:
        if message.last in self.confirmed:
            return
        self.forward_path.pop(message.last, None)
        self.cost.pop(message.last, None)
        self.send_data(TracedDataMessage(self.index, message.last, message.data))
        self.medium.set_timer(self.PATIENCE, lambda: self.send_again(message))

    def handle_ingoing(self, ingoing: MessageStub) -> bool:
        if isinstance(ingoing, TracedDataMessage) and ingoing.last == self.index:
            if ingoing.data == CONFIRMED:
                self.confirmed.add(ingoing.first)
                return True
            self.send_data(TracedDataMessage(self.index, ingoing.first, CONFIRMED))
            if ingoing.data in self.saved_data:  # a duplicate
                return True
        return super().handle_ingoing(ingoing)


CONFIRMED = "it has arrived"  # the payload of an acknowledgment


class TracedDataMessage(template.DataMessage):
    """A data message that names its original sender so that it can be acknowledged."""

    def __init__(self, first: int, last: int, data: str):
        super().__init__(first, first, last, data)
        self.first = first


@dataclass
class AodvRreqMessage(template.AodvRreqMessage):
    """A route request, identified by the pair (first, broadcast_id)."""

    broadcast_id: int

    def __str__(self):
        return f"{super().__str__()}, id {self.broadcast_id}"


@dataclass
class AodvRrepMessage(template.AodvRrepMessage):
    """A reply to the request (first, broadcast_id)."""

    broadcast_id: int
    sequence_number: int  # assigned by `last`; a newer reply has a higher number
    hops: int  # the distance from the sender to `last`

    def __str__(self):
        return f"{super().__str__()}, sequence number {self.sequence_number}, hops {self.hops}"
