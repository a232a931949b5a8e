"""A right token ring with heartbeats, written into the original course's own `TokenRing`."""

from emulators.Device import WorkerDevice
from emulators.MessageStub import MessageStub


class Token(MessageStub):
    pass


class Heartbeat(MessageStub):
    def __init__(self, sender, destination, has_token):
        super().__init__(sender, destination)
        self.has_token = has_token


class TokenRing(WorkerDevice):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self._has_token = index == 0
        self._last_heard = dict.fromkeys(range(number_of_devices), 0)
        self._token_seen = 0

    def run(self):
        for now in range(10_000):
            self.listen(now)
            alive = [other for other, heard in self._last_heard.items() if now - heard < 10]
            if now - self._token_seen > 12 and self.index == alive[0]:
                self._has_token = True
            if now % 4 == 0 or self._has_token:
                for other in self.medium.ids:
                    self.medium.send(Heartbeat(self.index, other, self._has_token))
            if self._has_token:
                self.use_token(alive)
            self.medium.wait_for_next_round()

    def listen(self, now):
        self._last_heard[self.index] = now
        for message in self.medium.receive_all():
            self._last_heard[message.source] = now
            if isinstance(message, Token):
                self._has_token = True
            if self._has_token or message.has_token:
                self._token_seen = now

    def use_token(self, alive):
        if self.has_work:
            self.do_work()
        self._has_token = False
        successor = alive[(alive.index(self.index) + 1) % len(alive)]
        self.medium.send(Token(self.index, successor))

    def print_result(self):
        print(f"Token Ring {self.index} Terminated")
