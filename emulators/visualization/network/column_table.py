"""Tables in which the devices stand below each other, with a column for each mark.

`table_survey` finds out what the columns need, and `table_plan` shares a width among them. Here
the rows of a step are filled in.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache

from emulators.visualization.description import Mark, Step
from emulators.visualization.drawing import Shape
from emulators.visualization.network.changed_attributes import ChangedAttributes
from emulators.visualization.network.mark_table import Spot, Table
from emulators.visualization.network.mark_tiles import Company, first_conflict
from emulators.visualization.network.table_cells import (
    CellLayout,
    cells_heading,
    cells_tile,
    conflict_band,
    lay_out_cells,
)
from emulators.visualization.network.table_plan import (
    NAMES,
    NOTES,
    PlannedColumn,
    TablePlan,
    plans_for_page,
    plans_of,
)
from emulators.visualization.network.table_rows import (
    ROW_HEIGHTS,
    DeviceRow,
    device_rows,
    name_tile,
    notes_tile,
    status_tile,
    value_tile,
)
from emulators.visualization.network.table_survey import STATUS, ColumnKey, TableSurvey, columns_in
from emulators.visualization.tiles import LINE, Rows, Tile, fitted, room_for, shift_shapes, words

_SMALLEST_RADIUS = 0.68
_ROW_GAP = 0.15

_CellLayouts = tuple[CellLayout | None, ...]
"""For each column of a plan, the layout that its logs share, if it has logs."""


class ColumnTables:
    """Makes the tables of the steps of one run. All `steps` that are known beforehand are surveyed.

    With `spare_room`, columns are wider than they need to be yet. Tables `for_page` come in fewer
    sizes.
    """

    def __init__(
        self, steps: Sequence[Step] = (), spare_room: bool = False, for_page: bool = False
    ) -> None:
        self._for_page = for_page
        self._spare_room = spare_room
        self._attributes = None if any(map(_has_marks, steps)) else ChangedAttributes()
        self._start_survey()
        for step in steps:
            self._survey.add(self._rows(step), step.number, _company(step))

    def _start_survey(self) -> None:
        self._survey = TableSurvey(self._spare_room)
        self._plans: tuple[TablePlan, ...] = ()
        self._planned_revision = -1

    def _rows(self, step: Step) -> tuple[DeviceRow, ...]:
        """Return the rows of a step. Until a run has marks, attributes stand in for them."""
        if self._attributes and _has_marks(step):
            self._attributes = None
            self._start_survey()
        rows = device_rows(step)
        if self._attributes is None:
            return rows
        pairs = zip(rows, self._attributes.marks(step), strict=True)
        return tuple(row._replace(marks=marks) for row, marks in pairs)

    def of(self, step: Step) -> tuple[Table, ...]:
        """Return the tables of a step for frames of several sizes, the best first."""
        rows = self._rows(step)
        company = _company(step)
        survey = self._survey
        survey.add(rows, step.number, company)
        if survey.revision != self._planned_revision:
            self._plans = plans_of(survey, len(rows))
            if self._for_page:
                self._plans = plans_for_page(self._plans)
            self._planned_revision = survey.revision
        # A heading must not tell what is going to happen.
        later = {key for key, column in survey.columns.items() if column.first_step > step.number}
        future = frozenset(later - columns_in(rows)) if later else frozenset()
        return tuple(_table(plan, rows, company, future, step.is_focused) for plan in self._plans)


def _has_marks(step: Step) -> bool:
    return any(view.marks for view in step.devices)


def _company(step: Step) -> Company:
    return Company(tuple(view.label for view in step.devices))


@lru_cache(maxsize=256)
def _table(
    plan: TablePlan,
    rows: tuple[DeviceRow, ...],
    company: Company,
    future: frozenset[ColumnKey],
    is_focused: bool,
) -> Table:
    headings: list[Shape] = []
    layouts: list[CellLayout | None] = []
    band: tuple[float, ...] = ()
    right = 0.0
    for column in plan.columns:
        logs = _aligned_logs(rows, column.key)
        layout = lay_out_cells(logs, column.width, plan.lines) if logs else None
        layouts.append(layout)
        if column.key in future:
            continue
        conflict = first_conflict(logs) if is_focused and logs and logs[0].numbers else None
        heading = _heading(column, logs, layout, conflict)
        headings += shift_shapes(heading.shapes, column.left, 0)
        # Cells fill their column from the left, and the rest of it is room to grow.
        right = column.left + (heading.width if column.key.kind == "cells" else column.width)
        if layout and conflict is not None and conflict in layout.indices:
            left, width = conflict_band(layout, conflict)
            band = round(column.left + left, 2), width

    filled = [_strip(plan, row, company, tuple(layouts), is_focused) for row in rows]
    right = max([right, *(spot.x + spot.tile.width for strip, _ in filled for spot in strip)])
    widest_label = max(room_for(label, bold=True) for label in company.labels)
    radius = round(max(_SMALLEST_RADIUS, widest_label / 2 + 0.1), 2)
    height = ROW_HEIGHTS[plan.lines]
    return Table(
        is_row=False,
        legend=Tile(round(right, 2), LINE, tuple(headings)),
        size=(plan.width, height),
        strips=tuple(strip for strip, _ in filled),
        rests=tuple(rests for _, rests in filled),
        band=band,
        pitch=round(max(height, 2 * radius) + _ROW_GAP, 2),
        radius=radius,
        folded=plan.folded,
    )


def _mark_in(row: DeviceRow, key: ColumnKey) -> Mark | None:
    return next((mark for mark in row.marks if (mark.kind, mark.name) == key), None)


def _aligned_logs(rows: Sequence[DeviceRow], key: ColumnKey) -> tuple[Mark, ...]:
    """Return the marks of a column if they have cells with an order."""
    if key.kind != "cells":
        return ()
    marks = (_mark_in(row, key) for row in rows)
    return tuple(mark for mark in marks if mark and not mark.is_set)


def _heading(
    column: PlannedColumn, logs: Sequence[Mark], layout: CellLayout | None, conflict: int | None
) -> Tile:
    kind, name = column.key
    if not name:
        return Tile()
    if layout and (logs[0].numbers or layout.indices.start):
        return cells_heading(name, layout, column.width, conflict)
    if kind == "cells":
        return words(fitted(name, column.width), "muted")
    title = words(fitted(name, column.width), "muted", anchor="middle")
    return Tile(column.width, LINE, shift_shapes(title.shapes, (column.width - title.width) / 2, 0))


@lru_cache(maxsize=2048)
def _strip(
    plan: TablePlan, row: DeviceRow, company: Company, layouts: _CellLayouts, is_focused: bool
) -> tuple[tuple[Spot, ...], tuple[Rows, ...]]:
    """Return the entries of a row, and the ways to show elsewhere what it has no room for."""
    keys = [column.key for column in plan.columns]
    spots = []
    left_out: list[Rows] = []
    for (key, left, width), layout in zip(plan.columns, layouts, strict=True):
        indent = 0.0
        if key == NAMES:
            tile = name_tile(row.name, width)
        elif key == STATUS:
            tile = status_tile(row, width, plan.lines, with_name=NAMES not in keys)
        elif key == NOTES:
            marks = [mark for mark in row.marks if (mark.kind, mark.name) not in keys]
            tile, left_out = notes_tile(row, marks, width, plan.lines, company)
        elif (mark := _mark_in(row, key)) is None:
            continue
        elif mark.kind == "cells":
            if layout is None or mark.is_set:
                tile = cells_tile(mark, lay_out_cells((mark,), width, plan.lines), width, False)
            else:
                tile = cells_tile(mark, layout, width, is_focused)
        else:
            tile = value_tile(mark, width, plan.lines, company)
            indent = (width - tile.width) / 2
        if tile.shapes:
            top = (ROW_HEIGHTS[plan.lines] - tile.height) / 2
            spots.append(Spot(tile, round(left + indent, 2), round(top, 2)))
    ways = (left_out[:count] for count in range(len(left_out), 0, -1))
    return tuple(spots), tuple(tuple(tile for note in way for tile in note) for way in ways)
