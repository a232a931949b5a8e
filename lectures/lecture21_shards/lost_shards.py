"""The property that no shard is lost on its way to the next owner.

A message can be lost, and a group can crash after any send. So whenever a group sends or waits,
each shard has to be in an attribute of some group. A program may keep it in any attribute and in
any form, so a shard counts as lost only if there is no text that could be a part of it.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from emulators.api.lectures import Event, about, frozen, parts, peek
from lectures.lecture21_shards.groups import GroupProperty, GroupState
from lectures.lecture21_shards.picture import read_shards
from lectures.lecture21_shards.store import shard_of

if TYPE_CHECKING:
    from emulators.api.lectures import RunView

_MAX_DEPTH = 50
_MAX_WORD_LENGTH = 12


def _collect_texts(group: object) -> dict[str, frozenset[str]]:
    """Return the texts in each attribute of a group, apart from the shards that it serves."""
    attributes = dict(peek.own_attributes(group))
    if shards := peek.attribute(group, "shards", dict):
        attributes["shards"] = [shards[shard] for shard in shards.keys() - read_shards(group)]
    texts = {}
    for name, value in attributes.items():
        content = parts(frozen(value, depth=8), _MAX_DEPTH)
        texts[name] = frozenset(str(part) for part in content if isinstance(part, str | bytes))
    return texts


def _may_belong_to(text: str, values: dict[str, str]) -> bool:
    """Return whether a text has one of some keys or their values, or might encode them."""
    is_word = len(text) <= _MAX_WORD_LENGTH and (text.isalnum() or not text)
    return not is_word or text in values or any(value in text for value in values.values())


class NoShardLost(GroupProperty):
    """Some group always has each shard."""

    events_only = True
    safety = True
    prefix_closed = True

    def __init__(self) -> None:
        super().__init__()
        self.texts: dict[int, dict[str, frozenset[str]]] = {}  # by group and attribute
        self.moving: dict[int, dict[str, str]] = {}  # the values of each shard that nobody serves
        # For the report: by shard, where it was last kept, and who has last received it.
        self._locations: dict[int, about.Subject] = {}
        self._receipts: dict[int, Event] = {}

    def check_change(self, group: int, before: GroupState, now: GroupState) -> None:
        """Note which shards nobody serves, and what else the group has."""
        self.texts[group] = self.summary(group, _collect_texts)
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
            if any(part in values.values() for part in event.envelope.carried()):
                self._receipts[shard] = event

    def end(self, run: RunView) -> None:
        """Check the state that the last turn has left."""
        self._check_shards()

    def _check_shards(self) -> None:
        for shard, values in self.moving.items():
            locations = [
                about.value(group, name)
                for group, attributes in self.texts.items()
                for name, texts in attributes.items()
                if any(_may_belong_to(text, values) for text in texts)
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
