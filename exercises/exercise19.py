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
# TODO: write {"crash": [{"device": 2, "at": 7}], "partition": [{"link": [1, 2], "start": 9}]}
BLOCKING = {"commit": {}, "abort": {}}  # the grader reads this
SHOW = ""  # --set SHOW=commit runs that scenario. The grader reads this


class Coordinator(Server):
    """Collects the votes, decides, and sees to it that all learn the decision."""

    stable = ()  # TODO, task 4: the names of the attributes that must survive a crash

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.yes_votes = set()  # who has voted yes; the picture shows this
        self.decision = None  # COMMIT or ABORT; the picture shows this

    def run(self):
        # TODO: tasks 2 to 4. After a crash, run begins again.
        todo("Coordinator.run: collect the votes, decide, and tell the participants")


class Participant(Bank):
    """Votes, and then does with its account what has been decided."""

    stable = ()  # TODO, task 4. The account survives a crash by itself

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.is_closed = index == CLOSED  # for the account; keep this line
        # TODO: what does a participant have to remember? Its account tells it nothing.

    def run(self):
        # TODO: tasks 2 to 4. After a crash, run begins again.
        todo("Participant.run: vote, and follow the decision")


class TwoPhaseCommit(System):
    """Two-phase commit: all banks commit, or all abort."""

    roles = {Coordinator: 1, Participant: ...}


class CooperativeParticipant(Participant):
    """Bonus, task 6: a participant that also asks the other participants."""

    def run(self):
        # TODO: replace this method by those of your Participant that have to change.
        todo("CooperativeParticipant: ask the others, and answer them")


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
