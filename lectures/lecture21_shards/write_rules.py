"""The property that the stored values change only as the clients' operations say.

It reads the values in `shards`. A correct program may use those differently, so this is no promise
of the lecture.
"""

from __future__ import annotations

import re

from emulators.api.lectures import Event, about
from lectures.lecture21_shards.groups import GroupProperty, GroupState
from lectures.lecture21_shards.store import INITIAL_VALUES, KEYS, shard_of


class WriteRules(GroupProperty):
    """Only operations change a value, each once."""

    # A value keeps its first letter wherever it is swapped to, and only ever gets longer. So a
    # write can be checked without knowing the order of the operations.
    events_only = True

    def __init__(self) -> None:
        super().__init__()
        self.values = dict(INITIAL_VALUES)
        self.longest = {value: value for value in INITIAL_VALUES.values()}  # by first letter
        # For each key, what clients have asked for and has not been seen to happen.
        self.digits: dict[str, list[str]] = {key: [] for key in KEYS}
        self.swaps = dict.fromkeys(KEYS, 0)

    def on_invoke(self, event: Event) -> None:
        """Allow one more write of each key of an append or a swap."""
        name, _, _ = event.subject
        verb, *keys = re.findall(r"\w+", name)
        digits = keys.pop() if verb == "append" else ""
        for key in keys:
            self.digits[key].extend(digits)
            if verb == "swap":
                self.swaps[key] += 1

    def check_change(self, group: int, before: GroupState, now: GroupState) -> None:
        """Check each value that the group has written, or has got with a shard."""
        for key, new in now.values.items():
            old = self.values[key]
            is_known = new == before.values.get(key) and key not in before.locks
            # The value of a locked key may be tentative.
            if new == old or is_known or key in now.locks:
                continue
            if not self._use_up_operations(key, old, new):
                self._report(group, key, old, new)
            self.values[key] = new
            self.longest[new[:1]] = new

    def _use_up_operations(self, key: str, old: str, new: str) -> bool:
        """Strike off the operations that change a key from `old` to `new`, or return False."""
        if new.startswith(old):
            for digit in new.removeprefix(old):
                if digit not in self.digits[key]:
                    return False
                self.digits[key].remove(digit)
            return True
        longest = self.longest.get(new[:1])
        if longest is None or new[:1] == old[:1] or not new.startswith(longest):
            return False
        self.swaps[key] -= 1
        return self.swaps[key] >= 0

    def _report(self, group: int, key: str, old: str, new: str) -> None:
        if old.startswith(new):
            reason = f"device {group} sets key {key} back from {old} to {new}"
        else:
            reason = (
                f"device {group} changes key {key} from {old} to {new}, "
                "but no operation that has yet to take effect does that"
            )
        stored = about.value(group, "shards", shard_of(key), "values", key)
        self.violated(reason, *self.latest_turn(group), about=stored)
