"""Lecture 17, reference solution: remote procedure calls.

    Retrying        a client that numbers its requests, and repeats each until it is answered
    ExactlyOnce     a server that keeps every answer
    Forgetful       a server that keeps one number for each client, and at most one answer
    PrimaryBackup   two such servers, and a view server that says which

Why one number is enough: a client has one call at a time, and its numbers grow. So a request with a
smaller number than the latest is a copy for which nobody waits.

Why no answered operation is lost: the primary answers only what its backup has executed, and only
the backup of a confirmed view, which has the whole state, becomes primary. From then on it refuses
the updates of the old primary, which therefore cannot answer any more.
"""

from dataclasses import dataclass
from typing import Any

from emulators.Medium import Medium
from emulators.MessageStub import MessageStub
from emulators.System import System
from exercises.exercise17 import Application, AtLeastOnce, Server
from lectures.lecture17_rpc.given import (
    FIRST_VIEW,
    SERVER,
    Done,
    Operation,
    Ping,
    Reply,
    Request,
    Service,
    StoreServer,
    View,
    ViewIs,
    WhichView,
)

__all__ = ["AtLeastOnce", "ExactlyOnce", "Forgetful", "PrimaryBackup", "Retrying"]

TIMEOUT = 0.5
PING_EVERY = 0.3
DEAD_AFTER = 1.0


# -- task 1


class Client(Application):
    """Repeats a request, under the same number, until the reply with this number has come."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.number = 0
        self.server = SERVER

    def call(self, operation: Operation) -> str | None:
        self.number += 1
        while True:
            self.medium.send(Request(self.index, self.server, self.number, operation))
            deadline = self.medium.now + TIMEOUT
            while message := self.medium.wait_for_message(max(0, deadline - self.medium.now)):
                if isinstance(message, Reply) and message.number == self.number:
                    return message.result
                self.other_message(message)
            self.timed_out()

    def other_message(self, message: Any) -> None:
        """Drop what is not the awaited reply."""

    def timed_out(self) -> None:
        """Called before a request is sent again."""


class Retrying(System):
    roles = {Server: 1, Client: ...}


# -- task 2


class OnceServer(StoreServer):
    """Keeps the result of every request, by client and number."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.results: dict[tuple[int, int], str | None] = {}

    def handle(self, message: Request) -> None:
        name = (message.source, message.number)
        if name not in self.results:
            self.results[name] = self.execute(message.operation)
        self.medium.send(Reply(self.index, message.source, message.number, self.results[name]))


class ExactlyOnce(System):
    roles = {OnceServer: 1, Client: ...}


# -- task 3


class ForgetfulServer(StoreServer):
    """Keeps the latest number of each client, and its result until that has arrived."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.latest: dict[int, int] = {}
        self.results: dict[int, str | None] = {}

    def handle(self, message: Any) -> None:
        if isinstance(message, Done):
            self.results.pop(message.source, None)
        else:
            self.execute_once(message)
            self.answer(message)

    def is_new(self, request: Request) -> bool:
        return request.number > self.latest.get(request.source, 0)

    def execute_once(self, request: Request) -> None:
        if self.is_new(request):
            self.latest[request.source] = request.number
            self.results[request.source] = self.execute(request.operation)

    def answer(self, request: Request) -> None:
        """Send the result of a request, unless it is known to have arrived."""
        client = request.source
        if request.number == self.latest.get(client) and client in self.results:
            self.medium.send(Reply(self.index, client, request.number, self.results[client]))

    def appearance(self) -> dict[str, Any]:
        table = {f"for {client}": f"#{number}" for client, number in sorted(self.latest.items())}
        for client, result in self.results.items():
            table[f"for {client}"] += f" {result!r}"
        return {"values": table}


class PoliteClient(Client):
    """Says that its last answer has arrived: no further request will."""

    def close(self) -> None:
        self.medium.send(Done(self.index, SERVER, self.number))


class Forgetful(System):
    roles = {ForgetfulServer: 1, PoliteClient: ...}


# -- task 4


class ViewServer(Service):
    """Replaces replicas that are silent."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.view = FIRST_VIEW
        self.confirmed = FIRST_VIEW.number
        self.heard = dict.fromkeys(medium.ids_of(Replica), 0.0)

    def handle(self, message: Ping | WhichView) -> None:
        if isinstance(message, Ping):
            self.heard[message.source] = self.medium.now
            self.confirmed = max(self.confirmed, message.confirmed)
            self.view = self.next_view()
        self.medium.send(ViewIs(self.index, message.source, self.view))

    def next_view(self) -> View:
        number, primary, backup = self.view
        alive = [index for index, at in self.heard.items() if self.medium.now - at < DEAD_AFTER]
        spare = next((index for index in alive if index not in (primary, backup)), None)
        if primary not in alive and backup in alive and self.confirmed == number:
            return View(number + 1, backup, spare)
        if primary in alive and backup not in alive and spare != backup:
            return View(number + 1, primary, spare)
        return self.view


@dataclass
class State:
    """All that a replica must know to take over."""

    store: dict[str, str]
    latest: dict[int, int]
    results: dict[int, str | None]


@dataclass
class Update(MessageStub):
    """From primary to backup: step 0 of a view is the state, every further step a request."""

    view: int
    step: int
    content: State | Request


@dataclass
class Updated(MessageStub):
    """The backup has taken this step."""

    view: int
    step: int


class Replica(ForgetfulServer):
    """Primary, backup or spare. Primary and backup take the same steps, one at a time."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.view = FIRST_VIEW
        self.confirmed = 0
        self.step = 1  # the next one; in the first view both begin with the same state
        self.pending: State | Request | None = None  # what the backup has not acknowledged
        self.waiting: dict[int, Request] = {}  # by client

    def appearance(self) -> dict[str, Any]:
        return {}  # view and store say enough

    def run(self) -> None:
        self.tick()
        super().run()

    def tick(self) -> None:
        self.medium.send(Ping(self.index, SERVER, self.confirmed))
        self.send_update()
        self.medium.set_timer(PING_EVERY, self.tick)

    def handle(self, message: Any) -> None:
        if isinstance(message, ViewIs):
            self.enter(message.view)
        elif isinstance(message, Request):
            self.accept(message)
        elif message.view != self.view.number:
            return
        elif isinstance(message, Update):
            self.follow(message)
        elif message.step == self.step:
            self.complete()
        self.go_on()

    def enter(self, view: View) -> None:
        if view.number > self.view.number:
            self.view, self.step, self.pending = view, 0, None
            if view.primary == self.index:
                self.begin(State(self.store, self.latest, self.results))
            else:
                self.waiting.clear()

    def take_step(self, content: State | Request) -> None:
        if isinstance(content, State):
            self.store, self.latest, self.results = content.store, content.latest, content.results
        else:
            self.execute_once(content)
        self.step += 1

    # as the backup

    def follow(self, update: Update) -> None:
        if update.step == self.step:
            self.take_step(update.content)
        self.medium.send(Updated(self.index, update.source, update.view, update.step))

    # as the primary

    def accept(self, request: Request) -> None:
        if self.view.primary == self.index:
            self.waiting[request.source] = request

    def go_on(self) -> None:
        while self.pending is None and self.waiting:
            request = self.waiting.pop(next(iter(self.waiting)))
            if self.is_new(request):
                self.begin(request)
            else:
                self.answer(request)

    def begin(self, content: State | Request) -> None:
        self.pending = content
        if self.view.backup is None:
            self.complete()
        self.send_update()

    def send_update(self) -> None:
        if self.pending is not None:
            number, _, backup = self.view
            self.medium.send(Update(self.index, backup, number, self.step, self.pending))

    def complete(self) -> None:
        content, self.pending = self.pending, None
        assert content is not None
        self.take_step(content)
        self.confirmed = self.view.number
        if isinstance(content, Request):
            self.answer(content)


class ViewClient(Client):
    """Asks the view server whenever the primary does not answer."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.server = FIRST_VIEW.primary

    def timed_out(self) -> None:
        self.medium.send(WhichView(self.index, SERVER))

    def other_message(self, message: Any) -> None:
        if isinstance(message, ViewIs):
            self.server = message.view.primary


class PrimaryBackup(System):
    roles = {ViewServer: 1, Replica: 3, ViewClient: ...}
