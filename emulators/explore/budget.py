"""Time budget of a search: one end in real time for all that is done for its answer."""

from __future__ import annotations

import contextlib
import threading
import time
from collections.abc import Iterator
from math import inf

from emulators.explore.transition import SearchStopped

GRACE_SECONDS = 3.0
"""Seconds after the end in which what was found may still be shortened and explained."""


class _Budget(threading.local):
    end = inf


_budget = _Budget()


@contextlib.contextmanager
def time_limit(seconds: float | None) -> Iterator[None]:
    """Context manager: let the budget end in so many seconds, unless it ends sooner anyway."""
    before = _budget.end
    _budget.end = deadline(seconds)
    try:
        yield
    finally:
        _budget.end = before


def deadline(seconds: float | None) -> float:
    """Return when a part of the search has to end that may take so many seconds from now."""
    return min(_budget.end, inf if seconds is None else time.monotonic() + seconds)


def is_exhausted() -> bool:
    """Return whether the budget is used up."""
    return time.monotonic() > _budget.end


def raise_if_exhausted() -> None:
    """Raise `SearchStopped` if the budget is used up."""
    if is_exhausted():
        raise SearchStopped("time")


def is_grace_over() -> bool:
    """Return whether there is no time left even to make a counterexample shorter."""
    return time.monotonic() > _budget.end + GRACE_SECONDS
