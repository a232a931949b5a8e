"""The picture of GFS: where the first chunk lies, its records on each replica, and the clients."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Picture, peek

if TYPE_CHECKING:
    from emulators.api.students import Device

Marks = dict[str, Any]


def _first(owner: object, name: str) -> Any:
    """Return what a dictionary of an object says about the first chunk, or None."""
    return next(iter((peek.attribute(owner, name, dict) or {}).values()), None)


def _servers(found: object) -> list[int]:
    return found if isinstance(found, list) and None not in map(peek.whole, found) else []


def _master(device: object) -> Marks:
    chunk = _first(device, "metadata")
    servers = _servers(chunk[-1]) if chunk and type(chunk) is tuple else []
    return {"values": {"chunk on": ", ".join(map(str, servers))}} if servers else {}


def _chunk_server(device: object) -> Marks:
    content, servers = _first(device, "localchunks"), _servers(_first(device, "chunkservers"))
    is_primary = servers[:1] == [peek.index(device)]
    role = "primary" if is_primary else "replica" if peek.index(device) in servers else ""
    marks: Marks = {"role": role, "bold": is_primary}
    if isinstance(content, str) and re.fullmatch(r"(\[[^][]+\])*", content):
        marks["cells"] = {"chunk": re.findall(r"[^][]+", content)}
    elif isinstance(content, (str, list)):
        marks["values"] = {"length": len(content)}
    return marks


def _client(device: object) -> Marks:
    stored = peek.whole(peek.attribute(device, "records_stored"))
    wanted = peek.constant(device, "present_record", "RECORDS_PER_CLIENT")
    return (
        {}
        if stored is None or wanted is None
        else {"pips": {"stored": (stored, max(stored, wanted))}}
    )


def _marks(device: object) -> Marks:
    if peek.has(device, "localchunks"):
        return _chunk_server(device)
    return _master(device) if peek.has(device, "metadata") else _client(device)


def _places(devices: Sequence[Device]) -> Sequence[tuple[float, float]]:
    from emulators.api.lectures import layout

    return layout.column(devices) if len(devices) <= 12 else ()


# -- labels


def _label_lookup(request: Any) -> str:
    creation = ", create if missing" if request.createIfNotExists else ""
    return f"Lookup (chunk {request.chunkindex} of {request.filename}{creation})"


PICTURE = Picture(
    places=_places,
    marks=_marks,
    sentences={
        "chunk": "{device} stores record {value}",
        "primary": "{device} becomes the primary of the chunk",
        "replica": "{device} becomes a replica of the chunk",
        "chunk on": "{device} notes that the chunk is on {devices}",
        "stored": "{device} has had {value} records confirmed",
    },
    labels={
        "File2ChunkReqMessage": _label_lookup,
        "File2ChunkRspMessage": "Locations {locations} of chunk {chunkhandle}",
        "AllocateChunkReqMessage": "Allocate (chunk {chunkhandle} on {chunkservers})",
        "AllocateChunkRspMessage": "Allocation result (chunk {chunkhandle}: {result})",
        "RecordAppendReqMessage": "Append {data} (chunk {chunkhandle})",
        "RecordAppendRspMessage": "Append result ({result})",
        "ReplicateMessage": "Replicate {data} (chunk {chunkhandle}, number {serial})",
        "ReplicatedMessage": "Replicated (chunk {chunkhandle}, number {serial})",
        "StoredMessage": "Stored {data} ({result})",
        "HeartbeatMessage": "Heartbeat",
        "QuitMessage": "Quit",
    },
    reasons={
        "len(clients_done) != number_of_clients()": "only {left} of {right} clients are done",
        "len(clients_done) == number_of_clients()": "all clients are done",
        "is_done() is False": "it has more records to append",
        "is_ready(*) is True": "all of the chunk's servers have allocated it",
        "is_ready(*) is False": "not all of the chunk's servers have allocated it yet",
        "pending[*].missing is []": "every replica has the record",
        "pending[*].missing is [*": "not every replica has the record yet",
    },
)
