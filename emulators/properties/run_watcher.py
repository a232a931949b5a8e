"""Watcher of a run for a property: finds out when a device changes, and when the network is quiet.

A device is looked at before each of its events and whenever it waits. These are the moments at
which a search looks at it, too.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Collection
from typing import TYPE_CHECKING

from emulators.events.model import CHANGE, CHANNEL_FAULT_KINDS, QUIET, RawEvent
from emulators.kernel.scheduler import Resumable, Task
from emulators.properties.polling import PollingDetector
from emulators.properties.snapshots.plain_snapshot import PlainSnapshot, SnapshotCache

if TYPE_CHECKING:
    from emulators.properties.snapshots.value_snapshot import ValueSnapshot
    from emulators.simulation.simulation import Simulation

EventCallback = Callable[[RawEvent], object]
_WITHOUT_LOOK = CHANNEL_FAULT_KINDS | {"switch"}
"""A thread that is switched out may be in the middle of a change."""


class RunWatcher:
    """Knows the devices of a run that have not crashed, from the moment when all are constructed.

    It calls `on_change` with each change of a device, and `on_quiet` with each quiet. Unless it
    listens for quiet, only the attributes that it `watches` count, if it names any.
    """

    def __init__(
        self,
        run: Simulation,
        on_change: EventCallback | None,
        on_quiet: EventCallback | None,
        watches: tuple[str, ...] = (),
    ) -> None:
        self._run, self._on_change, self._on_quiet = run, on_change, on_quiet
        self._listens = on_quiet is not None
        self._snapshots: dict[int, ValueSnapshot | PlainSnapshot] = {}
        names = () if self._listens else watches
        lenses = (
            lens
            for lens in run.observers
            if isinstance(lens, SnapshotCache) and lens.names == names
        )
        self._lens = next(lenses, SnapshotCache(names))
        if self._lens not in run.observers:  # where the watchers of other properties find it
            run.observe(self._lens)
        self._rests: dict[int, PollingDetector] = defaultdict(PollingDetector)
        self._has_begun, self._has_news = False, True

    def indices(self) -> Collection[int]:
        """Return the devices that can be looked at, in any order."""
        if self._has_begun:
            return self._snapshots
        ports = self._run.ports.values()
        return [port.index for port in ports if port.main_task is not None]

    def snapshot(self, index: int) -> ValueSnapshot | PlainSnapshot:
        """Return a device as it is now."""
        return self._snapshots.get(index) or self._lens.snapshot(index, self._run.device_at(index))

    def handle_event(self, event: RawEvent, tell: EventCallback | None) -> None:
        """Look at the device of an event, `tell` the event, and see whether it brings quiet."""
        kind, _, index, _ = event
        if kind == "round":
            if not self._has_begun:
                self._begin()
            for present in sorted(self._snapshots):  # `after_round` may have changed it
                self._look(present)
        elif self._has_begun and index is not None:
            self._has_news = True
            if kind == "crash":
                self._snapshots.pop(index, None)
            elif kind not in _WITHOUT_LOOK and (index in self._snapshots or kind == "restart"):
                self._look(index)
                if self._listens:
                    self._rests[index].reset()
        if tell is not None:
            tell(event)
        if (
            kind in ("lose", "crash")
            and self._has_begun
            and self._run.scheduler.current_task() is None
        ):
            self._listen()

    def after_step(self, item: Resumable | None) -> None:
        """Look at the device that has just run, and see whether the network is quiet."""
        if not self._has_begun:
            self._begin()
        scheduler = self._run.scheduler
        if scheduler.stop_reason not in ("", "ended"):
            return
        if not isinstance(item, Task):
            if self._listens and item is not None and self._run.attack_injector is not None:
                self._listen()  # the time to get over the faults may have passed
            return
        index = item.owner.index
        is_stepped = scheduler.interrupted and item in scheduler.ready
        if (
            index in self._snapshots
            and not is_stepped
            and item.owner not in scheduler.preempted_owners
        ):
            self._look(index)
            if self._listens:
                self._rests[index].note_wait(item, self._is_blocked(item) or self._is_held(index))
                self._listen()

    def _begin(self) -> None:
        self._snapshots = {index: self.snapshot(index) for index in self.indices()}
        self._has_begun = True
        for index in self._snapshots:
            self._changed(index)

    def _look(self, index: int) -> None:
        before, device = self._snapshots.get(index), self._run.ports[index].device
        if before is None or not before.is_up_to_date(device):
            now = self._lens.snapshot(index, device)
            self._snapshots[index] = now
            if before is None or (before is not now and before.key != now.key):
                self._changed(index)

    def _changed(self, index: int) -> None:
        self._has_news = True
        if self._listens:
            self._rests[index].reset()
        if self._on_change is not None:
            self._on_change((CHANGE, self._run.scheduler.now, index, None))

    def _listen(self) -> None:
        if self._on_quiet and self._has_news and self._run.is_settled and self._is_quiet():
            self._has_news = False
            self._on_quiet((QUIET, self._run.scheduler.now, None, None))

    def _is_quiet(self) -> bool:
        run = self._run
        if run.scheduler.preempted_owners:
            return False
        for task in run.scheduler.tasks:
            is_over = task.owner.ended or self._is_blocked(task)
            if not is_over and not self._rests[task.owner.index].are_all_polling([task]):
                return False
        return all(run.ports[envelope[3]].ended for envelope in run.raw_in_transit())

    def _is_blocked(self, task: Task) -> bool:
        """Return whether only a message, another task or a timeout lets a task go on."""
        scheduler = self._run.scheduler
        question: str = getattr(scheduler, "wait_reasons", {}).get(task, "")  # under a schedule
        if question:
            return question.startswith("listen")
        return bool(task.wait_reason) and task not in scheduler.ready

    def _is_held(self, index: int) -> bool:
        """Return whether the scenario lets a device wait, so that its waits say nothing of it."""
        injector = self._run.fault_injector
        return injector is not None and (
            index in injector.paused_until or injector.slowdowns.get(index, 1) > 1
        )
