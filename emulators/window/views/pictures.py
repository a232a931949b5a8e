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
USUAL: Shares = (6, 7)
EQUAL: Shares = (1, 1)
WIDE_NETWORK: Shares = (3, 2)

_HANDLE, _PADDING, _CORNER = 8, 4, 10
_LEAST_NETWORK_WIDTH = 160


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
    """The network beside the `diagram`, or a table that `is_joined` with it.

    The diagram is at the top of a `column`, in which there is room for something below it.
    """

    def __init__(self, session: Session, network: NetworkView, spacetime: SpaceTimeView) -> None:
        super().__init__()
        self._network, self._spacetime = network, spacetime
        self._is_lecture_view = False
        self._shares = USUAL
        self.is_joined = False
        self._devices = _JoinableCard(network, Qt.Edge.RightEdge)
        self.diagram = _JoinableCard(spacetime, Qt.Edge.LeftEdge)
        self.column = QSplitter(Qt.Orientation.Vertical)
        divide(self.column, [self.diagram], [13])
        divide(self, [self._devices, self.column], USUAL)
        network.laid_out.connect(self._follow_network)
        # The diagram has heard of these before, since it is older.
        session.compared.connect(lambda found: self._offer_table())
        session.moved.connect(lambda snapshot: self._offer_table())

    def show_lecture_view(self, on: bool) -> None:
        """Join a table with the diagram where the run allows it, or always show the network."""
        self._is_lecture_view = on
        self._network.opens_menu_at_once = on
        self._offer_table()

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
        # Two branches lie above each other, so their lanes cannot continue the rows.
        allows_table = self._is_lecture_view and not self._spacetime.is_comparing
        self._network.offer_table(self.width() - 2 * _PADDING if allows_table else None)

    def _apply_shares(self) -> None:
        if not self.is_joined:
            self.setSizes([1000 * share for share in self._shares])

    def _follow_network(self) -> None:
        """Give a table its width and the diagram its lanes, or part the cards again."""
        picture, em = self._network.picture, self._network.em
        if not isinstance(picture, LaneTable):
            self._spacetime.align_lanes(None)
            if self.is_joined:
                self._join(False)
                self._network.setMinimumWidth(_LEAST_NETWORK_WIDTH)
                self._devices.setMinimumWidth(0)
                self._devices.setMaximumWidth(QWIDGETSIZE_MAX)
                self._apply_shares()
            return
        self._spacetime.align_lanes({index: em * y for index, (_, y) in enumerate(picture.centers)})
        if not self.is_joined:
            self._join(True)
            self._network.setMinimumWidth(0)
        width = round(em * picture.width) + _PADDING
        if width != self._devices.maximumWidth():
            self._devices.setFixedWidth(width)
            self.setSizes([width, self.width() - width])

    def _join(self, on: bool) -> None:
        self.is_joined = on
        self._devices.join(on)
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
