"""Lets the provided clients of a lecture follow the mix of a run, which is its set of edge cases.

A client passes its usual choice to a function of this module, and an edge case may change it. In a
run without that edge case, the function returns the usual choice and draws no random number.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, cast

from emulators.engine.kernel.thread_state import thread_state
from emulators.engine.scenarios import corners
from emulators.support.base.time_units import seconds, ticks

# Unlike the rest of this package, its functions are a part of a device's state in a search.
__roles__ = ("runs_devices", "holds_run")

_EQUAL_TIMES_INTERVAL = ticks(0.5)
"""With `equal_times`, all clients act at multiples of this many ticks."""


def has(corner: str) -> bool:
    """Return whether the current run has the named edge case. You can also use the name of an
    edge case that you define.
    """
    _scheduler, emulator, _devices = thread_state.active
    options = getattr(emulator, "run_options", None)  # only a simulation has them
    return options is not None and corner in options.mix


def count(usual: int, long: int) -> int:
    """Return how many requests to make. The result is `long` in the edge case `long_backlog`, and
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
    if has(corners.LONG_BACKLOG) and _draw_chance(times_in_ten=9):
        return 0.0
    if not has(corners.EQUAL_TIMES):
        return usual
    scheduler, _, _ = thread_state.active
    usual_end = scheduler.now + ticks(usual)
    to_next_multiple = -usual_end % _EQUAL_TIMES_INTERVAL
    return seconds(ticks(usual) + to_next_multiple)


def value[Value](usual: Value, equal: Any = ..., empty: Any = ...) -> Value:
    """Return the value for a request. The result is often `equal` in the edge case
    `equal_values`, and often `empty` in `empty_values`.

    By default, `equal` and `empty` are 1 and 0 for a number, and `"a"` and `""` for a string.
    """
    # `...` marks an omitted argument, because None is a possible value.
    chosen: Any = usual
    if has(corners.EMPTY_VALUES) and _draw_chance(times_in_ten=4):
        chosen = type(usual)() if empty is ... else empty
    elif has(corners.EQUAL_VALUES) and _draw_chance(times_in_ten=7):
        default = "a" if isinstance(usual, str) else 1
        chosen = default if equal is ... else equal
    return cast(Value, chosen)


def node(usual: int, among: Sequence[int]) -> int:
    """Return the index of the device to which a client should send its request.

    That is `usual`, except in the edge case `one_node`, where all clients ask the same device
    from `among`.
    """
    if not has(corners.ONE_NODE):
        return usual
    _scheduler, emulator, _devices = thread_state.active
    seed: int = emulator.seed  # the same for all clients, unlike a random draw
    return among[seed % len(among)]


def _draw_chance(times_in_ten: int) -> bool:
    """Return True with a probability of `times_in_ten` / 10, as a recorded choice of the run."""
    scheduler, _, _ = thread_state.active
    roll: int = scheduler.choices.below(10)
    return roll < times_in_ten
