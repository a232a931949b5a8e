"""A table and a delegate for the lists of the window."""

from __future__ import annotations

from collections.abc import Callable

from PyQt6.QtCore import QAbstractItemModel, QEvent, QItemSelection, QModelIndex, QSize, Qt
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

from emulators.window.widgets.basic import describe_widget, open_menu

_ROW = 1.35
"""The height of a row, in lines of text."""
_LEAST_LAST = 3
"""How wide the last column is at least, in lines."""
_NARROW = 36
"""The width, in lines, below which columns have no room to spare for texts that may come."""
_ENDS = (Qt.Key.Key_Home, Qt.Key.Key_End)


class TallRows(QStyledItemDelegate):
    """Makes the rows of a tree higher than their text."""

    def sizeHint(self, option: QStyleOptionViewItem, index: QModelIndex) -> QSize:  # noqa: N802
        """Return the size of a cell, a third higher than its text."""
        size = super().sizeHint(option, index)
        return QSize(size.width(), round(option.fontMetrics.height() * _ROW))


class TableView(QTableView):
    """Table in which rows can be selected; Shift+Return does the same as a double click.

    A table and no tree, because a tree looks at all its rows whenever one is added.
    """

    def __init__(self, name: str, description: str, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.menu_of: Callable[[int], QMenu] | None = None
        self._widest: tuple[str, ...] = ()
        self._links: dict[int, str] = {}
        self._call: Callable[[int], object] | None = None
        describe_widget(self, name, description)
        self.setShowGrid(False)
        self.setWordWrap(False)
        self.setTabKeyNavigation(False)
        self.setSelectionBehavior(QAbstractItemView.SelectionBehavior.SelectRows)
        self.setSelectionMode(QAbstractItemView.SelectionMode.SingleSelection)
        self.setEditTriggers(QAbstractItemView.EditTrigger.NoEditTriggers)
        self.setTextElideMode(Qt.TextElideMode.ElideRight)
        self.setFrameShape(QFrame.Shape.NoFrame)
        for header in (self.verticalHeader(), self.horizontalHeader()):
            assert header is not None
            header.setMinimumSectionSize(12)
            header.setHighlightSections(False)

    def show_model(self, model: QAbstractItemModel, widest: tuple[str, ...]) -> None:
        """Show a table model, with columns as wide as their texts."""
        self.setModel(model)
        across, down = self.horizontalHeader(), self.verticalHeader()
        assert across is not None
        assert down is not None
        across.setStretchLastSection(True)
        across.setResizeContentsPrecision(0)  # only the visible rows are measured
        across.setDefaultAlignment(Qt.AlignmentFlag.AlignLeft | Qt.AlignmentFlag.AlignVCenter)
        down.setSectionResizeMode(QHeaderView.ResizeMode.Fixed)
        down.hide()
        self._widest = widest
        self.fit()

    def show_as_links(self, column: int, widest: str) -> None:
        """Show a column whose texts can be clicked before all others."""
        across = self.horizontalHeader()
        assert across is not None
        across.moveSection(column, 0)
        self._links[column] = widest
        self.setMouseTracking(True)
        self.entered.connect(self._point_at)
        self.viewportEntered.connect(self.unsetCursor)
        self.fit()

    def _point_at(self, index: QModelIndex) -> None:
        is_link = index.column() in self._links and index.data()
        self.setCursor(Qt.CursorShape.PointingHandCursor if is_link else Qt.CursorShape.ArrowCursor)

    def fit(self) -> None:
        """Adapt rows and columns to the size of their texts."""
        metrics = self.fontMetrics()
        down = self.verticalHeader()
        assert down is not None
        down.setDefaultSectionSize(round(metrics.height() * _ROW))
        for column, text in (*enumerate(self._widest), *self._links.items()):
            self.setColumnWidth(column, metrics.horizontalAdvance(text) + metrics.height())
        self.setColumnWidth(len(self._widest), _LEAST_LAST * metrics.height())

    def resizeEvent(self, event: QResizeEvent | None) -> None:  # noqa: N802
        """In a narrow table, fit the columns to their present texts, so that the last is seen."""
        super().resizeEvent(event)
        across = self.horizontalHeader()
        assert across is not None
        modes = QHeaderView.ResizeMode
        is_narrow = self.width() < _NARROW * self.fontMetrics().height()
        mode = modes.ResizeToContents if is_narrow else modes.Interactive
        if self._widest and mode != across.sectionResizeMode(0):
            for column in (*range(len(self._widest)), *self._links):
                across.setSectionResizeMode(column, mode)
            self.fit()

    def changeEvent(self, event: QEvent | None) -> None:  # noqa: N802
        """Adapt the columns when the font changes."""
        super().changeEvent(event)
        if event is not None and event.type() == QEvent.Type.FontChange and self._widest:
            self.fit()

    def keyboardSearch(self, search: str | None) -> None:  # noqa: N802
        """Do nothing, because letters are keys of the window."""

    def keyPressEvent(self, event: QKeyEvent | None) -> None:  # noqa: N802
        """Handle keys that move in the table, and leave all others to the window."""
        model = self.model()
        if event is not None and event.key() in _ENDS and model is not None and model.rowCount():
            row = 0 if event.key() == Qt.Key.Key_Home else model.rowCount() - 1
            self.setCurrentIndex(model.index(row, 0))
        elif event is not None and event.text().isprintable() and event.text().strip():
            event.ignore()
        else:
            super().keyPressEvent(event)

    def on_select(self, call: Callable[[int], object]) -> None:
        """Register a function to call when a row is selected."""
        self._call = call

    def selectionChanged(  # noqa: N802
        self, selected: QItemSelection, deselected: QItemSelection
    ) -> None:
        """Call the registered function with the selected row."""
        super().selectionChanged(selected, deselected)
        rows = selected.indexes()
        if rows and self._call is not None:
            self._call(rows[0].row())

    def contextMenuEvent(self, event: QContextMenuEvent | None) -> None:  # noqa: N802
        """Open the menu of a row, if rows have one."""
        if event is not None and self.menu_of and (row := self.rowAt(event.pos().y())) >= 0:
            open_menu(self.menu_of(row), event.globalPos())

    def on_enter(self, call: Callable[[QModelIndex], object]) -> None:
        """Register a function to call for Shift+Return or a double click on a row."""
        self.activated.connect(call)
