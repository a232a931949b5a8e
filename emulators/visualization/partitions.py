"""Partitions as a picture has them: all that are in force at once, as one with one name."""

from __future__ import annotations

import itertools
from collections.abc import Sequence
from functools import lru_cache

from msgspec import Struct

from emulators.scenarios.actions import combine_partitions
from emulators.visualization.tiles import room_for

Groups = tuple[tuple[int, ...], ...]
_WIDEST_NAME = 19.0


class Partition(Struct, frozen=True):
    """The `groups` between which no message passes, and the links that are cut besides.

    A device that is in no group reaches all.
    """

    groups: Groups = ()
    cuts: Groups = ()

    def __bool__(self) -> bool:
        return bool(self.groups or self.cuts)

    @property
    def group_indices(self) -> dict[int, int]:
        """The number of the group of each device that is in one."""
        return {device: at for at, group in enumerate(self.groups) for device in group}

    def sort_by_group(self, devices: Sequence[int]) -> tuple[int, ...]:
        """Return devices group by group; those that are in none come last."""
        sides = self.group_indices
        return tuple(sorted(devices, key=lambda device: sides.get(device, len(self.groups))))

    def format_name(self, labels: Sequence[str]) -> str:
        """Return what it is called, as in ``partition 1 2 | 0 3 4``; a long one by its sizes."""
        if len({*labels}) < len(labels):
            labels = [*map(str, range(len(labels)))]
        if not self.groups:
            links = ", ".join(f"{labels[one]}–{labels[other]}" for one, other in self.cuts)
            ways = [f"cut link{'s' * (len(self.cuts) > 1)} {links}", f"{len(self.cuts)} cut links"]
        else:
            ways = [
                "partition " + " | ".join(" ".join(labels[at] for at in g) for g in self.groups),
                f"partition of {' | '.join(str(len(group)) for group in self.groups)} devices",
                f"partition into {len(self.groups)} groups",
            ]
        return next((way for way in ways if room_for(way, True) <= _WIDEST_NAME), ways[-1])


@lru_cache(maxsize=64)
def combine_splits(splits: tuple[Groups, ...], devices: int) -> Partition:
    """Return what some partitions and cut links make together among so many devices.

    Groups of consecutive devices keep their order; of others the smallest comes first.
    """
    groups = combine_partitions(splits)
    if len(groups) < 2 or sum(map(len, groups)) == 2 < devices:
        groups = []
    if any(group[-1] - group[0] >= len(group) for group in groups):
        groups.sort(key=len)
    sides = {device: at for at, group in enumerate(groups) for device in group}
    cuts = {
        (min(one, other), max(one, other))
        for split in (splits if len(splits) > 1 or not groups else ())
        for left, right in itertools.combinations(split, 2)
        for one, other in itertools.product(left, right)
        if sides.get(one) == sides.get(other)
    }
    return Partition(tuple(map(tuple, groups)), tuple(sorted(cuts)))


def parse_split(text: str) -> Groups:
    """Return the groups in the text of an event, such as ``0 1 | 2``."""
    sides = (side.split() for side in text.split("|"))
    return tuple(tuple(int(word) for word in side if word.isdecimal()) for side in sides)
