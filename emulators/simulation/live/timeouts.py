"""Timeouts of devices: those that are running, and one that a person brings forward.

A program may wait with a timer, with a timeout, by reading its clock or by counting rounds. So an
early timeout is none of these in particular: the time of one device passes while that of all others
stands still, until the device does something. Its clock is ahead from then on.
"""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial
from heapq import heapify
from types import CodeType, FunctionType, MethodType
from typing import NamedTuple

from emulators.base.usage_error import UsageError
from emulators.kernel.scheduler import Task
from emulators.kernel.time_units import seconds, ticks
from emulators.Medium import Timer
from emulators.simulation.port import Port
from emulators.simulation.simulation import Simulation
from emulators.trace.events import Observer, RawEvent

LONGEST = ticks(30)
"""Ticks that pass for a device at most."""
_NO_TIMER = "has no timer running, and waits without a timeout"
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


class Timeout(NamedTuple):
    """A timer or a timeout that is running, with its times in ticks.

    `codes` are of the function that a timer calls, or of those that wait with a timeout.
    """

    device: int
    began: int
    due: int
    codes: tuple[CodeType | None, ...] = ()


def running_timeouts(run: Simulation) -> Iterator[Timeout]:
    """Return the timers and timeouts of all devices. A clock that a program polls is none."""
    functions = run.lifecycle.functions()
    for due, _, item in run.scheduler.timers:
        port = None if isinstance(item, Task) or item.is_void else getattr(item, "owner", None)
        duration = getattr(item, "duration", 0)
        if port is not None and port.main is not None and duration:
            codes = (_code_of(functions[item]),) if item in functions else _waiting(port)
            yield Timeout(port.index, due - duration, due, codes)
    for port in run.ports.values():
        if port.timeout is not None and port.timeout[1] and not port.ended:
            began = port.timeout[0] - port.ahead
            yield Timeout(port.index, began, began + port.timeout[1], _waiting(port))


def _waiting(port: Port) -> tuple[CodeType | None, ...]:
    """Return the code of the functions in which a device's `run` stands."""
    coroutine = port.main and port.main.coroutine
    return tuple(frame.f_code for frame in coroutine.frames()) if coroutine else ()


def _code_of(function: object) -> CodeType | None:
    """Return the code that a timer runs. No code of the program runs to find it."""
    if type(function) is MethodType:
        owner = function.__self__
        return _code_of(owner._function if type(owner) is Timer else function.__func__)
    if type(function) is partial:
        return _code_of(function.func)
    return function.__code__ if type(function) is FunctionType else None


class EarlyTimeouts(Observer):
    """Lets time pass for single devices. `hurried` are those for which that is not over."""

    def __init__(self, run: Simulation) -> None:
        self.hurried: set[int] = set()
        self._run = run
        self._ends: dict[int, int] = {}
        for kind in _REACTIONS:
            setattr(self, f"on_{kind}", self._on_reaction)
        run.observe(self)

    def time_out(self, port: Port) -> None:
        """Let a device time out as soon as it waits. Raises `UsageError`."""
        run, index = self._run, port.index
        if port.ended or (run.fault_injector is not None and index in run.fault_injector.frozen):
            raise UsageError(f"device {index} is not running")
        if index in self.hurried:
            raise UsageError(f"device {index} is about to time out; step on first")
        if not (run.timing.has_own_clocks or self._is_ready(port) or self._left(port) is not None):
            raise UsageError(f"device {index} {_NO_TIMER}")
        self.hurried.add(index)
        run.scheduler.call_soon(lambda: self._begin(port))

    def _begin(self, port: Port) -> None:
        run = self._run
        if self._is_ready(port):
            run.scheduler.call_soon(lambda: self._begin(port))
        elif port.ended:
            self.hurried.discard(port.index)
        else:
            self._ends[port.index] = port.ahead + LONGEST
            run.observers.emit("timeout", port.index)
            run.stepped(None)
            run.scheduler.call_soon(lambda: self._go_on(port))

    def _on_reaction(self, event: RawEvent) -> None:
        if self._ends.pop(event[2], None) is not None:
            self.hurried.discard(event[2])

    def _go_on(self, port: Port) -> None:
        """Let time pass up to the end of the device's next wait, once it waits."""
        run, end = self._run, self._ends.get(port.index)
        if end is None:
            return
        if not self._is_ready(port):
            left = self._left(port)
            if left is None or port.ahead + left > end:
                del self._ends[port.index]
                self.hurried.discard(port.index)
                if left is not None:
                    run.log(port.index, f"does nothing in {seconds(LONGEST):g} virtual seconds")
                elif end == port.ahead + LONGEST:
                    run.log(port.index, _NO_TIMER)
                return
            self._pass(port, left)
        run.scheduler.call_soon(lambda: self._go_on(port))

    def _is_ready(self, port: Port) -> bool:
        return any(getattr(item, "owner", None) is port for item in self._run.scheduler.ready)

    def _left(self, port: Port) -> int | None:
        """Return the ticks until the first wait of a device ends; None if none ever does."""
        scheduler = self._run.scheduler
        own = (entry for entry in scheduler.timers if getattr(entry[2], "owner", None) is port)
        waits = [max(0, due - scheduler.now) for due, _, item in own if not item.is_void]
        if (until_round := self._run.timing.until_next_round(port)) is not None:
            waits.append(until_round)
        elif port.timeout is not None:
            waits.append(max(_LEAST, sum(port.timeout) - port.ahead - scheduler.now))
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
        run.timing.pass_time(port, duration)
