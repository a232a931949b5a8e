"""Card with a verdict. Unfolded, it shows why, and offers to open the run."""

from __future__ import annotations

import re
from collections.abc import Iterator
from html import escape
from pathlib import Path
from typing import NamedTuple

from msgspec.structs import replace
from PyQt6.QtCore import QRectF, Qt, QUrl
from PyQt6.QtGui import (
    QColor,
    QKeyEvent,
    QMouseEvent,
    QPainter,
    QPaintEvent,
    QResizeEvent,
)
from PyQt6.QtWidgets import QHBoxLayout, QSizePolicy, QVBoxLayout, QWidget

from emulators.base.outcomes import SIGNS
from emulators.checklists.job import Explanation
from emulators.checklists.results import Place
from emulators.checklists.wording import sentences
from emulators.course.catalog import current_course
from emulators.explanation.answer import Why, WhyLine
from emulators.window.start.student_work import Origin
from emulators.window.start.style import button, label
from emulators.window.start.text_view import TextView
from emulators.window.views.rich_text import format_paragraph
from emulators.window.views.why_html import WhyHtml
from emulators.window.widgets.basic import signal
from emulators.window.widgets.theme import Theme, pen

_MARGINS = 28
_LINK = re.compile(r"<(/?)a\b(?: href='[^']*')?|</?u>")
_CODE_SPAN = re.compile(r"`([^`]+)`")
_PRESSING = (Qt.Key.Key_Space, Qt.Key.Key_Return, Qt.Key.Key_Enter)


class Finding(NamedTuple):
    """What a card shows: a `title` in a `tone`, with an `aside`; then what has `happened`.

    `remark` is the last line. An `explanation` is of the program that its `origin` has.
    """

    title: str
    tone: str = ""
    aside: str = ""
    happened: str = ""
    hint: str = ""
    remark: str = ""
    place: Place | None = None
    explanation: Explanation | None = None
    origin: Origin | None = None
    tooltip: str = ""

    @property
    def why(self) -> Why:
        """The chain, which may be empty. Without lines of its own, it has that of the `place`."""
        why = (self.explanation.why if self.explanation else None) or Why()
        if why.lines or self.place is None:
            return why
        file, line = Path(current_course().folder, self.place.file), self.place.line
        code = self.origin.version.line(file, line) if self.origin else ""
        return replace(why, lines=(WhyLine(self.place.file, line, "", code),))

    @property
    def step(self) -> int | None:
        """The step that has made it so, if one is known."""
        why = self.why
        marked = (line.step for line in why.lines if line.is_marked and line.step)
        return why.step if why.step is not None else next(marked, None)


class ResultCard(QWidget):
    """Shows a finding. A card that `folds` is `pressed` by a click on its title, or by a key.

    `run_asked` comes with the finding, and the step at which to open its run or None.
    """

    pressed = signal()
    run_asked = signal(object, object)

    def __init__(self, theme: Theme, folds: bool = False) -> None:
        super().__init__()
        self.finding, self.is_unfolded, self._theme = Finding(""), not folds, theme
        self.title, self.aside = label(wraps=True), label("aside")
        self.title.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)
        self.body = TextView("What happened, and why")
        self.body.setFocusPolicy(Qt.FocusPolicy.ClickFocus)
        self.body.anchorClicked.connect(self._on_link)
        tip = "Step through this run in a separate window"
        self.open_button = button("", tip, lambda: self._ask(self.finding.step))
        if folds:
            self.setFocusPolicy(Qt.FocusPolicy.TabFocus)
            self.title.setCursor(Qt.CursorShape.PointingHandCursor)
        self.top = QHBoxLayout()
        self.top.addWidget(self.title, 1)
        self.top.addWidget(self.aside)
        self.top.addWidget(self.open_button)
        self._column = QVBoxLayout(self)
        self._column.addLayout(self.top)
        self._column.addWidget(self.body)

    def add_footer(self, footer: QWidget) -> None:
        """Put a widget below the body."""
        self._column.addWidget(footer)

    def show_finding(self, finding: Finding, theme: Theme, is_unfolded: bool = True) -> None:
        """Show a finding, or only its title."""
        self.finding, self._theme, self.is_unfolded = finding, theme, is_unfolded
        self.title.setText(f"{SIGNS[finding.tone]}  {finding.title}")
        lines = (f"<nobr>{escape(line)}</nobr>" for line in finding.tooltip.splitlines())
        self.title.setToolTip("<br>".join(lines))
        look = f"color: {theme.of_tone(finding.tone)}; font-weight: {700 if is_unfolded else 400}"
        if look != self.title.styleSheet():
            self.title.setStyleSheet(look)
        self.aside.setText(finding.aside)
        self.setAccessibleName(f"{finding.title} {finding.aside}")
        html = "".join(self._parts()) if is_unfolded else ""
        self.body.show_html(html if self._has_run else _without_links(html), theme)
        self.body.setVisible(bool(html))
        self.open_button.setText("Open the run" + " at this step" * (finding.step is not None))
        self.open_button.setAccessibleName(self.open_button.text())
        self.open_button.setVisible(is_unfolded and self._has_run)
        self._column.setContentsMargins(14, *((10, 14, 10) if is_unfolded else (4, 14, 4)))
        self.update()

    @property
    def _has_run(self) -> bool:
        return bool(self.finding.explanation and self.finding.explanation.recording)

    def _parts(self) -> Iterator[str]:
        finding, theme = self.finding, self._theme
        if finding.happened:
            yield f"<p style='font-size:large; margin-top:0'>{escape(finding.happened)}</p>"
        for row in WhyHtml(theme, self.font(), self.width() - _MARGINS).format_rows(finding.why):
            yield row.html
        if finding.hint:
            first, _, more = finding.hint.partition("\n")
            yield f"<p><b>Hint:</b> {_with_code_spans(sentences(first))}</p>"
            if more:
                yield f"<pre>{escape(more)}</pre>"
        if finding.remark:
            yield format_paragraph(
                escape(finding.remark), 0, 0, f"color:{theme.muted}; margin-top:6px"
            )

    def _on_link(self, target: QUrl) -> None:
        self._ask(int(target.toString().partition("/")[2]))

    def _ask(self, step: int | None) -> None:
        if self._has_run:
            self.run_asked.emit(self.finding, step)

    def resizeEvent(self, event: QResizeEvent | None) -> None:  # noqa: N802
        """Put the values beside their lines, or below them."""
        super().resizeEvent(event)
        if event is not None and event.size().width() != event.oldSize().width():
            self.show_finding(self.finding, self._theme, self.is_unfolded)

    def mousePressEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Tell of a click on the title."""
        if event is not None and event.position().y() <= self.top.geometry().bottom() + 4:
            self.pressed.emit()

    def keyPressEvent(self, event: QKeyEvent | None) -> None:  # noqa: N802
        """Tell of Space and Enter."""
        if event is not None and event.key() in _PRESSING and self.hasFocus():
            self.pressed.emit()
        else:
            super().keyPressEvent(event)

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint the sheet of an unfolded card, and frame its title if it has the keyboard."""
        theme, tone = self._theme, self.finding.tone
        if self.is_unfolded or self.hasFocus():
            edge, area = theme.of_tone(tone) if tone else theme.lane, QRectF(self.rect())
            with QPainter(self) as painter:
                painter.setRenderHint(QPainter.RenderHint.Antialiasing)
                painter.setPen(pen(QColor(edge), 1))
                painter.setBrush(QColor(theme.surface))
                painter.drawRoundedRect(area.adjusted(1.5, 1.5, -1.5, -1.5), 9, 9)
                if self.hasFocus():
                    title = QRectF(self.title.geometry()).adjusted(-6, -1, 0, 1)
                    painter.setPen(pen(QColor(theme.inside), 2))
                    painter.drawRoundedRect(title, 4, 4)


def _with_code_spans(text: str) -> str:
    """Return a text as HTML, with the names that it has in backticks set as code."""
    return _CODE_SPAN.sub(r"<code>\1</code>", escape(text))


def _without_links(html: str) -> str:
    """Return the HTML of a chain with the same words and colors, but nothing to click."""
    return _LINK.sub(lambda tag: "" if tag[1] is None else f"<{tag[1]}span", html)
