"""Lecture 17: remote procedure calls.

Clients call put, append and get on a store that lies on another device. Messages are lost, late,
and come twice. docs/lectures/17.md has the rules and the tasks; begin with `Client`.

    python3 exercise_runner.py --lecture 17 --algorithm Retrying --loss 0.3

Messages and base classes are in lectures/lecture17_rpc/given.py. All times are seconds.
The grader reads the given messages, and sees each call of `self.execute(operation)`.
"""

# ruff: noqa: F401  (you will need these imports)
import random
from typing import Any

from emulators.Medium import Medium
from emulators.requests import reply, request
from emulators.System import System
from emulators.todo import todo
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

OPERATIONS = 4  # of each client; the grader reads this
PAUSE = 0.0  # the longest time between two of them; the grader reads this
TIMEOUT = 0.5


class Application(StoreClient):
    """Given: the life of every client. It uses your `call` for each operation, then `close`."""

    def run(self) -> None:
        self.work(OPERATIONS, PAUSE, random.choice)


# -- given: a client that lets the framework retry, and a server that does as it is told


class LibraryClient(Application):
    def call(self, operation: Operation) -> Any:
        return request(self, Call(self.index, SERVER, operation), TIMEOUT).result


class LibraryServer(StoreServer):
    def handle(self, message: Call) -> None:
        reply(self, message, Answer(self.index, message.source, self.execute(message.operation)))


class AtLeastOnce(System):
    roles = {LibraryServer: 1, LibraryClient: ...}


# -- task 1: retry, without `request`


class Client(Application):
    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)

    def call(self, operation: Operation) -> Any:
        todo("send a Request until its Reply has come, and return the result")


class Server(StoreServer):
    """Given: it executes every Request that comes."""

    def handle(self, message: Request) -> None:
        result = self.execute(message.operation)
        self.medium.send(Reply(self.index, message.source, message.number, result))


class Retrying(System):
    roles = {Server: 1, Client: ...}


# -- task 2: execute exactly once


class OnceServer(StoreServer):
    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)

    def handle(self, message: Request) -> None:
        todo("answer a Request, but execute it only once")


class ExactlyOnce(System):
    roles = {OnceServer: 1, Client: ...}


# -- task 3: forget old answers


class ForgetfulServer(StoreServer):
    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        # keep all that it remembers in attributes: the grader measures them

    def handle(self, message: Request | Done) -> None:
        todo("execute a Request only once, and forget answers that have arrived")


class PoliteClient(Client):
    def close(self) -> None:
        todo("tell the server that the last answer has arrived")


class Forgetful(System):
    roles = {ForgetfulServer: 1, PoliteClient: ...}


# -- task 4, a bonus: primary and backup


class ViewServer(Service):
    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.view = FIRST_VIEW

    def handle(self, message: Ping | WhichView) -> None:
        todo("replace a replica that is silent, and answer with ViewIs")


class Replica(StoreServer):
    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.view = FIRST_VIEW

    def run(self) -> None:
        todo("ping the view server, and be primary, backup or spare")


class ViewClient(Application):
    def call(self, operation: Operation) -> Any:
        todo("send a Request to the primary, whoever that is")


class PrimaryBackup(System):
    roles = {ViewServer: 1, Replica: 3, ViewClient: ...}
