"""Replays a run of real processes in the simulator, with the same events and decisions.

How long waits and messages take is read from the recording, like all other decisions. Devices share
no memory here either.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from heapq import heapify
from typing import Any

from emulators.events.envelopes import RawEnvelope
from emulators.events.model import CALL, RawEvent
from emulators.kernel.decisions import Decision, InterceptedDecisions, Seeded
from emulators.kernel.time_units import DEFAULT_LATENCY, ticks
from emulators.MessageStub import MessageStub
from emulators.processes.process_timing import LOST_LATENCY, ProcessTiming
from emulators.processes.real_time_scheduler import NEVER
from emulators.processes.real_timing import restore_stable_storage
from emulators.processes.separate_memory import IsolatedDeviceFactory
from emulators.scenarios.network import Network, only_clocks
from emulators.simulation.port import Port
from emulators.simulation.simulation import Simulation
from emulators.simulation.stepping_emulator import SteppingEmulator
from emulators.simulation.timing.event_timing import POLL_DELAY_RANGE

_NOT_LOGGED = frozenset({"todo", "crash", "restart", "lose", "duplicate"})
"""Kinds of events that are not counted as entries in the log of a device."""


def make_replay_emulator(
    number_of_devices: int,
    kind: IsolatedDeviceFactory,
    *,
    in_steps: bool,
    lives: list[list[Any]],
    end: int,
    network: Network | None,
    fifo: bool,
    **options: Any,
) -> Simulation:
    """Return an emulator with a `ReplayedTiming`: faults and latencies are the recorded ones."""
    options.pop("latency", None)
    duplicates = network is not None and network.duplicate > 0
    options["timing"] = lambda run: ReplayedTiming(run, kind, lives, end, duplicates, fifo)
    options["network"] = only_clocks(network)
    if in_steps:
        return SteppingEmulator(number_of_devices, kind, **options | {"synchronous": False})
    return Simulation(number_of_devices, kind, **options)


class ReplayedTiming(ProcessTiming):
    """Timing of a run that was recorded in real processes.

    `lives` are all lives of all devices, as `Incarnation.as_list` in `history` returns them; `end`
    is the time at which the recording ends, in ticks. A device that was killed is suspended after
    the last event that was logged of it. When a person acts, for example drops a message, the run
    departs from the recording and goes on as an ordinary simulation.
    """

    controls_devices = True

    def __init__(
        self,
        simulation: Simulation,
        devices: IsolatedDeviceFactory,
        lives: list[list[Any]],
        end: int,
        duplicates: bool,
        fifo: bool,
    ) -> None:
        scheduler = simulation.scheduler
        scheduler.choices = InterceptedDecisions(scheduler.choices, self._count_decision)
        super().__init__(simulation, devices)
        self._lives, self._end = lives, end
        self._duplicates, self._was_fifo = duplicates, fifo
        self._remaining = {life[0]: life[4] for life in lives if not life[1]}
        self._departed = False
        recorded = scheduler.choices.between(LOST_LATENCY, NEVER + 1)
        self.latency = self.round_duration = self.poll_duration = recorded
        scheduler.actual_duration = lambda requested: recorded()
        simulation.diagnostics.grace_period = (
            NEVER  # a failure does not end the run before the recording
        )
        for kind, listeners in simulation.observers.listeners.items():
            if kind not in _NOT_LOGGED:
                listeners.insert(0, self._count_event)

    def begin(self) -> None:
        """Start the devices, and schedule their recorded crashes and restarts."""
        super().begin()
        scheduler, simulation = self.scheduler, self.simulation
        for device, number, began, killed, *rest in self._lives:
            port = simulation.ports[device]
            if killed is not None:
                scheduler.call_at(killed, partial(self._crash, port))
            if number:
                simulation.lifecycle.expect_restart()
                scheduler.call_at(began, partial(self._restart, port, *rest))
        scheduler.deadline = self._end
        scheduler.call_at(self._end + 1, lambda: None)  # tasks that wait for ever wait until then
        if simulation.server_monitor.indices:
            scheduler.call_at(self._end, self._end_with_servers)

    def _end_with_servers(self) -> None:
        if self.simulation.server_monitor.only_servers_remain and not self._departed:
            self.finish_run()

    def _crash(self, port: Port) -> None:
        if self._departed:
            return
        self.simulation.critical_section.inside.discard(port.index)
        if not port.ended:
            self.simulation.lifecycle.crash(port)
        port.inbox[:] = [one for one in port.inbox if one[0] > self.scheduler.now]
        heapify(port.inbox)
        self.simulation.lifecycle.stop_if_all_ended()

    def _restart(self, port: Port, items: int, kept: str = "") -> None:
        self.simulation.lifecycle.stop_expecting_restart()
        if self._departed:
            return
        self._remaining[port.index] = items
        self.simulation.lifecycle.restart(port, stable=False)
        if not port.ended:
            restore_stable_storage(port.device, self.codecs[port.index], bytes.fromhex(kept))

    def handle_user_action(self, step: int) -> None:
        """Depart from the recording: all further decisions are random."""
        if self._departed:
            return
        self._departed = True
        scheduler, simulation = self.scheduler, self.simulation
        choices = scheduler.choices = Seeded(simulation.seed + step)
        scheduler.actual_duration = self.round_duration = int
        self.latency = choices.between(*map(ticks, DEFAULT_LATENCY))
        self.poll_duration = choices.between(*POLL_DELAY_RANGE)
        self.fifo = self._was_fifo
        limit = simulation.limits.time
        scheduler.deadline = max(scheduler.now, self._end if limit is None else ticks(limit))
        simulation.connect_ports()

    # -- the end of the log of a device

    def _stop_at_end_of_log(self, device: int) -> None:
        """Suspend the running task for ever if its device did nothing more in the recording."""
        is_over = self._remaining.get(device, 0) <= 0 and not self._departed
        if is_over and self.scheduler.current_task() is not None:
            self.scheduler.suspend()

    def _count_event(self, event: RawEvent) -> None:
        """Count an event as an entry in the log of its device, before any observer hears of it."""
        kind, _, device, _ = event
        if device is not None and kind not in ("send", "receive"):
            self._stop_at_end_of_log(device)
        if device in self._remaining and kind != CALL:
            self._remaining[device] -= 1

    def _count_decision(self, draw: Callable[[], Decision]) -> Decision:
        """Return a decision of the running device, and count it as an entry in its log."""
        port = self.scheduler.current_owner()
        if port is not None:
            self._stop_at_end_of_log(port.index)
            self._remaining[port.index] = self._remaining.get(port.index, 0) - 1
        return draw()

    # -- messages

    def before_send(self, port: Port) -> None:
        """Stop a device that did not get as far as this message."""
        self._stop_at_end_of_log(port.index)

    def pack(self, index: int, message: MessageStub) -> dict[str, Any]:
        """Convert a message to bytes; return a copy of its fields, which observers keep."""
        super().pack(index, message)
        return self.unpack(index, self.outgoing_bytes)[1]

    def should_duplicate(self) -> bool:
        """Return whether the recording has a duplicate of the message that is being sent."""
        return self._duplicates and bool(self.scheduler.choices.below(2))

    def send_packed(self, target: Port, envelope: RawEnvelope) -> None:
        """Send a message on, as an object of the receiver's own classes."""
        content = self.unpack(target.index, self.outgoing_bytes)
        self.simulation.transmit(target, (*envelope[:4], *content, envelope[7]))

    def take(self, port: Port) -> RawEnvelope | None:
        """Remove and return the message that arrived first, or None."""
        self._stop_at_end_of_log(port.index)
        return super().take(port)
