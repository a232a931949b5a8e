"""Properties of mutual exclusion: safety, no starvation, and entry in the order of requests.

These are ME1, ME2 and ME3 of [CDK] 15.2. They rely only on the `ask`, `enter` and `leave` events of
`WorkerDevice`, so they work for any algorithm.
"""

from __future__ import annotations

from collections import defaultdict
from typing import TYPE_CHECKING

from emulators.engine.events.envelopes import ARRIVES, SENDER, SENT, SERIAL
from emulators.engine.events.model import AnyEvent, RawEvent
from emulators.execution.properties import subjects as about
from emulators.execution.properties.property import Property
from emulators.execution.properties.slowest_message import longest_transit_time
from emulators.support.base.cannot_tell import CannotTell
from emulators.support.base.deadlock_rules import UNPROVED_HINT
from emulators.support.base.time_units import ROUND

if TYPE_CHECKING:
    from emulators.engine.simulation.run_view import RunView


_TIMING_ONLY_KINDS = ("send", "receive", "lose")
"""The kinds of events that only move a deadline. A search has no time, so it can ignore them."""

# The default deadline of `EveryoneEnters` is one turn for each device, and some spare rounds. A
# turn is long enough for the work in the critical section and for a few messages in a row.
_MIN_TURN_ROUNDS = 20
_WORK_ROUNDS = 5
_MESSAGES_PER_TURN = 3
_SPARE_ROUNDS = 50


def _format_entries(count: int) -> str:
    return "1 entry" if count == 1 else f"{count:,} entries"


class MutualExclusion(Property):
    """Checks the safety of mutual exclusion (ME1): at most one device is in the critical section.

    A device that crashes inside the critical section counts as having left it. If no device ever
    enters, there is nothing to check.
    """

    name = "mutual_exclusion"
    sentence = "At most one device is in the critical section."
    vacuous = ("_entry_count", "no device has entered the critical section")

    def __init__(self) -> None:
        super().__init__()
        self.inside: set[int] = set()
        self._entry_count = 0
        self._enter_events: dict[int, RawEvent] = {}

    def on_enter(self, event: AnyEvent) -> None:
        """Report a violation if another device is in the critical section."""
        _, _, device, _ = event
        for other in sorted(self.inside - {device}):
            self.violated(
                f"device {device} enters the critical section while device {other} is inside",
                self._enter_events[other],
                event,
                hint=(
                    f"find out what allowed device {device} to enter before device {other} had left"
                ),
                notes=["enters", "enters, too"],
                about=about.event(event),
            )
        self._entry_count += 1
        self.inside.add(device)
        self._enter_events[device] = event

    def on_leave(self, event: AnyEvent) -> None:
        """Note that a device has left the critical section."""
        _, _, device, _ = event
        self.inside.discard(device)

    on_crash = on_leave

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "6 entries by 3 of 3 devices"."""
        workers = f"{len(self._enter_events)} of {self.number_of_devices} devices"
        return f"{_format_entries(self._entry_count)} by {workers}"


class WaitingProperty(Property):
    """The base class of properties about devices that wait for the critical section.

    It stores the `ask` event of each waiting device. A device stops waiting when it enters, crashes
    or ends.
    """

    def __init__(self) -> None:
        super().__init__()
        self._open_requests: dict[int, RawEvent] = {}
        self._request_count = 0
        self._granted_count = 0

    def on_ask(self, event: AnyEvent) -> None:
        """Open a request for the critical section, unless the device is already waiting."""
        _, _, device, _ = event
        if device not in self._open_requests:
            self._open_requests[device] = event
            self._request_count += 1

    def on_enter(self, event: AnyEvent) -> None:
        """Count the request of the entering device as granted."""
        _, _, device, _ = event
        if device in self._open_requests:
            del self._open_requests[device]
            self._granted_count += 1

    def on_end(self, event: AnyEvent) -> None:
        """Drop the request of a device that has ended or crashed."""
        _, _, device, _ = event
        self._open_requests.pop(device, None)

    def on_crash(self, event: AnyEvent) -> None:
        """Forget a device that has crashed."""
        self.on_end(event)

    def not_judged(self) -> str:
        """Return why there is no granted request to check, or an empty string if there is one."""
        if not self._request_count:
            return "no device has asked for the critical section"
        return "" if self._granted_count else "no request was granted"

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "5 of 6 requests were granted"."""
        return f"{self._granted_count:,} of {self._request_count:,} requests were granted"


class EveryoneEnters(WaitingProperty):
    """Checks the liveness of mutual exclusion (ME2): every device that asks enters in time.

    By default, a device may wait up to 20n + 50 rounds, where n is the number of devices. That is
    long enough for a token to go around even if every device enters. Slow messages extend the
    deadline, and a lost message resets it. `--check everyone_enters=N`, or `rounds` in Python, sets
    a fixed number of rounds instead.

    If the run ends before a request's deadline, there is no violation, unless the run is
    deadlocked. If deadlock was not checked, the property cannot tell. A device that crashes or
    terminates no longer counts as waiting.
    """

    name = "everyone_enters"
    needs_clock = True
    sentence = "Every device that asks for the critical section enters it in time."

    def __init__(self, rounds: int | None = None) -> None:
        """Allow a wait of `rounds` rounds. By default, the deadline adapts to the run."""
        super().__init__()
        self._fixed_rounds = rounds
        self._longest_transit = 0
        self._last_loss_time = 0

    def hears(self, kind: str) -> bool:
        """Return whether events of a kind can matter in a search of all executions.

        Such a search has no time, so it can ignore the events that only affect timing.
        """
        return kind not in _TIMING_ONLY_KINDS and super().hears(kind)

    def on_receive(self, event: AnyEvent) -> None:
        """Track the longest transit time, which extends the deadline."""
        _, _, _, envelope = event
        transit_time = envelope[ARRIVES] - envelope[SENT]
        if transit_time > self._longest_transit:  # This is faster than `max`.
            self._longest_transit = transit_time

    def on_lose(self, event: AnyEvent) -> None:
        """Restart the deadline, because it takes time to notice a loss and to send again."""
        _, time, _, _ = event
        self._last_loss_time = time

    def on_enter(self, event: AnyEvent) -> None:
        """Report a violation if the device has waited too long."""
        _, time, device, _ = event
        request = self._open_requests.get(device)
        if request is not None:
            self._check_deadline(request, time, "enters it only", event)
        super().on_enter(event)

    def end(self, run: RunView) -> None:
        """Report a device that is still waiting after its deadline, or in a deadlock."""
        self._longest_transit = longest_transit_time(run.in_transit(), self._longest_transit)
        for device, request in self._open_requests.items():
            if run.deadlocked:
                self.violated(
                    f"device {device} asks for the critical section and waits forever",
                    request,
                    hint="see the deadlock report",
                    about=about.device(device),
                )
            self._check_deadline(request, run.time, outcome="is not inside when the run ends,")
        if self._open_requests and self.violation is None and run.deadlock_doubt:
            raise CannotTell(run.deadlock_doubt, UNPROVED_HINT)

    def looked_at(self) -> str:
        """Return a summary of how many requests were granted, and how many still had time."""
        text = super().looked_at()
        if self._open_requests:
            text += f", {len(self._open_requests):,} still had time"
        return text

    def _check_deadline(
        self, request: RawEvent, now: int, outcome: str, *later_events: RawEvent
    ) -> None:
        """Report a violation if the deadline of a request has passed at the time `now`.

        `outcome` says what has become of the request, and `later_events` are shown after it.
        """
        _, asked_at, device, _ = request
        if self._fixed_rounds is None:
            # Allow one turn in the critical section for each device, counted from the last loss.
            message_rounds = _MESSAGES_PER_TURN * self._longest_transit // ROUND
            turn_rounds = max(_MIN_TURN_ROUNDS, _WORK_ROUNDS + message_rounds)
            allowed_rounds = turn_rounds * self.number_of_devices + _SPARE_ROUNDS
            start = max(asked_at, self._last_loss_time)
        else:
            allowed_rounds = self._fixed_rounds
            start = asked_at
        if now - start > allowed_rounds * ROUND:
            self.violated(
                f"device {device} asks for the critical section and {outcome} "
                f"{(now - asked_at) / ROUND:.0f} rounds later; {allowed_rounds} are allowed",
                request,
                *later_events,
                about=about.device(device),
            )


class Fairness(WaitingProperty):
    """Checks bounded bypass: while a device waits, each other device enters only a few times.

    While one device waits, each other device may enter at most 3 times, or N times (`most` in
    Python). A device cannot honor a request that it has not received, so entries count only while
    no message from the waiting device is in transit, and only if none of that device's messages has
    been lost since its last entry.
    """

    # [Lynch] 10.2. A device that stands still before it sends its request can be passed any number
    # of times, hence `needs_pace`.
    name = "fairness"
    needs_pace = True
    sentence = "While a device waits for the critical section, no other enters again and again."

    def __init__(self, most: int = 3) -> None:
        """Set `most`, the limit on how often each other device may enter while a device waits."""
        super().__init__()
        self._max_entries = most
        self.overtaken: dict[int, dict[int, int]] = {}
        """For each waiting device, how often each other device has entered in the meantime."""
        self._serials_in_transit: dict[int, set[int]] = defaultdict(set)  # by sender
        self._senders_with_loss: set[int] = set()

    def hears(self, kind: str) -> bool:
        """Return whether events of a kind can matter in a search of all executions.

        Such a search has no time, so it can ignore the events that only affect timing.
        """
        return kind not in _TIMING_ONLY_KINDS and super().hears(kind)

    def on_ask(self, event: AnyEvent) -> None:
        """Begin to count how often the others enter while this device waits."""
        super().on_ask(event)
        _, _, device, _ = event
        self.overtaken.setdefault(device, {})

    def on_send(self, event: AnyEvent) -> None:
        """Note that a message of this sender is in transit."""
        # Hot path: the event and its envelope may be plain tuples, so they are read by position.
        _, _, sender, envelope = event
        self._serials_in_transit[sender].add(envelope[SERIAL])

    def on_receive(self, event: AnyEvent) -> None:
        """Note that a message is no longer in transit."""
        # Hot path: the event and its envelope may be plain tuples, so they are read by position.
        _, _, _, envelope = event
        self._serials_in_transit[envelope[SENDER]].discard(envelope[SERIAL])

    def on_lose(self, event: AnyEvent) -> None:
        """Note that the sender has lost a message, which may have been its request."""
        self.on_receive(event)  # Like a received message, it is no longer in transit.
        # Hot path: the event and its envelope may be plain tuples, so they are read by position.
        _, _, _, envelope = event
        self._senders_with_loss.add(envelope[SENDER])

    def on_enter(self, event: AnyEvent) -> None:
        """Count this entry against each waiting device, and report a violation above the limit."""
        super().on_enter(event)
        _, _, device, _ = event
        self.overtaken.pop(device, None)
        self._senders_with_loss.discard(device)
        for waiting, entry_counts in self.overtaken.items():
            if waiting in self._senders_with_loss or self._serials_in_transit.get(waiting):
                continue  # The entering device may not know of this request.
            count = entry_counts.get(device, 0) + 1
            entry_counts[device] = count
            if count > self._max_entries:
                self.violated(
                    f"device {device} enters {count} times while device {waiting} waits; "
                    f"{self._max_entries} times are allowed",
                    self._open_requests[waiting],
                    event,
                    about=[about.event(event), about.device(waiting)],
                    notes=["asks", f"enters {count} times"],
                )

    def on_end(self, event: AnyEvent) -> None:
        """Drop the request of a device that has ended or crashed."""
        super().on_end(event)
        _, _, device, _ = event
        self.overtaken.pop(device, None)

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "6 entries"."""
        return _format_entries(self._granted_count)


class EntryOrder(WaitingProperty):
    """Checks the ordering of mutual exclusion (ME3): requests are granted in happened-before order.

    If a device knew of another request when it made its own, either directly or through a chain of
    messages, it must not overtake that request. Concurrent requests may be granted in any order.
    """

    # Each device and each message has a causal history (Schwarz and Mattern 1994): the set of
    # requests that happened before it. The set is stored as an integer with one bit per request.
    name = "entry_order"
    sentence = "If one request happened before another, its device enters first."

    def __init__(self) -> None:
        """Start with empty histories.

        A history is the set of the requests that a device or a message knows of. It is stored as a
        bit mask, with one bit per request.
        """
        super().__init__()
        self.request_counts: dict[int, int] = {}
        """How often each device has asked."""
        self.request_histories: dict[int, int] = {}
        """For each waiting device, its history at the time when it asked."""
        self.histories: dict[int, int] = {}
        """The current history of each device."""
        self.message_histories: dict[int, int] = {}
        """The history of each message in transit, by serial number."""

    def on_send(self, event: AnyEvent) -> None:
        """Attach the sender's history, a bit mask of the requests it knows of, to the message."""
        _, _, sender, envelope = event
        serial = envelope[SERIAL]
        history = self.histories.get(sender, 0)
        if serial in self.message_histories:
            # A search gives equal messages the same number. Whichever of them arrives, the
            # receiver is sure to learn only what all of them carry.
            history &= self.message_histories[serial]
        self.message_histories[serial] = history

    def on_duplicate(self, event: AnyEvent) -> None:
        """Attach the history of the message to its duplicate."""
        _, _, _, envelope = event
        serial = envelope[SERIAL]
        original_serial = getattr(envelope, "original", serial)  # A plain tuple has no `original`.
        history = self.message_histories.get(original_serial)
        if history is not None:
            self.message_histories[serial] = history

    def on_lose(self, event: AnyEvent) -> None:
        """Forget the history of a lost message."""
        _, _, _, envelope = event
        self.message_histories.pop(envelope[SERIAL], None)

    def on_receive(self, event: AnyEvent) -> None:
        """Add the requests that a message knows of, a bit mask, to those of its receiver."""
        _, _, receiver, envelope = event
        history = self.message_histories.pop(envelope[SERIAL], 0)
        if history:
            self.histories[receiver] = self.histories.get(receiver, 0) | history

    def on_ask(self, event: AnyEvent) -> None:
        """Add a new request to the device's history, and store that history with the request.

        A history is a bit mask of the requests that a device knows of.
        """
        super().on_ask(event)
        _, _, device, _ = event
        self.request_counts[device] = self.request_counts.get(device, 0) + 1
        history = self.histories.get(device, 0) | self._latest_request_mask(device)
        self.request_histories[device] = history
        self.histories[device] = history

    def _latest_request_mask(self, device: int) -> int:
        """Return the bit mask that stands for a device's latest request in a history.

        A history is a set of requests, with one bit for each. The first requests of all devices
        take the lowest bits, their second requests the next ones, and so on.
        """
        earlier_requests = self.request_counts[device] - 1
        return 1 << (earlier_requests * self.number_of_devices + device)

    def on_enter(self, event: AnyEvent) -> None:
        """Report a violation if a device that asked before this one still waits."""
        _, _, device, _ = event
        known_requests = self.request_histories.pop(device, 0)
        for other in self.request_histories:
            if known_requests & self._latest_request_mask(other):
                self.violated(
                    f"device {device} enters before device {other}, although it knew of that "
                    "request when it made its own",
                    self._open_requests[other],
                    self._open_requests[device],
                    event,
                    notes=["asks first", "asks later", "enters first"],
                    about=[about.event(event), about.device(other)],
                )
        super().on_enter(event)

    def on_end(self, event: AnyEvent) -> None:
        """Drop the request of a device that has ended or crashed."""
        super().on_end(event)
        _, _, device, _ = event
        self.request_histories.pop(device, None)

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "6 entries"."""
        return _format_entries(self._granted_count)
