"""The property that all replicas of a chunk have the same records in the same order.

It follows Ghemawat, Gobioff and Leung, "The Google File System", SOSP 2003, sections 3.1 and 3.3.
The replicas of a chunk are the servers that the master names when it allocates the chunk, and each
has its copy in ``localchunks``. The properties in `rules` share the base class `Replicas`.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import combinations, product
from typing import TYPE_CHECKING, Any, NamedTuple

from emulators.api.lectures import ROUND, Event, Property, about, index_of, table
from lectures.lecture08_gfs.records import (
    ChunkContent,
    format_content,
    format_record,
    format_record_count,
    locate_copy,
    parse_content,
)

if TYPE_CHECKING:
    from emulators.api.lectures import RunView

_QUIET_ROUNDS = 50
"""Replicas that have had nothing to do for this many rounds are assumed to be finished."""
_EXCERPT_LENGTH = 24
"""How many characters or records of a copy a report quotes."""
_EXCERPT_CONTEXT = 8
"""How many of them come before the first difference."""


class AppendRequest(NamedTuple):
    """A client's request to append a record to a chunk. A retry is equal to the first attempt."""

    client: int
    record: str
    handle: Any


class Replicas(Property):
    """Base class for properties of chunks: notes their replicas, and what clients ask of them."""

    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.replicas_by_handle: dict[Any, tuple[int, ...]] = {}  # The primary comes first.
        self.replicas: set[int] = set()  # of any chunk, at any time
        self.crashed: set[int] = set()
        self._request_events: dict[AppendRequest, Event] = {}  # the first attempt of each

    def on_send(self, event: Event) -> None:
        """Note the replicas of a chunk, or the request of a client."""
        envelope = event.envelope
        if envelope.is_a("AllocateChunkReqMessage"):
            servers = tuple(envelope.required("chunkservers") or ())
            self.replicas_by_handle[envelope.required("chunkhandle")] = servers
            self.replicas.update(servers)
        elif event.device not in self.replicas and envelope.is_a("RecordAppendReqMessage"):
            record = str(envelope.required("data")).strip()
            request = AppendRequest(event.device, record, envelope.required("chunkhandle"))
            self.note_request(request)
            self._request_events.setdefault(request, event)

    def on_crash(self, event: Event) -> None:
        """Note that a device has crashed."""
        self.crashed.add(event.device)

    def on_restart(self, event: Event) -> None:
        """Note that a device is running again."""
        self.crashed.discard(event.device)

    def note_request(self, request: AppendRequest) -> None:
        """Handle a client's append request, or a retry. Does nothing unless overridden."""

    def find_failed_devices(self) -> Mapping[int, str]:
        """Return the devices that have failed, each with the reason."""
        return dict.fromkeys(self.crashed, "it has crashed")

    def get_chunks(self, server: Any) -> dict[Any, Any]:
        """Return the chunks of a server by their handles. Raises `Missing` if it has no table."""
        return table(server, "localchunks")

    def exempt(self) -> Mapping[int, str]:
        """Return the replicas that have failed, each with the reason."""
        failures = self.find_failed_devices()
        return {device: reason for device, reason in failures.items() if device in self.replicas}

    def read_copies(self, run: RunView) -> Iterator[tuple[Any, dict[int, ChunkContent]]]:
        """Yield a (handle, copies) pair for each chunk.

        `copies` maps each of the chunk's replicas to its content, and leaves out failed replicas.
        """
        devices = {index_of(device): device for device in run.devices}
        failures = self.find_failed_devices()
        for handle, servers in self.replicas_by_handle.items():
            copies = {}
            for server in servers:
                if server in devices and server not in failures:
                    chunks = self.get_chunks(devices[server])
                    copies[server] = parse_content(chunks.get(handle, ""))
            yield handle, copies

    def report_at_end(
        self, reason: str, *events: Event, hint: str = "", about: Sequence[about.Subject] = ()
    ) -> None:
        """Report a violation as `violated` does, and mark it as found only at the end of the run.

        Because of that mark, an exception in a device is reported first, as the likely cause.
        """
        is_first_violation = self.violation is None
        self.violated(reason, *events, hint=hint, about=about)
        if is_first_violation and self.violation is not None:
            self.violation = replace(self.violation, at_end=True)


class SameRecords(Replicas):
    """Property that all replicas of a chunk have the same records in the same order.

    A replica may lack the most recent records while a message between replicas is in transit, or if
    such a message was lost. After a replica has crashed, the remaining replicas may lack those
    records permanently, and the order of the records is checked once these replicas have handled
    each other's messages. A replica that has crashed is not checked.
    """

    name = "same_records"
    sentence = "All replicas of a chunk hold the same records in the primary's order."
    clock_optional = True

    def __init__(self) -> None:
        super().__init__()
        # The messages between replicas that are yet to be handled, by sender and destination.
        self.pending_counts: dict[tuple[int, int], int] = {}
        self.quit_receivers: set[int] = set()
        self._last_activity_time = 0
        self._compared_copy_count = 0
        self._lagging_copy_count = 0
        self._replicated_record_count = 0

    def on_send(self, event: Event) -> None:
        """Count a message from one replica to another as pending."""
        super().on_send(event)
        self._update_pending_count(event, change=1)

    def on_duplicate(self, event: Event) -> None:
        """Count the duplicate of a message between replicas as pending, too."""
        self._update_pending_count(event, change=1)

    def on_receive(self, event: Event) -> None:
        """Count a message to a replica as handled, unless the replica has been told to quit."""
        if event.device not in self.replicas or event.device in self.quit_receivers:
            return
        self._update_pending_count(event, change=-1)
        if event.envelope.is_a("QuitMessage"):
            self.quit_receivers.add(event.device)
        elif event.envelope.is_a("RecordAppendReqMessage"):
            self._last_activity_time = event.time

    def _update_pending_count(self, event: Event, change: int) -> None:
        """Add `change` to the number of pending messages between the two ends of a message.

        Nothing happens unless both the sender and the destination are replicas.
        """
        sender = event.envelope.sender
        destination = event.envelope.destination
        # A program may use anything as a destination, even a value that cannot be hashed.
        is_for_replica = isinstance(destination, int) and destination in self.replicas
        if sender in self.replicas and is_for_replica:
            channel = (sender, destination)
            self.pending_counts[channel] = self.pending_counts.get(channel, 0) + change
            self._last_activity_time = event.time

    def has_settled(self, run: RunView, servers: Sequence[int]) -> bool:
        """Return whether the replicas `servers` have finished updating their copies.

        No message between them may be pending. They must also all have ended, or have been idle for
        `_QUIET_ROUNDS` rounds.
        """
        channels = product(servers, servers)
        if any(self.pending_counts.get(channel, 0) > 0 for channel in channels):
            return False
        is_quiet = run.time - self._last_activity_time >= _QUIET_ROUNDS * ROUND
        return is_quiet or not any(server in run.standing for server in servers)

    def end(self, run: RunView) -> None:
        """Compare the copies of each chunk."""
        self._compared_copy_count = 0
        self._lagging_copy_count = 0
        self._replicated_record_count = 0
        for handle, copies in self.read_copies(run):
            if len(copies) < 2 or not any(copies.values()):
                continue
            has_all_copies = len(copies) == len(self.replicas_by_handle[handle])
            is_intact = has_all_copies and not self.exempt()
            has_settled = self.has_settled(run, list(copies))
            # After a failure, the remaining replicas may disagree until they have settled. Even
            # then, some of them may lack the last records of the failed replica.
            if is_intact or has_settled:
                self._compare_copies(handle, copies, must_be_equal=is_intact and has_settled)

    def _compare_copies(
        self, handle: Any, copies: dict[int, ChunkContent], *, must_be_equal: bool
    ) -> None:
        """Check the `copies` of one chunk, which are given by server, and update the statistics.

        The records must be in the same order in all copies. A copy may lack the latest records,
        unless `must_be_equal` is true.
        """
        for first_server, second_server in combinations(copies, 2):
            self._check_order(handle, copies, first_server, second_server)

        servers_by_length = sorted(copies, key=lambda server: len(copies[server]), reverse=True)
        leader = servers_by_length[0]
        laggard = servers_by_length[-1]
        longest_copy = copies[leader]
        shortest_copy = copies[laggard]
        missing_text = format_content(longest_copy[len(shortest_copy) :])
        if must_be_equal and missing_text.strip():
            self._report_missing_record(handle, laggard, leader, missing_text)

        if shortest_copy:
            self._compared_copy_count += len(copies)
        lagging_copies = [copy for copy in copies.values() if len(copy) < len(longest_copy)]
        self._lagging_copy_count += len(lagging_copies)
        replicated_requests = self._list_requests_in(handle, format_content(shortest_copy))
        self._replicated_record_count += len(replicated_requests)

    def _check_order(
        self, handle: Any, copies: dict[int, ChunkContent], first_server: int, second_server: int
    ) -> None:
        """Report the copies of two servers unless one of them is a prefix of the other."""
        first_copy = copies[first_server]
        second_copy = copies[second_server]
        position = _find_first_difference(first_copy, second_copy)
        if position is None or self.violation is not None:
            return
        start = max(0, position - _EXCERPT_CONTEXT)
        excerpt = slice(start, start + _EXCERPT_LENGTH)
        unit = "character" if isinstance(first_copy, str) else "record"
        self.report_at_end(
            f"chunk {handle} differs from {unit} {position + 1} onward: "
            f"{self._format_server(handle, first_server)} holds …{first_copy[excerpt]!r}, device "
            f"{second_server} holds …{second_copy[excerpt]!r}",
            *self._list_request_events_at(handle, position, [first_copy, second_copy]),
            hint="rule 4: the primary decides the order, so a replica waits for earlier records",
            about=[locate_copy(second_server, handle), locate_copy(first_server, handle)],
        )

    def _list_request_events_at(
        self, handle: Any, position: int, copies: Sequence[ChunkContent]
    ) -> list[Event]:
        """Return the events in which clients first asked to append the records at `position`.

        These are the records that any of the `copies` of the chunk `handle` has at that position.
        """
        events = []
        for request, event in self._request_events.items():
            if request.handle != handle:
                continue
            if any(_has_record_at(copy, request.record, position) for copy in copies):
                events.append(event)
        return events

    def _list_requests_in(self, handle: Any, text: str) -> list[AppendRequest]:
        """Return the requests for a chunk whose records occur in a text."""
        return [
            request
            for request in self._request_events
            if request.handle == handle and request.record in text
        ]

    def _report_missing_record(
        self, handle: Any, server: int, holder: int, missing_text: str
    ) -> None:
        """Report the first record in `missing_text`, which `holder` has but `server` lacks."""
        if requests := self._list_requests_in(handle, missing_text):
            first_request = min(requests, key=lambda request: missing_text.index(request.record))
            record = format_record(first_request.record)
            events = [self._request_events[first_request]]
        else:
            record = repr(missing_text[:_EXCERPT_LENGTH])
            events = []
        self.report_at_end(
            f"device {server} lacks {record} in chunk {handle}, "
            f"which {self._format_server(handle, holder)} holds",
            *events,
            hint=self._suggest_why_missing(server),
            about=[locate_copy(server, handle), locate_copy(holder, handle)],
        )

    def _suggest_why_missing(self, server: int) -> str:
        """Return a hint for a server that lacks a record although no message is pending."""
        if any(destination == server for _, destination in self.pending_counts):
            return f"everything that other replicas sent to device {server} has arrived"
        return f"no other replica has sent anything to device {server}"

    def _format_server(self, handle: Any, server: int) -> str:
        """Return "the primary 2" or "device 2", depending on the server's role for a chunk."""
        primary = self.replicas_by_handle[handle][0]
        noun = "the primary" if server == primary else "device"
        return f"{noun} {server}"

    def not_judged(self) -> str:
        """Return why no copies were compared, or an empty string if some were."""
        if not self.replicas_by_handle:
            return "no chunk was created"
        if not self._compared_copy_count:
            return "no two replicas had records to compare"
        return ""

    def looked_at(self) -> str:
        """Summarize how many copies were compared, and how many records are in all of them."""
        all_records = format_record_count(len(self._request_events))
        summary = (
            f"{self._replicated_record_count} of {all_records} "
            f"on all {self._compared_copy_count} replicas"
        )
        if self._lagging_copy_count:
            summary += f"; {self._lagging_copy_count} had not caught up yet"
        return summary


def _find_first_difference(first_copy: ChunkContent, second_copy: ChunkContent) -> int | None:
    """Return the first position at which two copies differ, or None if one extends the other."""
    for position in range(min(len(first_copy), len(second_copy))):
        if first_copy[position] != second_copy[position]:
            return position
    return None


def _has_record_at(copy: ChunkContent, record: str, position: int) -> bool:
    """Return whether a record covers a position in a copy, which is a string or a list."""
    if not isinstance(copy, str):
        return record in copy[position]
    # In a string, the position is that of a character, which may be anywhere within the record.
    earliest_start = max(0, position - len(record) + 1)
    latest_end = position + len(record)
    return record in copy[earliest_start:latest_end]
