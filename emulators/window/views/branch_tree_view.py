"""View of all branches of a run as a tree; a click moves to a step."""

from __future__ import annotations

from collections.abc import Sequence
from difflib import SequenceMatcher
from itertools import takewhile

from PyQt6.QtCore import QSize, Qt
from PyQt6.QtGui import QColor, QFont, QPainter, QPixmap, QResizeEvent, QShowEvent
from PyQt6.QtWidgets import (
    QFrame,
    QHBoxLayout,
    QHeaderView,
    QLabel,
    QSizePolicy,
    QTreeWidget,
    QTreeWidgetItem,
    QWidget,
)

from emulators.visualization.description import EventRow
from emulators.visualization.network.board import BoardBuilder
from emulators.visualization.network.layout import NetworkPicture
from emulators.visualization.network.link_layout import Flight
from emulators.visualization.network.pills import Pill
from emulators.visualization.sentences import format_event_row
from emulators.window.model.session import Session
from emulators.window.model.snapshot import BranchView, Snapshot
from emulators.window.views.network_canvas import paint_pieces
from emulators.window.views.open_questions import HIDDEN, has_pending_question
from emulators.window.widgets.basic import FlatButton, describe_widget
from emulators.window.widgets.item_views import TallRows
from emulators.window.widgets.theme import MARGIN, Theme

_MINIATURE = QSize(260, 170)
_WIDTH_FOR_MINIATURE = 700
_ACROSS = 26
"""The width of a miniature, in letters."""
_ROLE = Qt.ItemDataRole.UserRole
Pair = tuple[EventRow | None, EventRow | None]
"""Line of a comparison: the event of each branch, or of only one."""


class HistoryView(QWidget):
    """Tree of all branches, with a small picture of one, and a comparison of two."""

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self.session = session
        self._shown: tuple[BranchView, ...] = ()
        self._here = 0
        self.tree = QTreeWidget(self)
        describe_widget(self.tree, "History", "All branches; Shift+Return goes to the end of one")
        self.tree.setHeaderLabels(["Branch", "Steps"])
        self.tree.setSelectionMode(QTreeWidget.SelectionMode.ExtendedSelection)
        self.tree.setMouseTracking(True)
        self.tree.setFrameShape(QFrame.Shape.NoFrame)
        self.tree.setUniformRowHeights(True)
        self.tree.setItemDelegate(TallRows(self.tree))
        self.miniature = QLabel(self)
        self.miniature.setFixedWidth(_MINIATURE.width())
        self.miniature.setSizePolicy(QSizePolicy.Policy.Fixed, QSizePolicy.Policy.Ignored)
        self.miniature.setAlignment(Qt.AlignmentFlag.AlignCenter)
        self.miniature.setAccessibleName("Miniature")
        self.miniature.setAccessibleDescription("The last view of the branch under the pointer")
        self.button = FlatButton("Compare", "Select two branches to put them side by side", self)
        self.button.setEnabled(False)
        self.pairs = QTreeWidget(self)
        self.pairs.setAccessibleName("Comparison")
        self.pairs.setAccessibleDescription(
            "Two branches side by side; differences are highlighted"
        )
        self.pairs.setRootIsDecorated(False)
        self.pairs.setUniformRowHeights(True)
        self.pairs.setItemDelegate(TallRows(self.pairs))
        header = self.pairs.header()
        assert header is not None
        header.setSectionResizeMode(QHeaderView.ResizeMode.Stretch)
        self.pairs.setFrameShape(QFrame.Shape.NoFrame)
        self.pairs.hide()
        self.setFocusProxy(self.tree)
        self._lay_out()
        self.tree.itemEntered.connect(lambda item, column: self.show_miniature(item.data(0, _ROLE)))
        self.tree.itemClicked.connect(self._on_click)
        self.tree.itemActivated.connect(lambda item, column: self._travel(item))
        self.tree.currentItemChanged.connect(self._on_current)
        self.tree.itemSelectionChanged.connect(self._enable_comparison)
        self.button.clicked.connect(self.compare)
        session.moved.connect(self._on_moved)
        session.compared.connect(self._on_compared)
        session.theme_changed.connect(lambda theme: self.show_miniature(self._here))

    def _lay_out(self) -> None:
        layout = QHBoxLayout(self)
        layout.setContentsMargins(0, 0, 4, 0)
        layout.addWidget(self.tree, 2)
        layout.addWidget(self.pairs, 3)
        layout.addWidget(self.button, 0, Qt.AlignmentFlag.AlignTop)
        layout.addWidget(self.miniature)

    # -- the tree

    def _on_moved(self, snapshot: Snapshot) -> None:
        if tuple(one.number for one in snapshot.branches) != tuple(
            one.number for one in self._shown
        ):
            self._build(snapshot)
        self._shown, self._here = snapshot.branches, snapshot.branch
        self._label(snapshot)
        self._enable_comparison()
        if has_pending_question(snapshot):
            self.pairs.hide()
        if self.isVisible():
            self.show_miniature(snapshot.branch)

    def _build(self, snapshot: Snapshot) -> None:
        self.tree.clear()
        self._items: dict[int, QTreeWidgetItem] = {}
        for branch in snapshot.branches:
            parent = self._items.get(branch.parent)
            item = QTreeWidgetItem(self.tree if parent is None else parent)
            item.setData(0, _ROLE, branch.number)
            self._items[branch.number] = item
        self.tree.expandAll()

    def _label(self, snapshot: Snapshot) -> None:
        keeps_secrets = has_pending_question(snapshot)
        for branch in snapshot.branches:
            item = self._items[branch.number]
            is_later = branch.fork_step > snapshot.position
            title = HIDDEN if keeps_secrets and is_later else branch.title
            here = branch.number == snapshot.branch
            item.setText(0, ("● " if here else "○ ") + title)
            item.setText(1, f"{branch.fork_step} – {branch.steps}")
            font = QFont()
            font.setBold(here)
            item.setFont(0, font)
        self.tree.setColumnWidth(0, self.tree.sizeHintForColumn(0) + 2 * MARGIN)

    def _on_click(self, item: QTreeWidgetItem, column: int) -> None:
        if len(self.tree.selectedItems()) == 1:
            self._travel(item)

    def showEvent(self, event: QShowEvent | None) -> None:  # noqa: N802
        """Update the picture of the present branch when the view appears."""
        self.show_miniature(self._here)
        super().showEvent(event)

    def resizeEvent(self, event: QResizeEvent | None) -> None:  # noqa: N802
        """Fit the small picture into the new height, or leave a narrow view to the tree."""
        super().resizeEvent(event)
        self.miniature.setVisible(self.width() >= _WIDTH_FOR_MINIATURE)
        self.show_miniature(self._here)

    def _on_current(self, item: QTreeWidgetItem | None, before: QTreeWidgetItem | None) -> None:
        if item is not None:
            self.show_miniature(item.data(0, _ROLE))

    def _travel(self, item: QTreeWidgetItem) -> None:
        number = item.data(0, _ROLE)
        for branch in self._shown:
            if branch.number == number and number != self._here:
                self.session.request("go_to_branch", number, branch.steps)

    def show_miniature(self, number: int) -> None:
        """Show a small picture of the last known state of a branch."""
        snapshot = self.session.miniatures.get(number)
        is_secret = number != self._here and has_pending_question(self.session.snapshot)
        if snapshot is None or is_secret:
            self.miniature.clear()
            return
        size = _MINIATURE.scaled(
            _MINIATURE.boundedTo(self.size()), Qt.AspectRatioMode.KeepAspectRatio
        )
        self.miniature.setPixmap(miniature(snapshot, self.session.theme, self.font(), size))

    # -- comparing

    def _enable_comparison(self) -> None:
        has_two = len(self.tree.selectedItems()) == 2
        self.button.setEnabled(has_two and not has_pending_question(self.session.snapshot))

    def compare(self) -> None:
        """Show the events of the two selected branches side by side."""
        numbers = sorted(item.data(0, _ROLE) for item in self.tree.selectedItems())
        if len(numbers) == 2:
            self.session.request("compare", *numbers)

    def _on_compared(
        self, found: tuple[str, str, tuple[EventRow, ...], tuple[EventRow, ...]]
    ) -> None:
        one, other, left, right = found
        theme = self.session.theme
        mark = QColor(theme.lit)
        self.pairs.clear()
        self.pairs.setHeaderLabels([one, other])
        first = None
        for pair in align_events(left, right):
            item = QTreeWidgetItem(self.pairs, list(map(_words, pair)))
            if None in pair:
                first = first or item
                item.setBackground(pair.index(None) ^ 1, mark)
        self.pairs.show()
        if first is not None:
            self.pairs.scrollToItem(first)


def _words(event: EventRow | None) -> str:
    return "" if event is None else f"{event.row}  {format_event_row(event)}"


def miniature(snapshot: Snapshot, theme: Theme, font: QFont, size: QSize = _MINIATURE) -> QPixmap:
    """Return a small picture of the network for a snapshot."""
    pixmap = QPixmap(size)
    pixmap.fill(QColor(theme.surface))
    em = size.width() / _ACROSS
    board = BoardBuilder().build(snapshot.step, (), len(snapshot.waiting))
    flights = [Flight(message.source, message.destination, 0) for message in snapshot.waiting]
    picture = NetworkPicture(board, (_ACROSS, size.height() / em), flights, lambda row: Pill())
    with QPainter(pixmap) as painter:
        paint_pieces(painter, picture.pieces, theme, font, em)
    return pixmap


_MOST_ALIGNED = 2000


def align_events(left: Sequence[EventRow], right: Sequence[EventRow]) -> list[Pair]:
    """Pair the equal events of two branches, in order, to show them side by side.

    Equal is all but the time and the number of the message.
    """
    a, b = (
        [(row.kind, row.device, format_event_row(row)) for row in rows] for rows in (left, right)
    )
    same = sum(1 for _ in takewhile(lambda pair: pair[0] == pair[1], zip(a, b, strict=False)))
    until = same + _MOST_ALIGNED
    pairs: list[Pair] = list(zip(left[:same], right, strict=False))
    matcher = SequenceMatcher(None, a[same:until], b[same:until], autojunk=False)
    for kind, start, end, other, last in matcher.get_opcodes():
        one, two = left[same + start : same + end], right[same + other : same + last]
        if kind == "equal":
            pairs += zip(one, two, strict=True)
        else:
            pairs += [(row, None) for row in one] + [(None, row) for row in two]
    rest = [(row, None) for row in left[until:]] + [(None, row) for row in right[until:]]
    return pairs + rest
