"""Lecture 17: remote procedure calls.

Clients call put, append and get on a store that runs on another device. The network loses, delays
and duplicates messages, but each call should still behave like a local function call.

Start with `Client.call` (task 1). Search for TODO.

Run it:
    python3 exercise_runner.py --lecture 17 --algorithm Retrying --loss 0.3

The rules and tasks are in docs/lectures/17.md.
The messages and base classes are provided in lectures/lecture17_rpc/given.py.
"""

import random
from dataclasses import dataclass
from typing import Any

from emulators.api.students import Medium, MessageStub, System, reply, request, todo
from lectures.lecture17_rpc.given import (
    FIRST_VIEW,
    SERVER,
    Answer,
    Call,
    Done,
    Operation,
    Ping,
    Reply,
    Request,
    Service,
    StoreClient,
    StoreServer,
    View,
    ViewIs,
    WhichView,
)

# Keep these names unchanged. The grader depends on them:
# OPERATIONS, PAUSE, Application, Retrying, ExactlyOnce, Forgetful, PrimaryBackup

OPERATIONS = 4  # the number of calls per client
PAUSE = 0.0  # the maximum pause between calls, in seconds
TIMEOUT = 0.5  # the time to wait for a reply, in seconds (rule 3)


class Application(StoreClient):
    """The base class for all clients. It invokes `call` for each operation, then `close`."""

    def run(self) -> None:
        self.work(OPERATIONS, PAUSE, random.choice)


class Client(Application):
    """Task 1: a client that retries until it gets a reply (rules 1 to 3)."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)

    def call(self, operation: Operation) -> Any:
        # TODO: Use `self.medium.send` and `self.medium.wait_for_message(timeout)`, not `request`.
        todo("Client.call: keep sending a Request until its Reply arrives, then return the result")


class Server(StoreServer):
    """The provided server for task 1. It executes every request, including duplicates."""

    def handle(self, message: Request) -> None:
        result = self.execute(message.operation)
        self.medium.send(Reply(self.index, message.source, message.number, result))


class OnceServer(StoreServer):
    """Task 2: a server that detects duplicates (rules 5 and 6)."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)

    def handle(self, message: Request) -> None:
        todo("OnceServer.handle: reply to every Request, but never execute one twice")


class ForgetfulServer(StoreServer):
    """Task 3: a server that detects duplicates using bounded memory (rules 5 to 7)."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)

    def handle(self, message: Request | Done) -> None:
        todo("ForgetfulServer.handle: execute each Request once and forget delivered results")


class PoliteClient(Client):
    """Task 3: a client that lets the server forget its last result (rule 4)."""

    def close(self) -> None:
        todo("PoliteClient.close: tell the server that the last result has arrived")


class ViewServer(Service):
    """Task 4 (bonus): the server that chooses the primary and the backup (rules 8 to 12)."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.view = FIRST_VIEW

    def handle(self, message: Ping | WhichView) -> None:
        todo("ViewServer.handle: replace silent replicas and reply with a ViewIs message")


class Replica(StoreServer):
    """Task 4 (bonus): a server that holds a copy of the store (rules 8 and 13 to 16)."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.view = FIRST_VIEW

    def run(self) -> None:
        todo("Replica.run: ping the view server and act as the primary, the backup or a spare")


class ViewClient(Application):
    """Task 4 (bonus): a client that finds the current primary (rule 17)."""

    def call(self, operation: Operation) -> Any:
        todo("ViewClient.call: send a Request to the primary and return the result")


# You do not need to change the code below. It sets up the opening example and the tasks.


class LibraryClient(Application):
    """A client that lets the framework handle retries."""

    def call(self, operation: Operation) -> Any:
        return request(self, Call(self.index, SERVER, operation), TIMEOUT).result


class LibraryServer(StoreServer):
    """A server that executes every call, including duplicates."""

    def handle(self, message: Call) -> None:
        result = self.execute(message.operation)
        reply(self, message, Answer(self.index, message.source, result))


class AtLeastOnce(System):
    roles = {LibraryServer: 1, LibraryClient: ...}


class Retrying(System):
    roles = {Server: 1, Client: ...}


class ExactlyOnce(System):
    roles = {OnceServer: 1, Client: ...}


class Forgetful(System):
    roles = {ForgetfulServer: 1, PoliteClient: ...}


class PrimaryBackup(System):
    roles = {ViewServer: 1, Replica: 3, ViewClient: ...}
