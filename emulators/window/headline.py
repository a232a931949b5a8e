"""Headline of the window: the step at hand in one large sentence, and the verdicts so far."""

from __future__ import annotations

from collections.abc import Sequence
from html import escape

from PyQt6.QtCore import QRectF, QSize, Qt
from PyQt6.QtGui import QFontMetricsF, QPainter, QPainterPath, QPaintEvent
from PyQt6.QtWidgets import QHBoxLayout, QLabel, QSizePolicy, QToolTip, QWidget

from emulators.check.judgement import BAD, OPEN
from emulators.picture.description import Light, Part
from emulators.picture.shapes import short_texts
from emulators.window.session import Session
from emulators.window.snapshot import Snapshot
from emulators.window.theme import color, sized

_SILENT = frozenset({"round"})
_SMALLER = 0.62
_LEAST = 0.6
_MOST_LETTERS = 72
_MOST_TOLD = 3
_ASKS = "{device} asks {to} to let it enter: {message}"
_AVOID, _NAMES = "avoid", "names"


class Headline(QWidget):
    """One large sentence that says what happens, in the colors of the devices."""

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self._session = session
        self._parts: list[Part] = [Part("Loading …")]
        self._before: list[Part] = []
        self._detail = ""
        self._ink = ""
        self._states_rule = False
        self.setSizePolicy(QSizePolicy.Policy.Expanding, QSizePolicy.Policy.Fixed)
        session.moved.connect(self._on_moved)
        session.failed.connect(self._on_failed)
        session.theme_changed.connect(lambda theme: self.updateGeometry())

    @property
    def text(self) -> str:
        """The sentence as plain text."""
        return "".join(part.text for part in self._parts)

    def _on_failed(self, text: str) -> None:
        """Say that there is no run yet, where the exercise file could not be loaded."""
        if self._session.snapshot is None:
            self._parts, self._ink = [Part("The run cannot begin")], BAD
            self._detail = "mend it and press Space"
            self.update()

    def _on_moved(self, snapshot: Snapshot) -> None:
        step = snapshot.step
        self._parts, self._before = list(step.sentence), list(step.above)
        self._ink, self._detail, self._states_rule = step.tone, step.detail, step.is_rule
        self.setToolTip(escape(self._detail) if step.is_end else "")
        self.setAccessibleName(self.text)
        self.setAccessibleDescription("".join(part.text for part in self._before))
        self.update()

    def _large(self) -> float:
        """Return the size of the large letters: they grow with the window."""
        window = self.window()
        width = self.width() if window is None else window.width()
        return min(64.0, max(22.0, 0.029 * width))

    def sizeHint(self) -> QSize:  # noqa: N802
        """Return the height of both lines."""
        return QSize(400, round(self._large() * (1.5 + 1.5 * _SMALLER)))

    def resizeEvent(self, event: object) -> None:  # noqa: N802
        """Adapt the height to the size of the letters."""
        self.updateGeometry()

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint the headline and the smaller line above it."""
        size, width = self._large(), self.width() - 40.0
        small = size * _SMALLER
        with QPainter(self) as painter:
            painter.setRenderHint(QPainter.RenderHint.Antialiasing)
            if len(self._parts) == 1 and self._is_long(size, width):
                self._wrap(painter, size)
                return
            self._write(painter, self._before, QRectF(20, 0, width, 1.5 * small), small, False)
            area = QRectF(20, 1.4 * small, width, 1.5 * size)
            end = self._write(painter, self._parts, area, size, True)
            painter.setFont(sized(self.font(), small))
            theme = self._session.theme
            painter.setPen(color(theme.muted))
            rest = QRectF(end + 0.6 * size, area.y() + 0.1 * size, 20 + width - end, area.height())
            metrics = QFontMetricsF(painter.font())
            room = rest.width() - 0.6 * size
            text = metrics.elidedText(self._detail, Qt.TextElideMode.ElideRight, room)
            painter.drawText(rest, _MIDDLE, text if text == self._detail or room > 8 * size else "")

    def _is_long(self, size: float, width: float) -> bool:
        metrics = QFontMetricsF(sized(self.font(), size, bold=True))
        return metrics.horizontalAdvance(self.text) > width

    def _wrap(self, painter: QPainter, size: float) -> None:
        """Write a long verdict over both lines; a violation with what is said beside it."""
        has_note = self._ink == BAD and bool(self._detail)
        text = f"{self.text}; {self._detail}" if has_note else self.text
        painter.setFont(sized(self.font(), (_SMALLER if has_note else 0.75) * size, bold=True))
        painter.setPen(color(self._session.theme.of_tone(self._ink)))
        area = QRectF(self.rect()).adjusted(20, 0, -20, 0)
        painter.drawText(area, int(_MIDDLE | Qt.TextFlag.TextWordWrap), text)

    def _write(
        self, painter: QPainter, parts: Sequence[Part], area: QRectF, size: float, bold: bool
    ) -> float:
        """Paint the colored parts of a sentence in one line; return the x coordinate of its end."""
        theme = self._session.theme
        texts = [
            f" {short_texts(part.text, 44, len)[0]} " if part.is_message else part.text
            for part in parts
        ]
        whole = "".join(texts)
        metrics = QFontMetricsF(sized(self.font(), size, bold))
        shrunk = 0.97 * area.width() / max(1.0, metrics.horizontalAdvance(whole))
        painter.setFont(sized(self.font(), size * min(1.0, max(_LEAST, shrunk)), bold))
        metrics, x = QFontMetricsF(painter.font()), area.x()
        over = metrics.horizontalAdvance(whole) - area.width()
        longest = max(texts, key=len, default="")
        plain = theme.of_tone(self._ink) if bold else theme.text
        plain = theme.muted if self._states_rule and not bold else plain
        for text, part in zip(texts, parts, strict=True):
            room = area.right() - x
            if over > 0 and text is longest:
                room = min(room, max(8 * size, metrics.horizontalAdvance(text) - over - size))
            shown = metrics.elidedText(text, Qt.TextElideMode.ElideRight, room)
            painter.setPen(color(plain if part.device < 0 else theme.device(part.device)))
            if part.is_message:
                ground = QPainterPath()
                top, high = area.center().y() - metrics.height() / 2, metrics.height()
                ground.addRoundedRect(
                    x, top, metrics.horizontalAdvance(shown), high, high / 5, high / 5
                )
                painter.fillPath(ground, painter.pen().color())
                painter.setPen(color(theme.on_color))
            painter.drawText(QRectF(x, area.y(), room + 4, area.height()), _MIDDLE, shown)
            x += metrics.horizontalAdvance(shown)
        return x


_MIDDLE = Qt.AlignmentFlag.AlignVCenter | Qt.AlignmentFlag.AlignLeft


class Header(QWidget):
    """Line at the top: which run this is, and a light for each property it is judged by."""

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self._session = session
        self.title, self.lights = QLabel(self), QLabel(self)
        for label in (self.title, self.lights):
            label.setTextFormat(Qt.TextFormat.RichText)
        self.title.setAccessibleName("Run")
        self.lights.setAccessibleName("Properties")
        self.title.setSizePolicy(QSizePolicy.Policy.Ignored, QSizePolicy.Policy.Preferred)
        self.lights.setFocusPolicy(Qt.FocusPolicy.NoFocus)
        self.lights.linkActivated.connect(self._on_link)
        layout = QHBoxLayout(self)
        layout.setContentsMargins(20, 6, 20, 0)
        layout.addWidget(self.title, 1)
        layout.addWidget(self.lights)
        session.moved.connect(lambda snapshot: self.refresh())
        session.theme_changed.connect(lambda theme: self.refresh())

    def _on_link(self, link: str) -> None:
        if link == _NAMES:
            below = self.lights.mapToGlobal(self.lights.rect().bottomLeft())
            QToolTip.showText(below, self.lights.toolTip(), self.lights)
        elif link == _AVOID:
            self._session.request("avoid")
        else:
            self._session.request("go_to", int(link))

    def refresh(self) -> None:
        """Show the run and its verdicts so far."""
        snapshot, theme = self._session.snapshot, self._session.theme
        if snapshot is None:
            return
        about = snapshot.about
        self.title.setText(
            f"<big><b>{escape(snapshot.title)}</b></big>&nbsp;&nbsp;"
            f"<span style='color:{theme.muted}'>{escape(about)}</span>"
        )
        broken = [light for light in snapshot.lights if light.holds is False]
        texts = [_link(light, theme.bad) for light in broken]
        if broken:
            texts.append(f"<a style='color:{theme.text}' href='{_AVOID}'>a run without it (W)</a>")
        others = [light for light in snapshot.lights if light.holds is not False]
        room = _MOST_LETTERS / theme.font_scale - 40 * len(broken)
        is_crowded = sum(len(light.title) + 2 for light in others) > room
        undecided = (
            (theme.of_tone(OPEN), "not judged") if snapshot.ended else (theme.muted, "to check")
        )
        for holds, (ink, state) in ((True, (theme.good, "hold")), (None, undecided)):
            names = [escape(light.title) for light in others if light.holds is holds]
            if is_crowded and len(names) > 1:
                names = [f"{len(names)} properties {state}"]
            style = f"color:{ink}; text-decoration:none"
            texts += [
                f"<a style='{style}' href='{_NAMES}'>{_SIGNS[holds]} {name}</a>" for name in names
            ]
        self.lights.setText(f"<font size='+2'>{'&nbsp;&nbsp; '.join(texts)}&nbsp;</font>")
        self.lights.setToolTip(
            "<br>".join(
                f"{_SIGNS[light.holds]} {escape(light.title)}: {escape(light.text)}"
                for light in snapshot.lights
            )
        )


_SIGNS = {True: "✓", False: "✗", None: "○"}


def _link(light: Light, ink: str) -> str:
    text = f"<b style='color:{ink}'>✗ {escape(light.name)}</b>"
    if light.step < 0:
        return text
    return f"<a style='color:{ink}' href='{light.step}'>{text}</a>"
