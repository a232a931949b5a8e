"""The space-time diagram of a run, as SVG."""

from __future__ import annotations

import re
from collections.abc import Sequence
from html import escape
from typing import Any

from emulators.base.outcomes import BAD, GOOD, SIGNS
from emulators.export.event_table import UNREAD
from emulators.visualization.description import DeviceView, EventRow, Failure, Focus, Part, Step
from emulators.visualization.diagram.columns import column_of
from emulators.visualization.diagram.grid import Grid, Viewport, focus_of, grid_of, in_groups
from emulators.visualization.diagram.labels import LINE, wrapped
from emulators.visualization.diagram.layout import Choices, Diagram
from emulators.visualization.drawing import Shape
from emulators.visualization.history import FLYING, EventIndex
from emulators.visualization.packing import unpack_description
from emulators.visualization.sentences import plain
from emulators.visualization.story import Story

MOST_DRAWN = 2000
"""Of longer runs, the last events are drawn."""
_EM = 16
_LANE = 4.5
_WIDE_COLUMN = 8.0
_NARROW_COLUMN = 3.2
_USUAL = 150
_LEAST = 44
"""The width from which on columns get narrower, and the least width of a picture."""
_COLORS = {
    "text": "#1d232b",
    "muted": "#5f6873",
    "surface": "#ffffff",
    "on_color": "#ffffff",
    "line": "#e1e4e0",
    "lane": "#d3d7d2",
    "inside": "#7b3fe4",
    "good": "#08694a",
    "bad": "#bd2d19",
    "lit": "#fff0b8",
    "": "none",
}
_DEVICES = ("#05498e", "#894d08", "#067658", "#b3417f", "#780c88", "#0072d0", "#707800", "#701238")
_FONT = "'DejaVu Sans', Verdana, system-ui, sans-serif"
_CONTROL = re.compile(r"[\x00-\x08\x0b-\x1f\ufffe\uffff\ud800-\udfff]")


def svg(data: dict[str, Any]) -> str:
    """Return the diagram: a lane for each device, and an arrow for each message."""
    story = story_in(data)
    rows = [event.row for event in story.rows if event.kind not in ("round", "pick")]
    return svg_of(story, rows[-MOST_DRAWN:], shows_success=True)


def story_in(data: dict[str, Any]) -> Story:
    """Return as much of the story in the data of a run as a diagram needs."""
    story: Story = unpack_description(
        data["story"], (Story, Step, DeviceView, EventRow, Failure, Focus, Part)
    )
    return story


def svg_of(story: Story, rows: Sequence[int], shows_success: bool = False) -> str:
    """Return the diagram of some rows of a story, with all lanes; below that of its failure.

    `shows_success` puts the verdict of a correct run below the title.
    """
    end = story.steps[-1]
    title = f"{story.title}: {story.about}"
    history = EventIndex(len(end.devices))
    history.extend(story.rows)
    width = _width(history, rows)
    parts = [_heading(title, width, "text")]
    if shows_success and end.is_end and end.tone == GOOD:
        verdict = f"{SIGNS[GOOD]} {plain(end.sentence)}: {end.detail}"
        parts.append(_heading(verdict, width, "good"))
    if end.failure and (focus := focus_of(end)):
        viewport = Viewport(min(width, 1.5 * _LEAST), 5 + _LANE * len(focus.lanes))
        parts.append(_heading(f"{SIGNS[BAD]} {plain(end.failure.sentence)}", viewport.width, "bad"))
        grid = grid_of(history, end, viewport)
        parts.append((Diagram(history, end, grid, Choices()).shapes, grid.height))
    drawn = set(rows)
    is_unread = any(arrow.fate == FLYING and arrow.start in drawn for arrow in history.arrows)
    legend = f"dashed: sent, and {UNREAD}" if is_unread else ""
    viewport = Viewport(width, (4 if legend else 2) + _LANE * len(end.devices))
    lanes = in_groups(history, range(len(end.devices)), max(rows, default=0))
    grid = Grid(history, end, viewport, lanes, legend, fitted=rows)
    parts.append((Diagram(history, end, grid, Choices()).shapes, grid.height))
    return _document(title, width, parts)


def _width(history: EventIndex, rows: Sequence[int]) -> float:
    """Return the width for some rows. Further points in a column, and operations, add to it."""
    positions = {history.columns.positions[row] for row in rows}
    columns = len(set(map(column_of, positions)))
    operations = sum(history.rows[row].kind == "invoke" for row in rows)
    wanted = columns + (len(positions) - columns) / 4 + operations
    return max(_LEAST, 6 + max(_NARROW_COLUMN * wanted, min(_USUAL, _WIDE_COLUMN * wanted)))


def _heading(text: str, width: float, ink: str) -> tuple[list[Shape], float]:
    lines = wrapped(text, width - 1.2, 4, bold=True)
    places = ((0.6, 1 + LINE * number) for number in range(len(lines)))
    shapes = [
        Shape("text", at, ink, "", line, True) for at, line in zip(places, lines, strict=True)
    ]
    return shapes, LINE * len(lines) + 0.8


def _document(title: str, width: float, parts: Sequence[tuple[list[Shape], float]]) -> str:
    """Return drawings with their heights, one below the other, as a file."""
    elements = []
    top = 0.0
    for shapes, height in parts:
        elements += [
            f'<g transform="translate(0 {_EM * top:.0f})">',
            *map(_element, shapes),
            "</g>",
        ]
        top += height
    wide = round(_EM * width)
    high = round(_EM * top)
    size = f'width="{wide}" height="{high}"'
    head = (
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {wide} {high}" {size} '
        f'font-family="{_FONT}" font-size="{_EM}" stroke-linecap="round" stroke-linejoin="round">\n'
        f'<title>{_escaped(title)}</title><rect {size} fill="#ffffff"/>'
    )
    return "\n".join([head, *elements, "</svg>"]) + "\n"


def _element(shape: Shape) -> str:
    at = [round(_EM * number, 1) for number in shape.at]
    thick = _EM * shape.width
    if shape.kind == "text":
        weight = ' font-weight="700"' * shape.bold
        style = f'fill="{_color(shape.ink)}" text-anchor="{shape.anchor}"{weight}'
        return (
            f'<text x="{at[0]}" y="{at[1] + 0.35 * _EM:.1f}" {style}>{_escaped(shape.text)}</text>'
        )
    outline = {
        "box": 'rect x="{}" y="{}" width="{}" height="{}" rx="{}"',
        "disc": 'circle cx="{}" cy="{}" r="{}"',
        "curve": 'path d="M{} {}Q{} {} {} {}"',
        "line": 'polyline points="{points}"',
        "polygon": 'polygon points="{points}"',
    }[shape.kind].format(*at, points=" ".join(map(str, at)))
    style = f'fill="{_color(shape.fill)}"'
    if shape.ink:
        style += f' stroke="{_color(shape.ink)}" stroke-width="{thick:.1f}"'
    if shape.dash:
        dash, gap = (4, 3) if shape.dash == "dashed" else (1, 2)
        style += f' stroke-dasharray="{dash * thick:.1f} {gap * thick:.1f}"'
    if shape.opacity < 1:
        style += f' opacity="{shape.opacity}"'
    return f"<{outline} {style}/>"


def _color(name: str) -> str:
    return _COLORS.get(name) or _DEVICES[int(name.removeprefix("device ")) % len(_DEVICES)]


def _escaped(text: str) -> str:
    return _CONTROL.sub(" ", escape(text))
