from collections import deque

from emulators.api.students import Device, Medium, MessageStub, WorkerDevice


class Mail(MessageStub):
    def __init__(self, sender, destination, what, number=0, extra=None):
        super().__init__(sender, destination)
        self.what, self.number, self.extra = what, number, extra

    def __str__(self):
        return f"{self.what} {self.number}: {self.source}->{self.destination}"


class Centralised(WorkerDevice):
    """one class for both roles; the coordinator does not work"""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.line = deque()
        self.busy = False

    def run(self):
        self.serve() if self.index == 0 else self.work()

    def serve(self):
        while True:
            m = self.medium.wait_for_message()
            if m.what == "want":
                self.line.append(m.source)
            else:
                self.busy = False
            if self.line and not self.busy:
                self.busy = True
                self.medium.send(Mail(0, self.line.popleft(), "go"))

    def work(self):
        while True:
            while not self.has_work:
                self.medium.wait_for_next_round()
            self.medium.send(Mail(self.index, 0, "want"))
            self.medium.wait_for_message()
            self.do_work()
            self.medium.send(Mail(self.index, 0, "done"))


class TokenRing(WorkerDevice):
    """blocks until the token comes"""

    def run(self):
        after = (self.index + 1) % self.number_of_devices
        if self.index == 0:
            self.medium.send(Mail(0, 0, "token"))
        while True:
            token = self.medium.wait_for_message()
            if self.has_work:
                self.do_work()
            token.source, token.destination = self.index, after
            self.medium.send(token)


class RicartAgrawala(WorkerDevice):
    """With the saving of Roucairol and Carvalho: a permission lasts until the other one asks."""

    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.clock = 0
        self.mine = None
        self.permission = set()
        self.later = set()

    def ask(self, other):
        self.medium.send(Mail(self.index, other, "may I?", self.mine[0]))

    def run(self):
        others = set(self.medium.ids) - {self.index}
        while True:
            for m in self.medium.receive_all():
                self.clock = max(self.clock, m.number)
                if m.what == "yes":
                    self.permission.add(m.source)
                elif self.mine and self.mine < (m.number, m.source):
                    self.later.add(m.source)
                else:
                    had = m.source in self.permission
                    self.permission.discard(m.source)
                    self.medium.send(Mail(self.index, m.source, "yes", self.clock))
                    if had and self.mine:
                        self.ask(m.source)
            if self.mine is None and self.has_work:
                self.clock += 1
                self.mine = (self.clock, self.index)
                for other in others - self.permission:
                    self.ask(other)
            if self.mine and self.permission == others:
                self.do_work()
                self.mine = None
                for other in self.later:
                    self.permission.discard(other)
                    self.medium.send(Mail(self.index, other, "yes", self.clock))
                self.later.clear()
            self.medium.wait_for_next_round()


class SuzukiKasami(WorkerDevice):
    """No queue in the token: the next one clockwise that waits gets it."""

    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.rn = {i: 0 for i in medium.ids}
        self.served = {i: 0 for i in medium.ids} if index == 0 else None
        self.waits = False

    def listen(self):
        for m in self.medium.receive_all():
            if m.what == "token":
                self.served = m.extra
            else:
                self.rn[m.source] = max(self.rn[m.source], m.number)

    def run(self):
        while True:
            self.listen()
            if not self.waits and self.has_work:
                self.waits = True
                self.rn[self.index] += 1
                if self.served is None:
                    for i in self.medium.ids:
                        if i != self.index:
                            self.medium.send(Mail(self.index, i, "request", self.rn[self.index]))
            if self.served is not None:
                if self.waits:
                    self.do_work()
                    self.waits = False
                    self.served[self.index] = self.rn[self.index]
                    self.listen()
                self.pass_on()
            self.medium.wait_for_next_round()

    def pass_on(self):
        n = self.number_of_devices
        for step in range(1, n):
            i = (self.index + step) % n
            if self.rn[i] > self.served[i]:
                self.medium.send(Mail(self.index, i, "token", 0, self.served))
                self.served = None
                return


class HeartbeatTokenRing(WorkerDevice):
    """The simplest that works: everybody beats in every round, and says whether it has the token."""

    GONE = 40

    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self._has_token = index == 0
        self.seen = [0] * number_of_devices
        self.turn = 0
        self.token_seen = 0

    def alive(self):
        return [
            i for i in self.medium.ids if i == self.index or self.turn - self.seen[i] < self.GONE
        ]

    def run(self):
        while True:
            self.turn += 1
            for m in self.medium.receive_all():
                self.seen[m.source] = self.turn
                if m.what == "token":
                    self._has_token = True
                if m.what == "token" or m.extra:
                    self.token_seen = self.turn
            if self.turn - self.token_seen > self.GONE and self.alive()[0] == self.index:
                self._has_token = True
            for i in self.medium.ids:
                if i != self.index:
                    self.medium.send(Mail(self.index, i, "alive", 0, self._has_token))
            if self._has_token:
                self.token_seen = self.turn
                if self.has_work:
                    self.do_work()
                ring = self.alive()
                after = ring[(ring.index(self.index) + 1) % len(ring)]
                if after != self.index:
                    self._has_token = False
                    self.medium.send(Mail(self.index, after, "token"))
            self.medium.wait_for_next_round()


class ChangRoberts(Device):
    """Votes go to the left; the leader does not wait for its own announcement."""

    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.chief = None

    def run(self):
        left = (self.index - 1) % self.number_of_devices
        best = self.index
        self.medium.send(Mail(self.index, left, "vote", best))
        while self.chief is None:
            m = self.medium.wait_for_message()
            if m.what == "chief" or m.number == self.index:
                self.chief = m.number
                if left != self.chief:
                    self.medium.send(Mail(self.index, left, "chief", self.chief))
            elif m.number > best:
                best = m.number
                self.medium.send(Mail(self.index, left, "vote", best))

    def print_result(self):
        print(f"{self.index}: {self.chief}")


class Bully(Device):
    """As in the textbook: an answer takes two rounds, so three of silence are enough."""

    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self.chief = None

    def run(self):
        for other in range(self.index + 1, self.number_of_devices):
            self.medium.send(Mail(self.index, other, "election"))
        patience = 3
        while self.chief is None:
            self.medium.wait_for_next_round()
            patience -= 1
            for m in self.medium.receive_all():
                if m.what == "chief":
                    self.chief = m.source
                elif m.what == "answer":
                    patience = 10
                else:
                    self.medium.send(Mail(self.index, m.source, "answer"))
            if self.chief is None and patience == 0:
                self.chief = self.index
                for other in range(self.index):
                    self.medium.send(Mail(self.index, other, "chief"))

    def print_result(self):
        print(f"I am {self.index}, {self.chief} leads")
