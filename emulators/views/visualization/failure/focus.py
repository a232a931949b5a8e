"""Selects the events that make up a failure, which the diagram highlights.

These are what the violation itself names, and the faults that the user has caused. What else has
led to them is the subject of the failure's report, whose messages `chain_focus` adds.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from emulators.engine.scenarios.fault_kinds import FAULT_BY_EVENT
from emulators.support.base.time_units import ROUND
from emulators.views.visualization.description import NO_ROW, EventRow, Focus
from emulators.views.visualization.failure.past_events import PastEvents

MAX_ROWS = 12
"""Of more offending events than this, only the first and the latest are highlighted."""
MAX_LANES = 8
_MAX_LAST_EVENTS = 4
_MAX_USER_FAULTS = 6
_MAX_SHORT_FAULT = 12 * ROUND


class Clue(NamedTuple):
    """An event that the diagram of a failure shows, and a few words on it."""

    row: EventRow
    note: str = ""
    is_stand_in: bool = False
    """Whether the note is about something that has no row, and only comes right after this one."""


def build_focus(
    past: PastEvents,
    guilty: Sequence[Clue],
    beside: Sequence[Clue] = (),
    named: Sequence[int] = (),
    is_missing: bool = False,
) -> Focus | None:
    """Return what the diagram of a failure highlights, or None if there is no such event.

    `guilty` are the offending events, of which the last completes the failure. `beside` are shown
    without blame. The devices in `named` get a lane even in a crowd. `is_missing` says that the
    failure is something that never happened, so that no receipt is decisive.
    """
    if len(guilty) > MAX_ROWS:
        guilty = [guilty[0], *guilty[1 - MAX_ROWS :]]
    clues = [*guilty, *beside[-MAX_ROWS:]]
    events = [*_list_user_fault_events(past), *(clue.row for clue in clues)]
    if not events:
        return None
    decisive = _find_decisive_event(past, guilty[-1], is_missing) if guilty else None
    if decisive is not None:
        events.insert(0, decisive)
    events = [other for event in events for other in past.get_message_events(event)]

    devices = dict.fromkeys([*(event.device for event in events), *named])
    lanes = [device for device in devices if device is not None and past.has_device(device)]
    notes: dict[int, list[str]] = {}
    for event, note, _ in clues:
        if note and note not in notes.get(event.row, ()):
            notes.setdefault(event.row, []).append(note)
    return Focus(
        rows=tuple(sorted({event.row for event in events})),
        lanes=tuple(sorted(lanes[:MAX_LANES])),
        guilty=tuple(sorted({clue.row.row for clue in guilty})),
        decisive=NO_ROW if decisive is None else decisive.row,
        notes=tuple((row, ", ".join(notes[row])) for row in sorted(notes)),
    )


def _list_user_fault_events(past: PastEvents) -> list[EventRow]:
    """Return the user's latest faults, and the last message that a crashed device has received.

    The end of a long fault is left out, because the diagram would have to fold all that is between.
    """
    events: list[EventRow] = []
    for fault in past.user_faults[-_MAX_USER_FAULTS:]:
        ends_fault = fault.kind != FAULT_BY_EVENT[fault.kind].events[0]
        if not ends_fault or (events and fault.time - events[-1].time <= _MAX_SHORT_FAULT):
            events.append(fault)
    for crash in [event for event in events if event.kind == "crash"]:
        earlier_events = past.iter_before(crash.device, crash.row)
        receipt = next((event for event in earlier_events if event.kind == "receive"), None)
        if receipt is not None:
            events.append(receipt)
    return events


def _find_decisive_event(past: PastEvents, clue: Clue, is_missing: bool) -> EventRow | None:
    """Return the message or the response that completes a failure, or None.

    `clue` is the last offending event. It is decisive itself if it is a message or a response.
    Otherwise the receipt that has just led to it is decisive, or else a lost message that the
    device has missed. If the failure is that something `is_missing`, only a loss can be decisive.
    No receipt is if the clue only stands in for what a device did with several different ones.
    """
    last = clue.row
    if clue.is_stand_in and past.ends_mixed_batch(last):
        return None  # Nothing says which of them is to blame.
    if last.kind == "lose":
        return last
    if is_missing:
        return None
    if last.message or last.kind == "respond":
        return last
    receipt = past.find_trigger(last)
    if receipt is not None and last.time - receipt.time <= ROUND:
        return receipt
    return past.find_missed_message(last.device, last.row)


def find_last_events(past: PastEvents, devices: Sequence[int], note: str = "") -> list[Clue]:
    """Return the last events of a few of the `devices`, or of any if none are given."""
    lanes = [past.lanes[device] for device in devices or range(past.device_count)]
    events = sorted((lane[-1] for lane in lanes if lane), key=lambda event: event.row)
    return [Clue(event, note) for event in events[-_MAX_LAST_EVENTS:]]
