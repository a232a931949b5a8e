"""Statistics of a run: an observer that counts messages, bytes, rounds and faults."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable
from enum import Enum
from typing import Any

from emulators.events.model import Observer, RawEvent
from emulators.inspection.attributes import variables_of
from emulators.kernel.time_units import seconds

_SIZES: dict[type, int] = {bool: 1, int: 8, float: 8, complex: 16, type(None): 1}
_MOST_DEPTH = 20
_MOST_KEPT, _SAMPLE = 250_000, 31
"""Bytes of messages that may wait for their size; one in so many is measured to know that."""


class Statistics(Observer):
    """The counts of messages, bytes, rounds and faults in a run.

    `sent + duplicated` always equals `received + lost + undeliverable + in_flight`.
    """

    clock_label = "Simulated time"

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
        self._bytes = self._sampled = 0
        self._unsized: list[dict[str, Any]] = []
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
        self._waiting = [0] * number_of_devices

    def on_send(self, event: RawEvent) -> None:
        """Count a message that is sent."""
        _, _, sender, destination, cls, fields, _, _ = event[3]
        self.sent += 1
        self.sent_by[sender] += 1
        self.sent_by_class[cls] += 1
        unsized = self._unsized
        unsized.append(fields)
        if not len(unsized) % _SAMPLE:
            self._sampled += _size_of_all(fields.values(), 0)
            if self._sampled * _SAMPLE > _MOST_KEPT:
                self._add_sizes()
        if type(destination) is not int:
            destination = int(destination)  # 2.0 reaches device 2
        waiting = self._waiting[destination] + 1
        self._waiting[destination] = waiting
        if waiting > self.largest_inbox:
            self.largest_inbox = waiting

    @property
    def bytes(self) -> int:
        """The approximate total size of all messages."""
        self._add_sizes()
        return self._bytes

    @bytes.setter  # noqa: A003
    def bytes(self, size: int) -> None:
        self._add_sizes()
        self._bytes = size

    def _add_sizes(self) -> None:
        size = self._bytes
        for fields in self._unsized:
            size += _size_of_all(fields.values(), 0)
        self._bytes, self._sampled = size, 0
        self._unsized.clear()

    def on_lose(self, event: RawEvent) -> None:
        """Count a message that never arrives."""
        self.lost += 1
        self._waiting[int(event[3][3])] -= 1

    def on_duplicate(self, event: RawEvent) -> None:
        """Count a copy that the network has made of a message."""
        destination = int(event[3][3])
        self.duplicated += 1
        self._waiting[destination] += 1
        self.largest_inbox = max(self.largest_inbox, self._waiting[destination])

    def on_corrupt(self, event: RawEvent) -> None:
        """Count a message whose content was changed in transit."""
        self.corrupted += 1

    def on_crash(self, event: RawEvent) -> None:
        """Count a crash of a device."""
        self.crashes += 1

    def on_restart(self, event: RawEvent) -> None:
        """Count a device that was started again after a crash."""
        self.restarts += 1

    def on_partition(self, event: RawEvent) -> None:
        """Count a partition of the network."""
        self.partitions += 1

    def on_receive(self, event: RawEvent) -> None:
        """Count a message that is received."""
        self.received += 1
        self.received_by[event[2]] += 1
        self._waiting[event[2]] -= 1

    def on_undeliverable(self, event: RawEvent) -> None:
        """Count a message to a device that does not exist."""
        self.sent += 1
        self.sent_by[event[2]] += 1
        self.sent_by_class[event[3][4]] += 1
        self.undeliverable += 1

    def on_round(self, event: RawEvent) -> None:
        """Store the number of the round."""
        self.rounds = event[3]

    def by_type(self) -> dict[str, int]:
        """Return the number of messages sent, by class name."""
        found: dict[str, int] = {}
        for cls, number in self.sent_by_class.items():
            found[cls.__name__] = found.get(cls.__name__, 0) + number
        return dict(sorted(found.items()))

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

    def format_lines(self) -> Iterable[str]:
        """Return the statistics as lines of text, as they are printed after a run."""
        others = {
            "lost": self.lost,
            "duplicated": self.duplicated,
            "corrupted": self.corrupted,
            "addressed to nobody": self.undeliverable,
        }
        yield f"{self.received:,} of {_count(self.sent, 'message')} received" + "".join(
            f", {number:,} {name}" for name, number in others.items() if number
        )
        if self.rounds:
            yield f"{_count(self.rounds, 'round')}, {self.sent / self.rounds:.1f} messages each"
        yield f"{_count(self.bytes, 'byte')}, {self.bytes / max(1, self.sent):.0f} per message"
        yield f"At most {_count(self.largest_inbox, 'message')} waiting for a device"
        faults = (
            ("partition", self.partitions),
            ("crash", self.crashes),
            ("restart", self.restarts),
        )
        counted = [_count(number, name) for name, number in faults if number]
        if counted:
            yield f"Network: {', '.join(counted)}"
        took = f" (took {self.elapsed:.3f} s)" if self.clock_label == Statistics.clock_label else ""
        yield f"{self.clock_label} {seconds(self.time):.3f} s{took}"
        types = self.by_type()
        if len(types) > 1:
            yield from (f"  {name}: {number:,}" for name, number in types.items())
        if 1 < self.devices <= 10:
            for index, (sent, received) in enumerate(
                zip(self.sent_by, self.received_by, strict=True)
            ):
                yield f"  Device {index}: sent {sent:,}, received {received:,}"


def _count(number: int, thing: str) -> str:
    """Return a number with its noun: ``1 crash``, ``2 crashes``."""
    ending = "" if number == 1 else "es" if thing.endswith("sh") else "s"
    return f"{number:,} {thing}{ending}"


def estimated_size(value: Any, depth: int = 0) -> int:
    """Return the approximate size of a value in a message in bytes."""
    known = _SIZES.get(type(value))
    if known is not None:
        return known
    if isinstance(value, (str, bytes, bytearray)):
        return len(value)
    if isinstance(value, Enum):
        return _SIZES[int]
    if depth > _MOST_DEPTH:
        return 0
    if isinstance(value, (list, tuple, set, frozenset)):
        return _size_of_all(value, depth + 1)
    if isinstance(value, dict):
        return _size_of_all(value, depth + 1) + _size_of_all(value.values(), depth + 1)
    return estimated_size(variables_of(value) or 0, depth + 1)


def _size_of_all(values: Iterable[Any], depth: int) -> int:
    size = 0
    for value in values:  # a loop takes less time than calls
        kind = type(value)
        if kind in _SIZES:
            size += _SIZES[kind]
        else:
            size += len(value) if kind is str else estimated_size(value, depth)
    return size
