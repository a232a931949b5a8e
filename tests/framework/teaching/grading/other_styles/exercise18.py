"""Lecture 18 by a stranger: polling, an outbox, an explicit disk, pre-votes, no-ops, pipelining."""

import copy
import enum
import random
from dataclasses import dataclass

from emulators.api.students import MessageStub, System
from lectures.lecture18_raft import messages as m
from lectures.lecture18_raft.bounds import ELECT_WITHIN
from lectures.lecture18_raft.given import BaseClient, BaseProposer, BaseServer
from lectures.lecture18_raft.naive import NaiveServer

PROPOSERS = 1
COMMANDS = 5
CLIENTS = 2
OPERATIONS = 6
BEAT, BATCH = 0.15, 10


class Role(enum.Enum):
    FOLLOWER, CANDIDATE, LEADER = range(3)


class Record:
    def __init__(self, term, command):
        self.term, self.command = term, command

    def __str__(self):
        return str(self.command)


@dataclass
class Poll(MessageStub):
    """Would you vote for me in the next term?"""

    term: int
    end: tuple


@dataclass
class Polled(MessageStub):
    term: int
    yes: bool


@dataclass
class Conflict(m.AppendReply):
    first: int = 1


class Peer:
    def __init__(self, following):
        self.following, self.known = following, 0


class Server(BaseServer):
    stable = ("disk",)
    KEPT = ("term", "voted_for", "log", "snapshot_index", "snapshot_term", "image")

    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.role, self.term, self.voted_for = Role.FOLLOWER, 0, None
        self.log, self.commit_index, self.last_applied = [], 0, 0
        self.image, self.disk = None, {}
        self.outbox, self.peers, self.backers, self.polled = [], {}, [], None

    def run(self):
        for name, value in self.disk.items():
            setattr(self, name, copy.copy(value))
        self.restore()
        self.postpone()
        while True:
            first = self.medium.wait_for_message(0.05)
            for message in [first, *self.medium.receive_all()] if first else []:
                self.step(message)
            if self.medium.now >= self.alarm:
                self.ring()
            while self.last_applied < self.commit_index:
                self.last_applied += 1
                if (command := self.at(self.last_applied).command) is not None:
                    self.apply(self.last_applied, command)
            self.compact()
            if self.outbox:
                self.persist()
            while self.outbox:
                self.medium.send(self.outbox.pop(0))

    def persist(self):
        self.disk = {name: copy.copy(getattr(self, name)) for name in self.KEPT}

    def restore(self):
        pass

    def compact(self):
        pass

    def post(self, kind, to, *fields):
        self.outbox.append(kind(self.index, to, self.term, *fields))

    def postpone(self):
        self.alarm = self.medium.now + 0.7 + random.random() * 0.4

    @property
    def top(self):
        return self.snapshot_index + len(self.log)

    def at(self, index):
        if index == self.snapshot_index:
            return Record(self.snapshot_term, None)
        return self.log[index - self.snapshot_index - 1]

    def end(self):
        return self.at(self.top).term, self.top

    def ring(self):
        if self.role is Role.LEADER:
            self.alarm = self.medium.now + BEAT
            for peer in self.peers:
                self.feed(peer)
        else:
            self.postpone()
            self.polled = {self.index}
            for other in self.others:
                self.post(Poll, other, self.end())

    def step(self, message):
        if isinstance(message, m.Submit):
            self.on_submit(message)
            return
        if message.term > self.term:
            self.term = message.term
            self.medium.log(f"term {self.term}")
            if self.role is Role.LEADER:
                self.postpone()
            self.role, self.voted_for, self.polled = Role.FOLLOWER, None, None
        getattr(self, f"got_{type(message).__name__.lower()}")(message, message.term == self.term)

    def got_poll(self, poll, current):
        self.post(Polled, poll.source, current and poll.end >= self.end())

    def got_polled(self, answer, current):
        if current and answer.yes and self.polled:
            self.polled.add(answer.source)
            if len(self.polled) > len(self.servers) // 2:
                self.term += 1
                self.role, self.voted_for = Role.CANDIDATE, self.index
                self.polled, self.backers = None, []
                self.postpone()
                for other in self.others:
                    self.post(m.RequestVote, other, *reversed(self.end()))

    def got_requestvote(self, ask, current):
        is_fit = (ask.last_log_term, ask.last_log_index) >= self.end()
        if current and is_fit and self.voted_for is None:
            self.voted_for, self.polled = ask.source, None
            self.postpone()
        self.post(m.Vote, ask.source, current and self.voted_for == ask.source)

    def got_vote(self, vote, current):
        if current and vote.granted and self.role is Role.CANDIDATE:
            self.backers = sorted({*self.backers, vote.source})
            if len(self.backers) >= len(self.servers) // 2:
                self.role, self.polled = Role.LEADER, None
                self.medium.log("I lead")
                self.peers = {other: Peer(self.top + 1) for other in self.others}
                self.submit(None)

    def submit(self, command):
        if self.role is Role.LEADER:
            self.log.append(Record(self.term, command))
            self.alarm = min(self.alarm, self.medium.now)
        return self.role is Role.LEADER

    def feed(self, to):
        peer = self.peers[to]
        if peer.following <= self.snapshot_index:
            self.post(m.InstallSnapshot, to, self.snapshot_index, self.snapshot_term, self.image)
            peer.following = self.snapshot_index + 1
            return
        before = peer.following - 1
        batch = self.log[before - self.snapshot_index :][:BATCH]
        self.post(m.AppendEntries, to, before, self.at(before).term, batch, self.commit_index)
        peer.following += len(batch)

    def obeys(self, message, current):
        if current:
            self.role, self.polled = Role.FOLLOWER, None
            self.postpone()
        else:
            self.post(Conflict, message.source, False)
        return current

    def got_appendentries(self, message, current):
        if not self.obeys(message, current):
            return
        index = message.prev_log_index
        if index > self.top:
            self.post(Conflict, message.source, False, 0, self.top + 1)
        elif index > self.snapshot_index and self.at(index).term != message.prev_log_term:
            terms = [record.term for record in self.log]
            first = terms.index(self.at(index).term) + self.snapshot_index + 1
            del self.log[index - self.snapshot_index - 1 :]
            self.post(Conflict, message.source, False, 0, first)
        else:
            for record in message.entries:
                index += 1
                if self.snapshot_index < index <= self.top and self.at(index).term != record.term:
                    del self.log[index - self.snapshot_index - 1 :]
                if index > self.top:
                    self.log.append(record)
            if message.leader_commit > self.commit_index:
                self.commit_index = min(message.leader_commit, index)
            self.post(m.AppendReply, message.source, True, index)

    def got_conflict(self, conflict, current):
        if current and self.role is Role.LEADER:
            peer = self.peers[conflict.source]
            if max(conflict.first, peer.known + 1) < peer.following:
                peer.following = max(conflict.first, peer.known + 1)
                self.feed(conflict.source)

    def got_appendreply(self, answer, current):
        if not current or self.role is not Role.LEADER:
            return
        peer = self.peers[answer.source]
        peer.known = max(peer.known, answer.match_index)
        peer.following = max(peer.following, peer.known + 1)
        middle = sorted(peer.known for peer in self.peers.values())[-(len(self.servers) // 2)]
        if middle > self.commit_index and self.at(middle).term == self.term:
            self.commit_index = middle
        if peer.following <= self.top:
            self.feed(answer.source)


class StoreServer(Server):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.texts, self.results, self.waiting = {}, {}, set()

    def step(self, message):
        if not isinstance(message, m.Request):
            super().step(message)
        elif (name := message.operation[:2]) in self.results:
            self.answer(message.operation, self.results[name])
        elif self.submit(message.operation):
            self.waiting.add(name)
        else:
            self.refuse(message.operation)

    def apply(self, index, command):
        super().apply(index, command)
        name, text = command[:2], self.texts.get(command.key, "")
        if name not in self.results:
            if command.name != "get":
                self.texts[command.key] = text = text * (command.name == "append") + command.value
            self.results[name] = None if command.name == "put" else text
        if name in self.waiting:
            self.waiting.remove(name)
            self.answer(command, self.results[name])


class SnapshotServer(StoreServer):
    def compact(self):
        if self.last_applied - self.snapshot_index > 6:
            image = dict(self.texts), dict(self.results)
            self.cut(self.last_applied, self.at(self.last_applied).term, image)

    def cut(self, index, term, image):
        is_known = index <= self.top and self.at(index).term == term
        self.log = self.log[index - self.snapshot_index :] if is_known else []
        self.snapshot_index, self.snapshot_term, self.image = index, term, image

    def restore(self):
        if self.image:
            self.texts, self.results = map(dict, self.image)
            self.last_applied = self.commit_index = self.snapshot_index

    def got_installsnapshot(self, message, current):
        if self.obeys(message, current):
            if message.last_index > max(self.commit_index, self.last_applied):
                self.cut(message.last_index, message.last_term, message.state)
                self.restore()
            self.post(m.AppendReply, message.source, True, message.last_index)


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
