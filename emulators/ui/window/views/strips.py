"""The colored strip below the headline, which says what has gone wrong at an earlier step."""

from __future__ import annotations

from functools import partial
from math import ceil

from PyQt6.QtCore import QEvent, Qt
from PyQt6.QtGui import QMouseEvent, QPainter, QPaintEvent
from PyQt6.QtWidgets import QWidget

from emulators.ui.window.model.session import Session
from emulators.ui.window.model.snapshot import Snapshot
from emulators.ui.window.widgets.banner import paint_strip
from emulators.ui.window.widgets.labels import to_tooltip_html
from emulators.ui.window.widgets.paint_tools import blend, make_color
from emulators.ui.window.widgets.qt_helpers import affects_text_layout, signal
from emulators.ui.window.widgets.text_block import Span, TextBlock, fit_text_block, style_parts
from emulators.ui.window.widgets.theme import MARGIN, Theme
from emulators.views.visualization.failure.wording import FAILURE_SIGN, is_failure_step

# These are in pixels.
_HORIZONTAL_PADDING = 14
_VERTICAL_PADDING = 5
_GAP_BELOW = 6
_TEXT_OFFSET_Y = 1

_FONT_SCALE = 1.25
"""The text is this much larger than usual, unless it then needs more than `_MAX_LINES`."""
_MAX_LINES = 2
_LINE_SPACING = 1.26
_FAILURE_TINT = 0.13


class FailureStrip(QWidget):
    """A red strip about a failure, which is hidden without one. A click goes to its step."""

    space_changed = signal(int)
    """Gives the height that the strip takes, which is 0 while it is hidden."""

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self._session = session
        self.block = TextBlock((), self.font(), 0)
        self._spans: list[Span] = []
        self.setAccessibleName("What went wrong")
        self.setCursor(Qt.CursorShape.PointingHandCursor)
        self.hide()
        session.moved.connect(self._refresh)
        session.moved.connect(self._update_tooltip)
        session.theme_changed.connect(self._refresh)

    @property
    def text(self) -> str:
        """The text of the strip, which is empty while it is hidden."""
        return "".join(span.text for span in self._spans)

    def _refresh(self) -> None:
        snapshot = self._session.snapshot
        font_size = _FONT_SCALE * self.fontInfo().pixelSize()
        self._spans = []
        if snapshot is not None:
            self._spans = self.build_spans(snapshot, self._session.theme, font_size)
            if self._spans:
                self._fit_text(snapshot, font_size)
        self.setAccessibleDescription(self.text)
        self.setVisible(bool(self._spans))
        self.space_changed.emit(self.height() if self._spans else 0)

    def build_spans(self, snapshot: Snapshot, theme: Theme, size: float) -> list[Span]:
        """Return the sentence of the failure, unless the headline has it."""
        step = snapshot.step
        failure = step.failure
        if failure is None or is_failure_step(step):
            return []
        spans = [Span(FAILURE_SIGN, size, theme.bad, bold=True)]
        spans.extend(style_parts(failure.sentence, theme, size, theme.text))
        if failure.beyond not in step.detail:  # Otherwise the headline already has this note.
            spans.append(Span(f"   {failure.beyond}", size, theme.muted))
        return spans

    def _fit_text(self, snapshot: Snapshot, max_font_size: float) -> None:
        """Wrap the text to the available width, and make the strip as high as that requires."""
        # While the strip is hidden its own width is out of date, so use that of its parent.
        container = self.parentWidget() or self
        width = container.width() - 2 * (MARGIN + _HORIZONTAL_PADDING)
        line_height = _LINE_SPACING * max_font_size
        scalable_text = partial(self.build_spans, snapshot, self._session.theme)
        self.block = fit_text_block(
            scalable_text, max_font_size, self.font(), width, _MAX_LINES * line_height
        )
        text_height = max(self.block.height, line_height)
        self.setFixedHeight(ceil(text_height) + 2 * _VERTICAL_PADDING + _GAP_BELOW)
        self.update()

    def _update_tooltip(self, snapshot: Snapshot) -> None:
        lines = [*snapshot.failures, "Click to go to this step and see what led to it"]
        self.setToolTip(to_tooltip_html("\n".join(lines)))

    def event(self, event: QEvent | None) -> bool:
        """Wrap the text again when the width or the font changes."""
        if affects_text_layout(event) and self._spans:
            self._refresh()
        return super().event(event)

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint the background, and the text in its middle."""
        area = self.rect().adjusted(MARGIN, 0, -MARGIN, -_GAP_BELOW)
        text_top = _TEXT_OFFSET_Y + (area.height() - self.block.height) / 2
        with QPainter(self) as painter:
            paint_strip(painter, area, make_color(self.get_background(self._session.theme)))
            self.block.paint(painter, MARGIN + _HORIZONTAL_PADDING, text_top)

    def get_background(self, theme: Theme) -> str:
        """Return a pale red."""
        return blend(theme.surface, theme.bad, _FAILURE_TINT)

    def mouseReleaseEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Go to the step of the failure, and ask why the run has failed."""
        snapshot = self._session.snapshot
        if snapshot is not None and snapshot.step.failure is not None:
            self._session.request("go_to", snapshot.step.failure.step)
            self._session.ask(None)
