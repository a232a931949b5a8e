"""Detects devices that poll in vain in a run without a clock, once its schedule is over."""

from __future__ import annotations

from emulators.engine.simulation.timing.untimed import UntimedTiming

_QUIET_MOVES_PER_SNAPSHOT = 100
"""How many moves without progress lie between two saved states."""


class StandstillDetector:
    """Finds a standstill: each device has moved, and yet the run is back in the same state."""

    def __init__(self, timing: UntimedTiming) -> None:
        self._timing = timing
        self._step_count = 0
        self._input_count = 0
        self._quiet_moves = 0
        self._saved_state: tuple[int, bytes] | None = None
        self._unmoved_tasks: set[object] = set()
        """The tasks that could move when the state was saved, and have not moved since."""
        timing.scheduler.after_step.append(self._unmoved_tasks.discard)

    def check(self) -> None:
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
            self._saved_state = simulation.deadlock_detector.snapshot_state(serial=0)
            for task in self._timing.scheduler.tasks:
                if not self._timing.is_blocked(task):  # it can move without getting a message
                    self._unmoved_tasks.add(task)

    def _is_making_progress(self) -> bool:
        """Return whether the run has got further or is about to, or is already known to end."""
        simulation = self._timing.simulation
        scheduler = self._timing.scheduler
        if simulation.steps != self._step_count or scheduler.input_count != self._input_count:
            return True
        if scheduler.alarms or any(action.kind == "message" for action in self._timing.enabled):
            return True
        return bool(simulation.standstill) or simulation.server_monitor.only_servers_remain

    def _is_back_in_saved_state(self) -> bool:
        """Return whether all tasks have moved since the state was saved, and it is the same."""
        if self._saved_state is None or self._unmoved_tasks:
            return False
        detector = self._timing.simulation.deadlock_detector
        return detector.snapshot_state(serial=0) == self._saved_state
