"""The code of devices: the context in which it runs, its results, and warnings about it."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager
from typing import Any

from emulators.base.blame import calls_program
from emulators.base.errors import Failure, Unresponsive, make_warning
from emulators.base.source_locations import location_of_function
from emulators.Device import Device, misspelt_methods
from emulators.EmulatorStub import EmulatorStub
from emulators.kernel.scheduler import Scheduler
from emulators.MessageStub import MessageStub
from emulators.simulation.diagnostics import Diagnostics
from emulators.simulation.hints.shared_variables import SharedVariableDetector
from emulators.simulation.hints.suspicious_lines import find_suspicious_lines
from emulators.simulation.port import Port
from emulators.stand_ins.patch_imported_files import ActiveRun, GlobalsPatch, StandInResolver


class DeviceCode:
    """The student's code in a run: `kind`, which makes devices, and the classes of those.

    It runs `within` a context. With `in_steps` that is entered often, and is therefore kept.
    """

    def __init__(
        self,
        kind: Callable[..., Any],
        within: Callable[[], AbstractContextManager[None]],
        in_steps: bool,
    ) -> None:
        self._sources: list[Any] = [kind]
        self._within = within
        self._in_steps = in_steps
        self._stand_ins = StandInResolver()
        self._active_run: ActiveRun | None = None
        self._shared_variables = SharedVariableDetector(kind)

    def add_classes_of(self, devices: list[Device]) -> None:
        """Let the files that define these devices use the stand-ins, too."""
        self._sources += _classes(devices)
        self._active_run = None

    def run_context(self, emulator: EmulatorStub, scheduler: Scheduler) -> ActiveRun:
        """Return the context manager in which the code can run."""
        if self._active_run is None or not self._in_steps:
            names = GlobalsPatch(self._sources, self._stand_ins)
            self._active_run = ActiveRun(emulator, scheduler, names, self._within())
        return self._active_run

    def warnings(self, devices: list[Device], is_alone: bool) -> Iterator[Failure]:
        """Return the warnings about the code of a run that is over; one device shares nothing."""
        if not is_alone:
            yield from self._shared_variables.warnings()
        kinds = _classes(devices)
        yield from misspelt_methods(kinds)
        yield from find_suspicious_lines(kinds, MessageStub)


def _classes(devices: list[Device]) -> list[type[Device]]:
    return [*dict.fromkeys(map(type, devices))]


@calls_program
def print_device_result(device: Device, port: Port | None, findings: Diagnostics) -> None:
    """Call `print_device_result` of a device, and report its error."""
    try:
        returned: object = device.print_result()  # type: ignore[func-returns-value]
    except (Exception, Unresponsive, SystemExit) as error:
        if port is None or port.has_started:
            findings.report_error(port, error, "in print_result")
        else:
            print(f"Device {port.index}: no result, the run ended before it started")
    else:
        code = getattr(device.print_result, "__code__", None)
        if returned is not None and code is not None and "print" not in code.co_names:
            problem = "print_result returns its result, so nothing is shown"
            hint = "print the result instead of returning it"
            findings.warn(make_warning(problem, location_of_function(code), hint))
