"""The line at the top of the window, with the name of the run and the status of its properties."""

from __future__ import annotations

import re
from collections.abc import Sequence
from html import escape
from math import ceil

from PyQt6.QtCore import QEvent, QPoint, QSize, Qt
from PyQt6.QtGui import QKeyEvent, QPainter, QPaintEvent, QTextDocument
from PyQt6.QtWidgets import QHBoxLayout, QLabel, QSizePolicy, QTextBrowser, QWidget

from emulators.support.base.outcomes import BAD, GOOD, NEUTRAL, OPEN, SIGNS
from emulators.ui.window.model.session import Session
from emulators.ui.window.model.snapshot import NO_STEP, Snapshot
from emulators.ui.window.views.open_questions import has_pending_question
from emulators.ui.window.views.rich_text import format_colored
from emulators.ui.window.widgets.buttons import FlatButton
from emulators.ui.window.widgets.fonts import measure_text_width, resize_font
from emulators.ui.window.widgets.keyboard import paint_focus_mark
from emulators.ui.window.widgets.paint_tools import make_color
from emulators.ui.window.widgets.qt_helpers import affects_text_layout, describe_widget
from emulators.ui.window.widgets.theme import MARGIN, Theme
from emulators.views.visualization.description import Light
from emulators.views.visualization.failure.indicators import (
    Label,
    classify_light,
    list_indicator_labels,
)

# These are in pixels.
_TOP_MARGIN = 4
_GAP = 24
_INDICATOR_PADDING_X = 6
_INDICATOR_PADDING_Y = 3

_LISTING_ORDER = (BAD, OPEN, GOOD, NEUTRAL)
_PRELIMINARY_NOTE = "✓ means not violated so far. Some properties can only be checked at the end."
_SEED_PATTERN = re.compile(r", seed -?\d+")


class Header(QWidget):
    """Shows the `title` of the run, and an `indicator` that opens the `listing` of its properties.

    An audience sees neither the seed, nor that the run is known to fail later.
    """

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self._session = session
        self._is_lecture_view = False
        self._content_key: object = None
        """The inputs of the last refresh, which is skipped while they stay the same."""

        self.title = QLabel(self)
        self.title.setTextFormat(Qt.TextFormat.RichText)
        self.indicator = Indicator(self)
        self.indicator.clicked.connect(self._on_indicator_clicked)
        self.indicator.hide()
        self.listing = PropertyListing(self)

        self.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Fixed)
        layout = QHBoxLayout(self)
        layout.setContentsMargins(MARGIN, _TOP_MARGIN, MARGIN - _INDICATOR_PADDING_X, 0)
        layout.addWidget(self.title, stretch=1)
        layout.addWidget(self.indicator)

        session.moved.connect(self.refresh)
        session.theme_changed.connect(self.refresh)

    @property
    def _has_audience(self) -> bool:
        return self._is_lecture_view or self._session.is_presented

    def show_lecture_view(self, on: bool) -> None:
        """Switch between the lecture view and the full view."""
        self._is_lecture_view = on
        self.refresh()

    def open_listing(self) -> None:
        """Show the status of all properties in a popup, if the run has any."""
        snapshot = self._session.snapshot
        if snapshot is not None and snapshot.lights:
            html = _format_listing(snapshot.lights, snapshot.ended, self._session.theme)
            self.listing.pop_up(html, anchor=self)

    def event(self, event: QEvent | None) -> bool:
        """Fit the texts again when the width or the font changes."""
        if affects_text_layout(event):
            self.refresh()
        return super().event(event)

    def refresh(self) -> None:
        """Show the title, the indicator, and as much of the subtitle as fits between them."""
        snapshot = self._session.snapshot
        if snapshot is None:
            return
        labels = self._list_indicator_labels(snapshot)
        subtitle = _SEED_PATTERN.sub("", snapshot.about) if self._has_audience else snapshot.about
        key = (snapshot.title, subtitle, labels, self._session.theme, self.width(), self.font())
        if key == self._content_key:
            return
        self._content_key = key

        title_width = measure_text_width(self.font(), snapshot.title, bold=True)
        free_width = self.width() - 2 * MARGIN - title_width - _GAP
        self.indicator.setVisible(bool(labels))
        if labels:
            self.indicator.show_label(self._choose_label(labels, free_width), self._session.theme)
            free_width -= self.indicator.sizeHint().width()

        subtitle = self._shorten_subtitle(subtitle, free_width - _GAP)
        subtitle_html = format_colored(subtitle, self._session.theme.muted)
        self.title.setText(f"<b>{escape(snapshot.title)}</b>&nbsp;&nbsp;{subtitle_html}")
        self.title.setToolTip(escape(snapshot.about))
        self.title.setAccessibleName(f"{snapshot.title}: {snapshot.about}")

    def _list_indicator_labels(self, snapshot: Snapshot) -> list[Label]:
        """Return the wordings that the indicator can choose from, the longest first."""
        hides_future = self._has_audience or has_pending_question(snapshot)
        if snapshot.fails_later and not hides_future:
            step = snapshot.failure_step
            location = "the end" if step == snapshot.end else f"step {step}"
            return [Label(f"{SIGNS[BAD]} this run fails at {location}", BAD, step)]
        shown = snapshot.step
        return list_indicator_labels(snapshot.lights, snapshot.ended, shown.failure, shown.caveat)

    def _choose_label(self, labels: Sequence[Label], max_width: int) -> Label:
        """Return the first label that fits into a width, or else the last and shortest one."""
        for label in labels:
            if self.indicator.measure_label(label) <= max_width:
                return label
        return labels[-1]

    def _shorten_subtitle(self, subtitle: str, max_width: int) -> str:
        """Drop parts from the end of a subtitle, at its dots and commas, until it fits."""
        while subtitle and measure_text_width(self.font(), subtitle) > max_width:
            last_separator = max(subtitle.rfind(" · "), subtitle.rfind(", "))
            if last_separator < 0:
                return ""
            subtitle = subtitle[:last_separator]
        return subtitle

    def _on_indicator_clicked(self) -> None:
        """Go to the step of a violation. If the run is there or has none, list the properties."""
        snapshot = self._session.snapshot
        violation_step = self.indicator.label.step
        if snapshot is not None and violation_step not in (NO_STEP, snapshot.position):
            self._session.request("go_to", violation_step)
        else:
            self.open_listing()


class Indicator(FlatButton):
    """Says in a few words whether the properties hold. It looks like text, but is a button."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__("", "", parent)
        self.label = Label("", NEUTRAL)
        self._color = ""

    def show_label(self, label: Label, theme: Theme) -> None:
        """Show a label in the color of its verdict, with a tooltip that says what a click does."""
        self.label = label
        self._color = theme.get_tone_color(label.tone) if label.tone else theme.muted
        self.setText(label.text)
        self.setAccessibleName(f"Properties: {label.text}")
        has_violation = label.step != NO_STEP
        self.setToolTip(f"Go to step {label.step}" if has_violation else "List all properties")
        self.update()

    def measure_label(self, label: Label) -> int:
        """Return the width that the indicator would need for a label."""
        width = measure_text_width(self.font(), label.text, bold=label.tone == BAD)
        return width + 2 * _INDICATOR_PADDING_X

    def sizeHint(self) -> QSize:  # noqa: N802
        """Return the size of the text, with room for the focus mark."""
        height = self.fontMetrics().height() + 2 * _INDICATOR_PADDING_Y
        return QSize(self.measure_label(self.label), height)

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint the text without a frame, and in bold for a violation."""
        font = self.font()
        font.setBold(self.label.tone == BAD)
        with QPainter(self) as painter:
            painter.setFont(font)
            painter.setPen(make_color(self._color))
            painter.drawText(self.rect(), Qt.AlignmentFlag.AlignCenter, self.label.text)
            if self.hasFocus():
                paint_focus_mark(painter, self)


class PropertyListing(QTextBrowser):
    """A popup that lists every property of the run with its status."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.setWindowFlag(Qt.WindowType.Popup)
        describe_widget(self, "All properties", "Each property, and what it has found so far")

    def pop_up(self, html: str, anchor: QWidget) -> None:
        """Show a text below the right end of the widget `anchor`, keeping it inside the window."""
        window = anchor.window()
        assert window is not None
        self.setFont(resize_font(anchor.font(), anchor.fontMetrics().height()))
        # The popup's own document would be measured at the width that the popup had before.
        document = QTextDocument(self)
        document.setDefaultFont(self.font())
        document.setDocumentMargin(MARGIN / 2)
        document.setHtml(html)
        width = min(anchor.width() - 2 * MARGIN, ceil(document.idealWidth()) + MARGIN)
        document.setTextWidth(width - MARGIN)
        needed_height = ceil(document.size().height()) + 2 * self.frameWidth()
        self.setDocument(document)

        top_left = QPoint(anchor.width() - MARGIN - width, anchor.height())
        max_height = window.height() - anchor.mapTo(window, top_left).y() - MARGIN
        self.resize(width, min(needed_height, max_height))
        self.move(anchor.mapToGlobal(top_left))
        self.show()
        self.setFocus()

    def keyPressEvent(self, event: QKeyEvent | None) -> None:  # noqa: N802
        """Close the popup on Escape, or on I, which is the key that opens it."""
        if event is not None and event.key() in (Qt.Key.Key_Escape, Qt.Key.Key_I):
            self.close()
        else:
            super().keyPressEvent(event)


def _format_listing(lights: Sequence[Light], has_ended: bool, theme: Theme) -> str:
    """Return an HTML table with the name and the status of each property, violations first."""

    def rank(light: Light) -> int:
        return _LISTING_ORDER.index(classify_light(light, has_ended))

    rows = []
    for light in sorted(lights, key=rank):
        status = classify_light(light, has_ended)
        name = escape(f"{SIGNS[status]} {light.title}")
        style = f"color:{theme.get_tone_color(status)}; white-space:nowrap; padding-right:16px"
        text = "<br>".join(escape(part) for part in (light.sentence, light.text) if part)
        rows.append(f"<tr><td style='{style}'>{name}<td>{text}")
    note = "" if has_ended else f"<p><b>{_PRELIMINARY_NOTE}</b></p>"
    return f"{note}<table cellspacing='0' cellpadding='4'>{''.join(rows)}</table>"
