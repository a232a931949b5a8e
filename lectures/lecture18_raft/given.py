"""The given devices of lecture 18: the base class of a server, a proposer, and a client."""

import random
import time
from string import ascii_lowercase, ascii_uppercase
from typing import Any

from emulators.api.lectures import mix
from emulators.api.students import Device, Medium, invoke, reply, request, respond
from lectures.lecture18_raft.bounds import AGREE_WITHIN
from lectures.lecture18_raft.messages import Entry, Operation, Reply, Request, Submit

PATIENCE = 0.5
"""Seconds for which a proposer or a client waits for one server."""


class BaseServer(Device):
    """What every server has: it knows the others, and talks to proposers and clients."""

    time_unit = "seconds"
    serves = True
    lingers = AGREE_WITHIN + 0.5

    role: str
    term: int
    voted_for: int | None
    log: list[Entry]
    commit_index: int
    snapshot_index = 0
    """Bonus: the index of the last entry that a snapshot has replaced; `log` begins after it."""
    snapshot_term = 0
    """Bonus: the term of that entry."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.servers = tuple(medium.ids_of(BaseServer))
        self.others = tuple(server for server in self.servers if server != index)
        self.applied_commands: list[tuple[int, Any]] = []

    def submit(self, command: Any) -> bool:
        """Append a command to the log if this server leads; return at once whether it does."""
        raise NotImplementedError

    def apply(self, index: int, command: Any) -> None:
        """Hand the command of a committed entry to the state machine, which here is a list."""
        self.applied_commands.append((index, command))

    def on_submit(self, message: Submit) -> None:
        """Submit the command of a proposer, and tell it whether this server has taken it."""
        reply(self, message, Reply(self.index, message.source, bool(self.submit(message.command))))

    def answer(self, operation: Operation, result: str | None) -> None:
        """Send the result of an operation to its client."""
        reply(self, operation.number, Reply(self.index, operation.client, True, result))

    def refuse(self, operation: Operation) -> None:
        """Tell the client of an operation to ask another server."""
        reply(self, operation.number, Reply(self.index, operation.client, False))

    def appearance(self) -> dict[str, Any]:
        """Show role, term and log. What a snapshot has replaced is blank."""
        role = str(getattr(self.role, "name", self.role)).lower()
        cells = [("", "")] * self.snapshot_index + [
            (str(Entry(entry.term, entry.command)), f"term {entry.term}")
            for entry in self.log
            if entry.term
        ]
        return {
            "name": f"server {self.index}",
            "role": role,
            "bold": role == "leader",
            "values": {"term": self.term},
            "cells": {"log": (cells, self.commit_index)},
        }

    def print_result(self) -> None:
        """Print role and term, and what has been applied."""
        applied = " ".join(str(Entry(0, command)) for _, command in self.applied_commands)
        told = f", has applied {applied}" if applied else ""
        print(f"Server {self.index}: {self.role} in term {self.term}{told}")


class Caller(Device):
    """Base class of the devices that ask one server after the other, until they find a leader."""

    title = ""
    time_unit = "seconds"

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.servers = tuple(medium.ids_of(BaseServer))
        self.rank = index - len(self.servers)  # 0 for the first device that is no server
        self.server = self.rank % len(self.servers)
        self.done = 0

    def appearance(self) -> dict[str, Any]:
        """Say what the device is."""
        return {"name": f"{self.title} {self.index}", "role": self.title, "shape": "square"}


class BaseProposer(Caller):
    """Hands commands to a leader. It does not learn whether they are committed."""

    title = "proposer"

    def propose(self, commands: int) -> None:
        """Submit A, B, C and so on, until leaders have taken so many commands.

        A command that gets no answer may be in a log, so the next server is offered a new one.
        """
        proposers, number = self.number_of_devices - len(self.servers), self.rank
        time.sleep(1)  # for the first election
        while self.done < commands:
            lap, place = divmod(number, len(ascii_uppercase))
            command = mix.value(f"{ascii_uppercase[place]}{lap or ''}", equal="A")
            message = Submit(self.index, self.server, command)
            answer = request(self, message, PATIENCE, attempts=1)
            if answer is None or answer.ok:
                number += proposers
            if answer is not None and answer.ok:
                self.done += 1
                time.sleep(mix.pause(random.uniform(0.1, 0.5)))
            else:
                self.server = (self.server + 1) % len(self.servers)
                if answer is not None and self.server == 0:  # there may be no leader for a while
                    time.sleep(PATIENCE / 2)

    def print_result(self) -> None:
        """Print how many commands a leader has taken."""
        print(f"Proposer {self.index}: {self.done} submitted")


class BaseClient(Caller):
    """A client of the store. It has one operation at a time."""

    title = "client"

    def work(self, operations: int) -> None:
        """Do so many random operations. Without a mix, no two of them write the same value."""
        letter = ascii_lowercase[self.rank % len(ascii_lowercase)]
        for number in range(1, operations + 1):
            time.sleep(mix.pause(random.uniform(0, 0.3)))
            name = random.choice(("get", "get", "put", "append", "append"))
            key = random.choice("xxy")
            self.do(name, key, None if name == "get" else mix.value(f"{letter}{number}"))

    def ask_first(self, server: int) -> None:
        """Send the next request to a server."""
        self.server = server

    def do(self, name: str, key: str, value: str | None = None) -> Any:
        """Do one operation, and return its result."""
        operation = Operation(self.index, self.done + 1, name, key, value)
        invoke(self, name, value, key)
        message = Request(self.index, self.server, operation)
        answer = request(self, message, PATIENCE, to=self.servers, accepts=lambda said: said.ok)
        respond(self, answer.result)
        self.server, self.done = answer.source, operation.number
        return answer.result

    def print_result(self) -> None:
        """Print how many operations have been answered."""
        print(f"Client {self.index}: {self.done} answered")
