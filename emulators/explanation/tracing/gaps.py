"""The gaps in the history of a long run, and what may still be concluded across them.

Nobody has seen the values in a gap, but it is known which statements each device has executed
there. That is enough to tell whether something from before the gap may have been superseded.
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Iterator, Mapping, Sequence

from emulators.events.snapshots import is_whole
from emulators.explanation.tracing.executions import Execution, Write
from emulators.explanation.tracing.statements import Statement


class Gaps:
    """The parts of a run that were not traced. It is false if there are none."""

    def __init__(self) -> None:
        self._ends: list[int] = []  # the number of the first execution after each gap
        self._statements: list[Mapping[int | None, set[Statement]]] = []

    def __bool__(self) -> bool:
        return bool(self._ends)

    def add(self, end: int, statements: Mapping[int | None, set[Statement]]) -> None:
        """Add a gap that ends before the execution `end`, with the statements of each device."""
        self._ends.append(end)
        self._statements.append(statements)

    def _untraced(self, device: int | None, since: int, before: int) -> Iterator[set[Statement]]:
        """Yield the statements of a device in each gap between the executions with two numbers."""
        first = bisect_right(self._ends, since)
        last = bisect_right(self._ends, before)
        for statements in self._statements[first:last]:
            if device in statements:
                yield statements[device]

    def is_superseded(self, earlier: Execution, later: Execution) -> bool:
        """Return whether a gap has repeated an execution, or has bound its variables anew."""
        gaps = self._untraced(later.cause.device, earlier.number, later.number)
        return any(_supersedes(other, earlier.statement) for gap in gaps for other in gap)

    def drop_superseded(self, earlier: Sequence[Execution], later: Execution) -> list[Execution]:
        """Return those of some executions, given the latest first, that are not superseded."""
        if not self or not earlier:
            return list(earlier)
        remaining = []
        untraced: set[Statement] = set()
        before = later.number
        for execution in earlier:
            untraced.update(*self._untraced(later.cause.device, execution.number, before))
            before = execution.number
            if not any(_supersedes(other, execution.statement) for other in untraced):
                remaining.append(execution)
        return remaining

    def is_last_write(self, write: Write, reader: Execution, key: object) -> bool:
        """Return whether a write from before a gap is certainly what an execution reads now.

        `key` is the attribute or the item that it reads, or None for a whole collection.
        """
        if write.current_value() != write.new:
            return False
        if key == write.key and is_whole(write.new):
            return True
        # The snapshots show only a part of what is read, and the rest may have changed.
        written = {effect for effect in write.execution.statement.effects if _is_change(effect)}
        gaps = self._untraced(reader.cause.device, write.execution.number, reader.number)
        return all(written.isdisjoint(other.effects) for gap in gaps for other in gap)


def _supersedes(statement: Statement, earlier: Statement) -> bool:
    if statement is earlier:
        return True
    if statement.function is not earlier.function:
        return False
    return any(name in statement.bound_names for name in earlier.bound_names)


def _is_change(effect: str) -> bool:
    """Return whether an effect is a change of one attribute or variable."""
    return not effect.endswith("()") and effect != "=self"
