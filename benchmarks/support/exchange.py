"""The program with which the simulator is timed: devices in a ring that exchange messages."""

from __future__ import annotations

from typing import Any

from emulators.AsyncEmulator import AsyncEmulator
from emulators.Device import Device
from emulators.engine.simulation.internal_options import InternalOptions
from emulators.engine.simulation.simulation import Simulation
from emulators.execution.runs.schedule import EmulatorFactory
from emulators.MessageStub import MessageStub
from emulators.SyncEmulator import SyncEmulator

EMULATORS: dict[str, EmulatorFactory] = {"async": AsyncEmulator, "sync": SyncEmulator}
"""The emulator for each type of network."""


class Ping(MessageStub):
    """A message with one field, so that the simulator has something to copy."""

    def __init__(self, sender: int, destination: int) -> None:
        super().__init__(sender, destination)
        self.is_ping = True


class Exchanger(Device):
    """Repeatedly sends a message to the next device, and waits for one from the previous device."""

    messages_to_send = 1

    def run(self) -> None:
        """Exchange `messages_to_send` messages."""
        neighbor = (self.index + 1) % self.number_of_devices
        for _ in range(self.messages_to_send):
            self.medium.send(Ping(self.index, neighbor))
            while self.medium.receive() is None:
                self.medium.wait_for_next_round()

    def print_result(self) -> None:
        """Print nothing."""


def build_exchange(
    network_type: str,
    devices: int,
    messages: int,
    device_class: type[Exchanger] = Exchanger,
    **emulator_options: Any,
) -> Simulation:
    """Set up a silent simulation in which the devices send `messages` messages altogether."""
    if messages % devices != 0:
        raise ValueError(f"{devices} devices cannot share {messages} messages evenly")
    subclass = type("Exchanger", (device_class,), {"messages_to_send": messages // devices})
    emulator = EMULATORS[network_type]
    internal = InternalOptions(statistics=False)
    return emulator(devices, subclass, quiet=True, internal=internal, **emulator_options)


def run_to_completion(simulation: Simulation) -> None:
    """Run a simulation, and make sure that no limit or failure has cut it short."""
    simulation.run()
    assert simulation.all_terminated
