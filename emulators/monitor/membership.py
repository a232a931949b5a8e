"""What one process of a monitor knows about the others: which are alive, silent or dead.

A member is a process that uses this library and is not dead. A foreign process is a third-party
program that knows only requests and tokens. It sends no heartbeats, so it may be silent and still
have the token. Only the optional timeout `presume` takes its silence for death.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from math import inf


@dataclass
class PeerState:
    """What this process knows about another one."""

    not_subscribed: bool = False
    """Whether the process has yet to subscribe, so that our frames may not reach it."""
    last_heard: float | None = None
    incarnation: int | None = None
    """A number that changes whenever the process restarts. Third-party programs have none."""
    is_dead: bool = False
    has_left: bool = False
    """Whether it has said goodbye."""

    @property
    def uses_this_library(self) -> bool:
        """Whether the process is known to use this library rather than another implementation."""
        return self.incarnation is not None


class Membership:
    """The state of all the other processes, by index, as process `me` of `number` sees it."""

    def __init__(
        self, me: int, number: int, detection: float, presume: float | None, deaf: bool = False
    ) -> None:
        """Track the peers of process `me`, in a group of `number` processes.

        A process counts as silent after `detection` seconds without a frame, and as dead after
        `presume` seconds, unless that is None. With `deaf`, our frames are not assumed to reach a
        process until it has subscribed to them.
        """
        self._peers = {
            index: PeerState(not_subscribed=deaf) for index in range(number) if index != me
        }
        self._silence_timeout = detection
        self._death_timeout = presume

    def __getitem__(self, index: int) -> PeerState:
        return self._peers[index]

    def __iter__(self) -> Iterator[int]:
        return iter(self._peers)

    def mark_heard(self, index: int, now: float) -> None:
        """Record that a frame has arrived from a process.

        A process that was taken for dead counts as alive again, unless it has left the group.
        """
        peer = self._peers[index]
        peer.last_heard = now
        peer.is_dead = peer.has_left

    def update_incarnation(self, index: int, incarnation: int) -> bool:
        """Record the incarnation that a process announces. Return whether it has restarted."""
        peer = self._peers[index]
        has_restarted = peer.incarnation is not None and peer.incarnation != incarnation
        peer.incarnation = incarnation
        if has_restarted:
            peer.is_dead = False
            peer.has_left = False
        return has_restarted

    def mark_left(self, index: int) -> None:
        """Record that a process has left the group for good."""
        peer = self._peers[index]
        peer.is_dead = True
        peer.has_left = True

    def presume_silent_dead(self, now: float) -> list[int]:
        """Mark the processes as dead that have been silent for too long, and return them."""
        if self._death_timeout is None:
            return []
        newly_dead = []
        for index, peer in self._peers.items():
            silence = 0.0 if peer.last_heard is None else now - peer.last_heard
            if not peer.is_dead and silence > self._death_timeout:
                peer.is_dead = True
                newly_dead.append(index)
        return newly_dead

    def all_answered(self) -> bool:
        """Return whether all processes have answered, and use this library."""
        return all(peer.uses_this_library for peer in self._peers.values())

    def members(self) -> list[int]:
        """Return the processes that use this library and are not dead."""
        return [
            index
            for index, peer in self._peers.items()
            if peer.uses_this_library and not peer.is_dead
        ]

    def alive(self, now: float) -> list[int]:
        """Return the members that have been heard from recently."""
        return [index for index in self.members() if self._was_heard_recently(index, now)]

    def silent_since(self, index: int | None) -> float:
        """Return the time at which the last frame from process `index` arrived.

        Return infinity if no heartbeats are expected, so that a timeout computed from the result
        never expires. That is the case if `index` is None, is this process, or is a process that is
        not known to use this library.
        """
        peer = None if index is None else self._peers.get(index)
        if peer is None or not peer.uses_this_library or peer.last_heard is None:
            return inf
        return peer.last_heard

    def _was_heard_recently(self, index: int, now: float) -> bool:
        last_heard = self._peers[index].last_heard
        return last_heard is not None and now - last_heard <= self._silence_timeout

    def may_receive_token(self, index: int, now: float) -> bool:
        """Return whether it is safe to send the token to a process."""
        peer = self._peers[index]
        if peer.is_dead:
            return False
        if peer.uses_this_library:
            return self._was_heard_recently(index, now)
        # A third-party program sends no heartbeats, so it is enough that our frames reach it.
        return not peer.not_subscribed

    def is_foreign(self, index: int) -> bool:
        """Return whether a process is a living third-party program that we have heard from."""
        peer = self._peers.get(index)
        if peer is None or peer.is_dead:
            return False
        return peer.last_heard is not None and not peer.uses_this_library
