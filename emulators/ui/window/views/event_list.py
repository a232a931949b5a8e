"""The Events panel: the list of all events so far, which can be searched."""

from __future__ import annotations

from PyQt6.QtCore import QModelIndex, QObject, QSortFilterProxyModel
from PyQt6.QtWidgets import QVBoxLayout, QWidget

from emulators.ui.window.model.session import NO_MESSAGE, NO_SELECTION, Session
from emulators.ui.window.views.tables import EventTable
from emulators.ui.window.widgets.item_views import TableView
from emulators.ui.window.widgets.qt_helpers import create_delayed_call, describe_widget
from emulators.ui.window.widgets.text_fields import LineEdit
from emulators.views.visualization.sentences import format_event_row

_WIDEST_TEXTS = ("10000", "0.123456")
"""Samples by which the columns for the number and the time are measured."""
_TYPING_DELAY_MILLISECONDS = 150
_SPACING = 4


class EventView(QWidget):
    """The list of events below a field to filter it. Without a selection, it shows the last."""

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.session = session
        self.table = EventTable(session, self)
        self.filtered = EventFilter(self.table, self)
        self.list = TableView(
            "Events", "All events of the run; select one to see it everywhere", self
        )
        self.list.show_model(self.filtered, _WIDEST_TEXTS)
        self.list.on_enter(lambda index: session.go_to_event(self._get_event_row(index)))
        self.list.on_select(self._on_list_row_selected)
        self.text = LineEdit(self)
        self.setFocusProxy(self.list)
        self._lay_out()

        # Filtering a long run takes time, so wait for a pause in the typing.
        self._typing_timer = create_delayed_call(self, self._apply_filter)
        self._typing_timer.setInterval(_TYPING_DELAY_MILLISECONDS)
        self.text.textChanged.connect(lambda text: self._typing_timer.start())
        session.selected.connect(self.show_row)
        session.message_selected.connect(self._deselect_other_message)
        session.moved.connect(self._on_moved)

    def _lay_out(self) -> None:
        description = "Show only the events with this text, such as a device or a type of message"
        describe_widget(self.text, "Filter", description)
        self.text.setPlaceholderText(description)

        layout = QVBoxLayout(self)
        layout.setContentsMargins(_SPACING, _SPACING, _SPACING, 0)
        layout.setSpacing(_SPACING)
        layout.addWidget(self.text)
        layout.addWidget(self.list, stretch=1)

    def _on_moved(self) -> None:
        self._deselect_other_message()
        if self.session.selected_row == NO_SELECTION:
            self.list.scrollToBottom()
        else:
            self.show_row(self.session.selected_row)

    def _apply_filter(self) -> None:
        self.filtered.set_search_text(self.text.text().strip())
        self.show_row(self.session.selected_row)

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
    """Filters the table of events by a text."""

    def __init__(self, table: EventTable, parent: QObject | None = None) -> None:
        super().__init__(parent)
        self._table = table
        self._search_text = ""
        self.setSourceModel(table)

    def set_search_text(self, text: str) -> None:
        """Show only the events whose kind, message type or sentence contains a text."""
        self._search_text = text.casefold()
        self.invalidate()

    def filterAcceptsRow(self, row: int, parent: QModelIndex) -> bool:  # noqa: N802
        """Return whether the event in a row contains the text."""
        if not self._search_text:
            return True
        event = self._table.get_event(row)
        sentence = format_event_row(event, self._table.session.names)
        return self._search_text in f"{event.kind} {event.type} {sentence}".casefold()
