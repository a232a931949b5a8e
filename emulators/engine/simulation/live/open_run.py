"""An open run, which has no time limit, and waits for the user instead of ending.

A run is open while it is live, and while the user is in the middle of a fault: a verdict would
then blame the program for a device that is only paused, or a message that is only held.

Waiting is a step, ``idle``. So whatever the user does next has a fixed position in the run, and a
replay repeats it at the same virtual time.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import NamedTuple

from emulators.engine.simulation.simulation import Simulation
from emulators.support.base.phrases import devices, wait_or_waits
from emulators.support.base.time_units import NEVER, ROUND, Limits, seconds, ticks

MAX_UNATTENDED_TIME = ticks(20)
"""Ticks after which a run that keeps itself busy pauses, so that no search in it is endless."""
_CHECK_INTERVAL = 2 * ROUND
"""Ticks between two checks of whether the run has come to a standstill."""
_CHECK_RANK = (1 << 40) + 2
"""Puts a check after the other ranked calls of the same time: see `Scheduler.call_first_at`."""


class _Snapshot(NamedTuple):
    """The state of a run at one check, to be compared with its state at a later check."""

    input_count: int
    """The scheduler's count of inputs, such as random draws, that may change what a device does."""
    serial: int
    """Whatever has been scheduled since the snapshot has a higher serial number."""
    state: bytes


class OpenRun:
    """Keeps a run open, and checks it regularly to see whether it has to wait for the user.

    `steps` returns the number of steps so far, and `is_in_fault` whether the user keeps a device
    paused or holds a message.
    """

    def __init__(
        self, run: Simulation, steps: Callable[[], int], is_in_fault: Callable[[], bool]
    ) -> None:
        self.is_active = False
        """Whether the run is being kept open."""
        self.has_been_live = False
        self.is_waiting = False
        """Whether only the user can make the run go on."""
        self.last_idle_step = -1
        """The last step at which the run has waited or paused, or -1 if it has not yet."""
        self._run = run
        self._step_count = steps
        self._is_in_fault = is_in_fault
        self._original_limits = run.limits
        self._uncounted_time = 0  # what the original limits are extended by
        self._uncounted_rounds = 0
        self._opened_at = (0, 0)  # the time and the round at which the user's fault began
        self._was_detecting_deadlock = False  # before the user's fault began
        self._quiet_after = run.workload().quiet_after
        self._pause_at = NEVER  # when the run pauses, unless the user acts before
        self._check_series = 0  # Only the latest series of checks goes on.
        self._steps_at_last_check: int | None = None  # None makes the next check see activity
        self._last_activity_time = 0
        self._snapshot: _Snapshot | None = None

    # -- opening and closing

    def go_live(self) -> None:
        """Keep the run open until `end_live_run`."""
        self._run.is_live = True
        self._open()
        if not self.has_been_live:
            self.has_been_live = True
            self._start_checks()

    def end_live_run(self) -> None:
        """Let the run come to its end. Its original limits apply again, counted from now."""
        run = self._run
        run.is_live = False
        self._uncounted_time = run.scheduler.now
        self._uncounted_rounds = run.number_of_rounds
        self._close()

    def follow_faults(self) -> None:
        """Keep a run that is not live open for just as long as the user is in a fault.

        That time does not count toward the run's limits.
        """
        run = self._run
        if run.is_live or self.is_active == self._is_in_fault():
            return
        if self.is_active:
            time, rounds = self._opened_at
            self._uncounted_time += run.scheduler.now - time
            self._uncounted_rounds += run.number_of_rounds - rounds
            self._close()
            if self._was_detecting_deadlock and not run.old_rules.deadlock_may_be_guessed:
                run.detects_deadlock = True
                run.deadlock_detector.resume()
        else:
            self._opened_at = (run.scheduler.now, run.number_of_rounds)
            self._was_detecting_deadlock = run.detects_deadlock
            self._open()
            self._start_checks()

    def leave_to_schedule(self) -> None:
        """Stop keeping the run open, because a schedule takes it over, with limits of its own."""
        self._run.is_live = False
        self.is_active = False

    def _open(self) -> None:
        """Lift the run's limits on rounds and time. A run in which a device failed still ends."""
        run = self._run
        self.is_active = True
        run.lifecycle.stays_open = True
        run.detects_deadlock = False
        run.limits = Limits(messages=run.limits.messages)
        if not any(failure.fatal for failure in run.failures):
            run.scheduler.deadline = NEVER
        self.reset_idle_timer()

    def _close(self) -> None:
        run = self._run
        self.is_active = False
        run.lifecycle.stays_open = False

        rounds, time, messages = self._original_limits
        if time is None and rounds is not None and not run.in_rounds:
            # An asynchronous run would never reach a limit on rounds, so it gets one on time.
            time = seconds(rounds * ROUND)
        if time is not None:
            time += seconds(self._uncounted_time)
            if self._uncounted_time or self.has_been_live:  # A verdict shows this number.
                time = round(time, ndigits=1)
            run.scheduler.deadline = min(run.scheduler.deadline, ticks(time))
        if rounds:
            rounds += self._uncounted_rounds
        run.limits = Limits(rounds, time, messages)
        run.lifecycle.stop_if_all_ended()

    # -- waiting for the user

    def reset_idle_timer(self) -> None:
        """Start to watch for idleness anew, after an action of the user or an ``idle`` step.

        The run may again go on for `MAX_UNATTENDED_TIME`, and send as many messages as its original
        limit allows.
        """
        run = self._run
        self.is_waiting = False
        self._snapshot = None
        self._steps_at_last_check = None
        self._pause_at = run.scheduler.now + MAX_UNATTENDED_TIME
        if self._original_limits.messages is not None:
            run.max_messages = run.sent + self._original_limits.messages

    def wait_for_user(self) -> None:
        """Take an ``idle`` step that tells the user that the run is waiting for them."""
        self._take_idle_step(self._describe_wait(), is_waiting=True)

    def _start_checks(self) -> None:
        if not self._run.timing.is_scheduled:  # Without a clock, the run waits where it would end.
            self._check_series += 1
            self._schedule_check()

    def _schedule_check(self) -> None:
        scheduler = self._run.scheduler
        check = partial(self._check, self._check_series)
        scheduler.call_first_at(scheduler.now + _CHECK_INTERVAL, _CHECK_RANK, check)

    def _check(self, series: int) -> None:
        """Check the run, and schedule the next check.

        An open run waits for the user if it is quiet or at a standstill, where no device can take
        another step by itself. It pauses if it has long been unattended. Once a live run has been
        told to end, a standstill stops it instead.
        """
        if self.is_active:  # A fault may have ended by itself, or its device may have.
            self.follow_faults()
        if series != self._check_series or not (self.is_active or self.has_been_live):
            return
        is_standstill = self._detect_standstill()
        self._schedule_check()
        if not self.is_active:
            if is_standstill:
                self._stop_at_standstill()
        elif is_standstill or self._has_been_quiet():
            self.wait_for_user()
        elif self._run.scheduler.now >= self._pause_at:
            reason = f"{seconds(MAX_UNATTENDED_TIME):g} virtual seconds have passed"
            self._take_idle_step(reason, is_waiting=False)

    def _take_idle_step(self, reason: str, is_waiting: bool) -> None:
        """Hand control to the user. `is_waiting` is False if the run could also go on by itself."""
        self.reset_idle_timer()
        self.is_waiting = is_waiting
        self.last_idle_step = self._step_count() + 1  # the step that is counted below
        self._run.observers.emit("idle", device=None, subject=reason)
        self._run.count_step(receiver=None)
        self._run.scheduler.interrupt()

    def _stop_at_standstill(self) -> None:
        run = self._run
        if run.deadlock_detector.has_stuck_device(awaits_user=True):
            run.deadlock_detector.report()
            run.scheduler.stop("deadlock")
        else:
            run.scheduler.stop("ended")

    def _describe_wait(self) -> str:
        """Return the text that tells the user why the run is waiting."""
        # Recordings store these words, and a replay compares them.
        if self._run.awaits_start_request:
            requests = self._run.workload().requests.items()
            names = " or ".join(name for name, request in requests if request.begins_run)
            return f"the run begins with your request: {names}"
        section_requests = self._run.critical_section.requests
        if section_requests is not None and (waiting := section_requests.waiting_devices):
            who_waits = f"{devices(waiting)} {wait_or_waits(waiting)}"
            return f"{who_waits} to enter, and nothing happens until you act"
        if self._run.running_ports():
            return "nothing happens until you act"
        return "no device is running"

    def _has_been_quiet(self) -> bool:
        """Return whether the run has been without a step for as long as its workload allows.

        The run is never quiet if the workload sets no such limit, or if a step is bound to come:
        a message is unread, a restart or a fault is due, or a device is in the critical section.
        Nothing is bound to come from a device that the user has paused.
        """
        run = self._run
        if self._quiet_after is None:
            return False
        ports = run.running_ports()
        inside = run.critical_section.inside
        if run.fault_injector is not None and not run.old_rules.run_ends_during_fault:
            paused = run.fault_injector.paused_by_user
            ports = [port for port in ports if port.index not in paused]
            inside = inside - paused
        has_messages = any(port.inbox or port.arriving for port in ports)
        if has_messages or inside or self._expects_restart_or_fault():
            return False
        return run.scheduler.now - self._last_activity_time >= ticks(self._quiet_after)

    def _expects_restart_or_fault(self) -> bool:
        """Return whether a restart or a fault is still scheduled to happen."""
        if self._run.lifecycle.pending_restarts:
            return True
        injector = self._run.fault_injector
        return injector is not None and injector.has_pending_faults

    def _detect_standstill(self) -> bool:
        """Return whether no device can take another step by itself.

        Call this once per check: it compares the run with what the previous call has seen.
        """
        scheduler = self._run.scheduler
        previous_snapshot = self._snapshot
        self._snapshot = None  # any sign of activity makes it useless

        steps = self._step_count()
        if steps != self._steps_at_last_check:
            self._steps_at_last_check = steps
            self._last_activity_time = scheduler.now
            return False
        if self._expects_restart_or_fault() or self._has_recent_message():
            return False

        scheduled_serials = [serial for _, serial, item in scheduler.timers if not item.is_done]
        if not scheduled_serials and all(task.wait_reason for task in scheduler.tasks):
            return True  # every task is blocked, and no timer will wake one
        return self._detect_futile_polling(previous_snapshot, scheduled_serials)

    def _has_recent_message(self) -> bool:
        """Return whether a message is on its way, or has been in an inbox for less than a round."""
        one_round_ago = self._run.scheduler.now - ROUND
        for port in self._run.running_ports():
            envelopes = [*port.inbox, *port.arriving]
            for arrival_time, *_ in envelopes:
                if arrival_time > one_round_ago:
                    return True
        return False

    def _detect_futile_polling(
        self, previous: _Snapshot | None, scheduled_serials: list[int]
    ) -> bool:
        """Return whether all devices have had a turn since `previous`, and nothing has changed.

        `previous` is the snapshot that the last check has stored, if any. This method stores the
        one for the next check. `scheduled_serials` are the serial numbers of the items that wait in
        the scheduler; an item that was scheduled later has a higher one.
        """
        previous_serial = None if previous is None else previous.serial
        serial_and_state = self._run.deadlock_detector.snapshot_state(previous_serial, is_live=True)
        if serial_and_state is None:  # the state is about to change, or cannot be serialized
            return False
        current = _Snapshot(self._run.scheduler.input_count, *serial_and_state)
        if previous is None:
            self._snapshot = current
            return False
        if current != previous:
            return False  # the next check starts over, with a new serial number
        self._snapshot = previous
        # Everything has had a turn if all that waits now was scheduled after the snapshot.
        return all(serial > previous.serial for serial in scheduled_serials)
