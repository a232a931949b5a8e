"""Headline of the window: the step at hand in one large sentence, and the verdicts so far."""

from __future__ import annotations

import re
from collections.abc import Sequence
from html import escape
from math import ceil

from PyQt6.QtCore import QEvent, QPoint, Qt
from PyQt6.QtGui import QFontMetricsF, QPainter, QPaintEvent
from PyQt6.QtWidgets import QHBoxLayout, QLabel, QMenu, QSizePolicy, QWidget

from emulators.base.outcomes import BAD, GOOD, NEUTRAL, SIGNS
from emulators.visualization.description import Light, Part, Step
from emulators.visualization.failure.indicators import Label, lines_of, tone_of
from emulators.visualization.failure.wording import headed_by_failure, printed_before_failure
from emulators.visualization.sentences import plain
from emulators.window.model.session import Session
from emulators.window.model.snapshot import Snapshot
from emulators.window.widgets.basic import changes_room
from emulators.window.widgets.text_block import Span, TextBlock, fitted, spans_of
from emulators.window.widgets.theme import LEAST_TYPE, MARGIN, sized

_SMALLER = 0.62
_ONE_LINE = 0.65
"""Share of its size down to which the headline stays in one line."""
_BESIDE_CAPTIONS = 0.8
"""Share of its size that the headline has in a presentation, if captions lead there."""
_LINE = 1.35
"""Height of a line, in sizes of its letters."""
_NAMES = "names"
_LOADING = Step(0, 0, sentence=(Part("Loading …"),))
_NO_RUN = Step(
    0, 0, sentence=(Part("The run cannot start"),), detail="fix it and press Space", tone=BAD
)


def largest_type(widget: QWidget) -> float:
    """Return the size of the letters of the line that leads, in a widget as wide as the window."""
    return min(64.0, max(1.5 * widget.fontInfo().pixelSize(), 0.029 * widget.width()))


class Headline(QWidget):
    """One large sentence that says what happens, and a smaller line above it.

    Long sentences get smaller type, then more lines. The height stays as long as they fit.
    Below a failure stands what the program has last printed.
    """

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self._session = session
        self._step = _LOADING
        self.blocks: list[TextBlock] = []
        session.moved.connect(
            lambda snapshot: self._show(headed_by_failure(snapshot.step, session.events))
        )
        session.failed.connect(self._on_failed)
        session.theme_changed.connect(lambda theme: self._lay_out())

    @property
    def text(self) -> str:
        """The sentence as plain text."""
        return plain(self._sentence)

    @property
    def _sentence(self) -> Sequence[Part]:
        broadcast = self._session.step_filter.broadcasts and self._step.broadcast
        return (broadcast or self._step).sentence

    def _on_failed(self, text: str) -> None:
        """Say that there is no run yet, where the exercise file could not be loaded."""
        if self._session.snapshot is None:
            self._show(_NO_RUN)

    def _show(self, step: Step) -> None:
        self._step = step
        self.setAccessibleName(self.text)
        self.setAccessibleDescription(plain(step.above))
        self._lay_out()

    def _lay_out(self) -> None:
        step, theme, width = self._step, self._session.theme, self.width() - 2.0 * MARGIN
        large, snapshot = largest_type(self), self._session.snapshot
        if self._session.is_presented and snapshot is not None and snapshot.captions:
            large *= _BESIDE_CAPTIONS
        small = max(LEAST_TYPE, _SMALLER * large)
        height = _LINE * (large + small)
        ink = theme.muted if step.is_rule else theme.text

        def above(size: float) -> list[Span]:
            return spans_of(step.above, theme, size, ink)

        def headline(size: float) -> list[Span]:
            detail = Span(f"   {step.detail}", max(LEAST_TYPE, _SMALLER * size), theme.muted)
            spans = spans_of(self._sentence, theme, size, theme.of_tone(step.tone), bold=True)
            return [*spans, detail] if step.detail else spans

        self.blocks = [fitted(above, small, self.font(), width)] if step.above else []
        taken = sum(block.height for block in self.blocks)
        below = fitted(headline, large, self.font(), width)
        if below.size < _ONE_LINE * large:
            below = fitted(headline, large, self.font(), width, height - taken)
        if below.size < small:  # it would be no headline any more
            below = fitted(headline, small, self.font(), width, 3 * _LINE * small)
        self.blocks.append(below)
        height = max(height, taken + below.height)
        if printed := self._printed_spans():
            self.blocks.append(TextBlock(printed, self.font(), width))
            height += self.blocks[-1].height
        self.setFixedHeight(ceil(height))
        self.update()

    def _printed_spans(self) -> list[Span]:
        """Return the last lines of output side by side, which leaves room for the explanation."""
        parts: list[Part] = []
        for label, text in printed_before_failure(self._step):
            parts += [label, Part(f"{text}     ")]
        theme = self._session.theme
        return spans_of(parts, theme, LEAST_TYPE, theme.text)

    def event(self, event: QEvent | None) -> bool:
        """Adapt the letters to another width or type."""
        if changes_room(event):
            self._lay_out()
        return super().event(event)

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint the line above and the headline, with even room around them."""
        gap = (self.height() - sum(block.height for block in self.blocks)) / (len(self.blocks) + 1)
        top = gap
        with QPainter(self) as painter:
            for block in self.blocks:
                block.paint(painter, MARGIN, top)
                top += block.height + gap


class Header(QWidget):
    """Line at the top: which run this is, and its lights, which open a `listing`.

    Before a known failure it says so. A class is shown neither that, nor the seed and the arrow.
    """

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self._session = session
        self._shown: object = None
        self.title, self.lights = QLabel(self), QLabel(self)
        for label in (self.title, self.lights):
            label.setTextFormat(Qt.TextFormat.RichText)
        self.title.setAccessibleName("Run")
        self.lights.setAccessibleName("Properties")
        self.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Fixed)
        self.lights.setFocusPolicy(Qt.FocusPolicy.NoFocus)
        self.lights.linkActivated.connect(self._on_link)
        self.listing, self._popup = QLabel(), QMenu(self)
        self.listing.setAccessibleName("All properties")
        self.listing.setTextFormat(Qt.TextFormat.RichText)
        self.listing.setWordWrap(True)
        inside = QHBoxLayout(self._popup)
        inside.setContentsMargins(*[MARGIN // 2] * 4)
        inside.addWidget(self.listing)
        layout = QHBoxLayout(self)
        layout.setContentsMargins(MARGIN, 6, MARGIN, 2)
        layout.addWidget(self.title, 1)
        layout.addWidget(self.lights)
        session.moved.connect(lambda snapshot: self.refresh())
        session.theme_changed.connect(lambda theme: self.refresh())

    def _on_link(self, link: str) -> None:
        if link == _NAMES:
            self.open_listing()
        else:
            self._session.request("go_to", int(link))

    def open_listing(self) -> None:
        """Show all properties with what they mean, below the lights."""
        if self._session.snapshot is None or not self._session.snapshot.lights:
            self._session.noted.emit("No properties are checked in this run")
            return
        width = min(self.width() - 3 * MARGIN, _LISTING * LEAST_TYPE)
        self.listing.setFont(sized(self.font(), LEAST_TYPE))
        self._popup.setFixedSize(width + MARGIN, self.listing.heightForWidth(width) + MARGIN)
        corner = QPoint(self.width() - MARGIN - self._popup.width(), self.height())
        self._popup.popup(self.mapToGlobal(corner))

    def event(self, event: QEvent | None) -> bool:
        """Show as much as there is room for, when the width or the type changes."""
        if changes_room(event):
            self.refresh()
        return super().event(event)

    def refresh(self) -> None:
        """Show the run and its verdicts so far; the lights get their room first."""
        snapshot, theme = self._session.snapshot, self._session.theme
        if snapshot is None:
            return
        is_presented, warning = self._session.is_presented, self._warning(snapshot)
        said = (snapshot.title, snapshot.about, snapshot.lights, snapshot.ended, warning)
        if self._shown == (shown := (said, theme, self.width(), self.font())):
            return
        self._shown = shown
        room = self.width() - 2 * MARGIN - self._width(f"{snapshot.title}{_GAP}", bold=True)
        for lights in lines_of(snapshot.lights, snapshot.ended):
            line = warning + [_dimmed(label) if warning else label for label in lights]
            width = self._width(_OPENS) + sum(
                self._width(label.text + _GAP, label.tone == BAD) for label in line
            )
            if width <= room:
                break
        has_arrow = bool(lights) and not is_presented
        if has_arrow and line[-1].step < 0:
            line[-1] = line[-1]._replace(text=line[-1].text + _OPENS)
        elif has_arrow:
            line.append(Label(_OPENS, BAD))
        self.lights.setText(_GAP.join(map(self._link, line)))
        self.lights.setToolTip("Click to see all properties" if lights else "")
        self.listing.setText(self._table(snapshot.lights, snapshot.ended))
        about = re.sub(r", seed -?\d+", "", snapshot.about) if is_presented else snapshot.about
        while about and self._width(about + _GAP) > room - width:
            about = about[: max(0, about.rfind(" · "), about.rfind(", "))]
        self.title.setText(
            f"<b>{escape(snapshot.title)}</b>&nbsp;&nbsp;"
            f"<span style='color:{theme.muted}'>{escape(about)}</span>"
        )
        self.title.setToolTip(escape(snapshot.about))

    def _warning(self, snapshot: Snapshot) -> list[Label]:
        """Return a label that leads to the failure, if that is known to come."""
        if not snapshot.fails_later or self._session.is_presented or self._session.story:
            return []
        step = snapshot.failure_step
        where = "the end" if step == snapshot.end else f"step {step}"
        return [Label(f"{SIGNS[BAD]} this run fails at {where}", BAD, step)]

    def _link(self, label: Label) -> str:
        """Return a label as HTML that leads to the step of a violation, or to the listing."""
        theme = self._session.theme
        ink = theme.of_tone(label.tone) if label.tone else theme.muted
        style = f"color:{ink}; text-decoration:none"
        style += "; font-weight:bold" * (label.tone == BAD)
        target = label.step if label.step >= 0 else _NAMES
        return f"<a style='{style}' href='{target}'>{escape(label.text)}</a>"

    def _table(self, lights: Sequence[Light], has_ended: bool) -> str:
        """Return HTML with the name of each property, and what is known of it."""
        rows, note = [], "" if has_ended else f"<p><b>{_SO_FAR}</b></p>"
        for light in sorted(lights, key=lambda light: light.holds is not False):
            tone = tone_of(light, has_ended)
            text = f"{SIGNS[tone]} {light.title}"
            style = f"color:{self._session.theme.of_tone(tone)}; white-space:nowrap"
            rows.append(f"<tr><td style='{style}'>{escape(text)}<td>{escape(light.text)}")
        return f"{note}<table cellspacing='0' cellpadding='4'>{''.join(rows)}</table>"

    def _width(self, text: str, bold: bool = False) -> float:
        font = sized(self.font(), self.fontInfo().pixelSize(), bold)
        return QFontMetricsF(font).horizontalAdvance(text)


def _dimmed(label: Label) -> Label:
    """Return a label without its green, which would look like a success."""
    return label._replace(tone=NEUTRAL) if label.tone == GOOD else label


_GAP = "\u00a0" * 4
_OPENS = "\u00a0▾"
_SO_FAR = "✓ means not violated so far. Some properties can only be checked at the end."
_LISTING = 60
"""The width of the listing, in sizes of its letters."""
