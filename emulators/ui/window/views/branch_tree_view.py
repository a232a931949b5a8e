"""The History panel, which shows all branches of a run as a tree, and compares two of them."""

from __future__ import annotations

from PyQt6.QtCore import Qt
from PyQt6.QtGui import QColor, QFont
from PyQt6.QtWidgets import (
    QFrame,
    QHBoxLayout,
    QHeaderView,
    QTreeWidget,
    QTreeWidgetItem,
    QWidget,
)

from emulators.ui.window.model.comparison import RunComparison
from emulators.ui.window.model.session import Session
from emulators.ui.window.model.snapshot import NO_BRANCH, BranchView, Snapshot
from emulators.ui.window.views.branch_comparison import align_events
from emulators.ui.window.views.open_questions import HIDDEN_TEXT, has_pending_question
from emulators.ui.window.widgets.buttons import FlatButton
from emulators.ui.window.widgets.item_views import TallRows
from emulators.ui.window.widgets.qt_helpers import describe_widget
from emulators.ui.window.widgets.theme import MARGIN
from emulators.views.visualization.description import EventRow
from emulators.views.visualization.sentences import format_event_row

_RIGHT_MARGIN = 4

_TITLE_COLUMN = 0
_STEPS_COLUMN = 1
_LEFT_BRANCH_COLUMN = 0
_RIGHT_BRANCH_COLUMN = 1
_BRANCH_NUMBER_ROLE = Qt.ItemDataRole.UserRole


class HistoryView(QWidget):
    """Shows the tree of branches, and the events of two side by side.

    A click on a branch goes to its end.
    """

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.session = session
        self._branches: tuple[BranchView, ...] = ()
        self._current_branch = NO_BRANCH
        self._items_by_branch: dict[int, QTreeWidgetItem] = {}

        self.tree = self._create_tree(
            "History", "All branches; Shift+Return goes to the end of one"
        )
        self.tree.setHeaderLabels(["Branch", "Steps"])
        self.tree.setSelectionMode(QTreeWidget.SelectionMode.ExtendedSelection)

        self.compare_button = FlatButton(
            "Compare", "Select two branches to put them side by side", self
        )
        self.compare_button.setEnabled(False)
        self.comparison_list = self._create_tree(
            "Comparison", "Two branches side by side; differences are highlighted"
        )
        self.comparison_list.setRootIsDecorated(False)
        header = self.comparison_list.header()
        assert header is not None
        header.setSectionResizeMode(QHeaderView.ResizeMode.Stretch)
        self.comparison_list.hide()  # It appears when two branches are compared.

        self.setFocusProxy(self.tree)
        self._lay_out()
        self._connect_signals()

    def _create_tree(self, name: str, description: str) -> QTreeWidget:
        """Return a frameless tree with tall rows. The texts are for screen readers."""
        tree = QTreeWidget(self)
        describe_widget(tree, name, description)
        tree.setFrameShape(QFrame.Shape.NoFrame)
        tree.setUniformRowHeights(True)
        tree.setItemDelegate(TallRows(tree))
        return tree

    def _lay_out(self) -> None:
        layout = QHBoxLayout(self)
        layout.setContentsMargins(0, 0, _RIGHT_MARGIN, 0)
        layout.addWidget(self.tree, stretch=2)
        layout.addWidget(self.comparison_list, stretch=3)
        layout.addWidget(self.compare_button, alignment=Qt.AlignmentFlag.AlignTop)

    def _connect_signals(self) -> None:
        self.tree.itemClicked.connect(self._on_item_clicked)
        self.tree.itemActivated.connect(lambda item, column: self._go_to_branch(item))
        self.tree.itemSelectionChanged.connect(self._update_compare_button)
        self.compare_button.clicked.connect(self.compare)
        self.session.moved.connect(self._on_moved)
        self.session.compared.connect(self._show_comparison)

    # -- the tree

    def _on_moved(self, snapshot: Snapshot) -> None:
        """Update the tree. The items are kept while the branches are the same."""
        old_numbers = [branch.number for branch in self._branches]
        new_numbers = [branch.number for branch in snapshot.branches]
        if new_numbers != old_numbers:
            self._rebuild_tree(snapshot)
        self._branches = snapshot.branches
        self._current_branch = snapshot.branch
        self._update_item_texts(snapshot)
        self._update_compare_button()
        if has_pending_question(snapshot):  # A comparison might give away the answer.
            self.comparison_list.hide()

    def _rebuild_tree(self, snapshot: Snapshot) -> None:
        self.tree.clear()
        self._items_by_branch = {}
        for branch in snapshot.branches:
            parent_item = self._items_by_branch.get(branch.parent)
            item = QTreeWidgetItem(self.tree if parent_item is None else parent_item)
            item.setData(_TITLE_COLUMN, _BRANCH_NUMBER_ROLE, branch.number)
            self._items_by_branch[branch.number] = item
        self.tree.expandAll()

    def _update_item_texts(self, snapshot: Snapshot) -> None:
        """Label each branch, and mark the current one. Hide titles that might spoil a question."""
        hides_future = has_pending_question(snapshot)
        for branch in snapshot.branches:
            is_hidden = hides_future and branch.fork_step > snapshot.position
            title = HIDDEN_TEXT if is_hidden else branch.title
            is_current = branch.number == snapshot.branch
            bullet = "●" if is_current else "○"
            font = QFont()
            font.setBold(is_current)

            item = self._items_by_branch[branch.number]
            item.setText(_TITLE_COLUMN, f"{bullet} {title}")
            item.setText(_STEPS_COLUMN, f"{branch.fork_step} – {branch.steps}")
            item.setFont(_TITLE_COLUMN, font)
        title_width = self.tree.sizeHintForColumn(_TITLE_COLUMN) + 2 * MARGIN
        self.tree.setColumnWidth(_TITLE_COLUMN, title_width)

    def _on_item_clicked(self, item: QTreeWidgetItem, column: int) -> None:
        """Go to the branch, unless the user is selecting several in order to compare them."""
        if len(self.tree.selectedItems()) == 1:
            self._go_to_branch(item)

    def _go_to_branch(self, item: QTreeWidgetItem) -> None:
        number = _get_branch_number(item)
        if number == self._current_branch:
            return
        for branch in self._branches:
            if branch.number == number:
                self.session.request("go_to_branch", number, branch.steps)

    # -- the comparison

    def _update_compare_button(self) -> None:
        are_two_selected = len(self.tree.selectedItems()) == 2
        is_spoiler = has_pending_question(self.session.snapshot)
        self.compare_button.setEnabled(are_two_selected and not is_spoiler)

    def compare(self) -> None:
        """Ask the run for the events of the two selected branches, to show them side by side."""
        numbers = sorted(_get_branch_number(item) for item in self.tree.selectedItems())
        if len(numbers) == 2:
            self.session.request("compare", *numbers)

    def _show_comparison(self, comparison: RunComparison) -> None:
        """List the events of two branches, and scroll to the first that only one of them has."""
        highlight = QColor(self.session.theme.lit)
        event_list = self.comparison_list
        event_list.clear()
        event_list.setHeaderLabels([comparison.upper_title, comparison.lower_title])
        differing_items = []
        for left, right in align_events(comparison.upper_rows, comparison.lower_rows):
            item = QTreeWidgetItem(
                event_list, [_format_event_cell(left), _format_event_cell(right)]
            )
            if left is None or right is None:
                filled_column = _RIGHT_BRANCH_COLUMN if left is None else _LEFT_BRANCH_COLUMN
                item.setBackground(filled_column, highlight)
                differing_items.append(item)
        event_list.show()
        if differing_items:
            event_list.scrollToItem(differing_items[0])


def _get_branch_number(item: QTreeWidgetItem) -> int:
    return int(item.data(_TITLE_COLUMN, _BRANCH_NUMBER_ROLE))


def _format_event_cell(event: EventRow | None) -> str:
    return "" if event is None else f"{event.row}  {format_event_row(event)}"
