"""The key moments of lecture 8: a record is confirmed or stored again, and the primary changes."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterator
from typing import Any, NamedTuple

from emulators.api.lectures import Event, KeyMoments, Turn, peek


def peek_first_chunk(device: object, name: str) -> Any:
    """Return the first value in a device's dictionary `name`, which has an entry per chunk.

    Returns None if the device has no such dictionary, or if it is empty.
    """
    entries = peek.attribute(device, name, dict)
    if not entries:
        return None
    return next(iter(entries.values()))


def parse_servers(value: object) -> list[int]:
    """Return `value` if it is a list of device indices, and otherwise an empty list."""
    if isinstance(value, list) and all(peek.whole(item) is not None for item in value):
        return value
    return []


def strip_brackets(value: object) -> str:
    """Return a value as text without its outer brackets, so that "[6.2]" becomes "6.2"."""
    return str(value).removeprefix("[").removesuffix("]")


class _ReplicaState(NamedTuple):
    """What a chunk server knows about the first chunk."""

    content: str
    servers: tuple[int, ...]
    """The replicas of the chunk, starting with the primary."""


class GfsMoments(KeyMoments):
    """Follows the records from the clients to the copies of the first chunk."""

    def __init__(self) -> None:
        self._attempts: Counter[tuple[int, str]] = Counter()  # by client and record
        self._unanswered_records: defaultdict[int, list[str]] = defaultdict(list)  # by client
        self._unanswered_copies: dict[tuple[int, int, str], str] = {}
        """The record that a primary has sent, by primary, replica and serial number."""

    def read(self, device: Any) -> _ReplicaState:
        """Return a device's copy of the chunk, and the servers that it believes to have one."""
        content = peek_first_chunk(device, "localchunks")
        if not isinstance(content, str):
            content = ""
        servers = parse_servers(peek_first_chunk(device, "chunkservers"))
        return _ReplicaState(content, tuple(servers))

    def describe(self, turn: Turn) -> Iterator[tuple[Event, str, str]]:
        """Yield captions for the turn of a chunk server. For other devices, only note requests."""
        is_chunk_server = peek.has(turn.device, "localchunks")
        if not is_chunk_server:
            self._note_requests(turn)
            return
        yield from _describe_takeover(turn)
        yield from self._describe_duplicates(turn)
        yield from self._describe_resends(turn)
        for answer in turn.sent("RecordAppendRspMessage"):
            record = self._pop_answered_record(answer)
            if record and answer.envelope.field("result") == "ok" and turn.after.servers:
                yield self._describe_confirmation(turn, answer, record)

    def _note_requests(self, turn: Turn) -> None:
        """Remember the records that a client asks to append in its turn."""
        client = turn.actor
        for request in turn.sent("RecordAppendReqMessage"):
            record = request.envelope.field("data")
            if isinstance(record, str):
                self._attempts[client, record] += 1
                self._unanswered_records[client].append(record)

    def _describe_duplicates(self, turn: Turn) -> Iterator[tuple[Event, str, str]]:
        """Yield a caption for each retried request that makes a server store its record again."""
        for request in turn.received("RecordAppendReqMessage"):
            client = request.envelope.sender
            record = request.envelope.field("data")
            is_retry = isinstance(record, str) and self._attempts[client, record] > 1
            if not is_retry:
                continue
            count_before = turn.before.content.count(record)
            count_after = turn.after.content.count(record)
            if 0 < count_before < count_after:
                action = f"device {turn.actor} stores {strip_brackets(record)} again"
                yield request, f"{action}, because device {client} has sent it again", "duplicate"

    def _describe_resends(self, turn: Turn) -> Iterator[tuple[Event, str, str]]:
        """Yield a caption if the primary repeats a record to a replica that has not answered."""
        if turn.after.servers[:1] != (turn.actor,):
            return
        for receipt in turn.received():
            serial = repr(receipt.envelope.field("serial"))
            self._unanswered_copies.pop((turn.actor, receipt.envelope.sender, serial), None)
        for send in turn.sent():
            replica = send.envelope.destination
            record = send.envelope.field("data")
            if replica not in turn.after.servers[1:] or not isinstance(record, str):
                continue
            key = (turn.actor, replica, repr(send.envelope.field("serial")))
            if self._unanswered_copies.get(key) == record:
                action = f"device {turn.actor} sends {strip_brackets(record)} again"
                yield send, f"{action}: it has no answer from device {replica}", "resend"
            self._unanswered_copies[key] = record

    def _pop_answered_record(self, answer: Event) -> str:
        """Return the record that an answer is about, and remove it from the unanswered records.

        The template's answer does not name its record. The record is known only if the student has
        added it to the answer, or if the client waits for a single record. Otherwise, the result is
        an empty string.
        """
        candidates = self._unanswered_records[answer.envelope.destination]
        record = answer.envelope.field("data")
        if record not in candidates:
            if len(set(candidates)) != 1:
                return ""
            record = candidates[0]
        candidates.remove(record)
        return str(record)

    def _describe_confirmation(
        self, turn: Turn, answer: Event, record: str
    ) -> tuple[Event, str, str]:
        """Return the caption for an "ok", which says whether every replica has the record."""
        replicas = [
            turn.devices[index] for index in turn.after.servers if index < len(turn.devices)
        ]
        holders = [replica for replica in replicas if record in self.read(replica).content]
        action = f"device {turn.actor} confirms {strip_brackets(record)}"
        if len(holders) == len(replicas):
            return answer, f"{action}, now that every replica has stored it", "confirmation"
        share = f"{len(holders)} of {len(replicas)} replicas"
        return answer, f"{action}, although it is on only {share}", "early confirmation"


def _describe_takeover(turn: Turn) -> Iterator[tuple[Event, str, str]]:
    """Yield a caption if a chunk server replaces another one as the primary in its turn."""
    if not turn.before.servers or not turn.after.servers:
        return
    old_primary = turn.before.servers[0]
    new_primary = turn.after.servers[0]
    if new_primary == turn.actor and new_primary != old_primary:
        caption = f"device {new_primary} takes over from device {old_primary} as the primary"
        yield turn.last, caption, "takeover"
