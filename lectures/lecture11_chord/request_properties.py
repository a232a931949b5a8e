"""The properties of single requests in Chord: they take few hops, and a GET finds its data."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Event, about, words
from lectures.lecture11_chord.base_property import FINGER_RULE, ChordProperty
from lectures.lecture11_chord.blame import blame_get
from lectures.lecture11_chord.ring import CLIENT, DEFAULT_BITS

if TYPE_CHECKING:
    from emulators.api.lectures import RunView

RequestKey = tuple[str, Any]
"""Identifies a request by the class name of its messages and by its guid."""
Route = tuple[Event, ...]
"""The events of a request's messages, in order."""

_MAX_STORED_HOPS = 50
"""Only this many hops of a message are stored, since it may go in a circle forever."""


class FewHops(ChordProperty):
    """Property that a request takes at most as many hops as there are fingers.

    Only hops between nodes count. This is the worst-case bound, which holds for any choice of ids.
    The O(log n) bound of the Chord paper holds only with high probability, and is not checked.
    """

    name = "few_hops"
    sentence = "A request takes at most one hop for each bit of an address."
    events_only = True

    def __init__(self, bits: int = DEFAULT_BITS, client: int = CLIENT) -> None:
        super().__init__(bits, client)
        self.route_lengths: dict[tuple[int, RequestKey], int] = {}
        """The length of each of the `_routes`. It is public so that a search compares it."""
        self._routes: dict[tuple[int, RequestKey], Route] = {}
        """By node and request: the sends that have brought the request there."""
        self._routes_by_serial: dict[int, Route] = {}
        self._original_serials: dict[int, int] = {}
        """For each duplicate: the serial number of the message that it is a copy of."""
        self._request_count = 0
        self._max_hops = 0
        self._hops_by_get: dict[int, int] = {}
        """The hops of each GET, by the serial number of the client's message."""

    def average_get_hops(self) -> float | None:
        """Return the mean number of hops per GET, or None if there was no GET.

        PUTs are left out, because a node that hands data over makes their routes longer.
        """
        hop_counts = self._hops_by_get.values()
        return sum(hop_counts) / len(hop_counts) if hop_counts else None

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "12 requests, at most 3 of 6 hops"."""
        requests = words.plural(self._request_count, "request")
        return f"{requests}, at most {self._max_hops} of {self._bits} hops"

    def not_judged(self) -> str:
        """Return why there was nothing to check, or an empty string."""
        return "" if self._max_hops else "no request was passed on"

    def on_send(self, event: Event) -> None:
        """Start or extend the route of a request, and report it if it gets too long."""
        request = _identify_request(event)
        if request is None or event.envelope.destination == self._client:
            return
        route: Route
        if event.device == self._client:
            route = (event,)
            self._request_count += 1
        elif (event.device, request) in self._routes:
            route = (*self._routes[event.device, request], event)
        else:
            return  # The node has started this request itself.
        self._routes_by_serial[event.envelope.serial] = route

        class_name, guid = request
        hop_count = len(route) - 1  # The client's message is not a hop.
        self._max_hops = max(self._max_hops, hop_count)
        if class_name == "GetReqMessage":
            self._hops_by_get[route[0].envelope.serial] = hop_count
        if hop_count > self._bits:
            self._report_long_route(guid, route)

    def on_duplicate(self, event: Event) -> None:
        """Record that a duplicate has come by the same route as its original."""
        duplicate = event.envelope
        self._original_serials[duplicate.serial] = duplicate.original

    def on_receive(self, event: Event) -> None:
        """Store the route by which a request has reached a node."""
        request = _identify_request(event)
        serial = event.envelope.serial
        original_serial = self._original_serials.get(serial, serial)
        route = self._routes_by_serial.get(original_serial)
        if request is not None and route is not None:
            self._routes[event.device, request] = route
            self.route_lengths[event.device, request] = len(route)

    def _report_long_route(self, guid: Any, route: Route) -> None:
        """Report a route with too many hops. If it ends in a circle, show only the circle."""
        if circle := _find_final_circle(route):
            devices = [send.device for send in circle]
            devices.append(circle[-1].envelope.destination)
            path = " to ".join(f"device {device}" for device in devices)
            self.violated(
                f"the request for {guid} goes in a circle: from {path}",
                *circle,
                about=[about.message(send, "destination") for send in circle],
            )
            return
        first_hop = route[1]
        self.violated(
            f"the request for {guid} takes hop number {len(route) - 1}; "
            f"{self._bits} are enough for 2**{self._bits} addresses",
            *route,
            hint=FINGER_RULE,
            about=about.message(first_hop, "destination"),
        )


def _identify_request(event: Event) -> RequestKey | None:
    """Return the class name and the guid of a PUT or GET, or None for any other message."""
    for class_name in ("PutMessage", "GetReqMessage"):
        if event.envelope.is_a(class_name):
            guid = event.envelope.required("guid")
            return None if guid is None else (class_name, guid)
    return None


def _find_final_circle(route: Route) -> Route:
    """Return the circle with which a route ends, or an empty tuple if there is none.

    A route ends in a circle if its last send goes to a device that has sent the request before.
    """
    destination = route[-1].envelope.destination
    for start in reversed(range(len(route))):
        if route[start].device == destination:
            return route[start:]
    return ()


class DataFound(ChordProperty):
    """Property that a client gets the data that it has stored."""

    name = "data_found"
    sentence = "The client eventually receives the data that it asks for."
    events_only = True

    def __init__(self, bits: int = DEFAULT_BITS, client: int = CLIENT) -> None:
        super().__init__(bits, client)
        self.stored_data: dict[int, Any] = {}
        self.awaited_guids: set[Any] = set()
        # These three are about the latest GET for each guid.
        self._requests: dict[int, Event] = {}
        self._answers: dict[int, Event] = {}
        self._routes: dict[int, Route] = {}
        self._announcements: tuple[Event, ...] = ()
        self._is_live = False
        self._awaits_first_request = False

    def on_live(self, event: Event) -> None:
        """Record that a user directs the client, and may look a key up before storing it."""
        if not self._is_live:  # The automatic client no longer asks again after a wrong answer.
            self._awaits_first_request = True
            for guid in self.awaited_guids:
                request = self._requests.get(guid)
                if request is not None and self.is_within_timeout(event.time - request.time):
                    del self._requests[guid]
        self._is_live = True

    def on_request(self, event: Event) -> None:
        """Record that any further GET is the user's, and not the last of the automatic client."""
        self._awaits_first_request = False

    def on_send(self, event: Event) -> None:
        """Record what the client stores and requests, and what the nodes answer."""
        message = event.envelope
        if event.device != self._client:
            guid = _read_guid(event, "GetRspMessage")
            if guid is not None:
                self._answers[guid] = event
        elif message.is_a("PutMessage"):
            self._record_put(message.required("guid"), message.required("data"))
        elif message.is_a("GetReqMessage") and not self._awaits_first_request:
            self.awaited_guids.add(message.required("guid"))
            self._requests[message.required("guid")] = event

    def _record_put(self, guid: Any, data: Any) -> None:
        """Record the data that the client stores under a guid, which a later GET must return."""
        self.stored_data[guid] = data
        if self._is_live:  # An earlier GET for this guid was right to find nothing.
            self.awaited_guids.discard(guid)
            self._requests.pop(guid, None)

    def on_receive(self, event: Event) -> None:
        """Extend the route of a GET or of a JOIN, or record that the client has the right data."""
        message = event.envelope
        requested_guid = _read_guid(event, "GetReqMessage")
        if requested_guid is not None:
            is_new_request = message.sender == self._client
            route = () if is_new_request else self._routes.get(requested_guid, ())
            if len(route) < _MAX_STORED_HOPS:
                self._routes[requested_guid] = (*route, event)
        elif message.is_a("StabilizeMessage"):
            if len(self._announcements) < _MAX_STORED_HOPS:
                self._announcements += (event,)
        elif event.device == self._client and message.is_a("GetRspMessage"):
            guid = message.required("guid")
            if message.required("data") == self.stored_data.get(guid):
                self.awaited_guids.discard(guid)

    def end(self, run: RunView) -> None:
        """Report a GET for stored data that has not had the right answer in time."""
        requested_guids = self._requests.keys() & self.stored_data.keys()
        unanswered_guids = self.awaited_guids & requested_guids
        missing_guids = sorted(guid for guid in unanswered_guids if isinstance(guid, int))
        for guid in missing_guids:
            if not self.may_still_answer(run, self._requests[guid].time):
                self._report_missing_data(run, guid)

        self._coverage = f"{len(requested_guids)} of {len(self.stored_data)} asked for and found"
        if missing_guids:
            self._unchecked_reason = (
                f"the client is still waiting for {words.listed(missing_guids)}"
            )
        elif not requested_guids:
            self._unchecked_reason = "the client has not asked for anything that it stored"

    def _report_missing_data(self, run: RunView, guid: int) -> None:
        """Report that the client's GET for a guid has not returned the stored data."""
        route = self._routes.get(guid, ())
        answer = self._answers.get(guid)
        self.violated(
            f"the client asked for {guid} "
            f"and did not get {words.format_value(self.stored_data[guid])}",
            self._requests[guid],
            about=blame_get(
                run, guid, route, answer, self._bits, self._client, self._announcements
            ),
        )


def _read_guid(event: Event, class_name: str) -> int | None:
    """Return the guid of an event's message, if the message has the class `class_name`.

    The result is None for any other message, and for a guid that is not an integer.
    """
    if not event.envelope.is_a(class_name):
        return None
    guid = event.envelope.field("guid")
    return guid if isinstance(guid, int) else None
