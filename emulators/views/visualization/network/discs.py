"""Draws the disc that stands for a device, with the signs that show its condition.

All shapes are centered on the origin, so that a disc can be drawn once and placed anywhere.
"""

from __future__ import annotations

import math
from collections.abc import Iterable, Sequence
from functools import lru_cache
from typing import NamedTuple

from msgspec.structs import replace

from emulators.views.visualization.annotations import has_held_item
from emulators.views.visualization.description import DeviceView
from emulators.views.visualization.drawing import Shape, get_device_color, make_centered_text
from emulators.views.visualization.named_colors import choose_text_color, parse_color
from emulators.views.visualization.shapes import (
    ORIGIN,
    Point,
    compute_corners,
    compute_cross_strokes,
    flatten_points,
    get_outline_scale,
)
from emulators.views.visualization.tiles import fade_shape, fit_text

_HALO_WIDTH = 0.35
_FAILURE_RING_DISTANCE = 0.28
_RIGHT_HORN = (Point(0.1, -0.9), Point(1.1, -1.2), Point(0.9, -0.2))
"""The corners of a Byzantine device's horn, as multiples of the radius."""
_POLYGON_SCALE = 1.15
"""How far the corners of a device that is not round are from its center, relative to the radius."""

_SIGN_OFFSET = 0.85
"""How far a sign stands above and beside the center, relative to the radius."""
_FAILURE_SIGN_RADIUS = 0.58

_LARGE_LABEL_SIZE = 1.35
_LARGE_LABEL_MIN_RADIUS = 1.2
_LARGE_LABEL_MAX_LENGTH = 2

_TOKEN_CORNERS = 6
_TOKEN_RADIUS = 0.62
_TOKEN_HOLE_RADIUS = 0.16
_GOLD = "#f2c230"
_BLACK = "#1d232b"

_LOSS_CROSS_HALF_SIZE = 0.5


class _DiscStyle(NamedTuple):
    """How the body of a disc and its label are painted."""

    ink: str
    fill: str
    label_ink: str
    line_width: float
    dash: str


@lru_cache(maxsize=256)
def draw_disc(
    view: DeviceView, radius: float, is_acting: bool, is_guilty: bool
) -> tuple[Shape, ...]:
    """Draw the disc of a device. One that `is_guilty` is blamed for the failure on display."""
    # Without the fields that do not affect the disc, most calls find it in the cache.
    reduced_view = DeviceView(
        view.index, view.label, flags=view.flags, color=view.color, shape=view.shape
    )
    return _draw_cached_disc(reduced_view, radius, has_held_item(view.marks), is_acting, is_guilty)


@lru_cache(maxsize=4096)
def _draw_cached_disc(
    view: DeviceView, radius: float, has_token: bool, is_acting: bool, is_guilty: bool
) -> tuple[Shape, ...]:
    """Draw a disc from back to front: its surroundings, its body, its label and its signs."""
    style = _choose_style(view, is_acting)
    shapes = []
    if "inside" in view.flags:
        shapes.append(Shape("disc", (0, 0, radius + _HALO_WIDTH), fill=style.ink, opacity=0.25))
    if is_guilty:
        shapes.append(Shape("disc", (0, 0, radius + _FAILURE_RING_DISTANCE), ink="bad", width=0.22))
    if "liar" in view.flags:
        shapes += _draw_horns(radius)
    if _is_crossed_out(view):  # The cross lies behind the body, so that the label stays readable.
        shapes += _draw_cross(ORIGIN, radius, ink="bad", line_width=0.26)

    shapes.append(_draw_body(view.shape, radius, style))

    is_large = radius > _LARGE_LABEL_MIN_RADIUS and len(view.label) <= _LARGE_LABEL_MAX_LENGTH
    size = _LARGE_LABEL_SIZE if is_large else 1.0
    label = fit_text(view.label, 2 * radius / size, bold=True)
    shapes.append(make_centered_text(label, 0, 0, ink=style.label_ink, bold=True, size=size))

    offset = round(_SIGN_OFFSET * radius, 2)
    if has_token:
        token = draw_token(offset, -offset)
        shapes += [fade_shape(shape) for shape in token] if view.is_down else token
    if is_guilty:
        center = Point(-offset, -offset)
        shapes.append(Shape("disc", (*center, _FAILURE_SIGN_RADIUS), ink="surface", fill="bad"))
        shapes += _draw_cross(center, half_size=0.22, ink="on_color", line_width=0.15)
    return tuple(shapes)


def _is_crossed_out(view: DeviceView) -> bool:
    return "failed" in view.flags or "crashed" in view.flags


def _choose_style(view: DeviceView, is_acting: bool) -> _DiscStyle:
    """Choose the colors and the outline of a disc.

    A device that acts or is in the critical section is filled with the color of its outline, unless
    it has chosen a color itself. A waiting device is dashed.
    """
    custom_color = parse_color(view.color)
    ink = _choose_outline_color(view)
    is_active = not _is_crossed_out(view) and (is_acting or "inside" in view.flags)
    if _is_crossed_out(view):
        fill, label_ink = "line", ""
    elif custom_color:
        fill = custom_color
        label_ink = choose_text_color(custom_color)
    elif is_active:
        fill, label_ink = ink, "on_color"
    else:
        fill, label_ink = "surface", ""

    if is_acting and custom_color:  # The fill cannot show that this device acts.
        line_width = 0.3
    elif "ended" in view.flags:
        line_width = 0.08
    else:
        line_width = 0.17
    dash = "dashed" if "waiting" in view.flags and not is_active else ""
    return _DiscStyle(ink, fill, label_ink, line_width, dash)


def _choose_outline_color(view: DeviceView) -> str:
    if "failed" in view.flags:
        return "bad"
    if "crashed" in view.flags:
        return "muted"
    if "inside" in view.flags:
        return "inside"
    return get_device_color(view.index)


def _draw_body(shape_name: str, radius: float, style: _DiscStyle) -> Shape:
    polygon_radius = _POLYGON_SCALE * radius / get_outline_scale(shape_name)
    corners = compute_corners(shape_name, ORIGIN, polygon_radius)
    circle = Shape(
        "disc", (0, 0, radius), style.ink, style.fill, width=style.line_width, dash=style.dash
    )
    if not corners:
        return circle
    return replace(circle, kind="polygon", at=_flatten_rounded(corners))


def _draw_horns(radius: float) -> list[Shape]:
    """Draw the two horns that identify a Byzantine device."""
    right_horn = [Point(radius * x, radius * y) for x, y in _RIGHT_HORN]
    left_horn = [Point(-x, y) for x, y in right_horn]
    return [
        Shape("polygon", _flatten_rounded(horn), fill="bad") for horn in (left_horn, right_horn)
    ]


def _draw_cross(center: Point, half_size: float, ink: str, line_width: float) -> list[Shape]:
    strokes = compute_cross_strokes(center, half_size)
    return [Shape("line", _round_coordinates(stroke), ink, width=line_width) for stroke in strokes]


def draw_loss_cross(center: Point, ink: str) -> list[Shape]:
    """Draw the cross at the point where a message is lost."""
    strokes = compute_cross_strokes(center, _LOSS_CROSS_HALF_SIZE)
    return [Shape("line", stroke, ink, width=0.28) for stroke in strokes]


def draw_token(x: float, y: float) -> tuple[Shape, ...]:
    """Draw a golden hexagon around a point. It stands for anything that is held, such as a lock."""
    corners = []
    for index in range(_TOKEN_CORNERS):
        angle = math.tau * index / _TOKEN_CORNERS
        corner = Point(x + _TOKEN_RADIUS * math.sin(angle), y + _TOKEN_RADIUS * math.cos(angle))
        corners.append(corner)
    hexagon = Shape("polygon", _flatten_rounded(corners), ink=_BLACK, fill=_GOLD)
    hole = Shape("disc", (x, y, _TOKEN_HOLE_RADIUS), fill=_BLACK)
    return hexagon, hole


def _flatten_rounded(points: Iterable[Point]) -> tuple[float, ...]:
    return _round_coordinates(flatten_points(points))


def _round_coordinates(coordinates: Iterable[float]) -> tuple[float, ...]:
    """Round to two decimals, which keeps the discs that an HTML page stores small."""
    return tuple(round(coordinate, 2) for coordinate in coordinates)


def scale_disc(shapes: Sequence[Shape], factor: float) -> Sequence[Shape]:
    """Shrink the shapes of a disc by a factor. Its label then has the usual font size."""
    if factor == 1:
        return shapes
    scaled_shapes = []
    for shape in shapes:
        numbers = tuple(factor * number for number in shape.at)
        scaled_shapes.append(replace(shape, at=numbers, size=1.0))
    return scaled_shapes
