"""Lecture 18: Raft, a replicated log. The reference solution, with both bonus tasks."""

import random
from collections.abc import Sequence
from typing import Any

from emulators.Medium import Medium
from emulators.System import System
from lectures.lecture18_raft.bounds import ELECT_WITHIN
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

HEARTBEAT = 0.2  # seconds between two heartbeats
ELECTION_TIMEOUT = (0.5, 1.0)  # seconds: random.uniform(*ELECTION_TIMEOUT)
SNAPSHOT_EVERY = 4  # entries

# The grader reads PROPOSERS, COMMANDS, CLIENTS and OPERATIONS, and changes them as --set does.
PROPOSERS = 1
COMMANDS = 5  # of each proposer
CLIENTS = 2
OPERATIONS = 6  # of each client


class Server(BaseServer):
    """A follower, a candidate or a leader."""

    stable: Sequence[str] = ("term", "voted_for", "log")

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.role = "follower"
        self.term = 0
        self.voted_for = None
        self.log = []
        self.commit_index = 0
        self.votes: set[int] = set()
        self.next_index: dict[int, int] = {}
        self.match_index: dict[int, int] = {}
        self.election_timer = medium.timer(self.stand_for_election)
        self.heartbeat_timer = medium.timer(self.send_to_all)

    def run(self) -> None:
        self.expect_a_leader()
        while True:
            self.handle(self.medium.wait_for_message())

    def handle(self, message: Any) -> None:
        if isinstance(message, Submit):
            self.on_submit(message)
            return
        if message.term > self.term:
            self.enter_term(message.term)
        if isinstance(message, RequestVote):
            self.on_request_vote(message)
        elif isinstance(message, Vote):
            self.on_vote(message)
        elif isinstance(message, AppendEntries):
            self.on_append_entries(message)
        elif isinstance(message, AppendReply):
            self.on_append_reply(message)

    def is_majority(self, count: int) -> bool:
        return 2 * count > len(self.servers)

    # -- the log counts from 1; the list begins after `snapshot_index`, which is 0 until task 6

    def last_index(self) -> int:
        return self.snapshot_index + len(self.log)

    def entries_after(self, index: int) -> list[Entry]:
        return self.log[index - self.snapshot_index :]

    def term_at(self, index: int) -> int:
        place = index - self.snapshot_index
        return self.log[place - 1].term if place else self.snapshot_term

    def has_entry(self, index: int, term: int) -> bool:
        """Return whether a leader's entry is here. What a snapshot covers, every leader has."""
        if index < self.snapshot_index:
            return True
        return index <= self.last_index() and self.term_at(index) == term

    # -- task 1: election

    def expect_a_leader(self) -> None:
        self.election_timer.start(random.uniform(*ELECTION_TIMEOUT))

    def enter_term(self, term: int) -> None:
        if self.role == "leader":
            self.heartbeat_timer.cancel()
            self.expect_a_leader()
        self.role, self.term, self.voted_for = "follower", term, None

    def stand_for_election(self) -> None:
        self.role, self.term, self.voted_for = "candidate", self.term + 1, self.index
        self.votes = {self.index}
        self.expect_a_leader()
        last = self.last_index()
        for other in self.others:
            self.medium.send(RequestVote(self.index, other, self.term, last, self.term_at(last)))

    def on_request_vote(self, request: RequestVote) -> None:
        last = self.last_index()
        is_behind = (request.last_log_term, request.last_log_index) < (self.term_at(last), last)
        is_free = self.voted_for in (None, request.source)
        granted = request.term == self.term and is_free and not is_behind
        if granted:
            self.voted_for = request.source
            self.expect_a_leader()
        self.medium.send(Vote(self.index, request.source, self.term, granted))

    def on_vote(self, vote: Vote) -> None:
        if self.role != "candidate" or vote.term != self.term or not vote.granted:
            return
        self.votes.add(vote.source)
        if self.is_majority(len(self.votes)):
            self.lead()

    def lead(self) -> None:
        self.role = "leader"
        self.election_timer.cancel()
        self.next_index = dict.fromkeys(self.others, self.last_index() + 1)
        self.match_index = dict.fromkeys(self.others, 0)
        self.send_to_all()

    def follows(self, request: AppendEntries | InstallSnapshot) -> bool:
        """Follow the sender, or refuse it if its term is over; return which."""
        if request.term < self.term:
            self.medium.send(AppendReply(self.index, request.source, self.term, False))
            return False
        self.role = "follower"
        self.expect_a_leader()
        return True

    # -- task 2: replication

    def submit(self, command: Any) -> bool:
        if self.role != "leader":
            return False
        self.log.append(Entry(self.term, command))
        self.send_to_all()
        return True

    def send_to_all(self) -> None:
        self.heartbeat_timer.start(HEARTBEAT)
        for follower in self.others:
            self.send_entries(follower)

    def send_entries(self, follower: int) -> None:
        previous = self.next_index[follower] - 1
        content = previous, self.term_at(previous), self.entries_after(previous), self.commit_index
        self.medium.send(AppendEntries(self.index, follower, self.term, *content))

    def on_append_entries(self, request: AppendEntries) -> None:
        if not self.follows(request):
            return
        leader, previous = request.source, request.prev_log_index
        if not self.has_entry(previous, request.prev_log_term):
            self.medium.send(AppendReply(self.index, leader, self.term, False, self.skip(previous)))
            return
        matched = previous + len(request.entries)
        for index, entry in enumerate(request.entries, previous + 1):
            if not self.has_entry(index, entry.term):
                self.log[index - self.snapshot_index - 1 :] = [entry]
        self.commit(min(request.leader_commit, matched))
        self.medium.send(AppendReply(self.index, leader, self.term, True, matched))

    def skip(self, refused: int) -> int:
        """Task 5: return the index to try next, before all entries of the term that conflicts."""
        if refused > self.last_index():
            return self.last_index()
        index = refused - 1
        while index > self.commit_index and self.term_at(index) == self.term_at(refused):
            index -= 1
        return index

    def on_append_reply(self, answer: AppendReply) -> None:
        if self.role != "leader" or answer.term != self.term:
            return
        follower = answer.source
        if answer.success:
            self.match_index[follower] = max(self.match_index[follower], answer.match_index)
            self.next_index[follower] = self.match_index[follower] + 1
            self.commit_by_majority()
        elif self.match_index[follower] <= answer.match_index < self.next_index[follower] - 1:
            self.next_index[follower] = answer.match_index + 1
            self.send_entries(follower)

    def commit_by_majority(self) -> None:
        for index in range(self.last_index(), self.commit_index, -1):
            copies = 1 + sum(match >= index for match in self.match_index.values())
            if self.is_majority(copies) and self.term_at(index) == self.term:
                self.commit(index)
                return

    def commit(self, index: int) -> None:
        while self.commit_index < index:
            entry = self.entries_after(self.commit_index)[0]
            self.commit_index += 1
            self.apply(self.commit_index, entry.command)


class StoreServer(Server):
    """Task 4: a server whose commands are operations on a key-value store."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.store: dict[str, str] = {}
        self.latest: dict[int, tuple[int, str | None]] = {}  # by client: number and result

    def handle(self, message: Any) -> None:
        if isinstance(message, Request):
            self.on_request(message.operation)
        else:
            super().handle(message)

    def on_request(self, operation: Operation) -> None:
        if not self.submit(operation):
            self.refuse(operation)

    def apply(self, index: int, command: Operation) -> None:
        super().apply(index, command)
        if command.number > self.latest.get(command.client, (0, None))[0]:
            self.latest[command.client] = command.number, self.execute(command)
        number, result = self.latest[command.client]
        if self.role == "leader" and number == command.number:
            self.answer(command, result)

    def execute(self, operation: Operation) -> str | None:
        text = self.store.get(operation.key, "")
        if operation.name == "put":
            self.store[operation.key] = operation.value or ""
            return None
        if operation.name == "append":
            self.store[operation.key] = text = text + (operation.value or "")
        return text


class SnapshotServer(StoreServer):
    """Task 6: a server that replaces the beginning of its log with a snapshot."""

    stable = (*Server.stable, "snapshot", "snapshot_index", "snapshot_term")

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.snapshot: Any = ({}, {})

    def run(self) -> None:
        self.load_snapshot()
        super().run()

    def handle(self, message: Any) -> None:
        super().handle(message)
        if isinstance(message, InstallSnapshot):
            self.on_install_snapshot(message)

    def commit(self, index: int) -> None:
        super().commit(index)
        if self.commit_index - self.snapshot_index >= SNAPSHOT_EVERY:
            state = dict(self.store), dict(self.latest)
            self.keep_snapshot(self.commit_index, self.term_at(self.commit_index), state)

    def keep_snapshot(self, index: int, term: int, state: Any) -> None:
        self.log = self.entries_after(index) if self.has_entry(index, term) else []
        self.snapshot_index, self.snapshot_term, self.snapshot = index, term, state

    def load_snapshot(self) -> None:
        self.store, self.latest = dict(self.snapshot[0]), dict(self.snapshot[1])
        self.commit_index = self.snapshot_index

    def send_entries(self, follower: int) -> None:
        if self.next_index[follower] > self.snapshot_index:
            super().send_entries(follower)
            return
        content = self.snapshot_index, self.snapshot_term, self.snapshot
        self.medium.send(InstallSnapshot(self.index, follower, self.term, *content))

    def on_install_snapshot(self, request: InstallSnapshot) -> None:
        if not self.follows(request):
            return
        if request.last_index > self.commit_index:
            self.keep_snapshot(request.last_index, request.last_term, request.state)
            self.load_snapshot()
        answer = AppendReply(self.index, request.source, self.term, True, request.last_index)
        self.medium.send(answer)


# -- given: the devices of each task


class Voter(Server):
    lingers = ELECT_WITHIN + 0.5  # a run without commands lasts until a leader is due


class Proposer(BaseProposer):
    def run(self) -> None:
        self.propose(COMMANDS)


class Client(BaseClient):
    def run(self) -> None:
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
