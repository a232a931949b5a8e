"""What properties see of the devices in a search: their attributes, and whether all is quiet.

A `SnapshotReporter` beside each isolated device adds outputs at the moments at which a run looks at its
devices (see `RunWatcher`). The `VisibleState` puts them together, and is a part of the global state. So
every change that a property could see is a visible step, and no reduction leaves it out.

A search starts without snapshots, and starts over when a property first asks for a device.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Hashable, Iterator
from typing import Any

from emulators.base.cannot_tell import CannotTell
from emulators.events.model import CHANGE, CHANNEL_FAULT_KINDS, QUIET, RawEvent
from emulators.explore.transition import DeviceOutput, Numbering, Unsupported
from emulators.kernel.scheduler import Task
from emulators.properties.polling import PollingDetector
from emulators.properties.snapshots.value_snapshot import ValueSnapshot, snapshot_of

SNAPSHOT, IDLE = "look", "rest"
"""Kinds of outputs: the attributes of a device have other values, whose number is the subject; the
device begins or ceases to rest."""


class SnapshotTable:
    """Numbers the snapshots of all devices in a search, which `listens` for quiet or does not."""

    def __init__(self, listens: bool) -> None:
        self.detects_quiet = listens
        self._numbers: Numbering[Hashable] = Numbering()
        self.by_number: list[ValueSnapshot] = []

    def number_of(self, device: object) -> int:
        """Return the number for a device as it is now."""
        try:
            snapshot = snapshot_of(device)
        except CannotTell as reason:
            raise Unsupported(str(reason)) from None
        number = self._numbers[snapshot.key]
        if number == len(self.by_number):
            self.by_number.append(snapshot)
        return number


class SnapshotReporter:
    """Reports what properties see of one device. `last_snapshot` is the number of its last snapshot."""

    def __init__(self, snapshots: SnapshotTable) -> None:
        self._snapshots = snapshots
        self.last_snapshot = -1
        self._rest, self._rests = PollingDetector(), False

    def outputs_before_event(self, device: object) -> list[DeviceOutput]:
        """Return the outputs that come before an event of the device."""
        self._stir()
        return self._changes(device)

    def outputs_at_wait(self, device: object, task: Task, is_blocked: bool) -> list[DeviceOutput]:
        """Return the outputs for a task that has run, and now waits or has ended."""
        changes = self._changes(device)
        if self._snapshots.detects_quiet:
            try:
                self._rest.note_wait(task, is_blocked)
            except CannotTell as reason:
                raise Unsupported(str(reason)) from None
        return changes

    def outputs_after_step(self, unblocked: Collection[Task]) -> list[DeviceOutput]:
        """Return the outputs at the end of a step, given the tasks that could go on."""
        before, self._rests = (
            self._rests,
            self._snapshots.detects_quiet and self._rest.are_all_polling(unblocked),
        )
        return [] if before == self._rests else [DeviceOutput(IDLE, self._rests)]

    def state_key(self, tasks: Collection[Task]) -> Hashable:
        """Return a value that is equal where the same steps lead to the same reports."""
        return self.last_snapshot, self._rests, self._rest.state(tasks)

    def _changes(self, device: object) -> list[DeviceOutput]:
        before, self.last_snapshot = self.last_snapshot, self._snapshots.number_of(device)
        if self.last_snapshot == before:
            return []
        self._stir()
        return [DeviceOutput(SNAPSHOT, self.last_snapshot)]

    def _stir(self) -> None:
        self._rest.reset()
        self._rests = False


class VisibleState:
    """The snapshot of each device that has not crashed, and what is needed to tell a quiet."""

    def __init__(self, devices: int, listens: bool) -> None:
        self._devices, self._listens = devices, listens
        self.snapshot_numbers: dict[int, int] = {}
        self._has_begun, self._has_news = False, True
        self._resting: set[int] = set()
        self._over: set[int] = set()
        self._mail: Counter[int] = Counter()
        self._kept_mail = 0  # of the device that has just crashed: no part of a state

    def fork(self) -> VisibleState:
        """Return an independent copy."""
        copied = object.__new__(VisibleState)
        for name, value in vars(self).items():
            setattr(copied, name, value.copy() if isinstance(value, (dict, set)) else value)
        return copied

    def state_key(self) -> Hashable:
        """Return a value that is equal for equal scenes."""
        sets = (self.snapshot_numbers.items(), self._resting, self._over, (+self._mail).items())
        return self._has_begun, self._has_news, *map(frozenset, sets)

    def visible_devices(self) -> list[int]:
        """Return the devices that can be looked at: none, until all are constructed."""
        return sorted(self.snapshot_numbers) if self._has_begun else []

    def apply_output(self, event: RawEvent) -> Iterator[RawEvent]:
        """Return what properties hear of an output, and change the scene on the way."""
        kind, _, device, subject = event
        if self._listens and kind != "round":
            self._note(kind, device, subject)
        if kind == SNAPSHOT:
            self.snapshot_numbers[device] = subject
            changed = [device] if self._has_begun else []
            if not self._has_begun and len(self.snapshot_numbers) == self._devices:
                self._has_begun, changed = True, sorted(self.snapshot_numbers)
            yield from ((CHANGE, 0, index, None) for index in changed)
        elif kind != IDLE:
            if kind == "crash":
                self.snapshot_numbers.pop(device, None)
            yield event
        if self._listens and kind in (IDLE, "lose", "crash") and self._is_newly_quiet():
            self._has_news = False
            yield QUIET, 0, None, None

    def _note(self, kind: str, device: int, subject: Any) -> None:
        self._has_news |= kind != IDLE
        if kind == IDLE and subject:
            self._resting.add(device)
        elif kind not in CHANNEL_FAULT_KINDS:
            self._resting.discard(device)
        if kind in ("end", "crash"):
            self._over.add(device)
            self._kept_mail = self._mail.pop(device, 0)
        elif kind == "restart":
            self._over.discard(device)
            self._mail[device] = self._kept_mail
        elif kind in ("send", "duplicate", "receive", "lose") and subject[3] not in self._over:
            self._mail[subject[3]] += 1 if kind in ("send", "duplicate") else -1
        elif kind == "send" and subject[3] == device:  # by its constructor, in a restart
            self._kept_mail += 1

    def _is_newly_quiet(self) -> bool:
        return (
            self._has_news and len(self._resting | self._over) == self._devices and not +self._mail
        )
