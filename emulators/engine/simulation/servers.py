"""Servers: devices that need not end, and the end of a run in which only they are left.

Such a run ends as soon as nothing can happen any more. Servers that send heartbeats never reach
that point, so they may linger for a limited time, which counts from the end of the last other
device or of the last fault. While messages are in transit, that time is longer on slow links, and
longer if there are no heartbeats.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, Protocol

from emulators.Device import lingers, serves
from emulators.engine.events.envelopes import Envelope
from emulators.engine.events.model import Observer, RawEvent
from emulators.support.base.old_rules import OldRules
from emulators.support.base.time_units import ROUND, ticks

if TYPE_CHECKING:
    from emulators.engine.kernel.scheduler import Scheduler
    from emulators.engine.simulation.device_lifecycle import DeviceLifecycle
    from emulators.engine.simulation.faults.attack_injector import AttackInjector
    from emulators.engine.simulation.faults.fault_injector import FaultInjector
    from emulators.engine.simulation.port import Port
    from emulators.engine.simulation.timing.interface import Timing

    class _RunWithServers(Protocol):
        """What the server monitor needs of its `Simulation`."""

        scheduler: Scheduler
        timing: Timing
        lifecycle: DeviceLifecycle
        fault_injector: FaultInjector | None
        attack_injector: AttackInjector | None
        ports: dict[Any, Port]
        old_rules: OldRules

        def running_ports(self) -> list[Port]: ...


_LINGER_FACTOR_WITHOUT_HEARTBEATS = 10
"""Servers that only react to messages may linger this many times as long."""
_CHECK_RANK = (1 << 40) + 1
"""The rank of the monitor's checks for `Scheduler.call_first_at`: after the faults of that time."""


class ServerMonitor(Observer):
    """Ends a run in which only servers are left. It then checks the run once per round.

    - `indices`: the devices that are servers.
    - `is_linger_over`: whether the monitor has decided to end the run.
    - `messages_cut_off`: the number of messages that were in transit at that time.
    """

    def __init__(self, run: _RunWithServers) -> None:
        self._run = run
        self.indices = frozenset(port.index for port in run.ports.values() if serves(port.device))
        self.is_linger_over = False
        self.messages_cut_off = 0
        declared_seconds = [lingers(run.ports[index].device) for index in self.indices]
        self._declared_linger = ticks(max(declared_seconds, default=0))
        self._lingering_since = 0  # the start of the time for which servers may run on alone
        self._is_watching = False
        self._last_receipts: dict[int | None, int] = {}  # the time, by device
        self._last_heartbeat = 0
        self._max_latency = ROUND
        run.lifecycle.on_devices_remaining = self.start_watching

    @property
    def only_servers_remain(self) -> bool:
        """Whether there are servers, and all other devices have ended."""
        if not self.indices:
            return False
        return all(port.index in self.indices for port in self._run.running_ports())

    def on_crash(self, event: RawEvent) -> None:
        """Restart the time for which servers may run on, so that they can react to the event.

        This also handles restarts, partitions and their healing.
        """
        _, time, _, _ = event
        self._lingering_since = time

    on_restart = on_partition = on_heal = on_crash

    def on_receive(self, event: RawEvent) -> None:
        """Remember when a device last received a message."""
        _, time, device, _ = event
        self._last_receipts[device] = time

    def on_send(self, event: RawEvent) -> None:
        """Record the time of a heartbeat, which is a message that a device sends by itself.

        A message that is sent at the very time of a receipt is taken for a reply instead.
        """
        _, time, device, _ = event
        if self._last_receipts.get(device) != time:
            self._last_heartbeat = time

    def start_watching(self) -> None:
        """Begin the regular checks if only servers are left, and all devices share one clock.

        From now on, the servers may linger, that is, keep running for a limited time.
        """
        if self._is_watching or not self.indices:
            return
        if self._run.timing.has_common_clock and self.only_servers_remain:
            self._is_watching = True
            self._lingering_since = self._run.scheduler.now
            self._schedule_check()

    def _schedule_check(self) -> None:
        """Schedule the next check of whether the run can end, one round from now."""
        scheduler = self._run.scheduler
        scheduler.call_first_at(scheduler.now + ROUND, _CHECK_RANK, self._check)

    def _check(self) -> None:
        """End the run if the servers are idle or have lingered long enough, or else check later."""
        if not self.only_servers_remain or self._run.lifecycle.stays_open:
            # Another device has restarted, or the user keeps the run open.
            self._is_watching = False
            return

        now = self._run.scheduler.now
        ports = self._run.running_ports()
        in_transit = [
            Envelope(*envelope) for port in ports for envelope in port.inbox + port.arriving
        ]
        for envelope in in_transit:
            if envelope.arrives > now:
                self._max_latency = max(self._max_latency, envelope.arrives - envelope.sent)

        if self._expects_fault():
            self._lingering_since = now  # the servers' time counts only from the last fault
        elif now - self._lingering_since >= self._linger_limit(in_transit) or self._is_idle():
            self.messages_cut_off = len(in_transit)
            self.is_linger_over = True
            # The end is a separate call of the scheduler, so that properties can first see that the
            # network is quiet.
            self._run.scheduler.call_first_at(now, _CHECK_RANK, self._run.timing.finish_run)
            return
        self._schedule_check()

    def _linger_limit(self, in_transit: list[Envelope]) -> int:
        """Return for how many ticks the servers may keep running after all other devices.

        The time that their class declares is meant for links that take at most a round. So while
        messages are in transit, it grows with the longest latency seen.
        """
        if not in_transit or self._run.old_rules.servers_linger_ignores_latency:
            return self._declared_linger
        since_heartbeat = self._run.scheduler.now - self._last_heartbeat
        # Heartbeats count if the latest one is at most half of the declared time ago.
        has_heartbeats = 2 * since_heartbeat <= self._declared_linger
        factor = 1 if has_heartbeats else _LINGER_FACTOR_WITHOUT_HEARTBEATS
        return self._declared_linger * factor * self._max_latency // ROUND

    def _expects_fault(self) -> bool:
        """Return whether a fault is still to begin or to end."""
        run = self._run
        for injector in (run.fault_injector, run.attack_injector):
            if injector is not None and injector.has_pending_faults:
                return True
        return run.lifecycle.pending_restarts > 0

    def _is_idle(self) -> bool:
        """Return whether nothing can happen any more: no task, timer or message is left to act."""
        run = self._run
        if run.attack_injector is not None:
            return False  # an adversary may act at any time
        if not all(task.wait_reason for task in run.scheduler.tasks):
            return False  # a task is not blocked
        if not all(item.is_done for _, _, item in run.scheduler.timers):
            return False
        return not any(port.inbox or port.arriving for port in run.running_ports())
