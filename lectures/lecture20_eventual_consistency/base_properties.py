"""The base classes for the properties of both the replicas and Dynamo.

Eventual consistency promises agreement only once updates and faults have stopped for a while. So
these classes track what each device has returned last, and when the run was last disturbed.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Envelope, Event, Property, about, seconds, ticks
from lectures.lecture20_eventual_consistency.given import LOOK_EVERY

if TYPE_CHECKING:
    from emulators.api.lectures import RunView

CATCH_UP = 10
"""The seconds without an update or a fault after which the replicas have to agree."""
_MAX_NORMAL_DELAY = ticks(0.15)
"""A message that takes longer than this is late, which counts as a fault."""
_QUERIES = ("read", "get")


class OperationObserver(Property):
    """A base class that tracks the last result of each device, and the faults of the run."""

    events_only = True
    clock_optional = True

    def __init__(self) -> None:
        super().__init__()
        self.last_results: dict[int, Any] = {}
        self.crashed_devices: set[int] = set()
        self.partitions: list[list[list[int]]] = []  # Each is a list of groups of devices.
        self._last_calls: dict[int, Event] = {}
        self._last_receipts: dict[int, Event] = {}
        self._last_disturbance = 0  # The time of the last update, fault or repair, in ticks.

    def on_invoke(self, event: Event) -> None:
        """Record a call. An update restarts the time that the replicas get to agree."""
        self._last_calls[event.device] = event
        if event.subject.name not in _QUERIES:
            self._last_disturbance = event.time

    def on_respond(self, event: Event) -> None:
        """Record the result of a call."""
        self.last_results[event.device] = event.subject

    def on_receive(self, event: Event) -> None:
        """Record a receipt. A late message restarts the time that replicas get to agree."""
        self._last_receipts[event.device] = event
        if _is_late(event.envelope):
            self._last_disturbance = max(self._last_disturbance, event.envelope.arrives)

    def on_lose(self, event: Event) -> None:
        """Count a lost message as a disturbance, unless a crash or a partition explains it."""
        if self.can_reach(event.envelope.sender, event.device):
            self._last_disturbance = event.time

    def on_partition(self, event: Event) -> None:
        """Record the start of a partition."""
        self.partitions.append(event.subject)
        self._last_disturbance = event.time

    def on_heal(self, event: Event) -> None:
        """Record the end of a partition."""
        self.partitions.remove(event.subject)
        self._last_disturbance = event.time

    def on_crash(self, event: Event) -> None:
        """Record a crash, and forget the last result of the device."""
        self.crashed_devices.add(event.device)
        self.last_results.pop(event.device, None)
        self._last_disturbance = event.time

    def on_restart(self, event: Event) -> None:
        """Record that a crashed device is running again."""
        self.crashed_devices.discard(event.device)
        self._last_disturbance = event.time

    def can_reach(self, sender: int, destination: int) -> bool:
        """Return whether `destination` is running, and no partition separates it from `sender`."""
        if destination in self.crashed_devices:
            return False
        for groups in self.partitions:
            occupied_groups = [group for group in groups if sender in group or destination in group]
            if len(occupied_groups) > 1:
                return False
        return True

    def exclude_crashed(self, devices: Iterable[int]) -> list[int]:
        """Return those of the devices that are running."""
        return [device for device in devices if device not in self.crashed_devices]

    def is_calm(self, run: RunView, duration: float) -> bool:
        """Return whether the last `duration` seconds of a run were free of updates and faults."""
        late_arrivals = [envelope.arrives for envelope in run.in_transit() if _is_late(envelope)]
        last_disturbance = max([self._last_disturbance, *late_arrivals])
        # A user may take up to `LOOK_EVERY` seconds to notice a new value.
        return seconds(run.time - last_disturbance) > duration + LOOK_EVERY

    def locate_wrong_value(self, device: int) -> list[about.Subject]:
        """Return what a report should blame for a device's wrong value.

        That is its handling of the last message that it received, if any, and its method `value`.
        """
        value_call = about.call(device, "value")
        if device in self._last_receipts:
            return [about.ignored(self._last_receipts[device]), value_call]
        return [value_call]


def _is_late(envelope: Envelope) -> bool:
    return envelope.arrives - envelope.sent > _MAX_NORMAL_DELAY


class EventualProperty(OperationObserver):
    """A base class for properties that must hold once the replicas have had time to catch up."""

    needs_clock = True
    _has_ended_too_early = False

    def end(self, run: RunView) -> None:
        """Check the final values, but withdraw a violation that the replicas may still repair.

        The replicas may still catch up if the network is partitioned, or if the run ends soon after
        an update or a fault.
        """
        self.check_final_values()
        if self.violation is None:
            return
        if self.partitions or not self.has_had_time(run):
            self.violation = None
            self._has_ended_too_early = True

    def check_final_values(self) -> None:
        """Call `violated` if the last results of the devices are wrong."""
        raise NotImplementedError

    def has_had_time(self, run: RunView) -> bool:
        """Return whether the replicas must have caught up by now."""
        return self.is_calm(run, CATCH_UP)

    def not_judged(self) -> str:
        """Return why the run had nothing to check, or an empty string if it was checked."""
        if self._has_ended_too_early:
            return f"the run does not end with {CATCH_UP} seconds free of updates and faults"
        if not self._last_calls:
            return "there was no operation"
        return ""

    def exempt(self) -> dict[int, str]:
        """Return the devices that are not checked, each with the reason."""
        return dict.fromkeys(self.crashed_devices, "it has crashed")
