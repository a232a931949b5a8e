"""Lecture 7: replication, and the Bully algorithm that chooses a new primary.

When the primary of a replicated service fails, the backups must elect a new one. The Bully
algorithm elects the device with the largest index among those that are still alive.

Write `start_election`, `handle_vote` and `check_silence` in `Bully` (task 3). Search for TODO.

Run it:
    python3 exercise_runner.py --lecture 7 --algorithm Bully --type sync --devices 5

The rules and tasks are in docs/lectures/07.md.
The message is provided in lectures/lecture07_bully/given.py.
"""

from emulators.api.students import Device, Medium, MessageStub, todo
from lectures.lecture07_bully.given import Vote

# Keep these names, because the grader reads them: Vote, STARTER, FAILED, Bully and its _leader.

# You can change these constants for a single run, for example with --set FAILED=4.
STARTER = 0  # the device that starts the first election, or -1 for all devices at once
FAILED = -1  # a device that has failed before the run starts, or -1 for none
PATIENCE = 25  # the number of rounds for which a device waits for an answer


class Bully(Device):
    """A device that takes part in an election."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self._leader: int | None = None  # the index of the leader, once it is known
        self._election = False  # whether this device has started an election
        self._shut_up = False  # whether a larger device has answered in this election
        self._silence = 0  # `run` adds 1 in every round; reset it when a new wait begins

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
        """Start an election, or restart one."""
        # TODO (task 3, rule 1): Send the votes, and update _election, _shut_up and _silence.
        # Put the announcement in a separate method, because check_silence needs it too.
        todo("Bully.start_election: ask the larger devices")

    def handle_vote(self, message: Vote) -> None:
        """Handle a vote from another device."""
        # TODO (task 3, rules 2, 3 and 5): Use message.decided() and message.source.
        todo("Bully.handle_vote: handle an election message, an answer or an announcement")

    def check_silence(self) -> None:
        """Check for a timeout. This is called after the votes of each round have been handled."""
        # TODO (task 3, rules 4 and 6): Do nothing if the leader is already known.
        todo("Bully.check_silence: become the leader or start an election after a timeout")

    def largest(self) -> bool:
        """Return whether this device has the largest index, counting failed devices too."""
        return self.index == max(self.medium.ids)

    def print_result(self) -> None:
        result = "knows no leader" if self._leader is None else f"the leader is {self._leader}"
        print(f"Device {self.index}: {result}")
