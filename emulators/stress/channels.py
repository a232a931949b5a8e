"""Tracks the messages of a run with steps, and decides which steps its model allows."""

from __future__ import annotations

from collections import defaultdict
from typing import TYPE_CHECKING

from emulators.events.envelopes import RawEnvelope
from emulators.kernel.time_units import ticks
from emulators.runs.failure_model import FailureModel

if TYPE_CHECKING:
    from emulators.simulation.simulation import Simulation

UNLIMITED_TIME = 1e7
"""Virtual seconds as the limit of a run that ends with its steps."""
CLOCK_READ_TICKS = ticks(0.001)
"""What it takes to read the clock: a wait that belongs to the step before."""


class ChannelTracker:
    """The messages of a run with steps, and which steps its model allows."""

    def __init__(self, model: FailureModel) -> None:
        self._model = model
        self.delivered: dict[int, list[RawEnvelope]] = defaultdict(list)
        self._sent: dict[int, RawEnvelope] = {}
        self._arrived: set[int] = set()
        self._losses = 0

    def watch(self, run: Simulation) -> None:
        """Set the run, once its devices are constructed."""
        self._run = run

    def record_send(self, envelope: RawEnvelope) -> None:
        """Note a new message."""
        self._sent[envelope[1]] = envelope

    def record_arrival(self, serial: int) -> RawEnvelope:
        """Note that a message is about to arrive, and return it."""
        envelope = self._sent[serial]
        if serial not in self._arrived:
            self._losses += len(self._overtaken(envelope))
            self._arrived.add(serial)
            self.delivered[envelope[3]].append(envelope)
        return envelope

    def is_undelivered(self, envelope: RawEnvelope) -> bool:
        """Return whether a message has not arrived yet."""
        return envelope[1] not in self._arrived

    def _overtaken(self, envelope: RawEnvelope) -> list[RawEnvelope]:
        """Return the earlier messages that are still on the FIFO channel of a message."""
        _, serial, sender, destination = envelope[:4]
        if not self._run.is_fifo_channel(sender, destination):
            return []
        waiting = self._run.ports[destination].arriving
        return [
            other
            for other in waiting
            if other[2] == sender and other[1] < serial and self.is_undelivered(other)
        ]

    def next_deliverable(self, envelope: RawEnvelope) -> RawEnvelope:
        """Return a message, or the first one on its channel if it may not arrive before that."""
        return envelope if self.may_arrive(envelope) else [*self._overtaken(envelope), envelope][0]

    def may_arrive(self, envelope: RawEnvelope) -> bool:
        """Return whether a message may arrive now, for the first time or again."""
        model, (_, serial, sender, destination) = self._model, envelope[:4]
        is_fifo = self._run.is_fifo_channel(sender, destination)
        if serial in self._arrived:
            earlier = (old for old in reversed(self.delivered[destination]) if old[2] == sender)
            is_in_order = not is_fifo or next(earlier) is envelope
            return "duplicate" in model.faults and sender != destination and is_in_order
        if envelope not in self._run.ports[destination].arriving:
            return False
        lost = len(self._overtaken(envelope))
        has_room = model.most_losses is None or self._losses + lost <= model.most_losses
        return not lost or ("loss" in model.faults and has_room and sender != destination)

    def may_crash(self, device: int) -> bool:
        """Return whether a running device may crash now."""
        ports = self._run.ports
        down = sum(port.main_task is None for port in ports.values())
        return not ports[device].ended and down < self._model.most_crashes
