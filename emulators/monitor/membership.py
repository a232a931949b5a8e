"""What one process knows about the others."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from math import inf


@dataclass
class PeerState:
    """State of another process as this one knows it.

    `deaf`: frames may not reach it yet.
    """

    not_subscribed: bool = False
    last_heard: float | None = None
    incarnation: int | None = None
    is_dead: bool = False
    has_left: bool = False

    @property
    def uses_this_library(self) -> bool:
        """Whether the process uses this implementation, not another one."""
        return self.incarnation is not None


class Membership:
    """Table of the other processes in the group: which are alive, silent or gone.

    `detection` seconds without a sign make one silent. `presume` seconds make it gone; None never.
    """

    def __init__(
        self, me: int, number: int, detection: float, presume: float | None, deaf: bool = False
    ) -> None:
        self._all = {index: PeerState(deaf) for index in range(number) if index != me}
        self._detection = detection
        self._presume = presume

    def __getitem__(self, index: int) -> PeerState:
        return self._all[index]

    def __iter__(self) -> Iterator[int]:
        return iter(self._all)

    def mark_heard(self, index: int, now: float) -> None:
        """Note that a frame of a process has arrived, so that it is alive."""
        peer = self._all[index]
        peer.last_heard, peer.is_dead = now, peer.has_left

    def update_incarnation(self, index: int, incarnation: int) -> bool:
        """Note that a process has started again; return whether its earlier life has ended."""
        peer = self._all[index]
        before, peer.incarnation = peer.incarnation, incarnation
        if before is None or before == incarnation:
            return False
        peer.is_dead = peer.has_left = False
        return True

    def mark_left(self, index: int) -> None:
        """Note that a process has left the group for ever."""
        self._all[index].is_dead = self._all[index].has_left = True

    def presume_silent_dead(self, now: float) -> list[int]:
        """Return the processes that are taken for crashed after a long silence."""
        found = []
        for index, peer in self._all.items():
            silence = 0.0 if peer.last_heard is None else now - peer.last_heard
            if self._presume is not None and not peer.is_dead and silence > self._presume:
                peer.is_dead = True
                found.append(index)
        return found

    def all_answered(self) -> bool:
        """Return whether all processes have answered and use this implementation."""
        return all(peer.uses_this_library for peer in self._all.values())

    def members(self) -> list[int]:
        """Return the processes of this implementation that are not gone."""
        return [
            index
            for index, peer in self._all.items()
            if peer.uses_this_library and not peer.is_dead
        ]

    def alive(self, now: float) -> list[int]:
        """Return the members that were heard lately."""
        return [index for index in self.members() if self._audible(index, now)]

    def silent_since(self, index: int | None) -> float:
        """Return when one of ours was last heard; infinity for any other, and for this process."""
        peer = None if index is None else self._all.get(index)
        return (
            inf
            if peer is None or not peer.uses_this_library or peer.last_heard is None
            else peer.last_heard
        )

    def _audible(self, index: int, now: float) -> bool:
        heard = self._all[index].last_heard
        return heard is not None and now - heard <= self._detection

    def may_receive_token(self, index: int, now: float) -> bool:
        """Return whether it is safe to send the token to a process."""
        peer = self._all[index]
        return not peer.is_dead and (
            self._audible(index, now) if peer.uses_this_library else not peer.not_subscribed
        )

    def is_foreign(self, index: int) -> bool:
        """Return whether a process of another implementation is connected."""
        peer = self._all.get(index, PeerState())
        return peer.last_heard is not None and not peer.uses_this_library and not peer.is_dead
