"""Focus of a diagram on a failure: the guilty events, their causes, and a count of the rest."""

from __future__ import annotations

import re
from bisect import bisect_left, bisect_right
from collections import Counter, defaultdict
from collections.abc import Collection, Iterable, Iterator, Sequence
from itertools import islice
from typing import NamedTuple

from emulators.base.time_units import ROUND
from emulators.events.model import CHANNEL_FAULT_KINDS
from emulators.visualization.description import EventRow, Focus

MOST_ROWS, MOST_LANES = 24, 8
_DEPTH = 3
"""Messages in a chain that leads to a guilty event."""
_MOST_HEARD = 4
"""Messages of one kind that a device has collected; of more, only some are shown."""
_FEW_ROWS = 14
"""Events from which on causes are added to the decisive message only."""
_MOST_FAULTS = 2
_MOST_CLASSES, _MOST_LETTERS = 2, 20
"""Classes of messages that the count of the rest names, and letters of their names together."""
_OF_ARROW = frozenset({"send", "undeliverable", "duplicate", "corrupt", "receive", "lose"})
_BEGINS_ANEW = frozenset({"ask", "leave", "invoke", "restart"})
"""Events after which a device acts of its own accord, whatever it has received before."""
_WORD = re.compile(r"[^\W\d]*")


class Clue(NamedTuple):
    """An event that the diagram of a failure shows, and a few words on it."""

    row: EventRow
    note: str = ""


class Past:
    """The events of a run of so many `devices` up to a step, by device and by message."""

    def __init__(self, rows: Sequence[EventRow], step: int, devices: int) -> None:
        self.devices = devices
        self.rows = rows[: bisect_right(rows, step, key=lambda row: row.step)]
        self.lanes: defaultdict[int | None, list[EventRow]] = defaultdict(list)
        self._arrows: defaultdict[int, list[EventRow]] = defaultdict(list)
        for row in self.rows:
            if row.kind in _OF_ARROW:
                self._arrows[row.message].append(row)
            if row.kind not in CHANNEL_FAULT_KINDS:
                self.lanes[row.device].append(row)

    def has(self, device: int) -> bool:
        """Return whether there is such a device: a message may be addressed to nobody."""
        return 0 <= device < self.devices

    def arrow(self, row: EventRow) -> list[EventRow]:
        """Return an event with the other events of its message, in their order."""
        return self._arrows.get(row.message) or [row]

    def before(self, device: int | None, row: int) -> Iterator[EventRow]:
        """Return the events of a device before a row, the latest first."""
        lane = self.lanes[device]
        return (lane[at] for at in reversed(range(_place(lane, row))))

    def near(self, device: int, row: int, time: int) -> EventRow | None:
        """Return the event of a device that stands for what it does at a time, before a row.

        That is what it has just received, or else what it sends at once, or else its last event.
        """
        lane = self.lanes[device]
        at = _place(lane, row)
        last = lane[max(at - 1, 0) : at]
        received = [event for event in last if (event.kind, event.time) == ("receive", time)]
        sent = [event for event in lane[at : at + 1] if (event.kind, event.time) == ("send", time)]
        return next(iter([*received, *sent, *last]), None)

    def last_from(self, source: int, row: EventRow) -> EventRow | None:
        """Return the last message that the device of an event has got from another one by then."""
        receipts = (
            event for event in self.before(row.device, row.row + 1) if event.kind == "receive"
        )
        return next((receipt for receipt in receipts if receipt.source == source), None)

    def missed(self, device: int | None, row: int) -> EventRow | None:
        """Return the last message to a device that was lost, if it has received none since."""
        for at in reversed(range(min(row, len(self.rows)))):
            event = self.rows[at]
            if event.kind in ("lose", "receive") and event.destination == device:
                return event if event.kind == "lose" else None
        return None

    def heard(self, row: EventRow) -> Iterator[EventRow]:
        """Return the last receipt up to an event, and those of its kind from other senders."""
        receipts: dict[int | None, EventRow] = {}
        kind = None
        for event in self.before(row.device, row.row + 1):
            if event.kind in _BEGINS_ANEW:
                return
            if event.kind == "receive" and (kind := kind or _kind(event)) == _kind(event):
                if receipts.setdefault(event.source, event) is not event:
                    return
                yield event


def _place(lane: Sequence[EventRow], row: int) -> int:
    return bisect_left(lane, row, key=lambda event: event.row)


def _kind(message: EventRow) -> tuple[str, list[str]]:
    return message.type, _WORD.findall(message.text)[:1]


class _Choice:
    """The events that are chosen so far. There is room for so many rows and lanes only."""

    def __init__(self, past: Past) -> None:
        self.past = past
        self.rows: dict[int, EventRow] = {}
        self.lanes: set[int] = set()

    def add(self, event: EventRow) -> bool:
        """Choose an event and the rest of its message, if there is room; return whether."""
        rows = self.rows | {row.row: row for row in [*self.past.arrow(event), event]}
        ends = (event.device, event.source, event.destination)
        lanes = self.lanes | {end for end in ends if end is not None and self.past.has(end)}
        if len(rows) > MOST_ROWS or len(lanes) > MOST_LANES:
            return False
        self.rows, self.lanes = rows, lanes
        return True

    def add_causes(self, events: Iterable[EventRow], named: Collection[int]) -> list[EventRow]:
        """Choose what was received before some events, in turns; return those receipts.

        Of a crowd of messages, the last one is chosen, and those of devices that are `named`.
        """
        heard = [[*self.past.heard(event)] for event in events]
        for rows in heard:
            if len(rows) > _MOST_HEARD:
                rows[1:] = [row for row in rows[1:] if row.source in named]
        turns = (row for turn in range(_MOST_HEARD) for rows in heard for row in rows[turn:][:1])
        return [receipt for receipt in turns if self.add(receipt)]

    def add_triggers(self, receipts: Iterable[EventRow]) -> list[EventRow]:
        """Choose the receipts that were answered at once with some messages; return them."""
        sends = [self.past.arrow(receipt)[0] for receipt in receipts]
        pairs = [(send, next(self.past.heard(send), None)) for send in sends if send.kind == "send"]
        return [row for send, row in pairs if row and row.time == send.time and self.add(row)]

    def add_words_of(self, devices: Collection[int], event: EventRow) -> None:
        """Choose what some devices have last said to that of an event."""
        for device in islice(devices, MOST_LANES):
            if receipt := self.past.last_from(device, event):
                self.add(receipt)

    def add_effects(self, devices: Collection[int], event: EventRow) -> None:
        """Choose what the receiver of a message has sent to some devices on getting it."""
        receipt = self.past.arrow(event)[-1]
        lane = self.past.lanes[receipt.device] if receipt.kind == "receive" else []
        for row in lane[_place(lane, receipt.row + 1) :]:
            if row.kind == "receive" or row.time != receipt.time:
                return
            if row.kind == "send" and row.destination in devices:
                self.add(row)

    def add_faults(self, kinds: tuple[str, ...], devices: set[int | None]) -> None:
        """Choose the last faults that have hit some devices since the first chosen event."""
        since = self.past.rows[min(self.rows, default=0) :]
        hit = [row for row in since if row.kind in kinds and row.device in devices]
        for row in reversed(hit[-_MOST_FAULTS:]):
            self.add(row)


def focus_on(
    past: Past,
    guilty: Sequence[Clue],
    beside: Sequence[Clue] = (),
    named: Sequence[int] = (),
    is_missing: bool = False,
) -> Focus | None:
    """Return what the diagram shows of a failure; None if nothing has happened.

    The last of the `guilty` events completes it, unless something `is_missing`: then no receipt is
    decisive. Those `beside` them are shown without blame.
    Devices that are `named` have a lane, if there is room. Operations get no messages.
    """
    choice = _Choice(past)
    clues = [*guilty[-1:], *guilty[:1], *reversed(guilty), *beside]
    decisive = _decisive(past, guilty[-1].row, is_missing) if guilty else None
    events = [clue.row for clue in clues[:1]] + [decisive] + [clue.row for clue in clues[1:]]
    chosen = [*{event.row: event for event in events if event and choice.add(event)}.values()]
    if not chosen:
        return None
    choice.add_faults(("crash", "restart"), {*choice.lanes})
    if chosen[0].kind != "respond":
        # a guilty message without a note speaks for itself
        noted = {row.row for row, note in guilty or beside if note or not (guilty and row.message)}
        deeds = [event for event in chosen if event.kind not in CHANNEL_FAULT_KINDS]
        unseen = [lane for lane in named if lane not in {event.device for event in chosen}]
        choice.add_faults(("lose",), {event.device for event in chosen})
        if is_missing:
            for event in deeds:
                choice.add_effects(unseen, event)
        else:
            senders = {event.source for event in chosen}
            choice.add_words_of([lane for lane in unseen if lane not in senders], chosen[0])
        caused = [event for event in deeds if event.row in noted and len(choice.rows) < _FEW_ROWS]
        receipts = choice.add_causes(caused, named)
        receipts = (receipts if len(choice.rows) < _FEW_ROWS else []) + [*filter(None, [decisive])]
        for _ in range(0 if is_missing else _DEPTH - 1):
            receipts = choice.add_triggers(receipts)
    laneless = [lane for lane in named if lane not in choice.lanes]
    choice.lanes.update(laneless[: MOST_LANES - len(choice.lanes)])
    notes: defaultdict[int, dict[str, None]] = defaultdict(dict)
    for row, note in [*guilty, *beside]:
        if note and row.row in choice.rows:
            notes[row.row][note] = None
    return Focus(
        tuple(sorted(choice.rows)),
        tuple(sorted(choice.lanes)),
        tuple(sorted({clue.row.row for clue in guilty} & choice.rows.keys())),
        decisive.row if decisive and decisive.row in choice.rows else -1,
        _folded(past, choice),
        tuple((row, ", ".join(notes[row])) for row in sorted(notes)),
    )


def _decisive(past: Past, last: EventRow, is_missing: bool) -> EventRow | None:
    """Return the receipt that has led to the last guilty event, unless that is decisive itself.

    A device that acts long after its last receipt has missed a message, or needed none.
    """
    if last.kind == "lose":
        return last
    if is_missing:
        return None
    if last.message or last.kind == "respond":
        return last
    receipt = next(past.heard(last), None)
    if receipt is not None and last.time - receipt.time <= ROUND:
        return receipt
    return past.missed(last.device, last.row)


def _folded(past: Past, choice: _Choice) -> str:
    """Return in words what a focus leaves out: messages by class, operations, and devices."""
    rest = [row for row in past.rows if row.row not in choice.rows]
    classes = Counter(row.type for row in rest if row.kind in ("send", "undeliverable"))
    counts = [
        (count, name.removesuffix("Message") or name)
        for name, count in classes.most_common(_MOST_CLASSES)
    ]
    if sum(len(name) for _, name in counts) > _MOST_LETTERS:
        counts = counts[:1]
    if others := classes.total() - sum(count for count, _ in counts):
        counts.append((others, "other"))
    messages = ", ".join(f"{count:,} {name}" for count, name in counts)
    if len({row.type for row in past.rows if row.message}) == 1:
        messages = f"{classes.total():,}"
    parts = [f"{messages} message{'s' * (counts[-1][0] > 1)}"] if counts else []
    operations = sum(row.kind == "invoke" for row in rest)
    for count, noun in ((operations, "operation"), (past.devices - len(choice.lanes), "device")):
        parts += [f"{count:,} {noun}{'s' * (count > 1)}"] if count > 0 else []
    return f"Folded: {'; '.join(parts)}" if parts else ""
