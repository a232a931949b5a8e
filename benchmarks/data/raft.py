"""Raft: a key-value store on a replicated log, with its clients.

The rules are those of figure 2 in D. Ongaro, J. Ousterhout: In search of an understandable
consensus algorithm, USENIX ATC 2014. Reads go through the log as writes do, and each client has one
request at a time, so a server only keeps the answer to its latest one.

The last CLIENTS devices are clients, all others are servers. The log counts from 1.
"""

import random
from dataclasses import dataclass
from typing import Any, NamedTuple

from emulators.Device import Device
from emulators.Medium import Medium
from emulators.MessageStub import MessageStub
from emulators.operations import invoke, respond

CLIENTS = 2
OPERATIONS = 8  # of each client
KEYS = ("x", "y")
HEARTBEAT = 0.1  # virtual seconds, as all times here
ELECTION_TIMEOUT = (0.4, 0.8)
CLIENT_TIMEOUT = 0.4
LONGEST_BREAK = 0.3  # between two operations of a client


class Command(NamedTuple):
    """The request with a `number` of a `client`: write a value, or read if there is none."""

    client: int
    number: int
    key: str
    value: int | None


class Entry(NamedTuple):
    """An entry of the log."""

    term: int
    command: Command


@dataclass
class RequestVote(MessageStub):
    """From a candidate: vote for me; this is where my log ends."""

    term: int
    last_index: int
    last_term: int


@dataclass
class Vote(MessageStub):
    """The answer to `RequestVote`."""

    term: int
    granted: bool


@dataclass
class AppendEntries(MessageStub):
    """From a leader: these entries follow the one at `previous_index`."""

    term: int
    previous_index: int
    previous_term: int
    entries: tuple[Entry, ...]
    commit_index: int


@dataclass
class Appended(MessageStub):
    """The answer to `AppendEntries`: my log agrees up to `index`, or else try again after it."""

    term: int
    success: bool
    index: int


@dataclass
class Request(MessageStub):
    """From a client."""

    command: Command


@dataclass
class Reply(MessageStub):
    """To a client: the `value` that was read, or without `success` the `leader`, if it is known."""

    number: int
    success: bool
    value: int | None = None
    leader: int | None = None


class Server(Device):
    """A follower, a candidate or a leader."""

    stable = ("term", "voted_for", "log")

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.others = [other for other in range(number_of_devices - CLIENTS) if other != index]
        self.term = 0
        self.voted_for: int | None = None
        self.log: list[Entry] = []
        self.role = "follower"
        self.leader: int | None = None
        self.commit_index = 0
        self.votes: list[int] = []
        self.next_index: dict[int, int] = {}
        self.match_index: dict[int, int] = {}
        self.store: dict[str, int] = {}
        self.answered: dict[int, tuple[int, int | None]] = {}  # client -> number, value
        self.deadline = 0.0

    def run(self) -> None:
        """Handle messages and timeouts, for ever."""
        self.expect_a_leader()
        while True:
            message = self.medium.wait_for_message(max(0.0, self.deadline - self.medium.now))
            if message is not None:
                self.handle(message)
            elif self.role == "leader":
                self.send_entries_to_all()
            else:
                self.stand_for_election()

    def handle(self, message: Any) -> None:
        """Give way to a later term, then do what the message asks for."""
        if isinstance(message, Request):
            self.on_request(message)
            return
        if message.term > self.term:
            if self.role == "leader":
                self.expect_a_leader()
            self.term, self.voted_for, self.role, self.leader = message.term, None, "follower", None
        if isinstance(message, RequestVote):
            self.on_request_vote(message)
        elif isinstance(message, Vote):
            self.on_vote(message)
        elif isinstance(message, AppendEntries):
            self.on_append_entries(message)
        else:
            self.on_appended(message)

    def is_majority(self, count: int) -> bool:
        """Return whether so many servers are more than half of all."""
        return 2 * count > len(self.others) + 1

    def term_at(self, index: int) -> int:
        """Return the term of an entry; 0 before the first."""
        return self.log[index - 1].term if index else 0

    # -- election

    def expect_a_leader(self) -> None:
        """Begin the election timeout anew."""
        self.deadline = self.medium.now + random.uniform(*ELECTION_TIMEOUT)

    def stand_for_election(self) -> None:
        """Begin a new term, and ask for votes."""
        self.term += 1
        self.role, self.leader = "candidate", None
        self.voted_for, self.votes = self.index, [self.index]
        self.expect_a_leader()
        last = len(self.log)
        for other in self.others:
            self.medium.send(RequestVote(self.index, other, self.term, last, self.term_at(last)))

    def on_request_vote(self, request: RequestVote) -> None:
        """Vote once in a term, and only for a log that is at least as up to date as this one."""
        last = len(self.log)
        is_up_to_date = (request.last_term, request.last_index) >= (self.term_at(last), last)
        is_free = self.voted_for in (None, request.source)
        granted = request.term == self.term and is_free and is_up_to_date
        if granted:
            self.voted_for = request.source
            self.expect_a_leader()
        self.medium.send(Vote(self.index, request.source, self.term, granted))

    def on_vote(self, vote: Vote) -> None:
        """Count a vote, and lead once there is a majority."""
        if self.role != "candidate" or vote.term != self.term or not vote.granted:
            return
        if vote.source not in self.votes:
            self.votes.append(vote.source)
        if self.is_majority(len(self.votes)):
            self.role, self.leader = "leader", self.index
            self.next_index = dict.fromkeys(self.others, len(self.log) + 1)
            self.match_index = dict.fromkeys(self.others, 0)
            self.send_entries_to_all()

    # -- replication

    def send_entries_to_all(self) -> None:
        """Send each follower what it lacks, or else a heartbeat."""
        self.deadline = self.medium.now + HEARTBEAT
        for other in self.others:
            self.send_entries(other)

    def send_entries(self, follower: int) -> None:
        """Send a follower all entries from its `next_index` on."""
        previous = self.next_index[follower] - 1
        content = previous, self.term_at(previous), tuple(self.log[previous:]), self.commit_index
        self.medium.send(AppendEntries(self.index, follower, self.term, *content))

    def on_append_entries(self, request: AppendEntries) -> None:
        """Take over the entries of the leader, if the logs agree up to them."""
        leader, previous = request.source, request.previous_index
        if request.term < self.term:
            self.medium.send(Appended(self.index, leader, self.term, False, 0))
            return
        self.role, self.leader = "follower", leader
        self.expect_a_leader()
        if previous > len(self.log) or self.term_at(previous) != request.previous_term:
            retry = min(previous - 1, len(self.log))
            self.medium.send(Appended(self.index, leader, self.term, False, retry))
            return
        for index, entry in enumerate(request.entries, previous + 1):
            if index > len(self.log) or self.term_at(index) != entry.term:
                self.log[index - 1 :] = [entry]
        matched = previous + len(request.entries)
        self.commit(min(request.commit_index, matched))
        self.medium.send(Appended(self.index, leader, self.term, True, matched))

    def on_appended(self, answer: Appended) -> None:
        """Note how far a follower agrees, and commit what a majority has of this term."""
        if self.role != "leader" or answer.term != self.term:
            return
        follower = answer.source
        if not answer.success:
            if self.match_index[follower] <= answer.index < self.next_index[follower] - 1:
                self.next_index[follower] = answer.index + 1
                self.send_entries(follower)
            return
        self.match_index[follower] = max(self.match_index[follower], answer.index)
        self.next_index[follower] = min(self.match_index[follower], len(self.log)) + 1
        for index in range(self.commit_index + 1, len(self.log) + 1):
            copies = 1 + sum(match >= index for match in self.match_index.values())
            if self.is_majority(copies) and self.term_at(index) == self.term:
                self.commit(index)

    # -- the store

    def on_request(self, request: Request) -> None:
        """Put a command into the log, or send the client to the leader."""
        command = request.command
        if self.role != "leader":
            self.medium.send(
                Reply(self.index, command.client, command.number, False, None, self.leader)
            )
            return
        self.log.append(Entry(self.term, command))
        self.send_entries_to_all()

    def commit(self, index: int) -> None:
        """Apply the entries up to an index; a leader answers their clients."""
        for entry in self.log[self.commit_index : index]:
            client, number, key, value = entry.command
            if number > self.answered.get(client, (0, None))[0]:
                if value is not None:
                    self.store[key] = value
                self.answered[client] = number, self.store.get(key)
            if self.role == "leader" and self.answered[client][0] == number:
                self.medium.send(Reply(self.index, client, number, True, self.answered[client][1]))
            self.commit_index += 1

    def print_result(self) -> None:
        """Print the role and the store."""
        print(f"Server {self.index}: {self.role} in term {self.term}, {self.store}")

    def appearance(self) -> dict[str, Any]:
        """Show the role, the term, the log, and how much of it is committed."""
        entries = [
            (key if value is None else f"{key}={value}", f"term {term}")
            for term, (_, _, key, value) in self.log
        ]
        return {
            "role": self.role,
            "bold": self.role == "leader",
            "values": {"term": self.term},
            "cells": {"log": (entries, self.commit_index)},
        }


class Client(Device):
    """Reads and writes, one operation after the other."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.servers = number_of_devices - CLIENTS
        self.server = index % self.servers
        self.done = 0

    def run(self) -> None:
        """Do all operations."""
        for number in range(1, OPERATIONS + 1):
            key = random.choice(KEYS)
            value = random.choice((None, 100 * self.index + number))
            invoke(self, "read" if value is None else "write", value, key)
            result = self.ask(Command(self.index, number, key, value))
            respond(self, result if value is None else None)
            self.done = number
            self.wait_for_reply(0, random.uniform(0, LONGEST_BREAK))

    def ask(self, command: Command) -> int | None:
        """Send a command to one server after the other, until it is done; return the value."""
        while True:
            self.medium.send(Request(self.index, self.server, command))
            reply = self.wait_for_reply(command.number, CLIENT_TIMEOUT)
            if reply is not None and reply.success:
                return reply.value
            if reply is not None and reply.leader is not None:
                self.server = reply.leader
                continue
            if reply is not None:  # an election is going on
                self.wait_for_reply(0, HEARTBEAT)
            self.server = (self.server + 1) % self.servers

    def wait_for_reply(self, number: int, timeout: float) -> Reply | None:
        """Return the reply to a request, or None after a timeout. Others are out of date."""
        deadline = self.medium.now + timeout
        while reply := self.medium.wait_for_message(max(0.0, deadline - self.medium.now)):
            if isinstance(reply, Reply) and reply.number == number:
                return reply
        return None

    def print_result(self) -> None:
        """Print how many operations are done."""
        print(f"Client {self.index}: {self.done} of {OPERATIONS} operations done")

    def appearance(self) -> dict[str, Any]:
        """Show how many operations are done."""
        return {"pips": {"done": (self.done, OPERATIONS)}, "shape": "square"}


class Raft:
    """Servers, and then CLIENTS clients."""

    def __new__(cls, index: int, number_of_devices: int, medium: Medium) -> Any:
        """Return the device with an index."""
        role = Server if index < number_of_devices - CLIENTS else Client
        return role(index, number_of_devices, medium)
