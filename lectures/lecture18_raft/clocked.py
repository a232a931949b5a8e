"""The base class of the properties of lecture 18 that give a server a deadline.

A deadline is fair only if the server has been running all along, and its clock has been right.
"""

from __future__ import annotations

from emulators.api.lectures import ROUND, Event
from lectures.lecture18_raft.server_property import ServerProperty

NEVER = -1
"""The time of something that has not happened. It is earlier than any event."""


class ClockedProperty(ServerProperty):
    """The base class of properties that know since when each server has run at normal speed."""

    needs_clock = True

    def __init__(self) -> None:
        super().__init__()
        self._disruption_times: dict[int, int] = {}
        """When each device last crashed, or resumed after a pause."""
        self._global_disruption_time = NEVER
        """When the clocks of all devices were last disrupted."""
        self._stopped_devices: set[int] = set()
        self._round_start: int | None = None
        """When the current round began, or None if there are no rounds."""

    def on_crash(self, event: Event) -> None:
        """Release a crashed server from its deadlines."""
        super().on_crash(event)
        self._disruption_times[event.device] = event.time

    def on_pause(self, event: Event) -> None:
        """Record that a server is paused, is slowed down, or has failed."""
        self._stopped_devices.add(event.device)

    on_fail = on_pause

    def on_resume(self, event: Event) -> None:
        """Record that a server runs normally again."""
        self._stopped_devices.discard(event.device)
        self._disruption_times[event.device] = event.time

    def on_swap(self, event: Event) -> None:
        """Lift all deadlines when the network switches between synchronous and asynchronous."""
        self._global_disruption_time = event.time
        self._round_start = None

    def on_round(self, event: Event) -> None:
        """Record the start of a round, and lift all deadlines if the previous round took too long.

        The servers' clock `medium.now` stands still during a round, so they cannot notice such a
        delay.
        """
        super().on_round(event)
        if self._is_round_overdue(event.time):
            self._global_disruption_time = event.time - 1  # The new round is not affected.
        self._round_start = event.time

    def holds_at_rest(self) -> bool:
        """Return True, so that a stress test may end a run in which servers only repeat themselves.

        Servers that have met all deadlines so far would go on meeting them.
        """
        return True

    def has_kept_time(self, device: int, since: int, until: int) -> bool:
        """Return whether a server has run normally between two times, with a correct clock."""
        last_disruption = self._disruption_times.get(device, NEVER)
        return (
            since > max(last_disruption, self._global_disruption_time)
            and device not in self._stopped_devices
            and not self.has_own_clocks
            and not self._is_round_overdue(until)
            and not self.clock_of(device).drift
        )

    def _is_round_overdue(self, time: int) -> bool:
        """Return whether the current round has lasted longer than usual by this time."""
        return self._round_start is not None and time - self._round_start > ROUND
