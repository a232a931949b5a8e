"""Lecture 9: counting words with MapReduce.

Several workers count the words in a collection of books. Each mapper counts the words in some of
the books, and each reducer adds up the counts for some of the words.

Complete `MapReduceWorker` and `ReducerVisitMapperMessage` (task 4), starting with
`mapper_shuffle`. Search for TODO.

Run it:
    python3 exercise_runner.py --lecture 9 --algorithm MapReduceNetwork --type async --devices 6

The rules and tasks are in docs/lectures/09.md.
The other messages are provided in lectures/lecture09_mapreduce/messages.py. The base classes in
given.py only print the results.
"""

import re
import zlib
from collections import Counter
from dataclasses import dataclass
from typing import ClassVar

from emulators.api.students import Device, Medium, MessageStub, System, todo
from ex9data.files import books_folder, read_counts, read_text, text_files, write_counts
from lectures.lecture09_mapreduce.given import (
    BaseMapReduceClient,
    BaseMapReduceMaster,
    BaseMapReduceWorker,
    Role,
    check_size,
)
from lectures.lecture09_mapreduce.messages import (
    ClientJobCompletedMessage,
    ClientJobStartMessage,
    MappingDoneMessage,
    MapTaskMessage,
    QuitMessage,
    ReduceTaskMessage,
    ReducingDoneMessage,
)

# Keep these names unchanged. The grader depends on them:
# MapReduceNetwork, MapReduceWorker.M_stored_results, MapReduceClient.result_files,
# NUMBER_OF_PARTITIONS, NUMBER_OF_BOOKS, BOOKS_FOLDER, RESULTS_FOLDER

NUMBER_OF_PARTITIONS = 2  # also the number of reducers; all other workers are mappers
NUMBER_OF_BOOKS = 0  # the number of books to process; 0 means all of them
BOOKS_FOLDER = "ex9data/books"  # can be any folder of .txt files
RESULTS_FOLDER = "ex9data/results"  # if this is read-only, a temporary folder is used instead

WORD = re.compile(r"[^\W\d_]+")  # a sequence of letters, with or without accents


@dataclass(eq=False)
class ReducerVisitMapperMessage(MessageStub):
    """A reducer's request for its partition, or a mapper's reply."""

    # TODO (task 4, rule 4): Add the fields you need, in the form `name: type`. You can also
    # define a separate class for the reply.


class MapReduceWorker(BaseMapReduceWorker):
    """Acts as a mapper or a reducer, depending on the task it receives from the master."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.role = Role.IDLE
        self.number_partitions = 0

        # Mapper state
        self.M_files_to_process: list[str] = []
        self.M_cached_results: Counter[str] = Counter()  # word -> count, before the shuffle
        self.M_stored_results: dict[int, Counter[str]] = {}  # partition -> word -> count
        self.M_number_files = 0  # the number of files processed so far
        self.M_finished = False  # whether this mapper has reported to the master

        # Reducer state
        self.R_my_partition = -1
        self.R_number_mappers = 0

    def run(self) -> None:
        while True:
            for ingoing in self.medium.receive_all():
                if self.handle_ingoing(ingoing) is False:
                    return
            self.do_some_work()
            self.medium.wait_for_next_round()

    def handle_ingoing(self, ingoing: MessageStub) -> bool:
        """Handle one message. Return False to stop the worker."""
        if isinstance(ingoing, MapTaskMessage):
            self.role = Role.MAPPER
            self.number_partitions = ingoing.number_partitions
            self.M_files_to_process = ingoing.filenames
        elif isinstance(ingoing, ReduceTaskMessage):
            self.role = Role.REDUCER
            self.number_partitions = ingoing.number_partitions
            self.R_my_partition = ingoing.my_partition
            self.R_number_mappers = ingoing.number_mappers
        elif isinstance(ingoing, MappingDoneMessage):
            # TODO (task 4, rule 4): This message can arrive before the ReduceTaskMessage.
            todo("handle_ingoing: as a reducer, remember that ingoing.mapper has finished")
        elif isinstance(ingoing, ReducerVisitMapperMessage):
            todo("handle_ingoing: as a mapper, reply to the visit; as a reducer, store the reply")
        elif isinstance(ingoing, QuitMessage):
            return False
        return True

    def do_some_work(self) -> None:
        """Do one round of work. Called after the round's messages have been handled."""
        if self.role is Role.MAPPER:
            self.map_one_file()
        elif self.role is Role.REDUCER:
            # TODO (task 4, rules 4 and 5): `reducer_write_result` writes the result file. The
            # master is device `MapReduceNetwork.master_index`.
            todo("do_some_work: visit the finished mappers, then add up and report their counts")

    def mapper_shuffle(self) -> None:
        """Move all counts from `M_cached_results` to their partitions in `M_stored_results`."""
        # TODO (task 4, rule 3): `mapper_partition_function` returns a word's partition.
        todo("mapper_shuffle: move the cached counts into their partitions")

    def map_one_file(self) -> None:
        """Process the next file. After the last one, report to the master (rule 1)."""
        if self.M_files_to_process:
            filename = self.M_files_to_process.pop(0)
            self.M_cached_results.update(self.mapper_process_file(filename))
            self.mapper_shuffle()
            self.M_number_files += 1
        if not self.M_files_to_process and not self.M_finished:
            self.M_finished = True
            self.medium.send(MappingDoneMessage(self.index, MapReduceNetwork.master_index))

    def mapper_process_file(self, filename: str) -> Counter[str]:
        """Count the words in one book. This is the job's map function."""
        text, warning = read_text(books_folder(BOOKS_FOLDER) / filename)
        if warning:
            self.medium.log(warning)
        return Counter(WORD.findall(text.lower()))

    def mapper_partition_function(self, key: str) -> int:
        """Return a word's partition, from 0 to `number_partitions - 1` (rule 2)."""
        # Python's hash() won't work here because its result differs from process to process.
        return zlib.crc32(key.encode("utf-8")) % self.number_partitions

    def reducer_write_result(self, counts: Counter[str]) -> str:
        """Write this reducer's result file and return its name, such as counts-0-of-2.txt."""
        filename = f"counts-{self.R_my_partition}-of-{self.number_partitions}.txt"
        write_counts(RESULTS_FOLDER, filename, counts)
        return filename


class MapReduceMaster(BaseMapReduceMaster):
    """Assigns tasks to the workers and tracks their progress.

    The master tells the reducers which mappers have finished, and the reducers fetch the counts
    themselves. Because no counts pass through it, the master does not become a bottleneck.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.number_partitions = 0
        self.number_finished_reducers = 0
        self.result_files: list[str] = []
        self.mappers: list[int] = []
        self.reducers: list[int] = []

    def run(self) -> None:
        while True:
            for ingoing in self.medium.receive_all():
                if not self.handle_ingoing(ingoing):
                    return
            self.medium.wait_for_next_round()

    def handle_ingoing(self, ingoing: MessageStub) -> bool:
        """Handle one message. Return False to stop the master."""
        if isinstance(ingoing, ClientJobStartMessage):
            self.start_job(ingoing.filenames, ingoing.number_partitions)
        elif isinstance(ingoing, MappingDoneMessage):
            self.tell_reducers(ingoing.source)
        elif isinstance(ingoing, ReducingDoneMessage):
            self.collect(ingoing.result_filename)
        elif isinstance(ingoing, QuitMessage):
            for worker in MapReduceNetwork.workers:
                self.medium.send(QuitMessage(self.index, worker))
            return False
        return True

    def start_job(self, filenames: list[str], number_partitions: int) -> None:
        """Assign the partitions to the last workers and divide the files among the rest."""
        check_size(len(MapReduceNetwork.workers), number_partitions)
        self.number_partitions = number_partitions
        self.mappers = MapReduceNetwork.workers[:-number_partitions]
        self.reducers = MapReduceNetwork.workers[-number_partitions:]
        number_mappers = len(self.mappers)
        for position, mapper in enumerate(self.mappers):
            share = filenames[position::number_mappers]
            self.medium.send(MapTaskMessage(self.index, mapper, share, number_partitions))
        for partition, reducer in enumerate(self.reducers):
            self.medium.send(
                ReduceTaskMessage(self.index, reducer, partition, number_partitions, number_mappers)
            )

    def tell_reducers(self, mapper: int) -> None:
        """Tell every reducer that a mapper has finished and can be visited (rule 4)."""
        for reducer in self.reducers:
            message = MappingDoneMessage(self.index, reducer)
            message.mapper = mapper
            self.medium.send(message)

    def collect(self, result_filename: str) -> None:
        """Record a reducer's result. After the last one, notify the client (rule 6)."""
        self.number_finished_reducers += 1
        self.result_files.append(result_filename)
        if self.number_finished_reducers == self.number_partitions:
            client = MapReduceNetwork.client_index
            filenames = sorted(self.result_files)
            self.medium.send(ClientJobCompletedMessage(self.index, client, filenames))


class MapReduceClient(BaseMapReduceClient):
    """Submits the job, waits for its results, and then ends the run. Do not change this class."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.books: list[str] = []
        self.result_files: list[str] = []

    def run(self) -> None:
        self.books = self.scan_for_books()
        master = MapReduceNetwork.master_index
        job = ClientJobStartMessage(self.index, master, self.books, NUMBER_OF_PARTITIONS)
        self.medium.send(job)
        while True:
            for ingoing in self.medium.receive_all():
                if not self.handle_ingoing(ingoing):
                    return
            self.medium.wait_for_next_round()

    def handle_ingoing(self, ingoing: MessageStub) -> bool:
        """Handle one message. Return False once the job is complete."""
        if isinstance(ingoing, ClientJobCompletedMessage):
            self.result_files = ingoing.result_files
            self.medium.send(QuitMessage(self.index, MapReduceNetwork.master_index))
            return False
        return True

    def scan_for_books(self) -> list[str]:
        """Return the file names of the books to process."""
        folder = books_folder(BOOKS_FOLDER)
        books = text_files(folder)
        if not books:
            self.medium.log(f"no .txt files in {folder}")
        return books[:NUMBER_OF_BOOKS] if NUMBER_OF_BOOKS else books

    def print_result(self) -> None:
        self.print_summary(RESULTS_FOLDER)


class MapReduceNetwork(System):
    """Creates the devices. For task 7, extend this class and override `create_device`."""

    client_index = 0
    master_index = 1
    workers: ClassVar[list[int]] = []  # the workers' indices, filled in by `create_device`

    @classmethod
    def create_device(cls, index: int, number_of_devices: int, medium: Medium) -> Device:
        if index == cls.client_index:
            check_size(number_of_devices - 2, NUMBER_OF_PARTITIONS)
            cls.workers.clear()
            return MapReduceClient(index, number_of_devices, medium)
        if index == cls.master_index:
            return MapReduceMaster(index, number_of_devices, medium)
        cls.workers.append(index)
        return MapReduceWorker(index, number_of_devices, medium)
