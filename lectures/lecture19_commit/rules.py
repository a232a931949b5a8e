"""The rules of two-phase commit as properties: each shows a mistake before it does harm.

They read the given messages and the journal of the accounts. A message of a program's own may say
anything that its sender can know.
"""

from __future__ import annotations

from math import inf
from typing import TYPE_CHECKING

from emulators.api.lectures import Envelope, Event, about, ticks
from lectures.lecture19_commit.given import (
    ABORT,
    ABORTED,
    COMMIT,
    COMMITTED,
    COORDINATOR,
    PREPARED,
    Ack,
    Ask,
    Decision,
    Prepare,
    Vote,
)
from lectures.lecture19_commit.properties import DEADLINE, OfAccounts

if TYPE_CHECKING:
    from emulators.api.lectures import RunView

_OPPOSITE = {COMMIT: ABORT, ABORT: COMMIT}
_ALL_VOTES = "rule 2: it decides COMMIT only if every participant has voted yes"
_FINAL = "rule 3: it stores its decision before it sends it, and never changes it"
_STORED = (
    "rules 3 and 4: it stores its decision before it sends it, and sticks to it after a restart"
)
_SAME_VOTE = "rule 5: it stores the result of prepare, and sends that vote for every Prepare"
_WAITS = "rule 7: once it has voted yes, it never decides on its own"
_FOLLOWS = "rule 8: it commits or aborts as the Decision says"
_HELPS = "rule 10: it replies to an Ask with its decision, and cannot help if it is uncertain"


def _outcome_in(envelope: Envelope) -> str:
    """Return `COMMIT` or `ABORT` if a message is such a `Decision`, or else an empty text."""
    outcome = envelope.field("outcome") if issubclass(envelope.cls, Decision) else ""
    return next((known for known in _OPPOSITE if outcome == known), "")


def _vote_in(envelope: Envelope) -> bool | None:
    """Return whether a `Vote` is a yes, or None for any other message."""
    yes = envelope.field("yes") if issubclass(envelope.cls, Vote) else None
    return yes if isinstance(yes, bool) else None


class CoordinatorRules(OfAccounts):
    """The coordinator sends COMMIT only if everyone has voted yes, and sticks to its decision.

    A message of a class that you define is assumed to carry everything that its sender could know.
    Once the coordinator has an `Ack` from every participant, it may forget its decision.
    """

    events_only = True
    vacuous = ("outcome", "the coordinator has sent no Decision")

    def __init__(self) -> None:
        super().__init__()
        self.outcome = ""
        self.promised: set[int] = set()  # it has heard from them since they have prepared
        self.acknowledged: set[int] = set()  # when all have, it may forget the transaction
        self._first: list[Event] = []  # its first Decision, and its last restart after that
        self._votes: list[Event] = []

    def on_restart(self, event: Event) -> None:
        """Note that the coordinator may have forgotten its decision."""
        if event.device == COORDINATOR and self._first:
            self._first[1:] = [event]

    def on_receive(self, event: Event) -> None:
        """Note what the coordinator knows of a participant."""
        if event.device != COORDINATOR or (bank := event.envelope.sender) == COORDINATOR:
            return
        vote = _vote_in(event.envelope)
        if vote is not None:
            self._votes.append(event)
        if vote is not False and self.entries.get(bank) in (PREPARED, COMMITTED):
            self.promised.add(bank)
        if issubclass(event.envelope.cls, Ack):
            self.acknowledged.add(bank)

    def on_send(self, event: Event) -> None:
        """Judge a `Decision` of the coordinator."""
        if event.device != COORDINATOR or not (outcome := _outcome_in(event.envelope)):
            return
        banks = range(COORDINATOR + 1, self.number_of_devices)
        if not self.outcome:
            self.outcome, self._first = outcome, [event]
            if outcome == COMMIT and (lacking := set(banks) - self._yes_voters()):
                self._report_lacking(min(lacking), event)
        elif outcome != self.outcome and len(self.acknowledged) < len(banks):
            first, *restart = self._first
            self.violated(
                f"the coordinator sends {outcome.upper()} after it has sent {self.outcome.upper()}"
                f"\n  {_STORED if restart else _FINAL}",
                *self._first,
                event,
                hint="a Decision is final, even when it is the answer to an Ask" * (not restart),
                notes=[self.outcome, *["restarts"] * len(restart), outcome],
                about=[about.message(sent, "outcome") for sent in (first, event)],
            )

    def _yes_voters(self) -> set[int]:
        return self.promised

    def _report_lacking(self, bank: int, event: Event) -> None:
        noes = [vote for vote in self._votes if vote.envelope.sender == bank][-1:]
        self.violated(
            f"the coordinator sends COMMIT, but device {bank} has "
            f"{'voted no' if noes else 'not given it a vote'}\n  {_ALL_VOTES}",
            *(noes or self._votes[-self.number_of_devices :]),
            event,
            about=[about.message(event, "outcome"), *map(about.ignored, noes)],
        )

    def looked_at(self) -> str:
        """Return the decision."""
        return f"it has sent {self.outcome.upper()}"


class ParticipantRules(OfAccounts):
    """A participant sticks to its vote, and after voting yes it decides only as it is told.

    A message of a class that you define is assumed to carry everything that its sender could know.
    """

    events_only = safety = clock_optional = True

    def __init__(self) -> None:
        super().__init__()
        self.prepared: set[int] = set()
        self.promised: set[int] = set()  # they have sent a yes
        self.declined: set[int] = set()  # they have sent a no, or an ABORT of their own
        self.told: set[tuple[int, str]] = set()  # who may know which outcome from a message
        self.questions: dict[int, int] = {}  # how often each was sent Prepare: once, or more
        self.asked: set[int] = set()  # uncertain, and have not answered a repeated Prepare
        self._said: dict[int, Event] = {}  # the first of these votes
        self._decisions: dict[int, Event] = {}
        self._prepares: dict[int, Event] = {}
        self._restarts: dict[int, Event] = {}

    def on_restart(self, event: Event) -> None:
        """Note that a participant may have forgotten its vote."""
        self._restarts[event.device] = event

    def on_crash(self, event: Event) -> None:
        """Expect no answer of a participant that is down, or stands still."""
        self.asked.discard(event.device)

    on_pause = on_crash

    def on_receive(self, event: Event) -> None:
        """Note what a participant is asked, and what it is told."""
        bank, envelope = event.device, event.envelope
        if bank == COORDINATOR or envelope.sender == bank or envelope.cls in (Ask, Ack):
            return
        if issubclass(envelope.cls, Prepare):
            is_repeated = self.questions.get(bank) == 2  # a copy by the network needs no answer
            is_owed = bank in self.promised and self.entries.get(bank) == PREPARED
            if is_repeated and is_owed and bank not in self.asked:
                self.asked.add(bank)
                self._prepares[bank] = event
        elif outcome := _outcome_in(envelope):
            self.told.add((bank, outcome))
            self._decisions[bank] = event
        elif not self._is_uncertain(envelope.sender):
            self.told |= {(bank, COMMIT), (bank, ABORT)}

    def _is_uncertain(self, bank: int) -> bool:
        is_told = (bank, COMMIT) in self.told or (bank, ABORT) in self.told
        return bank in self.promised and not is_told

    def _may_choose(self, bank: int, outcome: str) -> bool:
        return (bank, outcome) in self.told or (outcome == ABORT and bank not in self.promised)

    def on_send(self, event: Event) -> None:
        """Judge what a participant says of its vote, or of the outcome."""
        bank, envelope = event.device, event.envelope
        if self.asked:
            self._judge_silence(event.time)
        if bank == COORDINATOR:
            if issubclass(envelope.cls, Prepare):
                receiver = envelope.destination
                self.questions[receiver] = 2 if receiver in self.questions else 1
            return
        if envelope.cls is not Ask:
            self.asked.discard(bank)
        if (vote := _vote_in(envelope)) is not None:
            (self._judge_yes if vote else self._judge_no)(bank, event)
        elif outcome := _outcome_in(envelope):
            if not self._may_choose(bank, outcome):
                guess = self._guess(bank, f"answers with {outcome.upper()}", outcome)
                self._report(bank, guess, _HELPS, event, "outcome")
            elif (bank, outcome) not in self.told:
                self._note_vote(self.declined, bank, event)

    def _note_vote(self, voters: set[int], bank: int, event: Event) -> None:
        voters.add(bank)
        self._said.setdefault(bank, event)

    def _judge_yes(self, bank: int, event: Event) -> None:
        has_aborted = self.entries.get(bank) == ABORTED and (bank, ABORT) not in self.told
        if bank not in self.prepared or has_aborted:
            state = self.entries.get(bank, "not prepared")
            self._report(bank, f"votes yes, but its account has {state}", _SAME_VOTE, event, "yes")
        elif bank in self.declined:
            self._report(bank, f"votes yes after {self._refusal(bank)}", _SAME_VOTE, event, "yes")
        self._note_vote(self.promised, bank, event)

    def _judge_no(self, bank: int, event: Event) -> None:
        if bank not in self.promised:
            self._note_vote(self.declined, bank, event)
        elif (bank, ABORT) not in self.told:
            self._report(bank, "votes no after it has voted yes", _SAME_VOTE, event, "yes")

    def _refusal(self, bank: int) -> str:
        is_vote = issubclass(self._said[bank].envelope.cls, Vote)
        return "it has voted no" if is_vote else "it has answered with ABORT"

    def judge(self, bank: int, entry: str, event: Event) -> None:
        """Judge what a participant does with its account."""
        self.asked.discard(bank)
        if entry == PREPARED:
            self.prepared.add(bank)
            if bank in self.declined:
                rule = _SAME_VOTE if issubclass(self._said[bank].envelope.cls, Vote) else _HELPS
                self._report(bank, f"prepares after {self._refusal(bank)}", rule, event)
        elif entry in (COMMITTED, ABORTED):
            outcome = COMMIT if entry == COMMITTED else ABORT
            if not self._may_choose(bank, outcome):
                rule = _WAITS if self._is_uncertain(bank) else _FOLLOWS
                self._report(bank, self._guess(bank, f"{outcome}s", outcome), rule, event)

    def _guess(self, bank: int, deed: str, outcome: str) -> str:
        """Return in words that a participant does something for an outcome that it cannot know."""
        if (bank, _OPPOSITE[outcome]) in self.told:
            return f"{deed}, but the decision is {_OPPOSITE[outcome].upper()}"
        vote = "has voted yes, and " * (bank in self.promised)
        return f"{vote}{deed} without knowing the decision"

    def _report(self, bank: int, deed: str, rule: str, event: Event, field: str = "") -> None:
        past = (self._events, self._said, self._decisions, self._restarts)
        before = sorted((one[bank] for one in past if bank in one), key=lambda one: one.time)
        self.violated(
            f"device {bank} {deed}\n  {rule}",
            *before,
            event,
            hint="what does it remember after its restart?" * (bank in self._restarts),
            about=about.event(event) if event.kind == "log" else about.message(event, field),
        )

    def end(self, run: RunView) -> None:
        """Report a vote that is still missing."""
        self._judge_silence(inf if run.standstill else run.time)

    def _judge_silence(self, now: float) -> None:
        """Report an uncertain participant that is asked again, and does not vote."""
        for bank in () if self.has_own_clocks else sorted(self.asked):
            prepare = self._prepares[bank]
            if now - prepare.time >= ticks(DEADLINE):
                self.violated(
                    f"device {bank} is asked again, but does not vote\n  {_SAME_VOTE}",
                    self._said[bank],
                    prepare,
                    about=[about.ignored(prepare), about.missing(bank, "Vote")],
                )


class SoundDecision(CoordinatorRules):
    """The coordinator sends COMMIT only if all accounts have prepared, and sticks to its decision.

    Unlike the rules, this leaves open how the votes reach the coordinator.
    """

    events_only = True

    def _yes_voters(self) -> set[int]:
        return set(self.having(PREPARED, COMMITTED))


class KeptPromise(ParticipantRules):
    """A participant votes yes only if it can commit, and then decides only as it is told.

    Unlike the rules, this does not make it repeat its yes: at worst, the coordinator then aborts.
    """

    events_only = safety = clock_optional = True

    def _judge_no(self, bank: int, event: Event) -> None:
        if bank not in self.promised:
            super()._judge_no(bank, event)

    def _judge_silence(self, now: float) -> None:
        """Accept silence."""
