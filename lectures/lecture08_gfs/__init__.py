"""Declaration of lecture 8, the Google File System."""

from __future__ import annotations

from collections.abc import Sequence
from types import ModuleType
from typing import TYPE_CHECKING

from emulators.api.lectures import Algorithm, Assumptions, Constant, Corner, Lecture, Limits
from lectures.lecture08_gfs.picture import PICTURE

if TYPE_CHECKING:
    from emulators.api.lectures import Declared, Workload


def _properties() -> Sequence[Declared]:
    from lectures.lecture08_gfs.properties import SameRecords
    from lectures.lecture08_gfs.rules import StoredWhenAcknowledged

    return SameRecords, StoredWhenAcknowledged


def _workload() -> Workload:
    from lectures.lecture08_gfs.workload import OF_CLIENTS

    return OF_CLIENTS


def _requires(devices: int, module: ModuleType) -> str:
    masters = getattr(module, "NUMBER_OF_MASTERS", 1)
    servers = getattr(module, "NUMBER_OF_CHUNKSERVERS", 4)
    least = masters + servers + 1
    if devices >= least:
        return ""
    return f"needs at least {least} devices: {masters} master, {servers} chunk servers and a client"


def _chunk_servers(devices: int, constant: Constant) -> range:
    masters = constant("NUMBER_OF_MASTERS", 1)
    return range(masters, masters + constant("NUMBER_OF_CHUNKSERVERS", 4))


_OF_RECORDS = ("same_records", "acknowledged_stored")
_ANY_DELAY = Assumptions(
    victims=_chunk_servers,
    devices=(7, 9),
    # A client that gives up soon ends the run before a mistake is made good.
    constants={"ATTEMPTS": (1, 3)},
    limits=Limits(rounds=600, time=60.0, messages=20_000),
)
_CORNERS = {
    "long_backlog": Corner(constants={"RECORDS_PER_CLIENT": 11}, share=0.1),  # two digits
    "short_backlog": Corner(constants={"RECORDS_PER_CLIENT": 1}, share=0.15),
}

LECTURE = Lecture(
    "GFS",
    algorithms={
        "GfsNetwork": Algorithm(
            roles=("GfsMaster", "GfsChunkserver", "GfsClient"), requires=_requires
        ),
        "GfsShadowNetwork": Algorithm(
            devices=(8, 9),
            promises=_OF_RECORDS,
            survives=("delay", "crash"),
            assumes=_ANY_DELAY._replace(
                victims=lambda devices, constant: [0],
                devices=(8, 9),
                limits=Limits(rounds=150, time=15.0, messages=20_000),
            ),
        ),
        "GfsFailoverNetwork": Algorithm(
            devices=_ANY_DELAY.devices,
            survives=("delay", "crash"),
            assumes=_ANY_DELAY._replace(most_crashes=1, longest_delay=0.3, constants={}),
        ),
    },
    promises=(*_OF_RECORDS, "termination"),
    survives=("delay",),
    assumes=_ANY_DELAY._replace(corners=_CORNERS),
    limits=Limits(rounds=10_000, time=1000.0, messages=1_000_000),
    properties=_properties,
    editable=("GfsClient", "GfsMaster", "GfsNetwork"),
    reads=(
        *("localchunks", "NUMBER_OF_MASTERS", "NUMBER_OF_CHUNKSERVERS", "ATTEMPTS"),
        *("File2ChunkReqMessage", "File2ChunkRspMessage", "AllocateChunkReqMessage"),
        *("RecordAppendReqMessage", "RecordAppendRspMessage", "QuitMessage"),
    ),
    workload=_workload,
    picture=PICTURE,
)
