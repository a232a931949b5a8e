"""Lecture 18, tasks 1 to 3, with deadlines, a dispatch table and a dataclass for followers."""

import random
from dataclasses import dataclass

from emulators.api.students import Medium, System
from lectures.lecture18_raft.bounds import ELECT_WITHIN
from lectures.lecture18_raft.given import BaseProposer, BaseServer
from lectures.lecture18_raft.messages import (
    AppendEntries,
    AppendReply,
    Entry,
    RequestVote,
    Submit,
    Vote,
)
from lectures.lecture18_raft.naive import NaiveServer

HEARTBEAT = 0.2  # the time between heartbeats, in seconds
ELECTION_TIMEOUT = (0.5, 1.0)  # in seconds; pick a timeout with random.uniform(*ELECTION_TIMEOUT)

PROPOSERS = 1
COMMANDS = 5  # per proposer
CLIENTS = 2
OPERATIONS = 6  # per client


@dataclass
class Progress:
    """What a leader knows of a follower."""

    upcoming: int
    matched: int = 0

    def confirm(self, index):
        self.matched = max(self.matched, index)
        self.upcoming = self.matched + 1

    def back_off(self):
        before = self.upcoming
        self.upcoming = max(self.matched + 1, before // 2)
        return self.upcoming < before


class Server(BaseServer):
    stable = ("term", "voted_for", "log")

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.role = "follower"
        self.term = 0
        self.voted_for = None
        self.log = []
        self.commit_index = 0
        self.supporters = set()
        self.progress = {}
        self.deadline = 0.0

    def run(self):
        self.postpone()
        while True:
            left = self.deadline - self.medium.now
            message = self.medium.wait_for_message(left) if left > 1e-9 else None
            if message is not None:
                self.handle(message)
            elif self.role == "leader":
                self.beat()
            else:
                self.campaign()

    def postpone(self):
        self.deadline = self.medium.now + random.uniform(*ELECTION_TIMEOUT)

    def term_at(self, index):
        return self.log[index - 1].term if index else 0

    def tip(self):
        return self.term_at(len(self.log)), len(self.log)

    def is_quorum(self, count):
        return 2 * count > len(self.servers)

    def handle(self, message):
        if getattr(message, "term", 0) > self.term:
            if self.role == "leader":
                self.postpone()
            self.term, self.role = message.term, "follower"
            self.voted_for = None
        handlers = {
            Submit: self.on_submit,
            RequestVote: self.on_request_vote,
            Vote: self.on_vote,
            AppendEntries: self.on_append_entries,
            AppendReply: self.on_append_reply,
        }
        handlers[type(message)](message)

    def campaign(self):
        self.term += 1
        self.role, self.voted_for = "candidate", self.index
        self.supporters = {self.index}
        self.postpone()
        last_term, last_index = self.tip()
        for other in self.others:
            self.medium.send(RequestVote(self.index, other, self.term, last_index, last_term))

    def on_request_vote(self, request: RequestVote):
        conditions = [
            request.term == self.term,
            self.voted_for in (None, request.source),
            (request.last_log_term, request.last_log_index) >= self.tip(),
        ]
        if all(conditions):
            self.voted_for = request.source
            self.postpone()
        self.medium.send(Vote(self.index, request.source, self.term, all(conditions)))

    def on_vote(self, vote: Vote):
        if self.role == "candidate" and vote.term == self.term and vote.granted:
            self.supporters.add(vote.source)
            if self.is_quorum(len(self.supporters)):
                self.role = "leader"
                self.progress = {other: Progress(len(self.log) + 1) for other in self.others}
                self.beat()

    def beat(self):
        self.deadline = self.medium.now + HEARTBEAT
        for other in self.others:
            self.update(other)

    def update(self, other):
        prefix = self.progress[other].upcoming - 1
        fields = prefix, self.term_at(prefix), self.log[prefix:], self.commit_index
        self.medium.send(AppendEntries(self.index, other, self.term, *fields))

    def on_append_entries(self, request: AppendEntries):
        answer = lambda *fields: AppendReply(self.index, request.source, self.term, *fields)
        if request.term < self.term:
            return self.medium.send(answer(False))
        self.role = "follower"
        self.postpone()
        prefix = request.prev_log_index
        if prefix > len(self.log) or self.term_at(prefix) != request.prev_log_term:
            return self.medium.send(answer(False))
        agreed = prefix + len(request.entries)
        if self.log[prefix:agreed] != list(request.entries):
            self.log[prefix:] = request.entries
        self.commit(min(request.leader_commit, agreed))
        return self.medium.send(answer(True, agreed))

    def on_append_reply(self, answer: AppendReply):
        if self.role != "leader" or answer.term != self.term:
            return
        follower = self.progress[answer.source]
        if answer.success:
            follower.confirm(answer.match_index)
            safe = [
                index
                for index in range(self.commit_index + 1, len(self.log) + 1)
                if self.is_quorum(1 + sum(p.matched >= index for p in self.progress.values()))
                and self.term_at(index) == self.term
            ]
            self.commit(max(safe, default=0))
        elif follower.back_off():
            self.update(answer.source)

    def commit(self, index):
        while self.commit_index < index:
            self.commit_index += 1
            self.apply(self.commit_index, self.log[self.commit_index - 1].command)

    def submit(self, command) -> bool:
        if self.role == "leader":
            self.log.append(Entry(self.term, command))
            self.beat()
        return self.role == "leader"


class Voter(Server):
    lingers = ELECT_WITHIN + 0.5  # Keep the run going long enough to elect a leader.


class Proposer(BaseProposer):
    def run(self):
        self.propose(COMMANDS)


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
