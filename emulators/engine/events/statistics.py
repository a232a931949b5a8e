"""The statistics of a run: an observer that counts messages, bytes, rounds and faults.

Measuring the size of every message is slow, so it is put off until someone reads `bytes`. Until
then the messages are kept. To bound the memory that they take, a sample of them is measured at
once, and the backlog is processed whenever the sample suggests that it has grown too large.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable
from enum import Enum
from itertools import chain
from typing import Any

from emulators.engine.events.envelopes import CLASS, DESTINATION
from emulators.engine.events.model import SWITCHED_ON, Observer, RawEvent, is_switch_off
from emulators.engine.inspection.attributes import variables_of
from emulators.support.base.time_units import seconds

_FIXED_SIZES: dict[type, int] = {bool: 1, int: 8, float: 8, complex: 16, type(None): 1}
"""The number of bytes that a value of each type is assumed to take in a message."""
_PLAIN_COLLECTIONS = frozenset({list, tuple, set})
_MAX_DEPTH = 20
"""Containers and objects that are nested deeper than this add nothing to a message's size."""
_MAX_BATCH_LENGTH = 10_000
"""How many nested values are collected to measure them in one call. This limits the memory."""
_MAX_BACKLOG_BYTES = 250_000
"""The estimated total size of the messages that may be kept unmeasured."""
_SAMPLE_INTERVAL = 31
"""One message in this many is measured at once, to estimate the size of the backlog."""
_MAX_FIRST_SENDS = 500
_MAX_DEVICES_LISTED = 10


class Statistics(Observer):
    """The counts of messages, bytes, rounds and faults in a run.

    `sent + duplicated` always equals `received + lost + undeliverable + in_flight`.
    """

    clock_label = "Simulated time"
    """What the printed statistics call `time`."""

    def __init__(self, number_of_devices: int) -> None:
        self.devices = number_of_devices
        self.sent = 0
        """The number of messages sent."""
        self.received = 0
        """The number of messages received."""
        self.undeliverable = 0
        """The number of messages to devices that cannot be reached."""
        self.lost = 0
        """The number of messages lost."""
        self.duplicated = 0
        """The number of duplicates that the network created."""
        self.corrupted = 0
        """The number of messages that were changed in transit."""
        self.crashes = 0
        """The number of crashes."""
        self.restarts = 0
        """The number of restarts."""
        self.partitions = 0
        """The number of partitions."""
        self.rounds = 0
        """The number of synchronous rounds."""
        self.largest_inbox = 0
        """The largest number of messages that were waiting for one device, in its inbox or in
        transit.
        """
        self.time = 0
        """The virtual time that the run took, in ticks."""
        self.elapsed = 0.0
        """The real time that the run took, in seconds."""
        self.sent_by = [0] * number_of_devices
        """The number of messages that each device sent, by index."""
        self.received_by = [0] * number_of_devices
        """The number of messages that each device received, by index."""
        self.sent_by_class: defaultdict[type, int] = defaultdict(int)
        self.first_sends: list[RawEvent] = []
        """The events of the first messages, by which a repetition of the run is recognized."""
        self._max_first_sends = _MAX_FIRST_SENDS
        self._waiting_for = [0] * number_of_devices  # messages in transit or in the inbox
        self._unsized: list[dict[str, Any]] = []  # the fields of messages yet to be measured
        self._sampled_bytes = 0  # the size of the sample taken from `_unsized`
        self._measured_bytes = 0  # the size of all other messages

    def on_send(self, event: RawEvent) -> None:
        """Count a message that is sent."""
        _, _, _, envelope = event
        _, _, sender, destination, cls, fields, _, _ = envelope
        sent = self.sent + 1
        self.sent = sent
        self.sent_by[sender] += 1
        self.sent_by_class[cls] += 1
        if sent <= self._max_first_sends:
            self.first_sends.append(event)

        # Measuring is slow, so messages are kept in a backlog and measured later. Only a sample is
        # measured now, to estimate when the backlog takes too much memory.
        self._unsized.append(fields)
        if len(self._unsized) % _SAMPLE_INTERVAL == 0:
            self._sampled_bytes += _total_size(fields.values(), depth=0)
            if self._sampled_bytes * _SAMPLE_INTERVAL > _MAX_BACKLOG_BYTES:
                self._measure_backlog()
                self._max_first_sends = 0  # They would keep as much memory alive as the backlog.

        if type(destination) is not int:
            destination = int(destination)  # a message to 2.0 reaches device 2
        waiting = self._waiting_for[destination] + 1
        self._waiting_for[destination] = waiting
        if waiting > self.largest_inbox:
            self.largest_inbox = waiting

    @property
    def bytes(self) -> int:
        """The approximate total size of all messages."""
        if self._unsized:  # A limit on the size asks at every step.
            self._measure_backlog()
        return self._measured_bytes

    @bytes.setter  # noqa: A003
    def bytes(self, size: int) -> None:
        # Empty the backlog of unmeasured messages, so that they are not added to `size` later.
        self._measure_backlog()
        self._measured_bytes = size

    def _measure_backlog(self) -> None:
        values = chain.from_iterable(map(dict.values, self._unsized))
        self._measured_bytes += _total_size(values, depth=0)
        self._sampled_bytes = 0
        self._unsized.clear()

    def on_lose(self, event: RawEvent) -> None:
        """Count a message that never arrives."""
        _, _, _, envelope = event
        destination = int(envelope[DESTINATION])
        self.lost += 1
        self._waiting_for[destination] -= 1

    def on_duplicate(self, event: RawEvent) -> None:
        """Count a copy that the network has made of a message."""
        _, _, _, envelope = event
        destination = int(envelope[DESTINATION])
        self.duplicated += 1
        self._waiting_for[destination] += 1
        self.largest_inbox = max(self.largest_inbox, self._waiting_for[destination])

    def on_corrupt(self, event: RawEvent) -> None:
        """Count a message whose content was changed in transit."""
        self.corrupted += 1

    def on_crash(self, event: RawEvent) -> None:
        """Count a crash of a device, unless it is only switched off."""
        if not is_switch_off(event):
            self.crashes += 1

    def on_restart(self, event: RawEvent) -> None:
        """Count a device that was started again after a crash."""
        _, _, _, subject = event
        if subject != SWITCHED_ON:
            self.restarts += 1

    def on_partition(self, event: RawEvent) -> None:
        """Count a partition of the network."""
        self.partitions += 1

    def on_receive(self, event: RawEvent) -> None:
        """Count a message that is received."""
        _, _, receiver, _ = event
        self.received += 1
        self.received_by[receiver] += 1
        self._waiting_for[receiver] -= 1

    def on_undeliverable(self, event: RawEvent) -> None:
        """Count a message to a device that cannot be reached."""
        _, _, sender, envelope = event
        self.sent += 1
        self.sent_by[sender] += 1
        self.sent_by_class[envelope[CLASS]] += 1
        self.undeliverable += 1

    def on_round(self, event: RawEvent) -> None:
        """Store the number of the round."""
        _, _, _, round_number = event
        self.rounds = round_number

    def by_type(self) -> dict[str, int]:
        """Return the number of messages sent, by class name."""
        counts: dict[str, int] = {}
        for cls, count in self.sent_by_class.items():  # two classes may have the same name
            counts[cls.__name__] = counts.get(cls.__name__, 0) + count
        return dict(sorted(counts.items()))

    @property
    def in_flight(self) -> int:
        """The number of messages that are in transit or in an inbox."""
        return self.sent + self.duplicated - self.received - self.lost - self.undeliverable

    def fault_counts(self) -> dict[str, int]:
        """Return how often each kind of fault has happened."""
        return {
            "corrupted": self.corrupted,
            "crashes": self.crashes,
            "restarts": self.restarts,
            "partitions": self.partitions,
        }

    def as_dict(self) -> dict[str, Any]:
        """Return all statistics as a dictionary for JSON."""
        return {
            "messages": self.sent,
            "received": self.received,
            "in_flight": self.in_flight,
            "undeliverable": self.undeliverable,
            "lost": self.lost,
            "duplicated": self.duplicated,
            **self.fault_counts(),
            "bytes": self.bytes,
            "rounds": self.rounds,
            "virtual_seconds": seconds(self.time),
            "elapsed_seconds": round(self.elapsed, 6),
            "largest_inbox": self.largest_inbox,
            "by_type": self.by_type(),
            "sent_by_device": self.sent_by,
            "received_by_device": self.received_by,
        }

    def format_summary(self) -> list[str]:
        """Return a line on the messages and the faults, and one on the time and the rounds."""
        messages = self._format_deliveries()
        if faults := self._format_faults():
            messages += f"; {faults}"
        time = self._format_time()
        if self.rounds:
            time += f", {_format_count(self.rounds, 'round')}"
        return [messages, time]

    def format_lines(self) -> Iterable[str]:
        """Yield all statistics as lines of text."""
        yield self._format_deliveries()
        if self.rounds:
            per_round = self.sent / self.rounds
            yield f"{_format_count(self.rounds, 'round')}, {per_round:.1f} messages each"
        per_message = self.bytes / max(1, self.sent)
        yield f"{_format_count(self.bytes, 'byte')}, {per_message:.0f} per message"
        yield f"At most {_format_count(self.largest_inbox, 'message')} waiting for a device"
        faults = self._format_faults()
        if faults:
            yield f"Network: {faults}"
        yield self._format_time()

        by_type = self.by_type()
        if len(by_type) > 1:
            for name, count in by_type.items():
                yield f"  {name}: {count:,}"
        if 1 < self.devices <= _MAX_DEVICES_LISTED:
            for device, sent in enumerate(self.sent_by):
                yield f"  Device {device}: sent {sent:,}, received {self.received_by[device]:,}"

    def _format_deliveries(self) -> str:
        """Return a line such as ``8 of 10 messages received, 2 lost``."""
        counts_by_label = {
            "lost": self.lost,
            "duplicated": self.duplicated,
            "corrupted": self.corrupted,
            "addressed to nobody": self.undeliverable,
        }
        phrases = [self._format_received()]
        phrases += [f"{count:,} {label}" for label, count in counts_by_label.items() if count]
        return ", ".join(phrases)

    def _format_received(self) -> str:
        return f"{self.received:,} of {_format_count(self.sent, 'message')} received"

    def _format_faults(self) -> str:
        """Return a text such as ``1 partition, 2 crashes``, which is empty if there were none."""
        counts = {"partition": self.partitions, "crash": self.crashes, "restart": self.restarts}
        return ", ".join(_format_count(count, noun) for noun, count in counts.items() if count)

    def _format_time(self) -> str:
        """Return how long the run took. For a simulated run, this includes the real time."""
        text = f"{self.clock_label} {seconds(self.time):.3f} s"
        # The subclass for real processes overrides the label.
        is_simulated = self.clock_label == Statistics.clock_label
        if is_simulated:
            text += f" (took {self.elapsed:.3f} s)"
        return text


def _format_count(count: int, noun: str) -> str:
    if count == 1:
        return f"{count} {noun}"
    suffix = "es" if noun.endswith("sh") else "s"
    return f"{count:,} {noun}{suffix}"


def estimated_size(value: Any, depth: int = 0) -> int:
    """Return roughly how many bytes a value would take in a message.

    `depth` is how deeply the value is nested. It is limited, because a value may contain itself.
    """
    fixed_size = _FIXED_SIZES.get(type(value))
    if fixed_size is not None:
        return fixed_size
    if isinstance(value, (str, bytes, bytearray)):
        return len(value)
    if isinstance(value, Enum):
        return _FIXED_SIZES[int]
    if depth > _MAX_DEPTH:
        return 0
    if isinstance(value, (list, tuple, set, frozenset)):
        return _total_size(value, depth + 1)
    if isinstance(value, dict):
        size_of_keys = _total_size(value, depth + 1)
        return size_of_keys + _total_size(value.values(), depth + 1)
    attributes = variables_of(value)
    if not attributes:
        return _FIXED_SIZES[int]  # an object that we cannot look into counts as a number
    return estimated_size(attributes, depth + 1)


def _total_size(values: Iterable[Any], depth: int) -> int:
    """Return the sum of `estimated_size` for values that are nested `depth` levels deep."""
    size = 0
    next_level: list[Any] = []
    for value in values:
        # Hot path: the most common types are handled here, which saves a call for each.
        cls = type(value)
        if cls in _FIXED_SIZES:
            size += _FIXED_SIZES[cls]
        elif cls is str:
            size += len(value)
        elif cls in _PLAIN_COLLECTIONS and depth <= _MAX_DEPTH:
            next_level += value
            if len(next_level) > _MAX_BATCH_LENGTH:
                size += _total_size(next_level, depth + 1)
                next_level.clear()
        else:
            size += estimated_size(value, depth)
    if next_level:
        size += _total_size(next_level, depth + 1)
    return size
