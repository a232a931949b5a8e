"""The critical section of a run: who is inside, and who waits for whom to enter."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from emulators.engine.events.envelopes import DESTINATION, SENDER, SENT, Envelope, RawEnvelope
from emulators.engine.events.model import Observer, RawEvent
from emulators.engine.simulation.observers import Observers
from emulators.engine.simulation.port import Port, Transmit
from emulators.support.base import phrases
from emulators.support.base.blame import OLD_RELEASE_BUG_HINT
from emulators.support.base.errors import MutualExclusionViolated


class CriticalSection:
    """The critical section of a run, and the source of the work that devices do in it.

    - `inside`: the devices that are in the critical section.
    - `requests`: who waits for whom. It is None until a device asks to enter.
    - `is_low_load`: whether there is only one request at a time.
    - `has_drawn_work`: whether a device has looked for random work, so that the load matters.
    - `manual_work`: the work that the user has given to devices. Each value is called when its
      device finds that work.
    - `is_manual`: whether the user's work is the only work.
    """

    def __init__(self, observers: Observers) -> None:
        self._observers = observers
        self.inside: set[int] = set()
        self.requests: WaitForGraph | None = None
        self.is_low_load = False
        self.has_drawn_work = False
        self.manual_work: dict[int, Callable[[], object]] = {}
        self.is_manual = False

    def take_manual_work(self, port: Port | None) -> bool:
        """Hand a device the work that the user has given it, and return whether there was any."""
        if port is None or port.index not in self.manual_work:
            return False
        report_work_taken = self.manual_work.pop(port.index)
        report_work_taken()
        return True

    def offers_work(self, draw: Callable[[int], int], devices: int) -> bool:
        """Decide at random whether an idle device gets work.

        `draw(n)` returns a random integer below n, and `devices` is the number of devices.
        """
        self.has_drawn_work = True
        if not self.is_low_load:
            return draw(2) == 1  # half of the time
        # Under a low load, there is only one request at a time.
        has_waiters = self.requests is not None and self.requests.has_waiters
        if self.inside or has_waiters:
            return False
        # The chance is small, or else the work would mostly go to the first device that looks.
        return draw(2 * devices) == 1

    def ask(self, index: int) -> None:
        """Record that a device wants to enter."""
        if self.requests is None:  # runs without a critical section do not pay for this observer
            self.requests = WaitForGraph()
            self._observers.add(self.requests)
        self._observers.emit("ask", index)

    def enter(self, index: int, sees_others: bool) -> None:
        """Record that a device enters, and raise an error if another one is inside.

        `sees_others` is False if the devices run in separate processes. One process cannot know
        where the others are, so nothing is checked then.
        """
        occupant = min(self.inside - {index}, default=None)
        self._observers.emit("enter", index)
        if occupant is not None and sees_others:
            raise MutualExclusionViolated(
                f"devices {occupant} and {index} are in the critical section at the same time",
                f"find out what allowed device {index} to enter before device {occupant} had left",
            )
        self.inside.add(index)

    def leave(self, index: int) -> None:
        """Record that a device leaves, if it is inside."""
        if index in self.inside:
            self.inside.remove(index)
            self._observers.emit("leave", index)


class WaitForGraph(Observer):
    """An observer that tracks which requests for the critical section have no answer yet.

    It does not know the algorithm, so it goes by time. The messages that a device sends at the
    moment when it asks to enter are its requests. Whatever it sends later is an answer.

    `last_event_time` is when a device last asked, left, sent or received.
    """

    def __init__(self) -> None:
        self._asked_at: dict[int, int] = {}
        self._waits_for: dict[int, set[int]] = {}  # has an entry for each device that waits
        self._has_answered: dict[int, set[int]] = {}  # whom each has answered, until they enter
        self.last_event_time = 0

    @property
    def has_waiters(self) -> bool:
        """Whether some device waits for the critical section."""
        return bool(self._waits_for)

    @property
    def waiting_devices(self) -> list[int]:
        """The devices that wait for the critical section."""
        return sorted(self._waits_for)

    def entered_immediately(self, device: int, time: int) -> bool:
        """Return whether a device asked to enter at `time`, and is no longer waiting."""
        return self._asked_at.get(device) == time and device not in self._waits_for

    def on_ask(self, event: RawEvent) -> None:
        """Record that a device begins to wait for the critical section."""
        _, time, device, _ = event
        self.last_event_time = time
        self._asked_at[device] = time
        self._waits_for[device] = set()

    def on_send(self, event: RawEvent) -> None:
        """If the message is a request, record that its sender waits for its destination.

        A request is any message that a device sends at the very time at which it asks to enter.
        """
        _, time, device, envelope = event
        self.last_event_time = time
        if device in self._waits_for and self._asked_at[device] == time:
            self._waits_for[device].add(envelope[DESTINATION])

    def on_receive(self, event: RawEvent) -> None:
        """If the message is an answer, record that its receiver no longer waits for its sender.

        Every message counts as an answer, except one that was sent when its sender asked to enter.
        """
        _, time, device, envelope = event
        self.last_event_time = time
        if device in self._waits_for:
            sender = envelope[SENDER]
            is_request = self._asked_at.get(sender) == envelope[SENT]
            if not is_request:
                self._waits_for[device].discard(sender)
                self._has_answered.setdefault(sender, set()).add(device)

    def on_enter(self, event: RawEvent) -> None:
        """Forget the requests of a device that enters the critical section, and their answers."""
        _, _, device, _ = event
        self._waits_for.pop(device, None)
        for answered in self._has_answered.values():
            answered.discard(device)

    def on_leave(self, event: RawEvent) -> None:
        """Record the time at which a device leaves the critical section."""
        _, time, _, _ = event
        self.last_event_time = time

    def on_crash(self, event: RawEvent) -> None:
        """Forget the requests of a device that crashes."""
        _, _, device, _ = event
        self._waits_for.pop(device, None)

    def describe_waits(self) -> list[str]:
        """Return a line for each device that waits to enter, naming the devices it waits for."""
        lines = []
        for index in self.waiting_devices:
            line = f"device {index} wants to enter the critical section"
            awaited = [self._describe_awaited(other) for other in sorted(self._waits_for[index])]
            if awaited:
                line += f" and waits for an answer from {phrases.listed(awaited)}"
            lines.append(line)
        return lines

    def _describe_awaited(self, device: int) -> str:
        """Name a device that owes an answer, and say whom it has answered instead."""
        answered = self._has_answered.get(device)
        if not answered:
            return f"device {device}"
        whom = "itself" if answered == {device} else phrases.devices(answered)
        return f"device {device} (which has answered {whom})"


def fail_after_instant_entry(section: CriticalSection, transmit: Transmit) -> Transmit:
    """Wrap `transmit` so that it follows the old rule `send_after_instant_entry_fails`."""

    def transmit_or_fail(target: Port, raw: RawEnvelope) -> None:
        envelope = Envelope(*raw)
        requests = section.requests
        if requests is not None and requests.entered_immediately(envelope.sender, envelope.sent):
            error: Any = KeyError(envelope.sender)
            error.hint = OLD_RELEASE_BUG_HINT
            raise error
        transmit(target, raw)

    return transmit_or_fail
