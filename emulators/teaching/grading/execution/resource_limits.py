"""Limits on the time, memory and traffic of a program that is being graded.

A run of a correct solution needs less than a second and a megabyte. A run that grows without end
would keep the grader busy for hours, although its cause is clear after the first seconds. The time
that the suite uses does not count: see engine/simulation/suite_time.py.
"""

from __future__ import annotations

import time
from collections.abc import Callable

from emulators.engine.events.model import Observer, RawEvent, as_event
from emulators.engine.events.statistics import Statistics
from emulators.engine.simulation.memory import MAX_BYTES, MAX_MEMORY_GROWTH
from emulators.engine.simulation.simulation import Simulation
from emulators.engine.simulation.suite_time import program_time
from emulators.execution.properties.property import Property
from emulators.execution.properties.violation import Violation
from emulators.support.bootstrap.file_locations import TIME_LIMIT_FACTOR
from emulators.teaching.grading.execution.builtin_checks import EFFORT_CHECK, REASONABLE_EFFORT

MAX_CPU_PER_RUN = 10.0 * TIME_LIMIT_FACTOR
"""The limit on the CPU seconds of one run."""
CPU_BUDGET_PER_RUN = 3.0 * TIME_LIMIT_FACTOR
"""The CPU seconds that the runs of a series may use on average."""
MIN_CPU_BUDGET = 60.0 * TIME_LIMIT_FACTOR
"""The CPU seconds that a series may use in total, however few runs it has."""
VIOLATION_CHECK_INTERVAL = 2_000
"""Each time a run has sent this many more messages, it is stopped if it has already failed."""
_SAMPLE_INTERVAL = 0.02
"""Real seconds between two measurements of CPU time and memory."""
_BYTES_PER_MEGABYTE = 1_000_000
_HINT = "the time, memory and traffic of a graded program are limited"


class ResourceLimiter(Observer):
    """An observer that stops a run which costs too much, or goes on long after it has failed."""

    def __init__(self) -> None:
        self.is_over_limit = False
        """Whether the run was stopped because of an endless loop or a resource limit."""
        self.violation: Violation | None = None
        """The limit that the run has exceeded. An endless loop is a device's failure instead."""
        self.has_stopped_failed_run = False
        """Whether the run was stopped because nothing could make up for a violation in it."""
        self._start_time = program_time()
        self._next_sample_time = time.monotonic() + min(_SAMPLE_INTERVAL, MAX_CPU_PER_RUN)
        # These are placeholders until `watch` is called. The program is loaded before that.
        self._emulator: Simulation | None = None
        self._measure_memory_growth: Callable[[], int] = lambda: 0
        self._statistics = Statistics(0)
        self._properties: list[Property] = []

    def watch(self, emulator: Simulation, growth: Callable[[], int]) -> None:
        """Begin to watch a run. `growth` returns by how many bytes the process has grown."""
        self._emulator = emulator
        self._measure_memory_growth = growth
        self._statistics = emulator.statistics
        self._properties = [guard.checker for guard in emulator.properties]

    def on_fail(self, event: RawEvent) -> None:
        """Stop the run after an endless loop, since each further one would cost as much time."""
        _, _, _, failure = event
        if failure.kind == "endless_loop":
            self.is_over_limit = True
            self._stop_run("hang")

    def on_send(self, event: RawEvent) -> None:
        """Stop the run if it has sent too many bytes, has failed for good, or costs too much."""
        # This is the hot path, so the raw tuples are unpacked directly.
        _, _, sender, envelope = event
        _, serial, _, destination, message_class, _, _, _ = envelope
        if self._statistics.bytes > MAX_BYTES:
            self._fail_run(
                f"{self._statistics.sent} messages have {self._statistics.bytes:,} bytes in total "
                f"when device {sender} sends a {message_class.__name__} to device {destination}; "
                f"{MAX_BYTES:,} are enough for a whole run",
                event,
            )
        if serial % VIOLATION_CHECK_INTERVAL == 0 and self._has_final_violation():
            self.has_stopped_failed_run = True
            self._stop_run("interrupted")
        self._check_time_and_memory(event)

    def _check_time_and_memory(self, event: RawEvent) -> None:
        """Stop the run if it is too slow or too large. `event` is the one that is happening."""
        if time.monotonic() < self._next_sample_time:  # This is far cheaper than the measurements.
            return
        self._next_sample_time = time.monotonic() + _SAMPLE_INTERVAL
        if program_time() - self._start_time > MAX_CPU_PER_RUN:
            reason = f"a run takes more than {MAX_CPU_PER_RUN:.0f} s of CPU time"
            _, _, device, _ = event
            if device is not None:
                reason += f"; device {device} was running when it was stopped"
            self._fail_run(reason, event)
        self.check_memory(event)

    on_receive = _check_time_and_memory
    on_round = _check_time_and_memory

    def check_memory(self, *events: RawEvent) -> None:
        """Stop the run if it has taken too much memory, and blame the current event, if any.

        The watchdog calls this too, because a run can grow without any events.
        """
        if self._measure_memory_growth() > MAX_MEMORY_GROWTH:
            megabytes = MAX_MEMORY_GROWTH // _BYTES_PER_MEGABYTE
            self._fail_run(f"a run takes more than {megabytes} MB of memory", *events)

    def _has_final_violation(self) -> bool:
        """Return whether a property is violated in a way that the rest of the run cannot undo."""
        return any(checker.final and checker.violation is not None for checker in self._properties)

    def _fail_run(self, reason: str, *events: RawEvent) -> None:
        """Record that the run has exceeded a limit, and stop it. Only the first limit counts."""
        if self.is_over_limit:
            return
        self.is_over_limit = True
        proof = tuple(as_event(event) for event in events)
        self.violation = Violation(EFFORT_CHECK, REASONABLE_EFFORT, reason, proof, _HINT)
        self._stop_run("interrupted")  # Properties do not check the end of an interrupted run.

    def _stop_run(self, reason: str) -> None:
        emulator = self._emulator
        if emulator is None:
            return
        emulator.scheduler.stop(reason)
        # A device that sends without ever waiting would not notice that the scheduler has stopped.
        emulator.max_messages = min(emulator.max_messages, emulator.sent)


def check_cpu_budget(runs: int, began: float) -> Violation | None:
    """Return a violation if a number of `runs` have together used too much CPU time, or else None.

    `began` is the value that `program_time` had before the first of them.
    """
    budget = max(MIN_CPU_BUDGET, CPU_BUDGET_PER_RUN * runs)
    if program_time() - began <= budget:
        return None
    reason = f"the runs of this case take more than {budget:.0f} s of CPU time"
    return Violation(EFFORT_CHECK, REASONABLE_EFFORT, reason, hint=_HINT)
