"""The color themes, and how they are applied to Qt's widgets.

The colors match those of the player (web/player/src/style.css). A theme sets every color and
ignores the desktop's preferences, so that a picture looks the same on every computer.
"""

from __future__ import annotations

from dataclasses import dataclass, replace

from PyQt6.QtCore import QEvent
from PyQt6.QtGui import QColor, QPalette
from PyQt6.QtWidgets import QApplication, QToolTip

from emulators.support.base.outcomes import BAD, GOOD, OPEN
from emulators.ui.window.widgets.paint_tools import blend
from emulators.views.visualization.named_colors import DEVICES_ON_DARK, DEVICES_ON_LIGHT

PRODUCT_NAME = "Exercise Runner"
"""The name in the title bar. Stored settings do not depend on it."""
MARGIN = 20
"""The space, in pixels, to the left and right of the window's content."""
PRESENTATION_FONT_SCALE = 1.4
"""The factor by which presentation mode enlarges all text."""

_WHITE = "#ffffff"
_BLACK = "#000000"
_BORDERED_WIDGET_CLASSES = (
    "QLineEdit",
    "QAbstractSpinBox",
    "QComboBox",
    "QPushButton",
    "QCheckBox",
    "QSlider",
    "QScrollBar",
)
_BORDER_DARKENING_PERCENT = 140
"""Qt's Fusion style derives the color of borders by darkening the window color this much."""
_BASE_FONT_SIZE_PROPERTY = "base point size"


@dataclass(frozen=True)
class Theme:
    """A set of ``#rrggbb`` colors, and a scale for all text.

    The shapes of a drawing refer to the colors by the names of these fields.
    """

    name: str
    title: str
    dark: bool
    window: str
    """The background of the window."""
    surface: str
    """The background of cards, lists and text fields."""
    text: str
    muted: str
    """Secondary text."""
    line: str
    """Faint borders."""
    lane: str
    """The lanes of a diagram, and stronger borders."""
    inside: str
    """The accent color, which also marks the selection and the keyboard focus."""
    good: str
    bad: str
    lit: str
    """The background of highlighted text."""
    on_color: str
    """Text on a strongly colored background."""
    devices: tuple[str, ...]
    font_scale: float = 1.0

    def get_device_color(self, index: int) -> str:
        """Return the color of a device."""
        return self.devices[index % len(self.devices)]

    def get_tone_color(self, tone: str) -> str:
        """Return green, red or yellow for a good, bad or open verdict, or else the text color."""
        yellow = "#f0c64e" if self.dark else "#7d5a00"
        colors_by_tone = {GOOD: self.good, BAD: self.bad, OPEN: yellow}
        return colors_by_tone.get(tone, self.text)

    def with_font_scale(self, font_scale: float) -> Theme:
        """Return a copy of this theme with larger or smaller text."""
        return replace(self, font_scale=font_scale)


_LIGHT = Theme(
    name="light",
    title="Light",
    dark=False,
    window="#fbfbf9",
    surface="#ffffff",
    text="#1d232b",
    muted="#5f6873",
    line="#e1e4e0",
    lane="#d3d7d2",
    inside="#7b3fe4",
    good="#08694a",
    bad="#bd2d19",
    lit="#fff0b8",
    on_color="#ffffff",
    devices=DEVICES_ON_LIGHT,
)
_DARK = Theme(
    name="dark",
    title="Dark",
    dark=True,
    window="#14171c",
    surface="#1c2027",
    text="#eceff3",
    muted="#a3acb8",
    line="#2b313a",
    lane="#3a424e",
    inside="#b294ff",
    good="#4fd0a0",
    bad="#ff8672",
    lit="#4a4320",
    on_color="#14171c",
    devices=DEVICES_ON_DARK,
)
_HIGH_CONTRAST = Theme(
    name="high-contrast",
    title="High contrast",
    dark=True,
    window="#000000",
    surface="#000000",
    text="#ffffff",
    muted="#d8d8d8",
    line="#6a6a6a",
    lane="#a0a0a0",
    inside="#d0b8ff",
    good="#66ffb8",
    bad="#ff9a8a",
    lit="#5c5200",
    on_color="#000000",
    devices=DEVICES_ON_DARK,
)
_THEMES = {theme.name: theme for theme in (_LIGHT, _DARK, _HIGH_CONTRAST)}
THEME_NAMES = tuple(_THEMES)


def get_theme(name: str) -> Theme:
    """Return the theme with this name, or the light theme if there is none."""
    return _THEMES.get(name, _LIGHT)


def build_palette(theme: Theme) -> QPalette:
    """Return the Qt palette for a theme."""
    roles = QPalette.ColorRole
    colors_by_role = {
        roles.Window: theme.window,
        roles.WindowText: theme.text,
        roles.Base: theme.surface,
        roles.AlternateBase: theme.window,
        roles.Text: theme.text,
        roles.Button: theme.surface,
        roles.ButtonText: theme.text,
        roles.ToolTipBase: theme.surface,
        roles.ToolTipText: theme.text,
        roles.PlaceholderText: theme.muted,
        roles.Highlight: theme.inside,
        roles.HighlightedText: theme.on_color,
        roles.Link: theme.devices[0],
        roles.BrightText: theme.bad,
        roles.Light: blend(theme.window, _WHITE, 0.25),
        roles.Midlight: theme.line,
        roles.Mid: theme.lane,
        roles.Dark: blend(theme.lane, _BLACK, 0.25),
        roles.Shadow: blend(theme.window, _BLACK, 0.5),
    }
    palette = QPalette()
    for role, color in colors_by_role.items():
        palette.setColor(role, QColor(color))

    disabled_color = QColor(blend(theme.muted, theme.window, 0.35))
    for role in (roles.WindowText, roles.Text, roles.ButtonText):
        palette.setColor(QPalette.ColorGroup.Disabled, role, disabled_color)
    return palette


def build_bordered_palette(theme: Theme) -> QPalette:
    """Return the Qt palette for widgets that need a visible border."""
    palette = build_palette(theme)
    if theme.dark:
        # Qt draws borders in a darker shade of the window color, which would be invisible here.
        # So these widgets get a window color that darkens to the border that we want.
        border_color = QColor(blend(theme.window, theme.muted, 0.6))
        palette.setColor(QPalette.ColorRole.Window, border_color.lighter(_BORDER_DARKENING_PERCENT))
    return palette


def apply_theme(application: QApplication, theme: Theme) -> None:
    """Give all widgets the colors and the font size of a theme."""
    style = application.style()
    if style is None or style.name() != "fusion":
        application.setStyle("Fusion")
    application.setPalette(build_palette(theme))
    for class_name in _BORDERED_WIDGET_CLASSES:
        application.setPalette(build_bordered_palette(theme), class_name)
    QToolTip.setPalette(build_palette(theme))
    _scale_application_font(application, theme.font_scale)


def _scale_application_font(application: QApplication, scale: float) -> None:
    font = application.font()
    base_size = application.property(_BASE_FONT_SIZE_PROPERTY)
    if base_size is None:
        base_size = font.pointSizeF()
        application.setProperty(_BASE_FONT_SIZE_PROPERTY, base_size)
    font.setPointSizeF(base_size * scale)
    application.setFont(font)
    # Deliver the change at once, so that the caller can measure text in the new font.
    application.sendPostedEvents(None, QEvent.Type.ApplicationFontChange.value)
