"""Search: series of runs, up to the first that fails, and what they have shown."""

from __future__ import annotations

import sys
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import FIRST_COMPLETED, wait
from dataclasses import dataclass, field

from emulators.base.usage_error import UsageError
from emulators.stress.finds import Find, made_short
from emulators.stress.helpers import Helpers, Promised, helpers_for
from emulators.stress.model import Model
from emulators.stress.series import Attacker, Found, Report, Series, Tally, all_series
from emulators.stress.shrink import EFFORT

_LOOK = 0.2
"""Seconds between two looks at the time, while only helpers work."""


@dataclass
class Answer:
    """What a search in some `models` has tried, and the first run that has failed, if any.

    `find` is that run made short. It is None if the run has not failed again.
    """

    models: Sequence[Model]
    seed: int
    tally: Tally = field(default_factory=Tally)
    found: Found | None = None
    find: Find | None = None


def stress(
    models: Sequence[Model],
    *,
    seed: int = 0,
    runs: int | None = None,
    seconds: float | None = None,
    effort: int = EFFORT,
    jobs: int = 1,
    cluster: str = "",
    go_on: Callable[[int], bool] = lambda runs: True,
) -> Answer:
    """Attack an algorithm, in so many `runs` or real `seconds`. Raises `UsageError`.

    `effort` is what it may cost to make a find short; with 0 that is not tried. The runs are done
    by `jobs` processes, or on the Dask `cluster` at an address; the answer is the same. `go_on` is
    told now and then how many runs there have been, and ends the search by returning False.
    """
    answer, attacker = Answer(models, seed), Attacker(models)
    config = models[0].config
    if config.declared.assumes and config.declared.assumes.shares_files:
        jobs, cluster = 1, ""
    with helpers_for(config, jobs, cluster) as helpers:
        _Search(answer, attacker, helpers, all_series(models, seed, runs), seconds, go_on).do()
    if answer.found is not None and effort:
        answer.find = made_short(answer.found, attacker, effort)
    return answer


class _Search:
    """Spreads series over this process and its helpers, and adds up their reports in order.

    A series that ends the search, with a find, a missing part or an error, makes all later ones
    superfluous. The earlier ones are finished, even after the time: they may end it sooner.
    """

    def __init__(
        self,
        answer: Answer,
        attacker: Attacker,
        helpers: Helpers,
        series: Iterator[Series],
        seconds: float | None,
        go_on: Callable[[int], bool],
    ) -> None:
        self._answer, self._attacker, self._helpers = answer, attacker, helpers
        self._series, self._go_on = series, go_on
        self._end = float("inf") if seconds is None else time.monotonic() + seconds
        self._away: dict[Promised, Series] = {}
        self._returned: list[tuple[Series, str]] = []
        self._early: dict[int, Tally] = {}
        self._last: Report | Exception | None = None
        self._limit = sys.maxsize
        self._is_stopped = False
        self._runs = 0

    def do(self) -> None:
        """Search, and complete the answer."""
        while True:
            self._look()
            if self._returned:
                self._redo(*self._returned.pop(0))
            elif not self._helpers.instead and (series := self._next()):
                self._do_here(series)
            elif any(series.first < self._limit for series in self._away.values()):
                wait(self._away, _LOOK, FIRST_COMPLETED)
            else:
                break
        if isinstance(self._last, Exception):
            raise self._last
        if self._last is not None:
            self._answer.tally.add(self._last.tally)
            self._answer.found = self._last.found

    def _next(self) -> Series | None:
        return None if self._is_stopped or self._last else next(self._series, None)

    def _look(self) -> None:
        """Take the reports of the helpers, look whether to stop, and give them new series."""
        helpers = self._helpers
        for promised in [promised for promised in self._away if promised.done()]:
            series, report = self._away.pop(promised), helpers.report(promised)
            if isinstance(report, Report):
                self._note(series, report)
            else:
                self._returned.append((series, report))
        is_late = time.monotonic() >= self._end and self._last is None
        if not self._is_stopped and (not self._go_on(self._runs + helpers.runs) or is_late):
            self._is_stopped = True
            helpers.stop_from(0)
        for _ in range(helpers.room() - len(self._away)):
            if (following := self._next()) is not None:
                self._away[helpers.begin(following)] = following

    def _is_wanted(self, series: Series) -> bool:
        return not self._is_stopped and series.first < self._limit

    def _do_here(self, series: Series) -> Report | Exception:
        def go_on() -> bool:
            self._look()
            self._runs += 1
            return self._is_wanted(series)

        outcome: Report | Exception
        try:
            outcome = self._attacker.do(series, go_on)
        except UsageError as error:
            outcome = error
        self._note(series, outcome)
        return outcome

    def _redo(self, series: Series, problem: str) -> None:
        """Do a series that a helper could not do: an error of the program is told from here."""
        if self._is_wanted(series) and isinstance(self._do_here(series), Report):
            self._helpers.complain(problem)

    def _note(self, series: Series, outcome: Report | Exception) -> None:
        if series.first >= self._limit:
            return
        if isinstance(outcome, Exception) or outcome.found or outcome.tally.todos:
            self._last, self._limit = outcome, series.first
            self._helpers.stop_from(series.first)
            return
        self._early[series.first] = outcome.tally
        tally = self._answer.tally
        while tally.runs in self._early:
            tally.add(self._early.pop(tally.runs))
