"""The properties of GFS for files that are based on the template of the original course.

That course has no option to crash a server, so its programs simulate failures themselves. These
have to be inferred from the events. A server may also keep its chunks under any name.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from copy import deepcopy
from itertools import pairwise
from typing import TYPE_CHECKING, Any, cast

from emulators.api.lectures import Event, Property, attribute, peek, table
from lectures.lecture08_gfs.properties import Replicas, SameRecords
from lectures.lecture08_gfs.rules import Acknowledged

if TYPE_CHECKING:
    from emulators.api.lectures import RunView


class SimulatedFailures:
    """Detects chunk servers that pretend to fail: they end unasked, or their heartbeats stop."""

    def __init__(self, events: Iterable[Event] = ()) -> None:
        self.masters: set[int] = set()
        self.clients: set[int] = set()
        self.servers: set[int] = set()
        self.quit_receivers: set[int] = set()
        self.early_quitters: set[int] = set()  # These have ended without a QuitMessage.
        self.heartbeat_times: dict[int, list[int]] = {}  # by device
        self.last_send_times: dict[int, int] = {}  # by device
        for event in events:
            self.note_event(event)

    def note_event(self, event: Event) -> None:
        """Record what an event shows about a device's role, its heartbeats, or its ending."""
        if event.kind == "end" and event.device not in self.quit_receivers:
            self.early_quitters.add(event.device)
        elif event.kind == "receive" and event.envelope.is_a("QuitMessage"):
            self.quit_receivers.add(event.device)
        elif event.kind == "send":
            self._note_send(event)

    def _note_send(self, event: Event) -> None:
        """Learn the roles of devices from a message, or note that it is a heartbeat."""
        sender = event.device
        envelope = event.envelope
        self.last_send_times[sender] = event.time
        if envelope.is_a("AllocateChunkReqMessage"):
            self.masters.add(sender)
            self.servers.add(envelope.destination)
        elif envelope.is_a("File2ChunkReqMessage"):
            self.clients.add(sender)
        elif self._is_heartbeat(event):
            self.heartbeat_times.setdefault(sender, []).append(event.time)

    def _is_heartbeat(self, event: Event) -> bool:
        """Return whether a send event is a heartbeat.

        Students design their own heartbeats. So any message to a master counts, unless it comes
        from a client or answers an allocation.
        """
        return (
            event.envelope.destination in self.masters
            and event.device not in self.clients
            and not event.envelope.is_a("AllocateChunkRspMessage")
        )

    def find_failed_servers(self) -> dict[int, str]:
        """Return the servers that have failed so far, each with the evidence in words."""
        reasons = dict.fromkeys(self.early_quitters, "it ends although nobody told it to quit")
        for server in self._list_stalled_servers():
            reasons.setdefault(server, "its heartbeats stop while the others continue")
        return {server: reason for server, reason in reasons.items() if server in self.servers}

    def _list_stalled_servers(self) -> list[int]:
        """Return the servers that have fallen silent while others still send heartbeats."""
        if len(self.heartbeat_times) < 2:
            return []
        now = max(self.last_send_times.values())
        last_heartbeat_time = max(times[-1] for times in self.heartbeat_times.values())
        return [
            server
            for server in find_silent_servers(self.heartbeat_times, now)
            if server not in self.quit_receivers
            and self.last_send_times[server] < last_heartbeat_time
        ]


def find_silent_servers(heartbeats: Mapping[int, Sequence[int]], now: int) -> set[int]:
    """Return the servers whose heartbeats have stopped by the time `now`.

    `heartbeats` has the times of each server's heartbeats. A server counts as silent after twice
    the longest interval that any server has left between two heartbeats.
    """
    intervals = []
    for times in heartbeats.values():
        intervals += [later - earlier for earlier, later in pairwise(times)]
    timeout = 2 * max(intervals, default=now)
    return {server for server, times in heartbeats.items() if now - times[-1] > timeout}


def find_chunks(server: Any) -> dict[Any, Any]:
    """Return the dictionary in which a server keeps its chunks.

    That is normally `localchunks`. If `localchunks` is missing or empty, and the server has exactly
    one dictionary of strings, the student is assumed to use that dictionary instead. Raises
    `Missing` if there is neither.
    """
    if not attribute(server, "localchunks"):
        variables = peek.variables_of(server).values()
        candidates = [value for value in variables if _is_dictionary_of_strings(value)]
        if len(candidates) == 1:
            chunks: dict[Any, Any] = candidates[0]
            return chunks
    return table(server, "localchunks")


def _is_dictionary_of_strings(value: object) -> bool:
    """Return whether a value is a dictionary that is not empty, and has only strings as values."""
    if not isinstance(value, dict) or not value:
        return False
    return all(type(item) is str for item in value.values())


class OriginalReplicas(Replicas):
    """Replicas that may fail by themselves, and keep their chunks under any name."""

    clock_optional = True

    def __init__(self) -> None:
        super().__init__()
        self._failures = SimulatedFailures()

    def on_event(self, event: Event) -> None:
        """Watch for a server that simulates a failure."""
        self._failures.note_event(event)

    def fork(self) -> Property:
        """Return an independent copy of this property, including its failure detector.

        The inherited method copies only collections, and would share the detector.
        """
        clone = cast("OriginalReplicas", super().fork())
        clone._failures = deepcopy(self._failures)
        return clone

    def find_failed_devices(self) -> Mapping[int, str]:
        """Return the devices that have crashed or simulated a failure, each with the reason."""
        return {**self._failures.find_failed_servers(), **super().find_failed_devices()}

    def get_chunks(self, server: Any) -> dict[Any, Any]:
        """Return the chunks of a server by their handles, whatever its attribute is called."""
        return find_chunks(server)


class OriginalSameRecords(OriginalReplicas, SameRecords):
    """Property that all replicas have the same records, unless they were stopped too early."""

    def has_settled(self, run: RunView, servers: Sequence[int]) -> bool:
        """Return whether the replicas `servers` have finished updating their copies.

        The original course's client may stop the replicas before they have caught up. So the result
        is False if any replica has been told to quit.
        """
        return not self.quit_receivers and super().has_settled(run, servers)


class OriginalAcknowledged(OriginalReplicas, Acknowledged):
    """Property that acknowledged records are on all replicas that have not simulated a failure."""
