"""Lecture 19: two-phase commit.

Bank 1 pays 10 to each of the other banks. Either all banks must record the transfer or none may,
even if messages are lost and devices crash. Device 0 is the coordinator, and the banks are the
participants.

Write `Coordinator` and then `Participant` (tasks 2 to 4). Search for TODO.

Run it:
    python3 exercise_runner.py --lecture 19 --algorithm TwoPhaseCommit --devices 4

The rules and tasks are in docs/lectures/19.md.
The messages and the accounts are provided in lectures/lecture19_commit/given.py.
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

# Keep these names, because the grader reads them: CLOSED, BLOCKING, SHOW, Participant.is_closed,
# TwoPhaseCommit and CooperativeCommit.

CLOSED = -1  # the index of the bank whose account refuses to prepare, or -1 for none
TIMEOUT = 1.0  # in seconds; any value from 0.5 to 2 is fine

# TODO (task 5): Describe two runs in which one bank is blocked. The other bank commits in the
# first run and aborts in the second. The lecture text shows the format.
BLOCKING = {"commit": {}, "abort": {}}
SHOW = ""  # Use --set SHOW=commit or --set SHOW=abort to run one of these scenarios.


class Coordinator(Server):
    """Collects the votes, decides, and makes sure that every participant learns the decision."""

    stable = ()  # TODO (task 4): Name the attributes that must survive a crash.

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        # The visualization shows these two attributes.
        self.yes_votes = set()  # the participants that have voted yes
        self.decision = None  # COMMIT or ABORT, once the coordinator has decided

    def run(self):
        # TODO (tasks 2 to 4, rules 1 to 4 and 9): `self.participants` lists the banks' indices.
        todo("Coordinator.run: collect the votes, decide, and tell the participants")


class Participant(Bank):
    """Votes, and then commits or aborts according to the decision."""

    stable = ()  # TODO (task 4): Name your own attributes only. The account always survives.

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.is_closed = index == CLOSED  # Keep this line: the account depends on it.
        # TODO: What does a participant have to remember? It cannot ask its account.

    def run(self):
        # TODO (tasks 2 to 4, rules 5 to 9): `self.account` has `prepare`, `commit` and `abort`.
        todo("Participant.run: vote, and follow the decision")


class CooperativeParticipant(Participant):
    """Task 6 (bonus): a participant that also asks the other participants for the decision."""

    def run(self):
        # TODO (task 6, rule 10): Replace this method with overrides of the `Participant` methods
        # that have to change.
        todo("CooperativeParticipant: ask the other participants, and reply when they ask")


# The rest of this file is provided: the devices that each task runs, and the opening example.


class TwoPhaseCommit(System):
    """Two-phase commit: either all banks commit or all of them abort."""

    roles = {Coordinator: 1, Participant: ...}


class CooperativeCommit(System):
    """Two-phase commit with cooperative termination."""

    roles = {Coordinator: 1, CooperativeParticipant: ...}


class OnePhaseParticipant(OnePhaseBank):
    """Commits as soon as it is told to, unless its account is closed."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.is_closed = index == CLOSED


class OnePhaseCommit(System):
    """Wrong on purpose: the coordinator tells the banks to commit without asking them first."""

    roles = {OnePhaseCoordinator: 1, OnePhaseParticipant: ...}
