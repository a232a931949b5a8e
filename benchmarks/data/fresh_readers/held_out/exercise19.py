"""Lecture 19: two-phase commit.

Bank 1 transfers 10 units to each of the other banks. Even if messages are lost and devices crash,
the transfer must be atomic: either every bank records it or none does. Device 0 is the coordinator,
and the banks are the participants.

Run it:
    python3 exercise_runner.py --lecture 19 --algorithm TwoPhaseCommit --devices 4

The rules and tasks are in docs/lectures/19.md.
The messages and accounts are provided in lectures/lecture19_commit/given.py.
"""

from emulators.api.students import Medium, System
from lectures.lecture19_commit.given import (
    ABORT,
    COMMIT,
    COORDINATOR,
    Ack,
    Ask,
    Bank,
    Decision,
    OnePhaseBank,
    OnePhaseCoordinator,
    Prepare,
    Server,
    Vote,
)

CLOSED = -1  # the index of the bank whose account is closed, or -1 for none
TIMEOUT = 2.0  # seconds; any from 0.5 to 2 will do
ATTEMPTS = 3  # so often is a participant asked for its vote

# Task 5: two runs in which one bank is blocked, while the other commits, and while it aborts.
BLOCKING = {
    "commit": {"crash": [{"device": 0, "at": 4}], "partition": [{"link": [0, 2], "start": 4}]},
    "abort": {"crash": [{"device": 0, "at": 3}], "partition": [{"link": [0, 1], "start": 1}]},
}
SHOW = ""  # Use --set SHOW=commit or --set SHOW=abort to run one of these scenarios.


def arrivals(medium: Medium, seconds: float):
    """Yield the messages that come within so many seconds."""
    deadline = medium.now + seconds
    while (left := deadline - medium.now) > 1e-6:
        if (message := medium.wait_for_message(left)) is not None:
            yield message


class Coordinator(Server):
    """Collects the votes, decides, and sees to it that all learn the decision."""

    stable = ("decision",)  # without a decision, it asks for the votes again

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.yes_votes = frozenset()  # who has voted yes; the picture shows this
        self.decision = None  # COMMIT or ABORT; the picture shows this

    def run(self):
        self.decision = self.decision or self.poll()
        missing = frozenset(self.participants)
        while missing:
            for participant in sorted(missing, reverse=True):
                self.medium.send(Decision(self.index, participant, self.decision))
            missing -= {m.source for m in arrivals(self.medium, TIMEOUT) if isinstance(m, Ack)}
        while True:
            self.medium.wait_for_message()

    def poll(self) -> str:
        for vote in self.votes():
            if not vote.yes:
                break
            self.yes_votes |= {vote.source}
            if self.yes_votes == set(self.participants):
                return COMMIT
        return ABORT

    def votes(self):
        for _ in range(ATTEMPTS):
            for participant in sorted(set(self.participants) - self.yes_votes, reverse=True):
                self.medium.send(Prepare(self.index, participant))
            yield from (m for m in arrivals(self.medium, TIMEOUT) if isinstance(m, Vote))


class Participant(Bank):
    """Votes, and then does with its account what has been decided. It never asks."""

    stable = ("record",)

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.is_closed = index == CLOSED  # for the account; keep this line
        self.record = (None, None)  # its vote, and the outcome

    def run(self):
        while self.record[1] is None:
            for message in arrivals(self.medium, TIMEOUT):
                self.handle(message)
            self.on_timeout()
        while True:
            self.handle(self.medium.wait_for_message())

    def on_timeout(self):
        if self.record[0] is None:
            self.settle(ABORT)

    def handle(self, message):
        if isinstance(message, Prepare):
            if self.record[0] is None:
                self.record = (True, None) if self.account.prepare() else (False, ABORT)
            self.medium.send(Vote(self.index, COORDINATOR, self.record[0]))
        elif isinstance(message, Decision):
            self.settle(message.outcome)
            if message.source == COORDINATOR:
                self.medium.send(Ack(self.index, COORDINATOR))

    def settle(self, outcome: str):
        vote, known = self.record
        if known is None:
            self.record = (bool(vote), outcome)
            (self.account.commit if outcome == COMMIT else self.account.abort)()


class TwoPhaseCommit(System):
    """Two-phase commit: either all banks commit or all of them abort."""

    roles = {Coordinator: 1, Participant: ...}


class CooperativeParticipant(Participant):
    """Bonus, task 6: a participant that also asks the other participants."""

    def on_timeout(self):
        super().on_timeout()
        if self.record[1] is None:  # the coordinator repeats its decision unasked
            for other in self.participants:
                if other != self.index:
                    self.medium.send(Ask(self.index, other))

    def handle(self, message):
        if not isinstance(message, Ask):
            super().handle(message)
            return
        if self.record[0] is None:
            self.settle(ABORT)
        if self.record[1] is not None:
            self.medium.send(Decision(self.index, message.source, self.record[1]))


class CooperativeCommit(System):
    """Two-phase commit with cooperative termination."""

    roles = {Coordinator: 1, CooperativeParticipant: ...}


class OnePhaseParticipant(OnePhaseBank):
    """A bank that commits as soon as it is told to, unless its account is closed."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.is_closed = index == CLOSED


class OnePhaseCommit(System):
    """A deliberately flawed protocol: the coordinator tells the banks to commit without a vote."""

    roles = {OnePhaseCoordinator: 1, OnePhaseParticipant: ...}
