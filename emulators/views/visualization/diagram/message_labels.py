"""Chooses which messages of the space-time diagram get a label, and where it may lie.

A label lies on its own arrow, or at the point from which its broadcast starts. An ordinary one is
left out if it would touch an arrow that it does not describe. Equal messages of one column share a
label. web/player/src/diagram_message_labels.ts does the same for the HTML page.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from typing import NamedTuple

from emulators.views.visualization.causes import CONCURRENT
from emulators.views.visualization.diagram.arrows import (
    CURRENT,
    DECISIVE,
    MAX_UNCROWDED_ARROWS,
    OFFENDING,
    ORDINARY,
    ArrowLine,
)
from emulators.views.visualization.diagram.label_places import (
    PlaceFinder,
    combine_places,
    place_around,
    place_at_send_point,
    place_on_arrow,
)
from emulators.views.visualization.diagram.labels import (
    ARROW_COST,
    BOLD_ARROW_COST,
    ESSENTIAL,
    LINE_COST,
    MARKER_COST,
    LabelPlacer,
    LabelRequest,
    LabelStyle,
    Obstacle,
)
from emulators.views.visualization.diagram.visible import VisibleEvents
from emulators.views.visualization.history import IN_TRANSIT
from emulators.views.visualization.shapes import Box, Point

_MAX_ESSENTIAL_LABELS = 3
# How many labels a scrolling diagram tries to place, so that a frame stays quick.
_MAX_ATTEMPTS = 14
_MAX_ATTEMPTS_IF_CROWDED = 8
_GAP_TO_TIP = 0.36
_FAR_GAP_TO_TIP = 1.3
"""At this distance, a label clears the heads of messages that are on their way to the lane."""
_GAP_TO_OTHER_TAIL = 0.6
_GAP_TO_FAILURE_MARKER = 0.76


class PlacedMessageLabel(NamedTuple):
    """The box of a label that has been written, and the number of its message."""

    box: Box
    message: int


class _Bundle(NamedTuple):
    """The arrows of equal messages that leave the same point and stand out equally."""

    text: str
    lines: list[ArrowLine]
    is_broadcast: bool
    """Whether that point is in view, several messages leave it, and all of them have this text."""


class MessageLabeler:
    """Labels the arrows of one diagram. `placed_labels` has the labels that have found a place.

    Call `label_prominent_messages` first, and `label_other_messages` after all other texts.
    """

    def __init__(
        self, visible: VisibleEvents, labels: LabelPlacer, lines: Sequence[ArrowLine]
    ) -> None:
        self.placed_labels: list[PlacedMessageLabel] = []
        self._visible = visible
        self._labels = labels
        self._tails = {line.tail for line in lines if line.has_tail}
        is_crowded = len(lines) > MAX_UNCROWDED_ARROWS
        self._attempts_left = _MAX_ATTEMPTS_IF_CROWDED if is_crowded else _MAX_ATTEMPTS
        self._labeled_texts_and_columns: set[tuple[str, int]] = set()

        texts = [self._format_message(line) for line in lines]
        for line, text in zip(lines, texts, strict=True):
            labels.obstacles += _list_obstacles(line, text)
        self._bundles = sorted(self._bundle_arrows(lines, texts), key=self._rank)

    def _format_message(self, line: ArrowLine) -> str:
        """Return the text of a message, with both versions if it has been changed, and any hold."""
        events = self._visible.history.rows
        arrow = line.arrow
        latest_row = arrow.start
        for row in (arrow.fault, arrow.end):
            if row is not None and row < self._visible.grid.axis.row_count:
                latest_row = row
        sent_text = events[arrow.start].text
        text = events[latest_row].text
        if text != sent_text:
            text = f"{text} instead of {sent_text}"
        return f"{text} (held back)" if arrow.message in self._visible.step.held else text

    def _bundle_arrows(self, lines: Sequence[ArrowLine], texts: Sequence[str]) -> list[_Bundle]:
        """Return the bundles that may get a label. Concurrent messages get none."""
        count_by_tail = Counter(line.tail for line in lines)
        count_by_tail_and_text = Counter(zip((line.tail for line in lines), texts, strict=True))
        bundles: dict[object, _Bundle] = {}
        for line, text in zip(lines, texts, strict=True):
            if line.relation == CONCURRENT:
                continue
            key = (line.tail, text, line.weight)
            if key not in bundles:
                count = count_by_tail_and_text[line.tail, text]
                is_broadcast = line.has_tail and count > 1 and count == count_by_tail[line.tail]
                bundles[key] = _Bundle(text, [], is_broadcast)
            bundles[key].lines.append(line)
        return list(bundles.values())

    def _rank(self, bundle: _Bundle) -> tuple[int, ...]:
        """Return a key by which the most important bundle comes first. False sorts before True."""
        visible = self._visible
        line = bundle.lines[0]
        arrows = [line.arrow for line in bundle.lines]
        is_current = any(visible.current_row in (arrow.start, arrow.end) for arrow in arrows)
        devices = [line.arrow.source, *(arrow.destination for arrow in arrows)]
        is_pending_cause = line.weight != ORDINARY and line.fate == IN_TRANSIT
        return (
            -line.weight,
            line.arrow.message not in visible.step.held,
            not is_current,
            is_pending_cause,
            not bundle.is_broadcast,
            visible.choices.device not in devices,
            -line.arrow.start,
        )

    def label_prominent_messages(self) -> None:
        """Label the messages that are current, selected, held back or part of a failure."""
        for bundle in self._bundles:
            weight = bundle.lines[0].weight
            if weight >= CURRENT and len(self.placed_labels) < _MAX_ESSENTIAL_LABELS:
                self._label(bundle, ESSENTIAL)
            elif weight != ORDINARY or bundle.lines[0].arrow.message in self._visible.step.held:
                self._label(bundle, BOLD_ARROW_COST)

    def label_other_messages(self) -> None:
        """Label the other messages, as far as there is room away from the send points of others."""
        for bundle in self._bundles:
            x, y = bundle.lines[0].tail
            ends = Point(x, y - _GAP_TO_OTHER_TAIL), Point(x, y + _GAP_TO_OTHER_TAIL)
            self._labels.obstacles.append(Obstacle(*ends, ARROW_COST, bundle.text))
        for bundle in self._bundles:
            if bundle.lines[0].weight == ORDINARY:
                self._label(bundle, ARROW_COST)

    def _label(self, bundle: _Bundle, cost_limit: float) -> None:
        line = bundle.lines[0]
        text_and_column = (bundle.text, self._visible.row_to_column(line.arrow.start))
        may_try = self._attempts_left > 0 or self._visible.grid.is_fitted
        # Each cause of a failure gets a label of its own.
        is_repeat = text_and_column in self._labeled_texts_and_columns and line.weight != OFFENDING
        if is_repeat or not may_try:
            return
        self._attempts_left -= 1

        text = f"✗ {bundle.text}" if line.weight == DECISIVE else bundle.text
        # The label of a broadcast is only red if all of its arrows are.
        color = next((other.color for other in bundle.lines if other.color != "bad"), "bad")
        if line.weight >= CURRENT:
            style = LabelStyle("on_color", fill=color, outline=color, bold=True)
        else:
            style = LabelStyle("text", outline=color)
        places = _propose_places(bundle, self._tails)
        box = self._labels.add(LabelRequest(text, style, places, min(cost_limit, MARKER_COST)))
        if box is None and cost_limit == ESSENTIAL:
            places = combine_places(places, _propose_places_beside(line))
            box = self._labels.add(LabelRequest(text, style, places, MARKER_COST))
        if box is None and cost_limit == ESSENTIAL:  # Even a gap is better than covering a marker.
            far_places = place_around(Box.around(line.tip, 0, 0), _FAR_GAP_TO_TIP)
            places = combine_places(places, far_places)
            box = self._labels.add(LabelRequest(text, style, places, ESSENTIAL))
        if box is not None:
            self.placed_labels.append(PlacedMessageLabel(box, line.arrow.message))
            self._labeled_texts_and_columns.add(text_and_column)


def _list_obstacles(line: ArrowLine, text: str) -> list[Obstacle]:
    """Return the straight pieces of an arrow. A concurrent one is faint, and may be covered."""
    cost = ARROW_COST if line.weight == ORDINARY else BOLD_ARROW_COST
    if line.relation == CONCURRENT:
        cost = LINE_COST
    if not line.rise:
        return [Obstacle(line.tail, line.tip, cost, text)]
    top = line.middle
    return [Obstacle(line.tail, top, cost, text), Obstacle(top, line.tip, cost, text)]


def _propose_places(bundle: _Bundle, tails: set[Point]) -> PlaceFinder:
    """Propose places at the start of a broadcast, and on the top and the bottom arrow."""
    lines = sorted(bundle.lines, key=lambda line: line.tip.y)
    finders = [place_on_arrow(lines[0])]
    if len(lines) > 1:
        finders.append(place_on_arrow(lines[-1]))
    if bundle.is_broadcast:
        finders.insert(0, place_at_send_point(lines, tails))
    return combine_places(*finders)


def _propose_places_beside(line: ArrowLine) -> PlaceFinder:
    """Propose places at the middle and the ends of an arrow that is too short to carry a label."""
    at_middle = place_around(Box.around(line.middle, 0, 0), 0)
    gap = _GAP_TO_FAILURE_MARKER if line.weight == DECISIVE else _GAP_TO_TIP
    at_tip = place_around(Box.around(line.tip, 0, 0), gap)
    return combine_places(at_middle, place_at_send_point([line]), at_tip)
