"""The property `in_time`, for the rules that demand a message within some time.

`InTime` is the version for a single server, and `ReplicasInTime` the one for task 4. Each deadline
is later than its rule says, to allow for a program that polls or counts rounds.
"""

from __future__ import annotations

from math import inf
from typing import TYPE_CHECKING, NamedTuple

from emulators.api.lectures import Event, about, seconds, ticks
from lectures.lecture17_rpc.given import (
    FIRST_VIEW,
    SERVER,
    Ping,
    Reply,
    Request,
    View,
    ViewIs,
    WhichView,
)
from lectures.lecture17_rpc.messages import classify_with_replicas, find_provided_class, read_view
from lectures.lecture17_rpc.numbered_calls import NumberedCallProperty

if TYPE_CHECKING:
    from emulators.api.lectures import RunView


class Duty(NamedTuple):
    """Something that a rule requires a device to do in time."""

    message: str
    """What the device has to send or return, as a report names it."""
    within: float
    """The seconds that it has for that, by its own clock."""
    rule: str


class _Deadline(NamedTuple):
    time: int
    """In ticks."""
    trigger: Event
    """The event with which the time began to run."""


_DutyKey = tuple[Duty, int, int | None]
"""A duty, the device that has it, and the receiver of the message, or None if any will do."""

_RETRY = Duty("Request", 2.25, "rule 3: a client retries within 2 s and never gives up")
_RETURN = Duty("result", 2.25, "rule 2: a call returns the result of a Reply with its number")
_REPLY = Duty("Reply", 1, "rules 5 and 6: the server replies to both new requests and duplicates")

_TIMEOUT_RULE = "rule 17: after a timeout, a client sends WhichView and resends its request"
_RETRY_PRIMARY = Duty("Request", 4.25, _TIMEOUT_RULE)
_ASK_FOR_VIEW = Duty("WhichView", 4.25, _TIMEOUT_RULE)
_PING = Duty("Ping", 0.999, "rule 8: a replica pings at least every 0.5 s")
_ANNOUNCE_VIEW = Duty("ViewIs", 1, "rule 8: each Ping and each WhichView is answered")
_RESEND = Duty("message", 1.5, "rule 16: anything unacknowledged is resent at least once a second")

_REAL_TIME_SLACK = 3
"""Seconds for which a busy computer may hold up a real process, through no fault of its program."""


class DeadlineProperty(NumberedCallProperty):
    """The base class of properties that set deadlines for devices, and report a missed one."""

    needs_clock = True
    safety = True

    def __init__(self) -> None:
        super().__init__()
        self._deadlines: dict[_DutyKey, _Deadline] = {}
        self._next_check_time = inf  # No deadline is earlier than this.
        self._exempt_devices: set[int] = set()

    def set_deadline(self, duty: Duty, trigger: Event, receiver: int | None = None) -> None:
        """Require the device of the event `trigger` to fulfill a duty within the duty's time limit.

        `receiver` is the device to which the required message must go, or None if any will do. A
        deadline that is already running is not extended, and an exempt device gets none.
        """
        device = trigger.device
        key = (duty, device, receiver)
        if key in self._deadlines or device in self._exempt_devices:
            return
        # The limit applies to the device's own clock, which may run fast or slow.
        allowed_seconds = duty.within / (1 + self.clock_of(device).drift)
        if self.in_real_time:
            allowed_seconds += _REAL_TIME_SLACK
        deadline = _Deadline(trigger.time + ticks(allowed_seconds), trigger)
        self._deadlines[key] = deadline
        self._next_check_time = min(self._next_check_time, deadline.time)

    def cancel_deadline(self, duty: Duty, device: int, receiver: int | None = None) -> bool:
        """Release a device from a duty, and return whether it had that duty."""
        return self._deadlines.pop((duty, device, receiver), None) is not None

    def renew_deadline(self, duty: Duty, trigger: Event) -> None:
        """Restart the time for a recurring duty of the device of the event `trigger`."""
        self.cancel_deadline(duty, trigger.device)
        self.set_deadline(duty, trigger)

    def _cancel_deadlines_involving(self, device: int) -> None:
        """Cancel the deadlines of all messages that a device has to send or to receive."""
        for duty, sender, receiver in list(self._deadlines):
            if device in (sender, receiver):
                self.cancel_deadline(duty, sender, receiver)

    def on_respond(self, event: Event) -> None:
        """Expect no further messages for a call that has returned."""
        self._cancel_deadlines_involving(event.device)
        super().on_respond(event)

    def on_crash(self, event: Event) -> None:
        """Expect no messages from or to a device that has crashed."""
        self._cancel_deadlines_involving(event.device)
        super().on_crash(event)

    def on_pause(self, event: Event) -> None:
        """Stop setting deadlines for a device, for the rest of the run.

        This also handles forced timeouts, unfinished code and exceptions. After any of these, a
        delay would not show that the program breaks a rule about time.
        """
        self._cancel_deadlines_involving(event.device)
        self._exempt_devices.add(event.device)

    on_timeout = on_todo = on_fail = on_pause

    def on_pick(self, event: Event) -> None:
        """Exempt all devices, because the user is choosing the order of events."""
        self._deadlines.clear()
        self._exempt_devices.update(range(self.number_of_devices))

    on_swap = on_pick

    def check_deadlines(self, now: int) -> None:
        """Report the earliest deadline if it has passed.

        This is called for every message, so `_next_check_time` stores a time before which no
        deadline can pass. The deadlines are searched only after that time.
        """
        if now <= self._next_check_time or self.has_own_clocks:
            return
        if not self._deadlines:
            self._next_check_time = inf
            return
        earliest_key = min(self._deadlines, key=lambda key: self._deadlines[key].time)
        deadline = self._deadlines[earliest_key]
        self._next_check_time = deadline.time
        if deadline.time < now:
            self._report_missed_duty(earliest_key, deadline.trigger, now)

    def _report_missed_duty(self, key: _DutyKey, trigger: Event, now: int) -> None:
        """Report that a device has not sent or returned what it owed since the event `trigger`."""
        duty, device, receiver = key
        if trigger.kind == "receive":
            subjects = [about.ignored(trigger)]
        else:
            subjects = [about.device(device), about.message(trigger)]
        verb = "returns" if duty is _RETURN else "sends"
        to_whom = "" if receiver is None else f" to device {receiver}"
        delay = seconds(now - trigger.time)
        self.violated(
            f"device {device} {verb} no {duty.message}{to_whom} for {delay:.1f} s\n  {duty.rule}",
            trigger,
            about=subjects,
        )

    def end(self, run: RunView) -> None:
        """Report a deadline that has passed since the last message."""
        self.check_deadlines(run.time)

    def not_judged(self) -> str:
        """Return why the run had nothing to check, or an empty string if it was checked."""
        if self.has_own_clocks:
            return "each device has its own clock"
        return super().not_judged()


class InTime(DeadlineProperty):
    """A client retries until it has its reply, and the server replies to a waiting client.

    Deadlines are measured by the device's own clock, with some slack for programs that poll: a
    retry is late after 2.25 s, and a reply after 1 s. A device is exempt once it has been paused or
    one of its timeouts has been made to expire early.
    """

    events_only = True

    def on_send(self, event: Event) -> None:
        """Expect a retry after each request, and note that the server has replied."""
        self.check_deadlines(event.time)
        kind = find_provided_class(event.envelope.cls)
        receiver = event.envelope.destination
        if kind is Request:
            self.note_request(event)
            if self.is_for_unanswered_call(event.device, event):
                self.renew_deadline(_RETRY, event)
            return
        is_awaited_reply = kind is Reply and self.is_for_open_call(receiver, event)
        if is_awaited_reply or kind is None:  # A student-defined message may be the reply, too.
            self.cancel_deadline(_REPLY, event.device, receiver)

    def on_receive(self, event: Event) -> None:
        """Expect the server to reply to a request, and a call to return once it has its reply."""
        self.check_deadlines(event.time)
        kind = find_provided_class(event.envelope.cls)
        sender = event.envelope.sender
        if kind is Request and self.is_for_unanswered_call(sender, event):
            self.set_deadline(_REPLY, event, receiver=sender)
        elif kind is Reply and self.note_reply(event):
            client = event.device
            self.cancel_deadline(_RETRY, client)
            self.cancel_deadline(_REPLY, sender, receiver=client)
            self.set_deadline(_RETURN, event)


class ReplicasInTime(DeadlineProperty):
    """Replicas ping, the view server answers, and the primary and the clients retry on time.

    Deadlines are measured by the device's own clock, with some slack for programs that poll. For
    example, a ping is late after 1 s. A device is exempt once it has been paused or one of its
    timeouts has been made to expire early.
    """

    name = "in_time"
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self._views: dict[int, View] = {}  # by replica, the latest that it has received
        self._update_times: dict[int, int] = {}
        """By replica, when it last received a request or a view that its backup needs to know."""

    def on_send(self, event: Event) -> None:
        """Update the sender's deadlines: a message fulfills one duty, and may start the next.

        For example, each ping starts the time for the next ping, and a client's request starts the
        time for its retry.
        """
        self.check_deadlines(event.time)
        device = event.device
        kind = classify_with_replicas(event.envelope)
        if kind is Ping:
            self.renew_deadline(_PING, event)
        elif kind is ViewIs:
            self.cancel_deadline(_ANNOUNCE_VIEW, device, receiver=event.envelope.destination)
        elif kind is Request:
            self.note_request(event)
            if self.is_for_unanswered_call(device, event):
                self.renew_deadline(_RETRY_PRIMARY, event)
                self.set_deadline(_ASK_FOR_VIEW, event)
        elif kind is WhichView:
            self.cancel_deadline(_ASK_FOR_VIEW, device)
        elif kind is Reply:
            self._stop_expecting_resends(device)
        elif event.envelope.destination == self._get_backup(device):
            self._note_send_to_backup(event)

    def _note_send_to_backup(self, send: Event) -> None:
        """Expect a primary to resend a message to its backup, if it needs an acknowledgment.

        The student defines these messages, so only their timing shows what they are for. A message
        needs an acknowledgment if the primary sends it in the instant in which a request or a view
        arrives, or if it repeats such a message.
        """
        primary = send.device
        backup = send.envelope.destination
        is_resend = self.cancel_deadline(_RESEND, primary, receiver=backup)
        if is_resend or self._update_times.get(primary) == send.time:
            self.set_deadline(_RESEND, send, receiver=backup)

    def on_receive(self, event: Event) -> None:
        """Update the deadlines of the view server, a client or a replica that gets a message."""
        self.check_deadlines(event.time)
        device = event.device
        kind = classify_with_replicas(event.envelope)
        if device == SERVER:
            if kind in (Ping, WhichView):
                self.set_deadline(_ANNOUNCE_VIEW, event, receiver=event.envelope.sender)
        elif device in self.open_calls:
            self.cancel_deadline(_ASK_FOR_VIEW, device)  # Any message may restart its timeout.
            if kind is Reply and self.note_reply(event):
                self.cancel_deadline(_RETRY_PRIMARY, device)
        else:
            self._note_receipt_by_replica(event, kind)

    def _note_receipt_by_replica(self, receipt: Event, kind: type | None) -> None:
        """Update what a replica is expected to resend to its backup, after it receives a message.

        An acknowledgment or a new view ends the resending. A request or a new view has to be passed
        on to the backup, so its time is stored. `kind` is the message's provided class, or None if
        the student has defined the class.
        """
        replica = receipt.device
        if kind is None:  # Any message from another replica may be the acknowledgment.
            self._stop_expecting_resends(replica)
        elif kind is Request and self.is_for_unanswered_call(receipt.envelope.sender, receipt):
            self._update_times[replica] = receipt.time
        elif view := read_view(receipt.envelope):
            known_view = self._views.get(replica, FIRST_VIEW)
            if view.number > known_view.number:
                self._stop_expecting_resends(replica)
                self._views[replica] = view
                self._update_times[replica] = receipt.time

    def _stop_expecting_resends(self, replica: int) -> None:
        """Note that a replica may no longer be waiting for an acknowledgment from its backup."""
        self._update_times.pop(replica, None)
        self.cancel_deadline(_RESEND, replica, receiver=self._get_backup(replica))

    def _get_backup(self, replica: int) -> int | None:
        """Return the backup in a replica's latest view, or None if it is not the primary there."""
        view = self._views.get(replica, FIRST_VIEW)
        return view.backup if view.primary == replica else None
