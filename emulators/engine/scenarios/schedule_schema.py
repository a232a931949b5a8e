"""The schemas that detect a damaged schedule of a search in a recording, before anything runs.

The names of the fields below are keys in the file.
"""

from __future__ import annotations

from typing import Annotated

import msgspec

from emulators.support.base.input_limits import MAX_DURATION, MAX_SCHEDULE_STEPS
from emulators.support.base.time_units import ticks

_Count = Annotated[int, msgspec.Meta(ge=0)]
_Fraction = Annotated[float, msgspec.Meta(ge=0, lt=1)]
_Ticks = Annotated[int, msgspec.Meta(ge=0, le=ticks(MAX_DURATION))]
_Channels = list[tuple[_Count, _Count]] | None


class StoredPlan(msgspec.Struct, forbid_unknown_fields=True):
    """The `ScheduleOptions` of the search that found a run: its bounds and fault budgets."""

    bounds: tuple[_Count | None, bool, Annotated[int, msgspec.Meta(ge=1)]]
    losses: _Count = 0
    duplicates: _Count = 0
    crashes: _Count = 0
    moves: _Count | None = None
    where: tuple[_Channels, _Channels, list[_Count] | None] = (None, None, None)
    restarts: _Count = 0
    thread_switches: bool = False
    strict_fifo: bool = False
    is_prefix: bool = False


class StoredTakeover(msgspec.Struct, forbid_unknown_fields=True):
    """A `Takeover`, as the details of its action."""

    plan: StoredPlan
    decisions: tuple[_Count | _Fraction, ...]
    time: _Ticks
    in_rounds: bool
    lost: tuple[_Count, ...]

    def __post_init__(self) -> None:
        # The run has no time limit after a takeover, so nothing else is sure to end it.
        if self.plan.moves is None or self.plan.moves > MAX_SCHEDULE_STEPS:
            raise ValueError(f"a schedule ends after at most {MAX_SCHEDULE_STEPS:,} moves")
