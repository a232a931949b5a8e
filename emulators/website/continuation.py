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
from emulators.simulation.timing.untimed_standstill import StandstillDetector

BUDGET_SECONDS = 30.0
"""The real time that a run may take after the action."""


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
            detector = StandstillDetector(run.timing)
            run.timing.on_quiescent = lambda devices: detector.check()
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
