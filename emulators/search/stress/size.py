"""Measures a run by its messages and faults, so that the shrinker can compare runs."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING, NamedTuple

from emulators.engine.events.envelopes import SENDER, SERIAL, LostEnvelope, RawEnvelope
from emulators.engine.events.model import Observer, RawEvent
from emulators.engine.scenarios.fault_kinds import FAULT_KINDS
from emulators.support.base.phrases import listed, plural

if TYPE_CHECKING:
    from emulators.engine.simulation.simulation import Simulation

MAX_READABLE_MESSAGES = 40
"""The most messages that a run may have for a person to step through it."""
_FAULT_WEIGHT = 10
_MAX_LISTED_FAULT_KINDS = 2


class RunSize(NamedTuple):
    """The size of a run: how many `messages` it receives, its `faults` by kind, its `devices`."""

    messages: int
    faults: Counter[str]
    devices: int

    @property
    def total(self) -> int:
        """The number of messages and faults together."""
        return self.messages + self.faults.total()

    @property
    def weight(self) -> int:
        """How hard the run is to read. A fault weighs as much as ten messages."""
        return self.messages + _FAULT_WEIGHT * self.faults.total()

    def is_smaller_than(self, other: RunSize) -> bool:
        """Return whether this run has a lower `total` or a lower `weight` than the other run.

        This is not an ordering: if the two measures disagree, each run is smaller than the other.
        """
        return self.total < other.total or self.weight < other.weight

    def __str__(self) -> str:
        """Return a text such as ``4 messages and a restart``, or a total for many fault kinds."""
        messages = plural(self.messages, "message") if self.messages else "no message received"
        faults = format_fault_counts(self.faults)
        if len(faults) > _MAX_LISTED_FAULT_KINDS:
            faults = [f"{self.faults.total()} faults"]
        return listed([messages, *faults])


def format_fault_counts(faults: Counter[str]) -> list[str]:
    """Return a phrase for each kind of fault that occurs, such as ``a crash`` or ``2 lies``."""
    phrases = []
    for name, kind in FAULT_KINDS.items():
        count = faults[name]
        if count == 1:
            phrases.append(kind.singular)
        elif count:
            phrases.append(f"{count:,} {kind.plural}")
    return phrases


class SizeObserver(Observer):
    """An observer that counts the messages and faults of a run."""

    def __init__(self) -> None:
        self._received = 0
        self._message_faults: list[tuple[str, int]] = []  # the kind of fault, and the sender
        self._other_faults: Counter[str] = Counter()
        self.max_devices_down = 0
        """The most devices that were down at the same time."""
        self.faulty_serials: list[int] = []
        """The serial numbers of the messages that were lost, duplicated or changed."""

    def on_receive(self, event: RawEvent) -> None:
        """Count a received message."""
        self._received += 1

    def on_lose(self, event: RawEvent) -> None:
        """Count a loss, unless it results from a partition or a crash, which is already counted."""
        _, _, _, envelope = event
        if not isinstance(envelope, LostEnvelope) or envelope.outage is None:
            self._count_message_fault("loss", envelope)

    def on_duplicate(self, event: RawEvent) -> None:
        """Count a duplicate as a fault of the original message."""
        _, _, _, duplicate = event
        self._message_faults.append(("duplicate", duplicate.sender))
        self.faulty_serials.append(duplicate.original)

    def on_corrupt(self, event: RawEvent) -> None:
        """Count a changed message."""
        _, _, _, envelope = event
        self._count_message_fault("byzantine", envelope)

    def _count_message_fault(self, kind: str, envelope: RawEnvelope) -> None:
        self._message_faults.append((kind, envelope[SENDER]))
        self.faulty_serials.append(envelope[SERIAL])

    def on_partition(self, event: RawEvent) -> None:
        """Count a partition."""
        self._other_faults["partition"] += 1

    def on_switch(self, event: RawEvent) -> None:
        """Count a thread switch."""
        self._other_faults["switch"] += 1

    def on_timeout(self, event: RawEvent) -> None:
        """Count an early timeout."""
        self._other_faults["timeout"] += 1

    def on_crash(self, event: RawEvent) -> None:
        """Count a crash."""
        self._other_faults["crash"] += 1
        self.max_devices_down = max(self.max_devices_down, self._other_faults["crash"])

    def on_restart(self, event: RawEvent) -> None:
        """Count a restart in place of the crash before it, so that the pair is one fault."""
        self._other_faults["crash"] -= 1
        self._other_faults["restart"] += 1

    def size_of(self, run: Simulation) -> RunSize:
        """Return the size of the observed run.

        Whatever happens to a message from a Byzantine device counts as a Byzantine fault.
        """
        faults: Counter[str] = Counter()
        if self._message_faults:
            byzantine_devices = run.liars
            for kind, sender in self._message_faults:
                faults["byzantine" if sender in byzantine_devices else kind] += 1
        if run.attack_injector is not None:
            injected_faults = run.attack_injector.attack.faults
            faults["delay"] = sum(1 for fault in injected_faults if fault.kind == "hold")
        return RunSize(self._received, faults + self._other_faults, len(run.ids))
