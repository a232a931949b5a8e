"""Paints the shapes of a drawing with Qt."""

from __future__ import annotations

from collections.abc import Iterable

from PyQt6.QtCore import QPointF, QRectF, Qt
from PyQt6.QtGui import QBrush, QColor, QFont, QPainter, QPainterPath, QPolygonF

from emulators.picture.drawing import Shape
from emulators.window.theme import Theme, color, pen, sized

_DASHES = {"": Qt.PenStyle.SolidLine, "dashed": Qt.PenStyle.DashLine, "dotted": Qt.PenStyle.DotLine}
_ANCHORS = {
    "start": (0.0, Qt.AlignmentFlag.AlignLeft),
    "middle": (0.5, Qt.AlignmentFlag.AlignHCenter),
    "end": (1.0, Qt.AlignmentFlag.AlignRight),
}
_WIDE = 10_000.0


def paint(painter: QPainter, shapes: Iterable[Shape], theme: Theme, font: QFont, em: float) -> None:
    """Paint shapes, the last one in front; `em` is the size of their usual letters in pixels."""
    painter.setRenderHint(QPainter.RenderHint.Antialiasing)
    for shape in shapes:
        at = [em * number for number in shape.at]
        if shape.kind == "text":
            share, flag = _ANCHORS[shape.anchor]
            painter.setFont(sized(font, em * shape.size, shape.bold))
            painter.setPen(_color(shape.ink or "text", shape, theme))
            area = QRectF(at[0] - share * _WIDE, at[1] - 2 * em, _WIDE, 4 * em)
            painter.drawText(area, flag | Qt.AlignmentFlag.AlignVCenter, shape.text)
            continue
        if shape.ink:
            painter.setPen(
                pen(_color(shape.ink, shape, theme), em * shape.width, _DASHES[shape.dash])
            )
        else:
            painter.setPen(Qt.PenStyle.NoPen)
        painter.setBrush(QBrush(_color(shape.fill, shape, theme)) if shape.fill else QBrush())
        _outline(painter, shape.kind, at)


def _outline(painter: QPainter, kind: str, at: list[float]) -> None:
    points = [*map(QPointF, at[::2], at[1::2])]
    if kind == "box":
        painter.drawRoundedRect(QRectF(at[0], at[1], at[2], at[3]), at[4], at[4])
    elif kind == "disc":
        painter.drawEllipse(points[0], at[2], at[2])
    elif kind == "curve":
        path = QPainterPath(points[0])
        path.quadTo(points[1], points[2])
        painter.drawPath(path)
    elif kind == "polygon":
        painter.drawPolygon(QPolygonF(points))
    else:
        painter.drawPolyline(QPolygonF(points))


def _color(name: str, shape: Shape, theme: Theme) -> QColor:
    if name.startswith("device "):
        name = theme.device(int(name.removeprefix("device ")))
    return color(name if name.startswith("#") else getattr(theme, name), shape.opacity)
