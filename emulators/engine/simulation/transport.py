"""`Transport`: the ports of a run, and the bookkeeping for the messages between them.

A usual message only takes its serial number from here, and travels from port to port. Everything
unusual is handled here: the first message of a class, a wrong address, the message limit, a loss,
a duplicate, and the search for a message in transit.
"""

from __future__ import annotations

from collections.abc import Sequence
from heapq import heapify
from typing import TYPE_CHECKING, Any, Protocol

from emulators.engine.events.copies import copy_message_fields
from emulators.engine.events.envelopes import (
    Envelope,
    Outage,
    RawEnvelope,
    as_envelope,
    duplicate_envelope,
    lost_envelope,
)
from emulators.engine.inspection.attributes import has_slots_or_is_frozen
from emulators.engine.kernel.scheduler import Scheduler
from emulators.engine.scenarios.topology import TopologyGraph
from emulators.engine.simulation.diagnostics import Diagnostics
from emulators.engine.simulation.hints.address_checker import AddressChecker
from emulators.engine.simulation.observers import Observers
from emulators.engine.simulation.port import Port, Serializer, Transmit, check_message
from emulators.engine.simulation.timing.interface import Timing
from emulators.MessageStub import MessageStub
from emulators.support.base.errors import StudentError, UsageError

if TYPE_CHECKING:

    class _MessageHolder(Protocol):
        """What the transport needs of a `FaultInjector`: the messages that it holds back."""

        def held_messages(self) -> list[RawEnvelope]: ...
        def remove_held(self, serial: int) -> tuple[Port, RawEnvelope] | None: ...


class Transport:
    """The part of a simulation that connects the ports, and accounts for every message.

    `ids` are the indices of all devices. `crash_counts` says how often each has crashed, and is
    kept up to date by the caller. The attributes are:

    - `ports`: the port of each device, by index. The simulation fills it.
    - `graph`: which devices are connected, or None if all of them are.
    - `sent`: the number of messages so far, which is also the latest serial number.
    - `max_messages`: the number at which the run is stopped.
    - `known_message_types`: the classes that were checked, and that a port can copy by itself.
    - `due_rounds`: the round in which each delayed message arrives, by its serial number.
    - `has_aborted_receive`: whether an exception may have cost a receiver its message.
    """

    def __init__(
        self,
        scheduler: Scheduler,
        observers: Observers,
        diagnostics: Diagnostics,
        *,
        ids: Sequence[int],
        crash_counts: Sequence[int],
        max_messages: int,
    ) -> None:
        self._scheduler = scheduler
        self._observers = observers
        self._diagnostics = diagnostics
        self._ids = ids
        self._crash_counts = crash_counts
        self._serializer: Serializer | None = None
        self._holder: _MessageHolder | None = None
        self.ports: dict[Any, Port] = {}
        self.graph: TopologyGraph | None = None
        self.sent = 0  # the number of messages so far
        self.has_aborted_receive = False
        self._injected = 0  # duplicates and forged messages
        self._lost = 0  # including the undeliverable messages
        self.max_messages = max_messages
        self.known_message_types: set[type] = set()
        self.due_rounds: dict[int, int] = {}  # when each delayed message arrives, by serial number
        self.address_checker = AddressChecker(diagnostics, self.ports, self.neighbors)

    # -- connections

    def connect(
        self,
        transmit: Transmit,
        timing: Timing,
        serializer: Serializer | None,
        holder: _MessageHolder | None,
    ) -> None:
        """Make all ports send through `transmit`, and receive under `timing`.

        `serializer` and `holder` are the stages on that path, if any, that turn messages into bytes
        and that hold messages back.
        """
        self._timing = timing
        self._serializer = serializer
        self._holder = holder
        for port in self.ports.values():
            port.connect(timing, transmit)

    def apply_topology(self) -> None:
        """Let each port reach only itself and its neighbors, if there is a `graph`."""
        if self.graph is None:
            return
        for index, port in self.ports.items():
            destinations = [index, *self.neighbors(index)]
            port.reachable = {destination: self.ports[destination] for destination in destinations}

    def neighbors(self, index: int) -> list[int]:
        """Return the devices to which device `index` has a channel."""
        if self.graph is not None:
            return list(self.graph.neighbors[index])
        return [other for other in self._ids if other != index]

    # -- the unusual cases of `Port.send`

    def check_and_copy(self, index: int, message: MessageStub) -> dict[str, Any]:
        """Check a message of a class that is not known yet, and return a copy of its fields.

        `index` is the sender. The class is added to `known_message_types`, so that ports copy later
        messages of this class by themselves. A class is never added if messages are serialized, or
        if its fields cannot be copied through `__dict__`.
        """
        check_message(message)
        if self._serializer is not None:
            return self._serializer.pack(index, message)
        if not has_slots_or_is_frozen(type(message)):
            self.known_message_types.add(type(message))
        self.address_checker.check_swapped_addresses(index, message)
        return copy_message_fields(message)

    def report_undeliverable(self, raw: RawEnvelope) -> None:
        """Report a message that has no channel to its destination.

        Observers see each such message, but the student is told only once per address. The message
        counts toward `max_messages`, so it may stop the run.
        """
        self._lost += 1
        envelope = Envelope(*raw)
        self._observers.emit("undeliverable", envelope.sender, raw)
        # A device in a process of its own cannot know what was reported before it started.
        is_in_own_process = self._serializer is not None
        incarnation = self._crash_counts[envelope.sender] if is_in_own_process else None
        self.address_checker.report(envelope, incarnation)
        if self.sent >= self.max_messages:
            self.stop_at_message_limit()

    def stop_at_message_limit(self) -> None:
        """Stop the run, and the device that is sending, because `max_messages` is reached."""
        self._scheduler.stop(reason="messages")
        task = self._scheduler.current_task()
        if task is not None:
            location = self._diagnostics.current_location()
            self._diagnostics.message_limit_sender = (task.owner.index, location)
            self._scheduler.suspend()
        elif self.sent > self.max_messages:
            # Code outside a task, such as a constructor, cannot be suspended.
            raise StudentError(
                f"more than {self.max_messages} messages were sent outside run()",
                "end the loop that sends them",
            )

    # -- losses and duplicates

    def record_loss(
        self, device: Any, envelope: RawEnvelope, reason: str = "", outage: Outage | None = None
    ) -> None:
        """Report that a message to `device` will never arrive.

        `reason` says why, if it is not empty, and is added to the envelope that observers see.
        """
        self._lost += 1
        self.due_rounds.pop(as_envelope(envelope).serial, None)
        if reason:
            envelope = lost_envelope(envelope, reason, outage)
        self._observers.emit("lose", device, envelope)

    def duplicate_message(self, device: Any, envelope: RawEnvelope) -> RawEnvelope:
        """Report that a message to `device` is duplicated. Return the copy, for you to send."""
        duplicate = duplicate_envelope(envelope, self.number_injected_message())
        self._observers.emit("duplicate", device, duplicate)
        return duplicate

    def number_injected_message(self) -> int:
        """Count a message that no device has sent, and return its serial number."""
        self._injected += 1
        self.sent += 1
        return self.sent

    # -- invariants

    def is_between_messages(self) -> bool:
        """Return whether no device has stopped halfway through a send or a receive.

        It can, without any bug of ours: it may be suspended or killed there, or its stack be full.
        """
        finished_sends = sum(port.finished_sends for port in self.ports.values())
        return finished_sends + self._injected == self.sent and not self.has_aborted_receive

    def check_invariants(self) -> None:
        """Check that each message was received, was lost, or is still in transit."""
        received = sum(port.receipts for port in self.ports.values())
        if received + self._lost + len(self.in_transit()) != self.sent:
            self._scheduler.on_broken_invariant("every message has exactly one fate")

    # -- messages in transit

    def in_transit(self) -> list[RawEnvelope]:
        """Return the messages that were sent, and have been neither received nor lost."""
        envelopes: list[RawEnvelope] = []
        for port in self.ports.values():
            envelopes += port.inbox
            envelopes += port.arriving
        return envelopes + self.held_messages()

    def held_messages(self) -> list[RawEnvelope]:
        """Return the messages in transit that are held back, and so are at no port."""
        return [] if self._holder is None else self._holder.held_messages()

    def locate_message(self, serial: int) -> tuple[Port, list[RawEnvelope], int]:
        """Find a message at the port of its destination, or raise `UsageError`.

        Return the port, the list that contains the message (`inbox` or `arriving`), and the
        position in that list.
        """
        for port in self.ports.values():
            for queue in (port.inbox, port.arriving):
                for position, envelope in enumerate(queue):
                    if as_envelope(envelope).serial == serial:
                        return port, queue, position
        if any(as_envelope(envelope).serial == serial for envelope in self.held_messages()):
            raise UsageError(f"message {serial} is held back")
        raise UsageError(f"message {serial} is not in transit")

    def remove_in_transit(self, serial: int) -> tuple[Port, RawEnvelope]:
        """Take a message out of the network, and return the port of its destination with it.

        Raises `UsageError` if the message is not in transit.
        """
        self.due_rounds.pop(serial, None)
        if self._holder is not None:
            held = self._holder.remove_held(serial)
            if held is not None:
                return held
        port, queue, position = self.locate_message(serial)
        envelope = queue.pop(position)
        if not self._timing.in_rounds:
            heapify(port.inbox)  # without rounds, an inbox is a heap by time of arrival
        return port, envelope
