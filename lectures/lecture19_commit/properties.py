"""The properties of atomic commitment (Bernstein, Hadzilacos and Goodman 1987, section 7.3).

This module has the two that forbid a wrong outcome, and `progress` has those that demand an
outcome. Their verdicts rest on the journal of the accounts, so they fit any protocol. The rules of
two-phase commit in particular are in `rules`.
"""

from __future__ import annotations

from emulators.api.lectures import Event, about
from lectures.lecture19_commit.given import (
    ABORT,
    ABORTED,
    COMMIT,
    COMMITTED,
    COORDINATOR,
    PREPARED,
    REFUSED,
)
from lectures.lecture19_commit.journal import RESTART_RULE, AccountProperty, get_journal_entry
from lectures.lecture19_commit.progress import AllDecide, NoNeedlessAbort, NoNeedlessBlocking

_VERB_BY_ENTRY = {
    PREPARED: "prepares",
    REFUSED: "refuses",
    COMMITTED: "commits",
    ABORTED: "aborts",
}


class Atomicity(AccountProperty):
    """All participants that decide reach the same decision, and each decides only once."""

    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self._restarted_devices: set[int] = set()
        self._first_decisions: dict[tuple[int, str], Event] = {}  # by sender and outcome

    def on_send(self, event: Event) -> None:
        """Note the first `Decision` that a device sends with each outcome, for the report."""
        if not event.envelope.is_a("Decision"):
            return
        outcome = event.envelope.field("outcome")
        # The key uses the constant, because the student's equal value may be unhashable.
        if outcome == COMMIT:
            self._first_decisions.setdefault((event.device, COMMIT), event)
        elif outcome == ABORT:
            self._first_decisions.setdefault((event.device, ABORT), event)

    def on_restart(self, event: Event) -> None:
        """Record that a device has restarted, so that a hint can point to lost state."""
        self._restarted_devices.add(event.device)

    def check_entry(self, bank: int, entry: str, event: Event) -> None:
        """Report a bank that acts again after deciding, or that decides unlike another bank."""
        last_entry = self.last_entries.get(bank)
        # A bank that has aborted may abort again, since that is harmless.
        revokes_abort = last_entry in (ABORTED, REFUSED) and entry in (PREPARED, COMMITTED)
        if last_entry == COMMITTED or revokes_abort:
            self._report_entry_after_decision(bank, entry, event)
            return
        if entry == PREPARED:
            return
        opposite_entries = (ABORTED, REFUSED) if entry == COMMITTED else (COMMITTED,)
        if opposing_banks := self.list_banks_with(*opposite_entries):
            self._report_disagreement(bank, entry, event, opposing_banks[0])

    def _report_entry_after_decision(self, bank: int, entry: str, event: Event) -> None:
        """Report that a bank uses its account again, although it has decided."""
        last_entry = self.last_entries[bank]
        verb = _VERB_BY_ENTRY[entry]
        if entry == last_entry:
            problem = f"{verb} a second time"
            note = f"{verb} again"
        else:
            problem = f"{verb} after it has {last_entry}"
            note = verb
        has_restarted = bank in self._restarted_devices
        self.violated(
            f"device {bank} {problem}\n"
            "  rules 5 and 8: a participant that has decided leaves its account alone",
            self._entry_events[bank],
            event,
            hint=RESTART_RULE if has_restarted else "",
            about=about.event(event),
            notes=[_VERB_BY_ENTRY[last_entry], note],
        )

    def _report_disagreement(self, bank: int, entry: str, event: Event, other_bank: int) -> None:
        """Report that a bank's new entry contradicts the earlier decision of `other_bank`."""
        other_entry = self.last_entries[other_bank]
        other_event = self._entry_events[other_bank]
        if REFUSED in (entry, other_entry):
            hint = "nobody may commit until every participant has promised that it can"
        else:
            aborting_bank = other_bank if entry == COMMITTED else bank
            hint = self._suggest_cause_of_abort(aborting_bank)
        self.violated(
            f"device {bank} {_VERB_BY_ENTRY[entry]} after device {other_bank} has {other_entry}",
            other_event,
            event,
            hint=hint,
            notes=[_VERB_BY_ENTRY[other_entry], _VERB_BY_ENTRY[entry]],
            about=self._locate_causes(event, other_event),
        )

    def _suggest_cause_of_abort(self, aborting_bank: int) -> str:
        """Return a hint about why a bank has aborted while another has committed.

        The hint names a device that has sent ABORT although it had prepared or had sent COMMIT. The
        result is an empty string if there is no such device.
        """
        decisions = self._first_decisions
        for bank in self.list_banks_with(PREPARED, COMMITTED):
            if bank != aborting_bank and (bank, ABORT) in decisions:
                return f"device {bank} has answered with ABORT, but has also prepared"
        if (COORDINATOR, COMMIT) in decisions and (COORDINATOR, ABORT) in decisions:
            restart = " and has restarted" if COORDINATOR in self._restarted_devices else ""
            return f"the coordinator has sent both COMMIT and ABORT{restart}"
        return ""

    def _locate_causes(self, *entry_events: Event) -> list[about.Subject]:
        """Return what the report should trace back to explain some conflicting journal entries.

        An entry is blamed on the first `Decision` with the same outcome. If nobody has sent such a
        message, the bank has decided on its own, and the entry itself is blamed. Those entries come
        first, because they are the likelier mistake.
        """
        unprompted_entries = []
        decisions = []
        for event in entry_events:
            entry = get_journal_entry(event)
            if entry == REFUSED:  # The account was closed, which is not the program's doing.
                continue
            decision = self._find_first_decision(COMMIT if entry == COMMITTED else ABORT)
            if decision is None:
                unprompted_entries.append(about.event(event))
            else:
                decisions.append(about.message(decision, "outcome"))
        return unprompted_entries + decisions

    def _find_first_decision(self, outcome: str) -> Event | None:
        """Return the first event in which any device sent a `Decision` with `outcome`, or None."""
        for (_sender, sent_outcome), send in self._first_decisions.items():
            if sent_outcome == outcome:
                return send
        return None


class Validity(AccountProperty):
    """A participant commits only if all participants have voted yes."""

    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.prepared_banks: set[int] = set()
        self._last_votes: dict[int, Event] = {}

    def on_send(self, event: Event) -> None:
        """Note a vote, for the report."""
        if event.envelope.is_a("Vote"):
            self._last_votes[event.device] = event

    def hears(self, kind: str) -> bool:
        """Return whether a kind of event can affect the verdict. Sends only go into the report."""
        return kind != "send" and super().hears(kind)

    def check_entry(self, bank: int, entry: str, event: Event) -> None:
        """Report a bank that commits before every account has prepared."""
        if entry == PREPARED:
            self.prepared_banks.add(bank)
        elif entry == COMMITTED:
            unprepared_banks = set(self.banks) - self.prepared_banks
            if unprepared_banks:
                self._report_early_commit(event, min(unprepared_banks))

    def _report_early_commit(self, commit: Event, unprepared_bank: int) -> None:
        """Report that a bank commits although `unprepared_bank` has not prepared."""
        subjects = []
        if vote := self._last_votes.get(unprepared_bank):
            subjects.append(about.ignored(vote))
        subjects.append(about.value(COORDINATOR, "decision"))
        self.violated(
            f"device {commit.device} commits, "
            f"but the account of device {unprepared_bank} has not prepared",
            commit,
            notes=["commits"],
            about=subjects,
        )


COMMITMENT_PROPERTIES = (Atomicity, Validity, NoNeedlessAbort, AllDecide, NoNeedlessBlocking)
