"""Key moments of lecture 8: a record is confirmed or stored again, and the primary changes."""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterator
from typing import Any, NamedTuple

from emulators.api.lectures import Event, KeyMoments, Turn, peek


def first_chunk(owner: object, name: str) -> Any:
    """Return what a dictionary of an object says about the first chunk, or None."""
    return next(iter((peek.attribute(owner, name, dict) or {}).values()), None)


def as_servers(value: object) -> list[int]:
    """Return a value if it is a list of indices, and otherwise an empty list."""
    return value if isinstance(value, list) and None not in map(peek.whole, value) else []


def record_name(data: object) -> str:
    """Return a record without the brackets that separate it from others in a chunk."""
    return str(data).removeprefix("[").removesuffix("]")


class _Replica(NamedTuple):
    """What a chunk server has of the first chunk. The primary is the first of the `servers`."""

    content: str
    servers: tuple[int, ...]


class GfsMoments(KeyMoments):
    """Follows the records from the clients to the copies of the first chunk."""

    def __init__(self) -> None:
        self._attempts: Counter[tuple[int, str]] = Counter()  # by client and record
        self._unanswered: defaultdict[int, list[str]] = defaultdict(list)  # records, by client

    def read(self, device: Any) -> _Replica:
        """Return a device's copy of the chunk, and the servers that it believes to have one."""
        content = first_chunk(device, "localchunks")
        servers = as_servers(first_chunk(device, "chunkservers"))
        return _Replica(content if isinstance(content, str) else "", tuple(servers))

    def describe(self, turn: Turn) -> Iterator[tuple[Event, str]]:
        """Note the records that a client sends, and report what a chunk server does with them."""
        if not peek.has(turn.device, "localchunks"):
            for event in turn.sent("RecordAppendReqMessage"):
                if isinstance(record := event.envelope.field("data"), str):
                    self._attempts[turn.actor, record] += 1
                    self._unanswered[turn.actor].append(record)
            return
        yield from _takeover(turn)
        yield from self._repeated_records(turn)
        for event in turn.sent("RecordAppendRspMessage"):
            record = self._answered_record(event)
            if record and event.envelope.field("result") == "ok" and turn.after.servers:
                yield event, self._explain_confirmation(turn, record)

    def _repeated_records(self, turn: Turn) -> Iterator[tuple[Event, str]]:
        for event in turn.received("RecordAppendReqMessage"):
            client = event.envelope.sender
            record = event.envelope.field("data")
            if not isinstance(record, str) or self._attempts[client, record] < 2:
                continue
            if 0 < turn.before.content.count(record) < turn.after.content.count(record):
                stores = f"device {turn.actor} stores {record_name(record)} again"
                yield event, f"{stores}, because device {client} has sent it again"

    def _answered_record(self, answer: Event) -> str:
        """Return the record that an answer is about, or an empty string if that is not certain."""
        unanswered = self._unanswered[answer.envelope.destination]
        record = answer.envelope.field("data")
        if record not in unanswered:
            if len(set(unanswered)) != 1:
                return ""
            record = unanswered[0]
        unanswered.remove(record)
        return str(record)

    def _explain_confirmation(self, turn: Turn, record: str) -> str:
        servers = [index for index in turn.after.servers if index < len(turn.devices)]
        copies = sum(record in self.read(turn.devices[index]).content for index in servers)
        confirms = f"device {turn.actor} confirms {record_name(record)}"
        if copies == len(servers):
            return f"{confirms}, now that every replica has stored it"
        return f"{confirms}, although it is on only {copies} of {len(servers)} replicas"


def _takeover(turn: Turn) -> Iterator[tuple[Event, str]]:
    if not (turn.before.servers and turn.after.servers):
        return
    former = turn.before.servers[0]
    primary = turn.after.servers[0]
    if former != primary == turn.actor:
        yield turn.last, f"device {primary} takes over from device {former} as the primary"
