"""Cards: the disc of a device, and all the ways in which its marks can stand beside it."""

from __future__ import annotations

import itertools
from collections.abc import Sequence
from functools import lru_cache
from typing import NamedTuple

from msgspec import Struct

from emulators.visualization.description import DeviceView, Mark
from emulators.visualization.drawing import Shape
from emulators.visualization.network.mark_tiles import Company, hexagon, rows_of
from emulators.visualization.shapes import (
    Point,
    color_by_name,
    corners_of,
    outline_reach,
    text_color_on,
)
from emulators.visualization.tiles import (
    Rows,
    badge,
    draw_wrapped_text,
    fitted,
    flowed,
    lit,
    room_for,
    words,
)

FEW, MAX_MEDIUM_NETWORK = 6, 12
"""Up to so many devices show all their marks, and their first ones."""
WIDE, NARROW, FLAT = 11.8, 7.3, 18.0
"""The widths of cards. In a flat one the marks stand side by side."""
WHOLE = 3
"""So many of the first ways to show a device leave out no more than its crowd demands."""
_MOST_VALUES, _MOST_KEPT = 3, 5
ALARMS = {"crashed": "bad", "failed": "bad", "liar": "bad"}
"""The flags that are shown as badges, with their colors."""
_ALARM, _STATUS, _WAITS, _HOLDS = "alarm", "status", "waits", "holds"


class Card(Struct, frozen=True):
    """A device: its `disc` around the origin, and its color where there is only room for a dot.

    `front` are the ways to show an acting, selected or guilty device, whole ones and then
    folded ones; `back` are those for any other.
    """

    disc: tuple[Shape, ...]
    ink: str
    front: tuple[Rows, ...] = ()
    back: tuple[Rows, ...] = ()


class Face(NamedTuple):
    """All that the network shows of a device but its disc. `kind` is a word such as ``client``."""

    kind: str = ""
    flags: tuple[str, ...] = ()
    condition: str = ""
    marks: tuple[Mark, ...] = ()
    text: str = ""
    changes: tuple[str, ...] = ()


class Entry(NamedTuple):
    """One thing on a card, which is shown or folded as a whole."""

    kind: str
    rows: Rows


def entries_of(face: Face, width: float, company: Company) -> list[Entry]:
    """Return what a device shows, the most important first."""
    alarms = [flag for flag in face.flags if flag in ALARMS]
    entries = []
    for flag in alarms:
        word = face.condition if face.condition.startswith(flag) else flag
        entries.append(Entry(_ALARM, badge(word, width, ALARMS[flag], bold=True)))
    if face.kind:
        entries.append(Entry(_STATUS, draw_wrapped_text(face.kind, width, "muted", most=2)))
    marks = sorted(face.marks, key=lambda mark: (mark.kind != "role", mark.kind != _HOLDS))
    is_early = [mark.kind in ("role", _HOLDS) for mark in marks]
    entries += [Entry(mark.kind, rows_of(mark, width, company)) for mark in marks]
    is_said = any(mark.kind == "role" and mark.text == face.condition for mark in marks)
    if face.condition and not is_said and not face.condition.startswith(tuple(alarms)):
        is_inside = "inside" in face.flags
        said = face.condition if room_for(face.condition) <= width else face.condition.split()[0]
        rows = draw_wrapped_text(said, width, "inside" if is_inside else "muted", is_inside)
        kind = _WAITS if "waiting" in face.flags and not is_inside else _STATUS
        entries.insert(len(entries) - is_early.count(False), Entry(kind, rows))
    if face.text:
        entries.append(Entry("text", draw_wrapped_text(face.text, width, most=4)))
    for change in face.changes:
        entries.append(Entry("text", tuple(map(lit, draw_wrapped_text(change, width, most=2)))))
    return entries


def stacked(entries: list[Entry], folded: int, width: float) -> Rows:
    """Return entries below each other, and the count of those that are folded."""
    rows = [row for entry in entries for row in entry.rows]
    if len(entries) > 1 and entries[0].kind == _STATUS and entries[1].kind == "role":
        rows[:2] = flowed(rows[:2], width)
    if folded:
        count = words(f"+{folded} more", "muted")
        rows[-1:] = flowed((*rows[-1:], count), width, 0.6)
    return tuple(rows)


@lru_cache(maxsize=4096)
def folds_of(face: Face, company: Company) -> tuple[tuple[Rows, ...], tuple[Rows, ...]]:
    """Return the ways to show a device in front and in the back, by the rules for crowds.

    In the back of a crowd nothing is counted, and the dashed disc is enough to say that it waits.
    The kind of a device gives way to its marks.
    """
    count = len(company.labels)
    entries = {width: entries_of(face, width, company) for width in (WIDE, NARROW, FLAT)}
    kinds = [entry.kind for entry in entries[WIDE]]
    spare = {kinds.index(_STATUS)} if face.kind and face.marks else set()

    def way(chosen: Sequence[int], width: float, counts: bool) -> Rows:
        folded = counts * (len(kinds) - len({*chosen, *spare}))
        rows = stacked([entries[width][at] for at in chosen], folded, width)
        return flowed(rows, width, 0.9) if width == FLAT else rows

    def ways(
        chosen: Sequence[int], widths: Sequence[float], counts: bool = True
    ) -> tuple[Rows, ...]:
        sizes = range(min(len(chosen) - 1, _MOST_KEPT), -1 if counts else 0, -1)
        needed = [at for at in chosen if at not in spare]
        folded = (way(needed[:kept], width, counts) for kept in sizes for width in widths[:2])
        whole = (way(chosen, width, counts) for width in widths)
        return (*whole, *dict.fromkeys(folded)) if kinds else ()

    widths = (NARROW, WIDE, FLAT) if FEW < count <= MAX_MEDIUM_NETWORK else (WIDE, NARROW, FLAT)
    front = ways(range(len(kinds)), widths)
    if count <= FEW:
        late = [at for at, kind in enumerate(kinds) if kind == "values"][_MOST_VALUES:]
        usual = [at for at in range(len(kinds)) if at not in late]
        return front, ways(usual, widths) if late else front
    if count <= MAX_MEDIUM_NETWORK:
        early = sum(kind in (_ALARM, _STATUS, _WAITS, "role", _HOLDS) for kind in kinds)
        first = range(min(len(kinds), early + 1))
        return front, ways([at for at in first if kinds[at] != _WAITS] or first, widths, False)
    urgent = [entry for entry in entries[NARROW] if entry.kind in (_ALARM, _HOLDS)]
    return front, (stacked(urgent, 0, NARROW),) if urgent else ()


def card_of(view: DeviceView, face: Face, company: Company, radius: float, is_guilty: bool) -> Card:
    """Return the card of a device."""
    is_bad = is_guilty or not ALARMS.keys().isdisjoint(view.flags)
    ink = "bad" if is_bad else f"device {view.index}"
    return Card(disc_of(view, radius, False, is_guilty), ink, *folds_of(face, company))


def disc_of(view: DeviceView, radius: float, is_acting: bool, is_guilty: bool) -> tuple[Shape, ...]:
    """Return the disc of a device, with the signs of how it stands."""
    holds = any(mark.kind == _HOLDS for mark in view.marks)
    look = DeviceView(view.index, view.label, flags=view.flags, color=view.color, shape=view.shape)
    return _disc(look, radius, holds, is_acting, is_guilty)


@lru_cache(maxsize=4096)
def _disc(
    view: DeviceView, radius: float, holds: bool, is_acting: bool, is_guilty: bool
) -> tuple[Shape, ...]:
    flags, own = view.flags, color_by_name(view.color)
    stop = "bad" if "failed" in flags else "muted" if "crashed" in flags else ""
    ink = stop or ("inside" if "inside" in flags else f"device {view.index}")
    is_filled = not stop and (is_acting or "inside" in flags)
    shapes = []
    if "inside" in flags:
        shapes.append(Shape("disc", (0, 0, radius + 0.35), fill=ink, opacity=0.25))
    if is_guilty:
        shapes.append(Shape("disc", (0, 0, radius + 0.28), "bad", width=0.22))
    if "liar" in flags:
        horn = ((0.1, -0.9), (1.1, -1.2), (0.9, -0.2))
        for side in (-1, 1):
            at = tuple(round(radius * part, 2) for x, y in horn for part in (side * x, y))
            shapes.append(Shape("polygon", at, fill="bad"))
    corners = corners_of(view.shape, Point(0, 0), 1.15 * radius / outline_reach(view.shape))
    at = tuple(round(number, 2) for number in itertools.chain(*corners)) or (0, 0, radius)
    fill = "line" if stop else own or (ink if is_filled else "surface")
    dash = "dashed" if "waiting" in flags and not is_filled else ""
    width = 0.3 if is_acting and own else 0.08 if "ended" in flags else 0.17
    if stop:  # The cross lies behind the disc, so that the label stays readable.
        shapes += _cross(0, 0, radius, "bad", 0.26)
    shapes.append(Shape("polygon" if corners else "disc", at, ink, fill, width=width, dash=dash))
    on_fill = text_color_on(own) if fill == own else "on_color" if is_filled else ""
    size = 1.35 if radius > 1.2 and len(view.label) < 3 else 1.0
    label = fitted(view.label, 2 * radius / size, True)
    shapes.append(Shape("text", (0, 0), on_fill, "", label, True, "middle", size))
    corner = round(0.85 * radius, 2)
    if holds:
        shapes += hexagon(corner, -corner)
    if is_guilty:
        shapes.append(Shape("disc", (-corner, -corner, 0.58), "surface", "bad"))
        shapes += _cross(-corner, -corner, 0.22, "on_color", 0.15)
    return tuple(shapes)


def _cross(x: float, y: float, reach: float, ink: str, width: float) -> list[Shape]:
    ends = [(x - reach, y - down, x + reach, y + down) for down in (reach, -reach)]
    return [Shape("line", tuple(round(part, 2) for part in at), ink, width=width) for at in ends]


def describe_card(view: DeviceView) -> str:
    """Return all that the card of a device says, as a text."""
    said = [view.name, view.condition, "liar" * ("liar" in view.flags), view.text]
    for mark in view.marks:
        numbers = (" of " if mark.kind == "pips" else ", ").join(map(str, mark.numbers))
        value = " ".join(cell.text for cell in mark.cells) or mark.text or numbers
        said.append(f"holds {mark.name}" if mark.kind == _HOLDS else f"{mark.name}: {value}")
    return "\n".join(filter(None, dict.fromkeys((*said, *view.changes))))
