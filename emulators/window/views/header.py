"""The quiet line at the top of the window: which run this is, and one indicator."""

from __future__ import annotations

import re
from collections.abc import Sequence
from html import escape
from math import ceil

from PyQt6.QtCore import QEvent, QPoint, QSize, Qt
from PyQt6.QtGui import QKeyEvent, QPainter, QPaintEvent
from PyQt6.QtWidgets import QHBoxLayout, QLabel, QSizePolicy, QTextBrowser, QWidget

from emulators.base.outcomes import BAD, GOOD, NEUTRAL, OPEN, SIGNS
from emulators.visualization.description import Light
from emulators.visualization.failure.indicators import Label, classify_light, list_indicator_labels
from emulators.window.model.session import Session
from emulators.window.model.snapshot import Snapshot
from emulators.window.views.open_questions import has_pending_question
from emulators.window.widgets.basic import (
    FlatButton,
    changes_room,
    describe_widget,
    paint_focus_mark,
)
from emulators.window.widgets.theme import LEAST_TYPE, MARGIN, Theme, color, sized, text_width

_GAP = 24
"""Pixels between the parts of the line."""
_INDICATOR_PADDING = 6
_LISTING_WIDTH = 60 * LEAST_TYPE
_LISTED_TONES = (BAD, OPEN, GOOD, NEUTRAL)
_SO_FAR = "✓ means not violated so far. Some properties can only be checked at the end."


class Indicator(FlatButton):
    """Says in a few words what the properties have found. It looks like text, but is a button."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__("", "", parent)
        self.label = Label("", NEUTRAL)
        self._color = ""

    def show_label(self, label: Label, theme: Theme) -> None:
        """Show a label in the color of its tone."""
        self.label = label
        self._color = theme.of_tone(label.tone) if label.tone else theme.muted
        self.setText(label.text)
        self.setAccessibleName(f"Properties: {label.text}")
        self.setToolTip(f"Go to step {label.step}" if label.step >= 0 else "List all properties")
        self.update()

    def width_for(self, label: Label) -> int:
        """Return the width that a label needs."""
        return text_width(self.font(), label.text, label.tone == BAD) + 2 * _INDICATOR_PADDING

    def sizeHint(self) -> QSize:  # noqa: N802
        """Return the size of the text, with room for the focus mark."""
        return QSize(self.width_for(self.label), self.fontMetrics().height() + 6)

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint the text without a frame."""
        font = self.font()
        font.setBold(self.label.tone == BAD)
        with QPainter(self) as painter:
            painter.setFont(font)
            painter.setPen(color(self._color))
            painter.drawText(self.rect(), Qt.AlignmentFlag.AlignCenter, self.label.text)
            if self.hasFocus():
                paint_focus_mark(painter, self)


class PropertyListing(QTextBrowser):
    """Popup with every property of the run, and what is known of it."""

    def __init__(self, parent: QWidget) -> None:
        super().__init__(parent)
        self.setWindowFlag(Qt.WindowType.Popup)
        describe_widget(self, "All properties", "Each property, and what it has found so far")

    def pop_up(self, html: str, below: QWidget) -> None:
        """Show a table below the right end of a widget, and within the window of that."""
        window = below.window()
        document = self.document()
        assert window is not None
        assert document is not None
        self.setFont(sized(below.font(), LEAST_TYPE))
        self.setHtml(html)
        width = min(below.width() - 2 * MARGIN, _LISTING_WIDTH)
        document.setDocumentMargin(MARGIN / 2)
        document.setTextWidth(width - MARGIN)
        max_height = window.height() - below.mapTo(window, QPoint(0, below.height())).y() - MARGIN
        self.resize(width, min(ceil(document.size().height()) + 2 * self.frameWidth(), max_height))
        self.move(below.mapToGlobal(QPoint(below.width() - MARGIN - width, below.height())))
        self.show()
        self.setFocus()

    def keyPressEvent(self, event: QKeyEvent | None) -> None:  # noqa: N802
        """Scroll with the arrow keys, and close with Escape or with the key that opened it."""
        if event is not None and event.key() in (Qt.Key.Key_Escape, Qt.Key.Key_I):
            self.close()
        else:
            super().keyPressEvent(event)


class Header(QWidget):
    """Names the run, and has the `indicator` of its properties, which opens their `listing`.

    A class is told neither the seed, nor that the run is known to fail later.
    """

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self._session = session
        self._is_lecture_view = False
        self._shown: object = None
        self.title = QLabel(self)
        self.title.setTextFormat(Qt.TextFormat.RichText)
        self.indicator = Indicator(self)
        self.indicator.clicked.connect(self._on_click)
        self.indicator.hide()
        self.listing = PropertyListing(self)
        self.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Fixed)
        layout = QHBoxLayout(self)
        layout.setContentsMargins(MARGIN, 4, MARGIN - _INDICATOR_PADDING, 0)
        layout.addWidget(self.title, 1)
        layout.addWidget(self.indicator)
        session.moved.connect(self.refresh)
        session.theme_changed.connect(self.refresh)

    def show_lecture_view(self, on: bool) -> None:
        """Switch between the lecture view and the full view."""
        self._is_lecture_view = on
        self.refresh()

    def open_listing(self) -> None:
        """Show all properties with what they mean, below the indicator."""
        snapshot = self._session.snapshot
        if snapshot is not None and snapshot.lights:
            html = _listing_html(snapshot.lights, snapshot.ended, self._session.theme)
            self.listing.pop_up(html, self)

    def event(self, event: QEvent | None) -> bool:
        """Show as much as there is room for, when the width or the font changes."""
        if changes_room(event):
            self.refresh()
        return super().event(event)

    def refresh(self) -> None:
        """Show the run and its verdict so far. The indicator gets its room first."""
        snapshot = self._session.snapshot
        theme = self._session.theme
        if snapshot is None:
            return
        wordings = self._wordings(snapshot)
        about = re.sub(r", seed -?\d+", "", snapshot.about) if self._has_class else snapshot.about
        state = (snapshot.title, about, wordings, theme, self.width(), self.font())
        if state == self._shown:
            return
        self._shown = state

        room = self.width() - 2 * MARGIN - text_width(self.font(), snapshot.title, True) - _GAP
        self.indicator.setVisible(bool(wordings))
        if wordings:
            fitting = (label for label in wordings if self.indicator.width_for(label) <= room)
            self.indicator.show_label(next(fitting, wordings[-1]), theme)
            room -= self.indicator.sizeHint().width()
        while about and text_width(self.font(), about) + _GAP > room:
            about = about[: max(0, about.rfind(" · "), about.rfind(", "))]
        self.title.setText(
            f"<b>{escape(snapshot.title)}</b>&nbsp;&nbsp;"
            f"<span style='color:{theme.muted}'>{escape(about)}</span>"
        )
        self.title.setToolTip(escape(snapshot.about))
        self.title.setAccessibleName(f"{snapshot.title}: {snapshot.about}")

    @property
    def _has_class(self) -> bool:
        return self._is_lecture_view or self._session.is_presented

    def _wordings(self, snapshot: Snapshot) -> list[Label]:
        """Return what the indicator may say, the longest first."""
        is_secret = self._has_class or has_pending_question(snapshot)
        if snapshot.fails_later and not is_secret:
            step = snapshot.failure_step
            where = "the end" if step == snapshot.end else f"step {step}"
            return [Label(f"{SIGNS[BAD]} this run fails at {where}", BAD, step)]
        return list_indicator_labels(snapshot.lights, snapshot.ended, snapshot.step.failure)

    def _on_click(self) -> None:
        """Go to the step of a violation. From there, or without one, list the properties."""
        snapshot = self._session.snapshot
        step = self.indicator.label.step
        if snapshot is not None and step not in (-1, snapshot.position):
            self._session.request("go_to", step)
        else:
            self.open_listing()


def _listing_html(lights: Sequence[Light], has_ended: bool, theme: Theme) -> str:
    """Return a table with the name of each property and what is known of it, violations first."""
    rows = []
    for light in sorted(
        lights, key=lambda light: _LISTED_TONES.index(classify_light(light, has_ended))
    ):
        tone = classify_light(light, has_ended)
        name = escape(f"{SIGNS[tone]} {light.title}")
        style = f"color:{theme.of_tone(tone)}; white-space:nowrap; padding-right:16px"
        rows.append(f"<tr><td style='{style}'>{name}<td>{escape(light.text)}")
    note = "" if has_ended else f"<p><b>{_SO_FAR}</b></p>"
    return f"{note}<table cellspacing='0' cellpadding='4'>{''.join(rows)}</table>"
