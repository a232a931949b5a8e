"""Lecture 19, reference solution: two-phase commit.

Of the two remedies in rule 9, this solution uses the first: an uncertain participant keeps asking.

Task 1: a bank that has already committed cannot undo its commit when another bank refuses.

Task 5: in both runs, bank 1 receives Prepare, votes yes, and receives nothing more. It cannot tell
the runs apart, so any decision that it made on its own would be wrong in one of them.
"""

from typing import Any

from emulators.api.students import Medium, MessageStub, System
from exercises.exercise19 import OnePhaseCommit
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

__all__ = ["CooperativeCommit", "OnePhaseCommit", "TwoPhaseCommit"]

CLOSED = -1
TIMEOUT = 1.0  # in seconds

BLOCKING: dict[str, dict[str, Any]] = {
    # The coordinator decides to commit, but its decision reaches only bank 2.
    "commit": {"crash": [{"device": 0, "at": 4}], "partition": [{"link": [0, 1], "start": 4}]},
    # Bank 2 never receives Prepare, so it aborts on its own.
    "abort": {"crash": [{"device": 0, "at": 3}], "partition": [{"link": [0, 2], "start": 0}]},
}
SHOW = ""


class Coordinator(Server):
    """Collects the votes, decides, and repeats the decision to any participant that asks."""

    stable = ("has_begun", "decision")

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.has_begun = False
        self.yes_votes: set[int] = set()
        self.decision: str | None = None

    def run(self) -> None:
        """Decide, unless a decision is already stored, and then announce it (rules 3 and 4)."""
        if self.decision is None:
            # The votes are lost in a crash. No bank has committed, so aborting is safe.
            self.decision = ABORT if self.has_begun else self.collect_votes()
        for participant in self.participants:
            self.medium.send(Decision(self.index, participant, self.decision))
        while True:
            message = self.medium.wait_for_message()
            if isinstance(message, Ask):
                self.medium.send(Decision(self.index, message.source, self.decision))

    def collect_votes(self) -> str:
        """Ask all participants to vote and return the outcome (rules 1 and 2)."""
        self.has_begun = True
        for participant in self.participants:
            self.medium.send(Prepare(self.index, participant))
        # Wait until a fixed deadline so that other messages cannot postpone the timeout.
        deadline = self.medium.now + TIMEOUT
        while len(self.yes_votes) < len(self.participants):
            message = self.medium.wait_for_message(timeout=max(0, deadline - self.medium.now))
            if message is None or (isinstance(message, Vote) and not message.yes):
                return ABORT
            if isinstance(message, Vote):
                self.yes_votes.add(message.source)
        return COMMIT


class Participant(Bank):
    """Votes and then asks for the decision until it arrives."""

    stable = ("has_voted_yes", "outcome")

    def __init__(self, index: int, number_of_devices: int, medium: Medium) -> None:
        super().__init__(index, number_of_devices, medium)
        self.is_closed = index == CLOSED
        self.has_voted_yes = False
        self.outcome: str | None = None
        self.timer = self.medium.timer(self.on_timeout)

    def run(self) -> None:
        """Handle messages forever. After a restart, the timer also takes care of recovery."""
        self.timer.start(TIMEOUT)
        while True:
            self.handle(self.medium.wait_for_message())

    def handle(self, message: MessageStub | None) -> None:
        """Reply to a Prepare or act on a Decision."""
        if isinstance(message, Prepare):
            self.vote()
        elif isinstance(message, Decision):
            self.decide(message.outcome)

    def vote(self) -> None:
        """Vote, or repeat the earlier vote. The vote is stored before it is sent (rule 5)."""
        if self.outcome is None and not self.has_voted_yes:
            self.has_voted_yes = self.account.prepare()
            if not self.has_voted_yes:
                self.outcome = ABORT
        self.medium.send(Vote(self.index, COORDINATOR, self.has_voted_yes))

    def decide(self, outcome: str) -> None:
        """Commit or abort, exactly once (rule 8)."""
        if self.outcome is None:
            self.outcome = outcome
            if outcome == COMMIT:
                self.account.commit()
            else:
                self.account.abort()

    def on_timeout(self) -> None:
        """Abort if this bank has not voted yes (rule 6). Otherwise, keep asking (rules 7 and 9)."""
        if not self.has_voted_yes:
            self.decide(ABORT)
        if self.outcome is None:
            self.ask()
            self.timer.start(TIMEOUT)

    def ask(self) -> None:
        """Ask the coordinator for the decision."""
        self.medium.send(Ask(self.index, COORDINATOR))


class TwoPhaseCommit(System):
    """Two-phase commit: either all banks commit or all of them abort."""

    roles = {Coordinator: 1, Participant: ...}


class CooperativeParticipant(Participant):
    """A participant that also asks the other participants for the decision (rule 10)."""

    def ask(self) -> None:
        """Ask the coordinator and all other participants."""
        super().ask()
        for other in self.participants:
            if other != self.index:
                self.medium.send(Ask(self.index, other))

    def handle(self, message: MessageStub | None) -> None:
        """Also reply to an Ask, unless this participant is itself uncertain."""
        super().handle(message)
        if isinstance(message, Ask):
            if not self.has_voted_yes:
                self.decide(ABORT)
            if self.outcome is not None:
                self.medium.send(Decision(self.index, message.source, self.outcome))


class CooperativeCommit(System):
    """Two-phase commit with cooperative termination."""

    roles = {Coordinator: 1, CooperativeParticipant: ...}
