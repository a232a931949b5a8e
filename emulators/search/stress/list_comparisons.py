"""Compares the lists of different devices, to recognize states that are worth resuming from.

Devices that must agree on a sequence, such as a log, keep it in a list. The bugs that take longest
to find need lists that contradict each other, so the step adversary prefers to resume from the
states with the strongest conflicts. A comparison ignores what the items are, so that many concrete
states count as the same one.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence
from itertools import count
from typing import Any, NamedTuple

from emulators.engine.inspection.attributes import variables_of
from emulators.search.stress.device_changes import safe_equals
from emulators.support.base.traversal import common_prefix_length


class ListComparison(NamedTuple):
    """How one device's list compares with the lists of the same name at the other devices.

    Two lists *conflict* if neither is a prefix of the other. Of two lists, the newer one is that
    whose last item first appeared later in the run.
    """

    name: str
    """The name of the attribute."""
    device: int | None
    """The index of the device, but only if it has lost items and has outdated conflicts."""
    has_lost_items: bool
    """Whether the list has been longer than it is now."""
    newer_conflicts: int
    """How many conflicting lists are newer, counted up to 1."""
    outdated_conflicts: int
    """How many conflicting lists are longer without being newer, counted up to 2."""

    @property
    def conflict_score(self) -> int:
        """How strongly the list conflicts with the others, from 0 to 4.

        - 0: there is no conflict with a newer or an outdated list.
        - 1: it conflicts with a newer list, but with no outdated one.
        - 2 or 3: it conflicts with one outdated list, or with several.
        - 4: it conflicts with an outdated list, and has also lost items.
        """
        if not self.outdated_conflicts:
            return 1 if self.newer_conflicts else 0
        return 4 if self.has_lost_items else 1 + self.outdated_conflicts


class ListComparisons(frozenset[ListComparison]):
    """The comparisons of all lists of some devices at one time: an abstract state of the run."""

    __slots__ = ()

    @property
    def conflict_score(self) -> int:
        """How strongly the worst list contradicts those of other devices, from 0 to 4."""
        return max((comparison.conflict_score for comparison in self), default=0)


class ListHistory:
    """Follows the lists of the devices through a run, to know their ages and former lengths."""

    def __init__(self) -> None:
        # By device index and attribute name.
        self._max_lengths: dict[tuple[int, str], int] = defaultdict(int)
        self._last_contents: dict[tuple[int, str], list[Any]] = {}
        # By attribute name and list index: each item that has been there, with its timestamp.
        self._seen_items: dict[tuple[str, int], list[tuple[Any, int]]] = defaultdict(list)
        self._timestamps = count()

    def note(self, device: Any) -> None:
        """Record the current contents of a device's lists, and timestamp the items that are new."""
        for name, items in _lists_of(device).items():
            key = (device._id, name)
            previous = self._last_contents.get(key, [])
            if safe_equals(previous, items):
                continue
            for index in range(common_prefix_length(previous, items, _differ), len(items)):
                self._stamp_item(name, index, items[index])
            self._last_contents[key] = items.copy()
            self._max_lengths[key] = max(self._max_lengths[key], len(items))

    def _stamp_item(self, name: str, index: int, item: Any) -> int:
        """Return when an item first appeared at this index of any list of this name.

        An item that is new gets the next timestamp. Items need not be hashable.
        """
        seen_items = self._seen_items[name, index]
        for other, timestamp in seen_items:
            if other is item or safe_equals(other, item):
                return timestamp
        timestamp = next(self._timestamps)
        seen_items.append((item, timestamp))
        return timestamp

    def has_lost_items(self, device: Any) -> bool:
        """Return whether one of a device's lists has been longer than it is now."""
        return any(
            len(items) < self._max_lengths[device._id, name]
            for name, items in _lists_of(device).items()
        )

    def compare(self, devices: Sequence[Any]) -> ListComparisons:
        """Return how the lists of these devices compare with each other now."""
        lists_by_device = {device._id: _lists_of(device) for device in devices}
        comparisons = []
        for device_index, device_lists in lists_by_device.items():
            for name, items in device_lists.items():
                others = [lists.get(name, []) for lists in lists_by_device.values()]
                comparisons.append(self._compare_list(device_index, name, items, others))
        return ListComparisons(comparisons)

    def _compare_list(
        self, device_index: int, name: str, items: list[Any], others: list[list[Any]]
    ) -> ListComparison:
        """Compare one device's list `items` with the `others` of the same name.

        A conflicting list is newer if its last item first appeared later, and outdated if it is
        longer without being newer. The result caps these counts and usually omits the device, so
        that many concrete states count as the same one.
        """
        newer_count = 0
        outdated_count = 0
        for other in others:
            if common_prefix_length(items, other, _differ) == min(len(items), len(other)):
                continue  # one is a prefix of the other, which is no conflict
            other_timestamp = self._stamp_item(name, len(other) - 1, other[-1])
            timestamp = self._stamp_item(name, len(items) - 1, items[-1])
            if other_timestamp > timestamp:
                newer_count += 1
            elif len(other) > len(items):
                outdated_count += 1
        has_lost_items = len(items) < self._max_lengths[device_index, name]
        return ListComparison(
            name=name,
            device=device_index if has_lost_items and outdated_count else None,
            has_lost_items=has_lost_items,
            newer_conflicts=min(newer_count, 1),
            outdated_conflicts=min(outdated_count, 2),
        )


def _lists_of(device: Any) -> dict[str, list[Any]]:
    """Return a device's list attributes by name.

    If the device names attributes that survive a restart in `stable`, only those are included.
    """
    attributes = variables_of(device)
    stable = getattr(device, "stable", None)
    names = stable if stable and isinstance(stable, (list, tuple)) else attributes
    return {name: attributes[name] for name in names if type(attributes.get(name)) is list}


def _differ(item: object, other: object) -> bool:
    return item is not other and not safe_equals(item, other)
