"""Simulation of a distributed system: devices, scheduler, ports and observers.

A simulation builds the devices, runs each as a task of the scheduler, tells the observers what
happens and keeps to the limits. When a message can be received, and how long a wait lasts, is up to
its timing model. What goes wrong is put into words by its findings.
"""

from __future__ import annotations

import sys
import time
from collections.abc import Callable, Collection, Iterable
from contextlib import AbstractContextManager, nullcontext
from typing import TYPE_CHECKING, Any

from emulators.base.errors import (
    Failure,
    IsGiven,
    SourceLocation,
    StudentError,
    location_of_frames,
    nothing_given,
)
from emulators.Device import Device, serves
from emulators.EmulatorStub import EmulatorStub
from emulators.inspection.legacy_syntax import factory_uses_calls
from emulators.kernel.coroutines import CoroutineBackend
from emulators.kernel.decisions import Seeded, draw_seed
from emulators.kernel.drifting_clock import DriftingClock
from emulators.kernel.scheduler import Scheduler
from emulators.kernel.time_units import Limits, ticks
from emulators.Medium import CallMedium, Medium
from emulators.MessageStub import MessageStub
from emulators.network.clocks import draw_clocks
from emulators.network.scenario import Network, fifo_channels
from emulators.network.topology import Graph
from emulators.simulation import notebook_hook, watchdog
from emulators.simulation.critical_section import CriticalSection, failing_after_entry
from emulators.simulation.deadlock import DeadlockDetector
from emulators.simulation.device_code import DeviceCode, print_result
from emulators.simulation.device_lifecycle import DeviceLifecycle
from emulators.simulation.faults.fault_injector import FaultInjector
from emulators.simulation.findings import Findings
from emulators.simulation.hints.wrong_addresses import WrongAddresses
from emulators.simulation.judges import Judge, Judges, traitors
from emulators.simulation.observers import Observers
from emulators.simulation.port import (
    ControlledPort,
    Port,
    Serializer,
    StoppedDeviceStub,
    Transmit,
    check_message,
)
from emulators.simulation.servers import Servers
from emulators.simulation.timing.interface import Timing
from emulators.simulation.watchdog import rare_garbage_collection
from emulators.stdlib.patch_imported_files import ActiveRun
from emulators.trace.console_and_log_files import Console, log_line
from emulators.trace.copies import copy_message_fields, has_slots
from emulators.trace.events import CALL, Envelope, RawEnvelope, copied_envelope, lost_envelope
from emulators.trace.statistics import Statistics

if TYPE_CHECKING:  # what a plain run does not need is imported where it is used
    from emulators.network.attack import Attack
    from emulators.simulation.faults.adversary import Adversary
    from emulators.simulation.faults.attack_injector import AttackInjector

_SPARE_COROUTINES = 32


class Simulation(EmulatorStub):
    """A run of `number_of_devices` devices of a `kind` in one process, on virtual time.

    `kind(index, number_of_devices, medium)` makes a device. `seed` (drawn when None) decides the
    run unless `scheduler` comes with choices of its own. `observers` are told of every event.
    `quiet` prints no single messages; `reports` prints failures in full when they happen;
    `console` prints instead of what they ask for. `statistics` False counts nothing. `properties`
    judge the run. `network` is what happens to messages and devices; None and an empty one cost
    nothing. Code of devices runs `within` a context. `timing` makes the timing model. Reports name
    the student's own lines rather than those of code that `is_given`. An `adversary` causes faults
    as it sees fit; an `attack` repeats those of an earlier run.
    """

    name = ""
    in_steps = False
    looks_for_deadlock = False
    """Whether devices that poll for ever are found; not where a schedule or a real clock rules."""
    warns = True
    """Whether the code is looked through for slips when the run is over."""
    scheduler: Scheduler
    is_altered = False
    """Whether a person has acted in the run, beyond what its configuration says."""
    picked = 0
    """Number of the message that a person wants to be received next; 0 for none."""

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
        properties: Iterable[Judge] = (),
        network: Network | None = None,
        console: Console | None = None,
        within: Callable[[], AbstractContextManager[None]] = nullcontext,
        first_release: bool = False,
        second_release: bool = False,
        third_release: bool = False,
        is_given: IsGiven = nothing_given,
        adversary: Adversary | None = None,
        attack: Attack | None = None,
    ) -> None:
        self.seed = draw_seed() if seed is None else seed
        self.scheduler = scheduler or Scheduler(Seeded(self.seed))
        self.limits = limits or Limits()
        self.fifo = fifo_channels(fifo, network)
        self.first_release, self.second_release = first_release, second_release
        self.third_release = third_release or first_release or second_release
        self.closed = False
        self.before_close: list[Callable[[], None]] = []
        self._ids = list(range(number_of_devices))
        self.ports: dict[Any, Port] = {}
        self.number_of_rounds = 0
        self.due_rounds: dict[int, int] = {}
        self.sent = 0
        self.most_messages = self.limits.messages or sys.maxsize
        self.known_types: set[type] = set()
        self.clocks = draw_clocks(network.clocks if network else (), number_of_devices, self.seed)

        self.observers = Observers(self.scheduler, self.when)
        self.findings = Findings(self.scheduler, self.observers, self.when, is_given)
        self.wrong_addresses = WrongAddresses(self.findings, self.ports, self.neighbors)
        self.critical_section = CriticalSection(self.observers)
        self.watchdog = watchdog.Watchdog(self)
        self.deadlock_detector = DeadlockDetector(self)
        self.statistics = Statistics(number_of_devices)
        self.properties: list[Any] = list(properties)
        for observer in (*observers, *([self.statistics] if statistics else [])):
            self.observe(observer)
        attached = [judge.attach_to(self) for judge in self.properties]
        self._traitors = traitors(self.properties)
        self._judges = Judges(attached, self.observers, number_of_devices)
        console = console or Console(messages=not quiet, reports=reports)
        self.observe(console)

        self.scheduler.attach(carrier)
        self.lifecycle = DeviceLifecycle(self, kind, number_of_devices)
        self.fault_injector = FaultInjector(self, network, number_of_devices) if network else None
        self.attack_injector: AttackInjector | None = None
        self._adversary = adversary
        if adversary is not None or attack is not None:
            self._let_attack(attack)
        console.liars = self.liars
        self.graph: Graph | None = self.fault_injector.graph if self.fault_injector else None
        self.serializer: Serializer | None = None
        self.timing = timing(self)
        self._code = DeviceCode(kind, within, self.in_steps)
        with self.active_run(), rare_garbage_collection():
            self._build(CallMedium if factory_uses_calls(kind) else Medium)

    # -- observers and properties

    def observe(self, observer: object) -> None:
        """Add an observer, which hears of every event from now on."""
        self.observers.add(observer)

    def judge(self) -> None:
        """Let all properties check, once, what can only be decided when the run is over."""
        self._judges.end(self)

    def report_call(self, name: str, value: Any) -> None:
        """Report to the properties that the running device has called a method."""
        owner = self.scheduler.owner()
        if owner is not None:
            self.observers.emit(CALL, owner.index, (name, value))

    # -- building

    def _let_attack(self, attack: Attack | None) -> None:
        from emulators.simulation.faults.attack_injector import AttackInjector

        network = self.fault_injector or FaultInjector(self, Network(), len(self._ids))
        self.fault_injector, self.attack_injector = network, AttackInjector(network, attack)
        self.observe(self.attack_injector)
        if self._adversary is not None:
            self._adversary.attach_to(self, self.attack_injector)
            self.observe(self._adversary)

    def active_run(self) -> ActiveRun:
        """Return the context manager in which student code can run."""
        return self._code.running_in(self, self.scheduler)

    def _build(self, style: type[Medium]) -> None:
        ports, injector = self.ports, self.fault_injector
        for index in self._ids:
            faulty = injector is not None and (index in injector.liars or injector.pauses(index))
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
            for port in self.unfinished():
                self.lifecycle.construct(port)
        self.device_list = [port.device for port in ports.values() if port.device is not None]
        self._code.add_classes_of(self.device_list)
        self.servers = Servers(self)
        if self.servers.indices:
            self.observe(self.servers)
        for port in self.ports.values():
            if not port.ended:
                port.main = self.scheduler.spawn(port.work, f"device {port.index}", port)

    def connect_ports(self) -> None:
        """Lay the path of messages: the serializer and the channels, if any, then the timing."""
        injector = self.attack_injector or self.fault_injector
        self.transmit = self.timing.put if injector is None else injector.transmit
        first: Transmit = self.transmit if self.serializer is None else self.serializer.transmit
        if self.second_release:
            first = failing_after_entry(self.critical_section, first)
        for port in self.ports.values():
            port.connect(self.timing, first)

    @property
    def devices(self) -> list[Device]:
        """The devices that were constructed without an error, in index order."""
        return self.device_list

    @property
    def ids(self) -> list[int]:
        """The indices of all devices."""
        return list(self._ids)

    @property
    def liars(self) -> set[int]:
        """The devices that a scenario or a constant of the exercise makes byzantine."""
        injector = self.fault_injector
        if injector is None:
            return set(self._traitors)
        lying = (index for index, liar in injector.liars.items() if not liar.is_truthful)
        return {*lying, *injector.places, *self._traitors}

    def device_at(self, index: int) -> Device | None:
        """Return the device with an index, or None if there is none yet."""
        port = self.ports.get(index)
        return None if port is None else port.device

    def clock_of(self, index: int) -> DriftingClock:
        """Return the clock of device `index`, which is the same in all its lives."""
        return self.clocks.get(index, DriftingClock())

    def neighbors(self, index: int) -> list[int]:
        """Return the devices to which device `index` has a channel."""
        graph = self.graph
        if graph is not None:
            return list(graph.neighbors[index])
        return [other for other in self._ids if other != index]

    def keeps_order(self, source: int, destination: int) -> bool:
        """Return whether a channel is FIFO."""
        if self.fifo is True or self.fault_injector is None:
            return bool(self.fifo)
        return self.fault_injector.behavior(source, destination).fifo

    # -- running

    def run(self) -> None:
        """Run all devices until they have ended or a limit is reached. A run can be done once."""
        if self.closed:
            name = type(self).__name__
            print(f"This run is over; for another one make a new {name}(…)", file=sys.stderr)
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
                self.scheduler.most_spare = 0 if self.in_steps else _SPARE_COROUTINES
                try:
                    self._run()
                finally:
                    self._close()
        finally:
            self.statistics.elapsed += time.perf_counter() - began
            self.statistics.time = self.scheduler.now
        if self.warns:
            self.findings.warnings += self._code.warnings(self.devices, len(self._ids) <= 1)
        self.judge()

    def _run(self) -> None:
        if self.findings.has_failed:  # in a constructor: the others would wait for that device
            return
        self._begin()
        self.scheduler.run()
        if (not self.scheduler.stopped or self.deadlock_detector.hangs()) and self.standing:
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
        self.servers.watch()

    def _close(self) -> None:
        while self.before_close:
            self.before_close.pop()()
        self._standing = self.standing
        self.closed = True
        for port in self.ports.values():
            port.connect_medium_to(StoppedDeviceStub(self))
        self.scheduler.kill_all()
        for port in self.ports.values():
            port.connect_medium_to(self)

    @property
    def standing(self) -> dict[int, SourceLocation | None]:
        """The line of code where each device waits, or waited at the end, that has yet to end."""
        if self.closed:
            return self._standing
        waiting = (port for port in self.unfinished() if not serves(port.device))
        return {port.index: self.place(port) for port in waiting}

    def unfinished(self) -> list[Port]:
        """Return the ports of the devices that have not ended."""
        return [port for port in self.ports.values() if not port.ended]

    @property
    def all_terminated(self) -> bool:
        """Whether `run` of every device but the servers has returned, and none has failed."""
        have_ended = self.lifecycle.all_ended() or self.servers.are_alone
        return have_ended and not any(failure.fatal for failure in self.failures)

    @property
    def stopped_by(self) -> str:
        """Name of the limit that stopped the run, such as ``rounds``; an empty text if none did."""
        reason = self.scheduler.stopped
        return "" if reason == "ended" else reason

    @property
    def in_rounds(self) -> bool:
        """Whether the run is synchronous now."""
        return self.timing.in_rounds

    @property
    def is_settled(self) -> bool:
        """Whether a quiet network means anything: not while an adversary may disturb it."""
        attacked = None if self.servers.is_over else self.attack_injector
        return not self.timing.has_own_clocks and (attacked is None or attacked.is_settled)

    def leave_round(self, port: Port) -> None:
        """Let the others go on without a device that crashes."""
        self.timing.leave_round(port)

    def stepped(self, receiver: Port | None) -> None:
        """Count a message that was sent, or that `receiver` has received, in a run in steps."""

    def holds_back(self, port: Port) -> bool:
        """Return whether a device has to wait until another one has the picked message."""
        return False

    def in_transit(self) -> list[RawEnvelope]:
        """Return the messages that were sent and are neither received nor lost."""
        ports = self.ports.values()
        held = [] if self.fault_injector is None else self.fault_injector.held()
        return [envelope for port in ports for envelope in (*port.inbox, *port.arriving)] + held

    def when(self) -> str:
        """Return the present time of the run in words."""
        return self.timing.when()

    def place(self, port: Port, is_given: IsGiven = nothing_given) -> SourceLocation | None:
        """Return the line of the student's code at which a suspended device waits."""
        task = port.main
        frames = task.coroutine.frames() if task and task.coroutine else ()
        return location_of_frames(frames, is_given)

    # -- results

    @property
    def failures(self) -> list[Failure]:
        """The failures of the run, each as a report."""
        return self.findings.failures

    @property
    def warnings(self) -> list[Failure]:
        """What looks like a mistake, and has not made the run fail."""
        return self.findings.warnings

    @property
    def todos(self) -> list[str]:
        """The parts of the exercise that are not implemented yet."""
        return self.findings.todos

    @property
    def deadlocked(self) -> bool:
        """Whether the run has ended in a deadlock."""
        return self.deadlock_detector.deadlocked

    @property
    def standstill(self) -> bool:
        """Whether all devices were found to wait for ever, as servers may."""
        return self.deadlock_detector.standstill

    def print_result(self, devices: Iterable[Device] | None = None) -> None:
        """Call `print_result` of all devices, or of some, in index order.

        One that fails stops no other.
        """
        with self.active_run(), self.watchdog:
            for device in self.devices if devices is None else devices:
                port = self.ports.get(device._id)
                with self.scheduler.on_behalf_of(port):
                    print_result(device, port, self.findings)

    def print_statistics(self) -> None:
        """Print totals and averages of the run."""
        for line in self.statistics.lines():
            print(f"\t{line}")

    def _repr_html_(self) -> str:
        """Return the run as a page that plays it, which a notebook shows."""
        return notebook_hook.html(self)

    # -- what devices ask for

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
        duration = None if timeout is None else self.timing.duration(timeout)
        return self.timing.await_message(self.ports[index], duration)

    def await_from(self, index: int, sources: Collection[int]) -> MessageStub | None:
        """Wait for a message from one of `sources`; messages from others stay in the inbox."""
        return self.timing.await_from(self.ports[index], sources)

    def set_timer(self, index: int, delay: float, callback: Callable[[], Any]) -> None:
        """Call `callback` as device `index` after `delay` rounds or virtual seconds."""
        self.timing.set_timer(index, delay, callback)

    def cancel_timer(self, callback: Callable[[], Any]) -> None:
        """Cancel the timer that was last set for `callback`."""
        self.lifecycle.cancel(callback)

    def now(self) -> float:
        """Return the number of the round, or the virtual time in seconds."""
        return self.timing.now()

    def done(self, index: int) -> None:
        """End the turn of device `index`, and wait for the next round."""
        self.ports[index].wait_for_next_round()

    def progress(self) -> int:
        """Return a number that grows whenever a device uses its medium or the clock."""
        messages = min(self.sent, self.most_messages) + self.statistics.received
        return self.scheduler.progress() + messages

    def check_thread(self) -> None:
        """Raise an error if a thread outside the simulation uses a medium."""
        if not self.scheduler.is_at_home():
            raise StudentError(
                "a medium was used from a real thread outside the run",
                "start threads with the module threading inside the exercise file: "
                "there they are part of the run",
            )

    def checked_copy(self, index: int, message: MessageStub) -> dict[str, Any]:
        """Check a message whose class is not among `known_types`; return a copy of its fields."""
        check_message(message)
        if self.serializer is not None:
            return self.serializer.pack(index, message)
        if not has_slots(type(message)):
            self.known_types.add(type(message))
        self.wrong_addresses.check_order(index, message)
        return copy_message_fields(message)

    def stop_at_message_limit(self) -> None:
        """Stop the run because its devices have sent as many messages as allowed."""
        self.scheduler.stop("messages")
        task = self.scheduler.task()
        if task is not None:
            self.findings.last_sender = (task.owner.index, self.findings.present_line())
            self.scheduler.suspend()
        elif self.sent > self.most_messages:
            raise StudentError(
                f"more than {self.most_messages} messages were sent outside run()",
                "let the loop end that sends them",
            )

    def lose(self, device: Any, envelope: RawEnvelope, reason: str = "") -> None:
        """Report that a message to a device never arrives, whoever has decided that."""
        self.due_rounds.pop(Envelope(*envelope).serial, None)
        self.observers.emit("lose", device, lost_envelope(envelope, reason) if reason else envelope)

    def duplicate(self, device: Any, envelope: RawEnvelope) -> RawEnvelope:
        """Report that a message to a device is duplicated; return the copy, which is to be sent."""
        self.sent += 1
        copy = copied_envelope(envelope, self.sent)
        self.observers.emit("duplicate", device, copy)
        return copy

    def report_undeliverable(self, raw: RawEnvelope) -> None:
        """Count a message to a device that does not exist; report it once per address."""
        envelope = Envelope(*raw)
        self.observers.emit("undeliverable", envelope.sender, raw)
        life = None if self.serializer is None else self.lifecycle.crashes[envelope.sender]
        self.wrong_addresses.report(envelope, life)
        if self.sent >= self.most_messages:
            self.stop_at_message_limit()

    def log(self, index: int, text: str, name: str = "") -> None:
        """Write a line into the trace of the run, and into the log file with this name."""
        self.check_thread()
        if name and not name.replace("-", "").replace("_", "").isalnum():
            raise StudentError(
                f"the name of a log file is {name!r}",
                "use letters, digits, - and _: the file is called after it",
            )
        self.observers.emit("log", index, log_line(text, name))

    def note(self, index: int, kind: str, subject: Any) -> None:
        """Record an event of a device: an operation that begins or ends, or a snapshot."""
        self.check_thread()
        self.observers.emit(kind, index, subject)

    def todo(self, text: str, file: str, line: int) -> None:
        """Report, once, that a part of an exercise is not implemented yet."""
        self.findings.report_todo(text, file, line)

    def is_byzantine(self) -> bool:
        """Return whether the running device is byzantine in this scenario."""
        owner, injector = self.scheduler.owner(), self.fault_injector
        return injector is not None and owner is not None and owner.index in injector.liars

    def draw(self, count: int) -> int:
        """Return a random integer from 0 to `count` - 1."""
        self.check_thread()
        self.scheduler.inputs += 1
        return self.timing.draw(count)

    def finds_work(self) -> bool:
        """Return whether an idle device that looks for work now gets some."""
        return self.critical_section.offers_work(self.draw, len(self._ids))

    def ask(self, index: int) -> None:
        """Record that a device wants to enter the critical section."""
        self.critical_section.ask(index)

    def enter(self, index: int) -> None:
        """Record that a device enters the critical section; raise an error if another is inside."""
        self.check_thread()
        self.critical_section.enter(index, sees_others=self.serializer is None)  # no process does

    def leave(self, index: int) -> None:
        """Record that a device leaves the critical section."""
        if not self.closed:
            self.critical_section.leave(index)
