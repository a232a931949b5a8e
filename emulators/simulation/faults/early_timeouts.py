"""Early timeouts: the timeout of one device, brought forward by a person or an adversary.

A program may wait with a timer, with a timeout, by reading its clock or by counting rounds. So an
early timeout is none of these in particular: the time of one device passes while that of all others
stands still, until the device does something. Its clock is ahead from then on.
"""

from __future__ import annotations

from heapq import heapify
from typing import TYPE_CHECKING, Protocol

from emulators.base.usage_error import UsageError
from emulators.events.model import Observer, RawEvent
from emulators.kernel.scheduler import Scheduler
from emulators.kernel.time_units import seconds, ticks
from emulators.simulation.faults.fault_injector import FaultInjector
from emulators.simulation.observers import Observers
from emulators.simulation.port import Port
from emulators.simulation.timing.interface import Timing

if TYPE_CHECKING:

    class _TimedRun(Protocol):
        """What an early timeout needs of a run."""

        scheduler: Scheduler
        observers: Observers
        timing: Timing
        fault_injector: FaultInjector | None

        def count_step(self, receiver: Port | None) -> None: ...
        def log(self, index: int, text: str) -> None: ...


MAX_CLOCK_ADVANCE = ticks(30)
"""Ticks that pass for a device at most, unless an adversary says how many."""
_NO_TIMER = "has no timer running, and waits without a timeout"
_ADVERSARY = "an adversary"
_LEAST = ticks(0.001)
_REACTIONS = (
    "send",
    "undeliverable",
    "log",
    "ask",
    "enter",
    "leave",
    "cut",
    "end",
    "fail",
    "crash",
)


class EarlyTimeouts(Observer):
    """Lets time pass for single devices. `pending_devices` are those for which that is not over."""

    def __init__(self, run: _TimedRun) -> None:
        self.pending_devices: set[int] = set()
        self._run = run
        self._ends: dict[int, int] = {}
        for kind in _REACTIONS:
            setattr(self, f"on_{kind}", self._on_reaction)
        run.observers.add(self)

    def time_out(self, port: Port) -> None:
        """Let a device time out as soon as it waits. Raises `UsageError`."""
        run, index = self._run, port.index
        if not self._is_running(port):
            raise UsageError(f"device {index} is not running")
        if index in self.pending_devices:
            raise UsageError(f"device {index} is about to time out; take a step first")
        if not (run.timing.has_own_clocks or self._is_ready(port) or self._left(port) is not None):
            raise UsageError(f"device {index} {_NO_TIMER}")
        self._hurry(port, MAX_CLOCK_ADVANCE, None)

    def try_time_out(self, port: Port, longest: int | None) -> bool:
        """Do the same for an adversary, if the wait ends within the `longest` ticks; say if so."""
        if not self._is_running(port) or port.index in self.pending_devices:
            return False
        longest = MAX_CLOCK_ADVANCE if longest is None else longest
        left = 0 if self._is_ready(port) else self._left(port)
        if left is None or left > longest:
            return False
        self._hurry(port, longest, _ADVERSARY)
        return True

    def _is_running(self, port: Port) -> bool:
        injector = self._run.fault_injector
        return not port.ended and (injector is None or port.index not in injector.paused_until)

    def _hurry(self, port: Port, longest: int, cause: str | None) -> None:
        self.pending_devices.add(port.index)
        self._run.scheduler.call_soon(lambda: self._begin(port, longest, cause))

    def _begin(self, port: Port, longest: int, cause: str | None) -> None:
        run = self._run
        if self._is_ready(port):
            self._hurry(port, longest, cause)
        elif port.ended:
            self.pending_devices.discard(port.index)
        else:
            self._ends[port.index] = port.ticks_ahead + longest
            run.observers.emit("timeout", port.index, cause)
            run.count_step(None)
            run.scheduler.call_soon(lambda: self._go_on(port, explains=cause is None))

    def _on_reaction(self, event: RawEvent) -> None:
        if self._ends.pop(event[2], None) is not None:
            self.pending_devices.discard(event[2])

    def _go_on(self, port: Port, explains: bool) -> None:
        """Let time pass up to the end of the device's next wait, once it waits."""
        run, end = self._run, self._ends.get(port.index)
        if end is None:
            return
        if not self._is_ready(port):
            left = self._left(port)
            if left is None or port.ticks_ahead + left > end:
                del self._ends[port.index]
                self.pending_devices.discard(port.index)
                if explains and left is not None:
                    run.log(
                        port.index,
                        f"does nothing in {seconds(MAX_CLOCK_ADVANCE):g} virtual seconds",
                    )
                elif explains and end == port.ticks_ahead + MAX_CLOCK_ADVANCE:
                    run.log(port.index, _NO_TIMER)
                return
            self._pass(port, left)
        run.scheduler.call_soon(lambda: self._go_on(port, explains))

    def _is_ready(self, port: Port) -> bool:
        return any(getattr(item, "owner", None) is port for item in self._run.scheduler.ready)

    def _left(self, port: Port) -> int | None:
        """Return the ticks until the first wait of a device ends; None if none ever does."""
        scheduler = self._run.scheduler
        own = (entry for entry in scheduler.timers if getattr(entry[2], "owner", None) is port)
        waits = [max(0, due - scheduler.now) for due, _, item in own if not item.is_done]
        if (until_round := self._run.timing.ticks_to_next_round(port)) is not None:
            waits.append(until_round)
        elif port.timeout is not None:
            waits.append(max(_LEAST, sum(port.timeout) - port.ticks_ahead - scheduler.now))
        return min(waits, default=None)

    def _pass(self, port: Port, duration: int) -> None:
        run, scheduler = self._run, self._run.scheduler
        entries = sorted(
            (due - duration * (getattr(item, "owner", None) is port), serial, item)
            for due, serial, item in scheduler.timers
        )
        scheduler.timers.clear()
        for entry in entries:
            if entry[0] <= scheduler.now and getattr(entry[2], "owner", None) is port:
                scheduler.ready.append(entry[2])
            else:
                scheduler.timers.append(entry)
        heapify(scheduler.timers)
        scheduler.advance_clock(port, duration)
        run.timing.advance_device_time(port, duration)
