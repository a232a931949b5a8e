"""The numbered rules of two-phase commit as properties, which expose a mistake before it does harm.

They observe the provided messages and the journal of the accounts. A message of a class that the
student has defined is assumed to carry everything that its sender could know.

A program may break a rule and still be safe. The suite then falls back on `SoundDecision` and
`KeptPromise`, which are the parts of the rules on which atomicity rests.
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
from lectures.lecture19_commit.journal import RESTART_RULE, AccountProperty
from lectures.lecture19_commit.progress import DEADLINE

if TYPE_CHECKING:
    from emulators.api.lectures import RunView

_OPPOSITE_OUTCOME = {COMMIT: ABORT, ABORT: COMMIT}

_ALL_VOTES_RULE = "rule 2: it decides COMMIT only if every participant has voted yes"
_FINAL_DECISION_RULE = "rule 3: it stores its decision before it sends it, and never changes it"
_STORED_DECISION_RULE = (
    "rules 3 and 4: it stores its decision before it sends it, and sticks to it after a restart"
)
_SAME_VOTE_RULE = "rule 5: it stores the result of prepare, and sends that vote for every Prepare"
_WAITING_RULE = "rule 7: once it has voted yes, it never decides on its own"
_OBEDIENCE_RULE = "rule 8: it commits or aborts as the Decision says"
_COOPERATION_RULE = (
    "rule 10: it replies to an Ask with its decision, and cannot help if it is uncertain"
)


def _read_outcome(envelope: Envelope) -> str:
    """Return `COMMIT` or `ABORT` for a `Decision` with that outcome, and else an empty string."""
    if not issubclass(envelope.cls, Decision):
        return ""
    outcome = envelope.field("outcome")
    # Return the constant, because the student's equal value may be of another type.
    if outcome == COMMIT:
        return COMMIT
    if outcome == ABORT:
        return ABORT
    return ""


def _read_vote(envelope: Envelope) -> bool | None:
    """Return whether a `Vote` says yes, or None if the message is not a well-formed `Vote`."""
    if not issubclass(envelope.cls, Vote):
        return None
    is_yes = envelope.field("yes")
    return is_yes if isinstance(is_yes, bool) else None


class CoordinatorRules(AccountProperty):
    """The coordinator sends COMMIT only if everyone has voted yes, and sticks to its decision.

    A message of a class that you define is assumed to carry everything that its sender could know.
    Once the coordinator has an `Ack` from every participant, it may forget its decision.
    """

    events_only = True
    vacuous = ("outcome", "the coordinator has sent no Decision")

    def __init__(self) -> None:
        super().__init__()
        self.outcome = ""  # that of the coordinator's first Decision
        self.yes_voters: set[int] = set()
        """The banks from which the coordinator has received a message that may mean yes."""
        self.acknowledging_banks: set[int] = set()
        self._first_decision: Event | None = None
        self._restart: Event | None = None  # the coordinator's last one after that Decision
        self._received_votes: list[Event] = []

    def on_restart(self, event: Event) -> None:
        """Note that the coordinator may have forgotten its decision."""
        if event.device == COORDINATOR and self._first_decision is not None:
            self._restart = event

    def on_receive(self, event: Event) -> None:
        """Note what the coordinator learns about a bank from a message."""
        bank = event.envelope.sender
        if event.device != COORDINATOR or bank == COORDINATOR:
            return
        vote = _read_vote(event.envelope)
        if vote is not None:
            self._received_votes.append(event)
        # Any message from a bank that has prepared may stand for a yes, except an explicit no.
        if vote is not False and self.last_entries.get(bank) in (PREPARED, COMMITTED):
            self.yes_voters.add(bank)
        if issubclass(event.envelope.cls, Ack):
            self.acknowledging_banks.add(bank)

    def on_send(self, event: Event) -> None:
        """Check that the first `Decision` fits the votes, and that later decisions repeat it."""
        if event.device != COORDINATOR:
            return
        outcome = _read_outcome(event.envelope)
        if not outcome:
            return

        if self._first_decision is None:
            self.outcome = outcome
            self._first_decision = event
            missing_voters = set(self.banks) - self._find_willing_banks()
            if outcome == COMMIT and missing_voters:
                self._report_missing_yes(min(missing_voters), event)
            return
        may_forget_decision = len(self.acknowledging_banks) >= len(self.banks)
        if outcome != self.outcome and not may_forget_decision:
            self._report_changed_decision(self._first_decision, event, outcome)

    def _find_willing_banks(self) -> set[int]:
        """Return the banks that count as having voted yes: those whose yes has arrived.

        `SoundDecision` overrides this with a weaker condition.
        """
        return self.yes_voters

    def _report_missing_yes(self, bank: int, decision: Event) -> None:
        """Report that the coordinator sends COMMIT in `decision` without a yes from `bank`."""
        subjects = [about.message(decision, "outcome")]
        # The bank's yes is missing, so any vote received from it is taken to be a no.
        no_votes = [vote for vote in self._received_votes if vote.envelope.sender == bank]
        if no_votes:
            problem = "voted no"
            shown_votes = [no_votes[-1]]
            subjects.append(about.ignored(no_votes[-1]))
        else:
            problem = "not given it a vote"
            shown_votes = self._received_votes[-self.number_of_devices :]
        self.violated(
            f"the coordinator sends COMMIT, but device {bank} has {problem}\n  {_ALL_VOTES_RULE}",
            *shown_votes,
            decision,
            about=subjects,
        )

    def _report_changed_decision(self, first_send: Event, send: Event, outcome: str) -> None:
        """Report that the coordinator sends `outcome`, after the opposite in `first_send`."""
        if self._restart is None:
            rule = _FINAL_DECISION_RULE
            events = [first_send, send]
            notes = [self.outcome, outcome]
        else:
            rule = _STORED_DECISION_RULE
            events = [first_send, self._restart, send]
            notes = [self.outcome, "restarts", outcome]
        self.violated(
            f"the coordinator sends {outcome.upper()} after it has sent {self.outcome.upper()}\n"
            f"  {rule}",
            *events,
            notes=notes,
            about=[about.message(first_send, "outcome"), about.message(send, "outcome")],
        )

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "it has sent COMMIT"."""
        return f"it has sent {self.outcome.upper()}"


class ParticipantRules(AccountProperty):
    """A participant sticks to its vote, and after voting yes it decides only as it is told.

    A message of a class that you define is assumed to carry everything that its sender could know.
    """

    events_only = True
    safety = True
    clock_optional = True

    def __init__(self) -> None:
        super().__init__()
        self.prepared_banks: set[int] = set()
        self.yes_voters: set[int] = set()
        self.no_voters: set[int] = set()
        """The banks that have sent a no, or an ABORT that they decided on their own."""
        self.known_outcomes: set[tuple[int, str]] = set()
        """Pairs of a bank and an outcome that it may have learned from a message."""
        self.is_prepare_resent: dict[int, bool] = {}
        """For each bank to which the coordinator has sent Prepare, whether it did so again."""
        self.banks_owing_vote: set[int] = set()
        """The uncertain banks that have received a resent Prepare, and have not answered it."""

        # The events for the report, each by bank.
        self._first_votes: dict[int, Event] = {}
        self._received_decisions: dict[int, Event] = {}
        self._unanswered_prepares: dict[int, Event] = {}
        self._restarts: dict[int, Event] = {}

    def _is_uncertain(self, bank: int) -> bool:
        """Return whether a bank has voted yes, and cannot have learned the outcome."""
        knows_commit = (bank, COMMIT) in self.known_outcomes
        knows_abort = (bank, ABORT) in self.known_outcomes
        return bank in self.yes_voters and not knows_commit and not knows_abort

    def _may_choose(self, bank: int, outcome: str) -> bool:
        """Return whether a bank may act on an outcome. Until it votes yes, it is free to abort."""
        if (bank, outcome) in self.known_outcomes:
            return True
        return outcome == ABORT and bank not in self.yes_voters

    # -- what happens to a bank

    def on_restart(self, event: Event) -> None:
        """Note that a bank may have forgotten its vote."""
        self._restarts[event.device] = event

    def on_crash(self, event: Event) -> None:
        """Stop expecting a vote from a bank that has crashed or been paused."""
        self.banks_owing_vote.discard(event.device)

    on_pause = on_crash

    def on_receive(self, event: Event) -> None:
        """Note that a bank is asked for its vote, or what it may learn about the outcome."""
        bank = event.device
        envelope = event.envelope
        if bank == COORDINATOR or envelope.sender == bank or envelope.cls in (Ask, Ack):
            return
        if issubclass(envelope.cls, Prepare):
            self._note_prepare(bank, event)
        elif outcome := _read_outcome(envelope):
            self.known_outcomes.add((bank, outcome))
            self._received_decisions[bank] = event
        elif not self._is_uncertain(envelope.sender):
            # A message that the student has defined may carry either outcome.
            self.known_outcomes.add((bank, COMMIT))
            self.known_outcomes.add((bank, ABORT))

    def _note_prepare(self, bank: int, receipt: Event) -> None:
        """Expect an uncertain bank to vote again if the coordinator has resent its `Prepare`.

        A duplicate that only the network has created needs no answer.
        """
        if not self.is_prepare_resent.get(bank) or bank in self.banks_owing_vote:
            return
        if bank in self.yes_voters and self.last_entries.get(bank) == PREPARED:
            self.banks_owing_vote.add(bank)
            self._unanswered_prepares[bank] = receipt

    # -- what a bank sends

    def on_send(self, event: Event) -> None:
        """Check a bank's `Vote` or `Decision`, or note a `Prepare` of the coordinator."""
        sender = event.device
        envelope = event.envelope
        if self.banks_owing_vote:
            self._check_overdue_votes(event.time)
        if sender == COORDINATOR:
            if issubclass(envelope.cls, Prepare):
                # The entry becomes False at the first Prepare, and True from the second on.
                was_sent_before = envelope.destination in self.is_prepare_resent
                self.is_prepare_resent[envelope.destination] = was_sent_before
            return

        if envelope.cls is not Ask:  # Any other message may be the answer to a Prepare.
            self.banks_owing_vote.discard(sender)
        vote = _read_vote(envelope)
        if vote is True:
            self._check_yes_vote(sender, event)
        elif vote is False:
            self._check_no_vote(sender, event)
        elif outcome := _read_outcome(envelope):
            self._check_sent_decision(sender, outcome, event)

    def _check_yes_vote(self, bank: int, send: Event) -> None:
        """Report a yes from a bank that is not able to commit, and note the vote."""
        has_aborted = self.last_entries.get(bank) == ABORTED
        has_aborted_on_its_own = has_aborted and (bank, ABORT) not in self.known_outcomes
        if bank not in self.prepared_banks or has_aborted_on_its_own:
            state = self.last_entries.get(bank, "not prepared")
            problem = f"votes yes, but its account has {state}"
            self._report(problem, _SAME_VOTE_RULE, send, field="yes")
        elif bank in self.no_voters:
            problem = f"votes yes after {self._describe_refusal(bank)}"
            self._report(problem, _SAME_VOTE_RULE, send, field="yes")
        self.yes_voters.add(bank)
        self._first_votes.setdefault(bank, send)

    def _check_no_vote(self, bank: int, send: Event) -> None:
        """Record a no vote, or report it if the bank has voted yes before.

        Changing the vote is allowed once the bank has learned that the decision is ABORT.
        """
        if bank not in self.yes_voters:
            self._note_refusal(bank, send)
        elif (bank, ABORT) not in self.known_outcomes:
            self._report("votes no after it has voted yes", _SAME_VOTE_RULE, send, field="yes")

    def _check_sent_decision(self, bank: int, outcome: str, send: Event) -> None:
        """Report a bank that passes on an outcome that it cannot know."""
        if not self._may_choose(bank, outcome):
            problem = self._describe_guess(bank, f"answers with {outcome.upper()}", outcome)
            self._report(problem, _COOPERATION_RULE, send, field="outcome")
        elif (bank, outcome) not in self.known_outcomes:
            self._note_refusal(bank, send)  # An ABORT of its own binds it like a no vote.

    def _note_refusal(self, bank: int, send: Event) -> None:
        """Record that a bank has refused the transaction with the message in `send`."""
        self.no_voters.add(bank)
        self._first_votes.setdefault(bank, send)

    def _check_overdue_votes(self, now: float) -> None:
        """Report an uncertain bank that has left a resent `Prepare` unanswered for too long."""
        if self.has_own_clocks:  # The deadline means nothing without a shared clock.
            return
        for bank in sorted(self.banks_owing_vote):
            prepare = self._unanswered_prepares[bank]
            if now - prepare.time >= ticks(DEADLINE):
                self.violated(
                    f"device {bank} is asked again, but does not vote\n  {_SAME_VOTE_RULE}",
                    self._first_votes[bank],
                    prepare,
                    about=[about.ignored(prepare), about.missing(bank, "Vote")],
                )

    def end(self, run: RunView) -> None:
        """Report a bank that still owes an answer to a resent `Prepare`.

        If the run has come to a standstill, the answer will never come, so the time counts as
        infinite.
        """
        self._check_overdue_votes(inf if run.standstill else run.time)

    # -- what a bank does with its account

    def check_entry(self, bank: int, entry: str, event: Event) -> None:
        """Report a bank that prepares after a refusal, or decides without knowing the outcome."""
        self.banks_owing_vote.discard(bank)
        if entry == PREPARED:
            self.prepared_banks.add(bank)
            if bank in self.no_voters:
                rule = _SAME_VOTE_RULE if self._has_refused_by_vote(bank) else _COOPERATION_RULE
                self._report(f"prepares after {self._describe_refusal(bank)}", rule, event)
        elif entry in (COMMITTED, ABORTED):
            outcome = COMMIT if entry == COMMITTED else ABORT
            if not self._may_choose(bank, outcome):
                rule = _WAITING_RULE if self._is_uncertain(bank) else _OBEDIENCE_RULE
                verb = f"{outcome}s"  # "commits" or "aborts"
                self._report(self._describe_guess(bank, verb, outcome), rule, event)

    # -- the report

    def _has_refused_by_vote(self, bank: int) -> bool:
        """Return whether a bank that has refused did so with a `Vote`, and not with an ABORT."""
        return issubclass(self._first_votes[bank].envelope.cls, Vote)

    def _describe_refusal(self, bank: int) -> str:
        """Return a clause that says how a bank has refused the transaction."""
        if self._has_refused_by_vote(bank):
            return "it has voted no"
        return "it has answered with ABORT"

    def _describe_guess(self, bank: int, action: str, outcome: str) -> str:
        """Describe the mistake of a bank that has acted on an outcome which it was not told.

        `action` is a verb phrase such as "commits". The result is a sentence without its subject.
        """
        opposite = _OPPOSITE_OUTCOME[outcome]
        if (bank, opposite) in self.known_outcomes:
            return f"{action}, but the decision is {opposite.upper()}"
        if bank in self.yes_voters:
            return f"has voted yes, and {action} without knowing the decision"
        return f"{action} without knowing the decision"

    def _report(self, problem: str, rule: str, event: Event, field: str = "") -> None:
        """Report that a bank breaks a rule in `event`, which is a journal entry or a send.

        For a send, `field` names the field of the message that is wrong.
        """
        bank = event.device
        # The report shows the bank's last entry, first vote, last Decision and last restart.
        tables = (self._entry_events, self._first_votes, self._received_decisions, self._restarts)
        history = [table[bank] for table in tables if bank in table]
        history.sort(key=lambda earlier_event: earlier_event.time)
        subject = about.event(event) if event.kind == "log" else about.message(event, field)
        self.violated(
            f"device {bank} {problem}\n  {rule}",
            *history,
            event,
            hint=RESTART_RULE if bank in self._restarts else "",
            about=subject,
        )


class SoundDecision(CoordinatorRules):
    """The coordinator sends COMMIT only if all accounts have prepared, and sticks to its decision.

    Unlike the rules, this leaves open how the votes reach the coordinator.
    """

    def _find_willing_banks(self) -> set[int]:
        """Return the banks that have prepared, whether or not the coordinator can know that."""
        return set(self.list_banks_with(PREPARED, COMMITTED))


class KeptPromise(ParticipantRules):
    """A participant votes yes only if it can commit, and then decides only as it is told.

    Unlike the rules, this does not make it repeat its yes: at worst, the coordinator then aborts.
    """

    def _check_no_vote(self, bank: int, send: Event) -> None:
        """Record a no vote, unless the bank has already voted yes. Never report it."""
        if bank not in self.yes_voters:
            self._note_refusal(bank, send)

    def _check_overdue_votes(self, now: float) -> None:
        """Do nothing, because this property allows a bank to ignore a resent `Prepare`."""
