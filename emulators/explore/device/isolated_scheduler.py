"""The scheduler of an isolated device."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from emulators.explore.device.requests import (
    WAIT,
)
from emulators.explore.transition import BoundedDecisions
from emulators.kernel.scheduler import (
    Scheduler,
    TimerHandle,
)

if TYPE_CHECKING:
    from emulators.explore.device.isolated_device import IsolatedDevice


class IsolatedScheduler(Scheduler):
    """Scheduler of a single device, in which waits and random draws are requests to the search."""

    def __init__(self, isolated: IsolatedDevice) -> None:
        self._isolated = isolated
        self.time = 0
        self.alarms: list[tuple[int, int, TimerHandle]] = []
        super().__init__(BoundedDecisions(isolated.decide, isolated.program.bounds.most))

    @property
    def now(self) -> int:
        """The local time of the device in ticks. Reading it makes the clock a part of the state."""
        self._isolated.has_read_clock = True
        return self.time

    @now.setter
    def now(self, time: int) -> None:
        self.time = time

    def time_stamp(self) -> int:
        """Return the local time, without making it a part of the state."""
        return self.time

    def pause(self, duration: int) -> None:
        """Suspend the task for some time; the search decides when it continues."""
        self._isolated.await_timed_response(duration, WAIT)

    def call_at(self, time: int, function: Callable[[], Any]) -> TimerHandle:
        """Set a timer that calls a function at a time."""
        timer = TimerHandle(function)
        self.alarms.append((time, self.next_serial(), timer))
        self.alarms.sort(key=lambda alarm: alarm[:2])
        return timer

    def fire_next_timer(self) -> None:
        """Let the first timer end, which starts its task."""
        time, _, timer = self.alarms.pop(0)
        self.time = max(self.time, time)
        timer.resume()
