"""Simulation: runs the devices of a distributed system from beginning to end.

Its other jobs have a base class each: `SimulationBuilder` takes the options and makes the parts, `Transport`
carries messages, `MediumCalls` answers the devices, and `Reporting` tells the results.
"""

from __future__ import annotations

import sys
import time
from collections.abc import Callable
from typing import TYPE_CHECKING

from emulators.kernel.time_units import ticks
from emulators.simulation import notebook_hook
from emulators.simulation.builder import SimulationBuilder
from emulators.simulation.watchdog import rare_garbage_collection

if TYPE_CHECKING:  # what a plain run does not need is imported where it is used
    from emulators.scenarios.workload import StartedRequest, Workload

_SPARE_COROUTINES = 32


class Simulation(SimulationBuilder):
    """A run of `number_of_devices` devices of a `kind` in one process, on virtual time.

    Each device is a task of the scheduler. `SimulationBuilder` describes the options.
    """

    name = ""
    warns_about_code = True
    """Whether the code is looked through for slips when the run is over."""
    is_altered = False
    """Whether a person has acted in the run, beyond what its configuration says."""
    is_user_acting = False
    """Whether the events of this moment come from the action of a person."""
    is_live = False
    """Whether the run waits for a person when nothing happens, and does not end by itself."""
    awaits_start_request = False
    """Whether a live run stands still until the person makes the request that begins it."""
    requested_names: tuple[str, ...] = ()
    """The names of the requests that a person has made."""
    requests: tuple[StartedRequest, ...] = ()
    """Those that their devices have begun."""
    declared_workload: Callable[[], Workload | None] | None = None

    def workload(self) -> Workload:
        """Return what the lecture declares of requests and automatic clients."""
        from emulators.scenarios.workload import Workload

        return (self.declared_workload and self.declared_workload()) or Workload()

    def open_requests(self) -> list[tuple[int, str]]:
        """Return each device that has not finished a person's request, with its words."""
        return []

    def run(self) -> None:
        """Run all devices until they have terminated or a limit is reached. You can call this
        method only once.

        It returns normally even if a device fails, so check `failures` afterward.
        """
        if self.closed:
            name = type(self).__name__
            print(f"This run is over; for another run, create a new {name}(…)", file=sys.stderr)
            return
        if "ipykernel" in sys.modules:
            notebook_hook.record(self)
        began = time.perf_counter()
        if self.limits.time is not None:
            self.scheduler.deadline = ticks(self.limits.time)
        try:
            with self.active_run(), self.watchdog, rare_garbage_collection():
                self.check_thread()
                self.scheduler.attach_to_current_greenlet()
                self.scheduler.max_spare_coroutines = 0 if self.in_steps else _SPARE_COROUTINES
                try:
                    self._run()
                finally:
                    self._close()
        finally:
            self.statistics.elapsed += time.perf_counter() - began
            self.statistics.time = self.scheduler.now
        if self.warns_about_code:
            self.diagnostics.warnings += self._code.warnings(self.devices, len(self._ids) <= 1)
        self.run_final_checks()

    def _run(self) -> None:
        if self.diagnostics.has_failed:  # in a constructor: the others would wait for that device
            return
        self._begin()
        self.scheduler.run()
        if (
            not self.scheduler.stop_reason or self.deadlock_detector.is_stuck_at_limit()
        ) and self.standing:
            self.deadlock_detector.report()

    def _begin(self) -> None:
        """Schedule the faults of the scenario, and start the timing model."""
        if self.fault_injector is not None:
            self.fault_injector.begin()
        if self._adversary is not None:
            self._adversary.begin()
        if self.attack_injector is not None:
            self.attack_injector.begin()
        self.timing.begin()
        self.server_monitor.start_watching()

    def _close(self) -> None:
        while self.before_close:
            self.before_close.pop()()
        self._final_locations = self.standing
        self.closed = True
        for port in self.ports.values():
            port.disconnect_medium()
        self.scheduler.kill_all()
        for port in self.ports.values():
            port.connect_medium_to(self)

    @property
    def deadlocked(self) -> bool:
        """Whether the run has ended in a deadlock."""
        return self.deadlock_detector.deadlocked

    @property
    def standstill(self) -> bool:
        """Whether all devices were found to wait for ever, as servers may."""
        return self.deadlock_detector.standstill
