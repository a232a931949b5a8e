"""Arranges the two pictures of a run side by side: its devices, and the space-time diagram.

Each picture lies on a card. In the lecture view, the devices are shown as a table where possible.
Then the two cards are joined, and each row of the table continues as a lane of the diagram.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from PyQt6.QtCore import QMargins, Qt
from PyQt6.QtGui import QPaintEvent, QRegion, QResizeEvent
from PyQt6.QtWidgets import QWIDGETSIZE_MAX, QHBoxLayout, QSplitter, QSplitterHandle, QWidget

from emulators.visualization.network.lane_table import LaneTable
from emulators.window.model.session import Session
from emulators.window.views.network_canvas import MIN_NETWORK_SIZE
from emulators.window.views.network_view import NetworkView
from emulators.window.views.spacetime_view import SpaceTimeView
from emulators.window.widgets.containers import paint_card


class WidthShares(NamedTuple):
    """The ratio of the widths of the two pictures."""

    network: int
    diagram: int


DEFAULT_WIDTHS = WidthShares(network=6, diagram=7)
EQUAL_WIDTHS = WidthShares(network=1, diagram=1)
WIDE_NETWORK_WIDTHS = WidthShares(network=3, diagram=2)
DIAGRAM_HEIGHT_SHARE = 13
PANE_HEIGHT_SHARE = 7
"""With `DIAGRAM_HEIGHT_SHARE`, the ratio in which a pane and the diagram share their column."""

# These are in pixels.
_HANDLE_WIDTH = 8
_CARD_PADDING = 4
_SEAM_OVERHANG = 40
_PIXELS_PER_SHARE = 1000

_WIDTH_SCALE_BESIDE_PANE = 0.88
"""A pane of text needs more width than the diagram, so a table beside one is offered less."""


class _JoinableCard(QWidget):
    """A card with round corners. While it is joined, it has no border at the edge `seam`."""

    def __init__(self, view: QWidget, seam: Qt.Edge) -> None:
        super().__init__()
        self._seam = seam
        self._overhang = QMargins()
        self._layout = QHBoxLayout(self)
        self._layout.addWidget(view)
        self.set_joined(False)

    def set_joined(self, is_joined: bool) -> None:
        """Let the view reach the seam, or give it padding all around."""
        padding = QMargins(_CARD_PADDING, _CARD_PADDING, _CARD_PADDING, _CARD_PADDING)
        self._overhang = QMargins()
        if is_joined and self._seam == Qt.Edge.LeftEdge:
            padding.setLeft(0)
            self._overhang.setLeft(_SEAM_OVERHANG)
        elif is_joined:
            padding.setRight(0)
            self._overhang.setRight(_SEAM_OVERHANG)
        self._layout.setContentsMargins(padding)
        self.update()

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint the card. At a seam it overhangs the widget, so that its corners are clipped."""
        paint_card(self, self.rect().marginsAdded(self._overhang))


class Pictures(QSplitter):
    """Holds the card of the `devices` on the left, and that of the `diagram` on the right.

    The diagram is at the top of a `column`, to which other panes can be added.
    """

    def __init__(self, session: Session, network: NetworkView, spacetime: SpaceTimeView) -> None:
        super().__init__()
        self._network = network
        self._spacetime = spacetime
        self._is_lecture_view = False
        self._is_column_shared = False
        self._width_shares = DEFAULT_WIDTHS
        self.is_joined = False

        self.devices = _JoinableCard(network, seam=Qt.Edge.RightEdge)
        self.diagram = _JoinableCard(spacetime, seam=Qt.Edge.LeftEdge)
        self.column = QSplitter(Qt.Orientation.Vertical)
        fill_splitter(self.column, {self.diagram: DIAGRAM_HEIGHT_SHARE})
        fill_splitter(
            self, {self.devices: DEFAULT_WIDTHS.network, self.column: DEFAULT_WIDTHS.diagram}
        )

        network.laid_out.connect(self._adapt_to_network)
        # The diagram was connected earlier, so by then it knows whether it shows a comparison.
        session.compared.connect(lambda comparison: self._update_table_width())
        session.moved.connect(lambda snapshot: self._update_table_width())

    @property
    def _handle(self) -> QSplitterHandle:
        """The handle between the two cards."""
        handle = self.handle(self.indexOf(self.column))
        assert handle is not None
        return handle

    def show_lecture_view(self, on: bool) -> None:
        """Switch the lecture view on or off. Only there can the devices be shown as a table."""
        self._is_lecture_view = on
        self._network.opens_menu_at_once = on
        self._update_table_width()

    def set_column_shared(self, is_shared: bool) -> None:
        """Note whether a pane below the diagram makes it shorter than the card of the devices."""
        self._is_column_shared = is_shared
        self._update_table_width()

    def show_diagram(self, on: bool) -> None:
        """Show the diagram, or hide it and leave its column to other panes."""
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

    def _update_table_width(self) -> None:
        """Tell the network view whether it may show a table, and in how wide a card."""
        if not self._is_lecture_view:
            card_width = None
        elif self._spacetime.is_comparing or self._is_column_shared:
            card_width = 0  # These lanes cannot continue the rows of a table, so none may fit.
        elif self.diagram.isHidden():
            card_width = round(_WIDTH_SCALE_BESIDE_PANE * self.width())
        else:
            card_width = self.width() - 2 * _CARD_PADDING
        self._network.allow_table(card_width)

    def _apply_width_shares(self) -> None:
        if not self._network.shows_table:  # A table has a fixed width.
            set_splitter_shares(self, self._width_shares)

    def _adapt_to_network(self) -> None:
        """Join the cards and align the diagram's lanes with a table, or undo that without one."""
        picture = self._network.picture
        em = self._network.em
        is_joined = self._network.shows_table and not self.diagram.isHidden()
        if is_joined != self.is_joined:
            self._set_joined(is_joined)

        if isinstance(picture, LaneTable):
            lane_ys = {device: em * center.y for device, center in enumerate(picture.centers)}
            self._spacetime.align_lanes(lane_ys)
            padding = _CARD_PADDING if is_joined else 2 * _CARD_PADDING
            self._lock_devices_width(round(em * picture.width) + padding)
        else:
            self._spacetime.align_lanes(None)
            self._unlock_devices_width()

    def _lock_devices_width(self, width: int) -> None:
        """Give the card of the devices a fixed width, and the rest to the diagram."""
        if width != self.devices.maximumWidth():
            self._network.setMinimumWidth(0)
            self.devices.setFixedWidth(width)
            self.setSizes([width, self.width() - width])

    def _unlock_devices_width(self) -> None:
        """Let the card of the devices be resized again, if its width is fixed."""
        if self.devices.maximumWidth() != QWIDGETSIZE_MAX:
            self.devices.setMaximumWidth(QWIDGETSIZE_MAX)
            self.devices.setMinimumWidth(0)
            self._network.setMinimumWidth(MIN_NETWORK_SIZE.width())
            self._apply_width_shares()

    def _set_joined(self, is_joined: bool) -> None:
        """Make the two cards look like one, without a handle between them, or separate them."""
        self.is_joined = is_joined
        self.devices.set_joined(is_joined)
        self.diagram.set_joined(is_joined)
        self.setHandleWidth(0 if is_joined else _HANDLE_WIDTH)
        self._handle.setEnabled(not is_joined)
        self._handle.setAttribute(Qt.WidgetAttribute.WA_TransparentForMouseEvents, is_joined)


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
