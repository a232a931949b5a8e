"""Meters: observers that take from a run what its statistics do not have."""

from __future__ import annotations

from emulators.events.envelopes import Envelope
from emulators.events.model import Observer, RawEvent
from emulators.kernel.time_units import seconds


class RequestMeter(Observer):
    """Observer of requests: for the critical section, and the operations of clients."""

    def __init__(self) -> None:
        self.entries = self.operations = self.refusals = 0
        self._asked: dict[tuple[int, bool], int] = {}
        self._waited = self._answered = 0

    @property
    def waiting_time(self) -> float | None:
        """The mean time from a request to its entry or response, in simulated seconds."""
        return seconds(self._waited) / self._answered if self._answered else None

    def on_ask(self, event: RawEvent) -> None:
        """Note when a request begins."""
        kind, time, device, _ = event
        self._asked[device, kind == "invoke"] = time

    on_invoke = on_ask

    def on_enter(self, event: RawEvent) -> None:
        """Count an entry into the critical section."""
        self.entries += 1
        self._answer(event)

    def on_respond(self, event: RawEvent) -> None:
        """Count an operation that has its response."""
        self.operations += 1
        self._answer(event)

    def on_refuse(self, event: RawEvent) -> None:
        """Count an operation that was refused; the wait for that is no waiting time."""
        self.refusals += self._asked.pop((event[2], True), None) is not None

    def _answer(self, event: RawEvent) -> None:
        kind, time, device, _ = event
        if (asked := self._asked.pop((device, kind == "respond"), None)) is not None:
            self._waited += time - asked
            self._answered += 1


class EntryCostMeter(Observer):
    """Observer of what an entry into the critical section costs in messages.

    A request that is still open has cost messages, too. So in a run that a limit stops, only those
    count that lie between two entries at which equally many devices are waiting.
    """

    def __init__(self) -> None:
        self._sent = self._entries = 0
        self._waiting: set[int] = set()
        self._first_with: dict[int, tuple[int, int]] = {}
        self._longest = 0, 0

    def messages_per_entry(self, has_ended: bool) -> float | None:
        """Return the mean for a run that `has_ended` by itself, or else was stopped."""
        entries, sent = (self._entries, self._sent) if has_ended else self._longest
        return sent / entries if entries else None

    def on_send(self, event: RawEvent) -> None:
        """Count a message."""
        self._sent += 1

    def on_ask(self, event: RawEvent) -> None:
        """Note a device that waits."""
        _, _, device, _ = event
        self._waiting.add(device)

    def on_enter(self, event: RawEvent) -> None:
        """Count an entry, and all since the first one at which as many were waiting."""
        _, _, device, _ = event
        self._waiting.discard(device)
        self._entries += 1
        entries, sent = self._first_with.setdefault(len(self._waiting), (self._entries, self._sent))
        self._longest = max(self._longest, (self._entries - entries, self._sent - sent))


class CausalChainMeter(Observer):
    """Observer of the `longest` chain of messages, each received before the next one was sent."""

    def __init__(self) -> None:
        self.longest = 0
        self._before_device: dict[int, int] = {}
        self._up_to_message: dict[int, int] = {}

    def on_send(self, event: RawEvent) -> None:
        """Note the length of the chain that a message ends."""
        _, _, device, envelope = event
        self._up_to_message[Envelope(*envelope).serial] = self._before_device.get(device, 0) + 1

    def on_duplicate(self, event: RawEvent) -> None:
        """Give a copy the length of its original."""
        _, _, _, copy = event
        original = getattr(copy, "original", 0)
        self._up_to_message[Envelope(*copy).serial] = self._up_to_message.get(original, 1)

    def on_receive(self, event: RawEvent) -> None:
        """Let the chain of a message go on at its receiver."""
        _, _, device, envelope = event
        length = self._up_to_message.get(Envelope(*envelope).serial, 1)
        self._before_device[device] = max(length, self._before_device.get(device, 0))
        self.longest = max(self.longest, length)
