"""Provided code for lecture 9, mainly base classes that print the devices' results.

The protocol itself is in exercises/exercise9.py.
"""

from collections import Counter
from enum import Enum

from emulators.api.students import Device
from ex9data.files import read_counts

# Each run gets its own copy of this module, so changes to its classes do not outlast the run.
__per_run__ = True


class Role(Enum):
    """The kind of task that the master has assigned to a worker."""

    IDLE = 1
    MAPPER = 2
    REDUCER = 3


def check_size(number_of_workers: int, number_partitions: int) -> None:
    """Raise `ValueError` unless there is a reducer for each partition and at least one mapper."""
    if number_partitions < 1:
        raise ValueError(f"a job needs at least one partition, not {number_partitions}")
    if number_partitions >= number_of_workers:
        raise ValueError(
            f"this job needs at least {number_partitions + 3} devices: a client, a master, a "
            "mapper, and one reducer per partition"
        )


class BaseMapReduceWorker(Device):
    """Prints a worker's result."""

    role: Role
    M_stored_results: dict[int, Counter[str]]
    M_number_files: int
    R_my_partition: int
    R_number_mappers: int

    def print_result(self) -> None:
        """Print what a mapper has stored, or which partition a reducer is responsible for."""
        if self.role is Role.MAPPER:
            words = sum(len(counts) for counts in self.M_stored_results.values())
            print(
                f"Worker {self.index} (mapper): files: {self.M_number_files}, "
                f"distinct words: {words}, partitions: {len(self.M_stored_results)}"
            )
        elif self.role is Role.REDUCER:
            print(
                f"Worker {self.index} (reducer): partition {self.R_my_partition}, "
                f"to be fetched from {self.R_number_mappers} mappers"
            )
        else:
            print(f"Worker {self.index}: no task")


class BaseMapReduceMaster(Device):
    """Prints the master's result."""

    mappers: list[int]
    reducers: list[int]
    number_finished_reducers: int

    def print_result(self) -> None:
        """Print the number of mappers, reducers and finished reducers."""
        mappers = "1 mapper" if len(self.mappers) == 1 else f"{len(self.mappers)} mappers"
        reducers = "1 reducer" if len(self.reducers) == 1 else f"{len(self.reducers)} reducers"
        print(
            f"Master {self.index}: {mappers}, {reducers}, "
            f"{self.number_finished_reducers} of them finished"
        )


class BaseMapReduceClient(Device):
    """Prints the client's result."""

    books: list[str]
    result_files: list[str]

    def print_summary(self, results_folder: str) -> None:
        """Read the result files, then print the word totals and the most common words."""
        if not self.result_files:
            print(f"Client {self.index}: no results")
            return
        filenames = ", ".join(self.result_files)
        counts: Counter[str] = Counter()
        try:
            for filename in self.result_files:
                counts.update(read_counts(results_folder, filename))
        except OSError, ValueError:  # a student's reducers may use a different format
            print(f"Client {self.index}: the results are in {filenames}")
            return
        most_common = ", ".join(f"{word} {count}" for word, count in counts.most_common(3))
        print(
            f"Client {self.index}: {len(self.books)} books, {counts.total()} words, "
            f"{len(counts)} distinct ({most_common} …), in {filenames}"
        )
