"""Size of a run: the number of its messages and faults."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING, NamedTuple

from emulators.base.phrases import listed
from emulators.events.model import Observer, RawEvent
from emulators.scenarios.fault_kinds import FAULT_KINDS

if TYPE_CHECKING:
    from emulators.simulation.simulation import Simulation

MAX_READABLE_MESSAGES = 40
"""Messages of a run that a person can step through."""


class RunSize(NamedTuple):
    """The `messages` that are received in a run, its `faults` by kind, and its `devices`."""

    messages: int
    faults: Counter[str]
    devices: int

    @property
    def total(self) -> int:
        """Messages and faults together."""
        return self.messages + self.faults.total()

    @property
    def weight(self) -> int:
        """How hard the run is to read: a fault weighs as much as ten messages."""
        return self.messages + 10 * self.faults.total()

    def is_smaller_than(self, other: RunSize) -> bool:
        """Return whether a run is smaller than another one, in its total or in its weight."""
        return self.total < other.total or self.weight < other.weight

    def __str__(self) -> str:
        """Return the size as in ``4 messages and a restart``; many faults are only counted."""
        messages = (
            f"{self.messages:,} message{'s' * (self.messages != 1)}"
            if self.messages
            else "no message received"
        )
        faults = format_fault_counts(self.faults)
        return listed(
            [messages, *(faults if len(faults) < 3 else [f"{self.faults.total()} faults"])]
        )


def format_fault_counts(faults: Counter[str]) -> list[str]:
    """Return how many faults of each kind there are."""
    counted = ((faults[name], kind) for name, kind in FAULT_KINDS.items() if faults[name])
    return [kind.singular if count == 1 else f"{count:,} {kind.plural}" for count, kind in counted]


class SizeObserver(Observer):
    """Observer that measures a run. A message lost by a crash or a partition is no extra fault."""

    def __init__(self) -> None:
        self._received = 0
        self._messages: list[tuple[str, int]] = []
        self._faults: Counter[str] = Counter()
        self.faulty_serials: list[int] = []

    def on_receive(self, event: RawEvent) -> None:
        """Count a message."""
        self._received += 1

    def on_lose(self, event: RawEvent) -> None:
        """Count a loss."""
        reason = getattr(event[3], "reason", "")
        if reason != "partition" and not reason.endswith("is down"):
            self._note("loss", event[3][2], event[3][1])

    def on_duplicate(self, event: RawEvent) -> None:
        """Count a duplicate."""
        self._note("duplicate", event[3][2], event[3].original)

    def on_corrupt(self, event: RawEvent) -> None:
        """Count a changed message."""
        self._note("byzantine", event[3][2], event[3][1])

    def _note(self, kind: str, sender: int, serial: int) -> None:
        self._messages.append((kind, sender))
        self.faulty_serials.append(serial)

    def on_partition(self, event: RawEvent) -> None:
        """Count a partition."""
        self._faults["partition"] += 1

    def on_switch(self, event: RawEvent) -> None:
        """Count a thread switch."""
        self._faults["switch"] += 1

    def on_timeout(self, event: RawEvent) -> None:
        """Count an early timeout."""
        self._faults["timeout"] += 1

    def on_crash(self, event: RawEvent) -> None:
        """Count a crash."""
        self._faults["crash"] += 1

    def on_restart(self, event: RawEvent) -> None:
        """Count a restart in place of its crash."""
        self._faults.update(crash=-1, restart=1)

    def size_of(self, run: Simulation) -> RunSize:
        """Return the size of the run that this observer has observed."""
        liars = run.liars if self._messages else ()
        faults = Counter("byzantine" if who in liars else kind for kind, who in self._messages)
        if run.attack_injector is not None:
            faults["delay"] = sum(
                fault.kind == "hold" for fault in run.attack_injector.attack.faults
            )
        return RunSize(self._received, faults + self._faults, len(run.ids))
