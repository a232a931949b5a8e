"""Chooses which messages of the space-time diagram get a label, and what it says.

The messages that stand out are labeled first. Broadcasts and single messages follow as far as there
is room. The arrows that leave the same point are called a *fan*, and often share one label.
web/player/src/diagram_message_labels.ts does the same for the HTML page.
"""

from __future__ import annotations

import math
import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from emulators.visualization.causes import CONCURRENT
from emulators.visualization.diagram.arrows import (
    CURRENT,
    DECISIVE,
    MAX_UNCROWDED_ARROWS,
    ORDINARY,
    ArrowLine,
)
from emulators.visualization.diagram.label_places import (
    PlaceFinder,
    combine_places,
    place_along,
    place_around,
    place_near,
)
from emulators.visualization.diagram.labels import (
    MAX_COST_IF_DESIRABLE,
    MAX_COST_IF_OPTIONAL,
    LabelPlacer,
    LabelRequest,
    LabelStyle,
)
from emulators.visualization.diagram.visible import VisibleEvents
from emulators.visualization.drawing import get_device_color
from emulators.visualization.history import IN_TRANSIT, RECEIVED
from emulators.visualization.shapes import Box

FAILURE_STYLE = LabelStyle("on_color", fill="bad", outline="bad", bold=True)

# These limits only apply to a diagram that scrolls.
_MAX_PROMINENT_LABELS = 3
_MAX_PROMINENT_LABELS_AT_FAILURE = 6
_MAX_ATTEMPTS = 10
_MAX_ATTEMPTS_IF_CROWDED = 4
_ENOUGH_LABELS = 6
"""Once so many messages have a label, only broadcasts get further ones."""
_MAX_OPTIONAL_COVERING_COST = 0.3
"""An optional label may cover one faint line."""

# How often the same text is written. Equal single messages of one column share a label.
_MAX_BROADCAST_REPEATS = 3
_MAX_SINGLE_REPEATS = 2

_SEND_POINT_CLEARANCE = 0.35
_GAPS_AROUND_ARC = (0.25, 0.9)
_COST_OF_LEAVING_SEND_POINT = 0.8
_OPENING_BRACKET = re.compile(r" ?[(\[{]")

_Fan = list[ArrowLine]


class PlacedMessageLabel(NamedTuple):
    """The box of a label that has been written, and the number of its message."""

    box: Box
    message: int


class _ProminentArrow(NamedTuple):
    """An arrow that stands out, and whether all arrows from its point have the same text."""

    line: ArrowLine
    is_fan_uniform: bool


class _Proposal(NamedTuple):
    """A text for some arrows of a fan, and whether it describes the whole fan."""

    text: str
    lines: _Fan
    describes_whole_fan: bool


class MessageLabeler:
    """Labels the arrows of one diagram. `placed_labels` has the labels that have found a place.

    Call `label_prominent_messages` first, and `label_other_messages` after all other texts.
    """

    def __init__(
        self, visible: VisibleEvents, labels: LabelPlacer, lines: Sequence[ArrowLine]
    ) -> None:
        self.placed_labels: list[PlacedMessageLabel] = []
        self.is_crowded = len(lines) > MAX_UNCROWDED_ARROWS
        self._visible = visible
        self._grid = visible.grid
        self._events = visible.history.rows
        self._labels = labels
        self._fans = _group_into_fans(lines, visible.history.columns.positions)
        self._labeled_columns: defaultdict[tuple[str, int], list[int]] = defaultdict(list)

    # -- texts and places

    def _format_message(self, line: ArrowLine) -> str:
        sent_text = self._events[line.arrow.start].text
        if line.fate == RECEIVED and line.arrow.end is not None:
            received_text = self._events[line.arrow.end].text
            if received_text != sent_text:
                return f"{received_text} instead of {sent_text}"
        return sent_text

    def _place_label(self, line: ArrowLine, label: LabelRequest) -> bool:
        """Try to write the label of an arrow, and return whether it has found a place."""
        box = self._labels.add(label)
        if box is None:
            return False
        self.placed_labels.append(PlacedMessageLabel(box, line.arrow.message))
        column = self._visible.row_to_column(line.arrow.start)
        self._get_labeled_columns(label.text, column).append(column)
        return True

    def _get_labeled_columns(self, text: str, column: int) -> list[int]:
        """Return the mutable list of the columns that already have a label with this text.

        A fitted diagram can be very wide, so it keeps a separate list for each `column`.
        """
        scope = column if self._grid.is_fitted else 0
        return self._labeled_columns[text, scope]

    # -- messages that stand out

    def label_prominent_messages(self) -> None:
        """Label the current and the selected message, and those that have a part in a failure."""
        current_row = self._visible.current_row
        current_message = self._events[current_row].message if current_row >= 0 else 0

        def rank(arrow: _ProminentArrow) -> tuple[int, bool, bool]:
            """Sort heavier arrows first, then the current message, and those in transit last."""
            line = arrow.line
            return -line.weight, line.arrow.message != current_message, line.fate == IN_TRANSIT

        limit = _MAX_PROMINENT_LABELS_AT_FAILURE if self._visible.causes else _MAX_PROMINENT_LABELS
        seen_keys: set[tuple[str, int]] = set()
        for line, is_fan_uniform in sorted(self._list_prominent_arrows(), key=rank):
            if len(seen_keys) >= limit and not self._grid.is_fitted:
                break
            # Equal current messages share one label, and so do those of any other broadcast.
            group = 0 if line.weight == CURRENT else line.arrow.group
            key = (self._format_message(line), group)
            if key not in seen_keys:
                seen_keys.add(key)
                self._label_prominent_arrow(line, is_fan_uniform)

    def _list_prominent_arrows(self) -> list[_ProminentArrow]:
        arrows = []
        for fan in self._fans:
            prominent_lines = [line for line in fan if line.weight != ORDINARY]
            if prominent_lines:
                is_uniform = len({self._format_message(line) for line in fan}) == 1
                arrows += [_ProminentArrow(line, is_uniform) for line in prominent_lines]
        return arrows

    def _label_prominent_arrow(self, line: ArrowLine, is_fan_uniform: bool) -> None:
        """Write the label of an arrow that stands out, far from the arrow if necessary."""
        text = self._format_message(line)
        color = get_device_color(line.arrow.source)
        if line.weight == DECISIVE:
            text = f"✗ {text}"
            style = FAILURE_STYLE
        elif line.weight == CURRENT:
            style = LabelStyle("on_color", fill=color, outline=color, bold=True)
        else:
            style = LabelStyle(color, outline=color)
        places = _propose_places(line, prefer_send_point=is_fan_uniform)
        self._place_label(line, LabelRequest(text, style, places, anchor=line.middle))

    # -- other messages

    def label_other_messages(self) -> None:
        """Label broadcasts and then single messages, as far as there is room.

        A scrolling diagram stops after a few attempts, or once it has enough labels. The same text
        is written only a few times.
        """
        max_attempts = _MAX_ATTEMPTS_IF_CROWDED if self.is_crowded else _MAX_ATTEMPTS
        attempts = 0
        for text, lines, describes_whole_fan in self._iter_proposals():
            is_broadcast = describes_whole_fan and _is_visible_broadcast(lines)
            has_enough = len(self.placed_labels) >= _ENOUGH_LABELS and not is_broadcast
            if not self._grid.is_fitted and (has_enough or attempts >= max_attempts):
                return

            column = self._visible.row_to_column(lines[0].arrow.start)
            labeled_columns = self._get_labeled_columns(text, column)
            repeats = len(labeled_columns)
            if is_broadcast:
                if repeats < _MAX_BROADCAST_REPEATS:
                    attempts += 1
                    self._label_broadcast(text, lines, is_repeat=repeats > 0)
            elif repeats < _MAX_SINGLE_REPEATS and column not in labeled_columns:
                attempts += 1
                self._label_single(text, lines[-1], prefer_send_point=describes_whole_fan)

    def _iter_proposals(self) -> Iterator[_Proposal]:
        for fan in sorted(self._list_other_fans(), key=self._rank_fan):
            yield from self._propose_texts(fan)

    def _list_other_fans(self) -> list[_Fan]:
        """Return the fans in which no arrow stands out."""
        fans = []
        for fan in self._fans:
            prominent_texts = {
                self._format_message(line) for line in fan if line.weight != ORDINARY
            }
            if not prominent_texts:
                fans.append(fan)
            elif self._grid.is_fitted:
                # The picture of a failure also says what else was sent from the same point.
                fans += [
                    [line] for line in fan if self._format_message(line) not in prominent_texts
                ]
        return fans

    def _rank_fan(self, fan: _Fan) -> tuple[bool, bool, int]:
        """Return a key that sorts broadcasts first, then the selected device's, then the latest."""
        first_arrow = fan[0].arrow
        devices = [line.arrow.destination for line in fan]
        devices.append(first_arrow.source)
        involves_selected_device = self._visible.choices.device in devices
        # False sorts before True.
        return not _is_visible_broadcast(fan), not involves_selected_device, -first_arrow.start

    def _propose_texts(self, fan: _Fan) -> list[_Proposal]:
        """Return the labels to try for a fan.

        If the messages have the same text, or begin with the same words, one label describes them
        all. Otherwise each distinct text gets a label. The picture of a failure never merges
        different texts.
        """
        grid = self._grid
        if not grid.is_fitted and not fan[0].has_tail:
            # Of the arrows from before the left edge, only a late message's is long enough.
            for line in reversed(fan):
                if line.tip.x - line.tail.x > grid.axis.column_width:
                    text = self._format_message_with_sender(line)
                    return [_Proposal(text, [line], describes_whole_fan=False)]
            return []

        line_by_text = {self._format_message(line): line for line in fan}
        texts = list(line_by_text)
        if len(texts) == 1:
            return [_Proposal(texts[0], fan, describes_whole_fan=True)]
        prefix = _find_common_prefix(texts)
        if prefix and not grid.is_fitted:
            return [_Proposal(f"{prefix} …", fan, describes_whole_fan=True)]
        return [_Proposal(text, [line_by_text[text]], describes_whole_fan=False) for text in texts]

    def _format_message_with_sender(self, line: ArrowLine) -> str:
        text = self._format_message(line)
        devices = self._visible.step.devices
        if not 0 <= line.arrow.source < len(devices):
            return text
        sender = devices[line.arrow.source]
        return f"{text}, from {sender.name or sender.label}"

    def _label_broadcast(self, text: str, fan: _Fan, is_repeat: bool) -> None:
        """Label a broadcast at its point, or else beside the outermost arrows of its fan."""
        first_line = fan[0]
        style = LabelStyle(get_device_color(first_line.arrow.source), bold=True)
        at_send_point = place_near(first_line.tail, _SEND_POINT_CLEARANCE)
        places = at_send_point
        if not self.is_crowded:
            places = combine_places(places, _propose_places_beside_fan(fan))
        is_placed = self._place_label(first_line, self._build_optional_label(text, style, places))
        if is_placed or is_repeat:
            return

        # Anywhere else, a label that covers an arrow would seem to belong to that arrow.
        label = LabelRequest(text, style, at_send_point, max_cost=MAX_COST_IF_DESIRABLE)
        is_placed = self._place_label(first_line, label)
        words = text.split()
        if not is_placed and len(words) > 1:
            short_text = f"{words[0].rstrip(',:;')} …"
            column = self._visible.row_to_column(first_line.arrow.start)
            if not self._get_labeled_columns(short_text, column):
                self._place_label(first_line, label._replace(text=short_text))

    def _label_single(self, text: str, line: ArrowLine, prefer_send_point: bool) -> None:
        style = LabelStyle(get_device_color(line.arrow.source))
        places = _propose_places(line, prefer_send_point)
        self._place_label(line, self._build_optional_label(text, style, places))

    def _build_optional_label(
        self, text: str, style: LabelStyle, places: PlaceFinder
    ) -> LabelRequest:
        max_covering_cost = math.inf if self._grid.is_fitted else _MAX_OPTIONAL_COVERING_COST
        return LabelRequest(
            text, style, places, max_cost=MAX_COST_IF_OPTIONAL, max_covering_cost=max_covering_cost
        )


def _group_into_fans(lines: Sequence[ArrowLine], positions: Sequence[float]) -> list[_Fan]:
    """Group arrows by the point that they leave. Concurrent ones get no label, and are left out."""
    fans: dict[tuple[int, float], _Fan] = {}
    for line in lines:
        if line.relation != CONCURRENT:
            send_point = (line.arrow.source, positions[line.arrow.start])
            fans.setdefault(send_point, []).append(line)
    return list(fans.values())


def _is_visible_broadcast(fan: _Fan) -> bool:
    return len(fan) > 1 and fan[0].has_tail


def _propose_places(line: ArrowLine, prefer_send_point: bool) -> PlaceFinder:
    """Propose places along an arrow, and optionally better ones at the point that it leaves."""
    use_send_point = prefer_send_point and line.has_tail
    if line.rise:
        arc = Box(line.middle.x, line.middle.y, width=0, height=line.rise)
        along_arrow = place_around(arc, *_GAPS_AROUND_ARC)
    else:
        cost = _COST_OF_LEAVING_SEND_POINT if use_send_point else 0.0
        along_arrow = place_along(line.tail, line.tip, cost)
    if not use_send_point:
        return along_arrow
    return combine_places(place_near(line.tail, _SEND_POINT_CLEARANCE), along_arrow)


def _propose_places_beside_fan(fan: _Fan) -> PlaceFinder:
    """Propose places along the top and the bottom arrow of a fan with at least two arrows."""
    top, *_, bottom = sorted(fan, key=lambda line: line.tip.y)
    return combine_places(
        place_along(top.tail, top.tip, _COST_OF_LEAVING_SEND_POINT),
        place_along(bottom.tail, bottom.tip, _COST_OF_LEAVING_SEND_POINT),
    )


def _find_common_prefix(texts: Sequence[str]) -> str:
    """Return the words with which all texts begin, up to the first opening bracket."""
    word_lists = [text.split() for text in texts]
    common_words = []
    for words in zip(*word_lists, strict=False):
        if len(set(words)) > 1:
            break
        common_words.append(words[0])
    before_bracket, *_ = _OPENING_BRACKET.split(" ".join(common_words))
    return before_bracket.rstrip(",:;")
