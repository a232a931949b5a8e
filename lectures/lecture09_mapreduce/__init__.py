"""The declaration of lecture 9, MapReduce: mappers and reducers count the words in some books."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from types import ModuleType
from typing import TYPE_CHECKING, Any

from emulators.api.lectures import Algorithm, Assumptions, Corner, Lecture, Limits, UsageError
from lectures.lecture09_mapreduce.picture import PICTURE

if TYPE_CHECKING:
    from pathlib import Path

    from emulators.api.lectures import Declared, Workload

_MIN_WORKERS = 4
_NON_WORKER_COUNT = 2  # the client and the master


def _load_properties() -> Sequence[Declared]:
    """Return the lecture's properties. They are imported late, since many commands need none."""
    from lectures.lecture09_mapreduce.properties import WordCounts, create_factory
    from lectures.lecture09_mapreduce.rules import ReduceRule

    return create_factory(WordCounts), ReduceRule


def _load_workload() -> Workload:
    """Return the requests that a user can give to the client. Most commands do not need them."""
    from lectures.lecture09_mapreduce.workload import WORKLOAD

    return WORKLOAD


def _check_device_count(devices: int, module: ModuleType) -> str:
    """Return why the program in `module` needs more devices, or an empty string if it does not."""
    partitions = getattr(module, "NUMBER_OF_PARTITIONS", 1)
    if partitions < 1:
        raise UsageError(f"NUMBER_OF_PARTITIONS must be at least 1, not {partitions}")
    workers = max(_MIN_WORKERS, partitions + 1)  # a reducer for each partition, and a mapper
    minimum = workers + _NON_WORKER_COUNT
    if devices >= minimum:
        return ""
    return f"needs at least {minimum} devices: a client, a master and {workers} workers"


def _unpack_books(folder: Path, settings: Mapping[str, Any]) -> None:
    """Make sure that the books are in `folder`, unless the settings name other books."""
    import shutil
    from contextlib import suppress

    from ex9data.unpack import BooksError, ensure_books

    if "BOOKS_FOLDER" in settings:
        return
    books_folder = folder / "ex9data" / "books"
    if not books_folder.exists():
        # Prefer a copy of the project's books, because an instructor may have added some.
        with suppress(BooksError, OSError):
            shutil.copytree(ensure_books(), books_folder)
    try:
        ensure_books(books_folder)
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
            roles=("MapReduceMaster", "MapReduceWorker", "MapReduceClient"),
            requires=_check_device_count,
        ),
        "BackupMapReduceNetwork": Algorithm(devices=_SMALL_JOBS.devices, assumes=_SLOW_MAPPERS),
    },
    promises=("word_counts", "termination", "reduce_rule"),
    survives=("delay",),
    assumes=_SMALL_JOBS._replace(corners=_ONE_BOOK),
    limits=Limits(rounds=500, time=50.0, messages=1_000_000),
    properties=_load_properties,
    harness=("MapReduceClient",),
    editable=("MapReduceMaster", "MapReduceNetwork", "NUMBER_OF_PARTITIONS"),
    reads=(
        "result_files",
        "M_stored_results",
        "NUMBER_OF_PARTITIONS",
        "NUMBER_OF_BOOKS",
        "BOOKS_FOLDER",
        "RESULTS_FOLDER",
        "ClientJobStartMessage",
        "MapTaskMessage",
        "ReduceTaskMessage",
        "ReducingDoneMessage",
    ),
    data=("ex9data/*", "tests/lectures/books/**/*"),
    prepare=_unpack_books,
    workload=_load_workload,
    picture=PICTURE,
)
