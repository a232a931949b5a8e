"""Provided code for lecture 12: the topology generator, two messages, and the node base class.

The rules are in docs/lectures/12.md.
"""

import random
from dataclasses import dataclass

from emulators.api.lectures import choosing
from emulators.api.students import Device, MessageStub

# TopologyCreator caches its network in a class variable, and each run needs a new network.
__per_run__ = True

_MAX_ATTEMPTS = 1000

Topology = dict[int, list[int]]
"""The neighbors of each device."""


@dataclass(eq=False)
class DataMessage(MessageStub):
    """Carries data to device `last`, one hop at a time."""

    last: int
    data: str

    def __str__(self) -> str:
        return f"DATA {self.source} -> {self.destination}: ({self.data}, for {self.last})"


class QuitMessage(MessageStub):
    """Announces that all data has been delivered."""

    def __str__(self) -> str:
        return f"QuitMessage {self.source} -> {self.destination}"


class BaseAodvNode(Device):
    """The base class for nodes. It propagates the `QuitMessage` and prints the node's routes."""

    neighbors: list[int]
    forward_path: dict[int, int]
    saved_data: list[str]

    def choose_destination(self) -> int:
        """Return the device that this one has data for: any other, at random."""
        others = [index for index in range(self.number_of_devices) if index != self.index]
        with choosing("addressee"):
            return random.choice(others)

    def send_quit(self) -> None:
        """Tell all neighbors to stop."""
        for neighbor in self.neighbors:
            self.medium.send(QuitMessage(self.index, neighbor))

    def print_result(self) -> None:
        """Print the node's neighbors, its routes, and the data it has received."""
        routes = ", ".join(f"{last} via {hop}" for last, hop in sorted(self.forward_path.items()))
        print(
            f"Device {self.index}: neighbors {self.neighbors}, routes: {routes or 'none'}, "
            f"received {self.saved_data}"
        )


class TopologyCreator:
    """Generates one random, connected network per run."""

    __topology: Topology | None = None

    @classmethod
    def get_topology(cls, number_of_devices: int, probability: float) -> Topology:
        """Return the network. The first call generates it, and later calls return the same one.

        Raises `ValueError` if the link `probability` is too low to produce a connected network.
        """
        attempts = 0
        while cls.__topology is None:
            topology = cls.__create_topology(number_of_devices, probability)
            attempts += 1
            if cls.__check_connected(topology):
                cls.__topology = topology
            elif attempts == _MAX_ATTEMPTS:
                raise ValueError(
                    f"found no connected network of {number_of_devices} devices in "
                    f"{attempts} attempts: choose a larger probability_arc"
                )
        return cls.__topology

    @staticmethod
    def __create_topology(number_of_devices: int, probability: float) -> Topology:
        """Link each pair of devices with the given probability."""
        topology: Topology = {index: [] for index in range(number_of_devices)}
        for device in range(number_of_devices):
            for other in range(device + 1, number_of_devices):
                if random.random() < probability:
                    topology[device].append(other)
                    topology[other].append(device)
        return topology

    @staticmethod
    def __check_connected(topology: Topology) -> bool:
        """Return whether every device can be reached from device 0."""
        reached = {0}
        to_visit = [0]
        while to_visit:
            for neighbor in topology[to_visit.pop()]:
                if neighbor not in reached:
                    reached.add(neighbor)
                    to_visit.append(neighbor)
        return len(reached) == len(topology)
