"""What the provided code of a lecture may ask of a device's run, beyond what its medium offers."""

from collections.abc import Iterator
from contextlib import contextmanager

from emulators.Device import Device
from emulators.engine.kernel.decisions import NamedDraws, named_draws
from emulators.engine.kernel.scheduler import active_scheduler
from emulators.engine.kernel.thread_state import active_old_rules
from emulators.engine.simulation.simulation import Simulation


def draw(device: Device, count: int) -> int:
    """Make a random choice for a device: return an integer from 0 to `count` - 1. A search tries
    every value.
    """
    if count < 1:  # No schedule or recording could say what was chosen.
        raise ValueError(f"cannot draw one of {count} values")
    return device._medium._emulator.draw(count)


@contextmanager
def choosing(operation: int | str) -> Iterator[None]:
    """Context manager in which a client chooses an operation, so that no fault changes its choice.

    Inside it, what `random`, `draw` and `mix` return follows from the seed, the running device and
    `operation`, which numbers or names the choice. A search still tries other values.
    """
    scheduler = active_scheduler()
    client = None if scheduler is None else scheduler.current_owner()
    if client is None or active_old_rules().faults_shift_operations:
        yield
        return
    token = named_draws.set(NamedDraws(f"{client.index} {operation}"))
    try:
        yield
    finally:
        named_draws.reset(token)


def observe(device: Device, observer: object) -> None:
    """Add an observer to the run of a device. The observer receives all subsequent events, except
    in a search, where it receives none.
    """
    run = device._medium._emulator
    if isinstance(run, Simulation):
        run.observe(observer)
