"""The picture of GFS: where the first chunk lies, its records on each replica, and the clients."""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Picture, peek
from lectures.lecture08_gfs.key_moments import GfsMoments, as_servers, first_chunk, record_name

if TYPE_CHECKING:
    from emulators.api.students import Device

Marks = dict[str, Any]


def _master(device: object) -> Marks:
    chunk = first_chunk(device, "metadata")
    servers = as_servers(chunk[-1]) if chunk and type(chunk) is tuple else []
    return {"values": {"locations": ", ".join(map(str, servers))}} if servers else {}


def _chunk_server(device: object) -> Marks:
    content = first_chunk(device, "localchunks")
    servers = as_servers(first_chunk(device, "chunkservers"))
    is_primary = servers[:1] == [peek.index(device)]
    role = ""
    if peek.index(device) in servers:
        role = "primary" if is_primary else "replica"
    marks: Marks = {"role": role, "bold": is_primary}
    if isinstance(content, str) and re.fullmatch(r"(\[[^][]+\])*", content):
        marks["cells"] = {"records": re.findall(r"[^][]+", content)}
    elif isinstance(content, (str, list)):
        marks["values"] = {"length": len(content)}
    return marks


def _client(device: object) -> Marks:
    stored = peek.whole(peek.attribute(device, "records_stored"))
    if not stored:
        return {}
    return {"values": {"stored": "1 record" if stored == 1 else f"{stored} records"}}


def _marks(device: object) -> Marks:
    # Names are declared, because those of subclasses would give "readable chunkserver 2".
    index = peek.index(device)
    if peek.has(device, "localchunks"):
        return {"name": f"chunkserver {index}", **_chunk_server(device)}
    if peek.has(device, "metadata"):
        return {"name": "master 0" if index == 0 else "", **_master(device)}
    if peek.has(device, "records_stored"):
        return {"name": f"client {index}", **_client(device)}
    return {}


def _places(devices: Sequence[Device]) -> Sequence[tuple[float, float]]:
    from emulators.api.lectures import layout

    return layout.column(devices) if len(devices) <= 12 else ()


# -- labels


_UNLABELED_FIELDS = ("chunkhandle", "createIfNotExists")
"""The exercise has one chunk, which is always created, so these fields would only be noise."""


def _label(template: str) -> Callable[[Any], str]:
    """Return a label that fills in a template, and appends the fields that a student has added."""

    def format_message(message: Any) -> str:
        fields = {name: message[name] for name in message}
        # Records and lists of servers read better without their brackets.
        text = template.format_map({name: record_name(value) for name, value in fields.items()})
        added = [
            f"{name}={value!r}"
            for name, value in fields.items()
            if name not in _UNLABELED_FIELDS and f"{{{name}}}" not in template
        ]
        return ", ".join([text, *added])

    return format_message


PICTURE = Picture(
    places=_places,
    marks=_marks,
    sentences={
        "records": "{device} stores record {value}",
        "primary": "{device} becomes the primary of the chunk",
        "replica": "{device} becomes a replica of the chunk",
        "locations": "{device} notes that the chunk is on {devices}",
        "stored": "{device} learns that its record is stored",
    },
    key_moments=GfsMoments,
    labels={
        "File2ChunkReqMessage": _label("Find chunk {chunkindex} of {filename}"),
        "File2ChunkRspMessage": _label("Locations {locations}"),
        "AllocateChunkReqMessage": _label("Allocate on {chunkservers}"),
        "AllocateChunkRspMessage": _label("Allocation {result}"),
        "RecordAppendReqMessage": _label("Append {data}"),
        "RecordAppendRspMessage": _label("Append {result}"),
        "ReplicateMessage": _label("Replicate {data} as #{serial}"),
        "ReplicatedMessage": _label("Replicated #{serial}"),
        "StoredMessage": _label("Append {data} {result}"),
        "ForwardedAppendMessage": _label("Append {data} of client {client}"),
        "CopyMessage": lambda copy: f"Copy up to #{copy.serial}",
        "MetadataMessage": lambda message: "Metadata",
        "ReadReqMessage": _label("Read"),
        "ReadRspMessage": lambda message: f"Chunk of {len(message.content)} bytes",
        "HeartbeatMessage": "Heartbeat",
        "QuitMessage": "Quit",
    },
    reasons={
        "len(clients_done) != number_of_clients()": "only {left} of {right} clients are done",
        "len(clients_done) == number_of_clients()": "all clients are done",
        "is_done() is False": "",
        "is_ready(*) is True": "all of the chunk's servers have allocated it",
        "is_ready(*) is False": "not all of the chunk's servers have allocated it yet",
        "pending[*].missing is []": "every replica has the record",
        "pending[*].missing is [*": "not every replica has the record yet",
    },
)
