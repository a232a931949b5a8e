"""The look of the start window, and the small widgets that it rests on."""

from __future__ import annotations

from collections.abc import Callable
from typing import TypeVar

from PyQt6.QtCore import Qt
from PyQt6.QtGui import QPainter, QPaintEvent
from PyQt6.QtWidgets import QApplication, QLabel, QProgressBar, QSizePolicy, QWidget

from emulators.window.widgets.basic import Button, describe_widget
from emulators.window.widgets.theme import Theme, as_tooltip, blend

_LEAST_POINTS = 10.5
_STEPS = 1_000


def style_sheet(theme: Theme) -> str:
    """Return the style of the window. A widget's object name says which part it plays."""
    size = max(QApplication.font().pointSizeF(), _LEAST_POINTS)
    edge, side = blend(theme.surface, theme.text, 0.35), blend(theme.window, theme.text, 0.05)
    hover, faint = blend(theme.surface, theme.text, 0.08), blend(theme.muted, theme.window, 0.35)
    return f"""
    QWidget {{ font-size: {size}pt }}
    #title {{ font-size: {1.6 * size}pt; font-weight: bold }}
    #heading {{ font-size: {1.15 * size}pt; font-weight: bold }}
    #aside {{ color: {theme.muted} }}
    #side {{ background: {side} }}
    #side QListWidget {{ background: transparent; border: none }}
    #page {{ background: {theme.window}; border: none }}
    QScrollBar:vertical {{ background: transparent; width: 12px }}
    QScrollBar::handle:vertical {{
        background: {edge}; border-radius: 4px; min-height: 28px; margin: 0 0 0 4px
    }}
    QScrollBar::add-line, QScrollBar::sub-line {{ height: 0; width: 0 }}
    QScrollBar::add-page, QScrollBar::sub-page {{ background: transparent }}
    OutputText {{ font-size: {0.9 * size}pt; border: 1px solid {theme.lane} }}
    TextView {{ background: transparent; border: none }}
    Button {{
        background: {theme.surface}; color: {theme.text}; padding: 6px 12px; outline: none;
        border: 1px solid {edge}; border-radius: 6px
    }}
    Button:hover, Button:checked {{ background: {hover} }}
    Button:checked {{ border-color: {theme.text} }}
    Button#main:enabled {{ background: {theme.text}; color: {theme.surface}; font-weight: bold }}
    Button:focus {{ border: 3px solid {theme.inside}; padding: 4px 10px }}
    Button:disabled {{ color: {faint}; border-color: {theme.line}; background: transparent }}
    Button::menu-indicator {{ width: 0; image: none }}
    QProgressBar {{ background: {theme.line}; border: none; max-height: 6px }}
    QProgressBar::chunk {{ background: {theme.inside} }}
    """


def button(text: str, tip: str, act: Callable[[], object] | None = None) -> Button:
    """Return a button. A click leaves the keyboard where it is, so that Enter keeps its meaning."""
    made = with_tip(Button(text), text.replace("&", ""), tip)
    made.setFocusPolicy(Qt.FocusPolicy.TabFocus)
    if act is not None:
        made.clicked.connect(lambda: act())  # noqa: PLW0108  (the signal has an argument)
    return made


Widget = TypeVar("Widget", bound=QWidget)


def with_tip(widget: Widget, name: str, tip: str) -> Widget:
    """Return a widget that says what it is, to the mouse and to screen readers."""
    describe_widget(widget, name, tip)
    widget.setToolTip(tip)
    return widget


def label(role: str = "", wraps: bool = False) -> QLabel:
    """Return a label for plain text."""
    made = QLabel()
    made.setObjectName(role)
    made.setTextFormat(Qt.TextFormat.PlainText)
    made.setWordWrap(wraps)
    return made


class ShortLabel(QLabel):
    """One line of text whose end is left out where there is no room; the tooltip has it all."""

    def __init__(self, role: str) -> None:
        super().__init__()
        self.setObjectName(role)
        self.setTextFormat(Qt.TextFormat.PlainText)
        self.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)

    def say(self, text: str) -> None:
        """Show a text."""
        self.setText(text)
        self.setToolTip(as_tooltip(text))

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint as much of the text as fits."""
        text = self.fontMetrics().elidedText(self.text(), Qt.TextElideMode.ElideRight, self.width())
        with QPainter(self) as painter:
            painter.drawText(self.rect(), Qt.AlignmentFlag.AlignVCenter, text)


class ProgressBar(QProgressBar):
    """Thin bar that shows how far a job is, or only that it goes on."""

    def __init__(self) -> None:
        super().__init__()
        self.setTextVisible(False)
        self.setAccessibleName("Progress")
        self.setFixedWidth(90)
        self.show_share(None)

    def show_share(self, share: float | None) -> None:
        """Show a share from 0 to 1, or that none is known."""
        self.setRange(0, 0 if share is None else _STEPS)
        self.setValue(round(_STEPS * (share or 0)))
