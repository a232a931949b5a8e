"""Liveness properties: deadlock, termination, and limits on the number of messages."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from emulators.Device import serves
from emulators.events.model import AnyEvent, RawEvent
from emulators.kernel.time_units import ROUND
from emulators.properties import subjects as about
from emulators.properties.describe_violations import devices, wait_or_waits
from emulators.properties.property import Property

if TYPE_CHECKING:
    from emulators.simulation.run_view import RunView

QUIET = 50
"""Rounds of 0.1 virtual seconds without an event after which nothing is expected any more."""


class Deadlock(Property):
    """Checks that the devices never all wait for each other forever.

    A run is deadlocked if all devices are waiting and nothing can arrive. A device that keeps
    polling an empty inbox counts as waiting once nothing has happened for 50 rounds. A run is also
    deadlocked if devices want to enter the critical section, none is inside, no message is in
    transit, and nothing has happened for 50 rounds. Idle servers do not count as deadlocked.

    If a limit stops the run, the property holds only *up to the limit of the run*. If no device
    sends a message or asks to enter the critical section, there is nothing to judge.
    """

    # [CDK] 16.4.1
    name = "deadlock"
    sentence = "Some device can always make progress: the devices never all wait for each other."
    safety = True

    def __init__(self) -> None:
        super().__init__()
        self.waiting: set[int] = set()
        self.inside: set[int] = set()
        self.in_flight = 0
        self._asked: dict[int, RawEvent] = {}
        self._last = 0
        self._seen = ""

    def on_ask(self, event: AnyEvent) -> None:
        """Note that a device waits for the critical section."""
        self.waiting.add(event[2])
        self._asked[event[2]] = event
        self._last = event[1]

    def on_enter(self, event: AnyEvent) -> None:
        """Note that a device is in the critical section."""
        self.waiting.discard(event[2])
        self.inside.add(event[2])
        self._last = event[1]

    def on_leave(self, event: AnyEvent) -> None:
        """Note that a device has left the critical section."""
        self.inside.discard(event[2])
        self._last = event[1]

    def on_end(self, event: AnyEvent) -> None:
        """Forget a device that has ended or crashed."""
        self.waiting.discard(event[2])
        self.on_leave(event)

    on_crash = on_end

    def on_send(self, event: AnyEvent) -> None:
        """Count a message in transit."""
        self.in_flight += 1
        self._last = event[1]

    on_duplicate = on_send

    def on_receive(self, event: AnyEvent) -> None:
        """Remove a message from the count of those in transit."""
        self.in_flight -= 1
        self._last = event[1]

    on_lose = on_receive

    def end(self, run: RunView) -> None:
        """Report a deadlock if devices still wait and no message is in transit."""
        quiet = (run.time - self._last) // ROUND
        self._seen = _how_far(run, bool(self._asked))
        if self.waiting and not self.inside and self.in_flight <= 0 and quiet >= QUIET:
            self._report(quiet)
        elif run.deadlocked or run.standstill:
            self.violated(
                f"{devices(run.standing)} {wait_or_waits(run.standing)} forever, and no message can arrive",
                hint=(
                    "find the device that should have sent or released what the others are "
                    "waiting for"
                ),
                about=map(about.device, run.standing),
            )

    def not_judged(self) -> str:
        """Return that there was nothing to wait for, in a run in which nothing happened."""
        return "" if self._seen else _IDLE

    def looked_at(self) -> str:
        """Return how far the run was followed: a deadlock may lie behind its limit."""
        return self._seen

    def _report(self, quiet: int) -> None:
        waiting = sorted(self.waiting)
        self.violated(
            f"{devices(waiting)} {wait_or_waits(waiting)} for the critical section, no device is inside, "
            f"no message is in transit, and nothing has happened for {quiet} rounds",
            *(self._asked[device] for device in waiting),
            about=map(about.device, waiting),
        )


_LIMITS = ("rounds", "time", "messages")
_FOR_WHICH = "Which message was it waiting for?"
_IDLE = "no device sent a message or asked for anything"


def _how_far(run: RunView, has_asked: bool) -> str:
    """Return in words up to where the devices went on; nothing if they did nothing."""
    if not (has_asked or getattr(run, "sent", True)):  # the end of a search counts no messages
        return ""
    return "up to the limit of the run" if run.standing else "up to the end of the run"


class Termination(Property):
    """Checks that the `run` method of every device returns.

    Servers and crashed devices do not have to terminate, but a device that has restarted must
    terminate. The property is violated if a device fails, or is still running when a limit stops
    the run. If no message was sent at all, the verdict says so.
    """

    name = "termination"
    sentence = "Every device terminates."

    def __init__(self) -> None:
        super().__init__()
        self.crashed: set[int] = set()
        self.failed: set[int] = set()
        self._is_silent = False
        self._servers: set[int] = set()

    def on_fail(self, event: AnyEvent) -> None:
        """Note that a device ended by a failure."""
        if event[2] is not None and event[3].fatal:
            self.failed.add(event[2])

    def on_crash(self, event: AnyEvent) -> None:
        """Leave a crashed device out: it need not end."""
        self.crashed.add(event[2])

    def on_restart(self, event: AnyEvent) -> None:
        """Include a restarted device again: it has to end."""
        self.crashed.discard(event[2])

    def end(self, run: RunView) -> None:
        """Report the devices that have not ended."""
        self._is_silent = not getattr(run, "sent", True)
        self._servers = {device._id for device in run.devices if serves(device)}
        if self.failed:
            self.violated(
                f"{devices(self.failed)} failed",
                hint="see the failure report",
                about=about.device(min(self.failed)),
            )
        lasting = [device for device in run.standing if device not in self.crashed]
        if lasting:
            stood = run.standing[lasting[0]]
            is_cut = run.stopped_by in _LIMITS and not run.standstill
            question = "Does it need more time, or does it never end?" if is_cut else _FOR_WHICH
            self.violated(
                f"{devices(lasting)} had not ended when the run was over",
                hint=f"device {lasting[0]} was at {stood}. {question}",
                about=map(about.device, lasting),
            )

    def holds_at_rest(self) -> bool:
        """Return whether no device has failed: servers need not end."""
        return not self.failed

    def not_judged(self) -> str:
        """Return that nobody is left to end, if all have crashed."""
        if len(self.crashed | self._servers) < self.number_of_devices:
            return ""
        return "only servers are left" if self._servers else "every device has crashed"

    def looked_at(self) -> str:
        """Return how many devices have ended."""
        living = self.number_of_devices - len(self.crashed | self._servers)
        who = "clients" if self._servers else "devices"
        return f"{living} of {living} {who} ended{', none sent a message' * self._is_silent}"

    def exempt(self) -> dict[int, str]:
        """Return the crashed devices."""
        return dict.fromkeys(self.crashed - self._servers, "it has crashed")


class MessageBudget(Property):
    """Checks that the devices send at most a given number of messages.

    Every message that is sent counts, even if it is lost. Specify the limit after the name, as in
    `--check message_budget=18`. In Python, `most` is a number, or a function of the number of
    devices.
    """

    name = "message_budget"
    sentence = "The devices send no more messages than allowed."
    vacuous = ("sent", "nothing was sent")

    def __init__(self, most: int | Callable[[int], int]) -> None:
        super().__init__()
        self._most = most
        self.sent = 0
        self.allowed = 0

    def begin(self, number_of_devices: int) -> None:
        """Compute the allowed number of messages for this number of devices."""
        super().begin(number_of_devices)
        self.allowed = self._most if isinstance(self._most, int) else self._most(number_of_devices)

    def looked_at(self) -> str:
        """Return how much of the budget was used."""
        return f"{self.sent:,} of at most {self.allowed:,} messages"

    def on_send(self, event: AnyEvent) -> None:
        """Count a message, and report a violation above the limit."""
        self.sent += 1
        if self.sent > self.allowed:
            self.violated(
                f"device {event[2]} sends message number {self.sent}; "
                f"{self.allowed} are enough for {self.number_of_devices} devices",
                event,
                about=about.message(event),
            )
