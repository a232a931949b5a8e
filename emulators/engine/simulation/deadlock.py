"""Deadlock detection: finds devices that wait forever, and says what each of them waits for.

Devices that block are easy to notice, because the scheduler runs out of work. Devices that poll
their inbox in a loop keep it busy, and are found by comparing states instead. A device is
deterministic: if its variables have the same values at two times, and in between it has received
nothing, read no clock and drawn no number, then it will repeat itself forever. If its state cannot
be read, nothing is claimed, and the detector's `doubt` says why.

If requests for the critical section seem stuck, the proof does not wait for a further quiet period,
so that a short run has time for it, and it leaves out the counters that nothing reads.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Any, Protocol

from emulators.Device import WorkerDevice, serves
from emulators.engine.events.envelopes import as_envelope
from emulators.engine.kernel.scheduler import Scheduler, Task
from emulators.engine.simulation.hints.suspicious_lines import hint_for_swallowed_error
from emulators.engine.simulation.timing.interface import A_MESSAGE
from emulators.support.base import phrases
from emulators.support.base.deadlock_rules import (
    QUIET_PERIOD,
    QUIET_ROUNDS,
    are_requests_stuck,
    forbids_idling,
    is_stuck,
)
from emulators.support.base.errors import DEADLOCK_PROBLEM, RECORDED_DEADLOCK, Failure
from emulators.support.base.old_rules import OldRules
from emulators.support.base.source_locations import SourceLocation
from emulators.support.base.time_units import NEVER, ticks

if TYPE_CHECKING:
    from emulators.engine.simulation.critical_section import CriticalSection
    from emulators.engine.simulation.device_lifecycle import DeviceLifecycle
    from emulators.engine.simulation.diagnostics import Diagnostics
    from emulators.engine.simulation.faults.fault_injector import FaultInjector
    from emulators.engine.simulation.port import Port
    from emulators.engine.simulation.servers import ServerMonitor
    from emulators.engine.simulation.timing.interface import Timing
    from emulators.engine.simulation.transport import Transport
    from emulators.engine.simulation.unread_counters import CounterWatch

    class _WatchedRun(Protocol):
        """What the deadlock detector needs of its `Simulation`."""

        scheduler: Scheduler
        timing: Timing
        transport: Transport
        lifecycle: DeviceLifecycle
        diagnostics: Diagnostics
        critical_section: CriticalSection
        server_monitor: ServerMonitor
        fault_injector: FaultInjector | None
        ports: dict[Any, Port]
        detects_deadlock: bool
        old_rules: OldRules
        before_close: list[Callable[[], None]]

        def running_ports(self) -> list[Port]: ...
        def describe_time(self) -> str: ...


_SNAPSHOT_GAP = ticks(0.2)
"""The least number of ticks between two snapshots that are compared."""
_MAX_DESCRIBED_WAITS = 20
_TIME_LIMITS = ("rounds", "time")

_WaitingDevices = dict[tuple[str, SourceLocation | None], list[int]]
"""The indices of waiting devices, grouped by what they wait for and the line at which they wait."""


class DeadlockDetector:
    """Detects that all devices poll for messages in loops that never end.

    It only reads the run, until it reports a deadlock and stops it. When all devices wait forever,
    the run is at a *standstill*. `deadlock_rules` says whether that is a deadlock.
    """

    def __init__(self, run: _WatchedRun) -> None:
        self._run = run
        self.next_check_time = QUIET_PERIOD if run.detects_deadlock else NEVER
        """The time, in ticks, at which the timing model should call `check`."""
        self.promises: tuple[str, ...] = ()
        """The names of the properties that the algorithm must satisfy."""
        self.may_stop: Callable[[], bool] = lambda: True
        """Returns whether a deadlock may be reported now. A replay replaces this function, so that
        it reports one only where its recording has a failure."""
        self.is_schedule_fair = False
        """Whether the devices take turns, so that a limit on moves is as good as one on time."""
        self.standstill = False
        """Whether all devices were found to wait forever, be it in a deadlock or as servers."""
        self.is_stuck = False
        """Whether that standstill is a deadlock, even if `may_stop` has kept it from ending the
        run."""
        self.deadlocked = False
        """Whether a deadlock has been reported as a failure of the run."""
        self._last_activity = (0, 0, False)  # see `_check_for_repetition`
        self._check_interval = QUIET_PERIOD
        self._first_snapshot: tuple[int, bytes] | None = None  # from `snapshot_state`
        self._first_snapshot_time = 0
        self._unreadable: str | None = None  # why the last snapshot has failed, if that matters
        self._sent_at_last_snapshot = 0
        self._counter_watch: CounterWatch | None = None

    @property
    def doubt(self) -> str | None:
        """Why the run may be in a deadlock that could not be proved, or None.

        A later message shows that it was none, and so does the end of the devices.
        """
        run = self._run
        if self.standstill or self.deadlocked or not run.lifecycle.waiting_locations():
            return None
        if self._unreadable is not None and run.transport.sent == self._sent_at_last_snapshot:
            return self._unreadable
        requests = run.critical_section.requests
        limits = (*_TIME_LIMITS, "moves") if self.is_schedule_fair else _TIME_LIMITS
        if requests is not None and self._wants_proof() and self._has_waited_in_vain(limits):
            waiting = phrases.devices(requests.waiting_devices)
            return (
                f"{waiting} wanted the free critical section for the last {QUIET_ROUNDS} rounds, "
                "but may still get in"
            )
        return None

    def resume(self) -> None:
        """Look for a deadlock again, after a time in which the run did not."""
        self._first_snapshot = None
        self.next_check_time = self._run.scheduler.now + _SNAPSHOT_GAP

    def schedule_check(self) -> None:
        """Have the scheduler call `check` at the current time, when no device is running."""
        self.next_check_time = NEVER
        scheduler = self._run.scheduler
        scheduler.call_at(scheduler.now, self.check)

    def check(self) -> bool:
        """Stop the run if its devices are deadlocked, and return whether they are."""
        run = self._run
        if not run.detects_deadlock or run.server_monitor.only_servers_remain:
            self.next_check_time = NEVER
            return False
        if not self._check_for_repetition():
            return False
        return self.handle_standstill()

    def handle_standstill(self) -> bool:
        """Record that all devices wait forever. If that is a deadlock, report it and stop the run.

        Return whether the run is deadlocked.
        """
        self.standstill = True
        self.is_stuck = self.has_stuck_device()
        if self.is_stuck and self.may_stop():
            self.report()
            self._run.scheduler.stop("deadlock")
        return self.deadlocked

    def has_stuck_device(self, awaits_user: bool = False) -> bool:
        """Return whether a standstill of this run is a deadlock. It never is after a `todo`."""
        run = self._run
        section = run.critical_section
        if run.diagnostics.todos or (awaits_user and section.inside):
            return False
        requesting = [] if section.requests is None else section.requests.waiting_devices
        tasks = run.scheduler.tasks
        active_ports = {task.owner for task in tasks if not run.timing.is_blocked(task)}
        has_workers = any(isinstance(device, WorkerDevice) for device in run.lifecycle.devices)
        return any(
            is_stuck(
                has_work=port.index in requesting or getattr(port.device, "_has_work", False),
                is_blocked=port not in active_ports and port.timeout is None,
                must_act=forbids_idling(self.promises, has_workers) or run.transport.sent == 0,
                awaits_user=awaits_user,
            )
            for port in run.running_ports()
            if not serves(port.device)
        )

    def is_guessed_by_old_rule(self) -> bool:
        """Return whether a limit has ended an old run that took stuck requests for a deadlock."""
        may_guess = self._run.old_rules.deadlock_may_be_guessed
        return may_guess and self._has_waited_in_vain(_TIME_LIMITS) and self.may_stop()

    def _has_waited_in_vain(self, limits: tuple[str, ...]) -> bool:
        """Return whether one of the `limits` has ended a run whose requests to enter are stuck."""
        run = self._run
        if run.diagnostics.has_failed or run.diagnostics.todos:
            return False
        return run.scheduler.stop_reason in limits and self.has_stuck_requests()

    def _wants_proof(self) -> bool:
        """Return whether requests to enter will be stuck, unless a device breaks the silence."""
        is_old_run = self._run.old_rules.deadlock_may_be_guessed
        return not is_old_run and self.has_stuck_requests(further_ticks=QUIET_PERIOD)

    def has_stuck_requests(self, further_ticks: int = 0) -> bool:
        """Return whether requests to enter are stuck, after `further_ticks` more of silence."""
        run = self._run
        requests = run.critical_section.requests
        if requests is None:
            return False
        return are_requests_stuck(
            requests.waiting_devices,
            run.critical_section.inside,
            in_transit=len(run.transport.in_transit()),
            quiet_ticks=run.scheduler.now + further_ticks - requests.last_event_time,
        )

    def report(self) -> None:
        """Report a deadlock as a failure of the run, with the line at which each device waits."""
        self.deadlocked = True
        summary, details, hint = explain_standstill(self._run)
        failure = Failure(
            device=None,
            when=self._run.describe_time(),
            kind="deadlock",
            problem=DEADLOCK_PROBLEM,
            recorded_problem=RECORDED_DEADLOCK,
            details=details,
            hint=hint,
            summary=f"Stopped: {summary}",
        )
        self._run.diagnostics.report(failure)

    def _check_for_repetition(self) -> bool:
        """Return whether all devices are proven to repeat themselves, and set `next_check_time`.

        In a quiet period, one call takes a snapshot. A later one compares it, once every task that
        was asleep has run. Snapshots are expensive, so the interval doubles with every attempt.
        """
        run = self._run
        scheduler = run.scheduler
        first_snapshot = self._first_snapshot
        self._first_snapshot = None
        # An input is a random draw or a look at the clock. Either may change what a device does.
        wants_proof = self._wants_proof()
        activity = (run.transport.sent, scheduler.input_count, wants_proof)
        if activity != self._last_activity:
            self._last_activity = activity
            self._check_interval = _SNAPSHOT_GAP if wants_proof else QUIET_PERIOD
        elif first_snapshot is None:
            self._first_snapshot = self.snapshot_state()
            self._first_snapshot_time = scheduler.now
            self._check_interval *= 2
        else:
            serial, _state = first_snapshot
            if self._is_any_task_asleep_since(serial, self._first_snapshot_time):
                if not run.old_rules.deadlock_check_is_coarse:
                    self._first_snapshot = first_snapshot
            elif self.snapshot_state(serial) == first_snapshot:
                self.next_check_time = NEVER
                return True
        delay = self._check_interval if self._first_snapshot is None else _SNAPSHOT_GAP
        self.next_check_time = scheduler.now + delay
        return False

    def _is_any_task_asleep_since(self, serial: int, time: int) -> bool:
        """Return whether a task is still in a sleep or a timeout that began before a snapshot.

        `serial` is the scheduler's serial number at that snapshot, and `time` is when it was taken.
        """
        run = self._run
        # Serial numbers only grow, so a task that has slept again since then has a higher one.
        older = [item for _, number, item in run.scheduler.timers if number <= serial]
        if run.old_rules.deadlock_check_is_coarse:
            return bool(older)
        for port in run.running_ports():
            if port.timeout is not None:
                local_start, _duration = port.timeout
                if local_start - port.ticks_ahead <= time:
                    return True
        return any(not item.is_done for item in older)

    def knows_timeout_of(self, task: Task) -> bool:
        """Return whether a task's timeout is waited out here, and so need not count as an input."""
        run = self._run
        if run.old_rules.deadlock_check_is_coarse or not run.detects_deadlock:
            return False
        return task is task.owner.main_task and task.owner.timeout is not None

    def snapshot_state(
        self, serial: int | None = None, is_live: bool = False
    ) -> tuple[int, bytes] | None:
        """Return a serial number of the scheduler, and bytes that are equal for equal states.

        Whatever is scheduled after the snapshot gets a higher serial number. To compare with an
        earlier snapshot, pass its `serial`. The result is None if a timer or a message is about to
        change the state, or if the state cannot be serialized.

        `is_live` says that the run stays open for the user. Messages on their way then do not
        prevent a snapshot, because the user may hold one back forever.
        """
        if self._expects_change(is_live=is_live):
            return None
        run = self._run
        is_coarse = is_live or run.old_rules.deadlock_check_is_coarse
        has_long_wait = not is_coarse and self._has_long_wait()
        threads = set(run.scheduler.tasks) - {port.main_task for port in run.ports.values()}
        if has_long_wait and threads:  # Their waits can drift apart, which no snapshot shows.
            return None
        if run.old_rules.deadlock_may_be_guessed:
            from emulators.engine.simulation.old_snapshots import serialize_old_state

            state = serialize_old_state(
                run.lifecycle.devices,
                run.scheduler,
                with_loops=not is_coarse,
                may_guess=not has_long_wait,
            )
        else:
            state = self._serialize_state(awaits_user=is_live)
        if state is None:
            return None
        if serial is None:
            serial = run.scheduler.next_serial()
        inbox_sizes = [len(port.inbox) for port in run.ports.values()]
        return serial, state + repr(inbox_sizes).encode()

    def _expects_change(self, *, is_live: bool) -> bool:
        """Return whether a timer or a message is about to change the state.

        `is_live` says that the run stays open for the user, who may hold a message back forever.
        Then messages do not count.
        """
        run = self._run
        timers = [item for _, _, item in run.scheduler.timers if type(item) is not Task]
        if is_live:
            return not all(timer.is_done for timer in timers)
        if run.old_rules.deadlock_check_is_coarse:
            return bool(timers) or self._expects_message()

        # The timeout of a wait for a message changes no more than the end of a sleep does.
        timeouts = [port.wake for port in run.running_ports() if port.timeout is not None]
        has_timer = any(not timer.is_done and timer.resume not in timeouts for timer in timers)
        return has_timer or self._expects_message()

    def _has_long_wait(self) -> bool:
        """Return whether a task awaits a message with a timeout, or will sleep two more rounds."""
        run = self._run
        if any(port.timeout is not None for port in run.running_ports()):
            return True
        soon = run.scheduler.now + _SNAPSHOT_GAP
        return any(time > soon and not item.is_done for time, _, item in run.scheduler.timers)

    def _expects_message(self) -> bool:
        """Return whether a message is on its way, or a restart or a fault is still to come."""
        run = self._run
        if run.lifecycle.pending_restarts or run.transport.held_messages():
            return True
        if run.fault_injector is not None and run.fault_injector.has_pending_round_faults:
            return True
        now = run.scheduler.now
        for port in run.ports.values():
            if port.arriving or any(as_envelope(raw).arrives > now for raw in port.inbox):
                return True
        return False

    def _serialize_state(self, awaits_user: bool) -> bytes | None:
        """Serialize all on which the devices' future depends, or return None if that is hidden."""
        # Imported here, because few runs come this far.
        from emulators.engine.simulation.program_state import UnreadableDevice, serialize_program

        run = self._run
        self._unreadable = None
        self._sent_at_last_snapshot = run.transport.sent
        devices = {index: port.device for index, port in run.ports.items()}
        try:
            return serialize_program(devices, run.scheduler, self._find_unread_counters())
        except UnreadableDevice as error:
            if self.has_stuck_device(awaits_user):  # Idle devices are no deadlock in any case.
                self._unreadable = str(error)
            return None

    def _find_unread_counters(self) -> set[str]:
        """Return the counters that nothing has read since the first snapshot of this silence."""
        from emulators.engine.simulation.unread_counters import CounterWatch

        run = self._run
        requests = run.critical_section.requests
        if requests is None or not self._wants_proof():
            return set()
        if self._counter_watch is None or not self._counter_watch.is_open:
            start = requests.last_event_time
            watch = CounterWatch(run.scheduler, lambda: requests.last_event_time == start)
            run.before_close.append(watch.close)
            self._counter_watch = watch
        return self._counter_watch.unread_counters()


def explain_standstill(run: _WatchedRun) -> tuple[str, list[str], str]:
    """Describe a run in which all devices wait.

    Return a summary, the lines that say where each device waits, and a hint on what to try.
    """
    groups = _group_waiting_devices(run)
    reasons = {reason for reason, _ in groups}
    waiting = [index for indices in groups.values() for index in indices]
    if len(run.ports) > 1 and len(waiting) == len(run.ports):
        subject = f"all {len(waiting)} devices"
    else:
        subject = phrases.devices(waiting)
    awaited = next(iter(reasons)) if len(reasons) == 1 else "each other"
    summary = f"{subject} {phrases.wait_or_waits(waiting)} for {awaited}"

    details = _describe_waits(groups)
    if run.critical_section.requests is not None:
        details += run.critical_section.requests.describe_waits()

    hint = "find the device that should have sent or released what the others are waiting for"
    if A_MESSAGE in reasons:
        summary += ", and none is in transit"
        if run.transport.sent == 0 and len(run.ports) > 1:
            details.append("no message was sent at all")
            hint = "make a device send before it waits: no device reached a self.medium.send(…)"
    else:
        summary += ", and no device can continue"
    more_specific_hint = hint_for_swallowed_error(run.lifecycle.devices)
    return summary, details, more_specific_hint or hint


def _group_waiting_devices(run: _WatchedRun) -> _WaitingDevices:
    """Group the unfinished devices by what they wait for, and by the line at which they wait."""
    groups: _WaitingDevices = {}
    for index, known_location in run.lifecycle.waiting_locations().items():
        port = run.ports[index]
        if run.lifecycle.closed:
            location = known_location
        else:
            # While the frames still exist, prefer the student's own line to one in provided code.
            location = port.waiting_location(run.diagnostics.is_provided)
        task = None if port.ended else port.main_task
        reason = A_MESSAGE
        if task is not None and task.wait_reason:
            reason = task.wait_reason
        groups.setdefault((reason, location), []).append(index)
    return groups


def _describe_waits(groups: _WaitingDevices) -> list[str]:
    """Return a line for each group of waiting devices, followed by the code at which they wait."""
    lines = []
    for (reason, location), indices in list(groups.items())[:_MAX_DESCRIBED_WAITS]:
        line = f"{phrases.devices(indices)} {phrases.wait_or_waits(indices)} for {reason}"
        if location is None:
            lines.append(line)
            continue
        lines.append(f"{line} at {location}")
        if location.source:
            lines.append(f"    {location.source}")
    if len(groups) > _MAX_DESCRIBED_WAITS:
        lines.append("…")
    return lines
