"""Building: makes the parts of a simulation from its options, and constructs the devices."""

from __future__ import annotations

import sys
from collections.abc import Callable, Iterable
from contextlib import AbstractContextManager, nullcontext
from typing import TYPE_CHECKING, Any, Protocol

from emulators.base.source_locations import ProvidedCodeTest, never_provided
from emulators.events.statistics import Statistics
from emulators.events.text_output import ConsolePrinter
from emulators.inspection.legacy_syntax import factory_uses_legacy_syntax
from emulators.kernel.coroutines import CoroutineBackend
from emulators.kernel.decisions import Seeded, draw_seed
from emulators.kernel.scheduler import Scheduler
from emulators.kernel.time_units import Limits
from emulators.Medium import CallMedium, Medium
from emulators.options.run_options import ConfigOptions
from emulators.scenarios.clocks import draw_clocks
from emulators.scenarios.network import Network, fifo_mode
from emulators.simulation import watchdog
from emulators.simulation.critical_section import CriticalSection
from emulators.simulation.deadlock import DeadlockDetector
from emulators.simulation.device_code import DeviceCode
from emulators.simulation.device_lifecycle import DeviceLifecycle
from emulators.simulation.diagnostics import Diagnostics
from emulators.simulation.faults.fault_injector import FaultInjector
from emulators.simulation.hints.address_checker import AddressChecker
from emulators.simulation.medium_calls import MediumCalls
from emulators.simulation.observers import Observers
from emulators.simulation.port import (
    ControlledPort,
    Port,
)
from emulators.simulation.property_checkers import (
    PropertyChecker,
    PropertyCheckers,
    RunT,
    declared_faulty_devices,
)
from emulators.simulation.reporting import Reporting
from emulators.simulation.servers import ServerMonitor
from emulators.simulation.timing.interface import Timing
from emulators.simulation.watchdog import rare_garbage_collection

if TYPE_CHECKING:  # what a plain run does not need is imported where it is used
    from typing_extensions import Self

    from emulators.scenarios.attack import Attack
    from emulators.simulation.faults.attack_injector import AttackInjector

    class _Attacker(Protocol[RunT]):
        """Interface of an adversary."""

        def attach_to(self, run: RunT, injector: AttackInjector) -> None:
            """Connect the adversary to a run, before the devices are constructed."""

        def begin(self) -> None:
            """Prepare for the run, whose devices are constructed and have not begun."""


class SimulationBuilder(MediumCalls, Reporting):
    """The part of a simulation that puts the others together, and attaches those who watch it.

    `kind(index, number_of_devices, medium)` makes a device. `seed` (drawn when None) decides the
    run unless `scheduler` comes with choices of its own. `observers` are told of every event.
    `quiet` prints no single messages; `reports` prints failures in full when they happen;
    `console` prints instead of what they ask for. `statistics` False counts nothing. `properties`
    judge the run. `network` is what happens to messages and devices; None and an empty one cost
    nothing. Code of devices runs `within` a context. `timing` makes the timing model. Reports name
    the student's own lines rather than those of code that `is_given`. An `adversary` causes faults
    as it sees fit; an `attack` repeats those of an earlier run. Every part may read the
    `run_options` of the command.
    """

    def __init__(
        self,
        number_of_devices: int,
        kind: Callable[[int, int, Medium], Any],
        *,
        timing: Callable[[Any], Timing],
        seed: int | None = None,
        fifo: bool = False,
        quiet: bool = False,
        reports: bool = True,
        limits: Limits | None = None,
        observers: Iterable[object] = (),
        scheduler: Scheduler | None = None,
        carrier: CoroutineBackend | None = None,
        statistics: bool = True,
        properties: Iterable[PropertyChecker[Self]] = (),
        network: Network | None = None,
        console: ConsolePrinter | None = None,
        within: Callable[[], AbstractContextManager[None]] = nullcontext,
        first_release: bool = False,
        second_release: bool = False,
        third_release: bool = False,
        is_given: ProvidedCodeTest = never_provided,
        adversary: _Attacker[Self] | None = None,
        attack: Attack | None = None,
        run_options: ConfigOptions | None = None,
    ) -> None:
        self.run_options = run_options or ConfigOptions()
        self.seed = draw_seed() if seed is None else seed
        """The seed that reproduces the run."""
        self.scheduler = scheduler or Scheduler(Seeded(self.seed))
        self.limits = limits or Limits()
        self.fifo = fifo_mode(fifo, network)
        self.first_release, self.second_release = first_release, second_release
        self.third_release = third_release or first_release or second_release
        self.closed = False
        self.before_close: list[Callable[[], None]] = []
        self._ids = list(range(number_of_devices))
        self.ports = {}
        self.number_of_rounds = 0
        """The number of rounds so far, in a synchronous run."""
        self.due_rounds = {}
        self.sent = 0
        self.max_messages = self.limits.messages or sys.maxsize
        self.known_message_types = set()
        self.clocks = draw_clocks(network.clocks if network else (), number_of_devices, self.seed)

        self.observers = Observers(self.scheduler, self.describe_time)
        self.diagnostics = Diagnostics(self.scheduler, self.observers, self.describe_time, is_given)
        self.address_checker = AddressChecker(self.diagnostics, self.ports, self.neighbors)
        self.critical_section = CriticalSection(self.observers)
        load, mix = self.run_options.load, self.run_options.mix
        self.critical_section.is_low_load = load == "low" or "low_load" in mix
        self.watchdog = watchdog.Watchdog(self)
        self.deadlock_detector = DeadlockDetector(self)
        self.statistics = Statistics(number_of_devices)
        """The `Statistics` of the run."""
        self.properties: list[Any] = list(properties)
        for observer in (*observers, *([self.statistics] if statistics else [])):
            self.observe(observer)
        attached = [judge.attach_to(self) for judge in self.properties]
        self._declared_faulty = declared_faulty_devices(self.properties)
        self._checkers: PropertyCheckers[Self] = PropertyCheckers(
            attached, self.observers, number_of_devices
        )
        console = console or ConsolePrinter(messages=not quiet, reports=reports)
        self.observe(console)

        self.scheduler.attach(carrier)
        self.lifecycle = DeviceLifecycle(self, kind, number_of_devices)
        self.fault_injector = FaultInjector(self, network, number_of_devices) if network else None
        self.attack_injector = None
        self._adversary: _Attacker[Self] | None = adversary
        if adversary is not None or attack is not None:
            self._let_attack(attack)
        if self.run_options.thread_switches:
            from emulators.simulation.faults.thread_switches import ThreadSwitches

            ThreadSwitches.of(self).probability = self.run_options.thread_switches
        console.byzantine_devices = self.liars
        self.graph = self.fault_injector.graph if self.fault_injector else None
        self.serializer = None
        self.timing = timing(self)
        self._code = DeviceCode(kind, within, self.in_steps)
        with self.active_run(), rare_garbage_collection():
            self._build(CallMedium if factory_uses_legacy_syntax(kind) else Medium)

    def observe(self, observer: object) -> None:
        """Add an observer, which hears of every event from now on."""
        self.observers.add(observer)

    def run_final_checks(self: Self) -> None:
        """Let all properties check, once, what can only be decided when the run is over."""
        self._checkers.end(self)

    def _let_attack(self: Self, attack: Attack | None) -> None:
        from emulators.simulation.faults.attack_injector import AttackInjector

        network = self.fault_injector or FaultInjector(self, Network(), len(self._ids))
        self.fault_injector, self.attack_injector = network, AttackInjector(network, attack)
        self.observe(self.attack_injector)
        if self._adversary is not None:
            self._adversary.attach_to(self, self.attack_injector)
            self.observe(self._adversary)

    def _build(self, style: type[Medium]) -> None:
        ports, injector = self.ports, self.fault_injector
        for index in self._ids:
            faulty = injector is not None and (
                index in injector.byzantine_behaviors or injector.has_pauses(index)
            )
            is_controlled = faulty or self.in_steps or self.timing.controls_devices
            kind = ControlledPort if is_controlled else Port
            ports[index] = kind(index, style(index, self), self)
            ports[index].ended = not self.timing.is_local(index)
        for index, clock in self.clocks.items():
            self.scheduler.clocks[ports[index]] = ports[index].medium._clock = clock
        if self.graph is not None:
            for index, port in ports.items():
                port.reachable = {near: ports[near] for near in (index, *self.neighbors(index))}
        self.connect_ports()
        with self.watchdog:
            for port in self.running_ports():
                self.lifecycle.construct(port)
        self.device_list = [port.device for port in ports.values() if port.device is not None]
        self._code.add_classes_of(self.device_list)
        self.server_monitor = ServerMonitor(self)
        if self.server_monitor.indices:
            self.observe(self.server_monitor)
        for port in self.ports.values():
            if not port.ended:
                port.main_task = self.scheduler.spawn(port.run_main, f"device {port.index}", port)
