"""Properties of atomic commitment (Bernstein, Hadzilacos and Goodman 1987, 7.3).

They judge by the journal of the accounts, so any messages and any attributes will do.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from emulators.api.lectures import ROUND, Envelope, Event, Property, about, seconds, ticks, words
from lectures.lecture19_commit.given import (
    ABORT,
    ABORTED,
    COMMIT,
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
    """All participants that decide reach the same decision, and each decides only once."""

    def __init__(self) -> None:
        super().__init__()
        self._restarted: set[int] = set()
        self._said: dict[tuple[int, str], Event] = {}  # the first Decision, by sender and outcome

    def on_send(self, event: Event) -> None:
        """Note who tells another what to do, for the report."""
        if event.envelope.is_a("Decision"):
            outcome = event.envelope.field("outcome")
            if outcome in (COMMIT, ABORT):
                self._said.setdefault((event.device, COMMIT if outcome == COMMIT else ABORT), event)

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
                f"device {bank} {_VERBS[entry]} after device {other} has {its}",
                self._events[other],
                event,
                hint=self._hint(other if entry == COMMITTED else bank, REFUSED in (entry, its)),
                notes=[_VERBS[its], _VERBS[entry]],
                about=self._subjects(event, self._events[other]),
            )

    def _subjects(self, *entries: Event) -> list[about.Subject]:
        """Return the first Decision of each kind, or the entry of a bank that nobody has told."""
        untold, told = [], []
        for entry in (entry for entry in entries if entry_of(entry) != REFUSED):
            outcome = COMMIT if entry_of(entry) == COMMITTED else ABORT
            sent = [event for (_, said), event in self._said.items() if said == outcome]
            if sent:
                told.append(about.message(sent[0], "outcome"))
            else:
                untold.append(about.event(entry))
        return untold + told

    def _report_second(self, bank: int, entry: str, event: Event) -> None:
        before = self.entries[bank]
        again = " a second time" if entry == before else f" after it has {before}"
        self.violated(
            f"device {bank} {_VERBS[entry]}{again}\n"
            "  rules 5 and 8: a participant that has decided leaves its account alone",
            self._events[bank],
            event,
            hint="what does it remember after its restart?" * (bank in self._restarted),
            about=about.event(event),
            notes=[_VERBS[before], f"{_VERBS[entry]}{' again' * (entry == before)}"],
        )

    def _hint(self, aborter: int, has_refused: bool) -> str:
        if has_refused:
            return "nobody may commit until every participant has promised that it can"
        for bank in self.having(PREPARED, COMMITTED):
            if bank != aborter and (bank, ABORT) in self._said:
                return f"device {bank} has answered with ABORT, but has also prepared"
        if {(COORDINATOR, COMMIT), (COORDINATOR, ABORT)} <= self._said.keys():
            restarted = " and has restarted" * (COORDINATOR in self._restarted)
            return f"the coordinator has sent both COMMIT and ABORT{restarted}"
        return ""


class Validity(OfAccounts):
    """A participant commits only if all participants have voted yes."""

    def __init__(self) -> None:
        super().__init__()
        self.prepared: set[int] = set()
        self._votes: dict[int, Event] = {}

    def on_send(self, event: Event) -> None:
        """Note a vote, for the report."""
        if event.envelope.is_a("Vote"):
            self._votes[event.device] = event

    def hears(self, kind: str) -> bool:
        """Return whether events of a kind can matter to the verdict."""
        return kind != "send" and super().hears(kind)

    def judge(self, bank: int, entry: str, event: Event) -> None:
        """Report a commit before every account has prepared."""
        if entry == PREPARED:
            self.prepared.add(bank)
        lacking = [other for other in self.having(None, *_VERBS) if other not in self.prepared]
        if entry == COMMITTED and lacking:
            self.violated(
                f"device {bank} commits, but the account of device {lacking[0]} has not prepared",
                event,
                notes=["commits"],
                about=[
                    *map(about.ignored, filter(None, [self._votes.get(lacking[0])])),
                    about.value(COORDINATOR, "decision"),
                ],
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
        self._heard: dict[tuple[int, int], Event] = {}  # the last message, by sender and receiver

    def on_crash(self, event: Event) -> None:
        """Note that a device is down, or stands still."""
        self.down.add(event.device)
        self._of_devices.append(event)

    def on_restart(self, event: Event) -> None:
        """Note that a device is back."""
        self.down.discard(event.device)
        self._of_devices.append(event)

    on_pause, on_resume = on_crash, on_restart

    def on_timeout(self, event: Event) -> None:
        """Note a timeout that comes too early."""
        self._of_devices.append(event)

    def on_partition(self, event: Event) -> None:
        """Count the partitions that last."""
        self.cuts += 1 if event.kind == "partition" else -1
        self._of_devices.append(event)

    on_heal = on_partition

    def on_lose(self, event: Event) -> None:
        """Note a loss, which is no fault of its own if it is part of a crash."""
        self._heard[event.envelope.sender, event.envelope.destination] = event
        if event.device not in self.down:
            self._of_messages.append(event)

    def on_receive(self, event: Event) -> None:
        """Note a message, and whether it is late."""
        self._heard[event.envelope.sender, event.device] = event
        if _is_slow(event.envelope):
            self._of_messages.append(event)


class NoNeedlessAbort(AfterFaults):
    """If all participants can commit and nothing fails, nobody aborts.

    Only runs without faults are checked. A message that takes more than 0.1 s counts as a fault.
    """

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
                notes=["aborts"],
                about=[about.event(first), about.value(COORDINATOR, "decision")],
            )

    def not_judged(self) -> str:
        """Return the reason that the run has for an abort."""
        return self._excuse or super().not_judged()


class AllDecide(AfterFaults):
    """Every participant decides, unless it has voted yes and the coordinator is down.

    A bank that is down is exempt, and so is an uncertain bank while the network is partitioned. A
    run in which an uncertain bank has to wait is reported as *blocked*, which is not a violation. A
    run that is stopped within 10 s of a fault is accepted.
    """

    vacuous = ("", "")
    safety = True

    def __init__(self) -> None:
        super().__init__()
        self._exempt: dict[int, str] = {}
        self._sent: list[Event] = []  # the last message

    def on_send(self, event: Event) -> None:
        """Report a pause so long that nobody would have decided in time after a fault before it."""
        before, self._sent = self._sent, [event]
        if not before or event.time - before[0].time <= ticks(DEADLINE) or self.has_own_clocks:
            return
        faults = [fault for fault in self._of_devices if fault.kind not in ("partition", "heal")]
        since = max(one.time for one in (*before, *faults[-1:], *self._events.values()))
        slowest = min(self.clock_of(index).drift for index in range(self.number_of_devices))
        pause = seconds(event.time - since) * (1 + slowest)
        waiting = [bank for bank in self.having(PREPARED) if bank not in self.down]
        if pause > DEADLINE and waiting and {*self._knowing()} - self.down:
            self.violated(
                f"device {waiting[0]} is uncertain, and nobody sends anything for {pause:.0f} s\n"
                f"  rule 9: keep asking or resending, so that everyone decides within {DEADLINE} "
                "s after a fault",
                self._events[waiting[0]],
                *before,
                event,
                hint="a timeout that grows needs an upper limit",
                about=about.message(event),
            )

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
        return "the network is still partitioned" * bool(self.cuts)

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
                f"device {bank} neither votes nor aborts\n"
                "  rule 6: a participant aborts if Prepare does not arrive in time",
                *faults,
                about=[about.device(bank), about.missing(bank, "abort")],
            )
            return
        self.violated(
            f"device {bank} has prepared, but never commits or aborts\n  {self._rule()}",
            self._events[bank],
            *faults,
            hint=self.hint(bank),
            notes=["stays locked"],
            about=self._subjects(bank),
        )

    def _rule(self) -> str:
        if COORDINATOR in self.down:
            return "rule 10: it keeps asking the other participants, and they answer"
        return (
            "rules 2, 8 and 9: the coordinator decides, and everyone learns the decision "
            "despite any losses"
        )

    def _knowing(self) -> list[int]:
        """Return the devices that could tell a participant the outcome."""
        return [COORDINATOR]

    def _subjects(self, bank: int) -> list[about.Subject]:
        """Return the last message between a bank and one that could tell it, and what then."""
        other = [*self._knowing(), COORDINATOR][0]
        messages = filter(None, map(self._heard.get, [(bank, other), (other, bank)]))
        last = sorted(messages, key=lambda event: event.envelope.serial)[-1:]
        if last and last[0].kind == "lose":
            lost = last[0].envelope
            return [about.message(lost), about.missing(lost.sender, lost.cls.__name__)]
        return [*map(about.ignored, last), about.device(other), about.device(bank)]

    def hint(self, bank: int) -> str:
        """Return what the run shows of a participant that has voted yes and does not decide."""
        return ""

    def not_judged(self) -> str:
        """Return why there is nothing to judge if nobody has decided, and nobody had to."""
        is_idle = not (self.blocked() or self.having(REFUSED, COMMITTED, ABORTED))
        return "nobody has had time to decide" if is_idle and not self.violation else ""

    def exempt(self) -> dict[int, str]:
        """Return the participants that need not have decided."""
        return self._exempt

    def looked_at(self) -> str:
        """Return how many have decided."""
        decided = self.having(REFUSED, COMMITTED, ABORTED)
        return f"{len(decided)} of {self.number_of_devices - 1} have decided"


class NoNeedlessBlocking(AllDecide):
    """A participant is blocked only if all participants that are up are uncertain.

    A bank that is down is exempt, and so is an uncertain bank while the network is partitioned. A
    run that is stopped within 10 s of a fault is accepted.
    """

    def _report_waiting(self) -> None:
        """Say nothing: this property holds if blocking cannot be avoided."""

    def _knowing(self) -> list[int]:
        certain = self.having(None, REFUSED, COMMITTED, ABORTED)
        return [bank for bank in certain if bank not in self.down]

    def blocked(self) -> str:
        """Return why nobody can tell a participant the outcome, or an empty text."""
        if self.cuts:
            return "the network is still partitioned"
        is_unknown = COORDINATOR in self.down and not self._knowing()
        return "it is blocked: no device that is up knows the outcome" * is_unknown

    def hint(self, bank: int) -> str:
        """Return who could have told it."""
        if knowing := self._knowing():
            return f"device {knowing[0]} is not uncertain and could tell it the outcome"
        return super().hint(bank)


OF_ALL = (Atomicity, Validity, NoNeedlessAbort, AllDecide, NoNeedlessBlocking)
