"""The rules of the view server as a property: a view changes when it has to, and only then.

A program chooses when a replica is silent, and may look only now and then. So between
`SHORTEST_SILENCE` and `LONGEST_SILENCE` a replica may count as silent or not. And a view shows only
in the next `ViewIs`, so it may have been decided at any time since the one before.
"""

from __future__ import annotations

from collections import defaultdict

from emulators.api.lectures import Event, about
from lectures.lecture17_rpc.call_rules import REPLICAS, kind_of
from lectures.lecture17_rpc.given import SERVER, Ping, View, ViewIs
from lectures.lecture17_rpc.views import Views

SHORTEST_SILENCE, LONGEST_SILENCE = 0.7, 2.6
_DUE_AFTER, _LONGEST_DELAY = 2.0, 1.2
"""Seconds after which a replica is silent by the rules, and for which its view may then last."""
_PROMOTION = "rule 10: if the primary is silent and the backup is not, the backup takes over"
_REPLACEMENT = "rule 11: if the backup is silent and the primary is not, the backup is replaced"
_NEW_BACKUP = "rule 12: a view without a backup gets a spare that is not silent"


class ViewRules(Views):
    """A replica is replaced only when it is silent, and then by one that is not silent.

    Time is measured by the view server's clock, with some slack for programs that poll. Between 0.7
    and 2.6 s after its last ping, a replica may be treated as either silent or alive. The view
    server is exempt once it has crashed or been paused, or one of its timeouts has been made to
    expire early.
    """

    events_only = needs_clock = True
    vacuous = ("_pings", "the view server has received no Ping")

    def __init__(self) -> None:
        super().__init__()
        self._pings: dict[int, Event] = {}  # the last one of each replica
        self._heard: dict[int, float] = defaultdict(float)  # all times are seconds of the server
        self._silent_until: dict[int, float] = {}  # the end of its last long pause
        self._told = 0.0  # when the last ViewIs was sent
        self._due: tuple[str, float] = ("", 0)  # the rule that demands a change, and since when
        self._is_excused = False

    def on_pause(self, event: Event) -> None:
        """Excuse a view server that does not keep the time."""
        self._is_excused |= event.device == SERVER

    on_timeout = on_crash = on_pause

    def on_pick(self, event: Event) -> None:
        """Excuse it, as a person decides what happens when."""
        self._is_excused = True

    on_swap = on_pick

    def _now(self, event: Event) -> float:
        return event.seconds * (1 + self.clock_of(SERVER).drift)

    def on_receive(self, event: Event) -> None:
        """Note a ping."""
        if event.device == SERVER and kind_of(event.envelope.cls) is Ping:
            super().on_receive(event)
            replica, now = event.envelope.sender, self._now(event)
            if now - self._heard[replica] >= SHORTEST_SILENCE:
                self._silent_until[replica], self._due = now, ("", 0)
            self._heard[replica], self._pings[replica] = now, event

    def on_send(self, event: Event) -> None:
        """Judge the view in a `ViewIs`: a new one, or one that should have ended."""
        if event.device != SERVER or kind_of(event.envelope.cls) is not ViewIs:
            return
        if self._is_excused or self.has_own_clocks:
            return
        super().on_send(event)
        now = self._told = self._now(event)
        rule, replica = self._demand(now)
        if rule != self._due[0]:
            self._due = rule, now
        elif rule and now - self._due[1] > _LONGEST_DELAY:
            self._report(f"{self.view} stays", replica, rule, event)

    def _demand(self, now: float) -> tuple[str, int]:
        """Return the rule by which the view has to change, if any, and the replica that is why."""
        _, primary, backup = self.view
        alive = [one for one in self._pings if now - self._heard[one] < SHORTEST_SILENCE]
        if backup is None:
            spares = [one for one in alive if one != primary]
            return (_NEW_BACKUP, spares[0]) if spares and primary in alive else ("", 0)
        if primary in alive and now - self._heard[backup] > _DUE_AFTER:
            return _REPLACEMENT, backup
        if backup in alive and now - self._heard[primary] > _DUE_AFTER and self.is_confirmed:
            return _PROMOTION, primary
        return "", 0

    def announced(self, view: View, event: Event) -> None:
        """Report a new view for which there is no reason."""
        old, self._due = self.view, ("", 0)
        change = f"{view} follows {old}"
        if view.number != old.number + 1:
            return  # the views between them are not known
        if view[1:] == old[1:] or view.backup not in (None, *REPLICAS):
            rule = (
                "rule 12: a new view differs from the old one, and its backup is a replica or None"
            )
            self.violated(f"{change}\n  {rule}", event, about=about.message(event, "view"))
            return
        rule = _PROMOTION if view.primary != old.primary else _REPLACEMENT
        dropped = old.primary if view.primary != old.primary else old.backup
        if dropped is not None and not self._may_be_silent(dropped, self._now(event)):
            self._report(change, dropped, rule, event)
        elif dropped is not None and self._is_silent(view.primary):
            self._report(change, view.primary, rule, event)
        elif view.backup is not None and self._is_silent(view.backup):
            self._report(change, view.backup, _NEW_BACKUP, event)

    def _may_be_silent(self, replica: int, now: float) -> bool:
        was_silent = self._silent_until.get(replica, -1) >= self._told - 0.5
        return was_silent or now - self._heard[replica] >= SHORTEST_SILENCE

    def _is_silent(self, replica: int) -> bool:
        return self._told - self._heard[replica] > LONGEST_SILENCE

    def _report(self, what: str, replica: int, rule: str, event: Event) -> None:
        pings = [*filter(None, [self._pings.get(replica)])]
        pause = self._now(event) - self._heard[replica]
        heard = (
            f"its last Ping arrived {pause:.1f} s ago" if pings else "no Ping has arrived from it"
        )
        silent = "is silent" if pause > _DUE_AFTER else "is not silent"
        self.violated(
            f"{what}, although device {replica} {silent}\n  {heard}\n  {rule}",
            *pings,
            event,
            about=[about.message(event, "view"), *map(about.ignored, pings)],
        )
