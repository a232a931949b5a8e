"""Lecture 17, reference solution: remote procedure calls.

    Retrying        The client numbers its requests and resends each one until it gets a reply.
    ExactlyOnce     The server saves every result.
    Forgetful       The server keeps one number and at most one result for each client.
    PrimaryBackup   Two such servers hold the store, and a view server chooses which two.

One number per client is enough because a client makes one call at a time and its numbers increase.
A request with a lower number than the latest is therefore a duplicate that nobody is waiting for.

No completed operation is lost. The primary replies only after its backup has executed the request,
and only the backup of a confirmed view, which has the whole state, can become the primary. The new
primary ignores updates from the old one, so the old one cannot complete any new requests.
"""

from dataclasses import dataclass
from typing import Any

from emulators.api.students import Medium, MessageStub, System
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

# All times are in seconds.
TIMEOUT = 0.5  # the time to wait for a reply (rule 3)
PING_EVERY = 0.3  # the time between pings (rule 8)
DEAD_AFTER = 1.0  # a replica is silent after this long without a ping (rule 8)


# Task 1: retry


class Client(Application):
    """Resends each request until the reply with the same number arrives (rules 1 to 3)."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.number = 0
        self.server = SERVER

    def call(self, operation: Operation) -> str | None:
        self.number += 1
        while True:
            self.medium.send(Request(self.index, self.server, self.number, operation))
            # Wait until a fixed deadline so that old replies cannot postpone the retry.
            deadline = self.medium.now + TIMEOUT
            while message := self.medium.wait_for_message(max(0, deadline - self.medium.now)):
                if isinstance(message, Reply) and message.number == self.number:
                    return message.result
                self.on_other_message(message)
            self.on_timeout()

    def on_other_message(self, message: Any) -> None:
        """Ignore any message other than the expected reply (rule 2)."""

    def on_timeout(self) -> None:
        """Prepare to resend a request. Only `ViewClient` has anything to do here."""


class Retrying(System):
    roles = {Server: 1, Client: ...}


# Task 2: exactly once


class OnceServer(StoreServer):
    """Saves every result, keyed by client and request number (rules 5 and 6)."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.results: dict[tuple[int, int], str | None] = {}

    def handle(self, message: Request) -> None:
        request_id = (message.source, message.number)
        if request_id not in self.results:
            self.results[request_id] = self.execute(message.operation)
        result = self.results[request_id]
        self.medium.send(Reply(self.index, message.source, message.number, result))


class ExactlyOnce(System):
    roles = {OnceServer: 1, Client: ...}


# Task 3: forget


class ForgetfulServer(StoreServer):
    """Keeps each client's latest request number. Forgets a result once it is delivered (rule 7)."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        # The number and result of each client's latest request
        self.latest: dict[int, int] = {}
        self.results: dict[int, str | None] = {}

    def handle(self, message: Any) -> None:
        if isinstance(message, Done):
            # Keep the number, or a late duplicate would look like a new request.
            self.results.pop(message.source, None)
        else:
            self.execute_once(message)
            self.send_reply(message)

    def is_new(self, request: Request) -> bool:
        return request.number > self.latest.get(request.source, 0)

    def execute_once(self, request: Request) -> None:
        if self.is_new(request):
            self.latest[request.source] = request.number
            self.results[request.source] = self.execute(request.operation)

    def send_reply(self, request: Request) -> None:
        """Send the result of a request, unless the client is known to have it already."""
        client = request.source
        if request.number == self.latest.get(client) and client in self.results:
            self.medium.send(Reply(self.index, client, request.number, self.results[client]))

    def appearance(self) -> dict[str, Any]:
        table = {f"for {client}": f"#{number}" for client, number in sorted(self.latest.items())}
        for client, result in self.results.items():
            table[f"for {client}"] += f" {result!r}"
        return {"values": table}


class PoliteClient(Client):
    """Acknowledges its last result with `Done`, since no later request will do so (rule 4)."""

    def close(self) -> None:
        self.medium.send(Done(self.index, SERVER, self.number))


class Forgetful(System):
    roles = {ForgetfulServer: 1, PoliteClient: ...}


# Task 4: primary and backup


class ViewServer(Service):
    """Chooses the view and replaces silent replicas (rules 8 to 12)."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.view = FIRST_VIEW
        self.confirmed = FIRST_VIEW.number  # the latest view that its primary has confirmed
        self.last_ping = dict.fromkeys(medium.ids_of(Replica), 0.0)

    def handle(self, message: Ping | WhichView) -> None:
        if isinstance(message, Ping):
            self.last_ping[message.source] = self.medium.now
            self.confirmed = max(self.confirmed, message.confirmed)
            self.view = self.next_view()
        self.medium.send(ViewIs(self.index, message.source, self.view))

    def next_view(self) -> View:
        """Return the next view, or the current view if no change is needed."""
        number, primary, backup = self.view
        now = self.medium.now
        alive = [replica for replica, ping in self.last_ping.items() if now - ping < DEAD_AFTER]
        spares = [replica for replica in alive if replica not in (primary, backup)]
        spare = spares[0] if spares else None

        # Rule 10: only the backup of a confirmed view is sure to have the whole state.
        if primary not in alive and backup in alive and self.confirmed == number:
            return View(number + 1, backup, spare)
        # Rules 11 and 12. If there is neither a backup nor a spare, there is nothing to change.
        if primary in alive and backup not in alive and spare != backup:
            return View(number + 1, primary, spare)
        return self.view


@dataclass
class State:
    """Everything a replica needs to take over (rule 14)."""

    store: dict[str, str]
    latest: dict[int, int]
    results: dict[int, str | None]


@dataclass
class Update(MessageStub):
    """A step for the backup. Step 0 of a view is the state, and each later step is a request."""

    view: int
    step: int
    content: State | Request


@dataclass
class Updated(MessageStub):
    """The backup's acknowledgment of a step."""

    view: int
    step: int


class Replica(ForgetfulServer):
    """A primary, a backup or a spare (rules 13 to 16).

    The primary has at most one unacknowledged step at a time, so both replicas apply the same steps
    in the same order.
    """

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.view = FIRST_VIEW
        self.confirmed = 0
        self.step = 1  # the next step; the first view needs no state transfer, so it skips step 0
        self.pending: State | Request | None = None  # the step awaiting acknowledgment
        self.waiting: dict[int, Request] = {}  # each client's next request

    def appearance(self) -> dict[str, Any]:
        return {}  # The visualization already shows the view and the store.

    def run(self) -> None:
        self.tick()
        super().run()

    def tick(self) -> None:
        """Ping the view server (rule 8) and resend the pending step (rule 16)."""
        self.medium.send(Ping(self.index, SERVER, self.confirmed))
        self.send_update()
        self.medium.set_timer(PING_EVERY, self.tick)

    def handle(self, message: Any) -> None:
        if isinstance(message, ViewIs):
            self.enter_view(message.view)
        elif isinstance(message, Request):
            self.on_request(message)
        elif message.view != self.view.number:
            return  # An Update or Updated counts only in the view in which it was sent (rule 16).
        elif isinstance(message, Update):
            self.on_update(message)
        elif message.step == self.step:
            self.finish_step()
        self.serve_waiting_requests()

    def enter_view(self, view: View) -> None:
        """Enter a newer view (rule 13). Its primary starts with a state transfer (rule 14)."""
        if view.number > self.view.number:
            self.view = view
            self.step = 0
            self.pending = None  # It is safe to abandon a request because the client will retry.
            if view.primary == self.index:
                self.start_step(State(self.store, self.latest, self.results))
            else:
                self.waiting.clear()

    def apply_step(self, content: State | Request) -> None:
        if isinstance(content, State):
            self.store = content.store
            self.latest = content.latest
            self.results = content.results
        else:
            self.execute_once(content)
        self.step += 1

    # The backup

    def on_update(self, update: Update) -> None:
        """Apply and acknowledge the next step, or just acknowledge a duplicate (rule 16)."""
        if update.step == self.step:
            self.apply_step(update.content)
        self.medium.send(Updated(self.index, update.source, update.view, update.step))

    # The primary

    def on_request(self, request: Request) -> None:
        if self.view.primary == self.index:
            self.waiting[request.source] = request

    def serve_waiting_requests(self) -> None:
        """Serve requests in order of arrival until one has to wait for the backup (rule 15)."""
        while self.pending is None and self.waiting:
            first_client = next(iter(self.waiting))
            request = self.waiting.pop(first_client)
            if self.is_new(request):
                self.start_step(request)
            else:
                self.send_reply(request)

    def start_step(self, content: State | Request) -> None:
        self.pending = content
        if self.view.backup is None:
            self.finish_step()
        self.send_update()

    def send_update(self) -> None:
        if self.pending is not None:
            view = self.view
            self.medium.send(Update(self.index, view.backup, view.number, self.step, self.pending))

    def finish_step(self) -> None:
        """Apply the pending step, now that the backup has it or there is no backup."""
        content = self.pending
        assert content is not None
        self.pending = None
        self.apply_step(content)
        self.confirmed = self.view.number
        if isinstance(content, Request):
            self.send_reply(content)


class ViewClient(Client):
    """Asks the view server for the current view whenever a request times out (rule 17)."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.server = FIRST_VIEW.primary

    def on_timeout(self) -> None:
        self.medium.send(WhichView(self.index, SERVER))

    def on_other_message(self, message: Any) -> None:
        if isinstance(message, ViewIs):
            self.server = message.view.primary


class PrimaryBackup(System):
    roles = {ViewServer: 1, Replica: 3, ViewClient: ...}
