"""Properties of message order: FIFO, causal and total order of what is delivered.

A view looks at one event and remembers nothing. It returns "send" or "deliver", the device, and
what identifies the content; or None, where the event is neither.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Hashable
from itertools import combinations, pairwise, permutations
from typing import TYPE_CHECKING, Any, Protocol

from emulators.base.cannot_tell import Missing
from emulators.events.model import CALL, AnyEvent, RawEvent
from emulators.inspection.tolerant_readers import parts
from emulators.properties import subjects as about
from emulators.properties.property import Property, frozen

if TYPE_CHECKING:
    from emulators.simulation.run_view import RunView

SendOrDelivery = tuple[str, int, Hashable]
_STEPS = {"send": "send", "receive": "deliver"}
VIEW_EVENT_KINDS = frozenset({*_STEPS, CALL})
"""All kinds of events that some view looks at."""


class DeliveryView(Protocol):
    """Interface that says which events of a run are sends and deliveries of a content.

    `kinds` are those of the events that it looks at, `calls` the names of the calls. `verb` is the
    word for a delivery.
    """

    kinds: frozenset[str]
    calls: tuple[str, ...]
    verb: str

    def see(self, event: RawEvent) -> SendOrDelivery | None:
        """Return "send" or "deliver" with the device and the content; None for other events."""

    def show(self, content: Hashable) -> str:
        """Return a content in words."""


class MessageView:
    """View in which each message is a content of its own, delivered when it is received.

    Told apart by their numbers, which no two messages may share.
    """

    kinds = frozenset(_STEPS)
    calls: tuple[str, ...] = ()
    verb = "receives"

    def see(self, event: RawEvent) -> SendOrDelivery | None:
        """Identify contents by the number of their message."""
        kind = _STEPS.get(event[0])
        return (kind, event[2], event[3][1]) if kind else None

    def show(self, content: Hashable) -> str:
        """Return ``message 7``."""
        return f"message {content}"


class BroadcastView:
    """View in which equal messages from one device to several others are one content."""

    kinds = frozenset(_STEPS)
    calls: tuple[str, ...] = ()
    verb = "receives"

    def see(self, event: RawEvent) -> SendOrDelivery | None:
        """Identify contents by class, sender and fields of the message, without its destination."""
        kind = _STEPS.get(event[0])
        if kind is None:
            return None
        _, _, sender, _, cls, fields, *_ = event[3]
        content = {name: value for name, value in fields.items() if name != "_destination"}
        return kind, event[2], (sender, cls.__name__, frozen(content))

    def show(self, content: Any) -> str:
        """Return ``the VoteMessage of device 0``."""
        return f"the {content[1]} of device {content[0]}"


class Contents:
    """The view in which applications multicast content by calling `send`, and receive it in
    `deliver`.

    A view tells the multicast and ordering properties what counts as a send and as a delivery. In
    this view, a program may also deliver the tuple `(sender, number, content)`. Unless `is_exact`
    is true, it may also deliver a string that contains the content along with other text.
    """

    kinds = frozenset({CALL})
    calls: tuple[str, ...] = ("send", "deliver")
    verb = "delivers"

    def __init__(self, is_exact: bool = False) -> None:
        self.is_exact = is_exact

    def see(self, event: RawEvent) -> SendOrDelivery | None:
        """Return the content of a call of `send` or `deliver`; None for other events."""
        if event[0] != CALL:
            return None
        name, content = event[3]
        if name not in self.calls:
            return None
        if type(content) is not str:
            content = frozen(content)
            if isinstance(content, tuple) and len(content) == 3 and type(content[0]) is int:
                content = content[2]
        return name, event[2], content

    def show(self, content: Hashable) -> str:
        """Return the content as text."""
        return repr(content)


MESSAGES, BROADCASTS = MessageView(), BroadcastView()
CONTENTS = Contents()
"""The default view of the properties of multicast: a `multicast.Contents` that is not exact."""


def seen_among(
    view: DeliveryView, event: RawEvent, sent: Collection[Hashable]
) -> SendOrDelivery | None:
    """Return what a view sees in an event: `("send", device, content)`,
    `("deliver", device, content)` or None.

    `sent` holds the contents that have been sent so far. If a delivered tuple or string contains
    exactly one of them, it counts as that content.
    """
    seen = view.see(event)
    if seen is None or seen[2] in sent or seen[0] == "send":
        return seen
    if not isinstance(view, Contents) or view.is_exact:
        return seen
    texts = [f" {part} " for part in parts(seen[2]) if isinstance(part, str)]
    inside = [one for text in texts for one in sent if isinstance(one, str) and f" {one} " in text]
    return (seen[0], seen[1], inside[0]) if len(inside) == 1 else seen


def require_calls(judge: Property) -> None:
    """Raise `Missing` if the program lacks a method whose calls a property has to see."""
    for name in judge.absent_calls:
        raise Missing("the program", name, f"method {name}")


class OrderProperty(Property):
    """Base class for properties of the order in which contents are delivered.

    `sent` and `check_delivery` are called with the event and what identifies the content. `repeated` are
    contents that applications have sent more than once: nobody knows which of them is delivered.
    """

    def __init__(self, view: DeliveryView) -> None:
        super().__init__()
        self._view = view
        self.calls = view.calls
        self.original_serials: dict[int, int] = {}  # number of a second copy -> that of the message
        self.sent_contents: set[Hashable] = set()
        self.repeated: set[Hashable] = set()
        self.deliveries: set[tuple[int, Hashable]] = set()
        self._sends: dict[Hashable, RawEvent] = {}
        self._gets: dict[tuple[int, Hashable], RawEvent] = {}

    def begin(self, number_of_devices: int) -> None:
        """Prepare for a run. Raises `Missing`."""
        super().begin(number_of_devices)
        require_calls(self)

    def not_judged(self) -> str:
        """Return why there was no order: that takes two deliveries at one device."""
        if not self._gets:
            return "nothing was delivered"
        judged = Counter(device for device, _ in self._judged())
        if not judged:
            return "every payload was sent more than once"
        return "" if max(judged.values()) > 1 else "no device has delivered two messages"

    def looked_at(self) -> str:
        """Return how many deliveries were compared."""
        return f"{len(self._judged()):,} deliveries"

    def _judged(self) -> list[tuple[int, Hashable]]:
        return [pair for pair in self._gets if pair[1] not in self.repeated]

    def on_send(self, event: AnyEvent) -> None:
        """Note a content that is sent, or check the order of one that is delivered."""
        seen = seen_among(self._view, event, self.sent_contents)
        if seen is None:
            return
        kind, device, content = seen
        if self.original_serials and self._view is MESSAGES:
            content = self.original_serials.get(event[3][1], content)
        if kind == "send":
            if content not in self.sent_contents:
                self.sent_contents.add(content)
                self._sends[content] = event
                self.note_send(device, content, event)
            elif self.calls:
                self.repeated.add(content)
        elif content in self.sent_contents and (device, content) not in self.deliveries:
            self.check_delivery(device, content, event)
            self.deliveries.add((device, content))
            self._gets[device, content] = event

    on_receive = on_call = on_send

    def on_duplicate(self, event: AnyEvent) -> None:
        """Note a duplicate: the copy that arrives first counts as the message."""
        copy = event[3]
        original = getattr(copy, "original", copy[1])
        if original != copy[1]:
            self.original_serials[copy[1]] = self.original_serials.get(original, original)

    def hears(self, kind: str) -> bool:
        """Return whether events of a kind can matter, given what counts as a delivery."""
        return kind in self._view.kinds or (kind not in VIEW_EVENT_KINDS and super().hears(kind))

    def ignores(self, kind: str) -> bool:
        """Return whether events of a kind are neither sends nor deliveries in this view."""
        return kind in VIEW_EVENT_KINDS and kind not in self._view.kinds

    def format_content(self, content: Hashable) -> str:
        """Return a content in words."""
        return self._view.show(content)

    def note_send(self, device: int, content: Hashable, event: RawEvent) -> None:
        """Note that a device sends a content. Subclasses override this."""
        raise NotImplementedError

    def check_delivery(self, device: int, content: Hashable, event: RawEvent) -> None:
        """Check a content that a device delivers. Subclasses override this."""
        raise NotImplementedError


class Fifo(OrderProperty):
    """Checks FIFO order: what one device sends is delivered in the order in which it was sent.

    By default, the property checks the order in which messages are received. In a multicast
    lecture, it checks the contents that are delivered to the application (`view=multicast.CONTENTS`
    in Python).

    A lost message does not violate the order. If a message arrives twice, the first arrival counts.
    If an application sends the same content more than once, that content is not checked.
    """

    name = "fifo"
    sentence = "Messages from the same sender are delivered in the order in which they were sent."

    def __init__(self, view: DeliveryView = MESSAGES) -> None:
        super().__init__(view)
        self.numbers: dict[Hashable, tuple[int, int]] = {}
        self.newest: dict[tuple[int, int], tuple[int, Hashable]] = {}

    def note_send(self, device: int, content: Hashable, event: RawEvent) -> None:
        """Number the contents of each sender."""
        self.numbers[content] = (device, len(self.numbers))

    def check_delivery(self, device: int, content: Hashable, event: RawEvent) -> None:
        """Report a content that is delivered after a later one of the same sender."""
        if content in self.repeated:
            return
        sender, number = self.numbers[content]
        newest, later = self.newest.get((sender, device), (-1, None))
        if number > newest:
            self.newest[sender, device] = (number, content)
            return
        self.violated(
            f"device {device} {self._view.verb} {self.format_content(content)} of device {sender} "
            f"{self.when(event)}, after {self.format_content(later)}, which device {sender} sent later",
            self._sends[content],
            self._sends[later],
            self._gets[device, later],
            event,
            hint=(
                "hold back a message that arrives too early, either here or where its position in "
                "the order is decided"
            ),
            about=about.event(self._gets[device, later]),
        )


class Causal(OrderProperty):
    """Checks causal order: a message is delivered after all messages that happened before it.

    A message depends on everything that its sender had already sent or delivered, so causal order
    includes FIFO order. By default, the property checks the order in which messages are received.
    In a multicast lecture, it checks the contents that are delivered to the application
    (`view=multicast.CONTENTS` in Python).

    A lost message does not violate the order. If a message arrives twice, the first arrival counts.
    If an application sends the same content more than once, that content is not checked.
    """

    # A vector clock over contents ([CDK] 15.4.3; Birman, Schiper and Stephenson 1991).
    name = "causal"
    sentence = "A message is delivered only after every message that could have caused it."

    def __init__(self, view: DeliveryView = MESSAGES) -> None:
        super().__init__(view)
        self.clocks: list[list[int]] = []
        self.delivered_clocks: list[list[int]] = []
        self.stamps: dict[Hashable, tuple[int, tuple[int, ...]]] = {}

    def begin(self, number_of_devices: int) -> None:
        """Set all vector clocks to zero."""
        super().begin(number_of_devices)
        self.clocks = [[0] * number_of_devices for _ in range(number_of_devices)]
        self.delivered_clocks = [[0] * number_of_devices for _ in range(number_of_devices)]

    def note_send(self, device: int, content: Hashable, event: RawEvent) -> None:
        """Attach the vector clock of the sender to the content."""
        clock = self.clocks[device]
        clock[device] += 1
        self.stamps[content] = (device, tuple(clock))

    def check_delivery(self, device: int, content: Hashable, event: RawEvent) -> None:
        """Report a content that is delivered after another one which it has caused."""
        if content in self.repeated:
            return
        sender, stamp = self.stamps[content]
        known, clock = self.delivered_clocks[device], self.clocks[device]
        if known[sender] >= stamp[sender]:
            self._report(device, content, event)
        for other, count in enumerate(stamp):
            if count > known[other]:  # which is never ahead of the clock
                known[other], clock[other] = count, max(count, clock[other])

    def _report(self, device: int, content: Hashable, event: RawEvent) -> None:
        sender, stamp = self.stamps[content]
        effect = next(
            other
            for receiver, other in self._gets
            if receiver == device and self.stamps[other][1][sender] >= stamp[sender]
        )
        self.violated(
            f"device {device} {self._view.verb} {self.format_content(content)} of device {sender} "
            f"after {self.format_content(effect)} of device {self.stamps[effect][0]}, "
            "which it could have caused",
            self._sends[content],
            self._sends[effect],
            self._gets[device, effect],
            event,
            hint="hold back a message that arrives before its cause",
            about=about.event(self._gets[device, effect]),
        )


Delivery = tuple[Hashable, int]
"""A content, and the how many-th time a device delivers it, from 1."""


class TotalOrder(OrderProperty):
    """Checks total order: no two devices deliver the same two messages in different orders.

    By default, the property checks the order in which messages are received, and treats equal
    messages from one sender as the same content. In a multicast lecture, it checks the contents
    that are delivered to the application (`view=multicast.CONTENTS` in Python).

    A lost message does not violate the order. If an application sends the same content several
    times, its position in the order is checked at the end of the run, and only among the devices
    that have delivered all the copies.
    """

    # Nobody knows which copy of a repeated content is delivered. But a device that has delivered as
    # many as were sent by then has delivered exactly these, and can be compared with others that
    # have: the first delivery with the first, the second with the second.
    name = "total_order"
    sentence = "All devices that deliver two messages deliver them in the same order."
    safety = True

    def __init__(self, view: DeliveryView = BROADCASTS) -> None:
        super().__init__(view)
        self.send_counts: Counter[Hashable] = Counter()
        self.delivery_counts: Counter[tuple[int, Hashable]] = Counter()
        self.positions: dict[int, dict[Delivery, int]] = {}
        self.complete: dict[int, set[Delivery]] = {}
        self.last_shared_position: dict[tuple[int, int], int] = {}
        self.common_sequence: (
            list[Delivery] | None
        ) = []  # while all deliver the beginning of one sequence

    def on_send(self, event: AnyEvent) -> None:
        """Note a send, or compare a delivery with the order on other devices."""
        seen = seen_among(self._view, event, self.send_counts)
        if seen is None:
            return
        kind, device, content = seen
        if kind == "send":  # of a broadcast each message is sent, and it is one
            self.send_counts[content] = self.send_counts[content] + 1 if self.calls else 1
            return
        count = self.delivery_counts.get((device, content), 0) + 1
        if count > self.send_counts[content]:
            return  # it is delivered too often, which is no question of order
        self.delivery_counts[device, content] = count
        one = (content, count)
        mine = self.positions.setdefault(device, {})
        is_common = self._follows_the_others(len(mine), one)
        mine[one] = len(mine)
        self._gets[device, one] = event
        if count == self.send_counts[content]:
            self.complete.setdefault(device, set()).add(one)
        if self.send_counts[content] == 1 and not is_common:
            self._compare(device, one)

    on_receive = on_call = on_send

    def _follows_the_others(self, place: int, delivery: Delivery) -> bool:
        """Return whether all devices still deliver one sequence, and need not be compared."""
        common = self.common_sequence
        if common is None:
            return False
        if place == len(common):
            common.append(delivery)
        if common[place] == delivery and self.send_counts[delivery[0]] == 1:
            return True
        self.common_sequence = None
        for (device, mine), (other, theirs) in permutations(self.positions.items(), 2):
            if mine and theirs:
                self.last_shared_position[device, other] = min(len(mine), len(theirs)) - 1
        return False

    def _compare(self, device: int, one: Delivery) -> None:
        """Report two devices that deliver two contents in different orders.

        `last_shared_position` of (one, other) is the last place in the order of `other` of anything that both
        have: what comes to `one` now must not be before it.
        """
        mine = self.positions[device]
        for other, theirs in self.positions.items():
            if other == device or one not in theirs:
                continue
            if theirs[one] < self.last_shared_position.get((device, other), -1):
                first = next(before for before in mine if theirs.get(before, -1) > theirs[one])
                self._report(device, other, first, one)
            self.last_shared_position[device, other] = max(
                self.last_shared_position.get((device, other), -1), theirs[one]
            )
            self.last_shared_position[other, device] = mine[one]

    def not_judged(self) -> str:
        """Return why no two orders could be compared."""
        lists = sum(len(places) > 1 for places in self.positions.values())
        return super().not_judged() or ("" if lists > 1 else "only one device has an order")

    def end(self, run: RunView) -> None:
        """Report two devices whose deliveries are in different orders at the end of the run."""
        repeated = max(self.send_counts.values(), default=0) > 1
        for device, other in combinations(self.complete, 2) if repeated else ():
            known: dict[Hashable, int] = {}
            for content, count in self.complete[device] & self.complete[other]:
                known[content] = max(count, known.get(content, 0))
            order = [one for one in self.positions[device] if one[1] <= known.get(one[0], 0)]
            for first, second in pairwise(order):
                if self.positions[other][first] > self.positions[other][second]:
                    self._report(device, other, first, second)

    def _report(self, device: int, other: int, first: Delivery, second: Delivery) -> None:
        shown = [
            self.format_content(content)
            + (f" (number {count})" if self.send_counts[content] > 1 else "")
            for content, count in (first, second)
        ]
        self.violated(
            f"device {device} {self._view.verb} {shown[0]} before {shown[1]}, and device {other} "
            "in the opposite order",
            self._gets[other, second],
            self._gets[other, first],
            self._gets[device, first],
            self._gets[device, second],
            hint="before delivering, both must learn the order from one device or agree on it",
            about=[about.event(self._gets[early]) for early in ((device, first), (other, second))],
        )
