"""What a device shows in its row of a table, and how the entries of that row are drawn."""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache
from typing import NamedTuple

from msgspec.structs import replace

from emulators.visualization.description import DeviceView, Mark, Step
from emulators.visualization.marks import NO_VALUE, describe_mark_value
from emulators.visualization.network.cards import ALARMS
from emulators.visualization.network.mark_tiles import Company, parts_of, rows_of, with_area
from emulators.visualization.partitions import combine_splits
from emulators.visualization.tiles import (
    Rows,
    Tile,
    badge,
    below,
    draw_wrapped_text,
    fitted,
    flowed,
    lit,
    more,
    room_for,
    words,
)

ROW_HEIGHTS = {1: 1.6, 2: 2.95, 3: 4.45}
"""The height of a row, by the number of lines of text in it."""
NOTE_GAP = 0.9
_BADGE_PADDING = 0.9
_LINE_GAP = 0.1


class Status(NamedTuple):
    """A word on how a device stands: its name, its role, or a condition such as ``crashed``.

    It is a badge if it has a `fill`, and a click on it asks about its `mark` if it has one.
    """

    text: str
    ink: str = ""
    fill: str = ""
    bold: bool = False
    mark: Mark | None = None

    @property
    def width(self) -> float:
        """The width that it needs."""
        return room_for(self.text, self.bold) + (_BADGE_PADDING if self.fill else 0)


class DeviceRow(NamedTuple):
    """All that a table shows of a device, apart from its disc.

    `name` is a word such as ``client``. The `statuses` come in the order of their importance.
    That a device has finished is its `ending`, which is shown only where there is room anyway.
    """

    name: str = ""
    statuses: tuple[Status, ...] = ()
    ending: str = ""
    marks: tuple[Mark, ...] = ()
    text: str = ""


def device_rows(step: Step) -> tuple[DeviceRow, ...]:
    """Return the row of each device of a step."""
    troubles = _troubles(step)
    return tuple(_device_row(view, troubles.get(view.index, "")) for view in step.devices)


def _troubles(step: Step) -> dict[int, str]:
    """Put into words what the network draws as red lines: who waits for whom, and cut links."""
    cuts = combine_splits(step.network.splits, len(step.devices)).cuts
    both_ways = [*cuts, *((second, first) for first, second in cuts)]
    waits = step.failure.waits if step.failure else ()
    troubles = {}
    for verb, pairs in (("cut from", both_ways), ("waits for", waits)):
        for device in {pair[0] for pair in pairs}:
            others = sorted(pair[1] for pair in pairs if pair[0] == device)
            labels = [view.label for view in step.devices if view.index in others]
            troubles[device] = f"{verb} {', '.join(labels)}"
    return troubles


def _device_row(view: DeviceView, trouble: str) -> DeviceRow:
    kind = view.name.removesuffix(f" {view.label}")
    roles = [mark.text for mark in view.marks if mark.kind == "role"]
    says_nothing = kind.lower() in ("device", view.label, *roles)
    return DeviceRow(
        name="" if says_nothing else kind,
        statuses=_statuses(view, trouble),
        ending=view.condition if view.flags == ("ended",) else "",
        marks=tuple(mark for mark in view.marks if mark.kind not in ("role", "holds")),
        text="" if view.text == kind else view.text,
    )


def _statuses(view: DeviceView, trouble: str) -> tuple[Status, ...]:
    alarms = [flag for flag in view.flags if flag in ALARMS]
    statuses = [Status(flag, fill=ALARMS[flag], bold=True) for flag in alarms]
    if trouble:
        statuses.append(Status(trouble, "bad", bold=True))
    if "crashed" not in view.flags:  # A crashed leader must not look like a leader.
        for role in (mark for mark in view.marks if mark.kind == "role"):
            fill = "text" if role.bold else "line"
            statuses.append(Status(role.text, fill=fill, bold=role.bold, mark=role))
    is_said = any(view.condition.startswith(status.text) for status in statuses)
    if view.condition and not is_said and view.flags != ("ended",):
        is_inside = "inside" in view.flags
        statuses.append(Status(view.condition, "inside" if is_inside else "muted", bold=is_inside))
    held = (mark for mark in view.marks if mark.kind == "holds")
    statuses += [Status(f"holds {mark.name}", mark=mark) for mark in held]
    return tuple(statuses)


def name_tile(name: str, width: float) -> Tile:
    """Return the name of a device, such as ``server``."""
    return words(fitted(name, width)) if name else Tile()


def status_tile(row: DeviceRow, width: float, lines: int, with_name: bool) -> Tile:
    """Return the most important statuses of a device, one in each line.

    `with_name`, its name stands above them, unless that would leave no line for a status.
    """
    statuses = list(row.statuses)
    if row.ending and room_for(row.ending) <= width:
        statuses.append(Status(row.ending, "muted"))
    tiles = [_drawn(status, width) for status in statuses]
    if with_name and row.name and (lines > 1 or not row.statuses):
        tiles.insert(0, name_tile(row.name, width))
    return below(tiles[:lines], gap=_LINE_GAP)


@lru_cache(maxsize=1024)
def _drawn(status: Status, width: float) -> Tile:
    if status.fill:
        text = fitted(status.text, width - _BADGE_PADDING + 0.01, status.bold)
        tile = badge(text, width, status.fill, status.bold)[0]
    else:
        tile = words(fitted(status.text, width, status.bold), status.ink, status.bold)
    if status.mark is None:
        return tile
    return with_area(lit(tile, status.mark.changed, rim=0.25), status.mark)


@lru_cache(maxsize=4096)
def value_tile(mark: Mark, width: float, lines: int, company: Company) -> Tile:
    """Return a mark that has no cells as it stands under its heading."""
    if mark.kind == "values":  # One highlight covers all of its lines.
        parts = parts_of(replace(mark, changed=False), width, company, lines)
        return with_area(lit(below(parts, 0.5, _LINE_GAP), mark.changed, rim=0.2), mark)
    parts = parts_of(mark, width, company, lines)
    if mark.kind == "pips" and lines == 1:
        parts = parts[-1:]  # "2 of 3" says it all
    return with_area(below(parts, 0.5, _LINE_GAP), mark)


def is_blank(mark: Mark) -> bool:
    """Return whether a mark has no value, and has not just lost one."""
    has_value = mark.cells or mark.numbers or mark.text not in ("", NO_VALUE)
    return not (has_value or mark.changed)


@lru_cache(maxsize=2048)
def note_rows(mark: Mark, width: float, company: Company) -> Rows:
    """Return a mark with its name, as it stands where it has no column."""
    if mark.kind == "pips":
        mark = Mark("values", mark.name, describe_mark_value(mark), changed=mark.changed)
    return rows_of(mark, width, company)


class _Note(NamedTuple):
    rows: Rows
    is_new: bool


def notes_tile(
    row: DeviceRow, marks: Sequence[Mark], width: float, lines: int, company: Company
) -> tuple[Tile, list[Rows]]:
    """Return what has no column of its own, each mark with its name, and the notes left out.

    Where there is too little room, what has just changed stays, and the rest is counted.
    """
    notes = [
        _Note(note_rows(mark, width, company), mark.changed) for mark in marks if not is_blank(mark)
    ]
    if row.text:
        notes.append(_Note(draw_wrapped_text(row.text, width, most=lines), is_new=False))

    by_importance = sorted(range(len(notes)), key=lambda index: not notes[index].is_new)
    for count in range(len(notes), -1, -1):
        tiles = [tile for index in sorted(by_importance[:count]) for tile in notes[index].rows]
        left_out = [notes[index].rows for index in sorted(by_importance[count:])]
        counters = [more(len(left_out))] if left_out else []
        # One note without the count of the others says more than the count alone.
        for shown in (tiles + counters, tiles) if count == 1 else (tiles + counters,):
            tile = below(flowed(shown, width, NOTE_GAP), gap=_LINE_GAP)
            if tile.height <= ROW_HEIGHTS[lines] + 0.2:
                return tile, left_out
    return Tile(), [note.rows for note in notes]
