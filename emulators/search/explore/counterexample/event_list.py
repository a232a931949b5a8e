"""Lists the events of a counterexample, each in a line, for both ``explore`` and ``stress``.

The events are put into words only after the run, because a device may get its name late.
"""

from __future__ import annotations

import sys
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from emulators.engine.events.envelopes import LostEnvelope
from emulators.engine.events.event_text import EventDescriber
from emulators.engine.events.model import RawEvent
from emulators.engine.scenarios.fault_kinds import FAULT_BY_EVENT
from emulators.engine.scenarios.takeover import TAKEOVER_NOTE
from emulators.execution.course.templates.unchanged import UnchangedCode
from emulators.execution.runs.config import RunConfig
from emulators.support.base.device_names import Names, with_names
from emulators.support.base.source_locations import SourceLocation, location_of_method
from emulators.support.base.time_units import seconds

_KINDS_WITHOUT_LINE = ("end", "fail")
_MAX_EVENT_WIDTH = 60
"""The text of an event is padded to at most this width, so that the source lines form a column."""


@dataclass
class EventLine:
    """One event of a counterexample in words, with the line of the student's code behind it."""

    text: str = ""
    location: SourceLocation | None = None
    round: int = 0
    """It is 0 in a run without rounds."""
    time: int | None = None
    """It is None if the run has rounds, or no clock that all devices share."""
    device: int | None = None
    received: str | None = None
    """What the device receives, as in "Vote from device 2", if the event is a receipt."""
    is_fault: bool = False
    note: str = ""
    """What the event's sentence leaves out, such as why a message is lost."""
    state: str = ""
    """The text of the device's `appearance`, if that has changed with the event."""

    @property
    def text_with_note(self) -> str:
        """The text, followed by any note in parentheses."""
        return f"{self.text} ({self.note})" if self.note else self.text

    @property
    def time_text(self) -> str:
        """The time in seconds. It is empty if there is none."""
        return "" if self.time is None else f"{seconds(self.time):.3f} s"


class EventLog:
    """Collects the events of a run. `shows_time` says whether their times mean anything."""

    def __init__(self, config: RunConfig, shows_time: bool = False) -> None:
        self._sentences = config.declared_lecture.picture.sentences
        self._is_provided_code = UnchangedCode(config.lecture).is_provided
        self._shows_time = shows_time
        self._round = 0
        self._entries: list[tuple[RawEvent, EventLine]] = []

    def __len__(self) -> int:
        return len(self._entries)

    def add(self, event: RawEvent) -> EventLine | None:
        """Add an event while it happens, and return its line, which has no text yet.

        The result is None for the kinds of events that are not listed.
        """
        kind, time, device, subject = event
        if kind == "round":
            self._round = subject
            return None
        if kind in _KINDS_WITHOUT_LINE:
            return None

        line = EventLine(round=self._round, device=device, is_fault=kind in FAULT_BY_EVENT)
        if self._shows_time and not self._round:
            line.time = time
        if device is not None and not line.is_fault:
            line.location = location_of_method(sys._getframe(1), self._is_provided_code)
        if isinstance(subject, LostEnvelope):
            line.note = subject.reason
            line.is_fault = subject.outage is None  # An outage has a line of its own.
        self._entries.append((event, line))
        return line

    def describe(self, names: Names) -> list[EventLine]:
        """Put the events into words, with these `names` for the devices, and return the lines."""
        describer = EventDescriber(names, self._sentences)
        for event, line in self._entries:
            kind, _, _, _ = event
            line.text = describer.clause(event)
            line.note = with_names(line.note, names)
            if kind == "receive":
                line.received = describer.received_message(event)
        return [line for _, line in self._entries]


def format_events(events: Sequence[EventLine], events_before_search: int = 0) -> Iterator[str]:
    """Yield a numbered line for each event, and a heading where a round or the search begins."""
    current_round = 0
    for index, (event, text) in enumerate(zip(events, number_events(events), strict=True)):
        if events_before_search and index == events_before_search:
            yield f"## {TAKEOVER_NOTE} ##"
        if event.round != current_round:
            current_round = event.round
            yield f"## ROUND {current_round} ##"
        yield text


def number_events(events: Sequence[EventLine]) -> list[str]:
    """Return each event in columns: its number, its time if it has one, its text and its source."""
    texts = [
        f"{event.text_with_note}  [{event.state}]" if event.state else event.text_with_note
        for event in events
    ]
    text_width = min(max(map(len, texts), default=0), _MAX_EVENT_WIDTH)
    time_width = max((len(event.time_text) for event in events), default=0)
    lines = []
    for number, (event, text) in enumerate(zip(events, texts, strict=True), start=1):
        columns = [f"{number:5}"]
        if time_width:
            columns.append(event.time_text.rjust(time_width))
        columns.append(text.ljust(text_width))
        if location := event.location:
            columns += [f"{Path(location.file).name}:{location.line}", location.source]
        lines.append("  ".join(columns).rstrip())
    return lines
