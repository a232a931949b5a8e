"""The history of each device in a real run, and the merging of all histories into a recording.

A history lists the decisions and events of a device as small tuples, called records, that begin
with their `RecordKind`. A device publishes its records in pieces while it runs. So even if its
process is killed, everything is known that another device could have seen.
"""

from __future__ import annotations

from array import array
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from enum import IntEnum
from operator import attrgetter
from typing import Any

import msgspec

from emulators.engine.events.causality import CLOCKED_KINDS
from emulators.engine.events.envelopes import SENDER, SERIAL
from emulators.engine.events.header_schema import StopReason
from emulators.engine.events.model import MESSAGE_KINDS, Observer, RawEvent
from emulators.engine.events.recording import RecordingLine, encode_lines, event_to_line
from emulators.engine.kernel.decisions import Decision
from emulators.execution.processes.real_time_scheduler import NEVER
from emulators.support.base.time_units import seconds


class RecordKind(IntEnum):
    """The kinds of records in a history. The comments list the values that follow the kind."""

    DECIDED = 0  # time, value
    UNDECIDED = 1  # time, number: a wait whose length is not known yet
    FILLED = 2  # number, value: the length of that wait
    FLIGHT = 3  # time, message number: a latency, which only the receiver's history reveals
    EVENT = 4  # time, line of the recording, message ID or None, vector clock
    ARRIVAL = 5  # sender, message number, time
    BEGAN = 6  # time, stable storage: the device has been constructed
    DRAWN = 7  # time, value as bytes: a decision that is too large for a MessagePack integer
    STOPPED = 8  # time: when the device last ran, which need not have left an entry


MessageId = tuple[int, int]
"""The sender of a message, and the number that the sender gave it."""

_MAX_INT_BITS = 63
_UNCOUNTED_KINDS = ("todo", "lose", "duplicate")
"""The kinds of events that a replay does not count as entries in the history of a device."""
_SENDING_KINDS = ("send", "undeliverable", "duplicate")
"""The kinds of events in which a message first appears."""
_encode = msgspec.msgpack.Encoder().encode


class DeviceHistory(Observer):
    """Records the decisions and events of one device, and passes them to `publish` as bytes."""

    def __init__(
        self,
        index: int,
        number_of_devices: int,
        publish: Callable[[bytes], object],
        first: int = 0,
    ) -> None:
        """Start the history of device `index`, which numbers its messages from `first` on."""
        self.clock = [0] * number_of_devices
        """The vector clock of the last event. It counts events as `events.causality` does."""
        self._message_number_offset = first
        self._index = index
        self._publish = publish
        self._records: list[tuple[Any, ...]] = []
        self._open_decision_count = 0
        self._sender_clocks: dict[MessageId, list[int]] = {}  # of messages not yet received

    def publish(self) -> None:
        """Publish the records that have been added since the last call."""
        if self._records:
            self._publish(_encode(self._records))
            self._records.clear()

    # -- decisions

    def log_start(self, time: int, kept: bytes = b"") -> None:
        """Record that the device is constructed. `kept` is its storage from before a crash."""
        self._records.append((RecordKind.BEGAN, time, kept))

    def log_stop(self, last_active_time: int) -> None:
        """Record that the device has been stopped, and when it last ran."""
        self._records.append((RecordKind.STOPPED, last_active_time))

    def log_decision(self, time: int, value: Decision) -> None:
        """Record a decision, such as a random number."""
        if isinstance(value, int) and value.bit_length() > _MAX_INT_BITS:
            # MessagePack has no integers of this size, so a DRAWN record holds it as bytes.
            byte_count = value.bit_length() // 8 + 1
            self._records.append((RecordKind.DRAWN, time, value.to_bytes(byte_count, "big")))
        else:
            self._records.append((RecordKind.DECIDED, time, value))

    def log_open_decision(self, time: int) -> int:
        """Record a decision whose value is known only later, such as the length of a wait.

        Return the number to pass to `log_duration` along with the value.
        """
        self._open_decision_count += 1
        self._records.append((RecordKind.UNDECIDED, time, self._open_decision_count))
        return self._open_decision_count

    def log_duration(self, number: int, value: int) -> None:
        """Record that a wait has lasted `value` ticks.

        `number` is what `log_open_decision` returned when the wait began.
        """
        self._records.append((RecordKind.FILLED, number, value))

    def log_flight(self, time: int, number: int) -> None:
        """Record that message `number` is in flight since `time`, with a latency yet unknown.

        The latency is filled in when the histories are merged, from the receiver's arrival time.
        """
        self._records.append((RecordKind.FLIGHT, time, number))

    def log_arrival(self, sender: int, number: int, time: int, clock: list[int] | None) -> None:
        """Record when a message arrived at this device. `clock` is the sender's vector clock."""
        self._records.append((RecordKind.ARRIVAL, sender, number, time))
        if clock is not None:
            self._sender_clocks[sender, number] = clock

    # -- events

    def on_event(self, event: RawEvent) -> None:
        """Record an event in the format of a recording, with its vector clock."""
        kind, time, device, subject = event
        message_id = None
        if kind in MESSAGE_KINDS:
            number = subject[SERIAL]
            # A message is identified by its serial number plus the offset of its sender. In a
            # received message, the sender has already added that.
            if kind != "receive":
                number += self._message_number_offset
            message_id = (subject[SENDER], number)
        if kind == "receive" and message_id in self._sender_clocks:
            sender_clock = self._sender_clocks.pop(message_id)
            self.clock = list(map(max, self.clock, sender_clock, strict=False))
        if device is not None and kind in CLOCKED_KINDS:
            self.clock[self._index] += 1
        line = encode_lines([event_to_line(event)])
        self._records.append((RecordKind.EVENT, time, line, message_id, tuple(self.clock)))


@dataclass(slots=True)
class HistoryEntry:
    """One decision or event in the history of a device."""

    time: int
    device: int
    incarnation: int
    position: float
    """The index in the history, which breaks ties in time. A restart gets a half index."""
    decision: Decision | None = None
    line: RecordingLine | None = None
    """The event as a line of a recording, or None for a decision."""
    message_id: MessageId | None = None
    """The message of an event, or the message whose latency this decision is."""
    clock: Sequence[int] = ()

    @property
    def event_kind(self) -> str | None:
        """The kind of the event, such as "send", or None for a decision."""
        return None if self.line is None else self.line.e


@dataclass
class Incarnation:
    """The history of a device from one start or restart until it crashes or ends."""

    device: int
    number: int
    """How often the device had been restarted."""
    entries: list[HistoryEntry] = field(default_factory=list)
    start_time: int = 0
    constructor_entry_count: int = 0
    """How many of the entries come from the constructor of the device."""
    constructor_failed: bool = False
    last_active_time: int = 0
    """When the device last ran, if it was stopped in an orderly way."""
    kill_time: int | None = None
    stable_storage: bytes = b""
    """The stable storage with which the device began."""
    arrivals: dict[MessageId, int] = field(default_factory=dict)
    """When each message arrived at the device, or was due to arrive."""

    def as_list(self) -> list[Any]:
        """Return what a replay needs to know about this incarnation, for the recording's header.

        The items are the fields of `header_schema._Incarnation`, in order.
        """
        entry_count = sum(entry.event_kind not in _UNCOUNTED_KINDS for entry in self.entries)
        return [
            self.device,
            self.number,
            self.start_time,
            self.kill_time,
            entry_count,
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
        """Merge the histories. Each start or restart of a device is a numbered incarnation.

        `histories` maps (device, incarnation number) to the pieces of history that it published.
        `kills` lists the crashes as (device, incarnation number, time).
        """
        self._number_of_devices = number_of_devices
        kill_times = {(device, number): time for device, number, time in kills}
        incarnations = []
        for device, number in sorted(histories.keys() | kill_times.keys()):
            pieces = histories.get((device, number), [])
            if number != 0 and not pieces:
                continue  # The process was killed again while it started, so the device stays down.
            incarnation = _read_incarnation(device, number, pieces)
            if (device, number) in kill_times:
                kill_time = kill_times[device, number]
                incarnation.kill_time = self._choose_kill_time(incarnation, kill_time)
            incarnations.append(incarnation)
        self.incarnations = sorted(incarnations, key=attrgetter("number", "start_time", "device"))
        self._fill_in_latencies()

        entries = [entry for incarnation in self.incarnations for entry in incarnation.entries]
        entries.extend(self._make_crash_and_restart_entries())
        entries.sort(key=attrgetter("time", "device", "incarnation", "position"))
        self.entries = list(_without_repeated_todos(entries))
        last_time = max(
            number_of_devices,  # when the first device starts
            self.entries[-1].time if self.entries else 0,
            *(incarnation.last_active_time for incarnation in incarnations),
        )
        # The devices take turns in owning the ticks, so this gives each device one more tick.
        self.end_time = last_time + number_of_devices

    def _choose_kill_time(self, incarnation: Incarnation, observed_time: int) -> int:
        """Return the time in ticks at which the crash of an incarnation is recorded.

        The result is `observed_time`, when the supervisor caused or noticed the crash, or a little
        later. It is always later than the start and all the entries of the incarnation.
        """
        last_time = max((entry.time for entry in incarnation.entries), default=0)
        time = max(observed_time, incarnation.start_time + 1, last_time + 1)
        # Round up to a tick of this device: its ticks equal its index modulo the number of devices.
        return time + (incarnation.device - time) % self._number_of_devices

    def _fill_in_latencies(self) -> None:
        """Compute the latency of each message from the arrival that its receiver has recorded.

        The latency is `NEVER` if no arrival was recorded. It is also `NEVER` if the message was due
        after its receiver crashed, because such a message was lost with the process.
        """
        arrival_times: dict[MessageId, int] = {}
        for receiver in self.incarnations:
            arrival_times.update(_arrivals_before_crash(receiver))
        for sender in self.incarnations:
            for entry in sender.entries:
                # A decision (an entry without a line) that names a message stands for its latency.
                if entry.line is None and entry.message_id is not None:
                    arrival_time = arrival_times.get(entry.message_id)
                    entry.decision = NEVER if arrival_time is None else arrival_time - entry.time

    def _make_crash_and_restart_entries(self) -> Iterator[HistoryEntry]:
        """Yield the crashes and restarts, which the devices could not record themselves.

        The position of an entry orders it among those of its incarnation that have the same time.
        """
        for incarnation in self.incarnations:
            device = incarnation.device
            if incarnation.kill_time is not None:
                time = incarnation.kill_time
                position: float = len(incarnation.entries)  # after all others
                line = RecordingLine("crash", time, device)
                yield HistoryEntry(time, device, incarnation.number, position, line=line)
            if incarnation.number != 0 and not incarnation.constructor_failed:
                time = incarnation.start_time
                # Between the last entry of the constructor and the first one of `run`.
                position = incarnation.constructor_entry_count - 0.5
                line = RecordingLine("restart", time, device)
                yield HistoryEntry(time, device, incarnation.number, position, line=line)

    # -- the recording

    def header_options(self, stopped: StopReason) -> dict[str, Any]:
        """Return the options that make a header that of this run's recording."""
        lives = [incarnation.as_list() for incarnation in self.incarnations]
        return {"lives": lives, "end": self.end_time, "stopped": stopped}

    def recording_lines(self, ended: str) -> Iterator[RecordingLine]:
        """Yield the lines of the recording after its header. `ended` says why the run ended.

        The lines of the entries are completed in place. The field `c` gets the decisions made since
        the previous line. The field `m` gets the message's serial number, counted in the order of
        sending, as in the simulator.
        """
        serials: dict[MessageId, int] = {}
        decisions: list[Decision] = []
        line_count = 0
        for entry in self.entries:
            line = entry.line
            if line is None:  # a decision, not an event
                assert entry.decision is not None
                decisions.append(entry.decision)
                continue
            if entry.message_id is not None:
                if entry.event_kind in _SENDING_KINDS:
                    serials[entry.message_id] = len(serials) + 1
                line.m = serials[entry.message_id]
            line.c = decisions or None
            decisions = []
            line_count += 1
            yield line
        summary = [ended, line_count]
        yield RecordingLine("finish", self.end_time, s=summary, c=decisions or None)

    def find_inconsistency(self) -> str:
        """Describe the first event whose position contradicts its vector clock, or return "".

        A vector clock counts the events of each device that happened before. All of those must
        come earlier in the merged order (a consistent cut, Mattern 1989).
        """
        if any(incarnation.number != 0 for incarnation in self.incarnations):
            return ""  # a restart resets the vector clock of a device
        event_counts = [0] * self._number_of_devices
        for number, entry in enumerate(self.entries, start=1):
            if entry.event_kind not in CLOCKED_KINDS or not entry.clock:
                continue
            event_counts[entry.device] += 1
            devices_ahead = [
                device for device, count in enumerate(entry.clock) if count > event_counts[device]
            ]
            own_count_differs = entry.clock[entry.device] != event_counts[entry.device]
            if devices_ahead or own_count_differs:
                return (
                    f"event {number} of device {entry.device} "
                    f"knows what device {devices_ahead} does later"
                )
        return ""

    def truncate_at_missing_send(self) -> str:
        """Cut the history off at the first message whose send event is missing.

        That can happen because a process that is killed cannot report its last events. Return a
        description of the cut, or "" if nothing is missing.
        """
        sent_messages: set[MessageId] = set()
        for position, entry in enumerate(self.entries):
            if entry.line is None or entry.message_id is None:
                continue
            if entry.event_kind in _SENDING_KINDS:
                sent_messages.add(entry.message_id)
            elif entry.message_id not in sent_messages:
                del self.entries[position:]
                sender, _ = entry.message_id
                when = f"{seconds(entry.time):.2f} s"
                return f"{when}: what device {sender} did last is lost with its process"
        return ""


def _arrivals_before_crash(receiver: Incarnation) -> dict[MessageId, int]:
    if receiver.kill_time is None:
        return receiver.arrivals
    return {
        message_id: time
        for message_id, time in receiver.arrivals.items()
        if time < receiver.kill_time
    }


def _without_repeated_todos(entries: Iterable[HistoryEntry]) -> Iterator[HistoryEntry]:
    """Yield the entries, but only the first report of each unimplemented part of the exercise."""
    reported: set[str] = set()
    for entry in entries:
        if entry.line is not None and entry.event_kind == "todo":
            text = entry.line.s[0]  # the subject of a "todo" event begins with its text
            if text in reported:
                continue
            reported.add(text)
        yield entry


def _read_incarnation(device: int, number: int, pieces: list[bytes]) -> Incarnation:
    """Rebuild the history of a device after `number` restarts, from the pieces that it published.

    Each piece is an encoded list of records. `RecordKind` lists the values of each kind of record.
    """
    incarnation = Incarnation(device, number)
    open_decisions: dict[int, HistoryEntry] = {}
    has_begun = False
    for piece in pieces:
        for kind, *values in msgspec.msgpack.decode(piece):
            if kind == RecordKind.BEGAN:  # the device's constructor has returned
                has_begun = True
                incarnation.start_time, incarnation.stable_storage = values
                incarnation.constructor_entry_count = len(incarnation.entries)
            elif kind == RecordKind.STOPPED:
                incarnation.last_active_time, *_ = values
            elif kind == RecordKind.FILLED:  # a wait has ended, so its length is now known
                decision_number, duration, *_ = values
                open_decisions[decision_number].decision = duration
            elif kind == RecordKind.ARRIVAL:
                sender, message_number, time, *_ = values
                incarnation.arrivals[sender, message_number] = time
            else:  # an event or a decision, which becomes an entry
                time, *details = values
                entry = HistoryEntry(time, device, number, position=len(incarnation.entries))
                incarnation.entries.append(entry)
                _fill_entry(entry, kind, details, open_decisions)
    if not has_begun and incarnation.entries:  # The constructor has failed, or was cut off.
        incarnation.start_time = incarnation.entries[0].time
        incarnation.constructor_entry_count = len(incarnation.entries)
        incarnation.constructor_failed = incarnation.entries[-1].event_kind == "fail"
    return incarnation


def _fill_entry(
    entry: HistoryEntry, kind: int, details: list[Any], open_decisions: dict[int, HistoryEntry]
) -> None:
    """Complete a new entry from `details`, the values that follow the time in its record.

    A wait whose length is still unknown is also added to `open_decisions`.
    """
    if kind == RecordKind.EVENT:
        line, message_id, clock = details
        entry.clock = array("I", clock)  # with many devices, lists would fill the memory
        entry.line = msgspec.json.decode(line, type=RecordingLine)
        if message_id is not None:
            sender, message_number, *_ = message_id
            entry.message_id = (sender, message_number)
        return
    value = details[0]
    if kind == RecordKind.DECIDED:
        entry.decision = value
    elif kind == RecordKind.DRAWN:  # a very large integer, stored as bytes
        entry.decision = int.from_bytes(value, "big")
    elif kind == RecordKind.UNDECIDED:
        entry.decision = NEVER  # unless a later record gives the length of the wait
        open_decisions[value] = entry
    elif kind == RecordKind.FLIGHT:  # the latency of message number `value`, filled in later
        entry.message_id = (entry.device, value)
    else:
        raise ValueError(f"unknown kind of record: {kind!r}")
