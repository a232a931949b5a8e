"""Lecture 7: replication and the Bully election algorithm.

When the primary of a replicated service fails, the backups must elect a new one. The Bully
algorithm elects the surviving device with the largest index.

Write `start_election`, `handle_vote` and `check_silence` in `Bully` (task 3). Search for TODO.

Run it:
    python3 exercise_runner.py --lecture 7 --algorithm Bully --type sync --devices 5

The rules and tasks are in docs/lectures/07.md.
The `Vote` message is provided in lectures/lecture07_bully/given.py.
"""

from emulators.api.students import Device, Medium, MessageStub
from lectures.lecture07_bully.given import Vote

# Keep these names unchanged. The grader depends on them:
# Vote, STARTER, FAILED, Bully, Bully._leader

# To override a constant for a single run, use an option such as --set FAILED=4.
STARTER = 0  # the device that starts the first election, or -1 for all devices at once
FAILED = -1  # a device that is down from the start, or -1 for none
PATIENCE = 25  # the number of rounds to wait for an answer


class Bully(Device):
    """A device that takes part in an election."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self._leader: int | None = None  # the leader's index, once known
        self._election = False  # whether this device has started an election
        self._shut_up = False  # whether a larger device has answered in this election
        self._silence = 0  # rounds spent waiting; `run` increments it, and you reset it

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

    def start_election(self) -> None:
        """Start or restart an election."""
        self._election = True
        self._shut_up = False
        self._silence = 0
        if self.largest():
            self.announce()
        for other in self.medium.ids:
            if other > self.index:
                self.medium.send(Vote(self.index, other, self.index, False))

    def handle_vote(self, message: Vote) -> None:
        """Handle a vote from another device."""
        if message.decided():
            self._leader = message.vote()
        elif message.source < self.index:
            self.medium.send(Vote(self.index, message.source, self.index, False))
            if not self._election and self._leader is None:
                self.start_election()
        else:
            self._shut_up = True
            self._silence = 0

    def check_silence(self) -> None:
        """Check for a timeout. Called once per round, after the incoming votes are handled."""
        if self._leader is not None:
            return
        if self._election and not self._shut_up:
            if self._silence > PATIENCE:
                self.announce()
        elif self._silence > 3 * PATIENCE:
            self.start_election()

    def largest(self) -> bool:
        """Return True if this device has the largest index of all devices, alive or not."""
        return self.index == max(self.medium.ids)

    def print_result(self) -> None:
        result = "knows no leader" if self._leader is None else f"the leader is {self._leader}"
        print(f"Device {self.index}: {result}")

    def announce(self):
        self._leader = self.index
        for other in self.medium.ids:
            if other < self.index:
                self.medium.send(Vote(self.index, other, self.index, True))
