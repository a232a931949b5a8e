"""What the provided code of a lecture may ask of a device's run, beyond what its medium offers."""

from emulators.Device import Device
from emulators.simulation.simulation import Simulation


def draw(device: Device, count: int) -> int:
    """Make a random choice for a device: return an integer from 0 to `count` - 1. A search tries
    every value.
    """
    if count < 1:  # No schedule or recording could say what was chosen.
        raise ValueError(f"cannot draw one of {count} values")
    return device._medium._emulator.draw(count)


def observe(device: Device, observer: object) -> None:
    """Add an observer to the run of a device. The observer receives all subsequent events, except
    in a search, where it receives none.
    """
    run = device._medium._emulator
    if isinstance(run, Simulation):
        run.observe(observer)
