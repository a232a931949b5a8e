"""What the given code of a lecture may ask of the run of a device, beside what its medium does."""

from emulators.Device import Device
from emulators.simulation.simulation import Simulation


def draw(device: Device, count: int) -> int:
    """Return a random integer from 0 to `count` - 1. A search tries each of them."""
    return device._medium._emulator.draw(count)


def observe(device: Device, observer: object) -> None:
    """Tell an observer of all further events in the run of a device. A search tells it nothing."""
    run = device._medium._emulator
    if isinstance(run, Simulation):
        run.observe(observer)
