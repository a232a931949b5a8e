"""Gets the facts out of the engine that a tracer needs, but that are not events of the run.

Only a traced run is patched, so the engine has no hooks for this and other runs pay nothing.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from emulators.engine.events.envelopes import RawEnvelope
from emulators.engine.inspection.frames import find_running_call
from emulators.engine.kernel.scheduler import Task
from emulators.engine.simulation.port import Port
from emulators.engine.simulation.simulation import Simulation
from emulators.Medium import Timer

DeliveryListener = Callable[[RawEnvelope, object], None]
"""Called with an envelope, and with the message object that the program gets for it."""


def intercept_deliveries(run: Simulation, listener: DeliveryListener) -> None:
    """Make the ports of a run call `listener` for each message that they hand to the program.

    A port has `__slots__`, so its `deliver` method cannot be replaced on the instance, and patching
    its class would affect other runs. So each port's class is swapped for a reporting subclass.
    """
    port_classes = {type(port) for port in run.ports.values()}
    subclasses = {base: _make_reporting_subclass(base, listener) for base in port_classes}
    for port in run.ports.values():
        port.__class__ = subclasses[type(port)]


def _make_reporting_subclass(base: type[Port], listener: DeliveryListener) -> type[Port]:
    def deliver(port: Port, envelope: RawEnvelope) -> Any:
        message = base.deliver(port, envelope)
        listener(envelope, message)
        return message

    # The subclass must not add slots, or it could not be assigned to an existing port.
    return type(base.__name__, (base,), {"__slots__": (), "deliver": deliver})


def intercept_starts(run: Simulation, listener: Callable[[object], None]) -> None:
    """Make a run call `listener` with each timer that is set, and each task that is started."""
    original_set_timer = run.set_timer
    scheduler = run.scheduler

    def set_timer(index: int, delay: float, callback: Any) -> None:
        timer = getattr(callback, "__self__", None)
        listener(timer)
        original_set_timer(index, delay, callback)

    def spawn(*arguments: Any, **keywords: Any) -> Task:
        # The method is looked up each time, because a takeover changes the scheduler's class.
        task = type(scheduler).spawn(scheduler, *arguments, **keywords)
        listener(task)
        return task

    run.set_timer = set_timer  # type: ignore[method-assign]
    scheduler.spawn = spawn  # type: ignore[method-assign]


def find_firing_timer() -> Timer | None:
    """Return the timer whose callback is running, by searching the call stack."""
    frame = find_running_call(Timer._ring)
    return None if frame is None else frame.f_locals["self"]
