"""Plans of a table: which marks get a column in a given width, and how wide each column is.

A mark that gets no column becomes a note: it stands with its name in the last column.
"""

from __future__ import annotations

import itertools
import math
from collections.abc import Sequence
from typing import NamedTuple

from msgspec import Struct
from msgspec.structs import replace

from emulators.visualization.network.table_rows import NOTE_GAP
from emulators.visualization.network.table_survey import STATUS, ColumnKey, Demand, TableSurvey

COLUMN_GAP = 0.7
NAMES = ColumnKey("names")
"""The column of names, where rows are too low to have them above the statuses."""
NOTES = ColumnKey("notes")

_WIDTHS = (44.0, 35.0, 29.5, 24.5, 21.5, 18.5, 14.0)
"""The widths for which a table is planned."""
_PAGE_FRAMES = ((35.0, 2), (35.0, 1), (22.5, 1))
"""The room for a table in a usual page, above state and code, and beside an answer."""
_LINES = (2, 1, 3)
"""The numbers of lines in a row, the preferred one first."""
_MOST_MARK_COLUMNS = 8
_MOST_SPARSE_COLUMNS = 4
_SPARSE = 0.35
"""More columns than this become notes if less than this share of their entries is ever filled."""
_NARROWEST_NOTES = 6.0

# How much each compromise adds to what a plan has `folded`.
_COST_OF_LACKING_WIDTH = 0.5
_COST_OF_HIDDEN_NAMES = 2
_COST_OF_A_NOTE = 1
_COST_OF_CELLS_AS_A_NOTE = 8
_COST_OF_A_LOST_NOTE = 4


class PlannedColumn(NamedTuple):
    """A column of a plan, from `left` on."""

    key: ColumnKey
    left: float
    width: float


class TablePlan(Struct, frozen=True, cache_hash=True):
    """The columns of a table whose rows have so many `lines`. `folded` says how much is lost."""

    lines: int
    columns: tuple[PlannedColumn, ...]
    width: float
    folded: int


def plans_of(survey: TableSurvey, devices: int) -> tuple[TablePlan, ...]:
    """Return plans for frames of several sizes. Of those that fit, the first is the best."""
    plans: list[TablePlan] = []
    for lines in _LINES:
        narrowest = math.inf
        for width in _WIDTHS:
            if width < narrowest and (plan := _best_plan(survey, devices, width, lines)):
                plans.append(plan)
                narrowest = plan.width
    plans.sort(key=lambda plan: plan.folded)
    useful: list[TablePlan] = []
    for plan in plans:
        if not any(other.lines <= plan.lines and other.width <= plan.width for other in useful):
            useful.append(plan)
    return tuple(useful)


def plans_for_page(plans: Sequence[TablePlan]) -> tuple[TablePlan, ...]:
    """Return the few plans that a page carries. Each of them makes its file larger."""
    chosen = set()
    for width, lines in _PAGE_FRAMES:
        fitting = (plan for plan in plans if plan.width <= width and plan.lines <= lines)
        chosen.add(next(fitting, None))
    return tuple(plan for plan in plans if plan in chosen)


def _best_plan(survey: TableSurvey, devices: int, width: float, lines: int) -> TablePlan | None:
    """Return the plan that folds the least, and of those the one with the most columns."""
    columns = survey.columns
    ranked = sorted(survey.marks, key=lambda key: (key.kind != "cells", -len(columns[key].as_note)))
    most = min(len(ranked), _MOST_MARK_COLUMNS)
    entries = sum(len(columns[key].as_note) for key in ranked)
    if len(ranked) > _MOST_SPARSE_COLUMNS and entries < _SPARSE * devices * len(ranked):
        most = min(most, sum(key.kind == "cells" for key in ranked))
    name_options = (True, False) if lines == 1 and _has_names_and_statuses(survey) else (False,)

    best = None
    for count, with_names in itertools.product(range(most, -1, -1), name_options):
        cost = sum(_cost_as_note(key) for key in ranked[count:most])
        if best is not None and cost >= best.folded:
            break
        plan = _plan(survey, ranked[count:], width, lines, with_names)
        if plan and (best is None or plan.folded + cost < best.folded):
            best = replace(plan, folded=plan.folded + cost)
    return best


def _cost_as_note(key: ColumnKey) -> int:
    return _COST_OF_CELLS_AS_A_NOTE if key.kind == "cells" else _COST_OF_A_NOTE


def _plan(
    survey: TableSurvey, noted: Sequence[ColumnKey], width: float, lines: int, with_names: bool
) -> TablePlan | None:
    """Return the plan in which the `noted` marks have no columns, or None if it is too wide."""
    demands = _demands_of_columns(survey, noted, lines, with_names)
    notes = _notes_by_device(survey, noted)
    if notes:
        demands[NOTES] = Demand(_NARROWEST_NOTES, _width_of_notes(notes, lines))

    widths = _share_width(list(demands.values()), width - COLUMN_GAP * len(demands))
    if widths is None:
        return None
    hides_names = lines == 1 and _has_names_and_statuses(survey) and not with_names
    folded = _COST_OF_HIDDEN_NAMES if hides_names else 0
    columns = []
    left = 0.0
    for (key, demand), given in zip(demands.items(), widths, strict=True):
        columns.append(PlannedColumn(key, round(left, 2), given))
        left += given + COLUMN_GAP
        if key == NOTES:
            folded += _COST_OF_A_LOST_NOTE * max(_lost(row, given, lines) for row in notes)
        else:
            folded += math.ceil(_COST_OF_LACKING_WIDTH * (demand.wanted - given))
    return TablePlan(lines, tuple(columns), round(left, 2), folded)


def _has_names_and_statuses(survey: TableSurvey) -> bool:
    return survey.name_width > 0 and survey.columns[STATUS].in_one_line.wanted > 0


def _demands_of_columns(
    survey: TableSurvey, noted: Sequence[ColumnKey], lines: int, with_names: bool
) -> dict[ColumnKey, Demand]:
    names = Demand(survey.name_width, survey.name_width)
    demands = {}
    for key, column in survey.columns.items():
        if key == STATUS and with_names:
            demands[NAMES] = names
            demands[STATUS] = column.demand(lines)
        elif key == STATUS:
            demands[STATUS] = column.demand(lines).joined(names)
        elif key not in noted:
            demands[key] = column.demand(lines)
    return demands


def _share_width(demands: Sequence[Demand], width: float) -> list[float] | None:
    """Give each column its least, and share the rest evenly among those that want more."""
    widths = [demand.least for demand in demands]
    spare = width - sum(widths)
    if spare < 0:
        return None
    lacks = [demand.wanted - demand.least for demand in demands]
    modest_first = sorted(range(len(demands)), key=lambda index: lacks[index])
    for served, index in enumerate(modest_first):
        extra = min(lacks[index], spare / (len(demands) - served))
        widths[index] = round(widths[index] + extra, 2)
        spare -= extra
    return widths


def _notes_by_device(survey: TableSurvey, noted: Sequence[ColumnKey]) -> list[list[float]]:
    """Return the widths of the notes of each device that has some."""
    notes: dict[int, list[float]] = {}
    sources = [survey.columns[key].as_note for key in survey.marks if key in noted]
    for widths in (*sources, survey.texts):
        for device, width in widths.items():
            if width:
                notes.setdefault(device, []).append(width)
    return list(notes.values())


def _width_of_notes(notes: Sequence[Sequence[float]], lines: int) -> float:
    """Return the least width in which no device loses a note."""
    width = _NARROWEST_NOTES
    while width < _WIDTHS[0] and any(_lost(row, width, lines) for row in notes):
        width += 1
    return width


def _lost(notes: Sequence[float], width: float, lines: int) -> int:
    """Return how many notes of some widths find no place in so many lines."""
    line = 1
    x = 0.0
    lost = 0
    for note in notes:
        if x and x + note > width:
            line, x = line + 1, 0.0
        if line > lines or note > width:
            lost += 1
        x += note + NOTE_GAP
    return lost
