"""Network partitions as the diagrams show them.

A run can have several partitions and cut links at the same time, each of which is a *split*. The
diagrams show their combined effect as one `Partition` with one name.
"""

from __future__ import annotations

import itertools
from collections.abc import Iterable, Mapping, Sequence
from functools import lru_cache

from msgspec import Struct

from emulators.engine.scenarios.actions import combine_partitions
from emulators.views.visualization.description import EventRow
from emulators.views.visualization.drawing import Shape, get_device_color
from emulators.views.visualization.tiles import measure_rounded

Groups = tuple[tuple[int, ...], ...]
"""Groups of devices, given by their indices."""
_MAX_NAME_WIDTH = 19.0
_MAX_BAND_HEIGHT = 4.0


class Partition(Struct, frozen=True):
    """The `groups` between which no message passes, and the links that are cut in addition.

    A device that is in no group can reach all others. Each of the `cuts` is a pair of devices.
    """

    groups: Groups = ()
    cuts: Groups = ()

    def __bool__(self) -> bool:
        return bool(self.groups or self.cuts)

    @property
    def group_indices(self) -> dict[int, int]:
        """For each device that is in a group, the index of that group."""
        return {device: index for index, group in enumerate(self.groups) for device in group}

    def omit_devices(self, devices: Sequence[int]) -> Partition:
        """Return the partition without some devices, except where they make up a whole group."""
        groups = []
        for group in self.groups:
            remaining_devices = tuple(device for device in group if device not in devices)
            groups.append(remaining_devices or group)
        return Partition(tuple(groups), self.cuts)

    def format_name(self, labels: Sequence[str]) -> str:
        """Return a name such as ``partition 1 2 | 0 3 4``, or a summary if that is too wide.

        `labels` are those of all devices. If they are ambiguous, the name uses indices instead.
        """
        if len(set(labels)) < len(labels):
            labels = [str(index) for index in range(len(labels))]
        # The most detailed name comes first.
        if self.groups:
            members = [" ".join(labels[device] for device in group) for group in self.groups]
            sizes = [str(len(group)) for group in self.groups]
            names = [
                f"partition {' | '.join(members)}",
                f"partition of {' | '.join(sizes)} devices",
                f"partition into {len(self.groups)} groups",
            ]
        else:
            noun = "cut links" if len(self.cuts) > 1 else "cut link"
            links = ", ".join(f"{labels[first]}–{labels[second]}" for first, second in self.cuts)
            names = [f"{noun} {links}", f"{len(self.cuts)} cut links"]

        for name in names:
            if measure_rounded(name, bold=True) <= _MAX_NAME_WIDTH:
                return name
        return names[-1]


@lru_cache(maxsize=64)
def combine_splits(splits: tuple[Groups, ...], device_count: int) -> Partition:
    """Return the combined effect of all partitions and cut links that are in force."""
    groups = _find_groups(splits, device_count)
    if groups and len(splits) == 1:
        return Partition(groups)
    return Partition(groups, _find_cuts(splits, Partition(groups).group_indices))


def _find_groups(splits: Sequence[Groups], device_count: int) -> Groups:
    """Return the groups that the splits isolate from each other, in the order of their display.

    Groups of consecutive devices keep their order. Otherwise the smallest group comes first.
    """
    groups = combine_partitions(splits)
    member_count = sum(len(group) for group in groups)
    are_cut_links = all(sum(map(len, split)) == 2 for split in splits)
    if len(groups) < 2 or (are_cut_links and member_count < device_count):
        return ()  # Cut links make no partition while some device reaches both sides.
    # Each group is sorted, so it has no holes if its ends are close enough together.
    are_consecutive = all(group[-1] - group[0] < len(group) for group in groups)
    if not are_consecutive:
        groups.sort(key=len)
    return tuple(tuple(group) for group in groups)


def _find_cuts(splits: Iterable[Groups], group_indices: dict[int, int]) -> Groups:
    """Return the pairs of devices that a split separates, although no group border does."""
    cuts = set()
    for split in splits:
        for left_side, right_side in itertools.combinations(split, 2):
            for first, second in itertools.product(left_side, right_side):
                if group_indices.get(first) == group_indices.get(second):
                    cuts.add((min(first, second), max(first, second)))
    return tuple(sorted(cuts))


def are_in_different_groups(first: int, second: int, group_indices: Mapping[int, int]) -> bool:
    """Return whether two devices are in different groups. One without a group reaches all."""
    if first not in group_indices or second not in group_indices:
        return False
    return group_indices[first] != group_indices[second]


def draw_group_band(group: int, left: float, right: float, y: float, pitch: float) -> Shape:
    """Tint a row or a lane in the color of its group, whose members need not be neighbors."""
    height = min(pitch, _MAX_BAND_HEIGHT)
    bounds = (left, y - height / 2, right - left, height, 0)
    return Shape("box", bounds, fill=get_device_color(group), opacity=0.11)


def is_superseded_heal(rows: Sequence[EventRow], index: int) -> bool:
    """Return whether an event is a heal that another change of the network follows at once.

    Moving a device to the other side, for example, heals one partition and begins another.
    """
    event = rows[index]
    if event.kind != "heal" or index + 1 == len(rows):
        return False
    next_event = rows[index + 1]
    is_simultaneous = (next_event.step, next_event.time) == (event.step, event.time)
    return is_simultaneous and next_event.kind in ("partition", "heal")


def parse_split(text: str) -> Groups:
    """Return the groups in the text of a partition event, such as ``0 1 | 2``."""
    groups = []
    for side in text.split("|"):
        devices = [int(word) for word in side.split() if word.isdecimal()]
        groups.append(tuple(devices))
    return tuple(groups)
