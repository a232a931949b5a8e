"""Messages that an adversary or the user holds back before they enter their channel."""

from __future__ import annotations

from collections import Counter, deque

from emulators.engine.events.envelopes import (
    ARRIVES,
    DESTINATION,
    SENDER,
    SENT,
    SERIAL,
    RawEnvelope,
    as_envelope,
)
from emulators.engine.events.model import FAULT_NOTICE
from emulators.engine.simulation.faults.fault_injector import FaultInjector
from emulators.engine.simulation.port import Transmit
from emulators.engine.simulation.timing.interface import with_arrival_time


class HeldMessages:
    """Holds messages back until they are released, and then passes them to the stage `onward`.

    To hold a message, call `hold` and then `forward`. While any of the `queues` exists, all other
    messages must go through `forward` too, so that none overtakes a held one on a FIFO channel.

    The waiting messages are listed in `held_by_serial` of the fault injector, where the rest of the
    run can find, change or remove them.
    """

    def __init__(self, injector: FaultInjector, onward: Transmit) -> None:
        self._injector = injector
        self._simulation = injector.simulation
        self._onward = onward
        self.queues: dict[tuple[int, int], deque[RawEnvelope]] = {}
        """For each blocked FIFO channel, a held message and those that wait behind it."""
        self._hold_counts: Counter[int] = Counter()  # by serial number

    def hold(self, envelope: RawEnvelope) -> None:
        """Mark a message, so that `forward` keeps it until it is released once for each hold."""
        self._hold_counts[as_envelope(envelope).serial] += 1
        self._simulation.observers.emit(FAULT_NOTICE, None, ("hold", envelope))

    def forward(self, envelope: RawEnvelope) -> None:
        """Pass a message on, unless it is held, or an earlier one on its FIFO channel is."""
        serial = envelope[SERIAL]
        channel = (envelope[SENDER], int(envelope[DESTINATION]))
        if not self._hold_counts[serial] and channel not in self.queues:
            self._pass_on(envelope)
            return
        self._injector.held_by_serial[serial] = envelope
        if self._simulation.is_fifo_channel(*channel):
            self.queues.setdefault(channel, deque()).append(envelope)

    def release(self, envelope: RawEnvelope) -> None:
        """End one hold of a message, and pass on the messages that no longer have to wait."""
        released = as_envelope(envelope)
        self._hold_counts[released.serial] -= 1
        is_in_transit = released.serial in self._injector.held_by_serial
        if is_in_transit and not self._hold_counts[released.serial]:
            self._simulation.observers.emit(FAULT_NOTICE, None, ("release", envelope))
        channel = (released.sender, int(released.destination))
        # A channel that is not FIFO has no queue, so the message waits alone.
        queue = self.queues.get(channel) or deque([envelope])
        while queue:
            serial = as_envelope(queue[0]).serial
            if self._hold_counts[serial]:  # it is still held, so all behind it wait too
                return
            queue.popleft()
            # The user may have changed or removed the message in the meantime.
            current_version = self._injector.held_by_serial.pop(serial, None)
            if current_version is not None:
                self._pass_on(current_version)
        self.queues.pop(channel, None)

    def _pass_on(self, envelope: RawEnvelope) -> None:
        """Hand a message to the next stage. If it was sent earlier, its latency starts anew."""
        simulation = self._simulation
        now = simulation.scheduler.now
        sent = envelope[SENT]
        if sent < now:
            # Without rounds, the message keeps the latency that it had before it was held.
            arrives = envelope[ARRIVES]
            latency = simulation.timing.latency() if simulation.in_rounds else arrives - sent
            envelope = with_arrival_time(envelope, now + latency)
        self._onward(simulation.ports[envelope[DESTINATION]], envelope)
