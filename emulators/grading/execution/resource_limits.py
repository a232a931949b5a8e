"""Limits on the time, memory and traffic of a program that is being graded.

A run of a correct solution needs less than a second and a megabyte. A run that grows without end
would keep the grader busy for hours, and its cause is the same after the first seconds. The time
that the suite uses does not count: see simulation/suite_time.py.
"""

from __future__ import annotations

import time
from collections.abc import Callable
from functools import partial

from emulators.base.errors import Unresponsive
from emulators.bootstrap.file_locations import TIME_LIMIT_FACTOR
from emulators.events.model import Observer, RawEvent, as_event
from emulators.events.statistics import Statistics
from emulators.properties.property import Property
from emulators.properties.violation import Violation
from emulators.simulation.memory import MAX_MEMORY_GROWTH
from emulators.simulation.simulation import Simulation
from emulators.simulation.suite_time import program_time

MOST_BYTES = 10_000_000
"""Bytes of all messages of a run, as its statistics count them."""
MOST_CPU = 10.0 * TIME_LIMIT_FACTOR
"""Seconds of processor time of one run."""
MOST_CPU_OF_ALL = 60.0 * TIME_LIMIT_FACTOR
"""Seconds of processor time of all runs of a case, at least …"""
CPU_OF_EACH = 3.0 * TIME_LIMIT_FACTOR
"""… and so many for each of its runs."""
REASONABLE_EFFORT = "A run reaches its end or its limit within reasonable time and memory."
LONG_RUN = 2_000
"""Messages after which, again and again, a run is stopped if it has failed for good."""
_LOOK = 0.02
"""Real seconds between two looks at processor time and memory."""


class Effort(Observer):
    """Observer that stops a graded run which costs too much, or goes on long after it has failed.

    `reached` says that it cost too much. `violation` is why; an endless loop has a failure of its
    own. `is_decided` says that it was stopped because nothing could make up for a violation.
    """

    def __init__(self) -> None:
        self.reached = self.is_decided = False
        self.violation: Violation | None = None
        self._began = program_time()
        self._next_look = time.monotonic() + min(_LOOK, MOST_CPU)
        self._growth: Callable[[], int] = int
        self._statistics = Statistics(0)
        self._stop: Callable[[str], object] = lambda reason: None
        self._judges: list[Property] = []

    def watch(self, emulator: Simulation, growth: Callable[[], int]) -> None:
        """Set the run to check and to stop; `growth` returns the bytes that it has taken."""
        self._growth = growth
        self._statistics = emulator.statistics
        self._stop = partial(_stop, emulator)
        self._judges = [guard.checker for guard in emulator.properties]

    def on_fail(self, event: RawEvent) -> None:
        """Stop the run after an endless loop, since each further one would cost as much time."""
        _, _, _, failure = event
        if failure.problem == str(Unresponsive()):
            self.reached = True
            self._stop("hang")

    def on_send(self, event: RawEvent) -> None:
        """Stop the run if it has sent too many bytes, has failed for good, or costs too much."""
        _, _, sender, envelope = event  # the hot path
        _, serial, _, destination, kind, _, _, _ = envelope
        if self._statistics.bytes > MOST_BYTES:
            self._give_up(
                f"{self._statistics.sent} messages have {self._statistics.bytes:,} bytes in total "
                f"when device {sender} sends a {kind.__name__} to device {destination}; "
                f"{MOST_BYTES:,} are enough for a whole run",
                "does the content of a message keep doubling?",
                event,
            )
        if serial % LONG_RUN == 0 and any(map(_is_final, self._judges)):
            self.is_decided = True
            self._stop("interrupted")
        self.on_receive(event)

    def on_receive(self, event: RawEvent) -> None:
        """Stop the run if it is too slow or too large."""
        if time.monotonic() < self._next_look:  # quicker to ask for than what follows
            return
        self._next_look = time.monotonic() + _LOOK
        if program_time() - self._began > MOST_CPU:
            _, _, device, _ = event
            who = "" if device is None else f"; device {device} was running when it was stopped"
            self._give_up(
                f"a run takes more than {MOST_CPU:.0f} s of CPU time{who}",
                "does the code loop again and again over something that keeps growing?",
                event,
            )
        self.look_at_memory(event)

    def look_at_memory(self, *events: RawEvent) -> None:
        """Stop the run if it is too large. The watchdog asks, too: a run may have no events."""
        if self._growth() > MAX_MEMORY_GROWTH:
            self._give_up(
                f"a run takes more than {MAX_MEMORY_GROWTH // 1_000_000} MB of memory",
                "does a device store something that keeps growing?",
                *events,
            )

    on_round = on_receive

    def _give_up(self, reason: str, hint: str, *events: RawEvent) -> None:
        if not self.reached:
            self.reached = True
            shown = tuple(map(as_event, events))
            self.violation = Violation("effort", REASONABLE_EFFORT, reason, shown, hint)
            self._stop("interrupted")  # what is not over is not judged


def _stop(emulator: Simulation, reason: str) -> None:
    """Stop a run, also where a device sends and sends without ever waiting."""
    emulator.scheduler.stop(reason)
    emulator.max_messages = min(emulator.max_messages, emulator.sent)


def _is_final(judge: Property) -> bool:
    return judge.final and judge.violation is not None


def too_slow(runs: int, began: float) -> Violation | None:
    """Return a violation if so many runs took too long. `began` is a value of `program_time`."""
    most = max(MOST_CPU_OF_ALL, CPU_OF_EACH * runs)
    if program_time() - began <= most:
        return None
    reason = f"the runs of this case take more than {most:.0f} s of CPU time"
    return Violation(
        "effort", REASONABLE_EFFORT, reason, hint="what takes so long in each of them?"
    )
