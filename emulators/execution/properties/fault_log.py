"""Records the faults of a run, so that a report can name them if the run misses its goal."""

from __future__ import annotations

from collections.abc import Collection
from typing import TYPE_CHECKING, NamedTuple

from emulators.engine.events.envelopes import LostEnvelope, Outage
from emulators.engine.events.model import Event, Observer, is_switch_off
from emulators.engine.events.wording import WORDINGS
from emulators.support.base.phrases import devices

if TYPE_CHECKING:
    from emulators.engine.simulation.simulation import Simulation

_MAX_LABEL_LENGTH = 60
_Channel = tuple[int, int]
"""A sender and a destination."""


class FaultSummary(NamedTuple):
    """A description of some faults, such as ``device 2 crashed``, with their events."""

    text: str
    events: tuple[Event, ...]


class FaultLog(Observer):
    """An observer that keeps the last crash of each device, and the last loss on each channel."""

    wants_names = True

    def __init__(self) -> None:
        self._last_losses: dict[_Channel, Event] = {}
        """Ordered by time, so the channel with the most recent loss comes last."""
        self._loss_counts: dict[_Channel, int] = {}
        self._partition_loss_count = 0
        self._last_crashes: dict[int, Event] = {}
        self._down: set[int] = set()
        self._switched_off: set[int] = set()
        """The devices that a scenario has kept out of the run, for good or for a while."""
        self._first_times: dict[str, int] = {}
        """For each kind of fault, the time at which it first happened."""

    @classmethod
    def for_run(cls, run: Simulation) -> FaultLog:
        """Return the log of a run. The first call creates it, and earlier faults are not logged."""
        for observer in run.observers:
            if isinstance(observer, cls):
                return observer
        log = cls()
        run.observe(log)
        return log

    def on_partition(self, event: Event) -> None:
        """Record the time of an event, if it is the first of its kind."""
        self._first_times.setdefault(event.kind, event.time)

    on_duplicate = on_corrupt = on_fail = on_partition

    def on_lose(self, event: Event) -> None:
        """Count a lost message, and keep it as the last loss on its channel."""
        self._first_times.setdefault(event.kind, event.time)
        channel = (event.envelope.sender, event.device)
        self._loss_counts[channel] = self._loss_counts.get(channel, 0) + 1
        if isinstance(event.subject, LostEnvelope) and event.subject.outage is Outage.PARTITION:
            self._partition_loss_count += 1
        self._last_losses.pop(channel, None)  # Inserting it again moves the channel to the end.
        self._last_losses[channel] = event

    def on_crash(self, event: Event) -> None:
        """Record that a device is down."""
        if is_switch_off(event):
            self._switched_off.add(event.device)
            return
        self._first_times.setdefault(event.kind, event.time)
        self._last_crashes[event.device] = event
        self._down.add(event.device)

    def on_restart(self, event: Event) -> None:
        """Record that a device is up again."""
        self._first_times.setdefault(event.kind, event.time)
        self._down.discard(event.device)

    def update_exemptions(self, reasons: dict[int, str]) -> None:
        """Reword the reason of each device that is exempt for a crash, but is not down by one."""
        for device in self._switched_off - self._last_crashes.keys():
            if reasons.get(device) == "it has crashed":
                reasons[device] = "it was switched off"
        for device in self._last_crashes.keys() - self._down:
            if reasons.get(device) == "it has crashed":
                reasons[device] = "it was restarted"

    def kinds_first_seen_after(self, time: int) -> set[str]:
        """Return the kinds of faults that have happened in the run, but not until after `time`."""
        return {kind for kind, first_time in self._first_times.items() if first_time > time}

    @property
    def first_failure_time(self) -> int | None:
        """The time of the first `fail` event, or None if no device has failed."""
        return self._first_times.get("fail")

    def summarize_crashes(self) -> FaultSummary | None:
        """Describe the devices that are still down or, failing that, those that have restarted.

        Return None if no device has crashed.
        """
        if self._down:
            crashed = sorted(self._down)
            text = f"{devices(crashed)} {WORDINGS['crash'].past}"
        elif self._last_crashes:
            crashed = sorted(self._last_crashes)
            text = f"{devices(crashed)} {WORDINGS['crash'].past} and {WORDINGS['restart'].past}"
        else:
            return None
        return FaultSummary(text, tuple(self._last_crashes[device] for device in crashed))

    def summarize_losses(self, waiting: Collection[int]) -> FaultSummary | None:
        """Return a summary that names the most relevant lost message, and counts the others.

        The most relevant loss is the last one on the way to a device in `waiting`, or else from
        such a device. Messages to a device that is down are left out, because its crash explains
        them. If a partition explains all losses, they are only counted. Return None for no losses.
        """
        channels = [
            (sender, destination)
            for sender, destination in reversed(self._last_losses)
            if destination not in self._down
        ]
        if not channels:
            return None

        from emulators.engine.events.value_text import format_message  # Few runs lose a message.

        def relevance(channel: _Channel) -> tuple[bool, bool]:
            sender, destination = channel
            return destination in waiting, sender in waiting

        sender, destination = max(channels, key=relevance)  # A tie goes to the most recent loss.
        event = self._last_losses[sender, destination]
        if 1 < self._partition_loss_count == sum(self._loss_counts.values()):
            count = self._partition_loss_count
            return FaultSummary(f"{count:,} messages were lost in a partition", (event,))
        label = format_message(event.envelope, _MAX_LABEL_LENGTH)
        message = f"{label} from device {sender} to device {destination}"
        other_count = sum(self._loss_counts[channel] for channel in channels) - 1
        if other_count == 0:
            return FaultSummary(f"{message} {WORDINGS['lose'].past}", (event,))
        noun = "message" if other_count == 1 else "messages"
        return FaultSummary(f"{message} and {other_count:,} other {noun} were lost", (event,))
