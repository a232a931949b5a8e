"""The colored strip in which a window shows an error or a note."""

from __future__ import annotations

from html import escape

from PyQt6.QtCore import QMargins, QRect, QRectF, Qt
from PyQt6.QtGui import QColor, QPainter, QPaintEvent, QPalette
from PyQt6.QtWidgets import QFrame, QHBoxLayout, QLabel, QSizePolicy, QToolButton, QWidget

from emulators.ui.window.widgets.labels import to_tooltip_html
from emulators.ui.window.widgets.paint_tools import blend, draw_rounded_rect
from emulators.ui.window.widgets.qt_helpers import create_delayed_call, describe_widget
from emulators.ui.window.widgets.theme import MARGIN, Theme

_MAX_DETAIL_LINES = 5
"""The number of lines that a banner shows below its first one."""
_NOTE_DURATION_MS = 20_000
_BACKGROUND_TINT = 0.13


class Banner(QFrame):
    """A strip that shows an error or a note, with a button to close it."""

    background_margins = QMargins(MARGIN, 0, MARGIN, 4)
    text_margins = QMargins(14, 4, 4, 4)
    first_line_size = "+1"
    """The size of the first line relative to the others, as in HTML's ``<font size>``."""

    def __init__(self, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        describe_widget(self, "Message", "What went wrong, or a remark")
        self._is_error = True
        self._text = ""

        self.label = QLabel(self)
        self.label.setWordWrap(True)
        self.label.setTextFormat(Qt.TextFormat.RichText)
        self.label.setTextInteractionFlags(Qt.TextInteractionFlag.TextSelectableByMouse)
        self.label.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Preferred)

        close_button = QToolButton(self)
        close_button.setText("✕")
        close_button.setAutoRaise(True)
        close_button.setAccessibleName("Close the message")
        close_button.setToolTip("Close (Esc)")
        close_button.clicked.connect(self.hide)

        layout = QHBoxLayout(self)
        layout.setContentsMargins(self.background_margins + self.text_margins)
        layout.addWidget(self.label, stretch=1)
        layout.addWidget(close_button, alignment=Qt.AlignmentFlag.AlignTop)

        self._hide_timer = create_delayed_call(self, self.hide)
        self.hide()

    @property
    def text(self) -> str:
        """The current message, or an empty string while the banner is hidden."""
        return "" if self.isHidden() else self._text

    def show_message(self, text: str, theme: Theme, bad: bool = True) -> None:
        """Show an error or, if `bad` is false, a note that disappears after a while."""
        self._is_error = bad
        self._text = text
        self.label.setToolTip(to_tooltip_html(text))
        self.label.setText(self._format_message(text))
        self.set_theme(theme)
        self.show()
        if bad:
            self._hide_timer.stop()
        else:
            self._hide_timer.start(_NOTE_DURATION_MS)

    def _format_message(self, text: str) -> str:
        """Return a message as HTML, with its first line as a heading and a long rest cut short."""
        first_line, *details = escape(text).split("\n")
        if len(details) > _MAX_DETAIL_LINES:
            visible_details = details[: _MAX_DETAIL_LINES - 1]
            hidden_count = len(details) - len(visible_details)
            details = [*visible_details, f"… hover for {hidden_count} more lines"]
        heading = f"<font size='{self.first_line_size}'>{first_line}</font>"
        return "<p style='white-space:pre-wrap'>" + "\n".join([heading, *details])

    def set_theme(self, theme: Theme) -> None:
        """Tint the background with the theme's error color or, for a note, its accent color."""
        tint = theme.bad if self._is_error else theme.inside
        background = QColor(blend(theme.surface, tint, _BACKGROUND_TINT))
        palette = QPalette()
        palette.setColor(QPalette.ColorRole.Window, background)
        self.setPalette(palette)

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint the colored background."""
        with QPainter(self) as painter:
            area = self.rect().marginsRemoved(self.background_margins)
            paint_strip(painter, area, self.palette().window().color())


def paint_strip(painter: QPainter, area: QRect, ground: QColor) -> None:
    """Fill an area with the background color `ground`, with round corners like a banner's."""
    draw_rounded_rect(painter, QRectF(area), radius=7, fill=ground)
