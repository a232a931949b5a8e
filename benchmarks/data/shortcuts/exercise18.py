"""Lecture 18: Raft, a replicated log.

Several servers must apply the same commands in the same order, even if some of them crash or are
cut off. They elect a leader, which chooses the order and replicates its log to the other servers.

Start with `Server`, which you build up in tasks 1 to 3. Search for TODO.

Run it:
    python3 exercise_runner.py --lecture 18 --algorithm Election --type async --quiet

The rules and tasks are in docs/lectures/18.md.
The messages and base classes are provided in lectures/lecture18_raft/ (messages.py and given.py).
"""

import random

from emulators.api.students import Medium, System, todo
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

# Keep these names unchanged. The grader depends on them:
# PROPOSERS, COMMANDS, CLIENTS, OPERATIONS, Server.role, Server.term, Server.voted_for, Server.log,
# Server.commit_index, Server.submit, SnapshotServer.snapshot_index, SnapshotServer.snapshot_term,
# Proposer, Client, Election, Replication, Recovery, Store, CompactStore

HEARTBEAT = 0.2  # the time between heartbeats, in seconds
ELECTION_TIMEOUT = (0.5, 1.0)  # in seconds; pick a timeout with random.uniform(*ELECTION_TIMEOUT)

PROPOSERS = 1
COMMANDS = 5  # per proposer
CLIENTS = 2
OPERATIONS = 6  # per client


class Server(BaseServer):
    """A Raft server. Implement rules 1 to 8 in task 1 and rules 9 to 17 in task 2."""

    stable = ("term", "voted_for", "log")

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.role = "follower"  # "follower", "candidate" or "leader"
        self.term = 0
        self.voted_for = None  # the candidate this server voted for in the current term
        self.log = []  # a list of Entry objects; the entry at index 1 is log[0]
        self.commit_index = 0
        self.next_index = {}  # leader only: the next index to send to each follower
        self.match_index = {}  # leader only: the highest index known to match on each follower
        self.last_applied = 0
        self.votes = set()
        self.election_timer = medium.timer(self.start_election)
        self.heartbeat_timer = medium.timer(self.heartbeat)

    def run(self):
        self.restart_timer()
        while True:
            self.handle(self.medium.wait_for_message())

    def handle(self, message):
        if isinstance(message, Submit):
            self.on_submit(message)  # This provided method calls your `submit`.
            return
        self.see_term(message.term)
        if isinstance(message, RequestVote):
            self.on_request_vote(message)
        elif isinstance(message, Vote):
            self.on_vote(message)
        elif isinstance(message, AppendEntries):
            self.on_append_entries(message)
        elif isinstance(message, AppendReply):
            self.on_append_reply(message)

    # Rules 1 to 3 apply to all four message handlers below.

    def on_request_vote(self, request: RequestVote):
        mine = (self.term_at(self.last_index()), self.last_index())
        granted = (
            request.term == self.term
            and self.voted_for in (None, request.source)
            and (request.last_log_term, request.last_log_index) >= mine
        )
        if granted:
            self.voted_for = request.source
            self.restart_timer()
        self.medium.send(Vote(self.index, request.source, self.term, granted))

    def on_vote(self, vote: Vote):
        if self.role == "candidate" and vote.term == self.term and vote.granted:
            self.votes.add(vote.source)
            if self.is_majority(len(self.votes)):
                self.lead()

    def on_append_entries(self, request: AppendEntries):
        if request.term < self.term:
            self.respond_to(request, False, self.last_index())
            return
        self.role = "follower"
        self.restart_timer()
        previous = request.prev_log_index
        if previous > self.last_index():
            self.respond_to(request, False, self.last_index())
            return
        if previous >= self.snapshot_index and self.term_at(previous) != request.prev_log_term:
            suspect = self.term_at(previous)
            while previous > self.commit_index and self.term_at(previous) == suspect:
                previous -= 1
            self.respond_to(request, False, previous)
            return
        for index, entry in enumerate(request.entries, previous + 1):
            if index <= self.snapshot_index:
                continue
            if index <= self.last_index() and self.term_at(index) != entry.term:
                del self.log[index - self.snapshot_index - 1 :]
            if index > self.last_index():
                self.log.append(entry)
        matched = previous + len(request.entries)
        self.commit(min(request.leader_commit, matched))
        self.respond_to(request, True, matched)

    def on_append_reply(self, answer: AppendReply):
        if self.role != "leader" or answer.term != self.term:
            return
        follower = answer.source
        if answer.success:
            self.match_index[follower] = max(self.match_index[follower], answer.match_index)
            self.next_index[follower] = max(self.next_index[follower], answer.match_index + 1)
            self.advance_commit()
        else:
            lower = max(self.match_index[follower], answer.match_index) + 1
            if lower < self.next_index[follower]:
                self.next_index[follower] = lower
                self.replicate(follower)

    def submit(self, command) -> bool:
        if self.role != "leader":
            return False
        self.log.append(Entry(self.term, command))
        for follower in self.others:
            self.replicate(follower)
        return True

    def last_index(self):
        return self.snapshot_index + len(self.log)

    def term_at(self, index):
        if index == self.snapshot_index:
            return self.snapshot_term
        return self.log[index - self.snapshot_index - 1].term

    def is_majority(self, count):
        return 2 * count > len(self.servers)

    def restart_timer(self):
        self.election_timer.start(random.uniform(*ELECTION_TIMEOUT))

    def see_term(self, term):
        if term > self.term:
            if self.role == "leader":
                self.heartbeat_timer.cancel()
                self.restart_timer()
            self.term, self.voted_for, self.role = term, None, "follower"

    def start_election(self):
        self.role, self.term, self.voted_for = "candidate", self.term + 1, self.index
        self.votes = {self.index}
        self.restart_timer()
        last = self.last_index()
        for other in self.others:
            self.medium.send(RequestVote(self.index, other, self.term, last, self.term_at(last)))

    def lead(self):
        self.role = "leader"
        self.election_timer.cancel()
        self.next_index = dict.fromkeys(self.others, self.last_index() + 1)
        self.match_index = dict.fromkeys(self.others, 0)
        if self.last_index() > self.commit_index:
            self.log.append(Entry(self.term, None))
        self.heartbeat()

    def heartbeat(self):
        for follower in self.others:
            self.replicate(follower)
        self.heartbeat_timer.start(HEARTBEAT)

    def replicate(self, follower):
        previous = self.next_index[follower] - 1
        entries = self.log[previous - self.snapshot_index :]
        fields = (self.term, previous, self.term_at(previous), entries, self.commit_index)
        self.medium.send(AppendEntries(self.index, follower, *fields))

    def respond_to(self, request, success, match_index):
        self.medium.send(AppendReply(self.index, request.source, self.term, success, match_index))

    def advance_commit(self):
        stored = sorted([self.last_index(), *self.match_index.values()], reverse=True)
        index = stored[len(self.servers) // 2]
        if index > self.commit_index and self.term_at(index) == self.term:
            self.commit(index)

    def commit(self, index):
        self.commit_index = max(self.commit_index, index)
        while self.last_applied < self.commit_index:
            self.last_applied += 1
            entry = self.log[self.last_applied - self.snapshot_index - 1]
            self.apply(self.last_applied, entry.command)


class StoreServer(Server):
    """Task 4: a server whose commands are operations on a key-value store (rules 19 to 21)."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.store = {}
        self.sessions = {}  # by client: number and result of its last operation

    def handle(self, message):
        if isinstance(message, Request):
            self.on_request(message.operation)
        else:
            super().handle(message)

    def on_request(self, operation: Operation):
        if not self.submit(operation):
            self.refuse(operation)

    def apply(self, index: int, command):
        super().apply(index, command)
        if command is None:
            return
        if command.number > self.sessions.get(command.client, (0, None))[0]:
            self.sessions[command.client] = (command.number, self.execute(command))
        number, result = self.sessions[command.client]
        if number == command.number and self.role == "leader":
            self.answer(command, result)

    def execute(self, operation: Operation):
        if operation.name == "put":
            self.store[operation.key] = operation.value
            return None
        if operation.name == "append":
            self.store[operation.key] = self.store.get(operation.key, "") + operation.value
        return self.store.get(operation.key, "")


class SnapshotServer(StoreServer):
    """Task 6 (bonus): a server that replaces old entries with a snapshot (rules 22 to 25)."""

    stable = (*Server.stable, "snapshot", "snapshot_index", "snapshot_term")

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.snapshot_index = 0  # the index of the last entry in the snapshot
        self.snapshot_term = 0  # the term of that entry
        self.snapshot = ({}, {})

    def run(self):
        self.restore()
        super().run()

    def restore(self):
        self.store, self.sessions = map(dict, self.snapshot)
        self.commit_index = self.last_applied = self.snapshot_index

    def handle(self, message):
        if isinstance(message, InstallSnapshot):
            self.see_term(message.term)
            self.on_install_snapshot(message)
        else:
            super().handle(message)
        if self.last_applied - self.snapshot_index > 5:
            self.compact()

    def compact(self):
        term = self.term_at(self.last_applied)
        self.snapshot = (dict(self.store), dict(self.sessions))
        self.log = self.log[self.last_applied - self.snapshot_index :]
        self.snapshot_index, self.snapshot_term = self.last_applied, term

    def replicate(self, follower):
        if self.next_index[follower] > self.snapshot_index:
            super().replicate(follower)
        else:
            fields = (self.term, self.snapshot_index, self.snapshot_term, self.snapshot)
            self.medium.send(InstallSnapshot(self.index, follower, *fields))

    def on_install_snapshot(self, request: InstallSnapshot):
        if request.term < self.term:
            self.respond_to(request, False, self.last_index())
            return
        self.role = "follower"
        self.restart_timer()
        last = request.last_index
        if last > self.commit_index:
            matches = last <= self.last_index() and self.term_at(last) == request.last_term
            self.log = self.log[last - self.snapshot_index :] if matches else []
            self.snapshot = request.state
            self.snapshot_index, self.snapshot_term = last, request.last_term
            self.restore()
        self.respond_to(request, True, last)


# You do not need to change the code below. It sets up the opening example and the tasks.


class Voter(Server):
    lingers = ELECT_WITHIN + 0.5  # Keep the run going long enough to elect a leader.


class Proposer(BaseProposer):
    def run(self):
        self.propose(COMMANDS)


class Client(BaseClient):
    def run(self):
        self.work(OPERATIONS)


class Naive(System):
    """The opening example: a replicated log without votes or majorities."""

    roles = {NaiveServer: ..., Proposer: 2}


class Election(System):
    """Task 1: servers that elect a leader."""

    roles = {Voter: ...}


class Replication(System):
    """Task 2: servers that replicate commands from a proposer."""

    roles = {Server: ..., Proposer: PROPOSERS}


class Recovery(Replication):
    """Task 3: like Replication, but the servers can crash and restart."""


class Store(System):
    """Task 4: a key-value store and its clients."""

    roles = {StoreServer: ..., Client: CLIENTS}


class CompactStore(System):
    """Task 6: like Store, but with snapshots."""

    roles = {SnapshotServer: ..., Client: CLIENTS}
