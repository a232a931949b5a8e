"""Builds a run in two stages: first its files are loaded, then its emulator is constructed.

Every kind of simulated run goes through `LoadedRun`. Between the stages, the program's variables
still have their initial values, and most mistakes in the exercise file have been found.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from functools import cache
from typing import TYPE_CHECKING, Any

from emulators.Device import Device
from emulators.engine.events.text_output import ConsolePrinter
from emulators.engine.kernel.decisions import draw_seed
from emulators.engine.kernel.scheduler import Scheduler, activate_scheduler
from emulators.engine.scenarios.network import fixed_byzantine_devices
from emulators.engine.simulation.internal_options import InternalOptions
from emulators.engine.simulation.simulation import Simulation
from emulators.engine.stand_ins.loader import Loader, ProgramCode
from emulators.execution.course.templates.unchanged import UnchangedCode
from emulators.execution.properties.event_locator import EventLocator
from emulators.execution.properties.factories import exempt_byzantine, make_properties
from emulators.execution.properties.guard import PropertyGuard
from emulators.execution.properties.method_calls import report_method_calls
from emulators.execution.properties.property import Property
from emulators.execution.runs.config import DEFAULT_CHECKS, RunConfig, program_digest
from emulators.execution.runs.default_checks import (
    DEFAULT_CHECK_TIMEOUT,
    FirstSourceLocations,
    promised_properties,
    without_clock,
)
from emulators.execution.runs.load_hook import AttachHook, on_load
from emulators.execution.runs.program import create_sandbox, load
from emulators.execution.runs.run_network import build_network
from emulators.execution.runs.schedule import TimedSchedule

if TYPE_CHECKING:
    from emulators.engine.simulation.faults.adversary import Adversary
    from emulators.execution.runs.device_names import CurrentDescriber


class LoadedRun:
    """A run whose exercise file, network and properties are loaded, but which has no devices yet.

    `config` must have a seed. The run checks `properties` in addition to `config.checks`.
    `program` caches the compiled files for the next run.
    Raises `UsageError` for anything that is wrong with the exercise file.
    """

    def __init__(
        self,
        config: RunConfig,
        scheduler: Scheduler,
        program: ProgramCode | None = None,
        properties: Iterable[Property] = (),
    ) -> None:
        """Load the run. `program` caches compiled files, and `properties` are extra checks."""
        self._config = config
        self._scheduler = scheduler
        self._sandbox = create_sandbox(config)
        scheduler.attach()
        with self._sandbox, activate_scheduler(scheduler):
            self.loader, self.module, self.device_class = load(config, program)
            self.network = build_network(config, self.loader)
            self._guards, self._locator = _create_checks(
                config, self.loader, self.device_class, properties
            )

        # `build_emulator` calls these hooks with the emulator, once its devices exist.
        self._attach_hooks: list[AttachHook] = []
        load_hook = on_load.get()
        if load_hook is not None:
            attach_hook = load_hook(self.loader, config)
            if attach_hook is not None:
                self._attach_hooks.append(attach_hook)
        if config.separate:  # the shared variables of which each device gets its own copy
            from emulators.execution.runs.shared_memory.separation import SeparateMemory

            memory = SeparateMemory(config.separate, self.loader, self.device_class, scheduler)
            self._attach_hooks.append(memory.attach_to)

    def build_emulator(
        self,
        observers: Iterable[object],
        *,
        quiet: bool,
        console: ConsolePrinter | None = None,
        source_lines: bool = True,
        scheduler: Scheduler | None = None,
        adversary: Adversary | None = None,
        statistics: bool = True,
    ) -> Simulation:
        """Construct the devices and return their emulator. Call this only once.

        A search calls it repeatedly, each time with a new `scheduler`, after it has reset the
        variables of the program.

        Without `source_lines`, a violation names no lines of code.
        """
        config = self._config
        is_provided = UnchangedCode(config.lecture).is_provided
        all_observers = list(observers)
        if source_lines and self._locator is not None:
            all_observers.append(self._locator)
        if config.type == "stepping":  # the user may break assumptions of the algorithm
            from emulators.execution.runs.assumptions import SteppedRunObserver

            all_observers.append(SteppedRunObserver(self.device_class))
        for observer in all_observers:
            if isinstance(observer, EventLocator):
                observer.is_provided = is_provided

        internal = InternalOptions(
            run_options=config,
            console=console,
            statistics=statistics,
            within=self.loader.in_sys_modules,
            sandbox=self._sandbox if config.sandbox else None,
            is_given=is_provided,
            adversary=adversary,
            attack=config.attack if isinstance(config.schedule, TimedSchedule) else None,
            old_rules=config.old_rules,
        )
        create_emulator = config.emulator_factory()
        emulator = create_emulator(
            config.devices,
            self.device_class,
            seed=config.seed,
            quiet=quiet,
            reports=False,
            limits=config.limits,
            observers=all_observers,
            scheduler=scheduler or self._scheduler,
            properties=self._guards,
            network=self.network,
            internal=internal,
        )
        emulator.is_built_by_hand = False
        emulator.deadlock_detector.promises = config.liveness_promises
        emulator.operation_steps = config.counts_operations
        emulator.declared_workload = config.workload
        for attach in self._attach_hooks:
            attach(emulator)
        if console is not None:
            _name_devices_on(console, emulator, config)
            if config.takeover is not None and not quiet:
                _announce_takeovers_on(console, emulator)
        return emulator


def may_have_names(run_devices: Iterable[Device]) -> bool:
    """Return whether reports might call the devices by names, such as "Server", not by index.

    Names come from different classes or from a custom `appearance`. This quick test spares most
    runs the import of the code that works them out.
    """
    classes = {type(device) for device in run_devices}
    return len(classes) > 1 or any(cls.appearance is not Device.appearance for cls in classes)


def _name_devices_on(console: ConsolePrinter, emulator: Simulation, config: RunConfig) -> None:
    """Make a console show the names of the devices instead of their indices.

    Reading the names runs the student's code, so it is put off until a printed line needs them.
    """

    @cache
    def create_describer() -> CurrentDescriber:
        from emulators.execution.runs.device_names import CurrentDescriber

        return CurrentDescriber(emulator, config.declared_lecture.picture)

    console.get_describer = lambda: create_describer().get()
    console.may_have_names = cache(lambda: may_have_names(emulator.devices))


def _announce_takeovers_on(console: ConsolePrinter, emulator: Simulation) -> None:
    """Make a console print a heading when a search takes over the run.

    A takeover is not an event, so the console would not notice it otherwise.
    """
    from emulators.engine.scenarios.takeover import TAKEOVER_NOTE
    from emulators.engine.simulation.stepping_emulator import SteppingEmulator

    assert isinstance(emulator, SteppingEmulator)
    emulator.on_takeover = lambda schedule_takeover: console.print_heading(TAKEOVER_NOTE)


def ensure_seed(config: RunConfig) -> tuple[RunConfig, int]:
    """Give a configuration a random seed if it has none. Return the configuration and its seed."""
    seed = draw_seed() if config.seed is None else config.seed
    return replace(config, seed=seed), seed


def _create_checks(
    config: RunConfig, loader: Loader, device_class: Any, extra_properties: Iterable[Property]
) -> tuple[list[PropertyGuard], EventLocator | None]:
    """Return a guard for each property to check, and an observer that finds their lines of code.

    The properties are `extra_properties`, those that the configuration selects, and the violation
    that a recording has stored (`config.finding`). If there are only `extra_properties`, the
    observer is None.
    """
    is_default = config.uses_default_checks
    selected_properties = []
    if not is_default:
        factories = config.chosen_properties(config.checks)
        selected_properties += make_properties(factories, loader.modules())
    named_count = len(selected_properties)
    if DEFAULT_CHECKS in config.checks:
        selected_properties += promised_properties(config, loader.modules())
    promise_count = len(selected_properties) - named_count

    if config.takeover is not None and config.becomes_untimed:
        selected_properties = [without_clock(checker) for checker in selected_properties]

    properties = [*extra_properties, *selected_properties]
    if config.finding is not None:
        from emulators.execution.runs.recorded_violation import RecordedViolation

        # The verdict relies on the recorded violation being the first property.
        properties.insert(0, RecordedViolation(config.finding, program_digest(config)))

    exempt_byzantine(properties, fixed_byzantine_devices(config.network, config.devices))
    report_method_calls(loader.modules(), properties)
    guard_modules = []
    if config.real_run is not None:
        # In the replay of a run in real processes, `device_class` is a factory that loads a copy of
        # the modules for each device. The guards translate their classes to those loaded here.
        device_class.set_prepare_hook(lambda modules: report_method_calls(modules, properties))
        guard_modules = loader.modules()

    # In a sweep with columns, only the promises have a time limit. They come last.
    first_timed = 0 if is_default else len(properties) - promise_count
    guards = []
    for position, checker in enumerate(properties):
        timeout = DEFAULT_CHECK_TIMEOUT if position >= first_timed else None
        guards.append(PropertyGuard(checker, guard_modules, patience=timeout))
    if not selected_properties and config.finding is None:
        return guards, None
    locator = FirstSourceLocations() if is_default else EventLocator()
    return guards, locator
