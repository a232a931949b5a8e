"""Reads from a graded run how requests, replies and data have traveled, one hop at a time.

As in the lecture, a route leads from device `first`, which asks for it, to device `last`.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache
from itertools import permutations
from typing import TYPE_CHECKING, Any, NamedTuple

from emulators.api.lectures import Event, Missing, about, required

if TYPE_CHECKING:
    from emulators.api.scripts import Trace
    from emulators.api.suites import GradedRun

REQUEST = "AodvRreqMessage"
REPLY = "AodvRrepMessage"
DATA = "DataMessage"
MESSAGES = (REQUEST, REPLY, DATA)

ADDRESS_FIELDS = ("_source", "_destination")


class Hop(NamedTuple):
    """The sending or the receipt of a message, with the two ends of the route that it is about."""

    event: Event
    first: Any
    """The device that asks for the route. A `DataMessage` does not name it, so it may be None."""
    last: Any
    """The device to which the route leads."""

    @property
    def device(self) -> int:
        """The device that sends or receives the message."""
        return self.event.device

    @property
    def receiver(self) -> Any:
        """The device to which the message is addressed on this hop."""
        return self.event.envelope.destination

    @property
    def ends(self) -> tuple[Any, Any]:
        """The devices `first` and `last`, which a request has in common with its replies."""
        return self.first, self.last


def list_hops(run: GradedRun, kind: str, of: str) -> list[Hop]:
    """Return a hop for each send or receipt of a message of the class named `of`.

    `kind` is "send" or "receive". Raises `Missing` if the program lacks that class, or if the class
    lacks the field `first` or `last`.
    """
    events = _list_events(run.trace, kind, of)
    if not events:
        next(run.messages(kind, of), None)  # This raises `Missing` if there is no such class.
    if of == DATA:
        return [Hop(event, first=None, last=event.envelope.required("last")) for event in events]
    try:
        return _read_hops(run.trace, kind, of, "first", "last")
    except Missing:
        # The original course lets students name these fields.
        if run.is_original and (names := infer_field_names(run, events, of)):
            return _read_hops(run.trace, kind, of, names["first"], names["last"])
        raise


# The checks of one run ask for the same lists again and again. These caches hold those of one run:
# the sends and the receipts of each class.


@lru_cache(maxsize=6)
def _list_events(trace: Trace, kind: str, class_name: str) -> list[Event]:
    return [event for event in trace.of(kind) if event.envelope.is_a(class_name)]


@lru_cache(maxsize=4)
def _read_hops(
    trace: Trace, kind: str, class_name: str, first_field: str, last_field: str
) -> list[Hop]:
    """Return the hops of one class of messages, given the fields that hold their routes' ends."""
    return [
        Hop(event, event.envelope.required(first_field), event.envelope.required(last_field))
        for event in _list_events(trace, kind, class_name)
    ]


def infer_field_names(run: GradedRun, events: Sequence[Event], kind: str) -> dict[str, str]:
    """Guess what a student calls the fields `first` and `last` of a request or a reply.

    `events` have messages of the class `kind`, which is `REQUEST` or `REPLY`. The result maps
    "first" and "last" to the student's names, and is empty if no pair of integer fields fits.

    In requests, a pair fits if it always holds a device and a destination for which that device has
    handled data. In replies, it must always hold the two ends of some request.
    """
    if kind == REQUEST:
        data_hops = list_hops(run, "send", DATA) + list_hops(run, "receive", DATA)
        possible_ends = {(hop.device, hop.last) for hop in data_hops}
    else:
        possible_ends = {hop.ends for hop in list_hops(run, "send", REQUEST)}
    messages = [event.envelope.fields for event in events]
    for first_field, last_field in permutations(_list_integer_fields(messages), 2):
        if all((fields[first_field], fields[last_field]) in possible_ends for fields in messages):
            return {"first": first_field, "last": last_field}
    return {}


def _list_integer_fields(messages: Sequence[dict[str, Any]]) -> list[str]:
    """Return the names of the fields that hold an integer in all messages, except the addresses."""
    names = [name for name in messages[0] if name not in ADDRESS_FIELDS]
    return [name for name in names if all(isinstance(fields.get(name), int) for fields in messages)]


def list_original_requests(run: GradedRun) -> list[Hop]:
    """Return the sends of route requests by the devices that started them, not by forwarders."""
    return [hop for hop in list_hops(run, "send", REQUEST) if hop.device == hop.first]


def list_discovery_hops(run: GradedRun, kind: str, class_name: str, request: Hop) -> list[Hop]:
    """Return the hops of one `kind` and class that belong to the same discovery as `request`."""
    return [hop for hop in list_hops(run, kind, class_name) if hop.ends == request.ends]


def locate_stalled_discovery(run: GradedRun, request: Hop) -> list[about.Subject]:
    """Return the subjects that show where the discovery that began with `request` has stopped."""
    farthest_hop = _find_farthest_hop(run, request)
    return [about.ignored(farthest_hop.event), about.missing(request.device, DATA)]


def _find_farthest_hop(run: GradedRun, request: Hop) -> Hop:
    """Return the hop that shows how far the route discovery that began with `request` has come.

    That is the last receipt of a reply, or else the arrival of the request at its destination, or
    else the last receipt of the request anywhere.
    """
    request_receipts = list_discovery_hops(run, "receive", REQUEST, request)
    try:
        reply_receipts = list_discovery_hops(run, "receive", REPLY, request)
    except Missing:  # Replies belong to a later task.
        reply_receipts = []
    if reply_receipts:
        return reply_receipts[-1]
    for receipt in request_receipts:
        if receipt.device == receipt.last:
            return receipt
    return request_receipts[-1] if request_receipts else request


def get_neighbors(run: GradedRun, device: int) -> set[int]:
    """Return a device's final neighbors. Raises `Missing` if it has no attribute `neighbors`."""
    return set(required(run.devices[device], "neighbors") or ())


def find_early_quitters(run: GradedRun) -> set[int]:
    """Return the devices whose `run` has returned without sending or receiving a `QuitMessage`."""
    events = run.trace.of("send", "receive")
    notified_devices = {event.device for event in events if event.envelope.is_a("QuitMessage")}
    ended_devices = {event.device for event in run.trace.of("end")}
    return ended_devices - notified_devices - {None}
