"""Wait-for graph of a run that is stuck: who waits for whose answer, and a circle in that."""

from __future__ import annotations

from collections import deque
from collections.abc import Mapping, Sequence
from itertools import pairwise

from emulators.simulation.simulation import Simulation

Wait = tuple[int, int]
"""A device, and one whose answer it waits for."""
_MOST_TRIED = 32
"""Devices from which a circle is searched."""


def waits_of(run: Simulation) -> dict[int, list[int]]:
    """Return the devices that want to enter the critical section, with those that owe an answer.

    For whom other devices wait, a run does not show.
    """
    requests = run.critical_section.requests
    return {
        device: [other for other in run.ids if other in others and other != device]
        for device, others in sorted(requests.unanswered.items() if requests else ())
    }


def circle_in(waits: Mapping[int, Sequence[int]]) -> list[Wait]:
    """Return a short circle of devices of which each waits for the next; empty if there is none."""
    circles = [[*pairwise(_circle_from(start, waits))] for start in [*waits][:_MOST_TRIED]]
    return min([circle for circle in circles if circle], key=len, default=[])


def _circle_from(start: int, waits: Mapping[int, Sequence[int]]) -> tuple[int, ...]:
    ways: deque[tuple[int, ...]] = deque([(start,)])
    reached = set()
    while ways:
        way = ways.popleft()
        for other in waits.get(way[-1], ()):
            if other == start:
                return *way, start
            if other not in reached:
                reached.add(other)
                ways.append((*way, other))
    return ()
