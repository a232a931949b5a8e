"""Ports: the connection of each device to the network, with its inbox.

A message takes the same path in every run:

1. `Port.send` copies its fields into an envelope, numbers it, and notifies the observers.
2. Its channel may lose, duplicate or delay it. A run without faults has no channels.
3. `Timing.put` stores it at the port of its destination.
4. `Timing.take` hands it to `Port.receive` once it has arrived.
5. `Port.deliver` notifies the observers, and builds the receiver's own copy.

This is the hot path, which explains three oddities. The methods of a port are assigned directly to
the medium of its device. Envelopes and events are plain tuples. And a function that is stored in an
attribute is loaded into a variable before it is called, which makes the call much faster.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Coroutine, Generator, Iterable
from inspect import iscoroutinefunction, isgeneratorfunction
from typing import TYPE_CHECKING, Any, Protocol, cast

from emulators.Device import Device
from emulators.EmulatorStub import EmulatorStub
from emulators.engine.events.copies import copy_fields
from emulators.engine.events.envelopes import (
    CLASS,
    FIELDS,
    IS_PLAIN,
    RawEnvelope,
    copy_message,
    new_object,
    open_envelope,
)
from emulators.engine.inspection.attributes import IMMUTABLE_TYPES
from emulators.engine.kernel.coroutines import Killed
from emulators.engine.kernel.scheduler import Scheduler, Task
from emulators.engine.scenarios.byzantine import Liar
from emulators.engine.simulation.observers import Observers
from emulators.Medium import Medium
from emulators.MessageStub import MessageStub
from emulators.support.base.blame import calls_program
from emulators.support.base.errors import StudentError, Unresponsive
from emulators.support.base.old_rules import OldRules
from emulators.support.base.phrases import describe_type
from emulators.support.base.source_locations import (
    ProvidedCodeTest,
    SourceLocation,
    location_of_frames,
    never_provided,
)

if TYPE_CHECKING:  # These parts import this module, so a port knows them only by protocols.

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

        def apply_byzantine_behavior(
            self, index: int, message: MessageStub
        ) -> list[MessageStub]: ...
        def has_pauses(self, index: int) -> bool: ...
        def wait_out_pause(self, port: Port) -> None: ...
        def wait_with_slowdown(self, port: Port) -> None: ...

    class _SenderCheck(Protocol):
        """What a port needs of an `AddressChecker`."""

        def check_sender(self, kind: type, fields: dict[str, Any]) -> None: ...

    class _PortTransport(Protocol):
        """What a port needs of the `Transport`, which describes the members."""

        ports: dict[Any, Port]
        known_message_types: set[type]
        sent: int
        max_messages: int
        has_aborted_receive: bool

        @property
        def address_checker(self) -> _SenderCheck: ...
        def check_and_copy(self, index: int, message: MessageStub) -> dict[str, Any]: ...
        def report_undeliverable(self, raw: RawEnvelope) -> None: ...
        def stop_at_message_limit(self) -> None: ...

    class _PortHost(Protocol):
        """What a port needs of its `Simulation`, which describes the members."""

        old_rules: OldRules
        scheduler: Scheduler
        observers: Observers
        picked_serial: int
        after_run: Callable[[Port], object] | None

        @property
        def transport(self) -> _PortTransport: ...
        @property
        def fault_injector(self) -> _DeviceFaults | None: ...
        @property
        def in_rounds(self) -> bool: ...
        @property
        def live_main(self) -> Callable[[Any], object] | None: ...
        @property
        def ids(self) -> list[int]: ...
        def neighbors(self, index: int) -> list[int]: ...
        def now(self) -> float: ...
        def log(self, index: int, text: str) -> None: ...
        def check_thread(self) -> None: ...
        def count_step(self, receiver: Port | None) -> None: ...
        def must_wait_for_pick(self, port: Port) -> bool: ...


__roles__ = ("takes_device_calls", "runs_devices", "suspends_devices", "holds_run")


Transmit = Callable[["Port", RawEnvelope], None]
"""A stage on the path of a message. It is called with the destination's port and the envelope."""
_MAX_CALLS_AFTER_STOP = 10
"""How often a stopped device may swallow the exception that should end it."""
_RAISED_ANYWHERE = (RecursionError, MemoryError, Unresponsive)
"""What a program can cause in any line of the engine, even with a message half out of its inbox."""


class Port:
    """The connection of one device to the network: it copies, numbers and reports messages.

    The port outlives a crash of its device, and is the `owner` of all the device's tasks.
    """

    __slots__ = (
        "arriving",
        "device",
        "empty_polls",
        "ended",
        "finished_sends",
        "has_started",
        "inbox",
        "index",
        "is_on_run_thread",
        "known_message_types",
        "last_arrival_from",
        "last_received",
        "latency",
        "main_task",
        "medium",
        "polled_at",
        "reachable",
        "receipts",
        "receive_listeners",
        "scheduler",
        "send_listeners",
        "simulation",
        "ticks_ahead",
        "timeout",
        "timing",
        "transmit",
        "transport",
        "waiters",
    )

    def __init__(self, index: int, medium: Medium, simulation: _PortHost) -> None:
        self.index = index
        self.medium = medium
        self.simulation = simulation

        # Shortcuts for the hot path. The collections are shared, and are never replaced.
        self.scheduler = simulation.scheduler
        self.transport = simulation.transport
        self.send_listeners = simulation.observers.listeners["send"]
        self.receive_listeners = simulation.observers.listeners["receive"]
        self.known_message_types = self.transport.known_message_types

        self.device: Any = None
        self.main_task: Task | None = None  # the task that executes `run` of the device
        self.has_started = False
        self.ended = False
        self.reachable = self.transport.ports  # the ports that it can send to, by index
        self.last_received: RawEnvelope | None = None
        self.finished_sends = 0  # calls of `send` that have passed their message on
        self.receipts = 0

        # The rest is the state that the timing model keeps for each device.
        self.inbox: list[RawEnvelope] = []
        self.arriving: list[RawEnvelope] = []  # messages that are not in the inbox yet
        self.waiters: list[Task] = []  # the tasks that wait for a message
        self.last_arrival_from: dict[Any, int] = {}  # by sender, to keep a FIFO channel in order
        self.empty_polls = 0  # how often the inbox was found empty in this round
        self.polled_at = -1  # when it was last found empty, where there are no rounds
        self.ticks_ahead = 0  # ticks that have passed for this device alone, in early timeouts
        self.timeout: tuple[int, int] | None = None  # start and duration, in `wait_for_message`
        self.connect_medium()

    # -- the path of a message

    def send(self, message: MessageStub) -> None:
        """Send a message of this device: copy its fields, count it and pass it to its channel."""
        # This is the hot path. It is one function, because extra calls would slow every message.
        transport = self.transport
        is_on_run_thread = self.is_on_run_thread
        draw_latency = self.latency
        transmit = self.transmit
        if not is_on_run_thread():
            self.simulation.check_thread()

        # Copy the fields. If all of them are immutable ("plain"), a shallow copy is enough.
        cls = type(message)
        if cls in self.known_message_types:
            fields = message.__dict__.copy()
            is_plain = True
            for value in fields.values():
                if type(value) not in IMMUTABLE_TYPES:
                    fields = copy_fields(fields)
                    is_plain = False
                    break
        else:
            fields = transport.check_and_copy(self.index, message)
            is_plain = False

        serial = transport.sent + 1
        transport.sent = serial
        # `is` rather than `==`, so that True or 1.0 does not pass for the index 1.
        if fields.get("_source") is not self.index:
            transport.address_checker.check_sender(cls, fields)
        destination = fields.get("_destination")
        now = self.scheduler.now
        arrives = now + draw_latency()
        # The fields of an `Envelope`, as a plain tuple.
        envelope = (arrives, serial, self.index, destination, cls, fields, is_plain, now)
        try:
            target = self.reachable[destination]
        except KeyError, TypeError:  # no such neighbor, or not even a possible index
            transport.report_undeliverable(envelope)
            self.finished_sends += 1
            return

        event = ("send", now, self.index, envelope)
        try:
            for listener in self.send_listeners:
                listener(event)
        except Exception as error:
            self.simulation.observers.handle_listener_error(listener, event, error)
        transmit(target, envelope)
        self.finished_sends += 1
        if serial >= transport.max_messages:
            transport.stop_at_message_limit()

    def receive(self) -> MessageStub | None:
        """Return a message that has arrived at this device, or None."""
        is_on_run_thread = self.is_on_run_thread  # hot path: a variable is faster to call
        if not is_on_run_thread():
            self.simulation.check_thread()
        try:
            envelope = self.timing.take(self)
            return None if envelope is None else self.deliver(envelope)
        except _RAISED_ANYWHERE:
            self.transport.has_aborted_receive = True
            raise

    def receive_from(self, sources: Collection[int]) -> MessageStub | None:
        """Return the first message from one of `sources`, or None. All others stay in the inbox."""
        self.simulation.check_thread()
        try:
            envelope = self.timing.take_from(self, sources)
            return None if envelope is None else self.deliver(envelope)
        except _RAISED_ANYWHERE:
            self.transport.has_aborted_receive = True
            raise

    def deliver(self, envelope: RawEnvelope) -> MessageStub:
        """Report that the device receives a message, and return its own copy of the message."""
        self.receipts += 1
        self.last_received = envelope
        event = ("receive", self.scheduler.now, self.index, envelope)
        try:
            for listener in self.receive_listeners:
                listener(event)
        except Exception as error:
            # `listener` is the one that failed. The handler notifies those after it.
            self.simulation.observers.handle_listener_error(listener, event, error)

        # This is the hot path, so the two usual cases of `open_envelope` are written out.
        message: MessageStub
        if envelope[IS_PLAIN]:  # a shallow copy of its fields is enough
            message = new_object(envelope[CLASS])
            message.__dict__ = envelope[FIELDS].copy()
        elif envelope[CLASS] in self.known_message_types:
            message = new_object(envelope[CLASS])
            message.__dict__ = copy_fields(envelope[FIELDS])
        else:
            message = open_envelope(envelope)
        return message

    # -- waiting

    def wait_for_next_round(self) -> None:
        """Suspend the running task of this device until its next round."""
        # Hot path: the caller is nearly always the main task, which needs no `current_task`.
        task = self.main_task
        is_on_run_thread = self.is_on_run_thread
        if task is None or self.scheduler.current is not task or not is_on_run_thread():
            task = self.current_task()
        self.timing.wait_for_round(self, task)

    def current_task(self) -> Task:
        """Return the running task. Raises `StudentError` unless it belongs to this device."""
        # Hot path: the caller is nearly always the main task.
        task = self.main_task
        is_on_run_thread = self.is_on_run_thread
        if task is not None and self.scheduler.current is task and is_on_run_thread():
            return task

        task = self.scheduler.current_task()
        if task is None or task.owner is not self:
            self.simulation.check_thread()
            caller = "code outside its run()" if task is None else f"device {task.owner.index}"
            raise StudentError(
                f"the medium of device {self.index} is waited on by {caller}",
                "a device may wait only on its own medium, and only inside run() or its threads",
            )
        return task

    def wake(self) -> None:
        """Wake the tasks that wait for a message."""
        waiters = self.waiters
        if waiters:
            self.waiters = []
            for task in waiters:
                self.scheduler.wake(task)

    def waiting_location(
        self, is_provided: ProvidedCodeTest = never_provided
    ) -> SourceLocation | None:
        """Return the line of the student's code at which the main task is suspended, if any."""
        task = self.main_task
        if task is None or task.coroutine is None:
            return None
        return location_of_frames(task.coroutine.frames(), is_provided)

    # -- the device and its medium

    def run_main(self) -> None:
        """Run the device from its beginning. This is the body of its main task."""
        self.has_started = True
        run = self.simulation.live_main
        if run is None or _is_coroutine_or_generator(self.device.run):
            run = run_device
        try:
            run(self.device)
            if self.simulation.after_run is not None:
                self.simulation.after_run(self)
        except SystemExit as exit_request:
            # `sys.exit` ends only this device. Python would print a text that is passed to it.
            if isinstance(exit_request.code, str):
                self.simulation.log(self.index, exit_request.code)

    def connect(self, timing: _PortTiming, transmit: Transmit) -> None:
        """Set the timing model, and the function that takes a message to another port."""
        self.timing = timing
        self.latency = timing.latency
        self.transmit = transmit

    def connect_medium(self) -> None:
        """Connect the medium to the run, and let its most frequent calls come straight here."""
        self.connect_medium_to(cast(EmulatorStub, self.simulation))
        medium = self.medium
        medium.send = self.send  # type: ignore[method-assign]
        medium.receive = self.receive  # type: ignore[method-assign]
        medium.wait_for_next_round = self.wait_for_next_round  # type: ignore[method-assign]

    def connect_medium_to(self, emulator: EmulatorStub) -> None:
        """Undo the shortcuts of `connect_medium`, and let all calls go to `emulator`."""
        self.medium._emulator = emulator
        self.is_on_run_thread = self.scheduler.is_on_run_thread
        for name in ("send", "receive", "wait_for_next_round"):
            vars(self.medium).pop(name, None)

    def disconnect_medium(self) -> None:
        """Let every further call of the device's medium end the task that makes it."""
        stub = StoppedDeviceStub(self.simulation)
        self.connect_medium_to(stub)
        if not self.simulation.old_rules.stopped_device_may_go_on:
            # The program may have kept `send` or `receive` in a variable. Both begin with this
            # call, so replacing it stops them at no cost to the hot path.
            self.is_on_run_thread = stub.end_task


class ControlledPort(Port):
    """A port at which the run intervenes: to count steps, to pause the device, or to let it lie.

    It is a class of its own so that other runs do not pay for these checks.
    """

    __slots__ = ("byzantine_behavior", "is_about_to_crash", "pause_injector", "task_ending_batch")

    def __init__(self, index: int, medium: Medium, simulation: _PortHost) -> None:
        super().__init__(index, medium, simulation)
        self.byzantine_behavior: Liar | None = None
        self.pause_injector: _DeviceFaults | None = None  # None if the device is never paused
        self.is_about_to_crash = False  # true during a `StepCompletion`
        self.task_ending_batch: Task | None = None
        """A task whose `receive_all` returns early, to handle those messages before a pause."""
        injector = simulation.fault_injector
        if injector is not None:
            self.byzantine_behavior = injector.byzantine_behaviors.get(index)
            if injector.has_pauses(index):
                self.pause_injector = injector

    def run_main(self) -> None:
        """Run the device. If it starts out paused, wait until the pause is over."""
        if self.pause_injector is not None:
            self.pause_injector.wait_out_pause(self)
        super().run_main()
        if self.is_about_to_crash:  # which a device that has ended could not do
            self.scheduler.interrupt()

    def send(self, message: MessageStub) -> None:
        """Send a message as one step of the run. A Byzantine device may send others instead."""
        simulation = self.simulation
        messages: Iterable[MessageStub] = (message,)
        if self.byzantine_behavior is not None:
            simulation.check_thread()
            check_message(message)
            # The behavior may change the message, but the device's own object must stay as it is.
            injector = simulation.fault_injector
            assert injector is not None  # The behavior has come from it.
            messages = injector.apply_byzantine_behavior(self.index, copy_message(message))
        for outgoing in messages:
            if self.pause_injector is not None:
                self._wait_out_pause(self.pause_injector)
            self.timing.before_send(self)
            super().send(outgoing)
            simulation.count_step(None)  # no receiver, because this step is a send

    def receive(self) -> MessageStub | None:
        """Return a message that has arrived, or None.

        If the user has picked the next message to be received, all others have to wait for it.
        """
        simulation = self.simulation
        if self.task_ending_batch is not None and self.task_ending_batch is self.scheduler.current:
            self.task_ending_batch = None
            return None
        if self.pause_injector is not None:
            self._wait_out_pause(self.pause_injector)
        if simulation.picked_serial:
            if simulation.must_wait_for_pick(self):
                self.timing.record_empty_poll(self)
                return None
            self.scheduler.after_wait()  # It may have let another device go first.
        return super().receive()

    def receive_from(self, sources: Collection[int]) -> MessageStub | None:
        """Return the first message from one of `sources`, or None, once any pause is over."""
        self.scheduler.after_wait()
        return super().receive_from(sources)

    def _wait_out_pause(self, injector: _DeviceFaults) -> None:
        simulation = self.simulation
        if not (simulation.in_rounds and simulation.old_rules.paused_device_may_go_on):
            injector.wait_out_pause(self)

    def deliver(self, envelope: RawEnvelope) -> MessageStub:
        """Return the device's copy of a message, and count its receipt as a step."""
        message = super().deliver(envelope)
        self.simulation.count_step(self)
        return message

    def wait_for_next_round(self) -> None:
        """Wait for the next round, and also for any slowdown or pause of the device."""
        if self.pause_injector is None:
            super().wait_for_next_round()
        else:
            self.pause_injector.wait_with_slowdown(self)


class StoppedDeviceStub(EmulatorStub):
    """The emulator of a stopped device: every call that would have an effect ends the calling task.

    A bare ``except:`` may swallow the exit again and again, so after a few calls the task is
    suspended for good.
    """

    def __init__(self, simulation: _PortHost) -> None:
        self._simulation = simulation
        self._calls = 0

    def end_task(self, *arguments: Any, **keywords: Any) -> Any:
        """End the calling task, or suspend it for good if it keeps swallowing `Killed`.

        This stands in for many methods of an emulator, so it accepts and ignores any arguments.
        """
        scheduler = self._simulation.scheduler
        is_outside_task = scheduler.current_task() is None  # where `Killed` would escape
        if is_outside_task and not self._simulation.old_rules.stopped_device_may_go_on:
            hint = "let each device use only its own medium, and only while it runs"
            raise StudentError("it uses the medium of a device that has stopped", hint)
        self._calls += 1
        if self._calls <= _MAX_CALLS_AFTER_STOP:
            raise Killed
        return scheduler.suspend()

    queue = dequeue = dequeue_from = await_message = await_from = done = end_task
    set_timer = log = note = draw = enter = end_task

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
        """Return the number of the round, or the virtual time in seconds."""
        return self._simulation.now()

    @property
    def ids(self) -> list[int]:
        """The indices of all devices."""
        return self._simulation.ids


class Serializer(Protocol):
    """A stage that carries messages as bytes, between devices that share no memory."""

    def pack(self, index: int, message: MessageStub) -> dict[str, Any]:
        """Convert a message of device `index` to bytes, and return its fields for the observers."""

    def transmit(self, target: Port, envelope: RawEnvelope) -> None:
        """Send the message that was packed last."""


@calls_program
def run_device(device: Device) -> None:
    """Call `run` of a device. Raises `StudentError` if it is a generator or a coroutine.

    Calling such a method executes none of its code, so the device would silently do nothing.
    """
    result: object = device.run()  # type: ignore[func-returns-value]
    if not isinstance(result, (Coroutine, Generator)):
        return
    if _is_coroutine_or_generator(device.run):
        result.close()  # or Python would warn that it was never awaited
        raise StudentError(
            "run() did not start, because it is a generator or a coroutine",
            "write it as an ordinary method: without async, await and yield",
        )


def _is_coroutine_or_generator(method: object) -> bool:
    return iscoroutinefunction(method) or isgeneratorfunction(method)


def check_message(message: object) -> None:
    """Raise `StudentError` unless the object that a device sends is a `MessageStub`."""
    if isinstance(message, type):
        name = message.__name__
        raise StudentError(
            f"the class {name} was sent instead of a message", f"send an object: {name}(…)"
        )
    if isinstance(message, MessageStub):
        return
    if type(message).__module__ == "builtins":
        raise StudentError(
            f"{describe_type(message)} was sent, which is not a message",
            "send an object of a class that extends MessageStub",
        )
    name = type(message).__name__
    raise StudentError(f"{name} must extend MessageStub", f"class {name}(MessageStub):")
