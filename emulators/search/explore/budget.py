"""The time budget of a search: one deadline in real time for all the work on its answer.

An answer may take several searches, random runs and replays. They all consult the deadline of
their thread, so it does not have to be passed down to each of them.
"""

from __future__ import annotations

import contextlib
import threading
from collections.abc import Callable, Iterator
from math import inf

from emulators.search.explore.transition import SearchStopped
from emulators.support.base.clock import running_time

GRACE_SECONDS = 3.0
"""For how long after the deadline a counterexample may still be shrunk and explained."""


class _Budget(threading.local):
    deadline = inf
    is_canceled: Callable[[], bool] | None = None


_budget = _Budget()


@contextlib.contextmanager
def time_limit(seconds: float | None) -> Iterator[None]:
    """Limit the enclosed block to `seconds`. An earlier deadline stays in force."""
    outer_deadline = _budget.deadline
    _budget.deadline = deadline(seconds)
    try:
        yield
    finally:
        _budget.deadline = outer_deadline


@contextlib.contextmanager
def cancelable(is_canceled: Callable[[], bool]) -> Iterator[None]:
    """Stop the search in the enclosed block as soon as `is_canceled` returns True.

    The search stops as it does after Ctrl-C. This is for a search in a background thread, which
    Ctrl-C does not reach.
    """
    _budget.is_canceled = is_canceled
    try:
        yield
    finally:
        _budget.is_canceled = None


def raise_if_canceled() -> None:
    """Raise `KeyboardInterrupt` if the search is `cancelable`, and has been canceled."""
    is_canceled = _budget.is_canceled
    if is_canceled is not None and is_canceled():
        raise KeyboardInterrupt


def deadline(seconds: float | None) -> float:
    """Return the `running_time` at which work with a limit of `seconds` has to end.

    The result is never later than the deadline of the whole search. None means no further limit.
    """
    if seconds is None:
        return _budget.deadline
    return min(_budget.deadline, running_time() + seconds)


def is_exhausted() -> bool:
    """Return whether the budget is used up."""
    return running_time() > _budget.deadline


def raise_if_exhausted() -> None:
    """Raise `SearchStopped` if the budget is used up."""
    if is_exhausted():
        raise SearchStopped("time")


def is_grace_over() -> bool:
    """Return whether there is no time left even to shrink a counterexample."""
    return running_time() > _budget.deadline + GRACE_SECONDS
