"""Lists the timers and timeouts that are running, so that they can be shown to the user."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial
from types import CodeType, FunctionType, MethodType
from typing import NamedTuple

from emulators.engine.kernel.scheduler import Task
from emulators.engine.simulation.port import Port
from emulators.engine.simulation.simulation import Simulation
from emulators.Medium import Timer


class RunningTimeout(NamedTuple):
    """A timer or a timeout that has not expired yet."""

    device: int
    began: int
    """When it was set, in ticks."""
    due: int
    """When it will expire, in ticks."""
    code_objects: tuple[CodeType | None, ...] = ()
    """The code of the function that a timer calls, or of the functions that wait with a timeout."""


def running_timeouts(run: Simulation) -> Iterator[RunningTimeout]:
    """Yield the timers and timeouts of all devices. Polling a clock does not count as one."""
    # The pending timers of the scheduler that a running device has set with a delay.
    callbacks = run.lifecycle.timer_callbacks()
    for due, _, timer in run.scheduler.timers:
        if isinstance(timer, Task) or timer.is_done:
            continue
        # Not every kind of timer has an owner and a duration.
        port = getattr(timer, "owner", None)
        duration = getattr(timer, "duration", 0)
        if port is None or not duration:
            continue
        if port.main_task is None:  # the device has crashed
            continue
        # A timer without a callback ends a wait, which the device's call stack describes.
        code_objects = (_code_of(callbacks[timer]),) if timer in callbacks else _call_stack(port)
        yield RunningTimeout(port.index, due - duration, due, code_objects)

    # The timeouts of the devices that are in `wait_for_message`.
    for port in run.ports.values():
        if port.timeout is None or port.ended:
            continue
        local_start, duration = port.timeout
        if duration:
            began = local_start - port.ticks_ahead  # early timeouts put a device's time ahead
            yield RunningTimeout(port.index, began, began + duration, _call_stack(port))


def _call_stack(port: Port) -> tuple[CodeType | None, ...]:
    """Return the code of the functions in which the main task of a device is suspended."""
    if port.main_task is None:
        return ()
    coroutine = port.main_task.coroutine
    if not coroutine:  # a greenlet is also false before it starts and after it ends
        return ()
    return tuple(frame.f_code for frame in coroutine.frames())


def _code_of(callback: object) -> CodeType | None:
    """Return the code that the callback of a timer runs, or None if it is unknown."""
    # Exact types are compared, because `isinstance` could run code of the program.
    if type(callback) is MethodType:
        owner = callback.__self__
        if type(owner) is Timer:
            return _code_of(owner._function)
        return _code_of(callback.__func__)
    if type(callback) is partial:
        return _code_of(callback.func)
    if type(callback) is FunctionType:
        return callback.__code__
    return None
