"""Timing of a device in a process of its own; the other devices run in other processes.

The device runs by the real clock. What it sends is serialized and handed to a transport.
"""

from __future__ import annotations

import time
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any

import msgspec

from emulators.base.errors import Failure, StudentError
from emulators.base.source_locations import location_of_function
from emulators.events.envelopes import RawEnvelope
from emulators.kernel.decisions import Seeded
from emulators.kernel.scheduler import Task
from emulators.kernel.time_units import seconds
from emulators.processes.codec import Codec, MalformedMessage, NotSerializable
from emulators.processes.history import DeviceHistory
from emulators.processes.process_timing import LOST_LATENCY, ProcessTiming
from emulators.processes.real_time_scheduler import NEVER, RealTimeScheduler
from emulators.processes.rendezvous import GreetingKind, Rendezvous
from emulators.processes.separate_memory import IsolatedDeviceFactory, derive_seed
from emulators.processes.transport import FrameTransport, MessageFrame
from emulators.scenarios.network import Network, only_clocks
from emulators.simulation.device_lifecycle import stable_attributes, unstorable_attribute_error
from emulators.simulation.port import Port
from emulators.simulation.simulation import Simulation
from emulators.simulation.timing.event_timing import POLL_DELAY_RANGE, ROUND_WAIT_RANGE

_LIFE = 32
"""Bits of a message's number within one life of its sender; the others count the lives."""
_encode = msgspec.msgpack.Encoder().encode
_decode = msgspec.msgpack.Decoder(MessageFrame).decode


def first_message_number(life: int) -> int:
    """Return the first message number of a device that was restarted `life` times."""
    return life << _LIFE


@dataclass
class ProcessSetup:
    """Surroundings of device `index`, which reaches the devices in other processes by `transport`.

    `faults` has the loss, duplication and latency that the sender adds to each message. `history`
    records the run, so that the simulator can execute it again. A device that was restarted has a
    `life` above 0, the start of the run in `start_time` (by this machine's performance counter), and its
    `stable` storage as bytes. `save_stable` keeps that storage for the next restart; None if there
    is none. `on_storage_failure` takes the report of an attribute that cannot be stored.
    `on_end` is called when `run` of the device has ended, `before_waiting` before each wait.
    """

    index: int
    transport: FrameTransport
    seed: int
    incarnation: int = 0
    start_time: float | None = None
    history: DeviceHistory | None = None
    stable_storage: bytes = b""
    save_stable: Callable[[bytes], object] | None = None
    on_storage_failure: Callable[[Failure], object] = lambda failure: None
    faults: Network = field(default_factory=Network)
    rendezvous: Rendezvous | None = None
    on_end: Callable[[], object] = lambda: None
    before_waiting: Callable[[], object] = lambda: None

    def build(
        self, number_of_devices: int, kind: IsolatedDeviceFactory, **options: Any
    ) -> RealTiming:
        """Construct the device in a `Simulation` with these options; return its timing."""
        choices = Seeded(derive_seed(self.seed, self.index))
        scheduler = RealTimeScheduler(choices, self.index, number_of_devices, self.history)
        if self.start_time is not None:
            scheduler.start_time = self.start_time
            scheduler.now = scheduler.unique_time(scheduler.clock())
        if self.history is not None:
            options["observers"] = [*options.get("observers", ()), self.history]
        simulation = Simulation(
            number_of_devices,
            kind,
            timing=lambda run: RealTiming(run, kind, self),
            seed=self.seed,
            fifo=self.faults.fifo,
            network=only_clocks(self.faults),
            scheduler=scheduler,
            **options,
        )
        assert isinstance(simulation.timing, RealTiming)
        return simulation.timing


class RealTiming(ProcessTiming):
    """Timing by the real clock and the real network, to which only the sender's faults add."""

    scheduler: RealTimeScheduler

    def __init__(
        self, simulation: Simulation, kind: IsolatedDeviceFactory, setup: ProcessSetup
    ) -> None:
        super().__init__(simulation, kind)
        self._setup = setup
        self.index, self.transport, self.history = setup.index, setup.transport, setup.history
        self.largest_inbox = 0
        self.was_interrupted = False  # code that ran on after the end of the run was interrupted
        self._storage: StableStorage | None = None
        self._first = first_message_number(setup.incarnation)
        self.faults = SenderFaults(setup.faults, setup.index, setup.seed)
        self.latency = self._log_flight
        scheduler, pause = self.scheduler, self.faults.between(*ROUND_WAIT_RANGE)
        self.round_duration = lambda: scheduler.actual_duration(pause())
        scheduler.wait = self._wait
        self._report_task_end, scheduler.on_task_end = scheduler.on_task_end, self._task_ended

    # -- the device

    def is_local(self, index: int) -> bool:
        """Return whether this is the process of a device."""
        return index == self.index

    def begin(self) -> None:
        """Give a restarted device its stable storage, and start it."""
        setup, codec = self._setup, self.codecs[self.index]
        if self.history is not None:
            self.history.log_start(self.scheduler.now, setup.stable_storage)
        restore_stable_storage(
            self.simulation.ports[self.index].device, codec, setup.stable_storage
        )
        if setup.save_stable is not None:
            self._storage = StableStorage(codec, setup.save_stable)
        self._update_storage()
        if not setup.incarnation:
            super().begin()

    def _update_storage(self) -> None:
        """Save the stable attributes of the device if they have changed."""
        if self._storage is None:
            return
        device = self.simulation.ports[self.index].device
        try:
            self._storage.update(device)
        except StudentError as error:
            place = location_of_function(type(device).run)
            failure = Failure(self.index, self.describe_time(), str(error), place, hint=error.hint)
            self._setup.on_storage_failure(failure)

    def finish_run(self) -> None:
        """Report the end of the device; its threads go on until all devices have ended."""
        self._setup.on_end()

    def _task_ended(self, task: Task, error: BaseException | None) -> None:
        if not self.was_interrupted:
            self._report_task_end(task, error)
            self._setup.before_waiting()

    def describe_time(self) -> str:
        """Return the present time in words."""
        return f"at {seconds(self.scheduler.now):.4f} seconds"

    def wait_status(self) -> tuple[bool, str]:
        """Return whether the device only waits for messages, and in words for what and where.

        May be called from another thread.
        """
        port = self.simulation.ports[self.index]
        idle, main = self.scheduler.waits_forever, port.main_task
        if not idle or main is None or port.ended:
            return idle, ""
        place = self.simulation.waiting_location(port)
        where = f" at {place}" if place else ""
        return idle, f"waits for {main.wait_reason or 'the next round'}{where}"

    def collect_statistics(self) -> dict[str, Any]:
        """Return the statistics of this device, such as the number of messages sent."""
        counted = self.simulation.statistics
        counted.largest_inbox = self.largest_inbox
        counted.time = self.scheduler.now
        return counted.as_dict()

    # -- sending

    def _log_flight(self) -> int:
        """Draw whether the next message is lost, and log that; return `LOST_LATENCY` or latency 0.

        How long a message really takes is known to its receiver, which logs its arrival.
        """
        is_lost = self.faults.draw_loss()
        if self.history is not None:
            if is_lost:
                self.history.log_decision(self.scheduler.now, LOST_LATENCY)
            else:
                self.history.log_flight(self.scheduler.now, self._first + self.simulation.sent)
        return LOST_LATENCY if is_lost else 0

    def should_duplicate(self) -> bool:
        """Draw whether the message that is being sent arrives twice, and log that."""
        if not self.faults.can_duplicate:
            return False
        duplicated = self.faults.draw_duplicate()
        if self.history is not None:
            self.history.log_decision(self.scheduler.now, int(duplicated))
        return duplicated

    def send_packed(self, target: Port, envelope: RawEnvelope) -> None:
        """Hand the bytes of a message to the transport."""
        delay = self.faults.draw_delay(target.index)
        self._update_storage()
        clock = None
        if self.history is not None:
            clock = self.history.clock
            self.history.publish()  # before another device can know of it
        number, now = self._first + envelope[1], envelope[7]
        if target.index == self.index:
            self._deliver(self.index, number, now, delay, self.outgoing_bytes, clock)
            return
        frame = _encode((number, now, delay, msgspec.Raw(self.outgoing_bytes), clock))
        self.scheduler.waiting = True  # perhaps for the other device to read
        self.transport.send(target.index, frame)
        self.scheduler.waiting = False

    # -- rendezvous with devices on other machines

    def wait_for_others(self, patience: float) -> None:
        """Wait until the devices on all machines are there, for at most `patience` seconds."""
        rendezvous = self._setup.rendezvous
        if rendezvous is None:
            return
        rendezvous.greet(GreetingKind.HELLO)
        end = time.monotonic() + patience
        while (
            rendezvous.absent
            and not self.scheduler.stop_reason
            and (left := end - time.monotonic()) > 0
        ):
            self._wait(left)
        rendezvous.begin()

    def say_goodbye(self) -> None:
        """Tell the devices on other machines that this device has ended regularly."""
        if self._setup.rendezvous is not None:
            self._setup.rendezvous.greet(GreetingKind.BYE)

    # -- receiving

    def pause_between_polls(self, port: Port) -> None:
        """Suspend the running task for a moment, or until a message arrives."""
        later = (one[0] for one in port.inbox if one[0] > self.scheduler.now)
        self.scheduler.pause_until_message(*POLL_DELAY_RANGE, min(later, default=None))

    def wake_at(self, port: Port, time: int) -> None:
        """Wake the tasks that wait for a message when it arrives."""
        if self.scheduler.advance_to(time):
            port.wake()
        else:
            super().wake_at(port, time)

    def _wait(self, timeout: float | None) -> None:
        """Wait for frames, for at most `timeout` seconds, and handle those that have arrived."""
        self._update_storage()
        self._setup.before_waiting()
        for sender, data in self.transport.wait(timeout):
            self._receive(sender, data)

    def _receive(self, sender: int, data: bytes) -> None:
        """Handle a frame that has arrived: a message or a greeting; drop and count all others."""
        try:
            frame = _decode(data)
            self._check(sender, frame)
            if frame.number > 0:
                message = frame.message
                self._deliver(sender, frame.number, frame.sent, frame.delay, message, frame.clock)
            elif self._setup.rendezvous is None:
                raise MalformedMessage("a greeting, but all devices are on this machine")
            else:
                self.scheduler.catch_up(frame.sent)
                self._setup.rendezvous.receive_greeting(sender, frame)
        except (MalformedMessage, msgspec.MsgspecError, UnicodeDecodeError, RecursionError):
            self.transport.dropped["frames that are not messages of this exercise"] += 1

    def _check(self, sender: int, frame: MessageFrame) -> None:
        number_of_devices, clock = self.simulation.statistics.devices, frame.clock
        times_are_possible = 0 <= frame.sent < NEVER and 0 <= frame.delay < NEVER
        if not (0 <= sender < number_of_devices and times_are_possible):
            raise MalformedMessage("numbers out of range")
        if clock is not None and len(clock) != number_of_devices:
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

        `number` and `clock` are the message's number and vector clock at its sender; it was `sent`
        at a time in ticks, and takes `delay` ticks longer than the real network.
        """
        cls, fields, plain = self.unpack(self.index, data)
        port = self.simulation.ports[self.index]
        arrives = self.scheduler.arrival_time(sent, delay)
        if self.fifo and arrives <= port.last_arrival_from.get(sender, 0):
            arrives = self.scheduler.unique_time(port.last_arrival_from[sender] + 1)
        if self.history is not None:
            self.history.log_arrival(sender, number, arrives, clock)
        self.put(port, (arrives, number, sender, self.index, cls, fields, plain, sent))
        if len(port.inbox) > self.largest_inbox:
            self.largest_inbox = len(port.inbox)
        self.scheduler.end_pauses(arrives)


class SenderFaults:
    """Draws the faults of messages that device `index` sends: loss, duplication, latency.

    `between` draws how long a wait for the next round lasts.
    """

    def __init__(self, network: Network, index: int, seed: int) -> None:
        random = Seeded(derive_seed(seed, f"fate {index}"))
        self.between = random.between
        self.can_duplicate = network.duplicate > 0
        self._random = random.random
        self._network, self._index = network, index
        latency = network.latency
        self._latency = latency.make_sampler(random, False) if latency else None

    def draw_loss(self) -> bool:
        """Draw whether the next message is lost."""
        return self._network.loss > 0 and self._random() < self._network.loss

    def draw_duplicate(self) -> bool:
        """Draw whether the next message is sent twice."""
        return self._random() < self._network.duplicate

    def draw_delay(self, destination: Any) -> int:
        """Draw the additional latency of the next message, in ticks."""
        if self._latency is None:
            return 0
        if destination == self._index and not self._network.delay_self:
            return 0
        return self._latency()


# -- stable storage


class StableStorage:
    """Saves the attributes of a device that its class declares as `stable`, for a restart.

    The supervisor keeps the bytes that `save` gets: a process that is killed loses its memory.
    """

    def __init__(self, codec: Codec, save: Callable[[bytes], object]) -> None:
        self._codec = codec
        self._save = save
        self._saved = b""
        self._not_storable: set[str] = set()

    def update(self, device: Any) -> None:
        """Save the attributes if they have changed.

        Raises `StudentError`, once for each attribute, if one cannot be stored.
        """
        values, problem = {}, None
        for name in stable_attributes(device):
            try:
                values[name] = self._codec.encode_value(getattr(device, name))
            except NotSerializable:
                if name not in self._not_storable:
                    self._not_storable.add(name)
                    problem = unstorable_attribute_error(device, name)
        if values:
            data = self._codec.encode_value(values)
            if data != self._saved:
                self._saved = data
                self._save(data)
        if problem is not None:
            raise problem


def restore_stable_storage(device: Any, codec: Codec, stable: bytes) -> None:
    """Set the attributes of a restarted device to those in its stable storage."""
    if stable:
        for name, value in codec.decode_value(stable).items():
            setattr(device, name, codec.decode_value(value))
