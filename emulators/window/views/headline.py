"""Headline of the window: the step at hand in one large sentence, and the verdicts so far."""

from __future__ import annotations

from collections.abc import Sequence
from html import escape
from math import ceil

from PyQt6.QtCore import QEvent, Qt
from PyQt6.QtGui import QFontMetricsF, QPainter, QPaintEvent
from PyQt6.QtWidgets import QHBoxLayout, QLabel, QSizePolicy, QToolTip, QWidget

from emulators.check.judgement import BAD, OPEN
from emulators.picture.description import Light, Part, Step
from emulators.picture.sentences import plain
from emulators.window.model.session import Session
from emulators.window.widgets.basic import changes_room
from emulators.window.widgets.text_block import Span, TextBlock, fitted, spans_of
from emulators.window.widgets.theme import LEAST_TYPE, MARGIN, sized

_SMALLER = 0.62
_ONE_LINE = 0.65
"""Share of its size down to which the headline stays in one line."""
_LINE = 1.35
"""Height of a line, in sizes of its letters."""
_NAMES = "names"
_LOADING = Step(0, 0, sentence=(Part("Loading …"),))
_NO_RUN = Step(
    0, 0, sentence=(Part("The run cannot begin"),), detail="mend it and press Space", tone=BAD
)


class Headline(QWidget):
    """One large sentence that says what happens, and a smaller line above it.

    Long sentences get smaller type, then more lines. The height stays as long as they fit.
    """

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self._session = session
        self._step = _LOADING
        self.blocks: list[TextBlock] = []
        session.moved.connect(lambda snapshot: self._show(snapshot.step))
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
        large = min(64.0, max(1.5 * self.fontInfo().pixelSize(), 0.029 * self.width()))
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
        self.setFixedHeight(ceil(max(height, taken + below.height)))
        self.update()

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
    """Line at the top: which run this is, and a light for each property it is judged by."""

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
        layout = QHBoxLayout(self)
        layout.setContentsMargins(MARGIN, 6, MARGIN, 2)
        layout.addWidget(self.title, 1)
        layout.addWidget(self.lights)
        session.moved.connect(lambda snapshot: self.refresh())
        session.theme_changed.connect(lambda theme: self.refresh())

    def _on_link(self, link: str) -> None:
        if link == _NAMES:
            below = self.lights.mapToGlobal(self.lights.rect().bottomLeft())
            QToolTip.showText(below, self.lights.toolTip(), self.lights)
        else:
            self._session.request("go_to", int(link))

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
        said = (snapshot.title, snapshot.about, snapshot.lights, snapshot.ended)
        if self._shown == (shown := (said, theme, self.width(), self.font())):
            return
        self._shown = shown
        room = self.width() - 2 * MARGIN - self._width(f"{snapshot.title}{_GAP}", bold=True)
        lights = sorted(snapshot.lights, key=lambda light: light.holds is not False)
        links, width = self._links(lights, len(lights), snapshot.ended)
        for named in reversed(range(len(lights))):
            if width > room:
                links, width = self._links(lights, named, snapshot.ended)
        self.lights.setText(links)
        self.lights.setToolTip(
            "<br>".join(escape(f"{_label(light)}: {light.text}") for light in lights)
        )
        about = snapshot.about
        while about and self._width(about + _GAP) > room - width:
            about = about[: max(0, about.rfind(" · "), about.rfind(", "))]
        self.title.setText(
            f"<b>{escape(snapshot.title)}</b>&nbsp;&nbsp;"
            f"<span style='color:{theme.muted}'>{escape(about)}</span>"
        )
        self.title.setToolTip(escape(snapshot.about))

    def _links(self, lights: Sequence[Light], named: int, has_ended: bool) -> tuple[str, float]:
        """Return HTML that names the first lights and counts the others, and its width."""
        theme, others = self._session.theme, [light.holds for light in lights[named:]]
        inks = {False: theme.bad, True: theme.good, None: theme.of_tone(OPEN)}
        inks[None] = inks[None] if has_ended else theme.muted
        counted = (
            Light("", f"{others.count(holds)} more", holds, "") for holds in dict.fromkeys(others)
        )
        links, width = [], 0.0
        for light in (*lights[:named], *counted):
            is_bad = light.holds is False
            style = (
                f"color:{inks[light.holds]}; text-decoration:none" + "; font-weight:bold" * is_bad
            )
            link = light.step if is_bad and light.step >= 0 else _NAMES
            links.append(f"<a style='{style}' href='{link}'>{escape(_label(light))}</a>")
            width += self._width(_label(light) + _GAP, is_bad)
        return _GAP.join(links), width

    def _width(self, text: str, bold: bool = False) -> float:
        font = sized(self.font(), self.fontInfo().pixelSize(), bold)
        return QFontMetricsF(font).horizontalAdvance(text)


_GAP = "\u00a0" * 4
_SIGNS = {True: "✓", False: "✗", None: "○"}


def _label(light: Light) -> str:
    return f"{_SIGNS[light.holds]} {light.title}"
