"""Draws the path of a message for the manual: ``python3 docs/tools/message_path.py``."""

from __future__ import annotations

from pathlib import Path
from typing import NamedTuple

FILE = Path(__file__).parents[1] / "pictures" / "message-path.svg"

WIDTH = 1000
HEIGHT = 350
MARGIN = 12
BOX_WIDTH = 146
BOX_HEIGHT = 90
BOX_TOP = 128
BOX_BOTTOM = BOX_TOP + BOX_HEIGHT
GAP = 20
LINE_HEIGHT = 20
BAR_HEIGHT = 38
OBSERVER_BAR_TOP = 14
SCHEDULE_BAR_TOP = 298
BASELINE = 24
"""The distance from the top of a box to its first line of text."""

STUDENT_COLOR = "#fff3d6"
FRAMEWORK_COLOR = "#e3edfb"
BAR_COLOR = "#eeeeee"
ARROW_LABEL_STYLE = 'text-anchor="start" font-style="italic"'

HEAD = f"""\
<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {HEIGHT}" \
font-family="Helvetica, Arial, sans-serif" font-size="13" text-anchor="middle" fill="#123">
<title>The path of one message from device 0 to device 1</title>
<defs><marker id="head" viewBox="0 0 8 8" refX="7" refY="4" markerWidth="7" markerHeight="7" \
orient="auto"><path d="M0 0 8 4 0 8z" fill="#456"/></marker></defs>
<rect width="{WIDTH}" height="{HEIGHT}" fill="white"/>"""


class Station(NamedTuple):
    """A box on the path, with the events that it reports and the decision that it asks for."""

    title: str
    lines: list[str]
    color: str = FRAMEWORK_COLOR
    events: str = ""
    decision: str = ""
    is_optional: bool = False


STATIONS = [
    Station("Student's file", ["medium.send(m)"], color=STUDENT_COLOR),
    Station(
        "Port of device 0",
        ["copies the message", "and numbers it"],
        events="send",
        decision="which latency?",
    ),
    Station(
        "Channel",
        ["only in a network", "with faults"],
        events="lose, duplicate …",
        decision="is it lost?",
        is_optional=True,
    ),
    Station("Inbox of device 1", ["the timing says", "when it can be taken"]),
    Station(
        "Port of device 1",
        ["takes one message", "and copies it again"],
        events="receive",
        decision="which one is next?",
    ),
    Station("Student's file", ["medium.receive()"], color=STUDENT_COLOR),
]


def draw_text(x: float, y: float, text: str, style: str = "") -> str:
    """Return one line of text, which is centered on `x` unless `style` says otherwise."""
    return f'<text x="{x:g}" y="{y:g}" {style}>{text}</text>'


def draw_box(
    x: float, y: float, width: float, height: float, fill: str, dashes: str = "none"
) -> str:
    """Return a box with round corners. `dashes` is the dash pattern of its outline."""
    bounds = f'x="{x:g}" y="{y:g}" width="{width:g}" height="{height:g}" rx="6"'
    return f'<rect {bounds} fill="{fill}" stroke="#456" stroke-dasharray="{dashes}"/>'


def draw_arrow(from_x: float, from_y: float, to_x: float, to_y: float) -> str:
    """Return a straight arrow between two points."""
    ends = f'x1="{from_x:g}" y1="{from_y:g}" x2="{to_x:g}" y2="{to_y:g}"'
    return f'<line {ends} stroke="#456" stroke-width="1.5" marker-end="url(#head)"/>'


def draw_bar(top: int, label: str) -> list[str]:
    """Return a labeled bar that spans the framework's stations: all but the first and last."""
    station_count = len(STATIONS) - 2
    left = MARGIN + BOX_WIDTH + GAP
    width = station_count * (BOX_WIDTH + GAP) - GAP
    return [
        draw_box(left, top, width, BAR_HEIGHT, BAR_COLOR),
        draw_text(left + width / 2, top + BASELINE, label),
    ]


def draw_station(station: Station, left: int) -> list[str]:
    """Return the box of a station and the text in it."""
    center = left + BOX_WIDTH / 2
    dashes = "5 4" if station.is_optional else "none"
    elements = [
        draw_box(left, BOX_TOP, BOX_WIDTH, BOX_HEIGHT, station.color, dashes),
        draw_text(center, BOX_TOP + BASELINE, station.title, 'font-weight="bold"'),
    ]
    first_line_y = BOX_TOP + 2 * BASELINE
    for row, line in enumerate(station.lines):
        elements.append(draw_text(center, first_line_y + row * LINE_HEIGHT, line))
    return elements


def draw_bar_arrows(station: Station, left: int) -> list[str]:
    """Return the labeled arrows from a station to the observers, and from the schedule to it."""
    center = left + BOX_WIDTH / 2
    label_x = center + 8
    elements = []
    # The arrows keep a few pixels away from the boxes that they connect.
    if station.events:
        elements.append(draw_arrow(center, BOX_TOP - 2, center, OBSERVER_BAR_TOP + BAR_HEIGHT + 4))
        elements.append(draw_text(label_x, y=95, text=station.events, style=ARROW_LABEL_STYLE))
    if station.decision:
        elements.append(draw_arrow(center, SCHEDULE_BAR_TOP - 2, center, BOX_BOTTOM + 4))
        elements.append(draw_text(label_x, y=262, text=station.decision, style=ARROW_LABEL_STYLE))
    return elements


def draw_path() -> str:
    """Return the whole picture as SVG."""
    elements = [HEAD]
    elements += draw_bar(OBSERVER_BAR_TOP, "Observers: trace, recording, statistics, properties")
    elements += draw_bar(SCHEDULE_BAR_TOP, "Schedule: from a seed, a recording or a search")
    arrow_y = BOX_TOP + BOX_HEIGHT / 2
    for column, station in enumerate(STATIONS):
        left = MARGIN + column * (BOX_WIDTH + GAP)
        elements += draw_station(station, left)
        if column > 0:
            elements.append(draw_arrow(left - GAP, arrow_y, left - 3, arrow_y))
        elements += draw_bar_arrows(station, left)
    elements.append("</svg>\n")
    return "\n".join(elements)


if __name__ == "__main__":
    FILE.write_text(draw_path(), encoding="utf-8", newline="\n")
