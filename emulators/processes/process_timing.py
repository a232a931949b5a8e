"""What the timings of a live run and of its replay have in common."""

from __future__ import annotations

from functools import partial
from typing import Any

from emulators.base.errors import StudentError
from emulators.events.copies import all_immutable, copy_fields, message_fields
from emulators.events.envelopes import RawEnvelope
from emulators.inspection.attributes import has_slots_or_is_frozen
from emulators.kernel.time_units import ticks
from emulators.MessageStub import MessageStub
from emulators.processes.separate_memory import IsolatedDeviceFactory
from emulators.processes.transport import MAX_FRAME_BYTES
from emulators.simulation.port import Port
from emulators.simulation.simulation import Simulation
from emulators.simulation.timing.event_timing import EventTiming

LOST_LATENCY = -1
"""Latency that stands for a message that is lost."""


_MOST_MESSAGE = MAX_FRAME_BYTES - (1 << 20)
"""Bytes of the largest message: its frame has some more."""


class ProcessTiming(EventTiming):
    """Base class of the timings of real processes, live and replayed; also their serializer.

    A message is lost if its latency is `LOST_LATENCY`.
    """

    def __init__(self, simulation: Simulation, devices: IsolatedDeviceFactory) -> None:
        super().__init__(simulation)
        self.codecs = devices.codecs
        self.outgoing_bytes = b""  # of the message that is being sent
        self.scheduler.clock_read_duration = ticks(0.0001)
        simulation.graph, simulation.serializer = devices.graph, self

    @property
    def has_common_clock(self) -> bool:
        """False: each process has its own."""
        return False

    def begin(self) -> None:
        """Start the devices one tick after another, so that no two events have the same time."""
        scheduler, devices = self.scheduler, len(self.simulation.ports)
        while scheduler.ready:
            task: Any = scheduler.ready.popleft()
            scheduler.call_at(devices + task.owner.index, partial(scheduler.wake, task))

    def pack(self, index: int, message: MessageStub) -> dict[str, Any]:
        """Convert a message of a device to bytes; return its fields for the observers."""
        cls = type(message)
        fields = message_fields(message)
        if not all_immutable(map(type, fields.values())):
            copy_fields(fields)  # what its receiver cannot copy, its sender is told
        self.outgoing_bytes = self.codecs[index].encode(cls, fields)
        if len(self.outgoing_bytes) > _MOST_MESSAGE:
            raise StudentError(
                f"the message is too large for real processes: {len(self.outgoing_bytes):,} bytes; the "
                f"limit is {_MOST_MESSAGE:,}",
                "send it in several messages",
            )
        return fields

    def unpack(self, index: int, data: Any) -> tuple[type[MessageStub], dict[str, Any], bool]:
        """Return class and fields of a message to a device, and whether they are immutable."""
        cls, fields = self.codecs[index].decode(data)
        return (
            cls,
            fields,
            all_immutable(map(type, fields.values())) and not has_slots_or_is_frozen(cls),
        )

    def transmit(self, target: Port, envelope: RawEnvelope) -> None:
        """Send the message that was packed last, and perhaps a duplicate; either may be lost."""
        simulation = self.simulation
        copy = (
            simulation.duplicate_message(target.index, envelope)
            if self.should_duplicate()
            else None
        )
        self._travel(target, envelope)
        if copy is not None:
            self._travel(target, (envelope[7] + simulation.timing.latency(), *copy[1:]))

    def _travel(self, target: Port, envelope: RawEnvelope) -> None:
        if envelope[0] - envelope[7] == LOST_LATENCY:
            self.simulation.record_loss(target.index, envelope, "loss")
        else:
            self.send_packed(target, envelope)

    def should_duplicate(self) -> bool:
        """Decide whether the message that is being sent arrives twice."""
        raise NotImplementedError

    def send_packed(self, target: Port, envelope: RawEnvelope) -> None:
        """Take the bytes of the message that is being sent to their device."""
        raise NotImplementedError
