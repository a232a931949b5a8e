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

# TODO (task 5): Describe two scenarios that block a bank. The task explains the format.
BLOCKING = {"commit": {}, "abort": {}}
SHOW = ""  # Use --set SHOW=commit or --set SHOW=abort to run one of these scenarios.


class Coordinator(Server):
    """The device that decides whether the transaction commits (rules 1 to 4 and 9)."""

    stable = ()  # TODO (task 4): List the attributes that must survive a crash.

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        # The visualization shows these two attributes.
        self.yes_votes = set()  # the participants that have voted yes
        self.decision = None  # COMMIT or ABORT, once the coordinator has decided

    def run(self):
        todo("Coordinator.run: collect the votes, make a decision and announce it")


class Participant(Bank):
    """A bank that takes part in the transaction (rules 5 to 9)."""

    stable = ()  # TODO (task 4): List only your own attributes. The account is already stable.

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.is_closed = index == CLOSED  # Keep this line: the account depends on it.
        # TODO: Add attributes to track this bank's progress. You cannot query the account's state.

    def run(self):
        todo("Participant.run: send a vote, then commit or abort according to the decision")


class CooperativeParticipant(Participant):
    """Task 6 (bonus): a participant that also asks its peers for the decision (rule 10)."""

    def run(self):
        # TODO: If you split `Participant.run` into helper methods, you can override those instead.
        todo("CooperativeParticipant: send Ask messages to the other banks and reply to theirs")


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
