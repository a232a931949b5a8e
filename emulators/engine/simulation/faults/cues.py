"""Cues, which make a device call one of its own methods in a new task.

A recording holds the cues of its run, and may come from anybody. So a cue can call only a public
method that the class of the device adds to `Device`, and only with plain values.
"""

from __future__ import annotations

from collections.abc import Callable
from types import FunctionType
from typing import TYPE_CHECKING, Any, Protocol

from emulators.Device import Device
from emulators.engine.inspection.attributes import class_attribute
from emulators.engine.kernel.scheduler import Scheduler
from emulators.engine.scenarios.attack import Cue
from emulators.engine.simulation.port import Port
from emulators.support.base.blame import calls_program

if TYPE_CHECKING:

    class _CuedRun(Protocol):
        """What a cue needs of a run."""

        scheduler: Scheduler
        ports: dict[Any, Port]

        def log(self, index: int, text: str) -> None: ...


def cued_method(device: object, name: str) -> FunctionType | None:
    """Return the device's method with this name, or None if a cue is not allowed to call it."""
    if name.startswith("_") or hasattr(Device, name):
        return None
    method = class_attribute(type(device), name)
    return method if isinstance(method, FunctionType) else None


def describe_cue(method: str, arguments: tuple[object, ...]) -> str:
    """Describe a cue for the log of its device, as in ``is asked to submit('A')``."""
    return f"is asked to {method}({', '.join(map(repr, arguments))})"


def ignore_result(result: object) -> None:
    """Do nothing. This is the `on_return` of a cue whose result nobody needs."""


def run_cue(run: _CuedRun, cue: Cue, on_return: Callable[[Any], object] = ignore_result) -> None:
    """Start a task in which a device calls the cue's method, and passes the result to `on_return`.

    Nothing happens if the device is down, or has no such method.
    """
    port = run.ports[cue.device]
    device = port.device
    method = cued_method(device, cue.method)
    if method is None or port.main_task is None:
        return

    @calls_program
    def call() -> None:
        run.scheduler.after_wait()
        on_return(method(device, *cue.arguments))

    run.log(cue.device, describe_cue(cue.method, cue.arguments))
    run.scheduler.spawn(call, cue.method, port)
