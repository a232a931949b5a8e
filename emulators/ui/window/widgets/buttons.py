"""Push buttons that work well with the keyboard."""

from __future__ import annotations

from typing import NamedTuple

from PyQt6.QtCore import QRectF, QSize, Qt
from PyQt6.QtGui import QColor, QFont, QKeyEvent, QPainter, QPaintEvent
from PyQt6.QtWidgets import QPushButton, QWidget

from emulators.ui.window.widgets.fonts import measure_text_width
from emulators.ui.window.widgets.keyboard import ENTER_KEYS, paint_focus_mark
from emulators.ui.window.widgets.paint_tools import blend, draw_rounded_rect, make_pen, shrink_rect

# In line heights:
_MIN_TEXT_WIDTH = 1.2
_HORIZONTAL_PADDING = 1.3
# In pixels:
_VERTICAL_PADDING = 14
_CORNER_RADIUS = 5
_INSET = 0.5
_FOCUSED_INSET = 4.5
# How much of the text color is mixed into the background color:
_BORDER_TINT = 0.35
_PRESSED_TINT = 0.15


class Button(QPushButton):
    """A button that Return presses, or Shift+Return if Return is a shortcut of the window."""

    def keyPressEvent(self, event: QKeyEvent | None) -> None:  # noqa: N802
        """Press the button on Return."""
        if event is not None and event.key() in ENTER_KEYS:
            self.click()
        else:
            super().keyPressEvent(event)


class _ButtonColors(NamedTuple):
    background: QColor
    text: QColor
    border: QColor


class FlatButton(Button):
    """A button with round corners that does not take the keyboard focus when it is clicked.

    Only the keyboard can focus it. Even then, Space, Return and Tab remain shortcuts of the
    window, so Shift+Return presses the button, and the arrow keys move the focus on.
    """

    def __init__(self, text: str, tip: str, parent: QWidget | None = None) -> None:
        super().__init__(text, parent)
        self.is_primary = False
        """Whether the button stands out as the main action, with inverted colors and bold text."""
        self.is_highlighted = False
        """Whether the button has the accent color, to show that something is switched on."""
        self.widest_text = ""
        """A text that the button reserves space for, so that it keeps its size when relabeled."""
        self.setToolTip(tip)
        self.setFocusPolicy(Qt.FocusPolicy.TabFocus)

    @property
    def _label(self) -> str:
        """The text, after a sign that shows whether a switch is on."""
        if not self.isCheckable():
            return self.text()
        return f"{'●' if self.isChecked() else '○'} {self.text()}"

    def sizeHint(self) -> QSize:  # noqa: N802
        """Return the size of the text plus padding."""
        line_height = self.fontMetrics().height()
        text_width = max(
            measure_text_width(self.font(), self._label, bold=self.is_primary),
            measure_text_width(self.font(), self.widest_text, bold=self.is_primary),
            _MIN_TEXT_WIDTH * line_height,
        )
        width = round(text_width + _HORIZONTAL_PADDING * line_height)
        return QSize(width, line_height + _VERTICAL_PADDING)

    def minimumSizeHint(self) -> QSize:  # noqa: N802
        """Return the preferred size, so that the text is never cut off."""
        return self.sizeHint()

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint the button in the colors of its palette."""
        colors = self._choose_colors()
        font = QFont(self.font())
        font.setBold(self.is_primary)
        # A focused button shrinks, so that a gap separates the focus mark from it in any color.
        inset = _FOCUSED_INSET if self.hasFocus() else _INSET
        face = shrink_rect(QRectF(self.rect()), inset)

        with QPainter(self) as painter:
            border = make_pen(colors.border)
            draw_rounded_rect(painter, face, _CORNER_RADIUS, colors.background, border)
            painter.setPen(colors.text)
            painter.setFont(font)
            painter.drawText(self.rect(), Qt.AlignmentFlag.AlignCenter, self._label)
            if self.hasFocus():
                paint_focus_mark(painter, self)

    def _choose_colors(self) -> _ButtonColors:
        palette = self.palette()
        background = palette.button().color()
        text_color = palette.buttonText().color()
        border = QColor(blend(background.name(), text_color.name(), _BORDER_TINT))
        if self.is_primary and self.isEnabled():
            background, text_color = text_color, background
            border = background
        elif self.is_highlighted:
            background = palette.highlight().color()
            text_color = palette.highlightedText().color()
        if self.isDown():
            background = QColor(blend(background.name(), text_color.name(), _PRESSED_TINT))
        if self.hasFocus():
            border = background  # The focus mark replaces the border.
        return _ButtonColors(background, text_color, border)
