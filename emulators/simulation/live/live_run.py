"""Live run: it has no limit and does not end, but waits for the person when nothing happens.

Waiting is a step, ``idle``. So what the person does then has a place in the run, and is repeated at
the same virtual time.
"""

from __future__ import annotations

from collections.abc import Callable

from emulators.base.phrases import devices, wait_or_waits
from emulators.kernel.time_units import NEVER, ROUND, Limits, seconds, ticks
from emulators.simulation.simulation import Simulation

MAX_UNATTENDED_TIME = ticks(20)
"""Ticks after which a run that keeps itself busy pauses, so that no search in it is endless."""
_BETWEEN_LOOKS = 2 * ROUND
_LAST = (1 << 40) + 2
"""Rank of a look at the run: after all else of the same moment."""


class LiveRun:
    """Keeps a run open while it `is_active`. It `is_waiting` if only the person can make it go on.

    `steps` returns the number of steps so far.
    """

    def __init__(self, run: Simulation, steps: Callable[[], int]) -> None:
        self.is_active = self.is_waiting = False
        self.last_idle_step = -1
        """The last step at which it has waited or paused."""
        self._run, self._steps, self._limits = run, steps, run.limits
        self._seen, self._pause_at = -1, NEVER
        self._quiet_after, self._last_change = run.workload().quiet_after, 0
        self._before: tuple[int, tuple[int, bytes]] | None = None
        self.activate()
        self._look_again()

    def activate(self) -> None:
        """Lift the limits of the run. One in which a device has failed still ends."""
        run = self._run
        self.is_active = run.lifecycle.stays_open = True
        run.detects_deadlock = False
        run.limits = Limits(messages=run.limits.messages)
        if not any(failure.fatal for failure in run.failures):
            run.scheduler.deadline = NEVER
        self.reset_idle_timer()

    def reset_idle_timer(self) -> None:
        """Note that the person has acted, or has been asked to."""
        run = self._run
        self.is_waiting, self._before, self._seen = False, None, -1
        self._pause_at = run.scheduler.now + MAX_UNATTENDED_TIME
        if self._limits.messages is not None:
            run.max_messages = run.sent + self._limits.messages

    def end(self) -> None:
        """Let the run come to its end. Its limits count from now."""
        run, (rounds, time, messages) = self._run, self._limits
        self.is_active = run.lifecycle.stays_open = False
        if time is None and rounds is not None and not run.in_rounds:
            time = seconds(rounds * ROUND)
        if time is not None:
            time = round(seconds(run.scheduler.now) + time, 1)
            run.scheduler.deadline = min(run.scheduler.deadline, ticks(time))
        run.limits = Limits(rounds and run.number_of_rounds + rounds, time, messages)
        run.lifecycle.stop_if_all_ended()

    def wait_for_user(self) -> None:
        """Wait for the person, as a step."""
        self._idle(self._what_waits(), is_waiting=True)

    def _look_again(self) -> None:
        scheduler = self._run.scheduler
        scheduler.call_first_at(scheduler.now + _BETWEEN_LOOKS, _LAST, self._look)

    def _look(self) -> None:
        run = self._run
        stands_still = self._stands_still()
        self._look_again()
        if not self.is_active:
            if stands_still:
                self._stop()
        elif stands_still or self._has_been_quiet():
            self.wait_for_user()
        elif run.scheduler.now >= self._pause_at:
            self._idle(
                f"{seconds(MAX_UNATTENDED_TIME):g} virtual seconds have passed", is_waiting=False
            )

    def _idle(self, text: str, is_waiting: bool) -> None:
        self.reset_idle_timer()
        self.is_waiting, self.last_idle_step = is_waiting, self._steps() + 1
        self._run.observers.emit("idle", None, text)
        self._run.count_step(None)
        self._run.scheduler.interrupt()

    def _stop(self) -> None:
        run = self._run
        is_deadlock = self._wanting() and not run.critical_section.inside and not run.todos
        if is_deadlock:
            run.deadlock_detector.report()
        run.scheduler.stop("deadlock" if is_deadlock else "ended")

    def _wanting(self) -> list[int]:
        requests = self._run.critical_section.requests
        return [] if requests is None else requests.waiting_devices

    def _what_waits(self) -> str:
        # Recordings store these words, and a replay compares them.
        if self._run.awaits_start_request:
            requests = self._run.workload().requests.items()
            names = " or ".join(name for name, request in requests if request.begins_run)
            return f"the run begins with your request: {names}"
        if wanting := self._wanting():
            return f"{devices(wanting)} {wait_or_waits(wanting)} to enter, and nothing happens until you act"
        return (
            "nothing happens until you act" if self._run.running_ports() else "no device is running"
        )

    def _has_been_quiet(self) -> bool:
        """Return whether there was no step for as long as the lecture says, and none is due."""
        run, injector = self._run, self._run.fault_injector
        in_transit = any(port.inbox or port.arriving for port in run.running_ports())
        is_planned = run.lifecycle.pending_restarts or (injector and injector.has_pending_faults)
        if self._quiet_after is None or in_transit or is_planned or run.critical_section.inside:
            return False
        return run.scheduler.now - self._last_change >= ticks(self._quiet_after)

    def _stands_still(self) -> bool:
        """Return whether no device can make another step by itself."""
        run, scheduler = self._run, self._run.scheduler
        before, self._before = self._before, None
        seen, self._seen = self._seen, self._steps()
        if seen != self._seen:
            self._last_change = scheduler.now
        injector = run.fault_injector
        if (
            seen != self._seen
            or run.lifecycle.pending_restarts
            or (injector and injector.has_pending_faults)
        ):
            return False
        in_transit = (
            sent for port in run.running_ports() for sent in (*port.inbox, *port.arriving)
        )
        if any(arrives > scheduler.now - ROUND for arrives, *_ in in_transit):
            return False
        planned = [(serial, item) for _, serial, item in scheduler.timers if not item.is_done]
        if not planned and all(task.wait_reason for task in scheduler.tasks):
            return True
        # Devices that poll stand still if they are as they were, and all have had their turn.
        serial = None if before is None else before[1][0]
        if (state := run.deadlock_detector.snapshot_state(serial, is_live=True)) is None:
            return False
        if before == (scheduler.input_count, state):
            self._before = before
            return all(number > state[0] for number, _ in planned)
        self._before = None if before else (scheduler.input_count, state)
        return False
