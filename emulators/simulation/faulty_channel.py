"""Channels with faults, between the port that sends a message and the port that receives it.

A port hands each message to the timing model. In a network with faults it hands it to a `Channel`,
which loses, duplicates, corrupts or delays it first. So a run without faults pays nothing for them.
"""

from __future__ import annotations

import sys
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from emulators.errors import Failure, callers, location_of_frame, safe_str
from emulators.kernel.time_units import ROUND
from emulators.network.faults import Corruption
from emulators.network.latency import Latency, Sampler
from emulators.trace.events import RawEnvelope, open_envelope

if TYPE_CHECKING:
    from emulators.simulation.fault_injector import FaultInjector
    from emulators.simulation.port import Port
    from emulators.simulation.simulation import Simulation


class ChannelBehavior:
    """Probabilities of faults, latency and order, shared by all channels that have the same."""

    def __init__(
        self,
        fault_injector: FaultInjector,
        usual: dict[str, Any],
        corruptions: tuple[Corruption, ...] = (),
    ) -> None:
        self.loss: float = usual["loss"]
        self.duplicate: float = usual["duplicate"]
        self.fifo: bool = usual["fifo"]
        self.corruptions = corruptions
        latency: Latency | None = usual["latency"]
        choices = fault_injector.choices
        self.in_time: Sampler | None = latency.sampler(choices, False) if latency else None
        self.in_rounds: Sampler | None = latency.sampler(choices, True) if latency else None


class Channel:
    """The channel from one device to another."""

    __slots__ = ("chance", "behavior", "fault_injector", "latest", "target")

    def __init__(
        self, target: Port, behavior: ChannelBehavior, fault_injector: FaultInjector
    ) -> None:
        self.target = target
        self.behavior = behavior
        self.fault_injector = fault_injector
        self.chance: Callable[[], float] = fault_injector.choices.random
        self.latest = 0

    def transmit(self, envelope: RawEnvelope) -> None:
        """Send a message through the channel, which may lose or duplicate it."""
        duplicate = self.behavior.duplicate
        if duplicate and self.chance() < duplicate:
            copy = self.fault_injector.simulation.duplicate(self.target.index, envelope)
            self._travel(envelope)
            self._travel(copy)
        else:
            self._travel(envelope)

    def _travel(self, envelope: RawEnvelope) -> None:
        behavior = self.behavior
        if behavior.loss and self.chance() < behavior.loss:
            return self.fault_injector.lose(envelope, "on its way")
        if behavior.corruptions:
            envelope = self._corrupted(envelope)
        if self.fault_injector.simulation.in_rounds:
            envelope = self._late_by_rounds(envelope, behavior)
        else:
            envelope = self._late(envelope, behavior)
        if self.fault_injector.barriers:
            self.fault_injector.cross(envelope, self.target)
        else:
            self.fault_injector.simulation.timing.put(self.target, envelope)

    def _late(self, envelope: RawEnvelope, behavior: ChannelBehavior) -> RawEnvelope:
        arrives = envelope[0]
        if behavior.in_time is not None:
            arrives = envelope[7] + behavior.in_time()
        if behavior.fifo:
            arrives = self.latest = max(arrives, self.latest)
        return (arrives, *envelope[1:])

    def _late_by_rounds(self, envelope: RawEnvelope, behavior: ChannelBehavior) -> RawEnvelope:
        """Deliver a message some rounds later; a FIFO channel keeps the order."""
        simulation = self.fault_injector.simulation
        rounds = 1 if behavior.in_rounds is None else behavior.in_rounds() // ROUND
        due = simulation.number_of_rounds + rounds
        if behavior.fifo:
            due = self.latest = max(due, self.latest)
        if due <= simulation.number_of_rounds + 1:
            return envelope
        simulation.due_rounds[envelope[1]] = due
        late = (due - simulation.number_of_rounds - 1) * ROUND
        return (envelope[0] + late, *envelope[1:])

    def _corrupted(self, envelope: RawEnvelope) -> RawEnvelope:
        for corruption in self.behavior.corruptions:
            changed = corruption.applied(envelope, self.fault_injector.choices)
            if changed is not None:
                envelope = changed
                self.fault_injector.simulation.emit("corrupt", self.target.index, envelope)
        return envelope


class Unreached:
    """Reports messages that have no channel to their destination, each wrong address once."""

    def __init__(self, simulation: Simulation) -> None:
        self._simulation = simulation
        self._told: set[Any] = set()

    def report(self, envelope: RawEnvelope) -> None:
        """Report a message to a device that does not exist or is no neighbor, once per address."""
        sender, address = envelope[2], repr(envelope[3])
        exists = self._exists(envelope[3])
        known: object = (sender, address) if exists else address
        if self._simulation.serializer is not None:  # no process knows what others have reported
            known = (sender, self._simulation.lifecycle.crashes[sender], address)
        if known in self._told:
            return
        self._told.add(known)
        problem, hint = self._no_channel(envelope) if exists else self._unknown_device(envelope)
        text = f"it sent a message to device {address}, which {problem}"
        came_from = []
        if envelope[3] is None and "_destination" in envelope[5]:
            text = f"the destination is None: {safe_str(open_envelope(envelope))}"
            hint = "see where the destination should have been set"
            came_from = [f"called at {place}" for place in callers(sys._getframe())]
        simulation = self._simulation
        simulation.report(
            Failure(
                device=sender,
                when=simulation.when(),
                problem=text,
                place=location_of_frame(sys._getframe()),
                details=came_from,
                last_message=simulation.last_message(simulation.ports[sender]),
                hint=hint,
                fatal=False,
            )
        )

    def _exists(self, destination: Any) -> bool:
        try:
            return destination in self._simulation.ports
        except TypeError:  # not even something that could be an index
            return False

    def _unknown_device(self, envelope: RawEnvelope) -> tuple[str, str]:
        """Return the error for a message to a device that does not exist."""
        cls = envelope[4].__name__
        if "_destination" not in envelope[5]:
            hint = f"call super().__init__(sender, destination) in {cls}"
            return f"does not exist: {cls}", hint
        hint = f"there are devices 0 to {len(self._simulation.ports) - 1}"
        if isinstance(envelope[3], str):
            hint += ", and their indices are numbers, not texts"
        return f"does not exist: {safe_str(open_envelope(envelope))}", hint

    def _no_channel(self, envelope: RawEnvelope) -> tuple[str, str]:
        """Return the error for a message to a device that is no neighbor."""
        near = ", ".join(map(str, self._simulation.neighbors(envelope[2]))) or "no device"
        return (
            f"is no neighbor: {safe_str(open_envelope(envelope))}",
            f"self.medium.neighbors has those it can reach: {near}",
        )
