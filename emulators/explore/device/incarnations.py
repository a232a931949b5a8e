"""What a device takes over a restart in a search: its stable storage, and what is counted of it.

Each state of the automaton, and each send, has the number of the `IncarnationStart` that would follow a restart
there. The history of a restarted device therefore starts at its restart. With restarts,
`receive_all()` takes its messages in single steps, and no transition continues past a wait.
"""

from __future__ import annotations

from collections.abc import Hashable
from typing import Any, NamedTuple

from emulators.explore.device.code_analysis import NotComparable
from emulators.explore.device.fingerprint import fingerprint

RESTART_POINT = "stored"
"""Kind of the output before each send of a device that may restart: the life it would then get."""


class IncarnationStart(NamedTuple):
    """The beginning of a device's life after a restart.

    `stable` has copies of the attributes that survive. Its entries into the critical section, the
    numbers of its messages and its clock go on.
    """

    stable: dict[str, Any]
    work_count: int
    sent_count: int
    time: int


class IncarnationTable:
    """Numbers the lives of one device, from 1: equal ones have the same number. 0 is the first."""

    def __init__(self) -> None:
        self._numbers: dict[Hashable, int] = {}
        self.by_number: list[IncarnationStart | None] = [None]

    def number_of(self, life: IncarnationStart, origin: Hashable) -> int:
        """Return the number of a life; its `origin` identifies one that cannot be compared."""
        try:
            key: Hashable = fingerprint(life, ())
        except NotComparable:
            key = ("opaque", origin)
        number = self._numbers.setdefault(key, len(self.by_number))
        if number == len(self.by_number):
            self.by_number.append(life)
        return number
