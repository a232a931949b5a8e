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
        self.number = 0

    def call(self, operation: Operation) -> Any:
        self.number += 1
        while True:
            self.medium.send(Request(self.index, SERVER, self.number, operation))
            deadline = self.medium.now + TIMEOUT
            while (left := deadline - self.medium.now) > 1e-9:
                message = self.medium.wait_for_message(left)
                if isinstance(message, Reply) and message.number == self.number:
                    return message.result


class Server(StoreServer):
    """The provided server for task 1. It executes every request, including duplicates."""

    def handle(self, message: Request) -> None:
        result = self.execute(message.operation)
        self.medium.send(Reply(self.index, message.source, message.number, result))


class OnceServer(StoreServer):
    """Task 2: a server that detects duplicates (rules 5 and 6)."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.results = {}

    def handle(self, message: Request) -> None:
        key = (message.source, message.number)
        if key not in self.results:
            self.results[key] = self.execute(message.operation)
        self.medium.send(Reply(self.index, message.source, message.number, self.results[key]))


class ForgetfulServer(StoreServer):
    """Task 3: a server that detects duplicates using bounded memory (rules 5 to 7)."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.latest = {}
        self.results = {}

    def handle(self, message: Request | Done) -> None:
        client, number = message.source, message.number
        if isinstance(message, Done):
            if number == self.latest.get(client):
                self.results.pop(client, None)
            return
        if number > self.latest.get(client, 0):
            self.latest[client] = number
            self.results[client] = self.execute(message.operation)
        if number == self.latest[client] and client in self.results:
            self.medium.send(Reply(self.index, client, number, self.results[client]))


class PoliteClient(Client):
    """Task 3: a client that lets the server forget its last result (rule 4)."""

    def close(self) -> None:
        self.medium.send(Done(self.index, SERVER, self.number))


REPLICAS = (1, 2, 3)
PING_EVERY = 0.3
SILENT_AFTER = 1.5


@dataclass
class Forward(MessageStub):
    """Step 0 of a view carries the state; each later one (client, number, operation)."""

    view: int
    step: int
    content: Any


@dataclass
class Stored(MessageStub):
    view: int
    step: int


class ViewServer(Service):
    """Task 4 (bonus): the server that chooses the primary and the backup (rules 8 to 12)."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.view = FIRST_VIEW
        self.confirmed = FIRST_VIEW.number
        self.heard = {}

    def handle(self, message: Ping | WhichView) -> None:
        if isinstance(message, Ping):
            self.heard[message.source] = self.medium.now
            if message.source == self.view.primary and message.confirmed == self.view.number:
                self.confirmed = self.view.number
        self.review()
        self.medium.send(ViewIs(self.index, message.source, self.view))

    def run(self) -> None:
        self.heard = dict.fromkeys(REPLICAS, self.medium.now)
        super().run()

    def review(self) -> None:
        number, primary, backup = self.view
        alive = [r for r in REPLICAS if self.medium.now - self.heard[r] < SILENT_AFTER]
        spare = next((r for r in alive if r not in (primary, backup)), None)
        if primary not in alive:
            if backup in alive and self.confirmed == number:
                self.view = View(number + 1, backup, spare)
        elif backup not in alive and (backup, spare) != (None, None):
            self.view = View(number + 1, primary, spare)


class Replica(StoreServer):
    """Task 4 (bonus): a server that holds a copy of the store (rules 8 and 13 to 16)."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.view = FIRST_VIEW
        self.confirmed = FIRST_VIEW.number if index == FIRST_VIEW.primary else 0
        self.table = {}
        self.step = 0
        self.pending = None
        self.queue = []
        self.ticker = medium.timer(self.tick)

    def run(self) -> None:
        self.tick()
        super().run()

    def tick(self) -> None:
        self.medium.send(Ping(self.index, SERVER, self.confirmed))
        if self.pending is not None:
            self.medium.send(self.pending)
        self.ticker.start(PING_EVERY)

    def handle(self, message: Any) -> None:
        if isinstance(message, ViewIs):
            if message.view.number > self.view.number:
                self.enter(message.view)
        elif isinstance(message, Request):
            if self.view.primary == self.index:
                self.queue.append((message.source, message.number, message.operation))
        elif message.view == self.view.number:
            if isinstance(message, Forward):
                self.on_forward(message)
            elif self.pending is not None and message.step == self.step:
                content, self.pending = self.pending.content, None
                if self.step == 0:
                    self.confirmed = self.view.number
                else:
                    self.perform(*content)
                    self.answer(content[0])
        self.serve()

    def enter(self, view: View) -> None:
        self.view, self.step, self.pending, self.queue = view, -1, None, []
        if view.primary == self.index:
            if view.backup is None:
                self.confirmed = view.number
            else:
                self.forward((dict(self.store), dict(self.table)))

    def forward(self, content: Any) -> None:
        self.step += 1
        self.pending = Forward(self.index, self.view.backup, self.view.number, self.step, content)
        self.medium.send(self.pending)

    def on_forward(self, message: Forward) -> None:
        if message.step == self.step + 1:
            self.step += 1
            if self.step == 0:
                self.store, self.table = map(dict, message.content)
            else:
                self.perform(*message.content)
        if message.step <= self.step:
            self.medium.send(Stored(self.index, message.source, message.view, message.step))

    def serve(self) -> None:
        while self.queue and self.pending is None:
            client, number, operation = self.queue.pop(0)
            latest = self.table.get(client, (0, None))[0]
            if number == latest:
                self.answer(client)
            elif number > latest and self.view.backup is None:
                self.perform(client, number, operation)
                self.answer(client)
            elif number > latest:
                self.forward((client, number, operation))

    def perform(self, client: int, number: int, operation: Operation) -> None:
        self.table[client] = (number, self.execute(operation))

    def answer(self, client: int) -> None:
        self.medium.send(Reply(self.index, client, *self.table[client]))


class ViewClient(Application):
    """Task 4 (bonus): a client that finds the current primary (rule 17)."""

    def call(self, operation: Operation) -> Any:
        self.number += 1
        while True:
            self.medium.send(Request(self.index, self.view.primary, self.number, operation))
            deadline = self.medium.now + TIMEOUT
            while (left := deadline - self.medium.now) > 1e-9:
                message = self.medium.wait_for_message(left)
                if isinstance(message, Reply) and message.number == self.number:
                    return message.result
                if isinstance(message, ViewIs) and message.view.number > self.view.number:
                    self.view = message.view
            self.medium.send(WhichView(self.index, SERVER))

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.number = 0
        self.view = FIRST_VIEW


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
