"""Messages that an adversary or a person holds back before their channel."""

from __future__ import annotations

from collections import Counter, deque

from emulators.events.envelopes import RawEnvelope
from emulators.simulation.faults.fault_injector import FaultInjector
from emulators.simulation.port import Transmit


class HeldMessages:
    """Holds messages back until they are released, and then passes them `onward`.

    On a FIFO channel the later ones wait behind a held one: `queues` has them, by channel.
    """

    def __init__(self, network: FaultInjector, onward: Transmit) -> None:
        self._network, self._simulation, self._onward = network, network.simulation, onward
        self.queues: dict[tuple[int, int], deque[RawEnvelope]] = {}
        self._holds: Counter[int] = Counter()

    def hold(self, envelope: RawEnvelope) -> None:
        """Let `forward` keep a message, until it is released as often as it was held."""
        self._holds[envelope[1]] += 1

    def forward(self, envelope: RawEnvelope) -> None:
        """Send a message on, unless it is held, or an earlier one on its FIFO channel is."""
        channel = envelope[2], int(envelope[3])
        if not self._holds[envelope[1]] and channel not in self.queues:
            self._send_on(envelope)
            return
        self._network.held_by_serial[envelope[1]] = envelope
        if self._simulation.is_fifo_channel(*channel):
            self.queues.setdefault(channel, deque()).append(envelope)

    def release(self, envelope: RawEnvelope) -> None:
        """End one hold of a message, and send on what does not have to wait any longer."""
        self._holds[envelope[1]] -= 1
        channel = envelope[2], int(envelope[3])
        queue = self.queues.get(channel) or deque([envelope])
        while queue and not self._holds[queue[0][1]]:
            if first := self._network.held_by_serial.pop(
                queue.popleft()[1], None
            ):  # or it was taken
                self._send_on(first)
        if not queue:
            self.queues.pop(channel, None)

    def _send_on(self, envelope: RawEnvelope) -> None:
        """Put a message into its channel; a late one needs as long from here as it would have."""
        simulation, now = self._simulation, self._simulation.scheduler.now
        if envelope[7] < now:
            way = simulation.timing.latency() if simulation.in_rounds else envelope[0] - envelope[7]
            envelope = (now + way, *envelope[1:])
        self._onward(simulation.ports[envelope[3]], envelope)
