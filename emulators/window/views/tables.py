"""Table models of events, devices and messages in transit.

They are the twins of the pictures: whoever cannot see or point reads and selects here.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

from PyQt6.QtCore import (
    QAbstractTableModel,
    QItemSelectionModel,
    QModelIndex,
    QObject,
    QSortFilterProxyModel,
    Qt,
    QTimer,
)
from PyQt6.QtGui import QColor
from PyQt6.QtWidgets import QComboBox, QHBoxLayout, QLabel, QVBoxLayout, QWidget

from emulators.base.time_units import seconds
from emulators.visualization.description import DeviceView, EventRow
from emulators.visualization.sentences import format_event_row
from emulators.window.model.session import NO_SELECTION, Session
from emulators.window.model.snapshot import MessageInTransit, Snapshot
from emulators.window.views.open_questions import has_pending_question
from emulators.window.widgets.basic import LineEdit, describe_widget
from emulators.window.widgets.item_views import TableView
from emulators.window.widgets.theme import Theme

_Role = Qt.ItemDataRole
Whole = QModelIndex()
WHY = "Why"
_ASKS: dict[int, str] = {_Role.DisplayRole: "why?", _Role.ToolTipRole: "Click to ask why"}


class TextTable(QAbstractTableModel):
    """Base class of table models: one row of texts for each item of a list.

    One with messages has a last column for the question why.
    """

    headers: tuple[str, ...] = ()

    def __init__(self, session: Session, parent: QObject | None = None) -> None:
        super().__init__(parent)
        self.session = session
        self.items: Sequence[Any] = ()
        session.moved.connect(self.show_snapshot)
        session.theme_changed.connect(lambda theme: self._repaint())
        if session.snapshot is not None:
            self.show_snapshot(session.snapshot)

    def show_snapshot(self, snapshot: Snapshot) -> None:
        """Show the items of a snapshot. Subclasses override this."""

    def cells(self, item: Any) -> tuple[str, ...]:
        """Return the texts of a row. Subclasses override this."""
        raise NotImplementedError

    def message_of(self, item: Any) -> int:
        """Return the number of the message in a row, or 0."""
        return 0

    def color(self, item: Any, theme: Theme) -> str:
        """Return the color of a row, or an empty text."""
        return ""

    def replace(self, items: Sequence[Any], kept: int | None = None) -> None:
        """Replace the rows of the table after the first `kept`; keep the selection if possible."""
        old, kept = len(self.items), min(len(self.items), len(items)) if kept is None else kept
        if kept < old:
            self.beginRemoveRows(QModelIndex(), kept, old - 1)
            self.items = self.items[:kept]
            self.endRemoveRows()
        if len(items) > kept:
            self.beginInsertRows(QModelIndex(), kept, len(items) - 1)
            self.items = items
            self.endInsertRows()
        self.items = items

    def _repaint(self) -> None:
        if self.items:
            last = self.index(len(self.items) - 1, len(self.headers) - 1)
            self.dataChanged.emit(self.index(0, 0), last)

    # -- what Qt asks

    def rowCount(self, parent: QModelIndex = Whole) -> int:  # noqa: N802
        """Return the number of items."""
        return 0 if parent.isValid() else len(self.items)

    def columnCount(self, parent: QModelIndex = Whole) -> int:  # noqa: N802
        """Return the number of columns."""
        return 0 if parent.isValid() else len(self.headers)

    def headerData(  # noqa: N802
        self, section: int, orientation: Qt.Orientation, role: int = _Role.DisplayRole
    ) -> Any:
        """Return the title of a column."""
        if orientation == Qt.Orientation.Horizontal and role == _Role.DisplayRole:
            return self.headers[section]
        return None

    def data(self, index: QModelIndex, role: int = _Role.DisplayRole) -> Any:
        """Return the text, the colour or the tooltip of a cell."""
        if not index.isValid() or index.row() >= len(self.items):
            return None
        if self.headers[index.column()] == WHY:
            asks = self.message_of(self.items[index.row()])
            return _ASKS.get(role) if asks else None
        if role in (_Role.DisplayRole, _Role.ToolTipRole):
            return self.cells(self.items[index.row()])[index.column()]
        if role == _Role.ForegroundRole:
            color = self.color(self.items[index.row()], self.session.theme)
            return QColor(color) if color else None
        return None


class EventTable(TextTable):
    """Table model of all events up to the present position."""

    headers = ("#", "Time", "Event", WHY)

    def show_snapshot(self, snapshot: Snapshot) -> None:
        """Update the rows to a snapshot: remove events that were undone, add new ones."""
        kept = min(snapshot.kept_event_count, len(self.items))
        self.replace(range(len(self.session.events)), kept)

    def event_at(self, row: int) -> EventRow:
        """Return the event of a row."""
        return self.session.events[row]

    def cells(self, item: int) -> tuple[str, ...]:
        """Return the texts for an event."""
        event = self.session.events[item]
        words = format_event_row(event, self.session.names)
        is_unsaid = event.by_person and not event.begins_step  # "You ask …" says it
        if is_unsaid:
            words += " (by you)"
        return str(event.row), f"{seconds(event.time):.6g}", words

    def message_of(self, item: int) -> int:
        """Return the number of the message of an event, or 0."""
        return self.session.events[item].message

    def color(self, item: int, theme: Theme) -> str:
        """Return the color for an event: that of its device, unless something is wrong."""
        event = self.session.events[item]
        return theme.bad if event.kind in _BAD else theme.device(event.device)


_BAD = frozenset({"fail", "lose", "undeliverable", "crash", "corrupt", "partition"})


class EventFilter(QSortFilterProxyModel):
    """Filter for events by device, kind and text."""

    def __init__(self, table: EventTable, parent: QObject | None = None) -> None:
        super().__init__(parent)
        self._table = table
        self._device = -1
        self._type = ""
        self._text = ""
        self.setSourceModel(table)

    def narrow(self, device: int, kind: str, text: str) -> None:
        """Set the device, kind and text that visible events must have."""
        self._device, self._type, self._text = device, kind, text.casefold()
        self.invalidate()

    def filterAcceptsRow(self, row: int, parent: QModelIndex) -> bool:  # noqa: N802
        """Return whether an event passes the filter."""
        if self._device < 0 and not self._type and not self._text:
            return True
        event = self._table.event_at(row)
        if self._device >= 0 and self._device not in (
            event.device, event.source, event.destination
        ):  # fmt: skip
            return False
        if self._type and self._type not in (event.kind, event.type):
            return False
        words = format_event_row(event, self._table.session.names) if self._text else ""
        return self._text in f"{event.type} {words}".casefold()


class DeviceTable(TextTable):
    """Table model of all devices, with their state and line of code."""

    headers = ("Device", "State", "Line", "Label")

    def show_snapshot(self, snapshot: Snapshot) -> None:
        """Show the devices of a snapshot."""
        self.replace(snapshot.devices)
        self._repaint()

    def cells(self, item: DeviceView) -> tuple[str, ...]:
        """Return the texts for a device."""
        place = item.place
        where = "" if place is None else str(place.line)
        is_running = place is not None or self.session.story is not None
        state = item.condition or ("running" if is_running else "not started")
        return item.name or str(item.index), state, where, item.text

    def color(self, item: DeviceView, theme: Theme) -> str:
        """Return the color for a device."""
        return theme.bad if {"crashed", "failed"} & {*item.flags} else theme.device(item.index)


class TransitTable(TextTable):
    """Table model of the messages in transit; those that can be received first come first."""

    headers = ("#", "From", "To", "Ready", "Message", WHY)

    def show_snapshot(self, snapshot: Snapshot) -> None:
        """Show the messages in transit of a snapshot."""
        if self.items is not snapshot.waiting:
            self.replace(snapshot.waiting)
            self._repaint()

    def cells(self, item: MessageInTransit) -> tuple[str, ...]:
        """Return the texts for a message."""
        ready = "now" if item.ready else "later" if self.session.story is None else ""
        source, to = (item.names.get(end, str(end)) for end in (item.source, item.destination))
        return str(item.serial), source, to, ready, item.text

    def message_of(self, item: MessageInTransit) -> int:
        """Return the number of a message."""
        return item.serial

    def color(self, item: MessageInTransit, theme: Theme) -> str:
        """Return the color for a message."""
        return theme.device(item.source)


def offer_why(view: TableView, table: TextTable, row_of: Callable[[QModelIndex], int]) -> None:
    """Show the column of a table in which a click asks why as its first one, except in a story."""
    column, session = table.headers.index(WHY), table.session

    def ask(index: QModelIndex) -> None:
        if index.column() == column and (serial := table.message_of(table.items[row_of(index)])):
            session.ask(serial)

    view.show_as_links(column, "why?")
    view.setColumnHidden(column, session.story is not None)
    view.clicked.connect(ask)


_ALL = "all"


class EventView(QWidget):
    """Table of events with a filter; scrolls to new events if its last row is visible."""

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.session = session
        self.table = EventTable(session, self)
        self.filtered = EventFilter(self.table, self)
        self.list = TableView(
            "Events", "All events of the run; select one to see it everywhere", self
        )
        self.list.show_model(self.filtered, ("10000", "0.123456"))
        offer_why(self.list, self.table, lambda index: self.filtered.mapToSource(index).row())
        self.list.on_enter(
            lambda index: session.go_to_event(self.filtered.mapToSource(index).row())
        )
        self.device = QComboBox(self)
        self.kind = QComboBox(self)
        self.text = LineEdit(self)
        self._first_row_of_kind: dict[str, int] = {}
        self.setFocusProxy(self.list)
        self._lay_out()
        self.device.addItem(_ALL)
        self.kind.addItem(_ALL)
        self.device.currentIndexChanged.connect(self._narrow)
        self.kind.currentIndexChanged.connect(self._narrow)
        self._soon = QTimer(self)
        self._soon.setSingleShot(True)
        self._soon.setInterval(150)
        self._soon.timeout.connect(self._narrow)
        self.text.textChanged.connect(lambda text: self._soon.start())
        selection = self.list.selectionModel()
        assert selection is not None
        self._selection: QItemSelectionModel = selection
        self.list.on_select(self._on_row)
        session.selected.connect(self.show_row)
        session.moved.connect(self._on_moved)

    def _lay_out(self) -> None:
        bar = QHBoxLayout()
        fields = (
            ("&Device", self.device, "Show only the events of one device"),
            ("&Kind", self.kind, "Show only the events of one kind or message type"),
            ("Te&xt", self.text, "Show only the events that contain this text"),
        )
        for title, field, description in fields:
            label = QLabel(title, self)
            label.setBuddy(field)
            describe_widget(field, title.replace("&", ""), description)
            field.setToolTip(description)
            bar.addWidget(label)
            bar.addWidget(field, 1 if field is self.text else 0)
        self.kind.setSizeAdjustPolicy(QComboBox.SizeAdjustPolicy.AdjustToContents)
        self.device.setSizeAdjustPolicy(QComboBox.SizeAdjustPolicy.AdjustToContents)
        layout = QVBoxLayout(self)
        layout.setContentsMargins(4, 4, 4, 0)
        layout.setSpacing(4)
        layout.addLayout(bar)
        layout.addWidget(self.list, 1)

    # -- filter

    def _narrow(self) -> None:
        kind = "" if self.kind.currentIndex() <= 0 else self.kind.currentText()
        self.filtered.narrow(self.device.currentIndex() - 1, kind, self.text.text().strip())
        self.show_row(self.session.selected_row)

    def _offer(self, snapshot: Snapshot) -> None:
        """Update the lists of devices and kinds in the filter."""
        if self.device.count() != len(snapshot.devices) + 1:
            self.device.clear()
            names = (view.name or str(view.index) for view in snapshot.devices)
            self.device.addItems([_ALL, *names])
        if has_pending_question(snapshot):
            for name, row in list(self._first_row_of_kind.items()):
                if row >= snapshot.kept_event_count:  # it was seen before the user went back
                    del self._first_row_of_kind[name]
                    self.kind.removeItem(self.kind.findText(name))
        for event in snapshot.events:
            for name in (event.kind, event.type):
                if name and name not in self._first_row_of_kind:
                    self._first_row_of_kind[name] = event.row
                    self.kind.addItem(name)

    # -- following

    def _on_moved(self, snapshot: Snapshot) -> None:
        self._offer(snapshot)
        if self.session.selected_row == NO_SELECTION:
            self.list.scrollToBottom()

    def _on_row(self, row: int) -> None:
        self.session.select(self.filtered.mapToSource(self.filtered.index(row, 0)).row())

    def show_row(self, row: int) -> None:
        """Select the row of an event, and scroll to it."""
        if row == NO_SELECTION:
            self._selection.clear()
            return
        index = self.filtered.mapFromSource(self.table.index(row, 0))
        if index.isValid() and index.row() != self.list.currentIndex().row():
            rows = QItemSelectionModel.SelectionFlag.ClearAndSelect
            self._selection.setCurrentIndex(index, rows | QItemSelectionModel.SelectionFlag.Rows)
        if index.isValid():
            self.list.scrollTo(index)
