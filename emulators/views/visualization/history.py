"""An index over the events of a run, from which the diagrams are drawn.

It pairs sends with receipts as arrows, and beginnings with ends as spans. It grows and shrinks one
event at a time, so that stepping forward or back costs no more in a long run than in a short one.

The fields of `Arrow` and `Span` are read by web/player/src/description.ts.
"""

from __future__ import annotations

import itertools
from bisect import bisect_left, bisect_right
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from operator import attrgetter
from typing import Any, NamedTuple

from emulators.engine.events import causality
from emulators.engine.events.model import CHANNEL_FAULT_KINDS
from emulators.engine.scenarios.fault_kinds import NETWORK_FAULT_EVENTS
from emulators.support.base.time_units import seconds
from emulators.views.visualization.columns import ColumnLayout
from emulators.views.visualization.description import MESSAGE_STEP_KINDS, NO_ROW, NOBODY, EventRow
from emulators.views.visualization.partitions import Groups, Partition, combine_splits, parse_split

NETWORK_EVENTS = CHANNEL_FAULT_KINDS | NETWORK_FAULT_EVENTS | {"swap", "round"}
"""The kinds of events that happen to the network rather than at a device."""
ON_ARROW_KINDS = CHANNEL_FAULT_KINDS - {"lose"}
"""The faults after which a message is still in transit."""

# The fates of a message.
IN_TRANSIT = "flying"
RECEIVED = "received"
LOST = "lost"
UNDELIVERABLE = "nobody"

MIN_CROWD_SIZE = 13
"""With at least this many devices, the pictures summarize."""
_MAX_LANES = 32
"""With more devices than this, a diagram folds those that are not involved into one lane."""
_INITIALLY_UNFOLDED = (0, 1, 2, 3, 4, 5)
_NO_PARTITION = Partition()

_SPAN_BEGUN_BY_EVENT = {
    "enter": "inside",
    "crash": "crashed",
    "pause": "paused",
    "end": "ended",
    "invoke": "operation",
}
_SPANS_ENDED_BY_EVENT = {
    "leave": ("inside",),
    "crash": ("inside", "operation"),
    "pause": ("paused",),  # Pauses that overlap end with a single event.
    "resume": ("paused",),
    "end": ("operation",),
    "restart": ("crashed", "ended"),
    # In a live run, a device can come back after it has finished.
    **dict.fromkeys(("request", "send", "receive"), ("ended",)),
    "invoke": ("operation",),
    "respond": ("operation",),
}
_CLOCK_GENERATORS = {"lamport": causality.lamport_clocks, "vector": causality.vector_clocks}


@dataclass(slots=True)
class Arrow:
    """The path of one message through a run."""

    message: int
    source: int
    destination: int
    start: int
    """The row in which the message was sent, or came about as a duplicate."""
    origin: int
    """The same as `start`, except for a duplicate: then the row in which the original was sent."""
    fate: str
    end: int | None = None
    """The row in which the message was received or lost, if it has been."""
    group: int = NO_ROW
    """The `start` of the first of the equal messages that make up a broadcast."""
    fault: int | None = None
    """The first row in which the message was delayed or changed, or came about as a duplicate."""


@dataclass
class Span:
    """Something that lasts from the row `start` to the row `end`, which is None until it is over.

    The kinds are "inside" (the critical section), "crashed", "paused", "ended" and "operation" for
    a device, and "partition" for the network. The "cut" of a snapshot begins and ends in one row.
    """

    kind: str
    device: int | None
    start: int
    end: int | None = None
    text: str = ""
    partition: Partition = _NO_PARTITION


class _ClockCache(NamedTuple):
    """The logical clocks of the first events, and an iterator that computes the following ones."""

    clocks: list[Any]
    later_clocks: Iterator[Any]


class EventIndex:
    """All events of a run so far, which are its `rows`, and what follows from them.

    - `lanes` has the rows of each device.
    - `arrows` and `spans` are sorted by their starts. `cuts` are the spans of snapshots.
    - `partitions` are spans that do not overlap: each combines everything that is in force.
    - `times` has the text for the round or the time of each row.
    - `columns` gives each event its position in the space-time diagram.
    - `unfolded_devices[n]` are the devices of a crowd that have their own lanes after n events.
    """

    def __init__(self, devices: int = 0) -> None:
        self.rows: list[EventRow] = []
        self.lanes: list[list[int]] = [[] for _ in range(devices)]
        self.arrows: list[Arrow] = []
        self.spans: list[Span] = []
        self.cuts: list[Span] = []
        self.partitions: list[Span] = []
        self.times: list[str] = []
        self.columns = ColumnLayout()

        # These two have an item for each number of events, starting with none.
        self.unfolded_devices: list[tuple[int, ...]] = [_INITIALLY_UNFOLDED[::-1]]
        self._open_spans: list[tuple[Span, ...]] = [()]

        self._arrow_by_message: dict[int, Arrow] = {}
        self._in_transit_by_start: dict[int, Arrow] = {}
        self._active_splits: list[Groups] = []
        self._network_change_rows: list[int] = []
        self._clock_caches: dict[str, _ClockCache] = {}

    def __len__(self) -> int:
        return len(self.rows)

    # -- adding events

    def extend(self, rows: Iterable[EventRow]) -> None:
        """Add the next events of the run."""
        for event in rows:
            self._add(event)

    def _add(self, event: EventRow) -> None:
        row = len(self.rows)
        self.rows.append(event)
        kind = event.kind
        if event.device is not None and kind not in NETWORK_EVENTS:
            self.ensure_lane(event.device).append(row)

        if kind in ("send", "duplicate", "undeliverable"):
            self._begin_arrow(row, event)
        elif kind in ("receive", "lose"):
            self._end_arrow(row, event)
        elif kind == "cut":  # A device has saved its state for a snapshot.
            name = f"snapshot {_get_last_word(event.text)}"
            cut = Span("cut", event.device, start=row, end=row, text=name)
            self.spans.append(cut)
            self.cuts.append(cut)
        elif kind in ("partition", "heal"):
            self._apply_network_change(row)

        if kind in ON_ARROW_KINDS:
            self._note_fault(row, event)
        self._update_spans(row, event)
        self.columns.add(event, self.find_send_row(event))
        self.times.append(self._format_time(event))
        self._update_unfolded_devices(row, event)

    def ensure_lane(self, device: int) -> list[int]:
        """Return the rows of a device's events, first adding lanes up to that device if needed."""
        while len(self.lanes) <= device:
            self.lanes.append([])
        return self.lanes[device]

    def _begin_arrow(self, row: int, event: EventRow) -> None:
        arrow = Arrow(
            message=event.message,
            source=NOBODY if event.source is None else event.source,
            destination=NOBODY if event.destination is None else event.destination,
            start=row,
            origin=row,
            fate=UNDELIVERABLE if event.kind == "undeliverable" else IN_TRANSIT,
            group=row,
        )
        if event.kind == "duplicate":
            arrow.origin = self._find_original_send(arrow)
        elif event.kind == "send" and self.arrows:
            previous = self.arrows[-1]
            if _continues_broadcast(self.rows[previous.start], event):
                arrow.group = previous.group
        self.arrows.append(arrow)
        self._arrow_by_message[event.message] = arrow
        if arrow.fate == IN_TRANSIT:
            self._in_transit_by_start[row] = arrow

    def _find_original_send(self, duplicate: Arrow) -> int:
        """Return the row that sent the message of which an arrow's is a duplicate."""
        original = self._arrow_by_message.get(self.rows[duplicate.start].copy_of)
        if original is not None:
            return original.origin
        # In a story of an earlier release, it is the latest equal message on the same channel.
        text = self.rows[duplicate.start].content
        channel = (duplicate.source, duplicate.destination)
        for arrow in reversed(self.arrows):
            if (arrow.source, arrow.destination) == channel and self.rows[arrow.start].text == text:
                return arrow.origin
        return duplicate.start

    def _note_fault(self, row: int, event: EventRow) -> None:
        arrow = self._arrow_by_message.get(event.message)
        if arrow is not None and arrow.fault is None:
            arrow.fault = row

    def _end_arrow(self, row: int, event: EventRow) -> None:
        arrow = self._arrow_by_message.get(event.message)
        if arrow is not None:
            arrow.end = row
            arrow.fate = RECEIVED if event.kind == "receive" else LOST
            self._in_transit_by_start.pop(arrow.start, None)

    def _update_spans(self, row: int, event: EventRow) -> None:
        """End and begin the spans of an event's device, and record which are open after it."""
        open_spans = self._open_spans[-1]
        for kind in _SPANS_ENDED_BY_EVENT.get(event.kind, ()):
            ending_span = _find_span_to_end(open_spans, kind, event)
            if ending_span is not None:
                ending_span.end = row
                open_spans = tuple(span for span in open_spans if span is not ending_span)
        if event.kind in _SPAN_BEGUN_BY_EVENT:
            new_span = Span(_SPAN_BEGUN_BY_EVENT[event.kind], event.device, row, text=event.text)
            self.spans.append(new_span)
            open_spans = (*open_spans, new_span)
        self._open_spans.append(open_spans)

    def _apply_network_change(self, row: int) -> None:
        event = self.rows[row]
        self._network_change_rows.append(row)
        split = parse_split(event.text)
        if event.kind == "partition":
            self._active_splits.append(split)
        elif split in self._active_splits:
            self._active_splits.remove(split)
        partition = combine_splits(tuple(self._active_splits), len(self.lanes))

        start = row
        if self.partitions and self.partitions[-1].end is None:
            open_span = self.partitions[-1]
            if partition == open_span.partition:
                return
            first_change = self.rows[open_span.start]
            if first_change.step == event.step and first_change.time == event.time:
                # Changes that are made at the same time count as one.
                self.partitions.pop()
                start = open_span.start
            else:
                open_span.end = row
        if partition:
            self.partitions.append(Span("partition", device=None, start=start, partition=partition))

    def _format_time(self, event: EventRow) -> str:
        if event.kind == "round":
            return f"round {_get_last_word(event.text)}"
        previous_time = self.times[-1] if self.times else ""
        # A "swap" changes the type of the network, which ends the current round.
        if is_round(previous_time) and event.kind != "swap":
            return previous_time
        return f"{seconds(event.time):.3f} s"

    def _update_unfolded_devices(self, row: int, event: EventRow) -> None:
        """Record which devices of a crowd have their own lanes after an event.

        A device at either end of a message replaces the one that was involved least recently,
        which comes first in the tuple.
        """
        devices = self.unfolded_devices[-1]
        if event.kind in MESSAGE_STEP_KINDS and self.is_crowd:
            ends = {event.source}
            continues_broadcast = event.kind == "send" and self.arrows[-1].group != row
            if not continues_broadcast:  # A broadcast unfolds only one receiver.
                ends.add(event.destination)
            involved_devices = sorted(
                end for end in ends if end is not None and 0 <= end < len(self.lanes)
            )
            other_devices = [device for device in devices if device not in involved_devices]
            devices = (*other_devices, *involved_devices)[-len(devices) :]
        self.unfolded_devices.append(devices)

    # -- removing events

    def truncate(self, count: int) -> None:
        """Remove all events after the first `count`."""
        if count >= len(self):
            return
        self._clock_caches.clear()
        self._truncate_arrows(count)
        self.columns.truncate(count)
        del self.rows[count:]
        del self.times[count:]
        del self.unfolded_devices[count + 1 :]
        for rows in self.lanes:
            del rows[bisect_left(rows, count) :]
        self._truncate_spans(count)
        self._truncate_partitions(count)

    def _truncate_arrows(self, count: int) -> None:
        """Remove the arrows that begin after `count` events, and reopen those that end there."""
        while self.arrows and self.arrows[-1].start >= count:
            removed_arrow = self.arrows.pop()
            del self._arrow_by_message[removed_arrow.message]
            self._in_transit_by_start.pop(removed_arrow.start, None)
        for event in self.rows[count:]:
            arrow = self._arrow_by_message.get(event.message)
            if arrow is None:
                continue
            if arrow.fault is not None and arrow.fault >= count:
                arrow.fault = None
            if arrow.end is not None and arrow.end >= count:
                arrow.end = None
                arrow.fate = IN_TRANSIT
                self._in_transit_by_start[arrow.start] = arrow
        # The messages in transit are kept in the order of their sends.
        self._in_transit_by_start = dict(sorted(self._in_transit_by_start.items()))

    def _truncate_spans(self, count: int) -> None:
        """Remove the spans that begin after `count` events, and reopen those that end there."""
        for spans in (self.spans, self.cuts):
            del spans[bisect_left(spans, count, key=attrgetter("start")) :]
        del self._open_spans[count + 1 :]
        for span in self._open_spans[-1]:
            span.end = None

    def _truncate_partitions(self, count: int) -> None:
        """Rebuild the partitions from the first `count` events, if a later one changed them."""
        if not self._network_change_rows or self._network_change_rows[-1] < count:
            return
        remaining_rows = [row for row in self._network_change_rows if row < count]
        self.partitions = []
        self._active_splits = []
        self._network_change_rows = []
        for row in remaining_rows:
            self._apply_network_change(row)

    # -- queries

    @property
    def is_crowd(self) -> bool:
        """Whether there are so many devices that a diagram folds most of them into one lane."""
        return len(self.lanes) > _MAX_LANES

    @property
    def folded_lane_names(self) -> tuple[str, ...]:
        """The name of a crowd's folded lane: as usual, and with one more device unfolded.

        This is empty if the devices are not a crowd.
        """
        if not self.is_crowd:
            return ()
        usual_count = len(_INITIALLY_UNFOLDED)
        return self.name_folded_lane(usual_count), self.name_folded_lane(usual_count + 1)

    def name_folded_lane(self, unfolded_count: int) -> str:
        """Return a name such as ``19 others`` for the devices without a lane of their own."""
        return f"{len(self.lanes) - unfolded_count} others"

    def get_step_number(self, row: int) -> int:
        """Return the number of the step to which the event in a row belongs."""
        return self.rows[row].step

    def find_send_row(self, event: EventRow) -> int | None:
        """Return the row in which an event's message was originally sent, or None."""
        arrow = self._arrow_by_message.get(event.message)
        return None if arrow is None else arrow.origin

    def find_arrow(self, row: int) -> Arrow | None:
        """Return the arrow of the message that the event in a row is about, or None."""
        return self._arrow_by_message.get(self.rows[row].message)

    def find_arrows(self, rows: Iterable[int]) -> list[Arrow]:
        """Return the arrows of the messages that some rows are about, without duplicates."""
        arrow_by_message = self._arrow_by_message
        messages = {self.rows[row].message for row in rows}
        return [arrow_by_message[message] for message in messages if message in arrow_by_message]

    def find_spans(self, first_row: int, last_row: int) -> list[Span]:
        """Return the spans of devices that overlap a range of rows, which includes both ends."""
        start_index = bisect_left(self.spans, first_row, key=attrgetter("start"))
        end_index = bisect_right(self.spans, last_row, key=attrgetter("start"))
        open_spans = list(self._open_spans[first_row])
        return open_spans + self.spans[start_index:end_index]

    def iter_arrows_in_transit(self, count: int) -> Iterator[Arrow]:
        """Yield the arrows that are in transit after the first `count` events, newest first."""
        if count == len(self):
            yield from reversed(self._in_transit_by_start.values())
            return
        for arrow in reversed(self.arrows):
            ends_later = arrow.end is not None and arrow.end >= count
            if arrow.start < count and (arrow.fate == IN_TRANSIT or ends_later):
                yield arrow

    def list_sends_in_transit(self) -> list[EventRow]:
        """Return the events that sent the messages that are still in transit, oldest first."""
        return [self.rows[start] for start in self._in_transit_by_start]

    def compute_clock(self, kind: str, row: int) -> Any:
        """Return the logical clock of the event in a row. `kind` is "lamport" or "vector"."""
        if kind not in self._clock_caches:
            # Unlike an iterator over the list, this one can go on after more events are added.
            events = (self.rows[index] for index in itertools.count())
            later_clocks = _CLOCK_GENERATORS[kind](events, self.find_send_row)
            self._clock_caches[kind] = _ClockCache([], later_clocks)
        cache = self._clock_caches[kind]
        while len(cache.clocks) <= row:
            cache.clocks.append(next(cache.later_clocks))
        return cache.clocks[row]


def is_round(time: str) -> bool:
    """Return whether one of the `times` of an index is a round, and not a number of seconds."""
    return time.startswith("round")


def _get_last_word(text: str) -> str:
    _, _, last_word = text.rpartition(" ")
    return last_word


def _find_span_to_end(open_spans: Sequence[Span], kind: str, event: EventRow) -> Span | None:
    """Return the open span of some kind that an event ends, or None if its device has none.

    A span with the same text as the event is preferred. Otherwise the oldest span ends.
    """
    candidates = [span for span in open_spans if span.kind == kind and span.device == event.device]
    for span in candidates:
        if span.text == event.text:
            return span
    return candidates[0] if candidates else None


def _continues_broadcast(previous_send: EventRow, send: EventRow) -> bool:
    return (
        send.step == previous_send.step + 1
        and send.source == previous_send.source
        and send.text == previous_send.text
        and send.destination != previous_send.destination
    )
