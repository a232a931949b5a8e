"""The tabbed lists below the pictures, and their smaller panels."""

from __future__ import annotations

from PyQt6.QtCore import QModelIndex, Qt
from PyQt6.QtWidgets import QHBoxLayout, QListWidget, QMenu, QVBoxLayout, QWidget

from emulators.ui.window.model.session import Session
from emulators.ui.window.model.snapshot import Snapshot
from emulators.ui.window.views.branch_tree_view import HistoryView
from emulators.ui.window.views.condition_field import ConditionField
from emulators.ui.window.views.context_menus import build_message_menu
from emulators.ui.window.views.event_list import EventView
from emulators.ui.window.views.tables import TransitTable
from emulators.ui.window.widgets.buttons import FlatButton
from emulators.ui.window.widgets.containers import TextTabs
from emulators.ui.window.widgets.item_views import TableView
from emulators.ui.window.widgets.qt_helpers import describe_widget
from emulators.ui.window.widgets.text_fields import OutputText

_PANELS_THAT_NEED_A_PROGRAM = ("History", "Output", "Breakpoints")
"""A story is stored without its program, so it has no tabs for these."""
_MARGIN = 4

# The columns of the tables are made wide enough for these samples.
_WIDEST_NUMBER = "10000"
_WIDEST_DEVICE_NAME = "chunk server 10"


class Panels(TextTabs):
    """The tabs of the lists: messages in transit, events, history and more."""

    def __init__(self, session: Session) -> None:
        super().__init__()
        self.transit = TransitList(session)
        self.events = EventView(session)
        self.history = HistoryView(session)
        self.output = OutputView(session)
        self.breakpoints = BreakpointView(session)
        self.panels: dict[str, QWidget] = {
            "In transit": self.transit,
            "Events": self.events,
            "History": self.history,
            "Output": self.output,
            "Breakpoints": self.breakpoints,
        }
        for title, panel in self.panels.items():
            if session.story is None or title not in _PANELS_THAT_NEED_A_PROGRAM:
                self.addTab(panel, title)


class TransitList(TableView):
    """The panel that lists the messages in transit. Its selection is that of the session."""

    def __init__(self, session: Session) -> None:
        super().__init__(
            "Messages in transit",
            "Sent but not yet received; press S to deliver the selected one next",
        )
        self.session = session
        self.table = TransitTable(session, self)
        widest_texts = (_WIDEST_NUMBER, _WIDEST_DEVICE_NAME, _WIDEST_DEVICE_NAME, "Ready")
        self.show_model(self.table, widest_texts)
        self.on_select(self._on_row_selected)
        self.on_enter(self._deliver_next)
        self.row_menu_factory = self._build_row_menu
        session.message_selected.connect(self._show_selection)
        session.moved.connect(self._show_selection)  # The message may be in another row now.

    def take_focus(self) -> None:
        """Give the keyboard focus to the list, and select its first message if none is selected."""
        self.setFocus(Qt.FocusReason.ShortcutFocusReason)
        if self.table.items and not self.selectedIndexes():
            self.highlight_row(0)

    def _build_row_menu(self, row: int) -> QMenu:
        return build_message_menu(self.session, [self.table.items[row]], self)

    def _deliver_next(self, index: QModelIndex) -> None:
        message = self.table.items[index.row()]
        self.session.request("act", "pick", message.serial)

    def _on_row_selected(self, row: int) -> None:
        if row < len(self.table.items):
            self.session.select_message(self.table.items[row].serial)

    def _show_selection(self) -> None:
        for row, message in enumerate(self.table.items):
            if message.serial == self.session.selected_message:
                self.highlight_row(row)
                return
        self.highlight_row(None)


class OutputView(OutputText):
    """The panel with the text that the run has printed."""

    def __init__(self, session: Session) -> None:
        super().__init__("What the run has printed so far")
        self.setFrameShape(OutputText.Shape.NoFrame)
        self.setPlaceholderText("Nothing has been printed yet")
        self._output = ""
        session.moved.connect(self._show_output)

    def _show_output(self, snapshot: Snapshot) -> None:
        output = snapshot.output
        if output == self._output:
            return
        # Usually the output only grows, and appending is much faster than replacing it all.
        if self._output and output.startswith(self._output):
            cursor = self.textCursor()
            cursor.movePosition(cursor.MoveOperation.End)
            cursor.insertText(output.removeprefix(self._output))
        else:
            self.setPlainText(output)
        self._output = output
        scroll_bar = self.verticalScrollBar()
        if scroll_bar is not None:
            scroll_bar.setValue(scroll_bar.maximum())


class BreakpointView(QWidget):
    """The panel with the list of breakpoints, and a field to add one."""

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

        top_row = QHBoxLayout()
        top_row.addWidget(self.field, stretch=1)
        top_row.addWidget(self.button)
        layout = QVBoxLayout(self)
        layout.setContentsMargins(_MARGIN, _MARGIN, _MARGIN, _MARGIN)
        layout.addLayout(top_row)
        layout.addWidget(self.list, stretch=1)
        session.breakpoints_changed.connect(self._show_breakpoints)

    def _show_breakpoints(self, conditions: tuple[str, ...]) -> None:
        self.list.clear()
        self.list.addItems(conditions)

    def add(self) -> None:
        """Add the typed condition as a breakpoint."""
        self.session.request("add_breakpoint", self.field.text().strip())

    def remove(self) -> None:
        """Remove the selected breakpoint."""
        item = self.list.currentItem()
        if item is not None:
            self.session.request("remove_breakpoint", item.text())
