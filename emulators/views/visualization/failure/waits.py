"""Builds the wait-for graph of a run that is stuck, and finds a cycle in it.

A run shows for whom a device waits only if it has asked for the critical section.
"""

from __future__ import annotations

from collections import defaultdict, deque
from collections.abc import Collection, Iterable, Mapping
from itertools import islice, pairwise

from emulators.engine.events.envelopes import SENDER
from emulators.execution.properties.fault_log import FaultSummary
from emulators.views.visualization.description import EventRow

Wait = tuple[int, int]
"""A device, and one whose answer it waits for. `Failure.waits` stores these as plain tuples."""

_MAX_CYCLE_STARTS = 32
"""From how many devices a cycle is searched."""


class RequestLog:
    """Works out from the events of a run who has answered each device's latest request to enter.

    A device's requests are the messages that it sends between asking for the critical section and
    its next receipt. Any message that comes back, other than a request, counts as an answer.
    """

    def __init__(self, waiting_devices: Iterable[int], events: Iterable[EventRow]) -> None:
        self.waiting_devices = sorted(waiting_devices)
        # Both of these are by the requesting device, and then by the device that it has asked.
        self._open_requests: defaultdict[int, dict[int, EventRow]] = defaultdict(dict)
        self._answers: defaultdict[int, dict[int, EventRow]] = defaultdict(dict)

        requesting_devices = set()
        request_messages = set()
        for event in events:
            device = event.device
            if device is None:
                continue
            open_requests = self._open_requests[device]
            if event.kind == "ask":
                open_requests.clear()
                self._answers[device].clear()
                requesting_devices.add(device)
            elif event.kind == "send" and device in requesting_devices:
                assert event.destination is not None
                open_requests.setdefault(event.destination, event)
                request_messages.add(event.message)
            elif event.kind in ("receive", "enter"):
                requesting_devices.discard(device)
                if event.source in open_requests and event.message not in request_messages:
                    del open_requests[event.source]
                    self._answers[device][event.source] = event

    def list_waits(self) -> list[Wait]:
        """Pair each device that waits to enter with every other that has not answered it."""
        return [
            (device, other)
            for device in self.waiting_devices
            for other in sorted(self._open_requests[device])
            if other != device
        ]

    def find_cycle(self) -> list[tuple[Wait, EventRow]]:
        """Return a short cycle of waits, each with the message that it began with.

        A device waits for a voter that has not answered its request. The voter in turn waits for
        the device that holds its vote. No device is said to wait for itself.
        """
        # For a device and a rival that holds it up, this has the voter between the two.
        voters: dict[int, dict[int, int]] = {device: {} for device in self.waiting_devices}
        for device in self.waiting_devices:
            for voter in sorted(self._open_requests[device]):
                if voter in voters and voter not in self._open_requests[voter]:
                    voters[device][voter] = voter  # It wants to enter first.
                    continue
                for holder in self.waiting_devices:
                    if voter in self._answers[holder]:
                        voters[device].setdefault(holder, voter)

        cycle = []
        for device, holder in find_wait_cycle(voters):
            voter = voters[device][holder]
            if voter != device:
                cycle.append(((device, voter), self._open_requests[device][voter]))
            if voter != holder:
                cycle.append(((voter, holder), self._answers[holder][voter]))
        return cycle


def find_wait_cycle(waits: Mapping[int, Collection[int]]) -> list[Wait]:
    """Return the edges of a short cycle in a wait-for graph, or an empty list if it has none."""
    cycles = []
    for start in islice(waits, _MAX_CYCLE_STARTS):
        path = _find_path_back(start, waits)
        if path:
            cycles.append(list(pairwise(path)))
    return min(cycles, key=len, default=[])


def _find_path_back(start: int, waits: Mapping[int, Collection[int]]) -> list[int]:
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
