"""Lecture 18: Raft, a replicated log.

Several servers must apply the same commands in the same order, even if some of them crash or are
cut off. They elect a leader, which decides the order and copies its log to the others.

Start with `Server`, which you build up in tasks 1 to 3. Search for TODO.

Run it:
    python3 exercise_runner.py --lecture 18 --algorithm Election --type async --quiet

The rules and tasks are in docs/lectures/18.md.
The messages and the base classes are provided in messages.py and given.py, both in
lectures/lecture18_raft/.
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

# Keep these names, because the grader reads them: PROPOSERS, COMMANDS, CLIENTS, OPERATIONS, the
# classes from Voter to the end of the file, and a server's role, term, voted_for, log,
# commit_index, submit, snapshot_index and snapshot_term. It also checks match_index if you use it.

HEARTBEAT = 0.2  # the time between two heartbeats, in seconds
ELECTION_TIMEOUT = (0.5, 1.0)  # in seconds; pick a timeout with random.uniform(*ELECTION_TIMEOUT)

PROPOSERS = 1
COMMANDS = 5  # per proposer
CLIENTS = 2
OPERATIONS = 6  # per client


class Server(BaseServer):
    """A follower, a candidate or a leader. `self.others` holds the indices of the other servers."""

    stable = ()  # TODO (task 3, rule 18): Name the attributes that must survive a crash.

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.role = "follower"  # "follower", "candidate" or "leader"
        self.term = 0
        self.voted_for = None  # the server that this one has voted for in the current term
        self.log = []  # a list of Entry objects; the entry at index 1 is log[0]
        self.commit_index = 0
        self.next_index = {}  # on a leader: for each follower, the next index to send
        self.match_index = {}  # on a leader: for each follower, the last index known to match

    def run(self):
        # TODO (task 1, rules 4 and 5): `timer = self.medium.timer(function)` creates a timer, and
        # `timer.start(seconds)` starts or restarts it.
        todo("Server.run: start an election after a timeout (task 1)")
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

    def on_request_vote(self, request: RequestVote):
        # TODO (task 1, rule 6): Rules 1 to 3 apply here too, and to the next three methods.
        todo("Server.on_request_vote: reply with a Vote (task 1)")

    def on_vote(self, vote: Vote):
        # TODO (task 1, rules 7 and 8; task 2, rule 9)
        todo("Server.on_vote: count the vote, and become the leader with a majority (task 1)")

    def on_append_entries(self, request: AppendEntries):
        # TODO (task 1, rules 4 and 7; task 2, rules 12 to 14 and 17)
        todo("Server.on_append_entries: follow the leader (task 1), store its entries (task 2)")

    def on_append_reply(self, answer: AppendReply):
        # TODO (task 1, rule 1; task 2, rules 15 to 17)
        todo("Server.on_append_reply: adopt a later term (task 1), commit or retry (task 2)")

    def submit(self, command) -> bool:
        """On a leader, append a command to the log and return True immediately.

        On any other server, return False.
        """
        # TODO (task 2, rules 10 and 11)
        todo("Server.submit: append the command, and send it to the followers (task 2)")
        return False


class StoreServer(Server):
    """Task 4: a server whose commands are operations on a key-value store (rules 19 to 21)."""

    def handle(self, message):
        if isinstance(message, Request):
            self.on_request(message.operation)
        else:
            super().handle(message)

    def on_request(self, operation: Operation):
        todo("StoreServer.on_request: submit the operation, or refuse it (task 4)")

    def apply(self, index: int, command):
        super().apply(index, command)
        todo("StoreServer.apply: execute the operation once, and answer its client (task 4)")


class SnapshotServer(StoreServer):
    """Task 6 (bonus): a server that replaces old entries with a snapshot (rules 22 to 25)."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.snapshot_index = 0  # the index of the last entry that the snapshot covers
        self.snapshot_term = 0  # the term of that entry
        todo("SnapshotServer: keep the log short, and send InstallSnapshot (task 6)")


# The rest of this file is provided: the devices that each task runs.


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
    """Task 2: servers, and a proposer that submits commands."""

    roles = {Server: ..., Proposer: PROPOSERS}


class Recovery(Replication):
    """Task 3: like Replication, but the servers can crash and restart."""


class Store(System):
    """Task 4: a key-value store and its clients."""

    roles = {StoreServer: ..., Client: CLIENTS}


class CompactStore(System):
    """Task 6: like Store, but with snapshots."""

    roles = {SnapshotServer: ..., Client: CLIENTS}
