"""A medium whose ``receive_all()`` keeps the state space of a search small.

The ordinary `Medium` receives the messages one by one, so the search could let other devices act
between any two of them. `BatchMedium` takes them in a single step instead.
"""

from __future__ import annotations

from typing import Any

from emulators.Medium import CallMedium, Medium
from emulators.search.explore.device.isolated_device import IsolatedDevice


class BatchMedium(Medium):
    """Medium that receives all messages in one step, for searches that observe no receives."""

    _emulator: IsolatedDevice

    def receive_all(self) -> Any:
        """Return all messages that have arrived, which may be none.

        The result is a list. If the caller loops directly over it, it may be a `LazyInbox`.
        """
        return self._emulator.receive_all()


class BatchCallMedium(CallMedium, BatchMedium):
    """A `BatchMedium` for exercise files that call `id()` as a method."""
