"""Caches facts about a program's files during a series of runs.

Each run asks where its files are and what they declare, which takes longer than a short run itself.
Outside such a series nothing is cached, because somebody may edit or move a file at any time.
"""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import wraps
from typing import Any


class _ThreadCache(threading.local):
    """The cached results, of which each thread has its own."""

    results: dict[tuple[object, ...], Any] | None = None
    """The results by function and arguments, or None while caching is off."""


_cache = _ThreadCache()


@contextmanager
def assume_files_unchanged() -> Iterator[None]:
    """Within this context and thread, turn on `cached_while_files_unchanged`, starting empty."""
    outer_results = _cache.results
    _cache.results = {}
    try:
        yield
    finally:
        _cache.results = outer_results


def cached_while_files_unchanged[**Arguments, Result](
    function: Callable[Arguments, Result],
) -> Callable[Arguments, Result]:
    """Decorate a function so that its results are cached within `assume_files_unchanged`.

    Callers share the results, and must not modify them. Calls with keywords are not cached.
    """

    @wraps(function)
    def call_with_cache(*args: Arguments.args, **kwargs: Arguments.kwargs) -> Result:
        results: dict[tuple[object, ...], Result] | None = _cache.results
        if results is None or kwargs:
            return function(*args, **kwargs)
        key = (function, *args)
        try:
            return results[key]
        except KeyError:
            pass  # call the function outside the handler, or its errors would chain to this one
        result = function(*args, **kwargs)
        results[key] = result
        return result

    return call_with_cache
