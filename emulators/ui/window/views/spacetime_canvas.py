"""The canvas of the space-time diagram: it paints, scrolls, zooms, and follows the newest event.

`emulators.views.visualization.diagram` decides where things are, and `spacetime_view` adds the
handling of mouse and keys. If the causes of a failure do not fit into view, the diagram is
*folded*: it shows only those, and does not scroll until the user unfolds it.
"""

from __future__ import annotations

import math
from collections.abc import Callable, Mapping
from typing import cast

from msgspec.structs import replace
from PyQt6.QtCore import QSize, Qt
from PyQt6.QtGui import QFocusEvent, QPainter, QPaintEvent, QResizeEvent
from PyQt6.QtWidgets import QAbstractScrollArea, QFrame, QScrollBar, QWidget

from emulators.support.base.time_units import seconds
from emulators.ui.window.model.comparison import RunComparison
from emulators.ui.window.model.session import NO_SELECTION, Session
from emulators.ui.window.model.snapshot import Snapshot
from emulators.ui.window.views.branch_comparison import BranchComparison
from emulators.ui.window.widgets.fonts import MIN_LEGIBLE_SIZE
from emulators.ui.window.widgets.keyboard import paint_focus_mark
from emulators.ui.window.widgets.paint_tools import make_color
from emulators.ui.window.widgets.painting import CachedLayer, paint
from emulators.ui.window.widgets.qt_helpers import describe_widget
from emulators.views.visualization.causes import build_relation_lookup
from emulators.views.visualization.description import Step
from emulators.views.visualization.diagram.axis import MAX_ZOOM, ScrollingAxis
from emulators.views.visualization.diagram.grid import (
    Grid,
    Viewport,
    build_grid,
    find_failure_focus,
)
from emulators.views.visualization.diagram.layout import Diagram, DiagramChoices
from emulators.views.visualization.history import EventIndex
from emulators.views.visualization.network.font_size import choose_font_size
from emulators.views.visualization.sentences import collect_device_names, format_event_row

CLOCKS = ("none", "lamport", "vector")
MAX_VECTOR_CLOCK_DEVICES = 64
"""With more devices than this, vector clocks are too long to read and are not shown."""

_DESCRIPTION = "A lane for each device, an arrow for each message"
_MIN_SIZE = QSize(160, 120)
_MIN_WIDTH_IN_EM = 29.0
"""A narrow diagram gets a smaller font, so that it has this width and room for some events."""
_MIN_ZOOM = 0.000_001
_FOLLOW_TOLERANCE_PIXELS = 2
_FOCUS_RESTORING_REASONS = (Qt.FocusReason.ActiveWindowFocusReason, Qt.FocusReason.PopupFocusReason)


class SpaceTimeCanvas(QAbstractScrollArea):
    """Paints the visible part of the space-time diagram, or a comparison of two branches."""

    def __init__(self, session: Session, parent: QWidget | None = None) -> None:
        super().__init__(parent)
        self._session = session
        self.surface = cast("QWidget", self.viewport())
        self.picture: Diagram | None = None
        """The diagram that was painted last."""
        self._mesh_layer = CachedLayer()
        self._shows_focus_mark = False

        self._scroll_bar = cast("QScrollBar", self.horizontalScrollBar())
        self.follow = True
        """Whether the view scrolls to each new event."""
        self._has_user_scrolled = False
        """Whether the user has scrolled since the run last moved."""
        self._zoom = 1.0
        self._pixels_per_column = 1.0
        self._is_unfolded = False

        self._lane_ys: Mapping[int, float] | None = None
        self._clock_kind = "none"
        self._highlighted_rows: tuple[int, ...] = ()
        self._relation_to_selection: Callable[[int], str] | None = None
        self._comparison: BranchComparison | None = None
        self._comparison_location: tuple[int, int] | None = None
        """The branch and the position that the run had when the comparison was made."""

        describe_widget(self, "Space-time diagram", _DESCRIPTION)
        self.setHorizontalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        self.setVerticalScrollBarPolicy(Qt.ScrollBarPolicy.ScrollBarAlwaysOff)
        self.setFrameShape(QFrame.Shape.NoFrame)
        self.setFocusPolicy(Qt.FocusPolicy.StrongFocus)
        self.setMinimumSize(_MIN_SIZE)
        self.surface.setAutoFillBackground(False)
        self._connect_signals()

    def _connect_signals(self) -> None:
        session = self._session
        self._scroll_bar.valueChanged.connect(self._on_scrolled)
        session.moved.connect(self._on_moved)
        session.compared.connect(self.compare)
        session.selected.connect(self._on_event_selected)
        session.device_selected.connect(self._update_scroll_range)
        session.message_selected.connect(lambda serial: self.surface.update())
        session.filter_changed.connect(lambda step_filter: self.surface.update())
        session.theme_changed.connect(self._update_scroll_range)

    @property
    def _history(self) -> EventIndex:
        return self._session.history

    @property
    def _step(self) -> Step:
        snapshot = self._session.snapshot
        return Step(number=0, rows=0) if snapshot is None else snapshot.step

    @property
    def em(self) -> float:
        """The font size in pixels, which is the unit of the diagram's coordinates.

        A presentation enlarges the font only as far as the diagram stays wide enough for it.
        """
        width = self.surface.width()
        preferred_size = MIN_LEGIBLE_SIZE * self._session.theme.font_scale
        fitting_size = min(preferred_size, width / _MIN_WIDTH_IN_EM)
        return choose_font_size(width, self.surface.height(), max(MIN_LEGIBLE_SIZE, fitting_size))

    def _on_moved(self, snapshot: Snapshot) -> None:
        """Show the new step. A comparison or an unfolded failure ends when the run leaves it."""
        if (snapshot.branch, snapshot.position) != self._comparison_location:
            self._comparison = None
        self._has_user_scrolled = False
        if self._is_unfolded and not find_failure_focus(snapshot.step):
            self._is_unfolded = False
            self.follow = True
        selected_row = self._session.selected_row
        self._relation_to_selection = build_relation_lookup(self._history, selected_row)
        self._update_scroll_range()

    def _on_event_selected(self, row: int) -> None:
        """Bring the selected event into view, even if that unfolds a failure, and describe it."""
        self._relation_to_selection = build_relation_lookup(self._history, row)
        if row == NO_SELECTION:
            self.setAccessibleDescription(_DESCRIPTION)
        else:
            if not self.compute_grid().axis.is_in_view(row):
                self._is_unfolded = bool(find_failure_focus(self._step))
                self._update_scroll_range()
                self._scroll_into_view(row)
            self.setAccessibleDescription(self.describe_event(row))
        self.surface.update()

    def highlight(self, rows: tuple[int, ...]) -> None:
        """Let the messages of some events stand out in place of the current one, or none for ()."""
        if rows == self._highlighted_rows:
            return
        self._highlighted_rows = rows
        self._has_user_scrolled = False
        self._is_unfolded = bool(rows and find_failure_focus(self._step))
        self.follow = True
        self._update_scroll_range()
        if rows:
            self._scroll_into_view(rows[0])
            self._scroll_into_view(rows[-1])

    def describe_event(self, row: int) -> str:
        """Return a text about an event: what happened, when, and its Lamport clock if any."""
        event = self._history.rows[row]
        sentence = format_event_row(event, collect_device_names(self._step.devices))
        text = f"{sentence}, {seconds(event.time):.3f} s"
        if clock := self._history.compute_clock("lamport", row):
            text += f"\nLamport clock {clock}"
        return text

    # -- the grid

    def align_lanes(self, lane_ys: Mapping[int, float] | None) -> None:
        """Put each device's lane at a given y in pixels, and leave out the names of the lanes.

        With None, or if a device is missing, the diagram spreads and names its lanes itself.
        """
        if lane_ys != self._lane_ys:
            self._lane_ys = None if lane_ys is None else dict(lane_ys)
            self._update_scroll_range()

    def compute_grid(self) -> Grid:
        """Return the coordinate system of the part of the diagram that is visible now."""
        if self.follow and not self._has_user_scrolled:
            return self._build_grid(first_column=None)
        return self._build_grid(first_column=self._first_column)

    def _build_grid(self, first_column: float | None) -> Grid:
        """Return the grid of a view that begins at a column, or that follows the run for None."""
        em = self.em
        width = self.surface.width() / em
        height = self.surface.height() / em
        lane_ys = {}
        if self._lane_ys is not None:
            lane_ys = {device: y / em for device, y in self._lane_ys.items()}
        viewport = Viewport(width, height, first_column, self._zoom, self._is_unfolded, lane_ys)
        return build_grid(self._history, self._step, viewport, self._session.selected_device)

    # -- scrolling

    @property
    def _first_column(self) -> float:
        return self._scroll_bar.value() / self._pixels_per_column

    def set_follow(self, on: bool) -> None:
        """Choose whether the view scrolls to each new event. If so, scroll to the end now."""
        self.follow = on
        if on:
            self._scroll_bar.setValue(self._scroll_bar.maximum())

    def _update_scroll_range(self) -> None:
        """Adapt the scroll bar to the diagram's size, keeping the same events in view."""
        # Changing the scroll bar changes both of these, so read them first.
        first_column = self._first_column
        was_following = self.follow
        axis = self._build_grid(first_column=None).axis
        if isinstance(axis, ScrollingAxis):
            self._pixels_per_column = self.em * axis.column_width
            self._scroll_bar.setRange(0, round(axis.max_first_column * self._pixels_per_column))
            self._scroll_bar.setValue(round(first_column * self._pixels_per_column))
        self._scroll_bar.setPageStep(max(1, self.surface.width()))
        self.set_follow(was_following)
        self.surface.update()

    def _on_scrolled(self, value: int) -> None:
        """Follow new events only while the view is scrolled to its end."""
        self.follow = value >= self._scroll_bar.maximum() - _FOLLOW_TOLERANCE_PIXELS

    def _scroll_by(self, pixels: float) -> None:
        """Scroll toward later events, or earlier ones if negative. A folded diagram stays put."""
        axis = self.compute_grid().axis
        if isinstance(axis, ScrollingAxis):
            self._has_user_scrolled = True
            self._scroll_bar.setValue(round(axis.first_column * self._pixels_per_column + pixels))
            self.surface.update()

    def _scroll_into_view(self, row: int) -> None:
        grid = self.compute_grid()
        if not grid.axis.is_in_view(row):
            center_x = (grid.left + grid.width) / 2
            self._scroll_by(self.em * (grid.row_to_x(row) - center_x))

    def scrollContentsBy(self, dx: int, dy: int) -> None:  # noqa: N802
        """Repaint the diagram after scrolling."""
        self.surface.update()

    def resizeEvent(self, event: QResizeEvent | None) -> None:  # noqa: N802
        """Adapt the diagram to the new size."""
        super().resizeEvent(event)
        self._update_scroll_range()

    # -- zooming

    def zoom(self, factor: float, x: float | None = None) -> None:
        """Scale the width of the columns by a factor, after unfolding a failure.

        What is at the pixel `x` stays there. Without `x`, the view zooms around its middle, or
        stays at the end if it follows the run.
        """
        if self.compute_grid().is_fitted:
            self._toggle_fold()
        old_axis = self.compute_grid().axis
        if not isinstance(old_axis, ScrollingAxis):
            return
        anchor_x = (old_axis.left + old_axis.right) / 2 if x is None else x / self.em
        stays_at_end = self.follow and x is None
        self._set_zoom(self._zoom * factor)
        if not stays_at_end:
            anchor_position = old_axis.x_to_position(anchor_x)
            new_anchor_x = self.compute_grid().axis.position_to_x(anchor_position)
            self._scroll_by(self.em * (new_anchor_x - anchor_x))

    def show_all(self) -> None:
        """Show more of the run with each call: unfold a failure, fit the whole run, then reset."""
        axis = self.compute_grid().axis
        if not isinstance(axis, ScrollingAxis):
            self._toggle_fold()
            return
        zoom_to_fit = _clamp_zoom(self._zoom * axis.compute_zoom_to_fit())
        if math.isclose(self._zoom, zoom_to_fit):
            self._is_unfolded = False
            self.follow = True
            self._set_zoom(1.0)
        else:
            self._set_zoom(zoom_to_fit)

    def _toggle_fold(self) -> None:
        """At a failure, switch between only the events that matter to it and the whole diagram."""
        if focus := find_failure_focus(self._step):
            self._is_unfolded = not self._is_unfolded
            self.follow = True
            self._update_scroll_range()
            self._scroll_into_view(max(focus.rows))

    def _set_zoom(self, zoom: float) -> None:
        self._zoom = _clamp_zoom(zoom)
        self._update_scroll_range()

    # -- the keyboard focus

    def focusInEvent(self, event: QFocusEvent | None) -> None:  # noqa: N802
        """Show the focus mark, unless a click has brought the focus here."""
        super().focusInEvent(event)
        # When the focus returns from a menu or another window, the mark stays as it was.
        if event is not None and event.reason() not in _FOCUS_RESTORING_REASONS:
            self._shows_focus_mark = event.reason() != Qt.FocusReason.MouseFocusReason
        self.surface.update()

    def focusOutEvent(self, event: QFocusEvent | None) -> None:  # noqa: N802
        """Remove the focus mark."""
        super().focusOutEvent(event)
        self.surface.update()

    # -- logical clocks

    def show_clocks(self, kind: str) -> None:
        """Choose the logical clocks to show: ``none``, ``lamport`` or ``vector``."""
        if kind not in CLOCKS:
            raise ValueError(f"there are no {kind!r} clocks; there are {', '.join(CLOCKS)}")
        self._clock_kind = kind
        self.surface.update()

    @property
    def _shows_clocks(self) -> bool:
        if self._clock_kind == "vector":
            return len(self._history.lanes) <= MAX_VECTOR_CLOCK_DEVICES
        return self._clock_kind == "lamport"

    def _format_clock(self, row: int) -> str:
        clock = self._history.compute_clock(self._clock_kind, row)
        if not clock:
            return ""
        if self._clock_kind == "vector":
            devices = range(len(self._history.lanes))
            return " ".join(str(clock.get(device, 0)) for device in devices)
        return str(clock)

    # -- comparing two branches

    @property
    def is_comparing(self) -> bool:
        """Whether two branches are shown in place of the run."""
        return self._comparison is not None

    def compare(self, found: RunComparison) -> None:
        """Show the two branches in `found`, one above the other, until the run moves on."""
        snapshot = self._session.snapshot
        assert snapshot is not None
        self._comparison_location = (snapshot.branch, snapshot.position)
        self._comparison = BranchComparison(found, snapshot.devices)
        self.surface.update()

    # -- painting

    def paintEvent(self, event: QPaintEvent | None) -> None:  # noqa: N802
        """Paint the visible part of the run or the comparison, and the focus mark."""
        with QPainter(self.surface) as painter:
            painter.fillRect(self.surface.rect(), make_color(self._session.theme.surface))
            if self._comparison is None:
                self._paint_run(painter)
            else:
                self._paint_comparison(painter, self._comparison)
            if self._shows_focus_mark and self.hasFocus():
                painter.resetTransform()
                paint_focus_mark(painter, self)

    def _paint_run(self, painter: QPainter) -> None:
        """Lay out the visible part of the run as `picture`, and paint it."""
        session = self._session
        choices = DiagramChoices(
            device=session.selected_device,
            row=session.selected_row,
            together=session.step_filter.broadcasts,
            relation=self._relation_to_selection,
            clock=self._format_clock if self._shows_clocks else None,
            message=session.selected_message,
        )
        step = self._step
        if self._highlighted_rows:
            step = replace(step, batch=self._highlighted_rows, broadcast=None)
        self.picture = Diagram(self._history, step, self.compute_grid(), choices)

        # The mesh is a slice of the shapes that is large and changes little, so it is cached.
        shapes = self.picture.shapes
        mesh = self.picture.mesh
        font = self.font()
        em = self.em
        paint(painter, shapes[: mesh.start], session.theme, font, em)
        self._mesh_layer.paint(painter, shapes[mesh], session.theme, font, em)
        paint(painter, shapes[mesh.stop :], session.theme, font, em)

    def _paint_comparison(self, painter: QPainter, comparison: BranchComparison) -> None:
        self.picture = None  # Nothing in a comparison can be clicked.
        em = self.em
        for strip in comparison.draw(self.surface.width() / em, self.surface.height() / em):
            paint(painter, strip.shapes, self._session.theme, self.font(), em)
            painter.translate(0, strip.height * em)


def _clamp_zoom(zoom: float) -> float:
    return min(MAX_ZOOM, max(_MIN_ZOOM, zoom))
