"""Base class of the properties of lecture 18 that measure how long a server takes."""

from __future__ import annotations

from emulators.api.lectures import ROUND, Event
from lectures.lecture18_raft.following import ServerProperty


class ClockedProperty(ServerProperty):
    """A property that knows since when each server has run at the usual speed."""

    needs_clock = True

    def __init__(self) -> None:
        super().__init__()
        self._upset: dict[int, int] = {}
        self._all_upset = -1
        self._idle: set[int] = set()
        self._round_began: int | None = None

    def on_crash(self, event: Event) -> None:
        """Note that a server owes nothing from before."""
        super().on_crash(event)
        self._upset[event.device] = event.time

    def on_pause(self, event: Event) -> None:
        """Note that a server stands still, is slow, or has failed."""
        self._idle.add(event.device)

    on_fail = on_pause

    def on_resume(self, event: Event) -> None:
        """Note that a server goes on."""
        self._idle.discard(event.device)
        self._upset[event.device] = event.time

    def on_swap(self, event: Event) -> None:
        """Note that rounds begin or end."""
        self._all_upset, self._round_began = event.time, None

    def on_round(self, event: Event) -> None:
        """Note a round that has lasted longer than usual: `medium.now` has stood still in it."""
        super().on_round(event)
        if self._is_held_up(event.time):
            self._all_upset = event.time - 1
        self._round_began = event.time

    def holds_at_rest(self) -> bool:
        """Return True: no deadline is missed by servers that repeat what they did in time."""
        return True

    def _is_held_up(self, time: int) -> bool:
        return self._round_began is not None and time - self._round_began > ROUND

    def has_kept_time(self, device: int, since: int, until: int) -> bool:
        """Return whether a server has been running between two times, and its clock was right."""
        return (
            since > max(self._all_upset, self._upset.get(device, -1))
            and device not in self._idle
            and not self.has_own_clocks
            and not self._is_held_up(until)
            and not self.clock_of(device).drift
        )
