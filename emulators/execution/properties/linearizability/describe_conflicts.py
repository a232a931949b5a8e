"""Explains why some operations have no valid order, in one sentence and a timeline."""

from __future__ import annotations

import textwrap
from collections import defaultdict
from collections.abc import Hashable, Iterable, Sequence

from emulators.engine.events.value_text import format_unquoted
from emulators.execution.properties.linearizability.history import (
    Operation,
    initial_write,
    renumber,
    value_key,
)
from emulators.execution.properties.linearizability.search import is_read_write_register
from emulators.execution.properties.linearizability.sequential_objects import (
    Register,
    SequentialSpecification,
)
from emulators.operations import Invocation
from emulators.support.base.time_units import ROUND, seconds

_MAX_SHOWN = 30
"""The number of operations in the timeline of a conflict."""
_COLUMN_WIDTH = 3
"""The characters between two successive invocations or responses in a timeline."""


def explain(
    conflict: Sequence[Operation],
    specification: SequentialSpecification | None = None,
    in_rounds: bool = True,
    refused: Operation | None = None,
) -> str:
    """Explain why the operations of a conflict have no valid order, in one sentence followed by a
    timeline.

    `in_rounds` shows times as rounds rather than seconds. `refused` is a refused operation that
    would explain the conflict if it had taken effect. Raises `ValueError` if no operation has a
    response, as in the empty conflict of a linearizable history.
    """
    specification = specification or Register()
    if all(operation.end is None for operation in conflict):
        raise ValueError("there is no conflict to explain: no operation has a response")
    if refused is None:
        conflict, _ = renumber(conflict)
    else:
        (*conflict, refused), _ = renumber([*conflict, refused])
    # Pending operations sort first, so the last one has the response that does not fit.
    in_order_of_response = sorted(conflict, key=lambda operation: operation.end or 0)
    timeline_operations = in_order_of_response[-_MAX_SHOWN:]
    last = timeline_operations[-1]

    specific_reason = ""
    if refused is not None:
        call = Invocation(refused.name, refused.argument, refused.key)
        specific_reason = (
            f"{last} of device {last.client} shows the effect of {call}, "
            f"which was refused for device {refused.client}"
        )
        timeline_operations.append(refused._replace(result="refused"))
    elif last.name == "read" and is_read_write_register(conflict, specification):
        specific_reason = _describe_wrong_read(last, conflict, specification.initial)
    general_reason = _describe_conflict(last, len(conflict))

    headline = specific_reason or general_reason
    caption = f"{last} of client {last.client} does not fit"
    if specific_reason:
        caption += f": {general_reason}"
    if len(conflict) > _MAX_SHOWN:
        caption += f"; the last {_MAX_SHOWN} operations"
    timeline = textwrap.indent(_draw_timeline(timeline_operations, in_rounds), "    ")
    return f"{headline}\n  {caption}\n{timeline}"


def _describe_conflict(last: Operation, count: int) -> str:
    """Return a generic reason why `count` operations have no valid order.

    `last` is the operation whose response came last.
    """
    if count == 1:
        return f"nothing that came before explains the response that device {last.client} receives"
    operations = f"{count:,} operations"
    if count <= _MAX_SHOWN:
        operations = f"these {operations}"
    return f"no order of {operations} agrees with their times and results"


def _describe_wrong_read(read: Operation, conflict: Sequence[Operation], initial: Hashable) -> str:
    """Say that a read of a register returns an unwritten or a stale value.

    Return an empty string if neither is certain.
    """
    # Group the writes and the completed reads by the value written or read.
    operations_by_value: defaultdict[Hashable, list[Operation]] = defaultdict(list)
    for operation in [initial_write(initial), *conflict]:
        if operation.name == "write":
            operations_by_value[value_key(operation.argument)].append(operation)
        elif operation.end is not None:
            operations_by_value[value_key(operation.result)].append(operation)

    same_value = operations_by_value.pop(value_key(read.result))
    text = f"device {read.client} reads {format_unquoted(read.result)}"
    if read.key is not None:
        text += f" for {format_unquoted(read.key)}"
    write_count = _count_writes(same_value)
    if write_count == 0:
        return f"{text}, which was never written"
    if write_count > 1:
        return ""
    newer = _find_newer_operation(read, same_value, operations_by_value.values())
    if newer is None:
        return ""
    actor = "it" if newer.client == read.client else f"device {newer.client}"
    if newer.name == "write":
        return f"{text} after {actor} wrote the newer {format_unquoted(newer.argument)}"
    return f"{text} after {actor} read the newer {format_unquoted(newer.result)}"


def _find_newer_operation(
    read: Operation, same_value: list[Operation], other_values: Iterable[list[Operation]]
) -> Operation | None:
    """Return an operation on a newer value that ended before `read` began, which makes it stale.

    `same_value` has the operations on the value that was read, and `other_values` has a list for
    each other value. Of two values that are each written once, the second is newer if an operation
    on the first has ended before an operation on the second begins.
    """
    first_end = min(operation.end for operation in same_value if operation.end is not None)
    for group in other_values:
        if _count_writes(group) == 1 and any(operation.start > first_end for operation in group):
            for operation in group:
                if operation.end is not None and operation.end < read.start:
                    return operation
    return None


def _count_writes(operations: Sequence[Operation]) -> int:
    return sum(operation.name == "write" for operation in operations)


def _draw_timeline(operations: Sequence[Operation], in_rounds: bool) -> str:
    """Return a text diagram with one row for each operation, and a bar for its duration.

    The bars show only the order of invocations and responses. Their lengths mean nothing.
    """
    positions = {
        position
        for operation in operations
        for position in (operation.start, operation.end)
        if position is not None
    }
    columns = {position: _COLUMN_WIDTH * rank for rank, position in enumerate(sorted(positions))}

    by_start = sorted(operations, key=lambda operation: operation.start)
    clients = _pad([f"client {operation.client}" for operation in by_start])
    calls = _pad([str(operation) for operation in by_start])
    bars = _pad([_draw_bar(operation, columns) for operation in by_start])
    times = [_format_times(operation, in_rounds) for operation in by_start]
    return "\n".join("  ".join(row) for row in zip(clients, calls, bars, times, strict=True))


def _pad(cells: list[str]) -> list[str]:
    """Pad the cells of a table column with spaces to the same width."""
    width = max(map(len, cells), default=0)
    return [cell.ljust(width) for cell in cells]


def _draw_bar(operation: Operation, columns: dict[int, int]) -> str:
    """Return ``|---|`` for an operation, or an arrow to the right edge if it is pending.

    `columns` maps the position of each invocation and response to its column in the timeline.
    """
    left = columns[operation.start]
    if operation.end is None:
        right = _COLUMN_WIDTH * len(columns)
        tip = ">"
    else:
        right = columns[operation.end]
        tip = "|"
    return " " * left + "|" + "-" * (right - left - 1) + tip


def _format_times(operation: Operation, in_rounds: bool) -> str:
    """Return when an operation began and ended: ``rounds 1.0 to 3.0`` or ``0.10 s to ?``."""
    began = _format_time(operation.invoked, in_rounds)
    ended = _format_time(operation.returned, in_rounds)
    return f"rounds {began} to {ended}" if in_rounds else f"{began} to {ended}"


def _format_time(ticks: int | None, in_rounds: bool) -> str:
    """Format a time in rounds or in seconds, or as ``?`` if there is none."""
    if ticks is None:
        return "?"
    if in_rounds:
        return f"{ticks / ROUND:.1f}"
    return f"{seconds(ticks):.2f} s"
