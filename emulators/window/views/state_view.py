"""State of a device as a tree, and the text view on which all panes with details are built."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Sequence
from html import escape
from math import ceil

from PyQt6.QtCore import QEvent, QMimeData, QPoint, QRectF, Qt, QUrl
from PyQt6.QtGui import (
    QFont,
    QFontDatabase,
    QFontMetrics,
    QHelpEvent,
    QPainter,
    QPaintEvent,
    QResizeEvent,
    QTextCursor,
    QTextOption,
)
from PyQt6.QtWidgets import QTextBrowser, QToolTip

from emulators.base.device_names import NO_NAMES, Names, explain_indices
from emulators.visualization.description import DeviceView, StateLine
from emulators.visualization.narration.state_lines import name_devices_in_route
from emulators.visualization.why_questions.question_parser import format_question, make_line_subject
from emulators.window.views.link_cursor import LinkCursor
from emulators.window.widgets.basic import describe_widget, signal
from emulators.window.widgets.theme import Theme, as_tooltip

Branch = tuple[str, ...]
"""The names that lead to a line of a state."""
_LONGEST_BEFORE = 60
_UNBROKEN = 20
"""Letters up to which a former value stays in one line."""
_WHY = "why/"
_HEADING_SEPARATOR = " ▸ "
_MAY_BREAK = "\u200b"
_JOINT_HTML = (
    f"<span style='font-size:1px'>{_MAY_BREAK}</span>"  # so tiny that it moves no baseline
)
_JOINTS = re.compile(r"(?<=[(\[{=,])(?=[^\W\d])|(?<=[(\[{=])(?=\d)")
"""Places within a long expression at which a line may end. None is within a dotted name."""


class Lines(QTextBrowser):
    """Text that wraps, with a paragraph for each line, of which some are kept in view.

    The top line says to what the paragraph below it belongs, if that has one of the `headings`.
    `tip_of` returns the tooltip for the target of a link.
    """

    def __init__(self, name: str, description: str) -> None:
        super().__init__()
        describe_widget(self, name, description)
        self.setFrameShape(QTextBrowser.Shape.NoFrame)
        self.setOpenLinks(False)
        self.setWordWrapMode(QTextOption.WrapMode.WrapAtWordBoundaryOrAnywhere)
        self.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        self._html = ""
        self._link_cursor = LinkCursor(self)
        self.marked: Sequence[int] = ()
        self.headings: Sequence[str] = ()
        self.tip_of: Callable[[str], str] = lambda target: ""

    def viewportEvent(self, event: QEvent | None) -> bool:  # noqa: N802
        """Show the tooltip of a link."""
        if isinstance(event, QHelpEvent) and event.type() == QEvent.Type.ToolTip:
            target = self.anchorAt(event.pos())
            QToolTip.showText(event.globalPos(), as_tooltip(target and self.tip_of(target)), self)
            return True
        return super().viewportEvent(event)

    def show_html(
        self, html: str, marked: Sequence[int] = (), headings: Sequence[str] = ()
    ) -> None:
        """Show a text with its `marked` paragraphs in view; else stay where it was scrolled to."""
        bar = self.verticalScrollBar()
        assert bar is not None
        if html != self._html:
            before, self._html = bar.value(), html
            self.setHtml(html)
            self.moveCursor(QTextCursor.MoveOperation.Start)  # or Qt scrolls to the end
            self.area_of(-1)  # lays it out, so that the bar has its range
            bar.setValue(before)
            self._link_cursor.restore()
        self.marked, self.headings = marked, headings
        self._bring_into_view()

    def scroll_to_top(self) -> None:
        """Show the beginning of the text."""
        if (bar := self.verticalScrollBar()) is not None:
            bar.setValue(0)

    def area_of(self, number: int) -> QRectF:
        """Return where a paragraph is in the whole text; -1 is the last."""
        document = self.document()
        assert document is not None
        layout = document.documentLayout()
        assert layout is not None
        return layout.blockBoundingRect(document.findBlockByNumber(number % document.blockCount()))

    @property
    def whole_height(self) -> int:
        """The height at which the whole text needs no scroll bar."""
        document = self.document()
        copy = document.clone() if document else None
        assert copy is not None
        copy.setTextWidth(self.width())
        return ceil(copy.size().height()) + 2

    def _bring_into_view(self) -> None:
        """Scroll to the beginning of a paragraph, with the marked ones in the middle."""
        bar, port = self.verticalScrollBar(), self.viewport()
        if not self.marked or bar is None or port is None:
            return
        covered = self.fontMetrics().lineSpacing() if any(self.headings) else 0
        first, height = self.marked[0], port.height() - covered
        top = self.area_of(first).top()
        bottoms = [self.area_of(number).bottom() for number in self.marked]
        bottom = max((end for end in bottoms if end - top <= height), default=bottoms[0])
        if self._is_seen(top - bar.value() - covered, bottom - bar.value() - covered, height):
            return
        while first and top - self.area_of(first - 1).top() <= (height - bottom + top) / 2:
            first -= 1
        bar.setValue(round(self.area_of(first).top()) - covered if first else 0)

    def _is_seen(self, top: float, bottom: float, height: int) -> bool:
        return top >= 0 and bottom <= height

    def resizeEvent(self, event: QResizeEvent | None) -> None:  # noqa: N802
        """Keep the marked paragraphs in view."""
        super().resizeEvent(event)
        self._bring_into_view()

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint only whole lines, and the heading of the first ones."""
        super().paintEvent(event)
        port = self.viewport()
        assert port is not None
        with QPainter(port) as painter:
            for edge in (0, port.height() - 1):
                line = self.cursorRect(self.cursorForPosition(QPoint(port.width() // 2, edge)))
                if line.top() < -2 or line.bottom() > port.height():
                    painter.fillRect(
                        0, line.y(), port.width(), line.height(), self.palette().base()
                    )
            self._paint_heading(painter, port.width())

    def _paint_heading(self, painter: QPainter, width: int) -> None:
        metrics, bar = self.fontMetrics(), self.verticalScrollBar()
        below = self.cursorForPosition(QPoint(width // 2, metrics.lineSpacing() * 3 // 2))
        if self.cursorRect(below).top() < metrics.height() - 1:  # the heading needs a whole line
            below.movePosition(QTextCursor.MoveOperation.Down)
        number, bottom = below.blockNumber(), self.cursorRect(below).top()
        if (
            bar is not None
            and bar.value()
            and number < len(self.headings)
            and self.headings[number]
        ):
            painter.fillRect(0, 0, width, bottom, self.palette().alternateBase())
            painter.setPen(self.palette().placeholderText().color())
            text = _fitting_heading(self.headings[number], metrics, width - 4)
            painter.drawText(4, 0, width, bottom, Qt.AlignmentFlag.AlignVCenter, text)

    def scrollContentsBy(self, dx: int, dy: int) -> None:  # noqa: N802
        """Paint all anew, since the edges do not move with the text."""
        super().scrollContentsBy(dx, dy)
        port = self.viewport()
        if port is not None:
            port.update()

    def createMimeDataFromSelection(self) -> QMimeData:  # noqa: N802
        """Return the selected text without the signs that only serve to wrap it."""
        data, text = QMimeData(), self.textCursor().selection().toPlainText()
        data.setText(text.replace(_MAY_BREAK, ""))
        return data


def _fitting_heading(heading: str, metrics: QFontMetrics, width: int) -> str:
    """Return a heading without as many of its outer names as it has to lose to fit a width."""
    names = heading.split(_HEADING_SEPARATOR)
    while len(names) > 1 and metrics.horizontalAdvance(_HEADING_SEPARATOR.join(names)) > width:
        del names[0]
    return metrics.elidedText(_HEADING_SEPARATOR.join(names), Qt.TextElideMode.ElideRight, width)


def breakable(text: str) -> str:
    """Return a text as HTML that may wrap at its joints."""
    return _JOINT_HTML.join(map(escape, _JOINTS.split(text)))


def breakable_pieces(text: str) -> list[str]:
    """Return the HTML of `breakable` in one piece for each character of the text."""
    pieces = [escape(character) for character in text]
    for joint in _JOINTS.finditer(text):
        pieces[joint.start() - 1] += _JOINT_HTML
    return pieces


def longest_unbreakable(text: str) -> int:
    """Return the length of the longest part of a text that has to stay in one line."""
    return max((len(word) for word in _JOINTS.sub(" ", text).split()), default=0)


def link(target: str, html: str, ink: str) -> str:
    """Return HTML that can be clicked, and looks like other text of its color."""
    return f"<a href='{target}' style='color:{ink}; text-decoration:none'>{html}</a>"


class StateView(Lines):
    """State of a device as a tree. A click on a value asks why; one on the name of a branch folds
    it, but for what has changed in it.
    """

    asked = signal(object)

    def __init__(self) -> None:
        super().__init__(
            "State", "Attributes and local variables. Up and Down select one; Shift+Return asks why"
        )
        self._folded: set[Branch] = set()
        self._shown: tuple[DeviceView, Theme, Names] | None = None
        self.anchorClicked.connect(self._on_link)
        self.tip_of = self._tip

    def show_state(self, device: DeviceView, theme: Theme, names: Names = NO_NAMES) -> None:
        """Show the state of a device, with its changes in view."""
        self._shown = device, theme, names
        lines, branches = device.state, [*_branches(device.state)]
        before = {change.line: change.before for change in device.changed}
        wanted = {
            branches[line][: depth + 1] for line in before for depth in range(lines[line].depth + 1)
        }
        em = self.fontInfo().pixelSize()
        rows: list[str] = []
        marked, headings = [], []
        if note := explain_indices([device.index], names):  # the values below are indices
            rows.append(paragraph(escape(note), 0, em, f"color:{theme.muted}"))
            headings.append("")
        for number, (line, branch) in enumerate(zip(lines, branches, strict=True)):
            is_hidden = any(branch[:depth] in self._folded for depth in range(1, len(branch)))
            if is_hidden and branch not in wanted:
                continue
            name = f"<b>{escape(line.name)}</b>" if line.is_function else escape(line.name)
            target = f"{_WHY}{number}"
            if number + 1 < len(lines) and lines[number + 1].depth > line.depth:
                sign = "▸" if branch in self._folded else "▾"
                name, target = f"{sign} {name}", str(number)
            if number in before:
                marked.append(len(rows))
            headings.append(_HEADING_SEPARATOR.join(branch[:-1]))
            old = name_devices_in_route(before[number], names) if number in before else None
            value = _value(name_devices_in_route(line.text, names), old, theme)
            value = link(f"{_WHY}{number}", value, theme.text)
            html = f"{link(target, name, theme.muted)}  {value}"
            rows.append(paragraph(html, line.depth * em, em))
        self.show_html("".join(rows) or "Nothing to show", marked, headings)

    def _on_link(self, target: QUrl) -> None:
        if self._shown is None:
            return
        device, number = self._shown[0], int(target.toString().removeprefix(_WHY))
        if target.toString().startswith(_WHY):
            self.asked.emit(make_line_subject(device, number))
        else:
            self._folded ^= {[*_branches(device.state)][number]}
            self.show_state(*self._shown)

    def _tip(self, target: str) -> str:
        if self._shown is None or not target.startswith(_WHY):
            return "Click to collapse or expand this"
        view, _, names = self._shown
        subject = make_line_subject(view, int(target.removeprefix(_WHY)))
        return f"Click to ask: {format_question(subject, names)}"


def _branches(lines: Sequence[StateLine]) -> Iterator[Branch]:
    branch: Branch = ()
    for line in lines:
        branch = (*branch[: line.depth], line.name)
        yield branch


def _value(text: str, before: str | None, theme: Theme) -> str:
    if before is None:
        return breakable(text)
    before = before if len(before) <= _LONGEST_BEFORE else f"{before[: _LONGEST_BEFORE - 1]}…"
    was = escape(f"was {before}") if before else "new"
    was = was.replace(" ", "&nbsp;", -1 if len(before) <= _UNBROKEN else 1)
    return (
        f"<span style='background:{theme.lit}'>&nbsp;<b><u>{breakable(text)}</u></b>&nbsp;</span>"
        f"  <span style='color:{theme.muted}'>{was}</span>"
    )


def paragraph(html: str, left: float, hanging: float, style: str = "") -> str:
    """Return a paragraph that begins at `left`, and whose further lines begin further in."""
    margins = f"margin:0 0 0 {left + hanging:.0f}px; text-indent:-{hanging:.0f}px"
    return f"<p style='white-space:pre-wrap; {margins}; {style}'>{html}</p>"


def monospaced(font: QFont) -> QFont:
    """Return the type for code, in the size of a font."""
    made = QFontDatabase.systemFont(QFontDatabase.SystemFont.FixedFont)
    made.setPointSizeF(font.pointSizeF())
    return made
