"""Lecture 19: two-phase commit.

Bank 1 transfers 10 units to each of the other banks. Even if messages are lost and devices crash,
the transfer must be atomic: either every bank records it or none does. Device 0 is the coordinator,
and the banks are the participants.

Run it:
    python3 exercise_runner.py --lecture 19 --algorithm TwoPhaseCommit --devices 4

The rules and tasks are in docs/lectures/19.md.
The messages and accounts are provided in lectures/lecture19_commit/given.py.
"""

from collections.abc import Callable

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
TIMEOUT = 0.5  # seconds before the first repetition
LONGEST_TIMEOUT = 2.0
PREPARES = 3  # how often the coordinator asks before it gives up

# Task 5: two runs in which one bank is blocked, while the other commits, and while it aborts.
BLOCKING = {
    "commit": {"crash": [{"device": 0, "at": 5}], "partition": [{"link": [0, 2], "start": 4}]},
    "abort": {"crash": [{"device": 0, "at": 4}], "partition": [{"link": [0, 1], "start": 1}]},
}
SHOW = ""  # Use --set SHOW=commit or --set SHOW=abort to run one of these scenarios.


class Backoff:
    """Calls a function again and again, with growing pauses, until it is stopped."""

    def __init__(self, medium: Medium, function: Callable[[], None]):
        self.function = function
        self.timer = medium.timer(self.ring)
        self.pause = TIMEOUT

    def start(self):
        self.pause = TIMEOUT
        self.timer.start(self.pause)

    def stop(self):
        self.timer.cancel()

    def ring(self):
        self.pause = min(LONGEST_TIMEOUT, 1.5 * self.pause)
        self.timer.start(self.pause)
        self.function()


class Coordinator(Server):
    """Collects the votes, decides, and sees to it that all learn the decision."""

    stable = ("decision", "informed")

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.yes_votes = set()  # who has voted yes; the picture shows this
        self.decision = None  # COMMIT or ABORT; the picture shows this
        self.informed = set()
        self.prepares_left = PREPARES
        self.retry = Backoff(medium, self.press)

    def run(self):
        handlers = {Vote: self.on_vote, Ask: self.on_ask, Ack: self.on_ack}
        self.retry.start()
        self.press()
        while True:
            message = self.medium.wait_for_message()
            handlers[type(message)](message)

    def missing(self, heard: set[int]) -> list[int]:
        return [bank for bank in reversed(self.participants) if bank not in heard]

    def press(self):
        """Send what the present phase still lacks an answer to."""
        if self.decision is not None:
            if not self.missing(self.informed):
                self.retry.stop()
            for bank in self.missing(self.informed):
                self.medium.send(Decision(self.index, bank, self.decision))
        elif self.prepares_left:
            self.prepares_left -= 1
            for bank in self.missing(self.yes_votes):
                self.medium.send(Prepare(self.index, bank))
        else:
            self.decide(ABORT)

    def decide(self, outcome: str):
        self.decision = outcome
        self.retry.start()
        self.press()

    def count(self, bank: int, yes: bool):
        if not yes:
            self.decide(ABORT)
            return
        self.yes_votes.add(bank)
        if not self.missing(self.yes_votes):
            self.decide(COMMIT)

    def on_vote(self, vote: Vote):
        if self.decision is None:
            self.count(vote.source, vote.yes)

    def on_ask(self, ask: Ask):
        if self.decision is None:
            self.count(ask.source, True)  # only a bank that has voted yes asks
        else:
            self.medium.send(Decision(self.index, ask.source, self.decision))

    def on_ack(self, ack: Ack):
        self.informed.add(ack.source)


class Participant(Bank):
    """Votes, and then does with its account what has been decided."""

    stable = ("vote", "outcome")
    handlers = {Prepare: "on_prepare", Decision: "on_decision"}

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.is_closed = index == CLOSED  # for the account; keep this line
        self.vote: bool | None = None
        self.outcome: str | None = None
        self.patience = medium.timer(self.withdraw)
        self.inquiry = Backoff(medium, self.ask)

    def run(self):
        if self.vote is None:
            self.patience.start(LONGEST_TIMEOUT)
        elif self.outcome is None:
            self.inquiry.start()
            self.medium.send(Ask(self.index, COORDINATOR))
        while True:
            message = self.medium.wait_for_message()
            if name := self.handlers.get(type(message)):
                getattr(self, name)(message)

    def ask(self):
        self.medium.send(Ask(self.index, COORDINATOR))

    def withdraw(self):
        """Abort before having voted, and spare the coordinator its wait."""
        self.settle(ABORT)
        self.medium.send(Vote(self.index, COORDINATOR, False))

    def settle(self, outcome: str):
        if self.outcome is not None:
            return
        self.vote, self.outcome = bool(self.vote), outcome
        self.patience.cancel()
        self.inquiry.stop()
        {COMMIT: self.account.commit, ABORT: self.account.abort}[outcome]()

    def on_prepare(self, _: Prepare):
        if self.vote is None:
            self.patience.cancel()
            self.vote = self.account.prepare()
            if self.vote:
                self.inquiry.start()
            else:
                self.outcome = ABORT
        self.medium.send(Vote(self.index, COORDINATOR, self.vote))

    def on_decision(self, decision: Decision):
        self.settle(decision.outcome)
        if decision.source == COORDINATOR:
            self.medium.send(Ack(self.index, COORDINATOR))


class TwoPhaseCommit(System):
    """Two-phase commit: either all banks commit or all of them abort."""

    roles = {Coordinator: 1, Participant: ...}


class CooperativeParticipant(Participant):
    """Bonus, task 6: a participant that also asks the other participants."""

    handlers = Participant.handlers | {Ask: "on_ask"}

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.askers: set[int] = set()  # they are answered as soon as the outcome is known

    def ask(self):
        super().ask()
        for bank in self.participants:
            if bank != self.index:
                self.medium.send(Ask(self.index, bank))

    def on_ask(self, ask: Ask):
        self.askers.add(ask.source)
        if self.vote is None:
            self.withdraw()
        self.share()

    def on_decision(self, decision: Decision):
        super().on_decision(decision)
        self.askers.discard(decision.source)
        self.share()

    def share(self):
        while self.outcome is not None and self.askers:
            self.medium.send(Decision(self.index, self.askers.pop(), self.outcome))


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
