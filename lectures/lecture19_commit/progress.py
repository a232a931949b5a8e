"""The properties of lecture 19 that demand progress: banks decide, and commit if they can.

Faults can excuse an abort or a long wait, so these properties also track the faults of a run.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from emulators.api.lectures import ROUND, Envelope, Event, about, seconds, ticks, words
from lectures.lecture19_commit.given import ABORTED, COORDINATOR, PREPARED, REFUSED
from lectures.lecture19_commit.journal import FINAL_ENTRIES, NO_ENTRY, AccountProperty

if TYPE_CHECKING:
    from emulators.api.lectures import RunView

DEADLINE = 10
"""Seconds without a fault within which a participant has to decide."""
_STILL_PARTITIONED = "the network is still partitioned"


class FaultTrackingProperty(AccountProperty):
    """The base class of properties that track the faults of a run as well as its accounts."""

    events_only = True
    needs_clock = True
    clock_optional = True

    def __init__(self) -> None:
        super().__init__()
        self.down_devices: dict[int, str] = {}
        """The devices that are crashed or paused, each with a phrase that says which."""
        self.partition_count = 0
        self._device_faults: list[Event] = []
        """The events in which a crash, pause or partition begins or ends, and early timeouts."""
        self._message_faults: list[Event] = []
        """The events in which a message is lost, or arrives late."""
        self._last_messages: dict[tuple[int, int], Event] = {}
        """By sender and receiver, the last event in which a message was received or lost."""

    def on_crash(self, event: Event) -> None:
        """Note that a device has crashed."""
        self.down_devices[event.device] = "is down"
        self._device_faults.append(event)

    def on_pause(self, event: Event) -> None:
        """Note that a device has been paused or slowed down."""
        condition = "is paused" if event.subject is None else "is slow"
        self.down_devices.setdefault(event.device, condition)
        self._device_faults.append(event)

    def on_restart(self, event: Event) -> None:
        """Note that a device is running again."""
        self.down_devices.pop(event.device, None)
        self._device_faults.append(event)

    on_resume = on_restart

    def on_timeout(self, event: Event) -> None:
        """Note that a timeout has been made to expire early."""
        self._device_faults.append(event)

    def on_partition(self, event: Event) -> None:
        """Note that a partition begins."""
        self.partition_count += 1
        self._device_faults.append(event)

    def on_heal(self, event: Event) -> None:
        """Note that a partition ends."""
        self.partition_count -= 1
        self._device_faults.append(event)

    def on_lose(self, event: Event) -> None:
        """Note a lost message. If a crash has caused the loss, it is not a separate fault."""
        self._last_messages[event.envelope.sender, event.envelope.destination] = event
        if event.device not in self.down_devices:
            self._message_faults.append(event)

    def on_receive(self, event: Event) -> None:
        """Note a received message, and count it as a fault if it is late."""
        self._last_messages[event.envelope.sender, event.device] = event
        if _is_late(event.envelope):
            self._message_faults.append(event)


class NoNeedlessAbort(FaultTrackingProperty):
    """If all participants can commit and nothing fails, nobody aborts.

    Only runs without faults are checked. A message that takes more than 0.1 s counts as a fault.
    """

    _excuse = ""

    def end(self, run: RunView) -> None:
        """Report the first abort, unless a refusal or a fault justifies it."""
        if self.list_banks_with(REFUSED):
            self._excuse = "an account has refused"
            return
        if self._device_faults or self._message_faults or _has_late_message_in_transit(run):
            self._excuse = "the run has faults"
            return

        aborts = [self._entry_events[bank] for bank in self.list_banks_with(ABORTED)]
        if aborts:
            first_abort = min(aborts, key=lambda event: event.time)
            self.violated(
                f"device {first_abort.device} aborts, although no account has refused "
                "and nothing has failed",
                first_abort,
                notes=["aborts"],
                about=[about.event(first_abort), about.value(COORDINATOR, "decision")],
            )

    def not_judged(self) -> str:
        """Return why the run had nothing to check, or an empty string if it was checked.

        A run is not checked if it has a refusal or a fault, either of which justifies an abort.
        """
        return self._excuse or super().not_judged()


class AllDecide(FaultTrackingProperty):
    """Every participant decides, unless it has voted yes and the coordinator is down.

    A bank that is down is exempt, and so is an uncertain bank while the network is partitioned. A
    run in which an uncertain bank has to wait is reported as *blocked*, which is not a violation. A
    run that is stopped within 10 s of a fault is accepted.
    """

    vacuous = ("", "")  # A run in which no account does anything is a violation.
    safety = True

    def __init__(self) -> None:
        super().__init__()
        self._exemptions: dict[int, str] = {}  # the reason, by bank
        self._last_send: Event | None = None

    # -- what `NoNeedlessBlocking` overrides

    def list_informed_devices(self) -> list[int]:
        """Return the devices from which an uncertain bank could learn the outcome."""
        return [COORDINATOR]

    def explain_blocking(self) -> str:
        """Return why an uncertain bank cannot decide at present, or an empty string if it can."""
        if condition := self.down_devices.get(COORDINATOR):
            return f"it is blocked: it has voted yes, and the coordinator {condition}"
        return _STILL_PARTITIONED if self.partition_count else ""

    def suggest_cause(self, bank: int) -> str:
        """Return a hint about why a bank stays uncertain. This default has no hint to offer."""
        return ""

    def _report_blocked_banks(self) -> None:
        """Report the run as blocked if uncertain banks have to wait for the coordinator."""
        waiting_banks = self._list_waiting_banks()
        if not waiting_banks or not self.explain_blocking():
            return
        verb = "waits" if len(waiting_banks) == 1 else "wait"
        obstacle = self.down_devices.get(COORDINATOR, "is cut off")
        self.report_blocked(
            f"{words.devices(waiting_banks)} {verb} for the coordinator, which {obstacle}"
        )

    # -- during the run

    def on_send(self, event: Event) -> None:
        """Check for a stalled protocol if this send follows a silence longer than the deadline."""
        previous_send = self._last_send
        self._last_send = event
        if previous_send is None or self.has_own_clocks:
            return
        if event.time - previous_send.time > ticks(DEADLINE):
            self._check_silence(previous_send, event)

    def _check_silence(self, previous_send: Event, send: Event) -> None:
        """Report an uncertain bank if no device has sent anything for longer than the deadline.

        Such a silence is wrong even during a fault. Devices cannot know when a fault ends, and if
        it had ended just as the silence began, the bank would have missed its deadline.
        """
        silence = self._measure_silence(previous_send, send)
        waiting_banks = self._list_waiting_banks()
        helpful_devices = set(self.list_informed_devices()) - self.down_devices.keys()
        if silence <= DEADLINE or not waiting_banks or not helpful_devices:
            return
        bank = waiting_banks[0]
        self.violated(
            f"device {bank} is uncertain, and nobody sends anything for {silence:.0f} s\n"
            f"  rule 9: keep asking or resending, so that everyone decides within {DEADLINE} "
            "s after a fault",
            self._entry_events[bank],
            previous_send,
            send,
            about=about.message(send),
        )

    def _measure_silence(self, previous_send: Event, send: Event) -> float:
        """Return for how many seconds nothing has happened before `send`.

        A send, a fault of a device and a journal entry each end a silence. The time is measured on
        the slowest clock, in the program's favor.
        """
        # Devices do not notice when a partition begins or ends, so that does not end a silence.
        faults = [fault for fault in self._device_faults if fault.kind not in ("partition", "heal")]
        earlier_events = [previous_send, *faults, *self._entry_events.values()]
        start = max(event.time for event in earlier_events)
        lowest_drift = min(self.clock_of(index).drift for index in range(self.number_of_devices))
        return seconds(send.time - start) * (1 + lowest_drift)

    def _list_waiting_banks(self) -> list[int]:
        """Return the uncertain banks that are up."""
        return [bank for bank in self.list_banks_with(PREPARED) if bank not in self.down_devices]

    # -- at the end of the run

    def end(self, run: RunView) -> None:
        """Report a bank that has not decided, and has no excuse for that."""
        for bank in self.list_banks_with(NO_ENTRY, PREPARED):
            if excuse := self._find_excuse(bank, run):
                self._exemptions[bank] = f"it need not decide, as {excuse}"
            elif bank in self.last_entries:
                self._report_uncertain_bank(bank)
            else:
                self._report_idle_bank(bank)
        self._report_blocked_banks()

    def _find_excuse(self, bank: int, run: RunView) -> str:
        """Return why a bank need not have decided yet, or an empty string if it should have."""
        if bank in self.down_devices:
            return f"it {self.down_devices[bank]}"
        blocking_reason = self.explain_blocking()
        if blocking_reason and self.last_entries.get(bank) == PREPARED:
            return blocking_reason
        if not self._has_had_enough_time(run):
            return f"the run ends within {DEADLINE} s of a fault"
        return ""

    def _has_had_enough_time(self, run: RunView) -> bool:
        """Return whether the banks should have decided by the end of a run.

        They get `DEADLINE` seconds after the last fault. A run that ends sooner after a device
        fault still counts if no time limit stopped it, since more time would not have changed
        anything.
        """
        if not _has_deadline_passed(self._device_faults, run):
            return run.stopped_by not in ("time", "rounds")
        if not _has_deadline_passed(self._message_faults, run):
            return False
        return not _has_late_message_in_transit(run)

    def _list_latest_faults(self) -> list[Event]:
        """Return the faults to show in a report: the last message fault and two device faults."""
        return self._message_faults[-1:] + self._device_faults[-2:]

    def _report_idle_bank(self, bank: int) -> None:
        """Report a bank that has neither voted nor aborted by the end of the run."""
        self.violated(
            f"device {bank} neither votes nor aborts\n"
            "  rule 6: a participant aborts if Prepare does not arrive in time",
            *self._list_latest_faults(),
            about=[about.device(bank), about.missing(bank, "abort")],
        )

    def _report_uncertain_bank(self, bank: int) -> None:
        """Report a bank that has prepared, but has not decided by the end of the run."""
        if COORDINATOR in self.down_devices:
            rule = "rule 10: it keeps asking the other participants, and they answer"
        else:
            rule = (
                "rules 2, 8 and 9: the coordinator decides, and everyone learns the decision "
                "despite any losses"
            )
        self.violated(
            f"device {bank} has prepared, but never commits or aborts\n  {rule}",
            self._entry_events[bank],
            *self._list_latest_faults(),
            hint=self.suggest_cause(bank),
            notes=["stays locked"],
            about=self._locate_broken_exchange(bank),
        )

    def _locate_broken_exchange(self, bank: int) -> list[about.Subject]:
        """Return what the report should trace back to explain why a bank stays uncertain.

        That is the last message between the bank and a device that knows the outcome. Either it was
        lost and not resent, or it arrived and had no effect.
        """
        informed_devices = self.list_informed_devices()
        partner = informed_devices[0] if informed_devices else COORDINATOR
        stuck_devices = [about.device(partner), about.device(bank)]
        links = [(bank, partner), (partner, bank)]
        messages = [self._last_messages[link] for link in links if link in self._last_messages]
        if not messages:
            return stuck_devices

        last_message = max(messages, key=lambda event: event.envelope.serial)
        if last_message.kind == "lose":
            envelope = last_message.envelope
            return [about.message(envelope), about.missing(envelope.sender, envelope.cls.__name__)]
        return [about.ignored(last_message), *stuck_devices]

    def not_judged(self) -> str:
        """Return why the run had nothing to check, or an empty string if it was checked.

        There is nothing to check if the run ended before any bank had to decide.
        """
        if self.violation or self.explain_blocking() or self.list_banks_with(*FINAL_ENTRIES):
            return ""
        return "nobody has had time to decide"

    def exempt(self) -> dict[int, str]:
        """Return the banks that did not have to decide, each with the reason."""
        return self._exemptions

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "2 of 3 have decided"."""
        decided_banks = self.list_banks_with(*FINAL_ENTRIES)
        return f"{len(decided_banks)} of {self.number_of_devices - 1} have decided"


class NoNeedlessBlocking(AllDecide):
    """A participant is blocked only if all participants that are up are uncertain.

    The exemptions are those of `all_decide`.
    """

    def list_informed_devices(self) -> list[int]:
        """Return the running banks from which an uncertain bank could learn the outcome.

        These are the banks that have decided, and those that are free to abort because they have
        not voted.
        """
        certain_banks = self.list_banks_with(NO_ENTRY, *FINAL_ENTRIES)
        return [bank for bank in certain_banks if bank not in self.down_devices]

    def explain_blocking(self) -> str:
        """Return why nobody can tell an uncertain bank the outcome, or else an empty string."""
        if self.partition_count:
            return _STILL_PARTITIONED
        if COORDINATOR in self.down_devices and not self.list_informed_devices():
            return "it is blocked: no device that is up knows the outcome"
        return ""

    def suggest_cause(self, bank: int) -> str:
        """Return a hint that names a bank which knows the outcome, or else an empty string.

        The hint is the same for every uncertain `bank`.
        """
        if informed_banks := self.list_informed_devices():
            return f"device {informed_banks[0]} is not uncertain and could tell it the outcome"
        return ""

    def _report_blocked_banks(self) -> None:
        """Report nothing, because this property simply holds if blocking is unavoidable."""


def _is_late(envelope: Envelope) -> bool:
    """Return whether a message takes longer than any message does in a run without faults."""
    return envelope.arrives - envelope.sent > ROUND


def _has_late_message_in_transit(run: RunView) -> bool:
    return any(_is_late(envelope) for envelope in run.in_transit())


def _has_deadline_passed(faults: list[Event], run: RunView) -> bool:
    """Return whether a run has gone on for `DEADLINE` seconds after the last of `faults`.

    Without any faults, the time counts from the start of the run.
    """
    last_fault_time = faults[-1].time if faults else 0
    return run.time - last_fault_time >= ticks(DEADLINE)
