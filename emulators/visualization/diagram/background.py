"""The background of the space-time diagram: headings, lanes and their names, and the strip.

player/src/diagram_ground.ts is its twin.
"""

from __future__ import annotations

import math
import re
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from itertools import pairwise
from typing import NamedTuple

from emulators.visualization.diagram.axis import ScrollingAxis
from emulators.visualization.diagram.grid import OTHERS, TOP, Grid
from emulators.visualization.diagram.labels import LINE
from emulators.visualization.diagram.visible import VisibleEvents, ink_of
from emulators.visualization.drawing import Shape, measure_text
from emulators.visualization.history import Span
from emulators.visualization.shapes import Box

_BUCKET = 0.25
"""The least width over which a dense diagram counts events."""
_HEADING_GAP = 0.5
_ROUND = re.compile(r"round [0-9]+")
_DOTS = 1.05
"""The room that the sign of skipped rounds needs."""


class _Heading(NamedTuple):
    left: float
    right: float
    column: int
    text: str


def highlight(visible: VisibleEvents) -> Iterator[Shape]:
    """Return the band behind the points of the current column, or behind the decisive event."""
    grid = visible.grid
    events = visible.history.rows
    if not grid.axis.has(visible.current):
        return
    column = visible.column(visible.current)
    xs = [grid.x(visible.current)]
    if not grid.is_fitted:
        rows = set(visible.rows).intersection(visible.history.columns.rows[column])
        points = (row for row in rows if events[row].device is not None)
        xs += [grid.x(row) for row in points if events[row].kind != "lose"]
    margin = max(0.2, min(1.8, 0.2 * grid.axis.column))
    left = max(grid.left, min(xs) - margin)
    right = min(grid.width, max(xs) + margin)
    yield Shape("box", (left, TOP, right - left, grid.bottom - TOP, 0.45), fill="lit")


def headings(visible: VisibleEvents) -> Iterator[Shape]:
    """Return above each column its round, or the time at which it began, as far as there is room.

    The heading of the current column is always written.
    """
    grid = visible.grid
    history = visible.history
    if grid.strip and grid.strip_box.y < TOP:
        return
    columns = list(grid.axis.columns[:: 1 if grid.is_fitted else math.ceil(2 / grid.axis.column)])
    current = visible.column(visible.current) if grid.axis.has(visible.current) else None
    if current is not None:
        columns.insert(0, current)
    written: dict[str, _Heading] = {}
    for column in columns:
        text = _time_of(visible, column)
        x = grid.axis.x(column)
        is_current = column == current
        if grid.is_fitted:
            x = min(grid.x(row) for row in history.columns.rows[column] if grid.axis.has(row))
        half = measure_text(text, is_current) / 2
        if text in written or (x < grid.left and not is_current) or 2 * half > grid.width:
            continue
        x = max(half + 0.1, min(x, grid.width - half - 0.1))
        is_free = all(
            x + half + _HEADING_GAP < left or right + _HEADING_GAP < x - half
            for left, right, _, _ in written.values()
        )
        if is_free:
            written[text] = _Heading(x - half, x + half, column, text)
            ink = "text" if is_current else "muted"
            yield Shape("text", (x, TOP / 2), ink, text=text, bold=is_current, anchor="middle")
    yield from _skipped_rounds(written.values())


def _time_of(visible: VisibleEvents, column: int) -> str:
    """Return when a column began. A partition before the first round does not count."""
    history = visible.history
    rows = history.columns.rows[column]
    within = (row for row in rows if history.columns.positions[row] >= 0)
    first = next(within, rows[0])
    return history.times[first if first < visible.grid.axis.count else rows[0]]


def _skipped_rounds(written: Iterable[_Heading]) -> Iterator[Shape]:
    """Return dots between two headings if rounds without a column lie between them."""
    rounds = sorted(heading for heading in written if _ROUND.fullmatch(heading.text))
    for before, after in pairwise(rounds):
        elapsed = int(after.text.split()[1]) - int(before.text.split()[1])
        if elapsed > after.column - before.column and after.left - before.right > _DOTS:
            at = (before.right + after.left) / 2, TOP / 2
            yield Shape("text", at, "muted", text="…", anchor="middle")


def lanes(visible: VisibleEvents) -> Iterator[Shape]:
    """Return the lanes, dotted where a device has crashed or ended, and its critical sections."""
    grid = visible.grid
    height = min(0.9, grid.spacing / 2)
    for device in grid.lanes:
        y = grid.y(device) or 0.0
        left = grid.left
        ink = ink_of(device) if device == visible.choices.device != OTHERS else "lane"
        for span in (span for span in visible.spans if span.device == device):
            begin, end = grid.extent(span)
            if span.kind == "inside":
                area = begin, y - height / 2, max(0.1, end - begin), height, 0.35
                yield Shape("box", area, fill="inside", opacity=0.45)
            elif span.kind in ("crashed", "ended"):
                dots = "bad" if span.kind == "crashed" else ink
                yield Shape("line", (left, y, max(left, begin), y), ink, width=0.12)
                yield Shape("line", (begin, y, end, y), dots, width=0.12, dash="dotted")
                left = max(left, end)
        if left < grid.width:
            width = 0.45 if device == OTHERS else 0.12
            yield Shape("line", (left, y, grid.width, y), ink, width=width)


def partition(grid: Grid, span: Span) -> Iterator[Shape]:
    """Return a line between the groups of a partition, and one across each link as it is cut."""
    left, right = grid.extent(span)
    for y in grid.borders(span.partition):
        yield Shape("line", (left, y, right, y), "bad", width=0.13, dash="dashed")
    for first, second in span.partition.cuts:
        if left > grid.left and first in grid.lanes and second in grid.lanes:
            ends = left, grid.y(first) or 0.0, left, grid.y(second) or 0.0
            yield Shape("line", ends, "bad", width=0.13, dash="dashed")


def densities(visible: VisibleEvents, axis: ScrollingAxis) -> Iterator[Shape]:
    """Return how many events each part of a lane has, where there is no room for all of them."""
    grid = visible.grid
    events = visible.history.rows
    size = math.ceil(_BUCKET / axis.column)
    end = axis.columns[-1] + 1
    xs = []
    counts = []
    for start in range(axis.columns[0] // size * size, end, size):
        stop = min(end, start + size)
        # Counting the rows from one column's first to another's is much faster than collecting
        # them, and differs only by the few that have joined an older column.
        first = visible.history.columns.rows[start][0]
        last = visible.history.columns.rows[stop][0] if stop < axis.total else axis.count
        count = Counter([event.device for event in events[first:last]])
        count[OTHERS] = count.total() - count[None] - sum(count[lane] for lane in grid.lanes)
        for position in (start, stop - 0.4) if size == 1 else ((start + stop) / 2,):
            xs.append(max(grid.left, min(grid.width, axis.x(position))))
            counts.append(count)
    highest = max(1, *(count[lane] for count in counts for lane in grid.lanes))
    reach = min(1.2, 0.36 * grid.spacing)
    for device in grid.lanes:
        y = grid.y(device) or 0.0
        points = [(x, reach * count[device] / highest) for x, count in zip(xs, counts, strict=True)]
        outline = [number for x, half in points for number in (x, y - half)]
        outline += [number for x, half in reversed(points) for number in (x, y + half)]
        yield Shape("polygon", tuple(outline), fill=ink_of(device), opacity=0.4)


def names(grid: Grid, selected: int) -> Iterator[Shape]:
    """Return the names of the lanes, as many as have room."""
    for index in range(0, len(grid.names), math.ceil(LINE / grid.spacing)):
        device = grid.lanes[index]
        y = grid.y(device) or 0.0
        if device == selected != OTHERS:
            yield Shape("box", (0.2, y - 0.75, grid.left - 0.6, 1.5, 0.3), "text")
        at = (grid.left - 0.7, y)
        ink = ink_of(device)
        is_bold = device != OTHERS
        yield Shape("text", at, ink, "", grid.names[index], is_bold, "end", grid.name_size)


def strip(lines: Sequence[str], box: Box) -> Iterator[Shape]:
    """Return some lines of text on a gray ground."""
    if lines:
        yield Shape("box", (*box, 0.35), fill="line", opacity=0.55)
    for number, line in enumerate(lines):
        yield Shape("text", (box.x + 0.6, box.y + 0.2 + LINE * (number + 0.5)), "text", text=line)
