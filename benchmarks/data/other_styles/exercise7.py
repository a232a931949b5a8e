"""Lecture 7, as a state machine with `match` and a table of timeouts."""

from enum import Enum, auto

from emulators.api.students import Device, Medium
from lectures.lecture07_bully.given import Vote

# Keep these names unchanged. The grader depends on them:
# Vote, STARTER, FAILED, Bully, Bully._leader

# To override a constant for a single run, use an option such as --set FAILED=4.
STARTER = 0  # the device that starts the first election, or -1 for all devices at once
FAILED = -1  # a device that is down from the start, or -1 for none
PATIENCE = 25  # the number of rounds to wait for an answer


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

    def largest(self) -> bool:
        """Return True if this device has the largest index of all devices, alive or not."""
        return self.index == max(self.medium.ids)

    def run(self) -> None:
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

    def print_result(self) -> None:
        result = "knows no leader" if self._leader is None else f"the leader is {self._leader}"
        print(f"Device {self.index}: {result}")
