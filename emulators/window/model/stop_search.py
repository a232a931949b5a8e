"""Search for the next step at which a story stops, in pieces, so that it can be interrupted."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from itertools import count

from emulators.base.device_names import Names
from emulators.visualization.description import NOBODY
from emulators.visualization.sentences import name_device
from emulators.visualization.step_filter import StepFilter

StopAt = Callable[[int], "int | None"]
"""Returns the number of a step if it is a stop; beyond the last step, the number of that."""
_FIRST_BLOCK, _LARGEST_BLOCK = 8, 2048


def stops_after(position: int, stop_at: StopAt) -> Iterator[int | None]:
    """Yield for each later step its number if it is a stop, and None if not."""
    return map(stop_at, count(position + 1))


def stop_before(position: int, stop_at: StopAt) -> Iterator[int | None]:
    """Yield None for each earlier step that is looked at, and then the last stop among them.

    A run only goes forwards, so they are looked at in growing blocks, each from its first step on.
    """
    size, found = _FIRST_BLOCK, None
    while found is None and position > 0:
        for number in range(max(0, position - size), position):
            found = found if stop_at(number) is None else number
            yield None
        position, size = position - size, min(2 * size, _LARGEST_BLOCK)
    yield found or 0


def none_found(stops: StepFilter, names: Names, position: int, forwards: bool) -> str:
    """Return the remark that no step passes a filter; nothing for one that only joins steps."""
    if stops == StepFilter(stops.broadcasts):
        return ""
    device = "" if stops.device == NOBODY else f" of {name_device(stops.device, names).text}"
    what = (
        ("change" if stops.changes else "step") + device + f" with {stops.type}" * bool(stops.type)
    )
    side, edge = ("after", "end") if forwards else ("before", "start")
    return f"There is no {what} {side} step {position}: this is the {edge}"
