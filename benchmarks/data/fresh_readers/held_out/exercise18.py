"""Lecture 18: Raft, a replicated log.

The rules are in docs/lectures/18.md. Begin with `Server`: it grows through tasks 1 to 3. The
messages and the base classes are in lectures/lecture18_raft/, in messages.py and given.py.
"""

import random
from dataclasses import dataclass

from emulators.api.students import MessageStub
from emulators.Medium import Medium
from emulators.System import System
from lectures.lecture18_raft.bounds import ELECT_WITHIN, LONGEST_LOG
from lectures.lecture18_raft.given import BaseClient, BaseProposer, BaseServer
from lectures.lecture18_raft.messages import (
    AppendEntries,
    AppendReply,
    Entry,
    InstallSnapshot,
    Operation,
    Request,
    RequestVote,
    Submit,
    Vote,
)
from lectures.lecture18_raft.naive import NaiveServer

HEARTBEAT = 0.19  # seconds between two heartbeats
ELECTION_TIMEOUT = (0.78, 1.19)  # seconds: random.uniform(*ELECTION_TIMEOUT)
POLL = 0.25  # the longest wait of the main loop
LEAST_BATCH = 10  # a message has so many entries, or half of what the follower lacks
COMPACT_AFTER = 0.5  # seconds without a commit …
COMPACT_AT = 64  # … or so many committed entries in the log

# The grader reads PROPOSERS, COMMANDS, CLIENTS and OPERATIONS, and changes them as --set does.
PROPOSERS = 1
COMMANDS = 5  # of each proposer
CLIENTS = 2
OPERATIONS = 6  # of each client


@dataclass
class Trial(MessageStub):
    """Would you vote for a log that ends so, as (term, index)? It binds nobody."""

    begun: float
    log_end: tuple


@dataclass
class Support(MessageStub):
    """A yes to the `Trial` that was begun at this time. A no is not sent."""

    begun: float


class Server(BaseServer):
    """A follower, a candidate or a leader. `self.others` are the indices of the other servers."""

    stable = ("term", "voted_for", "log")

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.role = "follower"  # or "candidate", or "leader"; the grader reads this
        self.term = 0  # the grader reads this
        self.voted_for = None  # in this term; the grader reads this
        self.log = ()  # of Entry; index 1 is log[0]; the grader reads this
        self.commit_index = 0  # the grader reads this
        self.progress = {}  # of a leader, by follower: (match index, next index)
        self.voters = frozenset()
        self.trial = None  # when the open trial was begun
        self.supporters = frozenset()
        self.due = 0.0  # of the next heartbeat, or of the election timeout

    def run(self):
        self.wait_anew()
        while True:
            left = self.due - self.medium.now
            if left > 1e-6:
                self.handle(self.medium.wait_for_message(min(left, POLL)))
            elif self.role == "leader":
                self.beat()
            else:
                self.begin_trial()
            self.tidy()

    def tidy(self):
        """Do what can wait; called at least every `POLL` seconds."""

    def handle(self, message):
        if getattr(message, "term", 0) > self.term:
            if self.role == "leader":
                self.wait_anew()
            self.role, self.term, self.voted_for, self.trial = "follower", message.term, None, None
        match message:
            case Submit():
                self.on_submit(message)  # given: it calls submit
            case Trial():
                self.on_trial(message)
            case Support(begun=self.trial):
                self.count_support(message.source)
            case RequestVote():
                self.on_request_vote(message)
            case Vote(term=self.term, granted=True) if self.role == "candidate":
                self.count_vote(message.source)
            case AppendEntries() | InstallSnapshot():
                success, index = self.follow(message)
                self.medium.send(AppendReply(self.index, message.source, self.term, success, index))
            case AppendReply(term=self.term) if self.role == "leader":
                self.on_append_reply(message)

    # -- the log

    def last_index(self) -> int:
        return self.snapshot_index + len(self.log)

    def entry_at(self, index: int) -> Entry:
        place = index - self.snapshot_index
        return self.log[place - 1] if place else Entry(self.snapshot_term, None)

    def entries_after(self, index: int) -> tuple:
        return tuple(self.log[index - self.snapshot_index :])

    def log_end(self) -> tuple:
        return self.entry_at(self.last_index()).term, self.last_index()

    def holds(self, index: int, term: int) -> bool:
        """Say whether the log has this entry of a leader. What a snapshot covers, all have."""
        if index < self.snapshot_index:
            return True
        return index <= self.last_index() and self.entry_at(index).term == term

    def commit(self, index: int):
        done, self.commit_index = self.commit_index, max(self.commit_index, index)
        for place in range(done + 1, index + 1):
            self.apply(place, self.entry_at(place).command)

    # -- elections

    def wait_anew(self):
        self.due, self.trial = self.medium.now + random.uniform(*ELECTION_TIMEOUT), None

    def is_majority(self, servers) -> bool:
        return 2 * len(servers) > len(self.servers)

    def begin_trial(self):
        self.wait_anew()
        self.trial, self.supporters = self.medium.now, frozenset()
        for other in self.others:
            self.medium.send(Trial(self.index, other, self.trial, self.log_end()))
        self.count_support(self.index)

    def on_trial(self, trial: Trial):
        if trial.log_end >= self.log_end():
            if (trial.log_end, trial.source) > (self.log_end(), self.index):
                self.trial = None  # of two rivals one gives way, so votes are seldom split
            self.medium.send(Support(self.index, trial.source, trial.begun))

    def count_support(self, server: int):
        self.supporters |= {server}
        if self.is_majority(self.supporters):
            self.stand()

    def stand(self):
        self.role, self.term, self.voted_for = "candidate", self.term + 1, self.index
        self.voters = frozenset()
        self.wait_anew()
        last_term, last_index = self.log_end()
        for other in self.others:
            self.medium.send(RequestVote(self.index, other, self.term, last_index, last_term))
        self.count_vote(self.index)

    def on_request_vote(self, request: RequestVote):
        granted = (
            request.term == self.term
            and self.voted_for in (None, request.source)
            and (request.last_log_term, request.last_log_index) >= self.log_end()
        )
        if granted:
            self.voted_for = request.source
            self.wait_anew()
        self.medium.send(Vote(self.index, request.source, self.term, granted))

    def count_vote(self, server: int):
        self.voters |= {server}
        if self.is_majority(self.voters):
            self.role, self.trial = "leader", None
            self.progress = dict.fromkeys(self.others, (0, self.last_index() + 1))
            self.log = (*self.log, Entry(self.term, None))
            self.beat()

    # -- following

    def follow(self, message) -> tuple:
        """Return whether the message is accepted, and the `match_index` of the answer."""
        if message.term < self.term:
            return False, self.last_index()
        self.role = "follower"
        self.wait_anew()
        return self.store(message)

    def store(self, request: AppendEntries) -> tuple:
        before = request.prev_log_index
        if before > self.last_index():
            return False, self.last_index()
        if not self.holds(before, request.prev_log_term):
            return False, min(self.commit_index, before - 1)  # what is committed agrees for sure
        for place, entry in enumerate(request.entries):
            if not self.holds(before + place + 1, entry.term):
                kept = self.log[: before + place - self.snapshot_index]
                self.log = (*kept, *request.entries[place:])
                break
        agreed = before + len(request.entries)
        self.commit(min(request.leader_commit, agreed))
        return True, agreed

    # -- leading

    def submit(self, command) -> bool:  # the grader reads this
        """Append a command to the log if this server leads; it travels with the next heartbeat."""
        if self.role == "leader":
            self.log = (*self.log, Entry(self.term, command))
        return self.role == "leader"

    def beat(self):
        self.due = self.medium.now + HEARTBEAT
        matched = sorted((self.last_index(), *(match for match, _ in self.progress.values())))
        safe = matched[(len(matched) - 1) // 2]
        if safe > self.commit_index and self.entry_at(safe).term == self.term:
            self.commit(safe)
        for other in reversed(self.others):
            self.medium.send(self.message_for(other))

    def message_for(self, follower: int):
        before = self.progress[follower][1] - 1
        lacking = self.entries_after(before)
        batch = lacking[: max(LEAST_BATCH, len(lacking) // 2)]
        term = self.entry_at(before).term
        return AppendEntries(
            self.index, follower, self.term, before, term, batch, self.commit_index
        )

    def on_append_reply(self, answer: AppendReply):
        match, upcoming = self.progress[answer.source]
        if answer.success:
            news = max(match, answer.match_index), max(upcoming, answer.match_index + 1)
            hurry = news[1] > upcoming and self.last_index() - news[0] >= LEAST_BATCH
        else:
            news = match, max(match + 1, min(upcoming, answer.match_index + 1))
            hurry = news[1] < upcoming
        self.progress = {**self.progress, answer.source: news}
        if hurry:
            self.medium.send(self.message_for(answer.source))


def after(machine: tuple, operation: Operation) -> tuple:
    """Return the texts, and the latest (number, result) of each client, after an operation."""
    texts, latest = machine
    client, number, name, key, value = operation
    if number <= latest.get(client, (0,))[0]:
        return machine
    text = value if name == "put" else texts.get(key, "") + (value if name == "append" else "")
    return {**texts, key: text}, {**latest, client: (number, None if name == "put" else text)}


class StoreServer(Server):
    """Task 4: a server whose commands are operations on a key-value store."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.machine = ({}, {})  # replaced, never changed

    def handle(self, message):
        if isinstance(message, Request):
            self.on_request(message.operation)
        else:
            super().handle(message)

    def on_request(self, operation: Operation):
        if self.role != "leader":
            self.refuse(operation)
        elif operation.number <= self.machine[1].get(operation.client, (0,))[0]:
            self.answer_if_latest(operation)
        elif all(entry.command != operation for entry in self.entries_after(self.commit_index)):
            self.submit(operation)

    def answer_if_latest(self, operation: Operation):
        number, result = self.machine[1][operation.client]
        if number == operation.number:
            self.answer(operation, result)

    def apply(self, index: int, command):
        super().apply(index, command)
        if command is not None:
            self.machine = after(self.machine, command)
            if self.role == "leader":
                self.answer_if_latest(command)


class SnapshotServer(StoreServer):
    """Task 6, bonus: a server that replaces the beginning of its log with a snapshot."""

    stable = (*StoreServer.stable, "snapshot", "snapshot_index", "snapshot_term")

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.snapshot_index = 0  # of the last entry that the snapshot covers; the grader reads this
        self.snapshot_term = 0  # of that entry; the grader reads this
        self.snapshot = self.machine
        self.last_applied_at = 0.0

    def run(self):
        self.machine, self.commit_index = self.snapshot, self.snapshot_index
        super().run()

    def apply(self, index: int, command):
        self.last_applied_at = self.medium.now
        super().apply(index, command)

    def tidy(self):
        is_idle = self.medium.now - self.last_applied_at >= COMPACT_AFTER
        if self.commit_index - self.snapshot_index > (LONGEST_LOG if is_idle else COMPACT_AT):
            self.rebase(self.commit_index, self.entry_at(self.commit_index).term, self.machine)

    def rebase(self, index: int, term: int, machine: tuple):
        self.log = self.entries_after(index) if self.holds(index, term) else ()
        self.snapshot_index, self.snapshot_term, self.commit_index = index, term, index
        self.snapshot = self.machine = machine

    def store(self, request) -> tuple:
        if not isinstance(request, InstallSnapshot):
            return super().store(request)
        if request.last_index > self.commit_index:
            self.rebase(request.last_index, request.last_term, request.state)
        return True, request.last_index

    def message_for(self, follower: int):
        if self.progress[follower][1] > self.snapshot_index:
            return super().message_for(follower)
        return InstallSnapshot(
            self.index, follower, self.term, self.snapshot_index, self.snapshot_term, self.snapshot
        )


# -- given: the devices of each task


class Voter(Server):
    lingers = ELECT_WITHIN + 0.5  # a run without commands lasts until a leader is due


class Proposer(BaseProposer):
    def run(self):
        self.propose(COMMANDS)


class Client(BaseClient):
    def run(self):
        self.work(OPERATIONS)


class Naive(System):
    """Given: a log without votes and majorities."""

    roles = {NaiveServer: ..., Proposer: 2}


class Election(System):
    """Task 1: servers only."""

    roles = {Voter: ...}


class Replication(System):
    """Task 2: servers, and a proposer of commands."""

    roles = {Server: ..., Proposer: PROPOSERS}


class Recovery(Replication):
    """Task 3: the same, but servers restart."""


class Store(System):
    """Task 4: servers with a store, and its clients."""

    roles = {StoreServer: ..., Client: CLIENTS}


class CompactStore(System):
    """Task 6: the same with snapshots."""

    roles = {SnapshotServer: ..., Client: CLIENTS}
