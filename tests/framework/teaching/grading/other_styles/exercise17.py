"""Lecture 17 in another style: polling, backoff, an acknowledgement for each reply, refusals."""

import copy
import random
from collections import deque

from emulators.api.students import MessageStub, System
from lectures.lecture17_rpc.given import (
    FIRST_VIEW,
    Done,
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

OPERATIONS = 4
PAUSE = 0.0


class Client(StoreClient):
    seq, target = 100, 0

    def run(self):
        self.work(OPERATIONS, PAUSE, random.choice)

    def call(self, operation):
        self.seq += 1
        patience, due = 0.25, -1
        while True:
            if self.medium.now >= due:
                self.ask(operation, again=due >= 0)
                due, patience = self.medium.now + patience, min(2, 2 * patience)
            self.medium.wait_for_next_round()
            mail = self.medium.receive_all()
            self.look_at(mail)
            for letter in mail:
                if isinstance(letter, Reply) and letter.number == self.seq:
                    return letter.result

    def ask(self, operation, again):
        self.medium.send(Request(self.index, self.target, self.seq, operation))

    def look_at(self, mail):
        pass


class Server(StoreServer):
    def handle(self, m):
        self.medium.send(Reply(self.index, m.source, m.number, self.execute(m.operation)))


class Retrying(System):
    roles = {Server: 1, Client: ...}


class Session:
    __slots__ = ("reply", "seq")

    def __init__(self):
        self.seq, self.reply = -1, None


class OnceServer(StoreServer):
    def __init__(self, *given):
        super().__init__(*given)
        self.sessions = [Session() for _ in self.medium.ids]
        self.recent = deque(maxlen=50)

    def handle(self, m):
        self.recent.append(m.number)
        session = self.sessions[m.source]
        if isinstance(m, Done):
            if m.number == session.seq:
                session.reply = None
        elif m.operation.name == "get":
            self.medium.send(Reply(self.index, m.source, m.number, self.execute(m.operation)))
            if m.number > session.seq:
                session.seq, session.reply = m.number, None
        else:
            self.apply(m)
            if m.number == session.seq and session.reply:
                self.medium.send(Reply(self.index, m.source, m.number, session.reply[0]))

    def apply(self, m):
        session = self.sessions[m.source]
        if m.number > session.seq:
            session.seq, session.reply = m.number, [self.execute(m.operation)]


class ExactlyOnce(System):
    roles = {OnceServer: 1, Client: ...}


class PoliteClient(Client):
    def look_at(self, mail):
        for letter in mail:
            self.medium.send(Done(self.index, 0, letter.number))


class Forgetful(System):
    roles = {OnceServer: 1, PoliteClient: ...}


class ViewServer(Service):
    def run(self):
        self.view, self.ok, self.age = FIRST_VIEW, True, {1: 0, 2: 0, 3: 0}
        self.medium.set_timer(0.5, self.check)
        super().run()

    def check(self):
        self.medium.set_timer(0.5, self.check)
        self.age = {replica: age + 1 for replica, age in self.age.items()}
        up = [replica for replica, age in self.age.items() if age < 4]
        n, p, b = self.view
        if p not in up:
            if not (self.ok and b in up):
                return
            p, b = b, None
        if b not in up:
            b = max((replica for replica in up if replica != p), default=None)
        if (n, p, b) != self.view:
            self.view, self.ok = View(n + 1, p, b), False

    def handle(self, m):
        if isinstance(m, Ping):
            self.age[m.source] = 0
            self.ok = self.ok or (m.confirmed, m.source) == self.view[:2]
        self.medium.send(ViewIs(self.index, m.source, self.view))


class Note(MessageStub):
    def __init__(self, sender, destination, kind, tag=None, load=None):
        super().__init__(sender, destination)
        self.kind, self.tag, self.load = kind, tag, load


class Replica(OnceServer):
    """Blocks while it waits for the backup, and sends the state in the first view, too."""

    def run(self):
        self.view, self.synced, self.count, self.seen = FIRST_VIEW, 0, 0, (0, 0)
        self.queue, self.next_ping = deque(), 0
        while True:
            view = self.view
            if view.primary == self.index and self.synced < view.number:
                if self.tell_backup("state", (self.store, self.sessions)):
                    self.synced = view.number
            elif view.primary == self.index and self.queue:
                m = self.queue.popleft()
                if self.tell_backup("request", m):
                    self.apply(m)
                    if m.number == self.sessions[m.source].seq:
                        result = self.sessions[m.source].reply[0]
                        self.medium.send(Reply(self.index, m.source, m.number, result))
            else:
                self.listen()

    def tell_backup(self, kind, load):
        view, due = self.view, -1
        self.count += 1
        tag = (view.number, self.count)
        while self.view == view and view.backup is not None:
            if self.medium.now >= due:
                self.medium.send(Note(self.index, view.backup, kind, tag, load))
                due = self.medium.now + 0.5
            if self.listen() == tag:
                return True
        return self.view == view

    def listen(self):
        if self.medium.now >= self.next_ping:
            self.medium.send(Ping(self.index, 0, self.synced))
            self.next_ping = self.medium.now + 0.4
        m = self.medium.wait_for_message(0.1)
        if isinstance(m, ViewIs):
            self.view = max(self.view, m.view)
        elif isinstance(m, Request) and self.view.primary != self.index:
            self.medium.send(Note(self.index, m.source, "not me"))
        elif isinstance(m, Request):
            if all((m.source, m.number) != (old.source, old.number) for old in self.queue):
                self.queue.append(m)
        elif m and m.kind == "ok":
            return m.tag
        elif m and m.tag[0] == self.view.number:
            if m.tag > self.seen and m.kind == "state":
                self.store, self.sessions = copy.deepcopy(m.load)
            elif m.tag > self.seen:
                self.apply(m.load)
            self.seen = max(self.seen, m.tag)
            self.medium.send(Note(self.index, m.source, "ok", m.tag))
        return None


class ViewClient(Client):
    view, target = FIRST_VIEW, 1

    def ask(self, operation, again):
        if again:
            self.medium.send(WhichView(self.index, 0))
        super().ask(operation, again)

    def look_at(self, mail):
        self.view = max([self.view, *(m.view for m in mail if isinstance(m, ViewIs))])
        self.target = self.view.primary


class PrimaryBackup(System):
    roles = {ViewServer: 1, Replica: 3, ViewClient: ...}
