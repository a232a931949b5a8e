"""Lecture 18: Raft, a replicated log.

The rules are in docs/lectures/18.md. Begin with `Server`: it grows through tasks 1 to 3. The
messages and the base classes are in lectures/lecture18_raft/, in messages.py and given.py.
"""

import random
from copy import deepcopy
from dataclasses import dataclass, field

from emulators.api.students import MessageStub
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

HEARTBEAT = 0.1  # seconds between two heartbeats
ELECTION_TIMEOUT = (0.4, 1.2)  # seconds: random.uniform(*ELECTION_TIMEOUT)
BATCH_DELAY = 0.01  # seconds for which news is collected before it is sent
BATCH_SIZE = 200  # entries in one message
SETBACKS = 2  # refusals after which a leader no longer runs ahead of a follower

# The grader reads PROPOSERS, COMMANDS, CLIENTS and OPERATIONS, and changes them as --set does.
PROPOSERS = 1
COMMANDS = 5  # of each proposer
CLIENTS = 2
OPERATIONS = 6  # of each client


@dataclass
class Poll(MessageStub):
    """A trial vote, which binds nobody: would you vote for a log that ends like this?"""

    term: int
    serial: float
    log_end: tuple[int, int]


@dataclass
class Support(MessageStub):
    """A yes to the `Poll` with this serial."""

    term: int
    serial: float


@dataclass
class Mismatch(AppendReply):
    """A refusal with an outline of the follower's log: the last index of each term."""

    outline: dict[int, int] = field(default_factory=dict)


@dataclass
class Trial:
    serial: float
    supporters: set[int]


@dataclass
class Progress:
    """What a leader knows of one follower."""

    next: int
    match: int = 0
    probing: bool = True
    setbacks: int = 0

    @property
    def pipelined(self) -> bool:
        return not self.probing and self.setbacks < SETBACKS


@dataclass
class Machine:
    """The store, and number and result of each client's latest operation."""

    texts: dict[str, str] = field(default_factory=dict)
    latest: dict[int, tuple[int, str | None]] = field(default_factory=dict)

    def number_of(self, client: int) -> int:
        return self.latest.get(client, (0, None))[0]

    def execute(self, operation: Operation) -> None:
        client, number, name, key, value = operation
        if number <= self.number_of(client):
            return
        text = self.texts.get(key, "")
        if name != "get":
            text = self.texts[key] = value if name == "put" else text + value
        self.latest[client] = number, None if name == "put" else text


class Server(BaseServer):
    """A follower, a candidate or a leader. `self.others` are the indices of the other servers."""

    stable = ("term", "voted_for", "log")
    handlers = {
        Submit: "on_submit",
        Poll: "on_poll",
        Support: "on_support",
        RequestVote: "on_request_vote",
        Vote: "on_vote",
        AppendEntries: "on_append_entries",
        AppendReply: "on_append_reply",
    }

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.role = "follower"  # or "candidate", or "leader"; the grader reads this
        self.term = 0  # the grader reads this
        self.voted_for = None  # in this term; the grader reads this
        self.log = []  # of Entry; index 1 is log[0]; the grader reads this
        self.commit_index = 0  # the grader reads this
        self.trial: Trial | None = None
        self.voters: set[int] = set()
        self.followers: dict[int, Progress] = {}
        self.election_timer = medium.timer(self.begin_trial)
        self.heartbeat_timer = medium.timer(self.beat)
        self.batch_timer = medium.timer(self.flush)

    def run(self):
        self.restart_election_timer()
        while True:
            self.handle(self.medium.wait_for_message())

    def handle(self, message):
        if getattr(message, "term", 0) > self.term:
            self.term, self.voted_for = message.term, None
            self.follow()
        for kind, name in self.handlers.items():
            if isinstance(message, kind):
                getattr(self, name)(message)

    # -- the log

    @property
    def last_index(self) -> int:
        return self.snapshot_index + len(self.log)

    @property
    def log_end(self) -> tuple[int, int]:
        return self.term_at(self.last_index), self.last_index

    def entry_at(self, index: int) -> Entry:
        return self.log[index - self.snapshot_index - 1]

    def term_at(self, index: int) -> int:
        return self.snapshot_term if index == self.snapshot_index else self.entry_at(index).term

    def holds(self, index: int, term: int) -> bool:
        """Say whether the leader's entry is here. What a snapshot covers, every leader has."""
        if index < self.snapshot_index:
            return True
        return index <= self.last_index and self.term_at(index) == term

    def outline(self) -> dict[int, int]:
        indices = range(self.snapshot_index, self.last_index + 1)
        return {self.term_at(index): index for index in indices}

    def commit(self, index: int):
        first, self.commit_index = self.commit_index + 1, max(self.commit_index, index)
        for place in range(first, index + 1):
            self.apply(place, self.entry_at(place).command)

    # -- elections

    def is_majority(self, servers: set[int]) -> bool:
        return 2 * len(servers) > len(self.servers)

    def restart_election_timer(self):
        self.trial = None
        self.election_timer.start(random.uniform(*ELECTION_TIMEOUT))

    def follow(self):
        if self.role == "leader":
            self.heartbeat_timer.cancel()
            self.batch_timer.cancel()
            self.restart_election_timer()
        self.role, self.trial, self.followers = "follower", None, {}

    def begin_trial(self):
        self.restart_election_timer()
        self.trial = Trial(self.medium.now, set())
        for other in self.others:
            self.medium.send(Poll(self.index, other, self.term, self.trial.serial, self.log_end))
        self.count_support(self.index)

    def on_poll(self, poll: Poll):
        if poll.log_end >= self.log_end:
            self.medium.send(Support(self.index, poll.source, self.term, poll.serial))

    def on_support(self, support: Support):
        if self.trial and support.serial == self.trial.serial:
            self.count_support(support.source)

    def count_support(self, server: int):
        self.trial.supporters.add(server)
        if self.is_majority(self.trial.supporters):
            self.stand()

    def stand(self):
        self.role, self.term, self.voted_for = "candidate", self.term + 1, self.index
        self.voters = set()
        self.restart_election_timer()
        last_term, last_index = self.log_end
        for other in self.others:
            self.medium.send(RequestVote(self.index, other, self.term, last_index, last_term))
        self.count_vote(self.index)

    def on_request_vote(self, request: RequestVote):
        granted = (
            request.term == self.term
            and self.voted_for in (None, request.source)
            and (request.last_log_term, request.last_log_index) >= self.log_end
        )
        if granted:
            self.voted_for = request.source
            self.restart_election_timer()
        self.medium.send(Vote(self.index, request.source, self.term, granted))

    def on_vote(self, vote: Vote):
        if self.role == "candidate" and vote.term == self.term and vote.granted:
            self.count_vote(vote.source)

    def count_vote(self, server: int):
        self.voters.add(server)
        if self.is_majority(self.voters):
            self.lead()

    # -- the leader

    def lead(self):
        self.role, self.trial = "leader", None
        self.election_timer.cancel()
        self.followers = {other: Progress(self.last_index + 1) for other in self.others}
        self.log.append(Entry(self.term, None))
        self.beat()
        self.advance()

    def submit(self, command) -> bool:  # the grader reads this
        """Append a command to the log if this server leads; return at once whether it does."""
        if self.role != "leader":
            return False
        self.log.append(Entry(self.term, command))
        self.flush_soon()
        self.advance()
        return True

    def beat(self):
        self.heartbeat_timer.start(HEARTBEAT)
        self.batch_timer.cancel()
        for other in self.others:
            self.replicate(other)

    def flush_soon(self):
        if not self.batch_timer.is_running:
            self.batch_timer.start(BATCH_DELAY)

    def flush(self):
        for other, progress in self.followers.items():
            if not progress.probing:
                self.replicate(other)

    def replicate(self, other: int):
        progress = self.followers[other]
        before = progress.next - 1
        entries = self.log[before - self.snapshot_index :][:BATCH_SIZE]
        if progress.pipelined:
            progress.next += len(entries)
        self.medium.send(
            AppendEntries(
                self.index, other, self.term, before, self.term_at(before), entries,
                self.commit_index,
            )
        )  # fmt: skip

    def on_append_reply(self, answer: AppendReply):
        if self.role != "leader" or answer.term != self.term:
            return
        progress = self.followers[answer.source]
        if not answer.success:
            self.go_back(progress, answer)
        elif answer.match_index > progress.match:
            progress.match, progress.probing = answer.match_index, False
            progress.next = max(progress.next, progress.match + 1)
            self.advance()
            if progress.next <= self.last_index:
                self.replicate(answer.source)

    def go_back(self, progress: Progress, answer: AppendReply):
        if isinstance(answer, Mismatch):
            mine, theirs = self.outline(), answer.outline
            common = max((min(mine[t], theirs[t]) for t in mine if t in theirs), default=0)
        else:
            common = progress.next - 2
        target = max(common, progress.match) + 1
        if target < progress.next:
            progress.next, progress.probing = target, True
            progress.setbacks += 1
            self.replicate(answer.source)

    def advance(self):
        stored = sorted([self.last_index, *(each.match for each in self.followers.values())])
        index = stored[(len(stored) - 1) // 2]
        if index > self.commit_index and self.term_at(index) == self.term:
            self.flush_soon()
            self.commit(index)

    # -- the follower

    def heed(self, request: AppendEntries | InstallSnapshot) -> bool:
        """Follow the sender if it leads the present term, and refuse it if not."""
        if request.term < self.term:
            self.reject(request.source)
            return False
        self.follow()
        self.restart_election_timer()
        return True

    def reject(self, leader: int):
        self.medium.send(Mismatch(self.index, leader, self.term, False, 0, self.outline()))

    def on_append_entries(self, request: AppendEntries):
        if not self.heed(request):
            return
        if not self.holds(request.prev_log_index, request.prev_log_term):
            self.reject(request.source)
            return
        for index, entry in enumerate(request.entries, request.prev_log_index + 1):
            if not self.holds(index, entry.term):
                self.log[index - self.snapshot_index - 1 :] = [entry]
        agreed = request.prev_log_index + len(request.entries)
        self.commit(min(request.leader_commit, agreed))
        self.medium.send(AppendReply(self.index, request.source, self.term, True, agreed))


class StoreServer(Server):
    """Task 4: a server whose commands are operations on a key-value store."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.machine = Machine()
        self.waiting: dict[int, Operation] = {}  # by client

    def handle(self, message):
        if isinstance(message, Request):
            self.on_request(message.operation)
        else:
            super().handle(message)

    def on_request(self, operation: Operation):
        client = operation.client
        if self.role != "leader":
            self.refuse(operation)
        elif operation.number == self.machine.number_of(client):
            self.answer(operation, self.machine.latest[client][1])
        elif operation.number > self.machine.number_of(client):
            self.waiting[client] = max(operation, self.waiting.get(client, operation))
            uncommitted = self.log[self.commit_index - self.snapshot_index :]
            if all(entry.command != operation for entry in uncommitted):
                self.submit(operation)

    def apply(self, index: int, command):
        super().apply(index, command)
        if command is None:
            return
        self.machine.execute(command)
        number, result = self.machine.latest[command.client]
        if number == command.number and self.waiting.get(command.client) == command:
            self.answer(self.waiting.pop(command.client), result)


class SnapshotServer(StoreServer):
    """Task 6, bonus: a server that replaces every entry by a snapshot as soon as it is applied."""

    stable = (*Server.stable, "snapshot", "snapshot_index", "snapshot_term")
    handlers = Server.handlers | {InstallSnapshot: "on_install_snapshot"}

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.snapshot_index = 0  # of the last entry that the snapshot covers; the grader reads this
        self.snapshot_term = 0  # of that entry; the grader reads this
        self.snapshot = Machine()

    def run(self):
        self.resume()
        super().run()

    def resume(self):
        self.machine, self.commit_index = deepcopy(self.snapshot), self.snapshot_index

    def cover(self, index: int, term: int, state: Machine):
        self.log = self.log[index - self.snapshot_index :] if self.holds(index, term) else []
        self.snapshot, self.snapshot_index, self.snapshot_term = deepcopy(state), index, term

    def commit(self, index: int):
        super().commit(index)
        if self.commit_index > self.snapshot_index:
            self.cover(self.commit_index, self.term_at(self.commit_index), self.machine)

    def replicate(self, other: int):
        if self.followers[other].next > self.snapshot_index:
            super().replicate(other)
            return
        last = self.snapshot_index, self.snapshot_term
        self.medium.send(InstallSnapshot(self.index, other, self.term, *last, self.snapshot))

    def on_install_snapshot(self, request: InstallSnapshot):
        if not self.heed(request):
            return
        last = request.last_index
        if last > self.commit_index:
            self.cover(last, request.last_term, request.state)
            self.resume()
        self.medium.send(AppendReply(self.index, request.source, self.term, True, last))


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
