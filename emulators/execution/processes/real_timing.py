"""The timing of a device that has a process to itself, while the others run in other processes.

The device runs by the real clock. Its messages are serialized and handed to a transport. Loss,
duplication and latency from a scenario are drawn by the sender.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

import msgspec

from emulators.engine.events.envelopes import ARRIVES, SENT, SERIAL, RawEnvelope
from emulators.engine.kernel.decisions import Seeded
from emulators.engine.kernel.scheduler import Task
from emulators.engine.scenarios.network import Network, only_clocks
from emulators.engine.simulation.device_lifecycle import (
    stable_attributes,
    unstorable_attribute_error,
)
from emulators.engine.simulation.port import Port
from emulators.engine.simulation.simulation import Simulation
from emulators.engine.simulation.timing.event_timing import POLL_DELAY_RANGE, ROUND_WAIT_RANGE
from emulators.execution.processes.codec import Codec, MalformedMessage, NotSerializable
from emulators.execution.processes.history import DeviceHistory
from emulators.execution.processes.process_timing import LOST_LATENCY, ProcessTiming
from emulators.execution.processes.real_time_scheduler import NEVER, RealTimeScheduler
from emulators.execution.processes.rendezvous import GreetingKind, Rendezvous
from emulators.execution.processes.separate_memory import IsolatedDeviceFactory, derive_seed
from emulators.execution.processes.transport import FrameTransport, MessageFrame
from emulators.support.base.clock import running_time
from emulators.support.base.errors import Failure, StudentError
from emulators.support.base.source_locations import location_of_function

_MESSAGE_NUMBER_BITS = 32
"""The low bits of a message number, which count the messages of one incarnation of the sender. The
higher bits count its restarts."""
_encode_frame = msgspec.msgpack.Encoder().encode
_decode_frame = msgspec.msgpack.Decoder(MessageFrame).decode


def first_message_number(life: int) -> int:
    """Return the number from which a device counts its messages after `life` restarts.

    The restarts go into the high bits, so that a restarted device never reuses a number.
    """
    return life << _MESSAGE_NUMBER_BITS


@dataclass
class ProcessSetup:
    """Everything that the device of a process needs from its surroundings."""

    index: int
    transport: FrameTransport
    """Reaches the devices in other processes."""
    seed: int
    address_updates: list[dict[int, str]] = field(default_factory=list, kw_only=True)
    """The new addresses of restarted devices. Another thread adds them."""
    incarnation: int = 0
    """How often the device has been restarted."""
    start_time: float | None = None
    """For a restarted device, the `device_time` at the start of the run."""
    history: DeviceHistory | None = None
    """Records the run, so that the simulator can replay it."""
    stable_storage: bytes = b""
    """For a restarted device, its stable storage from before the crash."""
    save_stable: Callable[[bytes], object] | None = None
    """Saves the stable storage for the next restart. None if there will be no restart."""
    on_storage_failure: Callable[[Failure], object] = lambda failure: None
    """Called with the failure report for an attribute that cannot be stored."""
    faults: Network = field(default_factory=Network)
    """The loss, duplication and latency that the sender adds to its messages."""
    rendezvous: Rendezvous | None = None
    on_end: Callable[[], object] = lambda: None
    """Called when the `run` method of the device has ended."""
    before_waiting: Callable[[], object] = lambda: None
    """Called before each wait, and when a task has ended."""

    def build(
        self, number_of_devices: int, kind: IsolatedDeviceFactory, **options: Any
    ) -> RealTiming:
        """Create a `Simulation` with `options` that runs only this device, and return its timing.

        `kind` constructs the device.
        """
        choices = Seeded(derive_seed(self.seed, self.index))
        scheduler = RealTimeScheduler(choices, self.index, number_of_devices, self.history)
        if self.start_time is not None:  # a restarted device joins a run that is under way
            scheduler.start_time = self.start_time
            scheduler.now = scheduler.unique_time(scheduler.clock())
        if self.history is not None:
            options["observers"] = [*options.get("observers", ()), self.history]
        simulation = Simulation(
            number_of_devices,
            kind,
            timing=lambda simulation: RealTiming(simulation, kind, setup=self),
            seed=self.seed,
            fifo=self.faults.fifo,
            network=only_clocks(self.faults),  # `RealTiming` adds the faults of messages itself
            scheduler=scheduler,
            **options,
        )
        if self.history is not None:
            if not simulation.ports[self.index].ended:  # its constructor has not failed
                self.history.log_start(scheduler.now, self.stable_storage)
            # The process may be killed before it begins, but a replay still constructs its device.
            self.history.publish()
        assert isinstance(simulation.timing, RealTiming)
        return simulation.timing


class RealTiming(ProcessTiming):
    """Timing by the real clock and the real network, plus the faults that the sender adds."""

    scheduler: RealTimeScheduler

    def __init__(
        self, simulation: Simulation, kind: IsolatedDeviceFactory, setup: ProcessSetup
    ) -> None:
        """Set up the device that `setup` describes. `kind` is the factory that constructs it."""
        super().__init__(simulation, kind)
        self._setup = setup
        self.index = setup.index
        self.transport = setup.transport
        self.history = setup.history
        self.largest_inbox = 0
        self.was_interrupted = False
        """Whether code that kept running after the end of the run had to be interrupted."""
        self._storage: StableStorage | None = None
        self._message_number_base = first_message_number(setup.incarnation)
        self.faults = SenderFaults(setup.faults, setup.index, setup.seed)
        # The simulation asks for a latency for each message, which is where its loss is decided.
        self.latency = self._draw_and_log_loss

        scheduler = self.scheduler
        draw_round_wait = self.faults.between(*ROUND_WAIT_RANGE)
        self.round_duration = lambda: scheduler.actual_duration(draw_round_wait())
        scheduler.wait = self._wait_for_frames
        self.deadlock_detector.may_stop = lambda: False  # only the replay sees all devices
        self._report_task_end = scheduler.on_task_end
        scheduler.on_task_end = self._on_task_end

    # -- the device

    def is_local(self, index: int) -> bool:
        """Return whether device `index` runs in this process."""
        return index == self.index

    def begin(self) -> None:
        """Start the device. If it is being restarted, restore its stable storage first."""
        setup = self._setup
        codec = self.codecs[self.index]
        device = self.simulation.ports[self.index].device
        restore_stable_storage(device, codec, setup.stable_storage)
        if setup.save_stable is not None:
            self._storage = StableStorage(codec, setup.save_stable)
        self._update_storage()
        if setup.incarnation == 0:  # a restarted device runs at once, without a staggered start
            super().begin()

    def _update_storage(self) -> None:
        """Save the stable attributes of the device if they have changed.

        An attribute that cannot be stored is reported as a failure of the device.
        """
        if self._storage is None:
            return
        device = self.simulation.ports[self.index].device
        try:
            self._storage.update(device)
        except StudentError as error:
            location = location_of_function(type(device).run)
            when = self.describe_time()
            failure = Failure(self.index, when, str(error), location, hint=error.hint)
            self._setup.on_storage_failure(failure)

    def finish_run(self) -> None:
        """Report that the device has ended. Its threads keep running until all devices have."""
        self._setup.on_end()

    def _on_task_end(self, task: Task, error: BaseException | None) -> None:
        """Report the end of a task to the simulation, unless we interrupted it ourselves.

        The process may be idle from now on, so this also calls the hook that precedes each wait.
        """
        if not self.was_interrupted:
            self._report_task_end(task, error)
            self._setup.before_waiting()

    def is_idle(self) -> bool:
        """Return whether only a message can wake the device. Any thread may call this."""
        return self.scheduler.waits_forever or self.simulation.closed

    def collect_statistics(self) -> dict[str, Any]:
        """Return the statistics of this device, such as the number of messages sent."""
        statistics = self.simulation.statistics
        statistics.largest_inbox = self.largest_inbox
        statistics.time = self.scheduler.now
        return statistics.as_dict()

    # -- sending

    def _draw_and_log_loss(self) -> int:
        """Draw whether the next message is lost, log that, and return a latency for its envelope.

        The result is `LOST_LATENCY` for a lost message. Otherwise it is 0, because only the
        receiver learns the real latency, and logs it as the time of arrival.
        """
        if self.faults.draw_loss():
            if self.history is not None:
                self.history.log_decision(self.scheduler.now, LOST_LATENCY)
            return LOST_LATENCY
        if self.history is not None:
            message_number = self._message_number_base + self.simulation.sent
            self.history.log_flight(self.scheduler.now, message_number)
        return 0

    def should_duplicate(self) -> bool:
        """Draw whether the message that is being sent arrives twice, and log that."""
        if not self.faults.can_duplicate:
            return False
        is_duplicated = self.faults.draw_duplicate()
        if self.history is not None:
            self.history.log_decision(self.scheduler.now, int(is_duplicated))
        return is_duplicated

    def send_packed(self, target: Port, envelope: RawEnvelope) -> None:
        """Hand the packed message to the transport, or deliver it if it is for this device.

        The message itself is in `outgoing_bytes`, where `pack` has left it.
        """
        sent = envelope[SENT]
        delay = self.faults.draw_delay(target.index)
        # This process may be killed at any time, so its storage and its history must be safe
        # before another device can see the message.
        self._update_storage()
        clock = None
        if self.history is not None:
            clock = self.history.clock
            self.history.publish()
        number = self._message_number_base + envelope[SERIAL]
        if target.index == self.index:
            self._deliver(self.index, number, sent, delay, self.outgoing_bytes, clock)
            return
        # A tuple with the fields of a `MessageFrame` is encoded in the same way as one.
        frame = _encode_frame((number, sent, delay, msgspec.Raw(self.outgoing_bytes), clock))
        while self._setup.address_updates:
            self.transport.connect(self._setup.address_updates.pop(0))
        self.scheduler.waiting = True  # sending may block until the receiver reads
        self.transport.send(target.index, frame)
        self.scheduler.waiting = False

    # -- rendezvous with devices on other machines

    def wait_for_others(self, patience: float) -> None:
        """Wait until the devices on all other machines have connected.

        `patience` is the timeout in seconds. After the timeout, the run begins without the missing
        devices. This does nothing if all devices are on this machine.
        """
        rendezvous = self._setup.rendezvous
        if rendezvous is None:
            return
        rendezvous.greet(GreetingKind.HELLO)
        deadline = running_time() + patience
        while rendezvous.absent and not self.scheduler.stop_reason:
            seconds_left = deadline - running_time()
            if seconds_left <= 0:
                break
            self._wait_for_frames(seconds_left)
        rendezvous.begin()

    def say_goodbye(self) -> None:
        """Tell the devices on other machines that this device has ended normally."""
        if self._setup.rendezvous is not None:
            self._setup.rendezvous.greet(GreetingKind.BYE)

    # -- receiving

    def pause_between_polls(self, port: Port) -> None:
        """Suspend the running task briefly, but no longer than until the next message arrives."""
        now = self.scheduler.now
        # The inbox can hold messages that the scenario delays beyond the present.
        future_arrivals = (envelope[ARRIVES] for envelope in port.inbox if envelope[ARRIVES] > now)
        next_arrival = min(future_arrivals, default=None)
        self.scheduler.pause_until_message(*POLL_DELAY_RANGE, until=next_arrival)

    def wake_at(self, port: Port, time: int) -> None:
        """Wake the tasks that wait for a message on `port` at `time`.

        If the scheduler can safely jump to that time, they are woken at once. Otherwise a timer is
        set.
        """
        if self.scheduler.advance_to(time):
            port.wake()
        else:
            super().wake_at(port, time)

    def _wait_for_frames(self, timeout: float | None) -> None:
        """Wait at most `timeout` seconds for frames, and handle those that have arrived."""
        self._update_storage()
        self._setup.before_waiting()
        for sender, data in self.transport.wait(timeout):
            self._receive_frame(sender, data)

    def _receive_frame(self, sender: int, data: bytes) -> None:
        """Handle a frame with a message or a greeting. Drop and count any other frame.

        With greetings, devices on different machines find each other and align their clocks.
        """
        try:
            frame = _decode_frame(data)
            self._check_frame(sender, frame)
            if frame.number > 0:  # a message, because a greeting has the number 0
                message = frame.message
                self._deliver(sender, frame.number, frame.sent, frame.delay, message, frame.clock)
            elif self._setup.rendezvous is None:
                raise MalformedMessage("a greeting, but all devices are on this machine")
            else:
                self.scheduler.catch_up(frame.sent)
                self._setup.rendezvous.receive_greeting(sender, frame)
        except MalformedMessage, msgspec.MsgspecError, UnicodeDecodeError, RecursionError:
            self.transport.dropped["frames that are not messages of this exercise"] += 1

    def _check_frame(self, sender: int, frame: MessageFrame) -> None:
        """Raise `MalformedMessage` if no device of this run could have sent the frame."""
        number_of_devices = self.simulation.statistics.devices
        sender_exists = 0 <= sender < number_of_devices
        times_are_possible = 0 <= frame.sent < NEVER and 0 <= frame.delay < NEVER
        if not (sender_exists and times_are_possible):
            raise MalformedMessage("numbers out of range")
        if frame.clock is not None and len(frame.clock) != number_of_devices:
            raise MalformedMessage("a different number of devices")

    def _deliver(
        self,
        sender: int,
        number: int,
        sent: int,
        delay: int,
        data: bytes | msgspec.Raw,
        clock: list[int] | None,
    ) -> None:
        """Put a message into the inbox of the device, and log its arrival.

        `number` and `clock` are the sender's message number and vector clock. `sent` is the time of
        sending, and `delay` the latency that the scenario adds, both in ticks.
        """
        cls, fields, is_plain = self.unpack(self.index, data)
        port = self.simulation.ports[self.index]
        arrives = self.scheduler.arrival_time(sent, delay)
        if self.fifo and arrives <= port.last_arrival_from.get(sender, 0):
            # The message must not overtake an earlier one that has a longer delay.
            arrives = self.scheduler.unique_time(port.last_arrival_from[sender] + 1)
        if self.history is not None:
            self.history.log_arrival(sender, number, arrives, clock)
        # Hot path: a plain tuple with the fields of an `Envelope`.
        envelope = (arrives, number, sender, self.index, cls, fields, is_plain, sent)
        self.put(port, envelope)
        if len(port.inbox) > self.largest_inbox:
            self.largest_inbox = len(port.inbox)
        self.scheduler.end_pauses(arrives)  # a task that pauses between polls can now receive it


class SenderFaults:
    """Draws the loss, duplication and latency of the messages that device `index` sends."""

    def __init__(self, network: Network, index: int, seed: int) -> None:
        rng = Seeded(derive_seed(seed, f"fate {index}"))
        self.between = rng.between
        """`between(low, high)` returns a function that draws from that range."""
        self.can_duplicate = network.duplicate > 0
        self._random = rng.random
        self._network = network
        self._index = index
        latency = network.latency
        self._draw_latency = latency.make_sampler(rng, in_rounds=False) if latency else None

    def draw_loss(self) -> bool:
        """Draw whether the next message is lost."""
        return self._network.loss > 0 and self._random() < self._network.loss

    def draw_duplicate(self) -> bool:
        """Draw whether the next message is sent twice."""
        return self._random() < self._network.duplicate

    def draw_delay(self, destination: Any) -> int:
        """Draw the additional latency of the next message, in ticks."""
        if self._draw_latency is None:
            return 0
        if destination == self._index and not self._network.delay_self:
            return 0
        return self._draw_latency()


# -- stable storage


class StableStorage:
    """Saves the attributes that the class of a device declares as `stable`, for a restart.

    A process that is killed loses its memory, so `save` passes the bytes to the supervisor.
    """

    def __init__(self, codec: Codec, save: Callable[[bytes], object]) -> None:
        self._codec = codec
        self._save = save
        self._last_saved = b""
        self._reported_attributes: set[str] = set()

    def update(self, device: Any) -> None:
        """Save the stable attributes of the device if they have changed.

        If an attribute cannot be stored, the others are saved all the same, and then `StudentError`
        is raised. That happens only once for each attribute.
        """
        encoded_attributes = {}
        error = None
        for name in stable_attributes(device):
            try:
                encoded_attributes[name] = self._codec.encode_value(getattr(device, name))
            except NotSerializable:
                if name not in self._reported_attributes:
                    self._reported_attributes.add(name)
                    error = unstorable_attribute_error(device, name)
        if encoded_attributes:
            data = self._codec.encode_value(encoded_attributes)
            if data != self._last_saved:
                self._last_saved = data
                self._save(data)
        if error is not None:
            raise error


def restore_stable_storage(device: Any, codec: Codec, stable: bytes) -> None:
    """Set the attributes of a restarted device from `stable`, which `StableStorage` has saved.

    `stable` is empty if nothing has been saved.
    """
    if not stable:
        return
    for name, encoded_value in codec.decode_value(stable).items():
        setattr(device, name, codec.decode_value(encoded_value))
