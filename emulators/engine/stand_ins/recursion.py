"""Keeps endless recursion cheap, whatever recursion limit a program asks for."""

from __future__ import annotations

import sys

MAX_RECURSION_LIMIT = 50_000
"""An endless recursion goes this deep in each of the hundred runs of a grading."""

_KEPT_CALLS = 200
"""How many calls a shortened traceback keeps at each of its ends."""

_set_real_limit = sys.setrecursionlimit


def cap_recursion_limit() -> None:
    """Keep this process's recursion limit at or below `MAX_RECURSION_LIMIT` from now on."""
    vars(sys)["setrecursionlimit"] = _set_capped_limit
    _set_capped_limit(sys.getrecursionlimit())


def _set_capped_limit(limit: int, /) -> None:
    _set_real_limit(min(limit, MAX_RECURSION_LIMIT))


def shorten_traceback(error: BaseException) -> None:
    """Cut out the middle of a very long traceback, which a report would go through many times."""
    entries = []
    entry = error.__traceback__
    while entry is not None:
        entries.append(entry)
        entry = entry.tb_next
    if len(entries) > 2 * _KEPT_CALLS:
        entries[_KEPT_CALLS - 1].tb_next = entries[-_KEPT_CALLS]
