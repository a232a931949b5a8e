"""The code of devices: the context in which it runs, its results, and warnings about it."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager
from typing import Any

from emulators.Device import Device, misspelt_methods
from emulators.EmulatorStub import EmulatorStub
from emulators.engine.kernel.scheduler import Scheduler
from emulators.engine.simulation.diagnostics import IN_PRINT_RESULT, Diagnostics
from emulators.engine.simulation.hints.shared_variables import SharedVariableDetector
from emulators.engine.simulation.hints.suspicious_lines import find_suspicious_lines
from emulators.engine.simulation.port import Port
from emulators.engine.stand_ins.patch_imported_files import ActiveRun, GlobalsPatch, StandInResolver
from emulators.MessageStub import MessageStub
from emulators.support.base.blame import calls_program
from emulators.support.base.errors import Failure, Unresponsive, make_warning
from emulators.support.base.source_locations import location_of_function


class DeviceCode:
    """The student's code in a run: the factory `kind`, and the classes of the devices it creates.

    While that code runs, its files see the stand-ins for `time`, `random` and similar modules.
    `within()` returns a further context manager to run it in, and so is `sandbox`. A run `in_steps`
    enters the context for every step, so there it is created only once.
    """

    def __init__(
        self,
        kind: Callable[..., Any],
        within: Callable[[], AbstractContextManager[None]],
        sandbox: AbstractContextManager[None] | None,
        in_steps: bool,
    ) -> None:
        # The factory and classes of the devices. The files that define them get the stand-ins.
        self._definitions: list[Any] = [kind]
        self._create_extra_context = within
        self._sandbox = sandbox
        self._in_steps = in_steps
        self._stand_ins = StandInResolver()
        self._active_run: ActiveRun | None = None
        self._shared_variables = SharedVariableDetector(kind)

    def add_classes_of(self, devices: list[Device]) -> None:
        """Let the files that define these devices use the stand-ins, too."""
        self._definitions += _distinct_classes(devices)
        self._active_run = None  # the cached context does not know those files

    def run_context(self, emulator: EmulatorStub, scheduler: Scheduler) -> ActiveRun:
        """Return the context manager in which the code of the devices can run.

        A run in steps enters the context for every step, so it is cached there. In any other run,
        each call creates a new context.
        """
        if self._active_run is None or not self._in_steps:
            patch = GlobalsPatch(self._definitions, self._stand_ins)
            modules = self._create_extra_context()
            self._active_run = ActiveRun(emulator, scheduler, patch, modules, self._sandbox)
        return self._active_run

    def warnings(self, devices: list[Device], is_alone: bool) -> Iterator[Failure]:
        """Yield warnings about likely mistakes in the code, after the run.

        `is_alone` says that the run has a single device, which cannot share variables with others.
        """
        if not is_alone:
            yield from self._shared_variables.warnings()
        classes = _distinct_classes(devices)
        yield from misspelt_methods(classes)
        yield from find_suspicious_lines(classes, MessageStub)


def _distinct_classes(devices: list[Device]) -> list[type[Device]]:
    """Return the classes of some devices, each once, in the order of their first use."""
    return list(dict.fromkeys(type(device) for device in devices))


@calls_program
def print_device_result(device: Device, port: Port | None, findings: Diagnostics) -> None:
    """Call `print_result` of a device.

    Report to `findings` if it fails, or if it returns its result instead of printing it.
    """
    try:
        result: object = device.print_result()  # type: ignore[func-returns-value]
    except (Exception, Unresponsive, SystemExit) as error:
        if port is None or port.has_started:
            findings.report_error(port, error, IN_PRINT_RESULT)
        else:  # not the student's mistake: `run` had no chance to compute a result
            print(f"Device {port.index}: no result, the run ended before it started")
        return

    code = getattr(device.print_result, "__code__", None)
    never_prints = code is not None and "print" not in code.co_names
    if result is not None and never_prints:
        problem = "print_result returns its result, so nothing is shown"
        hint = "print the result instead of returning it"
        findings.warn(make_warning(problem, location_of_function(code), hint))
