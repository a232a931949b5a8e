"""Scheduler that runs the tasks of one device by the real clock, in place of simulated time.

Between two waits a device is deterministic: its clock stands still, and messages that arrive in the
meantime are seen after the next wait only. So its run is determined by how long its waits lasted,
when messages arrived, and what its random draws gave. A log of these lets the simulator repeat it.
"""

from __future__ import annotations

import random
import time
from collections.abc import Callable
from heapq import heappop
from typing import Protocol

from emulators.kernel.decisions import Decision, DecisionSource, InterceptedDecisions
from emulators.kernel.scheduler import Resumable, Scheduler, Task, TimerHandle, _do_nothing
from emulators.kernel.time_units import TICKS_PER_SECOND, seconds

NEVER = 1 << 52
"""Ticks of a wait that does not end, or of a message that does not arrive: 142 years."""
_MANY = 4096


class DecisionLog(Protocol):
    """Interface of a log for all that the program does not decide, such as the length of waits."""

    def log_decision(self, time: int, value: int | float) -> None:
        """Log a decision that was taken at `time`."""

    def log_open_decision(self, time: int) -> int:
        """Record that a wait begins; return the number under which its length is recorded."""

    def log_duration(self, number: int, value: int) -> None:
        """Record the length of a wait that has ended."""


class _Pause:
    """A task that waits for some time or for a message, whichever comes first."""

    __slots__ = ("began", "number", "task", "timer", "until")

    def __init__(self, task: Task, began: int, number: int) -> None:
        self.task, self.began, self.number = task, began, number
        self.until = NEVER
        self.timer: TimerHandle | None = None


class RealTimeScheduler(Scheduler):
    """Scheduler that runs the tasks of one device by the real clock.

    No two events of a run have the same time: those of device `index` are at ticks with this
    remainder modulo `number_of_devices`, and each tick is used once. So time orders all events.
    ``wait(seconds)`` blocks until a message arrives or the time has passed; None means no limit.
    """

    def __init__(
        self,
        choices: DecisionSource,
        index: int,
        number_of_devices: int,
        log: DecisionLog | None = None,
    ) -> None:
        super().__init__(choices)
        self.start_time = time.perf_counter()
        self.clock_offset = 0
        self.waiting = self.waits_forever = False
        self.wait: Callable[[float | None], object] = lambda seconds: None
        self.actual_duration = self._measured_duration
        self._log = log
        if log is not None:
            self.choices = InterceptedDecisions(choices, self._logged)
        self._index, self._step = index, number_of_devices
        self._taken: set[int] = set()
        self._most_taken = _MANY
        self._arrived = 0
        self._pauses: list[_Pause] = []
        self._bounds = random.Random(index)

    def _logged(self, draw: Callable[[], Decision]) -> Decision:
        assert self._log is not None
        value = draw()
        self._log.log_decision(self.now, value)
        return value

    def progress(self) -> int:
        """Return a number that also grows while the device waits."""
        return super().progress() + (self.clock() if self.waiting else 0)

    # -- the clock

    def clock(self) -> int:
        """Return the real time of the run in ticks."""
        return int((time.perf_counter() - self.start_time) * TICKS_PER_SECOND) + self.clock_offset

    def catch_up(self, time: int) -> int:
        """Set the clock forward to `time` if it is behind; return the new time."""
        now = self.clock()
        if now < time:
            self.clock_offset += time - now
        return max(now, time)

    def unique_time(self, time: int) -> int:
        """Return the first time from `time` on at which no other event of any device happens."""
        step, taken = self._step, self._taken
        if time <= self.now:
            time = self.now + 1
        time += (self._index - time) % step
        while time in taken:
            time += step
        if len(taken) > self._most_taken:
            self._taken = taken = {one for one in taken if one > self.now}
            self._most_taken = max(_MANY, 2 * len(taken))
        taken.add(time)
        return time

    def arrival_time(self, sent: int, delay: int) -> int:
        """Return the time of arrival for a message: later than it was sent.

        `delay` are ticks that the scenario adds. The clock is set forward if it is behind that of
        the sender (Lamport 1978), because no message arrives before it was `sent`.
        """
        time = max(self.catch_up(sent), self.now) + 1
        if delay:
            return self.unique_time(time + delay)
        self._arrived = self.unique_time(max(time, self._arrived + 1))  # in the order of arrival
        return self._arrived

    def advance_to(self, time: int) -> bool:
        """Set the present time to `time`; return False if another event is due before."""
        if (
            self.current_task() is not None
        ):  # it sends to its own device, and its clock stands still
            return False
        timers = self.timers
        if self.ready or (timers and timers[0][0] < time) or time > self.clock() + self._step:
            return False
        self.now = time
        return True

    # -- waiting

    def _measured_duration(self, duration: int) -> int:
        """Return how long a wait of `duration` ticks takes by the real clock, and log it."""
        lasts = self.unique_time(max(self.clock(), self.now) + duration) - self.now
        if self._log is not None:
            self._log.log_decision(self.now, lasts)
        return lasts

    def pause_until_message(self, low: int, high: int, until: int | None) -> None:
        """Suspend the task for `low` to `high` ticks, or until a message arrives."""
        number = 0 if self._log is None else self._log.log_open_decision(self.now)
        task = self.current
        assert isinstance(task, Task)
        pause = _Pause(task, self.now, number)
        self._pauses.append(pause)
        bound = max(self.clock(), self.now) + self._bounds.randrange(low, high)
        self._end_at(pause, bound if until is None else min(bound, until))
        self.park("the next round")

    def end_pauses(self, time: int) -> None:
        """End all waits that a message interrupts, at the `time` of its arrival."""
        for pause in self._pauses:
            if time < pause.until:
                self._end_at(pause, time)

    def _end_at(self, pause: _Pause, time: int) -> None:
        if pause.timer is not None:
            pause.timer.cancel()
        pause.until = self.unique_time(time)
        pause.timer = self.call_at(pause.until, lambda: self._end(pause))

    def _end(self, pause: _Pause) -> None:
        self._pauses.remove(pause)
        if self._log is not None:
            self._log.log_duration(pause.number, self.now - pause.began)
        self.wake(pause.task)

    # -- the loop

    def run(self, once: bool = False) -> bool:
        """Resume tasks and timers in real time until the scheduler is stopped."""
        self._halt = bool(self.stop_reason)
        while not self._halt:
            item = self.ready.popleft() if self.ready else self._next()
            if item is not None:
                self.steps += 1
                self.current = item
                item.resume()
        self.current = None
        self.now = max(self.now, self.clock())  # the time at which the run was over
        return False

    def _next(self) -> Resumable | None:
        """Wait for the next timer or message; return the task to resume, or None at the end."""
        self.current = None
        timers = self.timers
        looked = False
        while not self._halt:
            while timers and timers[0][2].resume is _do_nothing:
                heappop(timers)
            due = min(timers[0][0] if timers else NEVER, self.deadline)
            left = due - self.clock()
            if left <= self._step and looked:
                if due >= self.deadline:
                    self.stop("time")
                    break
                self.now, _, item = heappop(timers)
                return item
            self._pass(None if due >= NEVER else max(0.0, seconds(left)))
            if self.ready:
                return self.ready.popleft()
            looked = True
        return None

    def _pass(self, duration: float | None) -> None:
        self.waiting, self.waits_forever = True, duration is None
        try:
            self.wait(duration)
        finally:
            self.waiting = self.waits_forever = False
