"""Properties of message order: FIFO, causal and total order.

The same order can be required of the messages on the network, or of what a multicast layer hands to
its applications. So each property takes a *view*, which says what counts as sending and as
delivering. What is sent and delivered is called a *payload*. A view has no state: it looks at one
event at a time. The properties in `reliable_multicast` use the same views.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Hashable
from itertools import combinations, pairwise, permutations
from typing import TYPE_CHECKING, Any, Protocol

from emulators.engine.events.envelopes import CLASS, FIELDS, SENDER, SERIAL
from emulators.engine.events.model import CALL, AnyEvent, RawEvent
from emulators.engine.inspection.tolerant_readers import parts
from emulators.execution.properties import subjects as about
from emulators.execution.properties.property import Property, frozen
from emulators.support.base.cannot_tell import Missing

if TYPE_CHECKING:
    from emulators.engine.simulation.run_view import RunView

SendOrDelivery = tuple[str, int, Hashable]
"""What a view sees in an event: the action ("send" or "deliver"), the device, and the payload."""
_ACTION_BY_EVENT_KIND = {"send": "send", "receive": "deliver"}
VIEW_EVENT_KINDS = frozenset({*_ACTION_BY_EVENT_KIND, CALL})
"""All kinds of events that some view looks at."""


class DeliveryView(Protocol):
    """Says which events of a run count as sends and deliveries, and of which payload."""

    kinds: frozenset[str]
    """The kinds of events that the view looks at."""
    calls: tuple[str, ...]
    """The names of the program's methods whose calls the view looks at."""
    verb: str
    """The word for a delivery in a report, such as "receives"."""

    def see(self, event: RawEvent) -> SendOrDelivery | None:
        """Return "send" or "deliver" with the device and the payload, or None for other events."""

    def show(self, content: Hashable) -> str:
        """Describe a payload for a report."""


class MessageView:
    """The view in which each message is a separate payload, and is delivered when it is received.

    Messages are identified by their serial numbers, so these must be unique.
    """

    kinds = frozenset(_ACTION_BY_EVENT_KIND)
    calls: tuple[str, ...] = ()
    verb = "receives"

    def see(self, event: RawEvent) -> SendOrDelivery | None:
        """Return a send or a receipt, with the serial number of the message as its payload."""
        kind, _, device, envelope = event
        action = _ACTION_BY_EVENT_KIND.get(kind)
        if action is None:
            return None
        return action, device, envelope[SERIAL]

    def show(self, content: Hashable) -> str:
        """Return a phrase such as "message 7"."""
        return f"message {content}"


class BroadcastView:
    """The view in which equal messages from one device to several others are a single payload."""

    kinds = frozenset(_ACTION_BY_EVENT_KIND)
    calls: tuple[str, ...] = ()
    verb = "receives"

    def see(self, event: RawEvent) -> SendOrDelivery | None:
        """Return a send or a receipt, with the message's sender, class and fields as its payload.

        The destination is left out, so that all messages of one broadcast are equal.
        """
        kind, _, device, envelope = event
        action = _ACTION_BY_EVENT_KIND.get(kind)
        if action is None:
            return None
        sender = envelope[SENDER]
        message_class = envelope[CLASS]
        fields = envelope[FIELDS]
        payload = {name: value for name, value in fields.items() if name != "_destination"}
        return action, device, (sender, message_class.__name__, frozen(payload))

    def show(self, content: Any) -> str:
        """Return a phrase such as "the VoteMessage of device 0"."""
        sender, class_name, _ = content
        return f"the {class_name} of device {sender}"


class Contents:
    """The view in which applications multicast payloads by calling `send`, and receive them in
    `deliver`.

    A view tells the multicast and ordering properties what counts as a send and as a delivery. In
    this view, a program may also deliver the tuple `(sender, number, content)`. Unless `is_exact`
    is true, it may also deliver a string that contains the payload along with other text.
    """

    kinds = frozenset({CALL})
    calls: tuple[str, ...] = ("send", "deliver")
    verb = "delivers"

    def __init__(self, is_exact: bool = False) -> None:
        """If `is_exact` is true, a delivered string must be the payload, without other text."""
        self.is_exact = is_exact

    def see(self, event: RawEvent) -> SendOrDelivery | None:
        """Return (method name, device, payload) for a call of `send` or `deliver`, or else None.

        The payload is converted to a hashable value.
        """
        kind, _, device, subject = event
        if kind != CALL:
            return None
        method_name, content = subject
        if method_name not in self.calls:
            return None
        if type(content) is not str:
            content = frozen(content)
            # A program may wrap the payload in the tuple (sender, number, payload).
            if isinstance(content, tuple) and len(content) == 3 and type(content[0]) is int:
                _, _, content = content
        return method_name, device, content

    def show(self, content: Hashable) -> str:
        """Return the payload as text."""
        from emulators.engine.events.value_text import (
            format_value,  # A passing run does not need it.
        )

        return format_value(content, exact=True)


MESSAGES = MessageView()
BROADCASTS = BroadcastView()
CONTENTS = Contents()
"""The default view of the properties of multicast: a `multicast.Contents` that is not exact."""


def seen_among(
    view: DeliveryView, event: RawEvent, sent: Collection[Hashable]
) -> SendOrDelivery | None:
    """Return the (action, device, payload) that a view sees in an event, or None.

    The action is "send" or "deliver". `sent` holds the payloads that have been sent so far. In a
    `Contents` view that is not exact, a delivered value that contains exactly one sent payload
    counts as that payload.
    """
    observation = view.see(event)
    if observation is None:
        return None
    action, device, content = observation
    if content in sent or action == "send":
        return observation
    if not isinstance(view, Contents) or view.is_exact:
        return observation
    # Look for the sent strings as whole words in any string within the delivered value. Padding
    # both sides with spaces keeps "m1" from matching "m10".
    texts = [f" {part} " for part in parts(content) if isinstance(part, str)]
    matches = [
        payload
        for text in texts
        for payload in sent
        if isinstance(payload, str) and f" {payload} " in text
    ]
    if len(matches) == 1:
        return action, device, matches[0]
    return observation


def require_calls(judge: Property) -> None:
    """Raise `Missing` if the program lacks a method whose calls a property must see.

    `judge` is the property, and its `absent_calls` are the names of such methods.
    """
    if judge.absent_calls:
        name = judge.absent_calls[0]
        raise Missing("the program", name, f"method {name}")


class OrderProperty(Property):
    """The base class of properties about the order in which payloads are delivered.

    It calls `note_send` when a payload is first sent, and `check_delivery` when a device first
    delivers it. Subclasses override these two methods.
    """

    def __init__(self, view: DeliveryView) -> None:
        super().__init__()
        self._view = view
        self.calls = view.calls
        self.original_serials: dict[Hashable, int] = {}
        """The serial number of the original message, by that of its duplicate."""
        self.sent_contents: set[Hashable] = set()
        self.repeated: set[Hashable] = set()
        """The payloads that applications have sent more than once. There is no way to tell which
        copy is delivered.
        """
        self.deliveries: set[tuple[int, Hashable]] = set()
        """The (device, payload) pairs of all deliveries so far."""
        self._send_events: dict[Hashable, RawEvent] = {}
        self._delivery_events: dict[tuple[int, Hashable], RawEvent] = {}

    def begin(self, number_of_devices: int) -> None:
        """Prepare for a run. Raises `Missing` if the program lacks a method that the view needs."""
        super().begin(number_of_devices)
        require_calls(self)

    def not_judged(self) -> str:
        """Return why no device has two deliveries to compare, or an empty string if one has."""
        if not self._delivery_events:
            return "nothing was delivered"
        count_by_device = Counter(device for device, _ in self._checked_deliveries())
        if not count_by_device:
            return "every payload was sent more than once"
        if max(count_by_device.values()) == 1:
            return "no device has delivered two messages"
        return ""

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "12 deliveries"."""
        return f"{len(self._checked_deliveries()):,} deliveries"

    def _checked_deliveries(self) -> list[tuple[int, Hashable]]:
        """Return the (device, payload) pairs of all deliveries, except of repeated payloads."""
        return [
            (device, content)
            for device, content in self._delivery_events
            if content not in self.repeated
        ]

    def on_send(self, event: AnyEvent) -> None:
        """Note a payload that is sent, or check the order of one that is delivered.

        This method is also `on_receive` and `on_call`. Only the first delivery of a payload by each
        device is checked. `self.calls` is empty if the view looks at messages instead of method
        calls.
        """
        observation = seen_among(self._view, event, self.sent_contents)
        if observation is None:
            return
        action, device, content = observation
        if self.original_serials and self._view is MESSAGES:
            # The payload is a serial number here, and a duplicate counts as its original.
            content = self.original_serials.get(content, content)
        if action == "send":
            if content not in self.sent_contents:
                self.sent_contents.add(content)
                self._send_events[content] = event
                self.note_send(device, content, event)
            elif self.calls:  # Without calls, equal sends are just the messages of one broadcast.
                self.repeated.add(content)
        elif content in self.sent_contents and (device, content) not in self.deliveries:
            self.check_delivery(device, content, event)
            self.deliveries.add((device, content))
            self._delivery_events[device, content] = event

    on_receive = on_call = on_send

    def on_duplicate(self, event: AnyEvent) -> None:
        """Link a duplicate to its original, so that whichever arrives first counts."""
        _, _, _, envelope = event
        serial = envelope[SERIAL]
        original = getattr(envelope, "original", serial)  # A plain tuple has no `original`.
        if original != serial:
            # The original may itself be a duplicate.
            self.original_serials[serial] = self.original_serials.get(original, original)

    def hears(self, kind: str) -> bool:
        """Return whether events of a kind can matter, given what counts as a delivery."""
        if kind in self._view.kinds:
            return True
        return kind not in VIEW_EVENT_KINDS and super().hears(kind)

    def ignores(self, kind: str) -> bool:
        """Return whether an event of this kind is a send or a delivery only in some other view."""
        return kind in VIEW_EVENT_KINDS and kind not in self._view.kinds

    def format_content(self, content: Hashable) -> str:
        """Describe a payload for a report."""
        return self._view.show(content)

    def note_send(self, device: int, content: Hashable, event: RawEvent) -> None:
        """Note that a device sends a payload. Subclasses override this."""
        raise NotImplementedError

    def check_delivery(self, device: int, content: Hashable, event: RawEvent) -> None:
        """Check a payload that a device delivers. Subclasses override this."""
        raise NotImplementedError


class Fifo(OrderProperty):
    """Checks FIFO order: what one device sends is delivered in the order in which it was sent.

    By default, the property checks the order in which messages are received. In a multicast
    lecture, it checks the payloads that are delivered to the application (`view=multicast.CONTENTS`
    in Python).

    A lost message does not violate the order. If a message arrives twice, the first arrival counts.
    If an application sends the same payload more than once, that payload is not checked.
    """

    name = "fifo"
    sentence = "Messages from the same sender are delivered in the order in which they were sent."

    def __init__(self, view: DeliveryView = MESSAGES) -> None:
        super().__init__(view)
        self.numbers: dict[Hashable, tuple[int, int]] = {}
        """The sender and the sequence number of each payload."""
        self.newest: dict[tuple[int, int], tuple[int, Hashable]] = {}
        """For each (sender, receiver) pair, the highest number delivered, with its payload."""

    def note_send(self, device: int, content: Hashable, event: RawEvent) -> None:
        """Give the payload a sequence number that is higher than all earlier ones."""
        self.numbers[content] = (device, len(self.numbers))

    def check_delivery(self, device: int, content: Hashable, event: RawEvent) -> None:
        """Report a payload that is delivered after a later one of the same sender."""
        if content in self.repeated:
            return
        sender, number = self.numbers[content]
        newest_number, newest_content = self.newest.get((sender, device), (-1, None))
        if number > newest_number:
            self.newest[sender, device] = (number, content)
            return
        early_delivery = self._delivery_events[device, newest_content]
        self.violated(
            f"device {device} {self._view.verb} {self.format_content(content)} of device {sender} "
            f"{self.when(event)}, after {self.format_content(newest_content)}, "
            f"which device {sender} sent later",
            self._send_events[content],
            self._send_events[newest_content],
            early_delivery,
            event,
            hint=(
                "hold back a message that arrives too early, either here or where its position in "
                "the order is decided"
            ),
            about=about.event(early_delivery),
        )


class Causal(OrderProperty):
    """Checks causal order: a message is delivered after all messages that happened before it.

    A message depends on everything that its sender had already sent or delivered, so causal order
    includes FIFO order. Deliveries, lost messages and duplicates count as they do for `fifo`.
    """

    # A vector clock over payloads ([CDK] 15.4.3; Birman, Schiper and Stephenson 1991).
    name = "causal"
    sentence = "A message is delivered only after every message that could have caused it."

    def __init__(self, view: DeliveryView = MESSAGES) -> None:
        super().__init__(view)
        self.clocks: list[list[int]] = []
        """The vector clock of each device, which covers what it has sent and delivered."""
        self.delivered_clocks: list[list[int]] = []
        """For each device, the elementwise maximum of the timestamps that it has delivered."""
        self.stamps: dict[Hashable, tuple[int, tuple[int, ...]]] = {}
        """The sender and the vector timestamp of each payload."""

    def begin(self, number_of_devices: int) -> None:
        """Set all vector clocks to zero."""
        super().begin(number_of_devices)
        self.clocks = [[0] * number_of_devices for _ in range(number_of_devices)]
        self.delivered_clocks = [[0] * number_of_devices for _ in range(number_of_devices)]

    def note_send(self, device: int, content: Hashable, event: RawEvent) -> None:
        """Attach the vector clock of the sender to the payload."""
        clock = self.clocks[device]
        clock[device] += 1
        self.stamps[content] = (device, tuple(clock))

    def check_delivery(self, device: int, content: Hashable, event: RawEvent) -> None:
        """Report a payload that is delivered after one of its effects, and advance the clocks."""
        if content in self.repeated:
            return
        sender, stamp = self.stamps[content]
        delivered_clock = self.delivered_clocks[device]
        clock = self.clocks[device]
        # The clock covers this payload only if the device has delivered one of its effects.
        if delivered_clock[sender] >= stamp[sender]:
            self._report_late_cause(device, content, event)
        for other, count in enumerate(stamp):
            # `delivered_clock` is never ahead of `clock`, so neither changes unless this is true.
            if count > delivered_clock[other]:
                delivered_clock[other] = count
                clock[other] = max(count, clock[other])

    def _find_delivered_effect(self, device: int, cause: Hashable) -> Hashable:
        """Return the first payload that a device has delivered and that depends on `cause`."""
        sender, cause_stamp = self.stamps[cause]
        for receiver, content in self._delivery_events:
            _, stamp = self.stamps[content]
            if receiver == device and stamp[sender] >= cause_stamp[sender]:
                return content
        raise AssertionError("the device has delivered no effect of this payload")

    def _report_late_cause(self, device: int, cause: Hashable, event: RawEvent) -> None:
        """Report that a device delivers `cause` in `event`, after a payload that depends on it."""
        effect = self._find_delivered_effect(device, cause)
        cause_sender, _ = self.stamps[cause]
        effect_sender, _ = self.stamps[effect]
        self.violated(
            f"device {device} {self._view.verb} {self.format_content(cause)} "
            f"of device {cause_sender} after {self.format_content(effect)} "
            f"of device {effect_sender}, which it could have caused",
            self._send_events[cause],
            self._send_events[effect],
            self._delivery_events[device, effect],
            event,
            hint="hold back a message that arrives before its cause",
            about=about.event(self._delivery_events[device, effect]),
        )


Delivery = tuple[Hashable, int]
"""A payload, and which of a device's deliveries of that payload this is, counting from 1."""


class TotalOrder(OrderProperty):
    """Checks total order: no two devices deliver the same two messages in different orders.

    Deliveries and lost messages count as they do for `fifo`. Outside a multicast lecture, equal
    messages from one sender are the same payload. If an application sends the same payload several
    times, its position in the order is checked at the end of the run, and only among the devices
    that have delivered all the copies.
    """

    # There is no way to tell which copy of a repeated payload is delivered. But if a device has
    # delivered as many copies as were sent so far, it has delivered exactly those. Two such devices
    # can be compared: the first delivery with the first, the second with the second.
    name = "total_order"
    sentence = "All devices that deliver two messages deliver them in the same order."
    safety = True

    def __init__(self, view: DeliveryView = BROADCASTS) -> None:
        super().__init__(view)
        self.send_counts: Counter[Hashable] = Counter()
        """How often each payload was sent."""
        self.delivery_counts: Counter[tuple[int, Hashable]] = Counter()
        """How often each device has delivered each payload."""
        self.positions: dict[int, dict[Delivery, int]] = {}
        """For each device, the position of each delivery in its order."""
        self.complete: dict[int, set[Delivery]] = {}
        """For each device, the deliveries by which it caught up with all copies sent so far."""
        self.last_shared_position: dict[tuple[int, int], int] = {}
        """For devices (a, b), the last position in b's order of anything that both delivered."""
        self.common_sequence: list[Delivery] | None = []
        """The sequence of which every device has delivered a prefix, or None once there is none."""

    def on_send(self, event: AnyEvent) -> None:
        """Note a send, or compare a delivery with the order on other devices.

        This method is also `on_receive` and `on_call`. A payload may be sent several times, so a
        delivery is identified by its payload and by which copy it is. Repeated payloads are
        compared only in `end`.
        """
        observation = seen_among(self._view, event, self.send_counts)
        if observation is None:
            return
        action, device, content = observation
        if action == "send":
            if self.calls:  # The application has called `send`.
                self.send_counts[content] += 1
            else:  # All the messages of a broadcast count as one send.
                self.send_counts[content] = 1
            return
        send_count = self.send_counts[content]
        copy_number = self.delivery_counts.get((device, content), 0) + 1
        if copy_number > send_count:
            return  # Delivering a payload too often violates integrity, not the order.
        self.delivery_counts[device, content] = copy_number
        delivery = (content, copy_number)
        positions = self.positions.setdefault(device, {})
        position = len(positions)
        is_in_common_order = self._advance_common_sequence(position, delivery)
        positions[delivery] = position
        self._delivery_events[device, delivery] = event
        if copy_number == send_count:  # The device has caught up with all copies sent so far.
            self.complete.setdefault(device, set()).add(delivery)
        if send_count == 1 and not is_in_common_order:
            self._compare_with_other_devices(device, delivery)

    on_receive = on_call = on_send

    def _advance_common_sequence(self, position: int, delivery: Delivery) -> bool:
        """Match a delivery with the sequence that all devices follow, and return whether it fits.

        A delivery just past the end is appended. While all deliveries fit, the devices need not be
        compared in pairs. The first mismatch or repeated payload sets `common_sequence` to None for
        good, and fills in `last_shared_position` for the pairwise comparison.
        """
        sequence = self.common_sequence
        if sequence is None:
            return False
        if position == len(sequence):
            sequence.append(delivery)
        content, _ = delivery
        if sequence[position] == delivery and self.send_counts[content] == 1:
            return True
        self.common_sequence = None
        for device, other in permutations(self.positions, 2):
            shared_length = min(len(self.positions[device]), len(self.positions[other]))
            if shared_length > 0:
                self.last_shared_position[device, other] = shared_length - 1
        return False

    def _compare_with_other_devices(self, device: int, delivery: Delivery) -> None:
        """Check a device's latest delivery against each other device that has made it too.

        In the other device's order, it must come after everything that both had delivered before.
        """
        positions = self.positions[device]
        for other, other_positions in self.positions.items():
            if other == device or delivery not in other_positions:
                continue
            other_position = other_positions[delivery]
            # The last position in the other's order of anything that both delivered, or else -1.
            last_shared = self.last_shared_position.get((device, other), -1)
            if other_position < last_shared:
                # Find an earlier delivery of this device that the other device made later.
                swapped = next(
                    earlier
                    for earlier in positions
                    if other_positions.get(earlier, -1) > other_position
                )
                self._report_opposite_orders(device, other, swapped, delivery)
            self.last_shared_position[device, other] = max(last_shared, other_position)
            self.last_shared_position[other, device] = positions[delivery]

    def not_judged(self) -> str:
        """Return why there are no two orders to compare, or an empty string if there are."""
        if reason := super().not_judged():
            return reason
        # It takes two deliveries to make an order.
        orders = [positions for positions in self.positions.values() if len(positions) > 1]
        return "" if len(orders) > 1 else "only one device has an order"

    def end(self, run: RunView) -> None:
        """Compare the devices' orders again if a payload was sent more than once.

        The deliveries of such a payload are not compared during the run.
        """
        if not any(count > 1 for count in self.send_counts.values()):
            return
        for device, other in combinations(self.complete, 2):
            for first, second in pairwise(self._comparable_deliveries(device, other)):
                if self.positions[other][first] > self.positions[other][second]:
                    self._report_opposite_orders(device, other, first, second)

    def _comparable_deliveries(self, device: int, other: int) -> list[Delivery]:
        """Return the deliveries of `device`, in order, that can be matched with those of `other`.

        A delivery is a (payload, count) pair. The copies of a repeated payload look alike, so they
        can be matched only up to a count at which both devices had delivered every copy sent so
        far. `complete` holds the deliveries at which that was so for a device.
        """
        shared_counts: dict[Hashable, int] = {}
        for content, count in self.complete[device] & self.complete[other]:
            shared_counts[content] = max(count, shared_counts.get(content, 0))
        return [
            (content, count)
            for content, count in self.positions[device]
            if count <= shared_counts.get(content, 0)
        ]

    def _format_delivery(self, delivery: Delivery) -> str:
        """Describe a delivered payload, with the number of the copy if it was sent repeatedly."""
        content, count = delivery
        text = self.format_content(content)
        if self.send_counts[content] > 1:
            text += f" (number {count})"
        return text

    def _report_opposite_orders(
        self, device: int, other: int, first: Delivery, second: Delivery
    ) -> None:
        """Report that `device` delivers `first` before `second`, and `other` does the reverse."""
        events = self._delivery_events
        self.violated(
            f"device {device} {self._view.verb} {self._format_delivery(first)} before "
            f"{self._format_delivery(second)}, and device {other} in the opposite order",
            events[other, second],
            events[other, first],
            events[device, first],
            events[device, second],
            hint=(
                "before delivering, both must learn the order from one device, or agree on it and "
                "break ties in the same way"
            ),
            about=[about.event(events[device, first]), about.event(events[other, second])],
        )
