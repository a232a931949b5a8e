"""Reliable multicast: validity, agreement and integrity ([CDK] 15.4.2), also in groups.

What must happen eventually is required only of contents that are old enough, and not of devices
that are merely slow: a device that sends faster than the network can order is right to queue.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Collection, Hashable
from typing import TYPE_CHECKING

from emulators.events.envelopes import as_envelope
from emulators.events.model import CALL, AnyEvent, Event, RawEvent, as_event
from emulators.kernel.time_units import ROUND
from emulators.properties import subjects as about
from emulators.properties.describe_violations import devices
from emulators.properties.property import Property, frozen
from emulators.properties.slowest_message import longest_way
from emulators.properties.textbook.order import (
    CONTENTS,
    VIEW_EVENT_KINDS,
    DeliveryView,
    require_calls,
    seen_among,
)

if TYPE_CHECKING:
    from emulators.simulation.run_view import RunView


Members = Callable[[Hashable], Collection[int]]
ADDRESSED = "addressed"
"""A value for `members` that defines the group as all devices to which a message with the content
is sent.
"""
DELIVERY_TIMEOUT_ROUNDS = 30
"""Rounds of 0.1 virtual seconds that a content may be on its way …"""
_QUICK = 10 * ROUND
"""… for each so many ticks that the slowest message takes."""
_KEPT = 1_000
"""Received messages that are kept for a report."""
RECENT_ROUNDS = 10
"""Rounds in which a device that works has received something."""


class Multicast(Property):
    """The base class of the properties of multicast. It records which devices send and deliver each
    piece of content.

    - `view` says what counts as a send and as a delivery.
    - `members` says which devices have to deliver the content. It is either a function of the
      content that returns indices, or `multicast.ADDRESSED`. The default is all devices.
    - `patience` is the number of rounds that a delivery may take. It grows while the network is
      slow.
    """

    def __init__(
        self,
        view: DeliveryView = CONTENTS,
        members: Members | str | None = None,
        patience: int = DELIVERY_TIMEOUT_ROUNDS,
    ) -> None:
        super().__init__()
        self._view = view
        self._members = members
        self._patience = patience
        self.calls = view.calls
        self.senders: dict[Hashable, int] = {}
        """The device that first sent each piece of content."""
        self.times: Counter[Hashable] = Counter()
        self.given: dict[Hashable, list[int]] = {}
        """The devices that have delivered each piece of content."""
        self.addressed: dict[Hashable, set[int]] = {}
        self.crashed: set[int] = set()
        self._events: dict[tuple[Hashable, int], RawEvent] = {}
        self._heard: dict[int, int] = {}
        self._received: list[RawEvent] = []
        self._slowest, self._slow_until = _QUICK, 0
        self._is_busy = self._is_live = False

    def begin(self, number_of_devices: int) -> None:
        """Prepare for a run. Raises `Missing`."""
        super().begin(number_of_devices)
        require_calls(self)

    def on_send(self, event: AnyEvent) -> None:
        """Note that a device sends or delivers a content."""
        kind, time, device, subject = event
        if kind in self._view.kinds:
            if seen := seen_among(self._view, event, self.senders):
                self._note_content(event, *seen)
        elif kind != CALL:
            if subject[0] - subject[7] > _QUICK:  # of one that is held back, only on arrival
                self._slowest = longest_way((subject,), self._slowest)
                self._slow_until = max(self._slow_until, subject[0])
            if kind == "receive":
                self._heard[device] = time
                if len(self._received) < _KEPT:
                    self._received.append(event)
            elif self._members == ADDRESSED:
                self._note_addressed(event)

    on_receive = on_call = on_send

    def _note_content(self, event: RawEvent, kind: str, device: int, content: Hashable) -> None:
        if kind == "send":
            self.senders.setdefault(content, device)
            self.times[content] += 1
            self._events.setdefault((content, -1), event)
        else:
            self.delivered(device, content, event)
            self.given.setdefault(content, []).append(device)
            self._events.setdefault((content, device), event)

    def hears(self, kind: str) -> bool:
        """Return whether events of a kind can matter, given what counts as a delivery."""
        if kind == "send" and self._members == ADDRESSED:
            return True
        return kind in self._view.kinds or (kind not in VIEW_EVENT_KINDS and super().hears(kind))

    def _note_addressed(self, event: RawEvent) -> None:
        """Note which devices a content is sent to."""
        for part in map(frozen, as_envelope(event[3]).carried()):
            if self.times.get(part) == 1:
                self.addressed.setdefault(part, set()).add(event[3][3])

    def sending(self, content: Hashable) -> Event:
        """Return the event in which an application has first sent a content."""
        return as_event(self._events[content, -1])

    def members(self, run: RunView, content: Hashable) -> Collection[int]:
        """Return the devices that have to deliver a content."""
        if callable(self._members):
            return self._members(content)
        if self._members == ADDRESSED:
            return self.addressed.get(content, set())
        return run.ids

    def on_live(self, event: AnyEvent) -> None:
        """Note that the run ends as soon as nothing can happen any more."""
        self._is_live = True

    def on_crash(self, event: AnyEvent) -> None:
        """Leave a crashed device out: it need not deliver, nor need its contents be delivered."""
        self.crashed.add(event[2])

    def delivered(self, device: int, content: Hashable, event: RawEvent) -> None:
        """Override this to check a delivery. At that point, `given` contains only the earlier
        deliveries.
        """

    def missing(self, run: RunView, content: Hashable) -> list[int]:
        """Return the members of the group for `content` that have neither delivered it
        nor crashed.
        """
        members = set(self.members(run, content))
        return sorted(members - set(self.given.get(content, ())) - self.crashed)

    def receive_events(self, device: int, content: Hashable) -> list[RawEvent]:
        """Return the events in which a device has received a content, as far as they are kept."""
        got = (one for one in self._received if one[2] == device)
        return [one for one in got if content in map(frozen, as_envelope(one[3]).carried())]

    def undelivered(self, device: int, content: Hashable) -> list[about.Subject]:
        """Return the subjects of a content that a device has not delivered.

        If nobody has, it may wait for another device to give it a place.
        """
        everybody = () if content in self.given else range(self.number_of_devices)
        holders = [*dict.fromkeys([device, *everybody])][:3]
        received = [
            about.ignored(one) for at in holders for one in self.receive_events(at, content)[:1]
        ]
        return [*received, about.missing(device, "deliver") if self.calls else about.device(device)]

    def undelivered_hint(self, device: int, content: Hashable) -> str:
        """Return a hint: whether a device has received a content, if that is known."""
        if self.receive_events(device, content):
            return f"device {device} received it: why does it not deliver it?"
        if type(content) is not str or not 0 < len(self._received) < _KEPT:
            return ""
        if device == self.senders.get(content):
            return "a device belongs to its own group: it sends to itself, too"
        return f"device {device} did not receive any message that contains it"

    def is_old(self, run: RunView, event: RawEvent) -> bool:
        """Return whether an event was so long ago that its message should have arrived."""
        if self._is_live and not run.stopped_by and not run.in_transit():
            return True
        patience = self._patience * ROUND
        while_slow = event[1] + patience * self._slowest / _QUICK
        return run.time >= min(while_slow, max(event[1], self._slow_until) + patience)

    def is_busy(self, run: RunView) -> bool:
        """Return whether a device still handles old messages: then it is slow, not wrong."""
        lately = run.time - RECENT_ROUNDS * ROUND
        self._is_busy = any(
            envelope.arrives < lately <= self._heard.get(envelope.destination, -1)
            for envelope in run.in_transit()
        )
        return self._is_busy

    def not_judged(self) -> str:
        """Return that the devices lag behind, or that there was nothing to judge."""
        return "the devices were still busy" if self._is_busy else super().not_judged()

    def exempt(self) -> dict[int, str]:
        """Return the crashed devices."""
        return dict.fromkeys(self.crashed, "it has crashed")


def _so_far(arrived: int, contents: int, whom: str) -> str:
    rest = ", the others still had time" * (arrived < contents)
    return f"{arrived:,} of {contents:,} messages reached {whom}{rest}"


class Integrity(Multicast):
    """Checks the integrity of multicast: a message is delivered at most once, and only if it was
    sent.

    If the same content is sent several times, it may be delivered that many times. Deliveries that
    a device makes before it crashes count too.
    """

    name = "integrity"
    sentence = "A message is delivered at most once, and only if it was sent."
    vacuous = ("given", "nothing was delivered")

    def ignores(self, kind: str) -> bool:
        """Return whether events of a kind are neither sends nor deliveries in this view."""
        return kind in VIEW_EVENT_KINDS and kind not in self._view.kinds

    def _delivers(self, device: int, content: Hashable) -> str:
        return f"device {device} {self._view.verb} {self._view.show(content)}"

    def delivered(self, device: int, content: Hashable, event: RawEvent) -> None:
        """Report a content that nobody has sent, or that the device delivers a second time."""
        if content not in self.senders:
            self.violated(
                f"{self._delivers(device, content)}, which was never sent",
                event,
                hint="deliver the content exactly as the sender's application passed it in",
                about=about.event(event),
            )
        elif self.given.get(content, []).count(device) >= self.times[content]:
            again = "a second time" if self.times[content] == 1 else "more often than it was sent"
            self.violated(
                f"{self._delivers(device, content)} {again}",
                self._events[content, -1],
                self._events[content, device],
                event,
                about=about.event(event),
            )
        elif callable(self._members) and device not in self._members(content):
            self.violated(
                f"{self._delivers(device, content)}, which was sent to a group that it "
                "does not belong to",
                self._events[content, -1],
                event,
                about=about.event(event),
            )

    def looked_at(self) -> str:
        """Return how many deliveries there were."""
        return f"{sum(map(len, self.given.values())):,} deliveries"

    def exempt(self) -> dict[int, str]:
        """Return nobody: what a device delivers before it crashes is judged."""
        return {}


class Validity(Multicast):
    """Checks the validity of multicast: a correct device eventually delivers what it sends.

    A delivery may take up to 30 rounds or three times the delay of the slowest message, whichever
    is longer. However, the longer allowance ends 30 rounds after the last slow message has arrived.
    A message is slow if it takes more than 10 rounds. If the run ends before this deadline, the
    delivery does not count as missing, and nothing is expected of a crashed device.
    """

    name = "validity"
    sentence = "A correct device eventually delivers every message that it sends."
    vacuous = ("given", "nothing was delivered")

    def end(self, run: RunView) -> None:
        """Report a content that its own sender has not delivered."""
        for content, sender in self.senders.items() if not self.is_busy(run) else ():
            sent = self._events[content, -1]
            if not self.is_old(run, sent) or sender not in self.missing(run, content):
                continue
            if not self.is_queued(run, content, sender):
                self.violated(
                    f"device {sender} has sent {self._view.show(content)} but has not delivered it",
                    sent,
                    hint=self.undelivered_hint(sender, content),
                    about=self.undelivered(sender, content),
                )

    def looked_at(self) -> str:
        """Return how many contents their senders have delivered."""
        own = [pair for pair in self.senders.items() if pair[1] not in self.crashed]
        return _so_far(sum(pair in self._events for pair in own), len(own), "their senders")

    def is_queued(self, run: RunView, content: Hashable, sender: int) -> bool:
        """Return whether a sender still delivers earlier contents, before this one."""
        own = [one for one, device in self.senders.items() if device == sender]
        last = max((n for n, one in enumerate(own) if (one, sender) in self._events), default=None)
        if last is None or last > own.index(content):
            return False
        return not self.is_old(run, self._events[own[last], sender])


class Agreement(Multicast):
    """Checks the agreement of multicast: if one correct device delivers a message, the whole group
    delivers it.

    If the algorithm has groups, the group consists of the devices that the content is sent to.
    Otherwise it consists of all devices.

    A delivery may take up to 30 rounds or three times the delay of the slowest message, whichever
    is longer. However, the longer allowance ends 30 rounds after the last slow message has arrived.
    A message is slow if it takes more than 10 rounds. If the run ends before this deadline, the
    delivery does not count as missing, and nothing is expected of a crashed device.
    """

    name = "agreement"
    sentence = (
        "If one correct device delivers a message, all correct devices in the group deliver it."
    )
    vacuous = ("given", "nothing was delivered")
    _complete = _begun = 0

    def looked_at(self) -> str:
        """Return how many of the delivered contents the whole group has."""
        return _so_far(self._complete, self._begun, "the whole group")

    def end(self, run: RunView) -> None:
        """Report a content that some devices have delivered and others have not."""
        for content, given in self.given.items() if not self.is_busy(run) else ():
            correct = [device for device in given if device not in self.crashed]
            missing = self.missing(run, content)
            self._begun += bool(correct)
            self._complete += bool(correct) and not missing
            if not correct or not missing:
                continue
            first = self._events[content, correct[0]]
            if self.is_old(run, first):
                self.violated(
                    f"device {correct[0]} has delivered {self._view.show(content)}, but "
                    f"{devices(missing)} {'has' if len(missing) == 1 else 'have'} not",
                    self._events.get((content, -1), first),
                    first,
                    hint=self.undelivered_hint(missing[0], content),
                    about=self.undelivered(missing[0], content),
                )


class Delivered(Multicast):
    """Checks that at least one message is multicast, and that at least one is delivered."""

    name = "something_delivered"
    sentence = "The messages reach the applications."

    def end(self, run: RunView) -> None:
        """Report a violation if no application has sent or delivered anything."""
        if not self.senders:
            self.violated("no application sends anything", about=about.missing(None, "send"))
        elif not self.given:
            content, sender = next(iter(self.senders.items()))
            reason = "no application is given any content"
            self.violated(reason, about=self.undelivered(sender, content))


class Grouped(Multicast):
    """Checks that a multicast really has groups: not every message is delivered by all devices."""

    name = "groups"
    sentence = "There are groups: not every message goes to all devices."
    vacuous = ("given", "nothing was delivered")

    def end(self, run: RunView) -> None:
        """Report a violation if every content was delivered by all devices."""
        told_apart = [given for content, given in self.given.items() if self.times[content] == 1]
        if told_apart and all(set(run.ids) <= set(given) for given in told_apart):
            self.violated(
                "every message is delivered by all devices, as if there were one group",
                about=map(about.message, self._received[:1]),
            )
