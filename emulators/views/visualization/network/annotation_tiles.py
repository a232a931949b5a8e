"""Draws an annotation of any kind within a given width, for cards, tables and messages.

Cells take the most work, and have their own module, `cell_tiles`.
"""

from __future__ import annotations

import math
from functools import lru_cache
from typing import NamedTuple

from emulators.views.visualization.annotations import NO_VALUE
from emulators.views.visualization.description import Mark
from emulators.views.visualization.drawing import Shape, make_box
from emulators.views.visualization.network.cell_tiles import draw_cells
from emulators.views.visualization.tiles import (
    DARK_BADGE,
    LIGHT_BADGE,
    LINE_HEIGHT,
    Rows,
    Tile,
    draw_badge,
    draw_device_dot,
    draw_wrapped_text,
    flow_tiles,
    highlight,
    join_horizontally,
    measure_rounded,
)

MAX_DOTS = 8
"""More dots or pips than this are drawn as a progress bar."""
DOT_GAP = 0.06
_MAX_CELL_LINES = 2

_PIP_TILE_HEIGHT = 1.0
_PIP_HEIGHT = 0.8
_PIP_TOP = 0.1
_MAX_PIP_WIDTH = 1.0
_PIP_GAP = 0.22
_PIP_ALLOWANCE = 0.26
"""The width that is set aside for the gap and the outline of each pip."""
_BAR_HEIGHT = 0.7
_BAR_TOP = 0.15
_MAX_BAR_WIDTH = 3.0

_MISSING_DOT_RADIUS = 0.6
_MISSING_DOT_OUTLINE = Shape(
    "disc",
    (LINE_HEIGHT / 2, LINE_HEIGHT / 2, _MISSING_DOT_RADIUS),
    ink="muted",
    width=0.07,
    dash="dashed",
)
_MISSING_DOT = Tile(LINE_HEIGHT, LINE_HEIGHT, (_MISSING_DOT_OUTLINE,))


class AnnotationContext(NamedTuple):
    """What drawing the annotations of one device needs to know about the other devices.

    `labels` are those of all devices. `focus_indices` pairs the name of each log with the index
    around which all devices show it. It is not a dictionary, because a context is a cache key.
    """

    labels: tuple[str, ...]
    focus_indices: tuple[tuple[str, int], ...] = ()


@lru_cache(maxsize=4096)
def draw_annotation(mark: Mark, width: float, company: AnnotationContext) -> Rows:
    """Draw an annotation with its name, as clickable rows. `company` is the other devices."""
    return tuple(make_clickable(row, mark) for row in _draw_name_and_value(mark, width, company))


def make_clickable(tile: Tile, annotation: Mark) -> Tile:
    """Cover a tile with an invisible box, so that a click on it selects the annotation."""
    area = Shape("box", (0, 0, tile.width, tile.height, 0), text=annotation.name)
    return Tile(tile.width, tile.height, (*tile.shapes, area))


def _draw_name_and_value(annotation: Mark, width: float, context: AnnotationContext) -> Rows:
    if annotation.kind == "role":
        return draw_annotation_value(annotation, width, context)
    name = "holds" if annotation.kind == "holds" else annotation.name
    name_lines = draw_wrapped_text(name, width, "muted", most=2)
    if annotation.kind == "cells":
        value_parts = draw_annotation_value(annotation, width, context, _MAX_CELL_LINES)
    else:
        value_parts = draw_annotation_value(annotation, width, context)
    if annotation.kind == "pips":
        # If it fits, the name follows the count, as in "2 of 5 votes".
        *pips, count = value_parts
        count_and_name = join_horizontally([count, *name_lines])
        if count_and_name.width <= width:
            return flow_tiles([*pips, count_and_name], width)
    return flow_tiles([*name_lines, *value_parts], width)


@lru_cache(maxsize=4096)
def draw_annotation_value(
    mark: Mark, width: float, company: AnnotationContext, lines: int = 3
) -> Rows:
    """Draw an annotation without its name, as parts that are each no wider than `width`.

    `company` describes the other devices. Texts and cells take at most `lines` lines.
    """
    if mark.kind == "cells":
        focus_index = dict(company.focus_indices).get(mark.name, 0)
        return draw_cells(mark, width, focus_index, lines)
    if mark.kind == "dots":
        return _draw_dots(mark, width, len(company.labels))
    if mark.kind == "pips":
        count, total = mark.numbers
        return _draw_progress(count, total, width, mark.changed)
    if mark.kind == "role":
        badge = draw_badge(mark.text, width, choose_role_fill(mark), mark.bold)
        return tuple(highlight(row, mark.changed, rim=0.25) for row in badge)

    text = _format_value(mark, company)
    has_value = text != NO_VALUE
    ink = "" if has_value else "muted"
    rows = draw_wrapped_text(text, width, ink, bold=has_value, most=lines)
    return tuple(highlight(row, mark.changed, rim=0.15) for row in rows)


def choose_role_fill(role: Mark) -> str:
    """Return the color of a role's badge. A bold role, such as the leader's, stands out."""
    return DARK_BADGE if role.bold else LIGHT_BADGE


def _format_value(annotation: Mark, context: AnnotationContext) -> str:
    if annotation.kind == "points":
        labels = dict(enumerate(context.labels))
        targets = ", ".join(labels.get(index, str(index)) for index in annotation.numbers)
        return f"→ {targets}" if targets else NO_VALUE
    text = annotation.name if annotation.kind == "holds" else annotation.text
    return text or NO_VALUE


def _draw_dots(annotation: Mark, width: float, device_count: int) -> Rows:
    """Draw a set of devices: a colored dot for each member, and a hollow one for each other."""
    highest_member = max(annotation.numbers, default=-1)
    dot_count = max(device_count, highest_member + 1)
    if dot_count > MAX_DOTS:
        return _draw_progress(len(annotation.numbers), dot_count, width, annotation.changed)
    dots = []
    for index in range(dot_count):
        if index in annotation.numbers:
            dots.append(highlight(draw_device_dot(index), is_changed=index in annotation.new))
        else:
            dots.append(_MISSING_DOT)

    # Spread the dots evenly over the lines, so that the last line does not have a single one.
    pitch = LINE_HEIGHT + DOT_GAP
    max_dots_per_line = max(1, (width + DOT_GAP) // pitch)
    line_count = math.ceil(dot_count / max_dots_per_line)
    dots_per_line = math.ceil(dot_count / line_count)
    rows = flow_tiles(dots, pitch * dots_per_line, DOT_GAP)
    # A change that has added no device highlights the whole set.
    return tuple(highlight(row, annotation.changed and not annotation.new) for row in rows)


def _draw_progress(count: int, total: int, width: float, is_changed: bool) -> Rows:
    """Draw pips or a progress bar, followed by a text such as ``2 of 5`` as the last part."""
    text = f"{count} of {total}"
    is_bold = measure_rounded(text, bold=True) <= width
    (line,) = draw_wrapped_text(text, width, bold=is_bold, most=1)
    label = highlight(line, is_changed)
    if total == 0:
        return (label,)
    if total > MAX_DOTS:
        return _draw_progress_bar(count, total, width), label
    return _draw_pips(count, total, width), label


def _draw_progress_bar(count: int, total: int, max_width: float) -> Tile:
    width = min(max_width - _PIP_GAP, _MAX_BAR_WIDTH)
    shapes = [_draw_outlined_box((0, _BAR_TOP, width, _BAR_HEIGHT), fill="surface")]
    if count > 0:
        filled_width = round(width * min(1, count / total), 2)
        bounds = (0, _BAR_TOP, filled_width, _BAR_HEIGHT)
        shapes.append(make_box(bounds, corner_radius=0.15, fill="text"))
    return Tile(width + _PIP_GAP, _PIP_TILE_HEIGHT, tuple(shapes))


def _draw_pips(count: int, total: int, max_width: float) -> Tile:
    pip_width = round(min(_MAX_PIP_WIDTH, max_width / total - _PIP_ALLOWANCE), 2)
    tiles = []
    for index in range(total):
        fill = "text" if index < count else "surface"
        pip = _draw_outlined_box((0, _PIP_TOP, pip_width, _PIP_HEIGHT), fill)
        tiles.append(Tile(pip_width, _PIP_TILE_HEIGHT, (pip,)))
    tiles.append(Tile())  # An empty tile adds a gap after the last pip.
    return join_horizontally(tiles, _PIP_GAP)


def _draw_outlined_box(bounds: tuple[float, ...], fill: str) -> Shape:
    return make_box(bounds, corner_radius=0.15, ink="text", fill=fill, line_width=0.08)
