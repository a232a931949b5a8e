"""What a device keeps across a restart: its stable storage and the search's counters.

An *incarnation* is the life of a device from one start to the next crash. Each automaton state, and
each send, records the number of the incarnation that a restart at that point would begin. So the
history of a restarted device can start at its restart, and earlier incarnations are never replayed.

With restarts, ``receive_all()`` takes its messages one at a time, and no transition continues past
a wait, because the device may crash at any of these points.
"""

from __future__ import annotations

from collections.abc import Hashable
from typing import Any, NamedTuple

from emulators.engine.inspection.code_analysis import NotComparable
from emulators.search.explore.device.fingerprint import fingerprint

RESTART_POINT = "stored"
"""The kind of the output that precedes each send of a device that may restart. Its subject is the
incarnation that a restart at this send would begin."""


class IncarnationStart(NamedTuple):
    """Everything that a restarted device takes over from before its crash."""

    stable: dict[str, Any]
    """Copies of the attributes that survive a crash."""
    work_count: int
    """How often the device has had work for the critical section."""
    sent_count: int
    """How many messages it has sent, so that their serial numbers continue."""
    time: int
    """Its local time in ticks."""


class IncarnationTable:
    """Numbers the distinct ways in which one device can start. Number 0 is its very first start."""

    def __init__(self) -> None:
        self._numbers: dict[Hashable, int] = {}
        self.by_number: list[IncarnationStart | None] = [None]
        """What each incarnation starts with. The very first start has nothing saved, so None."""

    def number_of(self, life: IncarnationStart, origin: Hashable) -> int:
        """Return the number of the incarnation `life`, and add it to the table if it is new.

        If its stable attributes cannot be compared, it is identified by `origin`, the point in
        the device's history at which they were saved.
        """
        try:
            key: Hashable = fingerprint(life, ())
        except NotComparable:
            key = ("opaque", origin)
        if key not in self._numbers:
            self._numbers[key] = len(self.by_number)
            self.by_number.append(life)
        return self._numbers[key]
