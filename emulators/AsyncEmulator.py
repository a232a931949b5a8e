"""`AsyncEmulator`, for scripts: runs devices in a network with random message delays."""

from collections.abc import Callable
from typing import Any

from emulators.engine.simulation.simulation import Simulation
from emulators.engine.simulation.timing.event_timing import EventTiming
from emulators.Medium import Medium
from emulators.support.base.time_units import DEFAULT_LATENCY


class AsyncEmulator(Simulation):
    """Runs devices in an asynchronous network, in which each message has a random delay.

    `latency` is the shortest and the longest time that a message is in transit, in virtual seconds.
    `timing` is for the framework's own use. All other options, methods and attributes are the same
    as in `SyncEmulator`.
    """

    name = "async"
    detects_deadlock = True

    def __init__(
        self,
        number_of_devices: int,
        kind: Callable[[int, int, Medium], Any],
        *,
        latency: tuple[float, float] = DEFAULT_LATENCY,
        timing: Callable[[Any], EventTiming] | None = None,
        **options: Any,
    ) -> None:
        """Set up a run of `number_of_devices` devices of the class `kind`.

        `latency` is the range of message delays in virtual seconds. `timing` replaces these random
        delays: it is called with the run, and returns the object that times its events.
        """

        def default_timing(run: Simulation) -> EventTiming:
            return EventTiming(run, latency)

        # Deadlock detection is off under another timing, such as a schedule or a real clock.
        self.detects_deadlock = timing is None
        super().__init__(number_of_devices, kind, timing=timing or default_timing, **options)
