"""Plans a table: which annotations get a column within a given width, and how wide each column is.

An annotation that gets no column becomes a *note*: it stands with its name in the last column.
"""

from __future__ import annotations

import itertools
import math
from collections.abc import Sequence
from typing import NamedTuple

from msgspec import Struct
from msgspec.structs import replace

from emulators.views.visualization.network.annotation_table import AnnotationKey
from emulators.views.visualization.network.table_rows import NOTE_GAP
from emulators.views.visualization.network.table_survey import (
    STATUS_COLUMN,
    TableSurvey,
    WidthDemand,
    demand_exactly,
)

NAME_COLUMN = AnnotationKey("names")
"""The column for the devices' names, if the rows are too low to show them above the statuses."""
NOTE_COLUMN = AnnotationKey("notes")

_COLUMN_GAP = 0.7
_TABLE_WIDTHS = (44.0, 35.0, 29.5, 24.5, 21.5, 18.5, 14.0)
"""The widths for which a table is planned, the largest first."""
_LINE_COUNTS = (2, 1, 3)
"""The numbers of lines in a row, the preferred one first."""
_MAX_ANNOTATION_COLUMNS = 8
_MAX_SPARSE_COLUMNS = 4
_SPARSE_SHARE = 0.35
"""A table is sparse if less than this share of its entries is ever filled."""
_MIN_NOTES_WIDTH = 6.0

# How much each compromise adds to `TablePlan.folded`.
_COST_PER_MISSING_WIDTH = 0.5
_COST_OF_HIDDEN_NAMES = 2
_COST_OF_A_NOTE = 1
_COST_OF_CELLS_AS_A_NOTE = 8
_COST_OF_A_LOST_NOTE = 4


class _TableSpace(NamedTuple):
    """The maximum width of a table, and the maximum number of lines in each of its rows."""

    width: float
    lines: int


_PAGE_SPACES = (_TableSpace(35.0, 2), _TableSpace(35.0, 1), _TableSpace(22.5, 1))
"""The space for a table in a page: usually, above the state and the code, and beside an answer."""


class PlannedColumn(NamedTuple):
    """What a column shows, where it begins, and how wide it is."""

    key: AnnotationKey
    left: float
    width: float


class TablePlan(Struct, frozen=True, cache_hash=True):
    """The columns of a table, and the number of `lines` in each row.

    `folded` is the cost of the compromises that the plan makes, and is 0 if it shows everything.
    The `width` does not include statuses that stand on the lanes (see `TableSurvey`).
    """

    lines: int
    columns: tuple[PlannedColumn, ...]
    width: float
    folded: int


def plan_tables(survey: TableSurvey, device_count: int) -> tuple[TablePlan, ...]:
    """Return plans for tables of several sizes. The best for a frame is the first one that fits."""
    plans = []
    for lines in _LINE_COUNTS:
        previous_width = math.inf
        for max_width in _TABLE_WIDTHS:
            if max_width >= previous_width:
                continue  # The previous plan fits into this width too.
            if plan := _find_best_plan(survey, device_count, _TableSpace(max_width, lines)):
                plans.append(plan)
                previous_width = plan.width
    plans.sort(key=lambda plan: plan.folded)

    # A plan would never be chosen if an earlier one is no larger.
    useful_plans: list[TablePlan] = []
    for plan in plans:
        space = _TableSpace(plan.width, plan.lines)
        if not any(_fits(better_plan, space) for better_plan in useful_plans):
            useful_plans.append(plan)
    return tuple(useful_plans)


def select_plans_for_page(plans: Sequence[TablePlan]) -> tuple[TablePlan, ...]:
    """Keep only the best plan for each typical space in a page, since each enlarges its file."""
    selection = set()
    for space in _PAGE_SPACES:
        fitting_plans = [plan for plan in plans if _fits(plan, space)]
        if fitting_plans:
            selection.add(fitting_plans[0])
    return tuple(plan for plan in plans if plan in selection)


def _fits(plan: TablePlan, space: _TableSpace) -> bool:
    return plan.width <= space.width and plan.lines <= space.lines


# -- Which annotations get a column


def _find_best_plan(survey: TableSurvey, device_count: int, space: _TableSpace) -> TablePlan | None:
    """Return the cheapest plan that fits into a space, or None. A tie goes to more columns."""
    # Cells have the best claim to a column, and then the annotations that most devices have.
    ranked_keys = sorted(
        survey.annotation_keys,
        key=lambda key: (key.kind != "cells", -_count_devices_with(survey, key)),
    )
    max_columns = _limit_column_count(survey, device_count)
    name_column_options = [True, False] if _lacks_line_for_names(survey, space.lines) else [False]

    best_plan = None
    column_counts = range(max_columns, -1, -1)
    for column_count, has_name_column in itertools.product(column_counts, name_column_options):
        # The annotations beyond `column_count` become notes. Those beyond `max_columns` are notes
        # in every plan, so they add no cost.
        note_cost = sum(
            _rate_note(survey, key, space.lines) for key in ranked_keys[column_count:max_columns]
        )
        if best_plan is not None and note_cost >= best_plan.folded:
            break  # Even fewer columns can only cost more.
        plan = _make_plan(survey, ranked_keys[column_count:], space, has_name_column)
        if plan is None:
            continue
        total_cost = plan.folded + note_cost
        if best_plan is None or total_cost < best_plan.folded:
            best_plan = replace(plan, folded=total_cost)
    return best_plan


def _rate_note(survey: TableSurvey, key: AnnotationKey, lines: int) -> int:
    """Return the cost of making an annotation a note. For cells, any column is cheaper."""
    if key.kind != "cells":
        return _COST_OF_A_NOTE
    demand = survey.columns[key].get_demand(lines)
    return _COST_OF_CELLS_AS_A_NOTE + _rate_shortening(demand, demand.minimum)


def _rate_shortening(demand: WidthDemand, width: float) -> int:
    return math.ceil(_COST_PER_MISSING_WIDTH * (demand.preferred - width))


def _limit_column_count(survey: TableSurvey, device_count: int) -> int:
    """Return how many annotations may have a column. In a large, sparse table, only cells may."""
    keys = survey.annotation_keys
    filled_entries = sum(_count_devices_with(survey, key) for key in keys)
    is_sparse = filled_entries < _SPARSE_SHARE * device_count * len(keys)
    if is_sparse and len(keys) > _MAX_SPARSE_COLUMNS:
        keys = [key for key in keys if key.kind == "cells"]
    return min(len(keys), _MAX_ANNOTATION_COLUMNS)


def _count_devices_with(survey: TableSurvey, key: AnnotationKey) -> int:
    return len(survey.columns[key].note_widths)


def _lacks_line_for_names(survey: TableSurvey, lines: int) -> bool:
    """Return whether rows have only one line, although the table has both names and statuses."""
    if lines > 1 or survey.name_width == 0:
        return False
    return survey.columns[STATUS_COLUMN].in_one_line.preferred > 0


# -- How wide the columns are


def _make_plan(
    survey: TableSurvey,
    note_keys: Sequence[AnnotationKey],
    space: _TableSpace,
    has_name_column: bool,
) -> TablePlan | None:
    """Return the plan in which `note_keys` are notes, not columns, or None if it is too wide."""
    lines = space.lines
    demands = _collect_demands(survey, note_keys, lines, has_name_column)
    note_widths = _collect_note_widths(survey, note_keys)
    if note_widths:
        demands[NOTE_COLUMN] = WidthDemand(_MIN_NOTES_WIDTH, _measure_notes(note_widths, lines))
    widths = _distribute_width(list(demands.values()), space.width - _COLUMN_GAP * len(demands))
    if widths is None:
        return None

    hides_names = _lacks_line_for_names(survey, lines) and not has_name_column
    cost = _COST_OF_HIDDEN_NAMES if hides_names else 0
    columns = []
    left = 0.0
    for (key, demand), width in zip(demands.items(), widths, strict=True):
        columns.append(PlannedColumn(key, round(left, 2), width))
        left += width + _COLUMN_GAP
        # A column that is narrower than it prefers adds to the cost: for notes by how many are lost
        # in the worst row, and otherwise by the missing width.
        if key == NOTE_COLUMN:
            lost_count = max(_count_lost_notes(row, width, lines) for row in note_widths)
            cost += _COST_OF_A_LOST_NOTE * lost_count
        else:
            cost += _rate_shortening(demand, width)
    width = round(left, 2)
    if survey.has_status_on_lane:
        status_width = survey.columns[STATUS_COLUMN].in_one_line.preferred
        columns.append(PlannedColumn(STATUS_COLUMN, width, status_width))
    return TablePlan(lines, tuple(columns), width, folded=cost)


def _collect_demands(
    survey: TableSurvey, note_keys: Sequence[AnnotationKey], lines: int, has_name_column: bool
) -> dict[AnnotationKey, WidthDemand]:
    """Return the demands of the columns from left to right. The `note_keys` get no column."""
    name_demand = demand_exactly(survey.name_width)
    demands = {}
    for key, column in survey.columns.items():
        demand = column.get_demand(lines)
        if key == STATUS_COLUMN and survey.has_status_on_lane:
            continue
        if key == STATUS_COLUMN and has_name_column:
            demands[NAME_COLUMN] = name_demand
            demands[key] = demand
        elif key == STATUS_COLUMN:
            demands[key] = demand.combine(name_demand)
        elif key not in note_keys:
            demands[key] = demand
    return demands


def _distribute_width(demands: Sequence[WidthDemand], total_width: float) -> list[float] | None:
    """Give each column its minimum, and share the rest evenly among those that prefer more.

    Return None if the minimums alone exceed the total width.
    """
    widths = [demand.minimum for demand in demands]
    spare_width = total_width - sum(widths)
    if spare_width < 0:
        return None
    shortfalls = [demand.preferred - demand.minimum for demand in demands]
    # The most modest column is served first, so that what it does not need goes to the others.
    serving_order = sorted(range(len(demands)), key=lambda index: shortfalls[index])
    for served_count, index in enumerate(serving_order):
        fair_share = spare_width / (len(demands) - served_count)
        extra_width = min(shortfalls[index], fair_share)
        widths[index] = round(widths[index] + extra_width, 2)
        spare_width -= extra_width
    return widths


def _collect_note_widths(
    survey: TableSurvey, note_keys: Sequence[AnnotationKey]
) -> list[list[float]]:
    """Return the widths of the notes of each device that has any. Its own text is its last note."""
    sources = [
        survey.columns[key].note_widths for key in survey.annotation_keys if key in note_keys
    ]
    sources.append(survey.text_widths)
    widths_by_device: dict[int, list[float]] = {}
    for source in sources:
        for device, width in source.items():
            if width > 0:
                widths_by_device.setdefault(device, []).append(width)
    return list(widths_by_device.values())


def _measure_notes(note_widths: Sequence[Sequence[float]], lines: int) -> float:
    """Return the smallest width at which all notes of every device fit into `lines` lines."""
    max_width = _TABLE_WIDTHS[0]
    width = _MIN_NOTES_WIDTH
    while width < max_width and any(_count_lost_notes(row, width, lines) for row in note_widths):
        width += 1
    return width


def _count_lost_notes(note_widths: Sequence[float], column_width: float, lines: int) -> int:
    """Return how many notes of one device do not fit into a column with `lines` lines."""
    line = 1
    x = 0.0
    lost_count = 0
    for width in note_widths:
        if x > 0 and x + width > column_width:
            line += 1
            x = 0.0
        if line > lines or width > column_width:
            lost_count += 1
        x += width + NOTE_GAP
    return lost_count
