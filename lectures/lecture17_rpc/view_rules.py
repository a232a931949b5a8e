"""Rules 10 to 12, for the view server, as a property: a view changes when it has to, and only then.

A program chooses its own timeout for pings, and may check it only now and then. So between
`SHORTEST_SILENCE` and `LONGEST_SILENCE` after its last ping, a replica may count as silent or not.
A new view shows only in the next `ViewIs`, so it may have been chosen at any time since the
previous one. All times here are seconds by the view server's clock.
"""

from __future__ import annotations

from collections import defaultdict
from typing import NamedTuple

from emulators.api.lectures import Event, about
from lectures.lecture17_rpc.given import SERVER, Ping, View, ViewIs
from lectures.lecture17_rpc.messages import REPLICAS, find_provided_class
from lectures.lecture17_rpc.views import ViewProperty

SHORTEST_SILENCE = 0.7
LONGEST_SILENCE = 2.6
_LONGEST_TIMEOUT = 2.0
"""After this time without a ping, rule 8 calls a replica silent, whatever timeout was chosen."""
_GRACE_PERIOD = 1.2
"""For so long, a view may stay although the rules demand a change."""
_POLLING_SLACK = 0.5
"""For so long after a ping ends a silence, the view server may still act on that silence."""

_PROMOTION_RULE = "rule 10: if the primary is silent and the backup is not, the backup takes over"
_REPLACEMENT_RULE = (
    "rule 11: if the backup is silent and the primary is not, the backup is replaced"
)
_NEW_BACKUP_RULE = "rule 12: a view without a backup gets a spare that is not silent"
_NEW_VIEW_RULE = "rule 12: a new view differs from the old one, and its backup is a replica or None"


class _DueChange(NamedTuple):
    """A rule that demands a new view, and the replica whose silence or presence is the reason."""

    rule: str
    replica: int


class ViewRules(ViewProperty):
    """A replica is replaced only when it is silent, and then by one that is not silent.

    Time is measured by the view server's clock, with some slack for programs that poll. Between 0.7
    and 2.6 s after its last ping, a replica may be treated as either silent or alive. The view
    server is exempt once it has crashed or been paused, or one of its timeouts has been made to
    expire early.
    """

    events_only = True
    needs_clock = True
    vacuous = ("_last_pings", "the view server has received no Ping")

    def __init__(self) -> None:
        super().__init__()
        # Each of these is by replica.
        self._last_pings: dict[int, Event] = {}
        self._last_ping_times: dict[int, float] = defaultdict(float)  # 0 before its first ping
        self._silence_ends: dict[int, float] = {}  # when a ping last ended a possible silence

        self._last_announcement_time = 0.0  # of any ViewIs
        self._due_rule = ""  # the rule that demands a new view, if any
        self._due_since = 0.0
        self._is_exempt = False

    def on_pause(self, event: Event) -> None:
        """Stop checking the view server for the rest of the run, once its timing is disturbed."""
        if event.device == SERVER:
            self._is_exempt = True

    on_timeout = on_crash = on_pause

    def on_pick(self, event: Event) -> None:
        """Exempt the view server, because the user is choosing the order of events."""
        self._is_exempt = True

    on_swap = on_pick

    def _read_server_clock(self, event: Event) -> float:
        """Return the time of an event in seconds, as the view server measures it."""
        return event.seconds * (1 + self.clock_of(SERVER).drift)

    def on_receive(self, event: Event) -> None:
        """Note a ping that reaches the view server."""
        if event.device != SERVER or find_provided_class(event.envelope.cls) is not Ping:
            return
        super().on_receive(event)
        replica = event.envelope.sender
        now = self._read_server_clock(event)
        if now - self._last_ping_times[replica] >= SHORTEST_SILENCE:
            self._silence_ends[replica] = now
            self._due_rule = ""  # The situation has changed, so the grace period starts over.
        self._last_ping_times[replica] = now
        self._last_pings[replica] = event

    # -- a view that should have changed

    def on_send(self, event: Event) -> None:
        """Check the view that the view server announces in a `ViewIs`.

        A new view must be justified. An old view must not stay once the same rule has demanded a
        change for longer than the grace period.
        """
        if event.device != SERVER or find_provided_class(event.envelope.cls) is not ViewIs:
            return
        if self._is_exempt or self.has_own_clocks:
            return
        super().on_send(event)  # This calls `handle_new_view`.
        now = self._read_server_clock(event)
        self._last_announcement_time = now

        change = self._find_due_change(now)
        if change is None:
            self._due_rule = ""
        elif change.rule != self._due_rule:
            self._due_rule = change.rule
            self._due_since = now
        elif now - self._due_since > _GRACE_PERIOD:
            self._report(f"{self.view} stays", change.replica, change.rule, event)

    def _find_due_change(self, now: float) -> _DueChange | None:
        """Return the change of view that the rules demand at the time `now`, or None.

        Each program chooses its own timeout for pings. So a replica counts as alive or as silent
        here only if it would with every permitted timeout.
        """
        _, primary, backup = self.view
        ping_times = self._last_ping_times
        live_replicas = [
            replica for replica in self._last_pings if now - ping_times[replica] < SHORTEST_SILENCE
        ]
        if backup is None:
            spares = [replica for replica in live_replicas if replica != primary]
            if spares and primary in live_replicas:
                return _DueChange(_NEW_BACKUP_RULE, spares[0])
            return None
        if primary in live_replicas and now - ping_times[backup] > _LONGEST_TIMEOUT:
            return _DueChange(_REPLACEMENT_RULE, backup)
        can_take_over = self.is_confirmed and backup in live_replicas
        if can_take_over and now - ping_times[primary] > _LONGEST_TIMEOUT:
            return _DueChange(_PROMOTION_RULE, primary)
        return None

    # -- a view that should not have changed

    def handle_new_view(self, view: View, event: Event) -> None:
        """Report a new view that the rules do not allow.

        The view must differ from the old view. A replica that it drops must have been silent, and
        neither its primary nor its backup may be silent.
        """
        self._due_rule = ""
        old_view = self.view
        if view.number != old_view.number + 1:
            return  # The views in between were never announced, so their reasons are unknown.
        change = f"{view} follows {old_view}"
        is_unchanged = view.primary == old_view.primary and view.backup == old_view.backup
        if is_unchanged or view.backup not in (None, *REPLICAS):
            reason = f"{change}\n  {_NEW_VIEW_RULE}"
            self.violated(reason, event, about=about.message(event, "view"))
            return

        is_promotion = view.primary != old_view.primary
        rule = _PROMOTION_RULE if is_promotion else _REPLACEMENT_RULE
        dropped_replica = old_view.primary if is_promotion else old_view.backup
        if dropped_replica is not None:
            if not self._may_be_silent(dropped_replica, self._read_server_clock(event)):
                self._report(change, dropped_replica, rule, event)
            elif self._is_certainly_silent(view.primary):
                self._report(change, view.primary, rule, event)
        if view.backup is not None and self._is_certainly_silent(view.backup):
            self._report(change, view.backup, _NEW_BACKUP_RULE, event)

    def _may_be_silent(self, replica: int, now: float) -> bool:
        """Return whether the view server was entitled to treat a replica as silent.

        It may do so if the replica has not pinged for long enough, and also if a ping has ended
        a silence only recently, because the view server may have chosen the new view before that
        ping, and announce it only now.
        """
        if now - self._last_ping_times[replica] >= SHORTEST_SILENCE:
            return True
        silence_end = self._silence_ends.get(replica)
        if silence_end is None:
            return False
        return silence_end >= self._last_announcement_time - _POLLING_SLACK

    def _is_certainly_silent(self, replica: int) -> bool:
        """Return whether a replica has been silent ever since the view server's last ViewIs.

        The silence must be so long that the view server has noticed it with any permitted timeout.
        """
        return self._last_announcement_time - self._last_ping_times[replica] > LONGEST_SILENCE

    def _report(self, problem: str, replica: int, rule: str, announcement: Event) -> None:
        """Report a `ViewIs` that breaks a rule about `replica`.

        The report says how long ago that replica last pinged, and whether it thus counts as silent.
        """
        silence = self._read_server_clock(announcement) - self._last_ping_times[replica]
        status = "is silent" if silence > _LONGEST_TIMEOUT else "is not silent"
        subjects = [about.message(announcement, "view")]
        if ping := self._last_pings.get(replica):
            evidence = f"its last Ping arrived {silence:.1f} s ago"
            events = [ping, announcement]
            subjects.append(about.ignored(ping))
        else:
            evidence = "no Ping has arrived from it"
            events = [announcement]
        self.violated(
            f"{problem}, although device {replica} {status}\n  {evidence}\n  {rule}",
            *events,
            about=subjects,
        )
