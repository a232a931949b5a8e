"""Properties of AODV: the data of every device arrives, and is saved once."""

from __future__ import annotations

from collections import Counter
from collections.abc import Hashable
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Event, about, frozen, index_of, required, words
from lectures.lecture02_routing.forwarding import Delivery, identify_routed_message
from lectures.lecture02_routing.network import (
    compute_distances,
    list_pending_messages,
    read_network,
)

if TYPE_CHECKING:
    from emulators.api.lectures import RunView


def about_data(event: Event, last: int) -> list[about.Subject]:
    """Return what the last event of data that does not arrive is about: the route there."""
    hop = about.ignored(event) if event.kind == "receive" else about.message(event, "destination")
    if event.device == last or not isinstance(last, int):
        return [hop]
    return [hop, about.value(event.device, "forward_path", last)]


class DataArrives(Delivery):
    """Property that the one piece of data that each device has reaches its destination.

    Every device's data must arrive, so never sending it is also a violation. A device is exempt if
    it has crashed, or if crashes have left it without a route. Other data, such as acknowledgments,
    is not checked. A run that reaches a limit while new information is still in transit does not
    violate the property. In a live run, only the data that you asked for is checked.
    """

    # A device's first request, or else its first data, shows whom its piece is for. The exception
    # for a run that reaches a limit applies only if the property is `patient`, as the lecture's is.
    sentence = "The data of every device arrives at its destination."
    events_only = True

    def __init__(self, patient: bool = False) -> None:
        super().__init__()
        self._patient = patient
        self.wanted: dict[int, int] = {}
        self.pieces: dict[int, Hashable] = {}
        self.crashed: set[int] = set()
        self._asked: dict[int, Event] = {}
        self._replies: dict[int, Event] = {}  # the last that was received, by its `first`
        self._requests: dict[int, Event] = {}  # likewise, at its `last`
        self._last_hop: dict[Hashable, Event] = {}
        self._exempt: dict[int, str] = {}
        self._arrived, self._is_early = 0, False
        self._is_live, self._by_hand = False, 0

    def on_live(self, event: Event) -> None:
        """Note that the devices have no data of their own."""
        self._is_live = True

    def on_crash(self, event: Event) -> None:
        """Note that no way leads through a device any more."""
        self.crashed.add(event.device)

    def on_send(self, event: Event) -> None:
        """Note whom the data of a device is for, and follow it."""
        device, envelope = event.device, event.envelope
        if device not in self.wanted and envelope.is_a("AodvRreqMessage"):
            if envelope.required("first") == device:
                self.wanted[device] = envelope.required("last")
                self._asked[device] = event
        elif (key := identify_routed_message(envelope)) is not None:
            if device not in self.pieces:
                last = self._get_destination(envelope)
                if (key, device) not in self.holders and self.wanted.setdefault(
                    device, last
                ) == last:
                    self.pieces[device] = key
            super().on_send(event)

    def on_receive(self, event: Event) -> None:
        """Note how far the search of a device for its route has come, and follow its data."""
        envelope = event.envelope
        first = envelope.fields.get("first")
        if isinstance(first, int) and first not in self.pieces:
            if envelope.is_a("AodvRrepMessage"):
                self._replies[first] = event
            elif envelope.fields.get("last") == event.device:
                self._requests.setdefault(first, event)
        super().on_receive(event)

    def _count_copies(self, event: Event, key: Hashable, change: int) -> None:
        super()._count_copies(event, key, change)
        if change > 0:
            self._last_hop[key] = event

    def end(self, run: RunView) -> None:
        """Report data that has not left its device, or has not arrived."""
        if self._is_live:
            self._judge_requests(run)
            return
        late = [
            index
            for index in run.ids
            if index not in self.pieces or self.undelivered[self.pieces[index]]
        ]
        self._arrived = len(run.ids) - len(late)
        if late and self.crashed:
            self._excuse(run, late)
        late = [index for index in late if index not in self._exempt]
        self._is_early = bool(late and self._patient and list_pending_messages(run))
        if not late or self._is_early:
            return
        count = f"{self._arrived} of {len(run.ids)} arrived"
        if kept := [index for index in late if index not in self.pieces]:
            self._report_kept(kept, count)
            return
        key = self.pieces[late[0]]
        data = f"the data of device {late[0]} for device {self.wanted[late[0]]}"
        if self.copies_in_transit[key] > 0 or not self._dead_ends[key]:
            event = self._last_hop[key]
            ends = f"from device {event.device} to device {event.envelope.destination}"
            to = f"is still in transit {ends}"
            subjects = about_data(event, self.wanted[late[0]])
            self.violated(f"{data} {to} ({count})", event, about=subjects)
            return
        event = self._dead_ends[key][-1]
        subjects = about_data(event, self.wanted[late[0]])
        if event.kind != "receive" and event.envelope.destination in self.crashed:
            subjects = [about.missing(late[0], "AodvRreqMessage"), *subjects[:1]]  # another way
        reason = f"{data} never arrives: it came as far as device {event.device} ({count})"
        self.violated(reason, event, about=subjects)

    def requested(self, run: RunView) -> list[tuple[int, int, Any]]:
        """Return the pieces of a live run: from whom, for whom, and the data."""
        pieces = [(request.device, *request.values) for request in run.requests]
        self._by_hand = len(pieces)
        return pieces

    def _judge_requests(self, run: RunView) -> None:
        """Report a piece of a live run that has not arrived."""
        links = {at: set(near) - self.crashed for at, near in read_network(run).items()}
        for first, last, data in self.requested(run):
            key = last, data
            if (key, first) in self.holders and not self.undelivered[key]:
                self._arrived += 1
            elif first in self.crashed or last not in compute_distances(links, first):
                self._exempt[first] = "a crash has left no route for its data"
            elif self._patient and list_pending_messages(run):
                self._is_early = True
            elif (key, first) not in self.holders:
                reason = f"the data of device {first} for device {last} never left"
                self.violated(reason, about=about.missing(first, "DataMessage"))
            else:
                event = (self._dead_ends[key] or [self._last_hop[key]])[-1]
                reason = (
                    f"the data of device {first} for device {last} never arrives: "
                    "it came as far as device"
                )
                self.violated(f"{reason} {event.device}", event, about=about_data(event, last))

    def _excuse(self, run: RunView, late: list[int]) -> None:
        """Exempt the devices whose data has no way but through crashed devices."""
        links = {at: set(near) - self.crashed for at, near in read_network(run).items()}
        for index in late:
            if index in self.crashed:
                self._exempt[index] = "it has crashed"
            elif index in self.wanted and self.wanted[index] not in compute_distances(links, index):
                self._exempt[index] = "a crash has left no route for its data"

    def _report_kept(self, kept: list[int], count: str) -> None:
        reason = f"the data of {words.devices(kept)} never left ({count})"
        first = kept[0]
        if first in self._asked:
            farthest = self._replies.get(first) or self._requests.get(first) or self._asked[first]
            subjects = [about.ignored(farthest), about.missing(first, "DataMessage")]
            if self.crashed:  # then it has to ask again
                subjects.insert(0, about.missing(first, "AodvRreqMessage"))
            self.violated(reason, self._asked[first], about=subjects)
        else:
            hint = f"device {first} sends no AodvRreqMessage with its own index as `first`"
            self.violated(reason, hint=hint, about=about.missing(first, "AodvRreqMessage"))

    def not_judged(self) -> str:
        """Return why the data was not judged, or an empty text."""
        if self._is_early:
            return f"the run was stopped while messages were in transit ({self.looked_at()})"
        if self._is_live and not self._by_hand:
            return "no data was sent"
        return "" if self._arrived else "no data had a route"

    def looked_at(self) -> str:
        """Return how many pieces have arrived."""
        return f"{self._arrived} of {self._by_hand or self.number_of_devices} arrived"

    def exempt(self) -> dict[int, str]:
        """Return the devices whose data had no way."""
        return self._exempt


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
        saved = {
            index_of(device): [*map(frozen, required(device, "saved_data") or ())]
            for device in run.devices
        }
        pieces: Counter[Any] = Counter(self.pieces.values())
        if self._is_live:
            keys = (piece[1:] for piece in self.requested(run))
            pieces = Counter(key for key in keys if key in self._last_hop)
        for (last, data), senders in pieces.items():
            if (times := saved.get(last, []).count(data)) > senders:
                self.violated(
                    f"device {last} has saved {words.format_value(data)} {times} times",
                    self._last_hop[last, data],
                    about=about.value(last, "saved_data"),
                )
            if not self.undelivered[last, data]:
                self._arrived += senders
                if not saved[last] and not self.crashed and not list_pending_messages(run):
                    reason = (
                        f"device {last} has received {words.format_value(data)} "
                        "but has saved nothing"
                    )
                    arrival = self._last_hop[last, data]
                    subjects = [about.ignored(arrival), about.value(last, "saved_data")]
                    self.violated(reason, arrival, about=subjects)
