"""Colour themes, stored settings, and small helpers to draw with them.

The colours are those of the page of a run (player/src/style.css). A theme decides every colour:
what the desktop prefers is not asked, so that a picture looks the same everywhere.
"""

from __future__ import annotations

import html
import os
from dataclasses import dataclass, replace

from PyQt6.QtCore import QEvent, QPointF, QSettings, Qt
from PyQt6.QtGui import QColor, QFont, QFontMetrics, QPainter, QPalette, QPen
from PyQt6.QtWidgets import QApplication, QToolTip

from emulators.base.outcomes import BAD, GOOD, OPEN
from emulators.visualization.shapes import Point

PRODUCT = "Exercise Runner"
"""The name in the title bar. Stored settings do not depend on it."""
LEAST_TYPE = 16
"""Pixels of the smallest letters that the last row has to read."""
MARGIN = 20
"""Pixels beside all that the window shows."""
PRESENTATION = 1.4
"""How much larger the type is in presentation mode."""


@dataclass(frozen=True)
class Theme:
    """A color theme: colors by name, one for each of eight devices, and the size of the type."""

    name: str
    title: str
    dark: bool
    window: str
    surface: str
    text: str
    muted: str
    line: str
    lane: str
    inside: str
    good: str
    bad: str
    lit: str
    on_color: str
    devices: tuple[str, ...]
    font_scale: float = 1.0

    def device(self, index: int | None) -> str:
        """Return the color of a device, which is the same everywhere."""
        return self.text if index is None or index < 0 else self.devices[index % len(self.devices)]

    def of_tone(self, tone: str) -> str:
        """Return the color of a verdict: green, red, yellow, or that of text for none."""
        yellow = "#f0c64e" if self.dark else "#7d5a00"
        return {GOOD: self.good, BAD: self.bad, OPEN: yellow}.get(tone, self.text)

    def scaled(self, font_scale: float) -> Theme:
        """Return this theme with larger or smaller type."""
        return replace(self, font_scale=font_scale)


# The colors of devices differ in lightness too, so that color-blind people can tell them apart.
_LIGHT = ("#05498e", "#894d08", "#067658", "#b3417f", "#780c88", "#0072d0", "#707800", "#701238")
_DARK = ("#3598cf", "#dd8a19", "#3cc79c", "#f59bc8", "#89939d", "#d6bc62", "#6ee3f4", "#b3866b")
_THEMES = {
    made.name: made
    for made in (
        Theme(
            *("light", "Light", False, "#fbfbf9", "#ffffff", "#1d232b", "#5f6873", "#e1e4e0"),
            *("#d3d7d2", "#7b3fe4", "#08694a", "#bd2d19", "#fff0b8", "#ffffff"),
            _LIGHT,
        ),
        Theme(
            *("dark", "Dark", True, "#14171c", "#1c2027", "#eceff3", "#a3acb8", "#2b313a"),
            *("#3a424e", "#b294ff", "#4fd0a0", "#ff8672", "#4a4320", "#14171c"),
            _DARK,
        ),
        Theme(
            *("high-contrast", "High contrast", True, "#000000", "#000000", "#ffffff", "#d8d8d8"),
            *("#6a6a6a", "#a0a0a0", "#d0b8ff", "#66ffb8", "#ff9a8a", "#5c5200", "#000000"),
            _DARK,
        ),
    )
}
NAMES = tuple(_THEMES)


def theme(name: str) -> Theme:
    """Return the theme with a name, or the light one."""
    return _THEMES.get(name, _THEMES["light"])


def blend(one: str, other: str, part: float) -> str:
    """Mix two colors in a given proportion."""
    a, b = QColor(one), QColor(other)
    channels = zip(a.getRgb()[:3], b.getRgb()[:3], strict=True)
    return QColor(*(round(x + (y - x) * part) for x, y in channels if None not in (x, y))).name()


def palette(theme: Theme) -> QPalette:
    """Return the Qt palette for a theme."""
    made = QPalette()
    role = QPalette.ColorRole
    colors = {
        role.Window: theme.window,
        role.WindowText: theme.text,
        role.Base: theme.surface,
        role.AlternateBase: theme.window,
        role.Text: theme.text,
        role.Button: theme.surface,
        role.ButtonText: theme.text,
        role.ToolTipBase: theme.surface,
        role.ToolTipText: theme.text,
        role.PlaceholderText: theme.muted,
        role.Highlight: theme.inside,
        role.HighlightedText: theme.on_color,
        role.Link: theme.devices[0],
        role.BrightText: theme.bad,
        role.Light: blend(theme.window, "#ffffff", 0.25),
        role.Midlight: theme.line,
        role.Mid: theme.lane,
        role.Dark: blend(theme.lane, "#000000", 0.25),
        role.Shadow: blend(theme.window, "#000000", 0.5),
    }
    for key, color in colors.items():
        made.setColor(key, QColor(color))
    disabled = QColor(blend(theme.muted, theme.window, 0.35))
    for key in (role.WindowText, role.Text, role.ButtonText):
        made.setColor(QPalette.ColorGroup.Disabled, key, disabled)
    return made


_WITH_EDGES = (
    *("QLineEdit", "QAbstractSpinBox", "QComboBox", "QPushButton", "QCheckBox"),
    *("QSlider", "QScrollBar"),
)
_DARKER = 140
"""The style draws edges so much darker than the window, which nobody sees in a dark theme."""


def palette_with_edges(theme: Theme) -> QPalette:
    """Return the Qt palette for widgets that need a visible edge."""
    made = palette(theme)
    if theme.dark:
        edge = QColor(blend(theme.window, theme.muted, 0.6))
        made.setColor(QPalette.ColorRole.Window, edge.lighter(_DARKER))
    return made


def apply_theme(application: QApplication, theme: Theme) -> None:
    """Set colors and type of all widgets to those of a theme."""
    if application.style() is None or application.style().name() != "fusion":  # type: ignore[union-attr]
        application.setStyle("Fusion")
    application.setPalette(palette(theme))
    for kind in _WITH_EDGES:
        application.setPalette(palette_with_edges(theme), kind)
    QToolTip.setPalette(palette(theme))
    font = application.font()
    base = application.property("base point size")
    if base is None:
        base = font.pointSizeF()
        application.setProperty("base point size", base)
    font.setPointSizeF(base * theme.font_scale)
    application.setFont(font)
    changed = QEvent.Type.ApplicationFontChange.value
    application.sendPostedEvents(None, changed)  # who measures type now, measures the new


VARIABLE = "EMULATORS_SETTINGS"


def settings() -> QSettings:
    """Return the stored settings of the user, with those taken over from the first release."""
    path = os.environ.get(VARIABLE)
    if path:
        return QSettings(path, QSettings.Format.IniFormat)
    stored = _of_user("teaching-distributed-systems", "window")
    first = _of_user("distributed-systems", "emulators")  # where the first release keeps them
    for key in {*first.allKeys()} - {*stored.allKeys()}:
        stored.setValue(key, first.value(key))
    return stored


def _of_user(folder: str, file: str) -> QSettings:
    return QSettings(QSettings.Format.IniFormat, QSettings.Scope.UserScope, folder, file)


# -- drawing


def color(name: str, opacity: float = 1.0) -> QColor:
    """Return a Qt color with an opacity."""
    found = QColor(name)
    found.setAlphaF(opacity)
    return found


def pen(color: QColor, width: float = 1.0, style: Qt.PenStyle = Qt.PenStyle.SolidLine) -> QPen:
    """Return a Qt pen with round ends."""
    made = QPen(color, width, style)
    flat = style != Qt.PenStyle.SolidLine
    made.setCapStyle(Qt.PenCapStyle.FlatCap if flat else Qt.PenCapStyle.RoundCap)
    made.setJoinStyle(Qt.PenJoinStyle.RoundJoin)
    return made


def qpoint(point: Point) -> QPointF:
    """Convert a point to Qt."""
    return QPointF(point.x, point.y)


def draw_cross(painter: QPainter, center: QPointF, size: float) -> None:
    """Draw a cross at a point."""
    x, y = center.x(), center.y()
    painter.drawLine(QPointF(x - size, y - size), QPointF(x + size, y + size))
    painter.drawLine(QPointF(x - size, y + size), QPointF(x + size, y - size))


def sized(font: QFont, pixels: float, bold: bool = False) -> QFont:
    """Return a font with letters of a size in pixels."""
    made = QFont(font)
    made.setPixelSize(max(5, round(pixels)))
    made.setBold(bold)
    return made


def text_width(font: QFont, text: str, bold: bool = False) -> int:
    """Return the width of a text in pixels."""
    font = QFont(font)
    font.setBold(bold)
    return QFontMetrics(font).horizontalAdvance(text)


_MOST_SHOWN = 2000


def as_tooltip(text: str) -> str:
    """Convert plain text to HTML for a tooltip, with line breaks."""
    if not text:
        return ""
    if len(text) > _MOST_SHOWN:
        text = text[:_MOST_SHOWN] + "…"
    return "<qt>" + html.escape(text).replace("\n", "<br>") + "</qt>"


def short(text: str, most: int = 60) -> str:
    """Shorten a text so that it fits into a menu."""
    return text if len(text) <= most else text[: most - 1] + "…"


def next_in_circle(numbers: list[int], here: int, step: int) -> int | None:
    """Return the next or previous index, starting again at the end; None for an empty list."""
    if here in numbers:
        return numbers[(numbers.index(here) + step) % len(numbers)]
    return numbers[min(0, step)] if numbers else None
