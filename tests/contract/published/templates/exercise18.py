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

    stable = ()  # TODO (task 3, rule 18): List the attributes that must survive a crash.

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.role = "follower"  # "follower", "candidate" or "leader"
        self.term = 0
        self.voted_for = None  # the candidate this server voted for in the current term
        self.log = []  # a list of Entry objects; the entry at index 1 is log[0]
        self.commit_index = 0
        self.next_index = {}  # leader only: the next index to send to each follower
        self.match_index = {}  # leader only: the highest index known to match on each follower

    def run(self):
        todo("Server.run: start an election after a timeout (rules 4 and 5)")
        while True:
            self.handle(self.medium.wait_for_message())

    def handle(self, message):
        if isinstance(message, Submit):
            self.on_submit(message)  # This provided method calls your `submit`.
        elif isinstance(message, RequestVote):
            self.on_request_vote(message)
        elif isinstance(message, Vote):
            self.on_vote(message)
        elif isinstance(message, AppendEntries):
            self.on_append_entries(message)
        elif isinstance(message, AppendReply):
            self.on_append_reply(message)

    # Rules 1 to 3 apply to all four message handlers below.

    def on_request_vote(self, request: RequestVote):
        todo("Server.on_request_vote: reply with a Vote (rule 6)")

    def on_vote(self, vote: Vote):
        todo("Server.on_vote: count the vote and check for a majority (rules 7 to 9)")

    def on_append_entries(self, request: AppendEntries):
        todo("Server.on_append_entries: accept or refuse the request (rules 4, 7, 12 to 14, 17)")

    def on_append_reply(self, answer: AppendReply):
        todo("Server.on_append_reply: check the term, then commit or retry (rules 1, 15 to 17)")

    def submit(self, command) -> bool:
        todo("Server.submit: append the command and send it to the followers (rules 10 and 11)")
        return False


class StoreServer(Server):
    """Task 4: a server whose commands are operations on a key-value store (rules 19 to 21)."""

    def handle(self, message):
        if isinstance(message, Request):
            self.on_request(message.operation)
        else:
            super().handle(message)

    def on_request(self, operation: Operation):
        todo("StoreServer.on_request: submit or refuse the operation (task 4)")

    def apply(self, index: int, command):
        super().apply(index, command)
        todo("StoreServer.apply: execute the operation once and reply to the client (task 4)")


class SnapshotServer(StoreServer):
    """Task 6 (bonus): a server that replaces old entries with a snapshot (rules 22 to 25)."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.snapshot_index = 0  # the index of the last entry in the snapshot
        self.snapshot_term = 0  # the term of that entry
        todo("SnapshotServer: compact the log and send snapshots to lagging followers (task 6)")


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
