"""Chooses the texts of the space-time diagram, what they are near, and in which order they come.

The order matters, because an earlier text gets a better place. The labels of arrows are chosen by
`message_labels`. web/player/src/diagram_event_labels.ts does the same for the HTML page.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence

from emulators.views.visualization.diagram.axis import format_operation
from emulators.views.visualization.diagram.events import (
    Cuts,
    OperationBar,
    group_rows_by_point,
    index_bars_by_row,
)
from emulators.views.visualization.diagram.label_places import (
    combine_places,
    place_around,
    place_between,
    place_near,
)
from emulators.views.visualization.diagram.labels import (
    ARROW_COST,
    BOLD_ARROW_COST,
    ESSENTIAL,
    MARKER_COST,
    LabelPlacer,
    LabelRequest,
    LabelStyle,
)
from emulators.views.visualization.diagram.message_labels import MessageLabeler
from emulators.views.visualization.diagram.visible import VisibleEvents
from emulators.views.visualization.history import Span
from emulators.views.visualization.partitions import is_superseded_heal
from emulators.views.visualization.sentences import (
    collect_device_names,
    format_event_row,
    format_user_action,
)
from emulators.views.visualization.shapes import Box, Point

_FAILURE_STYLE = LabelStyle("on_color", fill="bad", outline="bad", bold=True)
_PARTITION_STYLE = LabelStyle("bad", bold=True, is_one_line=True)
_USER_ACTION_STYLE = LabelStyle("text", fill="lit", bold=True)
_OUTAGE_COLORS = {"crashed": "bad", "paused": "text"}
_LEGEND_INSET = 0.65
_NOT_FINISHED = "not finished"

# Where on a horizontal stretch a text is tried, from 0 for the left end to 1 for the right end.
_LEFT_TO_RIGHT = (0.0, 0.25, 0.5, 0.75, 1.0)
_PREFER_LEFT = (0.0, 0.1, 0.5)
_PREFER_CENTER = (0.5, 1.0, 0.0)

_BAR_PADDING = 0.1
_POINTED_END_PADDING = 0.6
_NEAR_GAP_TO_BAR = 0.15
_FAR_GAP_TO_BAR = 0.8
_NOTE_GAP_TO_BAR = 0.2

_MIN_LABELED_SPAN_WIDTH = 2
_MAX_OUTAGE_LABEL_OFFSET = 2.5
_MAX_NAMED_PARTITIONS = 6
_GAP_TO_CLOCK = 0.47
_MAX_ESSENTIAL_USER_ACTIONS = 3


class EventLabeler:
    """Writes all texts of one diagram through a label placer."""

    def __init__(
        self,
        visible: VisibleEvents,
        labels: LabelPlacer,
        points: dict[int, Point],
        bars: Sequence[OperationBar],
        message_labeler: MessageLabeler,
    ) -> None:
        self._visible = visible
        self._grid = visible.grid
        self._events = visible.history.rows
        self._labels = labels
        self._points = points
        self._bars = bars
        self._bar_by_row = index_bars_by_row(bars)
        self._message_labeler = message_labeler

    def write_all(self, cuts: Cuts) -> None:
        """Write all texts. The most important come first, so that they get the best places."""
        has_room = self._visible.has_room_for_labels
        self._write_legend()
        unlabeled_bars = []
        for bar in self._bars:
            fits_inside = self._label_bar_inside(bar, self._format_bar(bar))
            if not fits_inside:
                unlabeled_bars.append(bar)
        self._write_failure_notes()
        self._message_labeler.label_prominent_messages()
        for span in reversed(self._visible.partitions[-_MAX_NAMED_PARTITIONS:]):
            self._label_partition(span)
        self._label_user_actions()
        if has_room:
            for bar in reversed(unlabeled_bars):
                self._label_bar_outside(bar)
            self._write_clocks()
        self._label_snapshots(cuts)
        self._label_outages()
        if has_room:
            self._message_labeler.label_other_messages()

    def _write_legend(self) -> None:
        """Explain the markers at the bottom or the top edge, if causality is shown."""
        if self._visible.choices.relation is None:
            return
        area = self._labels.area
        right = area.x + area.width
        bottom = area.y + area.height
        places = combine_places(
            place_between(area.x, right, bottom - _LEGEND_INSET, _LEFT_TO_RIGHT),
            place_between(area.x, right, area.y + _LEGEND_INSET, _LEFT_TO_RIGHT),
        )
        style = LabelStyle("text", fill="line", is_one_line=True)
        self._labels.add(LabelRequest("◄ past · ► future · ○ concurrent", style, places))

    # -- operations

    def _format_bar(self, bar: OperationBar) -> str:
        text = format_operation(self._visible.history, bar.span, self._grid.axis.row_count)
        return f"✗ {text}" if bar.is_wrong else text

    def _label_bar_inside(self, bar: OperationBar, text: str) -> bool:
        """Try to write a text into the bar of an operation, and return whether it fits."""
        box = bar.box
        is_finished = bar.answer is not None
        right_padding = _BAR_PADDING if is_finished else _POINTED_END_PADDING
        right = box.x + box.width - right_padding
        shares = _PREFER_CENTER if is_finished else _PREFER_LEFT
        places = place_between(box.x + _BAR_PADDING, right, box.center.y, shares)
        color = "on_color" if bar.is_filled else _choose_bar_ink(bar)
        style = LabelStyle(color, fill="", bold=True, is_one_line=True)
        if self._labels.add(LabelRequest(text, style, places, container=box)) is None:
            return False
        if not is_finished and self._visible.is_prominent(bar.span):
            # "not finished" stands at the right end of the bar, or else next to the bar.
            inside = place_between(box.x, right, box.center.y, shares=(1.0,))
            note = LabelRequest(_NOT_FINISHED, style._replace(bold=False), inside, container=box)
            if self._labels.add(note) is None:
                outside = place_around(box, _NEAR_GAP_TO_BAR)
                self._labels.add(LabelRequest(_NOT_FINISHED, LabelStyle("muted"), outside))
        return True

    def _label_bar_outside(self, bar: OperationBar) -> None:
        """Write an operation above or below its bar, but not along that of another operation."""
        is_essential = self._visible.is_prominent(bar.span) or self._visible.current_row in bar.rows
        cost_limit = ESSENTIAL if is_essential else BOLD_ARROW_COST
        text = self._format_bar(bar)
        style = LabelStyle(_choose_bar_ink(bar), bold=True)
        places = place_around(bar.box, _NEAR_GAP_TO_BAR, _FAR_GAP_TO_BAR)
        label = LabelRequest(text, style, places, cost_limit)
        if self._labels.add(label._replace(container=self._find_own_stretch(bar))) is None:
            if is_essential:
                self._labels.add(label)
            else:
                self._label_bar_inside(bar, bar.span.text)
        if bar.answer is None and self._visible.is_prominent(bar.span):
            self._labels.add(LabelRequest(_NOT_FINISHED, LabelStyle("muted"), places))

    def _find_own_stretch(self, bar: OperationBar) -> Box:
        """Return the columns in which a label runs along a bar more than along its neighbors."""
        own = bar.box
        left = 0.0
        right = self._grid.width
        for other in self._bars:
            if other.span.device != bar.span.device:
                continue
            if other.span.start < bar.span.start:
                left = max(left, other.box.x + other.box.width - own.width / 2)
            elif other.span.start > bar.span.start:
                right = min(right, other.box.x + own.width / 2)
        return Box(left, 0, right - left, self._grid.bottom)

    # -- failures

    def _write_failure_notes(self) -> None:
        """Say what happens in the events that make up the failure, the decisive one first."""
        decisive_row = self._visible.focus.decisive
        notes = self._collect_failure_notes()
        for row in sorted(notes, key=lambda row: (row != decisive_row, row)):
            if row in self._bar_by_row:
                style = LabelStyle("bad", bold=True) if row == decisive_row else LabelStyle("text")
                places = place_around(self._bar_by_row[row].box, _NOTE_GAP_TO_BAR, _FAR_GAP_TO_BAR)
                self._labels.add(LabelRequest(notes[row], style, places, ESSENTIAL))
            elif row in self._points:
                self._write_note_at_point(row, notes[row])

    def _collect_failure_notes(self) -> dict[int, str]:
        """Return the failure's notes by row, adding one for each of its unlabeled events."""
        focus = self._visible.focus
        notes = dict(focus.notes)
        for row in (focus.decisive, *focus.guilty):
            if row not in self._points:
                continue
            event = self._events[row]
            has_label = row in notes or row in self._bar_by_row or event.message != 0
            if not has_label:
                names = collect_device_names(self._visible.step.devices)
                notes[row] = format_event_row(event, names)
        return notes

    def _write_note_at_point(self, row: int, text: str) -> None:
        focus = self._visible.focus
        if row == focus.decisive:
            text = f"✗ {text}"
            style = _FAILURE_STYLE
        elif row in focus.guilty:
            style = LabelStyle("text", outline="bad")
        else:
            style = LabelStyle("text", outline="muted")
        places = place_near(self._points[row], clearance=0.7)
        cost_limit = ESSENTIAL if row == focus.decisive else MARKER_COST
        self._labels.add(LabelRequest(text, style, places, cost_limit))

    # -- other events

    def _label_partition(self, span: Span) -> None:
        """Name a partition on its border or near its start. A healed one may stay unnamed."""
        grid = self._grid
        left, right = grid.measure_span(span)
        is_healed = grid.axis.find_end_row(span) < grid.axis.row_count
        begins_in_view = left > grid.left
        is_wide = right - left >= _MIN_LABELED_SPAN_WIDTH
        has_border = bool(grid.find_borders(span.partition))
        has_long_border = is_wide and has_border
        if is_healed and not begins_in_view and not has_long_border:
            return

        y = grid.find_partition_name_y(span.partition)
        on_border = place_between(left + 0.5, right - 0.3, y, _LEFT_TO_RIGHT)
        near_start = place_near(Point(left, y), clearance=0.3)
        # A cut link is marked only where it begins, so its name has to stay there.
        is_cut_in_view = begins_in_view and not has_border
        places = near_start if is_cut_in_view else combine_places(on_border, near_start)
        name = span.partition.format_name([view.label for view in self._visible.step.devices])
        is_optional = is_healed and not grid.is_fitted and not is_cut_in_view
        cost_limit = ARROW_COST if is_optional else MARKER_COST
        self._labels.add(LabelRequest(name, _PARTITION_STYLE, places, cost_limit))

    def _label_user_actions(self) -> None:
        """Say what the user has done, the latest first. Older actions may stay unlabeled."""
        seen_actions: set[tuple[int, str]] = set()
        for row, point in reversed(self._points.items()):
            event = self._events[row]
            if not event.by_person or is_superseded_heal(self._events, row):
                continue
            text = format_user_action(event)
            if not text or (event.step, text) in seen_actions:
                continue
            places = place_near(point, clearance=0.5)
            is_essential = len(seen_actions) < _MAX_ESSENTIAL_USER_ACTIONS or self._grid.is_fitted
            cost_limit = ESSENTIAL if is_essential else BOLD_ARROW_COST
            seen_actions.add((event.step, text))
            # The message is only named where that covers no arrow.
            label = LabelRequest(text, _USER_ACTION_STYLE, places, ARROW_COST)
            if self._labels.add(label) is None:
                short_text = text.removesuffix(f" {event.text}") if event.message else text
                self._labels.add(label._replace(text=short_text, cost_limit=cost_limit))

    def _label_snapshots(self, cuts: Cuts) -> None:
        grid = self._grid
        for name, points in cuts.items():
            points_in_view = [point for point in points if grid.left <= point.x <= grid.width]
            finders = [place_near(point, clearance=0.9) for point in points_in_view]
            style = LabelStyle("inside", bold=True)
            self._labels.add(LabelRequest(name, style, combine_places(*finders)))

    def _label_outages(self) -> None:
        """Name each crash and each pause, unless the event that began it has a label already."""
        grid = self._grid
        for span in self._visible.spans:
            row = span.start
            has_note = row in self._visible.focus.guilty or self._events[row].by_person
            if span.kind not in _OUTAGE_COLORS or (has_note and row in self._points):
                continue
            left, right = grid.measure_span(span)
            width = right - left
            if width > _MIN_LABELED_SPAN_WIDTH:
                x = left + min(_MAX_OUTAGE_LABEL_OFFSET, width / 2)
                places = place_near(Point(x, grid.get_lane_y(span.device)), clearance=0.1)
                is_slowdown = span.kind == "paused" and span.text != ""
                text = span.text if is_slowdown else span.kind
                style = LabelStyle(_OUTAGE_COLORS[span.kind])
                self._labels.add(LabelRequest(text, style, places))

    def _write_clocks(self) -> None:
        """Write at each point the logical clock of its selected event, or else of its last one."""
        choices = self._visible.choices
        if choices.clock is None:
            return
        for point, rows in reversed(group_rows_by_point(self._points).items()):
            # The end of a device advances its clock here, but not in the textbook.
            latest_first = [row for row in reversed(rows) if self._events[row].kind != "end"]
            candidate_rows = [choices.row] if choices.row in rows else latest_first
            text = _format_first_clock(candidate_rows, choices.clock)
            if text:
                # A clock rather covers a line than moves toward another event.
                places = place_around(Box.around(point, 0, 0), _GAP_TO_CLOCK)
                label = LabelRequest(text, LabelStyle("text"), places)
                if self._labels.add(label) is None:
                    self._labels.add(label._replace(places=place_near(point, _GAP_TO_CLOCK)))


def _choose_bar_ink(bar: OperationBar) -> str:
    return "bad" if bar.is_wrong else "text"


def _format_first_clock(rows: Iterable[int], format_clock: Callable[[int], str]) -> str | None:
    """Return the clock of the first row that has one, as a single word."""
    for row in rows:
        if text := format_clock(row):
            return text.replace(" ", "·")
    return None
