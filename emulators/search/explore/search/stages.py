"""Decides which runs a breadth-first search gives up because they are too slow to reach a stage.

The level at which a ``--stage`` condition first holds becomes its *move limit*. A run that has not
reached the stage within that many moves is not continued.

A fault is a move too, so with that rule alone, hardly any run with a fault would be in time. In
particular, a message can be duplicated only while it is in transit, so none that was received
before the stage could be repeated after it. Each fault therefore earns its run some extra moves.
"""

from __future__ import annotations

from collections.abc import Iterator

from emulators.search.explore.search.global_states import TransitionSystem
from emulators.search.explore.search.transition_table import FIELD_BITS, FIELD_MASK
from emulators.support.base.phrases import plural

EXTRA_MOVES_PER_FAULT = 2
"""One move is for the fault itself. The other is for what it entails: the copy of a message is
received, a lost one is sent again, or a restarted device begins to run."""


class StageFilter:
    """Finds the move limit of each stage, and drops the states that have missed one."""

    def __init__(self, system: TransitionSystem, allows_early_timeouts: bool) -> None:
        self._system = system
        conditions = system.monitors.observed_states.conditions
        self._stages = [condition.text for condition in conditions if condition.role == "stage"]
        # An early timeout needs extra moves like a fault. But a state does not count its timeouts,
        # and a run may have endlessly many, so every run gets the moves for one of them.
        self._moves_for_timeout = EXTRA_MOVES_PER_FAULT if allows_early_timeouts else 0
        self.move_limits: list[int] = []
        """For each stage reached so far, the moves in which a run without faults must reach it."""

    def filter_level(self, frontier: list[int], moves: int) -> list[int]:
        """Return the packed states in `frontier` from which the search should continue.

        `moves` is the depth of this level. A stage that is reached for the first time gets its move
        limit here. A state is kept if it has reached every such stage, or still has moves left to
        reach its next one.
        """
        if not self._stages:
            return frontier
        shift = self._system.table.monitor_shift
        stages_reached = self._system.monitors.stages  # by the state of the monitors
        stage_counts = [stages_reached[(state >> shift) & FIELD_MASK] for state in frontier]
        highest_count = max(stage_counts, default=0)
        while len(self.move_limits) < highest_count:
            self.move_limits.append(moves + self._moves_for_timeout)
        return [
            state
            for state, stage_count in zip(frontier, stage_counts, strict=True)
            if stage_count == len(self.move_limits) or moves < self._limit_for(state, stage_count)
        ]

    def _limit_for(self, state: int, stage_index: int) -> int:
        """Return the move limit of a stage, with the extra moves for the faults before `state`."""
        system = self._system
        context = state >> (system.table.monitor_shift + FIELD_BITS)
        faults_left, _ = system.contexts.by_number[context]
        fault_count = sum(system.program.faults) - sum(faults_left)
        return self.move_limits[stage_index] + EXTRA_MOVES_PER_FAULT * fault_count

    def describe_limits(self) -> Iterator[str]:
        """Yield a line for each stage that was reached, which says what runs were given up."""
        extra = ""
        if self._system.program.faults:
            extra = f", plus {EXTRA_MOVES_PER_FAULT} for each fault,"
        for text, limit in zip(self._stages, self.move_limits, strict=False):
            yield f"gave up runs that take more than {plural(limit, 'move')}{extra} to reach {text}"
