"""Turns one step of a run into the shapes of its space-time diagram, and resolves clicks on them.

web/player/src/diagram.ts does the same for the HTML page, and must produce the same shapes.
"""

from __future__ import annotations

import math

from emulators.views.visualization.description import Step, is_step_row
from emulators.views.visualization.diagram import background, events, fans
from emulators.views.visualization.diagram.arrow_shapes import draw_arrows
from emulators.views.visualization.diagram.arrows import ArrowLine, lay_out_arrows
from emulators.views.visualization.diagram.axis import ScrollingAxis
from emulators.views.visualization.diagram.event_labels import EventLabeler
from emulators.views.visualization.diagram.grid import HEADING_HEIGHT, Grid
from emulators.views.visualization.diagram.labels import LabelPlacer, Obstacle
from emulators.views.visualization.diagram.message_labels import MessageLabeler
from emulators.views.visualization.diagram.visible import DiagramChoices, VisibleEvents
from emulators.views.visualization.drawing import Shape
from emulators.views.visualization.history import IN_TRANSIT, EventIndex
from emulators.views.visualization.shapes import Box, Point, distance_to_line

__all__ = ["Diagram", "DiagramChoices"]

_CLICK_RADIUS = 0.5
"""How far from a point or an arrow a click still hits it."""
_TIP_TO_HEAD_CENTER = 0.3
_LABEL_AREA_MARGIN = 0.1


class Diagram:
    """The space-time diagram of one step.

    - `shapes` is everything to paint, from back to front.
    - `mesh` is the slice of `shapes` that a painter can cache: the many received messages of a
      crowded diagram.
    - `lines` are the arrows, and `message_labels` their labels.
    - `points` and `bars` map rows to the points of events and to the boxes of operations.

    A diagram that `is_dense` has only a few arrows and points, and no bars.
    """

    def __init__(
        self, history: EventIndex, step: Step, grid: Grid, choices: DiagramChoices
    ) -> None:
        self.grid = grid
        self.is_dense = grid.axis.is_dense
        self._history = history

        visible = VisibleEvents(history, step, grid, choices)
        self.lines = lay_out_arrows(visible)
        self.points = events.locate_events(visible, self.lines)
        bars = events.lay_out_bars(visible)
        self.bars = {row: bar.box for row, bar in events.index_bars_by_row(bars).items()}
        cuts = events.locate_cuts(visible)
        self._fanned_arrows = fans.collect_arrows_by_column(visible)

        # Drawing tells the placer what labels must avoid, so the labels have to come last.
        left = grid.left + _LABEL_AREA_MARGIN
        width = grid.width - left - _LABEL_AREA_MARGIN
        self.labels = LabelPlacer(Box(left, HEADING_HEIGHT, width, grid.bottom - HEADING_HEIGHT))
        self.shapes: list[Shape] = []
        self._draw_background(visible)
        self._draw_events(visible, cuts, bars)

        message_labeler = MessageLabeler(visible, self.labels, self.lines)
        EventLabeler(visible, self.labels, self.points, bars, message_labeler).write_all(cuts)
        self.message_labels = message_labeler.placed_labels
        for column, arrows in self._fanned_arrows.items():
            self.labels.add(fans.build_count_label(visible, column, arrows))
        self.shapes += self.labels.shapes
        self.shapes += background.draw_lane_names(grid, choices.device)
        self.shapes += background.draw_strip(grid.strip, grid.strip_box)

    def _draw_background(self, visible: VisibleEvents) -> None:
        """Add everything that lies behind the events, and discourage labels from covering it."""
        grid = self.grid
        self.shapes += background.draw_highlight(visible, self.points)
        self.shapes += background.draw_headings(visible)
        for device in grid.lanes:
            self.shapes += background.draw_lane(visible, device)
        for span in visible.partitions:
            self.shapes += background.draw_group_bands(grid, span)
            for line in background.draw_partition(grid, span):
                self.shapes.append(line)
                start_x, start_y, end_x, end_y = line.at
                start = Point(start_x, start_y)
                end = Point(end_x, end_y)
                self.labels.obstacles.append(Obstacle(start, end))
        for column, arrows in self._fanned_arrows.items():
            self.shapes += fans.draw_fans(visible, column, arrows)
        if isinstance(grid.axis, ScrollingAxis) and grid.axis.is_dense and not self._fanned_arrows:
            self.shapes += background.draw_densities(visible, grid.axis)
        for y in grid.lane_ys.values():
            self.labels.obstacles.append(Obstacle(Point(0, y), Point(grid.width, y)))

    def _draw_events(
        self, visible: VisibleEvents, cuts: events.Cuts, bars: list[events.OperationBar]
    ) -> None:
        """Add snapshots, operations, arrows and markers, from back to front, and set `mesh`."""
        for cut_points in cuts.values():
            self.shapes += events.draw_cut(self.grid, cut_points, self.labels)
        for bar in bars:
            self.shapes.append(events.draw_bar(bar))
            self.labels.occupied_boxes.append(bar.box)

        mesh, foreground = draw_arrows(visible, self.lines, self.labels)
        self.mesh = slice(len(self.shapes), len(self.shapes) + len(mesh))
        self.shapes += mesh + foreground

        for point, rows in events.group_rows_by_point(self.points).items():
            self.shapes += events.draw_point(visible, point, rows, self.labels)

    # -- clicks

    def find_rows_at(self, point: Point) -> list[int]:
        """Return the rows of the events that a click can refer to, the most likely first.

        A point takes precedence over an operation's bar, and a bar over an arrow. A click on an
        arrow refers to the event at its nearer end.
        """
        event_point = self._find_event_point_near(point)
        if event_point is not None:
            rows = [row for row, other in self.points.items() if other == event_point]
            # The event that a step is about comes before those that merely accompany it.
            return sorted(rows, key=lambda row: not is_step_row(self._history.rows[row]))

        bar_rows = [row for row, box in self.bars.items() if box.contains(point)]
        if bar_rows:
            return bar_rows

        line = self.find_line_at(point)
        if line is None:
            return []
        is_near_tip = math.dist(point, line.tip) < math.dist(point, line.tail)
        if is_near_tip and line.fate != IN_TRANSIT and line.arrow.end is not None:
            return [line.arrow.end]
        return [line.arrow.start]

    def find_row_at(self, point: Point) -> int | None:
        """Return the row of the event that a click most likely refers to, or None."""
        rows = self.find_rows_at(point)
        return rows[0] if rows else None

    def find_message_at(self, point: Point) -> int:
        """Return the number of the message whose arrow or label is at a point.

        Return 0 if there is none, or if the point is on an event or on an operation's bar.
        """
        if self._find_event_point_near(point) is not None:
            return 0
        if any(box.contains(point) for box in self.bars.values()):
            return 0
        for label in self.message_labels:
            if label.box.contains(point):
                return label.message
        line = self.find_line_at(point)
        return 0 if line is None else line.arrow.message

    def find_line_at(self, point: Point) -> ArrowLine | None:
        """Return the nearest arrow that a click at a point hits, or None."""
        nearest = min(self.lines, key=lambda line: _measure_distance(point, line), default=None)
        if nearest is None or _measure_distance(point, nearest) > _CLICK_RADIUS:
            return None
        return nearest

    def find_messages_in_transit_at(self, point: Point) -> list[int]:
        """Return the numbers of the messages in transit whose arrowheads are at a point."""
        if self._find_event_point_near(point) is not None:
            return []
        messages = []
        for line in self.lines:
            if line.fate == IN_TRANSIT:
                head = line.tip.move_towards(line.tail, _TIP_TO_HEAD_CENTER)
                if math.dist(point, head) <= _CLICK_RADIUS:
                    messages.append(line.arrow.message)
        return messages

    def _find_event_point_near(self, click: Point) -> Point | None:
        nearest = min(self.points.values(), key=lambda point: math.dist(point, click), default=None)
        if nearest is None or math.dist(nearest, click) > _CLICK_RADIUS:
            return None
        return nearest


def _measure_distance(point: Point, line: ArrowLine) -> float:
    """Return the distance from a point to an arrow, treating an arc as two straight halves."""
    to_first_half = distance_to_line(point, line.tail, line.middle)
    to_second_half = distance_to_line(point, line.tip, line.middle)
    return min(to_first_half, to_second_half)
