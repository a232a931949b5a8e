"""Lecture 17 without the bonus, with a session for each client, `match` and a generator."""

import random
from collections import defaultdict
from dataclasses import dataclass
from typing import Any

from emulators.api.students import Medium, System, reply, request
from lectures.lecture17_rpc.given import (
    SERVER,
    Answer,
    Call,
    Done,
    Operation,
    Reply,
    Request,
    StoreClient,
    StoreServer,
)

OPERATIONS = 4  # the number of calls per client
PAUSE = 0.0  # the maximum pause between calls, in seconds
TIMEOUT = 0.5  # the time to wait for a reply, in seconds (rule 3)


class Application(StoreClient):
    """The base class for all clients. It invokes `call` for each operation, then `close`."""

    def run(self) -> None:
        self.work(OPERATIONS, PAUSE, random.choice)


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


class Client(Application):
    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.ticket = 0

    def arrivals(self, seconds: float):
        deadline = self.medium.now + seconds
        while (left := deadline - self.medium.now) > 0:
            if (message := self.medium.wait_for_message(left)) is None:
                return
            yield message

    def call(self, operation: Operation) -> Any:
        self.ticket += 1
        while True:
            self.medium.send(Request(self.index, SERVER, self.ticket, operation))
            mine = (m for m in self.arrivals(TIMEOUT) if m.number == self.ticket)
            if (answer := next(mine, None)) is not None:
                return answer.result


class Server(StoreServer):
    """The provided server for task 1. It executes every request, including duplicates."""

    def handle(self, message: Request) -> None:
        result = self.execute(message.operation)
        self.medium.send(Reply(self.index, message.source, message.number, result))


class Retrying(System):
    roles = {Server: 1, Client: ...}


class Memo:
    def __init__(self) -> None:
        self.results = {}

    def once(self, key, compute):
        if key not in self.results:
            self.results[key] = compute()
        return self.results[key]


class OnceServer(StoreServer):
    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.memo = Memo()

    def handle(self, message: Request) -> None:
        key = (message.source, message.number)
        result = self.memo.once(key, lambda: self.execute(message.operation))
        self.medium.send(Reply(self.index, message.source, message.number, result))


class ExactlyOnce(System):
    roles = {OnceServer: 1, Client: ...}


@dataclass
class Session:
    latest: int = 0
    kept: tuple = ()


class ForgetfulServer(StoreServer):
    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.sessions = defaultdict(Session)

    def handle(self, message: Request | Done) -> None:
        session = self.sessions[message.source]
        match message:
            case Done():
                session.kept = ()
            case Request(number=number) if number > session.latest:
                session.latest = number
                session.kept = (self.execute(message.operation),)
        if session.kept and message.number == session.latest:
            self.medium.send(Reply(self.index, message.source, session.latest, *session.kept))


class PoliteClient(Client):
    def close(self) -> None:
        self.medium.send(Done(self.index, SERVER, self.ticket))


class Forgetful(System):
    roles = {ForgetfulServer: 1, PoliteClient: ...}
