"""How a run of GFS is drawn: where the first chunk is, and which records each replica holds."""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Picture, peek
from lectures.lecture08_gfs.key_moments import (
    GfsMoments,
    parse_servers,
    peek_first_chunk,
    strip_brackets,
)

if TYPE_CHECKING:
    from emulators.api.students import Device

Marks = dict[str, Any]
"""The annotations of a device, by their kind."""

_BRACKETED_RECORDS = re.compile(r"(\[[^][]+\])*")  # such as [5.1][6.1]
_TEXT_BETWEEN_BRACKETS = re.compile(r"[^][]+")
_MAX_DEVICES_IN_COLUMN = 12

_UNLABELED_FIELDS = ("chunkhandle", "createIfNotExists")
"""The exercise has one chunk, which is always created, so these fields would only be noise."""


def _annotate_device(device: object) -> Marks:
    """Return the name and the annotations of a master, a chunk server or a client."""
    # The default name comes from the class, which would give "readable chunkserver 2".
    index = peek.index(device)
    if peek.has(device, "localchunks"):
        return {"name": f"chunk server {index}", **_annotate_chunk_server(device)}
    if peek.has(device, "metadata"):
        name = "master 0" if index == 0 else ""  # A shadow master keeps its default name.
        return {"name": name, **_annotate_master(device)}
    if peek.has(device, "records_stored"):
        return {"name": f"client {index}", **_annotate_client(device)}
    return {}


def _annotate_master(device: object) -> Marks:
    """Show the servers that have allocated the first chunk."""
    entry = peek_first_chunk(device, "metadata")
    if not entry or type(entry) is not tuple:
        return {}
    servers = parse_servers(entry[-1])  # The entry is the chunk's handle, then its servers.
    if not servers:
        return {}
    return {"values": {"locations": ", ".join(map(str, servers))}}


def _annotate_chunk_server(device: object) -> Marks:
    """Return annotations that show a server's role, and the records in its copy of the chunk.

    If the copy cannot be split into records, only its length is shown.
    """
    role = _find_role(device)
    marks: Marks = {"role": role, "bold": role == "primary"}
    content = peek_first_chunk(device, "localchunks")
    if isinstance(content, str) and _BRACKETED_RECORDS.fullmatch(content):
        marks["cells"] = {"records": _TEXT_BETWEEN_BRACKETS.findall(content)}
    elif isinstance(content, (str, list)):
        marks["values"] = {"length": len(content)}
    return marks


def _find_role(server: object) -> str:
    """Return the role of a server for the first chunk, or an empty string if it has no copy."""
    replicas = parse_servers(peek_first_chunk(server, "chunkservers"))
    index = peek.index(server)
    if index not in replicas:
        return ""
    return "primary" if index == replicas[0] else "replica"


def _annotate_client(device: object) -> Marks:
    """Show how many of a client's records have been stored."""
    record_count = peek.whole(peek.attribute(device, "records_stored"))
    if not record_count:
        return {}
    noun = "record" if record_count == 1 else "records"
    return {"values": {"stored": f"{record_count} {noun}"}}


def _place_devices(devices: Sequence[Device]) -> Sequence[tuple[float, float]]:
    """Return positions in a column, or no positions to give a large network the default layout."""
    from emulators.api.lectures import layout

    return layout.column(devices) if len(devices) <= _MAX_DEVICES_IN_COLUMN else ()


def _create_label(template: str) -> Callable[[Any], str]:
    """Return a function that labels a message by filling its fields into `template`.

    Any fields that a student has added to the message are appended.
    """

    def format_message(message: Any) -> str:
        fields = {name: message[name] for name in message}
        # Records and lists of servers read better without their brackets.
        field_texts = {name: strip_brackets(value) for name, value in fields.items()}
        parts = [template.format_map(field_texts)]
        for name, value in fields.items():
            placeholder = "{" + name + "}"
            if placeholder not in template and name not in _UNLABELED_FIELDS:
                parts.append(f"{name}={value!r}")
        return ", ".join(parts)

    return format_message


PICTURE = Picture(
    places=_place_devices,
    marks=_annotate_device,
    sentences={
        "records": "{device} stores record {value}",
        "primary": "{device} becomes the primary of the chunk",
        "replica": "{device} becomes a replica of the chunk",
        "locations": "{device} notes that the chunk is on {devices}",
        "stored": "{device} learns that its record is stored",
    },
    results={"records": "the chunk is on {devices}, with {count:record}"},
    key_moments=GfsMoments,
    labels={
        "File2ChunkReqMessage": _create_label("File2ChunkReq chunk {chunkindex} of {filename}"),
        "File2ChunkRspMessage": _create_label("File2ChunkRsp {locations}"),
        "AllocateChunkReqMessage": _create_label("AllocateChunkReq on {chunkservers}"),
        "AllocateChunkRspMessage": _create_label("AllocateChunkRsp {result}"),
        "RecordAppendReqMessage": _create_label("RecordAppendReq {data}"),
        "RecordAppendRspMessage": _create_label("RecordAppendRsp {result}"),
        "ReplicateMessage": _create_label("Replicate {data} as #{serial}"),
        "ReplicatedMessage": _create_label("Replicated #{serial}"),
        "StoredMessage": _create_label("Stored {data} {result}"),
        "ForwardedAppendMessage": _create_label("ForwardedAppend {data} of client {client}"),
        "CopyMessage": lambda copy: f"Copy up to #{copy.serial}",
        "MetadataMessage": lambda message: "Metadata",
        "ReadReqMessage": _create_label("ReadReq"),
        "ReadRspMessage": lambda message: f"ReadRsp of {len(message.content)} bytes",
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
