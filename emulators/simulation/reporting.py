"""Reporting: what a simulation tells of its run, to a script, a terminal or a notebook."""

from __future__ import annotations

from collections.abc import Iterable

from emulators.base.errors import Failure
from emulators.base.source_locations import (
    ProvidedCodeTest,
    SourceLocation,
    location_of_frames,
    never_provided,
)
from emulators.Device import Device, serves
from emulators.kernel.drifting_clock import DriftingClock
from emulators.simulation import notebook_hook, watchdog
from emulators.simulation.device_code import DeviceCode, print_device_result
from emulators.simulation.port import (
    Port,
)
from emulators.simulation.servers import ServerMonitor
from emulators.simulation.transport import Transport
from emulators.stand_ins.patch_imported_files import ActiveRun


class Reporting(Transport):
    """The part of a simulation that says how its run stands, and prints the results."""

    detects_deadlock = False
    """Whether devices that poll for ever are found; not where a schedule or a real clock rules."""
    server_monitor: ServerMonitor
    watchdog: watchdog.Watchdog
    clocks: dict[int, DriftingClock]
    _code: DeviceCode
    _final_locations: dict[int, SourceLocation | None]

    def active_run(self) -> ActiveRun:
        """Return the context manager in which student code can run."""
        return self._code.run_context(self, self.scheduler)

    # -- how the run stands

    def describe_time(self) -> str:
        """Return the present time of the run in words."""
        return self.timing.describe_time()

    def clock_of(self, index: int) -> DriftingClock:
        """Return the clock of a device. A restart does not change the clock."""
        return self.clocks.get(index, DriftingClock())

    def progress(self) -> int:
        """Return a number that grows whenever a device uses its medium or the clock."""
        messages = min(self.sent, self.max_messages) + self.statistics.received
        return self.scheduler.progress() + messages

    def waiting_location(
        self, port: Port, is_given: ProvidedCodeTest = never_provided
    ) -> SourceLocation | None:
        """Return the line of the student's code at which a suspended device waits."""
        task = port.main_task
        frames = task.coroutine.frames() if task and task.coroutine else ()
        return location_of_frames(frames, is_given)

    @property
    def standing(self) -> dict[int, SourceLocation | None]:
        """The line of code where each device waits, or waited at the end, that has yet to end."""
        if self.closed:
            return self._final_locations
        waiting = (port for port in self.running_ports() if not serves(port.device))
        return {port.index: self.waiting_location(port) for port in waiting}

    @property
    def all_terminated(self) -> bool:
        """Whether `run` has returned on every device except the servers, and none has failed."""
        have_ended = self.lifecycle.all_ended() or self.server_monitor.only_servers_remain
        return have_ended and not any(failure.fatal for failure in self.failures)

    @property
    def stopped_by(self) -> str:
        """The limit that stopped the run, such as `"rounds"`, `"time"` or `"messages"`, or an empty
        string.
        """
        reason = self.scheduler.stop_reason
        return "" if reason == "ended" else reason

    @property
    def is_settled(self) -> bool:
        """Whether a quiet network means anything: not while an adversary may disturb it."""
        attacked = None if self.server_monitor.is_linger_over else self.attack_injector
        return not self.timing.has_own_clocks and (attacked is None or attacked.is_settled)

    @property
    def failures(self) -> list[Failure]:
        """Everything that went wrong in the run."""
        return self.diagnostics.failures

    @property
    def warnings(self) -> list[Failure]:
        """What looks like a mistake, and has not made the run fail."""
        return self.diagnostics.warnings

    @property
    def todos(self) -> list[str]:
        """The parts of the exercise that are not implemented yet."""
        return self.diagnostics.todos

    # -- printing

    def print_result(self, devices: Iterable[Device] | None = None) -> None:
        """Call `print_device_result` on each of `devices`, or by default on all devices in index order.

        If one call fails, the others are still made.
        """
        with self.active_run(), self.watchdog:
            for device in self.devices if devices is None else devices:
                port = self.ports.get(device._id)
                with self.scheduler.on_behalf_of(port):
                    print_device_result(device, port, self.diagnostics)

    def print_statistics(self) -> None:
        """Print the totals and averages of the run."""
        for line in self.statistics.format_lines():
            print(f"\t{line}")

    def _repr_html_(self) -> str:
        """Return the run as a page that plays it, which a notebook shows."""
        return notebook_hook.html(self)
