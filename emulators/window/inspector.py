"""Details below the diagrams: state, messages and code of a device, and the tree of blocks."""

from __future__ import annotations

import html
import linecache
import os

from PyQt6.QtCore import QEvent, QPointF, QRectF, Qt
from PyQt6.QtGui import QFont, QFontDatabase, QPainter, QPaintEvent
from PyQt6.QtWidgets import QHBoxLayout, QTabWidget, QTextBrowser, QWidget

from emulators.errors import SourceLocation
from emulators.picture.block_tree import Block, rows_of
from emulators.picture.description import DeviceView
from emulators.window.session import NONE, Session
from emulators.window.snapshot import Snapshot
from emulators.window.theme import Theme, color, pen, sized
from emulators.window.widgets import describe_widget

_AROUND = 5
_MOST_MESSAGES = 200
_LONGEST = 2000
_RESULTS = "Results\n"


class BlockTreeView(QWidget):
    """Tree of all blocks that devices hold: the longest chain above, forks below it.

    A block has the color of its miner; above it stand those whose last block it is.
    """

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self._session = session
        self.setAccessibleName("Blocks")
        self.setMinimumHeight(90)
        self.hide()
        session.moved.connect(self._on_moved)
        session.theme_changed.connect(lambda theme: self.update())

    def _on_moved(self, snapshot: Snapshot) -> None:
        self.setVisible(bool(snapshot.step.blocks))
        rows = rows_of(snapshot.step.blocks)
        chains = max(rows.values(), default=0) + 1
        length = max((block.height for block in snapshot.step.blocks), default=0)
        forks = f", {chains - 1} fork{'s' * (chains > 2)}" if chains > 1 else ""
        self.setAccessibleDescription(f"The longest chain has {length} blocks{forks}")
        self.update()

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint the last blocks, as many as there is room for."""
        snapshot, theme = self._session.snapshot, self._session.theme
        if snapshot is None or not snapshot.step.blocks:
            return
        tree, rows = snapshot.step.blocks, rows_of(snapshot.step.blocks)
        count, longest = max(rows.values()) + 1, tree[-1].height
        high = min(self.width() / 12, (self.height() - 4) / (count * 1.75))
        wide = 1.7 * high
        room = int(self.width() // (1.3 * wide))
        first = max(0, longest + 1 - room)
        boxes = {
            block.name: QRectF(
                8 + 1.3 * wide * (block.height - first),
                4 + high * (0.6 + 1.75 * rows[block.name]),
                wide,
                high,
            )
            for block in tree
        }
        with QPainter(self) as painter:
            painter.setRenderHint(QPainter.RenderHint.Antialiasing)
            painter.fillRect(self.rect(), color(theme.surface))
            painter.setPen(pen(color(theme.muted), 2.5))
            for block in tree:
                if block.parent in boxes:
                    left, right = boxes[block.parent], boxes[block.name]
                    painter.drawLine(
                        QPointF(right.left(), right.center().y()),
                        QPointF(left.right(), left.center().y()),
                    )
            for block in tree:
                self._paint(painter, block, boxes[block.name])

    def _paint(self, painter: QPainter, block: Block, box: QRectF) -> None:
        """Paint a block with its miner, and above it the devices whose chains end in that block."""
        theme, high = self._session.theme, box.height()
        painter.setPen(Qt.PenStyle.NoPen)
        painter.setBrush(color(theme.muted if block.miner < 0 else theme.device(block.miner)))
        painter.drawRoundedRect(box, 0.15 * high, 0.15 * high)
        painter.setPen(color(theme.on_color))
        painter.setFont(sized(self.font(), 0.42 * high, bold=True))
        text = "start" if block.miner < 0 else f"by {block.miner}"
        painter.drawText(box, Qt.AlignmentFlag.AlignCenter, text)
        size = 0.5 * high
        step = min(1.1 * size, box.width() / len(block.holders)) if block.holders else 0.0
        painter.setFont(sized(self.font(), 0.6 * size, bold=True))
        for number, index in enumerate(block.holders):
            disc = QRectF(box.x() + number * step, box.y() - 1.1 * size, size, size)
            painter.setPen(pen(color(theme.device(index)), 2))
            painter.setBrush(color(theme.surface))
            painter.drawEllipse(disc)
            painter.setPen(color(theme.text))
            painter.drawText(disc, Qt.AlignmentFlag.AlignCenter, str(index))


class Inspector(QWidget):
    """Panel with details of the selected device, or of the last one that sent or received.

    At the end of the run it shows the results, until a device is selected.
    """

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.session = session
        self.state = _browser("State", "The attributes of the device; marked is what changed")
        self.messages = _browser("Messages", "In transit to it, received and sent by the device")
        self.code = _browser("Code", "The line at which the device stands, in context")
        self.tabs = QTabWidget(self)
        self.tabs.setDocumentMode(True)
        self.tabs.addTab(self.state, "State")
        self.tabs.addTab(self.messages, "Messages")
        self.tabs.currentChanged.connect(lambda index: self.refresh())
        below = QTabWidget(self)
        below.setDocumentMode(True)
        below.addTab(self.code, "Code")
        self._below = below
        layout = QHBoxLayout(self)
        layout.setContentsMargins(0, 0, 0, 0)
        layout.setSpacing(12)
        layout.addWidget(self.tabs, 5)
        layout.addWidget(below, 5)
        for signal in (session.moved, session.device_selected, session.theme_changed):
            signal.connect(lambda value: self.refresh())

    @property
    def index(self) -> int:
        """Index of the device that is shown: the selected one, or where something has happened."""
        if self.session.selected_device != NONE:
            return self.session.selected_device
        happened = (row.device for row in reversed(self.session.events) if row.device is not None)
        return next(happened, 0)

    def changeEvent(self, event: QEvent | None) -> None:  # noqa: N802
        """Adapt the texts to another size of type."""
        super().changeEvent(event)
        if event is not None and event.type() == QEvent.Type.FontChange:
            self.refresh()

    def refresh(self) -> None:
        """Show the present state of the device."""
        session, theme = self.session, self.session.theme
        snapshot, device = session.snapshot, session.device(self.index)
        if device is None or snapshot is None:
            return
        results = snapshot.ended and session.selected_device == NONE and _RESULTS in snapshot.output
        self.tabs.setTabText(
            0, "Results" if results else f"State of {device.name or f'device {device.index}'}"
        )
        for browser in (self.state, self.messages, self.code):
            browser.setFont(_mono(self.font()))
        if self.tabs.currentWidget() is self.messages:
            _show(self.messages, self._messages_as_html(device.index))
        elif results:
            _show(self.state, f"<pre>{html.escape(snapshot.output.rpartition(_RESULTS)[2])}</pre>")
        else:
            _show(self.state, state_as_html(device, theme))
        place = device.place and SourceLocation(
            snapshot.files[device.place.file], device.place.line, ""
        )
        name = "Code" if place is None else f"{os.path.basename(place.file)}, line {place.line}"
        self._below.setTabText(0, name)
        self._below.setVisible(place is not None and not results)
        self.code.setHtml(code_as_html(place, theme))
        self.code.scrollToAnchor("here")

    def _messages_as_html(self, index: int) -> str:
        events = self.session.events
        found = {
            "In transit to it": [
                one.text for one in self.session.waiting if one.destination == index
            ],
            "Received": [
                one.text for one in events if one.kind == "receive" and one.device == index
            ],
            "Sent": [one.text for one in events if one.kind == "send" and one.device == index],
        }
        return "".join(
            f"<p><b>{title} ({len(texts)})</b><br>"
            + "<br>".join(html.escape(text) for text in texts[: -_MOST_MESSAGES - 1 : -1])
            for title, texts in found.items()
        )


def _browser(name: str, description: str) -> QTextBrowser:
    made = QTextBrowser()
    describe_widget(made, name, description)
    made.setLineWrapMode(QTextBrowser.LineWrapMode.NoWrap)
    made.setFrameShape(QTextBrowser.Shape.NoFrame)
    return made


def _mono(font: QFont) -> QFont:
    made = QFontDatabase.systemFont(QFontDatabase.SystemFont.FixedFont)
    made.setPointSizeF(font.pointSizeF())
    return made


def _show(browser: QTextBrowser, text: str) -> None:
    """Set the text of a browser, and stay where it was scrolled to."""
    bar = browser.verticalScrollBar()
    before = 0 if bar is None else bar.value()
    browser.setHtml(text)
    if bar is not None:
        bar.setValue(before)


def state_as_html(device: DeviceView, theme: Theme) -> str:
    """Return the attributes of a device as an HTML table, with former values struck out."""
    rows, changed = [], {change.line: change.before for change in device.changed}
    for number, line in enumerate(device.state):
        value = html.escape(line.text)
        if number in changed:
            value = (
                f"<s style='color:{theme.muted}'>{html.escape(changed[number])}</s> "
                f"<span style='background:{theme.lit}'>&nbsp;{value}&nbsp;</span>"
            )
        own = html.escape("  " * line.depth + line.name)
        title = f"<td style='color:{theme.muted}; white-space:pre'>{own}  </td>"
        rows.append(f"<tr>{title}<td>{value}</td></tr>")
    return f"<table cellspacing='2'>{''.join(rows)}</table>" if rows else "Nothing to show"


def code_as_html(place: SourceLocation | None, theme: Theme) -> str:
    """Return a marked line of code with the lines around it, as HTML."""
    if place is None:
        return ""
    lines = linecache.getlines(os.path.abspath(place.file))
    first = max(1, place.line - _AROUND)
    shown = lines[first - 1 : place.line + _AROUND]
    margin = min((len(line) - len(line.lstrip()) for line in shown if line.strip()), default=0)
    rows = []
    for number, line in enumerate(shown, start=first):
        here = number == place.line
        back = f" bgcolor='{theme.lit}'" if here else ""
        mark = "<a name='here'></a>" if number == max(first, place.line - 2) else ""
        text = html.escape(line[margin:].rstrip()).replace(" ", "&nbsp;") or "&nbsp;"
        rows.append(
            f"<tr{back}><td style='color:{theme.muted}'>{mark}{number}&nbsp;&nbsp;</td>"
            f"<td style='white-space:pre'>{text}</td></tr>"
        )
    return f"<table cellspacing='0' cellpadding='1' width='100%'>{''.join(rows)}</table>"
