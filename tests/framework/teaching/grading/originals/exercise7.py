"""A right solution of lecture 7 on the template of the original course."""

from emulators.Device import Device
from emulators.MessageStub import MessageStub

# given as in the original course: a vote that serves as election, answer and announcement


class Vote(MessageStub):
    def __init__(self, sender, destination, vote, decided):
        super().__init__(sender, destination)
        self._vote = vote
        self._decided = decided

    def vote(self):
        return self._vote

    def decided(self):
        return self._decided


class Bully(Device):
    def __init__(self, index, number_of_devices, medium):
        super().__init__(index, number_of_devices, medium)
        self._leader = None
        self._shut_up = False
        self._election = False

    def largest(self):
        return self.index == max(self.medium.ids)

    def run(self):
        self.start_election()
        quiet = 0
        while self._leader is None:
            self.medium.wait_for_next_round()
            quiet += 1
            for ingoing in self.medium.receive_all():
                if ingoing.decided():
                    self._leader = ingoing.vote()
                elif ingoing.source < self.index:
                    self.medium.send(Vote(self.index, ingoing.source, self.index, False))
                else:
                    self._shut_up = True
                    quiet = 0
            if self._leader is None and quiet > (60 if self._shut_up else 20):
                if self._shut_up:
                    self._shut_up = False
                    self.start_election()
                else:
                    self.announce()
                quiet = 0

    def start_election(self):
        self._election = True
        if self.largest():
            self.announce()
        for i in self.medium.ids:
            if i > self.index:
                self.medium.send(Vote(self.index, i, self.index, False))

    def announce(self):
        self._leader = self.index
        for i in self.medium.ids:
            if i != self.index:
                self.medium.send(Vote(self.index, i, self.index, True))

    def print_result(self):
        print(f"Leader seen from {self._id} is {self._leader}")
