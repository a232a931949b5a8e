"""The property that no shard is lost on its way to the next owner.

A message can be lost, and a group can crash after any send. So whenever a group sends or waits,
each shard has to be in an attribute of some group. A program may keep it in any attribute and in
any form, so a shard counts as lost only if no attribute could hold a part of it.
"""

from __future__ import annotations

from collections import deque
from dataclasses import is_dataclass
from types import MethodType
from typing import TYPE_CHECKING

from emulators.api.lectures import Event, about, peek
from emulators.api.students import Medium
from lectures.lecture21_shards.groups import GroupProperty, GroupState
from lectures.lecture21_shards.picture import read_shards
from lectures.lecture21_shards.store import shard_of

if TYPE_CHECKING:
    from emulators.api.lectures import RunView

_MAX_WORD_LENGTH = 12

_Words = frozenset[str] | None
"""The words in a value, or None if it has something else that could hide a shard."""


def _collect_words(value: object, group: object) -> _Words:
    """Return the words in a value, without following references back to its group or medium."""
    words = set()
    seen = {id(group)}
    pending = [value]
    while pending:
        part = pending.pop()
        if id(part) in seen or isinstance(part, int | float | type | Medium | None):
            continue
        seen.add(id(part))
        if isinstance(part, str):
            if part and not (part.isalnum() and len(part) <= _MAX_WORD_LENGTH):
                return None  # It might be an encoding, such as JSON.
            words.add(part)
        elif isinstance(part, dict):
            pending += [*part.keys(), *part.values()]
        elif isinstance(part, list | tuple | set | frozenset | deque):
            pending += part
        elif isinstance(part, MethodType):
            pending.append(part.__self__)
        elif is_dataclass(part) or peek.is_of_student(type(part)):
            pending += peek.variables_of(part).values()
        else:
            return None  # We cannot see into bytes, a closure or an object of a library.
    return frozenset(words)


def _read_attributes(group: object) -> dict[str, _Words]:
    """Return the words in each attribute of a group, apart from the shards that it serves."""
    attributes = dict(peek.own_attributes(group))
    if shards := peek.attribute(group, "shards", dict):
        attributes["shards"] = [shards[shard] for shard in shards.keys() - read_shards(group)]
    return {name: _collect_words(value, group) for name, value in attributes.items()}


def _may_hold(words: _Words, values: dict[str, str]) -> bool:
    """Return whether an attribute with these words may hold one of a shard's keys or values."""
    if words is None or not words.isdisjoint(values):
        return True
    return any(value in word for value in values.values() for word in words)


class NoShardLost(GroupProperty):
    """Some group always has each shard."""

    events_only = True
    safety = True
    prefix_closed = True

    def __init__(self) -> None:
        super().__init__()
        self.words: dict[int, dict[str, _Words]] = {}  # by group and attribute
        self.moving: dict[int, dict[str, str]] = {}  # the values of each shard that nobody serves
        # For the report: by shard, where it was last kept, and who has last received it.
        self._locations: dict[int, about.Subject] = {}
        self._receipts: dict[int, Event] = {}

    def check_change(self, group: int, before: GroupState, now: GroupState) -> None:
        """Note which shards nobody serves, and what else the group has."""
        self.words[group] = self.summary(group, _read_attributes)
        for shard in now.shards:
            self.moving.pop(shard, None)
        for shard in before.shards - now.shards:
            values = {key: value for key, value in before.values.items() if shard_of(key) == shard}
            if values and not any(shard in state.shards for state in self.groups.values()):
                self.moving[shard] = values
                self._locations[shard] = about.value(group, "shards", shard)
                self._receipts.pop(shard, None)

    def on_send(self, event: Event) -> None:
        """Check the state in which the sender may crash."""
        self._check_shards()

    def on_receive(self, event: Event) -> None:
        """Check the state that the previous turn has left, and note which shards arrive."""
        self._check_shards()
        super().on_receive(event)
        for shard, values in self.moving.items():
            texts = {part for part in event.envelope.carried() if isinstance(part, str)}
            if not texts.isdisjoint(values.values()):
                self._receipts[shard] = event

    def end(self, run: RunView) -> None:
        """Check the state that the last turn has left."""
        self._check_shards()

    def _check_shards(self) -> None:
        for shard, values in self.moving.items():
            locations = [
                about.value(group, name)
                for group, attributes in self.words.items()
                for name, words in attributes.items()
                if _may_hold(words, values)
            ]
            if locations:
                self._locations[shard] = locations[0]
                continue
            location = self._locations[shard]
            turn = self.latest_turn(location.device)
            reason = f"no group has shard {shard}: device {location.device} has lost its copy"
            if receipt := self._receipts.get(shard):
                reason += f", and device {receipt.device} has not kept the one that it received"
                self.violated(reason, receipt, *turn, about=[about.ignored(receipt), location])
            else:
                self.violated(f"{reason} before another has stored it", *turn, about=location)
