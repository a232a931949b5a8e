"""The space-time diagram of a run, as SVG."""

from __future__ import annotations

import math
import re
from collections.abc import Callable, Iterator
from html import escape
from typing import Any

from emulators.page.event_table import UNREAD, unread_messages

_LANE, _LEFT, _TOP = 56, 64, 64
_WIDEST, _NARROWEST = 40, 9
MOST_DRAWN = 2000
"""Of longer runs, the last events are drawn."""
_COLOURS = ("#05498e", "#894d08", "#067658", "#b3417f", "#4d515a", "#493b01", "#06394f", "#683438")
_BAD, _INSIDE, _INK, _SOFT = "#bd2d19", "#7b3fe4", "#1d232b", "#5f6873"
_FONT = "system-ui, 'DejaVu Sans', Verdana, sans-serif"
_CONTROL = re.compile(r"[\x00-\x08\x0b-\x1f\ufffe\uffff\ud800-\udfff]")


def svg(data: dict[str, Any]) -> str:
    """Return the diagram: a lane for each device, an arrow for each message, a column a step."""
    events = data["events"]
    first = max(0, len(events) - MOST_DRAWN)
    step = max(_NARROWEST, min(_WIDEST, 2400 / max(1, len(events) - first)))
    title = escape(f"{data['title']}: {data['about']}")
    unread = any(place >= first for place in unread_messages(data))
    room = 100 if unread else 0  # for the arrows of messages that nobody receives
    width = math.ceil(max(_LEFT + (len(events) - first + 1) * step + room, 40 + 10 * len(title)))
    height = _TOP + data["devices"] * _LANE
    size = f'viewBox="0 0 {width} {height}" width="{width}" height="{height}"'
    parts = [
        f'<svg xmlns="http://www.w3.org/2000/svg" {size} font-family="{_FONT}" fill="{_INK}">',
        f'<title>{title}</title><rect width="{width}" height="{height}" fill="#ffffff"/>',
        _text(20, 26, title, 'font-size="16" font-weight="700"'),
        *_drawn(data, first, step, width),
    ]
    if unread:
        legend = f"dashed: sent, and {UNREAD}"
        parts.append(_text(20, height - 6, legend, f'font-size="11" fill="{_SOFT}"'))
    return "\n".join([*parts, "</svg>"]) + "\n"


def _text(x: float, y: float, escaped: str, more: str = "") -> str:
    return f'<text x="{x:.1f}" y="{y:.1f}" {more}>{_CONTROL.sub(" ", escaped)}</text>'


def _lane(device: int) -> float:
    return _TOP + _LANE * (device + 0.4)


def _drawn(data: dict[str, Any], first: int, step: float, width: int) -> Iterator[str]:
    def column(event: int) -> float:
        return _LEFT + (event - first + 0.5) * step

    kinds = data["kinds"]
    for event, number in data["rounds"]:
        if event >= first:
            x = column(event) - step / 2
            yield f'<path d="M{x:.1f} 44V{_lane(data["devices"] - 1) + 20}" stroke="#e1e4e0"/>'
            yield _text(x + 3, 54, str(number), f'font-size="11" fill="{_SOFT}"')
    for device in range(data["devices"]):
        y, fill = _lane(device), _COLOURS[device % len(_COLOURS)]
        yield f'<path d="M{_LEFT - 20} {y}H{width}" stroke="#d3d7d2" stroke-width="2"/>'
        yield _text(20, y + 7, str(device), f'font-size="19" font-weight="700" fill="{fill}"')
    yield from _critical_sections(data, first, column)
    sent: dict[int, int] = {}
    labels, unread = _Labels(), unread_messages(data)
    for place, (kind, _, device, message, _, _) in enumerate(data["events"]):
        name = kinds[kind]
        if message >= 0 and name in ("send", "duplicate"):
            sent[message] = place
        if message in sent and place >= first and (name in ("receive", "lose") or place in unread):
            end = width - 4 if place in unread else column(place)
            yield from _arrow(data, message, (column(sent[message]), end), name, labels)
        if device >= 0 and place >= first:
            if name == "cut":
                bar = f"M{column(place):.1f} {_lane(device) - 20}v40"
                yield f'<path d="{bar}" stroke="{_INSIDE}" stroke-width="4"/>'
            fill = _BAD if name in ("fail", "crash") else _COLOURS[device % len(_COLOURS)]
            yield f'<circle cx="{column(place):.1f}" cy="{_lane(device)}" r="4" fill="{fill}"/>'
    yield from labels.written


def _critical_sections(
    data: dict[str, Any], first: int, column: Callable[[int], float]
) -> Iterator[str]:
    began: dict[int, int] = {}
    kinds, events = data["kinds"], data["events"]
    seen = [(place, device, kinds[kind]) for place, (kind, _, device, *_) in enumerate(events)]
    seen += [(len(events) - 1, device, "leave") for device in range(data["devices"])]
    for place, device, kind in seen:
        if kind == "enter":
            began[device] = place
        elif kind in ("leave", "crash") and device in began and place >= first:
            x = column(max(first, began.pop(device)))
            yield (
                f'<rect x="{x:.1f}" y="{_lane(device) - 9}" width="{column(place) - x:.1f}" '
                f'height="18" rx="9" fill="{_INSIDE}" opacity="0.4"/>'
            )


class _Labels:
    """Texts of messages beside their arrows; one that finds no free place is left out."""

    def __init__(self) -> None:
        self.written: list[str] = []
        self._taken: list[tuple[float, float, float]] = []

    def add(self, text: str, x1: float, y1: float, x2: float, y2: float) -> None:
        """Add a label to an arrow, cut to the arrow's length, unless it covers other labels."""
        most = int(math.hypot(x2 - x1, y2 - y1) / 7)
        if most < 3:
            return
        text = text if len(text) <= most else f"{text[: most - 1]}…"
        half = 3.4 * len(text) + 2
        for part in (0.5, 0.35, 0.65, 0.22, 0.78):
            x, y = x1 + (x2 - x1) * part, y1 + (y2 - y1) * part - 5
            if all(abs(x - a) > half + b or abs(y - c) > 13 for a, b, c in self._taken):
                self._taken.append((x, half, y))
                style = 'font-size="11" text-anchor="middle"'
                halo = f'{style} fill="#fff" stroke="#fff" stroke-width="4" aria-hidden="true"'
                self.written.append(_text(x, y, escape(text), halo))
                self.written.append(_text(x, y, escape(text), style))
                return


_HEADS = {"receive": "M-3 0L-13 -4.5V4.5Z", "lose": "M-5 -5L5 5M-5 5L5 -5"}
_OPEN_HEAD = "M-10 -5L0 0L-10 5"


def _arrow(
    data: dict[str, Any], message: int, ends: tuple[float, float], kind: str, labels: _Labels
) -> Iterator[str]:
    """Return the arrow of a message by the `kind` of its last event; one that is not received is
    dashed, and ends before the lane of its destination.
    """
    sender, to, label = data["messages"][message]
    is_unread = kind not in _HEADS
    if (sender == to and not is_unread) or not 0 <= to < data["devices"]:
        return
    (x1, x2), y1, y2 = ends, _lane(sender), _lane(to)
    if kind == "lose":
        x2, y2 = (x1 + x2) / 2, (y1 + y2) / 2
    elif is_unread:
        x2, y2 = min(x2, x1 + 120), y2 + math.copysign(14, y1 - y2)
    fill = _BAD if kind == "lose" else _COLOURS[sender % len(_COLOURS)]
    turn = math.degrees(math.atan2(y2 - y1, x2 - x1))
    dashes = ' stroke-dasharray="5 4"' if is_unread else ""
    paint = f'fill="{fill}"' if kind == "receive" else f'fill="none" stroke="{fill}"'
    yield f'<path d="M{x1:.1f} {y1}L{x2:.1f} {y2}" stroke="{fill}" stroke-width="1.6"{dashes}/>'
    yield (
        f'<path d="{_HEADS.get(kind, _OPEN_HEAD)}" {paint} stroke-width="2" '
        f'transform="translate({x2:.1f} {y2}) rotate({turn:.1f})"/>'
    )
    labels.add(data["texts"][label], x1, y1, x2, y2)
