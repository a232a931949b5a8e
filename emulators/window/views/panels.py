"""Panels below the diagrams: lists of devices, messages and events, the output, and breakpoints."""

from __future__ import annotations

from PyQt6.QtCore import QModelIndex, Qt
from PyQt6.QtWidgets import (
    QHBoxLayout,
    QListWidget,
    QVBoxLayout,
    QWidget,
)

from emulators.window.model.session import NO_SELECTION, Session
from emulators.window.model.snapshot import Snapshot
from emulators.window.views.branch_tree_view import HistoryView
from emulators.window.views.condition_field import ConditionField
from emulators.window.views.device_menu import build_device_menu
from emulators.window.views.message_menu import build_message_menu
from emulators.window.views.tables import DeviceTable, EventView, TransitTable, offer_why
from emulators.window.widgets.basic import FlatButton, OutputText, TextTabs, describe_widget
from emulators.window.widgets.item_views import TableView

_OF_PROGRAMS = ("History", "Output", "Breakpoints")
"""Panels that a story has nothing for."""


class Panels(TextTabs):
    """All lists below the diagrams: events, messages in transit, devices, history and more."""

    def __init__(self, session: Session) -> None:
        super().__init__()
        self.session = session
        self.devices = DeviceList(session)
        self.transit = TransitList(session)
        self.events = EventView(session)
        self.history = HistoryView(session)
        self.output = OutputView(session)
        self.breakpoints = BreakpointView(session)
        self.panels: dict[str, QWidget] = {
            "In transit": self.transit,
            "Events": self.events,
            "Devices": self.devices,
            "History": self.history,
            "Output": self.output,
            "Breakpoints": self.breakpoints,
        }
        for title, panel in self.panels.items():
            if session.story is None or title not in _OF_PROGRAMS:
                self.addTab(panel, title)


class DeviceList(TableView):
    """Panel with a list of all devices and their states."""

    def __init__(self, session: Session) -> None:
        super().__init__("Devices", "All devices; select one to inspect it")
        self.session = session
        self.table = DeviceTable(session, self)
        self.show_model(self.table, ("chunkserver 10", "waits to enter", "10000"))
        self.on_select(session.select_device)
        session.device_selected.connect(self._on_selected)
        self.menu_of = lambda row: build_device_menu(session, self.table.items[row], self)

    def _on_selected(self, index: int) -> None:
        if index == NO_SELECTION:
            self.setCurrentIndex(QModelIndex())
        elif index != self.currentIndex().row():
            self.setCurrentIndex(self.table.index(index, 0))


class TransitList(TableView):
    """Panel with the messages in transit; S makes one the next to be received."""

    def __init__(self, session: Session) -> None:
        super().__init__(
            "Messages in transit",
            "Sent but not yet received; press S to deliver the selected one next",
        )
        self.session = session
        self.table = TransitTable(session, self)
        self.show_model(self.table, ("10000", "chunkserver 10", "chunkserver 10", "Ready"))
        offer_why(self, self.table, QModelIndex.row)
        self.on_select(self._on_row)
        session.message_selected.connect(self._on_selected)
        self.on_enter(
            lambda index: session.request("act", "pick", self.table.items[index.row()].serial)
        )
        self.menu_of = lambda row: build_message_menu(session, [self.table.items[row]], self)

    def take_focus(self) -> None:
        """Give the keyboard to the list, and select its first message if none is selected."""
        self.setFocus(Qt.FocusReason.ShortcutFocusReason)
        if not self.selectedIndexes() and self.table.items:
            self.setCurrentIndex(self.table.index(0, 0))

    def _on_row(self, row: int) -> None:
        if row < len(self.table.items):
            self.session.select_message(self.table.items[row].serial)

    def _on_selected(self, serial: int) -> None:
        if not serial:
            self.setCurrentIndex(QModelIndex())
        for row, message in enumerate(self.table.items):
            if message.serial == serial:
                if row != self.currentIndex().row():
                    self.setCurrentIndex(self.table.index(row, 0))
                return


class OutputView(OutputText):
    """Panel with the text that the run has printed."""

    def __init__(self, session: Session) -> None:
        super().__init__("What the run has printed so far")
        self.setFrameShape(OutputText.Shape.NoFrame)
        self.setPlaceholderText("Nothing has been printed yet")
        self._text = ""
        session.moved.connect(self._on_moved)

    def _on_moved(self, snapshot: Snapshot) -> None:
        text = snapshot.output
        if text is self._text or text == self._text:
            return
        if self._text and text.startswith(self._text):
            cursor = self.textCursor()
            cursor.movePosition(cursor.MoveOperation.End)
            cursor.insertText(text[len(self._text) :])
        else:
            self.setPlainText(text)
        self._text = text
        bar = self.verticalScrollBar()
        if bar is not None:
            bar.setValue(bar.maximum())


class BreakpointView(QWidget):
    """Panel with the list of breakpoints, and a field to add one."""

    def __init__(self, session: Session) -> None:
        super().__init__()
        self.session = session
        self.list = QListWidget(self)
        describe_widget(self.list, "Breakpoints", "Conditions that pause the run")
        self.list.setFrameShape(QListWidget.Shape.NoFrame)
        self.setFocusProxy(self.list)
        self.field = ConditionField("Stop whenever this becomes true", session)
        self.field.returnPressed.connect(self.add)
        self.button = FlatButton("Remove", "Remove the selected breakpoint", self)
        self.button.clicked.connect(self.remove)
        line = QHBoxLayout()
        line.addWidget(self.field, 1)
        line.addWidget(self.button)
        layout = QVBoxLayout(self)
        layout.setContentsMargins(4, 4, 4, 4)
        layout.addLayout(line)
        layout.addWidget(self.list, 1)
        session.breakpoints_changed.connect(self._on_changed)

    def _on_changed(self, texts: tuple[str, ...]) -> None:
        self.list.clear()
        self.list.addItems(texts)

    def add(self) -> None:
        """Add the typed condition as a breakpoint."""
        self.session.request("add_breakpoint", self.field.text().strip())

    def remove(self) -> None:
        """Remove the selected breakpoint."""
        item = self.list.currentItem()
        if item is not None:
            self.session.request("remove_breakpoint", item.text())
