"""Builds the tables, which have a row for each device and a column for each annotation.

`table_survey` finds out what the columns need, and `table_plan` shares a width among them. This
module fills a plan with the values of one step.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache
from typing import NamedTuple

from emulators.views.visualization.annotations import has_annotations, is_log
from emulators.views.visualization.description import Mark, Step
from emulators.views.visualization.drawing import Shape
from emulators.views.visualization.network.annotation_table import (
    AnnotationKey,
    Spot,
    Table,
    find_annotation,
    get_annotation_key,
)
from emulators.views.visualization.network.annotation_tiles import AnnotationContext
from emulators.views.visualization.network.cell_tiles import find_first_conflict
from emulators.views.visualization.network.changed_attributes import ChangedAttributes
from emulators.views.visualization.network.table_cells import (
    CellLayout,
    draw_aligned_cells,
    draw_cells_heading,
    lay_out_cells,
)
from emulators.views.visualization.network.table_plan import (
    NAME_COLUMN,
    NOTE_COLUMN,
    PlannedColumn,
    TablePlan,
    plan_tables,
    select_plans_for_page,
)
from emulators.views.visualization.network.table_rows import (
    ROW_HEIGHTS,
    DeviceRow,
    build_device_rows,
    draw_column_value,
    draw_name,
    draw_notes,
    draw_statuses,
)
from emulators.views.visualization.network.table_survey import (
    STATUS_COLUMN,
    TableSurvey,
    find_used_columns,
)
from emulators.views.visualization.tiles import (
    LINE_HEIGHT,
    ROW_GAP,
    Tile,
    draw_text,
    fade,
    fit_text,
    measure_rounded,
    shift_shapes,
)

_MIN_RADIUS = 0.68
_LABEL_MARGIN = 0.1


class ColumnTableBuilder:
    """Builds the tables for the steps of one run. The columns stay in place from step to step.

    The `steps` that are known beforehand are surveyed at once. If `expects_growth` is true, columns
    are wider than they need to be so far. Tables `for_page` come in fewer sizes.
    """

    def __init__(
        self, steps: Sequence[Step] = (), *, expects_growth: bool = False, for_page: bool = False
    ) -> None:
        self._for_page = for_page
        self._expects_growth = expects_growth
        is_annotated = any(has_annotations(step.devices) for step in steps)
        self._attributes = None if is_annotated else ChangedAttributes()
        self._survey = TableSurvey(expects_growth)
        self._plans: tuple[TablePlan, ...] | None = None
        self._row_inputs: object = None
        self._rows: tuple[DeviceRow, ...] = ()
        self._context = AnnotationContext(labels=())
        for step in steps:
            self._update_rows(step)
            self._survey.add_step(self._rows, step.number, self._context)

    def build(self, step: Step) -> tuple[Table, ...]:
        """Return the tables of a step in several sizes, the best first."""
        self._update_rows(step)
        rows = self._rows
        context = self._context
        has_survey_changed = self._survey.add_step(rows, step.number, context)
        if has_survey_changed or self._plans is None:
            plans = plan_tables(self._survey, device_count=len(rows))
            self._plans = select_plans_for_page(plans) if self._for_page else plans

        # The heading of a column that only later steps use would reveal what is coming.
        future_keys = frozenset(
            key for key, column in self._survey.columns.items() if column.first_step > step.number
        )
        if future_keys:
            future_keys -= find_used_columns(rows)
        return tuple(
            _fill_table(plan, rows, context, future_keys, step.is_focused) for plan in self._plans
        )

    def _update_rows(self, step: Step) -> None:
        """Build a step's rows. Until the run has annotations, they show changed attributes."""
        inputs = (step.devices, step.network, step.failure)
        if inputs == self._row_inputs:
            return
        self._row_inputs = inputs
        if self._attributes is not None and has_annotations(step.devices):
            self._attributes = None
            self._survey = TableSurvey(self._expects_growth)
            self._plans = None
        attributes = None if self._attributes is None else self._attributes.update(step)
        self._rows = build_device_rows(step, attributes)
        self._context = AnnotationContext(labels=tuple([view.label for view in step.devices]))


# -- Filling a plan


class _AlignedLogs(NamedTuple):
    """The logs or queues in one column, and the layout that their cells share."""

    logs: tuple[Mark, ...]
    layout: CellLayout
    conflict_index: int | None
    """Where the logs first differ. It is set only if the step focuses on a failure."""


@lru_cache(maxsize=256)
def _fill_table(
    plan: TablePlan,
    rows: tuple[DeviceRow, ...],
    context: AnnotationContext,
    future_keys: frozenset[AnnotationKey],
    is_focused: bool,
) -> Table:
    """Draw the headings and the rows of a table. The columns in `future_keys` get no heading.

    If the step `is_focused` on a failure, the table points out where logs conflict.
    """
    logs_by_column = {
        column: _align_logs(rows, column, plan.lines, is_focused) for column in plan.columns
    }
    cell_layouts = tuple(logs.layout if logs else None for logs in logs_by_column.values())
    strips = [_draw_strip(plan, row, context, cell_layouts, is_focused) for row in rows]
    current_columns = {
        column: logs for column, logs in logs_by_column.items() if column.key not in future_keys
    }
    label_width = max(measure_rounded(label, bold=True) for label in context.labels)
    radius = round(max(_MIN_RADIUS, label_width / 2 + _LABEL_MARGIN), 2)
    row_height = ROW_HEIGHTS[plan.lines]
    return Table(
        legend=_draw_headings(current_columns, strips),
        size=(plan.width, row_height),
        strips=tuple(strips),
        band=_find_conflict_band(current_columns),
        pitch=round(max(row_height, 2 * radius) + ROW_GAP, 2),
        radius=radius,
        folded=plan.folded,
    )


def _align_logs(
    rows: Sequence[DeviceRow], column: PlannedColumn, lines: int, is_focused: bool
) -> _AlignedLogs | None:
    """Lay out the logs or queues in a column. Return None if it has none. Sets are not aligned."""
    if column.key.kind != "cells":
        return None
    annotations = [find_annotation(row.marks, column.key) for row in rows]
    logs = tuple(mark for mark in annotations if mark is not None and not mark.is_set)
    if not logs:
        return None
    conflict_index = find_first_conflict(logs) if is_focused and is_log(logs[0]) else None
    return _AlignedLogs(logs, lay_out_cells(logs, column.width, lines, is_focused), conflict_index)


def _find_conflict_band(columns: dict[PlannedColumn, _AlignedLogs | None]) -> tuple[float, ...]:
    """Return the x and the width of the rightmost visible conflict of logs, or an empty tuple."""
    for column, logs in reversed(columns.items()):
        if logs is None or logs.conflict_index is None:
            continue
        if logs.conflict_index in logs.layout.indices:
            x, width = logs.layout.locate(logs.conflict_index)
            return round(column.left + x, 2), width
    return ()


def _draw_headings(
    columns: dict[PlannedColumn, _AlignedLogs | None], strips: Sequence[Sequence[Spot]]
) -> Tile:
    """Draw the line of headings, as a tile that is as wide as the part of the table in use."""
    shapes: list[Shape] = []
    used_width = 0.0
    for column, logs in columns.items():
        heading = _draw_heading(column, logs)
        shapes += shift_shapes(heading.shapes, column.left, 0)
        # Cells fill their column from the left, and the rest of it is only there to grow into.
        width = heading.width if column.key.kind == "cells" else column.width
        used_width = column.left + width
    for strip in strips:
        for spot in strip:
            used_width = max(used_width, spot.x + spot.tile.width)
    return Tile(round(used_width, 2), LINE_HEIGHT, tuple(shapes))


def _draw_heading(column: PlannedColumn, aligned: _AlignedLogs | None) -> Tile:
    """Draw the name of a column: centered above values, and at the left above cells.

    The cells of logs are numbered. After the name of a queue, a number would read as its length.
    """
    kind, name = column.key
    if not name:
        return Tile()
    if aligned and is_log(aligned.logs[0]):
        return draw_cells_heading(name, aligned.layout, column.width, aligned.conflict_index)
    text = fit_text(name, column.width)
    if kind == "cells":
        return draw_text(text, "muted")
    title = draw_text(text, "muted", anchor="middle")
    shapes = shift_shapes(title.shapes, (column.width - title.width) / 2, 0)
    return Tile(column.width, LINE_HEIGHT, shapes)


@lru_cache(maxsize=2048)
def _draw_strip(
    plan: TablePlan,
    row: DeviceRow,
    context: AnnotationContext,
    cell_layouts: tuple[CellLayout | None, ...],
    is_focused: bool,
) -> tuple[Spot, ...]:
    """Draw the row of one device. `cell_layouts` has an entry for each column, for its logs."""
    keys = [column.key for column in plan.columns]
    spots = []
    for column, cell_layout in zip(plan.columns, cell_layouts, strict=True):
        key, x, width = column
        if key == NAME_COLUMN:
            tile = draw_name(row.name, width)
        elif key == STATUS_COLUMN:
            tile = draw_statuses(row, width, plan.lines, with_name=NAME_COLUMN not in keys)
        elif key == NOTE_COLUMN:
            annotations = [mark for mark in row.marks if get_annotation_key(mark) not in keys]
            tile = draw_notes(row, annotations, width, plan.lines, context)
        else:
            annotation = find_annotation(row.marks, key)
            if annotation is None:
                continue
            if annotation.kind == "cells":
                tile = _draw_cells(annotation, cell_layout, width, plan.lines, is_focused)
            else:
                tile = draw_column_value(annotation, width, plan.lines, context)
                x += (width - tile.width) / 2
        if row.is_down and key not in (NAME_COLUMN, STATUS_COLUMN):
            tile = fade(tile)
        if tile.shapes:
            y = (ROW_HEIGHTS[plan.lines] - tile.height) / 2
            spots.append(Spot(tile, round(x, 2), round(y, 2)))
    return tuple(spots)


def _draw_cells(
    annotation: Mark, shared_layout: CellLayout | None, width: float, lines: int, is_focused: bool
) -> Tile:
    """Draw the cells of one device, aligned with those of the others unless they are a set."""
    if shared_layout is None or annotation.is_set:
        layout = lay_out_cells((annotation,), width, lines, is_focused=False)
        return draw_aligned_cells(annotation, layout, width, is_focused=False)
    return draw_aligned_cells(annotation, shared_layout, width, is_focused)
