"""An index of the events up to a failure, for searching backward from it for its causes."""

from __future__ import annotations

import re
from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterator, Sequence

from emulators.events.model import CHANNEL_FAULT_KINDS
from emulators.visualization.description import EventRow

_ARROW_KINDS = frozenset({"send", "undeliverable", "duplicate", "corrupt", "receive", "lose"})
"""The events that make up the arrow of a message in a diagram."""
_INITIATIVE_KINDS = frozenset({"ask", "leave", "invoke", "restart"})
"""Events after which a device acts on its own initiative, whatever it has received before."""
_LEADING_LETTERS = re.compile(r"[^\W\d]*")


class PastEvents:
    """The `rows` of a run up to and including a `step`, by device and by message.

    `devices` is the number of devices in the run.
    """

    def __init__(self, rows: Sequence[EventRow], step: int, devices: int) -> None:
        self.device_count = devices
        self.rows = rows[: bisect_right(rows, step, key=lambda row: row.step)]
        self.lanes: defaultdict[int | None, list[EventRow]] = defaultdict(list)
        """The events of each device. Faults of messages in transit belong to none."""
        self._rows_by_message: defaultdict[int, list[EventRow]] = defaultdict(list)
        for row in self.rows:
            if row.kind in _ARROW_KINDS:
                self._rows_by_message[row.message].append(row)
            if row.kind not in CHANNEL_FAULT_KINDS:
                self.lanes[row.device].append(row)

    def has_device(self, device: int) -> bool:
        """Return whether a device exists. A message may be addressed to one that does not."""
        return 0 <= device < self.device_count

    def get_message_events(self, row: EventRow) -> list[EventRow]:
        """Return all events of an event's message in order, or just that event if it has none."""
        return self._rows_by_message.get(row.message) or [row]

    def iter_before(self, device: int | None, row: int) -> Iterator[EventRow]:
        """Yield the events of a device before a row number, the latest first."""
        lane = self.lanes[device]
        for index in reversed(range(_count_before(lane, row))):
            yield lane[index]

    def list_after(self, event: EventRow) -> list[EventRow]:
        """Return the later events of an event's device, in order."""
        lane = self.lanes[event.device]
        return lane[_count_before(lane, event.row + 1) :]

    def find_nearest(self, device: int, row: int, time: int) -> EventRow | None:
        """Return the event that stands in for an action without a row, such as a method call.

        The device acts at `time`, just before the row number `row`. The result is the message that
        it has just received, or else the message that it sends at once, or else its previous event.
        """
        lane = self.lanes[device]
        index = _count_before(lane, row)
        previous = lane[index - 1] if index > 0 else None
        following = lane[index] if index < len(lane) else None
        if previous is not None and previous.kind == "receive" and previous.time == time:
            return previous
        if following is not None and following.kind == "send" and following.time == time:
            return following
        return previous

    def find_last_receipt_from(self, source: int, row: EventRow) -> EventRow | None:
        """Return the last message from `source` that an event's device has received by then."""
        for event in self.iter_before(row.device, row.row + 1):
            if event.kind == "receive" and event.source == source:
                return event
        return None

    def find_missed_message(self, device: int | None, row: int) -> EventRow | None:
        """Return the latest loss of a message to a device before a row number.

        Return None if there is no such loss, or if the device has received a message since.
        """
        for event in reversed(self.rows[:row]):
            if event.destination != device:
                continue
            if event.kind == "lose":
                return event
            if event.kind == "receive":
                return None
        return None

    def iter_recent_receipts(self, row: EventRow) -> Iterator[EventRow]:
        """Yield the receipts that may have led a device to an event, the latest first.

        These are its last receipt, and earlier ones of the same kind from other senders, such as
        the votes of one election. The search ends at a second message from the same sender, because
        that belongs to an earlier election.
        """
        senders: set[int | None] = set()
        last_kind = None
        for event in self.iter_before(row.device, row.row + 1):
            if event.kind in _INITIATIVE_KINDS:
                return
            if event.kind != "receive":
                continue
            if last_kind is None:
                last_kind = _get_message_kind(event)
            if _get_message_kind(event) == last_kind:
                if event.source in senders:
                    return
                senders.add(event.source)
                yield event


def _count_before(lane: Sequence[EventRow], row: int) -> int:
    """Return how many events of a lane come before a row number."""
    return bisect_left(lane, row, key=lambda event: event.row)


def _get_message_kind(event: EventRow) -> tuple[str, str]:
    """Return the class of a message and the first word of its text, which may tell kinds apart."""
    match = _LEADING_LETTERS.match(event.text)
    first_word = match.group() if match else ""
    return event.type, first_word
