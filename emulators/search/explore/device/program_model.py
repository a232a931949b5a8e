"""The settings that all parts of one search share: the program, its network and the reductions."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any, NamedTuple

from emulators.engine.scenarios.byzantine_table import Byzantine
from emulators.engine.scenarios.schedule_options import Bounds, FaultScope
from emulators.engine.scenarios.topology import TopologyGraph
from emulators.Medium import Medium
from emulators.search.explore.fault_model import Faults
from emulators.search.explore.monitors.device_snapshots import SnapshotTable
from emulators.search.explore.transition import Abstraction
from emulators.search.explore.work_limit import WorkLimit


class ProgramModel(NamedTuple):
    """The program to be searched, its network, and how finely the search models them."""

    device_factory: Callable[[int, int, Medium], Any]
    """Creates a device from its index, the number of devices and its medium."""
    devices: int
    """The number of devices."""
    abstraction: Abstraction
    """What the search currently assumes about the program."""
    medium_class: type[Medium]
    bounds: Bounds
    """The limits on work and on the outcomes of random draws."""
    synchronous: bool
    numbers_messages: bool
    """Whether messages get serial numbers, so that even equal ones can be told apart."""
    keeps_final_state: bool
    """Whether the attributes of a device still count as its state after it has ended."""
    snapshots: SnapshotTable | None
    """The snapshots of the devices, if a property inspects devices."""
    graph: TopologyGraph | None
    """The topology, or None if every device can reach every other."""
    fifo_senders: tuple[frozenset[int], ...]
    """For each device, the senders whose messages reach it in order."""
    byzantine: Mapping[int, Byzantine]
    """The Byzantine devices, by index."""
    faults: Faults
    """How many faults of each kind may happen in one run."""
    fault_scope: FaultScope
    """The channels and devices on which they may happen."""
    early_timeouts: bool
    """Whether a timer may expire at any time, and not only when nothing else can happen."""
    reduced: bool
    """Whether internal steps are merged into the next visible step."""
    keeps_all_states: bool
    """Whether to keep even the transitions that another transition subsumes."""
    reached_todos: dict[str, None]
    """An ordered set that collects the unimplemented parts that devices have reached."""
    work_limit: WorkLimit
    promises: tuple[str, ...] = ()
    """The names of the properties that the algorithm must satisfy."""
    minds_addresses: bool = False
    """Whether a message to a wrong address is a failure."""
    max_timeouts: int | None = None
    """How often the timers and timeouts of each device may expire. None means no limit."""

    def may_lose_or_duplicate(self, source: int, destination: int) -> bool:
        """Return whether a message on a channel may be lost or duplicated in this search."""
        limits = {"lose": self.faults.losses, "duplicate": self.faults.duplicates}
        return any(
            limit > 0 and self.fault_scope.allows_on_channel(kind, source, destination)
            for kind, limit in limits.items()
        )

    def may_restart(self, index: int) -> bool:
        """Return whether a device may restart in this search."""
        may_crash = self.fault_scope.may_crash(index) and index not in self.byzantine
        return may_crash and self.faults.restarts != 0
