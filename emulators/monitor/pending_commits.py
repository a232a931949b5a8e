"""Tracks the changes of one process until a majority of the processes has a copy of them.

A change is identified by its number, which is the process's own entry in the token's list LN. These
numbers only grow, so a copy that includes one change also includes all earlier ones.
"""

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
    sent_at: float


class PendingCommits:
    """The changes of one process that are not replicated yet. It is false if there are none."""

    def __init__(self) -> None:
        self._commits: list[_Commit] = []  # the oldest comes first
        self._acknowledged: dict[int, int] = {}  # process -> our newest change in its copy

    def __bool__(self) -> bool:
        return bool(self._commits)

    def add(self, ticket: Ticket, number: int, now: float) -> None:
        """Add the change of a ticket, which waits until a majority has a copy of it.

        `number` is the request number under which the change was made, and `now` the time at which
        its first copy is sent.
        """
        self._commits.append(_Commit(ticket, number, now))

    def record_acknowledgement(self, index: int, number: int) -> None:
        """Record that process `index` has a copy of all changes up to `number`."""
        self._acknowledged[index] = max(number, self._acknowledged.get(index, 0))

    def forget(self, index: int) -> None:
        """Forget the copies of a process that has ended."""
        self._acknowledged.pop(index, None)

    def pop_replicated(self, members: Collection[int]) -> Iterator[Ticket]:
        """Remove the changes of which a majority has a copy, and yield their tickets.

        The group consists of this process and the other processes in `members`.
        """
        group_size = len(members) + 1
        while self._commits:
            oldest = self._commits[0]
            # The default of -1 is below the number of every change.
            replicas = [
                index for index in members if self._acknowledged.get(index, -1) >= oldest.number
            ]
            copy_count = len(replicas) + 1  # this process has a copy too
            has_majority = 2 * copy_count > group_size
            if not has_majority:
                return
            del self._commits[0]
            yield oldest.ticket

    def pop_lost(self, number: int) -> Iterator[Ticket]:
        """Remove the changes that a newer token lacks, and yield their tickets.

        `number` identifies the last change of this process that the token includes.
        """
        lost_commits = [commit for commit in self._commits if commit.number > number]
        for commit in lost_commits:
            self._commits.remove(commit)
            yield commit.ticket

    @property
    def last_sent_time(self) -> float:
        """When a copy of the oldest pending change was last sent, or infinity if there is none."""
        return self._commits[0].sent_at if self._commits else inf

    def mark_resent(self, now: float) -> None:
        """Record that a copy of all pending changes has been sent again."""
        for commit in self._commits:
            commit.sent_at = now
