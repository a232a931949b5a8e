"""Strip below the headline that says what has gone wrong."""

from __future__ import annotations

from math import ceil

from PyQt6.QtCore import QEvent, Qt
from PyQt6.QtGui import QMouseEvent, QPainter, QPaintEvent
from PyQt6.QtWidgets import QWidget

from emulators.visualization.failure.wording import format_failure_heading, is_failure_step
from emulators.window.model.session import Session
from emulators.window.model.snapshot import Snapshot
from emulators.window.widgets.basic import changes_room, paint_strip
from emulators.window.widgets.text_block import Span, TextBlock, fitted, spans_of
from emulators.window.widgets.theme import MARGIN, Theme, as_tooltip, blend, color

_PADDING, _ABOVE, _BELOW = 14, 5, 6
_LINE = 1.26
_CLICK = "Click to go to this step and see what led to it"


class Strip(QWidget):
    """Base class of strips: a text on a colored ground, as high as it needs; hidden without one.

    Its type is `larger` than the usual one while it fits into two lines. It has at least `lines`.
    """

    larger = 1.25
    lines = 1

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self._session = session
        self.block = TextBlock((), self.font(), 0)
        self._said: list[Span] = []
        self.hide()
        session.moved.connect(lambda snapshot: self._refresh())
        session.theme_changed.connect(lambda theme: self._refresh())

    @property
    def text(self) -> str:
        """The visible text, or an empty one."""
        return "".join(span.text for span in self._said)

    def spans(self, snapshot: Snapshot, theme: Theme, size: float) -> list[Span]:
        """Return the text in a size. Subclasses override this."""
        raise NotImplementedError

    def ground(self, theme: Theme) -> str:
        """Return the color behind the text. Subclasses override this."""
        raise NotImplementedError

    def _refresh(self) -> None:
        snapshot, theme = self._session.snapshot, self._session.theme
        size = self.larger * self.fontInfo().pixelSize()
        self._said = [] if snapshot is None else self.spans(snapshot, theme, size)
        self.setAccessibleDescription(self.text)
        if snapshot is not None and self._said:
            width = (self.parentWidget() or self).width() - 2 * (MARGIN + _PADDING)
            self.block = fitted(
                lambda size: self.spans(snapshot, theme, size),
                *(size, self.font(), width, 2 * _LINE * size),
            )
            height = max(self.block.height, self.lines * _LINE * size)
            self.setFixedHeight(ceil(height) + 2 * _ABOVE + _BELOW)
            self.update()
        self.setVisible(bool(self._said))

    def event(self, event: QEvent | None) -> bool:
        """Wrap the text anew for another width or type."""
        if changes_room(event) and self._said:
            self._refresh()
        return super().event(event)

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint the ground and the text."""
        area = self.rect().adjusted(MARGIN, 0, -MARGIN, -_BELOW)
        with QPainter(self) as painter:
            paint_strip(painter, area, color(self.ground(self._session.theme)))
            top = 1 + (area.height() - self.block.height) / 2
            self.block.paint(painter, MARGIN + _PADDING, top)


class FailureStrip(Strip):
    """Red strip that says what has gone wrong at an earlier step. A click goes there."""

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(session, parent)
        self.setAccessibleName("What went wrong")
        session.moved.connect(
            lambda snapshot: self.setToolTip(as_tooltip("\n".join((*snapshot.failures, _CLICK))))
        )
        self.setCursor(Qt.CursorShape.PointingHandCursor)

    def spans(self, snapshot: Snapshot, theme: Theme, size: float) -> list[Span]:
        """Return the title of the failure and its sentence."""
        step = snapshot.step
        if (failure := step.failure) is None or is_failure_step(step):
            return []
        title = Span(format_failure_heading(step, failure), size, theme.bad, bold=True)
        spans = [title, *spans_of(failure.sentence, theme, size, theme.text)]
        is_new = failure.beyond not in step.detail
        return [*spans, Span(f"   {failure.beyond}", size, theme.muted)] if is_new else spans

    def ground(self, theme: Theme) -> str:
        """Return a pale red."""
        return blend(theme.surface, theme.bad, 0.13)

    def mouseReleaseEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Go to the step of the failure, and ask why."""
        snapshot = self._session.snapshot
        if snapshot is not None and snapshot.step.failure is not None:
            self._session.request("go_to", snapshot.step.failure.step)
            self._session.ask(None)
