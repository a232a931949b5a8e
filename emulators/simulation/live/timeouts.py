"""Timeouts of devices that are running."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial
from types import CodeType, FunctionType, MethodType
from typing import NamedTuple

from emulators.kernel.scheduler import Task
from emulators.Medium import Timer
from emulators.simulation.port import Port
from emulators.simulation.simulation import Simulation


class RunningTimeout(NamedTuple):
    """A timer or a timeout that is running, with its times in ticks.

    `code_objects` are of the function that a timer calls, or of those that wait with a timeout.
    """

    device: int
    began: int
    due: int
    code_objects: tuple[CodeType | None, ...] = ()


def running_timeouts(run: Simulation) -> Iterator[RunningTimeout]:
    """Return the timers and timeouts of all devices. A clock that a program polls is none."""
    functions = run.lifecycle.timer_callbacks()
    for due, _, item in run.scheduler.timers:
        port = None if isinstance(item, Task) or item.is_done else getattr(item, "owner", None)
        duration = getattr(item, "duration", 0)
        if port is not None and port.main_task is not None and duration:
            codes = (_code_of(functions[item]),) if item in functions else _waiting(port)
            yield RunningTimeout(port.index, due - duration, due, codes)
    for port in run.ports.values():
        if port.timeout is not None and port.timeout[1] and not port.ended:
            began = port.timeout[0] - port.ticks_ahead
            yield RunningTimeout(port.index, began, began + port.timeout[1], _waiting(port))


def _waiting(port: Port) -> tuple[CodeType | None, ...]:
    """Return the code of the functions in which a device's `run` stands."""
    coroutine = port.main_task and port.main_task.coroutine
    return tuple(frame.f_code for frame in coroutine.frames()) if coroutine else ()


def _code_of(function: object) -> CodeType | None:
    """Return the code that a timer runs. No code of the program runs to find it."""
    if type(function) is MethodType:
        owner = function.__self__
        return _code_of(owner._function if type(owner) is Timer else function.__func__)
    if type(function) is partial:
        return _code_of(function.func)
    return function.__code__ if type(function) is FunctionType else None
