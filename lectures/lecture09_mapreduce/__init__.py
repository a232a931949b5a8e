"""Declaration of lecture 9, MapReduce."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from types import ModuleType
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Algorithm, Assumptions, Corner, Lecture, Limits, UsageError
from lectures.lecture09_mapreduce.picture import PICTURE

if TYPE_CHECKING:
    from pathlib import Path

    from emulators.api.lectures import Declared, Workload


def _properties() -> Sequence[Declared]:
    from lectures.lecture09_mapreduce.properties import WordCounts, with_folders
    from lectures.lecture09_mapreduce.rules import ReduceRule

    return with_folders(WordCounts), ReduceRule


def _workload() -> Workload:
    from lectures.lecture09_mapreduce.workload import OF_CLIENT

    return OF_CLIENT


def _requires(devices: int, module: ModuleType) -> str:
    partitions = getattr(module, "NUMBER_OF_PARTITIONS", 1)
    if partitions < 1:
        raise UsageError(f"NUMBER_OF_PARTITIONS must be at least 1, not {partitions}")
    workers = max(4, partitions + 1)
    if devices >= workers + 2:
        return ""
    return f"needs at least {workers + 2} devices: a client, a master and {workers} workers"


def _unpack_books(folder: Path, settings: Mapping[str, Any]) -> None:
    import shutil
    from contextlib import suppress

    from ex9data.unpack import BooksError, ensure_books

    if "BOOKS_FOLDER" in settings:
        return
    books = folder / "ex9data" / "books"
    if not books.exists():
        with suppress(BooksError, OSError):  # an instructor may have added some
            shutil.copytree(ensure_books(), books)
    try:
        ensure_books(books)
    except BooksError as error:
        raise UsageError(str(error)) from None


_SMALL_JOBS = Assumptions(
    devices=(6, 9),
    constants={"BOOKS_FOLDER": ("tests/lectures/books",), "NUMBER_OF_PARTITIONS": (2, 3)},
    shares_files=True,
)
_SLOW_MAPPERS = _SMALL_JOBS._replace(
    longest_delay=20.0, limits=Limits(rounds=6000, time=600.0, messages=100_000)
)
_ONE_BOOK = {"short_backlog": Corner(constants={"NUMBER_OF_BOOKS": 1}, share=0.2)}
"""All mappers but one have no book, and many partitions are empty."""

LECTURE = Lecture(
    "MapReduce",
    algorithms={
        "MapReduceNetwork": Algorithm(
            roles=("MapReduceMaster", "MapReduceWorker", "MapReduceClient"), requires=_requires
        ),
        "BackupMapReduceNetwork": Algorithm(devices=_SMALL_JOBS.devices, assumes=_SLOW_MAPPERS),
    },
    promises=("word_counts", "termination", "reduce_rule"),
    survives=("delay",),
    assumes=_SMALL_JOBS._replace(corners=_ONE_BOOK),
    limits=Limits(rounds=500, time=50.0, messages=1_000_000),
    properties=_properties,
    harness=("MapReduceClient",),
    editable=("MapReduceMaster", "MapReduceNetwork", "NUMBER_OF_PARTITIONS"),
    reads=(
        *("result_files", "M_stored_results"),
        *("NUMBER_OF_PARTITIONS", "NUMBER_OF_BOOKS", "BOOKS_FOLDER", "RESULTS_FOLDER"),
        *("ClientJobStartMessage", "MapTaskMessage", "ReduceTaskMessage", "ReducingDoneMessage"),
    ),
    data=("ex9data/*", "tests/lectures/books/**/*"),
    prepare=_unpack_books,
    workload=_workload,
    picture=PICTURE,
)
