"""Produces the `change` and `quiet` events of a run, by comparing snapshots of its devices.

A device is inspected before each of its events and whenever it waits. A search inspects it at the
same points, so a property sees the same states in both. This module is a hot path.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Collection
from typing import TYPE_CHECKING

from emulators.engine.events.envelopes import as_envelope
from emulators.engine.events.model import CHANGE, CHANNEL_FAULT_KINDS, QUIET, RawEvent
from emulators.engine.kernel.scheduler import Resumable, Task
from emulators.execution.properties.polling import PollingDetector
from emulators.execution.properties.snapshots.plain_snapshot import PlainSnapshot, SnapshotCache

if TYPE_CHECKING:
    from emulators.engine.simulation.simulation import Simulation
    from emulators.execution.properties.snapshots.value_snapshot import ValueSnapshot

__roles__ = ("checks_properties", "calls_suite")

EventCallback = Callable[[RawEvent], object]
_KINDS_WITHOUT_INSPECTION = CHANNEL_FAULT_KINDS | {"switch"}
"""No device takes part in a channel fault, and a thread that is switched out may be in the middle
of a change."""


class RunWatcher:
    """Keeps a snapshot of each device that has not crashed, once all devices are constructed.

    It calls `on_change` when a device has changed, and `on_quiet` when the network has become
    quiet. If `watches` names attributes, only changes to those count. `watches` is ignored if there
    is an `on_quiet`, because a change to any attribute means that a device is still active.
    """

    def __init__(
        self,
        run: Simulation,
        on_change: EventCallback | None,
        on_quiet: EventCallback | None,
        watches: tuple[str, ...] = (),
    ) -> None:
        self._run = run
        self._on_change = on_change
        self._on_quiet = on_quiet
        self._detects_quiet = on_quiet is not None
        # To detect quiet, all attributes must be watched. An empty tuple stands for all of them.
        watched_names = () if self._detects_quiet else watches
        self._cache = _shared_snapshot_cache(run, watched_names)
        self._snapshots: dict[int, ValueSnapshot | PlainSnapshot] = {}
        self._polling_detectors: dict[int, PollingDetector] = defaultdict(PollingDetector)
        self._has_begun = False
        self._was_active_since_quiet = True

    def indices(self) -> Collection[int]:
        """Return the indices of the devices that can be inspected, in any order."""
        if self._has_begun:
            return self._snapshots
        return [port.index for port in self._run.ports.values() if port.main_task is not None]

    def snapshot(self, index: int) -> ValueSnapshot | PlainSnapshot:
        """Return the latest snapshot of a device, or take one if there is none."""
        return self._snapshots.get(index) or self._cache.snapshot(index, self._run.device_at(index))

    def handle_event(self, event: RawEvent, tell: EventCallback | None) -> None:
        """Inspect the event's device, pass the event to the callback `tell`, and check for quiet.

        In this order, a property learns of a change before the event that follows from it.
        """
        kind, _, index, _ = event  # hot path
        if kind == "round":
            if not self._has_begun:
                self._begin()
            for live_index in sorted(self._snapshots):  # `after_round` may have changed any device.
                self._inspect(live_index)
        elif self._has_begun and index is not None:
            self._was_active_since_quiet = True
            if kind == "crash":
                self._snapshots.pop(index, None)
            elif kind not in _KINDS_WITHOUT_INSPECTION and (
                index in self._snapshots or kind == "restart"  # A crashed device has no snapshot.
            ):
                self._inspect(index)
                if self._detects_quiet:
                    self._polling_detectors[index].reset()
        if tell is not None:
            tell(event)
        # A loss or a crash can make the network quiet. If a task is running, `after_step` checks.
        may_cause_quiet = kind in ("lose", "crash") and self._has_begun
        if may_cause_quiet and self._run.scheduler.current_task() is None:
            self._report_if_quiet()

    def after_step(self, item: Resumable | None) -> None:
        """Inspect the device whose task has just run, and check whether the network is quiet.

        `item` is what the scheduler has just run. If it is not a task, no device is inspected.
        """
        if not self._has_begun:
            self._begin()
        scheduler = self._run.scheduler
        # There is no stop reason while the run goes on, and "ended" is its normal end.
        if scheduler.stop_reason and scheduler.stop_reason != "ended":
            return  # The run is being stopped before its devices have ended.
        if not isinstance(item, Task):
            # No device has run, as in a scheduled fault. But a run under attack cannot be quiet
            # until the devices have had time to recover, and that time may just have passed.
            if item is not None and self._detects_quiet and self._run.attack_injector is not None:
                self._report_if_quiet()
            return
        index = item.owner.index
        if index not in self._snapshots:  # The device has crashed.
            return
        # A task that was interrupted or preempted is not waiting: it may be in mid-change.
        was_interrupted = scheduler.interrupted and item in scheduler.ready
        if was_interrupted or item.owner in scheduler.preempted_owners:
            return
        self._inspect(index)
        if self._detects_quiet:
            is_blocked = self._is_blocked(item) or self._is_paused_or_slowed(index)
            self._polling_detectors[index].note_wait(item, is_blocked)
            self._report_if_quiet()

    def _begin(self) -> None:
        """Take the first snapshot of every device, and report each as a change."""
        self._snapshots = {index: self.snapshot(index) for index in self.indices()}
        self._has_begun = True
        for index in self._snapshots:
            self._report_change(index)

    def _inspect(self, index: int) -> None:
        """Bring the snapshot of a device up to date, and report a change if it differs."""
        previous = self._snapshots.get(index)
        device = self._run.ports[index].device
        if previous is not None and previous.is_up_to_date(device):
            return
        current = self._cache.snapshot(index, device)
        self._snapshots[index] = current
        if current is previous:
            return
        if previous is None or previous.key != current.key:
            self._report_change(index)

    def _report_change(self, index: int) -> None:
        """Note that a device has been active, and call `on_change` for it."""
        self._was_active_since_quiet = True
        if self._detects_quiet:
            self._polling_detectors[index].reset()
        if self._on_change is not None:
            self._on_change((CHANGE, self._run.scheduler.now, index, None))

    def _report_if_quiet(self) -> None:
        """Call `on_quiet` if the network is quiet, but only once for each period of quiet."""
        if self._on_quiet is None or not self._was_active_since_quiet:
            return
        # A run is not settled while faults may still happen, or if devices have their own clocks.
        if self._run.is_settled and self._is_quiet():
            self._was_active_since_quiet = False
            self._on_quiet((QUIET, self._run.scheduler.now, None, None))

    def _is_quiet(self) -> bool:
        """Return whether all tasks are idle, and no message is on its way to a running device."""
        run = self._run
        if run.scheduler.preempted_owners:
            return False
        for task in run.scheduler.tasks:
            if task.owner.ended or self._is_blocked(task):
                continue
            if not self._polling_detectors[task.owner.index].are_all_polling([task]):
                return False
        in_transit = map(as_envelope, run.raw_in_transit())
        return all(run.ports[envelope.destination].ended for envelope in in_transit)

    def _is_blocked(self, task: Task) -> bool:
        """Return whether a task can continue only through a message, another task or a timeout."""
        scheduler = self._run.scheduler
        # Only the scheduler that follows a fixed schedule has `wait_reasons`. A reason that starts
        # with "listen" means that the task waits for a message.
        scheduled_reason: str = getattr(scheduler, "wait_reasons", {}).get(task, "")
        if scheduled_reason:
            return scheduled_reason.startswith("listen")
        is_waiting = bool(task.wait_reason)
        return is_waiting and task not in scheduler.ready

    def _is_paused_or_slowed(self, index: int) -> bool:
        """Return whether a fault holds a device back, so that its waits are no sign of polling."""
        injector = self._run.fault_injector
        if injector is None:
            return False
        return index in injector.paused_until or injector.slowdowns.get(index, 1) > 1


def _shared_snapshot_cache(run: Simulation, names: tuple[str, ...]) -> SnapshotCache:
    """Return the run's snapshot cache for the attributes `names`, and create it if necessary."""
    for observer in run.observers:
        if isinstance(observer, SnapshotCache) and observer.names == names:
            return observer
    cache = SnapshotCache(names)
    run.observe(cache)  # It handles no events, but other watchers can find it among the observers.
    return cache
