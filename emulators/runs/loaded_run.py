"""The one place where a run is built: first its files are loaded, then its emulator is made."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from contextvars import ContextVar
from dataclasses import replace
from typing import Any

from emulators.course.unchanged_code import UnchangedCode
from emulators.events.text_output import ConsolePrinter
from emulators.kernel.decisions import draw_seed
from emulators.kernel.scheduler import Scheduler, activate_scheduler
from emulators.properties.event_locator import EventLocator
from emulators.properties.factories import exempt_byzantine, make_properties
from emulators.properties.guard import PropertyGuard
from emulators.properties.method_calls import report_method_calls
from emulators.properties.property import Property
from emulators.runs.advice import FirstTodoObserver
from emulators.runs.config import RunConfig, program_digest
from emulators.runs.default_checks import (
    DEFAULT_CHECK_TIMEOUT,
    FirstSourceLocations,
    promised_properties,
)
from emulators.runs.program import load
from emulators.runs.run_network import build_network
from emulators.scenarios.network import fixed_byzantine_devices
from emulators.simulation.simulation import Simulation
from emulators.stand_ins.loader import Loader, ProgramCode

AttachHook = Callable[[Simulation], None]
"""Connects something to a run whose devices have been constructed."""
on_load: ContextVar[Callable[[Loader, RunConfig], AttachHook | None] | None] = ContextVar(
    "on_load", default=None
)
"""If set, it is called for each run that has been loaded, before any device is constructed."""


class LoadedRun:
    """A run whose exercise file, network and properties are loaded, and that has no devices yet.

    `config` has its seed. The run is judged by `properties` and those that `config.checks` names.
    `program` keeps the code of the files for the next run.
    Raises `UsageError` for everything that is wrong with the exercise file.
    """

    def __init__(
        self,
        config: RunConfig,
        scheduler: Scheduler,
        program: ProgramCode | None = None,
        properties: Iterable[Property] = (),
    ) -> None:
        self._config, self._scheduler = config, scheduler
        scheduler.attach()
        with activate_scheduler(scheduler):
            self._loader, self.module, self._kind = load(config, program)
            self._network = build_network(config, self._loader)
            self._judges, self._witnesses = _judges(config, self._loader, self._kind, properties)
        self._attachments: list[AttachHook] = []
        watch = on_load.get()
        if watch and (attach := watch(self._loader, config)):
            self._attachments.append(attach)
        if config.separate:
            from emulators.runs.shared_memory.separation import SeparateMemory

            memory = SeparateMemory(config.separate, self._loader, self._kind, scheduler)
            self._attachments.append(memory.attach_to)

    def build_emulator(
        self,
        observers: Iterable[object],
        *,
        quiet: bool,
        console: ConsolePrinter | None = None,
        source_lines: bool = True,
        **options: Any,
    ) -> Simulation:
        """Construct the devices, once, and return their emulator.

        Without `source_lines` a violation names no lines of code. `options` go to the emulator.
        """
        config = self._config
        is_given = UnchangedCode(config.lecture).is_provided
        watching = [*observers, FirstTodoObserver(), *(self._witnesses if source_lines else ())]
        if config.type == "stepping":
            from emulators.runs.assumptions import SteppedRunObserver

            watching.append(SteppedRunObserver(self._kind))
        for observer in watching:
            if isinstance(observer, EventLocator):
                observer.is_provided = is_given
        emulator = config.emulator_factory()(
            config.devices,
            self._kind,
            seed=config.seed,
            quiet=quiet,
            reports=False,
            limits=config.limits,
            observers=watching,
            is_given=is_given,
            scheduler=self._scheduler,
            properties=self._judges,
            network=self._network,
            within=self._loader.in_sys_modules,
            console=console,
            run_options=config,
            **options,
        )
        emulator.deadlock_detector.must_end = config.must_end or "termination" in config.promises
        emulator.operation_steps = config.counts_operations
        emulator.declared_workload = config.workload
        for attach in self._attachments:
            attach(emulator)
        return emulator


def ensure_seed(config: RunConfig) -> tuple[RunConfig, int]:
    """Return a configuration that has a seed, drawn if it had none, and that seed."""
    seed = draw_seed() if config.seed is None else config.seed
    return replace(config, seed=seed), seed


def _judges(
    config: RunConfig, loader: Loader, kind: Any, given: Iterable[Property] = ()
) -> tuple[list[PropertyGuard], list[EventLocator]]:
    """Return the properties to check in a run, and the observer for lines of code if it is
    needed.
    """
    is_unasked, modules = config.uses_default_checks, loader.modules()
    if is_unasked:
        chosen = [*promised_properties(config, modules)]
    else:
        chosen = make_properties(config.chosen_properties(config.checks), modules)
    if config.finding is not None:
        from emulators.runs.recorded_violation import RecordedViolation

        given = [RecordedViolation(config.finding, program_digest(config)), *given]
    judges = [*given, *chosen]
    exempt_byzantine(judges, fixed_byzantine_devices(config.network, config.devices))
    report_method_calls(loader.modules(), judges)
    known = []
    if config.real_run is not None:  # each device has modules of its own
        kind.set_prepare_hook(lambda modules: report_method_calls(modules, judges))
        known = loader.modules()
    guards = [
        PropertyGuard(judge, known, patience=DEFAULT_CHECK_TIMEOUT if is_unasked else None)
        for judge in judges
    ]
    witness = FirstSourceLocations if is_unasked else EventLocator
    return guards, [witness()] if chosen or config.finding else []
