"""Setbacks of a run: its losses and crashes, to name them where it does not come to its goal."""

from __future__ import annotations

import textwrap
from collections.abc import Collection
from typing import TYPE_CHECKING, NamedTuple

from emulators.base.phrases import devices
from emulators.events.model import Event, Observer
from emulators.properties.describe_events import message_label

if TYPE_CHECKING:
    from emulators.simulation.simulation import Simulation

_MOST_OF_LABEL = 40


class FaultSummary(NamedTuple):
    """Something that has happened to a run, as in ``device 2 crashed``, and its events."""

    text: str
    events: tuple[Event, ...]


class FaultLog(Observer):
    """Observer that keeps the last crash of each device, and the last loss of each channel."""

    wants_names = True

    def __init__(self) -> None:
        self._losses: dict[tuple[int, int], tuple[int, Event]] = {}
        self._crashes: dict[int, Event] = {}
        self._down: set[int] = set()
        self._first: dict[str, int] = {}

    @classmethod
    def for_run(cls, run: Simulation) -> FaultLog:
        """Return the observer of a run. It hears of the events from the first such call on."""
        for observer in run.observers:
            if isinstance(observer, cls):
                return observer
        run.observe(setbacks := cls())
        return setbacks

    def on_partition(self, event: Event) -> None:
        """Note when a kind of event has first happened."""
        self._first.setdefault(event.kind, event.time)

    on_duplicate = on_corrupt = on_fail = on_partition

    def kinds_first_seen_after(self, time: int) -> set[str]:
        """Return the kinds of events that have happened in the run, but only after a time."""
        return {kind for kind, first in self._first.items() if first > time}

    @property
    def first_failure_time(self) -> int | None:
        """The time at which a device has first failed, if one has."""
        return self._first.get("fail")

    def on_lose(self, event: Event) -> None:
        """Count a loss; the channel of the latest one is the last."""
        self._first.setdefault(event.kind, event.time)
        channel = event.envelope.sender, event.device
        count, _ = self._losses.pop(channel, (0, None))
        self._losses[channel] = count + 1, event

    def on_crash(self, event: Event) -> None:
        """Note that a device is down."""
        self._first.setdefault(event.kind, event.time)
        self._crashes[event.device] = event
        self._down.add(event.device)

    def on_restart(self, event: Event) -> None:
        """Note that a device is back."""
        self._first.setdefault(event.kind, event.time)
        self._down.discard(event.device)

    def summarize_crashes(self) -> FaultSummary | None:
        """Return the crashes of the devices that are still down, or else of those that are back."""
        crashed = sorted(self._down or self._crashes)
        if not crashed:
            return None
        text = f"{devices(crashed)} crashed{'' if self._down else ' and restarted'}"
        return FaultSummary(text, tuple(self._crashes[device] for device in crashed))

    def summarize_losses(self, waiting: Collection[int]) -> FaultSummary | None:
        """Return the losses, and name the last to a device that is `waiting`, or else from one.

        What was sent to a device that is down belongs to its crash.
        """
        channels = [channel for channel in reversed(self._losses) if channel[1] not in self._down]
        if not channels:
            return None
        sender, to = max(channels, key=lambda ends: (ends[1] in waiting, ends[0] in waiting))
        event, count = self._losses[sender, to][1], sum(self._losses[ends][0] for ends in channels)
        label = textwrap.shorten(message_label(event.envelope), _MOST_OF_LABEL, placeholder=" …")
        others = f"and {count - 1:,} other message{'s' * (count > 2)} were" if count > 1 else "was"
        return FaultSummary(f"{label} from device {sender} to device {to} {others} lost", (event,))
