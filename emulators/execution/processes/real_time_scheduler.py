"""A scheduler that runs the tasks of one device by the real clock instead of simulated time.

Between two waits, a device is deterministic: its clock stands still, and it sees the messages that
arrive in the meantime only after the next wait. Its run is therefore determined by how long its
waits lasted, when messages arrived, and the results of its random draws. A log of these lets the
simulator repeat the run.
"""

from __future__ import annotations

import random
from collections.abc import Callable
from dataclasses import dataclass
from heapq import heappop
from typing import Protocol

from emulators.engine.kernel.decisions import Decision, DecisionSource, InterceptedDecisions
from emulators.engine.kernel.scheduler import Resumable, Scheduler, Task, TimerHandle, _do_nothing
from emulators.support.base.clock import device_time
from emulators.support.base.time_units import TICKS_PER_SECOND, seconds

NEVER = 1 << 52
"""The ticks of a wait that does not end, or of a message that does not arrive: 142 years."""
_MIN_PRUNE_THRESHOLD = 4096
"""The number of used times that may pile up before those in the past are forgotten."""


class DecisionLog(Protocol):
    """A log of everything that the program does not decide itself, such as the length of waits."""

    def log_decision(self, time: int, value: int | float) -> None:
        """Log the `value` of a decision, such as a random number, that was taken at `time`."""

    def log_open_decision(self, time: int) -> int:
        """Log that a wait begins. Return the number to pass to `log_duration` when it ends."""

    def log_duration(self, number: int, value: int) -> None:
        """Log that a wait has lasted `value` ticks. `number` is from `log_open_decision`."""


@dataclass(slots=True, eq=False)
class _Pause:
    """A task's wait for a timeout or a message, whichever comes first."""

    task: Task
    start_time: int
    decision_number: int
    """Identifies the wait in the decision log."""
    end_time: int = NEVER
    timer: TimerHandle | None = None


class RealTimeScheduler(Scheduler):
    """A scheduler that runs the tasks of one device by the real clock.

    Time alone orders all the events of a run, because no two of them have the same time. Device
    `index` uses only the ticks that equal `index` modulo `number_of_devices`, and each only once.
    """

    def __init__(
        self,
        choices: DecisionSource,
        index: int,
        number_of_devices: int,
        log: DecisionLog | None = None,
    ) -> None:
        """Create the scheduler of device `index`. `log` receives its random draws and waits."""
        super().__init__(choices)
        self.start_time = device_time()
        self.clock_offset = 0
        """The ticks by which the clock has been set forward to keep up with other devices."""
        self.last_active_time = 0
        """Once `run` has returned, the time at which a task or timer last ran."""
        self.waiting = False
        self.waits_forever = False
        self.wait: Callable[[float | None], object] = lambda seconds: None
        """Blocks until a message arrives or some seconds have passed. None means no limit.

        The owner of the scheduler replaces this placeholder once it can receive messages.
        """
        self.actual_duration = self._choose_actual_duration  # a hook of the base class
        self._log = log
        if log is not None:
            self.choices = InterceptedDecisions(choices, self._draw_and_log)
        self._index = index
        self._number_of_devices = number_of_devices
        self._used_times: set[int] = set()
        self._prune_threshold = _MIN_PRUNE_THRESHOLD
        self._last_arrival = 0
        self._pauses: list[_Pause] = []
        self._pause_rng = random.Random(index)

    def _draw_and_log(self, draw: Callable[[], Decision]) -> Decision:
        assert self._log is not None
        decision = draw()
        self._log.log_decision(self.now, decision)
        return decision

    def progress(self) -> int:
        """Return a number that keeps growing unless a task hangs. Waiting counts as progress."""
        if self.waiting:  # no task runs, so add the clock to keep the number growing
            return super().progress() + self.clock()
        return super().progress()

    # -- the clock

    def clock(self) -> int:
        """Return the real time of the run in ticks, without the time for which it was suspended."""
        return int((device_time() - self.start_time) * TICKS_PER_SECOND) + self.clock_offset

    def catch_up(self, time: int) -> int:
        """Set the clock forward to `time` if it is behind. Return the clock's new time."""
        # Two threads may do this at once, so their corrections must not add up.
        own_time = int((device_time() - self.start_time) * TICKS_PER_SECOND)
        self.clock_offset = max(self.clock_offset, time - own_time)
        return max(time, own_time + self.clock_offset)

    def unique_time(self, time: int) -> int:
        """Reserve and return the first future tick from `time` on that no other event uses.

        A device uses only the ticks that equal its index modulo the number of devices, so devices
        never compete for a tick.
        """
        if time <= self.now:
            time = self.now + 1
        # Round up to a tick that belongs to this device.
        time += (self._index - time) % self._number_of_devices
        while time in self._used_times:
            time += self._number_of_devices
        if len(self._used_times) > self._prune_threshold:
            # Forget the times that have passed, so that the set does not grow forever.
            self._used_times = {used for used in self._used_times if used > self.now}
            self._prune_threshold = max(_MIN_PRUNE_THRESHOLD, 2 * len(self._used_times))
        self._used_times.add(time)
        return time

    def arrival_time(self, sent: int, delay: int) -> int:
        """Choose the arrival time of a message that was sent at the time `sent`.

        No message may arrive before it was sent, so the clock is set forward if it is behind the
        sender's (Lamport 1978). `delay` is the latency that the scenario adds, in ticks.
        """
        earliest = max(self.catch_up(sent), self.now) + 1
        if delay:
            return self.unique_time(earliest + delay)
        # Messages without added latency keep the order in which they really arrived.
        self._last_arrival = self.unique_time(max(earliest, self._last_arrival + 1))
        return self._last_arrival

    def advance_to(self, time: int) -> bool:
        """Try to move `now` forward to `time`, when a message arrives. Return whether it was moved.

        `now` stays as it is if a task or timer must run first, or if the real clock has not reached
        `time` yet.
        """
        if self.current_task() is not None:
            # The task is sending to its own device, and the clock stands still while it runs.
            return False
        if self.ready:
            return False
        if self.timers:
            due_time, _, _ = self.timers[0]
            if due_time < time:
                return False
        max_rounding = self._number_of_devices  # the ticks that `unique_time` rounds up by
        if time > self.clock() + max_rounding:
            return False
        self.now = time
        return True

    # -- waiting

    def _choose_actual_duration(self, duration: int) -> int:
        """Return how many ticks after `now` a wait of `duration` ticks ends, and log the result.

        The result is longer than `duration`, because the wait starts at the real time, and the real
        clock has kept running since `now` was set.
        """
        end_time = self.unique_time(max(self.clock(), self.now) + duration)
        actual_duration = end_time - self.now
        if self._log is not None:
            self._log.log_decision(self.now, actual_duration)
        return actual_duration

    def pause_until_message(self, low: int, high: int, until: int | None) -> None:
        """Suspend the running task for `low` to `high` ticks, or until a message arrives.

        If `until` is not None, the pause ends at that time at the latest.
        """
        decision_number = 0  # unused without a log
        if self._log is not None:
            # A replay needs the length of the pause, which is logged when the pause ends.
            decision_number = self._log.log_open_decision(self.now)
        task = self.current
        assert isinstance(task, Task)
        pause = _Pause(task, self.now, decision_number)
        self._pauses.append(pause)
        end_time = max(self.clock(), self.now) + self._pause_rng.randrange(low, high)
        if until is not None:
            end_time = min(end_time, until)
        self._schedule_end(pause, end_time)
        self.park("the next round")  # what the task is reported to be waiting for

    def end_pauses(self, time: int) -> None:
        """Cut all pauses short for a message that arrives at `time`."""
        for pause in self._pauses:
            if time < pause.end_time:
                self._schedule_end(pause, time)

    def _schedule_end(self, pause: _Pause, time: int) -> None:
        if pause.timer is not None:
            pause.timer.cancel()
        pause.end_time = self.unique_time(time)
        pause.timer = self.call_at(pause.end_time, lambda: self._end_pause(pause))

    def _end_pause(self, pause: _Pause) -> None:
        self._pauses.remove(pause)
        if self._log is not None:
            self._log.log_duration(pause.decision_number, self.now - pause.start_time)
        self.wake(pause.task)

    # -- the loop

    def run(self, once: bool = False) -> bool:
        """Resume tasks and timers in real time until the scheduler is stopped.

        Unlike the simulator's scheduler, this one ignores `once` and always returns False.
        """
        self._halt = bool(self.stop_reason)  # `stop` may have been called before the run
        while not self._halt:
            item = self.ready.popleft() if self.ready else self._wait_for_next_item()
            if item is not None:
                self.steps += 1
                self.current = item
                item.resume()
        self.current = None
        self.last_active_time = self.now
        self.now = max(self.now, self.clock())  # the time at which the run ended
        return False

    def _wait_for_next_item(self) -> Resumable | None:
        """Wait until a task or timer can be resumed, and return it. Return None if the run ends."""
        self.current = None
        # Always poll the network once, so that timers that are due cannot starve it.
        has_polled = False
        while not self._halt:
            due_time = min(self._next_timer_time(), self.deadline)
            ticks_left = due_time - self.clock()
            # `unique_time` rounds times up by as much as one tick per device, so allow for that.
            is_due = ticks_left <= self._number_of_devices
            if has_polled and is_due:
                if due_time >= self.deadline:
                    self.stop("time")
                    return None
                self.now, _, item = heappop(self.timers)
                return item
            timeout = None if due_time >= NEVER else max(0.0, seconds(ticks_left))
            self._wait_for_messages(timeout)
            if self.ready:
                return self.ready.popleft()
            has_polled = True
        return None

    def _next_timer_time(self) -> int:
        """Return when the next timer is due, or `NEVER`. Discard canceled timers on the way."""
        while self.timers:
            due_time, _, item = self.timers[0]
            is_canceled = item.resume is _do_nothing  # canceling a timer replaces its callback
            if not is_canceled:
                return due_time
            heappop(self.timers)
        return NEVER

    def _wait_for_messages(self, timeout: float | None) -> None:
        """Call `wait`, and set the flags that tell other threads that the device is waiting."""
        self.waiting = True
        self.waits_forever = timeout is None
        try:
            self.wait(timeout)
        finally:
            self.waiting = False
            self.waits_forever = False
