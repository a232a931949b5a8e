"""Cues: a device is made to call one of its methods, as a task of its own.

A recording holds the cues of its run, and may come from anybody. So a cue can call only a public
method that the class of the device adds to `Device`, and only with plain values.
"""

from __future__ import annotations

from collections.abc import Callable
from types import FunctionType
from typing import TYPE_CHECKING, Any, Protocol

from emulators.base.blame import calls_program
from emulators.Device import Device
from emulators.inspection.attributes import class_attribute
from emulators.kernel.scheduler import Scheduler
from emulators.scenarios.attack import Cue
from emulators.simulation.port import Port

if TYPE_CHECKING:

    class _CuedRun(Protocol):
        """What a cue needs of a run."""

        scheduler: Scheduler
        ports: dict[Any, Port]

        def log(self, index: int, text: str) -> None: ...


def cued_method(device: object, name: str) -> FunctionType | None:
    """Return the method of a device that a cue with this name calls; None if it may call none."""
    if name.startswith("_") or hasattr(Device, name):
        return None
    method = class_attribute(type(device), name)
    return method if isinstance(method, FunctionType) else None


def describe_cue(method: str, arguments: tuple[object, ...]) -> str:
    """Return what a cue does to a device: ``is asked to submit('A')``."""
    return f"is asked to {method}({', '.join(map(repr, arguments))})"


def run_cue(run: _CuedRun, cue: Cue, on_return: Callable[[Any], object]) -> None:
    """Let a device carry out a cue now, unless it is down or has no such method."""
    port = run.ports[cue.device]
    device, method = port.device, cued_method(port.device, cue.method)
    if method is None or port.main_task is None:
        return

    @calls_program
    def call() -> None:
        on_return(method(device, *cue.arguments))

    run.log(cue.device, describe_cue(cue.method, cue.arguments))
    run.scheduler.spawn(call, cue.method, port)
