"""A right solution of lecture 4 on the template of the original course."""

import enum
import math

from emulators.Device import Device, WorkerDevice
from emulators.MessageStub import MessageStub

# given as in the original course: algorithms that assert what they rely on, some of which take one
# message a round, and results that read an attribute which nobody has set


class Type(enum.Enum):
    REQUEST = 0
    RELEASE = 1
    GRANT = 2


class MutexMessage(MessageStub):
    def __init__(self, sender, destination, message_type, stamp=0):
        super().__init__(sender, destination)
        self._type = message_type
        self._stamp = stamp

    def stamp(self):
        return self._stamp

    def is_request(self):
        return self._type == Type.REQUEST

    def is_grant(self):
        return self._type == Type.GRANT

    def is_release(self):
        return self._type == Type.RELEASE


class Centralised:
    def __new__(cls, index, number_of_devices, medium):
        if index == 0:
            return Coordinator(index, number_of_devices, medium)
        else:
            return Requester(index, number_of_devices, medium)


class Coordinator(Device):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self._granted = None
        self._waiting = []

    def run(self):
        while True:
            for ingoing in self.medium.receive_all():
                if ingoing.is_request():
                    self._waiting.append(ingoing.source)
                elif ingoing.is_release():
                    assert self._granted == ingoing.source
                    self._granted = None
                if len(self._waiting) > 0 and self._granted is None:
                    self._granted = self._waiting.pop(0)
                    self.medium.send(MutexMessage(self.index, self._granted, Type.GRANT))
            self.medium.wait_for_next_round()

    def print_result(self):
        print("Coordinator Terminated")


class Requester(WorkerDevice):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self._requested = False

    def run(self):
        while True:
            ingoing = self.medium.receive()
            if ingoing is not None and ingoing.is_grant():
                assert self._requested
                self.do_work()
                self._requested = False
                self.medium.send(MutexMessage(self.index, 0, Type.RELEASE))
            if self.has_work and not self._requested:
                self._requested = True
                self.medium.send(MutexMessage(self.index, 0, Type.REQUEST))
            self.medium.wait_for_next_round()

    def print_result(self):
        print(f"Requester {self.index} Terminated with request? {self._requests}")


class State(enum.Enum):
    HELD = 0
    WANTED = 1
    RELEASED = 3


class RicartAgrawala(WorkerDevice):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self._state = State.RELEASED
        self._time = 0
        self._asked_at = 0
        self._waiting = []
        self._grants = 0

    def run(self):
        while True:
            if self.has_work and self._state == State.RELEASED:
                self._state = State.WANTED
                self._time += 1
                self._asked_at = self._time
                for id in self.medium.ids:
                    if id != self.index:
                        self.medium.send(MutexMessage(self.index, id, Type.REQUEST, self._time))
            for ingoing in self.medium.receive_all():
                self._time = max(self._time, ingoing.stamp()) + 1
                if ingoing.is_grant():
                    self.handle_grant()
                else:
                    self.handle_request(ingoing)
            self.medium.wait_for_next_round()

    def handle_request(self, message):
        mine = (self._asked_at, self.index)
        if self._state == State.WANTED and mine < (message.stamp(), message.source):
            self._waiting.append(message.source)
        else:
            self.medium.send(MutexMessage(self.index, message.source, Type.GRANT, self._time))

    def handle_grant(self):
        self._grants += 1
        if self._grants == self.number_of_devices - 1:
            self._state = State.HELD
            self.do_work()
            self._grants = 0
            self._state = State.RELEASED
            for id in self._waiting:
                self.medium.send(MutexMessage(self.index, id, Type.GRANT, self._time))
            self._waiting.clear()


class Maekawa(WorkerDevice):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self._state = State.RELEASED
        self._waiting = []
        self._voted = False
        self._grants = 0
        self._voting_set = set()
        width = math.ceil(math.sqrt(number_of_devices))
        for i in range(number_of_devices):
            if i % width == index % width or i // width == index // width:
                self._voting_set.add(i)
        self._voting_set.add(0)

    def run(self):
        while True:
            ingoing = self.medium.receive()
            if ingoing is not None:
                if ingoing.is_grant():
                    self.handle_grant()
                elif ingoing.is_request():
                    self._waiting.append(ingoing.source)
                elif ingoing.is_release():
                    self._voted = False
                if self._waiting and not self._voted:
                    self._voted = True
                    nxt = self._waiting.pop(0)
                    self.medium.send(MutexMessage(self.index, nxt, Type.GRANT))
            if self.has_work and self._state == State.RELEASED:
                self._state = State.WANTED
                for id in self._voting_set:
                    self.medium.send(MutexMessage(self.index, id, Type.REQUEST))
            self.medium.wait_for_next_round()

    def handle_grant(self):
        self._grants += 1
        if self._grants == len(self._voting_set):
            self.do_work()
            self._grants = 0
            self._state = State.RELEASED
            for id in self._voting_set:
                self.medium.send(MutexMessage(self.index, id, Type.RELEASE))


class SKToken(MessageStub):
    def __init__(self, sender, destination, queue, ln):
        super().__init__(sender, destination)
        self._queue = queue
        self._ln = ln

    def queue(self):
        return self._queue

    def ln(self):
        return self._ln


class SuzukiKasami(WorkerDevice):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self._rn = [0 for _ in range(0, number_of_devices)]
        self._token = ([], [0 for _ in range(0, number_of_devices)]) if index == 0 else None
        self._requested = False

    def run(self):
        while True:
            self.handle_messages()
            if self.has_work and not self._requested:
                self._requested = True
                self._rn[self.index] += 1
                stamp = self._rn[self.index]
                for id in self.medium.ids:
                    if id != self.index and self._token is None:
                        self.medium.send(MutexMessage(self.index, id, Type.REQUEST, stamp))
            if self._token is not None:
                if self._requested:
                    self.do_work()
                    self._requested = False
                    self._token[1][self.index] = self._rn[self.index]
                    self.handle_messages()
                self.pass_on()
            self.medium.wait_for_next_round()

    def handle_messages(self):
        for ingoing in self.medium.receive_all():
            if isinstance(ingoing, SKToken):
                self._token = (ingoing.queue(), ingoing.ln())
            else:
                self._rn[ingoing.source] = max(self._rn[ingoing.source], ingoing.stamp())

    def pass_on(self):
        (queue, ln) = self._token
        for id in self.medium.ids:
            if ln[id] + 1 == self._rn[id] and id not in queue:
                queue.append(id)
        if len(queue) > 0:
            nxt = queue.pop(0)
            self._token = None
            self.medium.send(SKToken(self.index, nxt, queue, ln))


class Vote(MessageStub):
    def __init__(self, sender, destination, vote, decided):
        super().__init__(sender, destination)
        self._vote = vote
        self._decided = decided

    def vote(self):
        return self._vote

    def decided(self):
        return self._decided


class ChangRoberts(Device):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self._leader = None

    def run(self):
        nxt = (self.index + 1) % self.number_of_devices
        self.medium.send(Vote(self.index, nxt, self.index, False))
        while self._leader is None:
            for ingoing in self.medium.receive_all():
                if ingoing.decided() or ingoing.vote() == self.index:
                    self._leader = ingoing.vote()
                    if nxt != self._leader:
                        self.medium.send(Vote(self.index, nxt, self._leader, True))
                elif ingoing.vote() > self.index:
                    self.medium.send(Vote(self.index, nxt, ingoing.vote(), False))
            self.medium.wait_for_next_round()

    def print_result(self):
        print(f"Leader seen from {self._id} is {self._leader}")
