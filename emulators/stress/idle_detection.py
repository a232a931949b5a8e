"""Idling: servers whose work is done repeat their heartbeats, and a run learns little from them.

A search spends its time on further runs instead. A case of a suite has only a few, and does not.

A repetition is not duplicated when it is sent, and the faults end once they have cost a random
number of repetitions. The faults and the run end early only while every property `holds_at_rest`. A
run that is cut off counts as checked for the properties that are decided at its end.
"""

from __future__ import annotations

from collections import defaultdict, deque
from collections.abc import Hashable
from random import Random
from typing import TYPE_CHECKING

from emulators.events.envelopes import RawEnvelope
from emulators.kernel.time_units import ticks
from emulators.runs.failure_model import FailureModel
from emulators.stress.calibration import Calibration

if TYPE_CHECKING:
    from emulators.properties.guard import PropertyGuard
    from emulators.simulation.simulation import Simulation

_REMEMBERED = 4
"""Different messages of each channel and class with which a new one is compared."""
_OF_A_REST = 10
"""Repetitions that a rest has at least. A silent network costs nothing, and may be waiting."""
_IN_ALL, _AFTER_THE_WORK = (40, 80, 200), (10, 30, 70)
"""Repetitions that the faults of a run may cost; it draws one number of each."""
_LOOKS = 8
"""How often a run is looked at during the longest timeout of its program."""


class IdleDetector:
    """Tells the news of a run from its repetitions, and says when faults and run may end."""

    def __init__(self, model: FailureModel, survey: Calibration, luck: Random) -> None:
        self._model, self._survey = model, survey
        self._timeout = ticks(max([survey.timeout, *survey.timeouts_by_class.values()]))
        self._known: dict[Hashable, deque[object]] = defaultdict(lambda: deque(maxlen=_REMEMBERED))
        self._news_until = self._next_look = self._repetitions = 0
        self._left, self._after_the_work = luck.choice(_IN_ALL), luck.choice(_AFTER_THE_WORK)
        self._undecided: PropertyGuard | None = None
        self.is_repetition = False
        """Whether the last message is equal to an earlier one on its channel."""
        self.is_at_rest = False
        """Whether the work is done, and the run has had no news for its longest timeout."""

    def note_message(self, envelope: RawEnvelope) -> None:
        """Note a message that is sent."""
        known, fields = self._known[envelope[2:5]], envelope[5]
        try:
            self.is_repetition = fields in known
        except Exception:  # the `__eq__` of a student's class
            self.is_repetition = False
        if self.is_repetition:
            self._repetitions += 1
            self._left -= 1
        else:
            known.appendleft(fields)
            self.note_activity(envelope[0])

    def note_activity(self, time: int) -> None:
        """Note that something new happens at a time."""
        self._news_until, self._repetitions = max(self._news_until, time), 0

    @property
    def is_budget_spent(self) -> bool:
        """Whether the faults have cost all the repetitions that they may."""
        return self._left <= 0

    def update_if_due(self, run: Simulation) -> bool:
        """Bring `is_at_rest` and `is_budget_spent` up to date now and then; return whether now."""
        now = run.scheduler.now
        if now < self._next_look or not self.is_repetition:
            return False
        self._next_look = now + self._timeout // _LOOKS
        if is_done := self._is_work_done(run):
            self._left = min(self._left, self._after_the_work)
        is_long = now - self._news_until >= self._timeout and self._repetitions >= _OF_A_REST
        self.is_at_rest = is_done and is_long
        return True

    def _is_work_done(self, run: Simulation) -> bool:
        """Return whether only servers are left. For safety alone, victims with clients count."""
        victims = self._model.victims
        has_clients = not self._survey.checks_liveness and len(victims) < len(run.ids)
        return run.server_monitor.only_servers_remain or (
            has_clients and all(port.index in victims for port in run.running_ports())
        )

    def all_properties_hold(self, run: Simulation) -> bool:
        """Return whether each property holds at rest. The last that did not is asked first."""
        guards = filter(None, (self._undecided, *run.properties))
        self._undecided = next((guard for guard in guards if not guard.holds_at_rest()), None)
        return self._undecided is None
