"""Thread switches: a thread lets the others of its device run, although it could go on.

That can happen at each switch point: where a thread begins, starts another one, or takes or
releases a lock or a semaphore. Conditions, events, queues and executors are made of those.

A switch is identified by its device and the number of the switch point, counted within the run or,
if each device has its own clock, within the step. A thread that is switched out may be in the
middle of a change, so properties then see its device only at that device's events.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Callable, Iterable
from typing import Any

from emulators.base.phrases import listed
from emulators.kernel.scheduler import Scheduler, Task
from emulators.kernel.time_units import seconds
from emulators.simulation.observers import Observers

SwitchChooser = Callable[[int, bool], int | None]
"""Gets a device, and whether another thread of it could run now. Returns for how many ticks the
running thread stands still: 0 until the others wait, None not at all."""


class ThreadNames:
    """Names of threads: those of each device are counted from 1, in the order of their starts."""

    def __init__(self) -> None:
        self._numbers: dict[object, dict[Task, int]] = defaultdict(dict)

    def register(self, threads: Iterable[Task]) -> None:
        """Give numbers to those of some threads that have none."""
        for thread in threads:
            if thread is not thread.owner.main_task:
                numbers = self._numbers[thread.owner]
                numbers.setdefault(thread, len(numbers) + 1)

    def describe_switch(self, task: Task, deed: str, rivals: list[Task], lasts: int = 0) -> str:
        """Return in words that a thread lets its rivals go first, or stands still for a time."""
        numbers = self._numbers[task.owner]
        own, *others = (
            f"thread {numbers[thread]}" if thread in numbers else "the main thread"
            for thread in (task, *rivals)
        )
        if lasts:
            return f"{own} stands still for {seconds(lasts):.3g} s before it {deed}"
        return f"{listed(others)} run{'s' * (len(others) == 1)} before {own} {deed}"


class ThreadSwitches:
    """The switch points of a run. `points_passed` counts those that each device has passed.

    A switch happens where one is `planned`, or where `choose` says so, and then `on_planned` is
    told of it. Any other happens with the `probability`, as a random decision of the run.
    """

    def __init__(self, scheduler: Scheduler, observers: Observers) -> None:
        self._scheduler, self._observers = scheduler, observers
        self.points_passed: Counter[int] = Counter()
        self.planned: dict[tuple[int, int], int] = {}
        self.choose: SwitchChooser = lambda device, has_rival: None
        self.on_planned: list[Callable[[int, int, int], object]] = []
        self.probability = 0.0
        self.contested_points = 0
        """The points that were passed while their device had another thread."""
        self._names = ThreadNames()

    @classmethod
    def of(cls, run: Any) -> ThreadSwitches:
        """Return the switch points of a run, which are counted from the first such call on."""
        if not isinstance(run.scheduler.on_switch_point, cls):
            run.scheduler.on_switch_point = cls(run.scheduler, run.observers)
        switches: ThreadSwitches = run.scheduler.on_switch_point
        return switches

    def __call__(self, task: Task, deed: str) -> None:
        """Let the running task pass a switch point; `deed` says what it does next."""
        device, scheduler = task.owner.index, self._scheduler
        self.points_passed[device] = point = self.points_passed[device] + 1
        own = [other for other in scheduler.tasks if other.owner is task.owner]
        if len(own) < 2 or task.owner.ended:
            return
        self.contested_points += 1
        self._names.register(own)
        rivals = [other for other in own if other in scheduler.ready or self._is_due(other)]
        lasts = self.planned.pop((device, point), None)
        lasts = self.choose(device, bool(rivals)) if lasts is None else lasts
        if lasts is not None and (lasts or rivals):
            for tell in self.on_planned:
                tell(device, point, lasts)
        elif not (rivals and self.probability and scheduler.choices.random() < self.probability):
            return
        scheduler.preempted_owners.append(task.owner)
        try:
            self._observers.emit(
                "switch", device, self._names.describe_switch(task, deed, rivals, lasts or 0)
            )
            self._stand_still(task, rivals, lasts or 0)
        finally:
            scheduler.preempted_owners.remove(task.owner)

    def _is_due(self, task: Task) -> bool:
        """Return whether the sleep or the timeout of a task ends at this very time."""
        now, timers = self._scheduler.now, self._scheduler.timers
        return bool(timers and timers[0][0] <= now) and any(
            time <= now and getattr(item, "task", item) is task and not item.is_done
            for time, _, item in timers
        )

    def _stand_still(self, task: Task, rivals: list[Task], lasts: int) -> None:
        scheduler = self._scheduler
        ready = [item for item in scheduler.ready if item in rivals]
        if lasts or len(ready) < len(rivals):
            scheduler.pause(lasts)
            return
        for item in ready:
            scheduler.ready.remove(item)
        scheduler.ready.extendleft([task, *reversed(ready)])  # no other device comes between
        scheduler.suspend()
