"""Paints the shapes of a drawing with Qt.

Shapes are measured in em, the drawing's normal font size, and name their colors. Here they get
pixels and the colors of a theme.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from functools import lru_cache

from PyQt6.QtCore import QLineF, QPointF, QRectF, QSize, Qt
from PyQt6.QtGui import QBrush, QFont, QPainter, QPainterPath, QPen, QPixmap, QPolygonF

from emulators.ui.window.widgets.fonts import resize_font
from emulators.ui.window.widgets.paint_tools import make_color, make_pen
from emulators.ui.window.widgets.theme import Theme
from emulators.views.visualization.drawing import Shape

_PEN_STYLES = {
    "": Qt.PenStyle.SolidLine,
    "dashed": Qt.PenStyle.DashLine,
    "dotted": Qt.PenStyle.DotLine,
}
_ANCHORS = {
    "start": (0.0, Qt.AlignmentFlag.AlignLeft),
    "middle": (0.5, Qt.AlignmentFlag.AlignHCenter),
    "end": (1.0, Qt.AlignmentFlag.AlignRight),
}
"""For each anchor, the share of the text box that lies to its left, and the text's alignment."""
_TEXT_BOX_WIDTH = 10_000.0
_TEXT_BOX_HEIGHT_EM = 4
_SEGMENT_COORDINATE_COUNT = 4


def paint(painter: QPainter, shapes: Iterable[Shape], theme: Theme, font: QFont, em: float) -> None:
    """Paint shapes from back to front. `em` is their unit of length, in pixels."""
    painter.setRenderHint(QPainter.RenderHint.Antialiasing)
    # This is the hot path of a frame. Consecutive shapes often have the same style, so the pen and
    # the brush are only set when it changes.
    current_style = None
    for shape in shapes:
        if shape.kind == "text":
            _paint_text(painter, shape, theme, font, em)
            current_style = None  # The text has replaced the pen.
            continue
        style = (shape.ink, shape.fill, shape.opacity, shape.width, shape.dash)
        if style != current_style:
            current_style = style
            line_color = _resolve_color(shape.ink, theme)
            fill_color = _resolve_color(shape.fill, theme)
            painter.setPen(_get_pen(line_color, shape.opacity, em * shape.width, shape.dash))
            painter.setBrush(_get_brush(fill_color, shape.opacity))
        coordinates = [em * number for number in shape.at]
        _paint_figure(painter, shape.kind, coordinates)


class CachedLayer:
    """Paints many shapes that change little between frames, by caching them in a pixmap.

    If a frame only appends shapes to those of the previous frame, only the new ones are painted.
    """

    def __init__(self) -> None:
        self._pixmap = QPixmap()
        self._painted_shapes: Sequence[Shape] = []
        self._cache_key: tuple[QSize, float, Theme, QFont, float] | None = None

    def paint(
        self, painter: QPainter, shapes: Sequence[Shape], theme: Theme, font: QFont, em: float
    ) -> None:
        """Paint shapes as the function `paint` does. The painter must not be transformed."""
        device = painter.device()
        if device is None or not shapes:
            return
        pixel_ratio = device.devicePixelRatioF()
        size = QSize(device.width(), device.height()) * pixel_ratio
        cache_key = (size, pixel_ratio, theme, font, em)
        only_appends = shapes[: len(self._painted_shapes)] == self._painted_shapes
        if cache_key != self._cache_key or not only_appends:
            self._cache_key = cache_key
            self._painted_shapes = []
            self._pixmap = QPixmap(size)
            self._pixmap.setDevicePixelRatio(pixel_ratio)
            self._pixmap.fill(Qt.GlobalColor.transparent)

        new_shapes = shapes[len(self._painted_shapes) :]
        with QPainter(self._pixmap) as pixmap_painter:
            paint(pixmap_painter, new_shapes, theme, font, em)
        self._painted_shapes = shapes
        painter.drawPixmap(0, 0, self._pixmap)


def _paint_text(painter: QPainter, shape: Shape, theme: Theme, font: QFont, em: float) -> None:
    """Paint a text shape. Qt aligns it in an oversized box, which saves measuring the text."""
    color = _resolve_color(shape.ink or "text", theme)
    painter.setFont(_get_font(font, em * shape.size, shape.bold))
    painter.setPen(_get_pen(color, shape.opacity, width=1.0, dash=""))

    x, y = shape.at
    left_share, alignment = _ANCHORS[shape.anchor]
    box_height = _TEXT_BOX_HEIGHT_EM * em
    left = em * x - left_share * _TEXT_BOX_WIDTH
    top = em * y - box_height / 2
    box = QRectF(left, top, _TEXT_BOX_WIDTH, box_height)
    painter.drawText(box, alignment | Qt.AlignmentFlag.AlignVCenter, shape.text)


def _paint_figure(painter: QPainter, kind: str, coordinates: list[float]) -> None:
    """Paint a shape other than text with the current pen and brush, at coordinates in pixels."""
    if kind == "box":
        x, y, width, height, radius = coordinates
        painter.drawRoundedRect(QRectF(x, y, width, height), radius, radius)
    elif kind == "line" and len(coordinates) == _SEGMENT_COORDINATE_COUNT:
        painter.drawLine(QLineF(*coordinates))
    elif kind == "disc":
        x, y, radius = coordinates
        painter.drawEllipse(QPointF(x, y), radius, radius)
    elif kind == "curve":
        start, control, end = _to_points(coordinates)
        path = QPainterPath(start)
        path.quadTo(control, end)
        painter.drawPath(path)
    elif kind == "polygon":
        painter.drawPolygon(QPolygonF(_to_points(coordinates)))
    else:
        painter.drawPolyline(QPolygonF(_to_points(coordinates)))


def _to_points(coordinates: list[float]) -> list[QPointF]:
    return list(map(QPointF, coordinates[::2], coordinates[1::2], strict=False))


def _resolve_color(name: str, theme: Theme) -> str:
    """Look up a name such as ``muted`` or ``device 3``. Return "" and ``#rrggbb`` unchanged."""
    if name.startswith("device "):
        return theme.get_device_color(int(name.removeprefix("device ")))
    if not name or name.startswith("#"):
        return name
    color: str = getattr(theme, name)
    return color


@lru_cache(maxsize=64)
def _get_font(font: QFont, pixels: float, bold: bool) -> QFont:
    return resize_font(font, pixels, bold)


@lru_cache(maxsize=512)
def _get_pen(color: str, opacity: float, width: float, dash: str) -> QPen:
    if not color:
        return QPen(Qt.PenStyle.NoPen)
    return make_pen(make_color(color, opacity), width, _PEN_STYLES[dash])


@lru_cache(maxsize=512)
def _get_brush(color: str, opacity: float) -> QBrush:
    if not color:
        return QBrush()
    return QBrush(make_color(color, opacity))
