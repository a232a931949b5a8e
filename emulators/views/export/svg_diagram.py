"""Renders the space-time diagram of a run as an SVG file.

The file stacks several panels: the title, the verdict, the diagram of the failure if there is one,
and the diagram of the run. Lengths are in em until they are written, as pixels.
"""

from __future__ import annotations

import html
import re
from collections.abc import Sequence
from typing import Any, NamedTuple

from emulators.support.base.outcomes import BAD, GOOD, SIGNS
from emulators.views.export.event_table import NOT_RECEIVED_LABEL, OMITTED_KINDS
from emulators.views.visualization.columns import position_to_column
from emulators.views.visualization.description import (
    DeviceView,
    EventRow,
    Failure,
    Focus,
    Light,
    Part,
    Step,
)
from emulators.views.visualization.diagram.grid import (
    Grid,
    Viewport,
    build_grid,
    find_failure_focus,
)
from emulators.views.visualization.diagram.layout import Diagram, DiagramChoices
from emulators.views.visualization.diagram.line_breaking import LABEL_LINE_HEIGHT, wrap_lines
from emulators.views.visualization.drawing import Shape
from emulators.views.visualization.failure.indicators import list_indicator_labels
from emulators.views.visualization.history import IN_TRANSIT, EventIndex
from emulators.views.visualization.named_colors import DEVICES_ON_LIGHT
from emulators.views.visualization.packing import unpack_description
from emulators.views.visualization.sentences import to_plain_text
from emulators.views.visualization.story import Story

MAX_DRAWN_EVENTS = 2000
"""Of a longer run, only the last events are drawn."""

_PIXELS_PER_EM = 16

_MIN_WIDTH = 44
_MAX_FAILURE_WIDTH = 1.5 * _MIN_WIDTH
_HORIZONTAL_MARGINS = 6
_WIDE_COLUMN = 8.0
_NARROW_COLUMN = 3.2
_COMFORTABLE_WIDTH = 150
"""Once wide columns would take more than this, they get narrower instead."""
_POINTS_PER_COLUMN = 4
"""This many additional points inside columns take as much width as one more column."""

_LANE_HEIGHT = 4.5
# The height that each kind of diagram needs besides its lanes.
_FAILURE_EXTRA_HEIGHT = 5
_EXTRA_HEIGHT = 2
_EXTRA_HEIGHT_WITH_LEGEND = 4

_MAX_HEADING_LINES = 4
_HEADING_SIDE_MARGIN = 0.6
_HEADING_FIRST_LINE_Y = 1
_HEADING_PADDING = 0.8

_THEME_COLORS = {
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
_FONT = "'DejaVu Sans', Verdana, system-ui, sans-serif"
_ELEMENT_TEMPLATES = {
    "box": 'rect x="{}" y="{}" width="{}" height="{}" rx="{}"',
    "disc": 'circle cx="{}" cy="{}" r="{}"',
    "curve": 'path d="M{} {}Q{} {} {} {}"',
    "line": 'polyline points="{points}"',
    "polygon": 'polygon points="{points}"',
}
"""The tag and the geometry for each kind of shape, to be filled in with its coordinates."""
_DASH_PATTERNS = {"dashed": (4, 3), "dotted": (1, 2)}
"""The lengths of a dash and of a gap, as multiples of the line's width."""
_ILLEGAL_IN_XML = re.compile(r"[\x00-\x08\x0b-\x1f\ufffe\uffff\ud800-\udfff]")

_CLASSES_FOR_DIAGRAM = (Story, Step, DeviceView, EventRow, Failure, Focus, Light, Part)


class _Panel(NamedTuple):
    """A heading or a diagram, with coordinates relative to its own top."""

    shapes: list[Shape]
    height: float


def render_svg(data: dict[str, Any]) -> str:
    """Return the space-time diagram for the data of a run, as SVG."""
    story = unpack_diagram_story(data)
    rows = [event.row for event in story.rows if event.kind not in OMITTED_KINDS]
    return render_story_svg(story, rows[-MAX_DRAWN_EVENTS:], shows_success=True)


def unpack_diagram_story(data: dict[str, Any]) -> Story:
    """Return the story in the data of a run, with only those parts that a diagram needs."""
    story: Story = unpack_description(data["story"], _CLASSES_FOR_DIAGRAM)
    return story


def render_story_svg(story: Story, rows: Sequence[int], shows_success: bool = False) -> str:
    """Return an SVG image with the space-time diagram of the given rows of a story.

    If the run has failed, a diagram of just the failure comes first. `shows_success` puts the
    verdict of a correct run below the title.
    """
    end = story.steps[-1]
    history = EventIndex(len(end.devices))
    history.extend(story.rows)
    width = _choose_width(history, rows)

    title = f"{story.title}: {story.about}"
    panels = [_draw_heading(title, width, color="text")]
    if shows_success and end.is_end and end.tone == GOOD:
        panels.append(_draw_heading(to_plain_text(end.sentence), width, color="text"))
        for label in list_indicator_labels(end.lights, has_ended=True, caveat=end.caveat)[:1]:
            color = "good" if label.tone == GOOD else "text"
            panels.append(_draw_heading(label.text, width, color))
    panels += _draw_failure(history, end, width)
    panels.append(_draw_run(history, end, rows, width))
    return _render_document(title, width, panels)


# -- laying out the panels, in em


def _choose_width(history: EventIndex, rows: Sequence[int]) -> float:
    """Return the width in ems for a diagram of the given rows.

    The width grows with the number of columns, the further points within a column, and the invoked
    operations. Columns are wide while the diagram is small, and then shrink to a minimum.
    """
    positions = {history.columns.positions[row] for row in rows}
    columns = {position_to_column(position) for position in positions}
    further_point_count = len(positions) - len(columns)
    invocations = [row for row in rows if history.rows[row].kind == "invoke"]
    needed_columns = len(columns) + further_point_count / _POINTS_PER_COLUMN + len(invocations)

    preferred_width = min(_COMFORTABLE_WIDTH, _WIDE_COLUMN * needed_columns)
    lane_width = max(_NARROW_COLUMN * needed_columns, preferred_width)
    return max(_MIN_WIDTH, _HORIZONTAL_MARGINS + lane_width)


def _draw_heading(text: str, width: float, color: str) -> _Panel:
    lines = wrap_lines(text, width - 2 * _HEADING_SIDE_MARGIN, _MAX_HEADING_LINES, bold=True)
    shapes = []
    for index, line in enumerate(lines):
        y = _HEADING_FIRST_LINE_Y + LABEL_LINE_HEIGHT * index
        shapes.append(Shape("text", (_HEADING_SIDE_MARGIN, y), color, text=line, bold=True))
    return _Panel(shapes, LABEL_LINE_HEIGHT * len(lines) + _HEADING_PADDING)


def _draw_failure(history: EventIndex, end: Step, max_width: float) -> list[_Panel]:
    """Return the sentence and the diagram of a run's failure, or nothing if it has no diagram."""
    focus = find_failure_focus(end)
    if end.failure is None or focus is None:
        return []
    width = min(max_width, _MAX_FAILURE_WIDTH)
    lane_count = len(focus.lanes) + 1 if history.is_crowd else len(end.devices)
    height = _FAILURE_EXTRA_HEIGHT + _LANE_HEIGHT * lane_count
    sentence = f"{SIGNS[BAD]} {to_plain_text(end.failure.sentence)}"
    grid = build_grid(history, end, Viewport(width, height))
    diagram = Diagram(history, end, grid, DiagramChoices())
    return [_draw_heading(sentence, width, color="bad"), _Panel(diagram.shapes, height)]


def _draw_run(history: EventIndex, end: Step, rows: Sequence[int], width: float) -> _Panel:
    """Return the diagram of some rows, with a lane for every device."""
    drawn_rows = set(rows)
    has_unreceived_message = any(
        arrow.fate == IN_TRANSIT and arrow.start in drawn_rows for arrow in history.arrows
    )
    legend = f"dashed: sent, and {NOT_RECEIVED_LABEL}" if has_unreceived_message else ""
    extra_height = _EXTRA_HEIGHT_WITH_LEGEND if legend else _EXTRA_HEIGHT
    height = extra_height + _LANE_HEIGHT * len(end.devices)

    lanes = range(len(end.devices))
    grid = Grid(history, end, Viewport(width, height), lanes, strip=legend, fitted_rows=rows)
    diagram = Diagram(history, end, grid, DiagramChoices())
    return _Panel(diagram.shapes, height)


# -- writing them as SVG, in pixels


def _render_document(title: str, width: float, panels: Sequence[_Panel]) -> str:
    elements = []
    top = 0.0
    for panel in panels:
        elements.append(f'<g transform="translate(0 {_PIXELS_PER_EM * top:.0f})">')
        elements += [_render_shape(shape) for shape in panel.shapes]
        elements.append("</g>")
        top += panel.height

    pixel_width = round(_PIXELS_PER_EM * width)
    pixel_height = round(_PIXELS_PER_EM * top)
    size = f'width="{pixel_width}" height="{pixel_height}"'
    opening_tag = (
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {pixel_width} {pixel_height}" '
        f'{size} font-family="{_FONT}" font-size="{_PIXELS_PER_EM}" '
        'stroke-linecap="round" stroke-linejoin="round">'
    )
    title_and_background = f'<title>{_escape_xml(title)}</title><rect {size} fill="#ffffff"/>'
    return "\n".join([opening_tag, title_and_background, *elements, "</svg>"]) + "\n"


def _render_shape(shape: Shape) -> str:
    coordinates = [round(_PIXELS_PER_EM * length, 1) for length in shape.at]
    if shape.kind == "text":
        x, center_y = coordinates
        return _render_text(shape, x, center_y)
    points = " ".join(str(coordinate) for coordinate in coordinates)
    tag_and_geometry = _ELEMENT_TEMPLATES[shape.kind].format(*coordinates, points=points)
    return f"<{tag_and_geometry} {_render_paint(shape)}/>"


def _render_text(shape: Shape, x: float, center_y: float) -> str:
    baseline_y = center_y + 0.35 * _PIXELS_PER_EM  # SVG places a text by its baseline.
    style = f'fill="{_resolve_color(shape.ink)}" text-anchor="{shape.anchor}"'
    if shape.bold:
        style += ' font-weight="700"'
    return f'<text x="{x}" y="{baseline_y:.1f}" {style}>{_escape_xml(shape.text)}</text>'


def _render_paint(shape: Shape) -> str:
    line_width = _PIXELS_PER_EM * shape.width
    attributes = [f'fill="{_resolve_color(shape.fill)}"']
    if shape.ink:
        attributes.append(f'stroke="{_resolve_color(shape.ink)}" stroke-width="{line_width:.1f}"')
    if shape.dash:
        dash, gap = _DASH_PATTERNS[shape.dash]
        attributes.append(f'stroke-dasharray="{dash * line_width:.1f} {gap * line_width:.1f}"')
    if shape.opacity < 1:
        attributes.append(f'opacity="{shape.opacity}"')
    return " ".join(attributes)


def _resolve_color(name: str) -> str:
    """Return the SVG color for a name such as ``muted`` or ``device 3``."""
    if name in _THEME_COLORS:
        return _THEME_COLORS[name]
    device = int(name.removeprefix("device "))
    return DEVICES_ON_LIGHT[device % len(DEVICES_ON_LIGHT)]


def _escape_xml(text: str) -> str:
    """Escape markup in a text, and replace the characters that XML cannot contain by spaces."""
    return _ILLEGAL_IN_XML.sub(" ", html.escape(text))
