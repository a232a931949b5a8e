"""The mix of a run, as given clients use it: they name their usual choice, and a corner changes it.

In a run without that corner, each function returns the usual choice and draws nothing.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, TypeVar

from emulators.kernel.thread_state import thread_state
from emulators.kernel.time_units import seconds, ticks
from emulators.scenarios import corners

_Value = TypeVar("_Value")
_INSTANTS = ticks(0.5)
"""Time between the instants at which all clients act, with equal times."""


def has(corner: str) -> bool:
    """Return whether the current run has the named corner case. You can also use the name of a
    corner case that you define.
    """
    options = getattr(thread_state.active[1], "run_options", None)
    return options is not None and corner in options.mix


def count(usual: int, long: int) -> int:
    """Return how many requests to make. The result is `long` in the corner case `long_backlog`, and
    at most 1 in `short_backlog`.
    """
    if has(corners.LONG_BACKLOG):
        return long
    return min(usual, 1) if has(corners.SHORT_BACKLOG) else usual


def pause(usual: float) -> float:
    """Return the seconds to wait before the next request.

    With `long_backlog`, most pauses are 0. With `equal_times`, each pause ends at a multiple of
    half a second.
    """
    if has(corners.LONG_BACKLOG) and _happens(9):
        return 0.0
    if not has(corners.EQUAL_TIMES):
        return usual
    now = thread_state.active[0].now
    return seconds(ticks(usual) + -(now + ticks(usual)) % _INSTANTS)


def value(usual: _Value, equal: Any = ..., empty: Any = ...) -> _Value:
    """Return the value for a request. The result is often `equal` in the corner case
    `equal_values`, and often `empty` in `empty_values`.

    By default, `equal` and `empty` are 1 and 0 for a number, and `"a"` and `""` for a string.
    """
    chosen: Any = usual
    if has(corners.EMPTY_VALUES) and _happens(4):
        chosen = type(usual)() if empty is ... else empty
    elif has(corners.EQUAL_VALUES) and _happens(7):
        chosen = ("a" if isinstance(usual, str) else 1) if equal is ... else equal
    result: _Value = chosen
    return result


def node(usual: int, among: Sequence[int]) -> int:
    """Return the device to ask. With `one_node`, all clients ask the same device from `among`."""
    return among[thread_state.active[1].seed % len(among)] if has(corners.ONE_NODE) else usual


def _happens(of_ten: int) -> bool:
    return bool(thread_state.active[0].choices.below(10) < of_ten)
