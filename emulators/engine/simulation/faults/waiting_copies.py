"""The copies that the user has made of messages in transit.

A copy that came together with its original would seldom have a visible effect. So it waits outside
the network until the original is received or lost, and arrives one round later.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from functools import partial

from emulators.engine.events.envelopes import DESTINATION, SERIAL, RawEnvelope, as_envelope
from emulators.engine.events.model import Observer, RawEvent
from emulators.engine.simulation.faults.fault_injector import FaultInjector
from emulators.engine.simulation.timing.interface import with_arrival_time
from emulators.support.base.time_units import ROUND


class WaitingCopies(Observer):
    """Keeps copies in `held_by_serial` of the fault injector, where the user can act on them."""

    def __init__(self, injector: FaultInjector) -> None:
        self._injector = injector
        self._run = injector.simulation
        self.serials: set[int] = set()
        """The copies that wait. Remove one when something else takes charge of it."""
        self._extra_rounds: Counter[int] = Counter()
        self._serials_by_original: defaultdict[int, list[int]] = defaultdict(list)

    def add(self, copy: RawEnvelope) -> None:
        """Keep a copy back until its original has left the network."""
        envelope = as_envelope(copy)
        if self not in self._run.observers:
            self._run.observers.add(self)
        self.serials.add(envelope.serial)
        expected_arrival = max(envelope.arrives, self._run.scheduler.now) + ROUND
        self._injector.held_by_serial[envelope.serial] = with_arrival_time(copy, expected_arrival)
        self._serials_by_original[envelope.original].append(envelope.serial)

    def postpone(self, serial: int) -> None:
        """Let a waiting copy arrive one round later."""
        self._extra_rounds[serial] += 1

    def on_receive(self, event: RawEvent) -> None:
        """Send off the copies of a message that is received or lost."""
        _, _, _, envelope = event
        for serial in self._serials_by_original.pop(envelope[SERIAL], ()):
            # The copy may be lost at once, and that event must not begin inside this one.
            self._run.scheduler.call_soon(partial(self._send, serial))

    on_lose = on_receive

    def _send(self, serial: int) -> None:
        if serial not in self.serials:
            return
        self.serials.remove(serial)
        copy = self._injector.held_by_serial.pop(serial, None)
        if copy is None:  # A search has taken over.
            return
        run = self._run
        latency = run.timing.latency() if run.in_rounds else ROUND
        extra_rounds = self._extra_rounds[serial]
        if run.in_rounds and extra_rounds:
            run.transport.due_rounds[serial] = run.number_of_rounds + 1 + extra_rounds
        copy = with_arrival_time(copy, run.scheduler.now + latency + extra_rounds * ROUND)
        self._injector.deliver_unless_blocked(copy, run.ports[copy[DESTINATION]])
