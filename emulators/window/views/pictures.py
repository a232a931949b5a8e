"""The two pictures of a run side by side: its devices, and the space-time diagram.

In the lecture view the devices are a table wherever that suffices. Then the two cards become one,
and each row of the table continues as a lane of the diagram.
"""

from __future__ import annotations

from collections.abc import Sequence

from PyQt6.QtCore import QMargins, QRectF, Qt
from PyQt6.QtGui import QPainter, QPaintEvent, QRegion, QResizeEvent
from PyQt6.QtWidgets import QWIDGETSIZE_MAX, QHBoxLayout, QSplitter, QWidget

from emulators.visualization.network.lane_table import LaneTable
from emulators.window.model.session import Session
from emulators.window.views.network_view import NetworkView
from emulators.window.views.spacetime_view import SpaceTimeView
from emulators.window.widgets.theme import pen

Shares = tuple[int, int]
"""The proportion of the widths of the network and the diagram."""
DEFAULT_WIDTHS: Shares = (6, 7)
EQUAL_WIDTHS: Shares = (1, 1)
WIDE_NETWORK_WIDTHS: Shares = (3, 2)

_HANDLE = 8
_PADDING = 4
_CORNER = 10
_LEAST_NETWORK_WIDTH = 160
_BESIDE_PANE = 0.88
"""A pane of text needs more width than the diagram, so beside one a table is this much narrower."""


class _JoinableCard(QWidget):
    """Sheet with round corners. While it is joined, it has no edge on the side of its `seam`."""

    def __init__(self, view: QWidget, seam: Qt.Edge) -> None:
        super().__init__()
        self._seam = seam
        self._overhang = QMargins()
        self._layout = QHBoxLayout(self)
        self._layout.addWidget(view)
        self.join(False)

    def join(self, on: bool) -> None:
        """Let the view reach the seam, or give it a margin all around."""
        left = _PADDING if on and self._seam == Qt.Edge.LeftEdge else 0
        right = _PADDING if on and self._seam == Qt.Edge.RightEdge else 0
        self._layout.setContentsMargins(_PADDING - left, _PADDING, _PADDING - right, _PADDING)
        self._overhang = QMargins(left, 0, right, 0) * _CORNER
        self.update()

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint the sheet, whose corners at a seam lie outside the widget."""
        sheet = QRectF(self.rect().marginsAdded(self._overhang)).adjusted(0.5, 0.5, -0.5, -0.5)
        with QPainter(self) as painter:
            painter.setRenderHint(QPainter.RenderHint.Antialiasing)
            painter.setPen(pen(self.palette().midlight().color()))
            painter.setBrush(self.palette().base())
            painter.drawRoundedRect(sheet, _CORNER, _CORNER)


class Pictures(QSplitter):
    """The card of the `devices` beside that of the `diagram`. A table `is_joined` with it.

    The diagram is at the top of a `column`, in which there is room for something below it.
    """

    def __init__(self, session: Session, network: NetworkView, spacetime: SpaceTimeView) -> None:
        super().__init__()
        self._network = network
        self._spacetime = spacetime
        self._is_lecture_view = False
        self._is_column_shared = False
        self._shares = DEFAULT_WIDTHS
        self.is_joined = False
        self.devices = _JoinableCard(network, Qt.Edge.RightEdge)
        self.diagram = _JoinableCard(spacetime, Qt.Edge.LeftEdge)
        self.column = QSplitter(Qt.Orientation.Vertical)
        divide(self.column, [self.diagram], [13])
        divide(self, [self.devices, self.column], DEFAULT_WIDTHS)
        network.laid_out.connect(self._follow_network)
        # The diagram has heard of these before, since it is older.
        session.compared.connect(lambda found: self._offer_table())
        session.moved.connect(lambda snapshot: self._offer_table())

    def show_lecture_view(self, on: bool) -> None:
        """Join a table with the diagram where the run allows it, or always show the network."""
        self._is_lecture_view = on
        self._network.opens_menu_at_once = on
        self._offer_table()

    def share_column(self, on: bool) -> None:
        """Say whether the diagram is lower than the devices, because something stands below it."""
        self._is_column_shared = on
        self._offer_table()

    def show_diagram(self, on: bool) -> None:
        """Show the diagram, or leave its column to other panes."""
        if on == self.diagram.isHidden():
            self.diagram.setVisible(on)
            self._offer_table()
            self._follow_network()

    def hide_grip(self) -> None:
        """Leave the gap between the cards empty, for a picture that nobody can drag."""
        if (handle := self.handle(1)) is not None:
            handle.setMask(QRegion(-1, -1, 1, 1))

    def share_width(self, shares: Shares) -> None:
        """Divide the width between network and diagram. The same shares leave it as it is."""
        if shares != self._shares:
            self._shares = shares
            self._apply_shares()

    def resizeEvent(self, event: QResizeEvent | None) -> None:  # noqa: N802
        """Fit the table to the new width."""
        super().resizeEvent(event)
        self._offer_table()

    def _offer_table(self) -> None:
        if not self._is_lecture_view:
            self._network.offer_table(None)
        elif self._spacetime.is_comparing or self._is_column_shared:
            self._network.offer_table(0)  # These lanes cannot continue the rows of a table.
        elif self.diagram.isHidden():
            self._network.offer_table(round(_BESIDE_PANE * self.width()))
        else:
            self._network.offer_table(self.width() - 2 * _PADDING)

    def _apply_shares(self) -> None:
        if not self._network.shows_table:
            self.setSizes([1000 * share for share in self._shares])

    def _follow_network(self) -> None:
        """Give a table its width and the diagram its lanes, or part the cards again."""
        picture = self._network.picture
        em = self._network.em
        is_joined = isinstance(picture, LaneTable) and not self.diagram.isHidden()
        if is_joined != self.is_joined:
            self._join(is_joined)
        if isinstance(picture, LaneTable):
            lanes = {device: em * center.y for device, center in enumerate(picture.centers)}
            self._spacetime.align_lanes(lanes)
            self._fix_width(round(em * picture.width) + (1 if is_joined else 2) * _PADDING)
        else:
            self._spacetime.align_lanes(None)
            self._free_width()

    def _fix_width(self, width: int) -> None:
        if width != self.devices.maximumWidth():
            self._network.setMinimumWidth(0)
            self.devices.setFixedWidth(width)
            self.setSizes([width, self.width() - width])

    def _free_width(self) -> None:
        if self.devices.maximumWidth() != QWIDGETSIZE_MAX:
            self.devices.setMaximumWidth(QWIDGETSIZE_MAX)
            self.devices.setMinimumWidth(0)
            self._network.setMinimumWidth(_LEAST_NETWORK_WIDTH)
            self._apply_shares()

    def _join(self, on: bool) -> None:
        self.is_joined = on
        self.devices.join(on)
        self.diagram.join(on)
        self.setHandleWidth(0 if on else _HANDLE)
        if (handle := self.handle(1)) is not None:
            handle.setEnabled(not on)
            handle.setAttribute(Qt.WidgetAttribute.WA_TransparentForMouseEvents, on)


def divide(splitter: QSplitter, widgets: Sequence[QWidget], shares: Sequence[int]) -> None:
    """Divide the space of a splitter among widgets, in proportion to `shares`."""
    for number, (widget, share) in enumerate(zip(widgets, shares, strict=True)):
        splitter.addWidget(widget)
        splitter.setStretchFactor(number, share)
    splitter.setSizes([1000 * share for share in shares])
    splitter.setHandleWidth(_HANDLE)
    splitter.setChildrenCollapsible(False)
