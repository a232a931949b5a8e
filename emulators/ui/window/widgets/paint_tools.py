"""Colors, pens and geometry for code that paints with a `QPainter`."""

from __future__ import annotations

from PyQt6.QtCore import QPointF, QRectF, Qt
from PyQt6.QtGui import QColor, QPainter, QPen

from emulators.views.visualization.shapes import Point


def make_color(name: str, opacity: float = 1.0) -> QColor:
    """Return the Qt color for a name such as ``#rrggbb``, with an opacity from 0 to 1."""
    color = QColor(name)
    color.setAlphaF(opacity)
    return color


def blend(one: str, other: str, part: float) -> str:
    """Mix two ``#rrggbb`` colors. `part` is the share of `other` in the result, from 0 to 1."""

    def interpolate(start: int, end: int) -> int:
        return round(start + (end - start) * part)

    first = QColor(one)
    second = QColor(other)
    red = interpolate(first.red(), second.red())
    green = interpolate(first.green(), second.green())
    blue = interpolate(first.blue(), second.blue())
    return QColor(red, green, blue).name()


def make_pen(color: QColor, width: float = 1.0, style: Qt.PenStyle = Qt.PenStyle.SolidLine) -> QPen:
    """Return a pen with round corners. A solid line also has round ends."""
    pen = QPen(color, width, style)
    is_solid = style == Qt.PenStyle.SolidLine
    pen.setCapStyle(Qt.PenCapStyle.RoundCap if is_solid else Qt.PenCapStyle.FlatCap)
    pen.setJoinStyle(Qt.PenJoinStyle.RoundJoin)
    return pen


def to_qpoint(point: Point) -> QPointF:
    """Convert a point of a drawing to a Qt point."""
    return QPointF(point.x, point.y)


def shrink_rect(rect: QRectF, inset: float) -> QRectF:
    """Return a rectangle whose four edges are moved inward by `inset`."""
    return rect.adjusted(inset, inset, -inset, -inset)


def draw_rounded_rect(
    painter: QPainter, rect: QRectF, radius: float, fill: QColor, border: QPen | None = None
) -> None:
    """Fill a rectangle with round corners. This replaces the painter's pen and brush."""
    painter.setRenderHint(QPainter.RenderHint.Antialiasing)
    painter.setPen(Qt.PenStyle.NoPen if border is None else border)
    painter.setBrush(fill)
    painter.drawRoundedRect(rect, radius, radius)


def draw_cross(painter: QPainter, center: QPointF, size: float) -> None:
    """Draw a diagonal cross that extends `size` pixels from its center on each side."""
    x = center.x()
    y = center.y()
    painter.drawLine(QPointF(x - size, y - size), QPointF(x + size, y + size))
    painter.drawLine(QPointF(x - size, y + size), QPointF(x + size, y - size))
