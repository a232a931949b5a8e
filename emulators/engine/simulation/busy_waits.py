"""Busy waits: loops that read the clock until it shows a certain time.

Each reading takes a millisecond, so such a loop costs a thousand task switches per virtual second,
where any other wait costs one. A wrong program spends minutes of virtual time in it, in every run.

So once a task has read the clock in vain for a long time, each further reading in vain lasts until
the next multiple of `COARSE_TICK`. That is no longer than an empty poll may take anyway. The first
readings after a message or a wait stay quick, as does the beginning of a run, which people look at.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING, Protocol

from emulators.engine.events.envelopes import ARRIVES
from emulators.engine.kernel.scheduler import Scheduler, Task
from emulators.support.base.time_units import ticks

if TYPE_CHECKING:
    from emulators.engine.simulation.port import Port
    from emulators.engine.simulation.timing.interface import Timing

    class _TimedRun(Protocol):
        """What `BusyWaits` needs of its `Simulation`."""

        scheduler: Scheduler
        timing: Timing


COARSE_TICK = ticks(0.01)
MAX_QUICK_READINGS = 5_000
"""How often a task may read the clock in vain before such readings take longer."""
_MAX_READINGS_FOR_WORK = 50
"""So many readings in a row may be work instead of a wait, such as one for each entry of a list."""


@dataclass(slots=True)
class _Reader:
    """How a task has used the clock so far, and how things stood after its last reading."""

    readings_in_vain: int = 0
    readings_in_a_row: int = 0
    time: int = -COARSE_TICK
    polled_at: int = 0
    messages: int = 0
    """How many its device had sent and received."""


class BusyWaits:
    """Decides how long each reading of the clock takes in a run."""

    def __init__(self, run: _TimedRun) -> None:
        self._run = run
        self._scheduler = run.scheduler
        self._readers: dict[Task, _Reader] = {}

    def pause_for_clock(self, task: Task) -> None:
        """Suspend the running task for as long as it takes to read the clock.

        A reading is in vain if it comes within `COARSE_TICK` of the previous one, with no message
        sent or received in between, and follows an empty poll or a long row of other readings.
        """
        scheduler = self._scheduler
        port: Port = task.owner
        reader = self._readers.get(task) or self._add_reader(task)
        has_waited = scheduler.now - reader.time >= COARSE_TICK
        has_polled = port.polled_at != reader.polled_at
        if has_waited or port.finished_sends + port.receipts != reader.messages:
            reader.readings_in_a_row = 0
            is_in_vain = False
        elif has_polled:
            reader.readings_in_a_row = 0
            is_in_vain = True
        else:
            reader.readings_in_a_row += 1
            is_in_vain = reader.readings_in_a_row > _MAX_READINGS_FOR_WORK

        if is_in_vain:
            reader.readings_in_vain += 1
        is_coarse = is_in_vain and reader.readings_in_vain > MAX_QUICK_READINGS
        if is_coarse and self._run.timing.has_common_clock:
            # Devices that are in step stay so, because their readings end at the same times.
            now = scheduler.now
            duration = COARSE_TICK - now % COARSE_TICK
            if has_polled and port.inbox:  # A message that is on its way need not wait.
                duration = min(duration, port.inbox[0][ARRIVES] - now)
            scheduler.pause(max(duration, scheduler.clock_read_duration))
        else:
            scheduler.pause_briefly(task)

        reader.time = scheduler.now
        reader.polled_at = port.polled_at
        reader.messages = port.finished_sends + port.receipts

    def _add_reader(self, task: Task) -> _Reader:
        reader = self._readers[task] = _Reader()
        task.end_callbacks.append(lambda: self._readers.pop(task))
        return reader
