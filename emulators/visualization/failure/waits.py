"""Builds the wait-for graph of a run that is stuck, and finds a cycle in it.

A run shows for whom a device waits only if it has asked for the critical section.
"""

from __future__ import annotations

from collections import defaultdict, deque
from collections.abc import Collection, Iterable, Mapping, Sequence
from itertools import islice, pairwise

from emulators.events.envelopes import SENDER
from emulators.properties.fault_log import FaultSummary
from emulators.simulation.simulation import Simulation
from emulators.visualization.description import EventRow

Wait = tuple[int, int]
"""A device, and one whose answer it waits for. `Failure.waits` stores these as plain tuples."""

_MAX_CYCLE_STARTS = 32
"""From how many devices a cycle is searched."""


class _RequestLog:
    """Works out from the events of a run who has answered each device's latest request to enter.

    A device's requests are the messages that it sends between asking for the critical section and
    its next receipt. Any message that comes back, other than a request, counts as an answer.
    """

    def __init__(self, events: Iterable[EventRow]) -> None:
        self._missing_answers: defaultdict[int | None, set[int | None]] = defaultdict(set)
        self._received_answers: defaultdict[int | None, set[int | None]] = defaultdict(set)
        self._requesting_devices: set[int | None] = set()
        self._request_messages: set[int] = set()
        for event in events:
            self._add(event)

    def _add(self, event: EventRow) -> None:
        """Take the next event of the run into account."""
        device = event.device
        if event.kind == "ask":
            self._missing_answers[device].clear()
            self._received_answers[device].clear()
            self._requesting_devices.add(device)
        elif event.kind == "send" and device in self._requesting_devices:
            self._missing_answers[device].add(event.destination)
            self._request_messages.add(event.message)
        elif event.kind in ("receive", "enter"):
            self._requesting_devices.discard(device)
            is_request = event.message in self._request_messages
            if event.source in self._missing_answers[device] and not is_request:
                self._missing_answers[device].remove(event.source)
                self._received_answers[device].add(event.source)

    def is_waiting_for(self, device: int, other: int, waiting_devices: Collection[int]) -> bool:
        """Return whether a device that wants to enter is held up by another one."""
        if other == device:
            return False
        missing_answers = self._missing_answers[device]
        if other in missing_answers:
            return True
        # A device that lacks its own vote waits for whoever has got that vote and still waits.
        holds_its_vote = other in waiting_devices and device in self._received_answers[other]
        return device in missing_answers and holds_its_vote


def build_wait_graph(run: Simulation, events: Iterable[EventRow]) -> dict[int, list[int]]:
    """Return, for each device that waits to enter the critical section, those that it waits for."""
    requests = run.critical_section.requests
    if not requests:
        return {}
    waiting_devices = requests.waiting_devices
    log = _RequestLog(events)
    graph = {}
    for device in waiting_devices:
        graph[device] = [
            other for other in run.ids if log.is_waiting_for(device, other, waiting_devices)
        ]
    return graph


def find_wait_cycle(waits: Mapping[int, Sequence[int]]) -> list[Wait]:
    """Return the edges of a short cycle in a wait-for graph, or an empty list if it has none."""
    cycles = []
    for start in islice(waits, _MAX_CYCLE_STARTS):
        path = _find_path_back(start, waits)
        if path:
            cycles.append(list(pairwise(path)))
    return min(cycles, key=len, default=[])


def _find_path_back(start: int, waits: Mapping[int, Sequence[int]]) -> list[int]:
    """Return the shortest path from a device back to itself, or an empty list if there is none."""
    paths = deque([[start]])
    visited = set()
    while paths:
        path = paths.popleft()
        for other in waits.get(path[-1], ()):
            if other == start:
                return [*path, start]
            if other not in visited:
                visited.add(other)
                paths.append([*path, other])
    return []


def select_waits_hit_by(faults: Iterable[FaultSummary], waits: Iterable[Wait]) -> list[Wait]:
    """Return the waits for a device that has crashed, or over a channel that has lost a message."""
    crashed_devices = set()
    lossy_channels = []
    for fault in faults:
        for kind, _, device, subject in fault.events:
            if kind == "crash":
                crashed_devices.add(device)
            elif kind == "lose":
                lossy_channels.append({device, subject[SENDER]})
    return [
        (device, other)
        for device, other in waits
        if other in crashed_devices or {device, other} in lossy_channels
    ]
