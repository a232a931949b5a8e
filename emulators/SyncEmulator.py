"""`SyncEmulator`, for scripts: runs devices in synchronous rounds."""

from collections.abc import Callable
from typing import Any

from emulators.engine.simulation.simulation import Simulation
from emulators.engine.simulation.timing.round_timing import RoundTiming
from emulators.Medium import Medium


class SyncEmulator(Simulation):
    """Runs devices in synchronous rounds of 0.1 virtual seconds each.

    An emulator runs a class as it is. It does not reload the class and knows nothing about
    lectures, so it checks no properties and has no limits unless you pass them. `kind` is a device
    class, or any callable `kind(index, number_of_devices, medium)` that returns a device. The
    options are:

    - `seed=1` determines the run. By default, a new seed is drawn.
    - `quiet=True` turns off the printing of messages and rounds.
    - `reports=False` prints only the first line of each failure.
    - `limits=Limits(rounds=100)` says when to stop a run that does not end. By default, the run is
      never stopped.
    - `observers=[trace]` are objects that are notified of every event, as described for `Trace`.
    - `properties=[textbook.Fifo()]` are `Property` objects that check the run. Read their
      `violation` afterward.
    - `fifo=True` makes the messages from one device to another arrive in the order sent.
    - `network=Network.load("lossy")` sets the topology and the faults.

    A run belongs to the thread that created the emulator. While it runs, `time`, `random`,
    `threading` and a few other modules are simulated in every file that defines one of its devices.
    Outside the run, they are the real modules. Code that was typed at the `>>>` prompt or passed to
    `python3 -c` always uses the real modules, so the seed does not reproduce that code's random
    numbers.
    """

    name = "sync"
    detects_deadlock = True

    def __init__(
        self, number_of_devices: int, kind: Callable[[int, int, Medium], Any], **options: Any
    ) -> None:
        """Set up a run of `number_of_devices` devices of the class `kind`."""
        super().__init__(number_of_devices, kind, timing=RoundTiming, **options)
