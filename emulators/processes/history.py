"""History of a device in a real process: its decisions and events; and all histories merged.

Records are small tuples that begin with their kind; they are handed on in pieces while the device
runs, so that of a process that is killed everything is known that another one could have seen.
"""

from __future__ import annotations

from array import array
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from enum import IntEnum
from operator import attrgetter
from typing import Any

import msgspec

from emulators.events.causality import CLOCKED_KINDS
from emulators.events.model import MESSAGE_KINDS, Observer, RawEvent
from emulators.events.recording import RecordingLine, encode_lines, event_to_line
from emulators.kernel.decisions import Decision
from emulators.kernel.time_units import seconds
from emulators.processes.real_time_scheduler import NEVER


class RecordKind(IntEnum):
    """Kinds of records in a history, each with the values that follow it."""

    DECIDED = 0  # time, value
    UNDECIDED = 1  # time, number: a wait whose end is not known yet
    FILLED = 2  # number, value: how long that wait lasted
    FLIGHT = 3  # time, number of the message: how long it is on its way, the receiver knows
    EVENT = 4  # time, line of the recording, sender and number of its message or None, vector clock
    ARRIVAL = 5  # sender, number, time
    BEGAN = 6  # time, stable storage: the device was built, or built again with it, and begins
    DRAWN = 7  # time, value: a decision with more bits than a number of MessagePack has


_MOST_BITS = 63
_encode = msgspec.msgpack.Encoder().encode


class DeviceHistory(Observer):
    """Keeps what one device lives through. `publish` takes it in pieces, as bytes. Its messages
    are numbered from `first` on.

    The vector clock counts this device's events as events/causality.py does; `clock` is that of its
    last event.
    """

    def __init__(
        self,
        index: int,
        number_of_devices: int,
        publish: Callable[[bytes], object],
        first: int = 0,
    ) -> None:
        self.clock = [0] * number_of_devices
        self._first = first
        self._index = index
        self._publish = publish
        self._records: list[tuple[Any, ...]] = []
        self._number = 0
        self._clocks: dict[tuple[int, int], list[int]] = {}

    def publish(self) -> None:
        """Pass on the records since the last call, as bytes."""
        if self._records:
            self._publish(_encode(self._records))
            self._records.clear()

    # -- decisions

    def log_start(self, time: int, kept: bytes = b"") -> None:
        """Record that the device begins, with the stable storage of its life before."""
        self._records.append((RecordKind.BEGAN, time, kept))

    def log_decision(self, time: int, value: Decision) -> None:
        """Record a decision, such as a random number."""
        if isinstance(value, int) and value.bit_length() > _MOST_BITS:
            self._records.append(
                (RecordKind.DRAWN, time, value.to_bytes(value.bit_length() // 8 + 1, "big"))
            )
        else:
            self._records.append((RecordKind.DECIDED, time, value))

    def log_open_decision(self, time: int) -> int:
        """Record a decision whose value is known only later, such as a wait; return its number."""
        self._number += 1
        self._records.append((RecordKind.UNDECIDED, time, self._number))
        return self._number

    def log_duration(self, number: int, value: int) -> None:
        """Record the value of an open decision."""
        self._records.append((RecordKind.FILLED, number, value))

    def log_flight(self, time: int, number: int) -> None:
        """Record that message `number` was sent; its receiver records when it arrives."""
        self._records.append((RecordKind.FLIGHT, time, number))

    def log_arrival(self, sender: int, number: int, time: int, clock: list[int] | None) -> None:
        """Record the time at which a message arrived at this device."""
        self._records.append((RecordKind.ARRIVAL, sender, number, time))
        if clock is not None:
            self._clocks[sender, number] = clock

    # -- events

    def on_event(self, event: RawEvent) -> None:
        """Record an event in the format of a recording, with its vector clock."""
        kind, time, device, subject = event
        message = None
        if kind in MESSAGE_KINDS:
            message = (subject[2], subject[1] + (0 if kind == "receive" else self._first))
        if kind == "receive" and message in self._clocks:
            self.clock = list(map(max, self.clock, self._clocks.pop(message)))
        if device is not None and kind in CLOCKED_KINDS:
            self.clock[self._index] += 1
        line = encode_lines([event_to_line(event)])
        self._records.append((RecordKind.EVENT, time, line, message, tuple(self.clock)))


_OTHERS = ("todo", "lose", "duplicate")
"""Events that are not counted as those of a device."""
_SENDING = ("send", "undeliverable", "duplicate")
MessageId = tuple[int, int]
"""Its sender, and its number there."""


@dataclass(slots=True)
class HistoryEntry:
    """One decision or event in the history of a device."""

    time: int
    device: int
    incarnation: int
    position: float
    decision: Decision | None = None
    line: RecordingLine | None = None
    message_id: MessageId | None = None
    clock: Sequence[int] = ()


@dataclass
class Incarnation:
    """One life of a device, from its start to its crash or end, with all its events.

    `constructor_entry_count` is how many items its constructor had; `kept` is the stable storage it began with.
    `arrivals` are when messages came to it, or were to come.
    """

    device: int
    number: int
    entries: list[HistoryEntry] = field(default_factory=list)
    start_time: int = 0
    constructor_entry_count: int = 0
    kill_time: int | None = None
    stable_storage: bytes = b""
    arrivals: dict[MessageId, int] = field(default_factory=dict)

    def as_list(self) -> list[Any]:
        """Return this life as plain values for the recording, such as its times."""
        others = [item for item in self.entries if item.line is not None and item.line.e in _OTHERS]
        own = len(self.entries) - len(others)
        return [
            self.device,
            self.number,
            self.start_time,
            self.kill_time,
            own,
            self.stable_storage.hex(),
        ]


class GlobalHistory:
    """The histories of all devices of a real run, merged into one order."""

    def __init__(
        self,
        histories: dict[tuple[int, int], list[bytes]],
        number_of_devices: int,
        kills: Iterable[tuple[int, int, int]],
    ) -> None:
        self._many = number_of_devices
        lives = [
            _life(device, number, pieces) for (device, number), pieces in sorted(histories.items())
        ]
        for device, number, time in kills:
            for life in lives:
                if (life.device, life.number) == (device, number):
                    life.kill_time = self._after(life, time)
        self.incarnations = sorted(lives, key=attrgetter("number", "start_time", "device"))
        self._settle_flights()
        self.entries = self._in_order()
        self.end_time = max((item.time for item in self.entries), default=0) + number_of_devices

    def _after(self, life: Incarnation, time: int) -> int:
        """Return a time for the crash of a device, later than all its events."""
        last = max((item.time for item in life.entries), default=0)
        time = max(time, last + 1)
        return time + (life.device - time) % self._many

    def _settle_flights(self) -> None:
        """Compute the latency of each message from its arrival; without one it is lost.

        What was still to come to a device when it crashed is lost with its process.
        """
        arrivals = {
            message: time
            for life in self.incarnations
            for message, time in life.arrivals.items()
            if life.kill_time is None or time < life.kill_time
        }
        for life in self.incarnations:
            for item in life.entries:
                if item.message_id is not None and item.line is None:
                    arrived = arrivals.get(item.message_id)
                    item.decision = NEVER if arrived is None else arrived - item.time

    # -- the order

    def _in_order(self) -> list[HistoryEntry]:
        items = [item for life in self.incarnations for item in life.entries]
        items += self._crashes_and_restarts()
        items.sort(key=attrgetter("time", "device", "incarnation", "position"))
        return list(_once(self._until_all_ended(items)))

    def _crashes_and_restarts(self) -> Iterator[HistoryEntry]:
        for life in self.incarnations:
            if life.kill_time is not None:
                place: float = len(life.entries)
                line = RecordingLine("crash", life.kill_time, life.device)
                yield HistoryEntry(life.kill_time, life.device, life.number, place, line=line)
            if life.number:
                place = life.constructor_entry_count - 0.5  # after what its constructor did
                line = RecordingLine("restart", life.start_time, life.device)
                yield HistoryEntry(life.start_time, life.device, life.number, place, line=line)

    def _until_all_ended(self, items: list[HistoryEntry]) -> list[HistoryEntry]:
        """Return the history up to the end of the last device, without later events of threads."""
        going = {life.device for life in self.incarnations}
        for number, item in enumerate(items):
            kind = item.line.e if item.line is not None else ""
            if kind in ("end", "crash"):
                going.discard(item.device)
            elif kind == "restart":
                going.add(item.device)
            if not going and not any(_is(one, "restart") for one in items[number:]):
                return items[: number + 1]
        return items

    # -- the lines of a recording

    def recording_lines(self, ended: str) -> Iterator[RecordingLine]:
        """Return the lines of the recording after its header."""
        numbers: dict[MessageId, int] = {}
        decisions: list[Decision] = []
        written = 0
        for item in self.entries:
            if item.line is None:
                assert item.decision is not None
                decisions.append(item.decision)
                continue
            line = item.line
            if line.e in _SENDING and item.message_id is not None:
                numbers[item.message_id] = len(numbers) + 1
            if item.message_id is not None:
                line.m = numbers[item.message_id]
            line.c = decisions or None
            decisions = []
            written += 1
            yield line
        yield RecordingLine("finish", self.end_time, s=[ended, written], c=decisions or None)

    def find_inconsistency(self) -> str:
        """Return in words where the order contradicts the vector clocks, or an empty text.

        A cut of the run before any event must be consistent: of each device, what the event knows
        of has come before it (Mattern 1989).
        """
        if any(life.number for life in self.incarnations):
            return ""  # who begins anew counts anew
        seen = [0] * self._many
        for number, item in enumerate(self.entries, start=1):
            if item.line is None or item.line.e not in CLOCKED_KINDS or not item.clock:
                continue
            seen[item.device] += 1
            known = enumerate(item.clock)
            ahead = [device for device, steps in known if steps > seen[device]]
            if ahead or item.clock[item.device] != seen[item.device]:
                return (
                    f"event {number} of device {item.device} knows what device {ahead} does later"
                )
        return ""

    def truncate_at_missing_send(self) -> str:
        """Cut the history off at the first message whose send event is missing.

        A process that is killed cannot tell its last events. Return in words where it is, or an
        empty text.
        """
        sent: set[MessageId] = set()
        for number, item in enumerate(self.entries):
            if item.line is None or item.message_id is None:
                continue
            if item.line.e in _SENDING:
                sent.add(item.message_id)
            elif item.message_id not in sent:
                del self.entries[number:]
                when = f"{seconds(item.time):.2f} s"
                return f"{when}: what device {item.message_id[0]} did last is lost with its process"
        return ""


def _is(item: HistoryEntry, kind: str) -> bool:
    return item.line is not None and item.line.e == kind


def _once(items: Iterable[HistoryEntry]) -> Iterator[HistoryEntry]:
    """Remove repeated reports that the same part of the exercise is not implemented."""
    said: set[str] = set()
    for item in items:
        if item.line is not None and item.line.e == "todo":
            text = item.line.s[0]
            if text in said:
                continue
            said.add(text)
        yield item


def _life(device: int, number: int, pieces: list[bytes]) -> Incarnation:
    """Return one life of a device, from start to crash or end, read from its history."""
    life = Incarnation(device, number)
    open_decisions: dict[int, HistoryEntry] = {}
    for piece in pieces:
        for kind, *rest in msgspec.msgpack.decode(piece):
            if kind == RecordKind.BEGAN:
                life.start_time, life.stable_storage = rest
                life.constructor_entry_count = len(life.entries)
            elif kind == RecordKind.FILLED:
                open_decisions[rest[0]].decision = rest[1]
            elif kind == RecordKind.ARRIVAL:
                life.arrivals[rest[0], rest[1]] = rest[2]
            else:
                item = HistoryEntry(rest[0], device, number, len(life.entries))
                life.entries.append(item)
                _READERS[kind](item, rest[1:], open_decisions)
    return life


def _decided(item: HistoryEntry, rest: list[Any], open_decisions: dict[int, HistoryEntry]) -> None:
    item.decision = rest[0]


def _drawn(item: HistoryEntry, rest: list[Any], open_decisions: dict[int, HistoryEntry]) -> None:
    item.decision = int.from_bytes(rest[0], "big")


def _undecided(
    item: HistoryEntry, rest: list[Any], open_decisions: dict[int, HistoryEntry]
) -> None:
    item.decision = NEVER
    open_decisions[rest[0]] = item


def _flight(item: HistoryEntry, rest: list[Any], open_decisions: dict[int, HistoryEntry]) -> None:
    item.message_id = (item.device, rest[0])


def _event(item: HistoryEntry, rest: list[Any], open_decisions: dict[int, HistoryEntry]) -> None:
    line, message, clock = rest
    item.clock = array("I", clock)  # of many devices, lists would fill the memory
    item.line = msgspec.json.decode(line, type=RecordingLine)
    item.message_id = None if message is None else (message[0], message[1])


_READERS = {
    RecordKind.DECIDED: _decided,
    RecordKind.DRAWN: _drawn,
    RecordKind.UNDECIDED: _undecided,
    RecordKind.FLIGHT: _flight,
    RecordKind.EVENT: _event,
}
