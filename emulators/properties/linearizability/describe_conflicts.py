"""Words for operations that fit no order: one sentence, and a timeline for the terminal."""

from __future__ import annotations

import textwrap
from collections import defaultdict
from collections.abc import Hashable, Sequence

from emulators.kernel.time_units import ROUND, seconds
from emulators.operations import Invocation
from emulators.properties.linearizability.history import Operation, value_key
from emulators.properties.linearizability.search import is_read_write_register
from emulators.properties.linearizability.sequential_objects import (
    Register,
    SequentialSpecification,
)

_MOST_SHOWN = 30
"""Operations in the timeline of a conflict."""
_WIDTH = 3


def explain(
    conflict: Sequence[Operation],
    specification: SequentialSpecification | None = None,
    in_rounds: bool = True,
    refused: Operation | None = None,
) -> str:
    """Explain why the operations of a conflict have no valid order, in one sentence followed by a
    timeline.

    `in_rounds` shows times as rounds rather than seconds. `refused` is a refused operation that
    would explain the conflict if it had taken effect.
    """
    specification = specification or Register()
    shown = sorted(conflict, key=lambda operation: operation.end or 0)[-_MOST_SHOWN:]
    last, is_whole = shown[-1], len(shown) == len(conflict)
    operations = f"{'these ' * is_whole}{len(conflict):,} operations"
    why = f"no order of {operations} agrees with their times and results"
    if len(conflict) == 1:
        why = f"nothing that came before explains the response that device {last.client} receives"
    misfit = f"{last} of client {last.client} does not fit"
    is_read = last.name == "read" and is_read_write_register(conflict, specification)
    plainly = _wrong_read(last, conflict, specification.initial) if is_read else ""
    if refused is not None:
        call = Invocation(refused.name, refused.argument, refused.key)
        plainly = f"{last} of device {last.client} shows the effect of {call}, "
        plainly += f"which was refused for device {refused.client}"
        shown.append(refused._replace(result="refused"))
    sentence, misfit = (plainly, f"{misfit}: {why}") if plainly else (why, misfit)
    misfit += "" if is_whole else f"; the last {_MOST_SHOWN} operations"
    picture = _timeline(shown, in_rounds)
    return f"{sentence}\n  {misfit}\n{textwrap.indent(picture, '    ')}"


def _wrong_read(read: Operation, conflict: Sequence[Operation], initial: Hashable) -> str:
    """Return what is wrong with a read of a register, or nothing if no simple reason is certain.

    Of two values that are written once, one is newer if an operation with the other has ended
    before an operation with it begins.
    """
    about: defaultdict[Hashable, list[Operation]] = defaultdict(list)
    for operation in [Operation(-1, "write", initial, None, -2, -1), *conflict]:
        if operation.name == "write":
            about[value_key(operation.argument)].append(operation)
        elif operation.end is not None:
            about[value_key(operation.result)].append(operation)
    old = about.pop(value_key(read.result))
    reads = f"device {read.client} reads {read.result}"
    reads += "" if read.key is None else f" for {read.key}"
    if _writes(old) != 1:
        return "" if _writes(old) else f"{reads}, which was never written"
    since = min(operation.end for operation in old if operation.end is not None)
    for new in about.values():
        if _writes(new) == 1 and any(operation.start > since for operation in new):
            for before in new:
                if before.end is not None and before.end < read.start:
                    who = "it" if before.client == read.client else f"device {before.client}"
                    if before.name == "write":
                        return f"{reads} after {who} wrote the newer {before.argument}"
                    return f"{reads} after {who} read the newer {before.result}"
    return ""


def _writes(operations: Sequence[Operation]) -> int:
    return sum(operation.name == "write" for operation in operations)


def _timeline(operations: Sequence[Operation], in_rounds: bool) -> str:
    """Return a picture, as lines of text, that shows when operations begin and end.

    Distances mean nothing.
    """
    places = sorted(
        {place for operation in operations for place in (operation.start, operation.end) if place}
    )
    columns = {place: _WIDTH * number for number, place in enumerate(places)}
    width = _WIDTH * len(places)
    rows = [
        (
            f"client {operation.client}",
            str(operation),
            _bar(operation, columns, width),
            _times(operation, in_rounds),
        )
        for operation in sorted(operations, key=lambda operation: operation.start)
    ]
    widths = [max((len(row[part]) for row in rows), default=0) for part in range(3)]
    return "\n".join(
        "  ".join([*(text.ljust(wide) for text, wide in zip(row, widths, strict=False)), row[3]])
        for row in rows
    )


def _bar(operation: Operation, columns: dict[int, int], width: int) -> str:
    first = columns[operation.start]
    if operation.end is None:
        return " " * first + "|" + "-" * (width - first - 1) + ">"
    return " " * first + "|" + "-" * (columns[operation.end] - first - 1) + "|"


def _times(operation: Operation, in_rounds: bool) -> str:
    began, ended = (
        "?" if time is None else f"{time / ROUND:.1f}" if in_rounds else f"{seconds(time):.2f} s"
        for time in (operation.invoked, operation.returned)
    )
    return f"{'rounds ' * in_rounds}{began} to {ended}"
