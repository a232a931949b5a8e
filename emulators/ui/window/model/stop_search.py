"""Searches for the nearest step that passes a filter.

A search is an iterator that yields after each step it examines, so that the caller can interrupt it
and continue later.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from itertools import count

from emulators.support.base.device_names import Names
from emulators.views.visualization.description import NOBODY
from emulators.views.visualization.sentences import name_device
from emulators.views.visualization.step_filter import StepFilter

StopTest = Callable[[int], int | None]
"""Takes the number of a step, and returns it if the run stops there, or else None.

For a step beyond the end of the run, it returns the number of the last one.
"""
_FIRST_BLOCK_SIZE = 8
_MAX_BLOCK_SIZE = 2048


def search_forward(position: int, stop_at: StopTest) -> Iterator[int | None]:
    """Yield for each step after `position` its number if it is a stop, and otherwise None."""
    return map(stop_at, count(position + 1))


def search_backward(position: int, stop_at: StopTest) -> Iterator[int | None]:
    """Yield None for each step that is examined, and finally the last stop before `position`.

    A run can only be described forward, and each jump back replays it. So the steps are examined in
    ever larger and earlier blocks, each from its first step on.
    """
    block_size = _FIRST_BLOCK_SIZE
    block_end = position
    last_stop = None
    while last_stop is None and block_end > 0:
        block_start = max(0, block_end - block_size)
        for number in range(block_start, block_end):
            if stop_at(number) is not None:
                last_stop = number
            yield None
        block_end = block_start
        block_size = min(2 * block_size, _MAX_BLOCK_SIZE)
    yield 0 if last_stop is None else last_stop


def describe_failed_search(stops: StepFilter, names: Names, position: int, forwards: bool) -> str:
    """Return a note that no step after or before `position` passes the filter `stops`.

    The note is empty for a filter that only joins broadcasts. `names` are those of the devices.
    """
    if stops == StepFilter(broadcasts=stops.broadcasts):
        return ""
    subject = "change" if stops.changes else "step"
    if stops.device != NOBODY:
        subject += f" of {name_device(stops.device, names).text}"
    if stops.type:
        subject += f" with {stops.type}"
    if forwards:
        return f"There is no {subject} after step {position}: this is the end"
    return f"There is no {subject} before step {position}: this is the start"
