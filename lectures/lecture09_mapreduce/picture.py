"""How a run of MapReduce is drawn: the task of each worker, its progress, and the results."""

from __future__ import annotations

from collections.abc import Sequence, Sized
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Picture, peek, words
from lectures.lecture09_mapreduce.key_moments import MapReduceMoments

if TYPE_CHECKING:
    from emulators.api.students import Device

Marks = dict[str, Any]
"""The annotations of a device, by their kind."""

_FIRST_WORKER = 2
_MAX_WORKERS_IN_COLUMN = 3
# Positions are fractions of the picture's width and height.
_CLIENT_POSITION = (0.3, 0)
_MASTER_POSITION = (0.7, 0)
_COLUMN_TOP = 0.3
_COLUMN_HEIGHT = 0.7


def _annotate_device(device: object) -> Marks:
    """Return the name of a device, and the annotations that show its progress."""
    return {"name": _format_name(device), **_annotate_progress(device)}


def _format_name(device: object) -> str:
    """Return a name such as "worker 2", or an empty string for a device of an unknown class.

    The default name comes from the class, so a subclass would be shown as "backup worker 2".
    """
    for kind in ("Client", "Master", "Worker"):
        if peek.is_a(device, f"MapReduce{kind}"):
            return f"{kind.lower()} {peek.index(device)}"
    return ""


def _annotate_progress(device: object) -> Marks:
    """Show the task of a worker, or how many results the master or the client has."""
    role = getattr(peek.attribute(device, "role"), "name", "")
    if role == "MAPPER":
        return _annotate_mapper(device)
    if role == "REDUCER":
        partition = peek.whole(peek.attribute(device, "R_my_partition"))
        return {"role": "reducer", "values": {"partition": partition}}

    finished_count = peek.whole(peek.attribute(device, "number_finished_reducers"))
    partition_count = peek.whole(peek.attribute(device, "number_partitions"))
    if finished_count is not None and partition_count:  # Only the master has both.
        return {"pips": {"results": (finished_count, partition_count)}}
    if files := peek.attribute(device, "result_files", peek.COLLECTIONS):
        return {"values": {"result files": len(files)}}
    return {}


def _annotate_mapper(device: object) -> Marks:
    """Show how many books a mapper has processed, and how many different words it has stored."""
    values = {}
    done_count = peek.whole(peek.attribute(device, "M_number_files"))
    remaining_books = peek.attribute(device, "M_files_to_process", peek.COLLECTIONS)
    if done_count is not None and remaining_books is not None:
        values["books"] = f"{done_count} of {done_count + len(remaining_books)}"

    partitions = peek.attribute(device, "M_stored_results", dict) or {}
    sizes = [
        len(counts)
        for partition, counts in partitions.items()
        if peek.whole(partition) is not None and isinstance(counts, Sized)
    ]
    if sizes:
        values["words"] = f"{sum(sizes):,}"
    return {"role": "mapper", "values": values}


def _place_devices(devices: Sequence[Device]) -> Sequence[tuple[float, float]]:
    """Put the client and the master on top, the mappers on the left and the reducers on the right.

    For a large or unusual network, return no positions, which selects the default layout.
    """
    workers = [
        index for index, device in enumerate(devices) if peek.has(device, "M_stored_results")
    ]
    has_usual_roles = workers == list(range(_FIRST_WORKER, len(devices)))
    # Read the constant from the student's module, which defines `mapper_process_file`.
    reducer_count = peek.constant(devices[-1], "mapper_process_file", "NUMBER_OF_PARTITIONS")
    if not has_usual_roles or reducer_count is None:
        return ()
    mapper_count = len(workers) - reducer_count
    if not all(0 < count <= _MAX_WORKERS_IN_COLUMN for count in (mapper_count, reducer_count)):
        return ()
    mapper_positions = _place_column(mapper_count, x=0)
    reducer_positions = _place_column(reducer_count, x=1)
    return [_CLIENT_POSITION, _MASTER_POSITION, *mapper_positions, *reducer_positions]


def _place_column(worker_count: int, x: float) -> list[tuple[float, float]]:
    """Return evenly spaced positions for a column of workers."""
    gap_count = max(1, worker_count - 1)
    return [(x, _COLUMN_TOP + _COLUMN_HEIGHT * row / gap_count) for row in range(worker_count)]


def _label_visit(visit: Any) -> str:
    """Return the label of a `ReducerVisitMapperMessage`, whose fields the student chooses."""
    has_usual_fields = set(visit) == {"partition", "counts"}
    if has_usual_fields:
        if visit.counts is None:
            return f"Fetch partition {visit.partition}"
        return f"Word counts (partition {visit.partition})"  # The counts are too long to show.
    fields = ", ".join(f"{name}={visit[name]!r}" for name in visit)
    return f"Visit({fields})" if fields else "Visit"


def _count_books(message: Any) -> str:
    return words.plural(len(message.filenames), "book")


PICTURE = Picture(
    places=_place_devices,
    marks=_annotate_device,
    sentences={
        "mapper": "{device} becomes a mapper",
        "books": "{device} has mapped {value} books",
        "partition": "{device} becomes the reducer of partition {value}",
        "results": "{device} has {value} results",
        "fetched": "{device} has fetched its partition from {value} mappers",
        "top word": "{device} has added up its counts: {value}",
    },
    results={"result files": "{devices} got {count:result file}"},
    key_moments=MapReduceMoments,
    labels={
        "ClientJobStartMessage": lambda job: f"ClientJobStart ({_count_books(job)})",
        "MapTaskMessage+": lambda task: f"MapTask ({_count_books(task)})",
        "MappingDoneMessage+": lambda message: f"MappingDone {message.mapper}",
        "ReduceTaskMessage": lambda task: f"ReduceTask (partition {task.my_partition})",
        "ReducerVisitMapperMessage": _label_visit,
        "ReducingDoneMessage": lambda message: "ReducingDone",
        "ClientJobCompletedMessage": lambda message: "ClientJobCompleted",
        "QuitMessage": "Quit",
    },
    reasons={
        "role is REDUCER": "",
        "role is MAPPER": "",
        "M_files_to_process is []": "it has no file left to map",
        "M_finished is False": "",
        "R_finished is False": "",
        "len(*) == R_number_mappers": "it has heard from all mappers",
        "len(*) != R_number_mappers": "it has heard from {left} of {right} mappers",
        "number_finished_reducers != number_partitions": (
            "only {left} of {right} reducers have finished"
        ),
        "number_finished_reducers == number_partitions": "all reducers have finished",
    },
)
