"""`SyncEmulator`, for scripts: runs devices in synchronous rounds."""

from collections.abc import Callable
from typing import Any

from emulators.Medium import Medium
from emulators.simulation.simulation import Simulation
from emulators.simulation.timing.round_timing import RoundTiming


class SyncEmulator(Simulation):
    """Runs devices in synchronous rounds of 0.1 virtual seconds."""

    name = "sync"
    looks_for_deadlock = True

    def __init__(
        self, number_of_devices: int, kind: Callable[[int, int, Medium], Any], **options: Any
    ) -> None:
        super().__init__(number_of_devices, kind, timing=RoundTiming, **options)
