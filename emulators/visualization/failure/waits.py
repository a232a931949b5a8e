"""Wait-for graph of a run that is stuck: who waits for whose answer, and a circle in that."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable, Mapping, Sequence
from itertools import pairwise

from emulators.simulation.simulation import Simulation
from emulators.visualization.description import EventRow

Wait = tuple[int, int]
"""A device, and one whose answer it waits for."""
_Devices = dict[int | None, set[int | None]]
_MOST_TRIED = 32
"""Devices from which a circle is searched."""


def waits_of(run: Simulation, events: Iterable[EventRow]) -> dict[int, list[int]]:
    """Return the devices that want to enter the critical section, with those that owe an answer.

    Requests are what a device sends from when it begins to want until it receives something. One
    that lacks its own answer waits for those that have got it. For whom other devices wait, a run
    does not show.
    """
    asked: _Devices = {}
    answered: _Devices = {}
    asking: set[int | None] = set()
    requests: set[int] = set()
    for event in events:
        device = event.device
        if event.kind == "ask":
            asked[device], answered[device] = set(), set()
            asking.add(device)
        elif event.kind == "send" and device in asking:
            asked[device].add(event.destination)
            requests.add(event.message)
        elif event.kind in ("receive", "enter"):
            asking.discard(device)
            if event.source in asked.get(device, ()) and event.message not in requests:
                asked[device].remove(event.source)
                answered[device].add(event.source)
    waiting = run.critical_section.requests.waiting_devices if run.critical_section.requests else ()

    def owes(other: int, device: int) -> bool:
        has_its_answer = other in waiting and device in answered.get(other, ())
        lacking = asked.get(device, ())
        return other != device and (other in lacking or (device in lacking and has_its_answer))

    return {device: [other for other in run.ids if owes(other, device)] for device in waiting}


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
