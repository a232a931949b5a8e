"""Arranges the two pictures of a run: its devices, and the space-time diagram.

Each picture lies on a card. The devices are shown as a table where possible.
Then the two cards are joined, and each row of the table continues as a lane of the diagram.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from PyQt6.QtCore import Qt, pyqtSlot
from PyQt6.QtGui import QRegion, QResizeEvent
from PyQt6.QtWidgets import QWIDGETSIZE_MAX, QSplitter, QSplitterHandle, QWidget

from emulators.ui.window.model.session import Session
from emulators.ui.window.views.network_canvas import MIN_NETWORK_SIZE
from emulators.ui.window.views.network_view import NetworkView
from emulators.ui.window.views.spacetime_view import SpaceTimeView
from emulators.ui.window.widgets.containers import CARD_PADDING, Card
from emulators.views.visualization.network.lane_table import MAX_WIDTH_SHARE, LaneTable


class WidthShares(NamedTuple):
    """The ratio of the widths of the two pictures."""

    network: int
    diagram: int


EQUAL_WIDTHS = WidthShares(network=1, diagram=1)
WIDE_NETWORK_WIDTHS = WidthShares(network=3, diagram=2)

# These are in pixels.
_HANDLE_WIDTH = 8
_PIXELS_PER_SHARE = 1000

_MIN_SIDE_BY_SIDE_WIDTH = 800
"""With less, a network goes above the diagram, if they have `_MIN_STACKED_HEIGHT`."""
_MIN_STACKED_HEIGHT = 350
_MIN_LANES_WIDTH = 175
_MIN_TABLE_CARD_WIDTH = 720
"""In a narrower card, a table may be as wide as in this one, as long as the lanes have room."""


class Pictures(QSplitter):
    """Holds the card of the `devices`, and beside or below it that of the `diagram`."""

    def __init__(self, session: Session, network: NetworkView, spacetime: SpaceTimeView) -> None:
        super().__init__()
        self._network = network
        self._spacetime = spacetime
        self._allows_table = True
        self._width_shares = EQUAL_WIDTHS
        self.is_joined = False

        self.devices = Card(network)
        self.diagram = Card(spacetime)
        fill_splitter(self, {self.devices: 1, self.diagram: 1})

        network.laid_out.connect(self._adapt_to_network)
        # This is queued because the network is also laid out while the splitter resizes it.
        network.laid_out.connect(self._update_orientation, Qt.ConnectionType.QueuedConnection)
        # The diagram was connected earlier, so by then it knows whether it shows a comparison.
        session.compared.connect(self._update_table_width)
        session.moved.connect(self._update_table_width)

    @property
    def _handle(self) -> QSplitterHandle:
        """The handle between the two cards."""
        handle = self.handle(self.indexOf(self.diagram))
        assert handle is not None
        return handle

    def allow_table(self, on: bool) -> None:
        """Choose whether a table may take the place of the network."""
        self._allows_table = on
        self._update_table_width()

    def show_diagram(self, on: bool) -> None:
        """Show the diagram, or hide it and leave all the room to the devices."""
        is_shown = not self.diagram.isHidden()
        if on != is_shown:
            self.diagram.setVisible(on)
            self._update_table_width()
            self._adapt_to_network()

    def hide_grip(self) -> None:
        """Leave the gap between the cards blank, as an exported picture needs it."""
        # An empty mask would mean no mask, so use a pixel outside the handle.
        self._handle.setMask(QRegion(-1, -1, 1, 1))

    def share_width(self, shares: WidthShares) -> None:
        """Divide the width between the pictures. Repeating a ratio keeps the user's adjustment."""
        if shares != self._width_shares:
            self._width_shares = shares
            self._apply_width_shares()

    def resizeEvent(self, event: QResizeEvent | None) -> None:  # noqa: N802
        """Fit the table to the new width."""
        super().resizeEvent(event)
        self._update_table_width()

    # -- dividing the space

    def _update_table_width(self) -> None:
        """Tell the network view whether it may show a table, and in how wide a card."""
        if not self._allows_table:
            card_width = None
        elif self._spacetime.is_comparing:
            card_width = 0  # These lanes cannot continue the rows of a table, so none may fit.
        elif self.diagram.isHidden():
            card_width = round((self.width() - 2 * CARD_PADDING) / MAX_WIDTH_SHARE)
        else:
            widest_card = round((self.width() - _MIN_LANES_WIDTH) / MAX_WIDTH_SHARE)
            card_width = max(
                self.width() - 2 * CARD_PADDING, min(_MIN_TABLE_CARD_WIDTH, widest_card)
            )
        self._network.allow_table(card_width)

    @pyqtSlot()
    def _update_orientation(self) -> None:
        """Put the network above the diagram if the space is narrow, and otherwise beside it."""
        # A table that does not fit now needs the whole height in order to come back.
        is_upright = self.width() < _MIN_SIDE_BY_SIDE_WIDTH and self.height() >= _MIN_STACKED_HEIGHT
        is_stacked = is_upright and self._network.lane_board is None
        orientation = Qt.Orientation.Vertical if is_stacked else Qt.Orientation.Horizontal
        if orientation != self.orientation():
            self.setOrientation(orientation)
            self._apply_width_shares()

    def _apply_width_shares(self) -> None:
        if self.is_joined:  # A table has a fixed width.
            width = self.devices.maximumWidth()
            self.setSizes([width, self.width() - width])
        else:
            set_splitter_shares(self, self._width_shares)

    # -- joining the cards

    def _adapt_to_network(self) -> None:
        """Join the cards and align the diagram's lanes with a table, or undo that without one."""
        picture = self._network.picture
        em = self._network.em
        is_joined = self._network.shows_table and not self.diagram.isHidden()
        if is_joined != self.is_joined:
            self._set_joined(is_joined)

        if is_joined and isinstance(picture, LaneTable):
            lane_ys = {device: em * center.y for device, center in enumerate(picture.centers)}
            self._spacetime.align_lanes(lane_ys)
            self._lock_devices_width(round(em * picture.width) + CARD_PADDING)
        else:
            self._spacetime.align_lanes(None)
            self._unlock_devices_width()

    def _set_joined(self, is_joined: bool) -> None:
        """Make the two cards look like one, without a handle between them, or separate them."""
        self.is_joined = is_joined
        self.devices.join_at(Qt.Edge.RightEdge if is_joined else None)
        self.diagram.join_at(Qt.Edge.LeftEdge if is_joined else None)
        self.setHandleWidth(0 if is_joined else _HANDLE_WIDTH)
        self._handle.setEnabled(not is_joined)
        self._handle.setAttribute(Qt.WidgetAttribute.WA_TransparentForMouseEvents, is_joined)

    def _lock_devices_width(self, width: int) -> None:
        """Give the card of the devices a fixed width, and the rest to the diagram."""
        if width != self.devices.maximumWidth():
            self._network.setMinimumWidth(0)
            self.devices.setFixedWidth(width)
            self._apply_width_shares()

    def _unlock_devices_width(self) -> None:
        """Let the card of the devices be resized again, if its width is fixed."""
        if self.devices.maximumWidth() != QWIDGETSIZE_MAX:
            self.devices.setMaximumWidth(QWIDGETSIZE_MAX)
            self.devices.setMinimumWidth(0)
            self._network.setMinimumWidth(MIN_NETWORK_SIZE.width())
            self._apply_width_shares()


def fill_splitter(splitter: QSplitter, shares: Mapping[QWidget, int]) -> None:
    """Put widgets into a splitter, and divide its space in proportion to their shares."""
    for index, (widget, share) in enumerate(shares.items()):
        splitter.addWidget(widget)
        splitter.setStretchFactor(index, share)
    set_splitter_shares(splitter, list(shares.values()))
    splitter.setHandleWidth(_HANDLE_WIDTH)
    splitter.setChildrenCollapsible(False)


def set_splitter_shares(splitter: QSplitter, shares: Sequence[int]) -> None:
    """Resize the widgets of a splitter in proportion to `shares`."""
    # Qt scales the sizes to fit, but first raises any that is below its widget's minimum.
    splitter.setSizes([_PIXELS_PER_SHARE * share for share in shares])
