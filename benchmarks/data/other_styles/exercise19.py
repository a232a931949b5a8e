"""Lecture 19, tasks 2 to 4, with a journal as the stable state, `match` and locals."""

from dataclasses import dataclass

from emulators.api.students import Medium, System
from lectures.lecture19_commit.given import (
    ABORT,
    COMMIT,
    COORDINATOR,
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
TIMEOUT = 1.0  # in seconds; any value from 0.5 to 2 is fine

# Task 5: two runs in which one bank is blocked, while the other commits, and while it aborts.
BLOCKING = {"commit": {}, "abort": {}}
SHOW = ""  # Use --set SHOW=commit or --set SHOW=abort to run one of these scenarios.


@dataclass
class Journal:
    begun: bool = False
    vote: bool | None = None
    outcome: object = None


class Coordinator(Server):
    stable = ("journal",)

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.journal = Journal()

    def poll(self):
        for bank in self.participants:
            self.medium.send(Prepare(self.index, bank))
        votes = {}
        deadline = self.medium.now + TIMEOUT
        while len(votes) < len(self.participants) and self.medium.now < deadline:
            match self.medium.wait_for_message(deadline - self.medium.now):
                case Vote(source=bank, yes=yes):
                    votes[bank] = yes
                case None:
                    break
        return all(votes.get(bank, False) for bank in self.participants)

    def run(self):
        journal = self.journal
        if not journal.begun:
            journal.begun = True
            journal.outcome = COMMIT if self.poll() else ABORT
        elif journal.outcome is None:
            journal.outcome = ABORT
        for bank in self.participants:
            self.medium.send(Decision(self.index, bank, journal.outcome))
        while True:
            question = self.medium.wait_for_message()
            if isinstance(question, Ask):
                self.medium.send(Decision(self.index, question.source, journal.outcome))


class Participant(Bank):
    stable = ("journal",)

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.is_closed = index == CLOSED
        self.journal = Journal()

    def settle(self, outcome):
        if self.journal.outcome is None:
            self.journal.outcome = outcome
            {COMMIT: self.account.commit, ABORT: self.account.abort}[outcome]()

    def run(self):
        journal = self.journal
        while True:
            match self.medium.wait_for_message(TIMEOUT if journal.outcome is None else None):
                case Prepare():
                    if journal.vote is None:
                        journal.vote = journal.outcome is None and self.account.prepare()
                    if not journal.vote:
                        journal.outcome = ABORT
                    self.medium.send(Vote(self.index, COORDINATOR, journal.vote))
                case Decision(outcome=outcome):
                    self.settle(outcome)
                case None if journal.vote:
                    self.medium.send(Ask(self.index, COORDINATOR))
                case None:
                    self.settle(ABORT)


class TwoPhaseCommit(System):
    """Two-phase commit: either all banks commit or all of them abort."""

    roles = {Coordinator: 1, Participant: ...}


class OnePhaseParticipant(OnePhaseBank):
    """A bank that commits as soon as it is told to, unless its account is closed."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.is_closed = index == CLOSED


class OnePhaseCommit(System):
    """A deliberately flawed protocol: the coordinator tells the banks to commit without a vote."""

    roles = {OnePhaseCoordinator: 1, OnePhaseParticipant: ...}
