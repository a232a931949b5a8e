"""Transport of a run: its ports, the channels between them, and the messages in transit."""

from __future__ import annotations

from heapq import heapify
from typing import TYPE_CHECKING, Any

from emulators.base.errors import (
    StudentError,
    UsageError,
)
from emulators.Device import Device
from emulators.events.copies import copy_message_fields
from emulators.events.envelopes import (
    Envelope,
    RawEnvelope,
    as_envelope,
    duplicate_envelope,
    lost_envelope,
)
from emulators.events.log_files import make_log_line
from emulators.events.statistics import Statistics
from emulators.inspection.attributes import has_slots_or_is_frozen
from emulators.kernel.time_units import Limits
from emulators.MessageStub import MessageStub
from emulators.scenarios.network import Network
from emulators.scenarios.topology import TopologyGraph
from emulators.simulation.critical_section import CriticalSection, with_second_release_bug
from emulators.simulation.device_lifecycle import DeviceLifecycle
from emulators.simulation.diagnostics import Diagnostics
from emulators.simulation.faults.fault_injector import FaultInjector
from emulators.simulation.hints.address_checker import AddressChecker
from emulators.simulation.port import (
    Port,
    PortHost,
    Serializer,
    Transmit,
    check_message,
)
from emulators.simulation.timing.interface import Timing

if TYPE_CHECKING:  # what a plain run does not need is imported where it is used
    from collections.abc import Mapping

    from emulators.scenarios.byzantine import Liar
    from emulators.simulation.faults.attack_injector import AttackInjector


class Transport(PortHost):
    """The part of a simulation that connects the ports, and accounts for every message.

    `due_rounds` has the round in which each late message arrives, by its number.
    """

    limits: Limits
    fifo: bool | str
    timing: Timing
    diagnostics: Diagnostics
    address_checker: AddressChecker
    lifecycle: DeviceLifecycle
    critical_section: CriticalSection
    statistics: Statistics
    device_list: list[Device]
    due_rounds: dict[int, int]
    number_of_rounds: int
    closed: bool
    graph: TopologyGraph | None
    serializer: Serializer | None
    fault_injector: FaultInjector | None
    attack_injector: AttackInjector | None
    _ids: list[int]
    _declared_faulty: set[int]

    # -- devices

    @property
    def devices(self) -> list[Device]:
        """The devices that were constructed without an error, in index order."""
        return self.device_list

    @property
    def ids(self) -> list[int]:
        """The indices of all devices."""
        return list(self._ids)

    @property
    def liars(self) -> set[int]:
        """The devices that a scenario or a constant of the exercise makes byzantine."""
        injector = self.fault_injector
        if injector is None:
            return set(self._declared_faulty)
        lying = (
            index for index, liar in injector.byzantine_behaviors.items() if not liar.is_truthful
        )
        return {*lying, *injector.class_overrides, *self._declared_faulty}

    @property
    def behaviours(self) -> Mapping[int, Liar]:
        """The `Liar` of each device to which the scenario gives one."""
        return {} if self.fault_injector is None else self.fault_injector.byzantine_behaviors

    @property
    def has_topology(self) -> bool:
        """Whether the scenario says which devices have a channel."""
        return self.graph is not None

    @property
    def time(self) -> int:
        """The virtual time in ticks."""
        return self.scheduler.now

    def device_at(self, index: int) -> Device | None:
        """Return the device with an index, or None if there is none yet."""
        port = self.ports.get(index)
        return None if port is None else port.device

    def port_at(self, index: int) -> Port:
        """Return the port of a device that a person has named. Raises `UsageError`."""
        if index not in self.ports:
            raise UsageError(f"there is no device {index}; the devices are 0 to {self._ids[-1]}")
        return self.ports[index]

    def running_ports(self) -> list[Port]:
        """Return the ports of the devices that have not ended."""
        return [port for port in self.ports.values() if not port.ended]

    # -- channels

    def connect_ports(self) -> None:
        """Lay the path of messages: the serializer and the channels, if any, then the timing."""
        network, attack = self.fault_injector, self.attack_injector
        self.transmit: Transmit = self.timing.put if network is None else network.entry_point
        if attack is not None:
            self.transmit = attack.transmit
        first: Transmit = self.transmit if self.serializer is None else self.serializer.transmit
        if self.second_release:
            first = with_second_release_bug(self.critical_section, first)
        for port in self.ports.values():
            port.connect(self.timing, first)

    def ensure_fault_injector(self) -> FaultInjector:
        """Return the fault injector. A run on a reliable network gets one when it is needed."""
        if self.fault_injector is None:
            self.fault_injector = FaultInjector(self, Network(), len(self._ids))
            self.connect_ports()
        return self.fault_injector

    def neighbors(self, index: int) -> list[int]:
        """Return the devices to which device `index` has a channel."""
        graph = self.graph
        if graph is not None:
            return list(graph.neighbors[index])
        return [other for other in self._ids if other != index]

    def is_fifo_channel(self, source: int, destination: int) -> bool:
        """Return whether a channel is FIFO."""
        if self.fifo is True or self.fault_injector is None:
            return bool(self.fifo)
        return self.fault_injector.channel_behavior(source, destination).fifo

    @property
    def in_rounds(self) -> bool:
        """Whether the run is synchronous now."""
        return self.timing.in_rounds

    def leave_round(self, port: Port) -> None:
        """Let the others go on without a device that crashes."""
        self.timing.leave_round(port)

    # -- messages

    def in_transit(self) -> list[Envelope]:
        """Return the messages that were sent, and have been neither received nor lost."""
        return [*map(as_envelope, self.raw_in_transit())]

    def raw_in_transit(self) -> list[RawEnvelope]:
        """Return the same as plain tuples, for those who ask after every step."""
        ports = self.ports.values()
        held = [] if self.fault_injector is None else self.fault_injector.held_messages()
        return [envelope for port in ports for envelope in (*port.inbox, *port.arriving)] + held

    def locate_message(self, serial: int) -> tuple[Port, list[RawEnvelope], int]:
        """Return the port to which a message goes, its list there, and its place in that."""
        for port in self.ports.values():
            for place in (port.inbox, port.arriving):
                for number, envelope in enumerate(place):
                    if envelope[1] == serial:
                        return port, place, number
        is_held = any(envelope[1] == serial for envelope in self.in_transit())
        raise UsageError(f"message {serial} is {'held back' if is_held else 'not in transit'}")

    def remove_in_transit(self, serial: int) -> tuple[Port, RawEnvelope]:
        """Remove a message in transit, and return it with its port. Raises `UsageError`."""
        self.due_rounds.pop(serial, None)
        held = None if self.fault_injector is None else self.fault_injector.remove_held(serial)
        if held is not None:
            return held
        port, place, number = self.locate_message(serial)
        envelope = place.pop(number)
        if not self.in_rounds:
            heapify(port.inbox)
        return port, envelope

    def check_thread(self) -> None:
        """Raise an error if a thread outside the simulation uses a medium."""
        if not self.scheduler.is_on_run_thread():
            raise StudentError(
                "a medium was used from a real thread outside the run",
                "start threads with the module threading inside the exercise file: "
                "there they are part of the run",
            )

    def check_and_copy(self, index: int, message: MessageStub) -> dict[str, Any]:
        """Check a message whose class is not among `known_types`; return a copy of its fields."""
        check_message(message)
        if self.serializer is not None:
            return self.serializer.pack(index, message)
        if not has_slots_or_is_frozen(type(message)):
            self.known_message_types.add(type(message))
        self.address_checker.check_swapped_addresses(index, message)
        return copy_message_fields(message)

    def stop_at_message_limit(self) -> None:
        """Stop the run because its devices have sent as many messages as allowed."""
        self.scheduler.stop("messages")
        task = self.scheduler.current_task()
        if task is not None:
            self.diagnostics.message_limit_sender = (
                task.owner.index,
                self.diagnostics.current_location(),
            )
            self.scheduler.suspend()
        elif self.sent > self.max_messages:
            raise StudentError(
                f"more than {self.max_messages} messages were sent outside run()",
                "end the loop that sends them",
            )

    def record_loss(self, device: Any, envelope: RawEnvelope, reason: str = "") -> None:
        """Report that a message to a device never arrives, whoever has decided that."""
        self.due_rounds.pop(Envelope(*envelope).serial, None)
        self.observers.emit("lose", device, lost_envelope(envelope, reason) if reason else envelope)

    def duplicate_message(self, device: Any, envelope: RawEnvelope) -> RawEnvelope:
        """Report that a message to a device is duplicated; return the copy, which is to be sent."""
        self.sent += 1
        copy = duplicate_envelope(envelope, self.sent)
        self.observers.emit("duplicate", device, copy)
        return copy

    def report_undeliverable(self, raw: RawEnvelope) -> None:
        """Count a message to a device that does not exist; report it once per address."""
        envelope = Envelope(*raw)
        self.observers.emit("undeliverable", envelope.sender, raw)
        life = None if self.serializer is None else self.lifecycle.crash_counts[envelope.sender]
        self.address_checker.report(envelope, life)
        if self.sent >= self.max_messages:
            self.stop_at_message_limit()

    def log(self, index: int, text: str, name: str = "") -> None:
        """Write a line into the trace of the run, and into the log file with this name."""
        self.check_thread()
        if name and not name.replace("-", "").replace("_", "").isalnum():
            raise StudentError(
                f"the name of a log file is {name!r}",
                "use letters, digits, - and _: it becomes the name of the file",
            )
        self.observers.emit("log", index, make_log_line(text, name))
