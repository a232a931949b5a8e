"""Servers: devices that need not end, and the end of a run in which only they are left."""

from __future__ import annotations

from emulators.Device import lingers, serves
from emulators.events.envelopes import Envelope
from emulators.events.model import Observer, RawEvent
from emulators.kernel.time_units import ROUND, ticks
from emulators.simulation.transport import Transport

_WITHOUT_HEARTBEATS = 10
"""The factor on the time to linger for servers that only react to messages."""
_LAST = (1 << 40) + 1
"""Rank of a look at the run: after the faults of the same moment."""


class ServerMonitor(Observer):
    """The servers of a run. Once only they are left, it ends the run when all is quiet.

    All is quiet when nothing can happen any more. Servers that send heartbeats never get there:
    they may linger for a time after the last other device has ended and the last fault is over.
    While messages are in transit that time is longer on slow links, and if there are no heartbeats.
    `messages_cut_off` is the number of messages that were in transit when it was over.
    """

    def __init__(self, run: Transport) -> None:
        self._run = run
        self.indices = frozenset(port.index for port in run.ports.values() if serves(port.device))
        self._linger = ticks(max((lingers(run.device_at(at)) for at in self.indices), default=0))
        self._calm_since = 0
        self._is_looking = self.is_linger_over = False
        self._received_at: dict[int | None, int] = {}
        self._last_heartbeat = 0
        self._slowest = ROUND
        self.messages_cut_off = 0
        run.lifecycle.on_devices_remaining = self.start_watching

    @property
    def only_servers_remain(self) -> bool:
        """Whether there are servers, and all other devices have ended."""
        running = (port.index for port in self._run.running_ports())
        return bool(self.indices) and self.indices.issuperset(running)

    def on_crash(self, event: RawEvent) -> None:
        """Let the time to linger begin anew."""
        self._calm_since = event[1]

    on_restart = on_partition = on_heal = on_crash

    def on_receive(self, event: RawEvent) -> None:
        """Note when a device has last received a message."""
        self._received_at[event[2]] = event[1]

    def on_send(self, event: RawEvent) -> None:
        """Note a message that is no reaction to another one."""
        if self._received_at.get(event[2]) != event[1]:
            self._last_heartbeat = event[1]

    def start_watching(self) -> None:
        """Begin to look for the end if only servers are left, and a common clock can tell it."""
        run = self._run
        if (
            self.indices
            and run.timing.has_common_clock
            and not self._is_looking
            and self.only_servers_remain
        ):
            self._is_looking, self._calm_since = True, run.scheduler.now
            self._look_again()

    def _look_again(self) -> None:
        scheduler = self._run.scheduler
        scheduler.call_first_at(scheduler.now + ROUND, _LAST, self._look)

    def _look(self) -> None:
        scheduler = self._run.scheduler
        if (
            not self.only_servers_remain or self._run.lifecycle.stays_open
        ):  # a restart, or a live run
            self._is_looking = False
            return
        in_transit = self._in_transit()
        ways = (sent.arrives - sent.sent for sent in in_transit if sent.arrives > scheduler.now)
        self._slowest = max(self._slowest, *ways, 0)
        if self._expects_fault():
            self._calm_since = scheduler.now
        elif scheduler.now - self._calm_since >= self._patience(in_transit) or self._all_wait():
            self.messages_cut_off = len(in_transit)
            self.is_linger_over = True  # a step of its own, in which properties see a quiet network
            scheduler.call_first_at(scheduler.now, _LAST, self._run.timing.finish_run)
            return
        self._look_again()

    def _in_transit(self) -> list[Envelope]:
        """Return the messages on their way to the devices that are running."""
        ports = self._run.running_ports()
        return [Envelope(*envelope) for port in ports for envelope in (*port.inbox, *port.arriving)]

    def _patience(self, in_transit: list[Envelope]) -> int:
        """Return for how long the servers may linger. The declared time is meant for fast links."""
        if not in_transit or self._run.third_release:
            return self._linger
        has_heartbeats = 2 * (self._run.scheduler.now - self._last_heartbeat) <= self._linger
        factor = 1 if has_heartbeats else _WITHOUT_HEARTBEATS
        return self._linger * factor * self._slowest // ROUND

    def _expects_fault(self) -> bool:
        """Return whether a fault is still to begin or to end."""
        run = self._run
        injectors = (run.fault_injector, run.attack_injector)
        is_planned = any(
            injector is not None and injector.has_pending_faults for injector in injectors
        )
        return is_planned or run.lifecycle.pending_restarts > 0

    def _all_wait(self) -> bool:
        """Return whether nothing can happen any more. Nobody knows that of an adversary."""
        run, scheduler = self._run, self._run.scheduler
        return (
            run.attack_injector is None
            and all(task.wait_reason for task in scheduler.tasks)
            and all(item.is_done for _, _, item in scheduler.timers)
            and not any(port.inbox or port.arriving for port in run.running_ports())
        )
