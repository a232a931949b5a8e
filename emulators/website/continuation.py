"""Continuation of a run: what comes after a student's action, and has to come to an end.

Devices that wait for ever are found as in any run. Whatever else goes on and on is cut off.
"""

from __future__ import annotations

import time
from dataclasses import replace

from emulators.base.outcomes import NOT_FINISHED
from emulators.runs.prepared_run import Result
from emulators.runs.verdict import RunVerdict, verdict_of
from emulators.simulation.deadlock import QUIET_PERIOD
from emulators.simulation.stepping_emulator import SteppingEmulator
from emulators.simulation.timing.untimed import UntimedTiming

BUDGET = 30.0
"""Real seconds that a run may take after the action."""
_QUIET_MOVES = 100
"""Moves without a message, in a run without a clock, after which its state is noted."""


class Continuation:
    """Watches a run from the moment in which somebody acts in it, and ends it in time.

    One that `was_live` finds by itself that its devices stand still.
    """

    def __init__(self, run: SteppingEmulator, was_live: bool = False) -> None:
        self._run, self._was_live = run, was_live
        self._end = time.monotonic() + BUDGET
        run.stop_condition = self._stop_if_late
        run.scheduler.after_step.append(self._after_task)
        if was_live:
            return
        if isinstance(run.timing, UntimedTiming):
            run.timing.on_quiescent = _Standstill(run.timing).look
        else:
            run.deadlock_detector.next_check_time = run.scheduler.now + QUIET_PERIOD

    def verdict(self, result: Result) -> RunVerdict:
        """Return the verdict of the run, which says so if it was cut off."""
        verdict = verdict_of(result)
        if result.ended == "interrupted":
            return replace(verdict, headline=f"{NOT_FINISHED}: stopped after {BUDGET:g} s")
        if self._run.stopped_by == "moves":
            ending = f"{NOT_FINISHED}: stopped after {self._run.steps:,} steps"
            if verdict.outcome_text and verdict.headline.startswith(verdict.outcome_text):
                headline = ending + verdict.headline.removeprefix(verdict.outcome_text)
                return replace(verdict, headline=headline, outcome_text=ending)
        return verdict

    def _stop_if_late(self) -> bool:
        if is_late := time.monotonic() >= self._end:
            self._run.scheduler.stop("interrupted")
        return is_late

    def _after_task(self, item: object) -> None:
        if not self._was_live:
            self._run.detects_deadlock = not self._run.timing.is_scheduled  # a fault turns it off
        self._stop_if_late()


class _Standstill:
    """Finds devices that wait for ever without a clock: all move, and come back to one state."""

    def __init__(self, timing: UntimedTiming) -> None:
        self._timing = timing
        self._progress = (0, 0)
        self._quiet = 0
        self._state: tuple[int, bytes] | None = None
        self._unmoved: set[object] = set()
        timing.scheduler.after_step.append(self._unmoved.discard)

    def look(self, devices: object) -> None:
        """Compare the state between two moves with the one that was noted."""
        run, scheduler = self._timing.simulation, self._timing.scheduler
        detector, progress = run.deadlock_detector, (run.steps, scheduler.input_count)
        expects = scheduler.alarms or any(port.inbox for port in run.running_ports())
        if (
            expects
            or progress != self._progress
            or run.standstill
            or run.server_monitor.only_servers_remain
        ):
            self._progress, self._quiet, self._state = progress, 0, None
            return
        self._quiet += 1
        if self._state and not self._unmoved and detector.snapshot_state(0) == self._state:
            detector.handle_standstill()
        elif self._quiet % _QUIET_MOVES == 0:
            self._state = detector.snapshot_state(0)
            asking = scheduler.wait_reasons.items()
            self._unmoved.update(task for task, what in asking if task.alive and what != "listen")
