"""The rules that demand a message by some time, as properties.

Each deadline is later than the rule has it, for a program that polls or counts in rounds.
"""

from __future__ import annotations

from math import inf
from typing import TYPE_CHECKING, NamedTuple

from emulators.api.lectures import Event, about, seconds, ticks
from lectures.lecture17_rpc.call_rules import NumberedCalls, kind_of, kind_with_replicas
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
from lectures.lecture17_rpc.views import view_in

if TYPE_CHECKING:
    from emulators.api.lectures import RunView


class Duty(NamedTuple):
    """What a `rule` demands: a `message`, `within` so many seconds by the clock of its sender."""

    message: str
    within: float
    rule: str


_RETRY = Duty("Request", 2.25, "rule 3: a client retries within 2 s and never gives up")
_RETURN = Duty("result", 2.25, "rule 2: a call returns the result of a Reply with its number")
_REPLY = Duty("Reply", 1, "rules 5 and 6: the server replies to both new requests and duplicates")
_AFTER_A_TIMEOUT = "rule 17: after a timeout, a client sends WhichView and resends its request"
_RETRY_PRIMARY = Duty("Request", 4.25, _AFTER_A_TIMEOUT)
_WHICH_VIEW = Duty("WhichView", 4.25, _AFTER_A_TIMEOUT)
_PING = Duty("Ping", 0.999, "rule 8: a replica pings at least every 0.5 s")
_VIEW_IS = Duty("ViewIs", 1, "rule 8: each Ping and each WhichView is answered")
_RESEND = Duty(
    "message",
    1.5,
    "rule 16: anything unacknowledged is resent at least once a second",
)
_BUSY_COMPUTER = 3
"""Seconds for which a real process may be held up through no fault of its program."""


class Deadlines(NumberedCalls):
    """Base class of properties that expect messages of the devices that keep the time."""

    needs_clock = safety = True

    def __init__(self) -> None:
        super().__init__()
        self._due: dict[tuple[Duty, int, int | None], tuple[int, Event]] = {}
        """By duty, device and receiver, if that matters: the deadline, and what has set it."""
        self._earliest = inf
        self._excused: set[int] = set()

    def expect(self, duty: Duty, event: Event, receiver: int | None = None) -> None:
        """Set a deadline for the device of an event, unless it has this one already."""
        device = event.device
        if (duty, device, receiver) not in self._due and device not in self._excused:
            within = duty.within / (1 + self.clock_of(device).drift)
            deadline = event.time + ticks(within + _BUSY_COMPUTER * self.in_real_time)
            self._due[duty, device, receiver] = deadline, event
            self._earliest = min(self._earliest, deadline)

    def waive(self, duty: Duty, device: int, receiver: int | None = None) -> bool:
        """Drop a deadline; return whether there was one."""
        return self._due.pop((duty, device, receiver), None) is not None

    def renew(self, duty: Duty, event: Event) -> None:
        """Let the time for a duty begin anew."""
        self.waive(duty, event.device)
        self.expect(duty, event)

    def on_respond(self, event: Event) -> None:
        """Expect nothing more for a call."""
        self._waive_all(event.device)
        super().on_respond(event)

    def on_crash(self, event: Event) -> None:
        """Expect nothing of a device that is down."""
        self._waive_all(event.device)
        super().on_crash(event)

    def on_pause(self, event: Event) -> None:
        """Excuse a device that does not keep the time, or cannot go on."""
        self._waive_all(event.device)
        self._excused.add(event.device)

    on_timeout = on_todo = on_fail = on_pause

    def on_pick(self, event: Event) -> None:
        """Excuse all, as a person decides what happens when."""
        self._due.clear()
        self._excused.update(range(self.number_of_devices))

    on_swap = on_pick

    def _waive_all(self, device: int) -> None:
        self._due = {key: due for key, due in self._due.items() if device not in key[1:]}

    def check(self, now: int) -> None:
        """Report a deadline that has passed."""
        if now <= self._earliest or self.has_own_clocks:
            return
        self._earliest = min((deadline for deadline, _ in self._due.values()), default=inf)
        for (duty, device, receiver), (deadline, event) in self._due.items():
            if deadline == self._earliest < now:
                deed = "returns" if duty is _RETURN else "sends"
                whom = "" if receiver is None else f" to device {receiver}"
                cause = about.ignored(event) if event.kind == "receive" else about.device(device)
                self.violated(
                    f"device {device} {deed} no {duty.message}{whom} for "
                    f"{seconds(now - event.time):.1f} s\n  {duty.rule}",
                    event,
                    about=[cause, *[about.message(event)] * (event.kind == "send")],
                )

    def end(self, run: RunView) -> None:
        """Report a deadline that has passed since the last message."""
        self.check(run.time)

    def not_judged(self) -> str:
        """Return why no deadline counts."""
        return "each device has its own clock" if self.has_own_clocks else super().not_judged()


class InTime(Deadlines):
    """A client retries until it has its reply, and the server replies to a waiting client.

    Deadlines are measured by the device's own clock, with some slack for programs that poll: a
    retry is late after 2.25 s, and a reply after 1 s. A device is exempt once it has been paused or
    one of its timeouts has been made to expire early.
    """

    events_only = True

    def on_send(self, event: Event) -> None:
        """Note a request or a reply."""
        self.check(event.time)
        kind, receiver = kind_of(event.envelope.cls), event.envelope.destination
        if kind is Request:
            self.note_request(event)
            if self.waits_for(event.device, event):
                self.renew(_RETRY, event)
        elif kind is None or (kind is Reply and self.is_open(receiver, event)):
            self.waive(_REPLY, event.device, receiver)

    def on_receive(self, event: Event) -> None:
        """Expect a reply of the server, or that a call returns."""
        self.check(event.time)
        kind, sender = kind_of(event.envelope.cls), event.envelope.sender
        if kind is Request and self.waits_for(sender, event):
            self.expect(_REPLY, event, sender)
        elif kind is Reply and self.note_reply(event):
            self.waive(_RETRY, event.device)
            self.waive(_REPLY, sender, event.device)
            self.expect(_RETURN, event)


class ReplicasInTime(Deadlines):
    """Replicas ping, the view server answers, and the primary and the clients retry on time.

    Deadlines are measured by the device's own clock, with some slack for programs that poll. For
    example, a ping is late after 1 s. A device is exempt once it has been paused or one of its
    timeouts has been made to expire early.
    """

    name = "in_time"
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self._views: dict[int, View] = {}  # the latest that each replica has received
        self._news: dict[int, int] = {}  # when it last got something for its backup

    def on_send(self, event: Event) -> None:
        """Note a message that was due, and expect the next one."""
        self.check(event.time)
        device, kind = event.device, kind_with_replicas(event.envelope)
        if kind is Ping:
            self.renew(_PING, event)
        elif kind is ViewIs:
            self.waive(_VIEW_IS, device, event.envelope.destination)
        elif kind is Request:
            self.note_request(event)
            if self.waits_for(device, event):
                self.renew(_RETRY_PRIMARY, event)
                self.expect(_WHICH_VIEW, event)
        elif kind is WhichView:
            self.waive(_WHICH_VIEW, device)
        elif kind is Reply:
            self._waits_no_more(device)
        elif (backup := event.envelope.destination) == self._backup_of(device) and (
            self.waive(_RESEND, device, backup) or self._news.get(device) == event.time
        ):
            self.expect(_RESEND, event, backup)

    def on_receive(self, event: Event) -> None:
        """Expect an answer of the view server, and note what a primary has to pass on."""
        self.check(event.time)
        device, kind = event.device, kind_with_replicas(event.envelope)
        if device == SERVER:
            if kind in (Ping, WhichView):
                self.expect(_VIEW_IS, event, event.envelope.sender)
        elif device in self.open:
            self.waive(_WHICH_VIEW, device)
            if kind is Reply and self.note_reply(event):
                self.waive(_RETRY_PRIMARY, device)
        elif kind is None:
            self._waits_no_more(device)
        elif kind is Request and self.waits_for(event.envelope.sender, event):
            self._news[device] = event.time
        elif (view := view_in(event.envelope)) and view[0] > self._views.get(device, FIRST_VIEW)[0]:
            self._waits_no_more(device)
            self._views[device], self._news[device] = view, event.time

    def _waits_no_more(self, replica: int) -> None:
        self._news.pop(replica, None)
        self.waive(_RESEND, replica, self._backup_of(replica))

    def _backup_of(self, replica: int) -> int | None:
        view = self._views.get(replica, FIRST_VIEW)
        return view.backup if view.primary == replica else None
