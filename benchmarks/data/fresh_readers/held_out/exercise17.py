"""Lecture 17: remote procedure calls.

Clients call put, append and get on a store that lies on another device. Messages are lost, late,
and come twice. docs/lectures/17.md has the rules and the tasks; begin with `Client`.

    python3 exercise_runner.py --lecture 17 --algorithm Retrying --loss 0.3

Messages and base classes are in lectures/lecture17_rpc/given.py. All times are seconds.
The grader reads the given messages, and sees each call of `self.execute(operation)`.
"""

import random
from dataclasses import dataclass
from itertools import cycle
from typing import Any

from emulators.api.students import MessageStub
from emulators.Medium import Medium
from emulators.requests import reply, request
from emulators.System import System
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
PATIENCE = (1.95, 0.27, 1.95, 1.0)  # the timeouts of a call, in turn
PING_EVERY = 0.48
SILENT_AFTER = 1.95
PINGS_PER_RETRY = 2  # what the backup has not acknowledged goes out again with every second ping


def arrivals(medium: Medium, seconds: float):
    """Yield the messages that come within so many seconds."""
    deadline = medium.now + seconds
    while (left := deadline - medium.now) > 1e-6:
        if (message := medium.wait_for_message(left)) is not None:
            yield message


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
        self.number = 0

    def call(self, operation: Operation) -> Any:
        self.number += 1
        return next(
            message.result
            for message in self.attempts(operation)
            if isinstance(message, Reply) and message.number == self.number
        )

    def attempts(self, operation: Operation):
        """Ask for as long as somebody reads on, and yield all that comes."""
        for timeout in cycle(PATIENCE):
            self.medium.send(Request(self.index, SERVER, self.number, operation))
            yield from arrivals(self.medium, timeout)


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
        self.results = {}  # by client and number

    def handle(self, message: Request) -> None:
        name = (message.source, message.number)
        if name not in self.results or message.operation.name == "get":
            self.results = {**self.results, name: self.execute(message.operation)}
        self.medium.send(Reply(self.index, *name, self.results[name]))


class ExactlyOnce(System):
    roles = {OnceServer: 1, Client: ...}


# -- task 3: forget old answers


class ForgetfulServer(StoreServer):
    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.settled = {}  # by client: the answers up to this number have arrived
        self.open = ()  # (client, number, result) of the other answers

    def handle(self, message: Request | Done) -> None:
        client, number = message.source, message.number
        self.settle(client, number if isinstance(message, Done) else number - 1)
        if number <= self.settled[client]:
            return
        kept = next((row for row in self.open if row[:2] == (client, number)), None)
        if kept is None:
            kept = (client, number, self.execute(message.operation))
            self.open = (*self.open, kept)
        self.medium.send(Reply(self.index, *kept))

    def settle(self, client: int, number: int) -> None:
        self.settled = {**self.settled, client: max(number, self.settled.get(client, 0))}
        self.open = tuple(row for row in self.open if row[1] > self.settled[row[0]])


class PoliteClient(Client):
    def close(self) -> None:
        for _ in range(2):  # one may be lost
            self.medium.send(Done(self.index, SERVER, self.number))


class Forgetful(System):
    roles = {ForgetfulServer: 1, PoliteClient: ...}


# -- task 4, a bonus: primary and backup


@dataclass
class Shipment(MessageStub):
    """To the backup. Number 0 of a view has the state; the others have a batch of calls."""

    view: int
    serial: int
    load: tuple


@dataclass
class Receipt(MessageStub):
    """The backup has taken the shipments of this view up to `serial`."""

    view: int
    serial: int


class ViewServer(Service):
    """It has no timer: a view is only reconsidered when somebody asks for it."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.view = FIRST_VIEW
        self.confirmed = FIRST_VIEW.number
        self.heard = dict.fromkeys((1, 2, 3), 0.0)

    def handle(self, message: Ping | WhichView) -> None:
        if isinstance(message, Ping):
            self.heard = {**self.heard, message.source: self.medium.now}
            if (message.confirmed, message.source) == self.view[:2]:
                self.confirmed = message.confirmed
        if (pair := self.fitting_pair()) != self.view[1:]:
            self.view = View(self.view.number + 1, *pair)
        self.medium.send(ViewIs(self.index, message.source, self.view))

    def fitting_pair(self) -> tuple:
        number, primary, backup = self.view
        alive = {who for who, at in self.heard.items() if self.medium.now - at < SILENT_AFTER}
        spare = max(alive - {primary, backup}, default=None)
        if backup is None or (primary in alive and backup not in alive):
            return primary, spare
        if primary not in alive and backup in alive and self.confirmed == number:
            return backup, spare
        return primary, backup


class Replica(StoreServer):
    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.view = FIRST_VIEW
        self.confirmed = FIRST_VIEW.number if index == FIRST_VIEW.primary else 0
        self.latest = {}  # by client: (number, result)
        self.waiting = {}  # by client: (number, operation), not yet answered
        self.serial = 0  # of the last shipment that the backup has taken in this view
        self.load = None  # of the shipment after it, while that is open

    def run(self) -> None:
        for beat in cycle(range(PINGS_PER_RETRY)):
            self.medium.send(Ping(self.index, SERVER, self.confirmed))
            if beat == 0:
                self.ship()
            for message in arrivals(self.medium, PING_EVERY):
                self.handle(message)

    def handle(self, message: Any) -> None:
        leads = self.view.primary == self.index
        match message:
            case ViewIs(view=view) if view.number > self.view.number:
                self.enter(view)
            case Request(number=number, operation=operation) if leads:
                if number > self.waiting.get(message.source, (0,))[0]:
                    self.waiting = {**self.waiting, message.source: (number, operation)}
            case Shipment(view=self.view.number) if self.view.backup == self.index:
                self.take(message.serial, message.load)
            case Receipt(view=self.view.number, serial=serial) if serial == self.serial + 1:
                self.finish()
        if self.view.primary == self.index and self.load is None:
            self.serve()

    def enter(self, view: View) -> None:
        self.view, self.serial, self.load = view, -1, None
        if view.primary != self.index:
            self.waiting = {}
        elif view.backup is None:
            self.confirmed = view.number
        else:
            self.load = (dict(self.store), self.latest)
            self.ship()

    def ship(self) -> None:
        if self.load is not None:
            number, _, backup = self.view
            self.medium.send(Shipment(self.index, backup, number, self.serial + 1, self.load))

    def take(self, serial: int, load: tuple) -> None:
        if serial == self.serial + 1:
            self.serial = serial
            if serial == 0:
                self.store, self.latest = dict(load[0]), load[1]
            else:
                self.perform(load)
        self.medium.send(Receipt(self.index, self.view.primary, self.view.number, self.serial))

    def finish(self) -> None:
        load, self.load, self.serial = self.load, None, self.serial + 1
        if self.serial == 0:
            self.confirmed = self.view.number
        else:
            self.perform(load)

    def perform(self, batch: tuple) -> None:
        for client, number, operation in batch:
            self.latest = {**self.latest, client: (number, self.execute(operation))}

    def serve(self) -> None:
        """Answer the calls that are executed, and begin all the others together."""
        batch = tuple(
            (client, number, operation)
            for client, (number, operation) in sorted(self.waiting.items(), reverse=True)
            if number > self.latest.get(client, (0,))[0]
        )
        if self.view.backup is None:
            self.perform(batch)
            batch = ()
        for client, (number, _) in self.waiting.items():
            if number == self.latest.get(client, (0,))[0]:
                self.medium.send(Reply(self.index, client, *self.latest[client]))
        self.waiting = {client: (number, operation) for client, number, operation in batch}
        self.load = batch or None
        self.ship()


class ViewClient(Client):
    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.view = FIRST_VIEW

    def attempts(self, operation: Operation):
        while True:
            self.medium.send(Request(self.index, self.view.primary, self.number, operation))
            for message in arrivals(self.medium, max(PATIENCE)):
                if isinstance(message, ViewIs) and message.view.number > self.view.number:
                    self.view = message.view
                yield message
            self.medium.send(WhichView(self.index, SERVER))


class PrimaryBackup(System):
    roles = {ViewServer: 1, Replica: 3, ViewClient: ...}
