"""Liveness properties: deadlock, termination, and limits on the number of messages."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from emulators.Device import serves
from emulators.engine.events.model import AnyEvent, RawEvent
from emulators.execution.properties import subjects as about
from emulators.execution.properties.property import Property
from emulators.support.base.cannot_tell import CannotTell
from emulators.support.base.deadlock_rules import QUIET_ROUNDS, UNPROVED_HINT, are_requests_stuck
from emulators.support.base.old_rules import NO_OLD_RULES
from emulators.support.base.phrases import devices, wait_or_waits
from emulators.support.base.time_units import NEVER, Limits

if TYPE_CHECKING:
    from emulators.engine.simulation.run_view import RunView

QUIET = QUIET_ROUNDS


class Deadlock(Property):
    """Checks that the devices never all wait for each other forever.

    A run is deadlocked if all devices are waiting, nothing can arrive, and one of them is stuck. A
    device is stuck if it waits without a timeout, or wants the critical section. A device that
    keeps polling an empty inbox is merely idle, with three exceptions: no message was sent at
    all, the algorithm promises `termination`, or the algorithm promises `deadlock` and has no
    `WorkerDevice`. A declared server is never stuck.

    If a limit stops the run, the property holds only *up to the limit of the run*. A single run
    cannot tell that devices wait forever while they draw random numbers, read the clock or set
    timers, or if threads are combined with timeouts or with sleeps of over 0.2 seconds. Nor can it
    while they count, unless they wait for the critical section and use the counter only as in
    `self.count += 1`. The verdict says that deadlock was not checked if the state of a device
    cannot be read, as with `itertools.cycle`, or if a free critical section was wanted for the last
    50 silent rounds before the limit. If no device sends a message or asks to enter the critical
    section, there is nothing to check.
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
        self._ask_events: dict[int, RawEvent] = {}
        self._last_activity = 0
        self._checked_extent = ""  # how far the run was checked; empty if the devices did nothing

    def on_ask(self, event: AnyEvent) -> None:
        """Note that a device waits for the critical section."""
        _, time, device, _ = event
        self.waiting.add(device)
        self._ask_events[device] = event
        self._last_activity = time

    def on_enter(self, event: AnyEvent) -> None:
        """Note that a device is in the critical section."""
        _, time, device, _ = event
        self.waiting.discard(device)
        self.inside.add(device)
        self._last_activity = time

    def on_leave(self, event: AnyEvent) -> None:
        """Note that a device has left the critical section."""
        _, time, device, _ = event
        self.inside.discard(device)
        self._last_activity = time

    def on_end(self, event: AnyEvent) -> None:
        """Forget a device that has ended or crashed."""
        _, _, device, _ = event
        self.waiting.discard(device)
        self.on_leave(event)  # It no longer occupies the critical section.

    on_crash = on_end

    def on_send(self, event: AnyEvent) -> None:
        """Count a message in transit."""
        _, time, _, _ = event
        self.in_flight += 1
        self._last_activity = time

    on_duplicate = on_send

    def on_receive(self, event: AnyEvent) -> None:
        """Remove a message from the count of those in transit."""
        _, time, _, _ = event
        self.in_flight -= 1
        self._last_activity = time

    on_lose = on_receive

    def end(self, run: RunView) -> None:
        """Report a deadlock if the run has proved one."""
        self._checked_extent = _describe_extent(run, has_requests=bool(self._ask_events))
        is_proved = run.deadlocked or (run.standstill and run.is_stuck)
        quiet_ticks = NEVER if is_proved else run.time - self._last_activity
        is_stuck = are_requests_stuck(self.waiting, self.inside, self.in_flight, quiet_ticks)
        # Only a simulation has old rules, which are no part of the published `RunView`.
        may_guess = getattr(run, "old_rules", NO_OLD_RULES).deadlock_may_be_guessed
        if is_stuck and (is_proved or may_guess):
            waiting = sorted(self.waiting)
            self.violated(
                f"{devices(waiting)} {wait_or_waits(waiting)} for the critical section, "
                "no device is inside, and no message is in transit",
                *(self._ask_events[device] for device in waiting),
                about=map(about.device, waiting),
            )
        elif is_proved:
            # `run.standing` has the devices that have not ended, other than servers.
            self.violated(
                f"{devices(run.standing)} {wait_or_waits(run.standing)} forever, "
                "and no message can arrive",
                hint=(
                    "find the device that should have sent or released what the others are "
                    "waiting for"
                ),
                about=map(about.device, run.standing),
            )
        elif run.deadlock_doubt:
            raise CannotTell(run.deadlock_doubt, UNPROVED_HINT)

    def not_judged(self) -> str:
        """Return the reason why the run could not be checked, or an empty string if it was.

        A run in which the devices did nothing says nothing about whether they can deadlock.
        """
        was_checked = bool(self._checked_extent)
        return "" if was_checked else "no device sent a message or asked for anything"

    def looked_at(self) -> str:
        """Return how far the run was checked, such as "up to the limit of the run".

        This matters because a deadlock may lie beyond that limit.
        """
        return self._checked_extent


def _describe_extent(run: RunView, has_requests: bool) -> str:
    """Say how far a run was checked, or return an empty string if its devices did nothing.

    `has_requests` is whether any device has asked for the critical section.
    """
    did_nothing = not has_requests and not _may_have_sent(run)
    if did_nothing:
        return ""
    if run.standstill:
        return "the devices are idle; use termination if they have to end"
    has_running_devices = bool(run.standing)
    return "up to the limit of the run" if has_running_devices else "up to the end of the run"


def _may_have_sent(run: RunView) -> bool:
    """Return whether a message was sent, or True if that is unknown.

    A run from a search of all executions does not count its messages, so it has no `sent`.
    """
    return bool(getattr(run, "sent", True))


def hint_for_running_device(run: RunView, device: int) -> str:
    """Say where a device was at the end of a run, and whether a limit has cut its work short."""
    hint = f"device {device} was at {run.standing[device]}"
    if run.stopped_by and run.is_still_sending:  # A search sets no `stopped_by`, and cannot tell.
        return f"{hint}; the run reached its limit while messages were still being sent"
    if run.stopped_by in Limits._fields and not run.standstill:
        return f"{hint} when the run reached its limit"
    return hint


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
        """The devices that a fatal failure has ended, as opposed to a simulated crash."""
        self._nothing_was_sent = False
        self._servers: set[int] = set()  # They need not terminate.

    def on_fail(self, event: AnyEvent) -> None:
        """Note a device that a fatal failure has ended."""
        _, _, device, failure = event
        if device is not None and failure.fatal:
            self.failed.add(device)

    def on_crash(self, event: AnyEvent) -> None:
        """Exempt a crashed device from having to terminate."""
        _, _, device, _ = event
        self.crashed.add(device)

    def on_restart(self, event: AnyEvent) -> None:
        """Require a restarted device to terminate after all."""
        _, _, device, _ = event
        self.crashed.discard(device)

    def end(self, run: RunView) -> None:
        """Report the devices that have failed or are still running."""
        self._nothing_was_sent = not _may_have_sent(run)
        self._servers = {device._id for device in run.devices if serves(device)}
        if self.failed:
            self.violated(
                f"{devices(self.failed)} failed",
                hint="see the failure report",
                about=about.device(min(self.failed)),
            )
        # `run.standing` maps each running device, other than a server, to its line of code.
        running = [device for device in run.standing if device not in self.crashed]
        if not running:
            return
        self.violated(
            f"{devices(running)} had not ended when the run was over",
            hint=hint_for_running_device(run, running[0]),
            about=map(about.device, running),
        )

    def holds_at_rest(self) -> bool:
        """Return whether the property holds once only servers are left, which need not end."""
        return not self.failed

    def not_judged(self) -> str:
        """Return why no device has to terminate, or an empty string if some device has to."""
        if len(self.crashed | self._servers) < self.number_of_devices:
            return ""
        return "only servers are left" if self._servers else "every device has crashed"

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "3 of 3 devices ended".

        This is called only if the property holds, so every device that had to end has ended.
        """
        count = self.number_of_devices - len(self.crashed | self._servers)
        noun = "clients" if self._servers else "devices"
        text = f"{count} of {count} {noun} ended"
        if self._nothing_was_sent:
            text += ", none sent a message"
        return text

    def exempt(self) -> dict[int, str]:
        """Return the crashed devices other than servers, each with the reason."""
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
        """Set the limit on the number of messages that all devices together may send.

        `most` is that limit, or a function that computes it from the number of devices.
        """
        super().__init__()
        self._message_limit = most
        self.sent = 0
        self.allowed = 0

    def begin(self, number_of_devices: int) -> None:
        """Compute the allowed number of messages for this number of devices."""
        super().begin(number_of_devices)
        if callable(self._message_limit):
            self.allowed = self._message_limit(number_of_devices)
        else:
            self.allowed = self._message_limit

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "12 of at most 18 messages"."""
        return f"{self.sent:,} of at most {self.allowed:,} messages"

    def on_send(self, event: AnyEvent) -> None:
        """Count a message, and report a violation above the limit."""
        self.sent += 1
        if self.sent > self.allowed:
            _, _, sender, _ = event
            self.violated(
                f"device {sender} sends message number {self.sent}; "
                f"{self.allowed} are enough for {self.number_of_devices} devices",
                event,
                about=about.message(event),
            )
