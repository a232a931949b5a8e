"""Provided code for lecture 18: base classes for servers, proposers and clients."""

import random
import time
from string import ascii_lowercase, ascii_uppercase
from typing import Any

from emulators.api.lectures import choosing, mix
from emulators.api.students import Device, Medium, invoke, reply, request, respond
from lectures.lecture18_raft.bounds import AGREE_WITHIN
from lectures.lecture18_raft.messages import Entry, Operation, Reply, Request, Submit

PATIENCE = 0.5
"""The number of seconds a proposer or client waits for a server before trying the next one."""


class BaseServer(Device):
    """The base class for servers. It takes care of replying to proposers and clients."""

    time_unit = "seconds"
    serves = True
    lingers = AGREE_WITHIN + 0.5

    role: str
    term: int
    voted_for: int | None
    log: list[Entry]
    commit_index: int
    snapshot_index = 0
    """The index of the last entry in the snapshot (task 6). `log` starts after that entry."""
    snapshot_term = 0
    """The term of that entry."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.servers = tuple(medium.ids_of(BaseServer))
        self.others = tuple(server for server in self.servers if server != index)
        self.applied_commands: list[tuple[int, Any]] = []

    def submit(self, command: Any) -> bool:
        """On a leader, append a command to the log and return True. Otherwise, return False."""
        raise NotImplementedError

    def apply(self, index: int, command: Any) -> None:
        """Pass a committed command to the state machine, which simply records it in a list."""
        self.applied_commands.append((index, command))

    def on_submit(self, message: Submit) -> None:
        """Submit a proposer's command and tell the proposer whether it was accepted."""
        accepted = bool(self.submit(message.command))
        reply(self, message, Reply(self.index, message.source, accepted))

    def answer(self, operation: Operation, result: str | None) -> None:
        """Send the result of an operation to its client."""
        reply(self, operation.number, Reply(self.index, operation.client, True, result))

    def refuse(self, operation: Operation) -> None:
        """Tell the client to send the operation to another server."""
        reply(self, operation.number, Reply(self.index, operation.client, False))

    def appearance(self) -> dict[str, Any]:
        """Show the role, term and log. Entries covered by the snapshot are left blank."""
        role = str(getattr(self.role, "name", self.role)).lower()  # It may be an enum member.
        cells = [("", "")] * self.snapshot_index
        for entry in self.log:
            if entry.term:  # An entry with term 0 is a sentinel added by the solution.
                cells.append((str(Entry(entry.term, entry.command)), f"term {entry.term}"))
        return {
            "name": f"server {self.index}",
            "role": role,
            "bold": role == "leader",
            "values": {"term": self.term},
            "cells": {"log": (cells, self.commit_index)},
        }

    def print_result(self) -> None:
        """Print the role, the term, and the commands that have been applied."""
        line = f"Server {self.index}: {self.role} in term {self.term}"
        commands = " ".join(str(Entry(0, command)) for _, command in self.applied_commands)
        if commands:
            line += f", has applied {commands}"
        print(line)


class Caller(Device):
    """The base class for devices that try each server in turn until they find the leader."""

    title = ""
    time_unit = "seconds"

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.servers = tuple(medium.ids_of(BaseServer))
        self.rank = index - len(self.servers)  # 0 for the first device that is not a server
        self.server = self.rank % len(self.servers)  # the server to try next
        self.done = 0  # the number of commands or operations that have succeeded

    def appearance(self) -> dict[str, Any]:
        """Show the device as a square labeled with its title."""
        return {"name": f"{self.title} {self.index}", "role": self.title, "shape": "square"}


def _command_name(number: int) -> str:
    """Return the name of command `number`: A to Z, then A1 to Z1, and so on."""
    suffix, letter_index = divmod(number, len(ascii_uppercase))
    letter = ascii_uppercase[letter_index]
    return f"{letter}{suffix}" if suffix else letter


class BaseProposer(Caller):
    """A device that submits commands to the leader. It never learns whether they are committed."""

    title = "proposer"

    def propose(self, commands: int) -> None:
        """Submit A, B, C and so on, until leaders have accepted `commands` of them.

        A command that gets no reply may still have reached a log, so it is never resubmitted.
        """
        # The proposers use alternating letters so that their commands differ.
        proposers = self.number_of_devices - len(self.servers)
        number = self.rank
        time.sleep(1)  # Leave time for the first election.
        while self.done < commands:
            with choosing(number):
                command = mix.value(_command_name(number), equal="A")
            response = request(self, Submit(self.index, self.server, command), PATIENCE, attempts=1)
            if response is None:
                number += proposers
                self.server = (self.server + 1) % len(self.servers)
            elif response.ok:
                number += proposers
                self.done += 1
                time.sleep(mix.pause(random.uniform(0.1, 0.5)))
            else:
                self.server = (self.server + 1) % len(self.servers)
                if self.server == 0:
                    # There may be no leader at the moment, so pause before starting over.
                    time.sleep(PATIENCE / 2)

    def print_result(self) -> None:
        """Print the number of accepted commands."""
        print(f"Proposer {self.index}: {self.done} submitted")


class BaseClient(Caller):
    """A client of the store. It performs one operation at a time."""

    title = "client"

    def work(self, operations: int) -> None:
        """Perform `operations` random operations. Values are unique except in edge cases."""
        letter = ascii_lowercase[self.rank % len(ascii_lowercase)]
        for number in range(1, operations + 1):
            time.sleep(mix.pause(random.uniform(0, 0.3)))
            with choosing(number):
                name = random.choice(("get", "get", "put", "append", "append"))
                key = random.choice(("x", "x", "y"))
                value = None if name == "get" else mix.value(f"{letter}{number}")
            self.do(name, key, value)

    def ask_first(self, server: int) -> None:
        """Choose which server to try first for the next request."""
        self.server = server

    def do(self, name: str, key: str, value: str | None = None) -> Any:
        """Perform one operation and return its result."""
        operation = Operation(self.index, self.done + 1, name, key, value)
        invoke(self, name, value, key)
        message = Request(self.index, self.server, operation)
        response = request(
            self, message, PATIENCE, to=self.servers, accepts=lambda response: response.ok
        )
        respond(self, response.result)
        self.server = response.source
        self.done = operation.number
        return response.result

    def print_result(self) -> None:
        """Print the number of completed operations."""
        print(f"Client {self.index}: {self.done} answered")
