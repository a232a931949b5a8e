"""Summarizes the messages of a dense diagram: a fan for each broadcast, a count for each column.

web/player/src/diagram_fans.ts does the same for the HTML page.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from emulators.views.visualization.diagram.axis import ScrollingAxis
from emulators.views.visualization.diagram.labels import LabelRequest, LabelStyle
from emulators.views.visualization.diagram.visible import VisibleEvents
from emulators.views.visualization.drawing import Shape, get_device_color
from emulators.views.visualization.history import RECEIVED, Arrow

_MAX_ROWS = 8000
_MAX_SINGLE_LINES = 100
"""If a column has more single messages than this, they are only counted."""
_OPACITY = 0.25
"""The fans of a column share this, so that they are no darker where they overlap."""
_MIN_OPACITY = 0.012
_LABEL_OFFSETS = (0, -1.6, 1.6, -3.2, 3.2, -4.8, 4.8)
"""How far below the middle of its column a count is tried."""


def collect_arrows_by_column(visible: VisibleEvents) -> dict[int, list[Arrow]]:
    """Return the messages that each column sends, or nothing if the diagram has no fans."""
    axis = visible.grid.axis
    history = visible.history
    has_room = visible.has_room_for_labels and not history.is_crowd
    if not (isinstance(axis, ScrollingAxis) and axis.is_dense and has_room):
        return {}
    columns = [column for column in axis.columns if axis.position_to_x(column) >= axis.left]
    rows_by_column = {column: axis.list_column_rows(column) for column in columns}
    if sum(map(len, rows_by_column.values())) > _MAX_ROWS:
        return {}
    arrows_by_column = {}
    for column, rows in rows_by_column.items():
        arrows = history.find_arrows(row for row in rows if history.rows[row].kind == "send")
        if arrows:
            arrows_by_column[column] = sorted(arrows, key=lambda arrow: arrow.start)
    return arrows_by_column


def draw_fans(visible: VisibleEvents, column: int, arrows: Sequence[Arrow]) -> Iterator[Shape]:
    """Yield a triangle for each broadcast of a column, and a line for each other receipt."""
    grid = visible.grid
    groups: dict[int, list[Arrow]] = {}
    for arrow in arrows:
        groups.setdefault(arrow.group, []).append(arrow)
    fan_count = sum(len(group) > 1 for group in groups.values())
    shows_singles = len(groups) - fan_count <= _MAX_SINGLE_LINES
    right = grid.axis.position_to_x(column + 1)
    for group in groups.values():
        first = group[0]
        color = get_device_color(first.source)
        tail = (grid.row_to_x(first.start), grid.get_lane_y(first.source))
        ys = [grid.get_lane_y(arrow.destination) for arrow in group]
        if len(group) > 1:
            corners = (*tail, right, min(ys), right, max(ys))
            opacity = max(_MIN_OPACITY, _OPACITY / fan_count)
            yield Shape("polygon", corners, fill=color, opacity=opacity)
            yield Shape("disc", (*tail, visible.marker_radius), fill=color)
        elif shows_singles and first.fate == RECEIVED:
            assert first.end is not None
            if grid.axis.is_in_view(first.end):
                ends = (*tail, grid.row_to_x(first.end), ys[0])
                yield Shape("line", ends, color, width=0.05, opacity=_OPACITY)


def build_count_label(visible: VisibleEvents, column: int, arrows: Sequence[Arrow]) -> LabelRequest:
    """Return a label such as "400 Prepare" for the messages that a column sends."""
    grid = visible.grid
    words = {visible.history.rows[arrow.start].text.partition(" ")[0] for arrow in arrows}
    name = words.pop().rstrip(",:;") if len(words) == 1 else "messages"
    x = grid.axis.position_to_x(column + 0.5)
    centers = [(x, grid.bottom / 2 + offset) for offset in _LABEL_OFFSETS]
    style = LabelStyle("text", outline="muted")
    return LabelRequest(f"{len(arrows)} {name}", style, lambda width, height: centers)
