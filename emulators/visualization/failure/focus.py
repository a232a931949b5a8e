"""Selects the events for the diagram of a failure: the offending ones, and some of their causes.

The diagram has space for only so many events and devices, so events are added in the order of their
importance. The rest of the run is summed up in one line.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterable, Sequence
from itertools import zip_longest
from typing import NamedTuple

from emulators.base.phrases import plural
from emulators.base.time_units import ROUND
from emulators.events.model import CHANNEL_FAULT_KINDS
from emulators.visualization.description import NO_ROW, EventRow, Focus
from emulators.visualization.failure.past_events import PastEvents

MAX_ROWS = 24
MAX_LANES = 8
_CROWDED_ROW_COUNT = 14
"""From this many events on, causes are added for the decisive message only."""
_MAX_CHAIN_LENGTH = 3
"""The number of messages in a chain that leads to an offending event."""
_MAX_SIMILAR_RECEIPTS = 4
"""If a device has collected more messages of one kind, only some of them are shown."""
_MAX_FAULTS = 2
_MAX_NAMED_CLASSES = 2
"""How many classes of messages the summary of the omitted events names."""
_MAX_CLASS_NAMES_LENGTH = 20


class Clue(NamedTuple):
    """An event that the diagram of a failure shows, and a few words on it."""

    row: EventRow
    note: str = ""


class _EventSelection:
    """The events and the devices that have been selected for a diagram so far."""

    def __init__(self, past: PastEvents) -> None:
        self.past = past
        self.rows: set[int] = set()
        self.lanes: set[int] = set()

    @property
    def is_crowded(self) -> bool:
        """Whether only the most important causes should still be added."""
        return len(self.rows) >= _CROWDED_ROW_COUNT

    def add(self, event: EventRow) -> bool:
        """Select an event with the others of its message, and return whether they all fit."""
        rows = self.rows | {event.row}
        rows.update(other.row for other in self.past.get_message_events(event))
        lanes = set(self.lanes)
        for device in (event.device, event.source, event.destination):
            if device is not None and self.past.has_device(device):
                lanes.add(device)
        if len(rows) > MAX_ROWS or len(lanes) > MAX_LANES:
            return False
        self.rows = rows
        self.lanes = lanes
        return True

    def add_all(self, events: Iterable[EventRow]) -> list[EventRow]:
        """Select events in order, and return those that fit, each once."""
        added_events = []
        for event in events:
            if self.add(event) and event not in added_events:
                added_events.append(event)
        return added_events

    def add_causes(
        self, events: Iterable[EventRow], named_devices: Collection[int]
    ) -> list[EventRow]:
        """Select the receipts that have led to some events, and return them.

        Of many similar messages, only the last one and those from `named_devices` are selected.
        """
        receipts_by_event = []
        for event in events:
            receipts = list(self.past.iter_recent_receipts(event))
            if len(receipts) > _MAX_SIMILAR_RECEIPTS:
                latest, *earlier = receipts
                from_named = [receipt for receipt in earlier if receipt.source in named_devices]
                receipts = [latest, *from_named]
            receipts_by_event.append(receipts[:_MAX_SIMILAR_RECEIPTS])

        # The events take turns, so that none of them uses up all the space.
        candidates: list[EventRow] = []
        for turn in zip_longest(*receipts_by_event):
            candidates.extend(receipt for receipt in turn if receipt is not None)
        return self.add_all(candidates)

    def add_triggers(self, receipts: Iterable[EventRow]) -> list[EventRow]:
        """Select the receipts that have triggered the messages in `receipts`, and return them.

        A receipt triggers a message if the device sends that message at the same time. Each call
        thus goes one message further back in every chain of messages.
        """
        triggers = []
        for receipt in receipts:
            send = self.past.get_message_events(receipt)[0]
            if send.kind != "send":
                continue
            trigger = next(self.past.iter_recent_receipts(send), None)
            if trigger is not None and trigger.time == send.time:
                triggers.append(trigger)
        return self.add_all(triggers)

    def add_last_messages_from(self, senders: Sequence[int], event: EventRow) -> None:
        """Select the last message that the device of an event has received from each sender."""
        for sender in senders[:MAX_LANES]:
            receipt = self.past.find_last_receipt_from(sender, event)
            if receipt is not None:
                self.add(receipt)

    def add_reactions(self, destinations: Collection[int], event: EventRow) -> None:
        """Select the immediate reactions to an event's message that go to `destinations`."""
        receipt = self.past.get_message_events(event)[-1]
        if receipt.kind != "receive":
            return
        for later in self.past.list_after(receipt):
            if later.kind == "receive" or later.time != receipt.time:
                return
            if later.kind == "send" and later.destination in destinations:
                self.add(later)

    def add_faults(self, kinds: Collection[str], devices: Collection[int | None]) -> None:
        """Select the last few faults that have hit some devices since the first selected event."""
        first_row = min(self.rows, default=0)
        faults = [
            row for row in self.past.rows[first_row:] if row.kind in kinds and row.device in devices
        ]
        self.add_all(reversed(faults[-_MAX_FAULTS:]))

    def add_lanes(self, devices: Iterable[int]) -> None:
        """Give a lane to as many of some devices as there is space for."""
        for device in devices:
            if len(self.lanes) < MAX_LANES:
                self.lanes.add(device)


def build_focus(
    past: PastEvents,
    guilty: Sequence[Clue],
    beside: Sequence[Clue] = (),
    named: Sequence[int] = (),
    is_missing: bool = False,
) -> Focus | None:
    """Return what the diagram of a failure shows, or None if there is no event to show.

    `guilty` are the offending events, of which the last completes the failure. `beside` are shown
    without blame. The devices in `named` get a lane if there is space. `is_missing` says that the
    failure is something that never happened, so that no receipt is decisive.
    """
    selection = _EventSelection(past)
    decisive = _find_decisive_event(past, guilty[-1].row, is_missing) if guilty else None
    events = selection.add_all(_order_by_importance(guilty, decisive, beside))
    if not events:
        return None
    selection.add_faults(("crash", "restart"), selection.lanes)

    if events[0].kind != "respond":  # A failure of operations is shown without any messages.
        selection.add_faults(("lose",), {event.device for event in events})
        _connect_named_devices(selection, events, named, is_missing)
        causes = _add_direct_causes(selection, events, _find_rows_to_explain(guilty, beside), named)
        if not is_missing:
            _add_indirect_causes(selection, causes, decisive)
    selection.add_lanes(named)

    offending_rows = {clue.row.row for clue in guilty} & selection.rows
    decisive_row = NO_ROW
    if decisive is not None and decisive.row in selection.rows:
        decisive_row = decisive.row
    return Focus(
        rows=tuple(sorted(selection.rows)),
        lanes=tuple(sorted(selection.lanes)),
        guilty=tuple(sorted(offending_rows)),
        decisive=decisive_row,
        folded=_summarize_omitted(selection),
        notes=_merge_notes([*guilty, *beside], selection.rows),
    )


def _find_decisive_event(past: PastEvents, last: EventRow, is_missing: bool) -> EventRow | None:
    """Return the message or the response that completes a failure, or None.

    `last` is the last offending event. It is decisive itself if it is a message or a response.
    Otherwise the receipt that has just led to it is decisive, or else a lost message that the
    device has missed. If the failure is that something `is_missing`, only a loss can be decisive.
    """
    if last.kind == "lose":
        return last
    if is_missing:
        return None
    if last.message or last.kind == "respond":
        return last
    receipt = next(past.iter_recent_receipts(last), None)
    if receipt is not None and last.time - receipt.time <= ROUND:
        return receipt
    return past.find_missed_message(last.device, last.row)


def _order_by_importance(
    offending: Sequence[Clue], decisive: EventRow | None, context: Sequence[Clue]
) -> list[EventRow]:
    """Return the events of some clues in the order in which they get space. Some occur twice.

    The last offending event leads, followed by the decisive one and the first offending one.
    """
    events = []
    if offending:
        events.append(offending[-1].row)
        if decisive is not None:
            events.append(decisive)
        events.append(offending[0].row)
    events.extend(clue.row for clue in reversed(offending))
    events.extend(clue.row for clue in context)
    return events


def _connect_named_devices(
    selection: _EventSelection,
    events: Sequence[EventRow],
    named_devices: Sequence[int],
    is_missing: bool,
) -> None:
    """Select messages that link the main `events` to the other devices that a failure names.

    If the failure is that something `is_missing`, these are the reactions that were sent to those
    devices. Otherwise they are the last messages that came from those devices.
    """
    acting_devices = {event.device for event in events}
    absent_devices = [device for device in named_devices if device not in acting_devices]
    if is_missing:
        for event in events:
            if event.kind not in CHANNEL_FAULT_KINDS:
                selection.add_reactions(absent_devices, event)
    else:
        senders = {event.source for event in events}
        silent_devices = [device for device in absent_devices if device not in senders]
        selection.add_last_messages_from(silent_devices, events[0])


def _find_rows_to_explain(offending: Sequence[Clue], context: Sequence[Clue]) -> set[int]:
    """Return the row numbers of the clues whose causes should be shown."""
    if not offending:
        return {clue.row.row for clue in context}
    # An offending message without a note speaks for itself.
    return {clue.row.row for clue in offending if clue.note or not clue.row.message}


def _add_direct_causes(
    selection: _EventSelection,
    events: Sequence[EventRow],
    rows_to_explain: Collection[int],
    named_devices: Collection[int],
) -> list[EventRow]:
    """Select the receipts that led to those `events` whose rows are in `rows_to_explain`.

    Return the selected receipts. There are none if the diagram is already crowded.
    """
    if selection.is_crowded:
        return []
    events_to_explain = [
        event
        for event in events
        if event.row in rows_to_explain and event.kind not in CHANNEL_FAULT_KINDS
    ]
    return selection.add_causes(events_to_explain, named_devices)


def _add_indirect_causes(
    selection: _EventSelection, direct_causes: Sequence[EventRow], decisive: EventRow | None
) -> None:
    """Follow the chains of messages backward from the direct causes and the decisive event."""
    receipts = [] if selection.is_crowded else list(direct_causes)
    if decisive is not None:
        receipts.append(decisive)
    for _ in range(_MAX_CHAIN_LENGTH - 1):
        receipts = selection.add_triggers(receipts)


def _merge_notes(clues: Iterable[Clue], shown_rows: Collection[int]) -> tuple[tuple[int, str], ...]:
    """Return pairs of a row number and all its distinct notes, for the rows that are shown."""
    notes_by_row: dict[int, list[str]] = {}
    for event, note in clues:
        if note and event.row in shown_rows:
            notes = notes_by_row.setdefault(event.row, [])
            if note not in notes:
                notes.append(note)
    return tuple((row, ", ".join(notes_by_row[row])) for row in sorted(notes_by_row))


def _summarize_omitted(selection: _EventSelection) -> str:
    """Say how many messages, operations and devices a diagram leaves out, if any."""
    past = selection.past
    omitted_rows = [row for row in past.rows if row.row not in selection.rows]
    count_by_class = Counter(
        row.type for row in omitted_rows if row.kind in ("send", "undeliverable")
    )
    operation_count = len([row for row in omitted_rows if row.kind == "invoke"])
    device_count = past.device_count - len(selection.lanes)

    phrases = []
    if count_by_class:
        classes_in_run = {row.type for row in past.rows if row.message}
        if len(classes_in_run) == 1:
            phrases.append(plural(count_by_class.total(), "message"))
        else:
            phrases.append(_format_message_counts(count_by_class))
    if operation_count > 0:
        phrases.append(plural(operation_count, "operation"))
    if device_count > 0:
        phrases.append(plural(device_count, "device"))
    return f"Folded: {'; '.join(phrases)}" if phrases else ""


def _format_message_counts(count_by_class: Counter[str]) -> str:
    """Return a phrase such as "12 Request, 8 Grant, 3 other messages"."""
    counts = []
    for class_name, count in count_by_class.most_common(_MAX_NAMED_CLASSES):
        short_name = class_name.removesuffix("Message") or class_name
        counts.append((short_name, count))
    if sum(len(name) for name, _ in counts) > _MAX_CLASS_NAMES_LENGTH:
        counts = counts[:1]
    other_count = count_by_class.total() - sum(count for _, count in counts)
    if other_count > 0:
        counts.append(("other", other_count))

    listing = ", ".join(f"{count:,} {name}" for name, count in counts)
    _, last_count = counts[-1]
    noun = "message" if last_count == 1 else "messages"
    return f"{listing} {noun}"
