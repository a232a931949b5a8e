"""Lecture 19: two-phase commit.

Bank 1 pays 10 to each other bank. Either all banks book their part, or none does. Device 0 is the
coordinator; the banks are the participants. The rules in short (in full: docs/lectures/19.md):

1. The coordinator sends Prepare to all. A participant prepares its account, and sends its Vote.
2. If all vote yes, the Decision is COMMIT. After a no, or if a vote does not come, it is ABORT.
3. A participant that has not voted yes may abort by itself. One that has must wait.
4. What a device has promised or decided must survive its crash.

Given, in lectures/lecture19_commit/given.py (you may add messages of your own):

    Prepare(sender, destination)              Ask(sender, destination)
    Vote(sender, destination, yes)            Ack(sender, destination)
    Decision(sender, destination, outcome)    the outcome is COMMIT or ABORT

    self.participants         their indices: [1, 2, ...]
    self.account.prepare()    locks the account and returns True, or refuses and returns False
    self.account.commit()     moves the money, each time it is called
    self.account.abort()      moves nothing

The grader reads what the accounts do. Begin with Coordinator, then Participant. Look for `todo(`.

    python3 exercise_runner.py --lecture 19 --algorithm TwoPhaseCommit --devices 4 --set CLOSED=2
"""

from emulators.Medium import Medium
from emulators.System import System
from emulators.todo import todo
from lectures.lecture19_commit.given import (  # noqa: F401  (yours to use)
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

CLOSED = -1  # the bank whose account refuses to prepare; -1: none. The grader reads this
TIMEOUT = 1.0  # seconds; any from 0.5 to 2 will do

# Task 5: two runs in which one bank is blocked, while the other commits, and while it aborts.
BLOCKING = {  # the grader reads this
    "commit": {"crash": [{"device": 0, "at": 4}], "partition": [{"link": [0, 2], "start": 4}]},
    "abort": {"crash": [{"device": 0, "at": 3}], "partition": [{"link": [0, 1], "start": 1}]},
}
SHOW = ""  # --set SHOW=commit runs that scenario. The grader reads this


class Coordinator(Server):
    """Collects the votes, decides, and sees to it that all learn the decision."""

    stable = ("started", "decision")

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.started = False
        self.yes_votes = set()  # who has voted yes; the picture shows this
        self.decision = None  # COMMIT or ABORT; the picture shows this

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
    """Votes, and then does with its account what has been decided."""

    stable = ("vote", "outcome")

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.is_closed = index == CLOSED  # for the account; keep this line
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


class TwoPhaseCommit(System):
    """Two-phase commit: all banks commit, or all abort."""

    roles = {Coordinator: 1, Participant: ...}


class CooperativeParticipant(Participant):
    """Bonus, task 6: a participant that also asks the other participants."""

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


class CooperativeCommit(System):
    """Two-phase commit with cooperative termination."""

    roles = {Coordinator: 1, CooperativeParticipant: ...}


class OnePhaseParticipant(OnePhaseBank):
    """Given, and wrong on purpose: commits when it is told to, if it can."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.is_closed = index == CLOSED


class OnePhaseCommit(System):
    """One-phase commit: the coordinator tells all to commit, and asks nobody."""

    roles = {OnePhaseCoordinator: 1, OnePhaseParticipant: ...}
