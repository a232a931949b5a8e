"""Lecture 18: Raft, a replicated log.

The rules are in docs/lectures/18.md. Begin with `Server`: it grows through tasks 1 to 3. The
messages and the base classes are in lectures/lecture18_raft/, in messages.py and given.py.
"""

import random  # noqa: F401

from emulators.Medium import Medium
from emulators.System import System
from emulators.todo import todo
from lectures.lecture18_raft.bounds import ELECT_WITHIN
from lectures.lecture18_raft.given import BaseClient, BaseProposer, BaseServer
from lectures.lecture18_raft.messages import (
    AppendEntries,
    AppendReply,
    Entry,  # noqa: F401
    InstallSnapshot,  # noqa: F401
    Operation,
    Request,
    RequestVote,
    Submit,
    Vote,
)
from lectures.lecture18_raft.naive import NaiveServer

HEARTBEAT = 0.2  # seconds between two heartbeats
ELECTION_TIMEOUT = (0.5, 1.0)  # seconds: random.uniform(*ELECTION_TIMEOUT)

# The grader reads PROPOSERS, COMMANDS, CLIENTS and OPERATIONS, and changes them as --set does.
PROPOSERS = 1
COMMANDS = 5  # of each proposer
CLIENTS = 2
OPERATIONS = 6  # of each client


class Server(BaseServer):
    """A follower, a candidate or a leader. `self.others` are the indices of the other servers."""

    stable = ()  # task 3

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.role = "follower"  # or "candidate", or "leader"; the grader reads this
        self.term = 0  # the grader reads this
        self.voted_for = None  # in this term; the grader reads this
        self.log = []  # of Entry; index 1 is log[0]; the grader reads this
        self.commit_index = 0  # the grader reads this
        self.next_index = {}  # of a leader, by follower
        self.match_index = {}  # of a leader, by follower; the grader checks it, if you keep it

    def run(self):
        # TODO: timer = self.medium.timer(function) makes a timer; timer.start(seconds) sets it.
        todo("Server.run: stand for election after a timeout (task 1)")
        while True:
            self.handle(self.medium.wait_for_message())

    def handle(self, message):
        if isinstance(message, Submit):
            self.on_submit(message)  # given: it calls submit
        elif isinstance(message, RequestVote):
            self.on_request_vote(message)
        elif isinstance(message, Vote):
            self.on_vote(message)
        elif isinstance(message, AppendEntries):
            self.on_append_entries(message)
        elif isinstance(message, AppendReply):
            self.on_append_reply(message)

    def on_request_vote(self, request: RequestVote):
        todo("Server.on_request_vote: answer with a Vote (task 1)")

    def on_vote(self, vote: Vote):
        todo("Server.on_vote: count it; with a majority, lead and send heartbeats (task 1)")

    def on_append_entries(self, request: AppendEntries):
        todo("Server.on_append_entries: follow the leader (task 1), store its entries (task 2)")

    def on_append_reply(self, answer: AppendReply):
        todo("Server.on_append_reply: heed a later term (task 1), commit or go back (task 2)")

    def submit(self, command) -> bool:  # the grader reads this
        """Append a command to the log if this server leads; return at once whether it does."""
        todo("Server.submit: append the command, and send it to the followers (task 2)")
        return False


class StoreServer(Server):
    """Task 4: a server whose commands are operations on a key-value store."""

    def handle(self, message):
        if isinstance(message, Request):
            self.on_request(message.operation)
        else:
            super().handle(message)

    def on_request(self, operation: Operation):
        todo("StoreServer.on_request: submit the operation, or refuse it (task 4)")

    def apply(self, index: int, command):
        super().apply(index, command)
        todo("StoreServer.apply: do the operation once, and answer its client (task 4)")


class SnapshotServer(StoreServer):
    """Task 6, bonus: a server that replaces the beginning of its log with a snapshot."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.snapshot_index = 0  # of the last entry that the snapshot covers; the grader reads this
        self.snapshot_term = 0  # of that entry; the grader reads this
        todo("SnapshotServer: keep the log short, and send InstallSnapshot (task 6)")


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
