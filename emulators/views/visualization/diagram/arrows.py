"""Lays out the arrows of the space-time diagram: where each runs, and how much it stands out.

`arrow_shapes` draws them. web/player/src/diagram_arrows.ts does the same for the HTML page.
"""

from __future__ import annotations

import math
from collections import Counter
from itertools import islice
from typing import NamedTuple

from emulators.views.visualization.causes import CONCURRENT, FUTURE, PAST, SELECTED
from emulators.views.visualization.diagram.geometry import interpolate_at_x
from emulators.views.visualization.diagram.visible import VisibleEvents
from emulators.views.visualization.drawing import get_device_color
from emulators.views.visualization.history import IN_TRANSIT, LOST, RECEIVED, UNDELIVERABLE, Arrow
from emulators.views.visualization.partitions import are_in_different_groups
from emulators.views.visualization.shapes import Point

# The weights of arrows, by how much they stand out.
ORDINARY = 0
OFFENDING = 1
"""The weight of a message that has a part in a failure."""
CURRENT = 2
DECISIVE = 3
"""The weight of the message that completes a failure."""

MAX_UNCROWDED_ARROWS = 50
"""With more arrows than this, the ordinary ones are hairlines, and fewer of them get labels."""
LOSS_CROSS_HALF_SIZE = 0.28
UNDELIVERED_FATES = (LOST, UNDELIVERABLE)

OLDEST_OPACITY = 0.35
_OPACITY_BY_AGE = (0.75, 0.58, 0.45, OLDEST_OPACITY)
"""The age of an arrow is the number of columns from its end to the newest column in view."""
_IN_TRANSIT_OPACITY = 0.45
_CONCURRENT_OPACITY = 0.13

_MAX_OVERDUE_ARROWS = 24
"""How many messages in transit are drawn although they were sent before the left edge."""
_ARC_RISE = 0.5
_COPY_BOW = 0.9
"""How far the middle of a copy's arrow bends away from the straight line."""
_COPY_TIP_SHIFT = 1.0
"""How far to the right of the original's head that of a copy stands while it is in transit."""
_MAX_OFFSET_PER_LANE_SPACING = 0.3
"""Limits how far an arc rises from its lane, and how far short of a lane an arrow stops."""
_MAX_LANE_GAP = 1.1
_HELD_UP_REACH = 0.6
"""How far into the newest column the arrow of a message reaches that a fault keeps on its way."""
_INCOMING_STUB_LENGTH = 1.5
_MAX_STUB_LENGTH = 2.0
_MIN_LOST_ARROW_LENGTH = 0.1


class ArrowLine(NamedTuple):
    """The arrow of a message as it appears at one step, clipped to the left and the right edge."""

    arrow: Arrow
    fate: str
    """What has become of the message by this step, which can differ from the arrow's final fate."""
    tail: Point
    tip: Point
    rise: float
    """How far the middle lies above the straight line, for a copy or an arrow along its lane."""
    relation: str
    """The causal relation to the selected event, or "" if causality is not shown."""
    weight: int
    opacity: float
    has_tail: bool
    """False if the arrow was clipped at the left edge."""
    has_tip: bool
    """False if the arrow was clipped at the right edge."""

    @property
    def middle(self) -> Point:
        """The point halfway along the arrow, which is the top of an arc."""
        return self.locate(0.5)

    @property
    def color(self) -> str:
        """The color of the sender, or red if the message is lost or completes a failure."""
        if self.fate in UNDELIVERED_FATES or self.weight == DECISIVE:
            return "bad"
        return get_device_color(self.arrow.source)

    def locate(self, share: float) -> Point:
        """Return a point on the arrow: its tail for a `share` of 0, and its tip for 1."""
        x, y = self.tail.interpolate(self.tip, share)
        return Point(x, y - 4 * share * (1 - share) * self.rise)


def lay_out_arrows(visible: VisibleEvents) -> list[ArrowLine]:
    """Return the arrows that begin or end in view, and some still in transit, oldest first."""
    grid = visible.grid
    arrow_by_start = {arrow.start: arrow for arrow in visible.history.find_arrows(visible.rows)}
    if visible.rows and not grid.is_fitted and not grid.axis.is_dense:
        in_transit = visible.history.iter_arrows_in_transit(grid.axis.row_count)
        overdue_arrows = (
            arrow for arrow in in_transit if grid.row_to_x(arrow.origin) < grid.axis.left
        )
        for arrow in islice(overdue_arrows, _MAX_OVERDUE_ARROWS):
            arrow_by_start[arrow.start] = arrow

    weights = _assign_weights(visible)
    copy_counts: Counter[int] = Counter()
    lines = []
    for start in sorted(arrow_by_start):
        arrow = arrow_by_start[start]
        if arrow.origin != start:  # An original comes before its copies.
            copy_counts[arrow.origin] += 1
        weight = weights.get(arrow.message, ORDINARY)
        line = _lay_out_arrow(visible, arrow, weight, copy_number=copy_counts[arrow.origin])
        if line is not None:
            lines.append(line)
    return lines


def _assign_weights(visible: VisibleEvents) -> dict[int, int]:
    """Return the weight of each message that stands out, by the number of the message."""
    grid = visible.grid
    choices = visible.choices
    events = visible.history.rows
    current_rows = () if grid.is_fitted else visible.step.get_current_rows(events, choices.together)
    # The weights ascend, so a message ends up with the highest one that applies.
    rows_by_weight = {
        OFFENDING: (*visible.focus.guilty, *visible.causes),
        CURRENT: current_rows,
        DECISIVE: (visible.focus.decisive,),
    }
    weights = {}
    for weight, rows in rows_by_weight.items():
        for row in rows:
            if 0 <= row < grid.axis.row_count:
                weights[events[row].message] = weight
    weights[choices.message] = max(CURRENT, weights.get(choices.message, ORDINARY))
    return weights


def _lay_out_arrow(
    visible: VisibleEvents, arrow: Arrow, weight: int, copy_number: int
) -> ArrowLine | None:
    """Return the line for a message, or None if it is out of view or would only be clutter.

    `copy_number` is 0 for an original, 1 for its first copy, and so on.
    """
    grid = visible.grid
    # The arrow knows the message's final fate, which may still lie ahead at this step.
    if arrow.end is not None and arrow.end < grid.axis.row_count:
        last_row = arrow.end
        fate = arrow.fate
    else:
        last_row = arrow.start
        fate = UNDELIVERABLE if arrow.fate == UNDELIVERABLE else IN_TRANSIT

    destination_y = grid.device_to_y(arrow.destination)
    is_level = grid.device_to_y(arrow.source) == destination_y
    if is_level and weight == ORDINARY and _is_clutter(visible, arrow, fate):
        return None
    ends = _find_ends(visible, arrow, fate, last_row)
    if ends is None:
        return None
    tail, tip = ends
    if fate == IN_TRANSIT:
        tip = Point(tip.x + copy_number * _COPY_TIP_SHIFT, tip.y)
    if tip.x <= grid.left or tail.x >= grid.width:
        return None

    relation = _find_relation(visible, arrow, fate) if visible.choices.relation else ""
    opacity = _choose_opacity(visible, last_row, fate, relation, weight)
    rise = 0.0
    if is_level and fate == RECEIVED:
        usual_rise = _ARC_RISE if weight == ORDINARY else 2 * _ARC_RISE
        rise = min(usual_rise, _MAX_OFFSET_PER_LANE_SPACING * grid.spacing)
    has_tail = tail.x >= grid.left
    has_tip = tip.x <= grid.width
    # An arrow from before the left edge still leaves its sender's lane, and not mid-air.
    clipped_tail = tail if has_tail else Point(grid.left, tail.y)
    clipped_tip = tip if has_tip else interpolate_at_x(clipped_tail, tip, grid.width)
    if copy_number:
        rise += math.sqrt(copy_number) * _compute_copy_rise(clipped_tail, clipped_tip)
    return ArrowLine(
        arrow, fate, clipped_tail, clipped_tip, rise, relation, weight, opacity, has_tail, has_tip
    )


def _compute_copy_rise(tail: Point, tip: Point) -> float:
    """Return the rise that bends an arrow to the right, the side of what comes later."""
    width = max(_MIN_LOST_ARROW_LENGTH, tip.x - tail.x)
    height = tip.y - tail.y
    # A steep arrow needs more rise for the same distance, but must not swing beyond its lanes.
    rise = min(_COPY_BOW * math.hypot(width, height) / width, max(_ARC_RISE, abs(height) / 5))
    return -rise if height < 0 else rise


def _is_clutter(visible: VisibleEvents, arrow: Arrow, fate: str) -> bool:
    """Return whether an arrow that stays on one lane is better left out.

    This holds for a message within the folded lane of a crowd, and for the copy of a broadcast
    that is on its way back to the sender.
    """
    is_within_folded_lane = arrow.source != arrow.destination
    if is_within_folded_lane:
        return True
    return fate == IN_TRANSIT and _is_in_broadcast(visible, arrow)


def _is_in_broadcast(visible: VisibleEvents, arrow: Arrow) -> bool:
    """Return whether a message is part of a broadcast of which several sends have happened."""
    is_first_of_group = arrow.group == arrow.start
    if not is_first_of_group:
        return True
    # The first message counts only once the next event has sent a second copy.
    next_row = arrow.start + 1
    if next_row >= visible.grid.axis.row_count:
        return False
    next_arrow = visible.history.find_arrow(next_row)
    return next_arrow is not None and next_arrow is not arrow and next_arrow.group == arrow.group


def _find_relation(visible: VisibleEvents, arrow: Arrow, fate: str) -> str:
    """Return a message's causal relation to the selected event.

    A message is in the future if its send is, and in the past if its receipt is. Any other message
    counts as concurrent.
    """
    if visible.find_relation(arrow.origin) in (SELECTED, FUTURE):
        return FUTURE
    if fate == RECEIVED:
        assert arrow.end is not None
        if visible.find_relation(arrow.end) in (SELECTED, PAST):
            return PAST
    return CONCURRENT


def _choose_opacity(
    visible: VisibleEvents, last_row: int, fate: str, relation: str, weight: int
) -> float:
    """Return the opacity of an arrow. An ordinary one fades as its `last_row` gets older."""
    if relation == CONCURRENT:
        return _CONCURRENT_OPACITY
    if relation in (PAST, FUTURE) or weight != ORDINARY:
        return 1.0
    if visible.grid.is_fitted:
        return _OPACITY_BY_AGE[0]
    if visible.causes:
        return OLDEST_OPACITY
    if fate == IN_TRANSIT:
        return _IN_TRANSIT_OPACITY
    age = max(0, visible.newest_column - visible.row_to_column(last_row))
    return _OPACITY_BY_AGE[age] if age < len(_OPACITY_BY_AGE) else OLDEST_OPACITY


# -- where an arrow begins and ends


def _find_ends(
    visible: VisibleEvents, arrow: Arrow, fate: str, last_row: int
) -> tuple[Point, Point] | None:
    """Return the tail and the tip of an arrow before clipping, or None if it cannot be drawn.

    `last_row` is the receipt or the loss of the message, or its send if it is still in transit.
    """
    tail = visible.locate_event(arrow.origin, arrow.source, peer=arrow.destination)
    target = visible.locate_event(last_row, arrow.destination, peer=arrow.source)
    if fate == RECEIVED and target is not None:
        if tail is None:
            # The sender has no lane, so a short stub comes in from above.
            height = 1.5 * _compute_lane_gap(visible.grid.spacing)
            tail = Point(target.x - _INCOMING_STUB_LENGTH, target.y - height)
        return tail, target
    if tail is None:
        return None
    return tail, _find_loose_tip(visible, arrow, fate, tail, target)


def _find_loose_tip(
    visible: VisibleEvents, arrow: Arrow, fate: str, tail: Point, target: Point | None
) -> Point:
    """Return the tip of an arrow that does not end on a lane.

    `target` is a point on the receiver's lane, or None if it has none. A message in transit heads
    for the next column and stops short of that lane, whether it will arrive there, later or never.
    It never ends to the left of what has already happened. One that was sent before the left edge
    still reaches into view, and one that a fault keeps on its way reaches beyond the present.
    """
    grid = visible.grid
    gap = _compute_lane_gap(grid.spacing)
    stub_x = max(tail.x, grid.left) + min(_MAX_STUB_LENGTH, grid.axis.column_width / 2)
    if target is None:
        return Point(stub_x, tail.y + gap)
    if grid.device_to_y(arrow.source) == grid.device_to_y(arrow.destination):
        x = target.x if fate == LOST else stub_x
        return Point(x, tail.y - 0.6 * gap)

    height = target.y - tail.y
    y = target.y - math.copysign(min(gap, abs(height) / 2), height)
    if fate == LOST:
        stop = _find_stop_at_partition(visible, arrow, tail, target)
        return Point(target.x, y) if stop is None else stop

    is_held_up = _is_held_up(visible, arrow)
    column = visible.newest_column if is_held_up else visible.row_to_column(arrow.start)
    next_column_x = grid.axis.position_to_x(column + 1)
    # The tip lies on the straight line to where that column meets the receiver's lane.
    x = tail.x + (next_column_x - tail.x) * (y - tail.y) / height
    if not grid.is_fitted:
        x = max(x, visible.latest_x)
    if is_held_up:
        x = max(x, grid.axis.position_to_x(column + _HELD_UP_REACH))
    if tail.x < grid.left:
        x = max(x, stub_x)
    return Point(x, y)


def _is_held_up(visible: VisibleEvents, arrow: Arrow) -> bool:
    """Return whether a fault has struck a message in transit, or has paused its receiver."""
    axis = visible.grid.axis
    if arrow.fault is not None and arrow.fault < axis.row_count:
        return True
    if arrow.message in visible.step.held:  # An adversary's hold has no event.
        return True
    return any(
        pause.device == arrow.destination and axis.find_end_row(pause) > arrow.start
        for pause in visible.pauses
    )


def _compute_lane_gap(lane_spacing: float) -> float:
    """Return how far from a lane the loose end of an arrow stays."""
    return min(_MAX_LANE_GAP, _MAX_OFFSET_PER_LANE_SPACING * lane_spacing)


def _find_stop_at_partition(
    visible: VisibleEvents, arrow: Arrow, tail: Point, target: Point
) -> Point | None:
    """Return where a lost message meets the border of a partition that stopped it, or None."""
    grid = visible.grid
    assert arrow.end is not None
    top, bottom = sorted((tail.y, target.y))
    for span in visible.partitions:
        heal_row = grid.axis.find_end_row(span)
        is_in_force = span.start <= arrow.end < heal_row
        if not is_in_force:
            continue
        group_indices = span.partition.group_indices
        if not are_in_different_groups(arrow.source, arrow.destination, group_indices):
            continue
        borders = [y for y in grid.find_borders(span.partition) if top < y < bottom]
        if not borders:
            continue
        x = target.x
        if heal_row < grid.axis.row_count:
            # The cross has to lie on the border, which ends where the partition heals.
            last_border_x = grid.row_to_x(heal_row) - LOSS_CROSS_HALF_SIZE
            x = min(x, max(tail.x + _MIN_LOST_ARROW_LENGTH, last_border_x))
        nearest_border = min(borders, key=lambda y: abs(y - tail.y))
        return Point(x, nearest_border)
    return None
