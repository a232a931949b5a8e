"""Keeps endless recursion cheap, whatever recursion limit a program asks for."""

from __future__ import annotations

import sys
from functools import cache

MAX_RECURSION_LIMIT = 50_000
"""An endless recursion goes this deep in each of the hundred runs of a grading."""

_STACK_BYTES = 128 * 2**20
"""About as much as Linux keeps free below the stack."""
_KEPT_CALLS = 200
"""How many calls a shortened traceback keeps at each of its ends."""

_set_real_limit = sys.setrecursionlimit


def cap_recursion_limit() -> None:
    """Keep this process's recursion limit at or below `MAX_RECURSION_LIMIT` from now on."""
    vars(sys)["setrecursionlimit"] = _set_capped_limit
    _set_capped_limit(sys.getrecursionlimit())
    _enlarge_stack()


def _set_capped_limit(limit: int, /) -> None:
    _set_real_limit(min(limit, MAX_RECURSION_LIMIT))


@cache
def _enlarge_stack() -> None:
    """Make room on the C stack for the deepest recursion that a program can allow itself.

    Before Python 3.12, a property or a constructor that calls itself would otherwise crash the
    process before it reaches a raised recursion limit. Only Linux lets a running stack grow.
    """
    if sys.version_info < (3, 12) and sys.platform == "linux":
        try:
            import resource
        except ImportError:  # Python can be built without it.
            return

        soft_limit, hard_limit = resource.getrlimit(resource.RLIMIT_STACK)
        if 0 <= soft_limit < _STACK_BYTES and hard_limit == resource.RLIM_INFINITY:
            resource.setrlimit(resource.RLIMIT_STACK, (_STACK_BYTES, hard_limit))


def shorten_traceback(error: BaseException) -> None:
    """Cut out the middle of a very long traceback, which a report would go through many times."""
    entries = []
    entry = error.__traceback__
    while entry is not None:
        entries.append(entry)
        entry = entry.tb_next
    if len(entries) > 2 * _KEPT_CALLS:
        entries[_KEPT_CALLS - 1].tb_next = entries[-_KEPT_CALLS]
