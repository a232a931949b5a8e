"""Observers that measure what a run's statistics do not count: requests, entry costs and hops.

The handlers are on the hot path, so they unpack events as plain tuples.
"""

from __future__ import annotations

from emulators.engine.events.envelopes import Envelope
from emulators.engine.events.model import Observer, RawEvent
from emulators.support.base.time_units import seconds


class RequestMeter(Observer):
    """Counts and times requests for the critical section, and the operations of clients."""

    def __init__(self) -> None:
        self.entries = 0
        self.operations = 0
        self.refusals = 0
        # The key is the device, and whether the request is a client's operation.
        self._start_times: dict[tuple[int, bool], int] = {}
        self._total_wait = 0
        self._answered = 0

    @property
    def waiting_time(self) -> float | None:
        """The mean time from a request to its entry or response, in simulated seconds."""
        return seconds(self._total_wait) / self._answered if self._answered else None

    def on_ask(self, event: RawEvent) -> None:
        """Record when a request or an operation starts."""
        kind, time, device, _ = event
        is_operation = kind == "invoke"
        self._start_times[device, is_operation] = time

    on_invoke = on_ask

    def on_enter(self, event: RawEvent) -> None:
        """Count an entry into the critical section."""
        self.entries += 1
        self._record_wait(event)

    def on_respond(self, event: RawEvent) -> None:
        """Count an operation that has received its response."""
        self.operations += 1
        self._record_wait(event)

    def on_refuse(self, event: RawEvent) -> None:
        """Count a refused operation. It does not contribute to the waiting time."""
        _, _, device, _ = event
        operation_key = (device, True)  # The flag tells an operation from a request to enter.
        start_time = self._start_times.pop(operation_key, None)
        if start_time is not None:
            self.refusals += 1

    def _record_wait(self, event: RawEvent) -> None:
        """Add the duration of the request that this entry or response completes."""
        kind, time, device, _ = event
        is_operation = kind == "respond"
        start_time = self._start_times.pop((device, is_operation), None)
        if start_time is not None:
            self._total_wait += time - start_time
            self._answered += 1


class EntryCostMeter(Observer):
    """Measures how many messages an entry into the critical section costs.

    If a limit stops the run, the requests that are still open have already cost messages, which
    would inflate the mean. So such a run is measured over the longest window between two entries
    at which equally many devices are waiting.
    """

    def __init__(self) -> None:
        self._sent = 0
        self._entries = 0
        self._waiting: set[int] = set()
        # A window is the part of the run between two entries into the critical section. For each
        # number of waiting devices, it starts at the first entry with that number. Both its start
        # and its size are pairs: (number of entries, number of messages sent).
        self._window_starts: dict[int, tuple[int, int]] = {}
        self._longest_window = (0, 0)

    def messages_per_entry(self, has_ended: bool) -> float | None:
        """Return the mean number of messages per entry, or None if no entry can be counted.

        `has_ended` says that the run ended by itself. Otherwise its open requests would inflate the
        mean, so only the longest window between two entries with equally many waiting devices
        counts.
        """
        if has_ended:
            entries = self._entries
            sent = self._sent
        else:
            entries, sent = self._longest_window
        return sent / entries if entries else None

    def on_send(self, event: RawEvent) -> None:
        """Count a message."""
        self._sent += 1

    def on_ask(self, event: RawEvent) -> None:
        """Record that a device is waiting."""
        _, _, device, _ = event
        self._waiting.add(device)

    def on_enter(self, event: RawEvent) -> None:
        """Count an entry, and keep the window that ends here if it has the most entries so far.

        The window starts at the first entry at which as many devices were waiting as now.
        """
        _, _, device, _ = event
        self._waiting.discard(device)
        self._entries += 1
        totals = (self._entries, self._sent)
        window_start = self._window_starts.setdefault(len(self._waiting), totals)
        entries_before, sent_before = window_start
        window = (self._entries - entries_before, self._sent - sent_before)
        self._longest_window = max(self._longest_window, window)


class CausalChainMeter(Observer):
    """Finds the `longest` chain of messages in which each was received before the next was sent.

    It works like a Lamport clock that counts only messages.
    """

    def __init__(self) -> None:
        self.longest = 0
        self._length_by_device: dict[int, int] = {}  # the longest chain that has reached it
        self._length_by_serial: dict[int, int] = {}  # the longest chain that ends with the message

    def on_send(self, event: RawEvent) -> None:
        """Record that a message extends the longest chain that has reached its sender."""
        _, _, device, envelope = event
        serial = Envelope(*envelope).serial
        self._length_by_serial[serial] = self._length_by_device.get(device, 0) + 1

    def on_duplicate(self, event: RawEvent) -> None:
        """Give a duplicated message the chain length of its original, or 1 if that is unknown."""
        _, _, _, duplicate = event
        original_serial = getattr(duplicate, "original", 0)
        length = self._length_by_serial.get(original_serial, 1)
        self._length_by_serial[Envelope(*duplicate).serial] = length

    def on_receive(self, event: RawEvent) -> None:
        """Record that the chain of a message has reached its receiver."""
        _, _, device, envelope = event
        length = self._length_by_serial.get(Envelope(*envelope).serial, 1)
        self._length_by_device[device] = max(length, self._length_by_device.get(device, 0))
        self.longest = max(self.longest, length)
