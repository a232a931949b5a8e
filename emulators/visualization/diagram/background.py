"""The background of the space-time diagram: times, lanes and their names, and the strip below.

player/src/diagram_ground.ts is its twin.
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import pairwise

from emulators.visualization.diagram.grid import OTHERS, TOP, Grid
from emulators.visualization.diagram.labels import LINE
from emulators.visualization.drawing import Shape, text_width
from emulators.visualization.history import EventIndex, Span

_BUCKET = 0.25
_TICK = 0.5
"""The least room for a round that has a line of its own."""


def ink_of(device: int | None) -> str:
    """Return the color of a device."""
    return "muted" if device is None or device < 0 else f"device {device}"


def stretch(grid: Grid, span: Span) -> tuple[float, float]:
    """Return from where to where a span is seen. What no event has ended yet goes on."""
    end = grid.end_of(span)
    right = grid.x(end) if end < grid.count else grid.x(end - 1) + 2
    if end == grid.count and span.kind in ("ended", "crashed", "partition"):
        right = grid.width
    left = max(grid.left, grid.x(span.start))
    return left, max(left, min(grid.width, right))


def times(grid: Grid, history: EventIndex) -> Iterator[Shape]:
    """Return the time axis. A round that has no room for its word has only its number.

    The last time is always written.
    """
    every = 1 if grid.column >= _TICK or grid.is_fitted else math.ceil(7 / grid.column)
    ticks: list[tuple[float, str]] = []
    for row in grid.rows[::every]:
        if not ticks or ticks[-1][1] != history.times[row]:
            ticks.append((max(grid.left, grid.x(row) - grid.column / 2), history.times[row]))
    free, (last_x, last) = 0.0, ticks[-1] if ticks else (0.0, "")
    reserved = min(last_x + 0.25, grid.width - text_width(last) - 0.2)
    for (x, whole), (after, _) in pairwise([*ticks, (grid.width, "")]):
        is_tight = x + text_width(whole) + 0.5 > after
        if is_tight and x == grid.left and not grid.is_fitted and ticks[1:]:
            continue
        text = whole.removeprefix("round ") if is_tight and free else whole
        start = min(x + 0.25, grid.width - text_width(text) - 0.2)
        if not free and is_tight:
            start = max(0.2, min(start, after - text_width(text) - 0.5))
        if is_written := after == grid.width or free <= start <= reserved - text_width(text) - 0.4:
            free = start + text_width(text) + 0.6
            yield Shape("text", (start, TOP / 2), "muted", text=text)
        if x > grid.left and (is_written or whole.startswith("round")):
            top = 0.3 if is_written and start > x else TOP
            yield Shape("line", (x, top, x, grid.bottom), "lane", width=0.07, dash="dashed")


def lanes(grid: Grid, spans: Sequence[Span], selected: int) -> Iterator[Shape]:
    """Return the lanes, dotted where a device has crashed or ended, and what lasts in them."""
    height = min(1.2, grid.lane / 2)
    for device in grid.lanes:
        y, left = grid.y(device) or 0.0, grid.left
        ink = ink_of(device) if device == selected != OTHERS else "lane"
        for span in (span for span in spans if span.device == device):
            begin, end = stretch(grid, span)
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
    left, right = stretch(grid, span)
    for y in grid.borders(span.partition):
        yield Shape("line", (left, y, right, y), "bad", width=0.13, dash="dashed")
    for one, other in span.partition.cuts if left > grid.left else ():
        if one in grid.lanes and other in grid.lanes:
            ends = left, grid.y(one) or 0.0, left, grid.y(other) or 0.0
            yield Shape("line", ends, "bad", width=0.13, dash="dashed")


def densities(grid: Grid, history: EventIndex) -> Iterator[Shape]:
    """Return how many events each part of a lane has, where there is no room for marks."""
    size = math.ceil(_BUCKET / grid.column)
    edges = range(grid.rows[0] // size * size, grid.rows[-1] + 1, size)
    parts = (history.rows[edge : min(grid.count, edge + size)] for edge in edges)
    counts = [Counter([event.device for event in part]) for part in parts]
    for count in counts:
        count[OTHERS] = count.total() - count[None] - sum(count[lane] for lane in grid.lanes)
    most = max(1, *(count[lane] for count in counts for lane in grid.lanes))
    xs = [max(grid.left, grid.x(edge + (size - 1) / 2)) for edge in edges]
    for device in grid.lanes:
        y = grid.y(device) or 0.0
        half = [0.36 * grid.lane * count[device] / most for count in counts]
        points = [*zip(xs, half, strict=True)]
        outline = [number for x, high in points for number in (x, y - high)]
        outline += [number for x, high in points[::-1] for number in (x, y + high)]
        yield Shape("polygon", tuple(outline), fill=ink_of(device))


def margins(grid: Grid, selected: int) -> Iterator[Shape]:
    """Return the names of the lanes, as many as have room, and the strip."""
    every = math.ceil(1 / grid.lane)
    for device, name in [*zip(grid.lanes, grid.names, strict=True)][::every]:
        y = grid.y(device) or 0.0
        if device == selected != OTHERS:
            yield Shape("box", (0.2, y - 0.75, grid.left - 0.6, 1.5, 0.3), "text")
        at = grid.left - 0.7, y
        yield Shape("text", at, ink_of(device), "", name, device != OTHERS, "end", grid.name_size)
    if grid.strip:
        yield from strip(grid.strip, grid.bottom + 0.25, grid.width)


def strip(lines: Sequence[str], top: float, width: float) -> Iterator[Shape]:
    """Return some lines of text on a gray ground."""
    area = 0.4, top, width - 0.8, LINE * len(lines) + 0.4, 0.35
    yield Shape("box", area, fill="line", opacity=0.55)
    for number, line in enumerate(lines):
        yield Shape("text", (1.0, top + 0.2 + LINE * (number + 0.5)), "text", text=line)
