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

The grader reads what the accounts do. Begin with Coordinator, then Participant.

    python3 exercise_runner.py --lecture 19 --algorithm TwoPhaseCommit --devices 4 --set CLOSED=2
"""

from collections.abc import Callable

from emulators.Medium import Medium
from emulators.System import System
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

CLOSED = -1  # the bank whose account refuses to prepare; -1: none. The grader reads this
TIMEOUT = 0.5  # seconds before the first repetition
LONGEST_TIMEOUT = 2.0
PREPARES = 3  # how often the coordinator asks before it gives up

# Task 5: two runs in which one bank is blocked, while the other commits, and while it aborts.
BLOCKING = {  # the grader reads this
    "commit": {"crash": [{"device": 0, "at": 5}], "partition": [{"link": [0, 2], "start": 4}]},
    "abort": {"crash": [{"device": 0, "at": 4}], "partition": [{"link": [0, 1], "start": 1}]},
}
SHOW = ""  # --set SHOW=commit runs that scenario. The grader reads this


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
    """Two-phase commit: all banks commit, or all abort."""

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
    """Given, and wrong on purpose: commits when it is told to, if it can."""

    def __init__(self, index: int, number_of_devices: int, medium: Medium):
        super().__init__(index, number_of_devices, medium)
        self.is_closed = index == CLOSED


class OnePhaseCommit(System):
    """One-phase commit: the coordinator tells all to commit, and asks nobody."""

    roles = {OnePhaseCoordinator: 1, OnePhaseParticipant: ...}
