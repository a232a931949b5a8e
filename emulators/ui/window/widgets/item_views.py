"""The table widget that all of the window's lists use, and a matching row height for trees."""

from __future__ import annotations

from collections.abc import Callable

from PyQt6.QtCore import (
    QAbstractItemModel,
    QEvent,
    QItemSelection,
    QItemSelectionModel,
    QModelIndex,
    QSize,
    Qt,
)
from PyQt6.QtGui import QContextMenuEvent, QKeyEvent, QResizeEvent
from PyQt6.QtWidgets import (
    QAbstractItemView,
    QFrame,
    QHeaderView,
    QMenu,
    QStyledItemDelegate,
    QStyleOptionViewItem,
    QTableView,
    QWidget,
)

from emulators.ui.window.widgets.keyboard import find_jump_direction
from emulators.ui.window.widgets.qt_helpers import describe_widget, open_menu

# These are in line heights, so that they scale with the font.
_ROW_HEIGHT = 1.35
_MIN_COLUMN_WIDTH = 1.8
_MIN_LAST_COLUMN_WIDTH = 3
_NARROW_TABLE_WIDTH = 36

_MIN_SECTION_PIXELS = 12
_SELECT_ONLY_THIS_ROW = (
    QItemSelectionModel.SelectionFlag.ClearAndSelect | QItemSelectionModel.SelectionFlag.Rows
)


class TallRows(QStyledItemDelegate):
    """A delegate that makes the rows of a tree as tall as those of a `TableView`."""

    def sizeHint(self, option: QStyleOptionViewItem, index: QModelIndex) -> QSize:  # noqa: N802
        """Return the usual width of a cell, and a height with some space around the text."""
        width = super().sizeHint(option, index).width()
        return QSize(width, round(option.fontMetrics.height() * _ROW_HEIGHT))


class TableView(QTableView):
    """A read-only table in which one row can be selected. Shift+Return acts as a double click.

    Lists use this rather than a tree view, which visits all its rows whenever one is added.
    """

    def __init__(self, name: str, description: str, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.row_menu_factory: Callable[[int], QMenu] | None = None
        """Builds the context menu for a row number. Without it, rows have no menu."""
        self._widest_texts: tuple[str, ...] = ()
        self._selection_callback: Callable[[int], object] | None = None
        describe_widget(self, name, description)
        self.setShowGrid(False)
        self.setWordWrap(False)
        self.setTabKeyNavigation(False)
        self.setSelectionBehavior(QAbstractItemView.SelectionBehavior.SelectRows)
        self.setSelectionMode(QAbstractItemView.SelectionMode.SingleSelection)
        self.setEditTriggers(QAbstractItemView.EditTrigger.NoEditTriggers)
        self.setTextElideMode(Qt.TextElideMode.ElideRight)
        self.setFrameShape(QFrame.Shape.NoFrame)
        for header in (self._row_header, self._column_header):
            header.setMinimumSectionSize(_MIN_SECTION_PIXELS)
            header.setHighlightSections(False)

    @property
    def _row_header(self) -> QHeaderView:
        header = self.verticalHeader()
        assert header is not None
        return header

    @property
    def _column_header(self) -> QHeaderView:
        header = self.horizontalHeader()
        assert header is not None
        return header

    def show_model(self, model: QAbstractItemModel, widest: tuple[str, ...]) -> None:
        """Show a table model.

        `widest` holds the widest expected text of each leading column, which sets its width. The
        last column takes the remaining space.
        """
        self.setModel(model)
        column_header = self._column_header
        column_header.setStretchLastSection(True)
        column_header.setResizeContentsPrecision(0)  # Measure only the visible rows.
        column_header.setDefaultAlignment(
            Qt.AlignmentFlag.AlignLeft | Qt.AlignmentFlag.AlignVCenter
        )
        self._row_header.setSectionResizeMode(QHeaderView.ResizeMode.Fixed)
        self._row_header.hide()
        self._widest_texts = widest
        self.resize_sections()

    def highlight_row(self, row: int | None) -> None:
        """Make a row the selected and current one, or clear the selection if `row` is None."""
        model = self.model()
        selection = self.selectionModel()
        assert model is not None
        assert selection is not None
        if row is None:
            selection.clear()
        elif not selection.isRowSelected(row):
            selection.setCurrentIndex(model.index(row, 0), _SELECT_ONLY_THIS_ROW)

    def rowsAboutToBeRemoved(self, parent: QModelIndex, start: int, end: int) -> None:  # noqa: N802
        """Drop the selection with its row. Qt would select a neighbor, as if the user had."""
        if start <= self.currentIndex().row() <= end:
            self.highlight_row(None)
        super().rowsAboutToBeRemoved(parent, start, end)

    def resize_sections(self) -> None:
        """Set the height of the rows and the widths of the columns for the current font."""
        metrics = self.fontMetrics()
        line_height = metrics.height()
        self._row_header.setDefaultSectionSize(round(line_height * _ROW_HEIGHT))
        self._column_header.setMinimumSectionSize(round(line_height * _MIN_COLUMN_WIDTH))
        for column, text in enumerate(self._widest_texts):
            self.setColumnWidth(column, metrics.horizontalAdvance(text) + line_height)
        last_column = len(self._widest_texts)
        self.setColumnWidth(last_column, _MIN_LAST_COLUMN_WIDTH * line_height)

    def resizeEvent(self, event: QResizeEvent | None) -> None:  # noqa: N802
        """In a narrow table, shrink the columns to their contents, to keep the last one visible."""
        super().resizeEvent(event)
        if self.width() < _NARROW_TABLE_WIDTH * self.fontMetrics().height():
            mode = QHeaderView.ResizeMode.ResizeToContents
        else:
            mode = QHeaderView.ResizeMode.Interactive
        if self._widest_texts and mode != self._column_header.sectionResizeMode(0):
            for column in range(len(self._widest_texts)):
                self._column_header.setSectionResizeMode(column, mode)
            self.resize_sections()

    def changeEvent(self, event: QEvent | None) -> None:  # noqa: N802
        """Resize the rows and columns when the font changes."""
        super().changeEvent(event)
        if event is not None and event.type() == QEvent.Type.FontChange and self._widest_texts:
            self.resize_sections()

    def keyboardSearch(self, search: str | None) -> None:  # noqa: N802
        """Turn off Qt's search as you type, because letters are shortcuts of the window."""

    def keyPressEvent(self, event: QKeyEvent | None) -> None:  # noqa: N802
        """Go to the first or last row on a key that jumps, and leave characters to the window."""
        if event is None:
            return
        model = self.model()
        direction = find_jump_direction(event)
        if direction is not None and model is not None and model.rowCount() > 0:
            row = 0 if direction < 0 else model.rowCount() - 1
            self.setCurrentIndex(model.index(row, 0))
        elif event.text().isprintable() and event.text().strip():
            event.ignore()
        else:
            super().keyPressEvent(event)

    def on_select(self, call: Callable[[int], object]) -> None:
        """Register a function to call with the row number whenever a row is selected."""
        self._selection_callback = call

    def on_enter(self, call: Callable[[QModelIndex], object]) -> None:
        """Register a function to call on Shift+Return or a double click on a row."""
        self.activated.connect(call)

    def selectionChanged(  # noqa: N802
        self, selected: QItemSelection, deselected: QItemSelection
    ) -> None:
        """Report a newly selected row to the function that `on_select` registered."""
        super().selectionChanged(selected, deselected)
        cells = selected.indexes()
        if cells and self._selection_callback is not None:
            self._selection_callback(cells[0].row())

    def contextMenuEvent(self, event: QContextMenuEvent | None) -> None:  # noqa: N802
        """Open the menu of the row under the pointer, if rows have menus."""
        if event is None or self.row_menu_factory is None:
            return
        row = self.rowAt(event.pos().y())
        if row >= 0:
            open_menu(self.row_menu_factory(row), event.globalPos())
