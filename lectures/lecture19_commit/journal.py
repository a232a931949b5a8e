"""Follows the journal, in which an account logs that it prepares, refuses, commits or aborts.

All properties of lecture 19 build on this. The accounts are provided code, so the journal looks the
same whatever messages and attributes a student's program has.
"""

from __future__ import annotations

from emulators.api.lectures import Event, Property
from lectures.lecture19_commit.given import (
    ABORTED,
    COMMITTED,
    COORDINATOR,
    JOURNAL,
    PREPARED,
    REFUSED,
)

NO_ENTRY = None
"""Stands for the last entry of an account that has done nothing yet."""
FINAL_ENTRIES = (REFUSED, COMMITTED, ABORTED)
"""The entries with which a bank has decided."""
RESTART_RULE = "a restart keeps only the attributes that are listed in `stable`"


def get_journal_entry(event: Event) -> str:
    """Return the entry that an account logs in an event, or an empty string for any other event."""
    log_name = getattr(event.subject, "name", "")
    return str(event.subject) if log_name == JOURNAL else ""


class AccountProperty(Property):
    """The base class of properties that track the last journal entry of each bank's account."""

    events_only = True
    vacuous = ("last_entries", "no account has done anything")

    def __init__(self) -> None:
        super().__init__()
        self.last_entries: dict[int, str] = {}
        self._entry_events: dict[int, Event] = {}  # the event of each bank's last entry

    @property
    def banks(self) -> range:
        """The indices of all banks."""
        return range(COORDINATOR + 1, self.number_of_devices)

    def on_log(self, event: Event) -> None:
        """Check a new journal entry, and store it as the last entry of its bank."""
        entry = get_journal_entry(event)
        if not entry:
            return
        bank = event.device
        self.check_entry(bank, entry, event)
        # Aborting after a refusal is optional and changes nothing, so the refusal stays.
        if entry == ABORTED and self.last_entries.get(bank) == REFUSED:
            return
        self.last_entries[bank] = entry
        self._entry_events[bank] = event

    def check_entry(self, bank: int, entry: str, event: Event) -> None:
        """Override this to check a new journal entry, before it is stored in `last_entries`."""

    def list_banks_with(self, *entries: str | None) -> list[int]:
        """Return the banks whose last journal entry is one of `entries`.

        Pass `NO_ENTRY` to select the banks that have logged nothing yet.
        """
        return [bank for bank in self.banks if self.last_entries.get(bank, NO_ENTRY) in entries]

    def looked_at(self) -> str:
        """Return a summary of the accounts' states, such as "1 prepared, 2 committed"."""
        counts = {entry: len(self.list_banks_with(entry)) for entry in (PREPARED, *FINAL_ENTRIES)}
        return ", ".join(f"{count} {entry}" for entry, count in counts.items() if count)
