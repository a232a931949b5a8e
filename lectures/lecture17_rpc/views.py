"""The properties of primary-backup replication, based on `ViewIs`, `Ping` and `Reply`."""

from __future__ import annotations

from typing import TYPE_CHECKING

from emulators.api.lectures import Envelope, Event, Property, about
from lectures.lecture17_rpc.given import FIRST_VIEW, SERVER, View
from lectures.lecture17_rpc.properties import AllAnswered, Calls

if TYPE_CHECKING:
    from emulators.api.lectures import RunView


def view_in(envelope: Envelope) -> View | None:
    """Return the view in a `ViewIs` from the view server, or None for any other message."""
    view = envelope.fields.get("view") if envelope.sender == SERVER else None
    return view if isinstance(view, View) and envelope.is_a("ViewIs") else None


class Views(Property):
    """The base class of properties that track the latest `view`, and whether it `is_confirmed`."""

    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.view, self.is_confirmed = FIRST_VIEW, True

    def on_send(self, event: Event) -> None:
        """Note a new view."""
        if (view := view_in(event.envelope)) and view != self.view:
            self.announced(view, event)
            self.view, self.is_confirmed = view, False

    def announced(self, view: View, event: Event) -> None:
        """Handle a new view. At this point, `self.view` is still the previous one."""

    def on_receive(self, event: Event) -> None:
        """Note that the primary confirms its view."""
        envelope = event.envelope
        if envelope.sender == self.view.primary and envelope.is_a("Ping"):
            self.is_confirmed |= envelope.field("confirmed") == self.view.number


class SafeViews(Views):
    """Each new view has a higher number, and a primary that has the whole state."""

    name = "safe_views"
    sentence = "Only the backup of a confirmed view becomes primary."
    vacuous = ("_announced", "the view has never changed")

    def __init__(self) -> None:
        super().__init__()
        self._announced: list[Event] = []

    def announced(self, view: View, event: Event) -> None:
        """Report a view that is not a valid successor of the previous one."""
        old = self.view
        self._announced.append(event)
        is_promoted = view.primary != old.primary
        if view.number <= old.number:
            wrong = f"another view gets the number {view.number}"
        elif view.primary == view.backup:
            wrong = f"device {view.primary} becomes its own backup"
        elif is_promoted and view.primary != old.backup:
            wrong = f"device {view.primary} becomes primary, but was not the backup"
        elif is_promoted and not self.is_confirmed:
            wrong = f"device {view.primary} becomes primary before view {old.number} is confirmed"
        else:
            return
        is_new = view.number > old.number and view.primary != view.backup
        self.violated(
            f"{wrong}\n  {view} follows {old}\n  {_SUCCESSOR if is_new else _NEXT_VIEW}",
            *self._announced[-2:],
            hint=_HAS_STATE * is_new,
            about=about.message(event, "view"),
        )

    def looked_at(self) -> str:
        """Return how many views were checked."""
        return f"{len(self._announced) + 1} views"


_SUCCESSOR = "rule 10: only the backup of a confirmed view becomes primary"
_NEXT_VIEW = "rule 12: every change creates a new view, with a spare or None as its backup"
_HAS_STATE = "which replica does the view server know to have the whole state?"


class OnePrimary(Views, Calls):
    """Once a primary has replied, no earlier primary replies to a call that starts later."""

    name = "one_primary"
    sentence = "Once a new primary has answered, the old one answers no new call."
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.led = {FIRST_VIEW.primary: FIRST_VIEW.number}  # replica -> its last view as primary
        self.knows: dict[int, int] = {}  # replica -> the latest view that it has received
        self.newest = 0  # the latest view in which a primary has answered
        self.floors: dict[int, int] = {}  # client -> `newest` when its call began
        self.replies: dict[int, set[tuple[int, str]]] = {}  # client -> sources and results
        self._first: dict[int, Event] = {}  # view -> its first Reply
        self._heard: dict[int, Event] = {}  # device -> its last message other than a ViewIs
        self._behind: dict[tuple[int, int], tuple[Event, Event | None]] = {}
        """By client and replica: the last Reply, and what the replica had received before it."""

    def announced(self, view: View, event: Event) -> None:
        """Note the primary."""
        self.led[view.primary] = view.number

    def on_invoke(self, event: Event) -> None:
        """Note the latest view in which a primary replied before this call."""
        super().on_invoke(event)
        self.floors[event.device], self.replies[event.device] = self.newest, set()

    def on_send(self, event: Event) -> None:
        """Note a primary's first reply in a view."""
        super().on_send(event)
        number = self.knows.get(event.device, 0)
        if event.envelope.is_a("Reply"):
            heard = self._heard.get(event.device)
            self._behind[event.envelope.destination, event.device] = event, heard
            if self.newest < number == self.led.get(event.device):
                self.newest, self._first[number] = number, event

    def on_receive(self, event: Event) -> None:
        """Note which view a replica knows, and which replicas reply to a client."""
        device, envelope = event.device, event.envelope
        if view := view_in(envelope):
            self.knows[device] = max(view.number, self.knows.get(device, 0))
        elif device in self.open and envelope.is_a("Reply"):
            self.replies[device].add((envelope.sender, repr(envelope.field("result"))))
        else:
            self._heard[device] = event

    def _subjects(self, client: int, replica: int) -> list[about.Subject]:
        """Return a former primary's reply, preceded by the replica's message that caused it."""
        reply, heard = self._behind.get((client, replica), (None, None))
        is_of_replica = heard is not None and heard.envelope.sender not in self._invoked
        return [about.message(sent) for sent in (heard if is_of_replica else None, reply) if sent]

    def on_respond(self, event: Event) -> None:
        """Report a result that only former primaries have sent."""
        client, result = event.device, event.subject
        sources = [source for source, text in self.replies.get(client, ()) if text == repr(result)]
        floor = self.floors.get(client, 0)
        if sources and client in self.open and all(self.led.get(at, 0) < floor for at in sources):
            first = self._first[floor]
            self.violated(
                f"device {min(sources)} answers {self.open[client]}, but device {first.device} is "
                f"primary\n  device {first.device} had answered in view {floor} "
                "before this call began",
                first,
                self._invoked[client],
                event,
                hint="a primary that is cut off does not know that it has been replaced",
                notes=["the new primary answers", "", "from the old primary"],
                about=self._subjects(client, min(sources)),
            )
        super().on_respond(event)


class AnsweredUnlessStuck(Views, AllAnswered):
    """Every call eventually returns, unless the rules do not allow a new primary."""

    name = "answered_unless_stuck"
    sentence = "Every call returns, unless the primary crashes and no backup can take over."
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.crashed: set[int | None] = set()

    def on_send(self, event: Event) -> None:
        """Note a new view, or a message that belongs to a call."""
        Views.on_send(self, event)
        AllAnswered.on_send(self, event)

    def on_crash(self, event: Event) -> None:
        """Note a crash."""
        super().on_crash(event)
        self.crashed.add(event.device)

    @property
    def _is_stuck(self) -> bool:
        has_heir = self.is_confirmed and self.view.backup not in {None, *self.crashed}
        return bool(self.open) and self.view.primary in self.crashed and not has_heir

    def end(self, run: RunView) -> None:
        """Report the call that has been open the longest."""
        if not self._is_stuck:
            super().end(run)

    def not_judged(self) -> str:
        """Explain that no replica can take over, if that is the case."""
        stuck = f"the primary of view {self.view.number} has crashed, and nobody can take over"
        return stuck if self._is_stuck else super().not_judged()
