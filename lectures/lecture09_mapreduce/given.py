"""The base classes of lecture 9, which create the devices and print their results.

The protocol itself is in exercises/exercise9.py.
"""

from collections import Counter
from enum import Enum
from typing import Any, ClassVar

from emulators.api.students import Device, Medium
from ex9data.files import read_counts


class Role(Enum):
    """The kind of task that the master has assigned to a worker."""

    IDLE = 1
    MAPPER = 2
    REDUCER = 3


def check_size(number_of_workers: int, number_partitions: int) -> None:
    """Raise `ValueError` unless there is a reducer for each partition, and at least one mapper."""
    problem = f"{number_partitions} partitions do not fit {number_of_workers} workers"
    if number_partitions < 1:
        raise ValueError(f"{problem}: a job needs at least one partition")
    if number_partitions >= number_of_workers:
        raise ValueError(
            f"{problem}: a job needs a reducer for each partition, a mapper, the client and the "
            f"master, so {number_partitions + 3} devices would do"
        )


class BaseMapReduceNetwork:
    """Creates each device as an instance of the class that `device_class` chooses for it.

    It also lists the indices of the workers in `workers`.
    """

    client_index: ClassVar[int]
    master_index: ClassVar[int]
    workers: ClassVar[list[int]]

    def __new__(cls, index: int, number_of_devices: int, medium: Medium) -> Any:
        """Return the device with this index."""
        if index == cls.client_index:  # the first device of a run
            cls.workers.clear()
        elif index != cls.master_index:
            cls.workers.append(index)
        device_class = cls.device_class(index)
        return device_class(index, number_of_devices, medium)

    @classmethod
    def device_class(cls, index: int) -> type[Device]:
        """Return the class of the device with this index."""
        raise NotImplementedError


class BaseMapReduceWorker(Device):
    """Prints the result of a worker."""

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
                f"Mapper {self.index}: files: {self.M_number_files}, "
                f"different words: {words}, partitions: {len(self.M_stored_results)}"
            )
        elif self.role is Role.REDUCER:
            print(
                f"Reducer {self.index}: partition {self.R_my_partition}, "
                f"to be fetched from {self.R_number_mappers} mappers"
            )
        else:
            print(f"Worker {self.index}: no task")


class BaseMapReduceMaster(Device):
    """Prints the result of the master."""

    mappers: list[int]
    reducers: list[int]
    number_finished_reducers: int

    def print_result(self) -> None:
        """Print how the workers were divided, and how many reducers have finished."""
        print(
            f"Master {self.index}: {len(self.mappers)} mappers, {len(self.reducers)} reducers, "
            f"{self.number_finished_reducers} of them have finished"
        )


class BaseMapReduceClient(Device):
    """Prints the result of the client."""

    books: list[str]
    result_files: list[str]

    def print_summary(self, results_folder: str) -> None:
        """Read the result files, and print the number of words and the most common ones."""
        if not self.result_files:
            print(f"Client {self.index}: no results")
            return
        filenames = ", ".join(self.result_files)
        counts: Counter[str] = Counter()
        try:
            for filename in self.result_files:
                counts.update(read_counts(results_folder, filename))
        except (OSError, ValueError):  # a student's reducers may write another format
            print(f"Client {self.index}: the results are in {filenames}")
            return
        most_common = ", ".join(f"{word} {count}" for word, count in counts.most_common(3))
        print(
            f"Client {self.index}: {len(self.books)} books, {counts.total()} words, "
            f"{len(counts)} different ones ({most_common} …), in {filenames}"
        )
