"""Makes sure that a run comes to an end after a student has acted in it.

The site runs to the end before it shows anything, and an action may keep a program from ever
finishing. Devices that wait forever are detected as in any run, and anything else is cut off.
"""

from __future__ import annotations

import time
from dataclasses import replace

from emulators.base.deadlock_rules import QUIET_PERIOD
from emulators.base.outcomes import NOT_FINISHED
from emulators.runs.prepared_run import Result
from emulators.runs.verdict import RunVerdict, verdict_of
from emulators.simulation.stepping_emulator import SteppingEmulator
from emulators.simulation.timing.untimed import UntimedTiming

BUDGET_SECONDS = 30.0
"""The real time that a run may take after the action."""
_QUIET_MOVES_PER_SNAPSHOT = 100
"""In a run without a clock, how many moves without progress lie between two saved states."""


class ContinuationGuard:
    """Watches a run from the student's last action on, and ends it in time.

    A run that `was_live` already detects by itself that its devices are stuck.
    """

    def __init__(self, run: SteppingEmulator, was_live: bool = False) -> None:
        self._emulator = run
        self._was_live = was_live
        self._deadline = time.monotonic() + BUDGET_SECONDS
        run.stop_condition = self._stop_if_late
        run.scheduler.after_step.append(self._after_task)
        if was_live:
            return
        if isinstance(run.timing, UntimedTiming):
            run.timing.on_quiescent = _StandstillDetector(run.timing).check
        else:
            run.deadlock_detector.next_check_time = run.scheduler.now + QUIET_PERIOD

    def build_verdict(self, result: Result) -> RunVerdict:
        """Return the verdict on the run. If the run was cut off, the verdict says after what."""
        verdict = verdict_of(result)
        if result.ended == "interrupted":
            return replace(verdict, headline=f"{NOT_FINISHED}: stopped after {BUDGET_SECONDS:g} s")
        old_outcome = verdict.outcome_text
        starts_with_outcome = bool(old_outcome) and verdict.headline.startswith(old_outcome)
        if self._emulator.stopped_by == "moves" and starts_with_outcome:
            new_outcome = f"{NOT_FINISHED}: stopped after {self._emulator.steps:,} steps"
            headline = new_outcome + verdict.headline.removeprefix(old_outcome)
            return replace(verdict, headline=headline, outcome_text=new_outcome)
        return verdict

    def _stop_if_late(self) -> bool:
        """Stop the run if its time is up, and return whether it is."""
        is_late = time.monotonic() >= self._deadline
        if is_late:
            self._emulator.scheduler.stop("interrupted")
        return is_late

    def _after_task(self, task: object) -> None:
        """Keep deadlock detection on, which each fault switches off, and check the deadline."""
        if not self._was_live:
            self._emulator.detects_deadlock = not self._emulator.timing.is_scheduled
        self._stop_if_late()


class _StandstillDetector:
    """Detects devices that wait forever in a run without a clock.

    That is the case if each of them has moved, and yet the run is back in the same state.
    """

    def __init__(self, timing: UntimedTiming) -> None:
        self._timing = timing
        self._step_count = 0
        self._input_count = 0
        self._quiet_moves = 0
        self._saved_state: tuple[int, bytes] | None = None
        self._unmoved_tasks: set[object] = set()
        """The tasks that could move when the state was saved, and have not moved since."""
        timing.scheduler.after_step.append(self._unmoved_tasks.discard)

    def check(self, devices: object) -> None:
        """Report a standstill if the run has returned to an earlier state without any progress.

        This is called between two moves. While the run makes no progress, its state is saved at
        regular intervals, and compared with the current state after each move.
        """
        simulation = self._timing.simulation
        if self._is_making_progress():
            self._step_count = simulation.steps
            self._input_count = self._timing.scheduler.input_count
            self._quiet_moves = 0
            self._saved_state = None
            return
        self._quiet_moves += 1
        if self._is_back_in_saved_state():
            simulation.deadlock_detector.handle_standstill()
        elif self._quiet_moves % _QUIET_MOVES_PER_SNAPSHOT == 0:
            self._save_state()

    def _is_making_progress(self) -> bool:
        """Return whether the run has got further or is about to, or is already known to end."""
        simulation = self._timing.simulation
        scheduler = self._timing.scheduler
        if simulation.steps != self._step_count or scheduler.input_count != self._input_count:
            return True
        if scheduler.alarms or any(port.inbox for port in simulation.running_ports()):
            return True
        return bool(simulation.standstill) or simulation.server_monitor.only_servers_remain

    def _is_back_in_saved_state(self) -> bool:
        """Return whether all tasks have moved since the state was saved, and it is the same."""
        if self._saved_state is None or self._unmoved_tasks:
            return False
        detector = self._timing.simulation.deadlock_detector
        return detector.snapshot_state(serial=0) == self._saved_state

    def _save_state(self) -> None:
        """Save the state of the run, and note which tasks can move without getting a message."""
        detector = self._timing.simulation.deadlock_detector
        self._saved_state = detector.snapshot_state(serial=0)
        for task, wait_reason in self._timing.scheduler.wait_reasons.items():
            if task.alive and wait_reason != "listen":
                self._unmoved_tasks.add(task)
