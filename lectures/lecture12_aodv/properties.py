"""The properties of AODV: the data of every device arrives, and is saved once.

Each device has one piece of data, for a destination that it chooses at random. In a live run, the
devices send only the data that the user asks for.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Hashable
from typing import TYPE_CHECKING, Any, NamedTuple

from emulators.api.lectures import Event, about, frozen, index_of, required, words
from lectures.lecture02_routing.forwarding import Delivery, identify_routed_message
from lectures.lecture02_routing.network import (
    Network,
    compute_distances,
    list_pending_messages,
    read_network,
)

if TYPE_CHECKING:
    from emulators.api.lectures import RunView

_NO_ROUTE_LEFT = "a crash has left no route for its data"


class _RequestedData(NamedTuple):
    """A piece of data that the user of a live run has asked device `first` to send to `last`."""

    first: int
    last: int
    data: Any

    @property
    def key(self) -> tuple[int, Any]:
        """The key by which `Delivery` knows the messages that carry this data."""
        return self.last, self.data


def locate_stalled_data(event: Event, last: object) -> list[about.Subject]:
    """Return the subjects that show why data for device `last` gets no further than an event.

    These are the message, and the entry for `last` in the routing table of the event's device.
    """
    subjects = [_locate_hop(event)]
    if isinstance(last, int) and event.device != last:
        subjects.append(about.value(event.device, "forward_path", last))
    return subjects


def _locate_hop(event: Event) -> about.Subject:
    """Return the subject to blame if a message gets no further than `event`.

    After a receipt, the receiver has ignored the message. After a send, the address is suspect.
    """
    if event.kind == "receive":
        return about.ignored(event)
    return about.message(event, "destination")


class DataArrives(Delivery):
    """Property that the one piece of data that each device has reaches its destination.

    Every device's data must arrive, so never sending it is also a violation. A device is exempt if
    it has crashed, or if crashes have left it without a route. Other data, such as acknowledgments,
    is not checked. A run that reaches a limit while new information is still in transit does not
    violate the property. In a live run, only the data that you asked for is checked.
    """

    sentence = "The data of every device arrives at its destination."
    events_only = True

    def __init__(self, patient: bool = False) -> None:
        """Set whether missing data is excused if the run is stopped with messages in transit."""
        super().__init__()
        self._is_patient = patient
        # A device's first request, or else its first data, shows the destination of its own data.
        self.destinations: dict[int, int] = {}
        self.data_keys: dict[int, Hashable] = {}  # of each device's own data, once it has left
        self.crashed: set[int] = set()

        # How far the route discovery of each device has come.
        self._first_requests: dict[int, Event] = {}
        self._request_arrivals: dict[int, Event] = {}
        self._latest_reply_receipts: dict[int, Event] = {}
        # How far each piece of data has come, by its key.
        self._latest_sends: dict[Hashable, Event] = {}

        self._exemption_reasons: dict[int, str] = {}
        self._arrived_count = 0
        self._requested_count = 0
        self._was_stopped_early = False
        self._is_live = False

    def on_live(self, event: Event) -> None:
        """Record that the run is live, so that the devices have no data of their own."""
        self._is_live = True

    def on_crash(self, event: Event) -> None:
        """Record that no route can lead through a device any more."""
        self.crashed.add(event.device)

    def on_send(self, event: Event) -> None:
        """Learn the destination of a device's own data, and follow all data that is sent."""
        device = event.device
        envelope = event.envelope
        # The first request that a device sends for itself shows where its own data has to go.
        if device not in self.destinations and envelope.is_a("AodvRreqMessage"):
            if envelope.required("first") == device:
                self.destinations[device] = envelope.required("last")
                self._first_requests[device] = event
            return
        key = identify_routed_message(envelope)
        if key is None:
            return
        if device not in self.data_keys:
            self._recognize_own_data(event, key)
        super().on_send(event)

    def _recognize_own_data(self, send: Event, key: Hashable) -> None:
        """Record `key` as the sender's own data, if that is what the message in `send` carries.

        The data is not the sender's own if the sender has received it from another device, or if it
        goes to another destination than the one for which the sender has requested a route.
        """
        device = send.device
        last = self._get_destination(send.envelope)
        is_forwarded = (key, device) in self.holders
        if is_forwarded:
            return
        own_destination = self.destinations.setdefault(device, last)
        if last == own_destination:
            self.data_keys[device] = key

    def on_receive(self, event: Event) -> None:
        """Follow the route discoveries of devices that have not sent their data, and all data."""
        envelope = event.envelope
        first = envelope.fields.get("first")
        # If device `first` never sends its data, the report shows the last reply that was on the
        # way to it, or else the arrival of its request at the destination.
        if isinstance(first, int) and first not in self.data_keys:
            if envelope.is_a("AodvRrepMessage"):
                self._latest_reply_receipts[first] = event
            elif envelope.fields.get("last") == event.device:
                self._request_arrivals.setdefault(first, event)
        super().on_receive(event)

    def _count_copies(self, event: Event, key: Hashable, change: int) -> None:
        """Add `change` to the number of copies of some data that are in transit.

        If a copy is added, the event is also stored as the latest send of that data.
        """
        super()._count_copies(event, key, change)
        if change > 0:
            self._latest_sends[key] = event

    def end(self, run: RunView) -> None:
        """Report data that has not left its device, or has not arrived."""
        if self._is_live:
            self._check_requested_data(run)
        else:
            self._check_own_data(run)

    def _may_still_arrive(self, run: RunView) -> bool:
        """Return whether missing data is excused, because the run was stopped too early to tell."""
        return self._is_patient and bool(list_pending_messages(run))

    def _read_surviving_network(self, run: RunView) -> Network:
        """Return the neighbors of each device, without those that have crashed."""
        network = read_network(run)
        return {device: set(neighbors) - self.crashed for device, neighbors in network.items()}

    # -- the devices' own data

    def _check_own_data(self, run: RunView) -> None:
        """Report a device whose data has not arrived, preferably one that has never sent it."""
        unserved_devices = [device for device in run.ids if not self._has_data_arrived(device)]
        self._arrived_count = len(run.ids) - len(unserved_devices)
        if unserved_devices and self.crashed:
            self._exempt_victims_of_crashes(run, unserved_devices)
        failing_devices = [
            device for device in unserved_devices if device not in self._exemption_reasons
        ]
        self._was_stopped_early = bool(failing_devices) and self._may_still_arrive(run)
        if not failing_devices or self._was_stopped_early:
            return

        summary = f"{self._arrived_count} of {len(run.ids)} arrived"
        silent_devices = [device for device in failing_devices if device not in self.data_keys]
        if silent_devices:
            self._report_unsent_data(silent_devices, summary)
        else:
            self._report_undelivered_data(failing_devices[0], summary)

    def _has_data_arrived(self, device: int) -> bool:
        """Return whether a device has sent its own data, and that has reached its destination."""
        return device in self.data_keys and not self.undelivered[self.data_keys[device]]

    def _exempt_victims_of_crashes(self, run: RunView, devices: list[int]) -> None:
        """Exempt those of `devices` that have crashed, or have no route left for their data."""
        network = self._read_surviving_network(run)
        for device in devices:
            if device in self.crashed:
                self._exemption_reasons[device] = "it has crashed"
            elif device in self.destinations:
                reachable_devices = compute_distances(network, device)
                if self.destinations[device] not in reachable_devices:
                    self._exemption_reasons[device] = _NO_ROUTE_LEFT

    def _report_unsent_data(self, devices: list[int], summary: str) -> None:
        """Report the `devices` that have never sent their data.

        The report traces the route discovery of the first of them. `summary` says how much data has
        arrived.
        """
        reason = f"the data of {words.devices(devices)} never left ({summary})"
        device = devices[0]
        missing_request = about.missing(device, "AodvRreqMessage")
        if device not in self._first_requests:
            hint = f"device {device} sends no AodvRreqMessage with its own index as `first`"
            self.violated(reason, hint=hint, about=missing_request)
            return
        farthest_event = self._find_farthest_discovery_event(device)
        subjects = [about.ignored(farthest_event), about.missing(device, "DataMessage")]
        if self.crashed:  # The crash may have swallowed its request, so it has to ask again.
            subjects.insert(0, missing_request)
        self.violated(reason, self._first_requests[device], about=subjects)

    def _find_farthest_discovery_event(self, device: int) -> Event:
        """Return the event that shows how far a device's search for a route has come."""
        if device in self._latest_reply_receipts:
            return self._latest_reply_receipts[device]
        if device in self._request_arrivals:
            return self._request_arrivals[device]
        return self._first_requests[device]

    def _report_undelivered_data(self, device: int, summary: str) -> None:
        """Report where a device's data was last seen. `summary` says how much data has arrived."""
        key = self.data_keys[device]
        last = self.destinations[device]
        data_name = f"the data of device {device} for device {last}"
        # A dead end is an event after which a copy of the data was not passed on.
        if self.copies_in_transit[key] > 0 or not self._dead_ends[key]:
            send = self._latest_sends[key]
            link = f"from device {send.device} to device {send.envelope.destination}"
            reason = f"{data_name} is still in transit {link} ({summary})"
            self.violated(reason, send, about=locate_stalled_data(send, last))
            return

        event = self._dead_ends[key][-1]
        if event.kind != "receive" and event.envelope.destination in self.crashed:
            # The route is broken, so what is missing is a request for another one.
            subjects = [about.missing(device, "AodvRreqMessage"), _locate_hop(event)]
        else:
            subjects = locate_stalled_data(event, last)
        reason = f"{data_name} never arrives: it came as far as device {event.device} ({summary})"
        self.violated(reason, event, about=subjects)

    # -- the data of a live run

    def _check_requested_data(self, run: RunView) -> None:
        """Report data that the user of a live run has asked for, and that has not arrived."""
        network = self._read_surviving_network(run)
        self._requested_count = len(run.requests)
        for piece in _list_requested_data(run):
            first, last, _ = piece
            has_left = (piece.key, first) in self.holders
            if has_left and not self.undelivered[piece.key]:
                self._arrived_count += 1
            elif first in self.crashed or last not in compute_distances(network, first):
                self._exemption_reasons[first] = _NO_ROUTE_LEFT
            elif self._may_still_arrive(run):
                self._was_stopped_early = True
            elif has_left:
                self._report_undelivered_request(piece)
            else:
                reason = f"the data of device {first} for device {last} never left"
                self.violated(reason, about=about.missing(first, "DataMessage"))

    def _report_undelivered_request(self, piece: _RequestedData) -> None:
        """Report where a piece of data that the user has asked for was last seen."""
        # A dead end is an event after which a copy of the data was not passed on.
        dead_ends = self._dead_ends[piece.key]
        event = dead_ends[-1] if dead_ends else self._latest_sends[piece.key]
        self.violated(
            f"the data of device {piece.first} for device {piece.last} never arrives: "
            f"it came as far as device {event.device}",
            event,
            about=locate_stalled_data(event, piece.last),
        )

    # -- the summary

    def not_judged(self) -> str:
        """Return why the run had nothing to check, or an empty string if it had."""
        if self._was_stopped_early:
            return f"the run was stopped while messages were in transit ({self.looked_at()})"
        if self._is_live and not self._requested_count:
            return "no data was sent"
        return "" if self._arrived_count else "no data had a route"

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "7 of 8 arrived"."""
        expected_count = self._requested_count or self.number_of_devices
        return f"{self._arrived_count} of {expected_count} arrived"

    def exempt(self) -> dict[int, str]:
        """Return the devices whose data could not arrive, each with the reason."""
        return self._exemption_reasons


def _list_requested_data(run: RunView) -> list[_RequestedData]:
    """Return the data that the user of a live run has asked devices to send."""
    return [_RequestedData(request.device, *request.values) for request in run.requests]


class SavedOnce(DataArrives):
    """Property that a device saves the data that has arrived for it, and none of it twice.

    If several devices send the same data, it may be saved once for each of them. Once any device
    has crashed, a receiver does not have to save anything, because what it received might be just
    an acknowledgment.
    """

    name = "saved_once"
    sentence = "Data that arrives is saved once."

    def end(self, run: RunView) -> None:
        """Compare what the devices have saved with what was sent to them."""
        if self._is_live:
            self._requested_count = len(run.requests)
        saved_data = {index_of(device): _read_saved_data(device) for device in run.devices}
        for (destination, data), sender_count in self._count_senders(run).items():
            save_count = saved_data.get(destination, []).count(data)
            if save_count > sender_count:
                self._report_saved_too_often(destination, data, save_count)
            if self.undelivered[destination, data]:
                continue
            self._arrived_count += sender_count
            # After a crash, what the destination has received might be just an acknowledgment.
            if not saved_data[destination] and not self.crashed and not list_pending_messages(run):
                self._report_nothing_saved(destination, data)

    def _count_senders(self, run: RunView) -> Counter[Any]:
        """Return how many devices have sent each piece of data, keyed by (destination, data)."""
        if not self._is_live:
            return Counter(self.data_keys.values())
        keys = [piece.key for piece in _list_requested_data(run)]
        return Counter(key for key in keys if key in self._latest_sends)

    def _report_saved_too_often(self, device: int, data: Hashable, save_count: int) -> None:
        self.violated(
            f"device {device} has saved {words.format_value(data)} {save_count} times",
            self._latest_sends[device, data],
            about=about.value(device, "saved_data"),
        )

    def _report_nothing_saved(self, device: int, data: Hashable) -> None:
        last_send = self._latest_sends[device, data]
        self.violated(
            f"device {device} has received {words.format_value(data)} but has saved nothing",
            last_send,
            about=[about.ignored(last_send), about.value(device, "saved_data")],
        )


def _read_saved_data(device: Any) -> list[Hashable]:
    """Return hashable copies of the items in a device's `saved_data`.

    Raises `Missing` if the device lacks that attribute.
    """
    saved_data = required(device, "saved_data") or ()
    return [frozen(item) for item in saved_data]
