"""The rules of primary and backup as a property: the primary promises only what the backup has.

Their messages are a program's own, so only the order counts: an acknowledgement is a message that
the backup sends after it has heard of the matter. A replica may enter a view a little after it has
received it; by its second `Ping` it has.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, field

from emulators.api.lectures import Event, about, words
from lectures.lecture17_rpc.call_rules import NumberedCalls, kind_with_replicas
from lectures.lecture17_rpc.given import (
    FIRST_VIEW,
    SERVER,
    Ping,
    Reply,
    Request,
    View,
    ViewIs,
    execution,
)
from lectures.lecture17_rpc.views import view_in

_ONLY_PRIMARY = "rule 13: a replica enters only newer views, and only the primary accepts requests"
_TRANSFER = "rule 14: the primary confirms only when the backup has acknowledged the state"
_AT_ONCE = "rule 14: a primary without a backup confirms its view immediately"
_BACKUP_FIRST = "rule 15: the backup executes and acknowledges, then the primary executes"
_SAME_STATE = "rules 14 to 16: primary and backup have the same state and execute in the same order"
_NEVER = -1


@dataclass
class _Call:
    """What the replicas have done for an open call."""

    entered: dict[int, int]  # the views of the replicas when it began
    request: Event | None = None  # the first that a replica has received
    executions: list[Event] = field(default_factory=list)


class ReplicaRules(NumberedCalls):
    """Only the primary replies, and only with what its backup has acknowledged.

    Because you define the messages between the replicas, any message from the backup that could be
    a response to the primary counts as an acknowledgment.
    """

    events_only = needs_clock = True

    def __init__(self) -> None:
        super().__init__()
        self._views: dict[View, Event | None] = {FIRST_VIEW: None}  # with their first ViewIs
        self._received: dict[int, int] = defaultdict(int)  # by replica, numbers of views
        self._at_ping: dict[int, int] = defaultdict(int)
        self._entered: dict[int, int] = defaultdict(int)
        self._calls: dict[int, _Call] = {}
        self._heard: dict[tuple[int, int], int] = {}
        """By receiver and sender: when the newest message that has arrived was sent."""
        self._taken: dict[tuple[int, int], int] = {}
        """The same, for what has reached a backup from its primary."""
        self._answers: dict[tuple[int, int, int], int] = {}
        """By sender, receiver and time of a message: what its sender had taken by then."""
        self._acknowledged: dict[tuple[int, int], int] = {}
        """By primary and backup: when the newest message that may be acknowledged was sent."""
        self._last: dict[int, Event] = {}  # what each replica has received last from another
        self._knows_views = True

    def _since(self, number: int) -> Iterator[View]:
        """Return the views with at least this number, the latest first."""
        return (view for view in reversed(self._views) if view.number >= number)

    def on_invoke(self, event: Event) -> None:
        """Begin to follow a call."""
        super().on_invoke(event)
        self._calls[event.device] = _Call(self._entered.copy())

    def on_log(self, event: Event) -> None:
        """Note an execution."""
        for client in self.open:
            self._calls[client].executions.append(event)

    def on_receive(self, event: Event) -> None:
        """Note what a replica learns."""
        device, envelope = event.device, event.envelope
        kind, sender = kind_with_replicas(envelope), envelope.sender
        if kind is ViewIs:
            if view := view_in(envelope):
                self._received[device] = max(self._received[device], view.number)
        elif kind is Reply and device in self.open:
            self.note_reply(event)
        elif kind is Request and self.is_open(sender, event):
            self._calls[sender].request = self._calls[sender].request or event
        elif kind is not Ping:
            link, self._last[device] = (device, sender), event
            _raise(self._heard, link, envelope.sent)
            answers = self._answers.get((sender, device, envelope.sent), _NEVER)
            _raise(self._acknowledged, link, answers)
            if any(view[1:] == (sender, device) for view in self._since(self._entered[device])):
                _raise(self._taken, link, envelope.sent)

    def on_send(self, event: Event) -> None:
        """Judge a `Ping` or a `Reply`."""
        device, envelope = event.device, event.envelope
        kind, receiver = kind_with_replicas(envelope), envelope.destination
        if device == SERVER:
            if view := view_in(envelope):
                self._views.setdefault(view, event)
            else:
                self._knows_views = False
        elif kind is Ping:
            self._entered[device], self._at_ping[device] = (
                self._at_ping[device],
                self._received[device],
            )
            if self._entered[device] > 1 or envelope.field("confirmed") not in (0, 1):
                self._judge_ping(device, event)
        elif kind is Request and device in self.open:
            self.note_request(event)
        elif kind is Reply and self.waits_for(receiver, event):
            self._judge_reply(device, receiver, event)
        elif isinstance(receiver, int):
            taken = self._taken.get((device, receiver), _NEVER)
            self._answers[device, receiver, envelope.sent] = taken

    def _judge_ping(self, replica: int, event: Event) -> None:
        view, announced = next(reversed(self._views.items()))
        if view.primary != replica or announced is None:
            return
        confirms = event.envelope.field("confirmed") == view.number
        if view.backup is None:
            if not confirms and self._entered[replica] == view.number:
                self._report(f"does not confirm {view}", _AT_ONCE, event, "confirmed", announced)
        elif confirms and self._acknowledged.get((replica, view.backup), _NEVER) < announced.time:
            deed = f"confirms view {view.number} before device {view.backup} has its state"
            self._report(deed, _TRANSFER, event, "confirmed", announced, self._last.get(replica))

    def _judge_reply(self, replica: int, client: int, event: Event) -> None:
        call, operation = self._calls[client], self.open[client]
        if all(view.primary != replica for view in self._since(self._entered[replica])):
            deed = f"answers {operation}, but is not the primary of its view"
            self._report(deed, _ONLY_PRIMARY, event, "", call.request)
            return
        views = [*self._since(call.entered[replica])]
        backups = [view.backup for view in views if view.primary == replica]
        began = call.request.time if call.request else 0
        if None in backups or any(
            self._heard.get((replica, view.primary), _NEVER) >= began
            for view in views
            if view.backup == replica
        ):
            return  # it may have worked alone, or have got the result as a backup
        self._judge_backups(replica, client, [one for one in backups if one], began, event)

    def _judge_backups(
        self, primary: int, client: int, backups: list[int], began: int, event: Event
    ) -> None:
        call, operation = self._calls[client], self.open[client]
        result = event.envelope.field("result")
        line = execution(operation, result)
        first = {one.device: one for one in reversed(call.executions) if one.subject == line}
        answers = f"answers {operation} with {words.format_value(result, 30)}"
        if primary not in first:
            deed = f"{answers}, but has not executed it with this result"
            self._report(deed, _BACKUP_FIRST, event, "result", call.request)
            return
        times = {one: self._acknowledged.get((primary, one), _NEVER) for one in backups}
        asked = [backup for backup, time in times.items() if time >= began]
        is_transferred = max(times.values()) >= first[primary].time
        if is_transferred or any(one in first or operation.name == "get" for one in asked):
            return
        backup, start = [*asked, *backups][0], execution(operation, None).removesuffix("None")
        theirs = [
            one for one in call.executions if one.device == backup and one.subject.startswith(start)
        ]
        if asked and theirs and self._knows_views:
            self.violated(
                f"device {primary} {answers}, but its backup {theirs[-1].subject:.70}\n"
                f"  {_SAME_STATE}",
                theirs[-1],
                first[primary],
                event,
                about=[about.value(one, "store", operation.key) for one in (backup, primary)],
            )
        else:
            deed = (
                f"{answers} before device {backup} has {'executed' if asked else 'acknowledged'} it"
            )
            self._report(deed, _BACKUP_FIRST, event, "", call.request, self._last.get(primary))

    def _report(self, deed: str, rule: str, event: Event, name: str, *before: Event | None) -> None:
        if self._knows_views:
            self.violated(
                f"device {event.device} {deed}\n  {rule}",
                *sorted(filter(None, before), key=lambda one: one.time),
                event,
                about=about.message(event, name),
            )

    def not_judged(self) -> str:
        """Return that views may be unknown, where that is so."""
        unknown = "the view server sends messages other than ViewIs"
        return super().not_judged() if self._knows_views else unknown


class BackupFirst(ReplicaRules):
    """A primary confirms a view, or replies, only after its backup has acknowledged.

    This is what the rules for replicas are for. It leaves open who replies, where the result is
    computed, and how soon a primary without a backup confirms its view.
    """

    events_only = needs_clock = True

    def _report(self, deed: str, rule: str, event: Event, name: str, *before: Event | None) -> None:
        is_about_the_result = name == "result"
        if rule in (_TRANSFER, _BACKUP_FIRST) and not is_about_the_result:
            super()._report(deed, rule, event, name, *before)


def _raise(times: dict[tuple[int, int], int], link: tuple[int, int], time: int) -> None:
    times[link] = max(times.get(link, _NEVER), time)
