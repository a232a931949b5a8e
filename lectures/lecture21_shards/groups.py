"""The base class of the properties that follow the attributes of the groups.

A group is inspected before each of its sends, so it may be seen in the middle of a turn. Between
two inspections, it may have done several things, such as a write and a move.
"""

from __future__ import annotations

from collections.abc import Hashable
from typing import NamedTuple

from emulators.api.lectures import Envelope, Event, Property, frozen, peek
from lectures.lecture21_shards.picture import read_locks, read_shards


class GroupState(NamedTuple):
    """What a group had when it was last inspected. A crash does not change it."""

    number: int
    shards: frozenset[int]
    values: dict[str, str]
    locks: dict[str, Hashable]
    """For each locked key, the attempt that holds it, or None if the group does not say."""


def _read_group(group: object) -> GroupState:
    shards = read_shards(group)
    values: dict[str, object] = {key: shard[key] for shard in shards.values() for key in shard}
    holders = peek.attribute(group, "locks", dict) or {}
    return GroupState(
        number=peek.attribute(group, "number", int) or 0,
        shards=frozenset(shards),
        values={key: value for key, value in values.items() if isinstance(value, str)},
        locks={key: frozen(holders.get(key)) for key in read_locks(group)},
    )


class GroupProperty(Property):
    """Keeps the latest state of each group, and calls `check_change` when one has changed."""

    def __init__(self) -> None:
        super().__init__()
        self.groups: dict[int, GroupState] = {}
        self._turns: dict[int, Event] = {}  # only for the report, so a search may skip them

    def on_receive(self, event: Event) -> None:
        """Note that a turn begins."""
        self._turns[event.device] = event

    on_restart = on_receive

    def latest_turn(self, group: int | None) -> list[Event]:
        """Return the event that began a group's latest turn, if any. It dates a violation."""
        return [event for device, event in self._turns.items() if device == group]

    def is_between_groups(self, message: Envelope) -> bool:
        """Return whether a message goes from one group to another."""
        ends = {message.sender, message.destination}
        return len(ends & self.groups.keys()) == 2

    def on_change(self, event: Event) -> None:
        """Record the new state of a group, and check the step that has led to it."""
        group = event.device
        if not 0 < group < self.number_of_devices - 2:
            return
        now = self.summary(group, _read_group)
        before = self.groups.get(group, now)
        self.groups[group] = now
        self.check_change(group, before, now)

    def check_change(self, group: int, before: GroupState, now: GroupState) -> None:
        """Check a change of a group, which may concern only its other attributes."""
        raise NotImplementedError
