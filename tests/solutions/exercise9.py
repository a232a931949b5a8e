"""Lecture 9, reference solution: the shuffle, the visits, and the reducers.

The rules, after Dean and Ghemawat, OSDI 2004, section 3.1:

    shuffle   "Periodically, the buffered pairs are written to local disk, partitioned into R
              regions by the partitioning function."                               (step 4)
    visit     A reducer that hears from the master where a mapper's data lies reads its own
              region from there. It need not wait for the other mappers.           (step 5)
    reduce    When it has read all regions, it brings equal keys together and writes one
              output file.                                                         (steps 5, 6)

In the paper a reducer reads a mapper's disk by remote procedure call. Here the call is a pair of
messages: ReducerVisitMapperMessage goes to the mapper empty and comes back with the counts.

Two things can go wrong, because messages overtake each other and might come twice:
    - The news of a finished mapper may reach a reducer before its task does. It is remembered,
      and used once the role is known.
    - An answer that comes twice must not count twice: answers are kept by mapper.
"""

from collections import Counter

import exercises.exercise9 as template
from emulators.Medium import Medium
from emulators.MessageStub import MessageStub
from exercises.exercise9 import (
    BOOKS_FOLDER,
    NUMBER_OF_BOOKS,
    NUMBER_OF_PARTITIONS,
    RESULTS_FOLDER,
    MappingDoneMessage,
    ReducingDoneMessage,
    Role,
)


class ReducerVisitMapperMessage(MessageStub):
    """A visit. On the way to the mapper `counts` is None, on the way back it is the answer."""

    def __init__(
        self, sender: int, destination: int, partition: int, counts: Counter[str] | None = None
    ):
        super().__init__(sender, destination)
        self.partition = partition
        self.counts = counts

    def __str__(self):
        what = "please" if self.counts is None else f"{len(self.counts)} words"
        return (
            f"ReducerVisitMapperMessage {self.source} -> {self.destination}: "
            f"partition {self.partition}, {what}"
        )


class MapReduceWorker(template.MapReduceWorker):
    """A worker that can shuffle and reduce."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.R_to_visit: list[int] = []  # mappers that have finished, not visited yet
        self.R_answers: dict[int, Counter[str]] = {}  # mapper -> its counts of my partition
        self.R_result: Counter[str] = Counter()
        self.R_finished = False

    def mapper_shuffle(self):
        # Step 4: each cached pair goes to the region of its partition; the cache is empty again.
        for word, count in self.M_cached_results.items():
            partition = self.mapper_partition_function(word)
            self.M_stored_results.setdefault(partition, Counter())[word] += count
        self.M_cached_results.clear()

    def do_some_work(self):
        if self.role is Role.REDUCER:
            self.reduce()
        else:
            super().do_some_work()

    def reduce(self):
        """The work of a reducer in one round."""
        # Step 5: read my region from each mapper that has finished.
        for mapper in self.R_to_visit:
            self.medium.send(ReducerVisitMapperMessage(self.index, mapper, self.R_my_partition))
        self.R_to_visit.clear()
        # Step 6: with the regions of all mappers, bring equal words together.
        if len(self.R_answers) == self.R_number_mappers and not self.R_finished:
            self.R_finished = True
            for counts in self.R_answers.values():
                self.R_result.update(counts)
            filename = self.reducer_write_result(self.R_result)
            self.medium.send(
                ReducingDoneMessage(self.index, template.MapReduceNetwork.master_index, filename)
            )

    def handle_ingoing(self, ingoing: MessageStub) -> bool:
        if isinstance(ingoing, MappingDoneMessage):
            self.R_to_visit.append(ingoing.mapper)
        elif isinstance(ingoing, ReducerVisitMapperMessage):
            self.handle_visit(ingoing)
        else:
            return super().handle_ingoing(ingoing)
        return True

    def handle_visit(self, visit: ReducerVisitMapperMessage):
        """A mapper answers with its counts of the partition, a reducer keeps the answer."""
        if visit.counts is None:
            counts = self.M_stored_results.get(visit.partition, Counter())
            self.medium.send(
                ReducerVisitMapperMessage(self.index, visit.source, visit.partition, counts)
            )
        else:
            self.R_answers[visit.source] = visit.counts

    def appearance(self):
        if self.role is not Role.REDUCER:
            return {}
        return {"pips": {"fetched": (len(self.R_answers), self.R_number_mappers)}}

    def print_result(self):
        if self.role is Role.REDUCER:
            print(
                f"Reducer {self.index}: partition {self.R_my_partition}, "
                f"different words: {len(self.R_result)}, all words: {self.R_result.total()}, "
                f"fetched from {len(self.R_answers)} of {self.R_number_mappers} mappers"
            )
        else:
            super().print_result()


class MapReduceNetwork(template.MapReduceNetwork):
    """The network of the template, with these workers."""

    def __new__(cls, index: int, number_of_devices: int, medium: Medium):
        if index == cls.client_index:
            hand_on_constants()
        if index in (cls.client_index, cls.master_index):
            return super().__new__(cls, index, number_of_devices, medium)
        cls.workers.append(index)
        return MapReduceWorker(index, number_of_devices, medium)


def hand_on_constants():
    """What `--set` has changed in this file holds for the given parts too."""
    template.BOOKS_FOLDER = BOOKS_FOLDER
    template.NUMBER_OF_BOOKS = NUMBER_OF_BOOKS
    template.NUMBER_OF_PARTITIONS = NUMBER_OF_PARTITIONS
    template.RESULTS_FOLDER = RESULTS_FOLDER


# ----------------------------------------------------------------------------- bonus: backup tasks

PATIENCE = 40  # rounds without news from a mapper, then others do the work of those that are late


class BackupTaskMessage(template.MapTaskMessage):
    """Master to mapper: count the share of another mapper, too."""

    def __init__(
        self, sender: int, destination: int, filenames: list, number_partitions: int, share: int
    ):
        super().__init__(sender, destination, filenames, number_partitions)
        self.share = share


class ShareDoneMessage(MappingDoneMessage):
    """Master to reducer: `mapper` has counted this share of the books."""

    def __init__(self, sender: int, destination: int, mapper: int, share: int):
        super().__init__(sender, destination)
        self.mapper = mapper
        self.share = share


class BackupMaster(template.MapReduceMaster):
    """Gives the work of a slow mapper to one that has finished: a backup task (section 3.6).

    A share of the books is named after the mapper that gets it first. The reducers hear of each
    share once, from whoever counts it first. So it does no harm that a task runs twice.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.open_shares: dict[int, list[str]] = {}
        self.at_work: dict[int, int] = {}  # mapper -> the share that it counts
        self.quiet_rounds = 0

    def start_job(self, filenames: list[str], number_partitions: int):
        super().start_job(filenames, number_partitions)
        for position, mapper in enumerate(self.mappers):
            self.open_shares[mapper] = filenames[position :: len(self.mappers)]
            self.at_work[mapper] = mapper

    def run(self):
        while True:
            for ingoing in self.medium.receive_all():
                if not self.handle_ingoing(ingoing):
                    return
            self.quiet_rounds += 1
            if self.quiet_rounds > PATIENCE:
                self.start_backup_tasks()
            self.medium.wait_for_next_round()

    def tell_reducers(self, mapper: int):
        self.quiet_rounds = 0
        share = self.at_work.pop(mapper)
        if self.open_shares.pop(share, None) is not None:
            for reducer in self.reducers:
                self.medium.send(ShareDoneMessage(self.index, reducer, mapper, share))

    def start_backup_tasks(self):
        self.quiet_rounds = 0
        idle = [mapper for mapper in self.mappers if mapper not in self.at_work]
        for mapper, (share, books) in zip(idle, self.open_shares.items(), strict=False):
            self.at_work[mapper] = share
            self.medium.send(
                BackupTaskMessage(self.index, mapper, books, self.number_partitions, share)
            )


class BackupWorker(MapReduceWorker):
    """As a mapper it keeps the counts of each share apart, as a reducer the answers."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.M_shares: dict[int, dict[int, Counter[str]]] = {}
        self.R_shares_to_visit: list[ShareDoneMessage] = []

    def handle_ingoing(self, ingoing: MessageStub) -> bool:
        if isinstance(ingoing, ShareDoneMessage):
            self.R_shares_to_visit.append(ingoing)
            return True
        if isinstance(ingoing, template.MapTaskMessage):
            share = ingoing.share if isinstance(ingoing, BackupTaskMessage) else self.index
            self.M_stored_results = self.M_shares[share] = {}
            self.M_finished = False
        return super().handle_ingoing(ingoing)

    def reduce(self):
        for news in self.R_shares_to_visit:
            wanted = (news.share, self.R_my_partition)
            self.medium.send(ReducerVisitMapperMessage(self.index, news.mapper, wanted))
        self.R_shares_to_visit.clear()
        super().reduce()

    def handle_visit(self, visit: ReducerVisitMapperMessage):
        share, partition = visit.partition
        if visit.counts is None:
            counts = self.M_shares[share].get(partition, Counter())
            self.medium.send(
                ReducerVisitMapperMessage(self.index, visit.source, visit.partition, counts)
            )
        else:
            self.R_answers[share] = visit.counts


class BackupMapReduceNetwork(template.MapReduceNetwork):
    """The network in which a mapper may be slow."""

    def __new__(cls, index: int, number_of_devices: int, medium: Medium):
        if index == cls.client_index:
            hand_on_constants()
            return super().__new__(cls, index, number_of_devices, medium)
        if index == cls.master_index:
            return BackupMaster(index, number_of_devices, medium)
        cls.workers.append(index)
        return BackupWorker(index, number_of_devices, medium)
