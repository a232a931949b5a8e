"""Thread switches: a thread lets the other threads of its device run, although it could go on.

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

from emulators.engine.kernel.scheduler import Scheduler, Task
from emulators.engine.simulation.observers import Observers
from emulators.support.base.phrases import listed
from emulators.support.base.time_units import seconds

SwitchChooser = Callable[[int, bool], int | None]
"""Decides on a switch, given the device and whether another of its threads could run now.

It returns for how many ticks the running thread stalls, 0 if it only lets the others go first, or
None for no switch.
"""


def _never_switch(device: int, has_rival: bool) -> None:
    """Never ask for a switch. This is the default `SwitchChooser`, so it ignores its arguments."""


class ThreadNames:
    """Numbers the threads of each device from 1, in the order in which they were started."""

    def __init__(self) -> None:
        self._numbers_by_owner: dict[object, dict[Task, int]] = defaultdict(dict)

    def register(self, threads: Iterable[Task]) -> None:
        """Give a number to each of these threads that has none yet. Main tasks get none."""
        for thread in threads:
            if thread is not thread.owner.main_task:
                numbers = self._numbers_by_owner[thread.owner]
                numbers.setdefault(thread, len(numbers) + 1)

    def describe_switch(
        self, task: Task, next_action: str, rivals: list[Task], duration: int = 0
    ) -> str:
        """Describe that `task` stalls for `duration` ticks or, with 0, lets its rivals go first.

        `rivals` are the other threads of its device that could run now. `next_action` is a phrase
        for what the task was about to do.
        """
        name = self._name_of(task)
        if duration:
            return f"{name} stands still for {seconds(duration):.3g} s before it {next_action}"
        rival_names = [self._name_of(rival) for rival in rivals]
        verb = "runs" if len(rivals) == 1 else "run"
        return f"{listed(rival_names)} {verb} before {name} {next_action}"

    def _name_of(self, thread: Task) -> str:
        """Return what a report calls a registered thread."""
        number = self._numbers_by_owner[thread.owner].get(thread)
        return "the main thread" if number is None else f"thread {number}"


class ThreadSwitches:
    """Decides at each switch point of a run whether to switch, and carries the switch out.

    A switch is deliberate if it is `planned`, or if `choose` asks for it. At any other point, one
    happens with the given `probability`, as a random decision of the run.
    """

    def __init__(self, scheduler: Scheduler, observers: Observers) -> None:
        self._scheduler = scheduler
        self._observers = observers
        self._names = ThreadNames()
        self.planned: dict[tuple[int, int], int] = {}
        """The duration of each planned switch, by its device and the number of its switch point."""
        self.choose: SwitchChooser = _never_switch
        """Is asked at each switch point for which no switch is planned."""
        self.on_planned: list[Callable[[int, int, int], object]] = []
        """Called at each deliberate switch, with its device, its switch point and its duration."""
        self.probability = 0.0
        """The chance of a random switch, at a point that has no deliberate one."""
        self.points_passed: Counter[int] = Counter()
        """How many switch points each device has passed."""
        self.contested_points = 0
        """How many switch points were passed while their device had another thread."""

    @classmethod
    def of(cls, run: Any) -> ThreadSwitches:
        """Return the `ThreadSwitches` of a simulation.

        The first call creates the instance and installs it. Switch points are counted from then on.
        """
        scheduler: Scheduler = run.scheduler
        if not isinstance(scheduler.on_switch_point, cls):
            scheduler.on_switch_point = cls(scheduler, run.observers)
        return scheduler.on_switch_point

    def __call__(self, task: Task, next_action: str) -> None:
        """Let the running task pass a switch point, where other threads may run first.

        A switch point is where a thread begins, starts another one, or uses a lock or a semaphore.
        `next_action` is a phrase for what the task is about to do.
        """
        scheduler = self._scheduler
        port = task.owner
        point = self.points_passed[port.index] + 1
        self.points_passed[port.index] = point
        threads = [thread for thread in scheduler.tasks if thread.owner is port]
        if len(threads) < 2 or port.ended:
            return
        self.contested_points += 1
        self._names.register(threads)
        # The rivals are the threads of the same device that could run instead of this one.
        rivals = [thread for thread in threads if thread in scheduler.ready or self._is_due(thread)]
        duration = self._decide_switch(port.index, point, has_rivals=bool(rivals))
        if duration is None:
            return

        # This tells the property checks that the device may be in the middle of a change.
        scheduler.preempted_owners.append(port)
        try:
            description = self._names.describe_switch(task, next_action, rivals, duration)
            self._observers.emit("switch", port.index, description)
            self._yield_to(rivals, task, duration)
        finally:
            scheduler.preempted_owners.remove(port)

    def _decide_switch(self, device: int, point: int, has_rivals: bool) -> int | None:
        """Decide whether the running thread is switched out at a device's switch point `point`.

        Return None for no switch, 0 if the thread only lets the others go first, or else the ticks
        for which it stalls. `has_rivals` says whether another thread of the device could run now.
        """
        duration = self.planned.pop((device, point), None)
        if duration is None:
            duration = self.choose(device, has_rivals)
        # A switch without a duration has an effect only if another thread can run now.
        if duration is not None and (duration or has_rivals):
            for callback in self.on_planned:
                callback(device, point, duration)
            return duration
        may_switch_at_random = has_rivals and self.probability != 0
        if may_switch_at_random and self._scheduler.choices.random() < self.probability:
            return 0
        return None

    def _is_due(self, task: Task) -> bool:
        """Return whether the sleep or the timeout of a task ends at the current time."""
        now = self._scheduler.now
        timers = self._scheduler.timers
        if not timers:
            return False
        earliest_due_time, _, _ = timers[0]
        if earliest_due_time > now:  # the usual case, which saves searching the heap
            return False
        for due_time, _, item in timers:
            if due_time > now:
                continue
            # A sleeping task is in the heap itself. A timeout is a timer that refers to its task.
            waiting_task = getattr(item, "task", item)
            if waiting_task is task and not item.is_done:
                return True
        return False

    def _yield_to(self, rivals: list[Task], task: Task, duration: int) -> None:
        """Suspend the running `task` for `duration` ticks or, with 0, until its rivals have run.

        The `rivals` are the other threads of its device that could run now.
        """
        scheduler = self._scheduler
        ready_rivals = [item for item in scheduler.ready if item in rivals]
        has_rival_on_timer = len(ready_rivals) < len(rivals)  # its timer is due, but has not fired
        if duration or has_rival_on_timer:
            scheduler.pause(duration)  # even a pause of 0 ticks ends after the timers that are due
            return
        # Move the rivals and then the task to the front, so that no other device comes between.
        for rival in ready_rivals:
            scheduler.ready.remove(rival)
        scheduler.ready.appendleft(task)
        scheduler.ready.extendleft(reversed(ready_rivals))
        scheduler.suspend()
