"""Finds the events that explain a failure, each with a short note for the diagram."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from itertools import pairwise

from emulators.base.device_names import Names, list_devices
from emulators.base.phrases import listed
from emulators.events.wording import WORDINGS
from emulators.properties import subjects
from emulators.properties.violation import Violation
from emulators.visualization.failure.answers import find_answer_sources
from emulators.visualization.failure.focus import Clue
from emulators.visualization.failure.past_events import PastEvents
from emulators.visualization.failure.waits import Wait

MAX_FOLLOWED_DEVICES = 4
"""For how many devices the last events are shown, if a failure has no events of its own."""
_MAX_NAMED_BLOCKERS = 3
_MAX_NAMED_SOURCES = 6


def find_last_events(past: PastEvents, devices: Sequence[int], note: str = "") -> list[Clue]:
    """Return the last event of each of a few devices, the latest first, with a note.

    If no `devices` are given, those that have acted last are taken.
    """
    last_events = []
    for device, lane in past.lanes.items():
        if device is None or not lane:
            continue
        if not devices or device in devices:
            last_events.append(lane[-1])
    last_events.sort(key=lambda event: event.row, reverse=True)

    clues = []
    for event in last_events[:MAX_FOLLOWED_DEVICES]:
        event_note = WORDINGS["end"].note if event.kind == "end" else note
        clues.append(Clue(event, event_note))
    return clues


def find_subject_events(
    past: PastEvents, violation: Violation, blamed_devices: Sequence[int]
) -> list[Clue]:
    """Return the sends of the messages that a violation is about.

    If it is about nothing more specific than devices, return the last events of the blamed ones.
    """
    if all(subject.kind == subjects.DEVICE for subject in violation.about):
        return find_last_events(past, blamed_devices)
    serials = set()
    for subject in violation.about:
        if subject.kind in (subjects.MESSAGE, subjects.IGNORED):
            serial, *_ = subject.path
            serials.add(serial)
    return [Clue(row) for row in past.rows if row.kind == "send" and row.message in serials]


def find_invocations(past: PastEvents, offending: Iterable[Clue], names: Names) -> list[Clue]:
    """Return the invocation of each offending response, noting where its result has come from."""
    clues = []
    for response, _ in offending:
        if response.kind != "respond" or not response.text:
            continue
        earlier_events = past.iter_before(response.device, response.row)
        invocation = next((row for row in earlier_events if row.kind == "invoke"), None)
        if invocation is None:
            continue
        sources = sorted(find_answer_sources(past, invocation, response))
        if len(sources) > _MAX_NAMED_SOURCES:
            clues.append(Clue(invocation, f"from {len(sources)} devices"))
        elif sources:
            clues.append(Clue(invocation, f"from {list_devices(sources, names)}"))
    return clues


def find_open_requests(past: PastEvents, device: int, waits: Iterable[Wait]) -> list[Clue]:
    """Return where a device has asked for the critical section, and its unanswered requests.

    `waits` pairs each waiting device with a device that blocks it. The result is empty if the
    device has entered since it asked, or has never asked.
    """
    blockers = [other for waiter, other in waits if waiter == device]
    request_by_blocker: dict[int | None, Clue] = {}
    for row in past.iter_before(device, len(past.rows)):
        if row.kind == "enter":
            break
        if row.kind == "ask":
            can_name_blockers = 0 < len(blockers) <= _MAX_NAMED_BLOCKERS
            note = f"waits for {listed(blockers)}" if can_name_blockers else "waits"
            return [Clue(row, note), *request_by_blocker.values()]
        if row.kind == "send" and row.destination in blockers:
            # The search runs backward, so the first send to each blocker is the one that stays.
            request_by_blocker[row.destination] = Clue(row)
    return []


def find_last_reply(past: PastEvents, device: int) -> Clue | None:
    """Return the last message that a device has sent right after a receipt, such as its vote."""
    for row, previous in pairwise(past.iter_before(device, len(past.rows))):
        if row.kind == "send" and previous.kind == "receive":
            receiver = "itself" if row.destination == device else row.destination
            return Clue(row, f"last reply: to {receiver}")
    return None
