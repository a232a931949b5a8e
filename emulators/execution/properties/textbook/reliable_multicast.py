"""Properties of reliable multicast: validity, agreement and integrity ([CDK] 15.4.2).

A run is finite, so "eventually" needs a deadline: a delivery counts as missing only if its payload
is old enough. Nothing is required of devices that are merely slow, because a device that sends
faster than the network can order its messages is right to queue them.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Collection, Hashable
from typing import TYPE_CHECKING

from emulators.engine.events.envelopes import ARRIVES, SENT, RawEnvelope, as_envelope
from emulators.engine.events.model import CALL, AnyEvent, Event, RawEvent, as_event
from emulators.execution.properties import subjects as about
from emulators.execution.properties.property import Property, frozen
from emulators.execution.properties.slowest_message import longest_transit_time
from emulators.execution.properties.textbook.order import (
    CONTENTS,
    VIEW_EVENT_KINDS,
    DeliveryView,
    require_calls,
    seen_among,
)
from emulators.support.base.phrases import devices
from emulators.support.base.time_units import ROUND

if TYPE_CHECKING:
    from emulators.engine.simulation.run_view import RunView


Members = Callable[[Hashable], Collection[int]]
ADDRESSED = "addressed"
"""A value for `members` that defines the group as all devices to which a message with the payload
is sent.
"""
DELIVERY_TIMEOUT_ROUNDS = 30
"""The number of rounds of 0.1 virtual seconds that a delivery may take on a fast network."""
_MAX_FAST_TRANSIT = 10 * ROUND
"""A message that takes more ticks than this is slow, and stretches the timeout in proportion."""
_MAX_STORED_RECEIVES = 1_000
"""The number of `receive` events that are stored for reports."""
RECENT_ROUNDS = 10
"""A device counts as still working if it has received a message within this many rounds."""
_MAX_BLAMED_RECEIVERS = 3
"""The number of devices whose receipt of an undelivered payload a report points to."""
_NEVER = -1
"""Takes the place of the time of the last receipt for a device that has received nothing."""
_SEND = -1
"""Takes the place of the delivering device in the key under which a send event is stored."""


class Multicast(Property):
    """The base class of the properties of multicast. It records which devices send and deliver each
    payload.

    - `view` says what counts as a send and as a delivery.
    - `members` says which devices have to deliver the payload: their indices, a function of the
      payload that returns them, or `multicast.ADDRESSED`. The default is all devices.
    - `patience` is the number of rounds that a delivery may take. It grows while the network is
      slow.
    """

    def __init__(
        self,
        view: DeliveryView = CONTENTS,
        members: Members | Collection[int] | str | None = None,
        patience: int = DELIVERY_TIMEOUT_ROUNDS,
    ) -> None:
        super().__init__()
        self._view = view
        self._members: Members | str | None
        if members is None or callable(members) or isinstance(members, str):
            self._members = members
        else:
            self._members = lambda content: members
        self._timeout_rounds = patience
        self.calls = view.calls
        self.senders: dict[Hashable, int] = {}
        """The device that first sent each payload."""
        self.times: Counter[Hashable] = Counter()
        """How often each payload was sent."""
        self.given: dict[Hashable, list[int]] = {}
        """The devices that have delivered each payload."""
        self.addressed: dict[Hashable, set[int]] = {}
        """The devices to which each payload was sent, if `members` is `ADDRESSED`."""
        self.crashed: set[int] = set()
        # The first delivery of each payload by each device, and under `_SEND` its first send.
        self._events: dict[tuple[Hashable, int], RawEvent] = {}
        self._last_receive_times: dict[int, int] = {}
        self._receive_events: list[RawEvent] = []
        self._longest_transit = _MAX_FAST_TRANSIT
        self._last_slow_arrival = 0
        self._is_busy = False
        self._is_live = False  # whether the user drives the run, in place of automatic clients

    def begin(self, number_of_devices: int) -> None:
        """Prepare for a run. Raises `Missing` if the program lacks a method that the view needs."""
        super().begin(number_of_devices)
        require_calls(self)

    def on_send(self, event: AnyEvent) -> None:
        """Record a send, a receipt or a call. This method is also `on_receive` and `on_call`.

        The view decides which kinds of events can send or deliver a payload. Any other message is
        only traffic, which tells how slow the network is and where the payloads go.
        """
        kind, time, device, subject = event
        if kind in self._view.kinds:
            if observation := seen_among(self._view, event, self.senders):
                action, acting_device, content = observation
                self._note_content(event, action, acting_device, content)
            return
        if kind == CALL:
            return  # A call is not traffic.
        arrives = subject[ARRIVES]
        sent = subject[SENT]
        # This is checked at the receipt too, because a message may be held back after its send.
        if arrives - sent > _MAX_FAST_TRANSIT:
            self._longest_transit = longest_transit_time((subject,), self._longest_transit)
            self._last_slow_arrival = max(self._last_slow_arrival, arrives)
        if kind == "receive":
            self._last_receive_times[device] = time
            if len(self._receive_events) < _MAX_STORED_RECEIVES:
                self._receive_events.append(event)
        elif self._members == ADDRESSED:
            self._note_addressed(subject)

    on_receive = on_call = on_send

    def _note_content(self, event: RawEvent, action: str, device: int, content: Hashable) -> None:
        """Record that a device sends or delivers a payload, depending on `action`.

        `times` counts the sends of each payload, and `given` lists the devices that delivered it.
        """
        if action == "send":
            self.senders.setdefault(content, device)
            self.times[content] += 1
            self._events.setdefault((content, _SEND), event)
        else:
            self.delivered(device, content, event)  # A subclass checks it against the earlier ones.
            self.given.setdefault(content, []).append(device)
            self._events.setdefault((content, device), event)

    def hears(self, kind: str) -> bool:
        """Return whether events of a kind can matter, given what counts as a delivery."""
        if kind == "send" and self._members == ADDRESSED:
            return True
        if kind in self._view.kinds:
            return True
        return kind not in VIEW_EVENT_KINDS and super().hears(kind)

    def _note_addressed(self, raw_envelope: RawEnvelope) -> None:
        """Add a message's destination to the group of each payload that the message carries.

        A payload that was multicast more than once is skipped, because its group is ambiguous.
        """
        envelope = as_envelope(raw_envelope)
        for content in map(frozen, envelope.carried()):
            if self.times.get(content) == 1:
                self.addressed.setdefault(content, set()).add(envelope.destination)

    def sending(self, content: Hashable) -> Event:
        """Return the event in which an application has first sent a payload."""
        return as_event(self._events[content, _SEND])

    def members(self, run: RunView, content: Hashable) -> Collection[int]:
        """Return the devices that have to deliver a payload."""
        if callable(self._members):
            return self._members(content)
        if self._members == ADDRESSED:
            return self.addressed.get(content, set())
        return run.ids

    def on_live(self, event: AnyEvent) -> None:
        """Note that the user drives the run, in place of the automatic clients.

        Such a run may end before a deadline, as soon as nothing more can happen.
        """
        self._is_live = True

    def on_crash(self, event: AnyEvent) -> None:
        """Exempt a crashed device: it need not deliver, and its payloads need not be delivered."""
        _, _, device, _ = event
        self.crashed.add(device)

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
        """Return the stored events in which a device received a message that carries a payload."""
        events = []
        for event in self._receive_events:
            _, _, receiver, envelope = event
            if receiver == device and content in map(frozen, as_envelope(envelope).carried()):
                events.append(event)
        return events

    def undelivered(self, device: int, content: Hashable) -> list[about.Subject]:
        """Return what a report should point to if a device has not delivered a payload.

        That is the message that brought the payload to the device, and the missing delivery.
        """
        receivers = [device]
        was_delivered_anywhere = content in self.given
        if not was_delivered_anywhere:
            # The payload may be waiting for another device to order it.
            receivers += [other for other in range(self.number_of_devices) if other != device]
        subjects = []
        for receiver in receivers[:_MAX_BLAMED_RECEIVERS]:
            events = self.receive_events(receiver, content)
            if events:
                subjects.append(about.ignored(events[0]))
        if self.calls:  # Payloads are delivered by calling the program's method `deliver`.
            subjects.append(about.missing(device, "deliver"))
        else:
            subjects.append(about.device(device))
        return subjects

    def undelivered_hint(self, device: int, content: Hashable) -> str:
        """Say whether an undelivered payload reached a device, or return "" if that is unknown."""
        if self.receive_events(device, content):
            return f"device {device} has received a message that contains it"
        # Claim that it never arrived only if the search above could not have missed it.
        is_plain_text = type(content) is str
        has_stored_all_receives = 0 < len(self._receive_events) < _MAX_STORED_RECEIVES
        if not is_plain_text or not has_stored_all_receives:
            return ""
        if device == self.senders.get(content):
            return "a device belongs to its own group: it sends to itself, too"
        return f"device {device} did not receive any message that contains it"

    def is_old(self, run: RunView, event: RawEvent) -> bool:
        """Return whether the deliveries that must follow a send or a delivery are overdue."""
        if self._is_live and not run.stopped_by and not run.in_transit():
            # The user drove this run, and it ended with no limit reached and no message left.
            # Nothing more can happen, so waiting is useless.
            return True
        _, time, _, _ = event
        timeout = self._timeout_rounds * ROUND
        # Slow messages stretch the timeout, but only up to one timeout after the last of them.
        stretched_deadline = time + timeout * self._longest_transit / _MAX_FAST_TRANSIT
        deadline_after_slow_period = max(time, self._last_slow_arrival) + timeout
        return run.time >= min(stretched_deadline, deadline_after_slow_period)

    def is_busy(self, run: RunView) -> bool:
        """Return whether some device is still working through a backlog, and so is merely slow.

        Such a device has an old message in its inbox, but has received another one recently. The
        answer is also stored for `not_judged`.
        """
        cutoff = run.time - RECENT_ROUNDS * ROUND
        self._is_busy = any(
            envelope.arrives < cutoff
            and self._last_receive_times.get(envelope.destination, _NEVER) >= cutoff
            for envelope in run.in_transit()
        )
        return self._is_busy

    def not_judged(self) -> str:
        """Return why the deliveries could not be checked, or an empty string if they could."""
        return "the devices were still busy" if self._is_busy else super().not_judged()

    def exempt(self) -> dict[int, str]:
        """Return the crashed devices, each with the reason why it is exempt."""
        return dict.fromkeys(self.crashed, "it has crashed")


def _describe_progress(arrived: int, total: int, recipients: str) -> str:
    """Return a phrase such as "3 of 3 payloads reached the whole group"."""
    text = f"{arrived:,} of {total:,} payloads reached {recipients}"
    if arrived < total:
        text += ", the others still had time"
    return text


class Integrity(Multicast):
    """Checks the integrity of multicast: a payload is delivered at most once, and only if it was
    sent.

    If the same payload is sent several times, it may be delivered that many times. Deliveries that
    a device makes before it crashes count too.
    """

    name = "integrity"
    sentence = "A payload is delivered at most once, and only if it was sent."
    vacuous = ("given", "nothing was delivered")

    def ignores(self, kind: str) -> bool:
        """Return whether an event of this kind is a send or a delivery only in some other view."""
        return kind in VIEW_EVENT_KINDS and kind not in self._view.kinds

    def _describe_delivery(self, device: int, content: Hashable) -> str:
        return f"device {device} {self._view.verb} {self._view.show(content)}"

    def delivered(self, device: int, content: Hashable, event: RawEvent) -> None:
        """Report a payload that was never sent, or is delivered too often or outside its group.

        `times` counts the sends of each payload, and `given` lists its earlier deliveries by
        device.
        """
        if content not in self.senders:
            self.violated(
                f"{self._describe_delivery(device, content)}, which was never sent",
                event,
                hint="deliver the payload exactly as the sender's application passed it in",
                about=about.event(event),
            )
        elif self.given.get(content, []).count(device) >= self.times[content]:
            again = "a second time" if self.times[content] == 1 else "more often than it was sent"
            self.violated(
                f"{self._describe_delivery(device, content)} {again}",
                self._events[content, _SEND],
                self._events[content, device],
                event,
                about=about.event(event),
            )
        elif callable(self._members) and device not in self._members(content):
            self.violated(
                f"{self._describe_delivery(device, content)}, which was sent to a group that it "
                "does not belong to",
                self._events[content, _SEND],
                event,
                about=about.event(event),
            )

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "12 deliveries"."""
        count = sum(len(deliverers) for deliverers in self.given.values())
        return f"{count:,} deliveries"

    def exempt(self) -> dict[int, str]:
        """Exempt no device, because what a device delivers before it crashes counts too."""
        return {}


class Validity(Multicast):
    """Checks the validity of multicast: a correct device eventually delivers what it sends.

    A delivery may take up to 30 rounds or three times the delay of the slowest message, whichever
    is longer. However, the longer allowance ends 30 rounds after the last slow message has arrived.
    A message is slow if it takes more than 10 rounds. If the run ends before this deadline, the
    delivery does not count as missing, and nothing is expected of a crashed device.
    """

    name = "validity"
    sentence = "A correct device eventually delivers every payload that it sends."
    vacuous = ("given", "nothing was delivered")
    _sent_from_outside: Collection[Hashable] = ()
    """The payloads whose sender is not in their group, and so need not deliver them."""

    def end(self, run: RunView) -> None:
        """Report a payload that its own sender has not delivered."""
        if self.is_busy(run):
            return
        self._sent_from_outside = {
            content
            for content, sender in self.senders.items()
            if sender not in self.members(run, content)
        }
        for content, sender in self.senders.items():
            send_event = self._events[content, _SEND]
            is_overdue = self.is_old(run, send_event) and sender in self.missing(run, content)
            if is_overdue and not self.is_queued(run, content, sender):
                self.violated(
                    f"device {sender} has sent {self._view.show(content)} but has not delivered it",
                    send_event,
                    hint=self.undelivered_hint(sender, content),
                    about=self.undelivered(sender, content),
                )
                return

    def looked_at(self) -> str:
        """Return a summary such as "3 of 3 payloads reached their senders"."""
        expected = [
            (content, sender)
            for content, sender in self.senders.items()
            if sender not in self.crashed and content not in self._sent_from_outside
        ]
        # `_events` has a (payload, device) key for each delivery.
        delivered = [delivery for delivery in expected if delivery in self._events]
        return _describe_progress(len(delivered), len(expected), "their senders")

    def is_queued(self, run: RunView, content: Hashable, sender: int) -> bool:
        """Return whether a payload is just waiting its turn behind the sender's earlier payloads.

        The sender must have delivered an earlier one recently, without skipping ahead.
        """
        contents = [payload for payload, device in self.senders.items() if device == sender]
        # `_events` has the first delivery of each payload by each device.
        delivered = [payload for payload in contents if (payload, sender) in self._events]
        if not delivered:
            return False
        newest = delivered[-1]
        has_skipped_content = contents.index(newest) > contents.index(content)
        if has_skipped_content:
            return False
        return not self.is_old(run, self._events[newest, sender])


class Agreement(Multicast):
    """Checks the agreement of multicast: if one correct device delivers a payload, the whole group
    delivers it.

    If the algorithm has groups, the group consists of the devices that the payload is sent to.
    Otherwise it consists of all devices. The deadline and the exemptions are those of `validity`.
    """

    name = "agreement"
    sentence = (
        "If one correct device delivers a payload, all correct devices in the group deliver it."
    )
    vacuous = ("given", "nothing was delivered")
    _delivered_count = 0
    """The number of payloads that at least one correct device has delivered."""
    _complete_count = 0
    """How many of those the whole group has delivered."""

    def looked_at(self) -> str:
        """Return a summary such as "3 of 3 payloads reached the whole group"."""
        return _describe_progress(self._complete_count, self._delivered_count, "the whole group")

    def end(self, run: RunView) -> None:
        """Report a payload that a correct device has delivered, and that is overdue at others.

        Also count the delivered payloads, and those that reached their whole group, for
        `looked_at`.
        """
        if self.is_busy(run):
            return
        for content, deliverers in self.given.items():
            correct_deliverers = [device for device in deliverers if device not in self.crashed]
            missing = self.missing(run, content)
            if not correct_deliverers:
                continue
            self._delivered_count += 1
            if not missing:
                self._complete_count += 1
                continue
            first_delivery = self._events[content, correct_deliverers[0]]
            # Only the first violation counts, and its evidence takes a search of all receipts.
            if self.violation is None and self.is_old(run, first_delivery):
                verb = "has" if len(missing) == 1 else "have"
                self.violated(
                    f"device {correct_deliverers[0]} has delivered {self._view.show(content)}, "
                    f"but {devices(missing)} {verb} not",
                    self._events.get((content, _SEND), first_delivery),
                    first_delivery,
                    hint=self.undelivered_hint(missing[0], content),
                    about=self.undelivered(missing[0], content),
                )


class Delivered(Multicast):
    """Checks that at least one payload is multicast, and that at least one is delivered."""

    name = "something_delivered"
    sentence = "The payloads reach the applications."

    def end(self, run: RunView) -> None:
        """Report a violation if no application has sent or delivered anything."""
        if not self.senders:
            self.violated(
                "no application sends anything", about=about.missing(device=None, name="send")
            )
        elif not self.given:  # Nothing was delivered.
            content, sender = next(iter(self.senders.items()))
            reason = "no payload is delivered to any application"
            self.violated(reason, about=self.undelivered(sender, content))


class Grouped(Multicast):
    """Checks that a multicast really has groups: not every payload is delivered by all devices."""

    name = "groups"
    sentence = "There are groups: not every payload goes to all devices."
    vacuous = ("given", "nothing was delivered")

    def end(self, run: RunView) -> None:
        """Report a violation if every payload was delivered by all devices."""
        # Skip a payload that was sent several `times`, since it may have gone to several groups.
        groups = [
            set(deliverers)
            for content, deliverers in self.given.items()
            if self.times[content] == 1
        ]
        if groups and all(group.issuperset(run.ids) for group in groups):
            self.violated(
                "every payload is delivered by all devices, as if there were one group",
                # Point to the first message that was received, if there is one.
                about=map(about.message, self._receive_events[:1]),
            )
