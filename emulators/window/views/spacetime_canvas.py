"""Canvas of the space-time diagram: paints it, scrolls, zooms, and follows the newest event."""

from __future__ import annotations

import math
from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING, cast

from PyQt6.QtCore import QRectF, Qt
from PyQt6.QtGui import (
    QFocusEvent,
    QPainter,
    QPaintEvent,
    QResizeEvent,
)
from PyQt6.QtWidgets import QAbstractScrollArea, QFrame, QScrollBar, QWidget

from emulators.visualization.causes import build_relation_lookup, find_acting_device
from emulators.visualization.description import EventRow, Step
from emulators.visualization.diagram.axis import MAX_ZOOM, ScrollingAxis
from emulators.visualization.diagram.grid import Grid, Viewport, build_grid, find_failure_focus
from emulators.visualization.diagram.layout import Diagram, DiagramChoices
from emulators.visualization.history import EventIndex
from emulators.visualization.network.layout import choose_font_size
from emulators.visualization.sentences import collect_device_names, format_event_row
from emulators.window.views.branch_comparison import BranchComparison
from emulators.window.widgets.basic import describe_widget
from emulators.window.widgets.painting import CachedLayer, paint
from emulators.window.widgets.theme import LEAST_TYPE, color, pen

if TYPE_CHECKING:
    from emulators.window.model.session import Session
    from emulators.window.model.snapshot import Snapshot

_MIN_ZOOM = 0.000_001
_LEAST_WIDTH = 29.0
"""The width, in sizes of the letters, that has room for some events."""
CLOCKS = ("none", "lamport", "vector")
MOST_IN_VECTOR = 64
"""With more devices a vector clock says nothing to anybody."""
_FOCUS_WIDTH = 3
_ABOUT = "A lane for each device, an arrow for each message"


class SpaceTimeCanvas(QAbstractScrollArea):
    """Shows a part of the space-time diagram. `picture` is what it has painted last."""

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self._session = session
        self.surface = cast("QWidget", self.viewport())
        self._across = cast("QScrollBar", self.horizontalScrollBar())
        self._zoom = 1.0
        self._column_pixels = 1.0
        self._is_unfolded = False
        self._lane_ys: Mapping[int, float] | None = None
        self.follow = True
        self._is_scrolled = False
        """Whether the user has scrolled since the run last moved."""
        self._shows_focus = False
        self._relation: Callable[[int], str] | None = None
        self._show = "none"
        self.picture: Diagram | None = None
        self._mesh = CachedLayer()
        self._comparison: BranchComparison | None = None
        self._compared_at = (0, 0)
        describe_widget(self, "Space-time diagram", _ABOUT)
        self.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        self.setVerticalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        self.setFrameShape(QFrame.Shape.NoFrame)
        self.setFocusPolicy(Qt.FocusPolicy.StrongFocus)
        self.setMinimumSize(160, 120)
        self.surface.setAutoFillBackground(False)
        self._across.valueChanged.connect(self._scrolled)
        session.moved.connect(self._on_moved)
        session.compared.connect(self.compare)
        session.selected.connect(self._selected)
        session.device_selected.connect(lambda device: self._set_range())
        session.message_selected.connect(lambda serial: self._repaint())
        session.filter_changed.connect(lambda stops: self._repaint())
        session.theme_changed.connect(lambda theme: self._set_range())

    @property
    def _history(self) -> EventIndex:
        return self._session.history

    @property
    def _step(self) -> Step:
        snapshot = self._session.snapshot
        return Step(0, 0) if snapshot is None else snapshot.step

    @property
    def em(self) -> float:
        """The size of the letters in pixels. A narrow diagram keeps the usual ones in a hall."""
        wanted = LEAST_TYPE * self._session.theme.font_scale
        least = max(LEAST_TYPE, min(wanted, self.surface.width() / _LEAST_WIDTH))
        return choose_font_size(self.surface.width(), self.surface.height(), least)

    def _on_moved(self, snapshot: Snapshot) -> None:
        if (snapshot.branch, snapshot.position) != self._compared_at:
            self._comparison = None
        self._is_scrolled = False
        if self._is_unfolded and not find_failure_focus(snapshot.step):
            self._is_unfolded = False
            self.follow = True
        self._relation = build_relation_lookup(self._history, self._session.selected_row)
        self._set_range()

    def _selected(self, row: int) -> None:
        self._relation = build_relation_lookup(self._history, row)
        if row >= 0 and not self.grid().axis.is_in_view(row):
            self._is_unfolded = bool(find_failure_focus(self._step))
            self._set_range()
            self._bring_into_sight(row)
        self.setAccessibleDescription(self.event_text(row) if row >= 0 else _ABOUT)
        self._repaint()

    def set_follow(self, on: bool) -> None:
        """Set whether the view scrolls to each new event."""
        self.follow = on
        if on:
            self._across.setValue(self._across.maximum())

    def align_lanes(self, ys: Mapping[int, float] | None) -> None:
        """Put each device's lane at a height in pixels of `surface`, and leave out the names.

        With None, or if a device has no height, the diagram spreads and names its lanes itself.
        """
        if ys != self._lane_ys:
            self._lane_ys = None if ys is None else dict(ys)
            self._set_range()

    def grid(self) -> Grid:
        """Return which part of the diagram is visible."""
        return self._grid(None if self.follow and not self._is_scrolled else self._first)

    def _grid(self, first: float | None) -> Grid:
        em = self.em
        width = self.surface.width() / em
        height = self.surface.height() / em
        lane_ys = {lane: y / em for lane, y in (self._lane_ys or {}).items()}
        viewport = Viewport(width, height, first, self._zoom, self._is_unfolded, lane_ys)
        return build_grid(self._history, self._step, viewport, self._session.selected_device)

    @property
    def _first(self) -> float:
        """The first column in view, by the scroll bar, which counts pixels."""
        return self._across.value() / self._column_pixels

    def _set_range(self) -> None:
        first = self._first
        follow = self.follow
        bar = self._across
        axis = self._grid(None).axis
        if isinstance(axis, ScrollingAxis):
            self._column_pixels = self.em * axis.column_width
            bar.setRange(0, round(axis.max_first_column * self._column_pixels))
            bar.setValue(round(first * self._column_pixels))
        bar.setPageStep(max(1, self.surface.width()))
        self.set_follow(follow)
        self._repaint()

    def _scrolled(self, value: int) -> None:
        """Stop following the newest event when the user scrolls away from it."""
        self.follow = value >= self._across.maximum() - 2

    def _scroll(self, pixels: float) -> None:
        axis = self.grid().axis
        if isinstance(axis, ScrollingAxis):
            self._is_scrolled = True
            self._across.setValue(round(axis.first_column * self._column_pixels + pixels))
            self._repaint()

    def _bring_into_sight(self, row: int) -> None:
        grid = self.grid()
        if not grid.axis.is_in_view(row):
            self._scroll(self.em * (grid.row_to_x(row) - (grid.left + grid.width) / 2))

    # -- zooming

    def zoom(self, factor: float, x: float | None = None) -> None:
        """Change the width of the columns; the pixel `x` stays where it is."""
        if self.grid().is_fitted:
            self._toggle_fold()
        axis = self.grid().axis
        if not isinstance(axis, ScrollingAxis):
            return
        place = (axis.left + axis.right) / 2 if x is None else x / self.em
        stays_at_end = self.follow and x is None
        self._set_zoom(self._zoom * factor)
        if not stays_at_end:
            self._scroll(
                self.em * (self.grid().axis.position_to_x(axis.x_to_position(place)) - place)
            )

    def show_all(self) -> None:
        """Unfold a failure; else zoom until the whole run just fits, or go back from there."""
        axis = self.grid().axis
        if not isinstance(axis, ScrollingAxis):
            self._toggle_fold()
            return
        whole = min(MAX_ZOOM, max(_MIN_ZOOM, self._zoom * axis.compute_zoom_to_fit()))
        if math.isclose(self._zoom, whole):
            self._is_unfolded = False
            self.follow = True
            whole = 1.0
        self._set_zoom(whole)

    def _toggle_fold(self) -> None:
        """Go from the focus of a failure to the whole diagram at that place, or back."""
        if focus := find_failure_focus(self._step):
            self._is_unfolded = not self._is_unfolded
            self.follow = True
            self._set_range()
            self._bring_into_sight(max(focus.rows))

    def _set_zoom(self, zoom: float) -> None:
        self._zoom = min(MAX_ZOOM, max(_MIN_ZOOM, zoom))
        self._set_range()

    # -- what Qt asks

    def resizeEvent(self, event: QResizeEvent | None) -> None:  # noqa: N802
        """Adapt the height of the lanes to the new size."""
        super().resizeEvent(event)
        self._set_range()

    def scrollContentsBy(self, dx: int, dy: int) -> None:  # noqa: N802
        """Repaint the diagram after scrolling."""
        self._repaint()

    def focusInEvent(self, event: QFocusEvent | None) -> None:  # noqa: N802
        """Show the focus, unless a click has brought it."""
        super().focusInEvent(event)
        returning = Qt.FocusReason.ActiveWindowFocusReason, Qt.FocusReason.PopupFocusReason
        if event is not None and event.reason() not in returning:
            self._shows_focus = event.reason() != Qt.FocusReason.MouseFocusReason
        self._repaint()

    def focusOutEvent(self, event: QFocusEvent | None) -> None:  # noqa: N802
        """Remove the mark of the focus."""
        super().focusOutEvent(event)
        self._repaint()

    def _repaint(self) -> None:
        self.surface.update()

    # -- what is shown

    def show_clocks(self, kind: str) -> None:
        """Choose the logical clocks to show: ``none``, ``lamport`` or ``vector``."""
        if kind not in CLOCKS:
            raise ValueError(f"there are no {kind!r} clocks; there are {', '.join(CLOCKS)}")
        self._show = kind
        self._repaint()

    # -- painting

    def _clock(self, row: int) -> str:
        clock = self._history.compute_clock(self._show, row)
        if self._show == "vector" and clock:
            return " ".join(str(clock.get(device, 0)) for device in range(len(self._history.lanes)))
        return str(clock or "")

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint the visible part of the diagram."""
        with QPainter(self.surface) as painter:
            painter.fillRect(self.surface.rect(), color(self._session.theme.surface))
            if self._comparison is None:
                self._paint_run(painter)
            else:
                self._paint_branches(painter, self._comparison)
            if self._shows_focus and self.hasFocus():
                self._paint_focus(painter)

    def _paint_focus(self, painter: QPainter) -> None:
        inset = _FOCUS_WIDTH / 2
        painter.resetTransform()
        painter.setPen(pen(self.palette().highlight().color(), _FOCUS_WIDTH))
        painter.setBrush(Qt.BrushStyle.NoBrush)
        frame = QRectF(self.surface.rect()).adjusted(inset, inset, -inset, -inset)
        painter.drawRoundedRect(frame, 6, 6)

    def _paint_run(self, painter: QPainter) -> None:
        session = self._session
        is_short = self._show == "lamport" or len(self._history.lanes) <= MOST_IN_VECTOR
        choices = DiagramChoices(
            session.selected_device,
            session.selected_row,
            session.step_filter.broadcasts,
            self._relation,
            self._clock if is_short and self._show != "none" else None,
            session.selected_message,
        )
        self.picture = Diagram(self._history, self._step, self.grid(), choices)
        shapes = self.picture.shapes
        mesh = self.picture.mesh
        look = session.theme, self.font(), self.em
        paint(painter, shapes[: mesh.start], *look)
        self._mesh.paint(painter, shapes[mesh], *look)
        paint(painter, shapes[mesh.stop :], *look)

    # -- two branches

    @property
    def is_comparing(self) -> bool:
        """Whether two branches are shown in place of the run."""
        return self._comparison is not None

    def compare(self, found: tuple[str, str, Sequence[EventRow], Sequence[EventRow]]) -> None:
        """Show two branches, one over the other, until the run moves on."""
        upper, lower, upper_rows, lower_rows = found
        snapshot = self._session.snapshot
        assert snapshot is not None
        self._compared_at = snapshot.branch, snapshot.position
        branches = (upper, upper_rows), (lower, lower_rows)
        self._comparison = BranchComparison(branches, self._step.devices)
        self._repaint()

    def _paint_branches(self, painter: QPainter, comparison: BranchComparison) -> None:
        em = self.em
        self.picture = None
        width = self.surface.width() / em
        height = self.surface.height() / em
        for shapes, part_height in comparison.drawings(width, height):
            paint(painter, shapes, self._session.theme, self.font(), em)
            painter.translate(0, part_height * em)

    # -- words

    def event_text(self, row: int) -> str:
        """Return an event as text, with its time and logical clocks."""
        event = self._history.rows[row]
        sentence = format_event_row(event, collect_device_names(self._step.devices))
        text = f"{sentence}, {event.time / 1_000_000:.3f} s"
        if find_acting_device(self._history, row) is not None:
            text += f"\nLamport clock {self._history.compute_clock('lamport', row)}"
        return text
