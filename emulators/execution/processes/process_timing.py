"""What the timings of a run in real processes and of its replay have in common.

In both, devices start one after another, and messages travel as bytes.
"""

from __future__ import annotations

from functools import partial
from typing import Any

from emulators.engine.events.copies import all_immutable, copy_fields, message_fields
from emulators.engine.events.envelopes import ARRIVES, SENT, RawEnvelope
from emulators.engine.inspection.attributes import has_slots_or_is_frozen
from emulators.engine.simulation.port import Port
from emulators.engine.simulation.simulation import Simulation
from emulators.engine.simulation.timing.event_timing import EventTiming
from emulators.execution.processes.separate_memory import IsolatedDeviceFactory
from emulators.execution.processes.transport import MAX_FRAME_BYTES
from emulators.MessageStub import MessageStub
from emulators.support.base.errors import StudentError
from emulators.support.base.time_units import seconds, ticks

LOST_LATENCY = -1
"""The latency that marks a message as lost."""

_CLOCK_READ_SECONDS = 0.0001
"""How long a device pauses when it reads the clock."""
_MAX_MESSAGE_BYTES = MAX_FRAME_BYTES - (1 << 20)
"""The size of the largest message, which leaves space for the rest of its frame."""


class ProcessTiming(EventTiming):
    """The base class of the live and the replayed timing of real processes.

    It also acts as the serializer of the simulation. To send a message, the simulation calls `pack`
    and then `transmit`.
    """

    def __init__(self, simulation: Simulation, devices: IsolatedDeviceFactory) -> None:
        """Set up `simulation` to use the devices' topology, and this object as its serializer."""
        super().__init__(simulation)
        self.codecs = devices.codecs
        self.outgoing_bytes = b""
        """The message that is being sent, as `pack` has encoded it."""
        self.scheduler.clock_read_duration = ticks(_CLOCK_READ_SECONDS)
        simulation.graph = devices.graph
        simulation.serializer = self

    @property
    def has_common_clock(self) -> bool:
        """False, because each process has its own clock."""
        return False

    def begin(self) -> None:
        """Start the devices one tick apart, so that no two events have the same time."""
        scheduler = self.scheduler
        number_of_devices = len(self.simulation.ports)
        while scheduler.ready:
            task: Any = scheduler.ready.popleft()
            # Replace the immediate start of the task with a timer that wakes it.
            # A device acts only at ticks that equal its index modulo the number of devices.
            start_time = number_of_devices + task.owner.index
            scheduler.call_at(start_time, partial(scheduler.wake, task))

    def describe_time(self) -> str:
        """Describe the present time for a failure report. It is real, also in a replay."""
        return f"at {seconds(self.scheduler.now):.4f} seconds"

    def pack(self, index: int, message: MessageStub) -> dict[str, Any]:
        """Encode a message of device `index` into `outgoing_bytes`, and return its fields."""
        cls = type(message)
        fields = message_fields(message)
        if not all_immutable(map(type, fields.values())):
            # Only a check: if the receiver could not copy a field, the sender gets the error.
            copy_fields(fields)
        self.outgoing_bytes = self.codecs[index].encode(cls, fields)
        size = len(self.outgoing_bytes)
        if size > _MAX_MESSAGE_BYTES:
            raise StudentError(
                f"the message is too large for real processes: {size:,} bytes; the "
                f"limit is {_MAX_MESSAGE_BYTES:,}",
                "send it in several messages",
            )
        return fields

    def unpack(self, index: int, data: Any) -> tuple[type[MessageStub], dict[str, Any], bool]:
        """Decode a message for device `index`.

        Return its class, its fields, and whether it is plain: an ordinary object whose fields are
        all immutable.
        """
        cls, fields = self.codecs[index].decode(data)
        is_plain = all_immutable(map(type, fields.values())) and not has_slots_or_is_frozen(cls)
        return cls, fields, is_plain

    def transmit(self, target: Port, envelope: RawEnvelope) -> None:
        """Send the message that was packed last, and perhaps a duplicate. Either may be lost."""
        if not self.should_duplicate():
            self._send_unless_lost(target, envelope)
            return
        duplicate = self.simulation.duplicate_message(target.index, envelope)
        self._send_unless_lost(target, envelope)
        # The duplicate gets a latency of its own, so rebuild it with a new arrival time.
        _, serial, sender, destination, cls, fields, is_plain, sent = duplicate
        arrives = sent + self.simulation.timing.latency()
        duplicate = (arrives, serial, sender, destination, cls, fields, is_plain, sent)
        self._send_unless_lost(target, duplicate)

    def _send_unless_lost(self, target: Port, envelope: RawEnvelope) -> None:
        """Send the packed message, or record its loss if its latency is `LOST_LATENCY`."""
        if envelope[ARRIVES] - envelope[SENT] == LOST_LATENCY:
            self.simulation.record_loss(target.index, envelope, "loss")
        else:
            self.send_packed(target, envelope)

    def should_duplicate(self) -> bool:
        """Decide whether the message that is being sent arrives twice."""
        raise NotImplementedError

    def send_packed(self, target: Port, envelope: RawEnvelope) -> None:
        """Send `outgoing_bytes` to the device of the port `target`."""
        raise NotImplementedError
