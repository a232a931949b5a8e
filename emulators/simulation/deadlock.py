"""Deadlock detection: finds devices that wait for ever, and says for what each of them waits."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from types import FrameType
from typing import Any

from emulators.base.errors import DEADLOCK_PROBLEM, Failure
from emulators.base.phrases import devices as named
from emulators.base.phrases import wait_or_waits
from emulators.base.source_locations import SourceLocation, is_framework_file, is_library_file
from emulators.kernel.coroutines import Coroutine
from emulators.kernel.scheduler import Task
from emulators.kernel.time_units import NEVER, ticks
from emulators.simulation.hints.suspicious_lines import hint_for_swallowed_error
from emulators.simulation.reporting import Reporting

QUIET_PERIOD = ticks(5.0)
"""Ticks without a message, 50 rounds, before somebody looks whether the devices wait for ever."""
_TWO_WAITS = ticks(0.2)
"""Ticks in which every device that looks for messages again and again has done so."""


class DeadlockDetector:
    """Detects that all devices look for messages in loops that never end.

    A device whose variables have the same values at two moments, and that has received nothing,
    read no clock and drawn no number in between, repeats itself for ever. `check` compares two such
    moments. It wants to be called at `next_check_time`, in ticks. It only reads the run, and
    reports to its findings.

    Devices that stand still are a deadlock if they `must_end`. `may_stop` is asked before one is
    reported: a replay follows its recording.
    """

    def __init__(self, run: Reporting) -> None:
        self._run = run
        self.must_end = False
        self.may_stop: Callable[[], bool] = lambda: True
        self.standstill = self.deadlocked = False
        self._progress = (0, 0)
        self._interval = QUIET_PERIOD
        self._before: tuple[int, bytes] | None = None
        self.next_check_time = QUIET_PERIOD if run.detects_deadlock else NEVER

    def schedule_check(self) -> None:
        """Schedule `check` for the moment when no device is running."""
        self.next_check_time = NEVER
        self._run.scheduler.call_at(self._run.scheduler.now, self.check)

    def check(self) -> bool:
        """Stop the run if its devices are deadlocked; return whether they are.

        Devices that have had messages, and wait for more, may be servers: they go on.
        """
        run = self._run
        if not run.detects_deadlock or run.server_monitor.only_servers_remain:
            self.next_check_time = NEVER
            return False
        return self._all_repeat() and self.handle_standstill()

    def handle_standstill(self) -> bool:
        """Note that all devices wait for ever; stop the run, and return True, if that is wrong."""
        run = self._run
        self.standstill = True
        wants = any(getattr(port.device, "_has_work", False) for port in run.running_ports())
        wrong = wants or self.must_end or not run.sent
        if wrong and not run.todos and not run.critical_section.inside and self.may_stop():
            self.report()
            run.scheduler.stop("deadlock")
        return self.deadlocked

    def is_stuck_at_limit(self) -> bool:
        """Return whether a run reached its limit while devices wait for the critical section.

        Devices that count rounds could still act: after `QUIET_PERIOD` ticks nobody expects it.
        """
        run = self._run
        asked, at_limit = (
            run.critical_section.requests,
            run.scheduler.stop_reason in ("rounds", "time"),
        )
        if (
            asked is None
            or not at_limit
            or run.diagnostics.has_failed
            or run.todos
            or run.critical_section.inside
        ):
            return False
        is_quiet = (
            run.scheduler.now - asked.last_event_time >= QUIET_PERIOD and not run.in_transit()
        )
        return is_quiet and asked.has_waiters and self.may_stop()

    def report(self) -> None:
        """Report a deadlock as a failure of the run, with where each device waits."""
        run = self._run
        self.deadlocked = True
        summary, details, hint = explain_standstill(run)
        summary = f"Stopped: {summary}"
        run.diagnostics.report(
            Failure(
                None,
                run.describe_time(),
                DEADLOCK_PROBLEM,
                details=details,
                hint=hint,
                summary=summary,
            )
        )

    def _expects_message(self) -> bool:
        """Return whether a message is on its way, or the network plans something."""
        run = self._run
        network, now = run.fault_injector, run.scheduler.now
        if run.lifecycle.pending_restarts or (
            network and (network.has_pending_round_faults or network.held_messages())
        ):
            return True
        ports = run.ports.values()
        return any(
            port.arriving or any(arrives > now for arrives, *_ in port.inbox) for port in ports
        )

    def _all_repeat(self) -> bool:
        """Return whether all devices wait for ever."""
        scheduler = self._run.scheduler
        before, self._before = self._before, None
        progress = (self._run.sent, scheduler.input_count)
        if progress != self._progress:
            self._progress, self._interval = progress, QUIET_PERIOD
        elif before is None:
            self._before = self.snapshot_state()
            self._interval *= 2
        elif (
            all(serial > before[0] for _, serial, _ in scheduler.timers)
            and self.snapshot_state(before[0]) == before
        ):
            self.next_check_time = NEVER
            return True
        self.next_check_time = scheduler.now + (_TWO_WAITS if self._before else self._interval)
        return False

    def snapshot_state(
        self, serial: int | None = None, is_live: bool = False
    ) -> tuple[int, bytes] | None:
        """Return a value that is equal for equal states of all devices; None if a change is
        expected.

        `serial` is the number of the moment: what is planned later has a higher one. In a run that
        `is_live`, a message that is held back may be held for ever.
        """
        run, scheduler = self._run, self._run.scheduler
        timers = (item for _, _, item in scheduler.timers if type(item) is not Task)
        if is_live:
            if not all(timer.is_done for timer in timers):
                return None
        elif any(timers) or self._expects_message():
            return None
        frames = [
            frame for task in scheduler.tasks if task.coroutine for frame in _frames(task.coroutine)
        ]
        code = [(id(frame.f_code), frame.f_lasti, _variables(frame)) for frame in frames]
        own = (
            frame for frame in frames if not (is_live and is_library_file(frame.f_code.co_filename))
        )
        homes = {id(frame.f_globals): frame.f_globals for frame in own}
        classes = {
            base for device in run.devices for base in type(device).__mro__ if base is not object
        }
        shared = [_values(home) for home in (*homes.values(), *map(vars, classes))]
        inboxes = [len(port.inbox) for port in run.ports.values()]
        from emulators.simulation.state_bytes import serialize_state  # few runs come this far

        if (state := serialize_state((code, shared, run.devices, inboxes))) is None:
            return None
        return scheduler.next_serial() if serial is None else serial, state


def _frames(coroutine: Coroutine) -> Iterator[FrameType]:
    """Return the frames of student code in which a task is suspended."""
    for frame in coroutine.frames():
        if not is_framework_file(frame.f_code.co_filename):
            yield frame


def _variables(frame: FrameType) -> dict[str, Any]:
    """Return the local variables of a frame, without those of a tracer."""
    return {name: value for name, value in frame.f_locals.items() if name[:2] + name[-2:] != "____"}


def _values(names: Mapping[str, Any]) -> list[Any]:
    """Return the values of a module or class, without what Python itself puts there."""
    return [value for name, value in names.items() if not name.startswith("__")]


def explain_standstill(run: Reporting) -> tuple[str, list[str], str]:
    """Return in words that all devices wait, where each of them waits, and what to try."""
    places: dict[tuple[str, SourceLocation | None], list[int]] = {}
    tasks = {port.index: port.main_task for port in run.running_ports()}
    for index, place in run.standing.items():
        task = tasks.get(index)
        own = (
            place
            if run.closed
            else run.waiting_location(run.ports[index], run.diagnostics.is_provided)
        )
        what = (task and task.wait_reason) or "a message"
        places.setdefault((what, own), []).append(index)
    standing = [index for devices in places.values() for index in devices]
    who = f"all {len(standing)} devices" if len(standing) == len(run.ids) > 1 else named(standing)
    reasons = {what for what, _ in places}
    what = reasons.pop() if len(reasons) == 1 else "each other"
    details = []
    for (reason, place), devices in [*places.items()][:20]:
        where = f" at {place}" if place else ""
        details.append(f"{named(devices)} {wait_or_waits(devices)} for {reason}{where}")
        details += [f"    {place.source}"] if place and place.source else []
    details += ["…"] if len(places) > 20 else []
    if run.critical_section.requests is not None:
        details += run.critical_section.requests.describe_waits()
    hidden = hint_for_swallowed_error(run.devices)
    hint = (
        hidden
        or "find the device that should have sent or released what the others are waiting for"
    )
    if "a message" not in {reason for reason, _ in places}:
        return (
            f"{who} {wait_or_waits(standing)} for {what}, and no device can continue",
            details,
            hint,
        )
    if not run.sent and len(run.ids) > 1:
        details.append("no message was sent at all")
        hint = (
            hidden or "make a device send before it waits: no device reached a self.medium.send(…)"
        )
    return f"{who} {wait_or_waits(standing)} for {what}, and none is in transit", details, hint
