"""The picture of MapReduce: the task of each worker, how far it has come, and the results."""

from __future__ import annotations

from collections.abc import Sequence, Sized
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Picture, peek
from lectures.lecture09_mapreduce.key_moments import MapReduceMoments

if TYPE_CHECKING:
    from emulators.api.students import Device

Marks = dict[str, Any]


def _mapper(device: object) -> Marks:
    done = peek.whole(peek.attribute(device, "M_number_files"))
    left = peek.attribute(device, "M_files_to_process", peek.COLLECTIONS)
    stored = peek.attribute(device, "M_stored_results", dict) or {}
    partitions = [words for part, words in stored.items() if peek.whole(part) is not None]
    sizes = [len(words) for words in partitions if isinstance(words, Sized)]
    values = {} if done is None or left is None else {"books": f"{done} of {done + len(left)}"}
    if sizes:
        values["words"] = f"{sum(sizes):,}"
    return {"role": "mapper", "values": values}


def _marks(device: object) -> Marks:
    return {"name": _name(device), **_progress(device)}


def _name(device: object) -> str:
    """Return the name of a device. That of a subclass would give "backup worker 2"."""
    for kind in ("Client", "Master", "Worker"):
        if peek.is_a(device, f"MapReduce{kind}"):
            return f"{kind.lower()} {peek.index(device)}"
    return ""


def _progress(device: object) -> Marks:
    role = getattr(peek.attribute(device, "role"), "name", "")
    if role == "MAPPER":
        return _mapper(device)
    if role == "REDUCER":
        return {
            "role": "reducer",
            "values": {"partition": peek.whole(peek.attribute(device, "R_my_partition"))},
        }
    finished = peek.whole(peek.attribute(device, "number_finished_reducers"))
    if finished is not None and (wanted := peek.whole(peek.attribute(device, "number_partitions"))):
        return {"pips": {"results": (finished, wanted)}}
    files = peek.attribute(device, "result_files", peek.COLLECTIONS)
    return {"values": {"result files": len(files)}} if files else {}


def _places(devices: Sequence[Device]) -> Sequence[tuple[float, float]]:
    """Return places with client and master on top, mappers on the left, reducers on the right."""
    workers = [at for at, device in enumerate(devices) if peek.has(device, "M_stored_results")]
    reducers = peek.constant(devices[-1], "mapper_process_file", "NUMBER_OF_PARTITIONS") or 0
    sides = workers[:-reducers], workers[-reducers:]
    if workers != list(range(2, len(devices))) or not all(0 < len(side) <= 3 for side in sides):
        return ()
    below = [
        (x, 0.3 + 0.7 * at / max(1, len(side) - 1))
        for x, side in enumerate(sides)
        for at in range(len(side))
    ]
    return [(0.3, 0), (0.7, 0), *below]


# -- labels


def _format_count(number: int, noun: str) -> str:
    return f"1 {noun}" if number == 1 else f"{number:,} {noun}s"


def _label_visit(visit: Any) -> str:
    """Return a message to which students add the fields. Word counts are too long to show."""
    if set(visit) == {"partition", "counts"}:
        if visit.counts is None:
            return f"Fetch partition {visit.partition}"
        return f"Word counts (partition {visit.partition})"
    fields = ", ".join(f"{name}={visit[name]!r}" for name in visit)
    return f"Visit({fields})" if fields else "Visit"


PICTURE = Picture(
    places=_places,
    marks=_marks,
    sentences={
        "mapper": "{device} becomes a mapper",
        "books": "{device} has mapped {value} books",
        "partition": "{device} becomes the reducer of partition {value}",
        "results": "{device} has {value} results",
        "fetched": "{device} has fetched its partition from {value} mappers",
    },
    key_moments=MapReduceMoments,
    labels={
        "ClientJobStartMessage": lambda job: f"Job ({_format_count(len(job.filenames), 'book')})",
        "MapTaskMessage+": lambda task: f"Map {_format_count(len(task.filenames), 'book')}",
        "MappingDoneMessage+": lambda message: f"Mapper {message.mapper} done",
        "ReduceTaskMessage": lambda task: f"Reduce partition {task.my_partition}",
        "ReducerVisitMapperMessage": _label_visit,
        "ReducingDoneMessage": lambda message: "Reducer done",
        "ClientJobCompletedMessage": lambda message: "Job done",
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
