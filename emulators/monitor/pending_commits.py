"""Changes that wait for a majority to have a copy."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from dataclasses import dataclass
from math import inf

from emulators.monitor.protocol_actions import Ticket


@dataclass
class _Commit:
    """A change of the shared state that waits for copies on other processes."""

    ticket: Ticket
    number: int
    at: float


class PendingCommits:
    """Changes of one process, until a majority of the members has a copy."""

    def __init__(self) -> None:
        self._open: list[_Commit] = []
        self._copies: dict[int, int] = {}  # member -> our entry in LN of its copy

    def __bool__(self) -> bool:
        return bool(self._open)

    def add(self, ticket: Ticket, number: int, now: float) -> None:
        """Add a change that waits for copies."""
        self._open.append(_Commit(ticket, number, now))

    def record_acknowledgement(self, index: int, number: int) -> None:
        """Note that a process has a copy of all changes up to a number."""
        self._copies[index] = max(number, self._copies.get(index, 0))

    def forget(self, index: int) -> None:
        """Forget the copies of a process that has ended."""
        self._copies.pop(index, None)

    def pop_replicated(self, members: Collection[int]) -> Iterator[Ticket]:
        """Remove and return the changes of which a majority has a copy."""
        while self._open:
            number = self._open[0].number
            copies = 1 + sum(self._copies.get(index, -1) >= number for index in members)
            if copies * 2 <= len(members) + 1:
                return
            yield self._open.pop(0).ticket

    def pop_lost(self, number: int) -> Iterator[Ticket]:
        """Remove and return the changes that a newer token content does not include."""
        for commit in [one for one in self._open if number < one.number]:
            self._open.remove(commit)
            yield commit.ticket

    @property
    def last_sent_time(self) -> float:
        """Time at which a copy of the first change was last sent; infinity if there is none."""
        return self._open[0].at if self._open else inf

    def mark_resent(self, now: float) -> None:
        """Note that copies of all changes are sent again."""
        for commit in self._open:
            commit.at = now
