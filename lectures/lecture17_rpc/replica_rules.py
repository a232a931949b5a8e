"""Rules 13 to 16, for the replicas, as a property: a primary promises only what its backup has.

The student defines the messages between replicas, so only their order can be checked. A message
from the backup counts as an acknowledgment of all that the backup had received from its primary
before. A replica may enter a view a little after it has received it, but must have done so by its
second `Ping`.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass, field

from emulators.api.lectures import Event, about, words
from lectures.lecture17_rpc.given import (
    FIRST_VIEW,
    SERVER,
    Operation,
    Ping,
    Reply,
    Request,
    View,
    ViewIs,
    execution,
)
from lectures.lecture17_rpc.messages import (
    classify_with_replicas,
    format_execution_prefix,
    read_view,
)
from lectures.lecture17_rpc.numbered_calls import NumberedCallProperty
from lectures.lecture17_rpc.properties import LOG_LINE_WIDTH, SHORT_RESULT_WIDTH

_ONLY_PRIMARY_RULE = (
    "rule 13: a replica enters only newer views, and only the primary accepts requests"
)
_TRANSFER_RULE = "rule 14: the primary confirms only when the backup has acknowledged the state"
_NO_BACKUP_RULE = "rule 14: a primary without a backup confirms its view immediately"
_BACKUP_FIRST_RULE = "rule 15: the backup executes and acknowledges, then the primary executes"
_SAME_STATE_RULE = (
    "rules 14 to 16: primary and backup have the same state and execute in the same order"
)

_NEVER = -1
"""A time before the start of any run."""
_TimesByLink = dict[tuple[int, int], int]
"""By the receiver and the sender of messages, a time in ticks."""


@dataclass
class _CallProgress:
    """What the replicas have done for an open call."""

    operation: Operation
    entered_views: dict[int, int]
    """By replica, the number of the view that it had certainly entered when the call began."""
    first_request: Event | None = None
    """The first event in which a replica has received a request for the call."""
    log_events: list[Event] = field(default_factory=list)
    """All that has been logged during the call."""

    @property
    def arrival_time(self) -> int:
        """The time at which a replica first received a request for the call, or 0 if none has."""
        return 0 if self.first_request is None else self.first_request.time

    def find_execution(self, replica: int, result: object) -> Event | None:
        """Return the first event in which a replica executed the call with `result`, or None."""
        line = execution(self.operation, result)
        for event in self.log_events:
            if event.device == replica and event.subject == line:
                return event
        return None

    def find_last_execution(self, replica: int) -> Event | None:
        """Return the last event in which a replica executed the call with any result, or None."""
        prefix = format_execution_prefix(self.operation)
        executions = [
            event
            for event in self.log_events
            if event.device == replica and event.subject.startswith(prefix)
        ]
        return executions[-1] if executions else None


class ReplicaRules(NumberedCallProperty):
    """Only the primary replies, and only with what its backup has executed and acknowledged.

    Because you define the messages between the replicas, any message from the backup that could be
    a response to the primary counts as an acknowledgment.
    """

    events_only = True
    needs_clock = True

    def __init__(self) -> None:
        super().__init__()
        self._announcements: dict[View, Event | None] = {FIRST_VIEW: None}
        """All views in order, each with the first `ViewIs` that announced it."""
        self._knows_all_views = True
        self._calls: dict[int, _CallProgress] = {}  # by client

        # By replica, the number of the latest view that it has received: by now, by its last ping,
        # and by the ping before that. It has certainly entered the last of these.
        self._received_views: dict[int, int] = defaultdict(int)
        self._views_at_last_ping: dict[int, int] = defaultdict(int)
        self._entered_views: dict[int, int] = defaultdict(int)

        # A message between replicas is identified by the time at which it was sent.
        self._newest_messages: _TimesByLink = {}
        """By receiver and sender, the newest message that has arrived."""
        self._newest_updates: _TimesByLink = {}
        """The same, but only for messages that have reached a backup from its primary."""
        self._acknowledged_by_message: dict[tuple[int, int, int], int] = {}
        """By the sender, receiver and time of a message, the newest update that it acknowledges."""
        self._acknowledged_updates: _TimesByLink = {}
        """By primary and backup, the newest update whose acknowledgment may have arrived."""
        self._last_receipts: dict[int, Event] = {}  # by replica, from another replica
        self._last_updates: dict[int, Event] = {}  # by backup, from its primary

    def _list_views_since(self, number: int) -> list[View]:
        """Return the views with at least this number, the latest first."""
        return [view for view in reversed(self._announcements) if view.number >= number]

    def _list_possible_views(self, replica: int) -> list[View]:
        """Return the views that a replica may be in at present."""
        return self._list_views_since(self._entered_views[replica])

    def _get_acknowledged_time(self, primary: int, backup: int) -> int:
        """Return when a primary sent the newest message that its backup may have acknowledged.

        The result is `_NEVER` if the backup has not acknowledged anything.
        """
        return self._acknowledged_updates.get((primary, backup), _NEVER)

    # -- following the run

    def on_invoke(self, event: Event) -> None:
        """Start to follow a new call."""
        super().on_invoke(event)
        operation = self.open_calls[event.device]
        self._calls[event.device] = _CallProgress(operation, self._entered_views.copy())

    def on_log(self, event: Event) -> None:
        """Note a logged line, which may be the execution of any open call."""
        for client in self.open_calls:
            self._calls[client].log_events.append(event)

    def on_receive(self, event: Event) -> None:
        """Note a view, a reply, a request, or a message between replicas that arrives."""
        device = event.device
        sender = event.envelope.sender
        kind = classify_with_replicas(event.envelope)
        if kind is ViewIs:
            if view := read_view(event.envelope):
                self._received_views[device] = max(self._received_views[device], view.number)
        elif kind is Reply and device in self.open_calls:
            self.note_reply(event)
        elif kind is Request and self.is_for_open_call(sender, event):
            call = self._calls[sender]
            if call.first_request is None:
                call.first_request = event
        elif kind is not Ping:
            self._note_replica_message(event)

    def _note_replica_message(self, receipt: Event) -> None:
        """Note a message from another replica, which may be an update or an acknowledgment.

        The student defines these messages, so their contents cannot be read, and each is identified
        by the time at which it was sent. An update is any message from a primary to its backup. Any
        message in the other direction acknowledges all updates that the backup had received by
        then.
        """
        receiver = receipt.device
        sender = receipt.envelope.sender
        send_time = receipt.envelope.sent
        link = (receiver, sender)
        self._last_receipts[receiver] = receipt
        _advance_time(self._newest_messages, link, send_time)

        # If the sender is a backup, its primary now knows of the updates that it had received.
        update_time = self._acknowledged_by_message.get((sender, receiver, send_time), _NEVER)
        _advance_time(self._acknowledged_updates, link, update_time)

        # If the sender may be the receiver's primary, the message is an update.
        views = self._list_possible_views(receiver)
        if any(view.primary == sender and view.backup == receiver for view in views):
            _advance_time(self._newest_updates, link, send_time)
            self._last_updates[receiver] = receipt

    def on_send(self, event: Event) -> None:
        """Check a `Ping` or a `Reply` of a replica, and note any other message."""
        device = event.device
        receiver = event.envelope.destination
        kind = classify_with_replicas(event.envelope)
        if device == SERVER:
            self._note_announcement(event)
        elif kind is Ping:
            # A replica may be slow to enter a view, but must have done so by its second ping.
            self._entered_views[device] = self._views_at_last_ping[device]
            self._views_at_last_ping[device] = self._received_views[device]
            self._check_ping(device, event)
        elif kind is Request and device in self.open_calls:
            self.note_request(event)
        elif kind is Reply and self.is_for_unanswered_call(receiver, event):
            self._check_reply(self._calls[receiver], event)
        elif isinstance(receiver, int):
            # This message acknowledges all updates that its sender has had from the receiver.
            update_time = self._newest_updates.get((device, receiver), _NEVER)
            self._acknowledged_by_message[device, receiver, event.envelope.sent] = update_time

    def _note_announcement(self, send: Event) -> None:
        """Record the view in a message that the view server sends.

        A message other than `ViewIs` may announce a view in the student's own format. The list of
        views is then marked as incomplete.
        """
        if view := read_view(send.envelope):
            self._announcements.setdefault(view, send)
        else:
            self._knows_all_views = False

    # -- pings

    def _check_ping(self, replica: int, ping: Event) -> None:
        """Report a primary that confirms the latest view too early, or fails to confirm it.

        A primary with a backup may confirm a view only after that backup has acknowledged a message
        sent in the view, which is taken to be the state. A primary without a backup must confirm as
        soon as it has entered the view.
        """
        confirmed_number = ping.envelope.field("confirmed")
        entered_number = self._entered_views[replica]
        if entered_number <= FIRST_VIEW.number and confirmed_number in (0, FIRST_VIEW.number):
            return  # The first view needs no confirmation.
        view, announcement = next(reversed(self._announcements.items()))  # the latest view
        if view.primary != replica or announcement is None:
            return

        is_confirming = confirmed_number == view.number
        if view.backup is None:
            if not is_confirming and entered_number == view.number:
                problem = f"does not confirm {view}"
                self._report(problem, _NO_BACKUP_RULE, ping, [announcement], "confirmed")
            return
        has_transferred = self._get_acknowledged_time(replica, view.backup) >= announcement.time
        if is_confirming and not has_transferred:
            problem = f"confirms view {view.number} before device {view.backup} has its state"
            context = [announcement, self._last_receipts.get(replica)]
            self._report(problem, _TRANSFER_RULE, ping, context, "confirmed")

    # -- replies

    def _check_reply(self, call: _CallProgress, reply: Event) -> None:
        """Report a reply from a replica that is not the primary, or has not asked its backup."""
        replica = reply.device
        if not any(view.primary == replica for view in self._list_possible_views(replica)):
            problem = f"answers {call.operation}, but is not the primary of its view"
            self._report(problem, _ONLY_PRIMARY_RULE, reply, [call.first_request])
            return

        # The replica may have executed the call in any view that it was in since the call began.
        views = self._list_views_since(call.entered_views[replica])
        backups = [view.backup for view in views if view.primary == replica]
        may_have_worked_alone = None in backups
        if may_have_worked_alone or self._may_have_inherited_result(replica, call, views):
            return
        self._check_replication(call, reply, [backup for backup in backups if backup is not None])

    def _may_have_inherited_result(
        self, replica: int, call: _CallProgress, views: list[View]
    ) -> bool:
        """Return whether a replica may have learned a call's result while it was a backup.

        That is possible if it was the backup in one of the `views`, and has received a message that
        the primary of that view sent after the call had first reached a replica.
        """
        former_primaries = [view.primary for view in views if view.backup == replica]
        return any(
            self._newest_messages.get((replica, primary), _NEVER) >= call.arrival_time
            for primary in former_primaries
        )

    def _check_replication(self, call: _CallProgress, reply: Event, backups: list[int]) -> None:
        """Check that a backup has the result of a call before the primary replies with that result.

        `backups` are all backups that the primary may have had during the call. The reply is
        correct if a backup has acknowledged a message sent after the primary's own execution. It is
        also correct if a backup has acknowledged a message sent after the request arrived, and has
        executed the call with the same result. A get needs only the acknowledgment.
        """
        primary = reply.device
        result = reply.envelope.field("result")
        primary_execution = call.find_execution(primary, result)
        if primary_execution is None:
            problem = f"{_describe_reply(call, reply)}, but has not executed it with this result"
            self._report(problem, _BACKUP_FIRST_RULE, reply, [call.first_request], "result")
            return

        # For each backup, when the primary sent the newest message that it has acknowledged.
        acknowledged_times = {
            backup: self._get_acknowledged_time(primary, backup) for backup in backups
        }
        if max(acknowledged_times.values()) >= primary_execution.time:
            return  # The result may have been a part of the state that a backup has acknowledged.
        responsive_backups = [
            backup for backup in backups if acknowledged_times[backup] >= call.arrival_time
        ]
        if not responsive_backups:
            self._report_early_reply(call, reply, backups[0], "acknowledged")
            return
        if call.operation.name == "get":
            return  # A get changes nothing, so an acknowledgment is enough.
        if any(call.find_execution(backup, result) for backup in responsive_backups):
            return

        backup = responsive_backups[0]
        backup_execution = call.find_last_execution(backup)
        if backup_execution is None:
            # The primary has waited, so the fault lies with the backup's handling of the update.
            last_update = self._last_updates.get(backup)
            self._report_early_reply(call, reply, backup, "executed", last_update)
        elif self._knows_all_views:
            self._report_different_results(call, reply, primary_execution, backup_execution)

    # -- the report

    def _report_early_reply(
        self,
        call: _CallProgress,
        reply: Event,
        backup: int,
        missing_step: str,
        ignored_update: Event | None = None,
    ) -> None:
        """Report that the primary has replied before its backup has done its part.

        `missing_step` says what the backup has not done yet: "acknowledged" or "executed".
        """
        problem = f"{_describe_reply(call, reply)} before device {backup} has {missing_step} it"
        context = [call.first_request, self._last_receipts.get(reply.device)]
        self._report(problem, _BACKUP_FIRST_RULE, reply, context, ignored_update=ignored_update)

    def _report_different_results(
        self, call: _CallProgress, reply: Event, primary_execution: Event, backup_execution: Event
    ) -> None:
        """Report that the primary and its backup have executed a call with different results."""
        replicas = (backup_execution.device, reply.device)
        log_line = str(backup_execution.subject)
        self.violated(
            f"device {reply.device} {_describe_reply(call, reply)}, "
            f"but its backup {log_line[:LOG_LINE_WIDTH]}\n  {_SAME_STATE_RULE}",
            backup_execution,
            primary_execution,
            reply,
            about=[about.value(replica, "store", call.operation.key) for replica in replicas],
        )

    def _report(
        self,
        problem: str,
        rule: str,
        send: Event,
        context: Sequence[Event | None],
        wrong_field: str = "",
        ignored_update: Event | None = None,
    ) -> None:
        """Report that the message in `send` breaks a rule.

        Nothing is reported if some views could not be recognized, since one of them might justify
        the message. `context` has earlier events to show, and any None in it is skipped.
        `wrong_field` names the field of the message to blame. An `ignored_update`, which a backup
        has acknowledged without executing it, is blamed first.
        """
        if not self._knows_all_views:
            return
        earlier_events = [event for event in context if event is not None]
        earlier_events.sort(key=lambda event: event.time)
        subjects = [about.message(send, wrong_field)]
        if ignored_update is not None:
            subjects.insert(0, about.ignored(ignored_update))
        self.violated(
            f"device {send.device} {problem}\n  {rule}", *earlier_events, send, about=subjects
        )

    def not_judged(self) -> str:
        """Return why the run had nothing to check, or an empty string if it was checked."""
        if not self._knows_all_views:
            return "the view server sends messages other than ViewIs"
        return super().not_judged()


class BackupFirst(ReplicaRules):
    """A primary confirms a view, or replies, only after its backup has acknowledged.

    This is what the rules for replicas are for. It leaves open who replies, where the result is
    computed, and how soon a primary without a backup confirms its view.
    """

    def _report(
        self,
        problem: str,
        rule: str,
        send: Event,
        context: Sequence[Event | None],
        wrong_field: str = "",
        ignored_update: Event | None = None,
    ) -> None:
        """Report a violation only if the primary has failed to wait for its backup.

        This filters the reports of the base class. A wrong result is reported there under the same
        rule as an early reply, so `wrong_field` has to tell the two apart.
        """
        is_about_waiting = rule in (_TRANSFER_RULE, _BACKUP_FIRST_RULE) and wrong_field != "result"
        if is_about_waiting:
            super()._report(problem, rule, send, context, wrong_field, ignored_update)


def _describe_reply(call: _CallProgress, reply: Event) -> str:
    """Return a phrase such as "answers get x with 'a1'"."""
    result = words.format_value(reply.envelope.field("result"), SHORT_RESULT_WIDTH)
    return f"answers {call.operation} with {result}"


def _advance_time(times: _TimesByLink, link: tuple[int, int], time: int) -> None:
    """Store a time for a link, unless it already has a later one."""
    times[link] = max(times.get(link, _NEVER), time)
