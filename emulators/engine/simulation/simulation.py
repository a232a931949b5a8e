"""`Simulation`: puts a run together from its parts, and runs it from beginning to end."""

from __future__ import annotations

import sys
import time
from collections.abc import Callable, Collection, Iterable, Mapping
from contextlib import nullcontext
from functools import cached_property
from typing import TYPE_CHECKING, Any

from emulators.Device import Device
from emulators.EmulatorStub import EmulatorStub
from emulators.engine.events.envelopes import SENT, Envelope, Outage, RawEnvelope, as_envelope
from emulators.engine.events.log_files import make_log_line, make_value_line
from emulators.engine.events.model import CALL
from emulators.engine.events.statistics import Statistics
from emulators.engine.events.text_output import ConsolePrinter
from emulators.engine.inspection.call_spelling import factory_uses_calls
from emulators.engine.kernel.coroutines import CoroutineBackend
from emulators.engine.kernel.decisions import Seeded, draw_seed
from emulators.engine.kernel.drifting_clock import DriftingClock
from emulators.engine.kernel.scheduler import Scheduler
from emulators.engine.scenarios.clocks import draw_clocks
from emulators.engine.scenarios.network import Network, fifo_mode
from emulators.engine.simulation import notebook_hook
from emulators.engine.simulation.busy_waits import BusyWaits
from emulators.engine.simulation.critical_section import CriticalSection, fail_after_instant_entry
from emulators.engine.simulation.deadlock import DeadlockDetector
from emulators.engine.simulation.device_code import DeviceCode, print_device_result
from emulators.engine.simulation.device_lifecycle import DeviceLifecycle
from emulators.engine.simulation.diagnostics import Diagnostics
from emulators.engine.simulation.faults.fault_injector import FaultInjector
from emulators.engine.simulation.garbage_collection import rare_garbage_collection
from emulators.engine.simulation.internal_options import InternalOptions
from emulators.engine.simulation.observers import Observers
from emulators.engine.simulation.port import ControlledPort, Port, Serializer, Transmit
from emulators.engine.simulation.property_checkers import (
    PropertyChecker,
    PropertyCheckers,
    declared_faulty_devices,
)
from emulators.engine.simulation.servers import ServerMonitor
from emulators.engine.simulation.suite_time import runs_program
from emulators.engine.simulation.timing.interface import Timing
from emulators.engine.simulation.transport import Transport
from emulators.engine.simulation.watchdog import Watchdog
from emulators.engine.stand_ins.patch_imported_files import ActiveRun
from emulators.Medium import CallMedium, Medium
from emulators.MessageStub import MessageStub
from emulators.support.base.errors import Failure, StudentError, UsageError
from emulators.support.base.source_locations import ProvidedCodeTest, SourceLocation, never_provided
from emulators.support.base.time_units import Limits, ticks
from emulators.support.bootstrap.host import is_notebook

if TYPE_CHECKING:  # what a plain run does not need is imported where it is used
    from emulators.engine.scenarios.attack import Attack
    from emulators.engine.scenarios.byzantine import Liar
    from emulators.engine.scenarios.topology import TopologyGraph
    from emulators.engine.scenarios.workload import StartedRequest, Workload
    from emulators.engine.simulation.faults.attack_injector import AttackInjector

_MAX_SPARE_COROUTINES = 32


class Simulation(EmulatorStub):
    """A run of `number_of_devices` devices in one process, on virtual time.

    A simulation creates these parts, which hold the state of the run, and connects them:

    - `scheduler` runs each device as a task, and keeps the virtual time.
    - `transport` has the ports of the devices, and accounts for their messages.
    - `timing` decides when a message can be received, and how long a wait lasts.
    - `fault_injector` and `attack_injector` cause faults. A run without faults has neither.
    - `lifecycle` constructs, crashes and restarts the devices.
    - `critical_section` knows who is inside, and who waits to enter.
    - `observers` passes each event on, and `diagnostics` collects failures and warnings.
    - `deadlock_detector`, `server_monitor` and `watchdog` end a run that would not end by itself.

    Most methods only forward to a part. They cannot move there, because this one object is the
    published `EmulatorStub` that media and scripts call, the `RunView` that properties read, and
    the class that other emulators extend. The parts call each other directly, so overriding a
    forwarding method does not change what they do. In particular, messages go from `Port` to port.

    `kind(index, number_of_devices, medium)` creates a device, and `timing(simulation)` creates the
    timing model. `SyncEmulator` describes the published options. The others are:

    - `scheduler` brings its own source of choices, which then decides the run instead of `seed`.
    - `carrier` is the implementation of coroutines.
    - `internal` has what only the framework's own commands pass.
    """

    scheduler: Scheduler
    name = ""
    in_steps = False
    """Whether the run counts steps, and can stop after each."""
    operation_steps = True
    """Whether an operation that a client invokes is a step, as a message is."""
    picked_serial = 0
    """The serial number of the message that the user wants to be received next, or 0."""
    detects_deadlock = False
    """Whether to look for devices that poll forever. Off under a schedule or a real clock."""
    warns_about_code = True
    """Whether the devices' code is searched for likely mistakes when the run is over."""
    is_built_by_hand = True
    """Whether the user's code has created it. A command shows its runs through their results."""
    is_altered = False
    """Whether the user has intervened in the run, beyond what its configuration says."""
    has_user_acted = False
    """Whether the run has carried out an action of the user, planned or not."""
    is_user_acting = False
    """Whether the events of this moment are caused by an action of the user."""
    is_live = False
    """Whether the run waits for the user when nothing happens, instead of ending."""
    after_run: Callable[[Port], object] | None = None
    """What a device goes on with when its `run` has returned, in place of ending."""
    awaits_start_request = False
    """Whether a live run stands still until the user makes the request that starts it."""
    requested_names: tuple[str, ...] = ()
    """The names of the requests that the user has made."""
    requests: tuple[StartedRequest, ...] = ()
    """The user's requests that their devices have accepted."""
    declared_workload: Callable[[], Workload | None] | None = None
    """Loads the workload that the lecture declares, if there is a lecture."""

    # -- putting the parts together

    @runs_program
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
        properties: Iterable[PropertyChecker[Simulation]] = (),
        network: Network | None = None,
        internal: InternalOptions | None = None,
    ) -> None:
        internal = internal or InternalOptions()
        self.run_options = internal.run_options
        self.old_rules = internal.old_rules
        self.seed = draw_seed() if seed is None else seed
        """The seed that reproduces the run."""
        self.scheduler = scheduler or Scheduler(Seeded(self.seed))
        self.scheduler.overdue_timer_sets_clock_back = self.old_rules.overdue_timer_sets_clock_back
        self.scheduler.constructor_reads_global_clock = (
            self.old_rules.constructor_reads_global_clock
        )
        self.limits = limits or Limits()
        if self.old_rules.fifo_ignores_link_rules and network is not None:
            fifo = fifo or network.fifo
        self.fifo = fifo_mode(fifo, network)
        self.before_close: list[Callable[[], None]] = []
        self._ids = list(range(number_of_devices))
        self.number_of_rounds = 0
        """The number of rounds so far, in a synchronous run."""
        self.clocks = draw_clocks(network.clocks if network else (), number_of_devices, self.seed)
        self.statistics = Statistics(number_of_devices)
        """The `Statistics` of the run."""
        self._create_core_parts(factory=kind, is_provided=internal.is_given)

        # Observers are notified in the order in which they are added.
        self.properties: list[Any] = list(properties)
        for observer in observers:
            self.observe(observer)
        if internal.statistics:
            self.observe(self.statistics)
        checkers = [declared.attach_to(self) for declared in self.properties]
        self._declared_faulty = declared_faulty_devices(self.properties)
        self._checkers = PropertyCheckers(checkers, self.observers, len(self._ids))
        console = internal.console or ConsolePrinter(messages=not quiet, reports=reports)
        self.observe(console)

        self.scheduler.attach(carrier)
        self._adversary = internal.adversary
        self._create_injectors(network, internal.attack)
        console.byzantine_devices = self.liars

        self.serializer: Serializer | None = None  # the timing models of real processes set it
        self.timing = timing(self)
        self._sandbox = internal.sandbox
        self._code = DeviceCode(kind, internal.within, self._sandbox, self.in_steps)
        with self.active_run(), rare_garbage_collection():
            self._create_ports(CallMedium if factory_uses_calls(kind) else Medium)
            self._create_devices()

    def _create_core_parts(
        self, factory: Callable[..., Any], is_provided: ProvidedCodeTest
    ) -> None:
        """Create the parts that every run has, and that properties may use when they attach."""
        self.observers = Observers(self.scheduler, self.describe_time)
        self.diagnostics = Diagnostics(
            self.scheduler, self.observers, self.describe_time, is_provided
        )
        if not self.old_rules.invariants_are_unchecked:
            self.scheduler.on_broken_invariant = self.diagnostics.report_broken_invariant
        self.lifecycle = DeviceLifecycle(self, factory, len(self._ids))
        self.transport = Transport(
            self.scheduler,
            self.observers,
            self.diagnostics,
            ids=self._ids,
            crash_counts=self.lifecycle.crash_counts,
            max_messages=self.limits.messages or sys.maxsize,
        )
        self.ports = self.transport.ports
        self.critical_section = CriticalSection(self.observers)
        options = self.run_options
        self.critical_section.is_low_load = options.load == "low" or "low_load" in options.mix
        self.watchdog = Watchdog(self)
        self.deadlock_detector = DeadlockDetector(self)
        if not self.old_rules.busy_waits_stay_quick:
            self.scheduler.pause_for_clock = BusyWaits(self).pause_for_clock

    def _create_injectors(self, network: Network | None, attack: Attack | None) -> None:
        """Create the parts that cause faults, but only those that this run needs."""
        self.fault_injector: FaultInjector | None = None
        self.attack_injector: AttackInjector | None = None
        if network:  # a `Network` without faults or topology counts as False
            self.fault_injector = FaultInjector(self, network, len(self._ids))
        if self._adversary is not None or attack is not None:
            self._create_attack_injector(attack)
        if self.run_options.thread_switches:
            from emulators.engine.simulation.faults.thread_switches import ThreadSwitches

            ThreadSwitches.of(self).probability = self.run_options.thread_switches
        if self.fault_injector is not None:
            self.transport.graph = self.fault_injector.graph

    def _create_attack_injector(self, attack: Attack | None) -> None:
        """Create the injector that repeats `attack` or serves the adversary, and attach both."""
        from emulators.engine.simulation.faults.attack_injector import AttackInjector

        # An attack causes its faults through a fault injector, even on a reliable network.
        fault_injector = self.fault_injector or FaultInjector(self, Network(), len(self._ids))
        self.attack_injector = AttackInjector(fault_injector, attack)
        self.fault_injector = fault_injector
        self.observe(self.attack_injector)
        if self._adversary is not None:
            self._adversary.attach_to(self, self.attack_injector)
            self.observe(self._adversary)

    def _create_ports(self, medium_class: type[Medium]) -> None:
        """Give each device a medium, a port and its clock, and connect the ports."""
        for index in self._ids:
            port_class = ControlledPort if self._needs_controlled_port(index) else Port
            port = port_class(index, medium_class(index, self), self)
            port.ended = not self.timing.is_local(index)  # it runs in another process
            self.ports[index] = port
        for index, clock in self.clocks.items():
            port = self.ports[index]
            self.scheduler.clocks[port] = clock
            port.medium._clock = clock
        self.transport.apply_topology()
        self.connect_ports()

    def _needs_controlled_port(self, index: int) -> bool:
        """Return whether the run has to intervene when this device sends or receives."""
        if self.in_steps or self.timing.controls_devices:
            return True
        injector = self.fault_injector
        if injector is None:
            return False
        return index in injector.byzantine_behaviors or injector.has_pauses(index)

    def _create_devices(self) -> None:
        """Construct the devices, and give each the task that will call its `run`."""
        with self.watchdog:
            self.lifecycle.construct_all()
        self._code.add_classes_of(self.devices)
        self.server_monitor = ServerMonitor(self)
        if self.server_monitor.indices:
            self.observe(self.server_monitor)
        self.lifecycle.start_all()

    def connect_ports(self) -> None:
        """Chain the stages that a message passes. Call this again after replacing one of them.

        In order, they are the serializer, the attack, the channels with their faults, and the
        timing model. Only the last is always there. `transmit` is the stage after the serializer.
        """
        self.transmit: Transmit = self.timing.put
        if self.attack_injector is not None:
            self.transmit = self.attack_injector.transmit
        elif self.fault_injector is not None:
            self.transmit = self.fault_injector.entry_point

        first_stage = self.transmit if self.serializer is None else self.serializer.transmit
        if self.old_rules.send_after_instant_entry_fails:
            first_stage = fail_after_instant_entry(self.critical_section, first_stage)
        self.transport.connect(first_stage, self.timing, self.serializer, self.fault_injector)

    def ensure_fault_injector(self) -> FaultInjector:
        """Return the fault injector. A run on a reliable network gets one on the first call."""
        if self.fault_injector is None:
            self.fault_injector = FaultInjector(self, Network(), len(self._ids))
            self.connect_ports()
        return self.fault_injector

    def observe(self, observer: object) -> None:
        """Add an observer, which is notified of every event from now on."""
        self.observers.add(observer)

    # -- running

    @runs_program
    def run(self) -> None:
        """Run all devices until they have terminated or a limit is reached. You can call this
        method only once.

        It returns normally even if a device fails, so check `failures` afterward.
        """
        if self.closed:
            name = type(self).__name__
            print(f"This run is over; for another run, create a new {name}(…)", file=sys.stderr)
            return
        if self.is_built_by_hand and is_notebook():  # only then may a cell show the emulator
            notebook_hook.record(self)
        started_at = time.perf_counter()
        self._set_deadline()
        try:
            self._run_and_close()
        finally:
            self.statistics.elapsed += time.perf_counter() - started_at
            self.statistics.time = self.scheduler.now
        if self.warns_about_code:
            warnings = self._code.warnings(self.devices, is_alone=len(self._ids) <= 1)
            self.diagnostics.warnings.extend(warnings)
        self.run_final_checks()

    def _set_deadline(self) -> None:
        """Make the scheduler stop at the time limit, if there is one."""
        if self.limits.time is not None:
            self.scheduler.deadline = ticks(self.limits.time)

    def _run_and_close(self) -> None:
        """Run the devices under the watchdog, and end their tasks whatever happens."""
        with self.active_run(), self.watchdog, rare_garbage_collection():
            self.check_thread()
            self.scheduler.attach_to_current_greenlet()
            # Reusing the coroutines of ended tasks is faster than starting new ones.
            self.scheduler.max_spare_coroutines = 0 if self.in_steps else _MAX_SPARE_COROUTINES
            try:
                self._run()
            finally:
                self._close()

    def _run(self) -> None:
        """Run the scheduler to its end, and report a deadlock if it leaves devices waiting."""
        if self.diagnostics.has_failed:
            return  # A constructor has failed, and the others would wait for that device.
        self._begin()
        self.scheduler.run()
        self._check_invariants()
        ran_out_of_work = not self.scheduler.stop_reason  # even a normal end has a reason
        is_stuck = ran_out_of_work or self.deadlock_detector.is_guessed_by_old_rule()
        if is_stuck and self.lifecycle.waiting_locations():
            self.deadlock_detector.report()

    def _check_invariants(self) -> None:
        """Check the invariants that need a look at the whole run. No task may be running."""
        self.lifecycle.check_invariants()
        if self.serializer is not None:
            return  # A real process does not know what became of its messages.
        if self.timing.is_scheduled and self.scheduler.ready:
            return  # A move may have taken a message out of its inbox, for the task that is ready.
        if self.transport.is_between_messages():
            self.transport.check_invariants()
            self.timing.check_invariants()

    @runs_program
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

    @runs_program
    def _close(self) -> None:
        """Call the `before_close` hooks, the newest first, and then end all tasks."""
        while self.before_close:
            hook = self.before_close.pop()
            hook()
        self.lifecycle.close()
        # A device may still use its medium after the run, in `print_result` for example.
        for port in self.ports.values():
            port.connect_medium_to(self)

    @runs_program
    def run_final_checks(self) -> None:
        """Let all properties check, once, what can only be decided when the run is over."""
        with self._sandbox or nullcontext():  # A check may read the files of the devices.
            self._checkers.end(self)

    def active_run(self) -> ActiveRun:
        """Return the context manager in which student code can run."""
        return self._code.run_context(self, self.scheduler)

    def check_thread(self) -> None:
        """Raise an error if a thread outside the simulation uses a medium."""
        if not self.scheduler.is_on_run_thread():
            raise StudentError(
                "a medium was used from a real thread outside the run",
                "start threads with the module threading inside the exercise file: "
                "there they are part of the run",
            )

    def progress(self) -> int:
        """Return a number that grows whenever a device uses its medium or the clock.

        The watchdog compares it over time. Messages beyond the limit do not count as progress.
        """
        sent = min(self.transport.sent, self.transport.max_messages)
        return self.scheduler.progress() + sent + self.statistics.received

    # -- hooks for a run in steps

    def count_step(self, receiver: Port | None) -> None:
        """Do nothing. `SteppingEmulator` overrides this to count a step.

        `receiver` is the port of the device, if the step is the receipt of a message.
        """

    def must_wait_for_pick(self, port: Port) -> bool:
        """Return whether a device has to wait until another one has the picked message.

        Only in a `SteppingEmulator` can the user pick the message that is received next.
        """
        return False

    def leave_round(self, port: Port) -> None:
        """Let the round go on without a device that crashes."""
        self.timing.leave_round(port)

    def open_requests(self) -> list[tuple[int, str]]:
        """Return the user's unfinished requests, each as its device and its description.

        Only in a `SteppingEmulator` can the user make requests.
        """
        return []

    @property
    def live_main(self) -> Callable[[Any], object] | None:
        """What a device that starts now runs in place of its `run`, if anything."""
        has_been_live = self.critical_section.is_manual
        if not has_been_live or self.old_rules.live_run_ignores_workload:
            return None
        return self._declared_main

    @cached_property
    def _declared_main(self) -> Callable[[Any], object] | None:
        return self.workload().run  # Loading a workload validates it, and each device asks.

    def workload(self) -> Workload:
        """Return the requests and automatic clients that the lecture declares, if any."""
        from emulators.engine.scenarios.workload import Workload

        if self.declared_workload is None:
            return Workload()
        return self.declared_workload() or Workload()

    # -- the devices

    @property
    def devices(self) -> list[Device]:
        """The devices that were constructed without an error, in index order."""
        return self.lifecycle.devices

    @property
    def ids(self) -> list[int]:
        """The indices of all devices."""
        return list(self._ids)

    @property
    def liars(self) -> set[int]:
        """The devices that a scenario or a constant of the exercise makes Byzantine."""
        injector = self.fault_injector
        if injector is None:
            return set(self._declared_faulty)
        behaviors = injector.byzantine_behaviors
        indices = {index for index, behavior in behaviors.items() if not behavior.is_truthful}
        indices.update(injector.class_overrides, self._declared_faulty)
        return indices

    @property
    def behaviours(self) -> Mapping[int, Liar]:
        """The behavior of each Byzantine device of the scenario, by the index of the device.

        A behavior is a `Liar`, which decides what its device really sends. Honest devices have no
        entry.
        """
        return {} if self.fault_injector is None else self.fault_injector.byzantine_behaviors

    def device_at(self, index: int) -> Device | None:
        """Return the device with this index, or None if it does not exist yet."""
        port = self.ports.get(index)
        return None if port is None else port.device

    def port_at(self, index: int) -> Port:
        """Return the port of a device that the user has named, or raise `UsageError`."""
        if index not in self.ports:
            raise UsageError(f"there is no device {index}; the devices are 0 to {self._ids[-1]}")
        return self.ports[index]

    def running_ports(self) -> list[Port]:
        """Return the ports of the devices that have not ended."""
        return [port for port in self.ports.values() if not port.ended]

    def clock_of(self, index: int) -> DriftingClock:
        """Return the clock of a device. A restart does not change the clock."""
        return self.clocks.get(index, DriftingClock())

    def waiting_location(
        self, port: Port, is_given: ProvidedCodeTest = never_provided
    ) -> SourceLocation | None:
        """Return the line of the student's code at which a suspended device waits."""
        return port.waiting_location(is_given)

    # -- the network

    @property
    def graph(self) -> TopologyGraph | None:
        """Which devices are connected. None means that all of them are."""
        return self.transport.graph

    @graph.setter
    def graph(self, graph: TopologyGraph | None) -> None:
        self.transport.graph = graph

    @property
    def has_topology(self) -> bool:
        """Whether the scenario says which devices are connected."""
        return self.transport.graph is not None

    def neighbors(self, index: int) -> list[int]:
        """Return the devices to which device `index` has a channel."""
        return self.transport.neighbors(index)

    def is_fifo_channel(self, source: int, destination: int) -> bool:
        """Return whether the channel between two devices keeps its messages in order."""
        # `fifo` is True, False, or "links" if the rules of the scenario decide for each channel.
        if self.fifo is True or self.fault_injector is None:
            return bool(self.fifo)
        return self.fault_injector.channel_behavior(source, destination).fifo

    @property
    def sent(self) -> int:
        """The number of messages so far, including duplicates and forged ones."""
        return self.transport.sent

    @property
    def max_messages(self) -> int:
        """The number of messages at which the run is stopped."""
        return self.transport.max_messages

    @max_messages.setter
    def max_messages(self, limit: int) -> None:
        self.transport.max_messages = limit

    def in_transit(self) -> list[Envelope]:
        """Return the messages that were sent, and have been neither received nor lost."""
        return list(map(as_envelope, self.transport.in_transit()))

    def raw_in_transit(self) -> list[RawEnvelope]:
        """Return the messages in transit as plain tuples, which is faster than `in_transit`."""
        return self.transport.in_transit()

    def record_loss(
        self, device: Any, envelope: RawEnvelope, reason: str = "", outage: Outage | None = None
    ) -> None:
        """Report that a message to `device` will never arrive."""
        self.transport.record_loss(device, envelope, reason, outage)

    def duplicate_message(self, device: Any, envelope: RawEnvelope) -> RawEnvelope:
        """Report that a message to `device` is duplicated. Return the copy, for you to send."""
        return self.transport.duplicate_message(device, envelope)

    def check_and_copy(self, index: int, message: MessageStub) -> dict[str, Any]:
        """Check a message that device `index` sends, and return a copy of its fields."""
        return self.transport.check_and_copy(index, message)

    def report_undeliverable(self, raw: RawEnvelope) -> None:
        """Report a message that has no channel to its destination."""
        self.transport.report_undeliverable(raw)

    def stop_at_message_limit(self) -> None:
        """Stop the run because its devices have sent `max_messages`."""
        self.transport.stop_at_message_limit()

    # -- the time

    @property
    def time(self) -> int:
        """The virtual time in ticks."""
        return self.scheduler.now

    @property
    def in_rounds(self) -> bool:
        """Whether the run is synchronous now."""
        return self.timing.in_rounds

    def now(self) -> float:
        """Return the number of the round, or the virtual time in seconds."""
        return self.timing.now()

    def describe_time(self) -> str:
        """Return the current round or virtual time as a phrase for a report."""
        return self.timing.describe_time()

    # -- what a device does through its medium

    def queue(self, index: int, message: MessageStub) -> None:
        """Send a message for device `index`."""
        self.ports[index].send(message)

    def dequeue(self, index: int) -> MessageStub | None:
        """Return the next message that has arrived at device `index`, or None."""
        return self.ports[index].receive()

    def dequeue_from(self, index: int, sources: Collection[int]) -> MessageStub | None:
        """Return the next message at device `index` that one of `sources` has sent, or None."""
        return self.ports[index].receive_from(sources)

    def await_message(self, index: int, timeout: float | None) -> MessageStub | None:
        """Wait until a message arrives, for at most `timeout` rounds or virtual seconds."""
        port = self.ports[index]
        if timeout is None:
            return self.timing.await_message(port, duration=None)
        duration = self.timing.timeout_in_ticks(timeout)
        # The port shows the timeout while it runs, so that it can be made to expire early.
        port.timeout = (self.scheduler.now + port.ticks_ahead, duration)
        try:
            return self.timing.await_message(port, duration)
        finally:
            port.timeout = None

    def await_from(self, index: int, sources: Collection[int]) -> MessageStub | None:
        """Wait for a message from one of `sources`; messages from others stay in the inbox."""
        return self.timing.await_from(self.ports[index], sources)

    def done(self, index: int) -> None:
        """End the turn of device `index`, and wait for the next round."""
        self.ports[index].wait_for_next_round()

    def set_timer(self, index: int, delay: float, callback: Callable[[], Any]) -> None:
        """Call `callback` as device `index` after `delay` rounds or virtual seconds."""
        self.timing.set_timer(index, delay, callback)

    def cancel_timer(self, callback: Callable[[], Any]) -> None:
        """Cancel the timer that was last set for `callback`."""
        self.lifecycle.cancel_timer(callback)

    def log(self, index: int, text: str, name: str = "") -> None:
        """Write a line to the trace of the run, and to the log file `name` if there is one."""
        self.check_thread()
        self._check_log_name(name)
        self.observers.emit("log", index, make_log_line(text, name))

    def log_value(self, index: int, value: object, name: str = "") -> None:
        """Log a value that is not a string."""
        self.check_thread()
        self._check_log_name(name)
        self.observers.emit("log", index, make_value_line(value, name))

    def _check_log_name(self, name: str) -> None:
        """Raise `StudentError` unless `name` is empty or can safely be the name of a file."""
        if name and not name.replace("-", "").replace("_", "").isalnum():
            raise StudentError(
                f"the name of a log file is {name!r}",
                "use letters, digits, - and _: it becomes the name of the file",
            )

    def note(self, index: int, kind: str, subject: Any) -> None:
        """Record an event of device `index`: an operation that begins or ends, or a snapshot.

        `subject` depends on the `kind` of event. For "invoke", which begins an operation, it is an
        `Invocation`.
        """
        self.check_thread()
        if kind == "invoke" and not self.operation_steps:
            # Operations are not steps in this run, so the invocation belongs to the current step.
            subject = subject.within_step()
        self.observers.emit(kind, index, subject)

    def report_call(self, name: str, value: Any) -> None:
        """Report to the properties that the running device has called a method."""
        port = self.scheduler.current_owner()
        if port is not None:
            self.observers.emit(CALL, port.index, (name, value))

    def todo(self, text: str, file: str, line: int) -> None:
        """Report, once, that a part of an exercise is not implemented yet."""
        self.diagnostics.report_todo(text, file, line)

    def is_byzantine(self) -> bool:
        """Return whether the scenario makes the running device Byzantine."""
        port = self.scheduler.current_owner()
        if port is None or self.fault_injector is None:
            return False
        return port.index in self.fault_injector.byzantine_behaviors

    def draw(self, count: int) -> int:
        """Return a random integer from 0 to `count` - 1."""
        self.check_thread()
        self.scheduler.input_count += 1  # tells the deadlock detector that something may change
        return self.timing.draw(count)

    def finds_work(self) -> bool:
        """Return whether the running device, which is idle, gets work for the critical section.

        Work that the user has given it comes first. Otherwise, a random draw decides.
        """
        section = self.critical_section
        if section.manual_work and section.take_manual_work(self.scheduler.current_owner()):
            return True
        if section.is_manual:  # the user's work is the only work
            return False
        return section.offers_work(self.draw, len(self._ids))

    def ask(self, index: int) -> None:
        """Record that a device wants to enter the critical section."""
        self.critical_section.ask(index)

    def enter(self, index: int) -> None:
        """Record that a device enters the critical section; raise an error if another is inside."""
        self.check_thread()
        # A serializer means separate processes, and one process cannot see where the others are.
        self.critical_section.enter(index, sees_others=self.serializer is None)

    def leave(self, index: int) -> None:
        """Record that a device leaves the critical section."""
        if not self.closed:
            self.critical_section.leave(index)

    # -- the outcome

    @property
    def closed(self) -> bool:
        """Whether the run is over, and its tasks have been ended."""
        return self.lifecycle.closed

    @property
    def standing(self) -> dict[int, SourceLocation | None]:
        """The devices that have not ended, by index, each with the line at which it waits.

        After the run, these are the lines at which the devices waited last. Servers are left out.
        """
        return self.lifecycle.waiting_locations()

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
        return "" if reason == "ended" else reason  # "ended" is the normal end of all devices

    @property
    def deadlocked(self) -> bool:
        """Whether the run has ended in a deadlock."""
        return self.deadlock_detector.deadlocked

    @property
    def deadlock_doubt(self) -> str | None:
        """Why the run may be in a deadlock that could not be proved, or None."""
        return self.deadlock_detector.doubt

    @property
    def standstill(self) -> bool:
        """Whether all devices were found to be waiting forever, which is allowed for servers."""
        return self.deadlock_detector.standstill

    @property
    def is_stuck(self) -> bool:
        """Whether the `standstill` is a deadlock. The replay of an old recording may go on."""
        return self.deadlock_detector.is_stuck

    @property
    def is_still_sending(self) -> bool:
        """Whether the run was cut off, as by a limit, while the devices kept sending messages."""
        if self.standstill or self.sent == 0:
            return False
        if self.stopped_by == "moves":
            # An attack sets an end where the messages of a long run begin to repeat themselves.
            return self.attack_injector is not None and self.attack_injector.attack.end is not None
        if self.stopped_by not in ("rounds", "time"):
            return self.stopped_by == "messages"
        received = [port.last_received for port in self.ports.values() if port.last_received]
        envelopes = [*received, *self.transport.in_transit()]
        last_quarter = self.scheduler.now * 3 // 4
        return any(envelope[SENT] >= last_quarter for envelope in envelopes)

    @property
    def is_settled(self) -> bool:
        """Whether the system can be taken to be at rest as soon as no message is in transit.

        This is False if each device has its own clock, or while an adversary may still cause
        faults.
        """
        if self.timing.has_own_clocks:
            return False
        if self.attack_injector is None:
            return True
        if self.server_monitor.is_linger_over:  # only servers are left, and their time is up
            return True
        return self.attack_injector.is_settled

    @property
    def failures(self) -> list[Failure]:
        """Everything that went wrong in the run."""
        return self.diagnostics.failures

    @property
    def warnings(self) -> list[Failure]:
        """The likely mistakes that have not made the run fail."""
        return self.diagnostics.warnings

    @property
    def todos(self) -> list[str]:
        """The parts of the exercise that are not implemented yet."""
        return self.diagnostics.todos

    @property
    def todo_locations(self) -> dict[str, SourceLocation]:
        """The line of each of the `todos`."""
        return self.diagnostics.todo_locations

    def print_result(self, devices: Iterable[Device] | None = None) -> None:
        """Call `print_result` on each of `devices`, or by default on all devices in index order.

        If one call fails, the others are still made, unless two have stalled. The watchdog would
        take further stalls for one loop that cannot be interrupted.
        """
        if devices is None:
            devices = self.devices
        stall_count = 0
        with self.active_run(), self.watchdog:
            for device in devices:
                if stall_count >= 2:
                    continue  # `devices` may be a generator that has to run to its end.
                failure_count = len(self.failures)
                port = self.ports.get(device._id)
                with self.scheduler.on_behalf_of(port):
                    print_device_result(device, port, self.diagnostics)
                new_failures = self.failures[failure_count:]
                stall_count += sum(failure.kind == "endless_loop" for failure in new_failures)

    def print_statistics(self) -> None:
        """Print the totals and averages of the run."""
        for line in self.statistics.format_lines():
            print(f"\t{line}")

    def _repr_html_(self) -> str:
        """Return an HTML player for the run. A notebook calls this to display the emulator."""
        return notebook_hook.html(self)
