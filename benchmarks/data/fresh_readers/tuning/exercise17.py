"""Lecture 17: remote procedure calls.

Clients call put, append and get on a store that lies on another device. Messages are lost, late,
and come twice. docs/lectures/17.md has the rules and the tasks; begin with `Client`.

    python3 exercise_runner.py --lecture 17 --algorithm Retrying --loss 0.3

Messages and base classes are in lectures/lecture17_rpc/given.py. All times are seconds.
The grader reads the given messages, and sees each call of `self.execute(operation)`.
"""

import random
from collections import defaultdict
from dataclasses import dataclass, field
from typing import Any, NamedTuple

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
FIRST_TIMEOUT, LAST_TIMEOUT = 0.25, 2.0  # a client backs off from the one to the other
PING_EVERY = 0.25
SILENT_AFTER = 1.0
RESEND_EVERY = 0.3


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


@dataclass
class OpenCall:
    number: int
    operation: Operation
    began: float
    timeout: float = FIRST_TIMEOUT
    sent: int = 0


class Client(Application):
    """A timer repeats the request, less and less often, while `call` only listens."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.server = SERVER
        self.number = 0
        self.open: OpenCall | None = None
        self.alarm = medium.timer(self.on_timeout)

    def call(self, operation: Operation) -> Any:
        self.number += 1
        self.open = OpenCall(self.number, operation, self.medium.now)
        self.transmit()
        while True:
            match self.medium.wait_for_message():
                case Reply(number=self.number, result=result):
                    self.alarm.cancel()
                    self.open = None
                    return result
                case ViewIs(view=view):
                    self.on_view(view)

    def transmit(self) -> None:
        self.open.sent += 1
        self.alarm.start(self.open.timeout)
        self.medium.send(Request(self.index, self.server, self.open.number, self.open.operation))

    def on_timeout(self) -> None:
        self.open.timeout = min(LAST_TIMEOUT, self.open.timeout * random.uniform(1, 1.6))
        self.transmit()

    def on_view(self, view: View) -> None:
        """With a single server there are no views."""


class Server(StoreServer):
    """Given: it executes every Request that comes."""

    def handle(self, message: Request) -> None:
        result = self.execute(message.operation)
        self.medium.send(Reply(self.index, message.source, message.number, result))


class Retrying(System):
    roles = {Server: 1, Client: ...}


# -- task 2: execute exactly once


class OnceServer(StoreServer):
    """Keeps the results of writes. A get is simply executed again."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.results: dict[tuple[int, int], str | None] = {}

    def handle(self, message: Request) -> None:
        name = message.source, message.number
        result = self.results[name] if name in self.results else self.execute(message.operation)
        if message.operation.name != "get":
            self.results[name] = result
        self.medium.send(Reply(self.index, message.source, message.number, result))


class ExactlyOnce(System):
    roles = {OnceServer: 1, Client: ...}


# -- task 3: forget old answers


@dataclass
class Session:
    """The answers up to `settled` have arrived; `kept` has at most the one after them."""

    settled: int = 0
    kept: dict[int, str | None] = field(default_factory=dict)

    def settle(self, number: int) -> None:
        if number > self.settled:
            self.settled = number
            self.kept = {}


class ForgetfulServer(StoreServer):
    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.sessions: dict[int, Session] = defaultdict(Session)

    def handle(self, message: Request | Done) -> None:
        session = self.sessions[message.source]
        match message:
            case Done(number=number):
                session.settle(number)
            case Request(number=number, operation=operation) if number > session.settled:
                session.settle(number - 1)
                result = session.kept[number] if session.kept else self.execute(operation)
                if operation.name != "get":
                    session.kept[number] = result
                self.medium.send(Reply(self.index, message.source, number, result))


class PoliteClient(Client):
    """Releases each answer at once, and the last one a second time."""

    def call(self, operation: Operation) -> Any:
        result = super().call(operation)
        self.release()
        return result

    def close(self) -> None:
        self.release()

    def release(self) -> None:
        self.medium.send(Done(self.index, SERVER, self.number))


class Forgetful(System):
    roles = {ForgetfulServer: 1, PoliteClient: ...}


# -- task 4, a bonus: primary and backup


class Job(NamedTuple):
    client: int
    number: int
    operation: Operation


class Outcome(NamedTuple):
    number: int
    result: str | None


class Image(NamedTuple):
    store: dict[str, str]
    outcomes: dict[int, Outcome]


@dataclass
class Feed(MessageStub):
    """To the backup: items of this view by position. Position 0 is the state."""

    view: View
    items: dict[int, Image | Job]


@dataclass
class Fed(MessageStub):
    """To the primary: all positions below this one are executed."""

    view: View
    position: int


@dataclass
class Stream:
    """One end of the stream of a view: the next position to execute, and the items that wait."""

    position: int = 0
    items: dict[int, Image | Job] = field(default_factory=dict)

    def pop(self) -> Image | Job:
        self.position += 1
        return self.items.pop(self.position - 1)


class ViewServer(Service):
    """Reviews the view at each ping and at each missed deadline, and announces every change."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.view = FIRST_VIEW
        self.confirmed = FIRST_VIEW.number
        self.deadlines = dict.fromkeys(medium.ids_of(Replica), SILENT_AFTER)
        self.alarms = {replica: medium.timer(self.review) for replica in self.deadlines}

    def run(self) -> None:
        for alarm in self.alarms.values():
            alarm.start(SILENT_AFTER)
        super().run()

    def handle(self, message: Ping | WhichView) -> None:
        if isinstance(message, Ping):
            self.deadlines[message.source] = self.medium.now + SILENT_AFTER
            self.alarms[message.source].start(SILENT_AFTER)
            if (message.source, message.confirmed) == (self.view.primary, self.view.number):
                self.confirmed = message.confirmed
            self.review()
        self.medium.send(ViewIs(self.index, message.source, self.view))

    def review(self) -> None:
        number, primary, backup = self.view
        now = self.medium.now + 1e-9
        alive = [replica for replica, deadline in self.deadlines.items() if deadline > now]
        spare = next((replica for replica in alive if replica not in (primary, backup)), None)
        if backup is None:
            cast = primary, spare
        elif primary in alive and backup not in alive:
            cast = primary, spare
        elif primary not in alive and backup in alive and self.confirmed == number:
            cast = backup, spare
        else:
            return
        if cast != (primary, backup):
            self.view = View(number + 1, *cast)
            for replica in self.deadlines:
                self.medium.send(ViewIs(self.index, replica, self.view))


class Replica(StoreServer):
    """The primary streams requests to its backup without waiting; acknowledgements add up."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.view = FIRST_VIEW
        self.confirmed = FIRST_VIEW.number if index == FIRST_VIEW.primary else 0
        self.outcomes: dict[int, Outcome] = {}
        self.stream = Stream(position=1)
        self.ping_timer = medium.timer(self.ping)
        self.resend_timer = medium.timer(self.resend)

    @property
    def leads(self) -> bool:
        return self.view.primary == self.index

    def run(self) -> None:
        self.ping()
        super().run()

    def handle(self, message: Request | ViewIs | Feed | Fed) -> None:
        match message:
            case ViewIs(view=view):
                self.enter(view)
            case Feed(view=view):
                self.enter(view)
                if view == self.view:
                    self.on_feed(message)
            case Fed(view=self.view):
                self.on_fed(message.position)
            case Request() if self.leads:
                self.on_request(Job(message.source, message.number, message.operation))

    def ping(self) -> None:
        self.ping_timer.start(PING_EVERY)
        self.medium.send(Ping(self.index, SERVER, self.confirmed))

    def enter(self, view: View) -> None:
        if view.number <= self.view.number:
            return
        self.view, self.stream = view, Stream()
        self.resend_timer.cancel()
        if self.leads:
            self.push(Image(dict(self.store), dict(self.outcomes)))

    def on_request(self, job: Job) -> None:
        latest = self.outcomes.get(job.client, Outcome(0, None))
        if job.number == latest.number:
            self.medium.send(Reply(self.index, job.client, *latest))
        elif job.number > latest.number and job not in self.stream.items.values():
            self.push(job)

    def push(self, item: Image | Job) -> None:
        position = self.stream.position + len(self.stream.items)
        self.stream.items[position] = item
        if self.view.backup is None:
            self.on_fed(position + 1)
            return
        if not self.resend_timer.is_running:
            self.resend_timer.start(RESEND_EVERY)
        self.medium.send(Feed(self.index, self.view.backup, self.view, {position: item}))

    def resend(self) -> None:
        self.resend_timer.start(RESEND_EVERY)
        self.medium.send(Feed(self.index, self.view.backup, self.view, dict(self.stream.items)))

    def on_fed(self, position: int) -> None:
        while self.stream.position < position:
            item = self.stream.pop()
            if isinstance(item, Image):
                self.confirmed = self.view.number
            elif self.carry_out(item):
                self.medium.send(Reply(self.index, item.client, *self.outcomes[item.client]))
        if not self.stream.items:
            self.resend_timer.cancel()

    def on_feed(self, feed: Feed) -> None:
        stream = self.stream
        stream.items |= {at: item for at, item in feed.items.items() if at >= stream.position}
        while stream.position in stream.items:
            item = stream.pop()
            if isinstance(item, Image):
                self.store, self.outcomes = dict(item.store), dict(item.outcomes)
            else:
                self.carry_out(item)
        self.medium.send(Fed(self.index, feed.source, self.view, stream.position))

    def carry_out(self, job: Job) -> bool:
        """Execute a job if it is new, and say whether it was."""
        is_new = job.number > self.outcomes.get(job.client, Outcome(0, None)).number
        if is_new:
            self.outcomes[job.client] = Outcome(job.number, self.execute(job.operation))
        return is_new


class ViewClient(Client):
    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.view = FIRST_VIEW
        self.server = FIRST_VIEW.primary

    def on_timeout(self) -> None:
        self.medium.send(WhichView(self.index, SERVER))
        super().on_timeout()

    def on_view(self, view: View) -> None:
        """Turn to a new primary at once, if the budget of the call allows it."""
        if view.number <= self.view.number:
            return
        moved = view.primary != self.server
        self.view, self.server = view, view.primary
        if moved and self.open.sent <= 1 + (self.medium.now - self.open.began) / FIRST_TIMEOUT:
            self.open.timeout = FIRST_TIMEOUT
            self.transmit()


class PrimaryBackup(System):
    roles = {ViewServer: 1, Replica: 3, ViewClient: ...}
