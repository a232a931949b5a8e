"""Paints the shapes of a drawing with Qt."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from functools import lru_cache

from PyQt6.QtCore import QLineF, QPointF, QRectF, QSize, Qt
from PyQt6.QtGui import QBrush, QFont, QPainter, QPainterPath, QPen, QPixmap, QPolygonF

from emulators.visualization.drawing import Shape
from emulators.window.widgets.theme import Theme, color, pen, sized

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
    # This is the hot path of a frame. Shapes in a row often look alike, so tools change rarely.
    look = None
    for shape in shapes:
        at = [em * number for number in shape.at]
        if shape.kind == "text":
            look = None
            _write(painter, shape, at, theme, font, em)
            continue
        wanted = shape.ink, shape.fill, shape.opacity, shape.width, shape.dash
        if wanted != look:
            look = ink, fill, opacity, width, dash = wanted
            painter.setPen(_pen(_color(ink, theme), opacity, em * width, dash))
            painter.setBrush(_brush(_color(fill, theme), opacity))
        _outline(painter, shape.kind, at)


class CachedLayer:
    """Paints many shapes that change little between frames, by keeping them in a pixmap.

    If the shapes of a frame continue those of the last one, only the new ones are painted.
    """

    def __init__(self) -> None:
        self._pixmap = QPixmap()
        self._shapes: Sequence[Shape] = []
        self._settings: tuple[QSize, float, Theme, QFont, float] | None = None

    def paint(
        self, painter: QPainter, shapes: Sequence[Shape], theme: Theme, font: QFont, em: float
    ) -> None:
        """Paint shapes as the function `paint` does, with a painter that is not transformed."""
        device = painter.device()
        if device is None or not shapes:
            return
        ratio = device.devicePixelRatioF()
        size = QSize(device.width(), device.height()) * ratio
        settings = size, ratio, theme, font, em
        if settings != self._settings or shapes[: len(self._shapes)] != self._shapes:
            self._settings = settings
            self._shapes = []
            self._pixmap = QPixmap(size)
            self._pixmap.setDevicePixelRatio(ratio)
            self._pixmap.fill(Qt.GlobalColor.transparent)
        with QPainter(self._pixmap) as layer:
            paint(layer, shapes[len(self._shapes) :], theme, font, em)
        self._shapes = shapes
        painter.drawPixmap(0, 0, self._pixmap)


def _write(
    painter: QPainter, shape: Shape, at: list[float], theme: Theme, font: QFont, em: float
) -> None:
    share, flag = _ANCHORS[shape.anchor]
    painter.setFont(_font(font, em * shape.size, shape.bold))
    painter.setPen(_pen(_color(shape.ink or "text", theme), shape.opacity, 1.0, ""))
    area = QRectF(at[0] - share * _WIDE, at[1] - 2 * em, _WIDE, 4 * em)
    painter.drawText(area, flag | Qt.AlignmentFlag.AlignVCenter, shape.text)


def _outline(painter: QPainter, kind: str, at: list[float]) -> None:
    if kind == "box":
        painter.drawRoundedRect(QRectF(at[0], at[1], at[2], at[3]), at[4], at[4])
        return
    if kind == "line" and len(at) == 4:
        painter.drawLine(QLineF(*at))
        return
    if kind == "disc":
        painter.drawEllipse(QPointF(at[0], at[1]), at[2], at[2])
        return
    points = list(map(QPointF, at[::2], at[1::2]))
    if kind == "curve":
        path = QPainterPath(points[0])
        path.quadTo(points[1], points[2])
        painter.drawPath(path)
    elif kind == "polygon":
        painter.drawPolygon(QPolygonF(points))
    else:
        painter.drawPolyline(QPolygonF(points))


def _color(name: str, theme: Theme) -> str:
    if name.startswith("device "):
        return theme.device(int(name.removeprefix("device ")))
    return name if not name or name.startswith("#") else getattr(theme, name)


@lru_cache(maxsize=64)
def _font(font: QFont, pixels: float, bold: bool) -> QFont:
    return sized(font, pixels, bold)


@lru_cache(maxsize=512)
def _pen(ink: str, opacity: float, width: float, dash: str) -> QPen:
    return pen(color(ink, opacity), width, _DASHES[dash]) if ink else QPen(Qt.PenStyle.NoPen)


@lru_cache(maxsize=512)
def _brush(fill: str, opacity: float) -> QBrush:
    return QBrush(color(fill, opacity)) if fill else QBrush()
