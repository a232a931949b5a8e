"""The Events panel: the list of all events so far, which can be filtered."""

from __future__ import annotations

from PyQt6.QtCore import QModelIndex, QObject, QSortFilterProxyModel, QTimer
from PyQt6.QtWidgets import QComboBox, QHBoxLayout, QLabel, QVBoxLayout, QWidget

from emulators.visualization.description import NOBODY
from emulators.visualization.sentences import format_event_row
from emulators.window.model.session import NO_MESSAGE, NO_SELECTION, Session
from emulators.window.model.snapshot import Snapshot
from emulators.window.views.open_questions import has_pending_question
from emulators.window.views.tables import EventTable
from emulators.window.widgets.item_views import TableView
from emulators.window.widgets.qt_helpers import describe_widget
from emulators.window.widgets.text_fields import LineEdit

_ANY_CHOICE = "all"
"""The first item of each drop-down list, which filters nothing out."""
_WIDEST_TEXTS = ("10000", "0.123456")
"""Samples by which the columns for the number and the time are measured."""
_TYPING_DELAY_MILLISECONDS = 150
_SPACING = 4


class EventView(QWidget):
    """The list of events below the fields of its filter. Without a selection, it shows the last."""

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.session = session
        self.table = EventTable(session, self)
        self.filtered = EventFilter(self.table, self)
        self.list = self._create_list()
        self.device = self._create_drop_down()
        self.kind = self._create_drop_down()
        self.text = LineEdit(self)
        self._first_row_by_kind: dict[str, int] = {}
        """For each kind and message type in the drop-down list, the row of its first event."""
        self.setFocusProxy(self.list)
        self._lay_out()

        # Filtering a long run takes time, so wait for a pause in the typing.
        self._typing_timer = QTimer(self)
        self._typing_timer.setSingleShot(True)
        self._typing_timer.setInterval(_TYPING_DELAY_MILLISECONDS)
        self._typing_timer.timeout.connect(self._apply_filter)
        self.text.textChanged.connect(lambda text: self._typing_timer.start())
        session.selected.connect(self.show_row)
        session.message_selected.connect(self._deselect_other_message)
        session.moved.connect(self._on_moved)

    def _create_list(self) -> TableView:
        view = TableView("Events", "All events of the run; select one to see it everywhere", self)
        view.show_model(self.filtered, _WIDEST_TEXTS)
        view.on_enter(lambda index: self.session.go_to_event(self._get_event_row(index)))
        view.on_select(self._on_list_row_selected)
        return view

    def _create_drop_down(self) -> QComboBox:
        drop_down = QComboBox(self)
        drop_down.setSizeAdjustPolicy(QComboBox.SizeAdjustPolicy.AdjustToContents)
        drop_down.addItem(_ANY_CHOICE)
        drop_down.currentIndexChanged.connect(self._apply_filter)
        return drop_down

    def _lay_out(self) -> None:
        """Put the fields of the filter, each with a label, in a bar above the list."""
        fields = (
            ("&Device", self.device, "Show only the events of one device"),
            ("&Kind", self.kind, "Show only the events of one kind or message type"),
            ("Te&xt", self.text, "Show only the events that contain this text"),
        )
        filter_bar = QHBoxLayout()
        for title, field, description in fields:
            label = QLabel(title, self)
            label.setBuddy(field)
            describe_widget(field, title.replace("&", ""), description)
            field.setToolTip(description)
            filter_bar.addWidget(label)
            filter_bar.addWidget(field)
        filter_bar.setStretchFactor(self.text, 1)

        layout = QVBoxLayout(self)
        layout.setContentsMargins(_SPACING, _SPACING, _SPACING, 0)
        layout.setSpacing(_SPACING)
        layout.addLayout(filter_bar)
        layout.addWidget(self.list, stretch=1)

    def _on_moved(self, snapshot: Snapshot) -> None:
        self._update_device_choices(snapshot)
        self._update_kind_choices(snapshot)
        self._deselect_other_message()
        if self.session.selected_row == NO_SELECTION:
            self.list.scrollToBottom()
        else:
            self.show_row(self.session.selected_row)

    # -- the filter

    def _apply_filter(self) -> None:
        # The first item of both drop-down lists is "all".
        device_index = self.device.currentIndex() - 1
        kind = self.kind.currentText() if self.kind.currentIndex() > 0 else ""
        self.filtered.set_criteria(device_index, kind, self.text.text().strip())
        self.show_row(self.session.selected_row)

    def _update_device_choices(self, snapshot: Snapshot) -> None:
        listed_device_count = self.device.count() - 1  # The first item is "all".
        if listed_device_count != len(snapshot.devices):
            names = [device.name or str(device.index) for device in snapshot.devices]
            self.device.clear()
            self.device.addItems([_ANY_CHOICE, *names])

    def _update_kind_choices(self, snapshot: Snapshot) -> None:
        if has_pending_question(snapshot):
            # Kinds that were seen before the user went back might give away the answer.
            self._remove_kinds_new_since(snapshot.kept_event_count)
        for event in snapshot.events:
            for kind in (event.kind, event.type):
                if kind and kind not in self._first_row_by_kind:
                    self._first_row_by_kind[kind] = event.row
                    self.kind.addItem(kind)

    def _remove_kinds_new_since(self, start_row: int) -> None:
        """Remove the kinds that first occur in `start_row` or later from their drop-down list."""
        for kind, first_row in list(self._first_row_by_kind.items()):
            if first_row >= start_row:
                del self._first_row_by_kind[kind]
                self.kind.removeItem(self.kind.findText(kind))

    # -- the selection

    def _get_event_row(self, list_index: QModelIndex) -> int:
        """Return the row in the history of the event at an index of the filtered list."""
        return self.filtered.mapToSource(list_index).row()

    def _on_list_row_selected(self, list_row: int) -> None:
        self.session.select(self._get_event_row(self.filtered.index(list_row, 0)))

    def _deselect_other_message(self) -> None:
        """Deselect the event if an action would apply to another message than the event's."""
        session = self.session
        if session.selected_row == NO_SELECTION or session.selected_message == NO_MESSAGE:
            return
        if session.events[session.selected_row].message != session.selected_message:
            session.select(NO_SELECTION)

    def show_row(self, row: int) -> None:
        """Select the event in a row of the history and scroll to it, unless it is filtered out."""
        list_index = self.filtered.mapFromSource(self.table.index(row, 0))
        if list_index.isValid():
            self.list.highlight_row(list_index.row())
            self.list.scrollTo(list_index)
        else:
            self.list.highlight_row(None)


class EventFilter(QSortFilterProxyModel):
    """Filters the table of events by device, by kind and by text."""

    def __init__(self, table: EventTable, parent: QObject | None = None) -> None:
        super().__init__(parent)
        self._table = table
        self._device = NOBODY
        self._kind = ""
        self._search_text = ""
        self.setSourceModel(table)

    def set_criteria(self, device: int, kind: str, text: str) -> None:
        """Show only the events that involve a device, are of a kind and contain a text.

        `kind` may also be a message type. A negative device or an empty string matches all events.
        """
        self._device = device
        self._kind = kind
        self._search_text = text.casefold()
        self.invalidate()

    def filterAcceptsRow(self, row: int, parent: QModelIndex) -> bool:  # noqa: N802
        """Return whether the event in a row meets all criteria."""
        has_device = self._device >= 0
        if not (has_device or self._kind or self._search_text):
            return True
        event = self._table.get_event(row)
        if has_device and self._device not in (event.device, event.source, event.destination):
            return False
        if self._kind and self._kind not in (event.kind, event.type):
            return False
        if not self._search_text:
            return True
        sentence = format_event_row(event, self._table.session.names)
        return self._search_text in f"{event.type} {sentence}".casefold()
