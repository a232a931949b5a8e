"""The style sheet of the start window, and the small widgets that its parts share."""

from __future__ import annotations

from collections.abc import Callable

from PyQt6.QtCore import Qt
from PyQt6.QtGui import QPainter, QPaintEvent
from PyQt6.QtWidgets import QApplication, QLabel, QProgressBar, QSizePolicy, QWidget

from emulators.ui.window.widgets.buttons import Button
from emulators.ui.window.widgets.labels import to_tooltip_html
from emulators.ui.window.widgets.paint_tools import blend
from emulators.ui.window.widgets.qt_helpers import describe_widget
from emulators.ui.window.widgets.theme import Theme

_MIN_FONT_POINTS = 10.5
_PROGRESS_STEPS = 1_000


def build_style_sheet(theme: Theme) -> str:
    """Return the window's style sheet. A widget's object name, such as "title", is its role."""
    size = max(QApplication.font().pointSizeF(), _MIN_FONT_POINTS)
    border_color = blend(theme.surface, theme.text, 0.35)
    sidebar_color = blend(theme.window, theme.text, 0.05)
    hover_color = blend(theme.surface, theme.text, 0.08)
    disabled_color = blend(theme.muted, theme.window, 0.35)
    return f"""
    QWidget {{ font-size: {size}pt }}
    #title {{ font-size: {1.6 * size}pt; font-weight: bold }}
    #heading {{ font-size: {1.15 * size}pt; font-weight: bold }}
    #aside {{ color: {theme.muted} }}
    #close {{ color: {theme.muted}; background: transparent; border: none; border-radius: 4px }}
    #close:hover {{ color: {theme.text}; background: {hover_color} }}
    #side {{ background: {sidebar_color} }}
    #side QListWidget {{ background: transparent; border: none }}
    #page {{ background: {theme.window}; border: none }}
    QScrollBar:vertical {{ background: transparent; width: 12px }}
    QScrollBar::handle:vertical {{
        background: {border_color}; border-radius: 4px; min-height: 28px; margin: 0 0 0 4px
    }}
    QScrollBar::add-line, QScrollBar::sub-line {{ height: 0; width: 0 }}
    QScrollBar::add-page, QScrollBar::sub-page {{ background: transparent }}
    OutputText {{ font-size: {0.9 * size}pt; border: 1px solid {theme.lane} }}
    TextView {{ background: transparent; border: none }}
    Button {{
        background: {theme.surface}; color: {theme.text}; padding: 6px 12px; outline: none;
        border: 1px solid {border_color}; border-radius: 6px
    }}
    Button:hover, Button:checked {{ background: {hover_color} }}
    Button:checked {{ border-color: {theme.text} }}
    Button#main:enabled {{ background: {theme.text}; color: {theme.surface}; font-weight: bold }}
    Button:focus {{ border: 3px solid {theme.inside}; padding: 4px 10px }}
    Button:disabled {{
        color: {disabled_color}; border-color: {theme.line}; background: transparent
    }}
    Button::menu-indicator {{ width: 0; image: none }}
    QProgressBar {{ background: {theme.line}; border: none; max-height: 6px }}
    QProgressBar::chunk {{ background: {theme.inside} }}
    """


def create_button(text: str, tooltip: str, on_click: Callable[[], object] | None = None) -> Button:
    """Create a button. A click does not give it the focus, so that Enter still starts a run."""
    button = Button(text)
    set_name_and_tooltip(button, text.replace("&", ""), tooltip)
    button.setFocusPolicy(Qt.FocusPolicy.TabFocus)
    if on_click is not None:
        connect_click(button, on_click)
    return button


def connect_click(button: Button, on_click: Callable[[], object]) -> None:
    """Call a function when a button is clicked, without the signal's argument `checked`."""
    button.clicked.connect(lambda checked: on_click())


def set_name_and_tooltip(widget: QWidget, name: str, tooltip: str) -> None:
    """Give a widget a tooltip, and a name and a description for screen readers."""
    describe_widget(widget, name, tooltip)
    widget.setToolTip(tooltip)


def create_label(role: str = "", wraps: bool = False) -> QLabel:
    """Create a label for plain text. `role` selects its rule in the style sheet."""
    label = QLabel()
    label.setObjectName(role)
    label.setTextFormat(Qt.TextFormat.PlainText)
    label.setWordWrap(wraps)
    return label


class ElidedLabel(QLabel):
    """One line of text that ends in "…" if it does not fit. `role` selects its style."""

    def __init__(self, role: str) -> None:
        super().__init__()
        self.setObjectName(role)
        self.setTextFormat(Qt.TextFormat.PlainText)
        self.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)

    def show_text(self, text: str) -> None:
        """Show a text, and make all of it available as the tooltip."""
        self.setText(text)
        self.setToolTip(to_tooltip_html(text))

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint as much of the text as fits."""
        text = self.fontMetrics().elidedText(self.text(), Qt.TextElideMode.ElideRight, self.width())
        with QPainter(self) as painter:
            painter.drawText(self.rect(), Qt.AlignmentFlag.AlignVCenter, text)


class ProgressBar(QProgressBar):
    """A thin bar that shows how far a job has got, or only that it is running."""

    def __init__(self) -> None:
        super().__init__()
        self.setTextVisible(False)
        self.setAccessibleName("Progress")
        self.setFixedWidth(90)
        self.show_fraction(None)

    def show_fraction(self, fraction: float | None) -> None:
        """Show the progress as a fraction from 0 to 1, or None if it is unknown."""
        if fraction is None:
            self.setRange(0, 0)  # an empty range makes Qt show a busy indicator
            self.setValue(0)
        else:
            self.setRange(0, _PROGRESS_STEPS)
            self.setValue(round(fraction * _PROGRESS_STEPS))
