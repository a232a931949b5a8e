"""The declaration of lecture 8, the Google File System: clients append to a replicated chunk."""

from __future__ import annotations

from collections.abc import Sequence
from types import ModuleType
from typing import TYPE_CHECKING

from emulators.api.lectures import Algorithm, Assumptions, Constant, Corner, Lecture, Limits
from lectures.lecture08_gfs.picture import PICTURE

if TYPE_CHECKING:
    from emulators.api.lectures import Declared, Workload

_FIRST_MASTER = 0
_DEFAULT_MASTER_COUNT = 1
_DEFAULT_SERVER_COUNT = 4


def _load_properties() -> Sequence[Declared]:
    """Return the lecture's properties. They are imported late, since many commands need none."""
    from lectures.lecture08_gfs.properties import SameRecords
    from lectures.lecture08_gfs.rules import StoredWhenAcknowledged

    return SameRecords, StoredWhenAcknowledged


def _load_workload() -> Workload:
    """Return the requests that a user can give to a client. Most commands do not need them."""
    from lectures.lecture08_gfs.workload import WORKLOAD

    return WORKLOAD


def _explain_device_shortage(devices: int, module: ModuleType) -> str:
    """Return why the program in `module` needs more devices, or an empty string if it does not."""
    masters = getattr(module, "NUMBER_OF_MASTERS", _DEFAULT_MASTER_COUNT)
    servers = getattr(module, "NUMBER_OF_CHUNKSERVERS", _DEFAULT_SERVER_COUNT)
    minimum = masters + servers + 1
    if devices >= minimum:
        return ""
    return (
        f"needs at least {minimum} devices: {masters} master, {servers} chunk servers and a client"
    )


def _list_chunk_servers(devices: int, constant: Constant) -> range:
    """Return the indices of the chunk servers. `constant` looks up a constant of the program."""
    masters = constant("NUMBER_OF_MASTERS", _DEFAULT_MASTER_COUNT)
    servers = constant("NUMBER_OF_CHUNKSERVERS", _DEFAULT_SERVER_COUNT)
    return range(masters, masters + servers)


_RECORD_PROMISES = ("same_records", "acknowledged_stored")
_ANY_DELAY = Assumptions(
    victims=_list_chunk_servers,
    devices=(7, 9),
    # A client that gives up early ends the run before a retry can hide a mistake.
    constants={"ATTEMPTS": (1, 3)},
    limits=Limits(rounds=600, time=60.0, messages=20_000),
)
_CORNERS = {
    # The last records have numbers with two digits.
    "long_backlog": Corner(constants={"RECORDS_PER_CLIENT": 11}, share=0.1),
    "short_backlog": Corner(constants={"RECORDS_PER_CLIENT": 1}, share=0.15),
}

LECTURE = Lecture(
    "GFS",
    algorithms={
        "GfsNetwork": Algorithm(
            roles=("GfsMaster", "GfsChunkserver", "GfsClient"), requires=_explain_device_shortage
        ),
        "GfsShadowNetwork": Algorithm(
            devices=(8, 9),
            promises=_RECORD_PROMISES,
            survives=("delay", "crash"),
            assumes=_ANY_DELAY._replace(
                victims=lambda devices, constant: [_FIRST_MASTER],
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
    promises=(*_RECORD_PROMISES, "termination"),
    survives=("delay",),
    assumes=_ANY_DELAY._replace(corners=_CORNERS, safe_despite={"loss": _RECORD_PROMISES}),
    limits=Limits(rounds=10_000, time=1000.0, messages=1_000_000),
    messages_per_device=5_000,
    properties=_load_properties,
    editable=("GfsClient", "GfsMaster", "GfsNetwork"),
    reads=(
        "localchunks",
        "NUMBER_OF_MASTERS",
        "NUMBER_OF_CHUNKSERVERS",
        "ATTEMPTS",
        "File2ChunkReqMessage",
        "File2ChunkRspMessage",
        "AllocateChunkReqMessage",
        "RecordAppendReqMessage",
        "RecordAppendRspMessage",
        "QuitMessage",
    ),
    gave_up="has_given_up",
    workload=_load_workload,
    picture=PICTURE,
    harness=(),
)
