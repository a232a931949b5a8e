"""Properties of mutual exclusion: safety, no starvation, and entry in the order of requests.

ME1 safety, ME2 liveness and ME3 order of [CDK] 15.2. The events of `WorkerDevice` say who asks,
enters and leaves, so these properties know no algorithm.
"""

from __future__ import annotations

from collections import defaultdict
from typing import TYPE_CHECKING

from emulators.events.model import AnyEvent, RawEvent
from emulators.kernel.time_units import ROUND
from emulators.properties import subjects as about
from emulators.properties.property import Property
from emulators.properties.slowest_message import longest_way

if TYPE_CHECKING:
    from emulators.simulation.run_view import RunView


def _entries(number: int) -> str:
    return "1 entry" if number == 1 else f"{number:,} entries"


class MutualExclusion(Property):
    """Checks the safety of mutual exclusion (ME1): at most one device is in the critical section.

    A device that crashes inside the critical section counts as having left it. If no device ever
    enters, there is nothing to judge.
    """

    name = "mutual_exclusion"
    sentence = "At most one device is in the critical section."
    vacuous = ("_entries", "no device has entered the critical section")

    def __init__(self) -> None:
        super().__init__()
        self.inside: set[int] = set()
        self._entries = 0
        self._entered: dict[int, RawEvent] = {}

    def on_enter(self, event: AnyEvent) -> None:
        """Report a violation if another device is in the critical section."""
        device = event[2]
        for other in sorted(self.inside - {device}):
            self.violated(
                f"device {device} enters the critical section while device {other} is inside",
                self._entered[other],
                event,
                hint=(
                    f"find out what allowed device {device} to enter before device {other} had left"
                ),
                notes=["enters", "enters, too"],
                about=about.event(event),
            )
        self._entries += 1
        self.inside.add(device)
        self._entered[device] = event

    def on_leave(self, event: AnyEvent) -> None:
        """Note that a device has left the critical section."""
        self.inside.discard(event[2])

    on_crash = on_leave

    def looked_at(self) -> str:
        """Return how many entries there were, and how many devices have entered."""
        workers = f"{len(self._entered)} of {self.number_of_devices} devices"
        return f"{_entries(self._entries)} by {workers}"


class WaitingProperty(Property):
    """Base class for properties of waiting devices: notes when each asked for the critical section.

    Who crashes or ends its run waits no more.
    """

    def __init__(self) -> None:
        super().__init__()
        self._asked: dict[int, RawEvent] = {}
        self._requests = self._granted = 0

    def on_ask(self, event: AnyEvent) -> None:
        """Note that a device waits for the critical section, and since when."""
        self._requests += event[2] not in self._asked
        self._asked.setdefault(event[2], event)

    def on_enter(self, event: AnyEvent) -> None:
        """Note that a device waits no more, because it enters."""
        self._granted += self._asked.pop(event[2], None) is not None

    def on_end(self, event: AnyEvent) -> None:
        """Forget a device that waits no more, because it has ended or crashed."""
        self._asked.pop(event[2], None)

    def on_crash(self, event: AnyEvent) -> None:
        """Forget a device that has crashed."""
        self.on_end(event)

    def not_judged(self) -> str:
        """Return that nobody has asked, or that no request was granted."""
        if not self._requests:
            return "no device has asked for the critical section"
        return "" if self._granted else "no request was granted"

    def looked_at(self) -> str:
        """Return how many requests were granted."""
        return f"{self._granted:,} of {self._requests:,} requests were granted"


_OF_TIME = ("send", "receive", "lose")
"""Kinds of events that only move a deadline. In a search there is no time."""


class EveryoneEnters(WaitingProperty):
    """Checks the liveness of mutual exclusion (ME2): every device that asks enters in time.

    By default, a device may wait up to 20n + 50 rounds, where n is the number of devices. That is
    long enough for a token to go around even if every device enters. Slow messages extend the
    deadline, and a lost message resets it. `--check everyone_enters=N`, or `rounds` in Python, sets
    a fixed number of rounds instead.

    If the run ends before a request's deadline, there is no violation, unless the run is
    deadlocked. A device that crashes or terminates no longer counts as waiting.
    """

    name = "everyone_enters"
    needs_clock = True
    sentence = "Every device that asks for the critical section enters it in time."

    def __init__(self, rounds: int | None = None) -> None:
        super().__init__()
        self._rounds = rounds
        self._slowest = self._lost_at = 0

    def hears(self, kind: str) -> bool:
        """Return whether events of a kind can matter in a search."""
        return kind not in _OF_TIME and super().hears(kind)

    def on_receive(self, event: AnyEvent) -> None:
        """Note how slow the network is."""
        way = event[3][0] - event[3][7]
        if way > self._slowest:
            self._slowest = way

    def on_lose(self, event: AnyEvent) -> None:
        """Note when a message was lost: it takes time to notice that, and to send it again."""
        self._lost_at = event[1]

    def on_enter(self, event: AnyEvent) -> None:
        """Report a violation if the device has waited too long."""
        asked = self._asked.get(event[2])
        if asked is not None:
            self._judge(asked, event[1], "enters it only", event)
        super().on_enter(event)

    def end(self, run: RunView) -> None:
        """Report a device that still waits, for too long."""
        self._slowest = longest_way(run.in_transit(), self._slowest)
        for asked in self._asked.values():
            if run.deadlocked:
                reason = f"device {asked[2]} asks for the critical section and waits forever"
                hint = "see the deadlock report"
                self.violated(reason, asked, hint=hint, about=about.device(asked[2]))
            self._judge(asked, run.time, "is not inside when the run ends,")

    def looked_at(self) -> str:
        """Return how many requests were granted, and how many may still be."""
        early = f", {len(self._asked):,} still had time" if self._asked else ""
        return super().looked_at() + early

    def _judge(self, asked: RawEvent, now: int, what: str, *more: RawEvent) -> None:
        allowed, since = self._rounds, asked[1]
        if allowed is None:
            turn = max(20, 5 + 3 * self._slowest // ROUND)  # work, and three messages in a row
            allowed, since = turn * self.number_of_devices + 50, max(since, self._lost_at)
        if now - since > allowed * ROUND:
            self.violated(
                f"device {asked[2]} asks for the critical section and {what} "
                f"{(now - asked[1]) / ROUND:.0f} rounds later; {allowed} are allowed",
                asked,
                *more,
                about=about.device(asked[2]),
            )


class Fairness(WaitingProperty):
    """Checks bounded bypass: while a device waits, each other device enters only a few times.

    While one device waits, each other device may enter at most 3 times. To change this limit, use
    `--check fairness=N`, or `most` in Python. A device cannot honor a request that it has not
    received. Entries therefore count only while no message from the waiting device is in transit,
    and only if none of that device's messages has been lost since its last entry.
    """

    # [Lynch] 10.2. A device that stands still before it sends its request can be passed any number
    # of times, hence `needs_pace`.
    name = "fairness"
    needs_pace = True
    sentence = "While a device waits for the critical section, no other enters again and again."

    def __init__(self, most: int = 3) -> None:
        super().__init__()
        self._most = most
        self.overtaken: dict[int, dict[int, int]] = {}
        self._on_their_way: dict[int, set[int]] = defaultdict(set)  # sender -> numbers
        self._unheard: set[int] = set()

    def hears(self, kind: str) -> bool:
        """Return whether events of a kind can matter in a search."""
        return kind not in _OF_TIME and super().hears(kind)

    def on_ask(self, event: AnyEvent) -> None:
        """Begin to count how often the others enter while this device waits."""
        super().on_ask(event)
        self.overtaken.setdefault(event[2], {})

    def on_send(self, event: AnyEvent) -> None:
        """Note that a message is on its way."""
        self._on_their_way[event[2]].add(event[3][1])

    def on_receive(self, event: AnyEvent) -> None:
        """Note that a message is on its way no more."""
        self._on_their_way[event[3][2]].discard(event[3][1])

    def on_lose(self, event: AnyEvent) -> None:
        """Note a device whose request may have been lost."""
        self.on_receive(event)
        self._unheard.add(event[3][2])

    def on_enter(self, event: AnyEvent) -> None:
        """Count this entry for all devices that wait; report a violation above the limit."""
        super().on_enter(event)
        device = event[2]
        self.overtaken.pop(device, None)
        self._unheard.discard(device)
        for waiting, entered in self.overtaken.items():
            if waiting in self._unheard or self._on_their_way.get(waiting):
                continue
            entered[device] = entered.get(device, 0) + 1
            if entered[device] > self._most:
                self.violated(
                    f"device {device} enters {entered[device]} times while device {waiting} waits; "
                    f"{self._most} times are allowed",
                    self._asked[waiting],
                    event,
                    about=[about.event(event), about.device(waiting)],
                    notes=["asks", f"enters {entered[device]} times"],
                )

    def on_end(self, event: AnyEvent) -> None:
        """Forget a device that waits no more, because it has ended or crashed."""
        super().on_end(event)
        self.overtaken.pop(event[2], None)

    def looked_at(self) -> str:
        """Return how many entries were counted."""
        return _entries(self._granted)


class EntryOrder(WaitingProperty):
    """Checks the ordering of mutual exclusion (ME3): requests are granted in happened-before order.

    If a device knew of another request when it made its own, either directly or through a chain of
    messages, it must not overtake that request. Concurrent requests may be granted in any order.
    """

    # Each device and each message has a causal history (Schwarz and Mattern 1994): the requests
    # that happened before it, each a bit of a number.
    name = "entry_order"
    sentence = "If one request happened before another, its device enters first."

    def __init__(self) -> None:
        super().__init__()
        self.request_counts: dict[int, int] = {}  # device -> how often it has asked
        self.request_histories: dict[int, int] = {}  # waiting device -> history of its request
        self.histories: dict[int, int] = {}
        self.message_histories: dict[int, int] = {}  # number of a message -> its history

    def on_send(self, event: AnyEvent) -> None:
        """Attach the history of the sender to the message.

        Where a search gives equal messages one number, what is known is what all of them carry.
        """
        serial, history = event[3][1], self.histories.get(event[2], 0)
        other = self.message_histories.get(serial)
        self.message_histories[serial] = history if other is None else history & other

    def on_duplicate(self, event: AnyEvent) -> None:
        """Attach the history of the message to its duplicate."""
        copy = event[3]
        stamp = self.message_histories.get(getattr(copy, "original", copy[1]))
        if stamp is not None:
            self.message_histories[copy[1]] = stamp

    def on_lose(self, event: AnyEvent) -> None:
        """Forget the history of a lost message."""
        self.message_histories.pop(event[3][1], None)

    def on_receive(self, event: AnyEvent) -> None:
        """Merge the history of the message into that of its receiver."""
        if stamp := self.message_histories.pop(event[3][1], 0):
            self.histories[event[2]] = self.histories.get(event[2], 0) | stamp

    def on_ask(self, event: AnyEvent) -> None:
        """Note what a device knows when it asks for the critical section."""
        super().on_ask(event)
        device = event[2]
        self.request_counts[device] = self.request_counts.get(device, 0) + 1
        history = self.histories.get(device, 0) | 1 << self._bit(device)
        self.request_histories[device] = self.histories[device] = history

    def _bit(self, device: int) -> int:
        """Return the place of a device's latest request in a history."""
        return (self.request_counts[device] - 1) * self.number_of_devices + device

    def on_enter(self, event: AnyEvent) -> None:
        """Report a violation if a device that asked before this one still waits."""
        device = event[2]
        known = self.request_histories.pop(device, 0)
        for other in self.request_histories:
            if known >> self._bit(other) & 1:
                self.violated(
                    f"device {device} enters before device {other}, although it knew of that "
                    "request when it made its own",
                    self._asked[other],
                    self._asked[device],
                    event,
                    notes=["asks first", "asks later", "enters first"],
                    about=[about.event(event), about.device(other)],
                )
        super().on_enter(event)

    def on_end(self, event: AnyEvent) -> None:
        """Forget a device that waits no more, because it has ended or crashed."""
        super().on_end(event)
        self.request_histories.pop(event[2], None)

    def looked_at(self) -> str:
        """Return how many entries were compared with the open requests."""
        return _entries(self._granted)
