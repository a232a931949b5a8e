"""Search: series of runs, up to the first that fails, and what they have shown."""

from __future__ import annotations

import time
from collections.abc import Sequence
from dataclasses import dataclass, field

from emulators.stress.finds import Find, made_short
from emulators.stress.model import Model
from emulators.stress.series import Attacker, Found, Tally, all_series
from emulators.stress.shorten import EFFORT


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
) -> Answer:
    """Attack an algorithm, in so many `runs` or real `seconds`. Raises `UsageError`.

    `effort` is what it may cost to make a find short; with 0 that is not tried.
    """
    answer, attacker = Answer(models, seed), Attacker(models)
    end = float("inf") if seconds is None else time.monotonic() + seconds
    for series in all_series(models, seed, runs):
        report = attacker.do(series, lambda: time.monotonic() < end)
        answer.tally.add(report.tally)
        answer.found = report.found
        if report.found or report.tally.runs < series.runs or report.tally.todos:
            break
    if answer.found is not None and effort:
        answer.find = made_short(answer.found, attacker, effort)
    return answer
