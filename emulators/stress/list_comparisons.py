"""Constellations: how devices' lists compare, whatever is in them.

Devices that are to agree on a sequence keep it in a list. The mistakes that take longest to find
need lists that contradict each other, so walks go on from the constellations with most discord.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence
from itertools import count
from typing import Any, NamedTuple

from emulators.inspection.attributes import variables_of
from emulators.stress.device_changes import safe_equals


class ListComparison(NamedTuple):
    """How a list compares with those of the same name at other devices.

    It `has_lost_items` if it has been longer. Of those that contradict it, `newer_conflicts` end in an item that
    came up later than its own last one, and `outdated_conflicts` in an earlier one, although they are longer.
    Which `device` it is matters only where both holds.
    """

    name: str
    device: int | None
    has_lost_items: bool
    newer_conflicts: int
    outdated_conflicts: int

    @property
    def conflict_score(self) -> int:
        """How much it conflicts with them, from 0 to 4."""
        if not self.outdated_conflicts:
            return int(self.newer_conflicts > 0)
        return 4 if self.has_lost_items else 1 + self.outdated_conflicts


class ListComparisons(frozenset[ListComparison]):
    """The standings that the lists of some devices have at one moment."""

    __slots__ = ()

    @property
    def conflict_score(self) -> int:
        """The greatest discord of its lists."""
        return max((standing.conflict_score for standing in self), default=0)


class ListHistory:
    """Follows the lists of the devices of a run: those that are `stable`, or else all."""

    def __init__(self) -> None:
        self._longest: dict[tuple[int, str], int] = defaultdict(int)
        self._last: dict[tuple[int, str], list[Any]] = {}
        self._items: dict[tuple[str, int], list[tuple[Any, int]]] = defaultdict(list)
        """By the name of a list and a place in it: which items it has held, and since when."""
        self._moments = count()

    def note(self, device: Any) -> None:
        """Note the lists of a device as they are now."""
        for name, items in _lists(device).items():
            key = device._id, name
            before = self._last.get(key, [])
            if not safe_equals(before, items):
                for place in range(_common(before, items), len(items)):
                    self._since(name, items, place)
                self._last[key] = items.copy()
                self._longest[key] = max(self._longest[key], len(items))

    def _since(self, name: str, items: list[Any], place: int) -> int:
        """Return when an item was first seen in its place, at any device."""
        known, item = self._items[name, place], items[place]
        for other, moment in known:
            if other is item or safe_equals(other, item):
                return moment
        known.append((item, next(self._moments)))
        return known[-1][1]

    def has_lost_items(self, device: Any) -> bool:
        """Return whether a list of a device has been longer than it is."""
        lists = _lists(device).items()
        return any(len(items) < self._longest[device._id, name] for name, items in lists)

    def compare(self, devices: Sequence[Any]) -> ListComparisons:
        """Return how the lists of some devices compare now."""
        kept = {device._id: _lists(device) for device in devices}
        return ListComparisons(
            self._standing(index, name, items, [lists.get(name, []) for lists in kept.values()])
            for index, own in kept.items()
            for name, items in own.items()
        )

    def _standing(
        self, index: int, name: str, own: list[Any], lists: list[list[Any]]
    ) -> ListComparison:
        newer = outdated = 0
        for other in lists:
            if _common(own, other) < min(len(own), len(other)):
                theirs, mine = (self._since(name, items, len(items) - 1) for items in (other, own))
                is_newer = theirs > mine
                newer += is_newer
                outdated += not is_newer and len(other) > len(own)
        has_lost = len(own) < self._longest[index, name]
        device = index if has_lost and outdated else None
        return ListComparison(name, device, has_lost, min(newer, 1), min(outdated, 2))


def _common(first: list[Any], second: list[Any]) -> int:
    """Return how many items two lists begin with alike."""
    pairs = enumerate(zip(first, second, strict=False))
    differing = (
        at for at, (mine, other) in pairs if not (mine is other or safe_equals(mine, other))
    )
    return next(differing, min(len(first), len(second)))


def _lists(device: Any) -> dict[str, list[Any]]:
    own, names = variables_of(device), getattr(device, "stable", None)
    names = names if names and isinstance(names, (list, tuple)) else own
    return {name: own[name] for name in names if type(own.get(name)) is list}
