"""An index of the events up to a failure, for searching backward from it for its causes."""

from __future__ import annotations

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterator, Sequence

from emulators.engine.events.model import CHANNEL_FAULT_KINDS, MESSAGE_KINDS
from emulators.engine.scenarios.fault_kinds import FAULT_BY_EVENT, REPAIR_EVENTS
from emulators.views.visualization.description import EventRow

_ARROW_KINDS = MESSAGE_KINDS - {"pick", "delay"}
"""The events that make up the arrow of a message in a diagram."""
_INITIATIVE_KINDS = frozenset({"ask", "leave", "invoke", "restart"})
"""Events after which a device acts on its own initiative, whatever it has received before."""


class PastEvents:
    """The `rows` of a run up to and including a `step`, by device and by message.

    `devices` is the number of devices in the run.
    """

    def __init__(self, rows: Sequence[EventRow], step: int, devices: int) -> None:
        self.device_count = devices
        self.rows = rows[: bisect_right(rows, step, key=lambda row: row.step)]
        self.lanes: defaultdict[int | None, list[EventRow]] = defaultdict(list)
        """The events of each device. Faults of messages in transit belong to none."""
        # What the user does once a step is shown comes after a failure in that step.
        actions = [
            row for row in self.rows if row.by_person and (row.step < step or row.begins_step)
        ]
        self.user_faults = [row for row in actions if row.kind in FAULT_BY_EVENT]
        """The faults that the user has caused, and their repairs."""
        self._rows_by_message: defaultdict[int, list[EventRow]] = defaultdict(list)
        for row in self.rows:
            if row.kind in _ARROW_KINDS:
                self._rows_by_message[row.message].append(row)
            if row.kind not in CHANNEL_FAULT_KINDS:
                self.lanes[row.device].append(row)

    @property
    def has_user_fault(self) -> bool:
        """Whether the user has done more than to repair the faults of a scenario."""
        return any(fault.kind not in REPAIR_EVENTS for fault in self.user_faults)

    @property
    def has_only_user_faults(self) -> bool:
        """Whether the user has caused a fault, and nothing else has cost a message or device."""
        user_kinds = {fault.kind for fault in self.user_faults}
        other_kinds = {row.kind for row in self.rows if not row.by_person}
        if user_kinds & {"crash", "partition"}:
            other_kinds.discard("lose")  # These lose messages themselves.
        return self.has_user_fault and not other_kinds & {"crash", "partition", "lose"}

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

    def ends_mixed_batch(self, row: EventRow) -> bool:
        """Return whether an event is the last of several receipts that are not all alike."""
        texts = set()
        for event in self.iter_before(row.device, row.row + 1):
            if event.kind != "receive" or event.time != row.time:
                break
            texts.add(event.text)
        return len(texts) > 1

    def find_trigger(self, row: EventRow) -> EventRow | None:
        """Return a device's last receipt up to an event, unless it has acted on its own since."""
        for event in self.iter_before(row.device, row.row + 1):
            if event.kind in _INITIATIVE_KINDS:
                return None
            if event.kind == "receive":
                return event
        return None


def _count_before(lane: Sequence[EventRow], row: int) -> int:
    return bisect_left(lane, row, key=lambda event: event.row)
