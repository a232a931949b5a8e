"""The space-time diagram as shapes: a lane for each device, an arrow for each message.

player/src/diagram.ts is its twin.
"""

from __future__ import annotations

import math

from emulators.visualization.description import Step, is_step_row
from emulators.visualization.diagram import background, events
from emulators.visualization.diagram.annotations import Annotations
from emulators.visualization.diagram.arrows import Line, draw_arrows, lines_of
from emulators.visualization.diagram.axis import ScrollingAxis
from emulators.visualization.diagram.grid import TOP, Grid
from emulators.visualization.diagram.labels import Labels, Obstacle
from emulators.visualization.diagram.visible import Choices, VisibleEvents
from emulators.visualization.drawing import Shape
from emulators.visualization.history import FLYING, EventIndex
from emulators.visualization.shapes import Box, Point, distance_to_line

__all__ = ["Choices", "Diagram"]

_REACH = 0.5
"""How far from a point or an arrow a click still means it."""
_COVERING_A_LANE = 1.5
_COVERING_A_PARTITION = 0.4


class Diagram:
    """The `shapes` of a step in a grid, and what is where.

    `lines` are its arrows. `spots` has the points of its events, and `bars` the boxes of its
    operations, both by row. A diagram that `is_dense` has only a few of them. `mesh` is the slice
    of the shapes that a painter can cache: the many received messages of a crowded diagram.
    """

    def __init__(self, history: EventIndex, step: Step, grid: Grid, choices: Choices) -> None:
        self.grid = grid
        self.is_dense = grid.axis.is_dense
        self._history = history
        visible = VisibleEvents(history, step, grid, choices)
        self.lines = lines_of(visible)
        self.spots = events.spots_of(visible, self.lines)
        bars = events.bars_of(visible)
        self.bars = {row: bar.box for bar in bars for row in bar.rows}
        cuts = events.cuts_of(visible)

        left = grid.left + 0.1
        self.labels = Labels(Box(left, TOP, grid.width - left - 0.1, grid.bottom - TOP))
        self.shapes = self._background(visible)
        for points in cuts.values():
            self.shapes += events.draw_cut(visible, points, self.labels)
        for bar in bars:
            self.shapes.append(events.draw_bar(bar))
            self.labels.taken.append(bar.box)
        mesh, arrows = draw_arrows(visible, self.lines, self.labels)
        self.mesh = slice(len(self.shapes), len(self.shapes) + len(mesh))
        self.shapes += mesh + arrows
        for point, rows in events.rows_by_point(self.spots).items():
            self.shapes += events.draw_point(visible, point, rows, self.labels)

        annotations = Annotations(visible, self.labels, self.lines, self.spots, bars)
        annotations.write(cuts)
        self._message_labels = annotations.messages
        self.shapes += self.labels.leaders + self.labels.shapes
        self.shapes += background.names(grid, choices.device)
        self.shapes += background.strip(grid.strip, grid.strip_box)

    def _background(self, visible: VisibleEvents) -> list[Shape]:
        grid = self.grid
        shapes = list(background.highlight(visible))
        shapes += background.headings(visible)
        shapes += background.lanes(visible)
        for span in visible.partitions:
            for line in background.partition(grid, span):
                shapes.append(line)
                ends = Point(*line.at[:2]), Point(*line.at[2:])
                self.labels.obstacles.append(Obstacle(*ends, _COVERING_A_PARTITION))
        if isinstance(grid.axis, ScrollingAxis) and grid.axis.is_dense:
            shapes += background.densities(visible, grid.axis)
        for device in grid.lanes:
            y = grid.y(device) or 0.0
            lane = Obstacle(Point(0, y), Point(grid.width, y), _COVERING_A_LANE)
            self.labels.obstacles.append(lane)
        return shapes

    def rows_at(self, point: Point) -> list[int]:
        """Return the events that a click at a point can mean, the likeliest first.

        These are all that share the nearest point, or else the operation there, or else the nearer
        end of the arrow there.
        """
        if nearest := self._spot_at(point):
            rows = [row for row, spot in self.spots.items() if spot == nearest]
            return sorted(rows, key=lambda row: not is_step_row(self._history.rows[row]))
        if rows := [row for row, box in self.bars.items() if Box(*point, 0, 0).is_inside(box)]:
            return rows
        line = self.line_at(point)
        if line is None:
            return []
        is_near_tip = math.dist(point, line.tip) < math.dist(point, line.tail)
        if is_near_tip and line.fate != FLYING and line.arrow.end is not None:
            return [line.arrow.end]
        return [line.arrow.start]

    def row_at(self, point: Point) -> int | None:
        """Return the event that a click at a point most likely means, or None."""
        return next(iter(self.rows_at(point)), None)

    def message_at(self, point: Point) -> int:
        """Return the number of the message whose arrow or label is at a point, or 0 at an event."""
        spot = Box(*point, 0, 0)
        if self._spot_at(point) or any(map(spot.is_inside, self.bars.values())):
            return 0
        for box, arrow in self._message_labels:
            if spot.is_inside(box):
                return arrow.message
        line = self.line_at(point)
        return 0 if line is None else line.arrow.message

    def line_at(self, point: Point) -> Line | None:
        """Return the arrow at a point, or None."""

        def distance(line: Line) -> float:
            return min(distance_to_line(point, end, line.middle) for end in (line.tail, line.tip))

        line = min(self.lines, key=distance, default=None)
        return line if line is not None and distance(line) <= _REACH else None

    def in_transit_at(self, point: Point) -> list[int]:
        """Return the numbers of the messages in transit whose heads are at a point."""
        if self._spot_at(point):
            return []
        flying = (line for line in self.lines if line.fate == FLYING)
        heads = ((line, line.tip.move_towards(line.tail, 0.3)) for line in flying)
        return [line.arrow.message for line, head in heads if math.dist(point, head) <= _REACH]

    def _spot_at(self, point: Point) -> Point | None:
        spot = min(self.spots.values(), key=lambda spot: math.dist(spot, point), default=None)
        return spot if spot is not None and math.dist(spot, point) <= _REACH else None
