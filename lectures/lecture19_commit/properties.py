"""Properties of atomic commitment (Bernstein, Hadzilacos and Goodman 1987, 7.3).

They judge by the journal of the accounts, so any messages and any attributes will do.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from emulators.api.lectures import ROUND, Envelope, Event, Property, ticks, words
from lectures.lecture19_commit.given import (
    ABORT,
    ABORTED,
    COMMITTED,
    COORDINATOR,
    JOURNAL,
    PREPARED,
    REFUSED,
)

if TYPE_CHECKING:
    from emulators.api.lectures import RunView

DEADLINE = 10
"""Seconds without a fault in which a participant has to decide."""
_VERBS = {PREPARED: "prepares", REFUSED: "refuses", COMMITTED: "commits", ABORTED: "aborts"}


def _is_slow(envelope: Envelope) -> bool:
    return envelope.arrives - envelope.sent > ROUND


def entry_of(event: Event) -> str:
    """Return what an account has done in an event, or an empty text."""
    return str(event.subject) if getattr(event.subject, "name", "") == JOURNAL else ""


class OfAccounts(Property):
    """Base class of properties that know what each account has done last."""

    events_only = True
    vacuous = ("entries", "no account has done anything")

    def __init__(self) -> None:
        super().__init__()
        self.entries: dict[int, str] = {}
        self._events: dict[int, Event] = {}

    def on_log(self, event: Event) -> None:
        """Judge an entry of the journal, and keep it. Who has refused need not abort as well."""
        if entry := entry_of(event):
            self.judge(event.device, entry, event)
            if (self.entries.get(event.device), entry) != (REFUSED, ABORTED):
                self.entries[event.device], self._events[event.device] = entry, event

    def judge(self, bank: int, entry: str, event: Event) -> None:
        """Check a new entry against the earlier ones."""

    def having(self, *entries: str | None) -> list[int]:
        """Return the banks whose last entry is one of these; None is for those without any."""
        banks = range(COORDINATOR + 1, self.number_of_devices)
        return [bank for bank in banks if self.entries.get(bank) in entries]

    def looked_at(self) -> str:
        """Return how the accounts stand."""
        counts = {entry: len(self.having(entry)) for entry in _VERBS}
        return ", ".join(f"{count} {entry}" for entry, count in counts.items() if count)


class Atomicity(OfAccounts):
    """All participants that decide, decide the same, and each only once."""

    def __init__(self) -> None:
        super().__init__()
        self._restarted: set[int] = set()
        self._said_abort: set[int] = set()

    def on_send(self, event: Event) -> None:
        """Note who tells another to abort, for the hint."""
        if event.envelope.is_a("Decision") and event.envelope.field("outcome") == ABORT:
            self._said_abort.add(event.device)

    def on_restart(self, event: Event) -> None:
        """Note who may have forgotten something."""
        self._restarted.add(event.device)

    def judge(self, bank: int, entry: str, event: Event) -> None:
        """Report an entry after the bank's own decision, or against that of another."""
        before = self.entries.get(bank, PREPARED)
        opposite = (ABORTED, REFUSED) if entry == COMMITTED else (COMMITTED,)
        if before == COMMITTED or (before != PREPARED and entry in (PREPARED, COMMITTED)):
            self._report_second(bank, entry, event)
        elif entry != PREPARED and (others := self.having(*opposite)):
            other, its = others[0], self.entries[others[0]]
            self.violated(
                f"device {bank} {_VERBS[entry]}, but device {other} has {its}",
                self._events[other],
                event,
                hint=self._hint(other if entry == COMMITTED else bank, REFUSED in (entry, its)),
                notes=[_VERBS[its], _VERBS[entry]],
            )

    def _report_second(self, bank: int, entry: str, event: Event) -> None:
        before = self.entries[bank]
        again = " a second time" if entry == before else f" after it has {before}"
        self.violated(
            f"device {bank} {_VERBS[entry]}{again}",
            self._events[bank],
            event,
            hint=f"after its restart, does device {bank} still know that it has decided?"
            if bank in self._restarted
            else "a message may come late or twice: what does a participant do that has decided?",
            notes=[_VERBS[before], f"{_VERBS[entry]}{' again' * (entry == before)}"],
        )

    def _hint(self, aborter: int, has_refused: bool) -> str:
        if has_refused:
            return "nobody may commit until every participant has promised that it can"
        for bank in self.having(PREPARED, COMMITTED):
            if bank != aborter and bank in self._said_abort:
                return (
                    f"device {bank} has answered with ABORT, and has also prepared. "
                    "Does it abort itself before it says so, and then vote no?"
                )
        questions = [
            f"had device {aborter} voted yes, and who has decided that it aborts?",
            *["What does it know after its restart?"] * (aborter in self._restarted),
            *["What had the coordinator stored when it crashed?"]
            * (COORDINATOR in self._restarted),
        ]
        return " ".join(questions)


class Validity(OfAccounts):
    """A participant commits only if all have voted yes."""

    def __init__(self) -> None:
        super().__init__()
        self.prepared: set[int] = set()

    def judge(self, bank: int, entry: str, event: Event) -> None:
        """Report a commit before every account has prepared."""
        if entry == PREPARED:
            self.prepared.add(bank)
        lacking = [other for other in self.having(None, *_VERBS) if other not in self.prepared]
        if entry == COMMITTED and lacking:
            self.violated(
                f"device {bank} commits, but the account of device {lacking[0]} has not prepared",
                event,
                hint="whose yes votes were counted? A vote may be a no, come twice, or not at all",
                notes=["commits"],
            )


class AfterFaults(OfAccounts):
    """Base class of properties of the end of a run, which know its faults."""

    needs_clock = True
    clock_optional = True

    def __init__(self) -> None:
        super().__init__()
        self.down: set[int] = set()
        self.cuts = 0
        self._of_devices: list[Event] = []
        self._of_messages: list[Event] = []

    def on_crash(self, event: Event) -> None:
        """Note that a device is down, or stands still."""
        self.down.add(event.device)
        self._of_devices.append(event)

    def on_restart(self, event: Event) -> None:
        """Note that a device is back."""
        self.down.discard(event.device)
        self._of_devices.append(event)

    on_pause, on_resume = on_crash, on_restart

    def on_partition(self, event: Event) -> None:
        """Count the partitions that last."""
        self.cuts += 1 if event.kind == "partition" else -1
        self._of_devices.append(event)

    on_heal = on_partition

    def on_lose(self, event: Event) -> None:
        """Note a loss, unless it is part of a crash."""
        if event.device not in self.down:
            self._of_messages.append(event)

    def on_receive(self, event: Event) -> None:
        """Note a message that is late."""
        if _is_slow(event.envelope):
            self._of_messages.append(event)


class NoNeedlessAbort(AfterFaults):
    """If all participants can commit and nothing fails, nobody aborts."""

    _excuse = ""

    def end(self, run: RunView) -> None:
        """Report an abort for which the run has no reason."""
        if self.having(REFUSED):
            self._excuse = "an account has refused"
        elif self._of_devices or self._of_messages or any(map(_is_slow, run.in_transit())):
            self._excuse = "the run has faults"
        elif aborts := [self._events[bank] for bank in self.having(ABORTED)]:
            first = min(aborts, key=lambda event: event.time)
            self.violated(
                f"device {first.device} aborts, although no account has refused "
                "and nothing has failed",
                first,
                hint="who gives up, and how long has it waited? An answer can take 0.2 s",
                notes=["aborts"],
            )

    def not_judged(self) -> str:
        """Return the reason that the run has for an abort."""
        return self._excuse or super().not_judged()


class AllDecide(AfterFaults):
    """Every participant decides, unless it has voted yes and the coordinator is down."""

    vacuous = ("", "")

    def __init__(self) -> None:
        super().__init__()
        self._exempt: dict[int, str] = {}

    def end(self, run: RunView) -> None:
        """Report a participant that has had time enough, and has not decided."""
        for bank in self.having(None, PREPARED):
            if excuse := self._excuse(bank, run):
                self._exempt[bank] = f"from {self.name}, as {excuse}"
            else:
                self._report(bank)
        self._report_waiting()

    def _report_waiting(self) -> None:
        """Say who waits for whom, if participants that have voted yes cannot decide."""
        waiting = [bank for bank in self.having(PREPARED) if bank not in self.down]
        if waiting and self.blocked():
            why = "is down" if COORDINATOR in self.down else "is cut off"
            who = f"{words.devices(waiting)} {'waits' if len(waiting) == 1 else 'wait'}"
            self.report_blocked(f"{who} for the coordinator, which {why}")

    def _excuse(self, bank: int, run: RunView) -> str:
        if bank in self.down:
            return "it is down"
        if bank in self.having(PREPARED) and (blocked := self.blocked()):
            return blocked
        return "" if self._had_time(run) else f"the run ends within {DEADLINE} s of a fault"

    def blocked(self) -> str:
        """Return why a participant that has voted yes cannot decide, or an empty text."""
        if COORDINATOR in self.down:
            return "it is blocked: it has voted yes, and the coordinator is down"
        return "the network is still cut" * bool(self.cuts)

    def _had_time(self, run: RunView) -> bool:
        def is_calm(faults: list[Event]) -> bool:
            return run.time - (faults[-1].time if faults else 0) >= ticks(DEADLINE)

        if is_calm(self._of_devices):
            return is_calm(self._of_messages) and not any(map(_is_slow, run.in_transit()))
        return run.stopped_by not in ("time", "rounds")  # else nothing more can happen

    def _report(self, bank: int) -> None:
        faults = [*self._of_messages[-1:], *self._of_devices[-2:]]
        if bank in self.having(None):
            self.violated(
                f"device {bank} neither votes nor aborts",
                *faults,
                hint="how long does a participant wait for Prepare, also after a restart?",
            )
            return
        self.violated(
            f"device {bank} has prepared, and never commits or aborts",
            self._events[bank],
            *faults,
            hint=self.hint(bank),
            notes=["stays locked"],
        )

    def hint(self, bank: int) -> str:
        """Return what to look at if a participant that has voted yes does not decide."""
        crashed = {event.device for event in self._of_devices if event.kind == "crash"}
        after = f" And after the crash of {words.devices(sorted(crashed))}?" * bool(crashed)
        return f"does the coordinator decide? Who sees to it that device {bank} learns it?{after}"

    def not_judged(self) -> str:
        """Return why there is nothing to judge if nobody has decided, and nobody had to."""
        is_idle = not (self.blocked() or self.having(REFUSED, COMMITTED, ABORTED))
        return "nobody has had the time to decide" if is_idle and not self.violation else ""

    def exempt(self) -> dict[int, str]:
        """Return the participants that need not have decided."""
        return self._exempt

    def looked_at(self) -> str:
        """Return how many have decided."""
        decided = self.having(REFUSED, COMMITTED, ABORTED)
        return f"{len(decided)} of {self.number_of_devices - 1} have decided"


class NoNeedlessBlocking(AllDecide):
    """A participant is blocked only if all participants that are up are uncertain."""

    def _report_waiting(self) -> None:
        """Say nothing: this property holds if blocking cannot be avoided."""

    def _knowing(self) -> list[int]:
        certain = self.having(None, REFUSED, COMMITTED, ABORTED)
        return [bank for bank in certain if bank not in self.down]

    def blocked(self) -> str:
        """Return why nobody can tell a participant the outcome, or an empty text."""
        if self.cuts:
            return "the network is still cut"
        is_unknown = COORDINATOR in self.down and not self._knowing()
        return "it is blocked: nobody who is up knows the outcome" * is_unknown

    def hint(self, bank: int) -> str:
        """Return who could have told it."""
        if knowing := self._knowing():
            return f"device {knowing[0]} is not uncertain. Is it asked, and does it answer?"
        return super().hint(bank)


OF_ALL = (Atomicity, Validity, NoNeedlessAbort, AllDecide, NoNeedlessBlocking)
