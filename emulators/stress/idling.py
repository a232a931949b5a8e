"""Idling: servers whose work is done repeat their heartbeats, and a run learns little from them.

A search spends its time on further runs instead. A case of a suite has only a few, and does not.
"""

from __future__ import annotations

from collections import defaultdict, deque
from collections.abc import Hashable
from random import Random
from typing import TYPE_CHECKING

from emulators.kernel.time_units import ticks
from emulators.runs.failure_model import Model
from emulators.stress.survey import Survey
from emulators.trace.events import RawEnvelope

if TYPE_CHECKING:
    from emulators.simulation.simulation import Simulation

import os
_REMEMBERED = 4
"""Different messages of each channel and class with which a new one is compared."""
_OF_A_REST = 10
"""Repetitions that a rest has at least. A silent network costs nothing, and may be waiting."""
_IN_ALL, _AFTER_THE_WORK = eval(os.environ.get("AW", "(40, 80, 200), (10, 30, 70)"))
"""Repetitions that the faults of a run may cost; it draws one number of each."""
_LOOKS = 8
"""How often a run is looked at during the longest timeout of its program."""


class Idling:
    """Tells the news of a run from its repetitions, and says when faults and run may end."""

    def __init__(self, model: Model, survey: Survey, luck: Random) -> None:
        self._model, self._survey = model, survey
        self._timeout = ticks(max([survey.timeout, *survey.waits.values()]))
        self._known: dict[Hashable, deque[object]] = defaultdict(lambda: deque((), _REMEMBERED))
        self._news_until = self._next_look = self._repetitions = 0
        self._left, self._after_the_work = luck.choice(_IN_ALL), luck.choice(_AFTER_THE_WORK)
        self.is_repetition = False
        """Whether the last message is equal to an earlier one on its channel."""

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
            self.note_news(envelope[0])

    def note_news(self, time: int) -> None:
        """Note that something new happens at a time."""
        self._news_until, self._repetitions = max(self._news_until, time), 0

    def has_answers(self, run: Simulation) -> bool:
        """Return whether the work is done and each property has its answer; ask only at times."""
        if run.scheduler.now < self._next_look:
            return False
        self._next_look = run.scheduler.now + self._timeout // _LOOKS
        if self._is_work_done(run):
            self._left = min(self._left, self._after_the_work)
        is_due = self.has_had_enough or self.is_at_rest(run)
        return is_due and all(guard.has_answer() for guard in run.properties)

    def _is_work_done(self, run: Simulation) -> bool:
        """Return whether only servers are left. For safety alone, victims with clients count."""
        if run.servers.are_alone:
            return True
        victims = self._model.victims
        has_clients = not self._survey.judges_progress and len(victims) < len(run.ids)
        return has_clients and all(port.index in victims for port in run.unfinished())

    @property
    def has_had_enough(self) -> bool:
        """Whether the faults have gone on for long enough after the work."""
        return self._left <= 0

    def is_at_rest(self, run: Simulation) -> bool:
        """Return whether the run has only repeated itself for as long as its longest timeout."""
        is_long = run.scheduler.now - self._news_until >= self._timeout
        return is_long and self._repetitions >= _OF_A_REST and self._is_work_done(run)
