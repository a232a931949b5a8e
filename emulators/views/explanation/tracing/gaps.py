"""The gaps in the history of a long run, and what can still be concluded across them.

The values in a gap are unknown, but the statements that each device executed there are known. That
is enough to tell whether an execution or a write from before the gap may be out of date. An
execution is *superseded* if a gap has run its statement again, or assigned one of its variables.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Mapping, Sequence

from emulators.engine.events.snapshots import is_whole
from emulators.views.explanation.tracing.executions import Execution, Write
from emulators.views.explanation.tracing.statements import Statement


class Gaps:
    """The parts of a run that were not traced. An instance is false if there are none."""

    def __init__(self) -> None:
        self._ends: list[int] = []  # the number of the first execution after each gap
        self._statements: list[Mapping[int | None, set[Statement]]] = []  # for each gap, by device

    def __bool__(self) -> bool:
        return bool(self._ends)

    def add(self, end: int, statements: Mapping[int | None, set[Statement]]) -> None:
        """Add a gap before execution number `end`, with the statements each device ran in it."""
        self._ends.append(end)
        self._statements.append(statements)

    def is_superseded(self, earlier: Execution, later: Execution) -> bool:
        """Return whether a gap between two executions has superseded the earlier one."""
        return not self.drop_superseded([earlier], later)

    def drop_superseded(self, earlier: Sequence[Execution], later: Execution) -> list[Execution]:
        """Return the `earlier` executions that are still up to date when `later` runs.

        `earlier` must have the latest execution first, so that each gap is read only once.
        """
        if not self:
            return list(earlier)
        valid_executions = []
        gap_statements: set[Statement] = set()
        end = later.number
        for execution in earlier:
            gap_statements |= self._collect_untraced(later.cause.device, execution.number, end)
            end = execution.number
            if not any(_supersedes(statement, execution.statement) for statement in gap_statements):
                valid_executions.append(execution)
        return valid_executions

    def is_last_write(self, write: Write, reader: Execution, key: object) -> bool:
        """Return whether a write from before a gap is certainly the one that `reader` sees.

        `key` is the attribute or the item that is read, or None for a whole collection.
        """
        if write.take_snapshot() != write.new:
            return False
        if key == write.key and is_whole(write.new):
            return True
        # The snapshots show only a part of what is read, and the rest may have changed.
        changes = {effect for effect in write.execution.statement.effects if _is_change(effect)}
        device = reader.cause.device
        gap_statements = self._collect_untraced(device, write.execution.number, reader.number)
        return all(changes.isdisjoint(statement.effects) for statement in gap_statements)

    def _collect_untraced(self, device: int | None, start: int, end: int) -> set[Statement]:
        """Return the statements that a device ran in the gaps between two execution numbers."""
        first_gap = bisect_right(self._ends, start)
        end_gap = bisect_right(self._ends, end)
        gap_statements: set[Statement] = set()
        for by_device in self._statements[first_gap:end_gap]:
            gap_statements.update(by_device.get(device, ()))
        return gap_statements


def _supersedes(statement: Statement, earlier: Statement) -> bool:
    if statement is earlier:
        return True
    if statement.function is not earlier.function:
        return False
    return any(name in statement.bound_names for name in earlier.bound_names)


def _is_change(effect: str) -> bool:
    """Return whether one of a statement's `effects` changes a particular attribute or variable."""
    is_call = effect.endswith("()")
    # Every change of an attribute of `self` also has the effect "=self".
    return not is_call and effect != "=self"
