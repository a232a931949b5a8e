"""Lecture 19, reference solution: two-phase commit in which the participants ask.

Task 1: a bank that has committed cannot take that back when another one refuses.

Task 5: in both runs bank 1 gets Prepare, votes yes, and hears nothing more. It cannot tell them
apart, so whatever it did by itself would be wrong in one of them.
"""

from typing import Any

from emulators.Medium import Medium
from emulators.MessageStub import MessageStub
from emulators.System import System
from exercises.exercise19 import OnePhaseCommit  # noqa: F401  (given)
from lectures.lecture19_commit.given import (
    ABORT,
    COMMIT,
    COORDINATOR,
    Ask,
    Bank,
    Decision,
    Prepare,
    Server,
    Vote,
)

CLOSED = -1
TIMEOUT = 1.0

BLOCKING: dict[str, dict[str, Any]] = {
    "commit": {"crash": [{"device": 0, "at": 4}], "partition": [{"link": [0, 1], "start": 4}]},
    "abort": {"crash": [{"device": 0, "at": 3}], "partition": [{"link": [0, 2], "start": 0}]},
}
SHOW = ""


class Coordinator(Server):
    """Collects the votes, decides, and tells whoever asks."""

    stable = ("has_begun", "decision")

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.has_begun = False
        self.yes_votes: set[int] = set()
        self.decision: str | None = None

    def run(self) -> None:
        """Decide, unless that was done before a crash; then spread the decision."""
        if self.decision is None:
            self.decision = ABORT if self.has_begun else self.collect_votes()
        for participant in self.participants:
            self.medium.send(Decision(self.index, participant, self.decision))
        while True:
            message = self.medium.wait_for_message()
            if isinstance(message, Ask):
                self.medium.send(Decision(self.index, message.source, self.decision))

    def collect_votes(self) -> str:
        """Ask all participants, and return the outcome."""
        self.has_begun = True
        for participant in self.participants:
            self.medium.send(Prepare(self.index, participant))
        deadline = self.medium.now + TIMEOUT
        while len(self.yes_votes) < len(self.participants):
            message = self.medium.wait_for_message(timeout=max(0, deadline - self.medium.now))
            if message is None or (isinstance(message, Vote) and not message.yes):
                return ABORT
            if isinstance(message, Vote):
                self.yes_votes.add(message.source)
        return COMMIT


class Participant(Bank):
    """Votes, and then asks for the decision until it has it."""

    stable = ("has_voted_yes", "outcome")

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.is_closed = index == CLOSED
        self.has_voted_yes = False
        self.outcome: str | None = None
        self.timer = self.medium.timer(self.time_out)

    def run(self) -> None:
        """Serve for ever. The timer takes care of recovery, too."""
        self.timer.start(TIMEOUT)
        while True:
            self.handle(self.medium.wait_for_message())

    def handle(self, message: MessageStub | None) -> None:
        """Answer a Prepare, or follow a Decision."""
        if isinstance(message, Prepare):
            self.vote()
        elif isinstance(message, Decision):
            self.decide(message.outcome)

    def vote(self) -> None:
        """Vote, or repeat the vote. A yes is stored before it is sent."""
        if self.outcome is None and not self.has_voted_yes:
            self.has_voted_yes = self.account.prepare()
            if not self.has_voted_yes:
                self.outcome = ABORT
        self.medium.send(Vote(self.index, COORDINATOR, self.has_voted_yes))

    def decide(self, outcome: str) -> None:
        """Commit or abort, once."""
        if self.outcome is None:
            self.outcome = outcome
            if outcome == COMMIT:
                self.account.commit()
            else:
                self.account.abort()

    def time_out(self) -> None:
        """Abort if nothing was promised; else ask, again and again."""
        if not self.has_voted_yes:
            self.decide(ABORT)
        if self.outcome is None:
            self.ask()
            self.timer.start(TIMEOUT)

    def ask(self) -> None:
        """Ask for the decision."""
        self.medium.send(Ask(self.index, COORDINATOR))


class TwoPhaseCommit(System):
    """Two-phase commit: all banks commit, or all abort."""

    roles = {Coordinator: 1, Participant: ...}


class CooperativeParticipant(Participant):
    """A participant that also asks the other participants."""

    def ask(self) -> None:
        """Ask everybody."""
        super().ask()
        for other in self.participants:
            if other != self.index:
                self.medium.send(Ask(self.index, other))

    def handle(self, message: MessageStub | None) -> None:
        """Also answer an Ask, if the outcome is known or can still be chosen."""
        super().handle(message)
        if isinstance(message, Ask):
            if not self.has_voted_yes:
                self.decide(ABORT)
            if self.outcome is not None:
                self.medium.send(Decision(self.index, message.source, self.outcome))


class CooperativeCommit(System):
    """Two-phase commit with cooperative termination."""

    roles = {Coordinator: 1, CooperativeParticipant: ...}
