"""Declaration of lecture 8, the Google File System."""

from __future__ import annotations

from collections.abc import Sequence
from types import ModuleType
from typing import TYPE_CHECKING

from emulators.course import Algorithm, Lecture, Limits

if TYPE_CHECKING:
    from emulators.check.factories import Declared


def _properties() -> Sequence[Declared]:
    from lectures.lecture08_gfs.properties import Acknowledged, SameRecords

    return SameRecords, Acknowledged


def _requires(devices: int, module: ModuleType) -> str:
    masters = getattr(module, "NUMBER_OF_MASTERS", 1)
    servers = getattr(module, "NUMBER_OF_CHUNKSERVERS", 4)
    least = masters + servers + 1
    if devices >= least:
        return ""
    return f"needs at least {least} devices: {masters} master, {servers} chunk servers and a client"


LECTURE = Lecture(
    "GFS",
    algorithms={
        "GfsNetwork": Algorithm(
            roles=("GfsMaster", "GfsChunkserver", "GfsClient"), requires=_requires
        ),
        "GfsFailoverNetwork": Algorithm(survives=("delay", "crash")),
    },
    promises=("same_records", "acknowledged_stored", "termination"),
    survives=("delay",),
    limits=Limits(rounds=10_000, time=1000.0, messages=1_000_000),
    properties=_properties,
    reads=(
        *("localchunks", "NUMBER_OF_MASTERS", "NUMBER_OF_CHUNKSERVERS", "ATTEMPTS"),
        *("File2ChunkReqMessage", "File2ChunkRspMessage", "AllocateChunkReqMessage"),
        *("RecordAppendReqMessage", "RecordAppendRspMessage", "QuitMessage"),
    ),
)
