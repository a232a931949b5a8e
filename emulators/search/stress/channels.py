"""Tracks the messages of a run that is made of steps, and decides which steps its model allows.

The step adversary and the shrinker both propose steps. Both ask a `ChannelTracker` first, so
neither can produce a run that the failure model forbids.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable
from operator import itemgetter
from typing import TYPE_CHECKING, Any

from emulators.engine.events.envelopes import DESTINATION, SENDER, SERIAL, RawEnvelope
from emulators.execution.runs.failure_model import FailureModel
from emulators.support.base.time_units import ticks

if TYPE_CHECKING:
    from emulators.engine.simulation.simulation import Simulation

UNLIMITED_TIME = 1e7
"""The time limit, in virtual seconds, of a run that ends only when its steps run out."""
CLOCK_READ_TICKS = ticks(0.001)
"""How long it takes a device to read the clock. Such a wait belongs to the step before it."""
MAX_CLOCK_READS = 10
"""How many clock readings in a row still belong to one step."""

# The envelopes of a run are plain tuples, and these are read on the hot path.
serial_of: Callable[[RawEnvelope], int] = itemgetter(1)
sender_of: Callable[[RawEnvelope], int] = itemgetter(2)
destination_of: Callable[[RawEnvelope], int] = itemgetter(3)
fields_of: Callable[[RawEnvelope], dict[str, Any]] = itemgetter(5)


class ChannelTracker:
    """Knows which messages of a run have arrived, and which deliveries and crashes are allowed.

    On a FIFO channel, a message can overtake earlier ones only if those are lost.
    """

    def __init__(self, model: FailureModel) -> None:
        self._model = model
        self.delivered: dict[int, list[RawEnvelope]] = defaultdict(list)
        """The messages that have reached each device, in the order of their first arrival."""
        self._sent: dict[int, RawEnvelope] = {}
        self._arrived_serials: set[int] = set()
        self._losses = 0

    def watch(self, run: Simulation) -> None:
        """Attach the tracker to a run whose devices are constructed."""
        self._run = run

    def record_send(self, envelope: RawEnvelope) -> None:
        """Record a message that has just been sent."""
        self._sent[serial_of(envelope)] = envelope

    def record_arrival(self, serial: int) -> RawEnvelope:
        """Record that the message with this serial number is about to arrive, and return it."""
        envelope = self._sent[serial]
        if serial not in self._arrived_serials:
            self._losses += len(self._overtaken_by(envelope))
            self._arrived_serials.add(serial)
            self.delivered[destination_of(envelope)].append(envelope)
        return envelope

    def is_undelivered(self, envelope: RawEnvelope) -> bool:
        """Return whether a message has never arrived so far."""
        return serial_of(envelope) not in self._arrived_serials

    def _overtaken_by(self, envelope: RawEnvelope) -> list[RawEnvelope]:
        """Return the earlier messages that are still on this message's channel, if that is FIFO."""
        serial = envelope[SERIAL]
        sender = envelope[SENDER]
        destination = envelope[DESTINATION]
        if not self._run.is_fifo_channel(sender, destination):
            return []
        return [
            other
            for other in self._run.ports[destination].arriving
            if sender_of(other) == sender
            and serial_of(other) < serial
            and self.is_undelivered(other)
        ]

    def next_deliverable(self, envelope: RawEnvelope) -> RawEnvelope:
        """Return the message to deliver next in order to make progress toward `envelope`.

        If FIFO order keeps `envelope` from arriving now, that is the oldest undelivered message on
        its channel. Otherwise it is `envelope` itself.
        """
        if self.may_arrive(envelope):
            return envelope
        overtaken = self._overtaken_by(envelope)
        return overtaken[0] if overtaken else envelope

    def may_arrive(self, envelope: RawEnvelope) -> bool:
        """Return whether a message may arrive now, either for the first time or as a duplicate."""
        serial = envelope[SERIAL]
        sender = envelope[SENDER]
        destination = envelope[DESTINATION]
        if serial in self._arrived_serials:
            return self._may_duplicate(envelope)
        if envelope not in self._run.ports[destination].arriving:
            return False
        overtaken = self._overtaken_by(envelope)
        if not overtaken:
            return True
        # On a FIFO channel, a message can overtake earlier ones only if those are lost.
        if "loss" not in self._model.faults or sender == destination:
            return False
        max_losses = self._model.most_losses
        return max_losses is None or self._losses + len(overtaken) <= max_losses

    def _may_duplicate(self, envelope: RawEnvelope) -> bool:
        """Return whether a message may arrive again. On a FIFO channel, only the latest one may."""
        sender = envelope[SENDER]
        destination = envelope[DESTINATION]
        if "duplicate" not in self._model.faults or sender == destination:
            return False
        if not self._run.is_fifo_channel(sender, destination):
            return True
        newest_first = reversed(self.delivered[destination])
        latest = next(other for other in newest_first if sender_of(other) == sender)
        return latest is envelope

    def may_crash(self, device: int) -> bool:
        """Return whether a device is running, and the model allows one more device to be down."""
        ports = self._run.ports
        crashed_count = sum(1 for port in ports.values() if port.main_task is None)
        return not ports[device].ended and crashed_count < self._model.most_crashes
