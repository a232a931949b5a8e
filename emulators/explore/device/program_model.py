"""What a search knows about the program and its network."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any, NamedTuple

from emulators.explore.fault_model import Faults
from emulators.explore.monitors.device_snapshots import SnapshotTable
from emulators.explore.transition import Abstraction
from emulators.Medium import Medium
from emulators.scenarios.byzantine_table import Byzantine
from emulators.scenarios.topology import TopologyGraph
from emulators.simulation.timing.untimed import (
    Bounds,
    FaultScope,
)


class ProgramModel(NamedTuple):
    """The program and the network of a search.

    Equal messages are different where they are `numbers_messages`. A device that is `keeps_final_state` keeps its
    attributes at its end. `graph` is the topology, None a complete one; `fifo_senders` has for each
    device the senders of its FIFO channels; `byzantine` are the byzantine devices. With `early_timeouts`,
    timers may end at any moment. Internal steps are joined where the search is `reduced`; with
    `keeps_all_states` no other state is left out. `reached_todos` gets what is not implemented yet.
    There are `snapshots` where a property looks at the devices.
    """

    device_factory: Callable[[int, int, Medium], Any]
    devices: int
    abstraction: Abstraction
    medium_class: type[Medium]
    bounds: Bounds
    synchronous: bool
    numbers_messages: bool
    keeps_final_state: bool
    snapshots: SnapshotTable | None
    graph: TopologyGraph | None
    fifo_senders: tuple[frozenset[int], ...]
    byzantine: Mapping[int, Byzantine]
    faults: Faults
    fault_scope: FaultScope
    early_timeouts: bool
    reduced: bool
    keeps_all_states: bool
    reached_todos: dict[str, None]

    def may_restart(self, index: int) -> bool:
        """Return whether a device may restart in this search."""
        is_victim = self.fault_scope.may_crash(index) and index not in self.byzantine
        return bool(self.faults.restarts) and is_victim
