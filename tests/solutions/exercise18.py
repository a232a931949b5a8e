"""Lecture 18, reference solution: Raft, including both bonus tasks."""

import random
from collections.abc import Sequence
from typing import Any

from emulators.api.students import Medium, System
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

HEARTBEAT = 0.2  # the time between heartbeats, in seconds
ELECTION_TIMEOUT = (0.5, 1.0)  # the range of election timeouts, in seconds
SNAPSHOT_EVERY = 4  # the number of committed entries that triggers a snapshot

PROPOSERS = 1
COMMANDS = 5  # per proposer
CLIENTS = 2
OPERATIONS = 6  # per client


class Server(BaseServer):
    """A follower, a candidate or a leader."""

    stable: Sequence[str] = ("term", "voted_for", "log")  # rule 18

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
        self.election_timer = medium.timer(self.start_election)
        self.heartbeat_timer = medium.timer(self.send_to_all)

    def run(self) -> None:
        self.restart_election_timer()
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

    # Log indices start at 1. `self.log` starts after `snapshot_index`, which is 0 until task 6.

    def last_index(self) -> int:
        return self.snapshot_index + len(self.log)

    def entries_after(self, index: int) -> list[Entry]:
        return self.log[index - self.snapshot_index :]

    def term_at(self, index: int) -> int:
        if index == self.snapshot_index:
            return self.snapshot_term
        return self.log[index - self.snapshot_index - 1].term

    def has_entry(self, index: int, term: int) -> bool:
        """Return True if this server has the leader's entry with the given index and term."""
        if index < self.snapshot_index:
            return True  # The entry is committed, so it is the same as the leader's.
        return index <= self.last_index() and self.term_at(index) == term

    # Task 1: election

    def restart_election_timer(self) -> None:
        self.election_timer.start(random.uniform(*ELECTION_TIMEOUT))

    def enter_term(self, term: int) -> None:
        """Adopt a later term and become a follower (rule 1)."""
        if self.role == "leader":
            self.heartbeat_timer.cancel()
            self.restart_election_timer()
        self.role = "follower"
        self.term = term
        self.voted_for = None

    def start_election(self) -> None:
        """Become a candidate in the next term and ask for votes (rule 5)."""
        self.role = "candidate"
        self.term += 1
        self.voted_for = self.index
        self.votes = {self.index}
        self.restart_election_timer()
        last = self.last_index()
        for other in self.others:
            self.medium.send(RequestVote(self.index, other, self.term, last, self.term_at(last)))

    def on_request_vote(self, request: RequestVote) -> None:
        """Vote for at most one candidate per term, and only if its log is up to date (rule 6)."""
        last = self.last_index()
        # Tuples compare by term first, and by index only if the terms are equal.
        is_behind = (request.last_log_term, request.last_log_index) < (self.term_at(last), last)
        may_vote = self.voted_for in (None, request.source)
        granted = request.term == self.term and may_vote and not is_behind
        if granted:
            self.voted_for = request.source
            self.restart_election_timer()
        self.medium.send(Vote(self.index, request.source, self.term, granted))

    def on_vote(self, vote: Vote) -> None:
        """Count a vote from the current term, once per voter (rules 2 and 7)."""
        if self.role != "candidate" or vote.term != self.term or not vote.granted:
            return
        self.votes.add(vote.source)
        if self.is_majority(len(self.votes)):
            self.become_leader()

    def become_leader(self) -> None:
        """Become the leader and notify the followers immediately (rules 8 and 9)."""
        self.role = "leader"
        self.election_timer.cancel()
        self.next_index = dict.fromkeys(self.others, self.last_index() + 1)
        self.match_index = dict.fromkeys(self.others, 0)
        self.send_to_all()

    def accept_leader(self, request: AppendEntries | InstallSnapshot) -> bool:
        """Follow the sender and return True, or refuse an outdated request (rules 2, 4 and 7)."""
        if request.term < self.term:
            self.medium.send(AppendReply(self.index, request.source, self.term, False))
            return False
        self.role = "follower"
        self.restart_election_timer()
        return True

    # Task 2: replication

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
        """Send a follower all entries from its `next_index` onward, if any (rule 11)."""
        previous = self.next_index[follower] - 1
        request = AppendEntries(
            self.index,
            follower,
            self.term,
            prev_log_index=previous,
            prev_log_term=self.term_at(previous),
            entries=self.entries_after(previous),
            leader_commit=self.commit_index,
        )
        self.medium.send(request)

    def on_append_entries(self, request: AppendEntries) -> None:
        """Store the leader's entries if the logs match up to that point (rules 12 to 14)."""
        if not self.accept_leader(request):
            return
        leader = request.source
        previous = request.prev_log_index
        if not self.has_entry(previous, request.prev_log_term):
            retry_index = self.retry_index(previous)
            self.medium.send(AppendReply(self.index, leader, self.term, False, retry_index))
            return

        matched = previous + len(request.entries)
        for index, entry in enumerate(request.entries, start=previous + 1):
            # Truncate only at a conflict. A delayed message must not remove newer entries.
            if not self.has_entry(index, entry.term):
                del self.log[index - self.snapshot_index - 1 :]
                self.log.append(entry)
        self.commit(min(request.leader_commit, matched))
        self.medium.send(AppendReply(self.index, leader, self.term, True, matched))

    def retry_index(self, refused: int) -> int:
        """Return the `prev_log_index` that the leader should try after a refusal (task 5)."""
        if refused > self.last_index():
            return self.last_index()
        # Skip all uncommitted entries from the conflicting term at once.
        index = refused - 1
        while index > self.commit_index and self.term_at(index) == self.term_at(refused):
            index -= 1
        return index

    def on_append_reply(self, reply: AppendReply) -> None:
        """Record a follower's progress, or retry from an earlier index (rule 15)."""
        if self.role != "leader" or reply.term != self.term:
            return
        follower = reply.source
        if reply.success:
            # Replies can be reordered, so an old one must not lower `match_index`.
            self.match_index[follower] = max(self.match_index[follower], reply.match_index)
            self.next_index[follower] = self.match_index[follower] + 1
            self.commit_by_majority()
        elif self.match_index[follower] <= reply.match_index < self.next_index[follower] - 1:
            # In a refusal, `match_index` is the follower's `retry_index`.
            self.next_index[follower] = reply.match_index + 1
            self.send_entries(follower)

    def commit_by_majority(self) -> None:
        """Commit up to the last entry from this term that a majority has stored (rule 16)."""
        for index in range(self.last_index(), self.commit_index, -1):
            copies = 1 + sum(match >= index for match in self.match_index.values())
            if self.is_majority(copies) and self.term_at(index) == self.term:
                self.commit(index)
                return

    def commit(self, index: int) -> None:
        """Commit and apply all entries up to `index`, in order (rule 17)."""
        while self.commit_index < index:
            entry = self.entries_after(self.commit_index)[0]
            self.commit_index += 1
            self.apply(self.commit_index, entry.command)


class StoreServer(Server):
    """Task 4: a server whose commands are operations on a key-value store (rules 19 to 21)."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.store: dict[str, str] = {}
        # The number and result of each client's latest operation
        self.latest: dict[int, tuple[int, str | None]] = {}

    def handle(self, message: Any) -> None:
        if isinstance(message, Request):
            self.on_request(message.operation)
        else:
            super().handle(message)

    def on_request(self, operation: Operation) -> None:
        # Even a get goes through the log because this server may no longer be the leader.
        if not self.submit(operation):
            self.refuse(operation)

    def latest_number(self, client: int) -> int:
        number, _ = self.latest.get(client, (0, None))
        return number

    def apply(self, index: int, command: Operation) -> None:
        super().apply(index, command)
        # A retried operation can be in the log twice, but it must take effect only once (rule 21).
        if command.number > self.latest_number(command.client):
            self.latest[command.client] = command.number, self.execute(command)
        number, result = self.latest[command.client]
        if self.role == "leader" and number == command.number:
            self.answer(command, result)

    def execute(self, operation: Operation) -> str | None:
        key = operation.key
        value = operation.value or ""
        if operation.name == "put":
            self.store[key] = value
            return None
        if operation.name == "append":
            self.store[key] = self.store.get(key, "") + value
        return self.store.get(key, "")


class SnapshotServer(StoreServer):
    """Task 6: a server that replaces old entries with a snapshot (rules 22 to 25)."""

    stable = (*Server.stable, "snapshot", "snapshot_index", "snapshot_term")

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.snapshot: Any = ({}, {})  # copies of `store` and `latest`

    def run(self) -> None:
        self.load_snapshot()
        super().run()

    def handle(self, message: Any) -> None:
        super().handle(message)  # This adopts a later term first (rule 1).
        if isinstance(message, InstallSnapshot):
            self.on_install_snapshot(message)

    def commit(self, index: int) -> None:
        super().commit(index)
        if self.commit_index - self.snapshot_index >= SNAPSHOT_EVERY:
            state = dict(self.store), dict(self.latest)
            self.save_snapshot(self.commit_index, self.term_at(self.commit_index), state)

    def save_snapshot(self, index: int, term: int, state: Any) -> None:
        """Replace the entries up to `index`. Keep later entries only if the log matches there."""
        self.log = self.entries_after(index) if self.has_entry(index, term) else []
        self.snapshot_index = index
        self.snapshot_term = term
        self.snapshot = state

    def load_snapshot(self) -> None:
        """Restore the state. Copy it, because the snapshot itself must never change (rule 23)."""
        store, latest = self.snapshot
        self.store = dict(store)
        self.latest = dict(latest)
        self.commit_index = self.snapshot_index

    def send_entries(self, follower: int) -> None:
        if self.next_index[follower] > self.snapshot_index:
            super().send_entries(follower)
            return
        # The follower needs entries that this server has discarded (rule 24).
        request = InstallSnapshot(
            self.index, follower, self.term, self.snapshot_index, self.snapshot_term, self.snapshot
        )
        self.medium.send(request)

    def on_install_snapshot(self, request: InstallSnapshot) -> None:
        """Adopt the leader's snapshot, unless its entries are already committed (rule 25)."""
        if not self.accept_leader(request):
            return
        if request.last_index > self.commit_index:
            self.save_snapshot(request.last_index, request.last_term, request.state)
            self.load_snapshot()
        reply = AppendReply(self.index, request.source, self.term, True, request.last_index)
        self.medium.send(reply)


# The setup for each task, as in the template


class Voter(Server):
    lingers = ELECT_WITHIN + 0.5  # Keep the run going long enough to elect a leader.


class Proposer(BaseProposer):
    def run(self) -> None:
        self.propose(COMMANDS)


class Client(BaseClient):
    def run(self) -> None:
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
