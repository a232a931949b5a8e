"""The critical section of a run: who is inside, and who waits for whom to enter."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from emulators.base.blame import OLD_RELEASE_BUG_HINT
from emulators.base.errors import MutualExclusionViolated
from emulators.base.phrases import devices as named
from emulators.base.phrases import listed
from emulators.events.envelopes import Envelope, RawEnvelope
from emulators.events.model import Observer, RawEvent
from emulators.simulation.observers import Observers
from emulators.simulation.port import Port, Transmit


class CriticalSection:
    """The critical section of a run. `requests` is None until a device asks for it.

    `is_low_load` means one request at a time; `has_drawn_work` tells whether that makes a difference.
    `manual_work` has the work of a person by device: what to call when it is found. While all work
    `is_manual`, there is no other.
    """

    def __init__(self, observers: Observers) -> None:
        self._observers = observers
        self.inside: set[int] = set()
        self.requests: WaitForGraph | None = None
        self.is_low_load = self.has_drawn_work = self.is_manual = False
        self.manual_work: dict[int, Callable[[], object]] = {}

    def offers_work(self, draw: Callable[[int], int], devices: int) -> bool:
        """Return whether an idle device gets work, by a number that it draws."""
        self.has_drawn_work = True
        if not self.is_low_load:
            return draw(2) == 1
        is_wanted = self.inside or (self.requests is not None and self.requests.has_waiters)
        return not is_wanted and draw(2 * devices) == 1  # seldom, so that it is not the first

    def ask(self, index: int) -> None:
        """Record that a device wants to enter."""
        if self.requests is None:
            self.requests = WaitForGraph()
            self._observers.add(self.requests)
        self._observers.emit("ask", index)

    def enter(self, index: int, sees_others: bool) -> None:
        """Record that a device enters; raise an error if it sees another one inside."""
        other = min(self.inside - {index}, default=None)
        self._observers.emit("enter", index)
        if other is not None and sees_others:
            raise MutualExclusionViolated(
                f"devices {other} and {index} are in the critical section at the same time",
                f"find out what allowed device {index} to enter before device {other} had left",
            )
        self.inside.add(index)

    def leave(self, index: int) -> None:
        """Record that a device leaves, if it is inside."""
        if index in self.inside:
            self.inside.remove(index)
            self._observers.emit("leave", index)


class WaitForGraph(Observer):
    """Observer that keeps the wait-for graph of mutual exclusion: requests without an answer.

    What a device sends at the moment when it begins to want to enter are its requests. What it
    sends later answers others.
    """

    def __init__(self) -> None:
        self._asked: dict[int, int] = {}
        self._open: dict[int, dict[int, None]] = {}
        self._answered: dict[int, dict[int, None]] = {}
        self.last_event_time = 0

    @property
    def has_waiters(self) -> bool:
        """Whether some device waits for the critical section."""
        return bool(self._open)

    @property
    def waiting_devices(self) -> list[int]:
        """The devices that wait for the critical section."""
        return sorted(self._open)

    def entered_immediately(self, device: int, time: int) -> bool:
        """Return whether a device has asked at this time, and waits no more."""
        return self._asked.get(device) == time and device not in self._open

    def on_ask(self, event: RawEvent) -> None:
        """Note when a device begins to wait for the critical section."""
        _, self.last_event_time, device, _ = event
        self._asked[device] = self.last_event_time
        self._open[device] = {}

    def on_send(self, event: RawEvent) -> None:
        """Note that a request is sent to a device, which has to answer it."""
        _, self.last_event_time, device, envelope = event
        if device in self._open and self._asked[device] == self.last_event_time:
            _, _, _, destination, _, _, _, _ = envelope
            self._open[device][destination] = None

    def on_receive(self, event: RawEvent) -> None:
        """Note that a request is answered."""
        _, self.last_event_time, device, envelope = event
        if device in self._open:
            _, _, sender, _, _, _, _, sent = envelope
            if self._asked.get(sender) != sent:
                self._open[device].pop(sender, None)
                self._answered.setdefault(sender, {})[device] = None

    def on_enter(self, event: RawEvent) -> None:
        """Remove the requests of a device that enters the critical section."""
        _, _, device, _ = event
        self._open.pop(device, None)
        for answered in self._answered.values():
            answered.pop(device, None)

    def on_leave(self, event: RawEvent) -> None:
        """Note when a device leaves the critical section."""
        _, self.last_event_time, _, _ = event

    def on_crash(self, event: RawEvent) -> None:
        """Remove the requests of a device that crashes."""
        _, _, device, _ = event
        self._open.pop(device, None)

    def describe_waits(self) -> list[str]:
        """Return a line for each device that waits to enter, naming the devices it waits for."""
        return [
            f"device {index} wants to enter the critical section"
            + (
                f" and waits for an answer from {listed(map(self._name, sorted(who)))}"
                if who
                else ""
            )
            for index, who in sorted(self._open.items())
        ]

    def _name(self, device: int) -> str:
        """Return a device that has not answered, and whom it has answered instead."""
        others = [*self._answered.get(device, ())]
        who = "itself" if others == [device] else named(others) if others else ""
        return f"device {device}" + (f" (which has answered {who})" if who else "")


def with_second_release_bug(section: CriticalSection, transmit: Transmit) -> Transmit:
    """Return `transmit` with the fault of the second release, for a recording that holds it."""

    def failing(target: Port, raw: RawEnvelope) -> None:
        envelope, requests = Envelope(*raw), section.requests
        if requests is not None and requests.entered_immediately(envelope.sender, envelope.sent):
            error: Any = KeyError(envelope.sender)
            error.hint = OLD_RELEASE_BUG_HINT
            raise error
        transmit(target, raw)

    return failing
