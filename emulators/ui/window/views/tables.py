"""The table models of events and messages in transit.

The tables have the same information as the pictures, for those who use a screen reader or only the
keyboard.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from PyQt6.QtCore import QAbstractTableModel, QModelIndex, QObject, Qt
from PyQt6.QtGui import QColor

from emulators.engine.scenarios.fault_kinds import FAULT_BY_EVENT, REPAIR_EVENTS
from emulators.support.base.time_units import seconds
from emulators.ui.window.model.session import Session
from emulators.ui.window.model.snapshot import MessageInTransit, Snapshot
from emulators.ui.window.widgets.theme import Theme
from emulators.views.visualization.description import EventRow
from emulators.views.visualization.sentences import format_event_row

ROOT_INDEX = QModelIndex()
"""The invalid index, which Qt uses for the parent of all rows of a table."""

_Role = Qt.ItemDataRole
_HARMLESS_EVENT_KINDS = REPAIR_EVENTS | {"duplicate", "delay", "pause", "timeout", "switch"}
_FAULT_EVENT_KINDS = {*FAULT_BY_EVENT, "fail", "undeliverable"} - _HARMLESS_EVENT_KINDS


class TextTable(QAbstractTableModel):
    """Base class for a table model that has a row of texts for each of its `items`."""

    headers: tuple[str, ...] = ()

    def __init__(self, session: Session, parent: QObject | None = None) -> None:
        super().__init__(parent)
        self.session = session
        self.items: Sequence[Any] = ()
        session.moved.connect(self.show_snapshot)
        session.theme_changed.connect(self._report_all_cells_changed)
        if session.snapshot is not None:
            self.show_snapshot(session.snapshot)

    # -- for subclasses to override

    def show_snapshot(self, snapshot: Snapshot) -> None:
        """Update the items to those of a snapshot. Subclasses override this."""

    def format_cells(self, item: Any) -> tuple[str, ...]:
        """Return the texts of an item's row. Subclasses override this."""
        raise NotImplementedError

    def get_color(self, item: Any, theme: Theme) -> str:
        """Return the color of an item's row, or "" for the usual color of text."""
        return ""

    # -- changing the rows

    def replace(self, items: Sequence[Any], kept: int | None = None) -> None:
        """Replace the items, and tell the views which rows are removed and added.

        The first `kept` rows are not removed, so a selection in them survives. By default, as many
        rows as possible are kept.
        """
        old_count = len(self.items)
        kept_count = min(old_count, len(items)) if kept is None else kept
        if old_count > kept_count:
            self.beginRemoveRows(ROOT_INDEX, kept_count, old_count - 1)
            self.items = self.items[:kept_count]
            self.endRemoveRows()
        if len(items) > kept_count:
            self.beginInsertRows(ROOT_INDEX, kept_count, len(items) - 1)
            self.items = items
            self.endInsertRows()
        else:
            self.items = items

    def _report_all_cells_changed(self) -> None:
        if self.items:
            last_cell = self.index(len(self.items) - 1, len(self.headers) - 1)
            self.dataChanged.emit(self.index(0, 0), last_cell)

    # -- Qt's model interface

    def rowCount(self, parent: QModelIndex = ROOT_INDEX) -> int:  # noqa: N802
        """Return the number of items. A cell has no rows below it."""
        return 0 if parent.isValid() else len(self.items)

    def columnCount(self, parent: QModelIndex = ROOT_INDEX) -> int:  # noqa: N802
        """Return the number of columns. A cell has no columns below it."""
        return 0 if parent.isValid() else len(self.headers)

    def headerData(  # noqa: N802
        self, section: int, orientation: Qt.Orientation, role: int = _Role.DisplayRole
    ) -> Any:
        """Return the title of a column."""
        if orientation == Qt.Orientation.Horizontal and role == _Role.DisplayRole:
            return self.headers[section]
        return None

    def data(self, index: QModelIndex, role: int = _Role.DisplayRole) -> Any:
        """Return the text, the tooltip or the color of a cell."""
        if not index.isValid() or index.row() >= len(self.items):
            return None
        item = self.items[index.row()]
        if role in (_Role.DisplayRole, _Role.ToolTipRole):
            return self.format_cells(item)[index.column()]
        if role == _Role.ForegroundRole:
            color = self.get_color(item, self.session.theme)
            return QColor(color) if color else None
        return None


class EventTable(TextTable):
    """The table of all events up to the current step. Its items are indices into the history."""

    headers = ("#", "Time", "Event")

    def show_snapshot(self, snapshot: Snapshot) -> None:
        """Remove the rows of the events that the run has taken back, and add the new ones."""
        kept_count = min(snapshot.kept_event_count, len(self.items))
        self.replace(range(len(self.session.events)), kept_count)

    def data(self, index: QModelIndex, role: int = _Role.DisplayRole) -> Any:
        """Return nothing for an event that the run has taken back, but whose row is still there."""
        return super().data(index, role) if index.row() < len(self.session.events) else None

    def get_event(self, row: int) -> EventRow:
        """Return the event in a row."""
        return self.session.events[row]

    def format_cells(self, item: int) -> tuple[str, ...]:
        """Return the number, the time and the sentence of an event."""
        event = self.get_event(item)
        sentence = format_event_row(event, self.session.names)
        # An action that begins a step already has a sentence such as "You ask …".
        if event.by_person and not event.begins_step:
            sentence += " (by you)"
        return str(event.row), f"{seconds(event.time):.6g}", sentence

    def get_color(self, item: int, theme: Theme) -> str:
        """Return red for a fault or a failure."""
        return theme.bad if self.get_event(item).kind in _FAULT_EVENT_KINDS else ""


class TransitTable(TextTable):
    """The table of the messages in transit, in the order in which they can be received."""

    headers = ("#", "From", "To", "Ready", "Message")

    def show_snapshot(self, snapshot: Snapshot) -> None:
        """Show the messages in transit of a snapshot."""
        if self.items is not snapshot.waiting:
            self.replace(snapshot.waiting)
            self._report_all_cells_changed()

    def format_cells(self, item: MessageInTransit) -> tuple[str, ...]:
        """Return a message's number, its two ends, when it can be received, and its text."""
        if item.ready:
            readiness = "now"
        elif self.session.story is None:
            readiness = "later"
        else:
            readiness = ""  # A story does not record this.
        source = item.names.get(item.source, str(item.source))
        destination = item.names.get(item.destination, str(item.destination))
        return str(item.serial), source, destination, readiness, item.text
