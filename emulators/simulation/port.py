"""Ports: the connection of each device to the network, with its inbox.

A message takes the same path in every run: `Port.send`, its channel if that has faults, `put` and
`take` of the timing model, `Port.receive`. This is the fast path, so the methods of a port are
assigned to the medium of its device, and a function in an attribute is put into a variable before
it is called: Python finds it much faster so.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Coroutine, Generator, Iterable
from inspect import iscoroutinefunction, isgeneratorfunction
from typing import TYPE_CHECKING, Any, Protocol

from emulators.base.blame import calls_program
from emulators.base.errors import StudentError
from emulators.base.phrases import describe_type
from emulators.Device import Device
from emulators.EmulatorStub import EmulatorStub
from emulators.events.copies import copy_fields, copy_message_fields
from emulators.events.envelopes import RawEnvelope, new_object, open_envelope
from emulators.inspection.attributes import IMMUTABLE_TYPES
from emulators.kernel.coroutines import Killed
from emulators.kernel.scheduler import Scheduler, Task
from emulators.Medium import Medium
from emulators.MessageStub import MessageStub
from emulators.scenarios.byzantine import Liar
from emulators.simulation.observers import Observers

if TYPE_CHECKING:  # interfaces of what a port uses, which cost a run nothing

    class _PortTiming(Protocol):
        """What a port needs of a timing model; `Timing` describes the methods."""

        latency: Callable[[], int]

        def before_send(self, port: Port) -> None: ...
        def take(self, port: Port) -> RawEnvelope | None: ...
        def take_from(self, port: Port, sources: Collection[int]) -> RawEnvelope | None: ...
        def record_empty_poll(self, port: Port) -> None: ...
        def wait_for_round(self, port: Port, task: Task) -> None: ...

    class _DeviceFaults(Protocol):
        """What a port needs of a `FaultInjector`: the lies and the pauses of its device."""

        byzantine_behaviors: dict[int, Liar]

        def has_pauses(self, index: int) -> bool: ...
        def wait_out_pause(self, port: Port) -> None: ...
        def wait_with_slowdown(self, port: Port) -> None: ...

    class _SenderCheck(Protocol):
        """What a port needs of `AddressChecker`."""

        def check_sender(self, kind: type, fields: dict[str, Any]) -> None: ...


Transmit = Callable[["Port", RawEnvelope], None]
"""Takes a message to the port of its destination."""
_MOST_CALLS_OF_DEAD = 10


@calls_program
def run_device(device: Device) -> None:
    """Call `run` of a device; raise `StudentError` for a generator, which would never begin."""
    unfinished: object = device.run()  # type: ignore[func-returns-value]
    if isinstance(unfinished, (Coroutine, Generator)) and (
        iscoroutinefunction(device.run) or isgeneratorfunction(device.run)
    ):
        unfinished.close()
        raise StudentError(
            "run() did not start, because it is a generator or a coroutine",
            "write it as an ordinary method: without async, await and yield",
        )


def check_message(message: object) -> None:
    """Raise an error if a device sends an object that is no message."""
    if isinstance(message, type):
        name = message.__name__
        raise StudentError(
            f"the class {name} was sent instead of a message", f"send an object: {name}(…)"
        )
    if not isinstance(message, MessageStub):
        name = type(message).__name__
        if type(message).__module__ == "builtins":
            raise StudentError(
                f"{describe_type(message)} was sent, which is not a message",
                "send an object of a class that extends MessageStub",
            )
        raise StudentError(f"{name} must extend MessageStub", f"class {name}(MessageStub):")


class PortHost(EmulatorStub):
    """Interface of a run as its ports use it. `sent` counts the messages of all of them."""

    scheduler: Scheduler
    observers: Observers
    ports: dict[Any, Port]
    known_message_types: set[type]
    sent: int
    max_messages: int
    address_checker: _SenderCheck
    fault_injector: _DeviceFaults | None
    in_steps = False
    picked_serial = 0
    """Number of the message that a person wants to be received next; 0 for none."""

    def check_thread(self) -> None:
        """Raise an error if a thread outside the simulation uses a medium."""
        raise NotImplementedError

    def check_and_copy(self, index: int, message: MessageStub) -> dict[str, Any]:
        """Check a message whose class is not among `known_message_types`; return a copy of its fields."""
        raise NotImplementedError

    def report_undeliverable(self, raw: RawEnvelope) -> None:
        """Report a message to a device that does not exist."""
        raise NotImplementedError

    def stop_at_message_limit(self) -> None:
        """Stop the run because its devices have sent `max_messages`."""
        raise NotImplementedError

    def count_step(self, receiver: Port | None) -> None:
        """Count a message that was sent, or that `receiver` has received, in a run in steps."""

    def must_wait_for_pick(self, port: Port) -> bool:
        """Return whether a device has to wait until another one has the picked message."""
        return False


class Port:
    """Connection of one device to the network: it copies, numbers and reports messages."""

    __slots__ = (
        "ticks_ahead",
        "arriving",
        "has_started",
        "device",
        "ended",
        "receive_listeners",
        "send_listeners",
        "is_on_run_thread",
        "inbox",
        "index",
        "known_message_types",
        "last_received",
        "latency",
        "last_arrival_from",
        "main_task",
        "medium",
        "polled_at",
        "empty_polls",
        "reachable",
        "scheduler",
        "simulation",
        "timeout",
        "timing",
        "transmit",
        "waiters",
    )

    def __init__(self, index: int, medium: Medium, simulation: PortHost) -> None:
        self.index = index
        self.medium = medium
        self.simulation = simulation
        self.scheduler = simulation.scheduler
        self.send_listeners = simulation.observers.listeners["send"]
        self.receive_listeners = simulation.observers.listeners["receive"]
        self.known_message_types = simulation.known_message_types
        self.is_on_run_thread = self.scheduler.is_on_run_thread
        self.reachable = simulation.ports
        self.device: Any = None
        self.main_task: Task | None = None
        self.inbox: list[RawEnvelope] = []
        self.arriving: list[RawEnvelope] = []
        self.last_arrival_from: dict[Any, int] = {}
        self.has_started = self.ended = False
        self.empty_polls = 0  # how often the inbox was found empty in this round
        self.polled_at = -1  # when it was last found empty, where there are no rounds
        self.ticks_ahead = 0  # ticks that have passed for this device alone, in early timeouts
        self.timeout: tuple[int, int] | None = None  # of `wait_for_message`: beginning, duration
        self.waiters: list[Task] = []
        self.last_received: RawEnvelope | None = None
        self.connect_medium()

    def connect(self, timing: _PortTiming, transmit: Transmit) -> None:
        """Set the timing model, and the function that takes a message to another port."""
        self.timing = timing
        self.latency = timing.latency
        self.transmit = transmit

    def connect_medium(self) -> None:
        """Connect the device's medium to this port."""
        medium = self.medium
        medium._emulator = self.simulation
        medium.send = self.send  # type: ignore[method-assign]
        medium.receive = self.receive  # type: ignore[method-assign]
        medium.wait_for_next_round = self.wait_for_next_round  # type: ignore[method-assign]

    def run_main(self) -> None:
        """Run the device from its beginning: the function of its main task."""
        self.has_started = True
        try:
            run_device(self.device)
        except SystemExit as end:
            if isinstance(end.code, str):  # that Python itself would print
                self.simulation.log(self.index, end.code)

    def send(self, message: MessageStub) -> None:
        """Send a message of this device: copy its fields, count it and pass it to its channel."""
        simulation = self.simulation
        is_at_home, latency, transmit = self.is_on_run_thread, self.latency, self.transmit
        if not is_at_home():
            simulation.check_thread()
        cls = type(message)
        if cls in self.known_message_types:
            fields, plain = message.__dict__.copy(), True
            for value in fields.values():  # a loop takes less time than a call
                if type(value) not in IMMUTABLE_TYPES:
                    fields, plain = copy_fields(fields), False
                    break
        else:
            fields, plain = simulation.check_and_copy(self.index, message), False
        simulation.sent = serial = simulation.sent + 1
        if fields.get("_source") is not self.index:
            simulation.address_checker.check_sender(cls, fields)
        destination = fields.get("_destination")
        now = self.scheduler.now
        arrives = now + latency()
        envelope = (arrives, serial, self.index, destination, cls, fields, plain, now)
        try:
            target = self.reachable[destination]
        except (KeyError, TypeError):  # no device, or not even something that could be an index
            return simulation.report_undeliverable(envelope)
        event = ("send", now, self.index, envelope)
        try:
            for hear in self.send_listeners:
                hear(event)
        except Exception as error:
            simulation.observers.handle_listener_error(hear, event, error)
        transmit(target, envelope)
        if serial >= simulation.max_messages:
            simulation.stop_at_message_limit()

    def receive(self) -> MessageStub | None:
        """Return a message that has arrived at this device, or None."""
        is_at_home = self.is_on_run_thread
        if not is_at_home():
            self.simulation.check_thread()
        envelope = self.timing.take(self)
        return None if envelope is None else self.deliver(envelope)

    def receive_from(self, sources: Collection[int]) -> MessageStub | None:
        """Return the first message that one of these devices has sent; all others stay."""
        self.simulation.check_thread()
        envelope = self.timing.take_from(self, sources)
        return None if envelope is None else self.deliver(envelope)

    def deliver(self, envelope: RawEnvelope) -> MessageStub:
        """Report that the device receives a message, and return its own copy."""
        self.last_received = envelope
        event = ("receive", self.scheduler.now, self.index, envelope)
        try:
            for hear in self.receive_listeners:
                hear(event)
        except Exception as error:
            self.simulation.observers.handle_listener_error(hear, event, error)
        message: MessageStub  # the picture finds it in this variable
        if not envelope[6] and envelope[4] not in self.known_message_types:
            message = open_envelope(envelope)
        else:
            message = new_object(envelope[4])  # the same for the usual message, without calls
            message.__dict__ = envelope[5].copy() if envelope[6] else copy_fields(envelope[5])
        return message

    def wait_for_next_round(self) -> None:
        """Suspend the running task of this device until its next round."""
        task, is_at_home = self.main_task, self.is_on_run_thread
        if task is None or self.scheduler.current is not task or not is_at_home():
            task = self.current_task()
        self.timing.wait_for_round(self, task)

    def wake(self) -> None:
        """Wake the tasks that wait for a message."""
        waiters = self.waiters
        if waiters:
            self.waiters = []
            for task in waiters:
                self.scheduler.wake(task)

    def connect_medium_to(self, emulator: EmulatorStub) -> None:
        """Connect the device's medium to another emulator."""
        self.medium._emulator = emulator
        for name in ("send", "receive", "wait_for_next_round"):
            vars(self.medium).pop(name, None)

    def disconnect_medium(self) -> None:
        """Let every further call of the device's medium end the task that makes it."""
        self.connect_medium_to(StoppedDeviceStub(self.simulation))

    def current_task(self) -> Task:
        """Return the running task, which must belong to this device."""
        task, is_at_home = self.main_task, self.is_on_run_thread
        if task is not None and self.scheduler.current is task and is_at_home():
            return task
        task = self.scheduler.current_task()
        if task is None or task.owner is not self:
            self.simulation.check_thread()
            who = "code outside its run()" if task is None else f"device {task.owner.index}"
            raise StudentError(
                f"the medium of device {self.index} is waited on by {who}",
                "a device may wait only on its own medium, and only inside run() or its threads",
            )
        return task


class ControlledPort(Port):
    """Port at which a run intervenes: it makes single steps, pauses the device or lets it lie."""

    __slots__ = ("byzantine_behavior", "pause_injector")

    def __init__(self, index: int, medium: Medium, simulation: PortHost) -> None:
        super().__init__(index, medium, simulation)
        injector = simulation.fault_injector
        self.byzantine_behavior = (
            None if injector is None else injector.byzantine_behaviors.get(index)
        )
        self.pause_injector = (
            injector if injector is not None and injector.has_pauses(index) else None
        )

    def run_main(self) -> None:
        """Run the device, after its pause."""
        if self.pause_injector is not None:
            self.pause_injector.wait_out_pause(self)
        super().run_main()

    def send(self, message: MessageStub) -> None:
        """Send a message as one step of the run; a byzantine device may send others instead."""
        simulation = self.simulation
        messages: Iterable[MessageStub] = (message,)
        if self.byzantine_behavior is not None:
            simulation.check_thread()
            check_message(message)
            own = (0, 0, 0, None, type(message), copy_message_fields(message), False, 0)
            messages = self.byzantine_behavior.sends(open_envelope(own))
        for one in messages:
            if self.pause_injector is not None and not simulation.in_rounds:
                self.pause_injector.wait_out_pause(self)
            self.timing.before_send(self)
            super().send(one)
            simulation.count_step(None)

    def receive(self) -> MessageStub | None:
        """Return a message, or None if there is none or a person has picked another one."""
        simulation = self.simulation
        if self.pause_injector is not None and not simulation.in_rounds:
            self.pause_injector.wait_out_pause(self)
        if simulation.picked_serial and simulation.must_wait_for_pick(self):
            self.timing.record_empty_poll(self)
            return None
        return super().receive()

    def deliver(self, envelope: RawEnvelope) -> MessageStub:
        """Return the device's copy of a message; receiving it is a step."""
        message = super().deliver(envelope)
        self.simulation.count_step(self)
        return message

    def wait_for_next_round(self) -> None:
        """Wait for the next round; a slow device waits for several, a paused one longer."""
        if self.pause_injector is None:
            super().wait_for_next_round()
        else:
            self.pause_injector.wait_with_slowdown(self)


class StoppedDeviceStub(EmulatorStub):
    """Emulator of a stopped device: every call ends the task that makes it.

    A bare ``except:`` may swallow the exit again and again; after a few calls the task is parked.
    """

    def __init__(self, simulation: PortHost) -> None:
        self._simulation = simulation
        self._calls = 0

    def _end(self, *arguments: Any, **named: Any) -> Any:
        self._calls += 1
        if self._calls <= _MOST_CALLS_OF_DEAD:
            raise Killed
        return self._simulation.scheduler.suspend()

    queue = dequeue = dequeue_from = await_message = await_from = done = _end
    set_timer = log = note = draw = enter = _end

    def leave(self, index: int) -> None:
        """Do nothing: a stopped device is in no critical section."""

    def neighbors(self, index: int) -> list[int]:
        """Return the devices to which device `index` has a channel."""
        return self._simulation.neighbors(index)

    @property
    def in_rounds(self) -> bool:
        """Whether the run is synchronous now."""
        return self._simulation.in_rounds

    def now(self) -> float:
        """Return the present time, as the running emulator does."""
        return self._simulation.now()

    @property
    def ids(self) -> list[int]:
        """The indices of all devices."""
        return self._simulation.ids


class Serializer(Protocol):
    """Interface that carries messages as bytes, between devices that share no memory."""

    def pack(self, index: int, message: MessageStub) -> dict[str, Any]:
        """Convert a message of a device to bytes; return its fields for the observers."""

    def transmit(self, target: Port, envelope: RawEnvelope) -> None:
        """Send the message that was packed last."""
