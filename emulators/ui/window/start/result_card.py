"""A card with a verdict. When unfolded, it explains the verdict and offers to open the run."""

from __future__ import annotations

import re
from html import escape
from pathlib import Path
from typing import NamedTuple

from msgspec.structs import replace
from PyQt6.QtCore import QMargins, QRectF, Qt, QUrl
from PyQt6.QtGui import QColor, QKeyEvent, QMouseEvent, QPainter, QPaintEvent, QResizeEvent
from PyQt6.QtWidgets import QHBoxLayout, QSizePolicy, QVBoxLayout, QWidget

from emulators.execution.course.catalog import current_course
from emulators.support.base.outcomes import NEUTRAL, SIGNS
from emulators.ui.checklists.job import Explanation
from emulators.ui.checklists.results import Place
from emulators.ui.checklists.wording import to_sentences
from emulators.ui.window.start.student_work import ResultOrigin
from emulators.ui.window.start.style import create_button, create_label
from emulators.ui.window.start.text_view import TextView
from emulators.ui.window.views.rich_text import format_paragraph
from emulators.ui.window.views.why_html import WhyHtml
from emulators.ui.window.widgets.keyboard import ENTER_KEYS
from emulators.ui.window.widgets.paint_tools import draw_rounded_rect, make_pen, shrink_rect
from emulators.ui.window.widgets.qt_helpers import signal
from emulators.ui.window.widgets.theme import Theme
from emulators.views.explanation.answer import Why, WhyLine

_SIDE_MARGIN = 14
_FOLDED_MARGINS = QMargins(_SIDE_MARGIN, 4, _SIDE_MARGIN, 4)
_UNFOLDED_MARGINS = QMargins(_SIDE_MARGIN, 10, _SIDE_MARGIN, 10)
_TITLE_CLICK_TOLERANCE = 4
_BORDER_RADIUS = 9
_FOCUS_RING_RADIUS = 4
_LINK_TAG = re.compile(r"<(/?)a\b(?: href='[^']*')?")
_UNDERLINE_TAG = re.compile(r"</?u>")
_CODE_SPAN = re.compile(r"`([^`]+)`")
_ACTIVATION_KEYS = (Qt.Key.Key_Space, *ENTER_KEYS)


class CardContent(NamedTuple):
    """What a result card shows. A folded card shows only the title row."""

    title: str
    tone: str = NEUTRAL
    """One of the tones in `outcomes`. It selects the sign and the color of the title."""
    aside: str = ""
    """A short text to the right of the title, such as the points."""
    description: str = ""
    """What happened. It is the first paragraph of the body."""
    hint: str = ""
    footnote: str = ""
    location: Place | None = None
    """The line of the program that the verdict is about."""
    explanation: Explanation | None = None
    origin: ResultOrigin | None = None
    """The version of the program that the location and the explanation refer to."""
    tooltip: str = ""

    @property
    def why(self) -> Why:
        """The chain of causes, possibly empty. Without code, it gets the line at `location`."""
        why = Why()
        if self.explanation and self.explanation.why:
            why = self.explanation.why
        location = self.location
        if why.lines or location is None:
            return why
        code = ""
        if self.origin is not None:
            path = Path(current_course().folder, location.file)
            code = self.origin.version.get_line(path, location.line)
        return replace(why, lines=(WhyLine(location.file, location.line, "", code),))

    @property
    def decisive_step(self) -> int | None:
        """The step of the run that caused the verdict, or None if it is unknown."""
        why = self.why
        if why.step is not None:
            return why.step
        for line in why.lines:
            if line.is_marked and line.step:
                return line.step
        return None

    @property
    def has_recording(self) -> bool:
        """Whether there is a recorded run that the user can open."""
        return self.explanation is not None and bool(self.explanation.recording)


class ResultCard(QWidget):
    """Shows a `CardContent`. The owner of a foldable card folds or unfolds it when `pressed`."""

    pressed = signal()
    run_requested = signal(object, object)
    """Emitted with the card's content, and the step at which to open its run or None."""

    def __init__(self, theme: Theme, is_foldable: bool = False) -> None:
        super().__init__()
        self.content = CardContent(title="")
        self.is_unfolded = not is_foldable
        self._theme = theme

        self.title = create_label(wraps=True)
        self.title.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)
        self.aside = create_label("aside")
        self.body = TextView("What happened, and why")
        self.body.setFocusPolicy(Qt.FocusPolicy.ClickFocus)
        self.body.anchorClicked.connect(self._on_link_clicked)
        self.open_button = create_button(
            "", "Step through this run in a separate window", self._on_open_clicked
        )
        if is_foldable:
            self.setFocusPolicy(Qt.FocusPolicy.TabFocus)
            self.title.setCursor(Qt.CursorShape.PointingHandCursor)

        self.title_row = QHBoxLayout()
        self.title_row.addWidget(self.title, stretch=1)
        self.title_row.addWidget(self.aside)
        self.title_row.addWidget(self.open_button)
        self._layout = QVBoxLayout(self)
        self._layout.addLayout(self.title_row)
        self._layout.addWidget(self.body)

    def add_footer(self, footer: QWidget) -> None:
        """Put a widget below the body."""
        self._layout.addWidget(footer)

    def show_content(self, content: CardContent, theme: Theme, is_unfolded: bool = True) -> None:
        """Show new content. A folded card shows only its title row."""
        self.content = content
        self.is_unfolded = is_unfolded
        self._theme = theme
        self._update_title()
        self._update_body()
        self._update_open_button()
        self._layout.setContentsMargins(_UNFOLDED_MARGINS if is_unfolded else _FOLDED_MARGINS)
        self.update()

    def _update_title(self) -> None:
        content = self.content
        self.title.setText(f"{SIGNS[content.tone]}  {content.title}")
        tooltip_lines = [f"<nobr>{escape(line)}</nobr>" for line in content.tooltip.splitlines()]
        self.title.setToolTip("<br>".join(tooltip_lines))
        font_weight = 700 if self.is_unfolded else 400
        style = f"color: {self._theme.get_tone_color(content.tone)}; font-weight: {font_weight}"
        if style != self.title.styleSheet():  # setting a style sheet is slow
            self.title.setStyleSheet(style)
        self.aside.setText(content.aside)
        self.setAccessibleName(f"{content.title} {content.aside}")

    def _update_body(self) -> None:
        html = self._format_body() if self.is_unfolded else ""
        if not self.content.has_recording:  # the links would lead to steps of the recording
            html = _LINK_TAG.sub(r"<\1span", html)  # a span keeps the link's text and color
            html = _UNDERLINE_TAG.sub("", html)
        self.body.show_html(html, self._theme)
        self.body.setVisible(bool(html))

    def _format_body(self) -> str:
        content = self.content
        html = ""
        if content.description:
            html += f"<p style='font-size:large; margin-top:0'>{escape(content.description)}</p>"
        why_formatter = WhyHtml(self._theme, self.font(), self.width() - 2 * _SIDE_MARGIN)
        paragraphs = [row.html for row in why_formatter.format_rows(content.why)]
        if content.hint:  # Below the steps, it would often be out of sight.
            paragraphs.insert(1 if content.why.sentence else 0, _format_hint(content.hint))
        html += "".join(paragraphs)
        if content.footnote:
            style = f"color:{self._theme.muted}; margin-top:6px"
            html += format_paragraph(escape(content.footnote), style=style)
        return html

    def _update_open_button(self) -> None:
        label = "Open the run"
        if self.content.decisive_step is not None:
            label += " at this step"
        self.open_button.setText(label)
        self.open_button.setAccessibleName(label)
        self.open_button.setVisible(self.is_unfolded and self.content.has_recording)

    # -- events

    def _on_link_clicked(self, target: QUrl) -> None:
        """Open the run at the step that a link names after its slash."""
        _, _, step = target.toString().partition("/")
        self._request_run(int(step))

    def _on_open_clicked(self) -> None:
        self._request_run(self.content.decisive_step)

    def _request_run(self, step: int | None) -> None:
        if self.content.has_recording:
            self.run_requested.emit(self.content, step)

    def resizeEvent(self, event: QResizeEvent | None) -> None:  # noqa: N802
        """Format the body again, because the width decides whether values fit beside the code."""
        super().resizeEvent(event)
        if event is not None and event.size().width() != event.oldSize().width():
            self.show_content(self.content, self._theme, self.is_unfolded)

    def mousePressEvent(self, event: QMouseEvent | None) -> None:  # noqa: N802
        """Emit `pressed` for a click on the title row."""
        title_bottom = self.title_row.geometry().bottom() + _TITLE_CLICK_TOLERANCE
        if event is not None and event.position().y() <= title_bottom:
            self.pressed.emit()

    def keyPressEvent(self, event: QKeyEvent | None) -> None:  # noqa: N802
        """Emit `pressed` for Space and Enter."""
        if event is not None and event.key() in _ACTIVATION_KEYS and self.hasFocus():
            self.pressed.emit()
        else:
            super().keyPressEvent(event)

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint the background of an unfolded or focused card, and the focus ring."""
        if not self.is_unfolded and not self.hasFocus():
            return
        theme = self._theme
        tone = self.content.tone
        border_color = theme.lane if tone == NEUTRAL else theme.get_tone_color(tone)
        with QPainter(self) as painter:
            border = make_pen(QColor(border_color), width=1)
            area = shrink_rect(QRectF(self.rect()), inset=1.5)
            draw_rounded_rect(painter, area, _BORDER_RADIUS, QColor(theme.surface), border)
            if self.hasFocus():
                padded_title = QRectF(self.title.geometry()).adjusted(-6, -1, 0, 1)
                painter.setPen(make_pen(QColor(theme.inside), width=2))
                painter.drawRoundedRect(padded_title, _FOCUS_RING_RADIUS, _FOCUS_RING_RADIUS)


def _format_hint(hint: str) -> str:
    """Return a hint as HTML. Its first line is prose, and any further lines are preformatted."""
    first_line, _, further_lines = hint.partition("\n")
    prose = _CODE_SPAN.sub(r"<code>\1</code>", escape(to_sentences(first_line)))
    html = f"<p><b>Hint:</b> {prose}</p>"
    if further_lines:
        html += f"<pre>{escape(further_lines)}</pre>"
    return html
