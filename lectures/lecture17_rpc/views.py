"""The guarantees of primary-backup replication in task 4, based on `ViewIs`, `Ping` and `Reply`."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from emulators.api.lectures import Event, Property, about, words
from lectures.lecture17_rpc.given import FIRST_VIEW, View
from lectures.lecture17_rpc.messages import read_view
from lectures.lecture17_rpc.properties import AllAnswered, CallProperty

if TYPE_CHECKING:
    from emulators.api.lectures import RunView

_SUCCESSOR_RULE = "rule 10: only the backup of a confirmed view becomes primary"
_NEXT_VIEW_RULE = "rule 12: every change creates a new view, with a spare or None as its backup"


class ViewProperty(Property):
    """The base class of properties that track the latest `view`, and whether it `is_confirmed`."""

    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.view = FIRST_VIEW
        self.is_confirmed = True

    def on_send(self, event: Event) -> None:
        """Note a new view that the view server announces."""
        view = read_view(event.envelope)
        if view is not None and view != self.view:
            self.handle_new_view(view, event)
            self.view = view
            self.is_confirmed = False

    def handle_new_view(self, view: View, event: Event) -> None:
        """Override this to check a new view when it is first announced, in the send `event`.

        During the call, `self.view` is still the previous view.
        """

    def on_receive(self, event: Event) -> None:
        """Note that the primary confirms its view."""
        envelope = event.envelope
        is_ping_of_primary = envelope.sender == self.view.primary and envelope.is_a("Ping")
        if is_ping_of_primary and envelope.field("confirmed") == self.view.number:
            self.is_confirmed = True


class SafeViews(ViewProperty):
    """Each new view has a higher number, and a primary that has the whole state."""

    name = "safe_views"
    sentence = "Only the backup of a confirmed view becomes primary."
    vacuous = ("_announcements", "the view has never changed")

    def __init__(self) -> None:
        super().__init__()
        self._announcements: list[Event] = []  # the first ViewIs of each new view

    def handle_new_view(self, view: View, event: Event) -> None:
        """Report a view that is not a valid successor of the previous one."""
        self._announcements.append(event)
        if problem := self._find_malformation(view):
            rule = _NEXT_VIEW_RULE
        elif problem := self._find_unsafe_promotion(view):
            rule = _SUCCESSOR_RULE
        else:
            return
        self.violated(
            f"{problem}\n  {view} follows {self.view}\n  {rule}",
            *self._announcements[-2:],
            about=about.message(event, "view"),
        )

    def _find_malformation(self, view: View) -> str:
        """Return what is wrong with a new view's number or backup, or else an empty string."""
        if view.number <= self.view.number:
            return f"another view gets the number {view.number}"
        if view.primary == view.backup:
            return f"device {view.primary} becomes its own backup"
        return ""

    def _find_unsafe_promotion(self, view: View) -> str:
        """Return why the primary of a new view may lack the state, or else an empty string."""
        old_view = self.view
        if view.primary == old_view.primary:
            return ""
        promotion = f"device {view.primary} becomes primary"
        if view.primary != old_view.backup:
            return f"{promotion}, but was not the backup"
        if not self.is_confirmed:
            return f"{promotion} before view {old_view.number} is confirmed"
        return ""

    def looked_at(self) -> str:
        """Return a summary of what was checked, such as "3 views"."""
        view_count = len(self._announcements) + 1  # The first view is never announced.
        return words.plural(view_count, "view")


class _ReplyWithCause(NamedTuple):
    """A reply that a replica has sent, and the last message that it had received before."""

    reply: Event
    cause: Event | None


class OnePrimary(ViewProperty, CallProperty):
    """Once a primary has replied, no earlier primary replies to a call that starts later."""

    name = "one_primary"
    sentence = "Once a new primary has answered, the old one answers no new call."

    def __init__(self) -> None:
        super().__init__()
        # Views are given by their numbers here.
        self.last_view_as_primary = {FIRST_VIEW.primary: FIRST_VIEW.number}  # by replica
        self.known_views: dict[int, int] = {}  # by device, the latest that it has received
        self.active_view = 0
        """The latest view in which a primary has replied to a call."""
        self.active_view_at_call: dict[int, int] = {}  # by client, when its latest call began
        self.received_replies: dict[int, set[tuple[int, str]]] = {}
        """By client, the sender and the `repr` of the result of each reply during its call."""

        self._first_replies: dict[int, Event] = {}  # by view
        self._last_receipts: dict[int, Event] = {}  # by device, apart from views
        self._last_replies: dict[tuple[int, int], _ReplyWithCause] = {}  # by client and replica

    def handle_new_view(self, view: View, event: Event) -> None:
        """Note the primary of a new view."""
        self.last_view_as_primary[view.primary] = view.number

    def on_invoke(self, event: Event) -> None:
        """Note the latest view in which a primary replied before this call."""
        super().on_invoke(event)
        self.active_view_at_call[event.device] = self.active_view
        self.received_replies[event.device] = set()

    def on_send(self, event: Event) -> None:
        """Record a reply, and update `active_view`, the latest view in which a primary replied.

        The last message that the replica had received is stored with the reply, as its likely
        cause.
        """
        super().on_send(event)
        if not event.envelope.is_a("Reply"):
            return
        replica = event.device
        cause = self._last_receipts.get(replica)
        self._last_replies[event.envelope.destination, replica] = _ReplyWithCause(event, cause)

        view_number = self.known_views.get(replica, 0)
        is_primary = view_number == self.last_view_as_primary.get(replica)
        if is_primary and view_number > self.active_view:
            self.active_view = view_number
            self._first_replies[view_number] = event

    def on_receive(self, event: Event) -> None:
        """Note which view a device knows, and which replicas reply to a client."""
        device = event.device
        envelope = event.envelope
        if view := read_view(envelope):
            self.known_views[device] = max(view.number, self.known_views.get(device, 0))
        elif device in self.open_calls and envelope.is_a("Reply"):
            self.received_replies[device].add((envelope.sender, repr(envelope.field("result"))))
        else:
            self._last_receipts[device] = event

    def on_respond(self, event: Event) -> None:
        """Report a call whose result came only from primaries that had already been replaced."""
        client = event.device
        if client in self.open_calls:
            replies = self.received_replies[client]
            senders = [sender for sender, result in replies if result == repr(event.subject)]
            if senders and all(self._was_replaced(sender, client) for sender in senders):
                self._report_stale_answer(min(senders), event)
        super().on_respond(event)

    def _was_replaced(self, replica: int, client: int) -> bool:
        """Return whether `replica` had been replaced as the primary before a client's call began.

        It counts as replaced once the primary of a later view has replied to any call.
        """
        return self.last_view_as_primary.get(replica, 0) < self.active_view_at_call[client]

    def _report_stale_answer(self, old_primary: int, response: Event) -> None:
        """Report a call that returns a result from a primary that had already been replaced.

        `response` is the event in which the call returns.
        """
        client = response.device
        view_number = self.active_view_at_call[client]
        first_reply = self._first_replies[view_number]
        new_primary = first_reply.device
        self.violated(
            f"device {old_primary} answers {self.open_calls[client]}, "
            f"but device {new_primary} is primary\n"
            f"  device {new_primary} had answered in view {view_number} before this call began",
            first_reply,
            self._invocations[client],
            response,
            hint="rule 15: a primary answers a request, even a get, "
            "only after its backup has acknowledged it",
            notes=["the new primary answers", "", "from the old primary"],
            about=self._locate_stale_reply(client, old_primary),
        )

    def _locate_stale_reply(self, client: int, old_primary: int) -> list[about.Subject]:
        """Return what a report should point to when a replaced primary has replied to a client.

        That is the reply itself. If the old primary replied right after a message from another
        replica, such as an acknowledgment, that message comes first.
        """
        if (client, old_primary) not in self._last_replies:
            return []
        reply, cause = self._last_replies[client, old_primary]
        if cause is None or self.is_client(cause.envelope.sender):
            return [about.message(reply)]
        return [about.message(cause), about.message(reply)]


class AnsweredUnlessStuck(ViewProperty, AllAnswered):
    """Every call eventually returns, unless the rules do not allow a new primary."""

    name = "answered_unless_stuck"
    sentence = "Every call returns, unless the primary crashes and no backup can take over."

    def __init__(self) -> None:
        super().__init__()
        self.crashed_devices: set[int] = set()

    def on_send(self, event: Event) -> None:
        """Note a new view, or a message that belongs to a call."""
        ViewProperty.on_send(self, event)
        AllAnswered.on_send(self, event)

    def on_crash(self, event: Event) -> None:
        """Note that a device has crashed."""
        super().on_crash(event)
        self.crashed_devices.add(event.device)

    def _is_stuck(self) -> bool:
        """Return whether a call is waiting for a crashed primary that no backup may replace."""
        if not self.open_calls or self.view.primary not in self.crashed_devices:
            return False
        backup = self.view.backup
        return not self.is_confirmed or backup is None or backup in self.crashed_devices

    def end(self, run: RunView) -> None:
        """Report the call that has been open the longest, unless nobody is able to answer it."""
        if not self._is_stuck():
            super().end(run)

    def not_judged(self) -> str:
        """Return why the run had nothing to check, or an empty string if it was checked.

        A run is not checked if the primary has crashed and the rules allow no replacement.
        """
        if self._is_stuck():
            return f"the primary of view {self.view.number} has crashed, and nobody can take over"
        return super().not_judged()
