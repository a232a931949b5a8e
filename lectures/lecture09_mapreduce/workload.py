"""The workload of lecture 9, with which a user starts the client's job in a live run.

A run has only one job, because the workers of the exercise cannot do a second.
"""

from typing import Any

from emulators.api.lectures import ClientRequest, Workload, live, peek

_BOOKS_CONSTANT = "NUMBER_OF_BOOKS"
_PARTITIONS_CONSTANT = "NUMBER_OF_PARTITIONS"
_NON_WORKER_COUNT = 2  # the client and the master


def _is_client(device: object) -> bool:
    return hasattr(device, "scan_for_books")


def _is_configurable_client(device: object) -> bool:
    """Return whether a device is the client of a program with constants for the size of its job."""
    return (
        _is_client(device)
        and live.defines(device, _BOOKS_CONSTANT)
        and live.defines(device, _PARTITIONS_CONSTANT)
    )


def _count_available_books(client: Any) -> int:
    """Return the number of books in the program's `BOOKS_FOLDER`."""
    from ex9data.files import books_folder, text_files

    folder = books_folder(live.defined(client, "BOOKS_FOLDER"))
    return len(text_files(folder))


def _suggest_book_counts(client: Any) -> list[int]:
    """Return a list with one number of books to offer: that of the program's usual job."""
    available_count = _count_available_books(client)
    configured_count = live.defined(client, _BOOKS_CONSTANT)
    if not configured_count:  # 0 stands for all books.
        return [available_count]
    return [min(configured_count, available_count)]


def _suggest_partition_counts(client: Any) -> list[int]:
    """Return a list with one number of partitions to offer: the program's own constant."""
    return [live.defined(client, _PARTITIONS_CONSTANT)]


def _check_job_size(client: Any, books: int, partitions: int) -> str:
    """Return why a job of this size is impossible, or an empty string if it is possible."""
    max_books = _count_available_books(client)
    workers = peek.number_of_devices(client) - _NON_WORKER_COUNT
    if not 1 <= books <= max_books:
        return f"books must be a number from 1 to {max_books}, not {books}"
    if not 1 <= partitions < workers:
        return f"{workers} workers can take 1 to {workers - 1} partitions, since one has to map"
    return ""


def _set_job_size(client: Any, books: int, partitions: int) -> None:
    """Set the program's constants, which the client reads when it starts its job."""
    live.set_constant(client, _BOOKS_CONSTANT, books)
    live.set_constant(client, _PARTITIONS_CONSTANT, partitions)


WORKLOAD = Workload(
    {
        "count": ClientRequest(
            _set_job_size,
            {"books": _suggest_book_counts, "partitions": _suggest_partition_counts},
            to=_is_configurable_client,
            words="count the words of {books} books in {partitions} partitions",
            refuses=_check_job_size,
            begins_run=True,
        ),
        "start": ClientRequest(
            lambda client: None, to=_is_client, words="start its usual job", begins_run=True
        ),
    },
    from_start=True,
)
