"""Lecture 19: two-phase commit.

Bank 1 transfers 10 units to each of the other banks. Even if messages are lost and devices crash,
the transfer must be atomic: either every bank records it or none does. Device 0 is the coordinator,
and the banks are the participants.

Write `Coordinator` and then `Participant` (tasks 2 to 4). Search for TODO.

Run it:
    python3 exercise_runner.py --lecture 19 --algorithm TwoPhaseCommit --devices 4

The rules and tasks are in docs/lectures/19.md.
The messages and accounts are provided in lectures/lecture19_commit/given.py.
"""

from emulators.api.students import Medium, System, todo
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

# Keep these names unchanged. The grader depends on them:
# CLOSED, BLOCKING, SHOW, Participant.is_closed, TwoPhaseCommit, CooperativeCommit

CLOSED = -1  # the index of the bank whose account is closed, or -1 for none
TIMEOUT = 1.0  # in seconds; any value from 0.5 to 2 is fine

BLOCKING = {
    "commit": {"crash": [{"device": 0, "at": 4}], "partition": [{"link": [0, 2], "start": 4}]},
    "abort": {"crash": [{"device": 0, "at": 3}], "partition": [{"link": [0, 1], "start": 1}]},
}
SHOW = ""  # Use --set SHOW=commit or --set SHOW=abort to run one of these scenarios.


class Coordinator(Server):
    """The device that decides whether the transaction commits (rules 1 to 4 and 9)."""

    stable = ("started", "decision")

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.started = False
        # The visualization shows these two attributes.
        self.yes_votes = set()  # the participants that have voted yes
        self.decision = None  # COMMIT or ABORT, once the coordinator has decided

    def run(self):
        if not self.started:
            self.started = True
            for participant in self.participants:
                self.medium.send(Prepare(self.index, participant))
            self.decision = self.collect()
        elif self.decision is None:
            self.decision = ABORT
        for participant in self.participants:
            self.medium.send(Decision(self.index, participant, self.decision))
        while True:
            message = self.medium.wait_for_message()
            if isinstance(message, Ask):
                self.medium.send(Decision(self.index, message.source, self.decision))

    def collect(self):
        deadline = self.medium.now + TIMEOUT
        while (left := deadline - self.medium.now) > 1e-9:
            message = self.medium.wait_for_message(left)
            if isinstance(message, Vote):
                if not message.yes:
                    return ABORT
                self.yes_votes.add(message.source)
                if len(self.yes_votes) == len(self.participants):
                    return COMMIT
        return ABORT


class Participant(Bank):
    """A bank that takes part in the transaction (rules 5 to 9)."""

    stable = ("vote", "outcome")

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.is_closed = index == CLOSED  # Keep this line: the account depends on it.
        self.vote = None
        self.outcome = None
        self.timer = medium.timer(self.on_timeout)

    def run(self):
        if self.outcome is None:
            self.timer.start(TIMEOUT)
        while True:
            self.handle(self.medium.wait_for_message())

    def handle(self, message):
        if isinstance(message, Prepare):
            if self.vote is None:
                self.vote = self.outcome is None and self.account.prepare()
                if not self.vote:
                    self.decide(ABORT)
            self.medium.send(Vote(self.index, COORDINATOR, self.vote))
        elif isinstance(message, Decision):
            self.decide(message.outcome)

    def decide(self, outcome):
        if self.outcome is None:
            self.outcome = outcome
            self.timer.cancel()
            if outcome == COMMIT:
                self.account.commit()
            else:
                self.account.abort()

    def on_timeout(self):
        if self.vote:
            self.ask()
            self.timer.start(TIMEOUT)
        else:
            self.decide(ABORT)

    def ask(self):
        self.medium.send(Ask(self.index, COORDINATOR))


class CooperativeParticipant(Participant):
    """Task 6 (bonus): a participant that also asks its peers for the decision (rule 10)."""

    def ask(self):
        super().ask()
        for other in self.participants:
            if other != self.index:
                self.medium.send(Ask(self.index, other))

    def handle(self, message):
        if not isinstance(message, Ask):
            super().handle(message)
            return
        if self.vote is None:
            self.decide(ABORT)
        if self.outcome is not None:
            self.medium.send(Decision(self.index, message.source, self.outcome))


# You do not need to change the code below. It sets up the tasks and the opening example.


class TwoPhaseCommit(System):
    """Two-phase commit: either all banks commit or all of them abort."""

    roles = {Coordinator: 1, Participant: ...}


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
