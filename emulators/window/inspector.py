"""Details below the diagrams: state, messages and code of a device, and the tree of blocks."""

from __future__ import annotations

import html
import linecache
import os

from PyQt6.QtCore import QEvent
from PyQt6.QtGui import QFont, QFontDatabase
from PyQt6.QtWidgets import QHBoxLayout, QTabWidget, QTextBrowser, QWidget

from emulators.errors import SourceLocation
from emulators.picture.description import DeviceView
from emulators.window.session import NONE, Session
from emulators.window.theme import Theme
from emulators.window.widgets import describe_widget

_AROUND = 5
_MOST_MESSAGES = 200
_LONGEST = 2000
_RESULTS = "Results\n"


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
