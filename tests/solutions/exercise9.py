"""Reference solution for lecture 9: the shuffle, the visits, and the reducers.

It follows steps 4 to 6 in section 3.1 of Dean and Ghemawat's paper (OSDI 2004). There, a reducer
reads a mapper's disk with a remote procedure call. Here, the call is a pair of messages: a
ReducerVisitMapperMessage goes to the mapper empty and comes back with the counts.

Two details make this solution robust to reordered and duplicated messages:

- A reducer may learn that a mapper has finished before it receives its own task. It remembers the
  mapper and visits it once the task has arrived.
- A reducer stores the replies by mapper, so a duplicate reply is not counted twice.

The rules are in docs/lectures/09.md. `BackupMapReduceNetwork` solves the bonus task (7).
"""

from collections import Counter
from dataclasses import dataclass

import exercises.exercise9 as template
from emulators.api.students import Device, Medium, MessageStub
from exercises.exercise9 import (
    NUMBER_OF_PARTITIONS,  # noqa: F401 (it determines the minimum number of devices)
    MappingDoneMessage,
    ReducingDoneMessage,
    Role,
)


@dataclass
class ReducerVisitMapperMessage(MessageStub):
    """A reducer's request if `counts` is None, and otherwise the mapper's reply."""

    partition: int | tuple[int, int]  # in task 7, a share of the books and a partition
    counts: Counter[str] | None = None

    def __str__(self) -> str:
        content = "request" if self.counts is None else f"{len(self.counts)} words"
        return (
            f"ReducerVisitMapperMessage {self.source} -> {self.destination}: "
            f"partition {self.partition}, {content}"
        )


class MapReduceWorker(template.MapReduceWorker):
    """A worker that can shuffle and reduce."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.R_to_visit: list[int] = []  # the finished mappers that have not been visited yet
        self.R_answers: dict[int, Counter[str]] = {}  # mapper -> its counts for this partition
        self.R_result: Counter[str] = Counter()
        self.R_finished = False

    def mapper_shuffle(self) -> None:
        """Add each cached count to its partition and empty the cache (rule 3)."""
        for word, count in self.M_cached_results.items():
            partition = self.mapper_partition_function(word)
            self.M_stored_results.setdefault(partition, Counter())[word] += count
        self.M_cached_results.clear()

    def do_some_work(self) -> None:
        if self.role is Role.REDUCER:
            self.reduce()
        else:
            super().do_some_work()

    def reduce(self) -> None:
        """Do one round of a reducer's work."""
        # Rule 4: visit each mapper once it has finished, without waiting for the others.
        for mapper in self.R_to_visit:
            self.medium.send(ReducerVisitMapperMessage(self.index, mapper, self.R_my_partition))
        self.R_to_visit.clear()
        # Rule 5: once all mappers have replied, add up their counts.
        if len(self.R_answers) == self.R_number_mappers and not self.R_finished:
            self.R_finished = True
            for counts in self.R_answers.values():
                self.R_result.update(counts)
            filename = self.reducer_write_result(self.R_result)
            master = template.MapReduceNetwork.master_index
            self.medium.send(ReducingDoneMessage(self.index, master, filename))

    def handle_ingoing(self, ingoing: MessageStub) -> bool:
        if isinstance(ingoing, MappingDoneMessage):
            self.R_to_visit.append(ingoing.mapper)
        elif isinstance(ingoing, ReducerVisitMapperMessage):
            self.handle_visit(ingoing)
        else:
            return super().handle_ingoing(ingoing)
        return True

    def handle_visit(self, visit: ReducerVisitMapperMessage) -> None:
        """As a mapper, reply with the requested partition. As a reducer, store the reply."""
        if visit.counts is None:
            counts = self.M_stored_results.get(visit.partition, Counter())
            self.medium.send(
                ReducerVisitMapperMessage(self.index, visit.source, visit.partition, counts)
            )
        else:
            self.R_answers[visit.source] = visit.counts

    def appearance(self) -> dict:
        if self.role is not Role.REDUCER:
            return {}
        marks: dict = {"pips": {"fetched": (len(self.R_answers), self.R_number_mappers)}}
        if self.R_result:
            word, count = self.R_result.most_common(1)[0]
            marks["values"] = {"top word": f"“{word}” × {count:,}"}
        return marks

    def print_result(self) -> None:
        if self.role is Role.REDUCER:
            print(
                f"Worker {self.index} (reducer): partition {self.R_my_partition}, "
                f"distinct words: {len(self.R_result)}, total words: {self.R_result.total()}, "
                f"fetched from {len(self.R_answers)} of {self.R_number_mappers} mappers"
            )
        else:
            super().print_result()


class MapReduceNetwork(template.MapReduceNetwork):
    """The template's network, with this solution's workers."""

    @classmethod
    def create_device(cls, index: int, number_of_devices: int, medium: Medium) -> Device:
        if index in (cls.client_index, cls.master_index):
            return super().create_device(index, number_of_devices, medium)
        cls.workers.append(index)
        return MapReduceWorker(index, number_of_devices, medium)


# -- task 7: backup tasks

PATIENCE = 40  # the number of rounds without a report before the master starts backup tasks


@dataclass
class BackupTaskMessage(template.MapTaskMessage):
    """Asks a mapper to also process another mapper's share of the books."""

    share: int


class ShareDoneMessage(MappingDoneMessage):
    """Notifies a reducer that `mapper` has processed a share of the books."""

    def __init__(self, sender: int, destination: int, mapper: int, share: int):
        super().__init__(sender, destination)
        self.mapper = mapper
        self.share = share


@dataclass
class FetchFailedMessage(MessageStub):
    """Tells the master that `mapper` does not hand out the share that it has processed."""

    mapper: int
    share: int


class BackupMaster(template.MapReduceMaster):
    """Reassigns a slow mapper's books to an idle mapper, as in section 3.6 of the paper.

    A share of the books is identified by the mapper it was first assigned to. The master
    announces each share only once, naming the mapper that finished it first. It is therefore
    harmless if two mappers process the same share.

    The results of a mapper are on its own disk. If a reducer cannot fetch them, the share counts as
    unfinished again, and another mapper repeats it (section 3.3). The task does not ask for this.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.open_shares: dict[int, list[str]] = {}  # unfinished share -> its books
        self.finished_shares: dict[tuple[int, int], list[str]] = {}  # (mapper, share) -> its books
        self.failed_mappers: set[int] = set()
        self.at_work: dict[int, int] = {}  # mapper -> the share it is working on
        self.quiet_rounds = 0

    def start_job(self, filenames: list[str], number_partitions: int) -> None:
        super().start_job(filenames, number_partitions)
        for position, mapper in enumerate(self.mappers):
            self.open_shares[mapper] = filenames[position :: len(self.mappers)]
            self.at_work[mapper] = mapper

    def run(self) -> None:
        while True:
            for ingoing in self.medium.receive_all():
                if not self.handle_ingoing(ingoing):
                    return
            self.quiet_rounds += 1
            if self.quiet_rounds > PATIENCE:
                self.start_backup_tasks()
            self.medium.wait_for_next_round()

    def handle_ingoing(self, ingoing: MessageStub) -> bool:
        if not isinstance(ingoing, FetchFailedMessage):
            return super().handle_ingoing(ingoing)
        books = self.finished_shares.pop((ingoing.mapper, ingoing.share), None)
        if books is not None:  # Otherwise, another reducer has already reported it.
            self.failed_mappers.add(ingoing.mapper)
            self.open_shares[ingoing.share] = books
        return True

    def tell_reducers(self, mapper: int) -> None:
        self.quiet_rounds = 0
        share = self.at_work.pop(mapper)
        if share in self.open_shares:
            self.finished_shares[mapper, share] = self.open_shares.pop(share)
            for reducer in self.reducers:
                self.medium.send(ShareDoneMessage(self.index, reducer, mapper, share))

    def start_backup_tasks(self) -> None:
        self.quiet_rounds = 0
        idle = [mapper for mapper in self.mappers if mapper not in self.at_work]
        idle = [mapper for mapper in idle if mapper not in self.failed_mappers]
        for mapper, (share, books) in zip(idle, self.open_shares.items(), strict=False):
            self.at_work[mapper] = share
            self.medium.send(
                BackupTaskMessage(self.index, mapper, books, self.number_partitions, share)
            )


class BackupWorker(MapReduceWorker):
    """A worker that stores counts and replies by share, since a mapper may process several."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.M_shares: dict[int, dict[int, Counter[str]]] = {}  # share -> partition -> counts
        self.R_shares_to_visit: list[ShareDoneMessage] = []
        self.R_rounds_waited: Counter[tuple[int, int]] = Counter()  # by mapper and share

    def handle_ingoing(self, ingoing: MessageStub) -> bool:
        if isinstance(ingoing, ShareDoneMessage):
            self.R_shares_to_visit.append(ingoing)
            return True
        if isinstance(ingoing, template.MapTaskMessage):
            share = ingoing.share if isinstance(ingoing, BackupTaskMessage) else self.index
            self.M_stored_results = self.M_shares[share] = {}
            self.M_finished = False
        return super().handle_ingoing(ingoing)

    def reduce(self) -> None:
        for notification in self.R_shares_to_visit:
            wanted = (notification.share, self.R_my_partition)
            self.medium.send(ReducerVisitMapperMessage(self.index, notification.mapper, wanted))
            self.R_rounds_waited[notification.mapper, notification.share] = 0
        self.R_shares_to_visit.clear()
        self.report_failed_fetches()
        super().reduce()

    def report_failed_fetches(self) -> None:
        for mapper, share in self.R_rounds_waited:
            if share not in self.R_answers:
                self.R_rounds_waited[mapper, share] += 1
                if self.R_rounds_waited[mapper, share] == PATIENCE:
                    master = template.MapReduceNetwork.master_index
                    self.medium.send(FetchFailedMessage(self.index, master, mapper, share))

    def handle_visit(self, visit: ReducerVisitMapperMessage) -> None:
        share, partition = visit.partition
        if visit.counts is None:
            if share not in self.M_shares:  # The mapper has restarted since.
                return
            counts = self.M_shares[share].get(partition, Counter())
            self.medium.send(
                ReducerVisitMapperMessage(self.index, visit.source, visit.partition, counts)
            )
        else:
            self.R_answers[share] = visit.counts


class BackupMapReduceNetwork(template.MapReduceNetwork):
    """A network that does not have to wait for a slow mapper."""

    @classmethod
    def create_device(cls, index: int, number_of_devices: int, medium: Medium) -> Device:
        if index == cls.client_index:
            return super().create_device(index, number_of_devices, medium)
        if index == cls.master_index:
            return BackupMaster(index, number_of_devices, medium)
        cls.workers.append(index)
        return BackupWorker(index, number_of_devices, medium)
