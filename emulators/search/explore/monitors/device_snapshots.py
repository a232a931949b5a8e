"""What properties see of the devices in a search: their attributes, and whether all is quiet.

Each isolated device has a `SnapshotReporter`, which adds outputs at the points where an ordinary
run inspects its devices (see `RunWatcher`). `VisibleState` combines these outputs, and is a part of
the global state. So every change that a property could see is a visible step, which no reduction
leaves out.

Snapshots cost states, so a search starts without them. It starts over when a property first asks
for a device.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Hashable, Iterator, Mapping
from typing import Any

from emulators.engine.events.envelopes import DESTINATION
from emulators.engine.events.model import CHANGE, CHANNEL_FAULT_KINDS, QUIET, RawEvent
from emulators.engine.inspection.tolerant_readers import index_of
from emulators.engine.kernel.scheduler import Task
from emulators.execution.properties.polling import PollingDetector
from emulators.execution.properties.snapshots.value_snapshot import ValueSnapshot, snapshot_of
from emulators.search.explore.transition import DeviceOutput, Numbering, Unsupported
from emulators.support.base.cannot_tell import CannotTell

SNAPSHOT = "look"
"""The kind of output for changed attributes. Its subject is the number of the new snapshot."""
IDLE = "rest"
"""The kind of output for a device that becomes idle (the subject is True) or active (False)."""


class SnapshotTable:
    """Numbers the snapshots of all devices in a search. Equal snapshots get the same number.

    `listens` says whether any property wants to know when the network is quiet.
    `watched` names the only attributes that the properties read, or is empty if they may read any.
    Snapshots of a device that agree in those attributes count as equal.
    """

    def __init__(self, listens: bool, watched: tuple[str, ...] = ()) -> None:
        self.detects_quiet = listens
        # A change to any attribute means that a device is still active.
        self.watched = () if listens else watched
        self._numbers: Numbering[Hashable] = Numbering()
        self.by_number: list[ValueSnapshot] = []

    def number_of(self, device: object) -> int:
        """Take a snapshot of a device, and return its number.

        Raises `Unsupported` if the device cannot be inspected.
        """
        try:
            watched_part = self._watched_part(device)
            snapshot = snapshot_of(watched_part)
            number = self._numbers[snapshot.key]
            if number == len(self.by_number):
                # The number is new. Properties get the whole device, even if only a part counts.
                self.by_number.append(snapshot if watched_part is device else snapshot_of(device))
        except CannotTell as reason:
            raise Unsupported(str(reason)) from None
        return number

    def _watched_part(self, device: object) -> object:
        """Return the part of a device that decides whether two of its snapshots are equal.

        That is a list of its index and its `watched` attributes, or the device itself if any
        attribute may matter.
        """
        stored = getattr(device, "__dict__", {})
        # An attribute that is not stored may be computed from any of the others.
        if not self.watched or any(name not in stored for name in self.watched):
            return device
        return [index_of(device), *(stored[name] for name in self.watched)]


class SnapshotReporter:
    """Produces the `SNAPSHOT` and `IDLE` outputs of one device."""

    def __init__(self, snapshots: SnapshotTable) -> None:
        self._snapshots = snapshots
        self.last_snapshot = -1
        """The number of the device's latest snapshot, or -1 before the first one."""
        self._polling_detector = PollingDetector()
        self._is_idle = False

    def outputs_before_event(self, device: object) -> list[DeviceOutput]:
        """Note that the device is active, and return a `SNAPSHOT` output if it has changed.

        Call this just before an event of the device, so that properties see the change first.
        """
        self._note_activity()
        return self._report_change(device)

    def outputs_at_wait(self, device: object, task: Task, is_blocked: bool) -> list[DeviceOutput]:
        """Note that a task has paused or ended, and return a `SNAPSHOT` output for any change.

        `is_blocked` says whether the task waits to be woken, as opposed to polling.
        """
        outputs = self._report_change(device)
        if self._snapshots.detects_quiet:
            try:
                self._polling_detector.note_wait(task, is_blocked)
            except CannotTell as reason:
                raise Unsupported(str(reason)) from None
        return outputs

    def outputs_after_step(self, unblocked: Collection[Task]) -> list[DeviceOutput]:
        """Return an `IDLE` output if the step has made the device idle, or active again.

        A device is idle if all its `unblocked` tasks only poll, without any effect.
        """
        detects_quiet = self._snapshots.detects_quiet
        is_idle = detects_quiet and self._polling_detector.are_all_polling(unblocked)
        if is_idle == self._is_idle:
            return []
        self._is_idle = is_idle
        return [DeviceOutput(IDLE, is_idle)]

    def state_key(self, tasks: Collection[Task]) -> Hashable:
        """Return a key that is equal for two reporters if they will produce the same outputs."""
        return self.last_snapshot, self._is_idle, self._polling_detector.state(tasks)

    def _report_change(self, device: object) -> list[DeviceOutput]:
        """Take a snapshot, and return a `SNAPSHOT` output if it differs from the previous one."""
        snapshot = self._snapshots.number_of(device)
        if snapshot == self.last_snapshot:
            return []
        self.last_snapshot = snapshot
        self._note_activity()
        return [DeviceOutput(SNAPSHOT, snapshot)]

    def _note_activity(self) -> None:
        self._polling_detector.reset()
        self._is_idle = False


class VisibleState:
    """What properties can see in one global state: the devices, and whether the network is quiet.

    The network is quiet when every device is idle or has stopped, and no message is in transit to
    a running device. That is tracked only if a property `listens` for it.
    """

    def __init__(self, devices: int, listens: bool) -> None:
        """`listens` says whether any property wants to know when the network becomes quiet."""
        self._device_count = devices
        self._detects_quiet = listens
        self.snapshot_numbers: dict[int, int] = {}
        """The number of the latest snapshot of each device that has not crashed."""
        self._all_constructed = False
        self._active_since_quiet = True
        self._idle_devices: set[int] = set()
        self._stopped_devices: set[int] = set()
        self._in_transit: Counter[int] = Counter()  # by destination
        # The messages for the device that has just crashed, in case it restarts. A restart is a
        # single transition, so this is not a part of the state.
        self._saved_in_transit = 0

    def fork(self) -> VisibleState:
        """Return an independent copy."""
        copied = object.__new__(VisibleState)  # skips `__init__`, as every attribute is set below
        for name, value in vars(self).items():
            setattr(copied, name, value.copy() if isinstance(value, (dict, set)) else value)
        return copied

    def state_key(self) -> Hashable:
        """Return a hashable key by which the search recognizes equal states."""
        in_transit = +self._in_transit  # The unary plus drops the counts that are not positive.
        return (
            self._all_constructed,
            self._active_since_quiet,
            frozenset(self.snapshot_numbers.items()),
            frozenset(self._idle_devices),
            frozenset(self._stopped_devices),
            frozenset(in_transit.items()),
        )

    def visible_devices(self) -> list[int]:
        """Return the indices of the devices that properties may inspect: those not crashed.

        The list is empty until all devices are constructed, so no property sees a partial system.
        """
        return sorted(self.snapshot_numbers) if self._all_constructed else []

    def apply_output(self, event: RawEvent) -> Iterator[RawEvent]:
        """Update the state with an output of a device, and yield the events that properties get.

        A snapshot becomes a `CHANGE` event, an `IDLE` output is swallowed, and any other output is
        passed on. A `QUIET` event follows if the network has just become quiet.

        Changes are withheld until all devices are constructed, and then each device gets one. The
        time of every new event is 0, because a search has no clock.
        """
        kind, _, device, subject = event
        if self._detects_quiet and kind != "round":
            self._track_activity(kind, device, subject)
        if kind == SNAPSHOT:
            self.snapshot_numbers[device] = subject
            if self._all_constructed:
                yield CHANGE, 0, device, None
            elif len(self.snapshot_numbers) == self._device_count:
                self._all_constructed = True
                for index in sorted(self.snapshot_numbers):
                    yield CHANGE, 0, index, None
        elif kind != IDLE:
            if kind == "crash":
                self.snapshot_numbers.pop(device, None)
            yield event
        may_have_become_quiet = self._detects_quiet and kind in (IDLE, "lose", "crash")
        if may_have_become_quiet and self._is_newly_quiet():
            self._active_since_quiet = False
            yield QUIET, 0, None, None

    def apply_past_event(self, event: RawEvent) -> Iterator[RawEvent]:
        """Like `apply_output`, but for an event on the way to the situation where a search starts.

        That run has produced its own `CHANGE` and `QUIET` events, so none are added.
        """
        kind, _, device, subject = event
        if kind == SNAPSHOT:
            self.snapshot_numbers[device] = subject
            self._all_constructed = True
            return
        if kind == "crash":
            self.snapshot_numbers.pop(device, None)
        if kind == QUIET:
            self._active_since_quiet = False
        elif device is not None:
            self._active_since_quiet = True
        yield event

    def enter_situation(self, unread_counts: Mapping[int, int]) -> None:
        """Set up the state for a search that starts in the middle of a run.

        `unread_counts` maps each running device to the number of messages in transit to it. All
        other devices count as stopped.
        """
        self._all_constructed = True
        if self._detects_quiet:
            self._stopped_devices = set(range(self._device_count)) - set(unread_counts)
            self._in_transit = Counter(unread_counts)

    def _track_activity(self, kind: str, device: int, subject: Any) -> None:
        """Update which devices are idle or stopped, and how many messages are in transit."""
        if kind != IDLE:
            self._active_since_quiet = True
        if kind == IDLE and subject:  # the subject says whether the device is idle now
            self._idle_devices.add(device)
        elif kind not in CHANNEL_FAULT_KINDS:  # those are not actions of the device
            self._idle_devices.discard(device)

        if kind in ("end", "crash"):
            self._stopped_devices.add(device)
            self._saved_in_transit = self._in_transit.pop(device, 0)
        elif kind == "restart":
            self._stopped_devices.discard(device)
            self._in_transit[device] = self._saved_in_transit
        elif kind in ("send", "duplicate", "receive", "lose"):
            destination = subject[DESTINATION]
            if destination not in self._stopped_devices:
                self._in_transit[destination] += 1 if kind in ("send", "duplicate") else -1
            elif kind == "send" and destination == device:
                # During a restart, the constructor has sent a message to its own device.
                self._saved_in_transit += 1

    def _is_newly_quiet(self) -> bool:
        """Return whether the network is quiet, and something has happened since it last was.

        It is quiet if every device is idle or stopped, and no message is in transit.
        """
        if not self._active_since_quiet:
            return False
        if len(self._idle_devices | self._stopped_devices) != self._device_count:
            return False
        return max(self._in_transit.values(), default=0) <= 0
