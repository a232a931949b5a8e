"""Detects when a run has nothing left to show but heartbeats, so that it can end early.

Servers whose work is done keep repeating the same messages. A search makes better use of its time
by starting another run. A case of a grading suite has only a few runs, so it does not use this.

A message is a *repetition* if it equals a recent one on its channel. The timed adversary does not
duplicate a repetition as it is sent, and ends its faults after a random budget of repetitions.
Neither the faults nor the run end early unless every property `holds_at_rest`. A run that ends this
way counts as checked even for the properties that are decided at the end of a run.
"""

from __future__ import annotations

from collections import defaultdict, deque
from random import Random
from typing import TYPE_CHECKING, Any

from emulators.engine.events.envelopes import (
    ARRIVES,
    CLASS,
    DESTINATION,
    FIELDS,
    SENDER,
    RawEnvelope,
)
from emulators.execution.runs.failure_model import FailureModel
from emulators.search.stress.calibration import Calibration
from emulators.support.base.time_units import ticks

if TYPE_CHECKING:
    from emulators.engine.simulation.simulation import Simulation
    from emulators.execution.properties.guard import PropertyGuard

_HISTORY_LENGTH = 4
"""A message is compared with this many distinct earlier ones of the same channel and class."""
_MIN_REPETITIONS_AT_REST = 10
"""Silence alone does not count as rest: it costs nothing, and a device may still be waiting."""
_REPETITION_BUDGETS = (40, 80, 200)
"""How many repetitions the faults may last. Each run draws one of these numbers."""
_REPETITION_BUDGETS_AFTER_WORK = (10, 30, 70)
"""How many more repetitions they may last once the clients have finished."""
_UPDATES_PER_TIMEOUT = 8
"""How often the detector inspects a run during the longest timeout of its program."""


class IdleDetector:
    """Tells new activity from repetitions, and decides when the faults and the run may end."""

    def __init__(self, model: FailureModel, calibration: Calibration, rng: Random) -> None:
        self._model = model
        self._calibration = calibration
        self._longest_timeout = ticks(calibration.longest_timeout)
        self._recent_fields: dict[tuple[int, Any, type], deque[object]] = defaultdict(
            lambda: deque(maxlen=_HISTORY_LENGTH)
        )
        self._active_until = 0
        self._next_update = 0
        self._repetitions_since_activity = 0
        # How many more repeated messages the faults may last, and the cap once the work is done.
        self._budget = rng.choice(_REPETITION_BUDGETS)
        self._budget_after_work = rng.choice(_REPETITION_BUDGETS_AFTER_WORK)
        self._last_objecting_guard: PropertyGuard | None = None
        self.is_repetition = False
        """Whether the last message equals a recent one on its channel."""
        self.is_at_rest = False
        """Whether the work is done, and nothing new has happened for the longest timeout."""

    def note_message(self, envelope: RawEnvelope) -> None:
        """Count a message that is being sent, either as a repetition or as new activity.

        This sets `is_repetition`, from which the caller can read which of the two it was.
        """
        fields = envelope[FIELDS]
        recent = self._recent_fields[envelope[SENDER], envelope[DESTINATION], envelope[CLASS]]
        try:
            self.is_repetition = fields in recent
        except Exception:  # the `__eq__` of a student's class may raise anything
            self.is_repetition = False
        if self.is_repetition:
            self._repetitions_since_activity += 1
            self._budget -= 1
        else:
            recent.appendleft(fields)
            self.note_activity(envelope[ARRIVES])

    def note_activity(self, time: int) -> None:
        """Record that something new happens at `time`, which may lie in the future."""
        self._active_until = max(self._active_until, time)
        self._repetitions_since_activity = 0

    @property
    def is_budget_spent(self) -> bool:
        """Whether the run has had so many repetitions that the faults should end."""
        return self._budget <= 0

    def update_if_due(self, run: Simulation) -> bool:
        """Update `is_at_rest` and `is_budget_spent`, and return whether they were updated.

        An update happens only after a repeated message, and only a few times per timeout.
        """
        now = run.scheduler.now
        if now < self._next_update or not self.is_repetition:
            return False
        self._next_update = now + self._longest_timeout // _UPDATES_PER_TIMEOUT
        is_work_done = self._is_work_done(run)
        if is_work_done:
            self._budget = min(self._budget, self._budget_after_work)
        self.is_at_rest = (
            is_work_done
            and now - self._active_until >= self._longest_timeout
            and self._repetitions_since_activity >= _MIN_REPETITIONS_AT_REST
        )
        return True

    def _is_work_done(self, run: Simulation) -> bool:
        """Return whether only servers are still running.

        If only safety is checked and some devices are clients, the victims count as servers.
        """
        if run.server_monitor.only_servers_remain:
            return True
        victims = self._model.victims
        has_clients = len(victims) < len(run.ids)
        if self._calibration.checks_liveness or not has_clients:
            return False
        return all(port.index in victims for port in run.running_ports())

    def all_properties_hold(self, run: Simulation) -> bool:
        """Return whether every property would hold if the run ended now."""
        # The property that objected last time is the most likely one to object again.
        last_guard = self._last_objecting_guard
        if last_guard is not None and not last_guard.holds_at_rest():
            return False
        for guard in run.properties:
            if not guard.holds_at_rest():
                self._last_objecting_guard = guard
                return False
        self._last_objecting_guard = None
        return True
