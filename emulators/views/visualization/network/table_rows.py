"""Decides what a device shows in its row of a column table, and draws the entries of that row."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from functools import lru_cache
from typing import NamedTuple

from msgspec import Struct
from msgspec.structs import replace

from emulators.views.visualization.annotations import NO_VALUE, describe_annotation_value
from emulators.views.visualization.description import DeviceView, Mark, Step
from emulators.views.visualization.network.annotation_tiles import (
    AnnotationContext,
    choose_role_fill,
    draw_annotation,
    draw_annotation_value,
    make_clickable,
)
from emulators.views.visualization.network.cards import (
    ALARM_COLORS,
    get_device_kind,
    is_kind_redundant,
    list_alarms,
)
from emulators.views.visualization.partitions import combine_splits
from emulators.views.visualization.tiles import (
    ALIGN_CENTER,
    BADGE_PADDING,
    Rows,
    Tile,
    draw_badge,
    draw_hidden_count,
    draw_text,
    draw_wrapped_text,
    fade,
    fit_text,
    flow_tiles,
    highlight,
    measure_rounded,
    stack_vertically,
)

ROW_HEIGHTS = {1: 1.6, 2: 2.95, 3: 4.45}
"""The height of a row, by the number of lines of text in it."""
NOTE_GAP = 0.9
_LINE_GAP = 0.1
_MAX_NOTE_OVERHANG = 0.2
_ROUNDING_TOLERANCE = 0.01


class DeviceStatus(NamedTuple):
    """A few words on the state of a device: its role, or a condition such as ``crashed``.

    It is drawn as a badge if it has a `fill`. A click selects the annotation in `mark`, if any.
    """

    text: str
    ink: str = ""
    fill: str = ""
    bold: bool = False
    mark: Mark | None = None
    is_fault: bool = False

    @property
    def width(self) -> float:
        """The width that the status needs in order to be shown in full."""
        padding = BADGE_PADDING if self.fill else 0
        return measure_rounded(self.text, self.bold) + padding


class DeviceRow(Struct, frozen=True, cache_hash=True):
    """Everything that a table shows of a device, apart from its disc.

    `name` is a word such as ``client``, and the `statuses` come in the order of their importance.
    `end_text` says that the device has finished, and is shown only if there is space anyway.
    """

    name: str = ""
    statuses: tuple[DeviceStatus, ...] = ()
    end_text: str = ""
    marks: tuple[Mark, ...] = ()
    text: str = ""
    is_down: bool = False


# -- What a row shows


def build_device_rows(
    step: Step, annotations_by_device: Sequence[tuple[Mark, ...]] | None = None
) -> tuple[DeviceRow, ...]:
    """Return the row of each device in a step. Roles and held items become statuses.

    `annotations_by_device` fill the columns instead of the devices' own annotations.
    """
    problems = _describe_link_problems(step)
    if annotations_by_device is None:
        annotations_by_device = [view.marks for view in step.devices]
    rows = [
        _build_device_row(view, annotations, problems.get(view.index, ""))
        for view, annotations in zip(step.devices, annotations_by_device, strict=True)
    ]
    return tuple(rows)


@lru_cache(maxsize=256)
def _build_device_row(
    view: DeviceView, annotations: tuple[Mark, ...], link_problem: str
) -> DeviceRow:
    kind = get_device_kind(view)
    return DeviceRow(
        name="" if is_kind_redundant(view) else kind,
        statuses=_list_statuses(view, link_problem),
        end_text=view.condition if _has_ended_normally(view) else "",
        marks=tuple(mark for mark in annotations if mark.kind not in ("role", "holds")),
        text="" if view.text == kind else view.text,
        is_down=view.is_down,
    )


def _describe_link_problems(step: Step) -> dict[int, str]:
    """Return a text such as ``cut from 2`` or ``waits for 1`` for each device that needs one.

    A table has no lines to show this. If a device has both problems, only its waiting is described.
    """
    if not step.network.splits and not step.failure:
        return {}
    cut_pairs = []
    for first, second in combine_splits(step.network.splits, len(step.devices)).cuts:
        cut_pairs += [(first, second), (second, first)]
    problems = _describe_pairs("cut from", cut_pairs, step.devices)
    if step.failure:
        problems |= _describe_pairs("waits for", step.failure.waits, step.devices)
    return problems


def _describe_pairs(
    relation: str, pairs: Iterable[tuple[int, int]], views: Sequence[DeviceView]
) -> dict[int, str]:
    """Return a text such as ``waits for 1, 2`` for each device that is the first of some pairs."""
    partners_by_device: dict[int, set[int]] = {}
    for device, partner in pairs:
        partners_by_device.setdefault(device, set()).add(partner)
    texts = {}
    for device, partners in partners_by_device.items():
        labels = [view.label for view in views if view.index in partners]
        texts[device] = f"{relation} {', '.join(labels)}"
    return texts


def _has_ended_normally(view: DeviceView) -> bool:
    return view.flags == ("ended",)


def _list_statuses(view: DeviceView, link_problem: str) -> tuple[DeviceStatus, ...]:
    """Return a device's alarms, link problem, role, condition and held items, in that order."""
    statuses = [
        DeviceStatus(flag, fill=ALARM_COLORS[flag], bold=True, is_fault=True)
        for flag in list_alarms(view.flags)
    ]
    if link_problem:
        statuses.append(DeviceStatus(link_problem, ink="bad", bold=True, is_fault=True))
    if not view.is_down:  # A crashed leader must not look like a leader.
        statuses += [
            DeviceStatus(mark.text, fill=choose_role_fill(mark), bold=mark.bold, mark=mark)
            for mark in view.marks
            if mark.kind == "role"
        ]
    is_repetition = any(view.condition.startswith(status.text) for status in statuses)
    if view.condition and not is_repetition and not _has_ended_normally(view):
        is_inside = "inside" in view.flags
        ink = "inside" if is_inside else "muted"
        statuses.append(DeviceStatus(view.condition, ink, bold=is_inside))
    statuses += [
        DeviceStatus(f"holds {mark.name}", mark=mark) for mark in view.marks if mark.kind == "holds"
    ]
    return tuple(statuses)


# -- Drawing its entries


def draw_name(name: str, width: float) -> Tile:
    """Draw the name of a device, such as ``server``. An empty name takes no space."""
    return draw_text(fit_text(name, width)) if name else Tile()


def draw_statuses(row: DeviceRow, width: float, lines: int, with_name: bool) -> Tile:
    """Draw the most important statuses of a device, one on each of up to `lines` lines.

    If `with_name` is true, the device's name comes first, unless it would take the only line.
    """
    statuses = list(row.statuses)
    if row.end_text and measure_rounded(row.end_text) <= width:
        statuses.append(DeviceStatus(row.end_text, ink="muted"))
    tiles = []
    for status in statuses:
        tile = _draw_status(status, width)
        tiles.append(fade(tile) if row.is_down and status.mark is not None else tile)
    has_line_for_name = lines > 1 or not row.statuses
    if with_name and row.name and has_line_for_name:
        tiles.insert(0, draw_name(row.name, width))
    return stack_vertically(tiles[:lines], gap=_LINE_GAP)


@lru_cache(maxsize=1024)
def _draw_status(status: DeviceStatus, width: float) -> Tile:
    """Draw a status on one line. An annotation's status is clickable, and shows changes."""
    if status.fill:
        text = fit_text(status.text, width - BADGE_PADDING + _ROUNDING_TOLERANCE, status.bold)
        (tile,) = draw_badge(text, width, status.fill, status.bold)
    else:
        text = fit_text(status.text, width, status.bold)
        tile = draw_text(text, status.ink, status.bold)
    if status.mark is None:
        return tile
    return make_clickable(highlight(tile, status.mark.changed, rim=0.25), status.mark)


@lru_cache(maxsize=4096)
def draw_column_value(
    annotation: Mark, width: float, lines: int, context: AnnotationContext
) -> Tile:
    """Draw an annotation other than cells for its own column, where the heading has its name."""
    if annotation.kind == "values":
        # One highlight covers all lines of the value, instead of one for each line.
        parts = draw_annotation_value(replace(annotation, changed=False), width, context, lines)
        tile = highlight(
            stack_vertically(parts, ALIGN_CENTER, _LINE_GAP), annotation.changed, rim=0.2
        )
        return make_clickable(tile, annotation)
    parts = draw_annotation_value(annotation, width, context, lines)
    if annotation.kind == "pips" and lines == 1:
        count_text = parts[-1]  # "2 of 3" is enough without the pips above it.
        parts = (count_text,)
    return make_clickable(stack_vertically(parts, ALIGN_CENTER, _LINE_GAP), annotation)


def is_blank(annotation: Mark) -> bool:
    """Return whether an annotation has no value, and has not just lost one."""
    has_text = annotation.text not in ("", NO_VALUE)
    return not (has_text or annotation.cells or annotation.numbers or annotation.changed)


@lru_cache(maxsize=2048)
def draw_note(annotation: Mark, width: float, context: AnnotationContext) -> Rows:
    """Draw an annotation that has no column of its own, with its name. Pips become a text."""
    if annotation.kind == "pips":
        text = describe_annotation_value(annotation)
        annotation = Mark("values", annotation.name, text, changed=annotation.changed)
    return draw_annotation(annotation, width, context)


class _Note(NamedTuple):
    rows: Rows
    is_changed: bool


def draw_notes(
    row: DeviceRow,
    annotations: Sequence[Mark],
    width: float,
    lines: int,
    context: AnnotationContext,
) -> Tile:
    """Draw the `annotations` that have no column, and the row's own text, into the last column.

    Those that do not fit are only counted. Changed annotations are left out last.
    """
    notes = [
        _Note(draw_note(annotation, width, context), annotation.changed)
        for annotation in annotations
        if not is_blank(annotation)
    ]
    if row.text:
        notes.append(_Note(draw_wrapped_text(row.text, width, most=lines), is_changed=False))

    by_importance = sorted(range(len(notes)), key=lambda index: not notes[index].is_changed)
    # Show ever fewer of the most important notes until they fit, but in their original order.
    for count in range(len(notes), -1, -1):
        visible_notes = [notes[index].rows for index in sorted(by_importance[:count])]
        tile = _fit_notes(visible_notes, len(notes) - count, width, lines)
        if tile is None and count == 1:
            # One note without the count of the others says more than the count alone.
            tile = _fit_notes(visible_notes, omitted_count=0, width=width, lines=lines)
        if tile is not None:
            return tile
    return Tile()


def _fit_notes(notes: Sequence[Rows], omitted_count: int, width: float, lines: int) -> Tile | None:
    """Combine notes and the count of omitted ones, or return None if they exceed `lines` lines."""
    tiles: list[Tile] = []
    for note in notes:
        tiles.extend(note)
    if omitted_count:
        tiles.append(draw_hidden_count(omitted_count))
    tile = stack_vertically(flow_tiles(tiles, width, NOTE_GAP), gap=_LINE_GAP)
    return tile if tile.height <= ROW_HEIGHTS[lines] + _MAX_NOTE_OVERHANG else None
