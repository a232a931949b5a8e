"""The properties of voting in quorums: the quorums intersect, and the oldest request gets a vote.

They recognize the lecture's messages `Request(timestamp)`, `Yes` and `Release` by their names.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from emulators.api.lectures import Event, Missing, Property, about, words
from lectures.lecture16_coteries.protocol import StampedRequest

_NO_TIME = -1
"""Earlier than every timestamp, and than the time of every event."""


class VotingProperty(Property):
    """The base class of properties that read certain messages, which the program has to define."""

    messages: tuple[str, ...] = ()
    """The names of the message classes that the property reads."""
    _missing_classes: tuple[str, ...] = ()
    events_only = True

    @classmethod
    def create_for_program(cls, names: Mapping[str, Any]) -> VotingProperty:
        """Create the property for a program whose global variables are `names`.

        The property notes which of the message classes in `cls.messages` the program does not
        define, so that `begin` can report them.
        """
        instance = cls()
        instance._missing_classes = tuple(name for name in cls.messages if name not in names)
        return instance

    def begin(self, number_of_devices: int) -> None:
        """Prepare for a run. Raises `Missing` if the program lacks one of the message classes."""
        super().begin(number_of_devices)
        if self._missing_classes:
            name = self._missing_classes[0]
            raise Missing("the program", name, f"class {name}")


class IntersectingCoteries(VotingProperty):
    """Property that the sets of devices asked for permission all intersect.

    The quorum of an entry consists of the device itself and the devices to which it has sent a
    `Request` since its previous entry.
    """

    # Without the intersection, two devices can be inside: Sanders, ACM TOCS 5(3), 1987.
    name = "coteries"
    sentence = "Any two devices that enter have asked at least one device in common."
    vacuous = ("coteries", "nobody has entered the critical section after a Request")
    messages = ("Request",)

    def __init__(self) -> None:
        super().__init__()
        # All of these are by device.
        self.asked_voters: dict[int, frozenset[int]] = {}  # since its last entry
        self.coteries: dict[int, frozenset[int]] = {}  # the quorum of its last entry
        self._last_requests: dict[int, Event] = {}

    def on_send(self, event: Event) -> None:
        """Note which devices are asked for permission."""
        envelope = event.envelope
        if envelope.is_a("Request"):
            voters = self.asked_voters.get(event.device, frozenset())
            self.asked_voters[event.device] = voters | {envelope.destination}
            self._last_requests[event.device] = event

    def on_enter(self, event: Event) -> None:
        """Record the quorum of a device that enters, and report it if it is disjoint from another.

        The quorum consists of the device itself and all devices that it has asked since its last
        entry.
        """
        if not self.asked_voters and not self.coteries:
            return  # No Request was seen, so the requests may travel inside other messages.
        device = event.device
        coterie = self.asked_voters.pop(device, frozenset()) | {device}
        self.coteries[device] = coterie
        for other_device, other_coterie in sorted(self.coteries.items()):
            if coterie.isdisjoint(other_coterie):
                self.violated(
                    f"device {device} entered after asking {_format_indices(coterie)}, "
                    f"device {other_device} after asking {_format_indices(other_coterie)}: "
                    "nobody was asked by both",
                    event,
                    hint="the row of one device must cross the column of the other",
                    about=[self._locate_request(device), self._locate_request(other_device)],
                )

    def _locate_request(self, device: int) -> about.Subject:
        """Return what a report should point to: a device's last Request, or the lack of one."""
        if device in self._last_requests:
            return about.message(self._last_requests[device], "destination")
        return about.missing(device, "Request")

    def not_judged(self) -> str:
        """Return why the run had nothing to check, or an empty string if it was checked."""
        if len(self.coteries) == 1:
            return "only one device has entered"
        return super().not_judged()

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "the quorums of 4 of 9 devices"."""
        return f"the quorums of {len(self.coteries)} of {self.number_of_devices} devices"


def _format_indices(indices: frozenset[int]) -> str:
    return ", ".join(str(index) for index in sorted(indices))


class OldestFirst(VotingProperty):
    """Property that each vote goes to the oldest request that a device has received.

    Requests are ordered by (timestamp, index), separately at each voter. A voter does not know of a
    request that is still in transit, so devices may enter in a different order. A request that
    arrives at the moment when the Yes is sent also counts as unknown, because the voter may not
    have handled it yet.
    """

    name = "oldest_first"
    needs_clock = True
    sentence = "A voter says Yes to the oldest request that it knows of."
    vacuous = ("_vote_count", "no Yes was sent")
    messages = ("Request", "Yes", "Release")

    def __init__(self) -> None:
        super().__init__()
        self.newest_timestamps: dict[tuple[int, int], int] = {}  # by voter and requester
        # By voter, and then by requester: the timestamps of the requests that are not released.
        self.open_requests: dict[int, dict[int, tuple[int, ...]]] = {}
        # By requester: the timestamp of its last request, and of the last one that was served.
        self.last_timestamps: dict[int, int] = {}
        self.served_timestamps: dict[int, int] = {}
        # The requests that have arrived at the time `_now`, each with its voter.
        self.fresh_arrivals: set[tuple[int, StampedRequest]] = set()
        self._now = _NO_TIME
        self._vote_count = 0

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "12 votes"."""
        return words.plural(self._vote_count, "vote")

    def on_leave(self, event: Event) -> None:
        """Note that the last request of a device has been served."""
        self.served_timestamps[event.device] = self.last_timestamps.get(event.device, 0)

    def on_receive(self, event: Event) -> None:
        """Note that a request or a release has arrived at a voter."""
        if event.envelope.is_a("Request"):
            self._record_request(event)
        elif event.envelope.is_a("Release"):
            self._close_served_requests(event.device, event.envelope.sender)

    def _record_request(self, receipt: Event) -> None:
        """Record a received `Request` as open at its voter, unless it is a duplicate or outdated.

        The request is also marked as a fresh arrival, which the voter need not have handled yet.
        """
        voter = receipt.device
        requester = receipt.envelope.sender
        timestamp = receipt.envelope.required("timestamp")
        is_new = timestamp > self.newest_timestamps.get((voter, requester), _NO_TIME)
        if not is_new:
            return
        self.newest_timestamps[voter, requester] = timestamp
        queue = self.open_requests.setdefault(voter, {})
        earlier_timestamps = queue.get(requester, ())
        queue[requester] = (*earlier_timestamps, timestamp)
        self._advance_to(receipt.time)
        self.fresh_arrivals.add((voter, StampedRequest(timestamp, requester)))

    def _close_served_requests(self, voter: int, requester: int) -> None:
        """Handle a `Release` from `requester`: drop its served requests from the voter's queue.

        A newer request of the same device may have overtaken the `Release`, and has to stay open.
        """
        queue = self.open_requests.setdefault(voter, {})
        served_timestamp = self.served_timestamps.get(requester, _NO_TIME)
        timestamps = queue.get(requester, ())
        queue[requester] = tuple(stamp for stamp in timestamps if stamp > served_timestamp)

    def _advance_to(self, time: int) -> None:
        """Set the current time, and forget which requests have arrived at an earlier time.

        A voter need not have handled a request yet in the instant of its arrival. `fresh_arrivals`
        holds such requests until the time changes.
        """
        if time != self._now:
            self._now = time
            self.fresh_arrivals = set()

    def on_send(self, event: Event) -> None:
        """Note the timestamp of a request, or check a vote."""
        if event.envelope.is_a("Request"):
            self.last_timestamps[event.device] = event.envelope.required("timestamp")
        elif event.envelope.is_a("Yes"):
            self._vote_count += 1
            self._advance_to(event.time)
            self._check_vote(event)

    def _collect_oldest_requests(self, voter: int) -> dict[int, StampedRequest]:
        """Return the oldest open request of each device that has one at this voter."""
        queue = self.open_requests.get(voter, {})
        return {
            requester: StampedRequest(min(timestamps), requester)
            for requester, timestamps in queue.items()
            if timestamps
        }

    def _check_vote(self, vote: Event) -> None:
        """Report a Yes to a device that has no open request, or whose request is not the oldest."""
        voter = vote.device
        candidate = vote.envelope.destination
        requests = self._collect_oldest_requests(voter)
        if candidate not in requests:
            self.violated(
                f"device {voter} said Yes to device {candidate}, "
                "which had not asked, or had already released the vote",
                vote,
                about=about.message(vote, "destination"),
            )
            return

        chosen_request = requests[candidate]
        # The voter may not yet have handled a request that has arrived in this very instant.
        known_requests = [
            request for request in requests.values() if (voter, request) not in self.fresh_arrivals
        ]
        oldest_request = min(known_requests, default=chosen_request)
        if oldest_request < chosen_request:
            self.violated(
                f"device {voter} said Yes to the request of device {candidate} with timestamp "
                f"{chosen_request.timestamp}, although it knew the older one of device "
                f"{oldest_request.device} with timestamp {oldest_request.timestamp}",
                vote,
                hint="the queue of a voter is ordered by (timestamp, index)",
                notes=[f"passes over {oldest_request.device}"],
                about=[about.message(vote, "destination"), about.value(voter, "queue")],
            )
