"""Lecture 7, as a state machine with `match` and a table of timeouts."""

from enum import Enum, auto

from emulators.Device import Device
from emulators.Medium import Medium
from emulators.MessageStub import MessageStub

# Each of these can be changed for a run: --set STARTER=3
# Keep the names STARTER and FAILED: the grader reads them.
STARTER = 0  # the device that notices first that there is no leader; -1: all at the same time
FAILED = -1  # the device that has failed and does nothing; -1: all are alive
PATIENCE = 25  # rounds of silence after which the larger devices count as failed


class Vote(MessageStub):  # the grader reads this, with its two fields
    """An election, an answer or the announcement of a coordinator: see the table above."""

    def __init__(self, sender: int, destination: int, vote: int, decided: bool):
        super().__init__(sender, destination)
        self._vote = vote
        self._decided = decided

    def vote(self):
        return self._vote

    def decided(self):
        return self._decided

    def __str__(self):
        if self._decided:
            meaning = f"coordinator is {self._vote}"
        else:
            meaning = "election" if self.source < self.destination else "answer"
        return f"Vote {self.source} -> {self.destination}: {meaning}"


class Phase(Enum):
    IDLE = auto()
    ASKING = auto()
    OUTRANKED = auto()


class Bully(Device):
    """The Bully algorithm."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self._leader = None
        self._silence = 0
        self.phase = Phase.IDLE

    def largest(self):
        """Whether no device has a larger index than this one."""
        return self.index == max(self.medium.ids)

    def run(self):
        if self.index == FAILED:
            return
        if STARTER in (self.index, -1):
            self.start_election()
        while self._leader is None:
            self.medium.wait_for_next_round()
            for vote in self.medium.receive_all():
                self.handle_vote(vote)
            self._silence += 1
            self.check_silence()

    def enter(self, phase):
        self.phase = phase
        self._silence = 0

    def send_where(self, wanted, decided):
        for other in filter(wanted, self.medium.ids):
            self.medium.send(Vote(self.index, other, self.index, decided))

    def take_over(self):
        self._leader = self.index
        self.send_where(lambda other: other < self.index, True)

    def start_election(self):
        self.enter(Phase.ASKING)
        self.send_where(lambda other: other > self.index, False)
        if self.largest():
            self.take_over()

    def handle_vote(self, message: Vote):
        match message.decided(), message.source < self.index:
            case True, _:
                self._leader = message.vote()
            case False, True:
                self.medium.send(Vote(self.index, message.source, self.index, False))
                if self.phase is Phase.IDLE and self._leader is None:
                    self.start_election()
            case False, False:
                self.enter(Phase.OUTRANKED)

    def check_silence(self):
        limit, action = {
            Phase.IDLE: (4 * PATIENCE, self.start_election),
            Phase.ASKING: (PATIENCE, self.take_over),
            Phase.OUTRANKED: (3 * PATIENCE, self.start_election),
        }[self.phase]
        if self._leader is None and self._silence > limit:
            action()

    def print_result(self):
        leader = "knows no leader" if self._leader is None else f"the leader is {self._leader}"
        print(f"Device {self.index}: {leader}")
