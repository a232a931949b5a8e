"""The scheduler of an isolated device, which leaves all timing and randomness to the search."""

from __future__ import annotations

from bisect import insort
from collections.abc import Callable, Iterable
from typing import Any, NamedTuple, Protocol

from emulators.engine.kernel.scheduler import Scheduler, Task, TimerHandle
from emulators.search.explore.device.program_model import ProgramModel
from emulators.search.explore.device.requests import WAIT, DeviceRequest
from emulators.search.explore.transition import BoundedDecisions


class _SchedulerOwner(Protocol):
    """What the scheduler needs from the `IsolatedDevice` that owns it."""

    program: ProgramModel
    has_read_clock: bool
    has_seen_time: bool

    def decide(self, count: int) -> int:
        """Return an integer from 0 to `count` - 1, chosen by the search."""

    def await_timed_response(self, duration: int, request: DeviceRequest) -> Any:
        """Suspend the running task for up to `duration` ticks, until the search responds."""


class _PendingTimer(NamedTuple):
    """A timer that is set. Of two timers with the same due time, the lower serial fires first."""

    due_time: int
    serial: int
    timer: TimerHandle


class IsolatedScheduler(Scheduler):
    """Scheduler of a single device, in which waits and random draws are requests to the search."""

    def __init__(self, isolated: _SchedulerOwner) -> None:
        self._isolated = isolated
        self.time = 0
        """The local time of the device in ticks: the sum of its waits."""
        self.alarms: list[_PendingTimer] = []
        """The pending timers, in the order in which they will fire."""
        self.has_reordered_timers = False
        """Whether a timer was set to fire before an older one."""
        max_outcomes = isolated.program.bounds.most
        self.bounded_decisions = BoundedDecisions(isolated.decide, max_outcomes)
        super().__init__(self.bounded_decisions)

        def pause_for_clock(task: Task) -> None:
            """A fingerprint needs a suspended function to have the name by which it was called."""
            self.pause_briefly(task)

        self.pause_for_clock = pause_for_clock

    @property
    def now(self) -> int:
        """The local time of the device in ticks. Reading it makes the clock part of the state."""
        self._isolated.has_read_clock = True
        self._isolated.has_seen_time = True
        return self.time

    @now.setter
    def now(self, time: int) -> None:
        self.time = time

    def time_stamp(self) -> int:
        """Return the local time, without making the clock part of the state."""
        return self.time

    def time_after(self, duration: int) -> int:
        """Return the local time after `duration` ticks, at which a timeout will expire.

        The program never sees the result, so this does not count as reading the clock.
        """
        return self.time + duration

    def pause(self, duration: int) -> None:
        """Suspend the running task for `duration` ticks; the search decides when it continues."""
        self._isolated.await_timed_response(duration, WAIT)

    def call_at(self, time: int, function: Callable[[], Any]) -> TimerHandle:
        """Set a timer that calls `function` at a local time; the search decides when it fires."""
        timer = TimerHandle(function)
        self.add_timer(time, timer)
        return timer

    def call_at_for_owner(self, owner: Any, time: int, function: Callable[[], Any]) -> TimerHandle:
        """Set a timer like `call_at`. `owner` is ignored, because only one device runs here."""
        return self.call_at(time, function)

    def add_timer(self, time: int, timer: TimerHandle) -> None:
        """Add a timer that is due at the local `time`, and note if it overtakes an older timer."""
        if self.alarms and time < self.alarms[-1].due_time:
            self.has_reordered_timers = True
        insort(self.alarms, _PendingTimer(time, self.next_serial(), timer))

    def continue_from(self, other: Scheduler, time: int, tasks: Iterable[Task]) -> None:
        """Adopt the suspended tasks of one device from the scheduler of an ordinary run."""
        self.time = time
        self.tasks = dict.fromkeys(tasks)
        self.callback_owner = None
        self.hash_counters = dict(other.hash_counters)
        self.preempted_owners = list(other.preempted_owners)
        self._serial = other._serial

    def fire_next_timer(self) -> None:
        """Advance the clock to the earliest pending timer, and call that timer's function."""
        earliest = self.alarms.pop(0)
        self.time = max(self.time, earliest.due_time)
        earliest.timer.resume()
